// SPDX-License-Identifier: MIT
// Lists documents by name, or with the latest change first. It loads none of them.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fold.h"
#include "base/spans.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/basics/json.h"
#include "node/clients/here.h"
#include "node/requests/request.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"
#include "node/storage/summary.h"

#define MS_DIGITS_MAX 20U
#define TEXT_BYTES_MAX (4U * SUMMARY_LINE_CHARACTERS) // of what is searched; names are shorter

_Static_assert(RECORD_NAME_BYTES_MAX <= TEXT_BYTES_MAX, "names are searched, too");

struct listing {
    struct node *node;
    const struct request_params *params;
    struct json *json;
    struct span only;   // the only name to list; empty: all
    struct span search; // in small letters; empty: all
    uint32_t count;
    uint32_t limit;
    uint32_t visited;
    bool more;
    uint8_t last[MS_DIGITS_MAX + 1 + RECORD_NAME_BYTES_MAX]; // where the next page continues
    size_t last_size;
    struct weft_buffer *gathered; // used by gather_visit(): struct place and name, ...
};

// -------------------------------------------------------------------------------------------- rows

/// A document, described by its record and by what is in memory.
struct row {
    struct span name;
    const struct doc_store_head *head; // NULL: damaged
    struct room *room;                 // with its document, or NULL
    uint64_t late;                     // number of an entry that the snapshot lacks, or 0
    bool empty;                        // deleted
};

static struct row row_of(struct node *node, struct span name, const struct doc_store_head *head)
{
    const struct document *document = documents_find(node, name);
    struct row row = {.name = name, .head = head};
    uint64_t number = document_last(document);
    if (document && document->room && document->room->doc)
        row.room = document->room;
    if (head && number > head->through)
        row.late = number;
    row.empty = row.room ? weft_doc_stats(row.room->doc).atoms == 0
                         : head && head->atoms == 0 && (!row.late || document->emptied);
    return row;
}

/// Writes the length and digest if they are known without loading anything.
static void put_state(struct json *json, const struct row *row)
{
    struct weft_digest digest;
    uint64_t length;
    if (row->room) {
        if (!room_clean(row->room) || weft_doc_digest(&digest, row->room->doc))
            return;
        length = weft_doc_length(row->room->doc, WEFT_SCALARS);
    } else if (!row->late) {
        digest = row->head->digest;
        length = row->head->length;
    } else {
        return;
    }
    json_add_u64(json, "length", length);
    json_add_hex(json, "digest", digest.bytes, sizeof(digest.bytes));
}

/// Writes who changed the document last, and its first line. Uses the catalog, or the room if the
/// catalog is not up to date yet.
static void put_summary(struct json *json, const struct row *row, uint64_t entry_ms, bool people)
{
    struct span changed_by = row->head->changed_by;
    struct span first_line = row->head->first_line;
    struct summary summary;
    if (row->room && row->room->catalog_due && room_clean(row->room)) {
        summary = summary_of(row->name, row->room->doc, &row->room->times);
        changed_by = summary_changed_by(&summary);
        first_line = summary_first_line(&summary);
    } else if (!row->room && entry_ms / 1000 > row->head->wall_ms / 1000) {
        return; // the node was killed before it updated the catalog
    }
    if (people)
        json_add_optional(json, "changed_by", changed_by);
    json_add_optional(json, "first_line", first_line);
}

static void put_row(struct listing *listing, const struct row *row)
{
    struct json *json = listing->json;
    const struct doc_store_head *head = row->head;
    json_raw(json, listing->count++ ? ",\n{" : "\n{");
    json_add_string(json, "name", row->name);
    if (!head) {
        json_raw(json, ",\"damaged\":true}");
        return;
    }
    enum right right = principal_right(listing->node, listing->params->who, row->name);
    uint64_t entry_ms =
        row->late ? doc_store_entry_ms(&listing->node->storage.doc_store, row->late) : 0;
    json_add_epoch(json, "epoch", &head->epoch);
    put_state(json, row);
    json_add_u64(json, "changed_ms", entry_ms ? entry_ms : head->wall_ms);
    put_summary(json, row, entry_ms, right >= RIGHT_READ);
    if (right >= RIGHT_READ)
        here_put(listing->node, json, row->name);
    json_raw(json, "}");
}

// ---------------------------------------------------------------------------------------- visiting

/// Stays fast for texts such as "aaaa", because one page may search LIST_SCAN_MAX documents.
static bool contains(struct span text, struct span search)
{
    uint8_t folded[TEXT_BYTES_MAX];
    if (search.size == 0)
        return true;
    if (text.size > sizeof(folded))
        text.size = sizeof(folded);
    fold_text(folded, text);
    return memmem(folded, text.size, search.data, search.size) != NULL;
}

static bool is_wanted(const struct listing *listing, struct span name,
                      const struct doc_store_head *head)
{
    return span_begins(name, listing->params->prefix) &&
           (contains(name, listing->search) ||
            (head && contains(head->first_line, listing->search)));
}

/// Records where the page ends: after a document that the requester may view.
static void note_last(struct listing *listing, struct span name, const struct doc_store_head *head)
{
    if (listing->params->latest && !head)
        return; // it is damaged, so its place is not known: it may be shown twice
    listing->last_size = 0;
    if (listing->params->latest)
        listing->last_size = (size_t)snprintf((char *)listing->last, sizeof(listing->last), "%llu ",
                                              (unsigned long long)head->wall_ms);
    memcpy(listing->last + listing->last_size, name.data, name.size);
    listing->last_size += name.size;
}

static bool list_visit(void *context, struct span name, const struct doc_store_head *head)
{
    struct listing *listing = context;
    if (listing->only.size > 0 && !span_equal(name, listing->only))
        return false;
    if (!record_name_valid(name) ||
        principal_right(listing->node, listing->params->who, name) < RIGHT_VIEW)
        return true;
    struct row row = row_of(listing->node, name, head);
    bool shown = !row.empty && is_wanted(listing, name, head);
    if (listing->visited++ == LIST_SCAN_MAX || (listing->count == listing->limit && shown)) {
        listing->more = true;
        return false;
    }
    note_last(listing, name, head);
    if (shown)
        put_row(listing, &row);
    return !listing->json->failed;
}

/// Visits the names that a person may see, pattern by pattern. Other names cost nothing, and a page
/// never ends at one.
static enum weft_status list_allowed(struct listing *listing, struct span after,
                                     bool (*visit)(void *context, struct span name,
                                                   const struct doc_store_head *head))
{
    const struct request_params *params = listing->params;
    struct node *node = listing->node;
    uint8_t passed[RECORD_NAME_BYTES_MAX + 1];
    struct span pattern;
    enum weft_status status = WEFT_OK;
    while (status == WEFT_OK && !listing->more &&
           principal_next(node, params->who, after, &pattern)) {
        bool open = pattern.data[pattern.size - 1] == '*';
        struct span start = {pattern.data, pattern.size - open};
        size_t common = start.size < params->prefix.size ? start.size : params->prefix.size;
        if (start.size > RECORD_NAME_BYTES_MAX) { // no name is so long: skip all that begin alike
            start.size = RECORD_NAME_BYTES_MAX;
            open = true;
        } else if (common == 0 || memcmp(start.data, params->prefix.data, common) == 0) {
            listing->only = open ? (struct span){0} : start;
            status = doc_store_list(&node->storage.doc_store, after,
                                    start.size > common ? start : params->prefix, visit, listing);
        }
        memcpy(passed, start.data, start.size);
        passed[start.size] = 0xff; // no name contains this byte
        after = (struct span){passed, start.size + open};
    }
    return status;
}

// ------------------------------------------------------------------------------------ latest first

/// The position of a document in such a list.
struct place {
    uint64_t wall_ms;
    struct span name;
};

static int compare_places(const void *a, const void *b)
{
    const struct place *left = a;
    const struct place *right = b;
    if (left->wall_ms != right->wall_ms)
        return left->wall_ms > right->wall_ms ? -1 : 1;
    return span_compare(left->name, right->name);
}

/// Parses the position at which the previous page ended: "MS NAME".
/// @return false when it is invalid.
static bool read_place(struct place *place, struct span words)
{
    size_t i = 0;
    *place = (struct place){.wall_ms = words.size > 0 ? 0 : UINT64_MAX};
    for (; i < words.size && i < MS_DIGITS_MAX && words.data[i] >= '0' && words.data[i] <= '9'; i++)
        place->wall_ms = 10 * place->wall_ms + (uint64_t)(words.data[i] - '0');
    if (words.size > 0)
        place->name = (struct span){words.data + i + 1, words.size - i - 1};
    return words.size == 0 ||
           (i > 0 && i < words.size && words.data[i] == ' ' && record_name_valid(place->name));
}

static bool gather_visit(void *context, struct span name, const struct doc_store_head *head)
{
    struct listing *listing = context;
    struct place place = {head ? head->wall_ms : 0, {NULL, name.size}};
    if (listing->only.size > 0 && !span_equal(name, listing->only))
        return false;
    if (record_name_valid(name) && is_wanted(listing, name, head) &&
        principal_right(listing->node, listing->params->who, name) >= RIGHT_VIEW) {
        listing->count++;
        listing->json->failed |=
            weft_buffer_append(listing->gathered, &place, sizeof(place)) != WEFT_OK ||
            weft_buffer_append(listing->gathered, name.data, name.size) != WEFT_OK;
    }
    listing->more = ++listing->visited == LIST_SCAN_MAX;
    return !listing->json->failed && !listing->more;
}

/// Writes the rows of a page from sorted positions.
static void put_places(struct listing *listing, const struct place *places, uint32_t count,
                       const struct place *after)
{
    for (uint32_t i = 0; i < count && !listing->more && !listing->json->failed; i++) {
        if (listing->params->after.size > 0 && compare_places(&places[i], after) <= 0)
            continue;
        listing->only = places[i].name;
        listing->visited = 0;
        listing->json->failed |= doc_store_list(&listing->node->storage.doc_store, (struct span){0},
                                                places[i].name, list_visit, listing) != WEFT_OK;
    }
}

/// Lists documents for a person who may see only some. It looks them up by name, up to
/// LIST_SCAN_MAX, and sorts them. So neither the response nor its timing reveals anything about
/// other documents.
static enum weft_status list_allowed_latest(struct listing *listing, const struct place *after)
{
    struct node *node = listing->node;
    struct weft_buffer gathered;
    weft_buffer_init(&gathered, &node->allocator);
    listing->gathered = &gathered;
    enum weft_status status = list_allowed(listing, (struct span){0}, gather_visit);
    uint32_t count = listing->count;
    struct place *places = count > 0 ? node_alloc(node, count * sizeof(*places)) : NULL;
    if (places) {
        size_t at = 0;
        for (uint32_t i = 0; i < count; i++) {
            memcpy(&places[i], gathered.data + at, sizeof(*places));
            places[i].name.data = gathered.data + at + sizeof(*places);
            at += sizeof(*places) + places[i].name.size;
        }
        qsort(places, count, sizeof(*places), compare_places);
        listing->count = 0;
        listing->more = false;
        put_places(listing, places, count, after);
        node_free(node, places, count * sizeof(*places));
    } else if (count > 0) {
        status = WEFT_NO_MEMORY;
    }
    weft_buffer_finish(&gathered);
    return status;
}

static enum weft_status list_latest(struct listing *listing, const struct place *after)
{
    struct span pattern;
    struct node *node = listing->node;
    bool all = principal_next(node, listing->params->who, (struct span){0}, &pattern) &&
               span_is(pattern, "*");
    return all ? doc_store_recent(&node->storage.doc_store, after->wall_ms, after->name, list_visit,
                                  listing)
               : list_allowed_latest(listing, after);
}

// ------------------------------------------------------------------------------------- the request

uint32_t request_list_limit(const struct request_params *params)
{
    uint32_t limit = params->limit ? params->limit : LIST_DEFAULT;
    return limit < LIST_MAX ? limit : LIST_MAX;
}

void handle_list_documents(struct node *node, struct request_id id,
                           const struct request_params *params)
{
    struct weft_buffer body;
    uint8_t search[LIST_SEARCH_BYTES_MAX];
    struct place after = {0};
    if (params->latest && !read_place(&after, params->after)) {
        request_refuse(node, id, WIRE_BAD_REQUEST, LIST_AFTER_WRONG);
        return;
    }
    if (params->label.size > LIST_SEARCH_BYTES_MAX) {
        request_refuse(node, id, WIRE_BAD_REQUEST, "search must have at most 256 bytes");
        return;
    }
    fold_text(search, params->label);
    weft_buffer_init(&body, &node->allocator);
    struct json json = {&body, false};
    struct listing listing = {.node = node,
                              .json = &json,
                              .params = params,
                              .search = {search, params->label.size},
                              .limit = request_list_limit(params)};
    json_raw(&json, "{\"documents\":[");
    enum weft_status status = params->latest ? list_latest(&listing, &after)
                                             : list_allowed(&listing, params->after, list_visit);
    json.failed |= status != WEFT_OK;
    request_put_next(&json, listing.more ? (struct span){listing.last, listing.last_size}
                                         : (struct span){0});
    request_respond_json(node, id, 200, &json, NULL, NULL);
}
