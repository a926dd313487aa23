// SPDX-License-Identifier: MIT
// Messages between nodes: notifications on the bus, and pulls with their responses.
// docs/reference/wire-protocol.md is normative.
//
// Any input can be decoded safely, and decoding allocates nothing. Lists are checked completely
// when a message is decoded; read them with the peer_next_*() functions. May include: base/, weft/,
// codec/cluster_ids.h, codec/pack.h, codec/store_record.h.
#ifndef WEFT_CODEC_PEER_MESSAGE_H
#define WEFT_CODEC_PEER_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"
#include "base/hash_slots.h"
#include "codec/cluster_ids.h"
#include "codec/pack.h"

#define PEER_VERSION 0
#define PEER_NAME_BYTES_MAX 255   // of a node's name or an address
#define PEER_MEMBERS_MAX 256      // in one heartbeat
#define PEER_FEEDS_MAX 16384      // in one list
#define PEER_PEOPLE_MAX 256       // in one document
#define PEER_STATE_BYTES_MAX 1024 // that a person's client sends about them
#define PEER_CHAIN_SIZE 32

/// A feed, as one node sees it: one life of a node's process, and how much of its entries the node
/// has.
struct peer_feed {
    uint64_t incarnation;  // never 0
    uint64_t prefix;       // has entries 1..prefix
    uint64_t continues;    // the incarnation before it on that node; 0: none
    uint64_t continued_to; // how much of that one its node had at the time
};

enum peer_member_state {
    PEER_MEMBER_HERE = 0,
    PEER_MEMBER_LEFT = 1,      // left the cluster
    PEER_MEMBER_FORGOTTEN = 2, // an operator said that it will not return
};

struct peer_member {
    uint64_t incarnation;
    enum peer_member_state state;
    struct span name;
    struct span gossip_address;
    struct span client_address; // empty: unknown
};

/// The digest of a document that has been quiet for a moment.
struct peer_digest {
    struct span document;
    struct weft_epoch epoch;
    struct weft_digest digest;
};

/// The chain over the first `next` atoms of an agent.
struct peer_chain {
    uint64_t agent;
    uint64_t next;
    uint8_t chain[PEER_CHAIN_SIZE];
    uint32_t keeps_each; // 1 if weft_fork_keeps_each() holds for the last of these atoms
};

/// A person in a document.
struct peer_person {
    uint64_t who;
    uint32_t connection; // how many connections the person has had; the latest one counts
    struct span state;   // nil: left
};

/// Announces that the recovery copies of a document have grown.
struct peer_notice {
    uint64_t serial; // counts the sender's notices since its start, from 1
    struct span document;
};

/// A list inside a decoded message.
struct peer_list {
    struct pack_reader reader;
    uint32_t count; // elements left
};

bool peer_next_feed(struct peer_feed *feed_out, struct peer_list *list);
bool peer_next_member(struct peer_member *member_out, struct peer_list *list);
bool peer_next_digest(struct peer_digest *digest_out, struct peer_list *list);
bool peer_next_chain(struct peer_chain *chain_out, struct peer_list *list);
bool peer_next_person(struct peer_person *person_out, struct peer_list *list);
bool peer_next_notice(struct peer_notice *notice_out, struct peer_list *list);
bool peer_next_bytes(struct span *bytes_out, struct peer_list *list);

enum peer_type {
    PEER_ENTRIES = 1,
    PEER_HEARTBEAT = 2,
    PEER_SYNCED = 3,
    PEER_PRESENCE = 4,
    PEER_PULL_RANGE = 16,
    PEER_PULL_CHANGED = 17,
    PEER_PULL_DOCUMENT = 18,
    PEER_PULL_CHAINS = 19,
    PEER_PULL_ACCESS = 20,
    PEER_PULL_BATCH = 21,
    PEER_PULL_COPIES = 22, // only in a batch
    PEER_PULL_SHARD = 23,
    PEER_PULL_OFFER = 24,
    PEER_PART = 25, // only in an offer
    PEER_RANGE = 32,
    PEER_CHANGED = 33,
    PEER_DOCUMENT = 34,
    PEER_CHAINS = 35,
    PEER_BATCH = 36,
    PEER_COPIES = 37,
    PEER_SHARD = 38,
    PEER_OFFERED = 39,
};

enum peer_heartbeat_flag {
    PEER_DRAINING = 1,    // shuts down soon
    PEER_CATCHING_UP = 2, // does not have everything yet
    PEER_READ_ONLY = 4,
    PEER_LEAVING = 8,  // leaves for good: do not dial or count it any more
    PEER_SEEKING = 16, // knows no cluster yet, and has not heard all members that it should join
    PEER_GUARDED = 32, // has access control
    PEER_COPYING = 64, // has never had everything, and knows of a member that has or had more
    PEER_CANNOT_FETCH = 128, // its pulls from a running member or another shard keep failing
};

enum peer_presence_flag {
    PEER_PRESENCE_ALL = 1,     // people connected to the sender who are not mentioned have left
    PEER_PRESENCE_REQUEST = 2, // the sender wants a complete answer
};

enum peer_status {
    PEER_STATUS_OK = 0,
    // RANGE: the journal no longer has the needed entries, so compare documents.
    PEER_STATUS_GONE = 1,
    PEER_STATUS_LATER = 2, // not now: too busy, or the document is damaged here
};

/// A message. Which fields are used depends on `type`; see the tables in
/// docs/reference/wire-protocol.md.
struct peer_message {
    enum peer_type type;
    // ENTRIES, HEARTBEAT: the sender's own feed; requests: only its incarnation.
    struct peer_feed self;
    bool wants_synced;          // ENTRIES
    uint32_t flags;             // HEARTBEAT, PRESENCE
    struct span name;           // HEARTBEAT
    struct span gossip_address; // HEARTBEAT
    struct span pull_address;   // HEARTBEAT; repeats gossip_address
    struct span client_address; // HEARTBEAT
    struct peer_list members;   // HEARTBEAT
    struct peer_list feeds;     // HEARTBEAT, SYNCED, PULL_RANGE, RANGE, CHANGED
    struct peer_list digests;   // HEARTBEAT, CHANGED
    struct cluster_ids cluster; // HEARTBEAT; none: unknown there
    struct span build;          // HEARTBEAT: version of the program
    uint32_t level; // HEARTBEAT: the highest format level that it knows; SHARD: that its shard does
    // ENTRIES, RANGE: journal values; DOCUMENT, PULL_ACCESS: deltas; PULL_BATCH, BATCH: messages;
    // COPIES: keys and values in turn
    struct peer_list entries;
    struct peer_list chains; // CHAINS
    struct peer_list people; // PRESENCE
    struct span times;       // DOCUMENT: when its operations arrived; may be empty
    uint32_t bytes_max;      // PULL_RANGE, PULL_DOCUMENT, PULL_BATCH
    uint32_t count_max;      // PULL_CHANGED
    uint64_t wall_ms; // DOCUMENT for a PULL_ACCESS: the sender's clock; `version` is set, too
    uint64_t checkpoint_incarnation; // PULL_CHANGED, CHANGED
    uint64_t checkpoint;           // PULL_CHANGED, CHANGED: a journal number of the answering node
    uint64_t followed_incarnation; // PULL_CHANGED: of a second, weaker checkpoint; 0: none
    uint64_t followed;             // PULL_CHANGED: its journal number
    uint64_t journal;              // HEARTBEAT: the last journal number on disk; 0: not stated
    uint64_t documents_fetched;    // HEARTBEAT: since the sender started
    uint64_t entries_received;     // HEARTBEAT: the same
    uint64_t adoptions;            // HEARTBEAT, SYNCED: changes whenever the sender adopts feeds
    struct peer_list notices;      // HEARTBEAT
    bool local_only;           // PULL_COPIES: only parts that other nodes do not make themselves
    struct span cursor;        // PULL_CHANGED, PULL_COPIES; in responses, nil: the end
    struct span document;      // PULL_DOCUMENT, PULL_CHAINS, PRESENCE; PULL_COPIES: or empty
    struct weft_epoch epoch;   // PULL_DOCUMENT, DOCUMENT, PULL_CHAINS, CHAINS, PULL_ACCESS
    struct span version;       // PULL_DOCUMENT, PULL_ACCESS; PULL_CHAINS: where each chain ends
    struct span cuts;          // PULL_CHAINS, CHAINS (codec/forks.h)
    struct span delta;         // PART; empty: the document ends here
    struct span shard;         // ENTRIES, HEARTBEAT, SHARD, PULL_OFFER; empty: none was given
    uint64_t stamp;            // HEARTBEAT, SHARD, PULL_OFFER: of the sender's map; 0: it has none
    struct slot_set slots;     // the same three: that the sender holds
    struct slot_set foreign;   // HEARTBEAT, SHARD: that it may have, but does not answer for
    struct slot_set passed;    // PULL_OFFER: of which the sender has now offered everything
    uint64_t recipient;        // PULL_OFFER: the incarnation that it is meant for
    uint64_t roster;           // OFFERED: the sum of the incarnations of the sender and its members
    bool of_copies;            // PULL_OFFER: `digests` are those of the documents' recovery copies
    enum peer_status response; // RANGE, CHANGED, DOCUMENT, CHAINS, SHARD
    bool more;                 // RANGE, DOCUMENT: there is more, ask again
};

/// Decodes a message.
/// @return WEFT_OK, WEFT_MALFORMED, or WEFT_UNSUPPORTED for an unknown type or version.
WEFT_MUST_USE enum weft_status peer_decode(struct peer_message *message_out, struct span bytes);

// Encoding: begin a message, append its lists in the order of the table, and end it. The functions
// below write the elements of lists. After an error, everything fails until pack_writer_end().

/// Writes the array's head, the type, and all single fields that come before the first list.
void peer_begin(struct pack_writer *writer, const struct peer_message *message);
void peer_put_feed(struct pack_writer *writer, const struct peer_feed *feed);
void peer_put_member(struct pack_writer *writer, const struct peer_member *member);
void peer_put_chain(struct pack_writer *writer, const struct peer_chain *chain);
void peer_put_person(struct pack_writer *writer, const struct peer_person *person);
void peer_put_digest(struct pack_writer *writer, const struct peer_digest *digest);
void peer_put_notice(struct pack_writer *writer, const struct peer_notice *notice);
/// Writes a whole list of `entries`: the first `count` elements of a list that span_push() made.
void peer_put_entries(struct pack_writer *writer, const struct weft_buffer *list, uint32_t count);
/// Writes a whole list whose `count` elements have been encoded already.
void peer_put_encoded(struct pack_writer *writer, const struct weft_buffer *elements,
                      uint32_t count);
/// Writes the single fields of a HEARTBEAT that follow its digests. The list of notices must come
/// next.
void peer_put_heartbeat_end(struct pack_writer *writer, const struct peer_message *message);
/// Writes the fields that follow the last list of an ENTRIES or a HEARTBEAT.
void peer_put_shard(struct pack_writer *writer, const struct peer_message *message);
// Write the head of any other list with pack_array().

#endif
