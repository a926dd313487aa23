// SPDX-License-Identifier: MIT
// weft check: checks a whole source.
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/endian.h"
#include "base/spans.h"
#include "codec/forks.h"
#include "node/storage/attachment.h"
#include "programs/cli/arguments.h"
#include "programs/cli/output.h"
#include "programs/cli/print_rich_notes.h"
#include "programs/cli/source/source.h"

enum finding { FINDING_NOTE, FINDING_NEWER, FINDING_DAMAGED };

/// What it takes to get rid of some damage.
enum remedy {
    REMEDY_DOCUMENT = 1,   // remove the document, and restore it
    REMEDY_FILE = 2,       // upload the file again
    REMEDY_COPY = 4,       // remove a recovery copy
    REMEDY_JOURNAL = 8,    // discard journal entries
    REMEDY_DIRECTORY = 16, // replace the whole directory
};

struct checking {
    const char *path;
    bool is_directory;
    struct source source;
    struct store_lmdb_report report; // of a directory
    json_t *findings;
    json_t *damaged;            // its keys are the names of documents that need a remedy
    json_t *named;              // its keys are the documents and files with a damaged record
    struct weft_buffer entries; // struct store_damage, in the journal
    unsigned remedies;          // enum remedy
    enum finding worst;
    uint64_t documents;
    bool has_failed; // to read a document, for another reason than its bytes
};

// ---------------------------------------------------------------------------------------- findings

/// @param name Of a document or a file; empty: unknown.
__attribute__((format(printf, 4, 5))) static void
add_finding(struct checking *checking, enum finding kind, const char *name, const char *format, ...)
{
    static const char *const kinds[] = {"note", "newer", "damaged"};
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    struct span hash = span_of_text(name);
    struct span document = span_split(&hash, (uint8_t)RECORD_FILE_SEPARATOR[0]);
    json_array_append_new(checking->findings,
                          json_pack("{s:s, s:o*, s:o*, s:o}", "kind", kinds[kind], "document",
                                    document.size > 0 ? output_text(document) : NULL, "file",
                                    hash.size > 0 ? output_text(hash) : NULL, "text",
                                    output_text(span_of_text(text))));
    if (kind > checking->worst)
        checking->worst = kind;
}

static void add_remedy(struct checking *checking, enum remedy remedy, const char *name)
{
    if (name[0] == '\0' || slot_is_shared(span_of_text(name)))
        remedy = REMEDY_DIRECTORY; // no command removes that
    else if (record_is_file(span_of_text(name)))
        remedy = REMEDY_FILE;
    checking->remedies |= remedy;
    if (name[0] != '\0')
        json_object_setn_new_nocheck(checking->damaged, name, strcspn(name, RECORD_FILE_SEPARATOR),
                                     json_true());
}

static void add_problem(void *context, const struct store_lmdb_problem *problem)
{
    struct checking *checking = context;
    const char *name = problem->record.document;
    add_finding(checking, FINDING_DAMAGED, name, "%s", problem->text);
    json_object_set_new_nocheck(checking->named, name, json_true());
    if (problem->record.entry > 0 &&
        weft_buffer_append(&checking->entries, &problem->record, sizeof(problem->record)))
        checking->remedies |= REMEDY_DIRECTORY;
    if (problem->table == STORE_JOURNAL)
        checking->remedies |= REMEDY_JOURNAL;
    else if (problem->table == STORE_CHANGES || problem->table == STORE_RECENT)
        checking->remedies |= REMEDY_DIRECTORY;
    else
        add_remedy(checking, problem->table == STORE_RECOVERY ? REMEDY_COPY : REMEDY_DOCUMENT,
                   name);
}

/// Reports a document or a file that cannot be read, unless its damaged record has been reported.
static void add_unreadable(struct checking *checking, const char *name, enum weft_status status,
                           const char *why)
{
    int size = (int)strcspn(name, RECORD_FILE_SEPARATOR);
    bool is_newer = status == WEFT_UNSUPPORTED, is_file = name[size] != '\0';
    if (!is_newer)
        add_remedy(checking, REMEDY_DOCUMENT, name);
    if (is_newer || !json_object_get(checking->named, name))
        add_finding(checking, is_newer ? FINDING_NEWER : FINDING_DAMAGED, name,
                    "document \"%.*s\"%s%s: %s", size, name, is_file ? ", file " : "",
                    name + size + is_file, is_newer ? SOURCE_NEWER : why);
    json_object_set_new_nocheck(checking->named, name, json_true());
}

// --------------------------------------------------------------------------------------- documents

/// Reports operations that were cut because an author's id was used twice. This is not damage.
static void check_cuts(struct checking *checking, const char *name)
{
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, NULL);
    if (doc_store_cuts(&cuts, &checking->source.doc_store, span_of_text(name)) == WEFT_OK &&
        cuts.size > 0)
        add_finding(checking, FINDING_NOTE, name,
                    "document \"%s\": forked, %zu id%s closed, the first is %016" PRIx64
                    " from %" PRIu64 " on; see weft recovery ls",
                    name, cuts.size / WEFT_CUT_SIZE, cuts.size > WEFT_CUT_SIZE ? "s are" : " is",
                    endian_get_u64(cuts.data), endian_get_u64(cuts.data + 8));
    weft_buffer_finish(&cuts);
}

/// Loads a document like a node does.
static enum weft_status load(struct weft_doc **doc_out, struct source *source,
                             const struct source_document *row)
{
    struct doc_store_head head;
    if (source->store)
        return doc_store_load(doc_out, &head, &source->doc_store, span_of_text(row->name),
                              row->numbers, row->number_count, NULL);
    int code = source_doc(source, row->name, doc_out);
    if (code == EXIT_OK)
        return WEFT_OK;
    if (code == EXIT_DAMAGED)
        return WEFT_MALFORMED;
    if (source->kind == &source_url && remote_is(&source->remote, 503, "newer_format"))
        return WEFT_UNSUPPORTED;
    return code == EXIT_DIFFERENT ? WEFT_NOT_FOUND : WEFT_STORAGE;
}

static void check_document(void *context, const struct source_document *document)
{
    struct checking *checking = context;
    struct source *source = &checking->source;
    struct weft_doc *doc = NULL;
    struct weft_digest digest;
    char hex[HEX_DIGEST_BYTES] = "";
    enum weft_status status = load(&doc, source, document);
    checking->has_failed |= status == WEFT_STORAGE || status == WEFT_NO_MEMORY;
    if (status == WEFT_NOT_FOUND || status == WEFT_STORAGE || status == WEFT_NO_MEMORY)
        return; // that says nothing about its bytes, so nobody should be advised to remove it
    checking->documents++;
    const char *wrong = status ? "it is damaged" : weft_doc_check(doc);
    if (!wrong && weft_doc_digest(&digest, doc) == WEFT_OK) {
        hex_format(hex, digest.bytes, sizeof(digest.bytes));
        if (source->store && strcmp(hex, document->digest) != 0)
            wrong = "its operations do not give the digest that is recorded";
    }
    uint64_t void_notes = 0;
    if (!wrong && notes_check(&void_notes, doc) != WEFT_OK)
        wrong = "its notes describe a tree that is too large to read";
    if (void_notes > 0)
        add_finding(checking, FINDING_NOTE, document->name,
                    "document \"%s\": %" PRIu64 " malformed notes, which have no effect",
                    document->name, void_notes);
    weft_doc_destroy(doc);
    if (source->store)
        check_cuts(checking, document->name);
    if (wrong)
        add_unreadable(checking, document->name, status, wrong);
}

/// Checks that a file has the bytes that its name promises. An unfinished upload is not damage.
static void check_file(void *context, const struct source_document *file)
{
    struct checking *checking = context;
    struct span document, hash;
    struct weft_doc *doc = NULL;
    struct weft_buffer text, bytes;
    weft_buffer_init(&text, NULL);
    weft_buffer_init(&bytes, NULL);
    record_file_split(&document, &hash, span_of_text(file->name));
    enum weft_status status = file->damaged ? WEFT_MALFORMED : WEFT_OK; // enough for other sources
    if (checking->source.store)
        status = load(&doc, &checking->source, file);
    if (doc)
        status = weft_doc_text(&text, doc);
    if (doc && status == WEFT_OK)
        status = attachment_decode(&bytes, span_of_buffer(&text));
    if (doc && status == WEFT_OK && !attachment_has_hash(span_of_buffer(&bytes), hash))
        status = WEFT_MALFORMED;
    if (status == WEFT_BEHIND)
        add_finding(checking, FINDING_NOTE, file->name,
                    "document \"%.*s\", file %s: only a part has arrived", (int)document.size,
                    file->name, (const char *)hash.data);
    else if (status)
        add_unreadable(checking, file->name, status, "it is damaged");
    weft_doc_destroy(doc);
    weft_buffer_finish(&text);
    weft_buffer_finish(&bytes);
}

/// Finds the documents that no list has, because a damaged key hides their record.
static bool check_snapshot(void *context, struct span key, struct span value)
{
    struct checking *checking = context;
    struct store *store = checking->source.doc_store.store;
    char name[RECORD_KEY_BYTES_MAX + 1];
    if (record_stored_name_valid(key) &&
        store->get(store, &value, STORE_DOCUMENTS, key) == WEFT_NOT_FOUND) {
        span_copy_text(name, sizeof(name), key);
        add_unreadable(checking, name, WEFT_MALFORMED, "its record is missing");
    }
    return true;
}

static int check_documents(struct checking *checking)
{
    struct source *source = &checking->source;
    const struct store_damage *entries = (const void *)checking->entries.data;
    int code = checking->is_directory ? source_dir_open_checked(source, checking->path)
                                      : source_open(source, checking->path);
    source->shows_old = source->has_reported_records = true;
    source->has_reported_entry = checking->entries.size > 0;
    if (source->map)
        add_finding(checking, FINDING_NOTE, "", "%s: belongs to shard %s", checking->path,
                    source->shard);
    if (source->report.first[0] != '\0')
        add_finding(checking, FINDING_DAMAGED, "", "%s", source->report.first);
    for (size_t i = 0; code == EXIT_OK && i < checking->entries.size / sizeof(*entries); i++)
        if (doc_store_needs_entry(&source->doc_store, &entries[i]))
            add_remedy(checking, REMEDY_DOCUMENT, entries[i].document);
    if (code == EXIT_OK)
        code = source_list(source, "", check_document, checking);
    if (code == EXIT_OK)
        code = source_files(source, "", check_file, checking);
    struct store *store = source->doc_store.store;
    if (code == EXIT_OK && store)
        code = print_status_error(
            store->scan(store, STORE_SNAPSHOTS, span_of_text(""), check_snapshot, checking));
    source_close(source);
    if ((code == EXIT_DAMAGED || has_met_damage()) && checking->worst != FINDING_DAMAGED) {
        add_finding(checking, FINDING_DAMAGED, "", "parts of %s cannot be read", checking->path);
        checking->remedies |= REMEDY_DIRECTORY;
    }
    if (code == EXIT_OK && checking->has_failed)
        return print_error(EXIT_REFUSED, "%s: some documents could not be checked", checking->path);
    return code == EXIT_DAMAGED ? EXIT_OK : code;
}

static int check_directory(struct checking *checking)
{
    struct store_lmdb_verify_visitor visitor = {.problem = add_problem, .context = checking};
    char error[STORE_LMDB_ERROR_BYTES];
    enum weft_status status = store_lmdb_verify(checking->path, &visitor, &checking->report, error);
    if (status != WEFT_OK && status != WEFT_MALFORMED)
        return print_error_about(EXIT_REFUSED, checking->path, error);
    return checking->report.damages > 0 ? EXIT_OK : check_documents(checking);
}

// ------------------------------------------------------------------------------------------ advice

/// Returns a word if it can be pasted into a shell as it is, and otherwise a placeholder.
static const char *word_or(const char *word, const char *placeholder)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:@";
    return word && word[0] != '-' && word[strspn(word, plain)] == '\0' ? word : placeholder;
}

/// @param command Taken.
static void add_step(json_t *steps, const char *why, json_t *command)
{
    json_array_append_new(steps, json_pack("{s:s, s:o}", "why", why, "command", command));
}

static void advise_new_directory(json_t *steps, const char *path)
{
    add_step(steps, "Replace this directory. If other nodes have the data, start with an empty one",
             json_string("weft serve --data NEW --join ADDRESS"));
    add_step(steps,
             "Otherwise restore your latest backup, if you have one, and start a node in NEW",
             json_string("weft backup restore BACKUP NEW"));
    add_step(steps, "Then add what is still intact here",
             json_sprintf("weft copy %s --prefix '' NEW --salvage", path));
}

static void advise_repairs(json_t *steps, unsigned remedies, const char *path, const char *name)
{
    if (remedies & (REMEDY_DOCUMENT | REMEDY_FILE | REMEDY_JOURNAL))
        add_step(steps,
                 "Start or restart the node. If other nodes have the data, it repairs itself; "
                 "check again",
                 json_sprintf("weft check %s", path));
    if (remedies & REMEDY_DOCUMENT)
        add_step(
            steps,
            "Remove each document that stays damaged; what is readable becomes a recovery copy",
            json_sprintf("weft rm %s %s", path, name));
    if (remedies & (REMEDY_DOCUMENT | REMEDY_FILE))
        add_step(steps, "Restore the document and its files from a backup",
                 json_sprintf("weft copy BACKUP %s %s", name, path));
    else if (remedies & REMEDY_JOURNAL)
        add_step(steps,
                 "If journal entries stay damaged, discard them; the last edit of a document may "
                 "be lost",
                 json_sprintf("weft compact %s", path));
    if (remedies & REMEDY_COPY)
        add_step(steps, "While the node runs, remove the damaged recovery copy",
                 json_sprintf("weft recovery rm URL %s COPY", name));
}

/// Returns what to do next, as an array.
static json_t *advise(const struct checking *checking)
{
    json_t *steps = json_array();
    const char *path = word_or(checking->path, checking->is_directory ? "DIR" : "FILE");
    const char *only = json_object_size(checking->damaged) == 1
                           ? json_object_iter_key(json_object_iter(checking->damaged))
                           : NULL;
    if (checking->worst != FINDING_DAMAGED)
        return steps;
    if (source_is_url(checking->path))
        add_step(steps, "Check the data directory on the node's machine",
                 json_string("weft check DIR"));
    else if (!checking->is_directory)
        add_step(steps, "Use another copy of this file, or save what is intact",
                 json_sprintf("weft copy %s --prefix '' saved.weft", path));
    else if (checking->remedies & REMEDY_DIRECTORY ||
             checking->report.records_bad > STORE_DAMAGES_MAX)
        advise_new_directory(steps, path);
    else
        advise_repairs(steps, checking->remedies, path, word_or(only, "DOC"));
    return steps;
}

// ------------------------------------------------------------------------------------------ result

static const char *text_at(const json_t *rows, size_t index, const char *key)
{
    return json_string_value(json_object_get(json_array_get(rows, index), key));
}

static void print_result(const struct checking *checking, const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(checking->findings); i++) {
        print_sanitized(text_at(checking->findings, i, "text"));
        putchar('\n');
    }
    for (size_t i = 0; i < json_array_size(steps); i++)
        printf("%s%s:\n    %s\n", i == 0 ? "\n" : "", text_at(steps, i, "why"),
               text_at(steps, i, "command"));
    if (checking->worst != FINDING_NOTE)
        return;
    if (checking->is_directory)
        printf("%s: format level %" PRIu64 ", %" PRIu64 " pages, %" PRIu64
               " documents, all checksums and invariants hold\n",
               checking->path, checking->report.level, checking->report.pages, checking->documents);
    else
        printf("%s: %" PRIu64 " documents checked; none is damaged\n", checking->path,
               checking->documents);
}

static int conclude(const struct checking *checking, const struct arguments *arguments)
{
    static const char *const states[] = {"intact", "newer", "damaged"};
    const char *path = checking->path;
    json_t *steps = advise(checking);
    int code = EXIT_OK;
    if (arguments->format == FORMAT_TABLE)
        print_result(checking, steps);
    else
        code = output_object(arguments,
                             json_pack("{s:s, s:I, s:O, s:O}", "state", states[checking->worst],
                                       "documents", (json_int_t)checking->documents, "findings",
                                       checking->findings, "next", steps));
    json_decref(steps);
    fflush(stdout);
    if (checking->report.damages > 0)
        return print_error(EXIT_DAMAGED,
                           "%s has errors in the structure, so its documents were not checked: %s",
                           path, checking->report.first);
    if (checking->worst == FINDING_DAMAGED)
        return print_error(EXIT_DAMAGED, "%s is damaged", path);
    if (checking->worst == FINDING_NEWER)
        return print_error(
            EXIT_REFUSED,
            "%s: only a newer version of weft can check all documents; the others are intact",
            path);
    return code;
}

static int run_check(const struct arguments *arguments)
{
    struct checking checking = {.path = arguments_word(arguments, 0),
                                .findings = json_array(),
                                .damaged = json_object(),
                                .named = json_object()};
    struct stat info;
    weft_buffer_init(&checking.entries, NULL);
    checking.is_directory = stat(checking.path, &info) == 0 && S_ISDIR(info.st_mode);
    int code = checking.is_directory ? check_directory(&checking) : check_documents(&checking);
    if (code == EXIT_OK)
        code = conclude(&checking, arguments);
    weft_buffer_finish(&checking.entries);
    json_decref(checking.findings);
    json_decref(checking.damaged);
    json_decref(checking.named);
    return code;
}

const struct command check_command = {
    .name = "check",
    .arguments = "DIR|FILE|URL",
    .summary = "Check a data directory, a backup or an archive for damage.",
    .details =
        "This lists all damage and says what to do next; the exit code is then 5. The node may be "
        "running. With a URL, it checks only the documents that the node sends, and not its disk.",
    .examples = {"weft check ./data", "weft check /backup/monday.gz || echo damaged"},
    .positional_min = 1,
    .positional_max = 1,
    .formatted = true,
    .run = run_check,
};
