// SPDX-License-Identifier: MIT
// Implements swarm.h. Changing the order of the draws changes what every kept seed tests.
#include "swarm.h"

#include <stdlib.h>
#include <string.h>

/// Returns whether an environment variable has `name` among its words.
static bool is_listed(const char *variable, const char *name)
{
    for (const char *word = getenv(variable); word && *word; word += strspn(word, " ")) {
        size_t size = strcspn(word, " ");
        if (size == strlen(name) && memcmp(word, name, size) == 0)
            return true;
        word += size;
    }
    return false;
}

static uint32_t draw_below(struct random_stream *stream, uint32_t end)
{
    return (uint32_t)(random_next(stream) % end);
}

static bool draw_switch(struct random_stream *stream, const char *name, uint32_t percent)
{
    bool drawn = draw_below(stream, 100) < percent;
    return is_listed("SIM_ON", name) || (drawn && !is_listed("SIM_OFF", name));
}

static void draw_switches(struct fault_plan *plan, struct random_stream *stream)
{
    uint32_t percent = 15 + draw_below(stream, 45);
#define FAULT_PLAN_DRAW(name, text) plan->name = draw_switch(stream, #name, percent);
    FAULT_PLAN_MAP(FAULT_PLAN_DRAW)
#undef FAULT_PLAN_DRAW

    // These three are drawn again, because most failures need one of them.
    plan->requests = draw_switch(stream, "requests", 80);
    plan->partitions = draw_switch(stream, "partitions", 60);
    plan->crashes = draw_switch(stream, "crashes", 50);
    if (!draw_switch(stream, "lost_disks", 30)) // one lost disk voids many promises
        plan->clones = plan->restores = plan->empties = false;

    plan->guarded = draw_switch(stream, "guarded", 50);
    plan->notes = draw_switch(stream, "notes", 25);
    plan->stalls = draw_switch(stream, "stalls", 20);
    plan->ambushes = draw_switch(stream, "ambushes", 50);
    plan->absences = draw_switch(stream, "absences", 3);
    plan->renews = draw_switch(stream, "renews", 40);

    // The ledger cannot judge forks or restored copies beside renewals. "mixes" tries them anyway.
    bool may_mix = draw_switch(stream, "mixes", 0) || !plan->renews;
    plan->forks = draw_switch(stream, "forks", 25) && may_mix;
    if (draw_switch(stream, "put_back", 40) && may_mix)
        fault_plan_undelete(plan);
    plan->rot = draw_switch(stream, "rot", 15) && !plan->forks && !plan->empties &&
                !plan->restores && !plan->clones;
}

void swarm_draw_plan(struct fault_plan *plan, uint64_t seed)
{
    static const uint32_t node_counts[] = {2, 3, 3, 3, 3, 4};
    struct random_stream stream = {seed * UINT64_C(0x5A4A3D1)};
    *plan = (struct fault_plan){.swarm = true};
    draw_switches(plan, &stream);

    plan->node_count = node_counts[draw_below(&stream, sizeof(node_counts) / sizeof(uint32_t))];
    plan->client_count = 1 + draw_below(&stream, 4);
    plan->document_count = 1 + draw_below(&stream, 2);

    plan->duration_us = plan->absences ? FAULTS_ABSENCES_END_US : 8000000;
    plan->duration_us += draw_below(&stream, 12000000);
    plan->pace_us_max = UINT64_C(1000000) << draw_below(&stream, 5);
    plan->length_shift_max = draw_below(&stream, 6);
    plan->rate_shift = draw_below(&stream, plan->absences ? 1 : 4);

    if (draw_switch(&stream, "short_journal", 50) || plan->rot) // so nodes compare documents
        plan->limits.journal_bytes_max = FAULTS_SHORT_JOURNAL_BYTES;
    if (draw_switch(&stream, "no_cache", 25))
        plan->limits.documents_bytes_max = 1;
    if (draw_switch(&stream, "shards", 20))
        fault_plan_shard(plan, seed);
}
