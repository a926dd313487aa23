// SPDX-License-Identifier: MIT
// The shards of a cluster as commands see them: the map, and lists that are merged from all shards.
//
// A command reaches a shard through the node that it was given, below the prefix /shard/NAME/. The
// node or its proxy does the rest. May include: base/, node/limits.h, programs/cli/, jansson.
#ifndef WEFT_PROGRAMS_CLI_SHARDS_H
#define WEFT_PROGRAMS_CLI_SHARDS_H

#include "base/hash_slots.h"
#include "node/limits.h"
#include "programs/cli/source/remote_http.h"

struct shard_info {
    char name[SHARD_NAME_BYTES_MAX + 1];
    char url[REMOTE_URL_BYTES];
    struct slot_set served;
    struct slot_set incoming; // it is copying these
    struct slot_set draining; // it has given these away, but may have edits for them
};

/// The map as one node knows it.
struct shards {
    char own[SHARD_NAME_BYTES_MAX + 1]; // the shard of that node
    char waiting[REMOTE_DETAIL_BYTES];  // what its moves wait for; or empty
    json_int_t node_count;              // of that shard; 0: not known
    size_t count;                       // 0: the cluster has no shards
    struct shard_info list[SHARDS_MAX];
};

/// Fetches the map. Every function here returns an exit code, and has printed the reason.
/// @param optional Print nothing if the node is not available, and return EXIT_UNREACHABLE.
/// @param shards_out Unchanged on failure.
int shards_fetch(struct shards *shards_out, struct remote *remote, bool optional);
/// Finds a shard; NULL if there is none.
const struct shard_info *shards_find(const struct shards *shards, const char *name);

enum shards_order {
    SHARDS_BY_CURSOR, // by name, and `after` is a name; only a page of each shard is in memory
    SHARDS_BY_NAME,
    SHARDS_BY_RANK, // the highest score first; of equal ones, a row of each shard in turn
};

/// A list with pages, such as /v1/docs.
struct shards_list {
    const char *path;  // ends with the name of a parameter, such as "/v1/docs?prefix="
    const char *value; // of that parameter
    const char *subject;
    const char *rows; // the member of a page that has its rows
    const char *name; // the member of a row that names its document
    const char *only; // ask only the shard of this document; NULL: all shards
    enum shards_order order;
    bool is_optional; // give up after a few seconds or at a refusal, and print nothing then
    /// Receives each row once. It may use the same remote.
    /// @return EXIT_OK, or another code that ends the list.
    int (*visit)(void *context, json_t *row);
    void *context;
    // Results:
    bool is_partial;         // the only fault is that some shards did not answer
    struct slot_set missing; // their slots
    char gap[16];            // a page's reason for being `incomplete`; or empty
};

/// Visits the rows of all shards, even while slots move. If a shard fails, it is named, the rows of
/// the others are still visited, and its exit code is returned. A remote that has a prefix lists
/// only that shard.
int shards_list(struct shards_list *list, struct remote *remote);

#endif
