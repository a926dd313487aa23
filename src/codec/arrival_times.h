// SPDX-License-Identifier: MIT
// When the operations of a document arrived: steps for each agent, in seconds since 1970.
//
//   agent 7:  [0, 12) at 1795568013   [12, 40) at 1795568020   [40, 41) unknown (0)
//
// If two times are known, the earlier one counts. So two nodes with the same information always
// agree. Older times are less precise, to keep the table small: see
// docs/reference/storage-format.md. May include: base/, codec/delta.h.
#ifndef WEFT_CODEC_ARRIVAL_TIMES_H
#define WEFT_CODEC_ARRIVAL_TIMES_H

#include <weft/memory.h>
#include <weft/status.h>

#include "base/bytes.h"

/// Steps of a document. Beyond this they become coarser, but each agent keeps at least one.
enum { TIMES_STEPS_MAX = 4096 };

/// Operations of an agent from the previous step up to `next` arrived at `second`.
struct times_step {
    uint64_t agent;
    uint64_t next;
    uint64_t second; // 0: unknown
};

struct times {
    struct weft_buffer steps; // sorted by (agent, next)
    size_t limit;             // beyond this, steps become coarser
};

/// Initializes an empty table. Allocates nothing.
void times_init(struct times *times, const struct weft_allocator *allocator);
void times_finish(struct times *times);
void times_clear(struct times *times);

static inline size_t times_count(const struct times *times)
{
    return times->steps.size / sizeof(struct times_step);
}
static inline const struct times_step *times_at(const struct times *times, size_t index)
{
    return (const struct times_step *)(const void *)times->steps.data + index;
}

/// Records that operations [from, next) of an agent arrived at a certain second.
/// @return WEFT_OK or WEFT_NO_MEMORY: nothing was recorded then.
WEFT_MUST_USE enum weft_status times_record(struct times *times, uint64_t agent, uint64_t from,
                                            uint64_t next, uint64_t second);
/// Like times_record(), for all operations of a delta.
/// @param delta Untrusted; malformed ones are ignored.
WEFT_MUST_USE enum weft_status times_record_delta(struct times *times, struct span delta,
                                                  uint64_t second);
/// Adds those times of another table that are about operations after a version.
/// @param version Untrusted.
/// @return WEFT_OK, or with the table unchanged: WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status times_add_since(struct times *times, const struct times *other,
                                               struct span version);
/// Returns when an operation arrived; 0 if unknown.
uint64_t times_of(const struct times *times, uint64_t agent, uint64_t seq);

/// Returns when the latest operation arrived; 0 if no time is known.
uint64_t times_newest(const struct times *times);

/// Appends the encoded table.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status times_encode(struct weft_buffer *out, const struct times *times);
/// Adds an encoded table.
/// @param bytes Untrusted.
/// @return WEFT_OK, or with the table unchanged: WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status times_merge(struct times *times, struct span bytes);

#endif
