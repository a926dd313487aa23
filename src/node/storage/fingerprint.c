// SPDX-License-Identifier: MIT
// Implements node/storage/fingerprint.h.
#include "node/storage/fingerprint.h"

#include <stdlib.h>

#include "base/hash.h"

/// The agents that have written anything but receipts.
struct editors {
    struct weft_buffer agents; // uint64_t each, possibly repeated
    uint64_t last;
    enum weft_status status;
};

static bool add_editor(void *context, const struct weft_run *run)
{
    struct editors *editors = context;
    if (run->kind != WEFT_RUN_RECEIPT && run->agent != editors->last) {
        editors->last = run->agent;
        editors->status = weft_buffer_append(&editors->agents, &run->agent, sizeof(run->agent));
    }
    return editors->status == WEFT_OK;
}

static int compare_agents(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static enum weft_status hash_edits(struct weft_digest *out, struct weft_doc *doc,
                                   const struct weft_allocator *allocator)
{
    struct editors editors = {0};
    struct hash hash;
    weft_buffer_init(&editors.agents, allocator);
    weft_doc_visit_runs(doc, add_editor, &editors);
    enum weft_status status = editors.status;
    uint64_t *agents = (void *)editors.agents.data;
    size_t count = editors.agents.size / sizeof(*agents);
    if (count > 0)
        qsort(agents, count, sizeof(*agents), compare_agents);
    hash_init(&hash, sizeof(out->bytes));
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        uint64_t next;
        uint8_t chain[32] = {0};
        if (i > 0 && agents[i] == agents[i - 1])
            continue;
        status = weft_doc_chain(&next, chain, doc, agents[i]);
        hash_update_u64(&hash, agents[i]);
        hash_update(&hash, chain, sizeof(chain));
    }
    if (status == WEFT_OK)
        hash_finish(&hash, out->bytes, sizeof(out->bytes));
    weft_buffer_finish(&editors.agents);
    return status;
}

static bool find_initial(void *context, const struct weft_run *run)
{
    bool *found = context;
    *found = run->agent & WEFT_AGENT_RESERVED_BIT;
    return !*found;
}

enum weft_status fingerprint_compute(struct weft_digest *fingerprint_out, struct weft_doc *doc,
                                     const struct weft_allocator *allocator)
{
    bool has_initial = false;
    weft_doc_visit_runs(doc, find_initial, &has_initial);
    if (!has_initial)
        return hash_edits(fingerprint_out, doc, allocator);
    // The ids of initial content depend on the name and the epoch, so all sides use the same ones.
    struct weft_doc_options options = {
        .allocator = allocator, .name = (const uint8_t *)"-", .name_size = 1};
    struct weft_doc *neutral = NULL;
    enum weft_status status = weft_doc_carry_over(&neutral, NULL, doc, &options);
    if (status == WEFT_OK)
        status = hash_edits(fingerprint_out, neutral, allocator);
    weft_doc_destroy(neutral);
    return status;
}

void fingerprint_add_file(struct weft_digest *fingerprint, struct span hash, uint64_t length)
{
    struct hash state;
    hash_init(&state, sizeof(fingerprint->bytes));
    hash_update(&state, fingerprint->bytes, sizeof(fingerprint->bytes));
    hash_update(&state, hash.data, hash.size);
    hash_update_u64(&state, length);
    hash_finish(&state, fingerprint->bytes, sizeof(fingerprint->bytes));
}
