// SPDX-License-Identifier: MIT
// Finds the parts of Markdown that weft does not model, and keeps as they were written: front
// matter, math, footnotes, alerts and wiki links. cmark-gfm itself finds HTML.
//
// Finding too much loses nothing, because the writer puts the same bytes back. So the rules are
// simple and generous. The writer uses them too, to escape text that only looks like such a part.
// May include: base/, cmark-gfm.
#ifndef WEFT_RICH_FORMATS_MARKDOWN_VERBATIM_H
#define WEFT_RICH_FORMATS_MARKDOWN_VERBATIM_H

#include <cmark-gfm-core-extensions.h>

#include "base/bytes.h"

/// Returns the size of the front matter, without its last line end; 0 if there is none.
/// @param markdown Its lines end with "\n".
size_t verbatim_front_matter_size(struct span markdown);
/// Returns the size of the inline part that begins the text, such as $x$ or [^1]; 0 if none does.
size_t verbatim_inline_size(struct span text);
/// Returns the size of the rest of a bare URL, if the text begins at its "://"; otherwise 0. That
/// is plain text, but it has no emphasis and needs no escapes.
size_t verbatim_url_size(struct span text);
/// Returns whether a dollar sign between these two bytes can end math.
bool verbatim_closes_math(uint8_t before, uint8_t after);
/// Returns whether a line that begins with this text opens a block.
bool verbatim_opens_block(struct span text);

#define MARKDOWN_BARE_SIGNS_SIZE 6
/// Writes a line end, and those of [ ] ~ * that the source of a block never escapes. Where the
/// parser reads one as text, another renderer may give it a meaning, which a backslash would end.
void markdown_find_bare_signs(char signs_out[MARKDOWN_BARE_SIGNS_SIZE], const char *source);

// ---------------------------------------------------------------------------- extending the parser

/// Precedes inline parts that begin with a character of cmark-gfm's own, which an extension would
/// never see. It is a dollar sign and a noncharacter, and remains in code, HTML and addresses.
#define VERBATIM_SIGNAL "$\xef\xb7\x90"

/// The state of the extension during one parse. It turns the parts into HTML nodes.
struct verbatim_parser {
    cmark_mem *memory;   // the parser's; it never returns NULL, and frees everything afterwards
    bool opens_notes;    // footnotes, admonitions and tabs become custom blocks with parsed content
    cmark_node *block;   // whose inline content is being parsed
    struct span content; // of that block
    uint64_t boxes; // a bit for each open one, the innermost lowest: it began outside of all blocks
    // The current paragraph.
    int text_line;      // the number of its last line
    bool has_open_math; // it has an odd number of $$
    // The current block.
    bool needs_dollars; // it is math, and its closing $$ is still to come
    bool is_math;       // it ends with that
    bool spans_blanks;  // empty lines do not end that math
    bool follows_blank; // its last line was empty
};

/// Creates the extension. It opens no blocks; call verbatim_open_block() for that.
/// @param state Borrowed.
/// @return Owned by the caller, from cmark-gfm's default allocator.
cmark_syntax_extension *verbatim_create_extension(struct verbatim_parser *state);
/// The extension's cmark_open_block_func.
cmark_node *verbatim_open_block(cmark_syntax_extension *self, bool indented, cmark_parser *parser,
                                cmark_node *parent, struct span line);
/// Puts VERBATIM_SIGNAL into the text of a block, before that is parsed.
void verbatim_add_signals(struct verbatim_parser *state, cmark_node *block);

#endif
