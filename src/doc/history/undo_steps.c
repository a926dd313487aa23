// SPDX-License-Identifier: MIT
// Implements doc/history/undo_steps.h.
#include "doc/history/undo_steps.h"

#include "doc/doc_impl.h"

enum { EXTRA_BYTES_MAX = 16 << 20 };

// Adds a step to the extent. Stops counting text beyond `bytes_max`.
static void add_step(struct undo_steps_extent *extent, struct rga *rga, struct weft_undo_step step,
                     uint64_t bytes_max)
{
    uint32_t agent = agents_find(&rga->agents, step.agent);
    for (uint32_t seq = (uint32_t)step.first, end; seq < step.end; seq = end) {
        const struct op *op = oplog_at(&rga->log, oplog_find(&rga->log, agent, seq));
        end = op_seq_end(op) < step.end ? op_seq_end(op) : (uint32_t)step.end;
        extent->runs++;
        if (op_kind(op) == WEFT_RUN_UNDELETE)
            extent->bytes += end - seq; // these carry no text, but each atom may be visited
        if (op_kind(op) != WEFT_RUN_DELETE ||
            (op->target_agent == agent && rga_deleted_range(op, seq, end).first >= step.first))
            continue; // what a step has both inserted and deleted does not come back

        struct rga_named named = {.agent = agent, .seq = seq, .end = end};
        uint32_t iv;
        uint32_t length;
        while (extent->bytes <= bytes_max && rga_named_next(rga, &named, &iv, &length))
            extent->bytes += text_view(&rga->text, iv, length).size;
    }
}

bool undo_steps_measure(struct undo_steps_extent *extent_out, const struct weft_doc *doc,
                        const struct weft_buffer *steps)
{
    struct rga *rga = doc_rga(doc);
    const struct weft_undo_step *all = (const void *)steps->data;
    uint64_t bytes_max = (uint64_t)rga->text.bytes + EXTRA_BYTES_MAX;
    *extent_out = (struct undo_steps_extent){0};
    for (size_t i = 0; i < steps->size / sizeof(*all); i++)
        add_step(extent_out, rga, all[i], bytes_max);
    return extent_out->bytes <= bytes_max;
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
