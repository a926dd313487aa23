// SPDX-License-Identifier: MIT
// Collected text in a snapshot. If some text was collected, the tombs begin with a description:
//   tombs   ff | varint agents | per agent: u64 id | varint parts | per part, ascending:
//             varint code - previous code | 32 bytes hash
//           varint pairs | per pair: varint kept | varint gone
//           varint ranges | per range: varint iv - end before | varint length
//           UTF-8 of the deleted elements that have text
//
// A part's code is block << 1 | chunk, as in crdt/gaps.h. The pairs go through the elements of
// deleted slots in document order: first those with text, then those without. The ranges are
// elements without text that no delete names; in the slots they count as deleted.
//
// docs/reference/delta-format.md, *Snapshots*, is normative. The rest of a snapshot is read as if
// each element without text had a character, which is then dropped. May include: base, crdt, codec.
#ifndef WEFT_CODEC_SNAPSHOT_GONE_H
#define WEFT_CODEC_SNAPSHOT_GONE_H

#include "codec/snapshot.h"

/// Appends this description to the tombs, or nothing if all text is here.
/// @return WEFT_OK or WEFT_NO_MEMORY: nothing was appended.
enum weft_status snapshot_put_gone(struct weft_buffer *tombs, struct rga *rga);

/// The description of collected text in a snapshot.
struct snapshot_gone {
    struct weft_snapshot snapshot; // must be read instead
    struct span sums;              // hashes of all agents
    uint64_t agents;
    uint64_t sums_count;
    struct span pairs;
    struct weft_buffer lacking; // struct rga_load_range each
    struct weft_buffer tombs;   // with a character for each element
};

/// Reads the description.
/// @param snapshot Borrowed.
/// @return WEFT_OK; WEFT_MALFORMED or WEFT_NO_MEMORY: nothing needs to be freed then.
enum weft_status snapshot_gone_open(struct snapshot_gone *gone,
                                    const struct weft_snapshot *snapshot, struct rga *rga);
/// Drops the text that was collected, after the snapshot was read.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY: the sequence can only be freed then.
enum weft_status snapshot_gone_drop(const struct snapshot_gone *gone, struct rga *rga);
void snapshot_gone_finish(struct snapshot_gone *gone, struct rga *rga);

#endif
