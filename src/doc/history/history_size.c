// SPDX-License-Identifier: MIT
// Implements doc/history/history_size.h.
#include "doc/history/history_size.h"

#include "doc/doc_impl.h"

enum {
    RUN_BYTES = 8, // more than most runs take
    AGENT_BYTES = 16,
};

uint64_t history_size_stored(const struct weft_doc *doc)
{
    const struct rga *rga = doc_rga(doc);
    return (uint64_t)rga->text.bytes + rga->log.payload_bytes.size +
           (uint64_t)rga->log.ops.count * RUN_BYTES + (uint64_t)rga->authors * AGENT_BYTES;
}

uint64_t history_size_undeleted(const struct weft_doc *doc)
{
    struct rga *rga = doc_rga(doc);
    struct rga_undeleted *counted = &rga->undeleted;
    if (!rga->delete_counts.kept || rga->log.ops.count == 0)
        return 0; // the first undelete turns those counts on
    for (;; counted->row++, counted->offset = 0) {
        const struct op *op = oplog_at(&rga->log, counted->row);
        if (op_kind(op) == WEFT_RUN_UNDELETE) {
            struct rga_named named = rga_named_make(op, counted->offset, op_length(op));
            for (uint32_t iv, length; rga_named_next(rga, &named, &iv, &length);)
                counted->bytes += text_view(&rga->text, iv, length).size;
        }
        counted->offset = op_length(op);
        if (counted->row + 1 == rga->log.ops.count)
            return counted->bytes; // the last row may still grow
    }
}
