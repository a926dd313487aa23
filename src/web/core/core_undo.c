// SPDX-License-Identifier: MIT
// The exports of undo: weft/undo.h.
#include "web/core/core.h"

/// @param pause_ms 0 means the default.
/// @param steps From undo_steps(), of any module. Answer: the handle.
enum weft_status CORE_EXPORT(undo_create)(const struct weft_doc *doc, uint64_t agent,
                                          uint32_t pause_ms, const struct weft_undo_step *steps,
                                          size_t size, size_t done);
enum weft_status undo_create(const struct weft_doc *doc, uint64_t agent, uint32_t pause_ms,
                             const struct weft_undo_step *steps, size_t size, size_t done)
{
    struct weft_undo *undo = NULL;
    struct weft_undo_options options = {.pause_ms = pause_ms,
                                        .steps = {steps, size / sizeof(*steps), done}};
    return core_give_handle(weft_undo_create(&undo, doc, agent, &options), undo);
}

void CORE_EXPORT(undo_destroy)(struct weft_undo *undo);
void undo_destroy(struct weft_undo *undo)
{
    weft_undo_destroy(undo);
}

/// Answer: the steps, and the number of those that can be undone.
void CORE_EXPORT(undo_steps)(const struct weft_undo *undo);
void undo_steps(const struct weft_undo *undo)
{
    struct weft_undo_steps steps = weft_undo_steps(undo);
    core_answer.parts[0] = (struct core_view){(uint32_t)(uintptr_t)steps.all,
                                              (uint32_t)(steps.count * sizeof(*steps.all))};
    core_answer.numbers[0] = steps.done;
}

/// @param now_ms From a monotonic clock.
enum weft_status CORE_EXPORT(undo_note)(struct weft_undo *undo, const struct weft_doc *doc,
                                        double now_ms);
enum weft_status undo_note(struct weft_undo *undo, const struct weft_doc *doc, double now_ms)
{
    return weft_undo_note(undo, doc, (uint64_t)now_ms);
}

/// Undoes or redoes. Answer: a delta and patches.
enum weft_status CORE_EXPORT(undo_step)(struct weft_undo *undo, struct weft_doc *doc, bool redo);
enum weft_status undo_step(struct weft_undo *undo, struct weft_doc *doc, bool redo)
{
    core_patches_begin(doc);
    enum weft_status status =
        redo ? weft_undo_redo(core_part(0), undo, doc) : weft_undo_undo(core_part(0), undo, doc);
    return core_patches_end(doc, core_give(status));
}
