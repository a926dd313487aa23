// SPDX-License-Identifier: MIT
// Implements node/rooms/yjs_log.h.
#include "node/rooms/yjs_log.h"

#include <weft/labels.h>
#include <weft/rich.h>

#include <xxhash.h>

#include "codec/version.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/idmap.h"
#include "node/basics/yjs.h"
#include "node/rooms/authors.h"
#include "node/rooms/edit.h"
#include "node/rooms/epoch.h"
#include "node/rooms/recovery.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/journal.h"

// ------------------------------------------------------------------------------------------- queue

void yjs_log_search_again(struct node *node)
{
    node->rooms.yjs_logs.searched = false;
    node->rooms.yjs_logs.search_size = 0;
}

/// Queues a log. If that fails, a search of all recovery copies finds it.
static void enqueue(struct node *node, struct span name, bool renews)
{
    struct yjs_logs *logs = &node->rooms.yjs_logs;
    struct yjs_task task = {node->now_ms + YJS_DELAY_MS, renews, (uint32_t)name.size, {0}};
    size_t count = logs->tasks.size / sizeof(task);
    const struct yjs_task *last =
        count ? (struct yjs_task *)(void *)logs->tasks.data + count - 1 : NULL;
    memcpy(task.name, name.data, name.size);
    if (last && last->due_ms == task.due_ms && !renews &&
        span_equal(name, (struct span){last->name, last->name_size}))
        return;
    if (count == YJS_TASKS_MAX || weft_buffer_append(&logs->tasks, &task, sizeof(task)))
        yjs_log_search_again(node);
}

static bool has_grown(const struct room *room)
{
    struct weft_doc_stats stats = weft_doc_stats(room->doc);
    return stats.length > 0 &&
           stats.tombstones > YJS_DELETED_MIN + stats.length / YJS_DELETED_SHARE;
}

void yjs_log_edited(struct node *node, struct room *room)
{
    struct span name = document_name(room->document);
    if (node->now_ms >= room->renewal_ms && yjs_is_log(name) && has_grown(room)) {
        room->renewal_ms = node->now_ms + YJS_DELAY_MS;
        enqueue(node, name, true);
    }
}

void yjs_log_copied(struct node *node, struct span name)
{
    if (yjs_is_log(name))
        enqueue(node, name, false);
}

/// Queues the document of a recovery copy, and moves the search behind its copies.
static bool search_visit(void *context, struct span key, struct span value)
{
    struct node *node = context;
    struct yjs_logs *logs = &node->rooms.yjs_logs;
    struct span name;
    struct weft_epoch epoch;
    uint64_t part;
    (void)value;
    if (!record_key_recovery_decode(&name, &epoch, &part, key) || name.size >= sizeof(logs->search))
        return true;
    memcpy(logs->search, name.data, name.size);
    logs->search[name.size] = 1; // in keys, a zero follows the name
    logs->search_size = name.size + 1;
    logs->searched = false;
    yjs_log_copied(node, name);
    return false;
}

/// Looks at the next document with recovery copies, since the queue does not survive a restart.
static void search(struct node *node)
{
    struct yjs_logs *logs = &node->rooms.yjs_logs;
    uint8_t from[sizeof(logs->search)]; // a copy, since the search moves on meanwhile
    memcpy(from, logs->search, logs->search_size);
    logs->searched = true;
    if (node->store->scan(node->store, STORE_RECOVERY, (struct span){from, logs->search_size},
                          search_visit, node))
        logs->searched = false;
}

// ------------------------------------------------------------------------------------------- lines

static bool is_opening(uint8_t byte)
{
    return byte == '(' || byte == '[';
}

static bool is_closing(uint8_t byte)
{
    return byte == ')' || byte == ']';
}

/// Accepts the alphabet for URLs too, so that such lines are not lost, although pages skip them.
static bool is_base64(uint8_t byte)
{
    uint8_t letter = byte | 0x20;
    return (letter >= 'a' && letter <= 'z') || (byte >= '0' && byte <= '9') || byte == '+' ||
           byte == '/' || byte == '=' || byte == '-' || byte == '_';
}

static bool is_finished(struct span line)
{
    return is_closing(line.data[line.size - 1]);
}

/// Takes the next line from `rest`, with its brackets. It may be unfinished.
static bool next_line(struct span *line_out, struct span *rest)
{
    size_t start = 0;
    while (start < rest->size && !is_opening(rest->data[start]))
        start++;
    if (start == rest->size)
        return false;
    size_t end = start + 1;
    while (end < rest->size && is_base64(rest->data[end]))
        end++;
    if (end < rest->size && is_closing(rest->data[end]))
        end++;
    *line_out = (struct span){rest->data + start, end - start};
    *rest = (struct span){rest->data + end, rest->size - end};
    return true;
}

bool yjs_log_is_whole(struct span text)
{
    for (struct span line; text.size > 0;) {
        uint8_t first = text.data[0];
        if (first <= ' ')
            text = (struct span){text.data + 1, text.size - 1};
        else if (!is_opening(first) || !next_line(&line, &text) || !is_finished(line))
            return false;
    }
    return true;
}

/// What a search from the end of the text found in one window. Positions are in scalars.
struct window {
    uint64_t at;
    bool is_last;     // it has a character that no unfinished line can have
    uint64_t opening; // the first one behind all such characters; UINT64_MAX: none
};

static void read_window(void *context, const uint8_t *text, size_t size)
{
    struct window *window = context;
    for (size_t i = 0; i < size; i++) {
        if (is_opening(text[i]) && window->opening == UINT64_MAX)
            window->opening = window->at;
        if (!is_opening(text[i]) && !is_base64(text[i]))
            *window = (struct window){window->at, true, UINT64_MAX};
        window->at += (text[i] & 0xc0) != 0x80;
    }
}

uint64_t yjs_log_end(const struct weft_doc *doc)
{
    enum { WINDOW = 256 };
    uint64_t end = weft_doc_length(doc, WEFT_SCALARS);
    for (uint64_t to = end; to > 0;) {
        uint64_t from = to > WINDOW ? to - WINDOW : 0;
        struct window window = {.at = from, .opening = UINT64_MAX};
        (void)!weft_doc_read(doc, WEFT_SCALARS, from, to - from, read_window, &window);
        if (window.opening != UINT64_MAX)
            end = window.opening;
        to = window.is_last ? 0 : from;
    }
    return end;
}

// -------------------------------------------------------------------------------------- late lines

/// Adds the finished lines of a text to a set of hashes.
/// @param new_out Receives the lines that were not in the set; may be NULL.
static enum weft_status add_lines(struct weft_buffer *new_out, struct idmap *known,
                                  struct span text)
{
    for (struct span line; next_line(&line, &text);) {
        uint64_t hash = XXH3_64bits(line.data, line.size);
        if (!is_finished(line) || idmap_find(known, hash))
            continue;
        if (idmap_set(known, hash, known) ||
            (new_out && weft_buffer_append(new_out, line.data, line.size)))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

static bool append_span(void *context, const struct weft_span *span)
{
    return weft_buffer_append(context, span->text, span->text_size) == WEFT_OK;
}

/// Appends the lines of a copy that the log lacks. Its deleted lines count as present, because
/// they were merged into a later line.
static enum weft_status append_late(struct node *node, struct room *room,
                                    const struct weft_epoch *copy)
{
    static const struct span none;
    struct weft_buffer text;
    struct weft_buffer late;
    struct idmap known;
    uint32_t code;
    weft_buffer_init(&text, &node->allocator);
    weft_buffer_init(&late, &node->allocator);
    idmap_init(&known, &node->allocator);
    weft_doc_visit_spans(room->doc, append_span, &text); // without memory, lines are repeated
    enum weft_status status = add_lines(NULL, &known, span_of_buffer(&text));
    if (status)
        goto out;
    text.size = 0;
    status = doc_store_recovery_text(&text, &node->storage.doc_store, document_name(room->document),
                                     copy, RECOVERY_READ_BYTES);
    if (status)
        goto out;
    status = add_lines(&late, &known, span_of_buffer(&text));
    if (status || late.size == 0)
        goto out;
    status = edit_fits(node, room, late.size, &code)
                 ? weft_doc_set_agent(room->doc, authors_agent(node, room, none, none))
                 : WEFT_LIMIT;
    if (status)
        goto out;
    status = weft_doc_insert(room->doc, WEFT_SCALARS, yjs_log_end(room->doc), late.data, late.size);
    edit_stage_new(node, room, EDIT_MADE_HERE, 0);
out:
    idmap_finish(&known);
    weft_buffer_finish(&late);
    weft_buffer_finish(&text);
    return status;
}

/// The copies that a log continues. Those of a deleted document with the same name stay.
struct former_copies {
    const struct weft_epoch *now;
    struct weft_epoch items[YJS_COPIES_MAX];
    uint32_t count;
};

static bool copy_visit(void *context, const struct doc_store_recovery *copy)
{
    struct former_copies *copies = context;
    if (yjs_same_lineage(&copy->epoch, copies->now) &&
        weft_epoch_compare(&copy->epoch, copies->now) < 0)
        copies->items[copies->count++] = copy->epoch;
    return copies->count < YJS_COPIES_MAX;
}

/// Drops copies, in the same batch as their late lines.
static void drop_copies(struct node *node, struct room *room)
{
    struct span name = document_name(room->document);
    struct former_copies copies = {.now = &room->head.epoch};
    bool again = doc_store_recoveries(&node->storage.doc_store, name, NULL, copy_visit, &copies);
    for (uint32_t i = 0; i < copies.count; i++) {
        bool more;
        enum weft_status status = append_late(node, room, &copies.items[i]);
        if (status == WEFT_OK)
            status = recovery_remove(&more, node, room, &copies.items[i]);
        if (status)
            node_log_document(node, NODE_LOG_WARNING, "recovery_kept", name, "reason=\"%s\"",
                              weft_status_text(status));
        again |= status == WEFT_OK; // parts may remain, or the batch may fail
    }
    if (again)
        enqueue(node, name, false);
}

// ------------------------------------------------------------------------------------- late values

struct late_search {
    struct weft_buffer *list;
    const struct room *room;
    struct span from;
};

static bool includes(struct span version, struct weft_id id)
{
    struct version_reader reader;
    struct version_entry entry;
    if (version_reader_init(&reader, version))
        return true;
    while (version_reader_next(&reader, &entry) == WEFT_OK)
        if (entry.agent == id.agent)
            return id.seq < entry.next;
    return id.agent & WEFT_AGENT_RESERVED_BIT; // the initial content of a rival renewal
}

static bool collect_late_values(void *context, const struct weft_rich_note *note)
{
    struct late_search *search = context;
    struct weft_buffer *list = search->list;
    const struct weft_epoch *epoch = &search->room->head.epoch;
    bool sets_root = note->in_force && note->kind == WEFT_RUN_NOTES &&
                     note->form == WEFT_NOTE_SET && note->from.id.seq == WEFT_ID_ROOT.seq;
    if (!sets_root || includes(search->from, note->id))
        return true;
    for (size_t i = 0; i < note->values.count; i++) {
        const struct weft_rich_value *value = &note->values.all[i];
        struct span key = {value->key, value->key_size};
        size_t size = list->size;
        if ((span_is(key, "title") || span_is(key, "trashed")) &&
            (span_push(list, document_name(search->room->document)) ||
             span_push(list, (struct span){(const uint8_t *)epoch, sizeof(*epoch)}) ||
             span_push(list, key) || span_push(list, (struct span){value->json, value->json_size})))
            list->size = size;
    }
    return true;
}

void yjs_log_renewing(struct node *node, const struct room *room, struct span from)
{
    struct late_search search = {&node->rooms.yjs_logs.late_values, room, from};
    if (yjs_is_log(document_name(room->document)))
        (void)!weft_rich_notes(room->doc, collect_late_values, &search);
}

/// @param json Empty: removes the key.
static void write_value(struct node *node, struct room *room, struct span key, struct span json)
{
    static const struct span none;
    struct weft_rich_writer *writer;
    struct weft_rich_value value = {.key = key.data,
                                    .key_size = key.size,
                                    .type = json.size > 0 ? WEFT_RICH_JSON : WEFT_RICH_NONE,
                                    .json = json.data,
                                    .json_size = json.size};
    if (weft_doc_set_agent(room->doc, authors_agent(node, room, none, none)) ||
        weft_rich_writer_create(&writer, room->doc, WEFT_RUN_NOTES))
        return;
    if (weft_rich_set(writer, WEFT_ID_ROOT, (struct weft_rich_values){&value, 1}) == WEFT_OK &&
        weft_rich_commit(writer) == WEFT_OK)
        edit_stage_new(node, room, EDIT_MADE_HERE, 0);
    weft_rich_writer_destroy(writer);
}

/// Writes a log's late values, unless it was deleted meanwhile, and removes them from the list.
static void write_late_values(struct node *node, struct room *room)
{
    struct weft_buffer *list = &node->rooms.yjs_logs.late_values;
    for (size_t start = 0, at = 0; at < list->size; start = at) {
        struct weft_epoch epoch;
        struct span name = span_next(list, &at);
        memcpy(&epoch, span_next(list, &at).data, sizeof(epoch));
        struct span key = span_next(list, &at);
        struct span json = span_next(list, &at);
        if (!span_equal(name, document_name(room->document)))
            continue;
        if (yjs_same_lineage(&epoch, &room->head.epoch))
            write_value(node, room, key, json);
        memmove(list->data + start, list->data + at, list->size - at);
        list->size -= at - start;
        at = start;
    }
}

// ---------------------------------------------------------------------------------------- renewing

void yjs_log_renewed(struct node *node, struct room *room)
{
    static const struct span none;
    struct weft_buffer text;
    size_t deleted = 0; // bytes
    if (!yjs_is_log(document_name(room->document)))
        return;
    weft_buffer_init(&text, &node->allocator);
    enum weft_status status = weft_doc_text(&text, room->doc);
    struct span rest = span_of_buffer(&text);
    const uint8_t *last_end = rest.data;
    for (struct span line; status == WEFT_OK && next_line(&line, &rest); last_end = rest.data) {
        // A bracket in other text is no line.
        bool is_among_lines = line.data == last_end && (rest.size == 0 || is_opening(rest.data[0]));
        if (is_finished(line) || !is_among_lines)
            continue;
        size_t index = (size_t)(line.data - text.data) - deleted;
        status = weft_doc_set_agent(room->doc, authors_agent(node, room, none, none));
        if (status == WEFT_OK)
            status = weft_doc_delete(room->doc, WEFT_UTF8, index, line.size);
        deleted += line.size;
    }
    weft_buffer_finish(&text); // after an error, the rest stays until the next renewal
}

static bool note_label(void *context, const struct weft_label *label)
{
    (void)label;
    *(bool *)context = true;
    return false;
}

static void renew(struct node *node, struct room *room)
{
    bool has_labels = false;
    if (has_grown(room) && weft_doc_visit_labels(room->doc, note_label, &has_labels) == WEFT_OK &&
        !has_labels && epoch_renew(node, room) == WEFT_OK)
        edit_stage_new(node, room, EDIT_MADE_HERE, 0);
}

static void run_task(struct node *node, const struct yjs_task *task)
{
    struct span name = {task->name, task->name_size};
    struct room *room;
    if (room_open(node, name, &room))
        return; // the copies stay until the next renewal or start
    if (room->epoch_notice) {
        enqueue(node, name, task->renews);
    } else if (room->health == ROOM_WHOLE) {
        write_late_values(node, room);
        drop_copies(node, room);
        if (task->renews)
            renew(node, room);
    }
    room_settle(node, room);
}

void yjs_log_run(struct node *node, const struct slot_set *served)
{
    struct yjs_logs *logs = &node->rooms.yjs_logs;
    struct yjs_task task;
    size_t done = 0; // bytes
    if ((logs->searched && logs->tasks.size == 0) || !journal_accepts(node) ||
        !journal_writable(node, NULL))
        return;
    for (uint32_t i = 0; i < YJS_SEARCHES && !logs->searched; i++)
        if (logs->tasks.size < YJS_TASKS_MAX / 2 * sizeof(task))
            search(node);
    uint64_t end_ms = node->clock->now_ms(node->clock) + YJS_RUN_MS;
    for (; done < logs->tasks.size && !node->storage.pending->failed; done += sizeof(task)) {
        memcpy(&task, logs->tasks.data + done, sizeof(task)); // running it may move the queue
        if (task.due_ms > node->now_ms || node->clock->now_ms(node->clock) >= end_ms)
            break;
        if (!served || slot_set_has(served, slot_of((struct span){task.name, task.name_size})))
            run_task(node, &task);
    }
    logs->tasks.size -= done;
    if (done > 0)
        memmove(logs->tasks.data, logs->tasks.data + done, logs->tasks.size);
}
