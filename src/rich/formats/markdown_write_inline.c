// SPDX-License-Identifier: MIT
// Writes the content of a line as Markdown: text with its escapes, marks, links and images.
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "rich/formats/markdown_verbatim.h"
#include "rich/formats/markdown_writer.h"

/// Some bytes of the writer's `bytes`.
struct range {
    size_t start;
    size_t size;
};

/// A part of a line: an image, a hard break, or text with equal marks. Lines are collected before
/// they are written, because the order of marks depends on where each one ends.
struct piece {
    enum node_type type;
    uint32_t marks;           // a bit for each type
    uint8_t outer[MARK_CODE]; // the marks' attribute
    struct span link;         // the mark's JSON, borrowed from the document
    struct range src, title;  // of an image, as JSON
    struct range text; // with "\n" for soft breaks; an image's description; a hard break's source
};

static bool has_mark(const struct piece *piece, enum mark_type type)
{
    return piece->marks & 1U << type;
}

// -------------------------------------------------------------------------------------- characters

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
    return utf8_decode(out->data + at);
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

/// Returns whether a text that begins with & may be read as a reference.
static bool may_be_reference(struct span text)
{
    size_t end = 1;
    while (end < text.size && (text.data[end] == '#' || is_letter(text.data[end])))
        end++;
    return end < text.size && text.data[end] == ';';
}

/// Returns the first byte of a text that is not in a set; 0 if the text or its line ends before.
static uint8_t byte_after(struct span text, const char *set)
{
    size_t at = 0;
    while (at < text.size && text.data[at] != 0 && strchr(set, text.data[at]))
        at++;
    return at < text.size && text.data[at] >= ' ' ? text.data[at] : 0;
}

/// Returns whether a text that begins with < may be read as HTML, or as a link.
static bool may_be_tag(struct span text)
{
    uint8_t next = text.size > 1 ? text.data[1] : 0;
    size_t end = 1; // of what could be the first half of an email address
    while (end < text.size && !strchr(" <@", text.data[end]))
        end++;
    return ((next | 0x20) >= 'a' && (next | 0x20) <= 'z') || strchr("/!?", next) ||
           end == text.size || text.data[end] == '@';
}

/// Returns whether a line that begins with this text may be read as another kind of block.
/// @param next The second byte; 0 if that is not known.
static bool may_open_block(struct span text, uint8_t next)
{
    switch (text.data[0]) {
    case '>':
    case '|':
        return true;
    case '#':
        return byte_after(text, "#") <= ' ';
    case '=':
        return !byte_after(text, "= ") || verbatim_opens_block(text);
    case '+':
        return next <= ' ' || !byte_after(text, "+ ");
    case '-':
        return next <= ' ' || !byte_after(text, "-|: ");
    case ':':
        return next == 0 || next == '-';
    default:
        return verbatim_opens_block(text);
    }
}

/// Returns whether the first character of a text needs a backslash.
static bool needs_escape(const struct writer *writer, struct span text, bool is_unescaped)
{
    uint8_t c = text.data[0];
    uint8_t next = text.size > 1 ? text.data[1] : 0;
    switch (c) {
    case '\\': // after an escaped bracket, it could be taken for TeX
        return next >= 0x80 || !is_letter(next) || writer->has_escaped_bracket ||
               verbatim_opens_block(text);
    case '*':
        return !is_unescaped && (next != ' ' || last_scalar(writer, NULL) != ' ' ||
                                 writer->sink->out->size == writer->text_start);
    case '[':
    case ']':
        return !is_unescaped;
    case '`':
        return true;
    case '~':
        return !is_unescaped;
    case '_':
        return !is_letter(last_scalar(writer, NULL)) || next >= 0x80 || !is_letter(next);
    case '<':
        return may_be_tag(text);
    case '&':
        return may_be_reference(text);
    case '$':
        return writer->escapes_dollars;
    case '.':
    case ')':
        return writer->line != TYPE_HEADING && follows_number(writer) && is_space(next);
    default:
        break;
    }
    if (writer->cell_depth)
        return c == '|';
    if (writer->line == TYPE_HEADING) // signs at its end would be dropped
        return c == '#' && last_scalar(writer, NULL) <= ' ' && (next == '#' || next <= ' ');
    return writer->sink->out->size == writer->text_start && may_open_block(text, next);
}

/// Writes a soft break. That is a space wherever a line end would change the meaning.
static void put_soft_break(struct writer *writer)
{
    bool wraps =
        writer->line == TYPE_PARAGRAPH && !writer->cell_depth && last_scalar(writer, NULL) > ' ';
    print(writer, wraps ? "\n" : " ");
    if (wraps)
        markdown_put_prefix(writer, false);
}

/// Writes text without escapes, except the one that a table needs.
static void put_raw(struct writer *writer, struct span text, bool may_wrap)
{
    for (size_t i = 0; i < text.size && writer->sink->status == WEFT_OK; i++) {
        bool is_line_end = text.data[i] == '\n' || text.data[i] == '\r';
        if (text.data[i] == '|' && writer->cell_depth)
            print(writer, "\\");
        if (is_line_end && may_wrap)
            put_soft_break(writer);
        else
            sink_put(writer->sink,
                     is_line_end ? span_of_text(" ") : (struct span){text.data + i, 1});
    }
}

/// Returns where the ASCII letters, digits and spaces from a position on end. Behind the start of a
/// line they need no escape, except for a space at the end of the text.
static size_t skip_plain(struct span text, size_t at)
{
    while (at + 1 < text.size &&
           (text.data[at] == ' ' || (text.data[at] < 0x80 && is_letter(text.data[at]))))
        at++;
    return at;
}

static struct span bytes_of(const struct writer *writer, struct range range)
{
    return range.size > 0 ? (struct span){writer->bytes.data + range.start, range.size}
                          : span_of_text("");
}

static struct piece *pieces_end(const struct writer *writer)
{
    uint8_t *start = writer->pieces.data;
    return (void *)(start ? start + writer->pieces.size : NULL);
}

/// Returns whether a tilde or an asterisk in a piece could join a delimiter, or open a block.
/// Beside a space that becomes a reference, it could be a delimiter itself.
static bool may_join(const struct writer *writer, const struct piece *piece, uint8_t sign)
{
    uint32_t emphasis = 1U << MARK_BOLD | 1U << MARK_ITALIC | 1U << MARK_STRIKE;
    const struct weft_buffer *out = writer->sink->out;
    if (piece->marks & emphasis || (out->size > 0 && out->size == writer->emphasis_end) ||
        last_scalar(writer, NULL) == ';')
        return true;
    for (; piece != pieces_end(writer) && !(piece->marks & emphasis); piece++) {
        struct span text = bytes_of(writer, piece->text);
        while (text.size > 0 && text.data[0] == sign)
            text = (struct span){text.data + 1, text.size - 1};
        if (text.size == 0)
            continue;
        uint32_t after = utf8_decode(text.data);
        bool is_first = out->size == writer->text_start;
        return is_space(after) ? is_first || (after != ' ' && after != '\n')
                               : is_first && sign == '~';
    }
    return piece != pieces_end(writer) || out->size == writer->text_start;
}

/// Returns whether a character was read without a backslash, and may be written that way. The mark
/// grows over what people type after it.
static bool stays_unescaped(const struct writer *writer, const struct piece *piece, size_t at,
                            struct span text)
{
    uint8_t c = text.data[at];
    if (!has_mark(piece, MARK_UNESCAPED) || (c != '~' && c != '*'))
        return has_mark(piece, MARK_UNESCAPED);
    return !byte_after((struct span){text.data, at}, "[]~*") && !may_join(writer, piece, c);
}

static void put_text(struct writer *writer, const struct piece *piece, struct span text)
{
    bool keeps_math = piece->type == TYPE_IMAGE; // in a description, it has no mark
    for (size_t at = 0, size; at < text.size && writer->sink->status == WEFT_OK; at += size) {
        struct span rest = {text.data + at, text.size - at};
        uint32_t c = utf8_decode(rest.data);
        size_t raw_size = c == ':'                 ? verbatim_url_size(rest)
                          : c == '$' && keeps_math ? verbatim_inline_size(rest)
                                                   : 0;
        size = raw_size > 0 ? raw_size : utf8_lead_size(rest.data[0]);
        bool at_edge = at == 0 || size == rest.size;
        if (raw_size > 0) {
            put_raw(writer, (struct span){rest.data, size}, false);
        } else if (c == '\n' && !at_edge && writer->line == TYPE_PARAGRAPH) {
            if (rest.data[1] > ' ')
                put_soft_break(writer);
            else
                print(writer, " ");
        } else if ((c < ' ' && c != '\t') || (is_space(c) && at_edge) ||
                   (writer->needs_boundary && is_letter(c))) {
            put_reference(writer, c);
        } else {
            bool is_escaped = needs_escape(writer, rest, stays_unescaped(writer, piece, at, text));
            writer->has_escaped_bracket |= is_escaped && c == '[';
            print(writer, is_escaped ? "\\" : "");
            size = skip_plain(rest, size);
            sink_put(writer->sink, (struct span){rest.data, size});
        }
        writer->needs_boundary = false;
    }
}

size_t markdown_count_run(struct span text, char c)
{
    size_t longest = 0;
    for (size_t i = 0, run = 0; i < text.size; i++) {
        run = text.data[i] == (uint8_t)c ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    return longest;
}

static void put_code_span(struct writer *writer, struct span text)
{
    size_t fence = markdown_count_run(text, '`') + 1;
    uint8_t first = text.data[0];
    uint8_t last = text.data[text.size - 1];
    bool is_padded = first == '`' || last == '`' || (first == ' ' && last == ' ' && text.size > 2);
    repeat(writer, "`", fence);
    print(writer, is_padded ? " " : "");
    put_raw(writer, text, false);
    print(writer, is_padded ? " " : "");
    repeat(writer, "`", fence);
}

// ------------------------------------------------------------------------------------------- links

void markdown_put_quoted(struct writer *writer, struct span text, const char *special)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        struct span rest = {text.data + i, text.size - i};
        if (c < ' ' || (c == '&' && may_be_reference(rest))) {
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
    if (vocabulary_url_may_run(url))
        url.size = 0;
    bool in_brackets = url.size == 0 || memchr(url.data, ' ', url.size);
    print(writer, in_brackets ? "](<" : "](");
    vocabulary_put_name(writer->sink, url);
    markdown_put_quoted(writer, url, "\\<>()");
    print(writer, in_brackets ? ">" : "");
    struct span title = decode(writer, title_json);
    if (title.size > 0) {
        print(writer, " \"");
        markdown_put_quoted(writer, title, "\\\"");
        print(writer, "\"");
    }
    print(writer, ")");
}

// ------------------------------------------------------------------------------------------ pieces

static struct range save(struct writer *writer, struct span bytes)
{
    struct range range = {writer->bytes.size, bytes.size};
    if (weft_buffer_append(&writer->bytes, bytes.data, bytes.size) == WEFT_OK)
        return range;
    writer->sink->status = WEFT_NO_MEMORY;
    return (struct range){0};
}

static void read_marks(struct piece *piece, struct weft_rich_values marks)
{
    for (const struct weft_rich_value *mark = marks.all; marks.count-- > 0; mark++) {
        enum mark_type type = vocabulary_mark(mark);
        struct span outer =
            type < MARK_CODE ? vocabulary_mark_attribute(mark, "\"outer\"") : (struct span){0};
        piece->marks |= type != MARK_OTHER ? 1U << type : 0;
        if (outer.size == 1)
            piece->outer[type] = outer.data[0];
        if (type == MARK_LINK)
            piece->link = (struct span){mark->json, mark->json_size};
    }
}

void markdown_collect(struct writer *writer, const struct weft_rich_node *node)
{
    enum node_type type = node->kind == WEFT_NODE_TEXT ? TYPE_OTHER : vocabulary_type(node);
    const char *key = type == TYPE_IMAGE ? "alt" : type == TYPE_HARD_BREAK ? "source" : "label";
    struct span text = node->kind == WEFT_NODE_TEXT
                           ? (struct span){node->text, node->text_size}
                           : decode(writer, vocabulary_attribute(node, key));
    struct piece piece = {.type = type};
    read_marks(&piece, node->marks);
    if (text.size == 0 && placeholder_is_needed(node) && !writer->sink->omits_placeholders &&
        writer->line != TYPE_CODE_BLOCK) {
        writer->scratch.size = 0;
        if (placeholder_write(&writer->scratch, node))
            writer->sink->status = WEFT_NO_MEMORY;
        text = span_of_buffer(&writer->scratch);
        piece.marks = (piece.marks & ~(1U << MARK_CODE)) | 1U << MARK_VERBATIM;
    }
    if (type == TYPE_OTHER && text.size == 0)
        return;

    bool wraps = has_mark(&piece, MARK_SOFT_BREAK) && type == TYPE_OTHER && text.data[0] == ' ' &&
                 writer->line == TYPE_PARAGRAPH;
    piece.marks &= ~(1U << MARK_SOFT_BREAK);
    for (enum mark_type inner = MARK_INNER_BOLD; inner <= MARK_INNER_ITALIC; inner++)
        if (!has_mark(&piece, markdown_mark_repeated(inner)))
            piece.marks &= ~(1U << inner);
    // MARK_UNESCAPED grows over what people type after it.
    if (type != TYPE_OTHER || has_mark(&piece, MARK_CODE) || !memchr("[]~*", text.data[0], 4))
        piece.marks &= ~(1U << MARK_UNESCAPED);
    if (writer->line == TYPE_CODE_BLOCK)
        piece.marks |= 1U << (writer->is_verbatim ? MARK_VERBATIM : MARK_CODE);
    struct piece *last = writer->pieces.size > 0 ? pieces_end(writer) - 1 : NULL;
    bool same_link = last && span_equal(piece.link, last->link);
    if (type == TYPE_IMAGE) {
        piece.src = save(writer, vocabulary_attribute(node, "src"));
        piece.title = save(writer, vocabulary_attribute(node, "title"));
    }
    piece.text = save(writer, text);
    if (wraps && piece.text.size > 0)
        writer->bytes.data[piece.text.start] = '\n';
    if (same_link && type == TYPE_OTHER && last->type == type && last->marks == piece.marks)
        last->text.size += piece.text.size;
    else if (weft_buffer_append(&writer->pieces, &piece, sizeof(piece)))
        writer->sink->status = WEFT_NO_MEMORY;
}

/// Returns whether a dollar sign in the plain text of the line may be read as the start of math.
static bool may_have_math(const struct writer *writer)
{
    bool is_open = false;
    for (const struct piece *piece = (void *)writer->pieces.data; piece != pieces_end(writer);
         piece++) {
        struct span text = bytes_of(writer, piece->text);
        for (size_t i = 0; i < text.size && !has_mark(piece, MARK_CODE); i++) {
            if (text.data[i] != '$')
                continue;
            uint8_t before = i > 0 ? text.data[i - 1] : '*'; // any delimiter
            uint8_t after = i + 1 < text.size ? text.data[i + 1] : '*';
            if (is_open && (before == '$' || verbatim_closes_math(before, after)))
                return true;
            is_open = after > ' ' && piece->type == TYPE_OTHER && !has_mark(piece, MARK_VERBATIM);
        }
    }
    return false;
}

// ------------------------------------------------------------------------------------------- marks

static bool is_emphasis(enum mark_type type)
{
    return type >= MARK_BOLD && type <= MARK_STRIKE;
}

/// Returns whether a mark is written with asterisks. Those in a row count as one delimiter.
static bool has_asterisks(const struct writer *writer, enum mark_type type)
{
    return type == MARK_BOLD || (type == MARK_ITALIC && !writer->uses_underscore);
}

static void put_delimiter(struct writer *writer, enum mark_type type, bool closes)
{
    static const char *const delimiters[] = {
        [MARK_LINK] = "[", [MARK_BOLD] = "**", [MARK_ITALIC] = "*", [MARK_STRIKE] = "~~"};
    struct weft_rich_value link = {
        .type = WEFT_RICH_JSON, .json = writer->link.data, .json_size = writer->link.size};
    if (markdown_mark_is_html(type)) {
        print(writer, closes ? "</" : "<");
        print(writer, vocabulary_mark_tag(type));
        print(writer, ">");
    } else if (type == MARK_LINK && closes) {
        for (; writer->spaces > 0 && writer->breaks == 0; writer->spaces--)
            print(writer, " "); // unlike emphasis, a link may end with them
        put_target(writer, vocabulary_mark_attribute(&link, "\"href\""),
                   vocabulary_mark_attribute(&link, "\"title\""));
    } else {
        print(writer, type == MARK_ITALIC && writer->uses_underscore ? "_" : delimiters[type]);
    }
}

/// Returns whether a piece continues a mark.
/// @param link The JSON of the link that would continue.
static bool continues(const struct piece *piece, enum mark_type type, struct span link)
{
    return has_mark(piece, type) && (type != MARK_LINK || span_equal(piece->link, link));
}

/// Ends the marks that do not continue, and those inside them.
static void close_marks(struct writer *writer, const struct piece *next)
{
    uint32_t count = 0;
    while (count < writer->open_count && continues(next, writer->open[count], writer->link))
        count++;
    bool after_letter = is_letter(last_scalar(writer, NULL));
    while (writer->open_count > count) {
        enum mark_type type = writer->open[--writer->open_count];
        put_delimiter(writer, type, true);
        writer->needs_boundary = is_emphasis(type) && !after_letter;
        writer->emphasis_end = is_emphasis(type) ? writer->sink->out->size : 0;
        after_letter &= writer->open_count > count && has_asterisks(writer, type) &&
                        has_asterisks(writer, writer->open[writer->open_count - 1]);
    }
}

/// Returns a number that is greatest for the mark of a piece that must be outermost: the one that
/// ends last, so that none is interrupted.
static uint64_t weigh_mark(const struct writer *writer, const struct piece *piece,
                           enum mark_type type)
{
    uint64_t length = 0;
    for (const struct piece *next = piece;
         next != pieces_end(writer) && continues(next, type, piece->link); next++)
        length++;
    return length << 16 | (uint64_t)piece->outer[type] << 8 |
           (uint64_t)(MARK_OTHER - markdown_mark_rank(type));
}

/// Adds the marks of a piece that are not open yet to the open ones, but does not write them.
static void push_marks(struct writer *writer, const struct piece *piece)
{
    uint64_t weights[MARK_CODE];
    uint32_t first = writer->open_count;
    uint32_t missing = piece->marks;
    for (uint32_t i = 0; i < first; i++)
        missing &= ~(1U << writer->open[i]);
    for (enum mark_type type = MARK_LINK; type < MARK_CODE; type++) {
        if (!(missing & 1U << type))
            continue;
        uint32_t i = writer->open_count++;
        weights[type] = weigh_mark(writer, piece, type);
        for (; i > first && weights[writer->open[i - 1]] < weights[type]; i--)
            writer->open[i] = writer->open[i - 1];
        writer->open[i] = type;
    }
    // Three asterisks on both sides would put the italics outside.
    for (uint32_t i = first; i < writer->open_count; i++)
        if (writer->open[i] == MARK_ITALIC)
            writer->uses_underscore = i > first && writer->open[i - 1] == MARK_BOLD &&
                                      weights[MARK_BOLD] >> 16 == weights[MARK_ITALIC] >> 16;
    if (missing & 1U << MARK_LINK)
        writer->link = piece->link;
}

/// Begins the marks that are not open yet.
/// @param before_letter The text that follows begins with a letter.
static void open_marks(struct writer *writer, const struct piece *piece, bool before_letter)
{
    uint32_t first = writer->open_count;
    push_marks(writer, piece);
    if (first == writer->open_count)
        return;
    size_t start = 0;
    uint32_t last = last_scalar(writer, &start);
    enum mark_type type = writer->open[first];
    for (uint32_t i = first; i < writer->open_count && writer->open_count > first + 1; i++)
        before_letter &= has_asterisks(writer, writer->open[i]);
    // "![" would begin an image. Emphasis cannot begin between a letter and punctuation.
    if (type == MARK_LINK ? last == '!' : is_emphasis(type) && is_letter(last) && !before_letter) {
        writer->sink->out->size = start;
        put_reference(writer, last);
    }
    // Delimiters that close and open in a row would be read as one run.
    if (is_emphasis(type) && writer->sink->out->size == writer->emphasis_end && last != ' ')
        print(writer, MARKDOWN_SEPARATOR);
    for (uint32_t i = first; i < writer->open_count; i++)
        put_delimiter(writer, writer->open[i], false);
    writer->needs_boundary = false;
}

// ------------------------------------------------------------------------------------------ inline

/// Writes the spaces and hard breaks that had to wait.
static void put_whitespace(struct writer *writer)
{
    bool is_one_line = writer->cell_depth || writer->line == TYPE_HEADING;
    bool is_closed =
        span_is(writer->break_source, "<br/>") || span_is(writer->break_source, "<br />");
    if (writer->spaces + writer->breaks > 0)
        writer->needs_boundary = false;
    for (; writer->breaks > 0 && writer->sink->status == WEFT_OK; writer->breaks--) {
        if (is_one_line) {
            sink_put(writer->sink, is_closed ? writer->break_source : span_of_text("<br>"));
            continue;
        }
        bool has_spaces = span_is(writer->break_source, "  ") && last_scalar(writer, NULL) > ' ';
        print(writer, has_spaces ? "  \n" : "\\\n");
        markdown_put_prefix(writer, false);
    }
    if (writer->spaces > 0 && writer->sink->out->size == writer->text_start) {
        put_reference(writer, ' '); // a parser would skip it
        writer->spaces--;
    }
    if (writer->spaces == 1 && writer->has_soft_break)
        put_soft_break(writer);
    else
        repeat(writer, " ", writer->spaces);
    writer->spaces = 0;
    writer->has_soft_break = false;
}

/// Removes the spaces at the start or the end of a text, and adds them to the ones that wait.
static void take_spaces(struct writer *writer, struct span *text, bool at_start)
{
    for (; text->size > 0; text->size--, text->data += at_start) {
        uint8_t c = text->data[at_start ? 0 : text->size - 1];
        if (c != ' ' && (c != '\n' || writer->line != TYPE_PARAGRAPH))
            break;
        writer->spaces++;
        writer->has_soft_break |= c == '\n';
    }
}

/// Returns whether HTML may open a block if it begins a line. The most common tags cannot.
static bool may_open_html_block(struct span text)
{
    static const char *const inline_tags[] = {"<a ", "</a>", "<img ", "<br", "<kbd", "<span"};
    for (size_t i = 0; i < sizeof(inline_tags) / sizeof(inline_tags[0]); i++)
        if (span_begins(text, span_of_text(inline_tags[i])))
            return false;
    return text.data[0] == '<';
}

static void put_piece(struct writer *writer, const struct piece *piece)
{
    struct span text = bytes_of(writer, piece->text);
    close_marks(writer, piece);
    if (piece->type == TYPE_HARD_BREAK) {
        if (!span_is(text, "  ") && writer->line_begun && writer->breaks == 0)
            put_whitespace(writer);
        writer->breaks++;
        writer->break_source = text;
        writer->spaces = 0;
        return;
    }
    bool is_image = piece->type == TYPE_IMAGE;
    bool is_code = !is_image && has_mark(piece, MARK_CODE);
    bool is_plain = !is_image && !is_code && !has_mark(piece, MARK_VERBATIM);
    if (!is_image && !is_code)
        take_spaces(writer, &text, true);
    if (text.size == 0 && !is_image)
        return;
    bool is_first = !writer->line_begun;
    markdown_begin_line(writer);
    put_whitespace(writer);
    open_marks(writer, piece, is_plain && is_letter(utf8_decode(text.data)));
    if (!is_image && !is_code)
        take_spaces(writer, &text, false);
    writer->needs_boundary &= is_plain;
    if (is_image) {
        print(writer, "![");
        put_text(writer, piece, text);
        put_target(writer, bytes_of(writer, piece->src), bytes_of(writer, piece->title));
    } else if (is_code) {
        put_code_span(writer, text);
    } else if (is_plain) {
        put_text(writer, piece, text);
    } else {
        bool wraps = !is_first && writer->line == TYPE_PARAGRAPH && !writer->cell_depth &&
                     writer->sink->out->size == writer->text_start;
        print(writer, wraps && may_open_html_block(text) ? "    " : "");
        put_raw(writer, text, true);
    }
}

void markdown_put_inline(struct writer *writer)
{
    writer->has_escaped_bracket = false;
    writer->escapes_dollars = may_have_math(writer);
    for (const struct piece *piece = (void *)writer->pieces.data;
         piece != pieces_end(writer) && writer->sink->status == WEFT_OK; piece++)
        put_piece(writer, piece);
    close_marks(writer, &(struct piece){0});
}
