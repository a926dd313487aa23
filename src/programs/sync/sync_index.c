// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_index.h. The file is in this machine's byte order, and each part
// has its size before it, as span_push() writes it:
//
//   struct header | pages | items
//   a page:  after | the JSON of its `etag` and `next` | rows
//   an item: struct state | path | name | the JSON of its entry
//
// Paths and names end with a NUL. An item without an entry is either an image or another file that
// is no text, or the row of a document that gets no file.
#include "programs/sync/sync_index.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <xxhash.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/quick_json.h"
#include "programs/sync/sync_address.h"
#include "programs/sync/sync_images.h"
#include "programs/sync/sync_list.h"
#include "programs/sync/sync_merge.h"

#define FILE_NAME "index"
#define FORMAT 1          // the seed of the checksum; change it with the layout or its meaning
#define ROW_HASH "listed" // the member of a row that has the hash of its text

struct header {
    uint64_t checksum; // of all that follows
    uint64_t records;  // sync_folder_stamp()
    uint64_t rules;    // a hash of the ignore rules
};

/// Each number is 0 unless it can be trusted.
struct state {
    json_int_t stamp;
    json_int_t row;   // the hash of the row with which the document is settled
    json_int_t place; // hash_place() when its file was last equal to it
    json_int_t has_images;
};

struct row {
    struct span text;
    json_int_t hash;
    bool is_known; // an item has its hash
    bool is_loaded;
};

struct item {
    struct state state;
    const char *path; // "": none
    const char *name; // the same
    struct span entry;
    struct span whole;
    struct row *row; // that has the state's hash, or NULL
    bool is_due;
    bool is_loaded;
};

/// The index during one pass. Spans point into `file` and `pages`; all else is owned.
struct sync_index {
    int fd;           // -1: there is no file
    struct span file; // mapped
    struct header header;
    bool is_valid;
    bool is_expanded;
    bool is_compared;
    bool has_changes;
    struct timespec clock; // of the file system, before any file was read
    json_t *known_pages;   // as for sync_list_fetch_pages()
    json_t *pages;
    json_t *results; // name -> the `result` of its pair
    json_t *binary;  // the set of paths whose files are no text
    struct item *items;
    size_t item_count;
    struct row *rows;
    size_t row_count;
};

static json_int_t hash_bytes(struct span bytes)
{
    return (json_int_t)(XXH3_64bits(bytes.data, bytes.size) >> 1 | 1);
}

static json_int_t hash_value(const json_t *value)
{
    struct weft_buffer text;
    weft_buffer_init(&text, nullptr);
    quick_json_write(&text, value);
    json_int_t hash = hash_bytes(span_of_buffer(&text));
    weft_buffer_finish(&text);
    return hash;
}

/// Hashes the part of a row that an edit of the text leaves alone.
static json_int_t hash_place(json_t *row)
{
    static const char *const others[] = {"length", "digest",     "changed_ms", "changed_by",
                                         "here",   "first_line", "comments",   "data_digest",
                                         "data",   ROW_HASH};
    json_t *rest = json_copy(row);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        json_object_del(rest, others[i]);
    json_int_t hash = rest ? hash_value(rest) : 0;
    json_decref(rest);
    return hash;
}

static uint64_t checksum_of(struct span file)
{
    return XXH3_64bits_withSeed(file.data + sizeof(uint64_t), file.size - sizeof(uint64_t), FORMAT);
}

static json_int_t stamp_at(const struct sync *sync, const char *path)
{
    return json_integer_value(json_object_get(sync->scan.files, path));
}

// ----------------------------------------------------------------------------------------- reading

static void read_pages(struct sync_index *index, struct span pages)
{
    while (pages.size > 0) {
        const char *after = (const char *)span_take(&pages).data;
        json_t *page = quick_json_read(span_take(&pages));
        struct span rows = span_take(&pages);
        json_object_set_new(page, "rows", json_stringn_nocheck((const char *)rows.data, rows.size));
        json_object_set_new(index->known_pages, after, page);
    }
}

static void read_items(struct sync_index *index, struct span items)
{
    size_t count = 0;
    for (struct span rest = items; rest.size > 0; span_take(&rest))
        count++;
    index->items = calloc(count + 1, sizeof(*index->items));
    while (items.size > 0) {
        struct item *item = &index->items[index->item_count++];
        struct span parts = item->whole = span_take(&items);
        memcpy(&item->state, span_take(&parts).data, sizeof(item->state));
        item->path = (const char *)span_take(&parts).data;
        item->name = (const char *)span_take(&parts).data;
        item->entry = span_take(&parts);
    }
}

static void read_file(struct sync_index *index, const struct sync_folder *folder)
{
    struct stat status;
    if (fstat(index->fd, &status) != 0 || (size_t)status.st_size <= sizeof(index->header))
        return;
    size_t size = (size_t)status.st_size;
    const uint8_t *bytes = mmap(nullptr, size, PROT_READ, MAP_PRIVATE | MAP_POPULATE, index->fd, 0);
    if (bytes == MAP_FAILED)
        return;
    index->file = (struct span){bytes, size};
    memcpy(&index->header, bytes, sizeof(index->header));
    if (index->header.checksum != checksum_of(index->file))
        return;

    struct span parts = {bytes + sizeof(index->header), size - sizeof(index->header)};
    read_pages(index, span_take(&parts));
    index->is_valid = index->header.records == sync_folder_stamp(folder);
    if (index->is_valid)
        read_items(index, parts);
}

int sync_index_open(struct sync *sync)
{
    struct sync_index *index = sync->index = malloc(sizeof(*index));
    *index = (struct sync_index){.fd = -1,
                                 .known_pages = json_object(),
                                 .pages = json_object(),
                                 .results = json_object(),
                                 .binary = json_object()};
    if (!sync->is_dry)
        index->fd = openat(sync->folder.records, FILE_NAME,
                           O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
    read_file(index, &sync->folder);
    if (index->is_valid)
        return 0;

    const char *name;
    json_t *entry;
    int error = sync_folder_list_records(&sync->folder, sync->entries);
    json_object_foreach(sync->entries, name, entry)
    {
        json_object_set_new(sync->owners, sync_string(entry, "path"), json_string(name));
    }
    return error;
}

// ----------------------------------------------------------------------------------------- loading

/// @return The document's name, or NULL.
static const char *load_row(struct sync *sync, struct row *row)
{
    if (!row || row->is_loaded)
        return nullptr;
    row->is_loaded = true;
    json_t *value = quick_json_read(row->text);
    const char *name = sync_string(value, "name");
    json_object_set_new_nocheck(value, ROW_HASH, json_integer(row->hash));
    json_object_set_new_nocheck(sync->rows, name, value); // frees it if there is no name
    return name;
}

static void load_item(struct sync *sync, struct item *item)
{
    load_row(sync, item->row);
    if (item->is_loaded || item->entry.size == 0)
        return;
    item->is_loaded = true;
    sync_set_entry(sync, item->name, quick_json_read(item->entry));
}

/// Loads an item for a pass that may not look at its file.
static void load_bystander(struct sync *sync, struct item *item)
{
    bool is_new = !item->is_loaded;
    load_item(sync, item);
    if (is_new && item->state.has_images)
        sync_images_note_settled_uses(sync, item->name);
}

void sync_index_expand(struct sync *sync)
{
    struct sync_index *index = sync->index;
    if (!index || index->is_expanded)
        return;
    index->is_expanded = index->is_compared; // before that, there are no rows
    index->has_changes = true;
    for (struct row *row = index->rows; row < index->rows + index->row_count; row++)
        load_row(sync, row);
    for (struct item *item = index->items; item < index->items + index->item_count; item++)
        load_bystander(sync, item);
}

bool sync_index_has_changes(const struct sync *sync)
{
    return sync->index && sync->index->has_changes;
}

void sync_index_discard(struct sync *sync)
{
    if (!sync->index)
        return;
    sync_index_expand(sync);
    sync->index->is_valid = false;
    sync->index->item_count = 0;
}

// --------------------------------------------------------------------------------------- comparing

static void split_pages(struct sync_index *index)
{
    struct weft_buffer rows;
    const char *after;
    json_t *page;
    weft_buffer_init(&rows, nullptr);
    json_object_foreach(index->pages, after, page)
    {
        struct span rest = span_of_json(json_object_get(page, "rows"));
        for (struct row row = {}; json_scan_next(&rest, nullptr, &row.text);) {
            row.hash = hash_bytes(row.text);
            (void)!weft_buffer_append(&rows, &row, sizeof(row));
        }
    }
    index->rows = malloc(rows.size + 1);
    index->row_count = rows.size / sizeof(struct row);
    if (rows.size > 0)
        memcpy(index->rows, rows.data, rows.size);
    weft_buffer_finish(&rows);
}

/// Gives each settled item its row, if that is still in the list.
static void match_rows(struct sync_index *index)
{
    size_t size = 2 * index->row_count + 1;
    struct row **table = calloc(size, sizeof(*table));
    for (struct row *row = index->rows; row < index->rows + index->row_count; row++) {
        size_t at = (size_t)row->hash % size;
        while (table[at])
            at = (at + 1) % size;
        table[at] = row;
    }
    for (struct item *item = index->items; item < index->items + index->item_count; item++) {
        size_t at = (size_t)item->state.row % size;
        while (table[at] && table[at]->hash != item->state.row)
            at = (at + 1) % size;
        item->row = table[at];
        if (item->row)
            item->row->is_known = true;
    }
    free(table);
}

/// Marks the files that have no item as changed.
static void mark_new_files(struct sync *sync)
{
    const struct sync_index *index = sync->index;
    json_t *known = json_object();
    const char *path;
    json_t *stamp;
    for (const struct item *item = index->items; item < index->items + index->item_count; item++)
        sync_mark(known, item->path);
    json_object_foreach(sync->scan.files, path, stamp)
    {
        if (!json_object_get(known, path))
            sync_mark(sync->scan.changed, path);
    }
    json_decref(known);
}

/// Marks the items that differ from the scan or from the list, and loads them.
/// @return Whether they are just plain documents that were edited. Of two changed files, each may
/// have taken the other's place.
static bool compare_items(struct sync *sync)
{
    struct sync_index *index = sync->index;
    size_t found = 0, due = 0;
    bool are_edits = true;
    for (struct item *item = index->items; item < index->items + index->item_count; item++) {
        bool has_path = item->path[0] != '\0', has_entry = item->entry.size > 0;
        json_int_t stamp = has_path ? stamp_at(sync, item->path) : 0;
        bool is_changed = has_path && (stamp == 0 || stamp != item->state.stamp);
        found += stamp != 0;
        if (is_changed)
            sync_mark(sync->scan.changed, item->path);
        item->is_due = is_changed || (item->name[0] != '\0' && !item->row);
        are_edits &= !item->is_due || (has_entry && stamp != 0);
        if (!item->is_due || !has_entry)
            continue;
        due++;
        load_item(sync, item);
        sync_mark(sync->due, item->name);
        are_edits = are_edits && item->state.place != 0 &&
                    item->state.place == hash_place(json_object_get(sync->rows, item->name));
    }
    if (found != json_object_size(sync->scan.files))
        mark_new_files(sync);
    return are_edits && found == json_object_size(sync->scan.files) &&
           due == json_object_size(sync->due) && json_object_size(sync->scan.changed) <= 1;
}

int sync_index_compare(struct sync *sync, struct remote *remote)
{
    struct sync_index *index = sync->index;
    int code = sync_list_fetch_pages(index->pages, sync, remote, index->known_pages);
    if (code != EXIT_OK)
        return code;
    uint64_t rules = (uint64_t)hash_value(sync->scan.rules) + json_object_size(sync->scan.caseless);
    if (rules != index->header.rules)
        sync_index_discard(sync); // any document may have been ignored until now
    index->header.rules = rules;
    index->is_compared = true;

    split_pages(index);
    match_rows(index);
    for (struct row *row = index->rows; row < index->rows + index->row_count; row++) {
        const char *name = row->is_known ? nullptr : load_row(sync, row);
        if (name)
            sync_mark(sync->due, name);
    }
    const char *name;
    json_t *entry;
    json_object_foreach(index->is_valid ? nullptr : sync->entries, name, entry)
    {
        sync_mark(sync->due, name);
    }
    json_object_clear(sync->scan.changed);
    if (!compare_items(sync) || !index->is_valid || sync->watches)
        sync_index_expand(sync);
    index->has_changes |= json_object_size(sync->due) > 0;
    for (size_t i = 0; index->has_changes && i < index->item_count; i++)
        if (index->items[i].state.has_images)
            load_bystander(sync, &index->items[i]);

    struct stat status;
    if (index->has_changes && futimens(index->fd, nullptr) == 0 && fstat(index->fd, &status) == 0)
        index->clock = status.st_ctim;
    return EXIT_OK;
}

// ------------------------------------------------------------------------------------------ saving

void sync_index_note(struct sync *sync, const struct sync_pair *pair)
{
    if (!sync->index)
        return;
    json_object_set_new(sync->index->results, pair->name, json_integer(pair->result));
    if (pair->result == SYNC_NO_TEXT)
        sync_mark(sync->index->binary, pair->path);
}

static void push(struct weft_buffer *out, const void *bytes, size_t size)
{
    (void)span_push(out, (struct span){bytes, size});
}

/// Begins a part whose size is not known yet.
/// @return The argument for end_part().
static size_t begin_part(struct weft_buffer *out)
{
    push(out, "", 0);
    return out->size;
}

static void end_part(struct weft_buffer *out, size_t start)
{
    uint32_t size = (uint32_t)(out->size - start);
    memcpy(out->data + start - sizeof(size), &size, sizeof(size));
}

/// @param value NULL: the part is empty.
static void push_value(struct weft_buffer *out, const json_t *value)
{
    size_t start = begin_part(out);
    if (value)
        quick_json_write(out, value);
    end_part(out, start);
}

static void push_item(struct weft_buffer *out, struct state state, const char *path,
                      const char *name, const json_t *entry)
{
    size_t start = begin_part(out);
    push(out, &state, sizeof(state));
    push(out, path, strlen(path) + 1);
    push(out, name, strlen(name) + 1);
    push_value(out, entry);
    end_part(out, start);
}

static void push_pages(struct weft_buffer *out, json_t *pages)
{
    size_t start = begin_part(out);
    const char *after;
    json_t *page;
    json_object_foreach(pages, after, page)
    {
        struct span rows = span_of_json(json_object_get(page, "rows"));
        json_t *rest = json_copy(page);
        json_object_del(rest, "rows");
        if (json_string_length(json_object_get(page, "etag")) > 0) {
            push(out, after, strlen(after) + 1);
            push_value(out, rest);
            push(out, rows.data, rows.size);
        }
        json_decref(rest);
    }
    end_part(out, start);
}

/// Returns the stamp of a file that this pass has read; 0 if it may have changed since.
static json_int_t confirm_stamp(const struct sync *sync, const char *path)
{
    return sync_scan_is_older(&sync->scan, sync->folder.root, path, sync->index->clock)
               ? stamp_at(sync, path)
               : 0;
}

static bool is_troubled(const struct sync *sync, const char *name, const char *path)
{
    return json_object_get(sync->held, path) || json_object_get(sync->failed, name) ||
           json_object_get(sync->notices, name) || json_object_get(sync->troubled, name) ||
           json_object_get(sync->troubled, path) || json_object_get(sync->blocked, name);
}

/// @param old The document's item, or NULL.
static void push_document(struct weft_buffer *out, const struct sync *sync, const char *name,
                          const struct item *old)
{
    const json_t *entry = json_object_get(sync->entries, name);
    const json_t *result = json_object_get(sync->index->results, name);
    json_t *row = json_object_get(sync->rows, name);
    const char *path = sync_string(entry, "path");
    struct state state = {};
    if (!sync_string(entry, "name"))
        return; // it has no record

    if (old && strcmp(old->path, path) == 0 && old->state.stamp == stamp_at(sync, path))
        state = old->is_due || result ? (struct state){.stamp = old->state.stamp} : old->state;
    else if (result)
        state.stamp = confirm_stamp(sync, path);
    if (json_integer_value(result) == SYNC_SETTLED)
        state.row = json_integer_value(json_object_get(row, ROW_HASH));
    if (json_integer_value(result) >= SYNC_EQUAL && !sync_is_rich(row) &&
        !json_object_get(entry, "has_links"))
        state.place = hash_place(row);
    if (is_troubled(sync, name, path))
        state.row = state.place = 0;
    state.has_images = json_object_size(json_object_get(entry, "images")) > 0;
    push_item(out, state, path, name, entry);
}

/// Adds the items that have no entry.
/// @param stamps Of such files, as the index had them.
static void push_others(struct weft_buffer *out, const struct sync *sync, const json_t *stamps)
{
    const char *key;
    json_t *value;
    json_object_foreach(sync->scan.files, key, value)
    {
        if (json_object_get(sync->owners, key))
            continue;
        if (json_equal(value, json_object_get(stamps, key)))
            push_item(out, (struct state){.stamp = json_integer_value(value)}, key, "", nullptr);
        else if (sync_address_is_image(span_of_text(key)) ||
                 json_object_get(sync->index->binary, key))
            push_item(out, (struct state){.stamp = confirm_stamp(sync, key)}, key, "", nullptr);
    }
    json_object_foreach(sync->rows, key, value)
    {
        struct state state = {.row = json_integer_value(json_object_get(value, ROW_HASH))};
        if (!sync_path_of(sync, key) &&
            (sync_is_trashed(value) || slot_is_shared(span_of_text(key))))
            push_item(out, state, "", key, nullptr);
    }
}

static void push_items(struct weft_buffer *out, const struct sync *sync)
{
    const struct sync_index *index = sync->index;
    json_t *rest = json_copy(sync->entries);
    json_t *stamps = json_object();
    for (const struct item *item = index->items; item < index->items + index->item_count; item++) {
        if (item->is_loaded) {
            push_document(out, sync, item->name, item);
            json_object_del(rest, item->name);
        } else if (!index->is_expanded) {
            push(out, item->whole.data, item->whole.size);
        } else {
            json_object_set_new_nocheck(stamps, item->path, json_integer(item->state.stamp));
        }
    }

    const char *name;
    json_t *entry;
    json_object_foreach(rest, name, entry)
    {
        push_document(out, sync, name, nullptr);
    }
    if (index->is_expanded)
        push_others(out, sync, stamps);
    json_decref(stamps);
    json_decref(rest);
}

/// @return false if the file may be incomplete.
static bool save(struct sync *sync)
{
    struct sync_index *index = sync->index;
    struct header header = index->header;
    if ((!index->is_valid || header.records != sync_folder_stamp(&sync->folder)) &&
        sync_folder_seal(&sync->folder) != 0)
        return false;
    header.records = sync_folder_stamp(&sync->folder);

    struct weft_buffer out;
    weft_buffer_init(&out, nullptr);
    (void)!weft_buffer_reserve(&out, index->file.size + index->file.size / 8);
    (void)!weft_buffer_append(&out, &header, sizeof(header));
    push_pages(&out, index->pages);
    push_items(&out, sync);
    header.checksum = checksum_of(span_of_buffer(&out));
    memcpy(out.data, &header, sizeof(header));
    bool is_saved = span_equal(span_of_buffer(&out), index->file) ||
                    (pwrite(index->fd, out.data, out.size, 0) == (ssize_t)out.size &&
                     ftruncate(index->fd, (off_t)out.size) == 0);
    weft_buffer_finish(&out);
    return is_saved;
}

static void empty_file(const struct sync_folder *folder)
{
    int fd = openat(folder->records, FILE_NAME, O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0)
        close(fd);
}

void sync_index_close(struct sync *sync)
{
    struct sync_index *index = sync->index;
    uint64_t before = index ? index->header.records : sync->records_stamp;
    bool is_current = before == sync_folder_stamp(&sync->folder);
    if (index && index->fd >= 0 && !sync->stopped && !interrupted() && !sync->has_disk_error)
        is_current = (is_current && !index->has_changes) || save(sync);
    if (!is_current && !sync->is_dry)
        empty_file(&sync->folder);
    if (!index)
        return;

    if (index->file.data)
        munmap((void *)(uintptr_t)index->file.data, index->file.size);
    if (index->fd >= 0)
        close(index->fd);
    json_decref(index->known_pages);
    json_decref(index->pages);
    json_decref(index->results);
    json_decref(index->binary);
    free(index->items);
    free(index->rows);
    free(index);
    sync->index = nullptr;
}
