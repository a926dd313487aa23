// SPDX-License-Identifier: MIT
// The names of blocks, marks and attributes that a node knows. Documents may use any others.
#include <stdio.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "codec/store_record.h"
#include "rich/formats/impl.h"

#define LINE (1U << WEFT_NODE_LINE)
#define BOX (1U << WEFT_NODE_BOX)
#define EMBED (1U << WEFT_NODE_EMBED)

static const struct {
    const char *tiptap;
    const char *snake_case; // as in ProseMirror's own schemas
    uint32_t kinds;
} types[] = {
    [TYPE_PARAGRAPH] = {"\"paragraph\"", "\"paragraph\"", LINE},
    [TYPE_HEADING] = {"\"heading\"", "\"heading\"", LINE},
    [TYPE_CODE_BLOCK] = {"\"codeBlock\"", "\"code_block\"", LINE},
    [TYPE_RULE] = {"\"horizontalRule\"", "\"horizontal_rule\"", LINE},
    [TYPE_IMAGE] = {"\"image\"", "\"image\"", LINE | EMBED},
    [TYPE_HARD_BREAK] = {"\"hardBreak\"", "\"hard_break\"", EMBED},
    [TYPE_QUOTE] = {"\"blockquote\"", "\"blockquote\"", BOX},
    [TYPE_BULLET_LIST] = {"\"bulletList\"", "\"bullet_list\"", BOX},
    [TYPE_ORDERED_LIST] = {"\"orderedList\"", "\"ordered_list\"", BOX},
    [TYPE_TASK_LIST] = {"\"taskList\"", "\"task_list\"", BOX},
    [TYPE_LIST_ITEM] = {"\"listItem\"", "\"list_item\"", BOX},
    [TYPE_TASK_ITEM] = {"\"taskItem\"", "\"task_item\"", BOX},
    // These are recognised by their shape.
    [TYPE_TABLE] = {"\"table\"", "\"table\"", 0},
    [TYPE_ROW] = {"\"tableRow\"", "\"table_row\"", 0},
    [TYPE_CELL] = {"\"tableCell\"", "\"table_cell\"", 0},
    [TYPE_HEADER_CELL] = {"\"tableHeader\"", "\"table_header\"", 0},
};

static const struct {
    const char *tiptap;
    const char *tag;
} marks[] = {
    [MARK_LINK] = {"link", "a"},
    [MARK_BOLD] = {"bold", "strong"},
    [MARK_ITALIC] = {"italic", "em"},
    [MARK_STRIKE] = {"strike", "s"},
    [MARK_UNDERLINE] = {"underline", "u"},
    [MARK_HIGHLIGHT] = {"highlight", "mark"},
    [MARK_SUPERSCRIPT] = {"superscript", "sup"},
    [MARK_SUBSCRIPT] = {"subscript", "sub"},
    [MARK_INNER_BOLD] = {"innerBold", "strong"},
    [MARK_INNER_ITALIC] = {"innerItalic", "em"},
    [MARK_CODE] = {"code", "code"},
    [MARK_VERBATIM] = {"verbatim", "span"},
    [MARK_SOFT_BREAK] = {"softBreak", NULL},
    [MARK_UNESCAPED] = {"unescaped", NULL},
    [MARK_OTHER] = {NULL, "span"},
};

static bool is_called(struct span json, enum node_type type)
{
    return span_is(json, types[type].tiptap) || span_is(json, types[type].snake_case);
}

enum node_type vocabulary_type(const struct weft_rich_node *node)
{
    struct span name = vocabulary_attribute(node, "$type");
    if (node->shape == WEFT_SHAPE_TABLE)
        return TYPE_TABLE;
    if (node->shape == WEFT_SHAPE_ROW)
        return TYPE_ROW;
    if (node->shape == WEFT_SHAPE_CELL)
        return is_called(name, TYPE_HEADER_CELL) ? TYPE_HEADER_CELL : TYPE_CELL;
    if (node->kind == WEFT_NODE_LINE && name.size == 0)
        return TYPE_PARAGRAPH;
    for (enum node_type type = TYPE_PARAGRAPH; type <= TYPE_HEADER_CELL; type++) {
        bool has_no_text = type == TYPE_RULE || type == TYPE_IMAGE;
        if ((types[type].kinds & (1U << node->kind)) && is_called(name, type))
            return has_no_text && node->kind == WEFT_NODE_LINE && node->length > 0 ? TYPE_OTHER
                                                                                   : type;
    }
    return TYPE_OTHER;
}

const char *vocabulary_type_json(enum node_type type)
{
    return types[type].tiptap;
}

struct span vocabulary_mark_name(const struct weft_rich_value *mark)
{
    return span_split(&(struct span){mark->key, mark->key_size}, '/');
}

enum mark_type vocabulary_mark(const struct weft_rich_value *mark)
{
    struct span name = vocabulary_mark_name(mark);
    enum mark_type type = MARK_LINK;
    while (type < MARK_OTHER && !span_is(name, marks[type].tiptap))
        type++;
    return span_is(name, "strong") ? MARK_BOLD : span_is(name, "em") ? MARK_ITALIC : type;
}

const char *vocabulary_mark_key(enum mark_type type)
{
    return marks[type].tiptap;
}

const char *vocabulary_mark_tag(enum mark_type type)
{
    return marks[type].tag;
}

// -------------------------------------------------------------------------------------- attributes

static struct span json_of(const struct weft_rich_value *value)
{
    if (!value || value->type != WEFT_RICH_JSON)
        return (struct span){0};
    return json_scan_trim((struct span){value->json, value->json_size});
}

struct span vocabulary_attribute(const struct weft_rich_node *node, const char *key)
{
    return json_of(weft_rich_values_find(node->values, key));
}

bool vocabulary_flag(const struct weft_rich_node *node, const char *key)
{
    return span_is(vocabulary_attribute(node, key), "true");
}

struct span vocabulary_mark_attribute(const struct weft_rich_value *mark, const char *key)
{
    return json_scan_member(json_of(mark), key);
}

uint32_t vocabulary_number(const struct weft_rich_node *node, const char *key, uint32_t fallback,
                           uint32_t min, uint32_t max)
{
    struct span json = vocabulary_attribute(node, key);
    if (json.size == 0 || json.data[0] < '0' || json.data[0] > '9')
        return fallback;
    int64_t number = json_scan_scaled(json_scan_number(json), 0);
    return number < min ? min : number > max ? max : (uint32_t)number;
}

struct span vocabulary_string(struct weft_buffer *scratch, struct sink *sink, struct span json)
{
    scratch->size = 0;
    if (span_begins(json, span_of_text("\"")) && json_scan_unquote(scratch, json))
        sink->status = WEFT_NO_MEMORY;
    return span_of_buffer(scratch);
}

bool vocabulary_url_is_safe(struct span url)
{
    // Browsers skip spaces and control characters in a scheme, so anything before a colon counts.
    char scheme[sizeof("mailto")] = "";
    size_t size = 0;
    for (; size < url.size && url.data[size] != ':'; size++) {
        if (memchr("/?#", url.data[size], 3))
            return true;
        if (size < sizeof(scheme) - 1)
            scheme[size] = (char)(url.data[size] | 0x20); // lower case
    }
    return size == url.size ||
           (size < sizeof(scheme) && (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0 ||
                                      strcmp(scheme, "mailto") == 0));
}

bool vocabulary_url_may_run(struct span url)
{
    char scheme[16] = "";
    size_t size = 0;
    if (vocabulary_url_is_safe(url) || span_begins(url, span_of_text("data:image/")))
        return false;
    for (; size < sizeof(scheme) - 1 && url.data[size] != ':'; size++) {
        if (url.data[size] <= ' ')
            return true;
        scheme[size] = (char)(url.data[size] | 0x20); // lower case
    }
    return strstr(scheme, "script") || strcmp(scheme, "data") == 0;
}

static bool is_file(struct span url)
{
    return span_is(span_split(&url, '/'), "files") && record_hash_valid(url);
}

struct span vocabulary_url_without_name(struct span url)
{
    struct span rest = url;
    span_split(&rest, '/');
    return is_file(rest) ? rest : url;
}

void vocabulary_put_name(struct sink *sink, struct span url)
{
    if (sink->document.size == 0 || !is_file(url))
        return;
    for (size_t i = 0; i < sink->document.size; i++) {
        uint8_t c = sink->document.data[i];
        char text[4];
        bool is_plain =
            ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9') || c == '-';
        snprintf(text, sizeof(text), is_plain ? "%c" : "%%%02X", c);
        sink_print(sink, text);
    }
    sink_print(sink, "/");
}
