// SPDX-License-Identifier: MIT
// An independent encoder that follows docs/reference/delta-format.md. It writes deltas run by run,
// so that tests can build deltas that no document would produce.
#ifndef WEFT_TESTS_DELTAS_H
#define WEFT_TESTS_DELTAS_H

#include <weft/doc.h>

enum { DELTA_RUNS_MAX = 64 }; // of one delta made here

/// Appends a delta of these runs, in this order, whatever they say.
void delta_of_runs(struct weft_buffer *out, const struct weft_run *runs, size_t count);

/// The same of one insert or delete that names the root or its own agent's element, in the form
/// that is for it. Its Lamport time is greater than its seq.
void delta_of_one(struct weft_buffer *out, const struct weft_run *run);

#endif
