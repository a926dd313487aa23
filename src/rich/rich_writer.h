// SPDX-License-Identifier: MIT
// What libweft itself needs of a writer of notes, beyond weft/rich.h. May include: weft/.
#ifndef WEFT_RICH_WRITER_H
#define WEFT_RICH_WRITER_H

#include <weft/rich.h>

/// Creates a writer of initial content: each run gets the reserved agent whose id is its hash.
/// weft_rich_new() returns provisional ids, which are only valid in this writer until the commit.
/// @return As weft_rich_writer_create().
enum weft_status rich_writer_create_initial(struct weft_rich_writer **writer_out,
                                            struct weft_doc *doc, enum weft_run_kind kind);

/// Like weft_rich_set(), but writes nothing without values, and several notes if one is too small.
enum weft_status rich_writer_set_all(struct weft_rich_writer *writer, struct weft_id subject,
                                     struct weft_rich_values values);

/// Like weft_rich_new(), but writes several notes if one is too small.
enum weft_status rich_writer_new_all(struct weft_id *box_out, struct weft_rich_writer *writer,
                                     struct weft_rich_values values);

#endif
