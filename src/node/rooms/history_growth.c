// SPDX-License-Identifier: MIT
// Implements node/rooms/history_growth.h.
#include "node/rooms/history_growth.h"

#include <string.h>

#include "base/spans.h"
#include "node/basics/basics.h"
#include "node/rooms/memory_budget.h"
#include "node/storage/documents_in_memory.h"

enum {
    WARNING_PERCENT = 50,
    CLEARED_PERCENT = 25, // a document takes less memory after it was loaded again
};

static_assert(METRICS_NAME_BYTES > RECORD_NAME_BYTES_MAX, "the metrics can name any document");

static uint32_t measure_percent(const struct node *node, const struct room *room)
{
    struct weft_doc_stats stats = weft_doc_stats(room->doc);
    if (room->is_file || span_is(document_name(room->document), ACCESS_LIST))
        return 0;
    uint64_t memory = 100 * memory_estimate_used(room) / memory_share_of_document(node);
    if (stats.atoms <= 2 * stats.length)
        return (uint32_t)memory; // max_document_bytes limits a document that is mostly its text
    uint64_t atoms = 100 * stats.atoms / (node->limits.document_atoms_max + 1);
    uint64_t notes = 100 * (stats.payload_bytes + room->usage.expansion_bytes) /
                     (node->limits.document_bytes_max + QUOTA_FREE_NOTE_BYTES + 1);
    uint64_t percent = memory > atoms ? memory : atoms;
    return (uint32_t)(percent > notes ? percent : notes);
}

/// Returns whether a renewal would take a document below a percentage of its share.
static bool renewal_helps(const struct node *node, const struct room *room, uint32_t percent)
{
    return memory_share_fits_renewed(node, room,
                                     memory_share_of_document(node) / 100 * (100 - percent));
}

const char *growth_problem(const struct node *node, const struct room *room)
{
    return renewal_helps(node, room, 100)
               ? "the history of this document is too large; weft renew drops it and keeps the text"
               : "the text of this document needs " MEMORY_SHARE_WORDS
                 " one document can have; split it, or give the nodes more memory and "
                 "max_documents_bytes";
}

static void warn(struct node *node, const struct room *room, uint32_t percent)
{
    bool is_full = percent >= 100;
    bool renews = renewal_helps(node, room, is_full ? 100 : WARNING_PERCENT);
    node_log_document(node, NODE_LOG_WARNING, is_full ? "history_full" : "history_large",
                      document_name(room->document),
                      "percent=%u advice=\"edits are refused at 100; %s\"", percent,
                      renews ? "run weft renew" : memory_share_remedy(node));
}

void growth_report(struct node *node, struct room *room)
{
    struct span name = document_name(room->document);
    uint64_t before = room->usage.percent;
    uint32_t percent = room->usage.percent = measure_percent(node, room);
    struct metrics_history *all = node->metrics.histories;
    struct metrics_history *own = NULL;
    struct metrics_history *least = all;
    for (struct metrics_history *each = all; each < all + METRICS_HISTORIES; each++) {
        if (each->percent > 0 && span_is(name, each->document))
            own = each;
        if (each->percent < least->percent)
            least = each;
    }

    // The metric remembers a document that leaves memory, so loading it repeats no warning.
    before = own ? own->percent : before;
    if ((percent >= 100 && before < 100) ||
        (!own && percent >= WARNING_PERCENT && before < WARNING_PERCENT))
        warn(node, room, percent);

    if (!own && (percent < WARNING_PERCENT || percent <= least->percent))
        return;
    if (!own) {
        own = least;
        memcpy(own->document, name.data, name.size);
        own->document[name.size] = '\0';
    }
    own->percent = percent < CLEARED_PERCENT ? 0 : percent;
}
