// SPDX-License-Identifier: MIT
// Implements rich/formats/markdown_parts.h.
#include "rich/formats/markdown_parts.h"

#include <cmark-gfm-core-extensions.h>

void markdown_parts_visit(struct span markdown,
                          void (*visit)(void *context, enum markdown_part part, const char *text),
                          void *context)
{
    cmark_gfm_core_extensions_ensure_registered();
    cmark_parser *parser = cmark_parser_new(CMARK_OPT_FOOTNOTES);
    cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension("table"));
    cmark_parser_feed(parser, (const char *)markdown.data, markdown.size);
    cmark_node *root = cmark_parser_finish(parser);

    cmark_iter *nodes = cmark_iter_new(root);
    for (cmark_event_type event; (event = cmark_iter_next(nodes)) != CMARK_EVENT_DONE;) {
        cmark_node *node = cmark_iter_get_node(nodes);
        cmark_node_type type = cmark_node_get_type(node);
        if (event != CMARK_EVENT_ENTER)
            continue;
        if (type == CMARK_NODE_IMAGE || type == CMARK_NODE_LINK)
            visit(context, MARKDOWN_PART_ADDRESS, cmark_node_get_url(node));
        else if (type == CMARK_NODE_HTML_BLOCK || type == CMARK_NODE_HTML_INLINE)
            visit(context, MARKDOWN_PART_HTML, cmark_node_get_literal(node));
        else if (type == CMARK_NODE_TEXT)
            visit(context, MARKDOWN_PART_TEXT, cmark_node_get_literal(node));
    }
    cmark_iter_free(nodes);
    cmark_node_free(root);
    cmark_parser_free(parser);
}
