// SPDX-License-Identifier: MIT
// The state of the requests layer: HTTP requests that could not be answered at once, including
// event streams. Only the files of requests/ write `struct requests`.
//
// Private to node/. May include: base/, codec/, weft/, node/, rich/merge/merge_check.h.
#ifndef WEFT_NODE_REQUESTS_H
#define WEFT_NODE_REQUESTS_H

#include "base/list.h"
#include "node/basics/idmap.h"
#include "node/node.h"
#include "node/requests/change_log.h"
#include "node/rooms/rooms.h"
#include "rich/merge/merge_check.h"

enum request_state {
    REQUEST_QUEUED,      // in storage.gather or storage.deferred
    REQUEST_COMMITTING,  // its edit is in a batch
    REQUEST_AWAITING,    // its edit is durable; waits for replicas
    REQUEST_WATCHING,    // an event stream of one document
    REQUEST_FOLLOWING,   // an event stream of all documents
    REQUEST_DOWNLOADING, // a large text is sent in pieces
    REQUEST_EXPORTING,   // waits for the worker
    REQUEST_SEARCHING,   // waits for the search index
};

struct follower;
struct edit_from_version;
struct waiting_export;
struct shared_changes;

/// A request that could not be answered at once. The table owns it until it is answered.
struct request {
    struct request_id id;
    enum request_state state;
    bool gone;                    // the requester disconnected, so no response is sent
    struct request_params params; // spans point into `bytes`; the body is the requester's or `text`
    uint8_t *text;                // owned: a copy of the body while the request waits
    size_t text_size;
    struct room *room;             // pinned while committing, watching, downloading or exporting
    struct weft_id comment;        // that it created; agent 0: none
    uint32_t left_out;             // see struct request_outcome
    struct weft_buffer token;      // of the version after its edit; may be empty
    struct merge_report conflicts; // in the merge of its text
    bool created;                  // the document did not exist before
    bool changed_nothing;          // the document had its edit already
    // No entry of its own shows which disks have it, because it changed nothing or its feed ended.
    bool needs_barrier;
    bool unfinished;         // more to do once this is on disk
    uint32_t slices;         // of a file: how many have been staged
    uint16_t status;         // for the response
    struct weft_epoch epoch; // the epoch of its edit
    uint32_t loads;          // room->loads at its edit
    uint64_t adoptions;      // feeds_count_adoptions() at its edit
    uint64_t sequence;       // REQUEST_AWAITING: entry of the own feed; SEARCHING: put_count
    uint64_t barrier;        // that replicas must cover too (members/replica_acks.h); 0: none
    uint64_t list_edits;     // GRANT, REVOKE: how many edits of the list members must confirm
    uint64_t earliest_ms;    // a revocation gets no response before this Unix time
    uint64_t deadline_ms;    // when it stops waiting, as in node->now_ms; UINT64_MAX: never
    uint64_t match_ms;       // until when it awaits the version in If-Match or ?base=; 0: not yet
    uint64_t fetch_ms;       // until when it awaits the members' parts of a copy; 0: not yet
    uint64_t fetch_commits;  // these are on disk after so many commits; 0: they have not all come
    bool ended_links; // it has lowered a grant, and so ended the links that were made with it
    struct request *await_next;
    // REQUEST_WATCHING, REQUEST_FOLLOWING
    struct list_node stream; // in room->watchers, requests.exports or a list of requests.changes
    bool blocked;
    bool filtered; // REQUEST_WATCHING: the last text lacked something, so patches would not fit it
    struct follower *follower; // REQUEST_FOLLOWING: what has been sent
    // A stream missed something while blocked, so it gets the whole text. For REQUEST_SEARCHING,
    // the index lacked some edits.
    bool behind;
    struct room_reader reader;       // REQUEST_DOWNLOADING
    struct waiting_export *exported; // REQUEST_EXPORTING; owned
    struct edit_from_version *past;  // owned: its edit, before and after the worker has it
    size_t bytes_size;
    uint8_t bytes[];
};

/// The requests with edits in a batch.
struct request_batch {
    struct request **items;
    uint32_t count;
    uint32_t capacity;
};

/// What the handler of an edit reports besides its status.
struct request_outcome {
    const char *problem;            // a sentence about its error, borrowed; NULL: the usual one
    enum memory_refusal cause;      // of its error, if the memory budget has refused it
    uint32_t code;                  // of its error; 0: the usual one
    struct weft_id comment;         // that it created; agent 0: none
    uint32_t left_out;              // the kinds of notes that a renewal could not keep
    bool ended_links;               // see struct request
    bool keeps_part;                // what it has done before an error stays
    struct edit_from_version *past; // owned: what is left to do; the document is unchanged so far
};

/// What the search index lacked after the last round.
enum search_lag {
    SEARCH_CURRENT,     // only edits of the last few seconds
    SEARCH_LACKS_EDITS, // older edits, too
    SEARCH_LACKS_NAMES, // perhaps whole documents
};

/// The state of search.h.
struct search_feed {
    struct search_index *index; // NULL: none
    enum search_state state;    // of the index, as of the last round
    uint64_t generation;        // of the index, as of the last round
    enum search_lag lag;
    struct change_log log;   // the documents with changes that the index lacks
    uint64_t put_count;      // of documents that the index has got
    uint32_t late_count;     // documents in `log` that were due but had to wait
    struct idmap stamps[2];  // hash of a name -> stamp (search.c), for this period and the last
    uint64_t stamps_ms;      // when this period began
    uint64_t round_ms;       // when the last round began
    uint64_t eager_until_ms; // until then, all rounds use SEARCH_REFRESH_MS
    uint64_t early_ms;       // the allowance for indexing early is used up until then
};

/// A version that a request has named, and that this node did not have.
struct base_miss {
    uint64_t hash; // of its token
    uint64_t first_ms;
};

struct requests {
    struct search_feed search;
    uint32_t lists_continued;       // pages that go on in the next turn
    struct request_outcome outcome; // of the handler that ran last
    struct request_batch pending;
    struct request_batch inflight;
    struct idmap table; // by id
    struct request *awaiting;
    struct list exports;            // requests that wait for the worker, or that it is serving
    struct shared_changes *changes; // for the followers of all documents; NULL: there are none
    uint64_t reviewed_ms;           // when event streams were last checked for expired rights
    struct base_miss misses[BASE_MISSES_MAX]; // a ring
    uint32_t miss_count;
};

#endif
