// SPDX-License-Identifier: MIT
// Links and passes: claims signed by a node. No node has to remember them.
//
//   base64url( MAC 16 | flags, issued, expires, [right, pattern ...], creator, subject ... )
//                      `- msgpack without empty items at the end, so a link to "notes" has only 52
//                         characters
//
// docs/reference/access-format.md is normative. All nodes with the same key accept them. Times are
// whole seconds. Long lists of groups are compressed. May include: base/, codec/pack.h,
// node/ports.h, io/access/claims.h.
#ifndef WEFT_IO_ACCESS_SIGNED_TICKET_H
#define WEFT_IO_ACCESS_SIGNED_TICKET_H

#include <stddef.h>
#include <stdint.h>

#include <weft/memory.h>

#include "base/bytes.h"
#include "io/access/claims.h"
#include "node/ports.h"

#define TICKET_TEXT_BYTES 2800U // with its NUL; a cookie must fit into the head of an answer
#define TICKET_GUEST_BYTES 8U
#define TICKET_SERIAL_MAX 0xffffffU

struct ticket_key {
    uint8_t bytes[32];
};

struct ticket {
    struct claims claims;
    uint32_t serial;   // of a link: random, from 1 to TICKET_SERIAL_MAX; tells equal ones apart
    uint64_t signer;   // the fingerprint of the key of the token that it ends with; 0: none
    bool lasting;      // a pass made from it lasts as long as it is used
    struct span guest; // TICKET_GUEST_BYTES that distinguish guests of one link, or empty
};

/// Writes the name by which a link can be revoked. All passes that are made from it give the same.
void ticket_link_name(uint8_t name_out[LINK_NAME_BYTES], const struct ticket *ticket);

/// Derives the key for tickets from the key that the nodes share.
void ticket_key_derive(struct ticket_key *key_out, const uint8_t shared[32]);

/// Writes a ticket.
/// @param text_out TICKET_TEXT_BYTES.
/// @return false if it is too long or memory runs out.
bool ticket_write(char *text_out, const struct ticket *ticket, const struct ticket_key *key);

/// Reads a ticket that was signed with `key`. Does not check whether it has expired.
/// @param ticket_out Borrows from `bytes` and `lists`.
/// @return false if it is not signed, has an unknown item or flag, or memory runs out.
bool ticket_read(struct ticket *ticket_out, struct weft_buffer *bytes, struct claims_lists *lists,
                 struct span text, const struct ticket_key *key);

#endif
