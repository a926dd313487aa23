// SPDX-License-Identifier: MIT
// Implements io/search/index.h.
#include "io/search/index.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "io/search/words.h"

#define FILE_NAME "search.db"
#define FORMAT 2 // raise it when the tables or the words change, so that indexes are built again
#define COUNTER_BITS 19
#define CHANGED_MS_MAX ((1ULL << 42) - 2)
#define ID_END (1ULL << 61)             // all ids are below it; `after` is tier * ID_END + id
#define FREE_BYTES_MIN (32U << 20)      // of the disk, which the index leaves to the store
#define TEXT_CHARACTERS_MAX (64U << 20) // of one document; the rest is not indexed
#define EXCERPT_BYTES_MAX (16U << 20)   // of text that one query reads; later rows get no excerpt

// Without prefix indexes, a query of one letter would merge the ids of thousands of words.
static const char schema[] =
    "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;"
    "PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY; PRAGMA cell_size_check = ON;"
    "PRAGMA journal_size_limit = 8388608; PRAGMA cache_size = -8192;"
    "BEGIN;"
    "CREATE TABLE IF NOT EXISTS state (format, incarnation, through, erasing);"
    "CREATE TABLE IF NOT EXISTS documents (id INTEGER PRIMARY KEY, name UNIQUE, trashed,"
    "    erased_before);"
    "CREATE VIRTUAL TABLE IF NOT EXISTS texts USING fts5 (heading, text,"
    "    tokenize = " WORDS_TOKENIZER ", prefix = '1 2', detail = column, columnsize = 0);";

enum statement {
    READ_STATE,
    WRITE_STATE,
    REMOVE_DOCUMENT,
    REMOVE_TEXT,
    ADD_DOCUMENT,
    ADD_TEXT,
    MATCH,
    READ_HEADING,
    READ_TEXT,
    STATEMENT_COUNT
};

static const char *const statements[STATEMENT_COUNT] = {
    [READ_STATE] = "SELECT format, incarnation, through, erasing FROM state",
    [WRITE_STATE] = "REPLACE INTO state (rowid, format, incarnation, through, erasing)"
                    " VALUES (1, ?1, ?2, ?3, ?4)",
    [REMOVE_DOCUMENT] = "DELETE FROM documents WHERE name = ?1 RETURNING id, erased_before",
    [REMOVE_TEXT] = "DELETE FROM texts WHERE rowid = ?1",
    [ADD_DOCUMENT] = "INSERT INTO documents VALUES (coalesce((SELECT max(id) + 1 FROM documents"
                     " WHERE id BETWEEN ?1 AND ?2), ?1), ?3, ?4, ?5)",
    [ADD_TEXT] = "INSERT INTO texts (rowid, heading, text) VALUES (?1, ?2 || ' ' || ?3, ?4)",
    [MATCH] = "SELECT id, name, trashed FROM texts CROSS JOIN documents ON id = texts.rowid"
              " WHERE texts MATCH ?1 AND texts.rowid < ?2 ORDER BY texts.rowid DESC",
    [READ_HEADING] = "SELECT c0 FROM texts_content WHERE id = ?1",
    [READ_TEXT] = "SELECT c1 FROM texts_content WHERE id = ?1",
};

struct index {
    sqlite3 *db;
    sqlite3_stmt *statements[STATEMENT_COUNT];
    struct words words;
    const char *directory; // borrowed
    uint64_t incarnation;
    uint64_t through;
    bool erasing; // see index_needs_wipe()
};

// -------------------------------------------------------------------------------------- statements

static void bind_number(sqlite3_stmt *statement, int place, uint64_t number)
{
    sqlite3_bind_int64(statement, place, (sqlite3_int64)number);
}

/// The text is borrowed until the statement has run.
static void bind_text(sqlite3_stmt *statement, int place, struct span text)
{
    sqlite3_bind_text(statement, place, text.size ? (const char *)text.data : "", (int)text.size,
                      SQLITE_STATIC);
}

static uint64_t column_number(sqlite3_stmt *statement, int column)
{
    return (uint64_t)sqlite3_column_int64(statement, column);
}

/// The text is borrowed until the next step.
static struct span column_text(sqlite3_stmt *statement, int column)
{
    const uint8_t *text = sqlite3_column_text(statement, column);
    return (struct span){text, (size_t)sqlite3_column_bytes(statement, column)};
}

/// Runs a statement that returns no rows.
static int run(sqlite3_stmt *statement)
{
    sqlite3_step(statement);
    return sqlite3_reset(statement);
}

static int execute(struct index *index, const char *sql)
{
    return sqlite3_exec(index->db, sql, NULL, NULL, NULL);
}

// ----------------------------------------------------------------------------------------- opening

void index_remove(const char *directory)
{
    static const char *const suffixes[] = {"", "-wal", "-journal"};
    char path[PATH_MAX];
    for (size_t i = 0; i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
        snprintf(path, sizeof(path), "%s/" FILE_NAME "%s", directory, suffixes[i]);
        unlink(path);
    }
}

void index_close(struct index *index)
{
    if (!index)
        return;
    for (size_t i = 0; i < STATEMENT_COUNT; i++)
        sqlite3_finalize(index->statements[i]);
    sqlite3_close(index->db);
    words_close(&index->words);
    free(index);
}

static int check_space(const char *directory, uint64_t bytes)
{
    struct statvfs disk;
    if (statvfs(directory, &disk) != 0)
        return SQLITE_IOERR;
    return (uint64_t)disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN + bytes ? SQLITE_FULL
                                                                            : SQLITE_OK;
}

/// Continues with the stored state, if the index has one.
/// @return SQLITE_MISMATCH if the index was made from another journal, or has another format.
static int resume(struct index *index, struct search_origin origin)
{
    sqlite3_stmt *state = index->statements[READ_STATE];
    bool fits = true;
    if (sqlite3_step(state) == SQLITE_ROW) {
        index->through = column_number(state, 2);
        index->erasing = column_number(state, 3);
        fits = column_number(state, 0) == FORMAT && column_number(state, 1) == origin.previous &&
               index->through <= origin.journal_last;
    }
    int code = sqlite3_reset(state);
    if (code)
        return code;
    return fits ? index_commit(index, index->through) : SQLITE_MISMATCH;
}

static int open_file(struct index **index_out, const char *directory, struct search_origin origin)
{
    char path[PATH_MAX];
    struct stat file;
    struct index *index = calloc(1, sizeof(*index));
    if (!index)
        return SQLITE_NOMEM;
    *index = (struct index){.directory = directory, .incarnation = origin.incarnation};
    // SQLite would read a path that begins with "file:" as a URI.
    snprintf(path, sizeof(path), "%s%s/" FILE_NAME, directory[0] == '/' ? "" : "./", directory);
    // A symbolic link could lead out of the data directory.
    bool is_link = lstat(path, &file) == 0 && S_ISLNK(file.st_mode);
    int code = is_link ? SQLITE_CANTOPEN : check_space(directory, 0);
    if (code)
        goto fail;
    code = sqlite3_open_v2(path, &index->db,
                           SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL);
    if (code)
        goto fail;
    code = execute(index, "PRAGMA locking_mode = EXCLUSIVE"); // so it maps no shared memory
    if (code)
        goto fail;
    code = words_open(&index->words, index->db);
    if (code)
        goto fail;
    code = execute(index, schema);
    for (size_t i = 0; i < STATEMENT_COUNT && code == SQLITE_OK; i++)
        code = sqlite3_prepare_v2(index->db, statements[i], -1, &index->statements[i], NULL);
    if (code)
        goto fail;
    code = resume(index, origin);
    if (code)
        goto fail;
    *index_out = index;
    return SQLITE_OK;
fail:
    index_close(index);
    return code;
}

int index_open(struct index **index_out, uint64_t *through_out, const char *directory,
               struct search_origin origin)
{
    int code = open_file(index_out, directory, origin);
    if (code) {
        index_remove(directory);
        code = open_file(index_out, directory, origin);
    }
    if (code == SQLITE_OK)
        *through_out = (*index_out)->through;
    return code;
}

// ----------------------------------------------------------------------------------------- writing

static int remove_document(struct index *index, const struct search_document *document)
{
    sqlite3_stmt *remove = index->statements[REMOVE_DOCUMENT];
    bind_text(remove, 1, document->name);
    if (sqlite3_step(remove) != SQLITE_ROW)
        return sqlite3_reset(remove);
    bind_number(index->statements[REMOVE_TEXT], 1, column_number(remove, 0));
    index->erasing |= document->erased_before > column_number(remove, 1);
    int code = sqlite3_reset(remove);
    return code ? code : run(index->statements[REMOVE_TEXT]);
}

int index_put(struct index *index, const struct search_document *document)
{
    sqlite3_stmt *row = index->statements[ADD_DOCUMENT];
    sqlite3_stmt *texts = index->statements[ADD_TEXT];
    uint64_t ms = document->changed_ms < CHANGED_MS_MAX ? document->changed_ms : CHANGED_MS_MAX;
    struct span text = document->text;
    uint64_t size;
    if (text.size > TEXT_CHARACTERS_MAX && utf8_take(&size, text, TEXT_CHARACTERS_MAX))
        text.size = (size_t)size;
    int code = check_space(index->directory, 4 * (uint64_t)text.size);
    if (code == SQLITE_OK && sqlite3_get_autocommit(index->db))
        code = execute(index, "BEGIN");
    if (code)
        return code;
    code = remove_document(index, document);
    if (code)
        return code;
    bind_number(row, 1, ms << COUNTER_BITS | 1);
    bind_number(row, 2, ((ms + 1) << COUNTER_BITS) - 1);
    bind_text(row, 3, document->name);
    bind_number(row, 4, document->trashed);
    bind_number(row, 5, document->erased_before);
    code = run(row);
    if (code)
        return code;
    bind_number(texts, 1, (uint64_t)sqlite3_last_insert_rowid(index->db));
    bind_text(texts, 2, document->title);
    bind_text(texts, 3, document->label);
    bind_text(texts, 4, text);
    return run(texts);
}

int index_commit(struct index *index, uint64_t through)
{
    sqlite3_stmt *state = index->statements[WRITE_STATE];
    index->through = through;
    bind_number(state, 1, FORMAT);
    bind_number(state, 2, index->incarnation);
    bind_number(state, 3, through);
    bind_number(state, 4, index->erasing);
    int code = run(state);
    return code || sqlite3_get_autocommit(index->db) ? code : execute(index, "COMMIT");
}

bool index_needs_wipe(const struct index *index)
{
    return index->erasing;
}

int index_wipe(struct index *index)
{
    sqlite3_stmt *size;
    // The new words are written to the log and then to the file, before the old ones are freed.
    int code =
        sqlite3_prepare_v2(index->db, "SELECT sum(length(block)) FROM texts_data", -1, &size, NULL);
    if (code)
        return code;
    uint64_t bytes = sqlite3_step(size) == SQLITE_ROW ? column_number(size, 0) : 0;
    sqlite3_finalize(size);
    code = check_space(index->directory, 2 * bytes);
    if (code)
        return code;
    code = execute(index, "INSERT INTO texts (texts) VALUES ('optimize');"
                          "PRAGMA wal_checkpoint(TRUNCATE)");
    if (code)
        return code;
    index->erasing = false;
    return index_commit(index, index->through);
}

void index_interrupt(struct index *index)
{
    sqlite3_interrupt(index->db);
}

// ----------------------------------------------------------------------------------------- queries

/// How many of a query's words are in a document's heading. Higher tiers come first.
enum tier { TIER_NONE, TIER_SOME, TIER_ALL };

/// A query that is being answered.
struct page {
    struct index *index;
    const struct search_query *query;
    struct weft_buffer words;    // of the query, as a list
    struct weft_buffer patterns; // struct span, pointing into the query
    struct weft_buffer missing;  // the words that the current heading lacks, as a list
    struct weft_buffer excerpt;  // of the current document
    struct weft_buffer *hits;
    uint32_t count;
    size_t read_bytes; // of texts
    uint64_t last;     // the `after` that follows the last hit
    bool more;
};

/// Compares a name with a pattern, for bsearch().
static int compare_with_pattern(const void *key, const void *item)
{
    struct span name = *(const struct span *)key;
    struct span pattern = *(const struct span *)item;
    bool open = pattern.data[pattern.size - 1] == '*';
    pattern.size -= open;
    return open && span_begins(name, pattern) ? 0 : span_compare(name, pattern);
}

static bool is_wanted(const struct page *page, struct span name, bool trashed)
{
    const struct search_query *query = page->query;
    return (trashed ? query->with_trashed : query->with_others) &&
           span_begins(name, query->prefix) && !slot_set_has(&query->left_out, slot_of(name)) &&
           bsearch(&name, page->patterns.data, page->patterns.size / sizeof(name), sizeof(name),
                   compare_with_pattern);
}

static int read_missing(struct page *page, uint64_t id)
{
    sqlite3_stmt *heading = page->index->statements[READ_HEADING];
    int code = SQLITE_CORRUPT;
    page->missing.size = 0;
    bind_number(heading, 1, id);
    if (sqlite3_step(heading) == SQLITE_ROW)
        code = words_missing(&page->missing, &page->index->words, column_text(heading, 0),
                             &page->words);
    sqlite3_reset(heading);
    return code;
}

/// Makes the excerpt. It shows a word that the heading does not show already, if there is one.
static int read_excerpt(struct page *page, uint64_t id)
{
    sqlite3_stmt *statement = page->index->statements[READ_TEXT];
    int code = SQLITE_CORRUPT;
    page->excerpt.size = 0;
    if (page->read_bytes >= EXCERPT_BYTES_MAX)
        return SQLITE_OK;
    bind_number(statement, 1, id);
    if (sqlite3_step(statement) == SQLITE_ROW) {
        struct span text = column_text(statement, 0);
        page->read_bytes += text.size;
        code = words_excerpt(&page->excerpt, &page->index->words, text,
                             page->missing.size > 0 ? &page->missing : &page->words);
    }
    sqlite3_reset(statement);
    return code;
}

/// Adds a matching document to the page, unless it belongs to another tier.
static int add_hit(struct page *page, uint64_t id, struct span name, enum tier tier)
{
    int code = read_missing(page, id);
    size_t missing = page->missing.size;
    enum tier own = missing == 0 ? TIER_ALL : missing < page->words.size ? TIER_SOME : TIER_NONE;
    if (code || own != tier)
        return code;
    page->more = page->count == page->query->limit;
    if (page->more)
        return SQLITE_OK;
    code = read_excerpt(page, id);
    if (code)
        return code;
    page->count++;
    page->last = tier * ID_END + id;
    return span_push(page->hits, name) || span_push(page->hits, span_of_buffer(&page->excerpt))
               ? SQLITE_NOMEM
               : SQLITE_OK;
}

/// Appends the words as prefixes, joined by an operator of FTS5. They have only letters, digits and
/// marks, so they cannot end their quotes.
static void append_words(sqlite3_str *expression, const struct page *page, const char *column,
                         const char *between)
{
    for (size_t at = 0; at < page->words.size;) {
        sqlite3_str_appendall(expression, at == 0 ? "(" : between);
        struct span word = span_next(&page->words, &at);
        sqlite3_str_appendf(expression, "%s\"%.*s\"*", column, (int)word.size, word.data);
    }
    sqlite3_str_appendall(expression, ")");
}

/// Continues the page with the matches of one tier whose ids are less than `below`.
static int add_matches(struct page *page, enum tier tier, uint64_t below)
{
    sqlite3_stmt *match = page->index->statements[MATCH];
    sqlite3_str *expression = sqlite3_str_new(NULL);
    if (tier == TIER_SOME) {
        append_words(expression, page, "heading:", " OR ");
        sqlite3_str_appendall(expression, " AND ");
    }
    append_words(expression, page, tier == TIER_ALL ? "heading:" : "", " AND ");
    char *text = sqlite3_str_finish(expression);
    if (!text)
        return SQLITE_NOMEM;
    int code = sqlite3_bind_text(match, 1, text, -1, sqlite3_free);
    bind_number(match, 2, below);
    while (code == SQLITE_OK && !page->more && sqlite3_step(match) == SQLITE_ROW) {
        struct span name = column_text(match, 1);
        if (is_wanted(page, name, column_number(match, 2)))
            code = add_hit(page, column_number(match, 0), name, tier);
    }
    int stepped = sqlite3_reset(match);
    return code ? code : stepped;
}

int index_query(struct weft_buffer *hits_out, uint64_t *next_out, struct index *index,
                const struct search_query *query)
{
    struct page page = {.index = index, .query = query, .hits = hits_out};
    uint64_t after = query->after > 0 ? query->after : UINT64_MAX;
    weft_buffer_init(&page.words, NULL);
    weft_buffer_init(&page.patterns, NULL);
    weft_buffer_init(&page.missing, NULL);
    weft_buffer_init(&page.excerpt, NULL);
    int code = words_split(&page.words, &index->words, query->words);
    for (size_t at = 0; at < query->patterns->size && code == SQLITE_OK;) {
        struct span pattern = span_next(query->patterns, &at);
        if (weft_buffer_append(&page.patterns, &pattern, sizeof(pattern)))
            code = SQLITE_NOMEM;
    }
    if (code || page.words.size == 0 || page.patterns.size == 0)
        goto out;
    struct span others = span_of_buffer(&page.words);
    span_take(&others);
    for (int tier = TIER_ALL; tier >= TIER_NONE && code == SQLITE_OK && !page.more; tier--) {
        uint64_t start = (uint64_t)tier * ID_END;
        if (after > start && (tier != TIER_SOME || others.size > 0))
            code = add_matches(&page, (enum tier)tier,
                               after - start < ID_END ? after - start : ID_END);
    }
out:
    *next_out = page.more ? page.last : 0;
    weft_buffer_finish(&page.words);
    weft_buffer_finish(&page.patterns);
    weft_buffer_finish(&page.missing);
    weft_buffer_finish(&page.excerpt);
    return code;
}
