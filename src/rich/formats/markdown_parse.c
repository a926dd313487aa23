// SPDX-License-Identifier: MIT
// Implements rich/formats/markdown_parse.h.
#include "rich/formats/markdown_parse.h"

#include <setjmp.h>
#include <string.h>

#include <cmark-gfm-core-extensions.h>

#define INLINE_WORK_MAX 400000000U // a paragraph of 100 KB may have 4,000 delimiters

// The library passes no context to watch_line().
static thread_local struct sandbox *active_sandbox;

/// The parser calls this for each line that opens none of its own blocks, with the innermost one.
static cmark_node *watch_line(cmark_syntax_extension *self, int indented, cmark_parser *parser,
                              cmark_node *block, unsigned char *line, int size)
{
    cmark_node *root = block;
    for (uint32_t depth = 0; cmark_node_parent(root); depth++) {
        if (depth == BLOCK_DEPTH_MAX)
            parser_budget_stop(WEFT_LIMIT, "lists and quotes are nested too deeply");
        root = cmark_node_parent(root);
    }
    active_sandbox->root = root;
    return verbatim_open_block(self, indented, parser, block, (struct span){line, (size_t)size});
}

/// Checks and prepares the text of all blocks for the second pass.
static void prepare_inlines(struct sandbox *sandbox)
{
    static const bool is_delimiter[256] = {['['] = true, [']'] = true, ['<'] = true, ['*'] = true,
                                           ['_'] = true, ['~'] = true, ['`'] = true};
    uint64_t work = 0;
    cmark_iter *blocks = cmark_iter_new(sandbox->root);
    for (cmark_event_type event; (event = cmark_iter_next(blocks)) != CMARK_EVENT_DONE;) {
        cmark_node *block = cmark_iter_get_node(blocks);
        cmark_node_type type = cmark_node_get_type(block);
        if (event != CMARK_EVENT_ENTER || type == CMARK_NODE_CODE_BLOCK ||
            type == CMARK_NODE_HTML_BLOCK)
            continue;
        const char *text = cmark_node_get_string_content(block);
        uint64_t delimiters = 0;
        // AddressSanitizer would read the whole rest of the text for each call of strpbrk().
        for (const char *at = text; *at != '\0'; at++)
            if (*at == '\\' && at[1] != '\0')
                at++; // an escaped character
            else
                delimiters += is_delimiter[(uint8_t)*at];
        work += delimiters * strlen(text);
        if (work > INLINE_WORK_MAX)
            parser_budget_stop(WEFT_LIMIT,
                               "a paragraph has too many brackets, asterisks or other delimiters");
        verbatim_add_signals(&sandbox->verbatim, block);
    }
    cmark_iter_free(blocks);
}

/// Copies the Markdown with "\n" at the end of each line, and finds its front matter and lines.
static void split_source(struct sandbox *sandbox, struct span markdown)
{
    uint8_t *copy = parser_budget_memory.calloc(markdown.size + 2, 1);
    size_t size = 0;
    size_t lines = 0;
    for (struct span rest = markdown; rest.size > 0;) {
        const uint8_t *found = memchr(rest.data, '\r', rest.size);
        size_t part = found ? (size_t)(found - rest.data) : rest.size;
        memcpy(copy + size, rest.data, part);
        size += part;
        if (found && (part + 1 == rest.size || found[1] != '\n'))
            copy[size++] = '\n';
        part += found != NULL;
        rest = (struct span){rest.data + part, rest.size - part};
    }
    if (size > 0 && copy[size - 1] != '\n')
        copy[size++] = '\n';
    for (size_t i = 0; i < size; i++)
        lines += copy[i] == '\n';
    size_t skipped = verbatim_front_matter_size((struct span){copy, size});
    sandbox->front_matter = (struct span){copy, skipped};
    skipped += skipped > 0;
    sandbox->body = (struct span){copy + skipped, size - skipped};
    sandbox->line_starts = parser_budget_memory.calloc(lines + FIRST_LINE + 1, sizeof(uint32_t));
    sandbox->line_end = FIRST_LINE;
    for (const uint8_t *at = sandbox->body.data; at < copy + size;) {
        at = (const uint8_t *)memchr(at, '\n', (size_t)(copy + size - at)) + 1;
        sandbox->line_starts[++sandbox->line_end] = (uint32_t)(at - sandbox->body.data);
    }
}

static cmark_node *parse(struct sandbox *sandbox, cmark_syntax_extension *watcher,
                         struct span markdown)
{
    static const char *const extensions[] = {"table", "strikethrough"};
    if (setjmp(sandbox->budget.exit))
        return NULL;
    split_source(sandbox, markdown);
    sandbox->verbatim.memory = &parser_budget_memory;
    cmark_parser *parser = cmark_parser_new_with_mem(CMARK_OPT_DEFAULT, &parser_budget_memory);
    cmark_parser_attach_syntax_extension(parser, watcher);
    for (size_t i = 0; i < sizeof(extensions) / sizeof(extensions[0]); i++)
        cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension(extensions[i]));
    cmark_parser_feed(parser, "\n", 1); // so that watch_line() is called, and finds the root
    for (int number = FIRST_LINE; number < sandbox->line_end; number++) {
        struct span line = get_lines(sandbox, number, number + 1);
        parser_budget_step(&sandbox->budget);
        cmark_parser_feed(parser, (const char *)line.data, line.size);
    }
    prepare_inlines(sandbox);
    return cmark_parser_finish(parser);
}

cmark_node *markdown_parse(struct sandbox *sandbox, cmark_syntax_extension *watcher,
                           struct span markdown)
{
    cmark_syntax_extension_set_open_block_func(watcher, watch_line);
    active_sandbox = sandbox;
    cmark_node *document = parse(sandbox, watcher, markdown);
    active_sandbox = nullptr;
    return document;
}
