// SPDX-License-Identifier: MIT
// Implements node/clients/here.h.
#include "node/clients/here.h"

#include <string.h>

#include <weft/labels.h>

#include "node/basics/basics.h"
#include "node/basics/idmap.h"
#include "node/basics/json.h"
#include "node/storage/documents.h"

#define COLOR_BYTES_MAX 32U

struct visitor {
    uint64_t home; // incarnation of the node where they are connected
    uint64_t who;
    uint64_t heard_ms;
    uint8_t name_size;
    uint8_t color_size;
    uint8_t name[WEFT_NAME_BYTES_MAX];
    uint8_t color[COLOR_BYTES_MAX];
};

/// A document that is open only at other nodes.
struct visited {
    uint32_t count;
    struct visitor visitors[HERE_PEOPLE_MAX];
};

// ----------------------------------------------------------------------------------------- writing

/// Reads a person's name and colour. People choose their own state, so this ignores invalid values.
static void read_state(struct visitor *visitor, struct span state)
{
    visitor->name_size =
        (uint8_t)json_find(visitor->name, sizeof(visitor->name), state, span_of_text("name"));
    visitor->color_size =
        (uint8_t)json_find(visitor->color, sizeof(visitor->color), state, span_of_text("color"));
    if (!weft_name_is_valid(visitor->name, visitor->name_size))
        visitor->name_size = 0;
    if (!weft_name_is_valid(visitor->color, visitor->color_size))
        visitor->color_size = 0;
}

static void put_visitor(struct json *json, const struct visitor *visitor, bool first)
{
    if (first)
        json_name(json, "here");
    json_raw(json, first ? "[{" : ",{");
    json_add_optional(json, "name", (struct span){visitor->name, visitor->name_size});
    json_add_optional(json, "color", (struct span){visitor->color, visitor->color_size});
    json_raw(json, "}");
}

void here_put(struct node *node, struct json *json, struct span name)
{
    const struct document *document = documents_find(node, name);
    const struct room *room = document ? document->room : NULL;
    const struct visited *visited = NULL;
    uint32_t count = 0;
    if (room && room->subscription_count > 0) {
        for (struct list_node *link = room->presence.people.first; link && count < HERE_PEOPLE_MAX;
             link = link->next) {
            const struct person *person = person_at(link);
            struct visitor visitor;
            if (person->gone)
                continue;
            read_state(&visitor, span_of_buffer(&person->state));
            put_visitor(json, &visitor, count++ == 0);
        }
    } else {
        visited = idmap_find(&node->clients.visited, documents_hash(node, name));
    }
    for (; visited && count < visited->count; count++)
        put_visitor(json, &visited->visitors[count], count == 0);
    if (count > 0)
        json_raw(json, "]");
}

// --------------------------------------------------------------------------------------- receiving

static struct visited *find(struct node *node, struct span document, bool create)
{
    uint64_t hash = documents_hash(node, document);
    struct visited *visited = idmap_find(&node->clients.visited, hash);
    if (visited || !create || node->clients.visited.count >= HERE_DOCUMENTS_MAX)
        return visited;
    visited = node_alloc(node, sizeof(*visited));
    if (visited && idmap_set(&node->clients.visited, hash, visited)) {
        node_free(node, visited, sizeof(*visited));
        visited = NULL;
    }
    return visited;
}

static void remove_visitor(struct visited *visited, uint32_t index)
{
    visited->count--;
    memmove(&visited->visitors[index], &visited->visitors[index + 1],
            (visited->count - index) * sizeof(*visited->visitors));
}

static void hear_of(struct node *node, struct visited *visited, uint64_t home,
                    const struct peer_person *said)
{
    uint32_t i = 0;
    while (i < visited->count && visited->visitors[i].who != said->who)
        i++;
    if (!said->state.data) {
        if (i < visited->count && visited->visitors[i].home == home)
            remove_visitor(visited, i);
        return;
    }
    if (i == HERE_PEOPLE_MAX)
        return;
    visited->count += i == visited->count;
    visited->visitors[i] =
        (struct visitor){.home = home, .who = said->who, .heard_ms = node->now_ms};
    read_state(&visited->visitors[i], said->state);
}

void here_heard(struct node *node, const struct peer_message *message)
{
    uint64_t home = message->self.incarnation;
    struct peer_list people = message->people;
    struct peer_person said;
    struct visited *visited = find(node, message->document, people.count > 0);
    if (!visited)
        return;
    for (uint32_t i = visited->count; (message->flags & PEER_PRESENCE_ALL) && i-- > 0;)
        if (visited->visitors[i].home == home)
            remove_visitor(visited, i);
    while (peer_next_person(&said, &people))
        hear_of(node, visited, home, &said);
}

/// Forgets people who have not been mentioned for a while.
/// @param all Forgets everybody.
static void forget(struct node *node, bool all)
{
    struct idmap *map = &node->clients.visited;
    for (uint32_t i = 0; i < map->capacity;) {
        struct visited *visited = map->slots[i].value;
        for (uint32_t k = visited ? visited->count : 0; k-- > 0;)
            if (all || node->now_ms - visited->visitors[k].heard_ms >= PRESENCE_EXPIRY_MS)
                remove_visitor(visited, k);
        if (visited && visited->count == 0) {
            idmap_remove(map, map->slots[i].id); // this may move another entry into the slot
            node_free(node, visited, sizeof(*visited));
        } else {
            i++;
        }
    }
}

void here_tick(struct node *node)
{
    if (node->now_ms - node->clients.visited_ms >= PRESENCE_REPEAT_MS) {
        node->clients.visited_ms = node->now_ms;
        forget(node, false);
    }
}

void here_finish(struct node *node)
{
    forget(node, true);
    idmap_finish(&node->clients.visited);
}
