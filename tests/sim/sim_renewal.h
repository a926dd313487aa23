// SPDX-License-Identifier: MIT
// When a document is renewed, a page reapplies any of its edits that the new text lacks, as
// src/web/client/rebase_edits.js does (docs/decisions/recovery.md#reapplying). May include: weft/.
#ifndef WEFT_SIM_RENEWAL_H
#define WEFT_SIM_RENEWAL_H

#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"

struct sim_room;

/// The replica of an epoch that ended, until all that the next one has is here.
struct sim_former {
    struct weft_doc *doc; // NULL: there is none
    uint64_t agent;
    struct weft_buffer version; // that a node was last known to hold
    struct weft_buffer left;    // where the next text ends of those who did more
};

void sim_former_init(struct sim_former *former);
void sim_former_finish(struct sim_former *former);
/// Takes the room's replica, if none is kept yet.
/// @param left The version of an EPOCH.
void sim_former_keep(struct sim_room *room, struct span left);
/// Makes again what the room's text lacks of the former replica's own edits, if it can be told.
void sim_former_make_again(struct sim_room *room);

#endif
