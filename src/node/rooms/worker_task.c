// SPDX-License-Identifier: MIT
// Implements node/rooms/worker_task.h.
#include "node/rooms/worker_task.h"

#include <assert.h>
#include <string.h>

#include "base/spans.h"
#include "doc/history/history_size.h"
#include "node/basics/basics.h"
#include "node/rooms/edit_from_version.h"
#include "node/rooms/quota.h"
#include "node/rooms/room.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/listing_summary.h"

// --------------------------------------------------------------------------------- in the worker

/// An allocator with a limit. Unlike an edit, an export can fail at any point and harm nobody.
struct allotment {
    struct weft_allocator parent;
    uint64_t used_bytes;
    uint64_t limit_bytes;
    bool is_exceeded;
};

static void *allot(void *context, void *old, size_t old_size, size_t new_size)
{
    struct allotment *allotment = context;
    uint64_t used_bytes = allotment->used_bytes - old_size + new_size;
    if (new_size > old_size && used_bytes > allotment->limit_bytes) {
        allotment->is_exceeded = true;
        return NULL;
    }
    void *bytes = allotment->parent.resize(allotment->parent.context, old, old_size, new_size);
    if (bytes || new_size == 0)
        allotment->used_bytes = used_bytes;
    return bytes;
}

static void write_export(struct task *task, struct span name, struct allotment *allotment)
{
    if (task->beyond) {
        allotment->limit_bytes = task->needed_bytes;
        task->body.allocator = (struct weft_allocator){.context = allotment, .resize = allot};
    }
    task->export_status = export_write(&task->body, task->doc, name, &task->options, UINT64_MAX);
    if (allotment->is_exceeded && task->options.kind == EXPORT_CONTENT)
        task->export_status = task->beyond;
    task->body.allocator = allotment->parent; // the body outlives the allotment
}

static enum weft_status use_copy(struct task *task, struct span name, struct allotment *allotment)
{
    struct weft_digest digest;
    if (task->kind == TASK_CHECKPOINT)
        return doc_store_snapshot_encode(&task->snapshot, task->doc, &task->times);
    // A document keeps its hashes and the indexes of its notes, so the node finds them ready.
    enum weft_status status = weft_doc_digest(&digest, task->doc);
    if (status)
        return status;
    if (task->kind == TASK_LOAD) {
        (void)summary_of(name, task->doc, &task->times);
        (void)history_size_undeleted(task->doc);
        return WEFT_OK;
    }
    if (memcmp(digest.bytes, task->digest.bytes, sizeof(digest.bytes)) != 0)
        return WEFT_CONFLICT;
    if (task->kind == TASK_EDIT)
        edit_from_version_begin(task->edit, task->doc);
    else
        write_export(task, name, allotment);
    return WEFT_OK;
}

/// Freeing a document takes time too, so the worker does it.
static void drop_copy(struct task *task)
{
    weft_doc_destroy(task->doc);
    task->doc = NULL;
}

static void run(struct worker_task *port, struct store *store)
{
    struct task *task = (struct task *)port;
    struct span name = record_key_span(&task->name);
    struct doc_store doc_store = task->doc_store;
    if (task->doc) {
        edit_from_version_complete_copy(task->edit, task->doc);
        drop_copy(task);
        return;
    }
    struct allotment allotment = {.parent = task->body.allocator, .limit_bytes = UINT64_MAX};
    if (task->beyond) // a document's readers use its allocator
        doc_store.allocator = (struct weft_allocator){.context = &allotment, .resize = allot};
    doc_store.store = store;
    task->status = doc_store_load(&task->doc, &task->head, &doc_store, name, task->numbers,
                                  task->number_count, &task->times);
    store->release(store);
    if (task->status == WEFT_OK)
        task->status = use_copy(task, name, &allotment);
    if (task->kind != TASK_LOAD && (task->kind != TASK_EDIT || task->status))
        drop_copy(task);
}

// -------------------------------------------------------------------------------------- life cycle

static size_t size_of_task(uint32_t number_count)
{
    return sizeof(struct task) + number_count * sizeof(uint64_t);
}

bool task_suits(const struct node *node, uint64_t bytes)
{
    return node->worker && bytes >= node->task_bytes_min;
}

uint64_t task_estimate_export(const struct node *node, struct room *room)
{
    // A note is one atom, however large it is.
    return (weft_doc_stats(room->doc).atoms + quota_note_bytes(node, room)) * TASK_WEIGHT;
}

struct task *task_create(struct node *node, enum task_kind kind, struct span name, uint64_t through)
{
    const struct document *document = documents_find(node, name);
    uint32_t count = document ? document_count_through(document, through) : 0;
    struct task *task = node_alloc(node, size_of_task(count));
    if (!task)
        return NULL;
    assert(name.size <= sizeof(task->name.bytes));
    task->port.run = run;
    task->kind = kind;
    task->doc_store = node->storage.doc_store;
    task->doc_store.store = NULL;
    memcpy(task->name.bytes, name.data, name.size);
    task->name.size = name.size;
    task->through = through;
    task->number_count = count;
    if (count > 0)
        memcpy(task->numbers, document_numbers(document), count * sizeof(uint64_t));
    weft_buffer_init(&task->version, &node->allocator);
    weft_buffer_init(&task->body, &node->allocator);
    times_init(&task->times, &node->allocator);
    doc_store_snapshot_init(&task->snapshot, &node->allocator);
    return task;
}

void task_start(struct node *node, struct task *task)
{
    assert(!node->rooms.task);
    node->rooms.task = task;
    if (task->room)
        room_pin(node, task->room);
    node->worker->start(node->worker, &task->port);
}

struct task *task_take(struct node *node)
{
    struct task *task = node->rooms.task;
    node->rooms.task = NULL;
    return task;
}

void task_destroy(struct node *node, struct task *task)
{
    if (!task)
        return;
    if (task->room)
        room_unpin(node, task->room);
    weft_doc_destroy(task->doc);
    edit_from_version_destroy(task->edit);
    weft_buffer_finish(&task->version);
    weft_buffer_finish(&task->body);
    times_finish(&task->times);
    doc_store_snapshot_finish(&task->snapshot);
    node_free(node, task, size_of_task(task->number_count));
}

// ----------------------------------------------------------------------------------------- loading

uint64_t task_estimate_load(struct node *node, const struct document *document, struct span name)
{
    struct doc_store_head head;
    if (doc_store_head(&head, &node->storage.doc_store, name))
        return 0;
    return head.text_size + head.structure_size * TASK_WEIGHT +
           documents_estimate_tail(node, document, head.through);
}

bool task_must_load(struct node *node, struct span name)
{
    const struct document *document = documents_find(node, name);
    if ((document && document->room) || !node->worker || record_is_file(name) ||
        room_is_locked(node, name) || !task_suits(node, task_estimate_load(node, document, name)))
        return false;
    if (node->rooms.task)
        return true;
    struct task *task =
        task_create(node, TASK_LOAD, name, UINT64_MAX); // without a room, all is on disk
    if (task)
        task_start(node, task);
    return task != NULL;
}

void task_invalidate_load(struct node *node, struct span name)
{
    struct task *task = node->rooms.task;
    if (task && (name.size == 0 || span_equal(name, record_key_span(&task->name))))
        task->is_outdated = true;
}
