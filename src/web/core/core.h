// SPDX-License-Identifier: MIT
// libweft as a WebAssembly module: what the exports share, and how to call them.
//
//   JavaScript                    the module, which imports nothing
//   resize, write to memory   ->  bytes for the call, borrowed; JavaScript frees them
//   f(handle, offset, length) ->  an exported function: a status, or a plain number
//   read *answer()            <-  views into the module's memory, valid until the next call
//
// Handles and offsets are u32, agents and seqs u64 (BigInt), positions and lengths UTF-16 units as
// u32. All documents share one memory, and freed bytes are reused. The answer is the only global;
// "Answer:" in an export's comment says what it leaves there. A failed assert traps: after a
// RuntimeError, none of the module's documents can be trusted.
// May include: weft/.
#ifndef WEFT_WEB_CORE_CORE_H
#define WEFT_WEB_CORE_CORE_H

#include <weft/weft.h>

/// Makes a function part of the module's interface.
#define CORE_EXPORT(name) __attribute__((export_name(#name))) name

enum {
    CORE_PARTS = 3,
    CORE_NUMBERS = 8,
    CORE_EPOCH_SIZE = 24, // u64 counter, big-endian, and 16 random bytes, as on the wire
};

/// Where bytes are, in the module's memory.
struct core_view {
    uint32_t offset;
    uint32_t length;
};

/// What a call returns besides its status. Little-endian, like everything in WebAssembly.
struct core_answer {
    struct core_view parts[CORE_PARTS]; // at 0: bytes; most calls fill only the first
    struct core_view patches;           // at 24: core_patches_begin()
    uint32_t patches_lost;              // at 32: no memory for them; reread the text
    uint32_t handle;                    // at 36: of the object that was created
    uint64_t numbers[CORE_NUMBERS];     // at 40
};

/// The answer. Each call overwrites the fields that it returns.
extern struct core_answer core_answer;

/// An empty buffer whose bytes are part `index` once core_give() is called.
struct weft_buffer *core_part(unsigned index);
/// Puts the parts into the answer, if the call succeeded.
/// @return status.
enum weft_status core_give(enum weft_status status);
/// Puts a new object's handle into the answer, if the call succeeded.
/// @return status.
enum weft_status core_give_handle(enum weft_status status, const void *handle);
/// Appends to a part: little-endian, unaligned.
enum weft_status core_put_u32(struct weft_buffer *out, uint64_t value);
enum weft_status core_put_u64(struct weft_buffer *out, uint64_t value);

/// Inserts at an index in UTF-16 units. The complete module replaces the small one's definition.
enum weft_status core_insert(struct weft_doc *doc, uint32_t index, const uint8_t *text,
                             size_t size);

struct conflict_search;
/// As conflicts_visit(). The complete module replaces this too, since only it can read moves.
enum weft_status core_visit_conflicts(const struct conflict_search *search);

/// Starts recording changes to a document's text as patches, in order: u32 index, u32 deleted, u32
/// size of the text, and the inserted text. Index and deleted are UTF-16 units of the text at that
/// point. An insert that continues the previous one extends its patch.
void core_patches_begin(struct weft_doc *doc);
/// @return status.
enum weft_status core_patches_end(struct weft_doc *doc, enum weft_status status);

#endif
