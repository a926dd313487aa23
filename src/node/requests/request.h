// SPDX-License-Identifier: MIT
// Requests over HTTP. A request that reads a document waits while the document has edits that are
// not on disk. A request that edits is answered when its edit is on disk. Private to node/.
//
//   request_take.c     receives them
//   request.c          the table, waiting
//   response.c   answers and problems
//   request_read.c     TEXT DELTA DIGEST RECOVERY_*
//   request_list.c     LIST
//   request_edit.c     PUT PATCH CREATE DELETE RENEW
//   request_label.c    LABELS LABEL UNLABEL
//   request_version.c  RESTORE
//   request_recovery.c RECOVERY_RESTORE RECOVERY_REMOVE
//   request_members.c  MEMBERS STATUS LEAVE FORGET
//   request_access.c   who may do what; ACCESS GRANT REVOKE
//   download.c         a large TEXT
//   watch.c            WATCH
//   changes.c          CHANGES
//
// May include: node/state.h.
#ifndef WEFT_NODE_REQUEST_H
#define WEFT_NODE_REQUEST_H

#include "node/state.h"

void request_received(struct node *node, struct request_id id, const struct request_params *params);
/// Continues a stream whose requester can take more data.
void request_writable(struct node *node, struct request_id id);
void request_closed(struct node *node, struct request_id id);
/// Handles a request that waited in a queue; taken.
void request_deferred(struct node *node, struct request *request);
/// Notes that the pending batch is being written now, with the edits of its requests.
void request_batch_closed(struct node *node);
/// Answers the requests of the current batch, which is on disk, or lets them wait for other disks.
/// @param sequence The last of its edits in the own feed.
/// @param fenced Whether some of them belong to a feed that ended.
void request_batch_committed(struct node *node, uint64_t sequence, bool fenced);
/// Refuses the requests of both batches, which failed.
void request_batch_failed(struct node *node, uint32_t code);
/// Answers requests whose edits are on enough disks now.
void request_check_replicas(struct node *node);
/// Lets requests wait for a current entry and barrier, because the own feed ended.
void request_refeed(struct node *node, uint64_t sequence, uint64_t barrier);
/// Answers requests that have waited long enough.
void request_tick(struct node *node);
void request_init_all(struct node *node);
void request_finish_all(struct node *node);

// Used only by the files of requests/.

#define ETAG_BYTES 33
/// Headers of a response that describe a document, in hex. Empty ones are not sent.
struct request_head {
    char etag[ETAG_BYTES];               // the document's digest
    char epoch[2 * WIRE_EPOCH_SIZE + 1]; // the current epoch, or that of a recovery copy
};

struct request_head request_head_of(const struct weft_epoch *epoch,
                                    const struct weft_digest *digest);

/// Copies a request so that it can wait, without its body.
/// @return NULL if there are too many or memory runs out; the request was refused then.
struct request *request_create(struct node *node, struct request_id id,
                               const struct request_params *params);
struct request *request_find(struct node *node, struct request_id id);
/// Reserves space for one more request in the pending batch, so that adding it cannot fail: every
/// edit must be answered.
WEFT_MUST_USE enum weft_status request_reserve(struct node *node);
/// Queues a request until the commit; taken.
/// @param edits Whether it edits.
void request_enqueue(struct node *node, struct request *request, bool edits);
/// Copies the body of a request that waits.
/// @return false if it was refused.
bool request_keep_body(struct node *node, struct request *request, struct span body);
/// Frees a request without answering it.
void request_destroy(struct node *node, struct request *request);
/// Refuses a request as request_refuse() does, unless its requester has left, and frees it.
void request_fail(struct node *node, struct request *request, uint32_t code, const char *detail);
/// Refuses a request as request_refuse_memory() does, and frees it.
void request_fail_memory(struct node *node, struct request *request);
/// Sends a response.
/// @param head Describes the document; NULL: nothing.
void request_respond(struct node *node, struct request_id id, uint16_t status,
                     const char *content_type, struct span body, const struct request_head *head,
                     const char *durability);
/// The same with status 200, without copying the body. The buffer may be empty afterwards.
void request_respond_large(struct node *node, struct request_id id, const char *content_type,
                           struct weft_buffer *body, const struct request_head *head,
                           const char *durability);
/// Sends an error as a problem (RFC 9457), with a code of docs/reference/wire-protocol.md.
void request_refuse(struct node *node, struct request_id id, uint32_t code, const char *detail);
/// Sends 503: memory ran out and nothing was done.
void request_refuse_memory(struct node *node, struct request_id id);
/// Sends 412: the condition of If-Match or If-None-Match is not met.
void request_refuse_condition(struct node *node, struct request_id id, const char *reason,
                              const char *detail);
/// Returns the code for a failed conversion or read.
uint32_t request_code_of(enum weft_status status);
/// Answers with the state of a room's document, as JSON.
/// @param agents_max If the document has more agents, the version is null.
void request_respond_state(struct node *node, struct request_id id, uint16_t status,
                           struct room *room, uint32_t agents_max, const char *durability);

struct json;
/// Ends the JSON with a line break, sends it as the response and frees its buffer.
void request_respond_json(struct node *node, struct request_id id, uint16_t status,
                          struct json *json, const struct request_head *head,
                          const char *durability);
/// Writes a version vector in hex, in quotes. Unless the epoch is the first one, '@' and the epoch
/// follow, so that the version becomes invalid when the document is deleted.
void request_put_version(struct json *json, const struct weft_epoch *epoch, struct span vector);
/// Writes the labels of a room's document.
/// @return false if memory runs out.
bool request_put_labels(struct node *node, struct json *json, const struct room *room);
/// Applies LABEL or UNLABEL.
/// @return as weft_doc_set_label(); WEFT_NOT_FOUND: no such document; WEFT_RANGE: no such label;
/// WEFT_CONFLICT: the version is from another epoch.
WEFT_MUST_USE enum weft_status request_apply_label(struct node *node, struct room *room,
                                                   const struct request_params *params,
                                                   uint64_t agent);
void request_refuse_label(struct node *node, struct request_id id, enum weft_status status);

/// Reads a version in text form: hex digits, and '@' with the epoch unless that is the first one.
/// @param out Replaced.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_NO_MEMORY or WEFT_CONFLICT: it is from another epoch than
/// the document.
WEFT_MUST_USE enum weft_status request_read_version(struct weft_buffer *out,
                                                    const struct room *room, struct span words);
void request_refuse_version(struct node *node, struct request_id id, enum weft_status status);
/// Applies RESTORE.
/// @return as weft_doc_restore(); WEFT_NOT_FOUND: no such document; WEFT_CONFLICT: the version is
/// from another epoch.
WEFT_MUST_USE enum weft_status request_apply_restore(struct node *node, struct room *room,
                                                     const struct request_params *params,
                                                     uint64_t agent);

/// Checks whether a document has exactly what creating it with this text gives, so that it was
/// created before.
/// @return WEFT_OK, WEFT_CONFLICT (it does not), WEFT_LIMIT or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status request_was_created_so(struct node *node, struct span name,
                                                      const struct weft_doc *in, struct span text);
/// Applies RECOVERY_RESTORE.
/// @return WEFT_OK, even if the document had everything. Otherwise the document is unchanged:
/// WEFT_RANGE (no such copy), WEFT_INVALID (the document already continues with the copy's text),
/// WEFT_CONFLICT (an author's history has two branches), WEFT_LIMIT, or another error.
WEFT_MUST_USE enum weft_status request_apply_recovery(struct node *node, struct room *room,
                                                      const struct request_params *params);
void request_refuse_recovery(struct node *node, struct request_id id, enum weft_status status);
/// Handles RECOVERY_REMOVE: deletes a copy that the document does not need; taken.
void request_remove_recovery(struct node *node, struct request *request, struct room *room);

/// Finds out who sent a request and whether they are allowed to. If so, the caller owns
/// params->who. The node must have a guard.
/// @return false if the request was refused.
bool request_authorize(struct node *node, struct request_id id, struct request_params *params);
/// Writes to the audit log what was done, if it records such events.
void request_audit(struct node *node, const struct request_params *params, struct request_id id,
                   const struct weft_epoch *epoch, bool created);
/// Answers ACCESS.
void request_respond_access(struct node *node, struct request_id id);
/// Returns whether a request edits the access list: GRANT or REVOKE.
bool request_edits_list(const struct request_params *params);
/// Starts to notify the members about an edit of the access list that is on this disk.
void request_spread(struct node *node, struct request *request);
/// Answers such a request if all reachable members apply the edit, or if nobody waits any more;
/// taken.
/// @return Whether it was answered.
bool request_respond_spread(struct node *node, struct request *request);
/// Ends the event streams of people who may not have them any more, because the access list changed
/// or credentials expired.
void request_review(struct node *node);
#define REQUEST_REVIEW_MS 5000U // between two checks for expired credentials

/// Answers a read.
/// @return false if some edits of its document are not on disk: try again after the commit.
bool request_read(struct node *node, struct request_id id, const struct request_params *params);
/// Answers LIST.
void request_list(struct node *node, struct request_id id, const struct request_params *params);
/// Returns the most rows that a page may have.
uint32_t request_list_limit(const struct request_params *params);
#define LIST_AFTER_WRONG "after must be the value of next from the page before"
/// Ends a list.
/// @param next Where the next page begins; empty: there is none.
void request_put_next(struct json *json, struct span next);
/// Answers PAST. The room must be clean and have its document.
void request_past(struct node *node, struct request_id id, const struct request_params *params,
                  const struct room *room);
/// Answers MEMBERS, or with `status` STATUS.
void request_members(struct node *node, struct request_id id, const struct principal *who,
                     bool status);
/// An edit that was made is answered when its batch is on disk; taken.
void request_await(struct node *node, struct request *request, struct room *room);
/// Applies an edit, and responses the request now or when the edit is on disk; taken.
void request_edit(struct node *node, struct request *request);
/// Returns whether a request is about nodes instead of documents: LEAVE, FORGET, BACKUP.
bool request_concerns_nodes(const struct request_params *params);
/// Handles LEAVE and FORGET, and checks whether a BACKUP may start.
void request_cluster(struct node *node, struct request_id id, const struct request_params *params);

/// Writes a digest in hex.
void request_etag(char etag_out[ETAG_BYTES], const struct weft_digest *digest);

#endif
