// SPDX-License-Identifier: MIT
// The ids of a cluster: its own id, and those of clusters that joined it (aliases).
//
// An id begins with the time when it was created (Unix time in ms, 6 bytes, big-endian), followed
// by 10 random bytes. So sorted ids are sorted by age. The oldest one is the cluster's own id. All
// nodes choose the same one, whatever they hear first. Browsers store text under this id
// (docs/reference/wire-protocol.md). May include: base/, weft/, codec/pack.h.
#ifndef WEFT_CODEC_CLUSTER_IDS_H
#define WEFT_CODEC_CLUSTER_IDS_H

#include <stdint.h>

#include "base/bytes.h"

struct pack_kind;
struct pack_reader;
struct pack_writer;

#define CLUSTER_ID_SIZE 16
#define CLUSTER_IDS_MAX 32 // every HELLO contains all of them: 600 bytes at most

struct cluster_ids {
    uint32_t count;                                  // 0: the cluster is unknown
    uint8_t items[CLUSTER_IDS_MAX][CLUSTER_ID_SIZE]; // ascending; the first is the cluster's own
};

/// Adds an id. Drops the newest one if there are more than CLUSTER_IDS_MAX.
void cluster_ids_add(struct cluster_ids *ids, const uint8_t id[CLUSTER_ID_SIZE]);
/// Adds all of `others`.
/// @return Whether that changed `ids`.
bool cluster_ids_merge(struct cluster_ids *ids, const struct cluster_ids *others);
bool cluster_ids_equal(const struct cluster_ids *a, const struct cluster_ids *b);

/// Writes all ids as one list, as in heartbeats and in the store.
void cluster_ids_put(struct pack_writer *writer, const struct cluster_ids *ids);
/// Adds the ids of a list, in any order. Ignores ids after the first CLUSTER_IDS_MAX. Anything that
/// is not such a list fails the reader.
void cluster_ids_read(struct pack_reader *reader, struct cluster_ids *ids);
extern const struct pack_kind cluster_ids_kind; // reads and writes a field of that type

#endif
