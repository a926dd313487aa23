// SPDX-License-Identifier: MIT
// Implements node/access/audit.h.
#include "node/access/audit.h"

#include <string.h>

#include "base/endian.h"
#include "base/hash.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"

void audit_tell(struct node *node, const struct principal *who, struct audit_event event)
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

void audit_tell_once(struct node *node, const struct principal *who, struct audit_event event,
                     uint32_t period_ms)
{
    struct access *access = &node->access;
    if (!node->audit)
        return;
    if (!access->told)
        access->told = node_alloc(node, TOLD_COUNT * sizeof(*access->told));
    uint64_t key = key_of(who, &event);
    struct told *told = access->told ? &access->told[key % TOLD_COUNT] : NULL;
    if (told && told->key == key && node->now_ms < told->until_ms)
        return;
    if (told)
        *told = (struct told){key, node->now_ms + period_ms};
    audit_tell(node, who, event);
}

void audit_finish(struct node *node)
{
    node_free(node, node->access.told, TOLD_COUNT * sizeof(*node->access.told));
}
