// SPDX-License-Identifier: MIT
// Encodes in an epoch's id how it began: with an erasure (hard delete), or with a renewal.
//
// Some epochs erase everything that the document had before, including its recovery copies. The
// epoch itself says so. Every node erases the text as soon as it hears of the epoch, however long
// it was away:
//
//   counter | ff "erase" | u32 2^32 - 1 - counters since the erasure | 6 random bytes
//
// The epochs that follow say so too. If two nodes start an epoch with the same counter, the greater
// one wins everywhere, and that is the one that erases.
//
// An epoch also says whether it erases nothing but the history, and begins with the text. So a node
// never takes a renewed document for deleted, however it has heard of the epoch. Such an id ends in
// "renews"; after an erasure only in "ews", which leaves it 3 random bytes. Otherwise it also
// says since when it has been the same document:
//
//   counter | 6 random bytes | u32 renewals in a row | "renews"
//
// May include: base/, weft/.
#ifndef WEFT_NODE_EPOCH_ID_H
#define WEFT_NODE_EPOCH_ID_H

#include <stdint.h>

#include <weft/doc.h>

/// Marks a new epoch, which has random bytes, as erasing everything with a counter below `before`.
void epoch_id_set_erased(struct weft_epoch *epoch, uint64_t before);
/// Returns the counter below which all epochs of the document are erased; 0: none is.
uint64_t epoch_id_erased_before(const struct weft_epoch *epoch);
/// Marks a new epoch as a renewal: it begins with the text of the epoch `before`. If it also needs
/// epoch_id_set_erased(), call that first.
void epoch_id_set_renewed(struct weft_epoch *epoch, const struct weft_epoch *before);
/// Returns whether an epoch began with the text of the one before, and dropped only its history.
bool epoch_id_is_renewed(const struct weft_epoch *epoch);
/// Returns the counter of the earliest epoch whose text this one is known to continue; its own if
/// it is no renewal.
uint64_t epoch_id_origin(const struct weft_epoch *epoch);
/// Returns whether an epoch is known to have the same document as an older one, only renewed.
bool epoch_id_continues(const struct weft_epoch *epoch, const struct weft_epoch *older);

#endif
