// SPDX-License-Identifier: MIT
// Snapshots: a whole document in three parts. docs/reference/delta-format.md, *Snapshots*, is
// normative.
//
//   structure   u8 version | u64 epoch counter | 16 bytes epoch random | varint flags
//               varint agents | u64 ids | varint rows | varint their size | varint slots
//               rows of the log, in arrival order: u8 head | what it says
//               slots in document order: varint row - row before, deleted, part | length of a part
//   text        UTF-8 of the slots that are not deleted, in document order
//   tombs       UTF-8 of those that are
//
// Rows and slots refer to rows by number, so nothing has to be searched for. May include: base,
// crdt, codec/delta.h.
#ifndef WEFT_CODEC_SNAPSHOT_H
#define WEFT_CODEC_SNAPSHOT_H

#include "codec/delta.h"

enum { SNAPSHOT_VERSION = 1 };

/// Appends the three parts. On failure, all three are unchanged.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status snapshot_encode(struct weft_buffer *structure, struct weft_buffer *text,
                                 struct weft_buffer *tombs, struct rga *rga);

/// Reads the epoch.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_UNSUPPORTED.
enum weft_status snapshot_epoch(struct weft_epoch *epoch_out, const struct weft_snapshot *snapshot);

/// Fills an empty sequence, whose epoch must be set. After a failure, it can only be freed.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_UNSUPPORTED, WEFT_LIMIT or WEFT_NO_MEMORY.
enum weft_status snapshot_decode(struct rga *rga, const struct weft_snapshot *snapshot);

#endif
