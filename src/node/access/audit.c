// SPDX-License-Identifier: MIT
// Implements node/access/audit.h.
#include "node/access/audit.h"

#include <string.h>

#include "base/endian.h"
#include "base/hash.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"

void audit_record(struct node *node, const struct principal *who, struct audit_event event)
{
    struct claims claims;
    if (!node->audit)
        return;
    if (who && !who->all) {
        claims = principal_claims(who);
        event.who = &claims;
    }
    node->audit(node->audit_context, &event);
}

static uint64_t key_of(const struct principal *who, const struct audit_event *event)
{
    uint8_t bytes[16];
    struct hash hash;
    hash_init(&hash, sizeof(bytes));
    hash_update(&hash, event->event, strlen(event->event) + 1);
    hash_update(&hash, event->result, strlen(event->result) + 1);
    if (who)
        hash_update(&hash, who->person, sizeof(who->person));
    if (who && event->document.size > 0) // otherwise strangers could fill the disk with names
        hash_update(&hash, event->document.data, event->document.size);
    hash_finish(&hash, bytes, sizeof(bytes));
    return endian_get_u64(bytes);
}

void audit_record_once(struct node *node, const struct principal *who, struct audit_event event,
                       uint32_t period_ms)
{
    struct access *access = &node->access;
    if (!node->audit)
        return;
    if (!access->recent_event)
        access->recent_event = node_alloc(node, AUDIT_RECENT_COUNT * sizeof(*access->recent_event));
    uint64_t key = key_of(who, &event);
    struct recent_event *recent_event =
        access->recent_event ? &access->recent_event[key % AUDIT_RECENT_COUNT] : NULL;
    if (recent_event && recent_event->key == key && node->now_ms < recent_event->until_ms)
        return;
    if (recent_event)
        *recent_event = (struct recent_event){key, node->now_ms + period_ms};
    audit_record(node, who, event);
}

void audit_finish(struct node *node)
{
    node_free(node, node->access.recent_event,
              AUDIT_RECENT_COUNT * sizeof(*node->access.recent_event));
}
