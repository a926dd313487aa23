// SPDX-License-Identifier: MIT
// The format level: the one number that says which formats a build knows, and which ones a cluster
// writes. docs/reference/specification.md is normative. The tests replace format_level.c to get a
// program that pretends to be the next version. May include: weft/.
#ifndef WEFT_CODEC_FORMAT_LEVEL_H
#define WEFT_CODEC_FORMAT_LEVEL_H

#include <stdint.h>

#define FORMAT_LEVEL_FIRST 1U // of weft 1.0; also of nodes and clients that do not name a level

/// Returns the highest level that this build knows.
uint32_t format_level_known(void);
/// Returns the kinds of runs that exist at a level, with bit k set for kind k.
/// @param level From FORMAT_LEVEL_FIRST to format_level_known().
uint32_t format_level_kinds(uint32_t level);

/// Returns the highest level that both this build and another party know.
/// @param theirs The level that they have named; 0: none.
static inline uint32_t format_level_shared(uint32_t theirs)
{
    uint32_t known = format_level_known();
    return theirs < FORMAT_LEVEL_FIRST ? FORMAT_LEVEL_FIRST : theirs < known ? theirs : known;
}

#endif
