// SPDX-License-Identifier: MIT
// Takes the place of src/codec/format_level.c in weft-next, a program that pretends to be the next
// version: it knows level 2, at which runs of kind 9 exist.
#include "codec/format_level.h"

uint32_t format_level_known(void)
{
    return 2;
}

uint32_t format_level_kinds(uint32_t level)
{
    return level < 2 ? 0x1ffU : 0x3ffU;
}
