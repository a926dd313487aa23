// SPDX-License-Identifier: MIT
// Archives: documents with their histories and files, as one stream.
//
//   archive  magic | u32 level | checksum | records | the end record
//   record   u32 marker | u8 kind | u32 size of name | u64 size of body | name | checksum |
//            body | checksum
//
// A checksum covers the part before it, and that part's offset. The marker is random, and the same
// in all records. So a reader that searches for the next record after damage is misled neither by
// an archive that is attached to a document, nor by a record that somebody has planted in one.
//
// Normative: docs/reference/archive-format.md. May include: base/, codec/arrival_times.h, weft/.
#ifndef WEFT_CODEC_ARCHIVE_H
#define WEFT_CODEC_ARCHIVE_H

#include <weft/doc.h>

#include "base/bytes.h"
#include "codec/arrival_times.h"

enum archive_kind {
    ARCHIVE_DOCUMENT = 1, // the body is its epoch and its history
    ARCHIVE_FILE = 2,     // named as in codec/store_record.h; the body is the file
    ARCHIVE_END = 3,      // without a name and a body
};

/// A record. The spans are borrowed from the archive.
struct archive_record {
    enum archive_kind kind;
    struct span name;
    struct span body;   // not checked yet; `data` is NULL if the archive ends before it does
    size_t body_offset; // in the archive
};

/// Reads the records of an archive in memory, without touching their bodies.
struct archive_reader {
    struct span bytes; // untrusted; borrowed
    size_t offset;     // of the next record
    uint32_t level;
    uint32_t marker;
    bool has_marker; // a record has been read
    bool has_ended;  // the end record has been read
};

/// Starts to read.
/// @return WEFT_OK, WEFT_UNSUPPORTED (`reader->level` is too high), or WEFT_MALFORMED: the header
/// is damaged or missing, but the records may still be read.
WEFT_MUST_USE enum weft_status archive_reader_init(struct archive_reader *reader,
                                                   struct span bytes);
/// Reads the next document or file.
/// @return WEFT_OK; WEFT_MALFORMED after skipping bytes that are no record; or WEFT_NOT_FOUND if no
/// bytes are left. The archive is then incomplete unless `reader->has_ended` is set.
WEFT_MUST_USE enum weft_status archive_reader_next(struct archive_reader *reader,
                                                   struct archive_record *record_out);
/// Checks the body of a record that a reader has returned. Cost: about 1 ms per MB.
bool archive_is_intact(const struct archive_record *record);

/// Appends the header, which begins an archive.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_put_header(struct weft_buffer *out, uint32_t level);
/// Appends a record.
/// @param offset The size of the archive before this record.
/// @param marker The same for all records of an archive. Nobody must be able to guess it.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_put_record(struct weft_buffer *out, uint64_t offset,
                                                  uint32_t marker,
                                                  const struct archive_record *record);

// A history is `u32 size of times | times | delta`. It is also the body of an import over HTTP.

/// Appends a history.
/// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_put_history(struct weft_buffer *out,
                                                   const struct times *times, struct span delta);
/// Adds the times of a history to a table, and finds its delta.
/// @param times NULL: they are not read.
/// @param history Untrusted; `delta_out` borrows from it.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status archive_read_history(struct span *delta_out, struct times *times,
                                                    struct span history);

#endif
