// SPDX-License-Identifier: MIT
// The promises made to clients: every inserted character, and what would allow it to disappear.
//
// Each inserted element in a simulation is a unique scalar value, a *marker*. Loss, duplication and
// leaks between documents therefore show in the text itself. Nothing here trusts the ids, version
// vectors or digests of the code under test.
//
//   insert / delete sent  ->  marker exists / may be gone
//   ack from a store      ->  evidence: that store, or n stores, hold it since then
//   a disk is lost        ->  evidence that relied only on that disk is void
//   a hand-over           ->  the evidence relies on the disks of the other shard from then on
//   the end               ->  markers with valid evidence must be in the text
//
// May include: base/, weft/.
#ifndef WEFT_SIM_ACK_LEDGER_H
#define WEFT_SIM_ACK_LEDGER_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"

#include "world.h"

#ifndef SIM_STORES_MAX
#define SIM_STORES_MAX 12 // directories of one simulation, clones included
#endif
#ifndef SIM_DOCUMENTS_MAX
#define SIM_DOCUMENTS_MAX 6
#endif
#define LEDGER_LEVELS_MAX 6 // replicated:n is tracked for n below this
#define LEDGER_LOSSES_MAX 64
#define LEDGER_MARKERS_MAX 1000000       // scalars that there are
#define LEDGER_SHARED UINT32_MAX         // author of texts that anyone may create alike
#define LEDGER_REQUESTS (UINT32_MAX - 1) // author: requests, not sessions

/// Who said since when to hold an insert or a delete. Times are of sending, in us, plus 1; 0:
/// never.
struct holders {
    uint64_t durable[SIM_STORES_MAX];
    uint64_t replicated[LEDGER_LEVELS_MAX]; // index n
    uint64_t shown;                         // part of a state that a node called saved
};

struct evidence {
    uint32_t document;
    uint64_t made_us; // no disk had it before
    struct holders ever;
    struct holders latest; // of them, those who said so in the greatest epoch
    bool epoch_known;
    struct weft_epoch epoch; // which is this one
};

struct marker {
    uint32_t author; // client, or LEDGER_SHARED, LEDGER_REQUESTS
    uint32_t document;
    bool epoch_known;
    struct weft_epoch epoch; // in which it was inserted
    struct weft_id id;       // as its client counted; 0 for other authors
    bool delete_issued;      // someone deleted it: it may be gone
    bool loose;              // a PUT named it blindly, or wrote it anew: it may come back or twice
    struct evidence insert;
    struct evidence delete;
};

/// A disk that forgot all that it got after `since_us`.
struct loss {
    uint32_t store;
    uint64_t since_us;
    uint64_t at_us;
};

/// A node has deleted a document, because another shard has it.
struct ledger_handover {
    uint32_t document;
    uint64_t stores;  // of that shard, as bits
    uint64_t holders; // those of them that had the document
    uint64_t at_us;
};

struct ledger {
    struct world *world;
    struct marker *markers;
    uint32_t marker_count;
    uint32_t marker_capacity;
    struct loss losses[LEDGER_LOSSES_MAX];
    uint32_t loss_count;
    struct ledger_handover *handovers;
    uint32_t handover_count;
    bool has_line;
    bool has_seams; // a copy was restored, which puts a line break between two texts
    uint32_t line;  // what the end of a line counts as, with which an empty document begins
    bool forked[SIM_DOCUMENTS_MAX]; // an author's id was used twice: edits may be kept apart
    struct evidence
        endings[SIM_DOCUMENTS_MAX]; // the last time that a document was deleted or renewed
};

/// Indexes of markers, as a text shows them.
struct marker_list {
    uint32_t *items;
    uint32_t count;
    uint32_t capacity;
};

void ledger_init(struct ledger *ledger, struct world *world);
void ledger_finish(struct ledger *ledger);

/// A new marker.
/// @param epoch NULL: not known.
/// @return its index.
uint32_t ledger_add(struct ledger *ledger, uint32_t document, uint32_t author,
                    const struct weft_epoch *epoch);
/// From now on texts may have ends of lines, which nobody is promised.
void ledger_add_line(struct ledger *ledger);
/// Appends the marker's scalar as UTF-8.
void ledger_append_text(struct weft_buffer *out, uint32_t marker);
/// Reads a text that only markers make up.
/// @return false when it has other content.
bool ledger_read_text(const struct ledger *ledger, struct marker_list *list_out, struct span text);

void marker_list_add(struct marker_list *list, uint32_t marker);
/// Puts `inserted` where `deleted` markers were from `index` on.
void marker_list_splice(struct marker_list *list, uint32_t index, uint32_t deleted,
                        const struct marker_list *inserted);
void marker_list_finish(struct marker_list *list);

/// @param level 1 durable, n >= 2 replicated:n.
/// @param sent_us When the store's node said so.
void ledger_note_ack(struct ledger *ledger, struct evidence *evidence, uint32_t store,
                     uint32_t level, uint64_t sent_us, const struct weft_epoch *epoch);
/// Someone was told that a state with it is saved: it was on a disk, though not said on which.
void ledger_note_shown(struct ledger *ledger, struct evidence *evidence, uint64_t sent_us,
                       const struct weft_epoch *epoch);
void ledger_note_loss(struct ledger *ledger, uint32_t store, uint64_t since_us);
void ledger_note_handover(struct ledger *ledger, struct ledger_handover handover);
/// Returns the fewest disks that the evidence's document was handed over to since the edit was
/// made; UINT32_MAX if it has not been.
uint32_t ledger_count_holders(const struct ledger *ledger, const struct evidence *evidence);
/// Whether what was promised still binds, whatever disks were lost since.
bool ledger_binds(const struct ledger *ledger, const struct evidence *evidence);
/// Likewise, of what was promised in that epoch, if none was promised it in a greater one.
bool ledger_binds_in(const struct ledger *ledger, const struct evidence *evidence,
                     const struct weft_epoch *epoch);

/// What the end of a simulation shows of one document.
struct final_document {
    uint32_t document;
    bool epoch_known;
    struct weft_epoch epoch;
    struct span text;
    const struct marker_list *recovered; // all recovery copies of all nodes
    const struct marker_list *held;      // if forked: all elements of it and its copies
};
/// Fails the world for the first marker that is lost, doubled, risen from the dead or strange.
void ledger_check(const struct ledger *ledger, const struct final_document *final);
/// How many markers bind, and how many bound before a disk was lost.
void ledger_count(const struct ledger *ledger, uint32_t *binding_out, uint32_t *void_out);

#endif
