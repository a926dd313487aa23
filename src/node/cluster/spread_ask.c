// SPDX-License-Identifier: MIT
// Asks members to adopt the access list; see spread.h.
#include "node/basics/basics.h"
#include "node/cluster/pull.h"
#include "node/cluster/spread.h"
#include "node/rooms/room.h"

/// Writes the whole list as one message.
static enum weft_status write_request(struct node *node, struct room *room)
{
    struct peer_message request = {.type = PEER_PULL_ACCESS, .epoch = room->head.epoch};
    node->version.size = 0;
    node->scratch.size = 0;
    enum weft_status status = room_load(node, room);
    node->version.size = 0; // loading has used it
    status = status ? status : weft_doc_version(&node->version, room->doc);
    status = status ? status : weft_doc_delta_since(&node->scratch, room->doc, NULL, 0);
    if (status)
        return status;
    bool is_empty = weft_doc_stats(room->doc).atoms == 0;
    request.self.incarnation = node->storage.incarnation;
    request.version = span_of_buffer(&node->version);
    struct pack_writer writer = node_begin_message(node, &request);
    pack_array(&writer, !is_empty);
    if (!is_empty)
        pack_bin(&writer, span_of_buffer(&node->scratch));
    return pack_writer_end(&writer);
}

void spread_run(struct node *node)
{
    struct room *room = node->access.list;
    bool written = false;
    if (!node->guard || !room || !node->opened)
        return;
    node->cluster.access_ready = spread_ready(node); // a member that joins later does not undo that
    for (uint32_t i = 0; i < node->cluster.member_count; i++) {
        struct member *member = node->cluster.members[i];
        if (member->access_synced || member->access_inflight || !spread_reaches(node, member) ||
            node->now_ms < member->access_retry_ms)
            continue;
        if (!room_clean(room) || (!written && write_request(node, room)))
            return; // only edits on disk are sent
        written = true;
        member->access_inflight =
            pull_send(node, PULL_ACCESS, member, NULL, span_of_buffer(&node->message));
    }
}
