// SPDX-License-Identifier: MIT
// Writes a document as GitHub Flavored Markdown, with as few escapes as keep it unambiguous.
// Whatever Markdown cannot express is reduced to its text. Empty paragraphs are left out. Verbatim
// text is Markdown already, and is written as it is.
//
// cmark-gfm's own writer is not used: it separates lists with HTML comments, which would come back
// as source, and it writes emphasis beside spaces and punctuation that no parser reads as emphasis.
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "rich/formats/markdown_writer.h"
#include "rich/rich_work.h"

// ---------------------------------------------------------------------------------------- prefixes

void markdown_put_prefix(struct writer *writer, bool is_blank)
{
    static const uint8_t spaces[] = "           "; // as long as "999999999. "
    struct weft_buffer *out = writer->sink->out;
    size_t start = out->size;
    for (uint32_t i = 1; i <= writer->depth; i++) {
        struct level *level = &writer->levels[i];
        if (level->marker[0] != '\0' && is_blank)
            break;
        if (level->marker[0] != '\0')
            print(writer, level->marker);
        else if (level->type == TYPE_QUOTE)
            print(writer, "> ");
        else
            sink_put(writer->sink, (struct span){spaces, level->indent});
        level->marker[0] = '\0';
    }
    while (is_blank && out->size > start && out->data[out->size - 1] == ' ')
        out->size--;
    writer->text_start = out->size;
}

/// Returns the outermost box whose first line comes next, or NULL.
static const struct level *new_box(const struct writer *writer)
{
    for (uint32_t i = 1; i <= writer->depth; i++)
        if (writer->levels[i].marker[0] != '\0')
            return &writer->levels[i];
    return NULL;
}

static bool is_item(enum node_type type)
{
    return type == TYPE_LIST_ITEM || type == TYPE_TASK_ITEM;
}

/// Returns whether a block is still read as one if no empty line precedes it.
/// @param interrupts For a list: it can interrupt a paragraph.
static bool can_follow(enum node_type last, enum node_type next, bool interrupts)
{
    if (last == TYPE_OTHER)
        return false;
    if (last == TYPE_CODE_BLOCK || last == TYPE_HEADING || last == TYPE_RULE)
        return true;
    if (is_item(next))
        return last != TYPE_PARAGRAPH || interrupts;
    return next == TYPE_CODE_BLOCK || next == TYPE_HEADING || next == TYPE_RULE ||
           (next == TYPE_QUOTE && last != TYPE_QUOTE) ||
           (next == TYPE_TABLE && last == TYPE_PARAGRAPH);
}

/// Returns whether an empty line precedes the next block. In a list, that makes the list loose.
static bool needs_empty_line(const struct writer *writer, bool is_empty)
{
    const struct level *box = new_box(writer);
    const struct level *parent = &writer->levels[writer->depth];
    enum node_type next = writer->is_verbatim ? TYPE_OTHER : writer->line;
    bool interrupts = false;
    if (box && is_item(box->type) && !box->is_first_item)
        return box->is_loose;
    if (box) {
        next = box->type;
        parent = is_item(next) && box[-1].delimiter ? box - 2 : box - 1;
        // Only a bullet or the number 1 can interrupt a paragraph, and only if text follows.
        interrupts = !is_empty && (box->indent == 2 || (box->indent == 3 && box->marker[0] == '1'));
    } else if (parent->type == TYPE_ROW && writer->depth >= 2) {
        next = TYPE_TABLE;
        parent -= 2;
    }
    return !writer->is_tight && (!is_item(parent->type) || parent->is_loose ||
                                 !can_follow(parent->last_child, next, interrupts));
}

static void begin_block(struct writer *writer, bool is_empty)
{
    bool is_separate = writer->has_blocks && needs_empty_line(writer, is_empty);
    bool after_marker = false;
    for (uint32_t i = 1; i <= writer->depth; i++) {
        struct level *level = &writer->levels[i];
        after_marker |= level->is_bare;
        level->is_bare = is_empty && i == writer->depth && level->type == TYPE_LIST_ITEM;
    }
    if (is_separate && !after_marker) {
        markdown_put_prefix(writer, true);
        print(writer, "\n");
    }
    markdown_put_prefix(writer, false);
    writer->has_blocks = true;
    writer->is_tight = false;
}

/// Gives the checkbox of a new task a line of its own. Only a paragraph can follow it on its line.
static void end_checkbox(struct writer *writer)
{
    uint32_t depth = writer->depth;
    while (depth > 0 && writer->levels[depth].type == TYPE_OTHER)
        depth--;
    if (writer->levels[depth].type == TYPE_TASK_ITEM && writer->levels[depth].marker[0] != '\0') {
        begin_block(writer, true);
        print(writer, "\n");
    }
}

void markdown_begin_line(struct writer *writer)
{
    if (writer->line_begun)
        return;
    writer->line_begun = true;
    if (!writer->cell_depth) {
        begin_block(writer, false);
        return;
    }
    print(writer, writer->cell_has_text ? "<br>" : "");
    writer->cell_has_text = true;
    writer->text_start = writer->sink->out->size;
}

// ------------------------------------------------------------------------------------------- lines

static bool is_fenced(const struct writer *writer)
{
    return writer->line == TYPE_CODE_BLOCK && !writer->cell_depth;
}

/// Writes the lines of a text, each but the first with its prefix.
static void put_lines(struct writer *writer, struct span text)
{
    for (size_t start = 0, i = 0; i <= text.size; i++) {
        if (i < text.size && text.data[i] != '\n' && text.data[i] != '\r')
            continue;
        if (start > 0) {
            print(writer, "\n");
            markdown_put_prefix(writer, i == start);
        }
        sink_put(writer->sink, (struct span){text.data + start, i - start});
        start = i + 1;
    }
}

static void put_verbatim_block(struct writer *writer, const struct weft_rich_node *node)
{
    struct span text = span_of_buffer(&writer->bytes);
    const struct level *parent = &writer->levels[writer->depth];
    while (text.size > 0 && text.data[0] == ' ' && parent->last_list) // it would join the list
        text.data++, text.size--;
    if (text.size == 0)
        return;
    writer->is_tight |= parent->last_child != TYPE_OTHER && vocabulary_flag(node, "tightBefore");
    markdown_begin_line(writer);
    put_lines(writer, text);
    writer->is_tight = vocabulary_flag(node, "tightAfter");
}

static void put_code_block(struct writer *writer, const struct weft_rich_node *node)
{
    struct span code = span_of_buffer(&writer->bytes);
    struct span language = vocabulary_attribute(node, "language");
    struct span meta = vocabulary_attribute(node, "meta");
    bool has_backticks = markdown_count_run(decode(writer, language), '`') > 0 ||
                         markdown_count_run(decode(writer, meta), '`') > 0;
    const char *sign = has_backticks ? "~" : "`";
    size_t fence =
        markdown_count_run(code, sign[0]) < 3 ? 3 : markdown_count_run(code, sign[0]) + 1;
    markdown_begin_line(writer);
    repeat(writer, sign, fence);
    markdown_put_quoted(writer, decode(writer, language), "\\");
    print(writer, decode(writer, meta).size > 0 ? " " : "");
    markdown_put_quoted(writer, decode(writer, meta), "\\");
    print(writer, "\n");
    if (code.size > 0) {
        markdown_put_prefix(writer, code.data[0] == '\n');
        put_lines(writer, code);
        print(writer, "\n");
    }
    markdown_put_prefix(writer, false);
    repeat(writer, sign, fence);
}

static void enter_line(struct writer *writer, const struct weft_rich_node *node)
{
    writer->line = vocabulary_type(node);
    writer->is_verbatim = writer->line == TYPE_CODE_BLOCK && vocabulary_flag(node, "verbatim");
    if (writer->line == TYPE_CODE_BLOCK || writer->line == TYPE_HEADING ||
        writer->line == TYPE_RULE)
        end_checkbox(writer);
    writer->line_begun = writer->needs_boundary = writer->has_soft_break = false;
    writer->spaces = writer->breaks = 0;
    writer->pieces.size = writer->bytes.size = 0;
    if (writer->line == TYPE_IMAGE) {
        markdown_collect(writer, node);
    } else if (writer->line == TYPE_RULE && !writer->cell_depth) {
        // Dashes could be front matter, underline a heading, or be a rule together with a bullet.
        bool has_dashes = writer->has_blocks && !new_box(writer) && needs_empty_line(writer, false);
        markdown_begin_line(writer);
        print(writer, has_dashes ? "---" : "___");
    } else if (writer->line == TYPE_HEADING && !writer->cell_depth) {
        markdown_begin_line(writer);
        repeat(writer, "#", vocabulary_number(node, "level", 1, 1, 6));
        print(writer, node->length > 0 ? " " : "");
        writer->text_start = writer->sink->out->size;
    }
}

static void leave_line(struct writer *writer, const struct weft_rich_node *node)
{
    if (is_fenced(writer))
        (writer->is_verbatim ? put_verbatim_block : put_code_block)(writer, node);
    markdown_put_inline(writer);
    if (writer->cell_depth)
        return;
    if (!writer->line_begun && !new_box(writer))
        return;
    if (!writer->line_begun)
        begin_block(writer, true);
    print(writer, "\n");
    bool is_known = writer->line_begun && !writer->is_verbatim;
    writer->levels[writer->depth].last_child = is_known ? writer->line : TYPE_OTHER;
    for (uint32_t i = 0; i <= writer->depth; i++)
        writer->levels[i].last_list = 0;
}

// ------------------------------------------------------------------------------------------ tables

/// Writes empty cells for the columns that cells of earlier rows cover.
static void skip_covered(struct writer *writer)
{
    for (; writer->column < COLUMNS_MAX && writer->covered_rows[writer->column] > 0;
         writer->column++) {
        writer->covered_rows[writer->column]--;
        print(writer, " |");
    }
}

static void leave_cell(struct writer *writer, const struct weft_rich_node *node)
{
    uint32_t columns = vocabulary_number(node, "colspan", 1, 1, COLUMNS_MAX);
    uint32_t rows = vocabulary_number(node, "rowspan", 1, 1, UINT32_MAX);
    struct span align = decode(writer, vocabulary_attribute(node, "align"));
    for (uint32_t i = 0; i < columns; i++, writer->column++) {
        print(writer, " |");
        if (writer->column >= COLUMNS_MAX)
            continue;
        writer->covered_rows[writer->column] = rows - 1;
        writer->alignments[writer->column] = align.size > 0 ? (char)align.data[0] : 0;
    }
    writer->cell_depth = 0;
}

static void leave_row(struct writer *writer)
{
    skip_covered(writer);
    print(writer, "\n");
    if (!writer->is_first_row)
        return;
    writer->is_first_row = false;
    markdown_put_prefix(writer, false);
    print(writer, "|");
    for (uint32_t i = 0; i < writer->column; i++) {
        char align = i < COLUMNS_MAX ? writer->alignments[i] : 0;
        print(writer, align == 'l'   ? " :-- |"
                      : align == 'c' ? " :-: |"
                      : align == 'r' ? " --: |"
                                     : " --- |");
    }
    print(writer, "\n");
}

// ------------------------------------------------------------------------------------------- boxes

static void begin_item(struct level *item, struct level *list, const struct weft_rich_node *node)
{
    bool is_checked = vocabulary_flag(node, "checked");
    char number[12] = "";
    if (list->is_numbered)
        snprintf(number, sizeof(number), "%u",
                 list->number < NUMBER_MAX ? list->number++ : NUMBER_MAX);
    snprintf(item->marker, sizeof(item->marker), "%s%c %s", number,
             list->delimiter ? list->delimiter : '-',
             item->type == TYPE_LIST_ITEM ? ""
             : is_checked                 ? "[x] "
                                          : "[ ] ");
    item->indent = (uint8_t)(strlen(number) + 2);
    item->is_first_item = list->is_first_item || !list->delimiter;
    item->is_loose = list->is_loose;
    list->is_first_item = false;
}

static void begin_list(struct level *list, char last_list, const struct weft_rich_node *node)
{
    list->is_numbered =
        list->type == TYPE_ORDERED_LIST ||
        (list->type == TYPE_TASK_LIST && vocabulary_attribute(node, "start").size > 0);
    list->is_loose = vocabulary_flag(node, "loose");
    list->number = vocabulary_number(node, "start", 1, 0, NUMBER_MAX);
    // Only another delimiter separates two lists.
    const char *delimiters = list->is_numbered ? ".)" : "-*";
    list->delimiter = delimiters[last_list == delimiters[0]];
    if (last_list && strchr(delimiters, last_list) && vocabulary_flag(node, "continues")) {
        list->delimiter = last_list;
        list->is_first_item = false;
    }
}

static void enter_box(struct writer *writer, const struct weft_rich_node *node)
{
    if (vocabulary_type(node) != TYPE_OTHER)
        end_checkbox(writer);
    struct level *parent = &writer->levels[writer->depth];
    struct level *level = &writer->levels[++writer->depth];
    *level = (struct level){.type = vocabulary_type(node), .is_first_item = true};
    switch (level->type) {
    case TYPE_QUOTE:
        strcpy(level->marker, "> ");
        break;
    case TYPE_ORDERED_LIST:
    case TYPE_BULLET_LIST:
    case TYPE_TASK_LIST:
        begin_list(level, parent->last_list, node);
        break;
    case TYPE_LIST_ITEM:
    case TYPE_TASK_ITEM:
        begin_item(level, parent, node);
        break;
    case TYPE_TABLE:
        writer->is_first_row = true;
        memset(writer->covered_rows, 0, sizeof(writer->covered_rows));
        break;
    case TYPE_ROW:
        if (writer->is_first_row)
            begin_block(writer, false);
        else
            markdown_put_prefix(writer, false);
        print(writer, "|");
        writer->column = 0;
        break;
    case TYPE_CELL:
    case TYPE_HEADER_CELL:
        skip_covered(writer);
        print(writer, " ");
        writer->cell_depth = node->depth;
        writer->cell_has_text = false;
        break;
    default:
        break;
    }
}

static void leave_box(struct writer *writer, const struct weft_rich_node *node)
{
    const struct level *level = &writer->levels[writer->depth];
    if (level->type == TYPE_ROW)
        leave_row(writer);
    else if (node->depth == writer->cell_depth)
        leave_cell(writer, node);
    struct level *parent = &writer->levels[--writer->depth];
    parent->last_list = level->delimiter;
    parent->last_child = level->type;
}

static enum weft_status enter(void *context, const struct weft_rich_node *node)
{
    struct writer *writer = context;
    if (node->kind == WEFT_NODE_BOX && !writer->cell_depth)
        enter_box(writer, node);
    else if (node->kind == WEFT_NODE_LINE)
        enter_line(writer, node);
    else if (node->kind == WEFT_NODE_TEXT && is_fenced(writer))
        return weft_buffer_append(&writer->bytes, node->text, node->text_size);
    else if (node->kind == WEFT_NODE_TEXT || (node->kind == WEFT_NODE_EMBED && !is_fenced(writer)))
        markdown_collect(writer, node);
    return writer->sink->status;
}

static enum weft_status leave(void *context, const struct weft_rich_node *node)
{
    struct writer *writer = context;
    if (node->kind == WEFT_NODE_LINE)
        leave_line(writer, node);
    else if (node->kind == WEFT_NODE_BOX &&
             (!writer->cell_depth || node->depth == writer->cell_depth))
        leave_box(writer, node);
    return writer->sink->status;
}

enum weft_status markdown_write(struct sink *sink, const struct weft_doc *doc, uint64_t work_max)
{
    struct writer writer = {.sink = sink};
    weft_buffer_init(&writer.scratch, &sink->out->allocator);
    weft_buffer_init(&writer.pieces, &sink->out->allocator);
    weft_buffer_init(&writer.bytes, &sink->out->allocator);
    enum weft_status status =
        rich_work_visit(&work_max, doc, &(struct weft_rich_visitor){enter, leave, &writer});
    weft_buffer_finish(&writer.scratch);
    weft_buffer_finish(&writer.pieces);
    weft_buffer_finish(&writer.bytes);
    return status;
}
