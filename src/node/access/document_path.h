// SPDX-License-Identifier: MIT
// The path of a document whose file was renamed. Any writer can store any data, by any route. So a
// node seals the value when somebody sets it who may create a document there, and only a sealed one
// counts (docs/decisions/sync.md#writers):
//
//   "weft/path": "1799478000000 team/kitchen/ovens.md 5f0c…"      when, the path, and the seal
//
// The seal also covers the document's name. If that is random, it covers the title and the folder
// too, so that changing those ends the path. Private to node/.
#ifndef WEFT_NODE_DOCUMENT_PATH_H
#define WEFT_NODE_DOCUMENT_PATH_H

#include "base/bytes.h"
#include "node/limits.h"

struct node;

/// What a path belongs to. The spans are borrowed.
struct document_path_owner {
    struct span name;
    struct span title;  // empty unless the name is random
    struct span folder; // the same
};

struct document_path {
    struct span path;  // a whole name; empty: there is none
    uint64_t moved_ms; // Unix time
};

/// Writes a sealed value, and returns it.
/// @param path A valid name, of at most WEFT_NAME_BYTES_MAX.
struct span document_path_seal(uint8_t out[SUMMARY_PATH_BYTES_MAX], const struct node *node,
                               struct document_path_owner owner, struct document_path path);
/// Returns the path in a value, borrowed from it, if one of the node's keys has sealed that.
struct document_path document_path_open(const struct node *node, struct document_path_owner owner,
                                        struct span value);

#endif
