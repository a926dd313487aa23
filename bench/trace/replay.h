// SPDX-License-Identifier: MIT
// Replays a trace as its authors edited it. Every transaction is a local edit of its agent, in a
// document that contains exactly the versions that the transaction names.
//
//   txn 1 --- 2 --- 4        A document is kept for each transaction that still has children to
//          \       /         come. Its last child takes it over, earlier ones get a copy. A merge
//           3 ----           takes the document of one parent, and applies what the others have.
//
// May include: bench/trace/trace.h, weft/*.h.
#ifndef WEFT_TRACE_REPLAY_H
#define WEFT_TRACE_REPLAY_H

#include <weft/doc.h>

#include "bench/trace/trace.h"

/// Returns the id in documents of a trace's agent.
static inline uint64_t replay_agent(uint32_t agent)
{
    return agent + (uint64_t)1;
}

/// The result of a replay. The owner calls replay_finish().
struct replay {
    struct weft_doc *doc; // contains everything
    // The own operations of each transaction as a delta, one after the other.
    struct weft_buffer messages;
    size_t *ends;     // by transaction: the end of its message
    uint64_t clamped; // patches that were shortened because they reached beyond the end of the text
};

/// Replays `trace`.
/// @param options For the documents; NULL means defaults.
/// @return WEFT_OK, or the status of the first edit that failed.
WEFT_MUST_USE enum weft_status replay_run(struct replay *replay_out, const struct trace *trace,
                                          const struct weft_doc_options *options);
void replay_finish(struct replay *replay);

/// Applies the patches of a transaction to `doc` as edits of its agent, which must be set. Adds to
/// *clamped.
/// @return the status of the first failure.
WEFT_MUST_USE enum weft_status replay_txn(struct weft_doc *doc, const struct trace *trace,
                                          const struct trace_txn *txn, uint64_t *clamped);

#endif
