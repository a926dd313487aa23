// SPDX-License-Identifier: MIT
// The envelope of every message between nodes. If the cluster has a key, messages are authenticated
// and encrypted.
//
//   | magic "wft" 3 | form 1 | sender 16 | number 8 | body ... | key id 8 | nonce 24 | tag 16 |
//                     |                               `- sealed    `- only when it is sealed
//                     `- version << 4 | sealed << 3 | kind
//
// `sender` is random for each seal_begin(), which means for each process. The nonce of
// XChaCha20-Poly1305 is a keyed hash of 16 random bytes and the whole message. So even two copies
// of a running machine, with the same random generator, use a nonce twice only for the same
// message, which reveals nothing. The header is authenticated with the body. A reply also
// authenticates the header of its request, so it cannot answer another one. Without a key, the
// same header is sent with a plain body, on loopback only.
//
// Opening takes one pass over bytes that are already in memory (less than 1 ms per MiB) and
// allocates nothing. It does not prevent that somebody records an authentic message and sends it
// again. For this reason, numbers only increase on a pipe, and the bus counts a pipe only while its
// peer answers to current messages (io/peers/bus.h). Replies are bound to requests, and all
// messages between nodes are idempotent.
//
// Threads: a struct sealer belongs to one thread.
#ifndef WEFT_IO_PEERS_SEAL_H
#define WEFT_IO_PEERS_SEAL_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "base/bytes.h"

#define SEAL_HEADER_BYTES 28
#define SEAL_ID_BYTES 8
#define SEAL_NONCE_BYTES 24
#define SEAL_TAG_BYTES 16
#define SEAL_TRAILER_BYTES (SEAL_ID_BYTES + SEAL_NONCE_BYTES + SEAL_TAG_BYTES)
#define SEAL_OVERHEAD_BYTES (SEAL_HEADER_BYTES + SEAL_TRAILER_BYTES)
#define SEAL_SENDER_BYTES 16
#define SEAL_KEY_BYTES 32
#define SEAL_KEYS_MAX 8 // of a cluster at the same time; changing the key needs two

/// The purpose of a message. A message never opens as another kind.
enum seal_kind {
    SEAL_BUS,
    SEAL_REQUEST,
    SEAL_REPLY,
};

/// The cluster's keys, or none: then messages are not encrypted. The first one encrypts and signs.
struct seal_keys {
    uint32_t count;   // these decrypt messages of other nodes
    uint32_t signing; // at least `count`: links signed with one of these are valid
    uint8_t bytes[SEAL_KEYS_MAX][SEAL_KEY_BYTES];
};

/// Creates envelopes. One for each direction and thread.
struct sealer {
    uint8_t sender[SEAL_SENDER_BYTES];
    uint64_t number; // number of the last message
};

/// The result of opening an envelope.
enum seal_verdict {
    SEAL_OPENED,
    SEAL_FOREIGN,   // not a message of weft, or incomplete
    SEAL_VERSION,   // a version that this build does not know
    SEAL_MISPLACED, // another kind than expected
    SEAL_UNSEALED,  // not encrypted, but we have a key
    SEAL_KEYLESS,   // encrypted, but we have no key
    SEAL_STRANGE,   // encrypted with a key that we do not have
    SEAL_FORGED,    // an altered message, or a reply to another request
    SEAL_REPEATED,  // reported by the bus: authentic, but its number did not increase
};
#define SEAL_VERDICT_COUNT (SEAL_REPEATED + 1)

struct seal_opened {
    uint8_t sender[SEAL_SENDER_BYTES];
    uint64_t number;
    struct span body; // inside the bytes that were opened
};

/// Reads a cluster key file: keys of 64 hex digits, one per line. Keys after a line
/// `only-signatures` keep links valid, but admit no nodes. Empty lines and lines with # are
/// ignored. Fails if the file cannot be read, contains anything else, or can be read or written by
/// others.
/// @param error Receives one line about a failure.
/// @return WEFT_OK, WEFT_NOT_FOUND (cannot be read), WEFT_MALFORMED or WEFT_LIMIT (permissions).
WEFT_MUST_USE enum weft_status seal_read_keys(struct seal_keys *keys_out, const char *path,
                                              char *error, size_t error_size);

/// Initializes libsodium. Call this once, before all other functions here and before starting
/// threads.
/// @return false if libsodium is not available.
WEFT_MUST_USE bool seal_start(void);
/// Initializes a sealer with a new random sender.
void seal_begin(struct sealer *sealer);
/// Returns the size of an envelope for a body of `body_size` bytes.
size_t seal_size(const struct seal_keys *keys, size_t body_size);
/// Completes `envelope`, which has seal_size() bytes and already contains the body at
/// SEAL_HEADER_BYTES.
/// @param request For SEAL_REPLY: the envelope that it answers, at least its header; otherwise
/// empty.
void seal_close(struct sealer *sealer, const struct seal_keys *keys, enum seal_kind kind,
                struct span request, uint8_t *envelope, size_t body_size);
/// Opens an envelope in place. Unless the result is SEAL_OPENED, `envelope` may be overwritten and
/// `opened_out` is unchanged.
WEFT_MUST_USE enum seal_verdict seal_open(struct seal_opened *opened_out,
                                          const struct seal_keys *keys, enum seal_kind kind,
                                          struct span request, uint8_t *envelope, size_t size);
/// Returns an English phrase for logs. Static.
const char *seal_verdict_text(enum seal_verdict verdict);

#endif
