// SPDX-License-Identifier: MIT
// Reads documents of a data directory, whether a node is using it or not.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "base/spans.h"
#include "node/access/shard_map.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/source/source.h"

static void release(struct source *source)
{
    source->doc_store.store->release(source->doc_store.store);
}

// ------------------------------------------------------------------------------------------ shards

/// Reads the map from the text of the access list, if it has one.
static enum weft_status read_map(struct source *source, struct span text)
{
    struct weft_buffer lines; // struct rule *
    enum weft_status status = WEFT_OK;
    weft_buffer_init(&lines, NULL);
    while (text.size > 0 && status == WEFT_OK) {
        struct span line = span_split(&text, '\n');
        if (!span_begins(line, span_of_text("shard ")) &&
            !span_begins(line, span_of_text("slots ")))
            continue;
        struct rule *rule = calloc(1, sizeof(*rule));
        status = rule ? weft_buffer_append(&lines, &rule, sizeof(struct rule *)) : WEFT_NO_MEMORY;
        if (status)
            free(rule);
        else
            rule->pattern = line;
    }
    struct rule **rules = (void *)lines.data;
    size_t count = lines.size / sizeof(struct rule *);
    if (count > 0 && status == WEFT_OK) {
        source->map = malloc(sizeof(*source->map));
        status = source->map ? WEFT_OK : WEFT_NO_MEMORY;
    }
    if (source->map)
        shard_map_read(source->map, (struct rule_range){rules, rules + count});
    while (count > 0)
        free(rules[--count]);
    weft_buffer_finish(&lines);
    return status;
}

static void load_shards(struct source *source)
{
    struct store *store = source->doc_store.store;
    struct span name = span_of_text(SHARD_FIRST);
    struct span value;
    struct doc_store_head head;
    struct weft_doc *list = NULL;
    struct weft_buffer text;
    bool is_named = !store->get(store, &value, STORE_META, span_of_text(RECORD_META_SHARD)) &&
                    !record_text_decode(&name, value);
    snprintf(source->shard, sizeof(source->shard), "%.*s", (int)name.size, (const char *)name.data);
    weft_buffer_init(&text, NULL);
    if ((doc_store_load(&list, &head, &source->doc_store, span_of_text(ACCESS_LIST), NULL, 0,
                        NULL) ||
         weft_doc_text(&text, list) || read_map(source, span_of_buffer(&text))) &&
        is_named)
        remark("warning: %s: the map of shards is unreadable, so documents may be old copies",
               source->text);
    for (uint32_t i = 0; source->map && i < source->map->count; i++)
        source->is_partial |= strcmp(source->map->shards[i].name, source->shard) != 0 &&
                              !slot_set_is_empty(source->map->shards[i].served);
    weft_buffer_finish(&text);
    weft_doc_destroy(list);
    release(source);
}

/// Returns the other shard that serves a document or file; NULL if the directory's own shard does.
static const struct shard *other_shard(const struct source *source, struct span name)
{
    if (!source->map || slot_is_shared(name))
        return NULL;
    const struct shard *shard = &source->map->shards[source->map->shard_of[slot_of(name)]];
    return strcmp(shard->name, source->shard) != 0 ? shard : NULL;
}

/// Says so if the directory lacks some of what a command wants.
/// @param name A document or a prefix of its files; NULL: all documents.
static int check_shard(const struct source *source, const char *name)
{
    const struct shard *shard = name ? other_shard(source, span_of_text(name)) : NULL;
    if (!name && source->is_partial && !source->shows_old)
        remark("%s has only the documents of shard %s", source->text, source->shard);
    if (!shard)
        return EXIT_FINE;
    return print_error(source->shows_old ? EXIT_FINE : EXIT_REFUSED,
                       "\"%.*s\" is at shard %s (%s); %s has at most an old copy",
                       (int)strcspn(name, RECORD_FILE_SEPARATOR), name, shard->name, shard->url,
                       source->text);
}

static bool is_hidden(const struct source *source, struct span name)
{
    return !source->shows_old && other_shard(source, name);
}

// --------------------------------------------------------------------------------------- documents

int source_dir_open(struct source *source)
{
    struct store_lmdb_options options = {.path = source->text, .read_only = true};
    char error[STORE_LMDB_ERROR_BYTES];
    enum weft_status status = store_lmdb_open(&source->store, &options, error);
    if (status != WEFT_OK) {
        enum exit_code code = status == WEFT_NOT_FOUND ? EXIT_REFUSED : source_code(status);
        return print_error_about(code, source->text, error);
    }
    source->doc_store.store = store_lmdb_port(source->store);
    source->doc_store.allocator = weft_allocator_libc();
    load_shards(source);
    return EXIT_FINE;
}

/// Reports a damaged journal entry, once. Nothing says to which document it belonged.
static void report_entry(struct source *source, uint64_t number)
{
    if (!source->has_damaged_entry)
        print_damage("%s: journal entry %" PRIu64
                     " is damaged, so edits or whole documents may be missing",
                     source->text, number);
    source->has_damaged_entry = true;
}

static bool is_damaged(struct source *source, enum store_table table, struct span name)
{
    struct store *store = source->doc_store.store;
    struct span value;
    return store->get(store, &value, table, name) == WEFT_MALFORMED;
}

/// Says why a document does not load.
static const char *problem_of(struct source *source, struct span name, enum weft_status status)
{
    if (status == WEFT_UNSUPPORTED)
        return "another version of weft wrote it, and this one cannot read it";
    if (status != WEFT_MALFORMED)
        return weft_status_text(status);
    if (is_damaged(source, STORE_DOCUMENTS, name) || is_damaged(source, STORE_EPOCHS, name))
        return "its record is damaged";
    if (is_damaged(source, STORE_TEXTS, name))
        return "the text of its snapshot is damaged";
    if (is_damaged(source, STORE_SNAPSHOTS, name))
        return "the history in its snapshot is damaged";
    return "its snapshot or one of its journal entries is damaged";
}

static int load(struct source *source, const char *name, struct weft_doc **doc_out,
                struct times *times)
{
    struct doc_store_head head;
    enum weft_status status =
        doc_store_load(doc_out, &head, &source->doc_store, span_of_text(name), NULL, 0, times);
    if (status != WEFT_OK)
        return print_error(source_code(status), "%s: document \"%s\": %s", source->text, name,
                           problem_of(source, span_of_text(name), status));
    if (head.damaged_entry)
        report_entry(source, head.damaged_entry);
    if (weft_doc_stats(*doc_out).atoms > 0)
        return EXIT_FINE;
    weft_doc_destroy(*doc_out);
    *doc_out = NULL;
    return print_error(EXIT_DIFFERENT, "%s: no document \"%s\"", source->text, name);
}

int source_dir_doc(struct source *source, const char *name, struct weft_doc **doc_out,
                   struct times *times)
{
    int code = check_shard(source, name);
    if (code == EXIT_FINE)
        code = load(source, name, doc_out, times);
    release(source);
    return code;
}

/// @return false if the text of a document's snapshot is not intact.
static bool append_stored_text(struct weft_buffer *out, struct source *source, struct span name)
{
    struct doc_store_head head;
    struct span text;
    bool is_intact = !doc_store_head(&head, &source->doc_store, name) &&
                     !doc_store_text(&text, &source->doc_store, &head, name) &&
                     !weft_buffer_append(out, text.data, text.size);
    release(source);
    return is_intact;
}

int source_dir_text(struct source *source, const char *name, struct weft_buffer *text_out)
{
    struct weft_doc *doc;
    int code = source_dir_doc(source, name, &doc, NULL);
    if (code == EXIT_DAMAGED && append_stored_text(text_out, source, span_of_text(name))) {
        print_damage("this is the text of its snapshot, without any later edits");
        return EXIT_FINE;
    }
    if (code != EXIT_FINE)
        return code;
    if (weft_doc_text(text_out, doc) != WEFT_OK)
        code = print_error(EXIT_REFUSED, "out of memory");
    weft_doc_destroy(doc);
    return code;
}

int source_dir_digest(struct source *source, const char *name, char digest_out[HEX_DIGEST_BYTES])
{
    struct doc_store_head head;
    struct weft_doc *doc = NULL;
    struct weft_digest digest;
    struct span key = span_of_text(name);
    digest_out[0] = '\0';
    if (is_hidden(source, key))
        return EXIT_FINE;
    enum weft_status status = doc_store_load(&doc, &head, &source->doc_store, key, NULL, 0, NULL);
    if (status == WEFT_OK)
        status = weft_doc_digest(&digest, doc);
    if (status)
        print_damage("%s: document \"%s\": %s", source->text, name,
                     problem_of(source, key, status));
    else if (head.damaged_entry)
        report_entry(source, head.damaged_entry);
    if (status == WEFT_OK && weft_doc_stats(doc).atoms > 0)
        hex_format(digest_out, digest.bytes, sizeof(digest.bytes));
    weft_doc_destroy(doc);
    release(source);
    return EXIT_FINE;
}

// ------------------------------------------------------------------------------------------- lists

/// Maps a journal entry to its document by a hash of the name. A collision only adds an entry of
/// another document, which does no harm.
struct tail {
    uint64_t hash;
    uint64_t number;
};

/// One consistent view of a directory.
struct listing {
    struct source *source;
    bool files;               // visit them instead of the documents
    struct weft_buffer tails; // struct tail, sorted
    void (*visit)(void *context, const struct source_document *document);
    void *context;
    enum weft_status status;
};

static uint64_t hash_of(struct span name)
{
    return XXH3_64bits(name.data, name.size);
}

static bool add_tail(void *context, uint64_t number, const struct record_entry *entry,
                     struct span value)
{
    struct listing *listing = context;
    (void)value;
    if (!entry) {
        report_entry(listing->source, number);
        return true;
    }
    struct tail tail = {hash_of(entry->document), number};
    listing->status = weft_buffer_append(&listing->tails, &tail, sizeof(tail));
    return listing->status == WEFT_OK;
}

static int compare_tails(const void *a, const void *b)
{
    const struct tail *x = a;
    const struct tail *y = b;
    if (x->hash != y->hash)
        return x->hash < y->hash ? -1 : 1;
    return x->number < y->number ? -1 : x->number > y->number;
}

/// Collects the numbers of a document's journal entries.
/// @param numbers_out Owned by the caller; NULL when memory runs out.
/// @return how many.
static size_t numbers_of(uint64_t **numbers_out, const struct listing *listing, struct span name)
{
    uint64_t hash = hash_of(name);
    const struct tail *tails = (const void *)listing->tails.data;
    size_t count = listing->tails.size / sizeof(*tails);
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (tails[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    size_t end = low;
    while (end < count && tails[end].hash == hash)
        end++;
    *numbers_out = malloc((end - low + 1) * sizeof(**numbers_out));
    if (!*numbers_out)
        return 0;
    for (size_t i = low; i < end; i++)
        (*numbers_out)[i - low] = tails[i].number;
    return end - low;
}

/// Loads a document to get its current state.
/// @return whether it exists.
static bool look_at(struct source_document *row, const struct listing *listing, struct span name,
                    const uint64_t *numbers, size_t count)
{
    struct doc_store_head head;
    struct weft_doc *doc;
    struct weft_digest digest;
    enum weft_status status =
        doc_store_load(&doc, &head, &listing->source->doc_store, name, numbers, count, NULL);
    row->damaged = status != WEFT_OK;
    if (row->damaged)
        return true;
    bool there = weft_doc_stats(doc).atoms > 0 && weft_doc_digest(&digest, doc) == WEFT_OK;
    if (there) {
        epoch_hex(row->epoch, &head.epoch);
        hex_format(row->digest, digest.bytes, sizeof(digest.bytes));
        row->length = weft_doc_length(doc, WEFT_SCALARS);
        struct summary_heading heading;
        summary_read_heading(&heading, doc);
        memcpy(row->title, heading.title, heading.title_size);
        row->trashed = heading.trashed;
    }
    weft_doc_destroy(doc);
    return there;
}

static bool list_one(void *context, struct span name, const struct doc_store_head *head)
{
    struct listing *listing = context;
    struct source_document row = {.damaged = !head};
    uint64_t *numbers;
    if (record_is_file(name) != listing->files || is_hidden(listing->source, name))
        return true;
    size_t count = numbers_of(&numbers, listing, name);
    if (!numbers) {
        listing->status = WEFT_NO_MEMORY;
        return false;
    }
    snprintf(row.name, sizeof(row.name), "%.*s", (int)name.size, (const char *)name.data);
    bool there = true;
    bool merged = head && head->current && (count == 0 || numbers[count - 1] <= head->through);
    if (merged) {
        there = head->atoms > 0;
        epoch_hex(row.epoch, &head->epoch);
        hex_format(row.digest, head->digest.bytes, sizeof(head->digest.bytes));
        row.length = head->length;
    } else if (head) {
        there = look_at(&row, listing, name, numbers, count);
    }
    row.numbers = numbers;
    row.number_count = count;
    if (there)
        listing->visit(listing->context, &row);
    free(numbers);
    return true;
}

int source_dir_list(struct source *source, const char *prefix, bool files,
                    void (*visit)(void *context, const struct source_document *document),
                    void *context)
{
    struct listing listing = {
        .source = source, .files = files, .visit = visit, .context = context, .status = WEFT_OK};
    int code = check_shard(source, strstr(prefix, RECORD_FILE_SEPARATOR) ? prefix : NULL);
    if (code != EXIT_FINE)
        return code;
    weft_buffer_init(&listing.tails, NULL);
    enum weft_status status = doc_store_journal(&source->doc_store, 0, add_tail, &listing);
    if (status == WEFT_OK && listing.status == WEFT_OK) {
        if (listing.tails.size > 0)
            qsort(listing.tails.data, listing.tails.size / sizeof(struct tail), sizeof(struct tail),
                  compare_tails);
        status = doc_store_list(&source->doc_store, (struct span){NULL, 0}, span_of_text(prefix),
                                list_one, &listing);
    }
    release(source);
    weft_buffer_finish(&listing.tails);
    status = status != WEFT_OK ? status : listing.status;
    if (status != WEFT_OK)
        return print_error(source_code(status), "%s: %s", source->text, weft_status_text(status));
    return EXIT_FINE;
}

// -------------------------------------------------------------------------------------- recoveries

struct recovery_visit {
    const struct source *source;
    void (*visit)(void *context, const struct source_recovery *recovery);
    void *context;
};

static bool visit_recovery(void *context, const struct doc_store_recovery *copy)
{
    struct recovery_visit *visit = context;
    struct source_recovery recovery = {
        .parts = copy->parts, .bytes = copy->bytes, .wall_ms = copy->wall_ms};
    snprintf(recovery.document, sizeof(recovery.document), "%.*s", (int)copy->document.size,
             (const char *)copy->document.data);
    epoch_hex(recovery.epoch, &copy->epoch);
    if (!is_hidden(visit->source, copy->document))
        visit->visit(visit->context, &recovery);
    return true;
}

int source_dir_recoveries(struct source *source, const char *document,
                          void (*visit)(void *context, const struct source_recovery *recovery),
                          void *context)
{
    struct recovery_visit wrapped = {source, visit, context};
    int code = check_shard(source, document);
    if (code != EXIT_FINE)
        return code;
    struct span name = document ? span_of_text(document) : (struct span){NULL, 0};
    enum weft_status status =
        doc_store_recoveries(&source->doc_store, name, NULL, visit_recovery, &wrapped);
    release(source);
    if (status != WEFT_OK)
        return print_error(source_code(status), "%s: %s", source->text, weft_status_text(status));
    return EXIT_FINE;
}

int source_dir_recovery_text(struct source *source, const char *document, const char *epoch,
                             struct weft_buffer *text_out)
{
    struct weft_epoch lost = {0};
    int code = check_shard(source, document);
    if (code != EXIT_FINE)
        return code;
    (void)epoch_from_hex(&lost, span_of_text(epoch)); // source_recovery_text() has checked it
    enum weft_status status = doc_store_recovery_text(text_out, &source->doc_store,
                                                      span_of_text(document), &lost, UINT64_MAX);
    release(source);
    if (status != WEFT_OK)
        return print_error(source_code(status), "%s: recovery copy of \"%s\": %s", source->text,
                           document, weft_status_text(status));
    return EXIT_FINE;
}
