// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_bulk.h.
#include "programs/sync/sync_bulk.h"

#include <stdlib.h>

#include "programs/cli/interrupt.h"
#include "programs/cli/source/shards.h"
#include "programs/sync/sync_data.h"
#include "programs/sync/sync_flush.h"

#define PAIRS_MIN 64
#define SHARE_MIN 4 // one in so many documents must be wanted, because the list has all texts
#define GROUP_FILES 1000
#define GROUP_BYTES (8U << 20)

enum { LIST_ENDED = -1 };

struct bulk {
    struct sync *sync;
    struct sync_pair *pairs;
    json_t *wanted;  // name -> the index of its pair
    json_t *records; // an array of those whose files are written next
    size_t size;     // of their texts
    size_t done;
};

static bool is_wanted(const struct sync *sync, const struct sync_pair *pair)
{
    return pair->row && !pair->has_file && !pair->is_rich && !pair->is_displaced &&
           !pair->is_leaving && !sync_is_trashed(pair->row) &&
           !sync_folder_knows(&sync->folder, pair->name);
}

/// Writes the files of the records that have been gathered.
static void write_group(struct bulk *bulk)
{
    struct sync *sync = bulk->sync;
    size_t index;
    json_t *record;
    if (json_array_size(bulk->records) == 0 || !sync_git_check_branch(sync))
        return;
    sync->has_disk_error |= sync_folder_add_all(&sync->folder, bulk->records) != 0;
    json_array_foreach(bulk->records, index, record)
    {
        json_t *number = json_object_get(bulk->wanted, sync_string(record, "name"));
        struct sync_pair *pair = &bulk->pairs[json_integer_value(number)];
        sync->downloaded++;
        if (!sync_check_place(sync, pair, pair->path)) // notes the new file
            continue;
        pair->result = SYNC_EQUAL;
        pair->entry = sync_folder_summarize(json_incref(record));
        sync_report_forget(sync, pair->path);
    }
    bulk->done += json_array_size(bulk->records);
    show_progress(bulk->done, json_object_size(bulk->wanted), "files");
    json_array_clear(bulk->records);
    bulk->size = 0;
}

static int visit_row(void *context, json_t *row)
{
    struct bulk *bulk = context;
    const char *name = sync_string(row, "name");
    json_t *number = name ? json_object_get(bulk->wanted, name) : nullptr;
    json_t *text = json_object_get(row, "text");
    if (number && json_is_string(text) && sync_string(row, "version") &&
        sync_string(row, "digest") && !sync_is_trashed(row) && !sync_data_is_needed(text)) {
        json_t *entry = json_object_get(bulk->sync->entries, name);
        json_array_append_new(
            bulk->records,
            json_pack("{sO sO sO* sO sO sO}", "name", json_object_get(row, "name"), "path",
                      json_object_get(entry, "path"), "placed", json_object_get(entry, "placed"),
                      "text", text, "version", json_object_get(row, "version"), "digest",
                      json_object_get(row, "digest")));
        bulk->size += json_string_length(text);
    }
    if (json_array_size(bulk->records) == GROUP_FILES || bulk->size >= GROUP_BYTES)
        write_group(bulk);
    return bulk->sync->stopped || interrupted() ? LIST_ENDED : EXIT_OK;
}

static void download(struct bulk *bulk, struct remote *remote)
{
    struct sync *sync = bulk->sync;
    struct shards_list list = {.path = "/v1/docs?limit=1000&texts=1&prefix=",
                               .value = sync->prefix,
                               .subject = "the list of documents",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_CURSOR,
                               .is_optional = true,
                               .visit = visit_row,
                               .context = bulk};
    show_progress(0, json_object_size(bulk->wanted), "files");
    if (shards_list(&list, remote) != LIST_ENDED) // a node of 1.5.0 refuses it
        write_group(bulk);
    clear_progress();
}

size_t sync_bulk_download(struct sync *sync, struct remote *remote, struct sync_pair *pairs,
                          size_t count)
{
    if (count < PAIRS_MIN || sync->is_dry || !slot_set_is_empty(sync->unlisted))
        return count;
    struct bulk bulk = {sync, pairs, .wanted = json_object(), .records = json_array()};
    for (size_t i = 0; i < count; i++)
        if (is_wanted(sync, &pairs[i]))
            json_object_set_new(bulk.wanted, pairs[i].name, json_integer((json_int_t)i));
    size_t wanted = json_object_size(bulk.wanted);
    if (wanted >= PAIRS_MIN && wanted * SHARE_MIN >= json_object_size(sync->rows) &&
        sync_flush_is_supported(sync->folder.records))
        download(&bulk, remote);
    json_decref(bulk.wanted);
    json_decref(bulk.records);

    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        struct sync_pair pair = pairs[i];
        if (pair.result != SYNC_EQUAL && !pair.has_failed) {
            pairs[i] = pairs[left];
            pairs[left++] = pair;
        }
    }
    return left;
}
