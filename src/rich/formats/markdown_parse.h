// SPDX-License-Identifier: MIT
// Parses GitHub Flavored Markdown with cmark-gfm.
//
// cmark-gfm aborts if memory runs out, and needs quadratic time for some input. So it runs in a
// sandbox, which jumps out of the parser and frees its memory when one of four limits is reached:
//
//   bytes allocated    bounds memory, and the work on tables
//   depth of blocks    bounds the work for each line
//   inline work        the size of each paragraph times its delimiters; checked between the two
//                      passes, when the blocks are known but their text has not been parsed
//   processor time     bounds whatever the others have overlooked
//                      (docs/decisions/rich-text.md#parsing)
// May include: base/, weft/, rich/formats/, cmark-gfm.
#ifndef WEFT_RICH_FORMATS_MARKDOWN_PARSE_H
#define WEFT_RICH_FORMATS_MARKDOWN_PARSE_H

#include <weft/rich.h>

#include "rich/formats/markdown_verbatim.h"
#include "rich/formats/parser_budget.h"

#define BLOCK_DEPTH_MAX (WEFT_RICH_DEPTH_MAX - 2) // leaves space for a table's row and cell
#define FIRST_LINE 2                              // the parser gets an empty line first

struct sandbox {
    struct parser_budget budget;
    cmark_node *root; // of the blocks that the first pass has found
    struct span front_matter;
    struct span body;      // the rest of the Markdown; each line ends with "\n"
    uint32_t *line_starts; // in `body`, by the parser's line number, and then the end of `body`
    int line_end;          // the number after that of the last line
    struct verbatim_parser verbatim;
};

/// Returns the lines [first, end) of the body.
static inline struct span get_lines(const struct sandbox *sandbox, int first, int end)
{
    if (first < 0 || first >= end || end > sandbox->line_end)
        return span_of_text("");
    uint32_t start = sandbox->line_starts[first];
    return (struct span){sandbox->body.data + start, sandbox->line_starts[end] - start};
}

/// Parses a text. The caller starts and finishes the sandbox's budget.
/// @param watcher From verbatim_create_extension(), for the sandbox's `verbatim`.
/// @return The document, in the sandbox's memory; NULL if the sandbox stopped the parser.
cmark_node *markdown_parse(struct sandbox *sandbox, cmark_syntax_extension *watcher,
                           struct span markdown);

#endif
