// SPDX-License-Identifier: MIT
// Converts text to small letters, so that comparisons ignore case. Knows Latin, Greek and Cyrillic
// letters, and converts each letter separately. May include: base/bytes.h.
#ifndef WEFT_BASE_FOLD_H
#define WEFT_BASE_FOLD_H

#include "base/bytes.h"

/// Writes the small letters of valid UTF-8 to `out`, which takes up as many bytes as `text`.
void fold_text(uint8_t *out, struct span text);

/// Does the same and also removes accents: "Łódź" becomes "lodz", and "Straße" becomes "strasse".
/// @param out Has room for as many bytes as `text`, and does not overlap it.
/// @return The size of the result.
size_t fold_for_search(uint8_t *out, struct span text);

#endif
