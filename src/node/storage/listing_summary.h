// SPDX-License-Identifier: MIT
// Computes the metadata that a list shows about a document besides its name and time: who changed
// it last, its first line, its title, its kind and its open comments. May include: base/, codec/,
// weft/, node/limits.h, rich/formats/.
#ifndef WEFT_NODE_LISTING_SUMMARY_H
#define WEFT_NODE_LISTING_SUMMARY_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>
#include <weft/labels.h>

#include "base/bytes.h"
#include "codec/arrival_times.h"
#include "node/limits.h"

/// The values `title`, `folder`, `weft/path` and `trashed` of a document's root.
struct summary_heading {
    bool trashed;
    size_t title_size; // 0: it has no title, or one that is not a string
    uint8_t title[4 * SUMMARY_TITLE_CHARACTERS];
    size_t folder_size; // 0: it is in none
    uint8_t folder[SUMMARY_FOLDER_BYTES_MAX];
    size_t path_size;
    uint8_t path[SUMMARY_PATH_BYTES_MAX];
};

/// What lists show about a document. The texts are UTF-8, without a NUL.
struct summary {
    struct summary_heading heading;
    bool rich;
    uint32_t comments;      // threads that are not resolved
    size_t changed_by_size; // 0: unknown
    size_t first_line_size;
    uint8_t changed_by[WEFT_AUTHOR_BYTES_MAX];
    uint8_t first_line[4 * SUMMARY_LINE_CHARACTERS];
};

/// Reads a document's title, folder and trash flag. A long title is shortened, and an invalid
/// folder is ignored. If memory runs out, they are empty. Cost: O(values of the root), once the
/// notes are indexed.
void summary_read_heading(struct summary_heading *heading_out, const struct weft_doc *doc);

/// Computes what lists show about a document. If memory runs out, some fields stay empty.
/// Cost: O(runs + comments); reads only the first lines of the text.
struct summary summary_of(struct span name, const struct weft_doc *doc, const struct times *times);

/// Returns whether a document is in the trash; false if memory runs out.
static inline bool summary_is_trashed(const struct weft_doc *doc)
{
    struct summary_heading heading;
    summary_read_heading(&heading, doc);
    return heading.trashed;
}

/// Returns the title, borrowed from `heading`; empty if there is none.
static inline struct span summary_title(const struct summary_heading *heading)
{
    return (struct span){heading->title, heading->title_size};
}

/// Returns the path of the folder, borrowed from `heading`; empty if there is none.
static inline struct span summary_folder(const struct summary_heading *heading)
{
    return (struct span){heading->folder, heading->folder_size};
}

/// Returns the folder in which lists have a document: its own, or else its file's directory. Only a
/// path with an ending, such as `team/plan.md`, counts as that of a file. The result is borrowed.
struct span summary_listed_folder(struct span folder, struct span path);

/// Returns the value for document_path_open(), borrowed from `heading`; empty if there is none.
static inline struct span summary_path(const struct summary_heading *heading)
{
    return (struct span){heading->path, heading->path_size};
}

/// Returns the name of the last author, borrowed from `summary`; empty if unknown.
static inline struct span summary_changed_by(const struct summary *summary)
{
    return (struct span){summary->changed_by, summary->changed_by_size};
}

/// Returns the start of the first line that is not blank, front matter or just the document's name;
/// borrowed from `summary`.
static inline struct span summary_first_line(const struct summary *summary)
{
    return (struct span){summary->first_line, summary->first_line_size};
}

#endif
