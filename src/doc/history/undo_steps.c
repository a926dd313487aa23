// SPDX-License-Identifier: MIT
// Implements doc/history/undo_steps.h.
#include "doc/history/undo_steps.h"

#include "doc/doc_impl.h"

enum { EXTRA_BYTES_MAX = 16 << 20 };

struct measure {
    struct undo_steps_extent extent;
    uint64_t work; // bytes of text that the undo writes, and spans that it visits to delete again
    uint64_t work_max; // counting stops beyond this
    uint64_t shown;    // atoms that inserted or undeleted text
};

// Adds delete atoms that are in force, whose text the undo brings back.
static void add_revived(struct measure *measure, struct rga *rga, struct rga_named atoms)
{
    uint32_t iv;
    uint32_t length;
    measure->extent.runs += 2; // an earlier step may delete again what this one brings back
    while (measure->work <= measure->work_max && rga_named_next(rga, &atoms, &iv, &length)) {
        size_t size = text_view(&rga->text, iv, length).size;
        measure->extent.bytes += size;
        measure->work += size;
    }
}

// Adds atoms that delete text. The undo skips those that are cancelled already.
static void add_deletes(struct measure *measure, struct rga *rga, struct atom_range atoms)
{
    for (uint32_t end; atoms.first < atoms.end; atoms.first = end) {
        end = atoms.end;
        if (!rga->delete_counts.kept ||
            delete_counts_value(&rga->delete_counts.cancelled, atoms, &end) == 0)
            add_revived(measure, rga, (struct rga_named){atoms.agent, atoms.first, end});
    }
}

// Adds atoms that undelete text. Undoing them writes no text, but visits each span of it.
static void add_undeletes(struct measure *measure, struct rga *rga, struct rga_named atoms)
{
    while (atoms.seq < atoms.end && measure->work <= measure->work_max) {
        const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, atoms.agent, atoms.seq));
        uint32_t end = op_seq_end(op) < atoms.end ? op_seq_end(op) : atoms.end;
        measure->work += end - atoms.seq < rga->tree.slots ? end - atoms.seq : rga->tree.slots;
        atoms.seq = end;
    }
}

static void add_step(struct measure *measure, struct rga *rga, struct weft_undo_step step)
{
    uint32_t agent = agents_find(&rga->agents, step.agent);
    bool has_notes = false;
    for (uint32_t seq = (uint32_t)step.first, end; seq < step.end; seq = end) {
        const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, agent, seq));
        uint32_t kind = op_kind(op);
        end = op_seq_end(op) < step.end ? op_seq_end(op) : (uint32_t)step.end;
        has_notes |= kind == WEFT_RUN_NOTES;
        measure->shown += kind == WEFT_RUN_INSERT || kind == WEFT_RUN_UNDELETE ? end - seq : 0;
        if (kind == WEFT_RUN_UNDELETE)
            add_undeletes(measure, rga, rga_named_make(op, seq - op->seq, end - op->seq));
        // What a step has both inserted and deleted does not come back.
        if (kind == WEFT_RUN_DELETE &&
            (op->target_agent != agent || rga_deleted_range(op, seq, end).first < step.first))
            add_deletes(measure, rga, (struct atom_range){agent, seq, end});
    }
    measure->extent.runs += has_notes ? 3 : 0; // a run that cancels them; its note counts as two
}

bool undo_steps_measure(struct undo_steps_extent *extent_out, const struct weft_doc *doc,
                        const struct weft_buffer *steps)
{
    struct rga *rga = doc_rga(doc);
    const struct weft_undo_step *all = (const void *)steps->data;
    struct measure measure = {.work_max = (uint64_t)rga->text.bytes + EXTRA_BYTES_MAX};
    for (size_t i = 0; i < steps->size / sizeof(*all); i++)
        add_step(&measure, rga, all[i]);

    // Deleting takes a run for each visible span, and others may have cut one insert into many.
    struct weft_doc_stats stats = weft_doc_stats(doc);
    uint64_t spans = stats.spans < stats.length ? stats.spans : stats.length;
    measure.extent.runs += measure.shown < spans ? measure.shown : spans;
    *extent_out = measure.extent;
    return measure.work <= measure.work_max;
}

enum weft_status undo_steps_apply(struct weft_doc *doc, uint64_t agent,
                                  const struct weft_buffer *steps)
{
    struct rga *rga = doc_rga(doc);
    const struct weft_undo_step *all = (const void *)steps->data;
    enum weft_status status = rga_set_agent(rga, agent);
    for (size_t i = steps->size / sizeof(*all); i-- > 0 && status == WEFT_OK;)
        status = rga_undo(doc_rga(doc), agents_find(&rga->agents, all[i].agent),
                          (uint32_t)all[i].first, (uint32_t)all[i].end);
    return status;
}
