// SPDX-License-Identifier: MIT
// Checks a data directory by reading its bytes; see store_lmdb.h. Only LMDB's two meta pages are
// mapped, so no damage causes a signal.
#include "io/store/store_lmdb.h"

#include <errno.h>
#include <inttypes.h>
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log_quote.h"
#include "base/spans.h"
#include "codec/store_record.h"
#include "io/store/impl.h"
#include "io/store/page_reader.h"

struct verify {
    const char *path;
    const struct store_lmdb_verify_visitor *visitor;
    struct store_lmdb_report report;
    struct store_lmdb_file file;
    struct store_lmdb_walk walk;
    enum weft_status status; // not WEFT_OK: the check could not continue
    char *error;
    enum store_table table; // the current table
    bool must_pin;          // another process may be writing
    bool format_seen;
    uint8_t *value; // a value from overflow pages; owned
    size_t value_capacity;
};

static void report_problem(struct verify *v, const struct store_lmdb_problem *problem)
{
    if (v->report.first[0] == '\0')
        snprintf(v->report.first, sizeof(v->report.first), "%.255s", problem->text);
    if (v->visitor->problem)
        v->visitor->problem(v->visitor->context, problem);
}

static void report_structure(void *context, const char *text)
{
    report_problem(context, &(struct store_lmdb_problem){.text = text, .table = STORE_TABLE_COUNT});
}

static enum weft_status out_of_memory(char *error)
{
    snprintf(error, STORE_LMDB_ERROR_BYTES, "out of memory");
    return WEFT_NO_MEMORY;
}

/// Returns a value's frame, wherever it is stored. Borrowed until the next call.
static enum weft_status frame_of(struct verify *v, const struct store_lmdb_leaf *leaf,
                                 struct span *frame_out)
{
    if (leaf->inline_value.data) {
        *frame_out = leaf->inline_value;
        return WEFT_OK;
    }
    // These pages exist, so the size of the file limits the allocation.
    if (v->value_capacity < leaf->size) {
        uint8_t *bytes = realloc(v->value, leaf->size);
        if (!bytes)
            return out_of_memory(v->error);
        v->value = bytes;
        v->value_capacity = leaf->size;
    }
    enum weft_status status = store_lmdb_file_overflow(&v->file, leaf, v->value);
    if (status != WEFT_OK) {
        store_lmdb_walk_damage(&v->walk, "the value at page %" PRIu64 " cannot be read",
                               leaf->overflow_page);
        return status;
    }
    *frame_out = (struct span){v->value, leaf->size};
    return WEFT_OK;
}

/// Finds out to which document a damaged record belongs.
static struct store_damage identify(enum store_table table, struct span key, struct span frame)
{
    struct store_damage damage = {.entry = 0};
    struct record_entry entry = {0};
    struct span name = {0};
    uint64_t number;
    if (table == STORE_JOURNAL) {
        if (record_key_u64_decode(&damage.entry, key) && frame.size > STORE_LMDB_CHECKSUM_BYTES &&
            record_entry_decode(&entry, (struct span){frame.data + STORE_LMDB_CHECKSUM_BYTES,
                                                      frame.size - STORE_LMDB_CHECKSUM_BYTES}) ==
                WEFT_OK)
            name = entry.document;
        damage.epoch_counter = entry.epoch.counter;
    } else if (table == STORE_CHANGES || table == STORE_RECENT) {
        record_key_change_decode(&number, &name, key); // both have a number and a name
    } else if (table == STORE_RECOVERY) {
        name = span_split(&key, 0);
    } else if (table != STORE_META && table != STORE_FEEDS) {
        name = key;
    }
    if (record_stored_name_valid(name))
        span_copy_text(damage.document, sizeof(damage.document), name);
    return damage;
}

static void report_record(struct verify *v, struct span key, struct span frame)
{
    static const char *const parts[STORE_TABLE_COUNT] = {
        [STORE_META] = "a record about the node itself",
        [STORE_JOURNAL] = "journal entry",
        [STORE_DOCUMENTS] = "its record",
        [STORE_SNAPSHOTS] = "the history in its snapshot",
        [STORE_TEXTS] = "the text of its snapshot",
        [STORE_EPOCHS] = "the record of its epoch",
        [STORE_FEEDS] = "a record of what the node has received",
        [STORE_CHANGES] = "its row in the list of changes",
        [STORE_RECOVERY] = "a recovery copy",
        [STORE_RECENT] = "its row in the list of recent documents",
    };
    char text[sizeof(v->report.first)];
    char quoted[112];
    char owner[sizeof(quoted) + RECORD_HASH_DIGITS + 20] = "";
    struct store_lmdb_problem problem = {text, v->table, identify(v->table, key, frame)};
    struct span name = span_of_text(problem.record.document), hash = span_of_text("");
    if (record_is_file(name))
        record_file_split(&name, &hash, name);
    quote_text(quoted, sizeof(quoted), name);
    if (name.size > 0)
        snprintf(owner, sizeof(owner), "document %s%s%.64s: ", quoted,
                 hash.size > 0 ? ", file " : "", (const char *)hash.data);
    else if (v->table != STORE_META && v->table != STORE_FEEDS)
        snprintf(owner, sizeof(owner), "unknown document: ");
    if (v->table == STORE_JOURNAL)
        snprintf(text, sizeof(text), "%s%.20s %" PRIu64 " is damaged", owner, parts[v->table],
                 problem.record.entry);
    else
        snprintf(text, sizeof(text), "%s%.40s is damaged", owner, parts[v->table]);
    v->report.records_bad++;
    report_problem(v, &problem);
}

static bool visit_record(void *context, const struct store_lmdb_leaf *leaf)
{
    struct verify *v = context;
    struct span frame;
    v->status = frame_of(v, leaf, &frame);
    if (v->status != WEFT_OK)
        return false;
    v->report.records[v->table]++;
    v->report.bytes[v->table] += leaf->key.size + leaf->size;
    struct span value = {NULL, 0};
    if (leaf->flags & STORE_LMDB_LEAF_TABLE) // LMDB would take its bytes for the root of a tree
        store_lmdb_walk_damage(&v->walk, "table %s has an unknown kind of node",
                               store_lmdb_tables[v->table].name);
    if (!store_lmdb_unframe(&value, store_lmdb_tables[v->table].number, leaf->key, frame))
        report_record(v, leaf->key, frame);
    if (v->visitor->record)
        v->visitor->record(v->visitor->context, v->table, leaf->key, value);
    return true;
}

static bool visit_format(void *context, const struct store_lmdb_leaf *leaf)
{
    struct verify *v = context;
    struct span key = store_lmdb_format_key();
    if (leaf->key.size != key.size || memcmp(leaf->key.data, key.data, key.size) != 0 ||
        !leaf->inline_value.data) {
        store_lmdb_walk_damage(&v->walk, "the format table has an impossible record");
        return true;
    }
    char text[STORE_LMDB_ERROR_BYTES];
    enum weft_status status =
        store_lmdb_format_decode(&v->report.level, leaf->inline_value, v->path, text);
    v->format_seen = true;
    if (status == WEFT_UNSUPPORTED) {
        snprintf(v->error, STORE_LMDB_ERROR_BYTES, "%s", text);
        v->status = status;
        return false;
    }
    if (status != WEFT_OK)
        store_lmdb_walk_damage(&v->walk, "%s", text);
    return true;
}

static void check_table(struct verify *v, const struct store_lmdb_table_root *root)
{
    bool format = strcmp(root->name, STORE_LMDB_FORMAT_TABLE) == 0;
    unsigned table = 0;
    while (!format && table < STORE_TABLE_COUNT &&
           strcmp(root->name, store_lmdb_tables[table].name) != 0)
        table++;
    if (table == STORE_TABLE_COUNT) {
        store_lmdb_walk_damage(&v->walk, "there is a table with an unknown name");
        return;
    }
    v->table = (enum store_table)table;
    uint64_t damages_before = v->walk.damages;
    enum weft_status status = store_lmdb_walk_tree(&v->walk, &root->tree, root->name,
                                                   format ? visit_format : visit_record, v);
    if (v->status == WEFT_OK)
        v->status = status;
    if (!format)
        v->report.is_complete[table] = v->status == WEFT_OK && v->walk.damages == damages_before;
}

/// Walks through everything in the pinned state.
static void check_root(struct verify *v, const struct store_lmdb_root *root)
{
    v->walk = (struct store_lmdb_walk){
        .file = &v->file, .root = root, .damage = report_structure, .context = v};
    if (store_lmdb_walk_init(&v->walk) != WEFT_OK) {
        v->status = out_of_memory(v->error);
        return;
    }
    struct store_lmdb_table_root tables[STORE_LMDB_TREES_MAX];
    unsigned count = 0;
    v->status = store_lmdb_walk_main(&v->walk, tables, &count);
    // The format comes first, because it determines whether the rest can be read.
    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned i = 0; i < count && v->status == WEFT_OK; i++) {
            bool format = strcmp(tables[i].name, STORE_LMDB_FORMAT_TABLE) == 0;
            if (format == (pass == 0))
                check_table(v, &tables[i]);
        }
    }
    if (v->status == WEFT_OK && count == 0 && !store_lmdb_dir_why_not_new(v->path)) {
        snprintf(v->error, STORE_LMDB_ERROR_BYTES,
                 "%.300s has no data yet, because its first start did not finish", v->path);
        v->status = WEFT_NOT_FOUND;
    }
    if (v->status == WEFT_OK && !v->format_seen)
        store_lmdb_walk_damage(&v->walk, "there is no format record");
    if (v->status == WEFT_OK)
        v->status = store_lmdb_walk_free(&v->walk);
    // Only free pages may be missing at the end of the file.
    if (v->status == WEFT_OK && v->walk.damages == 0 &&
        root->last_page >= v->file.size / v->file.page_bytes + v->walk.pages_free)
        store_lmdb_walk_damage(&v->walk, "the meta page has an impossible last page");
    v->report.transaction = root->transaction;
    v->report.pages = v->walk.pages + 2;
    v->report.pages_free = v->walk.pages_free;
    uint64_t known = v->report.pages + v->report.pages_free;
    v->report.pages_lost = root->last_page + 1 > known ? root->last_page + 1 - known : 0;
    v->report.damages = v->walk.damages;
    store_lmdb_walk_finish(&v->walk);
}

/// Starts to read, so that a running writer does not overwrite the pages of this state and of all
/// later ones.
static enum weft_status pin(struct verify *v, MDB_env **env_out, MDB_txn **txn_out)
{
    MDB_env *env = NULL;
    int code = store_lmdb_env_open(&env, v->path, MDB_RDONLY, 0);
    if (code == 0)
        code = store_lmdb_space_read(env, txn_out);
    if (code == 0) {
        *env_out = env;
        return WEFT_OK;
    }
    store_lmdb_env_close(env);
    snprintf(v->error, STORE_LMDB_ERROR_BYTES, "cannot read %.300s beside its writer: %s", v->path,
             mdb_strerror(code));
    return WEFT_STORAGE;
}

/// Checks the newest state, which may be newer than the pinned one.
static void check_newest(struct verify *v)
{
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    if (v->must_pin && store_lmdb_dir_has_writer(v->path))
        v->status = pin(v, &env, &txn);
    if (v->status == WEFT_OK) {
        struct store_lmdb_root root;
        v->status = store_lmdb_file_root(&v->file, &root, v->error);
        if (v->status == WEFT_OK)
            check_root(v, &root);
    }
    if (txn)
        mdb_txn_abort(txn);
    store_lmdb_env_close(env);
}

static enum weft_status verify(const char *path, bool must_pin,
                               const struct store_lmdb_verify_visitor *visitor,
                               struct store_lmdb_report *report_out, char *error)
{
    static const struct store_lmdb_verify_visitor silent;
    struct verify v = {.path = path, .visitor = visitor ? visitor : &silent, .must_pin = must_pin};
    char text[STORE_LMDB_ERROR_BYTES] = "cannot read data.mdb";
    v.error = text;
    int share_fd = store_lmdb_dir_share(path);
    v.status = store_lmdb_file_open(&v.file, path, text);
    const char *loss = v.status == WEFT_NOT_FOUND ? store_lmdb_dir_why_not_new(path) : NULL;
    if (loss) {
        snprintf(text, sizeof(text), "%s", loss);
        v.status = WEFT_MALFORMED;
    } else if (v.status == WEFT_NOT_FOUND) {
        snprintf(text, sizeof(text), "%.300s is not a weft data directory", path);
    }
    if (v.status == WEFT_OK) {
        check_newest(&v);
        store_lmdb_file_close(&v.file);
        free(v.value);
    }
    if (share_fd >= 0)
        close(share_fd);
    if (v.status == WEFT_MALFORMED) { // so badly that the walk could not begin
        v.report.damages++;
        report_structure(&v, text);
    }
    *report_out = v.report;
    uint64_t count = v.report.damages + v.report.records_bad;
    if (count > 0 && v.status != WEFT_UNSUPPORTED && v.status != WEFT_NO_MEMORY) {
        char more[48] = "";
        if (count > 1)
            snprintf(more, sizeof(more), " (the first of %" PRIu64 " problems)", count);
        snprintf(error, STORE_LMDB_ERROR_BYTES, "%.150s%s: %s%s", path,
                 v.report.damages > 0 ? " has errors in the structure" : "", v.report.first, more);
        return WEFT_MALFORMED;
    }
    if (v.status != WEFT_OK)
        snprintf(error, STORE_LMDB_ERROR_BYTES, "%.*s", STORE_LMDB_ERROR_BYTES - 1, text);
    return v.status;
}

enum weft_status store_lmdb_verify(const char *path,
                                   const struct store_lmdb_verify_visitor *visitor,
                                   struct store_lmdb_report *report_out, char *error)
{
    return verify(path, true, visitor, report_out, error);
}

enum weft_status store_lmdb_verify_own(const char *path,
                                       const struct store_lmdb_verify_visitor *visitor,
                                       struct store_lmdb_report *report_out, char *error)
{
    return verify(path, false, visitor, report_out, error);
}
