// SPDX-License-Identifier: MIT
// Implements sim_memory.h.
#include "sim_memory.h"

#include "cluster.h"
#include "sim_node.h"

#define PLENTY_BYTES (1U << 30)
#define PAUSE_US_MAX 3000000 // between two changes of a node's limit
#define SHORT_PER_MILLE 500  // of those changes

static uint64_t read_gauge(struct memory_gauge *self, uint64_t trim_bytes)
{
    (void)trim_bytes;
    return ((struct sim_memory *)self)->node->memory_bytes;
}

void sim_memory_init(struct sim_memory *memory, const struct sim_node *node)
{
    *memory = (struct sim_memory){{.limit_bytes = PLENTY_BYTES, .read = read_gauge}, node};
}

static void resize(void *context, uint64_t, uint64_t, void *)
{
    struct sim_node *node = context;
    struct world *world = &node->cluster->world;
    node->memory.port.limit_bytes = PLENTY_BYTES;
    if (node->cluster->quiet)
        return;
    if (node->node && world_chance(world, SHORT_PER_MILLE)) {
        uint64_t percent = world_between(world, 40, 100);
        node->memory.port.limit_bytes = node->memory_bytes * 100 / percent;
        world_note(world, "n%u uses %u %% of its new memory limit", node->slot, (unsigned)percent);
    }
    world_after(world, world_random(world, PAUSE_US_MAX), resize, node, 0, 0, NULL);
}

void sim_memory_start(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->node_count; i++)
        resize(cluster->nodes[i], 0, 0, NULL);
}
