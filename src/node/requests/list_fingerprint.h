// SPDX-License-Identifier: MIT
// Adds fingerprints (node/storage/fingerprint.h) to a list of documents. Private to node/.
#ifndef WEFT_NODE_LIST_FINGERPRINT_H
#define WEFT_NODE_LIST_FINGERPRINT_H

#include "node/basics/json.h"
#include "node/state.h"

/// A page ends once it has cost as much as a document that the worker would load.
#define LIST_FINGERPRINT_BYTES TASK_BYTES_MIN

/// Adds the member "fingerprint", a hash of the document `name` and its files, to a JSON object.
/// Adds nothing if the files are many, damaged or being changed. It changes nothing in the node, so
/// it may be called while the store is being scanned.
/// @param bytes The document's task_estimate_load().
/// @return That, plus the cost of the files.
uint64_t list_fingerprint_put(struct json *json, struct node *node, struct span name,
                              struct weft_doc *doc, uint64_t bytes);

#endif
