// SPDX-License-Identifier: MIT
// Shared by the files of rich/formats; private to them.
#ifndef WEFT_RICH_FORMATS_IMPL_H
#define WEFT_RICH_FORMATS_IMPL_H

#include <weft/rich.h>

#include "base/bytes.h"

// -------------------------------------------------------------------------------------------- sink

/// A buffer with a limit. After the first error, it ignores everything.
struct sink {
    struct weft_buffer *out;
    size_t end; // the greatest size of `out`
    enum weft_status status;
    struct span document;    // its name, for the addresses of its files; may be empty
    bool omits_placeholders; // in Markdown
};

static inline void sink_put(struct sink *sink, struct span bytes)
{
    if (sink->status || bytes.size == 0)
        return;
    sink->status = bytes.size > sink->end - sink->out->size
                       ? WEFT_LIMIT
                       : weft_buffer_append(sink->out, bytes.data, bytes.size);
}

static inline void sink_print(struct sink *sink, const char *text)
{
    sink_put(sink, span_of_text(text));
}

// ----------------------------------------------------------------------------------------
// fit_schema.c

/// Like weft_rich_json(), but fits the result to the schema that an editor has stored, if any.
/// @param work_max See rich/rich_work.h.
enum weft_status schema_write_json(struct sink *sink, const struct weft_doc *doc,
                                   uint64_t work_max);

// ------------------------------------------------------------------------------------ vocabulary.c

/// The blocks and embeds that a node knows.
enum node_type {
    TYPE_OTHER,
    TYPE_PARAGRAPH,
    TYPE_HEADING,
    TYPE_CODE_BLOCK,
    TYPE_RULE,
    TYPE_IMAGE,
    TYPE_HARD_BREAK,
    TYPE_QUOTE,
    TYPE_BULLET_LIST,
    TYPE_ORDERED_LIST,
    TYPE_TASK_LIST,
    TYPE_LIST_ITEM,
    TYPE_TASK_ITEM,
    TYPE_TABLE,
    TYPE_ROW,
    TYPE_CELL,
    TYPE_HEADER_CELL,
};

/// The marks that a node knows, from the outermost to the innermost.
enum mark_type {
    MARK_LINK,
    MARK_BOLD,
    MARK_ITALIC,
    MARK_STRIKE,
    MARK_UNDERLINE,
    MARK_HIGHLIGHT,
    MARK_SUPERSCRIPT,
    MARK_SUBSCRIPT,
    // These two are invisible. They remember emphasis inside the same emphasis.
    MARK_INNER_BOLD,
    MARK_INNER_ITALIC,
    MARK_CODE,
    MARK_VERBATIM, // the text is Markdown, and is written as it is
    // These two are invisible. They remember how the Markdown was written.
    MARK_SOFT_BREAK, // if the text begins with a space, a line ended there
    MARK_UNESCAPED,  // one of [ ] ~ * had no backslash; other renderers may give it a meaning
    MARK_OTHER,
};

/// Returns a node's type. One whose name does not fit its kind and shape is TYPE_OTHER, except that
/// every table, row and cell counts as one.
enum node_type vocabulary_type(const struct weft_rich_node *node);
/// Returns Tiptap's name of a type, as JSON.
const char *vocabulary_type_json(enum node_type type);
/// Returns the name of a mark, which is its key up to the first slash.
struct span vocabulary_mark_name(const struct weft_rich_value *mark);
enum mark_type vocabulary_mark(const struct weft_rich_value *mark);
/// Returns Tiptap's name of a mark.
const char *vocabulary_mark_key(enum mark_type type);
/// Returns the name of a mark's element in HTML; NULL if it has none.
const char *vocabulary_mark_tag(enum mark_type type);

/// Returns the JSON of an attribute; empty if there is none.
struct span vocabulary_attribute(const struct weft_rich_node *node, const char *key);
/// Returns whether an attribute is true.
bool vocabulary_flag(const struct weft_rich_node *node, const char *key);
/// Returns the JSON of a mark's attribute; empty if there is none.
/// @param key As JSON, with its quotes.
struct span vocabulary_mark_attribute(const struct weft_rich_value *mark, const char *key);
/// Returns an attribute as a whole number between `min` and `max`; `fallback` if it is not set.
uint32_t vocabulary_number(const struct weft_rich_node *node, const char *key, uint32_t fallback,
                           uint32_t min, uint32_t max);
/// Decodes a JSON string. Any other JSON gives an empty text.
/// @param scratch Holds the result until the next call.
/// @param sink Gets the error if memory runs out.
struct span vocabulary_string(struct weft_buffer *scratch, struct sink *sink, struct span json);
/// Returns whether an address is relative, or begins with http:, https: or mailto:.
bool vocabulary_url_is_safe(struct span url);
/// Returns whether an address has a scheme that runs a script, or may be read as having one.
bool vocabulary_url_may_run(struct span url);
/// Returns files/HASH if the address is NAME/files/HASH, and otherwise the address itself.
struct span vocabulary_url_without_name(struct span url);
/// Writes NAME/ if the address that will follow is files/HASH.
void vocabulary_put_name(struct sink *sink, struct span url);

// -----------------------------------------------------------------------------------
// markdown_placeholder.c

#define PLACEHOLDER_START "<span data-weft='"
#define PLACEHOLDER_END "</span>"

/// Returns whether a node is an embed of which Markdown would show nothing, such as a formula.
bool placeholder_is_needed(const struct weft_rich_node *node);
/// Appends the placeholder of such a node.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status placeholder_write(struct weft_buffer *out,
                                                 const struct weft_rich_node *node);
/// Adds the node that a placeholder stands for to a tree.
/// @param embed Has the kind, the depth and the marks.
/// @param tag The start tag. Untrusted.
/// @return WEFT_OK or WEFT_NO_MEMORY. Anything else means that the tag is no valid placeholder.
WEFT_MUST_USE enum weft_status placeholder_read(struct weft_rich_tree *tree,
                                                struct weft_rich_node embed, struct span tag,
                                                const struct weft_allocator *allocator);

// ------------------------------------------------------------------------------------- the formats

#define MARKDOWN_BYTES_MAX (2U << 20) // so that parsing takes a small fraction of a second

/// Returns whether Markdown has no syntax for a mark, and uses its HTML element.
static inline bool markdown_mark_is_html(enum mark_type type)
{
    return type >= MARK_UNDERLINE && type <= MARK_INNER_ITALIC;
}

/// Returns the mark that an inner mark repeats; any other mark for itself.
static inline enum mark_type markdown_mark_repeated(enum mark_type type)
{
    return type == MARK_INNER_BOLD ? MARK_BOLD : type == MARK_INNER_ITALIC ? MARK_ITALIC : type;
}

/// Of marks with the same range, the one with the lowest rank is outermost, unless another has a
/// greater attribute `outer`. This is the order in which ***text*** is read.
static inline int markdown_mark_rank(enum mark_type type)
{
    return type == MARK_BOLD ? MARK_ITALIC : type == MARK_ITALIC ? MARK_BOLD : (int)type;
}

#define MARKDOWN_SEPARATOR "<!---->" // an empty comment, the only HTML that is read as nothing
#define TREE_TOO_LARGE "this has too many blocks and marks; the limit is about 50,000"

/// Returns whether making a document equal to this tree would keep a node busy for too long.
static inline bool tree_is_too_large(const struct weft_rich_tree *tree)
{
    return weft_rich_tree_stats(tree).structure_bytes > 12U << 20;
}

WEFT_MUST_USE enum weft_status html_write(struct sink *sink, const struct weft_doc *doc,
                                          uint64_t work_max);
WEFT_MUST_USE enum weft_status html_write_beginning(struct sink *sink, const struct weft_doc *doc,
                                                    uint64_t length);
WEFT_MUST_USE enum weft_status markdown_write(struct sink *sink, const struct weft_doc *doc,
                                              uint64_t work_max);
/// Fills a tree without nodes from GitHub Flavored Markdown.
/// @param problem_out Set to a static sentence with WEFT_LIMIT.
/// @param opens_notes See `struct verbatim_parser`.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status markdown_read(const char **problem_out, struct weft_rich_tree *tree,
                                             struct span markdown, bool opens_notes,
                                             const struct weft_allocator *allocator);

#endif
