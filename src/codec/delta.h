// SPDX-License-Identifier: MIT
// Deltas: runs as bytes. docs/reference/delta-format.md is normative. The layout in short:
//
//   ONE:     u8 bits | u64 agent | varint seq | what the bits say | T       an insert or a delete
//   other:   u8 version | u8 flags | varint agents, that many u64 ids
//   SINGLE:  F L P T of one row, one after the other
//   other:   varint rows | varint size of F, of L, of P, of T | F | L | P | T
//
//   F  per row: varint bits, then the fields that differ from the prediction
//   L  per row, unless its length is 1: the length; for an unknown kind: size of the payload
//   P  per insert, delete and undelete: seq of the parent or of the first target, as a difference
//   T  UTF-8 of inserts and of what undeletes name; payloads
//
// May include: base, crdt.
#ifndef WEFT_CODEC_DELTA_H
#define WEFT_CODEC_DELTA_H

#include <weft/doc.h>

#include "base/map.h"
#include "crdt/rga.h"

enum {
    DELTA_VERSION = 0,
    DELTA_AGENTS_INLINE = 4,
};

/// Format limits. Greater numbers are malformed.
#define DELTA_SEQ_MAX (UINT64_C(1) << 48)

/// State of an agent in the delta's table, used for predictions.
struct delta_agent {
    uint64_t next;    // seq after its last row in this delta
    uint64_t touched; // seq of its last inserted or named element
    bool seen;        // has had a row
};

// ---------------------------------------------------------------------------------------- decoding

/// Reads the runs of a delta one by one. The bytes are untrusted: any input gives runs or an error,
/// and memory is limited by its size.
struct delta_reader {
    struct span agents; // 8 bytes each
    uint32_t agent_count;
    bool is_one;        // the delta consists of `one`
    bool single;        // F, L, P and T all come from `fields`
    bool text_apart;    // inserts have no text here (snapshots)
    bool ascii;         // all of T is ASCII
    uint64_t rows;      // rows left
    struct span fields; // the rest of F, L, P and T
    struct span lengths;
    struct span positions;
    struct span text;
    uint32_t agent;      // index of the previous row's agent
    uint64_t lamport;    // prediction; 0 before the first row
    struct weft_run one; // from a delta that begins with ONE_MARK
    struct delta_agent inline_states[DELTA_AGENTS_INLINE];
    struct delta_agent *states;
    struct weft_allocator allocator;
};

/// Opens a delta.
/// @param bytes Borrowed as long as the reader is used.
/// @param allocator Used if there are more than DELTA_AGENTS_INLINE agents.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_UNSUPPORTED or WEFT_NO_MEMORY.
enum weft_status delta_reader_init(struct delta_reader *reader,
                                   const struct weft_allocator *allocator, struct span bytes);
void delta_reader_finish(struct delta_reader *reader);
/// Returns how many rows a delta says it has, without checking them; never more than it has bytes.
/// Cost: O(1).
uint64_t delta_count_rows(struct span bytes);

/// Reads the next run. Its text is borrowed from the bytes. The text of an insert or undelete is
/// valid UTF-8 with `length` characters, unless it is stored separately.
/// @param run Undefined after an error.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_UNSUPPORTED, or WEFT_NOT_FOUND after the last run.
enum weft_status delta_reader_next(struct delta_reader *reader, struct weft_run *run);

/// Reads the most common delta: a keystroke, or another single insert or delete.
/// @param run Undefined after false.
/// @return false if it is something else or malformed; use delta_check() to find out.
bool delta_read_one(struct weft_run *run, struct span bytes);

/// The contents of a whole delta.
struct delta_totals {
    struct rga_need need; // of all its runs
    uint64_t atoms;
    uint64_t lamport; // the greatest of any atom
    uint32_t kinds;   // one bit for each kind of run
};

/// Checks a whole delta.
/// @param text_apart Whether its text must be stored separately.
/// @return as delta_reader_init().
enum weft_status delta_check(struct delta_totals *totals_out,
                             const struct weft_allocator *allocator, struct span bytes,
                             bool text_apart);

// ---------------------------------------------------------------------------------------- encoding

/// A run before it is written: a row of the log, a part of one, or several connected ones.
struct delta_row {
    uint32_t kind;
    bool flag;
    bool behind;
    uint32_t agent; // local index
    uint32_t seq;
    uint32_t lamport;
    uint32_t length; // 0: none
    uint32_t target_agent;
    uint32_t target_seq;
    uint32_t payload_size;
};

/// Writes rows of a log into a delta. Reused for other deltas, so that it usually allocates
/// nothing.
struct delta_writer {
    struct weft_buffer agents; // ids
    struct weft_buffer fields;
    struct weft_buffer lengths;
    struct weft_buffer positions;
    struct weft_buffer text;
    struct weft_buffer states; // struct delta_agent for each of `agents`
    struct map numbers;        // local index -> number in this delta
    struct delta_row pending;  // not written yet, because the next row may continue it
    bool text_apart;
    uint64_t rows;   // written
    uint32_t author; // local index of the previous row's author
    uint32_t agent;  // its number; 0 before the first row
    uint64_t lamport;
};

/// Initializes a writer. Allocates nothing.
void delta_writer_init(struct delta_writer *writer, const struct weft_allocator *allocator);
void delta_writer_finish(struct delta_writer *writer);
/// Starts a new delta.
/// @param text_apart Leave out the text of inserts.
void delta_writer_begin(struct delta_writer *writer, bool text_apart);
/// Adds atoms [first, end) of a row.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status delta_writer_add(struct delta_writer *writer, const struct rga *rga,
                                  const struct op *op, uint32_t first, uint32_t end);
/// Adds the text of the last row, an undelete, or a part of this text.
enum weft_status delta_writer_add_text(struct delta_writer *writer, struct span text);
/// Returns the greatest size that the delta can have.
size_t delta_writer_size(const struct delta_writer *writer);
/// Appends the delta, or nothing if no row was added.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status delta_writer_end(struct delta_writer *writer, const struct rga *rga,
                                  struct weft_buffer *out);

#endif
