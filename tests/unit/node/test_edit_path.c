// SPDX-License-Identifier: MIT
// The path of an edit through the layers of a node, as docs/internals/architecture.md shows it. The
// linker redirects calls to the functions below (--wrap), so that the test can record them.
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/clients/ack_waiters.h"
#include "node/clients/client.h"
#include "node/clients/client_edit.h"
#include "node/clients/fanout.h"
#include "node/members/gossip_broadcast.h"
#include "node/rooms/edit_pipeline.h"
#include "node/rooms/stage_edits.h"
#include "node/storage/journal.h"
#include "rig.h"

TestSuite(edit_path, .fini = rig_finish_all);

static struct rig *traced; // NULL: nothing is written down
static char trace[4096];
static uint32_t frames_seen;
static uint32_t bus_seen;

static void add(const char *left, const char *right)
{
    char line[100];
    size_t length = strlen(trace);
    snprintf(line, sizeof(line), "        %-9s%s\n", left, right);
    size_t size = strlen(line);
    if (length < size || strcmp(trace + length - size, line) != 0) // twice in a row is once
        snprintf(trace + length, sizeof(trace) - length, "%s", line);
}

/// What the node sent since the last time.
static void add_sent(void)
{
    for (; frames_seen < traced->frames.count; frames_seen++) {
        const struct rig_bytes *frame = &traced->frames.items[frames_seen];
        struct wire_message message;
        char line[64];
        cr_assert_eq(wire_decode(&message, (struct span){frame->data, frame->size}), WEFT_OK);
        snprintf(line, sizeof(line), "-> client %u: %s", (unsigned)frame->tag + 1,
                 message.type == WIRE_ACK ? "ACK" : "DELTA");
        add("", line);
    }
    for (; bus_seen < traced->bus.count; bus_seen++)
        add("", "-> the other nodes: ENTRIES");
}

static void enter(const char *layer, const char *function)
{
    if (traced) {
        add_sent();
        add(layer, function);
    }
}

#define TRACED(layer, type, name, parameters, arguments)                                           \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters                                                                  \
    {                                                                                              \
        enter(layer, #name);                                                                       \
        return __real_##name arguments;                                                            \
    }
#define TRACED_VOID(layer, name, parameters, arguments)                                            \
    void __real_##name parameters;                                                                 \
    void __wrap_##name parameters;                                                                 \
    void __wrap_##name parameters                                                                  \
    {                                                                                              \
        enter(layer, #name);                                                                       \
        __real_##name arguments;                                                                   \
    }

TRACED_VOID("clients", client_edit_arrived,
            (struct node * node, struct client_id client, const struct wire_message *message),
            (node, client, message))
TRACED_VOID("rooms", edit_stage_new,
            (struct node * node, struct room *room, enum edit_source source, uint64_t by),
            (node, room, source, by))
TRACED("storage", enum weft_status, journal_put_own,
       (struct node * node, struct document *entry_of, struct span value, bool early,
        uint64_t *number_out),
       (node, entry_of, value, early, number_out))
TRACED("storage", enum weft_status, journal_put,
       (struct node * node, struct document *entry_of, struct span value, uint64_t *number_out),
       (node, entry_of, value, number_out))
TRACED_VOID("storage", journal_close, (struct node * node), (node))
TRACED_VOID("storage", journal_on_disk, (struct node * node), (node))
TRACED("rooms", bool, stage_on_disk, (struct room * room), (room))
TRACED("clients", uint32_t, fanout_publish, (struct node * node, struct room *room), (node, room))
TRACED_VOID("clients", ack_waiters_ack, (struct node * node, uint64_t sequence, bool feed_ended),
            (node, sequence, feed_ended))
TRACED_VOID("cluster", gossip_send_entries,
            (struct node * node, struct span entries, bool urgent, bool wants_synced),
            (node, entries, urgent, wants_synced))
TRACED("cluster", bool, gossip_message,
       (struct node * node, struct pipe_id pipe, struct span bytes,
        struct peer_message *presence_out),
       (node, pipe, bytes, presence_out))
TRACED("rooms", enum edit_admission, edit_admit,
       (struct node * node, const struct peer_feed *declared, struct span value),
       (node, declared, value))

static void begin(struct rig *rig, const char *title)
{
    traced = rig;
    frames_seen = rig->frames.count;
    bus_seen = rig->bus.count;
    snprintf(trace + strlen(trace), sizeof(trace) - strlen(trace), "    %s\n", title);
}

static void end(void)
{
    add_sent();
    traced = NULL;
}

static void commit(struct rig *rig)
{
    struct node_event event = {.kind = NODE_COMMITTED};
    cr_assert(sim_store_sync(rig->store));
    cr_assert(sim_store_next(rig->store, &event.batch, &event.status));
    rig_step(rig, &event);
}

/// Whether the page shows the trace as it is.
static bool is_shown(const char *path)
{
    static char page[100000];
    FILE *file = fopen(path, "r");
    cr_assert(file, "%s: cannot be read", path);
    page[fread(page, 1, sizeof(page) - 1, file)] = '\0';
    fclose(file);
    return strstr(page, trace) != NULL;
}

Test(edit_path, matches_the_architecture_document)
{
    const char *path = getenv("WEFT_ARCHITECTURE");
    struct author author;
    struct rig *a = rig_start("a", NULL, NULL);
    struct rig *b = rig_start("b", NULL, "a");
    rig_mesh(4000);
    rig_greet(a, 0, 0);
    rig_greet(a, 1, 0);
    rig_greet(b, 2, 0);
    uint32_t room = rig_join(a, 0, document);
    rig_join(a, 1, document);
    rig_join(b, 2, document);
    rig_mesh(4000);
    author_init(&author, document, 1);

    begin(a, "client 1 sends an edit");
    author_type(&author, a, 0, room, "hello");
    end();
    begin(a, "the turn ends");
    rig_turn(a);
    end();
    begin(a, "the batch is on disk");
    commit(a);
    end();
    cr_assert_eq(a->bus.count, 1);
    begin(b, "the other node gets the edit");
    rig_step(b, &(struct node_event){.kind = NODE_PEER_MESSAGE,
                                     .bytes = {a->bus.items[0].data, a->bus.items[0].size}});
    end();
    begin(b, "its turn ends");
    rig_turn(b);
    end();
    author_finish(&author);
    cr_assert(is_shown(path ? path : "docs/internals/architecture.md"),
              "the page shows another path than:\n%s", trace);
}
