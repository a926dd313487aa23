// SPDX-License-Identifier: MIT
// Lists the parts of Markdown that are not code, as cmark-gfm finds them. It has no budget, so it
// is for the command line, and not for a node.
// May include: base/.
#ifndef WEFT_RICH_FORMATS_MARKDOWN_PARTS_H
#define WEFT_RICH_FORMATS_MARKDOWN_PARTS_H

#include "base/bytes.h"

enum markdown_part {
    MARKDOWN_PART_ADDRESS, // of a link or an image
    MARKDOWN_PART_HTML,
    MARKDOWN_PART_TEXT,
};

/// Calls `visit` for each part, whose text is borrowed. The parser has global tables, so only one
/// thread may read Markdown at a time.
void markdown_parts_visit(struct span markdown,
                          void (*visit)(void *context, enum markdown_part part, const char *text),
                          void *context);

#endif
