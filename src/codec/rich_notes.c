// SPDX-License-Identifier: MIT
// Reads and writes the notes of a run.
#include "codec/rich_notes.h"

#include <assert.h>

#include "base/varint.h"

enum {
    // Half of what readers accept, because healing a fork may add names.
    NAMES_WRITTEN_MAX = PAYLOAD_REFS_COUNT_MAX / 2,
    COUNT_BYTES_MAX = 2, // of the number of names
    // How far back the writer looks for a name or a string that it can use again.
    REUSE_MAX = 64,
    SIDES_SHIFT = 2,
    // The high bits of a form stand for one of the table's types, which follow this entry.
    TYPE_SHIFT = 4,
    TYPE_BASE = NOTES_PARAGRAPH - 1,
    TYPE_MAX = 15,
};

#define WORD(text) {text, sizeof(text) - 1}

// clang-format off
// This table is part of the format and must never change. Quoted entries are JSON strings.
static const struct {
    const char *text;
    uint8_t size;
} table[] = {
    // 0: reserved keys
    WORD("$type"), WORD("$parent"), WORD("$shape"), WORD("$order"), WORD("$shown"), WORD("$column"),
    WORD("$marks"), WORD("$content"), WORD("$from"), WORD("$to"), WORD("$person"), WORD("$author"),
    // 12: shapes
    WORD("\"pre\""), WORD("\"leaf\""), WORD("\"table\""), WORD("\"row\""), WORD("\"column\""),
    WORD("\"cell\""),
    // 18: keys of comments and cells
    WORD("body"), WORD("resolved"), WORD("removed"), WORD("colspan"), WORD("rowspan"),
    // 23: flags
    WORD("true"), WORD("false"),
    // 25: types
    WORD("\"paragraph\""), WORD("\"heading\""), WORD("\"codeBlock\""), WORD("\"blockquote\""),
    WORD("\"bulletList\""), WORD("\"orderedList\""), WORD("\"listItem\""), WORD("\"taskList\""),
    WORD("\"taskItem\""), WORD("\"horizontalRule\""), WORD("\"tableRow\""), WORD("\"tableCell\""),
    WORD("\"tableHeader\""), WORD("\"image\""), WORD("\"hardBreak\""),
    // 40: attributes
    WORD("level"), WORD("language"), WORD("start"), WORD("checked"), WORD("src"), WORD("alt"),
    WORD("title"), WORD("href"),
    // 48: marks
    WORD("bold"), WORD("italic"), WORD("strike"), WORD("underline"), WORD("code"), WORD("link"),
    WORD("strong"), WORD("em"),
    // 56: other values
    WORD("{}"), WORD("null"), WORD("\"\""), WORD("0"), WORD("1"), WORD("2"), WORD("3"), WORD("4"),
    // 64: words that are no part of the table
    WORD("$gone"), WORD("$moved"), WORD("$last"), WORD("$exact"), WORD("$until"), WORD("\"next\""),
    WORD("\"line\""),
};

// clang-format on

static_assert(sizeof(table) / sizeof(table[0]) == NOTES_WORD_COUNT, "the table is complete");

struct span notes_word(uint32_t index)
{
    assert(index < NOTES_WORD_COUNT);
    return (struct span){(const uint8_t *)table[index].text, table[index].size};
}

uint32_t notes_find_word(struct span text)
{
    uint32_t index = 0;
    while (index < NOTES_WORD_COUNT && !span_equal(text, notes_word(index)))
        index++;
    return index;
}

// ----------------------------------------------------------------------------------------- reading

struct notes_reader notes_reader_make(const struct payload_refs_reader *names)
{
    return (struct notes_reader){
        .rest = names->body,
        .names = names->count,
        .strings = NOTES_TABLE_COUNT,
    };
}

static bool read_ref(struct notes_ref *ref_out, struct notes_reader *reader)
{
    uint64_t code;
    if (!varint_take(&code, &reader->rest))
        return false;
    uint64_t number = code >> 1;
    if ((code & 1) == 0) {
        *ref_out = (struct notes_ref){false, (uint32_t)number};
        return number < reader->names;
    }
    uint32_t own = reader->notes - 1;
    *ref_out = (struct notes_ref){true, own - (uint32_t)number};
    return number >= 1 && number <= own;
}

static bool read_string(struct notes_string *string_out, struct notes_reader *reader)
{
    uint64_t code;
    if (!varint_take(&code, &reader->rest))
        return false;
    uint64_t number = code >> 1;
    if ((code & 1) != 0) {
        *string_out = (struct notes_string){.index = (uint32_t)number};
        return number < reader->strings;
    }
    if (number > reader->rest.size)
        return false;
    *string_out = (struct notes_string){reader->strings++, {reader->rest.data, (size_t)number}};
    reader->rest.data += number;
    reader->rest.size -= (size_t)number;
    return true;
}

bool notes_read_head(struct notes_head *head_out, struct notes_reader *reader)
{
    reader->notes++;
    if (reader->rest.size == 0)
        return false;
    uint8_t bits = *reader->rest.data++;
    struct notes_head head = {.form = bits & 3, .sides = (bits >> SIDES_SHIFT) & 3};
    reader->rest.size--;
    reader->type = bits >> TYPE_SHIFT;
    if ((head.sides != 0 && head.form != WEFT_NOTE_MARK) ||
        (reader->type != 0 && head.form > WEFT_NOTE_SET))
        return false;
    for (uint32_t i = 0; i < notes_ref_count(head.form); i++)
        if (!read_ref(&head.refs[i], reader))
            return false;
    if (head.form != WEFT_NOTE_CANCEL && !varint_take(&head.pair_count, &reader->rest))
        return false;
    if (head.pair_count > reader->rest.size)
        return false;
    head.pair_count += reader->type != 0;
    *head_out = head;
    return true;
}

bool notes_read_pair(struct notes_pair *pair_out, struct notes_reader *reader)
{
    uint64_t type;
    *pair_out = (struct notes_pair){0};
    if (reader->type != 0) {
        pair_out->key.index = NOTES_TYPE;
        pair_out->type = WEFT_RICH_JSON;
        pair_out->json.index = TYPE_BASE + reader->type;
        reader->type = 0;
        return true;
    }
    if (!read_string(&pair_out->key, reader) || !varint_take(&type, &reader->rest) ||
        type > WEFT_RICH_JSON)
        return false;
    pair_out->type = (enum weft_rich_type)type;
    if (type == WEFT_RICH_REF)
        return read_ref(&pair_out->ref, reader);
    return type == WEFT_RICH_NONE || read_string(&pair_out->json, reader);
}

// ----------------------------------------------------------------------------------------- writing

// The place of a string in the writer's body.
struct written {
    size_t start;
    size_t size;
};

void notes_writer_init(struct notes_writer *writer, const struct weft_allocator *allocator)
{
    *writer = (struct notes_writer){0};
    weft_buffer_init(&writer->names, allocator);
    weft_buffer_init(&writer->strings, allocator);
    weft_buffer_init(&writer->body, allocator);
}

void notes_writer_finish(struct notes_writer *writer)
{
    weft_buffer_finish(&writer->body);
    weft_buffer_finish(&writer->strings);
    weft_buffer_finish(&writer->names);
}

void notes_writer_begin(struct notes_writer *writer, struct weft_id run)
{
    writer->run = run;
    writer->count = 0;
    writer->names.size = 0;
    writer->names_size = 0;
    writer->strings.size = 0;
    writer->body.size = 0;
}

static bool put_number(struct notes_writer *writer, uint64_t number)
{
    uint8_t bytes[VARINT_SIZE_MAX];
    return weft_buffer_append(&writer->body, bytes, varint_put(bytes, number)) == WEFT_OK;
}

static bool put_ref(struct notes_writer *writer, struct weft_id id)
{
    if (id.agent == writer->run.agent && id.seq - writer->run.seq < writer->count)
        return put_number(writer, (writer->count - (id.seq - writer->run.seq)) << 1 | 1);
    const struct weft_id *names = (const void *)writer->names.data;
    size_t count = writer->names.size / sizeof(id);
    for (size_t i = count; i > 0 && count - i < REUSE_MAX; i--)
        if (payload_refs_equal(names[i - 1], id))
            return put_number(writer, (i - 1) << 1);
    uint8_t bytes[PAYLOAD_REF_BYTES_MAX];
    struct payload_refs_writer header = {writer->run,
                                         count > 0 ? names[count - 1] : PAYLOAD_REFS_NOTHING};
    writer->names_size += payload_refs_put(bytes, &header, id);
    return weft_buffer_append(&writer->names, &id, sizeof(id)) == WEFT_OK &&
           put_number(writer, count << 1);
}

static bool put_string(struct notes_writer *writer, struct span text)
{
    uint32_t word = notes_find_word(text);
    if (word < NOTES_TABLE_COUNT)
        return put_number(writer, word << 1 | 1);
    const struct written *strings = (const void *)writer->strings.data;
    size_t count = writer->strings.size / sizeof(*strings);
    for (size_t i = count; i > 0 && count - i < REUSE_MAX; i--) {
        struct span earlier = {writer->body.data + strings[i - 1].start, strings[i - 1].size};
        if (span_equal(text, earlier))
            return put_number(writer, (NOTES_TABLE_COUNT + i - 1) << 1 | 1);
    }
    if (!put_number(writer, (uint64_t)text.size << 1))
        return false;
    struct written place = {writer->body.size, text.size};
    return weft_buffer_append(&writer->strings, &place, sizeof(place)) == WEFT_OK &&
           weft_buffer_append(&writer->body, text.data, text.size) == WEFT_OK;
}

static bool put_pair(struct notes_writer *writer, const struct weft_rich_value *value)
{
    if (!put_string(writer, (struct span){value->key, value->key_size}) ||
        !put_number(writer, value->type))
        return false;
    if (value->type == WEFT_RICH_REF)
        return put_ref(writer, value->ref);
    return value->type == WEFT_RICH_NONE ||
           put_string(writer, (struct span){value->json, value->json_size});
}

// Returns the number by which a note's form can stand for one of its values, or 0.
static uint32_t short_type(const struct notes_note *note, const struct weft_rich_value *value)
{
    if (note->form == WEFT_NOTE_MARK || value->type != WEFT_RICH_JSON ||
        !span_equal((struct span){value->key, value->key_size}, notes_word(NOTES_TYPE)))
        return 0;
    uint32_t number = notes_find_word((struct span){value->json, value->json_size}) - TYPE_BASE;
    return number <= TYPE_MAX ? number : 0;
}

static bool put_note(struct notes_writer *writer, const struct notes_note *note)
{
    uint32_t sides = note->refs[0].side | note->refs[1].side << 1;
    uint32_t type = 0;
    assert(note->form < WEFT_NOTE_CANCEL && (note->form == WEFT_NOTE_MARK || sides == 0));
    for (size_t i = 0; i < note->values.count; i++)
        type |= short_type(note, &note->values.all[i]);
    uint8_t form = (uint8_t)(note->form | sides << SIDES_SHIFT | type << TYPE_SHIFT);
    if (weft_buffer_append(&writer->body, &form, 1) != WEFT_OK)
        return false;
    for (uint32_t i = 0; i < notes_ref_count(note->form); i++)
        if (!put_ref(writer, note->refs[i].id))
            return false;
    if (!put_number(writer, note->values.count - (type != 0)))
        return false;
    for (size_t i = 0; i < note->values.count; i++)
        if (short_type(note, &note->values.all[i]) == 0 && !put_pair(writer, &note->values.all[i]))
            return false;
    return true;
}

enum weft_status notes_writer_add(struct notes_writer *writer, const struct notes_note *note)
{
    struct notes_writer before = *writer;
    enum weft_status status = WEFT_OK;
    if (!put_note(writer, note))
        status = WEFT_NO_MEMORY;
    else if (COUNT_BYTES_MAX + writer->names_size + writer->body.size > NOTES_RUN_BYTES_MAX ||
             writer->names.size / sizeof(struct weft_id) > NAMES_WRITTEN_MAX)
        status = WEFT_LIMIT;
    if (status == WEFT_OK) {
        writer->count++;
        return WEFT_OK;
    }
    writer->names.size = before.names.size;
    writer->names_size = before.names_size;
    writer->strings.size = before.strings.size;
    writer->body.size = before.body.size;
    return status;
}

enum weft_status notes_writer_end(struct weft_buffer *out, const struct notes_writer *writer)
{
    size_t size = out->size;
    enum weft_status status =
        payload_refs_encode(out, writer->run, (const void *)writer->names.data,
                            writer->names.size / sizeof(struct weft_id));
    if (status == WEFT_OK)
        status = weft_buffer_append(out, writer->body.data, writer->body.size);
    if (status != WEFT_OK)
        out->size = size;
    return status;
}
