// SPDX-License-Identifier: MIT
// Implements node/sync/pull_health.h.
#include "node/sync/pull_health.h"

#include <stdio.h>

#include "base/spans.h"
#include "node/basics/basics.h"
#include "node/members/members.h"

#define REPORT_AFTER_MS 3000U // shorter outages are not reported
#define EXPIRY_MS 15000U // without another failure, this node no longer needs anything from there

void pull_health_succeeded(struct node *node, struct member *member)
{
    if (member->pull_failures.is_reported)
        node_log(node, NODE_LOG_NOTICE, "fetching_again", "peer=%s", member->name);
    member->pull_failures = (struct pull_failures){0};
}

void pull_health_failed(struct node *node, struct member *member, uint64_t sent_ms,
                        struct span reason)
{
    struct pull_failures *failures = &member->pull_failures;
    if (!failures->reason[0])
        failures->first_ms = sent_ms;
    failures->last_ms = node->now_ms;
    span_copy_text(failures->reason, sizeof(failures->reason),
                   reason.size > 0 ? reason : span_of_text("no valid response"));
    if (failures->is_reported || !members_is_running(member) ||
        node->now_ms - failures->first_ms < REPORT_AFTER_MS)
        return;
    failures->is_reported = true;
    node_log(node, NODE_LOG_WARNING, "cannot_fetch",
             "peer=%s address=%s reason=\"%s\" help=\"this node may serve old text; check the "
             "firewall, and that peer's --gossip or --announce\"",
             member->name, member->gossip_address, failures->reason);
}

void pull_health_tick(struct node *node)
{
    char *problem = node->metrics.fetch_problem;
    struct member *member;
    problem[0] = '\0';
    for (uint32_t i = 0; (member = members_or_contact(node, i)); i++) {
        struct pull_failures *failures = &member->pull_failures;
        if (!failures->reason[0])
            continue;
        // A member that is down is reported as that.
        if (node->now_ms - failures->last_ms >= EXPIRY_MS ||
            (!member->contact && !members_is_running(member)))
            *failures = (struct pull_failures){0};
        else if (!problem[0] &&
                 (member->contact ? member->contact->is_unreachable : failures->is_reported))
            snprintf(problem, sizeof(node->metrics.fetch_problem),
                     "cannot fetch from %s%s at %s: %s", member->contact ? "shard " : "",
                     member->name, member->gossip_address, failures->reason);
    }
}
