// SPDX-License-Identifier: MIT
// Keeps Yjs logs (node/basics/yjs.h) free of history. A log is queued when it has grown, or when
// one of its recovery copies has. A moment later, the node appends the lines that only the copies
// have, drops the copies, and renews the log if it has grown (docs/decisions/0115). Private to
// node/. May include: node/state.h.
#ifndef WEFT_NODE_YJS_LOG_H
#define WEFT_NODE_YJS_LOG_H

#include "node/state.h"

/// Notes an edit that was made at this node. Only such edits lead to a renewal, so that nodes
/// rarely renew a log at the same time.
void yjs_log_edited(struct node *node, struct room *room);
/// Remembers the changes of a log's title and trash flag that a renewal leaves out, so that they
/// are made again. Call it while the room still has the old document, which need not be a log.
/// @param from The version with which the next epoch begins.
void yjs_log_renewing(struct node *node, const struct room *room, struct span from);
/// Deletes the unfinished lines of a log that this node has just renewed: their rest belongs to the
/// old epoch, and never comes. The caller stages the edits. The document need not be a log.
void yjs_log_renewed(struct node *node, struct room *room);
/// Returns whether a text has only finished lines and white space.
bool yjs_log_is_whole(struct span text);
/// Returns where a new line goes, in scalars: at the end, but in front of any unfinished lines
/// there. A long line arrives in pieces, and must not be split.
uint64_t yjs_log_end(const struct weft_doc *doc);
/// Notes that a recovery copy of a document was staged. The document need not be a log.
void yjs_log_copied(struct node *node, struct span name);
/// Looks through all recovery copies once more, for example because slots have arrived.
void yjs_log_search_again(struct node *node);
/// Handles the logs that are due, if the journal accepts edits now.
/// @param served The slots whose logs this node may edit; NULL: all.
void yjs_log_run(struct node *node, const struct slot_set *served);

#endif
