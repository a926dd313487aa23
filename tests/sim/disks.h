// SPDX-License-Identifier: MIT
// Looks at what the disks really have, whatever their nodes say. May include: node/, weft/.
#ifndef WEFT_SIM_DISKS_H
#define WEFT_SIM_DISKS_H

#include <stdint.h>

struct cluster;

/// Fails the world unless `level` disks have an inserted marker: in the document, in its journal or
/// in a recovery copy. A disk that was lost or damaged since the marker was made counts too.
/// @param slot The node that has acked it.
void disks_check_ack(struct cluster *cluster, uint32_t slot, uint32_t marker, uint32_t level);

#endif
