// SPDX-License-Identifier: MIT
// Implements codec/format_level.h.
#include "codec/format_level.h"

#include <weft/doc.h>

uint32_t format_level_known(void)
{
    return FORMAT_LEVEL_FIRST;
}

uint32_t format_level_kinds(uint32_t level)
{
    (void)level;
    return (2U << WEFT_RUN_COMMENTS) - 1;
}
