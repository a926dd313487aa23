// SPDX-License-Identifier: MIT
// The records in the store: keys and values of its tables (node/ports.h). See
// docs/reference/storage-format.md.
//
//   table      key                          value (a msgpack array unless said)
//   META       a word                       see RECORD_META_*
//   JOURNAL    number u64                   [kind, feed, sequence, document, epoch | nil, delta]
//   DOCUMENTS  document                     [epoch, through, change, atoms, length, text bytes,
//                                            structure bytes, version, digest, wall ms,
//                                            listed, changed by, first line]
//   SNAPSHOTS  document                     [epoch, structure, tombs]
//   TEXTS      document                     the text itself, UTF-8
//   EPOCHS     document                     [epoch, cuts]
//   FEEDS      incarnation u64              [prefix, continues, continued to, own, journal start]
//   CHANGES    number u64, document         nil
//   RECOVERY   document 00 epoch part u64   [wall ms, delta, epoch of a branch | nil]
//   RECENT     ~wall ms u64, document       nil
//
// Integers in keys are big-endian, so that keys sort by number. Epochs are stored as their 24 bytes
// on the wire. Readers ignore unknown elements at the end of an array. Any input can be decoded
// safely; results borrow from it. May include: base/, weft/, codec/cluster_ids.h, codec/pack.h,
// codec/wire.h.
#ifndef WEFT_CODEC_STORE_RECORD_H
#define WEFT_CODEC_STORE_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"
#include "base/hash_slots.h"
#include "codec/cluster_ids.h"
#include "codec/pack.h"

#define RECORD_KEY_BYTES_MAX 511  // LMDB's limit
#define RECORD_NAME_BYTES_MAX 400 // for document names; leaves space for epoch and part in a key

/// A key, built in place.
struct record_key {
    uint8_t bytes[RECORD_KEY_BYTES_MAX];
    size_t size;
};
static inline struct span record_key_span(const struct record_key *key)
{
    return (struct span){key->bytes, key->size};
}

/// Returns whether bytes are a valid document name: 1 to RECORD_NAME_BYTES_MAX bytes of UTF-8
/// without control characters.
bool record_name_valid(struct span name);

// A file is stored under its document's name, U+0001 and its hash in lower-case hex. That is not a
// valid name of a document, so no client can open it, and lists leave it out.
#define RECORD_FILE_SEPARATOR "\x01"
#define RECORD_HASH_DIGITS 64U
bool record_hash_valid(struct span hash);
/// Returns the name of a file; with an empty hash, what the names of all files of a document begin
/// with. The document's name must be valid.
struct record_key record_key_file(struct span document, struct span hash);
/// Takes the name of a file apart.
/// @return false if it is not one. The spans borrow from `name`.
bool record_file_split(struct span *document_out, struct span *hash_out, struct span name);
bool record_is_file(struct span name);
/// Returns whether bytes are the name of a document or of a file.
bool record_stored_name_valid(struct span name);

struct record_key record_key_u64(uint64_t number);
struct record_key record_key_change(uint64_t number, struct span document);
struct record_key record_key_recovery(struct span document, const struct weft_epoch *epoch,
                                      uint64_t part);
/// Later times give lesser keys.
struct record_key record_key_recent(uint64_t wall_ms, struct span document);
/// Decodes keys.
/// @return whether the key belongs to that table. Spans borrow from it.
bool record_key_u64_decode(uint64_t *number_out, struct span key);
bool record_key_change_decode(uint64_t *number_out, struct span *document_out, struct span key);
bool record_key_recovery_decode(struct span *document_out, struct weft_epoch *epoch_out,
                                uint64_t *part_out, struct span key);
bool record_key_recent_decode(uint64_t *wall_ms_out, struct span *document_out, struct span key);

// Keys in META, as literals.
#define RECORD_META_NAME "name"               // str: the node's name
#define RECORD_META_INCARNATION "incarnation" // u64: of the last start
// u64: where the journal begins. Earlier entries belong to damaged documents.
#define RECORD_META_JOURNAL "journal"
#define RECORD_META_MEMBERS "members" // array of members, as in heartbeats
#define RECORD_META_CLUSTER "cluster" // see struct record_cluster
#define RECORD_META_COPYING "copying" // u64: present until a new node has all documents
#define RECORD_META_GUARDED "guarded" // u64: present if the node's cluster has access control
#define RECORD_META_ADOPTED "adopted" // u64: the last journal number when feeds were last adopted
// u64: a journal number of another node. The key continues with a kind and an incarnation.
#define RECORD_META_CHECKPOINT "checkpoint/"
#define RECORD_META_SHARD "shard"     // str: the name of the node's shard, if it was ever given
#define RECORD_META_ADDRESS "address" // the gossip address in this node's line of the map
#define RECORD_META_SLOTS "slots"     // see struct record_slots
#define RECORD_META_PROBE "probe"     // u64: written to find out whether there is space

enum record_entry_kind {
    RECORD_DELTA = 1, // operations of one document
    RECORD_EPOCH = 2, // the document's next epoch; `delta` is the version that it continues
    RECORD_TIMES = 3, // when operations arrived, as reported by another node or a copy
};

/// An entry of the journal and, unless `incarnation` is 0, of a feed. Nodes send each other exactly
/// the bytes that are in the journal.
struct record_entry {
    enum record_entry_kind kind;
    uint64_t incarnation; // 0: not in a feed, but found by comparing documents
    uint64_t sequence;
    struct weft_epoch epoch;
    struct span document;
    struct span delta;
    uint64_t wall_ms;       // when it entered the cluster, by that node's clock; 0: unknown
    struct span deleted_by; // RECORD_EPOCH: who has deleted the document; empty: unknown
};
WEFT_MUST_USE enum weft_status record_entry_encode(struct weft_buffer *out,
                                                   const struct record_entry *entry);
/// Decodes an entry.
/// @return WEFT_OK, also for a kind of a later format level, or WEFT_MALFORMED.
WEFT_MUST_USE enum weft_status record_entry_decode(struct record_entry *entry_out,
                                                   struct span value);
/// Returns whether an entry has a kind of a later format level.
static inline bool record_entry_is_newer(const struct record_entry *entry)
{
    return entry->kind > RECORD_TIMES;
}

/// What is known about a document without loading it. Current as of its last checkpoint, and from
/// `wall_ms` on as of its last pause.
struct record_document {
    struct weft_epoch epoch; // of the snapshot
    uint64_t through;        // journal entries up to this number are in the snapshot; 0: none
    uint64_t change;         // number of its record in CHANGES; 0: none
    uint64_t atoms;
    uint64_t length; // scalars
    uint64_t text_size;
    uint64_t structure_size; // size of structure and tombs; 0: no snapshot
    struct span version;     // empty: nothing reads it
    struct weft_digest digest;
    uint64_t wall_ms;       // time of the latest edit; in older records, of the checkpoint
    bool listed;            // RECENT has it under `wall_ms`; otherwise the rest is not written
    struct span changed_by; // name of the person who made that edit; empty: unknown
    struct span first_line; // shortened
    // The rest is written only if one of them is set.
    struct span title; // shortened
    bool trashed;
    bool rich;
    uint32_t comments;  // open threads
    struct span folder; // written only if it is not empty
    // The members from `wall_ms` on include the journal up to this number, or up to `through` if
    // that is greater. It is not written then.
    uint64_t summarized;
    struct span path; // the value `weft/path`; written only if it is not empty
};
WEFT_MUST_USE enum weft_status record_document_encode(struct weft_buffer *out,
                                                      const struct record_document *document);
WEFT_MUST_USE enum weft_status record_document_decode(struct record_document *document_out,
                                                      struct span value);

struct record_snapshot {
    struct weft_epoch epoch;
    struct span structure;
    struct span tombs;
    struct span times; // arrival_times.h; may be empty
};
WEFT_MUST_USE enum weft_status record_snapshot_encode(struct weft_buffer *out,
                                                      const struct record_snapshot *snapshot);
WEFT_MUST_USE enum weft_status record_snapshot_decode(struct record_snapshot *snapshot_out,
                                                      struct span value);

/// The current epoch of a document.
struct record_epoch {
    struct weft_epoch epoch;
    struct span cuts; // the cuts of this epoch (codec/forks.h)
};
WEFT_MUST_USE enum weft_status record_epoch_encode(struct weft_buffer *out,
                                                   const struct record_epoch *epoch);
WEFT_MUST_USE enum weft_status record_epoch_decode(struct record_epoch *epoch_out,
                                                   struct span value);

struct record_feed {
    uint64_t prefix;        // entries 1..prefix were applied here
    uint64_t continues;     // the incarnation before it on its node; 0: none
    uint64_t continued_to;  // how much of that one its node had at the time
    bool own;               // from this store
    uint64_t journal_start; // if own: the first journal number of this incarnation
    bool retired;           // kept only to know how much of it was here
};
WEFT_MUST_USE enum weft_status record_feed_encode(struct weft_buffer *out,
                                                  const struct record_feed *feed);
WEFT_MUST_USE enum weft_status record_feed_decode(struct record_feed *feed_out, struct span value);

/// The cluster that a node belongs to.
struct record_cluster {
    struct cluster_ids ids;
    bool renewed; // by --new-cluster, which happens only once
};
WEFT_MUST_USE enum weft_status record_cluster_encode(struct weft_buffer *out,
                                                     const struct record_cluster *cluster);
WEFT_MUST_USE enum weft_status record_cluster_decode(struct record_cluster *cluster_out,
                                                     struct span value);

struct record_recovery {
    uint64_t wall_ms;
    struct span delta;
    // The copy is a branch that was removed from a document. Its edits are from `epoch`, and the
    // key contains the copy's name.
    bool branch;
    struct weft_epoch epoch;
    struct span deleted_by; // beside the times: who has deleted the document; empty: unknown
    struct span cuts;       // beside the times: those that the epoch had when it ended
    struct span kept; // beside the times: the version whose text `epoch` began with; empty: unknown
};
WEFT_MUST_USE enum weft_status record_recovery_encode(struct weft_buffer *out,
                                                      const struct record_recovery *recovery);
WEFT_MUST_USE enum weft_status record_recovery_decode(struct record_recovery *recovery_out,
                                                      struct span value);

WEFT_MUST_USE enum weft_status record_u64_encode(struct weft_buffer *out, uint64_t value);
WEFT_MUST_USE enum weft_status record_u64_decode(uint64_t *value_out, struct span value);
WEFT_MUST_USE enum weft_status record_text_encode(struct weft_buffer *out, struct span text);
WEFT_MUST_USE enum weft_status record_text_decode(struct span *text_out, struct span value);

/// The slots of a node of a sharded cluster.
struct record_slots {
    struct slot_set slots;         // it has received all of their documents
    uint64_t since_ms[SLOT_COUNT]; // since when their shard had them then, according to the map
};
extern const struct pack_kind record_kind_slots; // a struct slot_set, as text

WEFT_MUST_USE enum weft_status record_slots_encode(struct weft_buffer *out,
                                                   const struct record_slots *slots);
WEFT_MUST_USE enum weft_status record_slots_decode(struct record_slots *slots_out,
                                                   struct span value);

#endif
