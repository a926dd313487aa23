// SPDX-License-Identifier: MIT
// Reads arbitrary bytes as an archive. No fuzzer finds a checksum, so they are also used as the
// name and the body of a record whose checksums are right.
#include "target.h"

#include "codec/archive.h"
#include "codec/wire.h"

static void read_document(struct span body)
{
    struct times times;
    struct times later;
    struct span delta;
    if (body.size < WIRE_EPOCH_SIZE)
        return;
    struct span history = {body.data + WIRE_EPOCH_SIZE, body.size - WIRE_EPOCH_SIZE};
    times_init(&times, NULL);
    times_init(&later, NULL);
    if (archive_read_history(&delta, &times, history) == WEFT_OK) {
        REQUIRE(delta.size > 0 && delta.data + delta.size == body.data + body.size, "the delta");
        REQUIRE(times_add_since(&later, &times, (struct span){0}) == WEFT_OK, "copying the times");
        REQUIRE(times_newest(&later) == times_newest(&times), "the copy has other times");
    }
    times_finish(&later);
    times_finish(&times);
}

/// An archive in which the reader finds no damage must be the one that a writer makes of its
/// records.
static void read_archive(struct span bytes)
{
    struct archive_reader reader;
    struct archive_record record;
    struct weft_buffer again;
    weft_buffer_init(&again, NULL);
    bool is_intact = archive_reader_init(&reader, bytes) == WEFT_OK;
    uint32_t level = is_intact ? reader.level : 1; // no writer uses a level that readers refuse
    REQUIRE(archive_put_header(&again, level) == WEFT_OK, "memory");
    for (;;) {
        size_t offset = reader.offset;
        enum weft_status status = archive_reader_next(&reader, &record);
        if (status == WEFT_NOT_FOUND)
            break;
        REQUIRE(offset < reader.offset && reader.offset <= bytes.size, "no progress at %zu",
                offset);
        is_intact &= status == WEFT_OK && archive_is_intact(&record);
        if (status == WEFT_OK && record.kind == ARCHIVE_DOCUMENT)
            read_document(record.body);
        if (is_intact)
            REQUIRE(archive_put_record(&again, again.size, reader.marker, &record) == WEFT_OK,
                    "memory");
    }
    record = (struct archive_record){.kind = ARCHIVE_END};
    REQUIRE(archive_put_record(&again, again.size, reader.marker, &record) == WEFT_OK, "memory");
    REQUIRE(span_equal(span_of_buffer(&again), bytes) == (is_intact && reader.has_ended),
            "the reader and the writer disagree");
    weft_buffer_finish(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    read_archive((struct span){bytes, size});
    if (size < 2 || bytes[1] > size - 2)
        return 0;
    struct archive_record records[] = {{.kind = bytes[0],
                                        .name = {bytes + 2, bytes[1]},
                                        .body = {bytes + 2 + bytes[1], size - 2 - bytes[1]}},
                                       {.kind = ARCHIVE_END}};
    struct weft_buffer made;
    weft_buffer_init(&made, NULL);
    REQUIRE(archive_put_header(&made, 1) == WEFT_OK, "memory");
    for (size_t i = 0; i < 2; i++)
        REQUIRE(archive_put_record(&made, made.size, 7, &records[i]) == WEFT_OK, "memory");
    read_archive(span_of_buffer(&made));
    weft_buffer_finish(&made);
    return 0;
}
