// SPDX-License-Identifier: MIT
// Archives: what a reader finds in them, and that weft writes the same bytes for the same records.
#include <criterion/criterion.h>

#include "codec/archive.h"
#include "codec/wire.h"
#include "golden.h"

static void say_document(struct golden *golden, const struct archive_record *record)
{
    struct weft_doc_options options = {.name = record->name.data,
                                       .name_size = record->name.size,
                                       .epoch = wire_epoch_decode(record->body.data)};
    struct span history = {record->body.data + WIRE_EPOCH_SIZE,
                           record->body.size - WIRE_EPOCH_SIZE};
    struct weft_apply_result result;
    struct weft_buffer buffer;
    struct weft_doc *doc;
    struct times times;
    struct span delta;
    times_init(&times, NULL);
    weft_buffer_init(&buffer, NULL);
    cr_assert_eq(archive_read_history(&delta, &times, history), WEFT_OK);
    cr_assert_eq(weft_doc_create(&doc, &options), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    cr_assert_eq(weft_doc_text(&buffer, doc), WEFT_OK);
    golden_say_hex(golden, "epoch", (struct span){record->body.data, WIRE_EPOCH_SIZE});
    golden_say_text(golden, "text", span_of_buffer(&buffer));
    golden_say(golden, "last edit at %llu", (unsigned long long)times_newest(&times));
    buffer.size = 0;
    cr_assert_eq(archive_put_history(&buffer, &times, delta), WEFT_OK);
    cr_assert(span_equal(span_of_buffer(&buffer), history));
    weft_buffer_finish(&buffer);
    times_finish(&times);
    weft_doc_destroy(doc);
}

/// @return whether there is no damage.
static bool say_records(struct golden *golden, struct archive_reader *reader,
                        struct weft_buffer *again)
{
    struct archive_record record;
    bool is_intact = true;
    for (;;) {
        size_t offset = reader->offset;
        enum weft_status status = archive_reader_next(reader, &record);
        if (status == WEFT_NOT_FOUND)
            return is_intact;
        is_intact &= status == WEFT_OK && archive_is_intact(&record);
        if (status) {
            golden_say(golden, "bytes %zu to %zu are damaged", offset, reader->offset - 1);
            continue;
        }
        golden_say_text(golden, record.kind == ARCHIVE_FILE ? "file" : "document", record.name);
        if (!archive_is_intact(&record))
            golden_say(golden, "its body is damaged");
        else if (record.kind == ARCHIVE_FILE)
            golden_say_text(golden, "content", record.body);
        else
            say_document(golden, &record);
        cr_assert_eq(archive_put_record(again, again->size, reader->marker, &record), WEFT_OK);
    }
}

Test(golden, archives)
{
    struct golden golden;
    golden_open(&golden, "archive.txt");
    while (golden_next(&golden)) {
        struct archive_reader reader;
        struct weft_buffer again;
        weft_buffer_init(&again, NULL);
        enum weft_status status = archive_reader_init(&reader, golden_bytes(&golden, "bytes"));
        cr_assert_eq(archive_put_header(&again, 1), WEFT_OK);
        if (status)
            golden_say(&golden, status == WEFT_UNSUPPORTED ? "newer" : "the header is damaged");
        bool is_intact = status != WEFT_UNSUPPORTED && say_records(&golden, &reader, &again);
        if (status != WEFT_UNSUPPORTED)
            golden_say(&golden, reader.has_ended ? "end" : "incomplete");
        golden_check_said(&golden);
        struct archive_record end = {.kind = ARCHIVE_END};
        cr_assert_eq(archive_put_record(&again, again.size, reader.marker, &end), WEFT_OK);
        if (status == WEFT_OK && is_intact && reader.has_ended)
            golden_check_bytes(&golden, "bytes", span_of_buffer(&again));
        weft_buffer_finish(&again);
    }
    golden_close(&golden, 8);
}
