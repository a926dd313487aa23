// SPDX-License-Identifier: MIT
// Reads LMDB's data file without trusting it: with pread, and every number is checked before use.
//
// LMDB itself trusts its file. A truncated file ends in SIGBUS, a flipped bit in a wild pointer. So
// store_lmdb_open() checks a data directory here before mapping it, and `check` never maps it at
// all.
//
//   page 0, 1   meta pages; transaction n writes page n mod 2
//   meta        -> tree of free pages  (transaction -> list of page numbers)
//               -> main tree           (name of a table -> that table's root)
//   tree        branch pages above leaf pages; a value is in its leaf or in overflow pages
//
// Every page of the file is either in one tree or on the free list, once. Pages that are neither
// are lost, which is harmless. Source: the file format of LMDB 0.9 (data version 1), 64-bit,
// little-endian. May include: base/, weft/.
#ifndef WEFT_IO_STORE_PAGE_READER_H
#define WEFT_IO_STORE_PAGE_READER_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "base/bytes.h"

/// No page: the root of an empty tree.
#define STORE_LMDB_PAGE_NONE UINT64_MAX
/// Greatest depth of a tree, as in LMDB's own cursors.
#define STORE_LMDB_DEPTH_MAX 32

struct store_lmdb_file {
    int fd;
    uint32_t page_bytes;
    uint64_t size;
};

/// The root record of a tree, from a meta page or the main tree.
struct store_lmdb_tree {
    uint32_t flags; // wider than in the file, so that no padding disturbs memcmp()
    uint32_t depth;
    uint64_t branch_pages;
    uint64_t leaf_pages;
    uint64_t overflow_pages;
    uint64_t entries;
    uint64_t root;
};

/// One committed state of the whole file.
struct store_lmdb_root {
    uint64_t map_bytes;
    uint64_t last_page;
    uint64_t transaction;
    struct store_lmdb_tree free_tree;
    struct store_lmdb_tree main_tree;
};

/// Opens DIR/data.mdb for reading and checks both meta pages.
///
/// @param error STORE_LMDB_ERROR_BYTES, set on failure.
/// @return WEFT_OK; WEFT_NOT_FOUND: there is no file, or no transaction in it; WEFT_MALFORMED;
/// WEFT_STORAGE. On failure nothing is open.
WEFT_MUST_USE enum weft_status store_lmdb_file_open(struct store_lmdb_file *file, const char *path,
                                                    char *error);
void store_lmdb_file_close(struct store_lmdb_file *file);

/// Reads the newest state, and the file's current size. A running writer does not overwrite the
/// pages of a state while a reader that began earlier exists.
/// @return WEFT_OK, WEFT_MALFORMED or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status store_lmdb_file_root(struct store_lmdb_file *file,
                                                    struct store_lmdb_root *root_out, char *error);

/// Returns whether the file ends before the last page of `root`. This alone is no damage: pages at
/// the end of the file that a transaction took and released are never written.
bool store_lmdb_file_short(const struct store_lmdb_file *file, const struct store_lmdb_root *root);

// -------------------------------------------------------------------------------------------- walk

/// A record of a leaf. Borrowed for the call.
struct store_lmdb_leaf {
    struct span key;
    uint16_t flags;           // STORE_LMDB_LEAF_*
    struct span inline_value; // `data` NULL: the value is in overflow pages
    uint64_t overflow_page;
    uint64_t size; // size of the value
};

#define STORE_LMDB_LEAF_BIG 1   // the value is in overflow pages
#define STORE_LMDB_LEAF_TABLE 2 // the value is the root record of a tree

/// A walk through the trees of one state. Marks the pages it finds.
struct store_lmdb_walk {
    const struct store_lmdb_file *file;
    const struct store_lmdb_root *root;
    void (*damage)(void *context, const char *text); // called for each problem; may be NULL
    void *context;
    uint64_t damages;        // problems so far
    uint64_t pages;          // pages in trees so far
    uint64_t pages_free;     // pages on the free list so far
    uint64_t pages_past_end; // problems with pages beyond the end of the file
    // Private to the walk.
    uint64_t page_count; // complete pages in the file
    uint8_t *seen;       // one bit for each page
    uint8_t *levels;     // one page for each level
    char first[256];     // the first problem's text
};

/// Initializes a walk. `walk` must have file, root, damage and context set.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status store_lmdb_walk_init(struct store_lmdb_walk *walk);
void store_lmdb_walk_finish(struct store_lmdb_walk *walk);

/// Visits the records of a tree in order. Damaged parts are reported and skipped.
///
/// @param name For reports.
/// @param visit Returns whether to continue; may be NULL.
/// @return WEFT_OK, or WEFT_STORAGE if the file could not be read.
WEFT_MUST_USE enum weft_status store_lmdb_walk_tree(
    struct store_lmdb_walk *walk, const struct store_lmdb_tree *tree, const char *name,
    bool (*visit)(void *context, const struct store_lmdb_leaf *leaf), void *context);

/// Walks the list of free pages.
WEFT_MUST_USE enum weft_status store_lmdb_walk_free(struct store_lmdb_walk *walk);

/// The greatest number of tables in a file; more are damage.
#define STORE_LMDB_TREES_MAX 16

struct store_lmdb_table_root {
    char name[32];
    struct store_lmdb_tree tree;
};

/// Walks the main tree and collects the tables' roots.
WEFT_MUST_USE enum weft_status
store_lmdb_walk_main(struct store_lmdb_walk *walk,
                     struct store_lmdb_table_root roots_out[STORE_LMDB_TREES_MAX],
                     unsigned *count_out);

/// Walks through the main tree and all tables in it. Checks only their structure.
WEFT_MUST_USE enum weft_status store_lmdb_walk_all_tables(struct store_lmdb_walk *walk);

/// Decodes the root record of a tree from a leaf of the main tree.
/// @return WEFT_OK or WEFT_MALFORMED.
WEFT_MUST_USE enum weft_status store_lmdb_tree_decode(struct store_lmdb_tree *tree_out,
                                                      struct span bytes);

/// Reads a value from overflow pages.
/// @param bytes Space for `leaf->size` bytes.
WEFT_MUST_USE enum weft_status store_lmdb_file_overflow(const struct store_lmdb_file *file,
                                                        const struct store_lmdb_leaf *leaf,
                                                        uint8_t *bytes);

/// Reports a problem found by the caller.
void store_lmdb_walk_damage(struct store_lmdb_walk *walk, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
