// SPDX-License-Identifier: MIT
// Background tasks: the worker thread (node/ports.h) handles large documents, so that the event
// loop is not blocked.
//
//   task_create(), task_start() --> the worker loads a copy of its own from the store, and uses it
//   task_take(), task_destroy() <-- NODE_WORKED
//
// There is one task at a time, and no queue: whoever finds the worker busy tries again later. The
// worker never touches a room, so nothing waits for it. Instead, whoever uses a result first checks
// that it is not outdated. See docs/decisions/node.md#worker.
// Private to node/. May include: rich/formats/export.h, node/state.h.
#ifndef WEFT_NODE_WORKER_TASK_H
#define WEFT_NODE_WORKER_TASK_H

#include "node/state.h"
#include "rich/formats/export.h"

/// What the worker does with the copy of the document that it loads.
enum task_kind {
    TASK_LOAD,       // the copy becomes the document of a room
    TASK_CHECKPOINT, // it becomes a snapshot
    TASK_EXPORT,     // it becomes a response
    TASK_EDIT,       // it is edited; the task runs twice, for the two steps of edit_from_version.h
};

/// One job for the worker thread, with its input and result.
struct task {
    struct worker_task port; // must come first
    enum task_kind kind;

    // The worker does not use these.
    bool is_outdated;          // TASK_LOAD: the document may have changed since the task began
    struct room *room;         // TASK_CHECKPOINT, as the next two; pinned
    uint32_t loads;            // of the room, when the task began
    uint64_t tail_bytes;       // the same
    struct request_id request; // TASK_EXPORT, TASK_EDIT

    // Constant while the worker has the task.
    struct doc_store doc_store; // without a store
    struct record_key name;
    uint64_t through;              // the copy has the journal entries up to this number
    uint64_t needed_bytes;         // the memory that it is expected to allocate; 0 for TASK_LOAD
    enum weft_status beyond;       // TASK_EXPORT: its result beyond that; WEFT_OK: no limit
    struct weft_digest digest;     // TASK_EXPORT, TASK_EDIT: what the copy must have
    struct export_options options; // TASK_EXPORT; its version is in `version`
    struct weft_buffer version;

    // The result.
    enum weft_status status; // as doc_store_load(); WEFT_CONFLICT: the copy has another digest
    struct doc_store_head head;
    struct times times;
    struct weft_doc *doc;               // TASK_LOAD, and between the runs of a TASK_EDIT
    struct doc_store_snapshot snapshot; // TASK_CHECKPOINT
    enum weft_status export_status;     // TASK_EXPORT: of export_write()
    struct weft_buffer body;
    struct edit_from_version *edit; // TASK_EDIT; owned

    uint32_t number_count;
    uint64_t numbers[]; // of the document's journal entries; constant too
};

/// Returns whether work on this many bytes of text is left to the worker: there is one, busy or
/// not, and `bytes` is at least node->task_bytes_min.
bool task_suits(const struct node *node, uint64_t bytes);

/// Estimates the work of converting a room's loaded document, in bytes as for task_suits().
uint64_t task_estimate_export(const struct node *node, struct room *room);
/// Estimates the work of loading a document, in bytes as for task_suits().
/// @param document From documents_find(); may be NULL.
/// @return 0 if its records cannot be read.
uint64_t task_estimate_load(struct node *node, const struct document *document, struct span name);
/// Returns whether the caller should wait for the worker instead of calling room_open(), because
/// the document is large and has no room yet. Attachments and locked documents never wait. If so,
/// and the worker is idle, it starts to load the document.
bool task_must_load(struct node *node, struct span name);
/// Marks the worker's load of a document as outdated, if there is one, so that its result is
/// discarded. Call it before the document's stored records may change.
/// @param name Empty: of any document.
void task_invalidate_load(struct node *node, struct span name);

/// Creates a task for a document whose journal entries up to `through` are on disk.
/// @return Owned by the caller; NULL if memory runs out.
struct task *task_create(struct node *node, enum task_kind kind, struct span name,
                         uint64_t through);
/// Gives a task to the worker, which must be idle; taken. Pins task->room until task_destroy().
void task_start(struct node *node, struct task *task);
/// Takes the task back from a worker that has finished or stopped.
/// @return Owned by the caller; NULL if there is none.
struct task *task_take(struct node *node);
/// Frees a task with its results, and unpins its room. It must not be running. NULL is allowed.
void task_destroy(struct node *node, struct task *task);

#endif
