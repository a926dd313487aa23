// SPDX-License-Identifier: MIT
// Implements rich/formats/markdown_verbatim.h. Each search for an end stops at the next beginning
// of the same kind, so that all of them together take linear time.
#include "rich/formats/markdown_verbatim.h"

#include <stdio.h>
#include <string.h>

#include <utf8proc.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "rich/formats/impl.h"

#define CODE_INDENT 4 // columns; a line that is indented this far continues a block

static bool begins(struct span text, const char *prefix)
{
    return span_begins(text, span_of_text(prefix));
}

static struct span skip(struct span text, size_t size)
{
    return (struct span){text.data + size, text.size - size};
}

/// Returns a byte of the text; 0 beyond its end.
static uint8_t byte_at(struct span text, size_t index)
{
    return index < text.size ? text.data[index] : 0;
}

static bool is_one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c);
}

static bool is_alpha(uint8_t c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

/// Returns the index of the first byte from `start` on that is in the set, or the text's size.
static size_t find_any(struct span text, size_t start, const char *set)
{
    while (start < text.size && !is_one_of(text.data[start], set))
        start++;
    return start;
}

static struct span trim_end(struct span text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ')
        text.size--;
    return text;
}

// ------------------------------------------------------------------------------------ front matter

size_t verbatim_front_matter_size(struct span markdown)
{
    struct span rest = markdown;
    struct span fence = trim_end(span_split(&rest, '\n'));
    if (!span_is(fence, "---") && !span_is(fence, "+++"))
        return 0;
    // A rule has an empty line after it. Front matter rarely has, and then a key follows.
    size_t start = 0;
    while (byte_at(rest, start) == '\n')
        start++;
    if (start > 0 && byte_at(rest, find_any(rest, start, ": \n")) != ':' && fence.data[0] == '-')
        return 0;
    while (rest.size > 0) {
        struct span line = span_split(&rest, '\n');
        if (span_equal(trim_end(line), fence) || span_is(line, "..."))
            return (size_t)(line.data - markdown.data) + line.size;
    }
    return 0;
}

// ------------------------------------------------------------------------------------------ inline

bool verbatim_closes_math(uint8_t before, uint8_t after)
{
    // Prices and variables are not math: "$5-$10", "$HOME/$USER".
    return before > ' ' && !is_one_of(before, "[(_/=\"") && !is_digit(after) && after != '{' &&
           !(after >= 'A' && after <= 'Z');
}

/// Returns whether math has run into code, a link, a signal or a placeholder, which are no math.
static bool is_foreign(struct span text, size_t index)
{
    return text.data[index] == '`' || begins(skip(text, index), "](http") ||
           begins(skip(text, index), VERBATIM_SIGNAL) ||
           begins(skip(text, index), PLACEHOLDER_START);
}

/// $x$, $$x$$ and $`x`$.
static size_t measure_dollars(struct span text)
{
    if (begins(text, "$`")) {
        size_t end = find_any(text, 2, "`");
        return end > 2 && begins(skip(text, end), "`$") ? end + 2 : 0;
    }
    bool is_double = begins(text, "$$");
    if (!is_double && byte_at(text, 1) <= ' ')
        return 0;
    for (size_t i = 1 + is_double; i < text.size && !is_foreign(text, i); i++)
        if (text.data[i] == '\\')
            i++;
        else if (is_double && begins(skip(text, i), "$$"))
            return is_foreign(text, i + 1) ? 0 : i + 2;
        else if (!is_double && text.data[i] == '$')
            return verbatim_closes_math(text.data[i - 1], byte_at(text, i + 1)) &&
                           !begins(skip(text, i - 2), "**")
                       ? i + 1
                       : 0;
    return 0;
}

/// \(x^2\) and \[x^2\]. Escaped brackets look the same, so it takes a sign of TeX between them.
static size_t measure_backslashes(struct span text)
{
    uint8_t opening = byte_at(text, 1);
    uint8_t closing = opening == '(' ? ')' : ']';
    bool is_tex = opening == '('; // which needs no escape
    if (!is_one_of(opening, "(["))
        return 0;
    for (size_t i = 2; i < text.size && !is_foreign(text, i); i++) {
        is_tex |= text.data[i] == '^' && i > 2;
        if (text.data[i] != '\\')
            continue;
        uint8_t escaped = byte_at(text, ++i);
        if (escaped == opening || escaped == closing)
            return escaped == closing && is_tex && i > 3 ? i + 1 : 0;
        is_tex |= is_alpha(escaped);
    }
    return 0;
}

/// [[Page]], [!NOTE], [^note], and brackets before a note, which keeps them from being a link.
static size_t measure_brackets(struct span text)
{
    size_t depth = begins(text, "[[") ? 2 : 1;
    size_t end = find_any(text, depth, "[]`\n");
    if (end == depth || !begins(skip(text, end), depth == 2 ? "]]" : "]"))
        return 0;
    end += depth;
    if (depth == 1 && text.data[1] != '^' && begins(skip(text, end), "[^")) {
        size_t note = find_any(text, end + 1, "[]`\n");
        return byte_at(text, note) == ']' ? note + 1 : 0;
    }
    bool is_known = depth == 2 || is_one_of(text.data[1], "^!");
    return is_known && byte_at(text, end) != '(' ? end : 0;
}

/// Returns false if verbatim_inline_size() is 0 for every text with this first byte.
static bool may_begin_inline(uint8_t byte)
{
    return byte == '!' || byte == '[' || byte == '$' || byte == '\\';
}

size_t verbatim_inline_size(struct span text)
{
    uint8_t first = byte_at(text, 0);
    size_t size = first == '!' && byte_at(text, 1) == '[' ? measure_brackets(skip(text, 1)) : 0;
    return size > 0        ? size + 1
           : first == '['  ? measure_brackets(text)
           : first == '$'  ? measure_dollars(text)
           : first == '\\' ? measure_backslashes(text)
                           : 0;
}

size_t verbatim_url_size(struct span text)
{
    if (!begins(text, "://"))
        return 0;
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (!(is_alpha(c) || is_digit(c) || is_one_of(c, "-._~/?#%=+&:@,")) ||
            begins(skip(text, i), "~~") || begins(skip(text, i), "&#"))
            break;
        if (!is_one_of(c, "_~&.,:?")) // at the end, these belong to the sentence
            size = i + 1;
    }
    return size;
}

/// Returns whether a text begins with a reference that may stand for punctuation.
static bool may_hide_sign(const char *text)
{
    static const char *const harmless[] = {"&amp;", "&nbsp;", "&#160;"};
    for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
        if (strncmp(text, harmless[i], strlen(harmless[i])) == 0)
            return false;
    size_t size = 1;
    while (text[size] == '#' || is_alpha((uint8_t)text[size]) || is_digit((uint8_t)text[size]))
        size++;
    return text[size] == ';';
}

void markdown_find_bare_signs(char signs_out[MARKDOWN_BARE_SIGNS_SIZE], const char *source)
{
    // Brackets stay text only while the signs that would complete a link keep their backslashes.
    bool brackets = true, tildes = true, asterisks = true;
    for (const char *at = source; *at != '\0' && at[1] != '\0'; at++) {
        if (*at != '\\' && *at != '&')
            continue;
        uint8_t escaped = *at == '&' ? 0 : (uint8_t)*++at;
        bool hides_any = escaped == 0 && may_hide_sign(at);
        brackets &= !hides_any && !is_one_of(escaped, "[]()!:^<>\"'");
        tildes &= !hides_any && escaped != '~';
        asterisks &= !hides_any && escaped != '*';
    }
    char *end = stpcpy(signs_out, brackets ? "\n[]" : "\n");
    end = stpcpy(end, tildes ? "~" : "");
    stpcpy(end, asterisks ? "*" : "");
}

/// Returns a node with a copy of some text.
static cmark_node *create_leaf(cmark_mem *memory, cmark_node_type type, struct span text)
{
    cmark_node *node = cmark_node_new_with_mem(type, memory);
    char *literal = memory->calloc(text.size + 1, 1);
    memcpy(literal, text.data, text.size);
    cmark_node_set_literal(node, literal);
    return node;
}

static bool is_word_character(const uint8_t *character)
{
    utf8proc_category_t category = utf8proc_category((int32_t)utf8_decode(character));
    return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO;
}

/// Returns whether a tilde is between two letters or digits. Then it means a range, as in 3~5.
static bool is_inside_word(struct span text, size_t index)
{
    if (index == 0 || index + 1 >= text.size)
        return false;
    size_t before = index - 1;
    while (before > 0 && (text.data[before] & 0xc0) == 0x80)
        before--;
    return is_word_character(text.data + before) && is_word_character(text.data + index + 1);
}

static cmark_node *match_inline(cmark_syntax_extension *self, cmark_parser *parser,
                                cmark_node *block, unsigned char c, cmark_inline_parser *inlines)
{
    (void)parser;
    struct verbatim_parser *state = cmark_syntax_extension_get_private(self);
    if (c != '$' && c != ':' && c != '~')
        return NULL;
    if (state->block != block) {
        state->block = block;
        state->content = trim_end(span_of_text(cmark_node_get_string_content(block)));
    }
    size_t offset = (size_t)cmark_inline_parser_get_offset(inlines);
    if (begins(skip(state->content, offset), VERBATIM_SIGNAL))
        offset += strlen(VERBATIM_SIGNAL);
    struct span text = skip(state->content, offset);
    text.size = c == '$'   ? verbatim_inline_size(text)
                : c == ':' ? verbatim_url_size(text)
                           : is_inside_word(state->content, offset);
    if (text.size == 0)
        return NULL;
    cmark_inline_parser_set_offset(inlines, (int)(offset + text.size));
    return create_leaf(state->memory, c == '$' ? CMARK_NODE_HTML_INLINE : CMARK_NODE_TEXT, text);
}

/// Copies a text with signals, and returns the size of the copy.
/// @param out NULL: only measure.
static size_t copy_with_signals(char *out, struct span text)
{
    size_t signal_size = strlen(VERBATIM_SIGNAL);
    size_t size = 0;
    for (const uint8_t *start = text.data; text.size > 0;) {
        bool is_label = text.data > start && text.data[-1] == ']' && begins(text, "[") &&
                        !is_one_of(byte_at(text, 1), "^["); // of a link, as in [text][label]
        size_t step = is_label ? 0 : verbatim_inline_size(text);
        if (step > 0 && text.data[0] != '$') {
            if (out)
                memcpy(out + size, VERBATIM_SIGNAL, signal_size);
            size += signal_size;
        } else if (step == 0) {
            step = text.data[0] == '\\' && text.size > 1 ? 2 : 1;
            while (step < text.size && !may_begin_inline(text.data[step]))
                step++;
        }
        if (out)
            memcpy(out + size, text.data, step);
        size += step;
        text = skip(text, step);
    }
    return size;
}

void verbatim_add_signals(struct verbatim_parser *state, cmark_node *block)
{
    struct span text = span_of_text(cmark_node_get_string_content(block));
    size_t size = copy_with_signals(NULL, text);
    if (size == text.size)
        return;
    char *copy = state->memory->calloc(size + 1, 1);
    copy_with_signals(copy, text);
    cmark_node_set_string_content(block, copy);
}

// ------------------------------------------------------------------------------------------ blocks

static size_t count_double_dollars(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i + 1 < text.size; i++)
        if (text.data[i] == '$' && text.data[i + 1] == '$')
            count++, i++;
    return count;
}

static bool opens_math(struct span text)
{
    return begins(text, "$$") && count_double_dollars(text) == 1;
}

/// Returns the size of what opens a footnote, an admonition or a tab; 0 if the line opens none.
/// These have indented content, which would otherwise become code.
static size_t measure_note_opening(struct span text)
{
    static const char *const starts[] = {"!!! ", "??? ", "???+ ", "=== \""};
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++)
        if (begins(text, starts[i]))
            return find_any(text, 0, "\n");
    size_t end = begins(text, "[^") ? find_any(text, 2, "] ") : text.size;
    return begins(skip(text, end), "]:") ? end + 2 : 0;
}

bool verbatim_opens_block(struct span text)
{
    return begins(text, "\\begin{") || begins(text, "\\[\n") || opens_math(text) ||
           measure_note_opening(text) > 0;
}

/// Opens a block whose content is parsed. Its `on_enter` text is the opening.
static cmark_node *open_note(cmark_syntax_extension *self, cmark_parser *parser, cmark_node *parent,
                             struct span line, size_t opening_size)
{
    struct verbatim_parser *state = cmark_syntax_extension_get_private(self);
    int start = cmark_parser_get_first_nonspace(parser);
    cmark_node *block = cmark_parser_add_child(parser, parent, CMARK_NODE_CUSTOM_BLOCK, start + 1);
    char *opening = state->memory->calloc(opening_size + 1, 1);
    memcpy(opening, line.data + start, opening_size);
    cmark_node_set_on_enter(block, opening);
    cmark_node_set_syntax_extension(block, self);
    cmark_parser_advance_offset(parser, (const char *)line.data,
                                start + (int)opening_size - cmark_parser_get_offset(parser), false);
    return block;
}

static bool continue_note(cmark_parser *parser, const unsigned char *line)
{
    if (cmark_parser_get_indent(parser) < CODE_INDENT)
        return cmark_parser_is_blank(parser);
    cmark_parser_advance_offset(parser, (const char *)line, CODE_INDENT, true);
    return true;
}

/// Math ends with its $$. Other blocks end like a paragraph, unless indented lines follow.
static int continue_block(cmark_syntax_extension *self, cmark_parser *parser, unsigned char *line,
                          int size, cmark_node *block)
{
    if (cmark_node_get_type(block) == CMARK_NODE_CUSTOM_BLOCK)
        return continue_note(parser, line);
    struct verbatim_parser *state = cmark_syntax_extension_get_private(self);
    struct span text =
        skip((struct span){line, (size_t)size}, (size_t)cmark_parser_get_first_nonspace(parser));
    bool followed_blank = state->follows_blank;
    state->follows_blank = cmark_parser_is_blank(parser);
    if (state->is_math) {
        bool continues = state->needs_dollars && (state->spans_blanks || !state->follows_blank);
        state->needs_dollars = count_double_dollars(text) == 0;
        return continues;
    }
    return state->follows_blank || cmark_parser_get_indent(parser) >= CODE_INDENT ||
           !(followed_blank || begins(text, "```") || begins(text, "~~~") || begins(text, "#"));
}

/// Follows the boxes of other dialects, such as :::info and {% hint %}. Returns whether a line ends
/// one that began outside of all blocks.
static bool ends_outer_box(struct verbatim_parser *state, struct span line, bool is_outside)
{
    line = trim_end(line);
    bool is_fence = begins(line, ":::");
    bool is_tag = (begins(line, "{%") || begins(line, "{{<") || begins(line, "{{%")) &&
                  line.data[line.size - 1] == '}' && find_any(line, 3, "{") == line.size;
    if (!is_fence && !is_tag)
        return false;
    while (is_one_of(byte_at(line, 0), ":{%<- "))
        line = skip(line, 1);
    bool ends = is_fence ? line.size == 0 : begins(line, "end") || begins(line, "/");
    bool was_outside = state->boxes & 1;
    state->boxes = ends ? state->boxes >> 1 : state->boxes << 1 | is_outside;
    return ends && was_outside;
}

cmark_node *verbatim_open_block(cmark_syntax_extension *self, bool indented, cmark_parser *parser,
                                cmark_node *parent, struct span line)
{
    struct verbatim_parser *state = cmark_syntax_extension_get_private(self);
    if (cmark_parser_is_blank(parser))
        return NULL;
    int start = cmark_parser_get_first_nonspace(parser);
    int number = cmark_parser_get_line_number(parser);
    struct span text = skip(line, (size_t)start);
    bool in_paragraph = cmark_node_get_type(parent) == CMARK_NODE_PARAGRAPH;
    bool continues_text =
        in_paragraph || (state->text_line == number - 1 && cmark_node_first_child(parent));
    state->has_open_math &= continues_text;
    // The end of a box is neither a row of the table before it, nor a lazy line of an item.
    bool in_table = strcmp(cmark_node_get_type_string(parent), "table") == 0;
    bool is_swallowed = in_table || (continues_text && !in_paragraph);
    bool in_leaf = in_table || in_paragraph || cmark_node_get_type(parent) == CMARK_NODE_LIST;
    bool is_top = !indented && !cmark_node_parent(in_leaf ? cmark_node_parent(parent) : parent);
    if (ends_outer_box(state, text, is_top && !is_swallowed) && is_top && is_swallowed) {
        state->text_line = number;
        return cmark_parser_add_child(parser, parent, CMARK_NODE_PARAGRAPH, start + 1);
    }
    if (state->opens_notes && !indented && !in_paragraph && measure_note_opening(text) > 0)
        return open_note(self, parser, parent, line, measure_note_opening(text));
    // Only math interrupts a paragraph, because its lines may look like items of a list.
    bool opens = !continues_text ? verbatim_opens_block(text)
                                 : in_paragraph && !state->has_open_math && opens_math(text);
    if (indented || !opens) {
        state->text_line = number;
        state->has_open_math ^= count_double_dollars(text) % 2;
        return NULL;
    }
    state->is_math = state->needs_dollars = opens_math(text);
    state->spans_blanks = span_is(trim_end(text), "$$");
    state->follows_blank = false;
    cmark_node *block = cmark_parser_add_child(parser, parent, CMARK_NODE_HTML_BLOCK, start + 1);
    cmark_node_set_syntax_extension(block, self);
    return block;
}

cmark_syntax_extension *verbatim_create_extension(struct verbatim_parser *state)
{
    cmark_mem *memory = cmark_get_default_mem_allocator();
    cmark_syntax_extension *extension = cmark_syntax_extension_new("verbatim");
    cmark_llist *characters = cmark_llist_append(memory, NULL, (void *)'$');
    characters = cmark_llist_append(memory, characters, (void *)':');
    cmark_syntax_extension_set_private(extension, state, NULL);
    cmark_syntax_extension_set_special_inline_chars(extension, characters);
    cmark_syntax_extension_set_match_inline_func(extension, match_inline);
    cmark_syntax_extension_set_match_block_func(extension, continue_block);
    return extension;
}
