// SPDX-License-Identifier: MIT
// The bits of rows and slots in a snapshot. See docs/reference/delta-format.md, *Snapshots*.
#ifndef WEFT_CODEC_SNAPSHOT_BITS_H
#define WEFT_CODEC_SNAPSHOT_BITS_H

enum {
    // The kind. 3: it follows as a varint, where 0 means an insert after its siblings.
    KEPT_KIND = 0x03,
    KEPT_FLAG = 0x04,            // insert: a left child; delete: the targets' seqs decrease
    KEPT_ONE = 0x08,             // length 1
    KEPT_AGENT = 0x10,           // another agent than in the previous row
    KEPT_LAMPORT = 0x20,         // the Lamport time does not follow that of the previous row
    KEPT_ROOT = 0x40,            // an insert at the root
    KEPT_LIKELY = 0x80,          // the target is at the most likely end of its row
    KEPT_HEAD_SIZE = 1 + 8 + 16, // version, epoch
};

enum {
    SLOT_DELETED = 0x1,
    SLOT_PART = 0x2, // not everything that is left of its row
    SLOT_ROW_SHIFT = 2,
};

#endif
