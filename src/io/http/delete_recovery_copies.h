// SPDX-License-Identifier: MIT
// Deletes many recovery copies with one request. All requests to the node are submitted within one
// turn of the loop. So the copies are deleted in one group, or a few, instead of syncing the disk
// for each. May include: node/, io/http/http.h, io/loop.h.
#ifndef WEFT_IO_HTTP_DELETE_RECOVERY_COPIES_H
#define WEFT_IO_HTTP_DELETE_RECOVERY_COPIES_H

#include <stdint.h>

#include "base/bytes.h"
#include "io/http/http.h"
#include "io/loop.h"
#include "node/node.h"
#include "node/ports.h"

#define HTTP_REMOVAL_COPIES_MAX 1000U // so that the turn does not take long

/// The current removal; there is one at a time. All zero before the first.
struct http_removal {
    struct http_connection *connection; // who waits for it; NULL: nobody, or they left
    uint32_t serial;                    // distinguishes late responses of earlier removals
    uint32_t due;                       // answers of the node to wait for
    uint32_t removed;
    uint32_t refused;
    char problem[512]; // the first refusal, as JSON
};

/// Deletes the copies listed in the body of `params`, one line `EPOCH NAME` for each, and responses
/// when all are done.
void http_removal_begin(struct http_removal *removal, struct loop *loop,
                        struct http_connection *connection, const struct request_params *params);
/// Returns whether a response of the node is for this module.
bool http_removal_owns(struct request_id request);
void http_removal_respond(struct http_removal *removal, struct request_id request,
                          const struct node_response *response);

#endif
