// SPDX-License-Identifier: MIT
// Sends pulls for all who need one. pull.c passes the responses back to them.
#include "node/sync/pull.h"

void pull_soon(struct node *node)
{
    node->cluster.pull_due = true;
}

uint64_t pull_send(struct node *node, enum pull_kind kind, struct member *member,
                   struct span request)
{
    return pull_send_to(node, kind, member->incarnation, member->gossip_address, request);
}

uint64_t pull_send_to(struct node *node, enum pull_kind kind, uint64_t incarnation,
                      const char *address, struct span request)
{
    for (uint32_t i = 0; i < PULLS_MAX; i++) {
        struct pull *pull = &node->cluster.pulls[i];
        if (pull->ticket == 0) {
            *pull = (struct pull){++node->cluster.next_ticket, kind, incarnation,
                                  node->access.edits, node->now_ms};
            node->metrics.pulls_sent++;
            node->transport->pull(node->transport, pull->ticket, span_of_text(address), request);
            return pull->ticket;
        }
    }
    node->metrics.limit_hits++;
    return 0;
}

bool pull_has_no_memory(const struct node *node)
{
    return node->metrics.documents_bytes > node->limits.documents_bytes_max;
}
