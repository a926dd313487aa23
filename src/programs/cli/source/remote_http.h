// SPDX-License-Identifier: MIT
// HTTP to a node, through libcurl. A request follows a node's redirect to another shard, with its
// body and the credential.
// May include: programs/cli/command.h, io/unix_socket.h, node/memory_refusal.h, libcurl, jansson,
// POSIX.
#ifndef WEFT_PROGRAMS_CLI_REMOTE_HTTP_H
#define WEFT_PROGRAMS_CLI_REMOTE_HTTP_H

#include <pthread.h>
#include <stdint.h>
#include <stdio.h>

#include <curl/curl.h>
#include <jansson.h>

#include <weft/memory.h>

#include "base/bytes.h"
#include "base/hash_slots.h"
#include "io/unix_socket.h"
#include "node/memory_refusal.h"
#include "programs/cli/command.h"

#define REMOTE_BODY_BYTES_MAX (4ULL << 30) // of an answer; it may be a whole history
#define REMOTE_URL_BYTES 300
#define REMOTE_DETAIL_BYTES 200
#define REMOTE_FILE_TYPE "application/gzip" // of a response that goes into a file
#define REMOTE_STALL_S 30L                  // without any data of an answer
#define REMOTE_URL_HELP "a node's URL begins with http://, and comes first or from WEFT_URL"
#define REMOTE_TLS_HELP "needs TLS; use https:// instead of http://"
#define REMOTE_TOKEN_HELP "give a valid link or token in WEFT_TOKEN, or with --token FILE"

/// A node, and a connection that is kept between requests. It uses the clients' port, or the
/// control socket in the node's data directory, where everything is allowed.
struct remote {
    CURL *curl;
    char base[REMOTE_URL_BYTES]; // http://HOST:PORT without a slash at the end, or the directory
    char socket[UNIX_SOCKET_PATH_BYTES]; // for a directory; otherwise empty
    int directory_fd;                    // keeps `socket` valid
    bool is_impatient; // never wait for memory, because the caller tries again later
    // Requests go below /shard/NAME/; empty: they have no prefix.
    char shard[SHARD_NAME_BYTES_MAX + 1];
    pthread_mutex_t *lock;        // the caller holds it, except while a request waits; NULL: none
    const char *token;            // borrowed; NULL: credential(), which another thread may replace
    const char *other_url;        // see remote_init_other(); NULL for a node
    struct remote_stream *stream; // during remote_follow()
    FILE *file;                   // of the current request
    uint64_t behind_until_ms;     // until then, requests wait for a node that is catching up
    // From the last answer:
    long status;
    struct weft_buffer body;
    char where[REMOTE_URL_BYTES + 40]; // who was asked last, after any redirects; for messages
    char slots[SLOT_SET_TEXT_BYTES];   // that a list covers; empty without shards
    char etag[64];                     // digest in hex, and any format; or empty
    char epoch[52];                    // in hex, or empty
    char version[1024];                // the token for ?base=, or empty
    char conflicts[12];                // how many the merge of a text has met, or empty
    char durability[32];               // durable, replicated:N, or empty
};

/// Receives a response that does not end. Both functions return false to close the connection.
struct remote_stream {
    bool (*receive)(void *context, struct span bytes);
    bool (*poll)(void *context); // called at least once a second
    void *context;
    bool was_reached;            // the cluster has responded before, so its URL is right
    char error[CURL_ERROR_SIZE]; // why the connection ended
};

/// A request to a node. Every second part of the path is escaped: {"/v1/docs/", name, "/digest"}.
struct remote_request {
    const char *method;     // NULL: GET
    const char *path[7];    // ends with NULL
    const char *subject;    // what the request is about, for errors; NULL: the document in path[1]
    const char *accept;     // NULL: JSON
    const char *author;     // author of the edit, or NULL
    uint64_t replicas;      // wait until this many disks have it; 0: one is enough
    bool hides_suggestions; // the plain text lacks what is only suggested
    const char *fields[5];  // more header lines; ends with NULL
    struct span body;       // for POST and PUT
    bool slow;              // the node may work for a long time before it responds
    bool optional; // give up after a few seconds, and print nothing if there is no response
    FILE *file;    // receives the body of a 200 response instead of remote.body; NULL: none
};

/// Prepares requests.
/// @param source A node's URL, or the data directory of a running node.
/// @return EXIT_OK, or another code after printing the reason. Always call remote_finish()
/// afterwards.
int remote_init(struct remote *remote, const char *source);
/// Like remote_init(), for a server that is not a node. Requests go to exactly this URL (borrowed),
/// without the credential, and through a proxy if the environment names one.
int remote_init_other(struct remote *remote, const char *url);
void remote_finish(struct remote *remote);

/// Sends a request and waits for the answer. Repeats it for up to a minute while the node is short
/// of memory, unless remote->is_impatient.
/// @return EXIT_OK if there was an answer, whatever its status; EXIT_UNREACHABLE, EXIT_USAGE or
/// EXIT_REFUSED after printing the reason.
int remote_call(struct remote *remote, const struct remote_request *request);
/// Like remote_call(), but a status other than 2xx is an error too. So is a change that only a
/// proxy has confirmed, and a proxy's page in place of a document.
int remote_expect(struct remote *remote, const struct remote_request *request);
/// Like remote_expect(), for an answer in JSON.
/// @param json_out Owned by the caller.
int remote_json(struct remote *remote, json_t **json_out, const struct remote_request *request);
/// Sends a single request to `source`.
/// @param response_out As for remote_json(); NULL: not needed.
int remote_once(const char *source, const struct remote_request *request, json_t **response_out);
/// Posts JSON to `source`.
/// @param body Taken.
/// @param response_out As for remote_once().
int remote_post(const char *source, const char *path, const char *subject, json_t *body,
                json_t **response_out);
/// Sends a request, and passes the body of a 200 response to `stream` as it arrives.
/// @return EXIT_OK once the connection has ended or failed: see `remote->status`, which is 0 if
///         there was no response. Another code, after printing the reason, if a retry cannot help.
int remote_follow(struct remote *remote, const struct remote_request *request,
                  struct remote_stream *stream);
/// Copies a member of the problem in the last response; empty if there is none.
void remote_problem(char text_out[REMOTE_DETAIL_BYTES], const struct remote *remote,
                    const char *key);
/// Returns whether the last response is a node's problem with this status and reason.
bool remote_is(const struct remote *remote, long status, const char *reason);
/// Returns whether the last response is this refusal of a node's memory budget.
bool remote_has_cause(const struct remote *remote, enum memory_refusal refusal);
/// Returns the status of the last response if a node has written it, and otherwise 0. A proxy's own
/// answer says nothing about documents or rights. A success must be a document or a JSON object.
long remote_node_status(const struct remote *remote);
/// Prints why the last request was refused.
/// @return the exit code for it.
int remote_refusal(const struct remote *remote, const struct remote_request *request);
/// Prints the state of a document from the last response, which answered an edit.
/// @return EXIT_OK, or EXIT_DIFFERENT if the edit is on fewer disks than `replicas`.
int remote_print_state(const struct remote *remote, const char *name, uint64_t replicas);

#endif
