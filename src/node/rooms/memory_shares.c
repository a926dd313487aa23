// SPDX-License-Identifier: MIT
// Implements node/rooms/memory_shares.h.
#include "node/rooms/memory_shares.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/basics/basics.h"
#include "node/rooms/memory_estimates.h"

// Every node of a shard may accept this much at once, without counting the others.
#define UNCOUNTED_EDIT_BYTES (8U << 20)
#define EMPTY_DOCUMENT_BYTES (64U << 10) // at most
#define INDEX_WORDS_MAX 300000U

static void warn_if_larger(struct node *node, const char *setting, uint64_t bytes, uint64_t most)
{
    if (bytes > most)
        node_log(node, NODE_LOG_WARNING, "setting_exceeds_memory",
                 "%s=%" PRIu64 " usable=%" PRIu64 " memory=%" PRIu64
                 " help=\"lower this setting to the usable size, or add memory\"",
                 setting, bytes, most, node->rooms.budget.limit_bytes);
}

void memory_share_set_limit(struct node *node, uint64_t limit_bytes)
{
    struct node_limits *limits = &node->limits;
    node->rooms.budget.limit_bytes = limit_bytes;
    if (node->rooms.budget.sizes_documents)
        limits->documents_bytes_max = memory_lesser(
            LIMIT_DOCUMENTS_BYTES, memory_fraction_bytes(node, MEMORY_FOR_ALL_DOCUMENTS));
    warn_if_larger(node, "max_documents_bytes", limits->documents_bytes_max,
                   memory_fraction_bytes(node, MEMORY_LEVEL_SHORT));
    if (limits->document_bytes_max != LIMIT_DOCUMENT_BYTES)
        warn_if_larger(node, "max_document_bytes", limits->document_bytes_max,
                       memory_fraction_bytes(node, MEMORY_FOR_DOCUMENT));
}

// ------------------------------------------------------------------------------------ one document

uint64_t memory_share_of_document(const struct node *node)
{
    uint64_t share = memory_lesser(memory_fraction_bytes(node, MEMORY_FOR_DOCUMENT),
                                   node->limits.documents_bytes_max / 4 * 3);
    return share > MEMORY_SMALL_BYTES ? share : MEMORY_SMALL_BYTES;
}

static uint64_t renewed_bytes(const struct room *room)
{
    uint64_t text_bytes = weft_doc_length(room->doc, WEFT_UTF8);
    return memory_lesser(text_bytes + text_bytes / 8 + EMPTY_DOCUMENT_BYTES,
                         memory_estimate_used(room));
}

bool memory_share_fits_renewed(const struct node *node, const struct room *room,
                               uint64_t added_bytes)
{
    return renewed_bytes(room) + added_bytes < memory_share_of_document(node);
}

const char *memory_share_remedy(const struct node *node)
{
    bool is_set_lower =
        node->limits.documents_bytes_max / 4 * 3 < memory_fraction_bytes(node, MEMORY_FOR_DOCUMENT);
    return is_set_lower ? "raise max_documents_bytes" : "give the nodes more memory";
}

/// Returns whether an edit stays within one and a half times a limit if all nodes take one.
static bool fits_at_all_nodes(const struct node *node, uint64_t used, uint64_t added,
                              uint64_t limit)
{
    return added <= UNCOUNTED_EDIT_BYTES ||
           used + added * (node->metrics.members + 1) <= limit + limit / 2;
}

static bool fits(const struct node *node, uint64_t used, uint64_t added, uint64_t limit)
{
    return used + added <= limit && fits_at_all_nodes(node, used, added, limit);
}

void memory_share_count_growth(struct node *node, const struct room *room, uint64_t used_before)
{
    struct own_growth *newer = &node->rooms.budget.unreplicated[1];
    uint64_t used = memory_estimate_used(room);
    newer->bytes[room->document->hash % MEMORY_GROWTH_BUCKETS] +=
        used - memory_lesser(used_before, used);
    newer->end = node->storage.journal_next;
}

void memory_share_replicated(struct node *node, uint64_t number)
{
    struct own_growth *growth = node->rooms.budget.unreplicated;
    for (int i = 0; i < 2 && growth[0].end <= number; i++) {
        growth[0] = growth[1];
        growth[1] = (struct own_growth){0};
    }
}

/// Returns whether an edit must wait until the members have this node's earlier ones. They may have
/// accepted as much meanwhile, so all of those count as one edit.
static bool outruns_peers(const struct node *node, const struct room *room, uint64_t added,
                          uint64_t limit)
{
    const struct own_growth *growth = node->rooms.budget.unreplicated;
    size_t bucket = room->document->hash % MEMORY_GROWTH_BUCKETS;
    uint64_t used = memory_estimate_used(room);
    uint64_t own = memory_lesser(growth[0].bytes[bucket] + growth[1].bytes[bucket], used);
    return node->metrics.members > 0 && !fits_at_all_nodes(node, used - own, own + added, limit);
}

enum memory_refusal memory_share_check_edit(struct node *node, const struct room *room,
                                            enum large_edit kind, uint64_t added_bytes)
{
    uint64_t used = memory_estimate_used(room);
    uint64_t limit = memory_share_of_document(node);
    if (kind == LARGE_EDIT_UNDO || kind == LARGE_EDIT_RECOVERY)
        limit = memory_lesser(2 * limit, node->limits.documents_bytes_max);
    if (added_bytes <= MEMORY_SMALL_BYTES)
        return MEMORY_ADMITTED;
    if (fits(node, used, added_bytes, limit))
        return outruns_peers(node, room, added_bytes, limit) ? MEMORY_REFUSED_LAG : MEMORY_ADMITTED;

    const char *advice = "split the document";
    if (kind == LARGE_EDIT_UNDO)
        advice = "go back less far";
    else if (kind == LARGE_EDIT_IMPORT || kind == LARGE_EDIT_RECOVERY)
        advice = "copy only the content and not its history";
    else if (fits(node, renewed_bytes(room), added_bytes, limit))
        advice = "drop its history with weft renew";
    else if (used + added_bytes <= limit)
        advice = "send the edit in smaller parts";
    snprintf(node->rooms.budget.problem, sizeof(node->rooms.budget.problem),
             "this edit may need " MEMORY_SHARE_WORDS " one document can have; %s, or %s", advice,
             memory_share_remedy(node));
    return MEMORY_REFUSED_SHARE;
}

enum memory_refusal memory_share_check_growth(const struct node *node, const struct room *room)
{
    if (room->memory <= MEMORY_SMALL_BYTES)
        return MEMORY_ADMITTED;
    if (memory_share_documents_are_over(node) &&
        room->memory > node->limits.documents_bytes_max / node->rooms.count)
        return MEMORY_REFUSED_DOCUMENTS;
    return outruns_peers(node, room, 0, memory_share_of_document(node)) ? MEMORY_REFUSED_LAG
                                                                        : MEMORY_ADMITTED;
}

// --------------------------------------------------------------------------------- everything else

bool memory_share_documents_are_over(const struct node *node)
{
    uint64_t most = node->limits.documents_bytes_max;
    return node->metrics.documents_bytes > most + most / 4;
}

uint64_t memory_share_of_json(const struct node *node)
{
    return memory_lesser(HELD_BODIES * node->limits.document_bytes_max,
                         memory_fraction_bytes(node, MEMORY_FOR_JSON));
}

uint64_t memory_share_of_list(const struct node *node, enum list_growth growth)
{
    static const enum memory_fraction fractions[] = {
        [LIST_GROWTH_GRANT] = MEMORY_FOR_GRANTS,
        [LIST_GROWTH_OWN_REVOCATION] = MEMORY_FOR_OWN_REVOCATIONS,
        [LIST_GROWTH_ANY_REVOCATION] = MEMORY_FOR_ANY_REVOCATIONS,
    };
    return growth == LIST_GROWTH_ERASURE ? UINT64_MAX
                                         : memory_fraction_bytes(node, fractions[growth]);
}

uint32_t memory_share_index_words(const struct node *node)
{
    return (uint32_t)memory_lesser(INDEX_WORDS_MAX, memory_fraction_bytes(node, MEMORY_FOR_INDEX) /
                                                        MEMORY_INDEX_WORD_BYTES);
}
