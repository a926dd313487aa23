// SPDX-License-Identifier: MIT
// Starts servers to be measured, as processes that end with this one.
#ifndef WEFT_BENCH_SERVE_SERVER_PROCESS_H
#define WEFT_BENCH_SERVE_SERVER_PROCESS_H

#include <stdint.h>

#include <netinet/in.h>
#include <sys/types.h>

#include "bench/serve/protocol.h"

enum server_kind {
    SERVER_BARE, // of bare_server.h
    SERVER_WEFT,
    SERVER_SOCKETIO, // with Redis
    SERVER_YWEBSOCKET,
    SERVER_HOCUSPOCUS,
    SERVER_KINDS,
};

struct server_about {
    const char *name; // for people
    const char *key;  // for programs
    const struct protocol *protocol;
};

extern const struct server_about servers[SERVER_KINDS];

enum { SERVER_PATH_BYTES = 256, SERVER_PROCESSES = 2 };

/// Where servers keep things.
struct server_place {
    char data[SERVER_PATH_BYTES]; // a new folder for everything that they write
    const char *peers;            // bench/serve/peers, with its node_modules; NULL: only weft
    unsigned started;             // servers, to tell their folders apart
};

struct server {
    enum server_kind kind;
    struct sockaddr_in address;
    pid_t pids[SERVER_PROCESSES]; // 0: none
    uint16_t link;                // port where other servers join: weft's gossip, or Redis
    char data[SERVER_PATH_BYTES];
    const char *certificate; // of weft, with its key; borrowed; NULL: no TLS
    char shard;              // its name, a letter; 0: none
};

/// What the processes of a server use.
struct usage {
    double cpu_us;
    double bytes;
    double written_bytes; // to the disk, as the kernel counts them
};

/// @param place_out Its folder is in $TMPDIR or /var/tmp.
/// @return NULL, or what went wrong.
const char *server_place_open(struct server_place *place_out, const char *peers);
/// Deletes the folder.
void server_place_close(struct server_place *place);

/// Starts a server and waits until it answers.
/// @param shares Whether another server will have the same documents.
/// @param other That one, if it runs already; else NULL.
/// @return NULL, or what went wrong.
const char *server_start(struct server *server_out, struct server_place *place,
                         enum server_kind kind, bool shares, const struct server *other);
/// Waits until a node of weft has caught up with its cluster.
/// @return false if it ends, or takes more than an hour.
bool server_wait_until_ready(const struct server *node);
/// Starts weft with TLS.
/// @param certificate A PEM file that also has the key.
const char *server_start_tls(struct server *server_out, struct server_place *place,
                             const char *certificate);
/// Starts a node of a shard, and waits until it is ready.
/// @param shard A letter; the first shard is 'a'.
/// @param other A node to join; NULL for the first one.
const char *server_start_shard(struct server *server_out, struct server_place *place, char shard,
                               const struct server *other);
/// Gives all shards of a node's cluster equally many slots, and waits until they serve them.
const char *server_spread_slots(const struct server *node);
/// Starts a proxy that leads to another server over a slow link (slow_link.h).
const char *server_start_slow_link(struct server *server_out, struct server_place *place,
                                   const struct server *target);
/// Starts a process that holds connections for a node of weft.
const char *server_start_edge(struct server *server_out, struct server_place *place,
                              const struct server *node);
/// Starts weft again, in the same folder.
const char *server_restart(struct server *server, struct server_place *place);
/// Kills it.
void server_stop(struct server *server);
struct usage server_usage(const struct server *server);

#endif
