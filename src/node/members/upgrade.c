// SPDX-License-Identifier: MIT
// Holds new kinds of operations back until every member understands them.
#include "node/members/upgrade.h"

#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/storage/journal.h"

// One bit for each kind that this version knows.
#define KINDS_KNOWN ((2U << WEFT_RUN_COMMENTS) - 1)

enum weft_status upgrade_load(struct node *node)
{
    struct span value;
    uint64_t format;
    enum weft_status status =
        node->store->get(node->store, &value, STORE_META, span_of_text(RECORD_META_FORMAT));
    if (status == WEFT_NOT_FOUND)
        return journal_put_meta(node, RECORD_META_FORMAT, RECORD_FORMAT_FIRST);
    if (status)
        return status;
    status = record_u64_decode(&format, value);
    if (status)
        return status;
    node->cluster.upgrade.in_use = format >= RECORD_FORMAT_NOTES;
    return format > RECORD_FORMAT_NOTES ? WEFT_UNSUPPORTED : WEFT_OK;
}

bool upgrade_is_complete(const struct node *node)
{
    // If the new kinds are in use, members that have not been heard since the start had them too.
    bool in_use = node->cluster.upgrade.in_use;
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        const struct member *member = node->cluster.members[i];
        if (member->state == MEMBER_HERE &&
            (member->met ? !(member->flags & PEER_KNOWS_NOTES) : !in_use))
            return false;
    }
    return in_use || !node->cluster.identity.seeking;
}

uint32_t upgrade_kinds(const struct node *node)
{
    return upgrade_is_complete(node) ? KINDS_KNOWN : KINDS_KNOWN & ~ROOMS_NEW_KINDS;
}

uint32_t upgrade_flags(const struct node *node)
{
    return PEER_KNOWS_NOTES | (node->cluster.upgrade.in_use ? PEER_USES_NOTES : 0U);
}

static void begin_use(struct node *node)
{
    struct cluster_upgrade *upgrade = &node->cluster.upgrade;
    if (upgrade->in_use)
        return;
    upgrade->in_use = upgrade->due = true;
    node_log(node, NODE_LOG_NOTICE, "format_raised",
             "format=%d reason=\"this directory now has data that weft 0.9 cannot read\"",
             RECORD_FORMAT_NOTES);
}

void upgrade_received(struct node *node, const struct member *member, bool met)
{
    if (member->flags & PEER_USES_NOTES)
        begin_use(node);
    if (!met && node->cluster.upgrade.in_use && !(member->flags & PEER_KNOWS_NOTES)) {
        node_log(node, NODE_LOG_ERROR, "member_outdated",
                 "peer=%s reason=\"nobody can write rich text or comments until it is upgraded or "
                 "forgotten\"",
                 member->name);
    }
}

void upgrade_stage(struct node *node)
{
    struct cluster_upgrade *upgrade = &node->cluster.upgrade;
    // Version 0.9 would serve the documents of all shards.
    if (node->rooms.has_new_kinds || shard_map_is_active(node) || !shard_map_is_first(node))
        begin_use(node);
    if (!upgrade->due || node->storage.pending->failed ||
        node->store->health(node->store) != STORE_WRITABLE)
        return;
    if (journal_put_meta(node, RECORD_META_FORMAT, RECORD_FORMAT_NOTES)) {
        journal_fail(node);
        return;
    }
    upgrade->due = false;
    upgrade->batch = node->storage.pending;
}

void upgrade_committed(struct node *node, enum weft_status status)
{
    struct cluster_upgrade *upgrade = &node->cluster.upgrade;
    if (upgrade->batch && upgrade->batch == node->storage.inflight) {
        upgrade->batch = NULL;
        upgrade->due = status != WEFT_OK;
    }
}
