// SPDX-License-Identifier: MIT
// Counts how many deletes apply to each element, and remembers which delete atoms were cancelled.
// This starts with the first undelete, or once there are many deletes (rga_has_many_deletes()).
// Before that, the tree alone says what is deleted, and nothing is stored here.
//
//   deletes     (agent, seq) of elements     -> number of deletes that are not cancelled
//   cancelled   (agent, seq) of delete atoms -> 1, or 0
//
// Both are step functions: the value of an entry is valid up to the next entry. Steps are never
// joined, so a run adds at most two to each.
//
// `others` has the first atom of each row that is not an insert. So one search shows whether a
// range has only elements. May include: base/ordmap.h.
#ifndef WEFT_CRDT_COVERS_H
#define WEFT_CRDT_COVERS_H

#include "base/ordmap.h"

struct covers {
    struct ordmap deletes;
    struct ordmap cancelled;
    struct ordmap others;
    uint32_t indexed_rows; // rows of the log that `others` covers
    bool kept;
};

/// Initializes empty counts. Allocates nothing.
void covers_init(struct covers *covers, const struct weft_allocator *allocator);
void covers_finish(struct covers *covers);
/// Reserves memory for `runs` deletes or undeletes.
/// @return false if memory runs out.
bool covers_reserve(struct covers *covers, uint64_t runs);
void covers_trim(struct covers *covers);

/// Atoms [first, end) of one agent.
struct covers_range {
    uint32_t agent;
    uint32_t first;
    uint32_t end;
};
/// Makes steps begin at both ends of a range. Call covers_reserve() first.
void covers_cut(struct ordmap *steps, struct covers_range range);
/// Returns the value of the step at `first`, and how far into the range it is valid.
/// @param end_out At most the end of the range. The range must not be empty, and must begin a step.
uint32_t *covers_step(const struct ordmap *steps, struct covers_range range, uint32_t *end_out);

/// Returns the value at the start of a range, which must not be empty but may begin anywhere.
/// @param end_out How far it is valid, at most to the end of the range.
uint32_t covers_value(const struct ordmap *steps, struct covers_range range, uint32_t *end_out);

/// Called for a longest range of elements to which no delete applied. It must not change covers.
typedef void covers_visitor(void *context, struct covers_range elements);

/// Adds one delete for each element of a range.
/// @param visit_visible May be NULL.
void covers_add(struct covers *covers, struct covers_range range, covers_visitor *visit_visible,
                void *context);

/// Notes a row that is not an insert. Reserve a put in `others` first.
void covers_add_other(struct covers *covers, uint32_t agent, uint32_t seq);
/// Returns whether a row that is not an insert begins in a range, which must not be empty.
bool covers_has_other(const struct covers *covers, struct covers_range range);

#endif
