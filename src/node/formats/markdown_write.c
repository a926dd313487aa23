// SPDX-License-Identifier: MIT
// Writes a document as GitHub Flavored Markdown, with as few escapes as keep it unambiguous.
// Whatever Markdown cannot express is reduced to its text. Empty paragraphs are left out.
//
// cmark-gfm's own writer is not used: it separates lists with HTML comments, which would come back
// as text, and it writes emphasis beside spaces and punctuation that no parser reads as emphasis.
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "node/formats/impl.h"

#define COLUMNS_MAX 1024U     // further columns of a table ignore spans and alignment
#define NUMBER_MAX 999999999U // of an item; a longer number would be text

/// The root or a box around the current line.
struct level {
    enum node_type type;
    char marker[20];    // what begins its first line, such as "1. "; empty once that is written
    uint8_t indent;     // of an item's other lines
    char delimiter;     // of a list: the character in its markers
    char last_list;     // the delimiter of its previous child if that was a list, or 0
    uint32_t number;    // of an ordered list's next item
    bool is_bare;       // an item with only its marker so far; an empty line would end it
    bool is_first_item; // or a list that has had no item yet
};

struct writer {
    struct sink *sink;
    struct weft_buffer scratch;
    struct level levels[WEFT_RICH_DEPTH_MAX + 1];
    uint32_t depth;  // of the innermost level
    bool has_blocks; // something was written, so the next block needs a separator
    bool after_text; // the last block was a paragraph, which a list can follow directly

    // The current line.
    enum node_type line;
    bool line_begun;     // its prefix was written
    size_t text_start;   // where the text of the current line of Markdown begins
    uint32_t spaces;     // not written yet, because a closing mark must come before them
    uint32_t breaks;     // the same for hard breaks, which cannot end a block
    bool needs_boundary; // a mark ended after punctuation, so no letter may follow
    size_t emphasis_end; // where the last closing * or ~ ends
    enum mark_type open[MARK_OTHER];
    uint32_t open_count;
    struct weft_rich_value link; // while MARK_LINK is open
    struct weft_buffer code;     // the text of a code block or a code span, until it is complete

    // The current table. Everything in a cell is written on one line.
    uint32_t cell_depth; // 0: outside of cells
    bool cell_has_text;
    bool is_first_row;
    uint32_t column;
    uint32_t covered_rows[COLUMNS_MAX]; // by cells that span rows
    char alignments[COLUMNS_MAX];
};

static void print(struct writer *writer, const char *text)
{
    sink_print(writer->sink, text);
}

static void repeat(struct writer *writer, const char *text, size_t count)
{
    for (size_t i = 0; i < count && writer->sink->status == WEFT_OK; i++)
        print(writer, text);
}

static struct span decode(struct writer *writer, struct span json)
{
    return vocabulary_string(&writer->scratch, writer->sink, json);
}

// ---------------------------------------------------------------------------------------- prefixes

/// Begins a line of Markdown with the markers and indentation of the boxes around it.
/// @param is_blank The line stays empty, so boxes that have not begun yet are left out.
static void put_prefix(struct writer *writer, bool is_blank)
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

/// Begins a block. An empty line precedes it, except between the items of a list.
static void begin_block(struct writer *writer, bool is_empty)
{
    const struct level *box = new_box(writer);
    bool is_item = box && box->type != TYPE_QUOTE;
    // Only a bullet or the number 1 can interrupt a paragraph, and only if text follows.
    bool is_sublist = is_item && box > &writer->levels[2] && box[-2].indent > 0 &&
                      writer->after_text && !is_empty &&
                      (box->indent == 2 || (box->indent == 3 && box->marker[0] == '1'));
    bool after_marker = false;
    for (uint32_t i = 1; i <= writer->depth; i++) {
        struct level *level = &writer->levels[i];
        after_marker |= level->is_bare;
        level->is_bare = is_empty && i == writer->depth && level->type == TYPE_LIST_ITEM;
    }
    if (writer->has_blocks && !after_marker && !(is_item && (!box->is_first_item || is_sublist))) {
        put_prefix(writer, true);
        print(writer, "\n");
    }
    put_prefix(writer, false);
    writer->has_blocks = true;
    writer->after_text = false;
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

static void begin_line(struct writer *writer)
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

// -------------------------------------------------------------------------------------- characters

static uint32_t scalar_at(const uint8_t *text)
{
    uint32_t size = utf8_lead_size(text[0]);
    uint32_t scalar = size == 1 ? text[0] : text[0] & (0xffU >> (size + 1));
    for (uint32_t i = 1; i < size; i++)
        scalar = scalar << 6 | (text[i] & 0x3fU);
    return scalar;
}

static bool is_space(uint32_t c)
{
    return c <= ' ' || c == 0xa0 || (c >= 0x2000 && c <= 0x200a) || c == 0x202f || c == 0x3000;
}

/// Returns whether a character is in a word. Beyond ASCII, this knows the common punctuation.
static bool is_letter(uint32_t c)
{
    if (c < 0x80)
        return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
    return c > 0xbf && !(c >= 0x2000 && c <= 0x205f) && !(c >= 0x3000 && c <= 0x303f) &&
           !(c >= 0xff01 && c <= 0xff0f) && !(c >= 0xff1a && c <= 0xff20);
}

/// Returns the last character on this line of Markdown; a space if there is none.
static uint32_t last_scalar(const struct writer *writer, size_t *start_out)
{
    const struct weft_buffer *out = writer->sink->out;
    size_t at = out->size;
    if (at <= writer->text_start || writer->sink->status)
        return ' ';
    while ((out->data[--at] & 0xc0) == 0x80) {
    }
    if (start_out)
        *start_out = at;
    return scalar_at(out->data + at);
}

/// Writes a character as a reference. To a parser, that is neither a space nor a letter.
static void put_reference(struct writer *writer, uint32_t scalar)
{
    char text[16];
    snprintf(text, sizeof(text), "&#%u;", scalar);
    print(writer, text);
}

/// Returns whether this line of Markdown has only digits so far, as the marker of a list would.
static bool follows_number(const struct writer *writer)
{
    const struct weft_buffer *out = writer->sink->out;
    size_t at = writer->text_start;
    while (at < out->size && at < writer->text_start + 10 && out->data[at] >= '0' &&
           out->data[at] <= '9')
        at++;
    return at == out->size && at > writer->text_start;
}

/// @param next The following byte of the same text, or 0.
static bool needs_escape(const struct writer *writer, uint32_t c, uint8_t next)
{
    switch (c) {
    case '\\':
    case '*':
    case '[':
    case ']':
    case '`':
    case '~':
        return true;
    case '_':
        return !is_letter(last_scalar(writer, NULL)) || next >= 0x80 || !is_letter(next);
    case '<':
    case '&':
        return next != ' ';
    case '.':
    case ')':
        return follows_number(writer) && is_space(next);
    default:
        break;
    }
    if ((c == '|' && writer->cell_depth) || (c == '#' && writer->line == TYPE_HEADING))
        return true;
    return c < 0x80 && writer->sink->out->size == writer->text_start && !writer->cell_depth &&
           memchr("#>-+=|:", (int)c, 7);
}

static void put_text(struct writer *writer, struct span text)
{
    for (size_t at = 0, size; at < text.size && writer->sink->status == WEFT_OK; at += size) {
        uint32_t c = scalar_at(text.data + at);
        size = utf8_lead_size(text.data[at]);
        bool at_edge = at == 0 || at + size == text.size;
        if ((c < ' ' && c != '\t') || (is_space(c) && at_edge) ||
            (writer->needs_boundary && is_letter(c))) {
            put_reference(writer, c);
        } else {
            uint8_t next = at + size < text.size ? text.data[at + size] : 0;
            print(writer, needs_escape(writer, c, next) ? "\\" : "");
            sink_put(writer->sink, (struct span){text.data + at, size});
        }
        writer->needs_boundary = false;
    }
}

/// Returns the length of the longest run of backticks.
static size_t count_backticks(struct span text)
{
    size_t longest = 0;
    for (size_t i = 0, run = 0; i < text.size; i++) {
        run = text.data[i] == '`' ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    return longest;
}

/// Writes the code that has been collected. Two spans in a row would be read as one with backticks.
static void put_code_span(struct writer *writer)
{
    struct span text = span_of_buffer(&writer->code);
    if (text.size == 0)
        return;
    writer->code.size = 0;
    size_t fence = count_backticks(text) + 1;
    uint8_t first = text.data[0];
    uint8_t last = text.data[text.size - 1];
    bool is_padded = first == '`' || last == '`' || (first == ' ' && last == ' ' && text.size > 2);
    repeat(writer, "`", fence);
    print(writer, is_padded ? " " : "");
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '|' && writer->cell_depth)
            print(writer, "\\");
        bool is_line_end = text.data[i] == '\n' || text.data[i] == '\r';
        sink_put(writer->sink, is_line_end ? span_of_text(" ") : (struct span){text.data + i, 1});
    }
    print(writer, is_padded ? " " : "");
    repeat(writer, "`", fence);
}

// ------------------------------------------------------------------------------------------- links

/// Writes a part of a link's target. Parsers decode references there even after a backslash.
static void put_quoted(struct writer *writer, struct span text, const char *special)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        size_t end = i + 1;
        while (c == '&' && end < text.size && (text.data[end] == '#' || is_letter(text.data[end])))
            end++;
        if (c < ' ' || (c == '&' && end < text.size && text.data[end] == ';')) {
            put_reference(writer, c);
            continue;
        }
        print(writer, strchr(special, c) || (c == '|' && writer->cell_depth) ? "\\" : "");
        sink_put(writer->sink, (struct span){text.data + i, 1});
    }
}

/// Ends a link or an image. An address that could run a script is left out.
static void put_target(struct writer *writer, struct span url_json, struct span title_json)
{
    struct span url = decode(writer, url_json);
    if (!vocabulary_url_is_safe(url))
        url.size = 0;
    bool in_brackets = url.size == 0 || memchr(url.data, ' ', url.size);
    print(writer, in_brackets ? "](<" : "](");
    vocabulary_put_name(writer->sink, url);
    put_quoted(writer, url, "\\<>()");
    print(writer, in_brackets ? ">" : "");
    struct span title = decode(writer, title_json);
    if (title.size > 0) {
        print(writer, " \"");
        put_quoted(writer, title, "\\\"");
        print(writer, "\"");
    }
    print(writer, ")");
}

static void put_image(struct writer *writer, const struct weft_rich_node *node)
{
    print(writer, "![");
    put_text(writer, decode(writer, vocabulary_attribute(node, "alt")));
    put_target(writer, vocabulary_attribute(node, "src"), vocabulary_attribute(node, "title"));
}

// ------------------------------------------------------------------------------------------- marks

static const char *const delimiters[] = {
    [MARK_LINK] = "[", [MARK_BOLD] = "**", [MARK_ITALIC] = "*", [MARK_STRIKE] = "~~"};

/// The marks of a text, by type; NULL for those that it does not have.
struct marks {
    const struct weft_rich_value *by_type[MARK_OTHER + 1];
};

static struct span json_of(const struct weft_rich_value *mark)
{
    return (struct span){mark->json, mark->json_size};
}

/// Returns how many of the open marks continue, from the outermost one on.
static uint32_t count_continuing(const struct writer *writer, const struct marks *next)
{
    uint32_t count = 0;
    for (; count < writer->open_count; count++) {
        const struct weft_rich_value *mark = next->by_type[writer->open[count]];
        if (!mark || (writer->open[count] == MARK_LINK &&
                      !span_equal(json_of(mark), json_of(&writer->link))))
            break;
    }
    return count;
}

/// Returns whether a text has exactly the marks that are open.
static bool has_open_marks(const struct writer *writer, const struct marks *marks)
{
    uint32_t count = 0;
    for (enum mark_type type = MARK_LINK; type <= MARK_STRIKE; type++)
        count += marks->by_type[type] != NULL;
    return count == writer->open_count && count == count_continuing(writer, marks);
}

/// Ends the marks that do not continue, and those inside them.
static void close_marks(struct writer *writer, const struct marks *next)
{
    uint32_t count = count_continuing(writer, next);
    bool after_letter = is_letter(last_scalar(writer, NULL));
    while (writer->open_count > count) {
        enum mark_type type = writer->open[--writer->open_count];
        writer->needs_boundary = type != MARK_LINK && !after_letter;
        if (type != MARK_LINK) {
            print(writer, delimiters[type]);
            writer->emphasis_end = writer->sink->out->size;
            after_letter &= type != MARK_STRIKE || writer->open_count == count;
            continue;
        }
        put_target(writer, vocabulary_mark_attribute(&writer->link, "\"href\""),
                   vocabulary_mark_attribute(&writer->link, "\"title\""));
        after_letter = false;
    }
}

/// Begins the marks that are not open yet.
/// @param before_letter The text that follows begins with a letter.
static void open_marks(struct writer *writer, const struct marks *marks, bool before_letter)
{
    uint32_t first = writer->open_count;
    for (enum mark_type type = MARK_LINK; type <= MARK_STRIKE; type++) {
        bool is_open = false;
        for (uint32_t i = 0; i < first; i++)
            is_open |= writer->open[i] == type;
        if (marks->by_type[type] && !is_open)
            writer->open[writer->open_count++] = type;
    }
    if (first == writer->open_count)
        return;
    size_t start = 0;
    uint32_t last = last_scalar(writer, &start);
    bool is_link = writer->open[first] == MARK_LINK;
    before_letter &=
        writer->open[writer->open_count - 1] != MARK_STRIKE || writer->open_count == first + 1;
    // "![" would begin an image. Emphasis cannot begin between a letter and punctuation.
    if (is_link ? last == '!' : is_letter(last) && !before_letter) {
        writer->sink->out->size = start;
        put_reference(writer, last);
    }
    // Delimiters that close and open in a row would be read as one run.
    if (!is_link && writer->sink->out->size == writer->emphasis_end && last != ' ')
        print(writer, MARKDOWN_SEPARATOR);
    if (is_link)
        writer->link = *marks->by_type[MARK_LINK];
    for (uint32_t i = first; i < writer->open_count; i++)
        print(writer, delimiters[writer->open[i]]);
    writer->needs_boundary = false;
}

// ------------------------------------------------------------------------------------------ inline

/// Writes the spaces and hard breaks that had to wait.
static void put_whitespace(struct writer *writer)
{
    if (writer->spaces + writer->breaks > 0)
        writer->needs_boundary = false;
    for (; writer->breaks > 0 && writer->sink->status == WEFT_OK; writer->breaks--) {
        if (writer->cell_depth || writer->line == TYPE_HEADING) {
            print(writer, "<br>");
            continue;
        }
        print(writer, "\\\n");
        put_prefix(writer, false);
    }
    if (writer->spaces > 0 && writer->sink->out->size == writer->text_start) {
        put_reference(writer, ' '); // a parser would skip it
        writer->spaces--;
    }
    repeat(writer, " ", writer->spaces);
    writer->spaces = 0;
}

/// Removes the spaces around a text. Those before it are added to the ones that wait.
/// @return The number of spaces after it.
static uint32_t trim(struct writer *writer, struct span *text)
{
    uint32_t after = 0;
    for (; text->size > 0 && text->data[0] == ' '; text->data++, text->size--)
        writer->spaces++;
    for (; text->size > 0 && text->data[text->size - 1] == ' '; text->size--)
        after++;
    return after;
}

static void put_inline(struct writer *writer, const struct weft_rich_node *node)
{
    enum node_type type = node->kind == WEFT_NODE_EMBED ? vocabulary_type(node) : TYPE_PARAGRAPH;
    struct marks marks = {0};
    if (type == TYPE_OTHER && decode(writer, vocabulary_attribute(node, "label")).size == 0)
        return;
    if (type == TYPE_HARD_BREAK) {
        writer->breaks++;
        writer->spaces = 0;
        return;
    }
    for (size_t i = 0; i < node->marks.count; i++)
        marks.by_type[vocabulary_mark(&node->marks.all[i])] = &node->marks.all[i];
    bool is_code =
        type != TYPE_IMAGE && (marks.by_type[MARK_CODE] || writer->line == TYPE_CODE_BLOCK);
    if (!is_code || writer->breaks > 0 || !has_open_marks(writer, &marks))
        put_code_span(writer);
    close_marks(writer, &marks);
    struct span text = {node->text, node->text_size};
    if (type == TYPE_OTHER)
        text = decode(writer, vocabulary_attribute(node, "label"));
    uint32_t spaces_after = is_code ? 0 : trim(writer, &text);
    if (text.size == 0 && type != TYPE_IMAGE)
        return;
    begin_line(writer);
    put_whitespace(writer);
    open_marks(writer, &marks, text.size > 0 && !is_code && is_letter(scalar_at(text.data)));
    if (type == TYPE_IMAGE || is_code)
        writer->needs_boundary = false;
    if (type == TYPE_IMAGE)
        put_image(writer, node);
    else if (!is_code)
        put_text(writer, text);
    else if (weft_buffer_append(&writer->code, text.data, text.size))
        writer->sink->status = WEFT_NO_MEMORY;
    writer->spaces = spaces_after;
}

// ------------------------------------------------------------------------------------------- lines

static bool is_fenced(const struct writer *writer)
{
    return writer->line == TYPE_CODE_BLOCK && !writer->cell_depth;
}

static void put_code_block(struct writer *writer, const struct weft_rich_node *node)
{
    struct span code = span_of_buffer(&writer->code);
    size_t fence = count_backticks(code) < 3 ? 3 : count_backticks(code) + 1;
    struct span language = decode(writer, vocabulary_attribute(node, "language"));
    begin_line(writer);
    repeat(writer, "`", fence);
    if (count_backticks(language) == 0)
        put_quoted(writer, language, "\\");
    print(writer, "\n");
    for (size_t start = 0, i = 0; code.size > 0 && i <= code.size; i++) {
        if (i < code.size && code.data[i] != '\n' && code.data[i] != '\r')
            continue;
        put_prefix(writer, i == start);
        sink_put(writer->sink, (struct span){code.data + start, i - start});
        print(writer, "\n");
        start = i + 1;
    }
    put_prefix(writer, false);
    repeat(writer, "`", fence);
}

static void enter_line(struct writer *writer, const struct weft_rich_node *node)
{
    writer->line = vocabulary_type(node);
    if (writer->line == TYPE_CODE_BLOCK || writer->line == TYPE_HEADING ||
        writer->line == TYPE_RULE)
        end_checkbox(writer);
    writer->line_begun = writer->needs_boundary = false;
    writer->spaces = writer->breaks = 0;
    writer->code.size = 0;
    if (writer->line == TYPE_IMAGE) {
        begin_line(writer);
        put_image(writer, node);
    } else if (writer->line == TYPE_RULE && !writer->cell_depth) {
        bool after_marker = new_box(writer) != NULL; // "- ---" would be a rule as a whole
        begin_line(writer);
        print(writer, after_marker ? "___" : "---");
    } else if (writer->line == TYPE_HEADING && !writer->cell_depth) {
        begin_line(writer);
        repeat(writer, "#", vocabulary_number(node, "level", 1, 1, 6));
        print(writer, node->length > 0 ? " " : "");
        writer->text_start = writer->sink->out->size;
    }
}

static void leave_line(struct writer *writer, const struct weft_rich_node *node)
{
    if (is_fenced(writer))
        put_code_block(writer, node);
    else
        put_code_span(writer);
    close_marks(writer, &(struct marks){0});
    if (writer->cell_depth)
        return;
    if (!writer->line_begun && !new_box(writer))
        return;
    if (!writer->line_begun)
        begin_block(writer, true);
    print(writer, "\n");
    writer->after_text = writer->line_begun && writer->line == TYPE_PARAGRAPH;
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
    put_prefix(writer, false);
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
    bool is_checked = span_is(vocabulary_attribute(node, "checked"), "true");
    char number[12] = "";
    if (list->type == TYPE_ORDERED_LIST)
        snprintf(number, sizeof(number), "%u",
                 list->number < NUMBER_MAX ? list->number++ : NUMBER_MAX);
    snprintf(item->marker, sizeof(item->marker), "%s%c %s", number,
             list->delimiter ? list->delimiter : '-',
             item->type == TYPE_LIST_ITEM ? ""
             : is_checked                 ? "[x] "
                                          : "[ ] ");
    item->indent = (uint8_t)(strlen(number) + 2);
    item->is_first_item = list->is_first_item || !list->delimiter;
    list->is_first_item = false;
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
    case TYPE_ORDERED_LIST: // only another delimiter separates two lists
        level->delimiter = parent->last_list == '.' ? ')' : '.';
        level->number = vocabulary_number(node, "start", 1, 0, NUMBER_MAX);
        break;
    case TYPE_BULLET_LIST:
    case TYPE_TASK_LIST:
        level->delimiter = parent->last_list == '-' ? '*' : '-';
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
            put_prefix(writer, false);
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
    writer->levels[--writer->depth].last_list = level->delimiter;
}

static enum weft_status enter(void *context, const struct weft_rich_node *node)
{
    struct writer *writer = context;
    if (node->kind == WEFT_NODE_BOX && !writer->cell_depth)
        enter_box(writer, node);
    else if (node->kind == WEFT_NODE_LINE)
        enter_line(writer, node);
    else if (node->kind == WEFT_NODE_TEXT && is_fenced(writer))
        return weft_buffer_append(&writer->code, node->text, node->text_size);
    else if (node->kind == WEFT_NODE_TEXT || (node->kind == WEFT_NODE_EMBED && !is_fenced(writer)))
        put_inline(writer, node);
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

enum weft_status markdown_write(struct sink *sink, const struct weft_doc *doc)
{
    struct writer writer = {.sink = sink};
    weft_buffer_init(&writer.scratch, &sink->out->allocator);
    weft_buffer_init(&writer.code, &sink->out->allocator);
    enum weft_status status = weft_rich_visit(doc, WEFT_UTF8, 0, UINT64_MAX,
                                              &(struct weft_rich_visitor){enter, leave, &writer});
    weft_buffer_finish(&writer.scratch);
    weft_buffer_finish(&writer.code);
    return status;
}
