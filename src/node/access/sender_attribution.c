// SPDX-License-Identifier: MIT
// Implements node/access/sender_attribution.h.
#include "node/access/sender_attribution.h"

#include <stdio.h>
#include <string.h>

#include "base/endian.h"
#include "node/access/audit.h"
#include "node/access/principal.h"
#include "node/basics/basics.h"
#include "node/rooms/comment_quota.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/node_agents.h"
#include "node/storage/documents_in_memory.h"
#include "node/storage/journal.h"

static_assert(PERSON_BYTES == WEFT_PERSON_BYTES, "receipts hold the ids of credentials");

void sender_set_name(struct sender *sender, struct span name)
{
    size_t size = name.size < WEFT_NAME_BYTES_MAX ? name.size : WEFT_NAME_BYTES_MAX;
    while (size > 0 && size < name.size && (name.data[size] & 0xc0) == 0x80)
        size--;
    for (size_t i = 0; i < size; i++)
        sender->name[i] = name.data[i] < 0x20 || name.data[i] == 0x7f ? ' ' : name.data[i];
    sender->name_size = weft_name_is_valid(sender->name, size) ? (uint16_t)size : 0;
}

struct sender sender_of(const struct node *node, const struct principal *who)
{
    struct sender sender = {.recorded = node->guard && !(who && who->all)};
    if (sender.recorded && who) {
        memcpy(sender.person, who->person, PERSON_BYTES);
        sender_set_name(&sender, principal_name(node, who));
    }
    return sender;
}

bool sender_is_other(const struct sender *sender, const struct weft_doc *doc, uint64_t agent)
{
    struct weft_author owner;
    return sender->recorded && weft_doc_find_owner(&owner, doc, agent) == WEFT_OK &&
           memcmp(owner.person, sender->person, PERSON_BYTES) != 0;
}

enum weft_status sender_check_comments(const char **problem_out, struct node *node,
                                       struct room *room, const struct sender *sender,
                                       enum right right, struct comment_usage more)
{
    bool has_share = sender->recorded && right < RIGHT_MANAGE;
    return comment_quota_check(problem_out, node, room, has_share ? sender->person : NULL,
                               sender->name_size == 0, more);
}

/// Returns the agent that writes this node's receipts in a document.
static uint64_t recorder_of(struct node *node, const struct room *room)
{
    struct span purpose = span_of_text("receipts");
    if (heal_is_cut(room, node_agents_get(node, room, (struct span){0}, purpose)))
        node_agents_rotate(node);
    return node_agents_get(node, room, (struct span){0}, purpose);
}

static struct audit_event with_agent(struct audit_event event, char detail[32], uint64_t agent)
{
    snprintf(detail, 32, "agent=%016llx", (unsigned long long)agent);
    event.detail = span_of_text(detail);
    return event;
}

/// An import through the control socket keeps the authors of its new edits, but must not change
/// those of the edits that were here.
static void protect_authors(struct node *node, struct room *room, struct weft_mark since)
{
    static const char name[PERSON_BYTES] = "an import"; // also serves as an id that no person has
    struct weft_recorded recorded;
    struct weft_sender sender = {.name = (const uint8_t *)name,
                                 .name_size = strlen(name),
                                 .role = WEFT_SENDER_TRUSTED,
                                 .recorder = node_agents_recorder(
                                     node, document_name(room->document), recorder_of(node, room))};
    memcpy(sender.person, name, PERSON_BYTES);
    if (weft_doc_record_sender(&recorded, room->doc, since, &sender))
        journal_fail(node);
}

void sender_record(struct node *node, struct room *room, const struct sender *sender,
                   const struct principal *who, const struct sender_edit *edit)
{
    struct audit_event event = {.event = "edited",
                                .document = document_name(room->document),
                                .client = edit->client,
                                .request = edit->request,
                                .result = "done"};
    struct weft_recorded recorded;
    char detail[32];
    if (!sender->recorded && edit->imports && node->guard)
        protect_authors(node, room, edit->since);
    if (!sender->recorded)
        return;
    if (!edit->write_receipts) {
        audit_record_once(node, who, event, AUDIT_OPENED_MS);
        return;
    }
    struct weft_sender described = {
        .name = sender->name,
        .name_size = sender->name_size,
        .on_behalf = edit->on_behalf.data,
        .on_behalf_size = edit->on_behalf.size,
        .role = edit->imports ? WEFT_SENDER_IMPORTS : WEFT_SENDER_EDITS,
        .recorder = node_agents_recorder(node, event.document, recorder_of(node, room))};
    memcpy(described.person, sender->person, PERSON_BYTES);
    if (weft_doc_record_sender(&recorded, room->doc, edit->since, &described)) {
        journal_fail(node); // without its receipt, the edit could pass for somebody else's
        return;
    }
    if (recorded.owned && who)
        audit_record(node, who, with_agent(event, detail, recorded.owned));
    else if (recorded.owned) // strangers must not be able to fill the log
        audit_record_once(node, NULL, event, AUDIT_REFUSED_MS);
    event.event = "passed_on";
    if (recorded.passed_on)
        audit_record_once(node, who, with_agent(event, detail, recorded.passed_on),
                          AUDIT_REFUSED_MS);
}

enum weft_status sender_record_late(const struct node *node, struct span document,
                                    struct weft_doc *copy, struct weft_mark late)
{
    static const char name[] = "a recovery copy";
    struct weft_sender sender = {.name = (const uint8_t *)name, .name_size = sizeof(name) - 1};
    struct weft_recorded recorded;
    struct weft_digest digest;
    enum weft_status status = weft_doc_digest(&digest, copy);
    if (status)
        return status;
    static_assert(sizeof(name) == PERSON_BYTES, "the name serves as an id that no person has");
    memcpy(sender.person, name, PERSON_BYTES);
    // The agent depends only on the copy, so restoring it twice adds nothing. Nodes with different
    // marks write different receipts, so the mark stays clear of the lowest bit, which is always 1.
    uint64_t hash = endian_get_u64(digest.bytes) + ((uint64_t)late.rows << 32 | late.length) * 2;
    sender.recorder = node_agents_recorder(node, document, (hash & ~WEFT_AGENT_RESERVED_BIT) | 1);
    return weft_doc_record_sender(&recorded, copy, late, &sender);
}
