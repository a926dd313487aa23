// SPDX-License-Identifier: MIT
// The routing table of the HTTP API: what a row of node/endpoints.def means. Each row is a constant
// `endpoint_NAME`, and a request names its endpoint by pointing to it. io/http uses the rows to
// route and parse requests, and node/requests uses them to check, dispatch and audit them.
// May include: node/.
#ifndef WEFT_NODE_ENDPOINTS_H
#define WEFT_NODE_ENDPOINTS_H

#include <stddef.h>
#include <stdint.h>

#include <weft/status.h>

#include "node/node.h"
#include "node/ports.h"

struct audit_event;
struct request;
struct room;

/// What the node does before and after it calls a handler. The name and the right are always
/// checked first.
enum endpoint_kind {
    ENDPOINT_NODE,  // nothing: the handler responds without opening a document
    ENDPOINT_READ,  // opens the document, and waits until its edits may be shown
    ENDPOINT_EDIT,  // opens it, checks limits and If-Match, and responds when the edit is on disk
    ENDPOINT_WRITE, // opens it; the handler stages records, and calls request_await()
    ENDPOINT_HTTP, // the handler is in io/http/api.c; if it submits the request, the node audits it
};

/// The handler of an ENDPOINT_NODE. It must respond.
typedef void endpoint_node_handler(struct node *node, struct request_id id,
                                   const struct request_params *params);
/// The handler of an ENDPOINT_READ. It must respond. The room is loaded and publishable, but its
/// latest edits may not be on disk yet.
typedef void endpoint_read_handler(struct node *node, struct request_id id,
                                   const struct request_params *params, struct room *room);
/// The handler of an ENDPOINT_EDIT. It edits the room's document as `agent`, and does not respond.
typedef enum weft_status endpoint_edit_handler(struct node *node,
                                               const struct request_params *params,
                                               struct room *room, uint64_t agent);
/// The handler of an ENDPOINT_WRITE. The request is taken.
typedef void endpoint_write_handler(struct node *node, struct request *request, struct room *room);

enum endpoint_flag {
    ENDPOINT_PUBLIC = 1 << 0, // needs no credential, and ignores one
    // The handler shows or gives only what the requester may. So any valid credential will do, and
    // without one, `anyone` must have the right to some document.
    ENDPOINT_ANY_DOCUMENT = 1 << 1,
    ENDPOINT_MAY_BE_MISSING = 1 << 2, // ENDPOINT_READ: a missing document is not 404
    ENDPOINT_STREAM = 1 << 3,         // server-sent events: no HEAD, and ?pass= is a credential
    ENDPOINT_REPEATABLE = 1 << 4,     // accepts X-Weft-Id, with which a retry edits only once
    ENDPOINT_ENDS_EPOCH = 1 << 5,     // starts the next epoch, so size limits do not apply
    ENDPOINT_FREES_SPACE = 1 << 6,    // accepted on a full disk: frees space or locks somebody out
    ENDPOINT_ACCESS_LIST = 1 << 7, // reads or edits the access list; only operations need no guard
    // Operates the node. Web pages may not, and without access control only its own machine may.
    ENDPOINT_OPERATION = 1 << 8,
    ENDPOINT_FORMATS = 1 << 9,        // Accept chooses params->format
    ENDPOINT_ALL_DOCUMENTS = 1 << 10, // looks at all documents, so the node must have caught up
    ENDPOINT_FILE = 1 << 11,          // the path ends with the hash of a file
    ENDPOINT_ANY_HOST = 1 << 12,      // answers under any host name, and through any proxy
    ENDPOINT_NEEDS_LIST = 1 << 13,    // waits for the access list, even from the control socket
    ENDPOINT_REVOKES = 1 << 14, // responds only once new tokens count as later than its revocation
    ENDPOINT_IMPORTS = 1 << 15, // adds edits of another replica
    ENDPOINT_HAS_RECEIPTS = 1 << 16, // adds stored edits, whose senders are recorded already
};

/// Chooses between rows with the same method and path.
enum endpoint_condition {
    WHEN_ALWAYS,
    WHEN_FIRST_PARAMETER, // the query has the row's first parameter
    WHEN_BINARY_ACCEPTED, // Accept: application/octet-stream
    WHEN_IF_NONE_MATCH,   // the request has If-None-Match, which must be *
};

/// What io/http expects in the body of a request.
enum endpoint_body {
    BODY_NONE,  // ignored
    BODY_BYTES, // passed to the handler as it is
    BODY_TEXT,  // must be UTF-8; Content-Type chooses params->format
    BODY_PATCH, // text/plain as BODY_TEXT, or application/json as in io/http/patch_to_msgpack.h
    BODY_JSON,  // an object with the row's `members`
};

/// The syntax of a parameter. Each comment begins with the type of the field that receives it.
enum parameter_type {
    PARAMETER_TEXT,     // struct span: UTF-8
    PARAMETER_LABEL,    // struct span: 1 to 256 bytes without control characters
    PARAMETER_EPOCH,    // struct span: 48 hex digits
    PARAMETER_PATH,     // struct span: an absolute path
    PARAMETER_EVENT_ID, // struct span: the header field Last-Event-ID overrides it
    PARAMETER_NUMBER,   // uint32_t
    PARAMETER_AGENT,    // uint64_t: 16 hex digits
    PARAMETER_SORT,     // enum request_sort: "changed" is the only value
    PARAMETER_FLAG,     // bool: 1 or 0
    PARAMETER_FILTER,   // enum request_filter: 1 or 0
    PARAMETER_RIGHT,    // enum right: its name
};

/// A query parameter, or a member of a JSON body.
struct endpoint_parameter {
    const char *name; // NULL: the end of the list
    enum parameter_type type;
    bool required;
    size_t offset; // of the field of struct request_params that receives the value
};

#define ENDPOINT_PARAMETERS_MAX 10

/// One route: how to match, parse, authorize and handle its requests.
struct endpoint {
    const char *name;
    enum endpoint_kind kind;
    const char *method; // GET includes HEAD, except for streams
    const char *path;   // NULL: only io/http itself submits such requests
    enum right right;   // to the request's document; to all documents if it names none
    const char *summary;
    uint32_t flags; // enum endpoint_flag
    enum endpoint_condition when;
    struct endpoint_parameter query[ENDPOINT_PARAMETERS_MAX + 1]; // any other parameter is 400
    enum endpoint_body body;
    uint32_t body_bytes_max; // 0: max_document_bytes
    struct endpoint_parameter members[ENDPOINT_PARAMETERS_MAX + 1];
    const char *audit; // the event in the audit log; NULL: none

    /// Returns the right that a request needs, and to what, if that depends on its parameters.
    struct grant (*needs)(struct node *node, const struct request_params *params);
    /// Adds to the event for the audit log what only this row knows.
    void (*describe)(struct audit_event *event, struct node *node,
                     const struct request_params *params);
    /// ENDPOINT_READ: tries to respond without opening the document. ENDPOINT_HTTP: does the node's
    /// part of the work.
    /// @return Whether it responded, or will.
    bool (*shortcut)(struct node *node, struct request_id id, const struct request_params *params);
    /// ENDPOINT_EDIT: responds to the handler's error. NULL: request_refuse_edit().
    void (*refuse)(struct node *node, struct request_id id, enum weft_status status);

    union {
        endpoint_node_handler *node;
        endpoint_read_handler *read;
        endpoint_edit_handler *edit;
        endpoint_write_handler *write;
    } handler; // by kind; none for ENDPOINT_HTTP
};

#define ENDPOINT(name, ...) extern const struct endpoint endpoint_##name;
#include "node/endpoints.def"
#undef ENDPOINT

/// All rows in the order of the table, followed by NULL.
extern const struct endpoint *const endpoints[];
/// Their description in OpenAPI, which tools/openapi.py generates.
extern const struct span endpoints_openapi;

#endif
