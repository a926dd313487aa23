// SPDX-License-Identifier: MIT
// The HTTP requests that the node is handling: which connection waits for which request_id. May
// include: node/, io/http/http.h, io/loop.h.
#ifndef WEFT_IO_HTTP_PENDING_REQUESTS_H
#define WEFT_IO_HTTP_PENDING_REQUESTS_H

#include <stdint.h>

#include <weft/status.h>

#include "io/http/http.h"
#include "io/loop.h"
#include "node/node.h"
#include "node/ports.h"

#define HTTP_REQUESTS_DIGEST_DIGITS 32
#define HTTP_REQUESTS_EPOCH_DIGITS 48

/// Writes the response to a request from what the node returned.
typedef void http_requests_callback(void *context, struct http_connection *connection,
                                    const struct node_response *response);

/// A request in progress.
struct http_requests_slot {
    struct http_connection *connection; // NULL: free
    http_requests_callback *callback;   // NULL: send the node's response unchanged
    void *context;
    uint32_t generation; // its lowest 31 bits are in the id
    uint32_t next_free;  // slot number, or the count
};

struct http_requests {
    struct loop *loop;
    struct http_requests_slot *slots;
    uint32_t count;
    uint32_t first_free;
    bool secret; // what is answered is not for everybody: no cache keeps it
};

/// Allocates the slots.
/// @param count The number of connections.
WEFT_MUST_USE bool http_requests_init(struct http_requests *requests, struct loop *loop,
                                      uint32_t count);
void http_requests_finish(struct http_requests *requests);

/// Returns the connection that waits for a request, or NULL.
struct http_connection *http_requests_find(struct http_requests *requests, struct request_id id);

/// Sends a request to the node as NODE_REQUEST. Responds with 503 instead if no slot is free.
void http_requests_submit(struct http_requests *requests, struct http_connection *connection,
                          const struct request_params *params);

/// The same, if the owner writes the response itself. Not for streams.
void http_requests_submit_with(struct http_requests *requests, struct http_connection *connection,
                               const struct request_params *params,
                               http_requests_callback *callback, void *context);

/// Lets the node check a request without running it; params->check says how far.
/// @return false if the node has refused it. The connection has its response then.
bool http_requests_check(struct http_requests *requests, struct http_connection *connection,
                         const struct request_params *params);

// For http_config.left and .writable.
void http_requests_left(struct http_requests *requests, struct http_connection *connection);
void http_requests_writable(struct http_requests *requests, struct http_connection *connection);

// The requests' part of struct transport.
void http_requests_respond(struct http_requests *requests, struct request_id id,
                           const struct node_response *response);
bool http_requests_stream(struct http_requests *requests, struct request_id id, struct span piece);
void http_requests_stream_end(struct http_requests *requests, struct request_id id);

/// Sends the node's response as it is, for a callback that has no use for it.
void http_requests_forward(const struct http_requests *requests, struct http_connection *connection,
                           const struct node_response *response);
/// Appends the field Location: `start`, `rest` and the request's query.
/// @return false if that does not fit; the request was refused then.
bool http_requests_locate(char fields[HTTP_FIELDS_BYTES_MAX], struct http_connection *connection,
                          struct span start, struct span rest);

#endif
