// SPDX-License-Identifier: MIT
// Editing traces: recorded or generated histories of a text, for benchmarks and replay tests.
//
// A file is one JSON object, gzipped or plain. Positions and lengths are Unicode scalars.
//
//   sequential   { startContent: "", endContent,
//                  txns: [{ patches: [[index, deleted, text], ...] }] }
//   concurrent   { kind: "concurrent", endContent, numAgents,
//                  txns: [{ parents: [txn ...], agent, patches: [[...], ...] }] }
//
// The patches of a transaction are applied one after the other, to a document that contains exactly
// the transactions named as parents and all their ancestors. A sequential trace is treated as one
// agent whose transactions each have the previous one as parent.
//
// May include: weft/*.h, base.
#ifndef WEFT_TRACE_TRACE_H
#define WEFT_TRACE_TRACE_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

enum {
    TRACE_NAME_SIZE = 64,
    TRACE_ERROR_SIZE = 256,
    TRACE_PATH_SIZE = 1024,
    TRACE_JSON_BYTES_MAX = 1 << 29, // for an unpacked file; the largest known one has 33 MB
    TRACE_AGENTS_MAX = 1 << 20,
    TRACE_EDITS_MAX = 10000000, // for trace_generate()
    TRACE_AUTHORS_MAX = 256,    // the same; each author needs a replica
};

/// An edit: deletes `deleted` scalars at `index`, then inserts a piece of the trace's text pool.
struct trace_patch {
    uint64_t index;
    uint64_t deleted;
    uint32_t text_offset;
    uint32_t text_size;
};

/// Edits of one agent, based on one version. The first_* fields are indexes into the trace's
/// arrays.
struct trace_txn {
    uint32_t agent;
    uint32_t first_parent;
    uint32_t parent_count;
    uint32_t first_patch;
    uint32_t patch_count;
};

/// A whole trace in flat arrays. The owner calls trace_finish().
struct trace {
    char name[TRACE_NAME_SIZE]; // the file's name, without folders and extensions
    bool concurrent;
    uint32_t agents;
    struct trace_txn *txns; // parents come before their children
    uint32_t txn_count, txn_capacity;
    struct trace_patch *patches;
    uint32_t patch_count, patch_capacity;
    uint32_t *parents; // indexes of txns
    uint32_t parent_count, parent_capacity;
    uint8_t *text; // pool of inserted UTF-8
    uint32_t text_size, text_capacity;
    uint8_t *end_text; // the text at the end, UTF-8
    size_t end_size;
};

/// Reads a trace from a file.
/// @param error_out One line for people, unless the status is WEFT_OK.
/// @return WEFT_OK, WEFT_NOT_FOUND (cannot be read), WEFT_MALFORMED (not a trace), WEFT_LIMIT,
/// WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status trace_load(struct trace *trace_out, const char *path,
                                          char error_out[TRACE_ERROR_SIZE]);

/// Writes the trace as gzipped JSON.
/// @param path NULL means standard output.
/// @return WEFT_OK or WEFT_STORAGE.
WEFT_MUST_USE enum weft_status trace_write(const struct trace *trace, const char *path,
                                           char error_out[TRACE_ERROR_SIZE]);

/// Generates a history of `edits` patches that look like those of people: words typed key by key
/// with corrected mistakes, moves, cuts, pastes and replaced selections. With several authors,
/// there are also concurrent edits, small delays and long offline periods. The same arguments give
/// the same trace. One author gives the sequential form, several give the concurrent one. Its end
/// text is that of the sided policy.
/// @return WEFT_OK, WEFT_LIMIT (more than TRACE_EDITS_MAX or TRACE_AUTHORS_MAX, or zero) or
/// WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status trace_generate(struct trace *trace_out, uint64_t edits,
                                              uint64_t authors, uint64_t seed,
                                              char error_out[TRACE_ERROR_SIZE]);

/// Frees the arrays. The trace may be all zero.
void trace_finish(struct trace *trace);

/// Returns the text that a patch inserts.
static inline const uint8_t *trace_patch_text(const struct trace *trace,
                                              const struct trace_patch *patch)
{
    return trace->text + patch->text_offset;
}

// ---------------------------------------------------------------------------------- making a trace

/// Starts a transaction. Patches added later belong to it.
/// @return false if memory runs out.
bool trace_add_txn(struct trace *trace, uint32_t agent, const uint32_t *parents,
                   uint32_t parent_count);
/// Adds a patch to the last transaction.
/// @return false if memory runs out.
bool trace_add_patch(struct trace *trace, uint64_t index, uint64_t deleted, const uint8_t *text,
                     uint32_t text_size);
/// Copies the text at the end.
/// @return false if memory runs out.
bool trace_set_end_text(struct trace *trace, const uint8_t *text, size_t size);

// ---------------------------------------------------------------------------------- finding traces

/// Returns the folder with recorded traces, $WEFT_TRACES, or NULL if that names no folder.
const char *trace_find_dir(void);

/// The trace files in a folder and its direct subfolders, sorted by path.
struct trace_files {
    char (*paths)[TRACE_PATH_SIZE];
    size_t count;
};
/// Finds trace files. An unreadable folder gives none.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status trace_files_find(struct trace_files *files_out, const char *dir);
void trace_files_finish(struct trace_files *files);

#endif
