// SPDX-License-Identifier: MIT
// Follows and edits one document of a cluster over the wire: a replica that stays in sync with any
// reachable node.
//
//   caller: edits client_doc(), client_flush()      client_wait()
//                        |                               |
//                        v                               v
//   connecting -> joining -> joined: what the node lacks -> DELTA 1, 2, 3 ... (a limited window)
//        ^                     |     what the caller lacks <- DELTA, SYNC_POINT, ACK
//        |  back-off, next URL |
//        '---- lost, moved ----'     ended: a permanent error, or another epoch
//
// After every connect, the client sends everything that the node lacks, whatever was acked before
// (docs/reference/wire-protocol.md). It handles temporary errors itself. After a permanent error it
// ends and says why. Use it from one thread; the event loop runs inside client_wait(). May include:
// weft/, codec/wire.h, lws.
#ifndef WEFT_BENCH_CLIENT_CLIENT_H
#define WEFT_BENCH_CLIENT_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include <weft/doc.h>

#include "base/bytes.h"

#define CLIENT_URLS_MAX 64
#define CLIENT_SILENCE_MS 6000     // if nothing is heard for this long, the node is gone
#define CLIENT_BACKOFF_MS 100      // before the next attempt; doubles
#define CLIENT_BACKOFF_MAX_MS 5000 // up to this; varied at random by half
#define CLIENT_WINDOW_BYTES                                                                        \
    (128U << 10)                 // for deltas that are not durable yet; a node may ask for less
#define CLIENT_WINDOW_COUNT 1024 // deltas that wait for their acks
#define CLIENT_FRAME_BYTES_MAX (4U << 20) // for one message, whatever a node announces
#define CLIENT_ERROR_BYTES 256

struct client;

enum client_state {
    CLIENT_CONNECTING,
    CLIENT_JOINING,
    CLIENT_JOINED,
    CLIENT_ENDED, // client_failure() returns the reason
};

enum client_notice_kind {
    CLIENT_NOTICE_JOINED,     // text: the URL
    CLIENT_NOTICE_LOST,       // text: why the connection ended; the client tries again
    CLIENT_NOTICE_SYNC_POINT, // client_synced() may have changed
    CLIENT_NOTICE_EPOCH,      // the document started over: client_doc() returns another one now
};

struct client_notice {
    enum client_notice_kind kind;
    const char *text; // borrowed for the call
};

struct client_options {
    const char *const *urls; // http://HOST[:PORT][/PREFIX]; copied; used in turn
    size_t url_count;        // 1 to CLIENT_URLS_MAX
    struct span document;    // copied
    struct span credential;  // a token, a pass or a link's key; borrowed; empty: none
    const char *program;     // the caller's name in the nodes' logs; borrowed
    uint64_t agent;          // for edits of the caller, set on the document; 0: there will be none
    void (*notice)(void *context, const struct client_notice *notice); // may be NULL
    void *context;
};

/// Creates a client, which connects during the first client_wait(). The caller owns it.
/// @param error CLIENT_ERROR_BYTES; one line on failure.
/// @return WEFT_OK, WEFT_INVALID (an invalid URL) or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status client_create(struct client **client_out,
                                             const struct client_options *options, char *error);
/// Frees a client. Edits without an ack are lost, unless the caller has kept them. NULL is allowed.
void client_destroy(struct client *client);

/// Returns the replica, which the client owns and the caller may edit. A new pointer after
/// CLIENT_NOTICE_EPOCH.
struct weft_doc *client_doc(struct client *client);

/// Runs the loop until something happens, for at most `timeout_ms` (0: only handle what is ready).
enum client_state client_wait(struct client *client, uint32_t timeout_ms);

/// Tells the client that the agent has edited the document. The edits are sent as the window
/// allows.
void client_flush(struct client *client);
/// The same for applied operations of any agent.
void client_flush_all(struct client *client);

/// Leaves this node and connects to the next one.
void client_switch_node(struct client *client);
/// Returns whether some edits have not been sent or are not durable yet. Also true while the client
/// has not joined.
bool client_sending(const struct client *client);

/// Returns whether the last known digest of the node was the same, and all edits here are durable.
bool client_synced(struct client *client);
/// Returns the seq below which all own atoms are durable.
uint64_t client_acked_seq(const struct client *client);

/// Returns why the client ended: a code of docs/reference/wire-protocol.md (0: none), and one line
/// of text.
uint32_t client_error_code(const struct client *client);
const char *client_failure(const struct client *client);
/// Returns the URL of the current or last connection.
const char *client_url(const struct client *client);

struct client_stats {
    uint64_t connections;   // successful joins
    uint64_t deltas_sent;   // DELTA messages
    uint64_t bytes_sent;    // in these
    uint64_t acked_durable; // of deltas_sent
    uint64_t resent;        // deltas_sent without an ack when the connection was lost
    uint64_t ack_us_p50;    // from sending to durable
    uint64_t ack_us_p99;
    uint64_t ack_us_max;
};
struct client_stats client_stats(const struct client *client);

#endif
