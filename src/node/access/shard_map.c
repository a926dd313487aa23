// SPDX-License-Identifier: MIT
// Reads the map from the access list; see shard_map.h.
#include "node/access/shard_map.h"

#include <stdlib.h>

#include <xxhash.h>

#include "base/endian.h"
#include "base/spans.h"
#include "node/basics/basics.h"

#define LINE_WORDS_MAX 10U

// ------------------------------------------------------------------------------------------- lines

static bool parse(struct shard_line *line, struct span text)
{
    struct span words[LINE_WORDS_MAX];
    uint32_t count = 0;
    while (text.size > 0 && count < LINE_WORDS_MAX)
        words[count++] = span_split(&text, ' ');
    if (count < 5 || !rule_parse_number(&line->number, words[count - 1]))
        return false;

    if (span_is(words[0], "shard")) {
        line->kind = SHARD_LINE_NODE;
        line->shard = words[1];
        line->url = words[2];
        line->gossip = words[4]; // the word before it only repeats it
        return count == 6 && shard_name_valid(line->shard) &&
               line->url.size <= PEER_NAME_BYTES_MAX && words[3].size <= PEER_NAME_BYTES_MAX;
    }

    line->kind = span_is(words[2], "at") ? SHARD_LINE_AT : SHARD_LINE_FROM;
    line->shard = words[3];
    if (!slot_set_parse(&line->slots, words[1]) || !shard_name_valid(line->shard))
        return false;

    if (count >= 7 && span_is(words[count - 3], "since")) {
        if (!rule_parse_number(&line->since_ms, words[count - 2]))
            return false;
        count -= 2;
    }

    if (count == 5)
        return line->kind == SHARD_LINE_AT || span_is(words[2], "from");
    line->to = words[5];
    return count == 7 && line->kind == SHARD_LINE_AT && span_is(words[4], "to") &&
           shard_name_valid(line->to);
}

struct rule_range shard_map_lines(const struct node *node)
{
    return rules_find(&node->access.rules, (struct rule_key){.kind = RULE_SHARD});
}

bool shard_map_next_line(struct shard_line *line_out, struct rule_range *lines)
{
    while (lines->first < lines->end) {
        *line_out = (struct shard_line){.rule = *lines->first++};
        if (parse(line_out, line_out->rule->pattern))
            return true;
    }
    return false;
}

// --------------------------------------------------------------------------------------- the table

static struct shard *find(struct shard_map *map, struct span name)
{
    for (uint32_t i = 0; map && i < map->count; i++)
        if (span_is(name, map->shards[i].name))
            return &map->shards[i];
    return NULL;
}

static void add_shard(struct shard_map *map, struct span name)
{
    if (name.size > 0 && !find(map, name) && map->count < SHARDS_MAX)
        memcpy(map->shards[map->count++].name, name.data, name.size);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct shard *)a)->name, ((const struct shard *)b)->name);
}

/// Lists the shards. Those that are named for slots come first if there are too many.
static void add_shards(struct shard_map *map, struct rule_range all)
{
    struct shard_line line;
    struct slot_set assigned = {0};
    for (struct rule_range lines = all; shard_map_next_line(&line, &lines);)
        if (line.kind == SHARD_LINE_AT)
            assigned = slot_set_union(assigned, line.slots);
    if (slot_set_count(assigned) < SLOT_COUNT)
        add_shard(map, span_of_text(SHARD_FIRST));
    for (struct rule_range lines = all; shard_map_next_line(&line, &lines);) {
        if (line.kind != SHARD_LINE_NODE) {
            add_shard(map, line.shard);
            add_shard(map, line.to);
        }
    }
    for (struct rule_range lines = all; shard_map_next_line(&line, &lines);)
        add_shard(map, line.shard);
    qsort(map->shards, map->count, sizeof(*map->shards), by_name);
}

/// Applies the `at` lines. They are sorted by their text, so all nodes break ties alike.
static void assign_slots(struct shard_map *map, struct rule_range lines)
{
    const struct shard *first = find(map, span_of_text(SHARD_FIRST));
    struct shard *targets[SLOT_COUNT] = {0};
    struct shard_line line;
    memset(map->shard_of, first ? (int)(first - map->shards) : 0, sizeof(map->shard_of));
    while (shard_map_next_line(&line, &lines)) {
        const struct shard *shard = line.kind == SHARD_LINE_AT ? find(map, line.shard) : NULL;
        struct shard *target = find(map, line.to);
        for (uint32_t slot = 0; shard && slot < SLOT_COUNT; slot++) {
            uint64_t decided_ms = map->decided_ms[slot];
            if (!slot_set_has(&line.slots, slot) || line.number < decided_ms ||
                (line.number == decided_ms && !targets[slot]))
                continue;
            map->shard_of[slot] = (uint8_t)(shard - map->shards);
            map->decided_ms[slot] = line.number;
            map->since_ms[slot] = line.since_ms;
            targets[slot] = target;
        }
    }
    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++) {
        slot_set_add(&map->shards[map->shard_of[slot]].served, slot);
        map->is_moving |= targets[slot] != NULL;
        if (targets[slot])
            slot_set_add(&targets[slot]->incoming, slot);
    }
}

/// Hashes who has which slots, and since when. Shards without any are left out.
static uint64_t make_stamp(const struct shard_map *map)
{
    uint8_t bytes[SLOT_COUNT * 8];
    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++)
        endian_put_u64(bytes + 8 * slot, map->decided_ms[slot] ^ map->since_ms[slot] << 1);
    uint64_t stamp = XXH3_64bits(bytes, sizeof(bytes));
    for (const struct shard *shard = map->shards; shard < map->shards + map->count; shard++) {
        if (slot_set_is_empty(slot_set_union(shard->served, shard->incoming)))
            continue;
        for (uint32_t i = 0; i < SLOT_SET_WORDS; i++) {
            endian_put_u64(bytes + 16 * i, shard->served.words[i]);
            endian_put_u64(bytes + 16 * i + 8, shard->incoming.words[i]);
        }
        stamp = XXH3_64bits_withSeed(shard->name, strlen(shard->name), stamp);
        stamp = XXH3_64bits_withSeed(bytes, 16 * SLOT_SET_WORDS, stamp);
    }
    return stamp | 1;
}

static void add_page(struct shard_map *map, struct span url)
{
    for (uint32_t i = 0; i < map->page_count; i++)
        if (span_is(url, map->pages[i]))
            return;
    if (map->page_count < SHARD_PAGES_MAX)
        memcpy(map->pages[map->page_count++], url.data, url.size);
}

/// Applies the other lines.
static void describe_shards(struct shard_map *map, struct rule_range lines)
{
    uint64_t registered_ms[SHARDS_MAX] = {0};
    struct shard_line line;
    while (shard_map_next_line(&line, &lines)) {
        struct shard *shard = find(map, line.shard);
        if (!shard || line.kind == SHARD_LINE_AT)
            continue;
        if (line.kind == SHARD_LINE_NODE)
            add_page(map, line.url);
        if (line.kind == SHARD_LINE_FROM) {
            shard->draining = slot_set_union(shard->draining, line.slots);
            map->is_moving = true;
        } else if (line.number >= registered_ms[shard - map->shards]) {
            registered_ms[shard - map->shards] = line.number;
            span_copy_text(shard->url, sizeof(shard->url), line.url);
        }
    }
}

void shard_map_read(struct shard_map *map_out, struct rule_range lines)
{
    memset(map_out, 0, sizeof(*map_out));
    add_shards(map_out, lines);
    assign_slots(map_out, lines);
    describe_shards(map_out, lines);
    map_out->stamp = make_stamp(map_out);
}

enum weft_status shard_map_load(struct node *node)
{
    struct rule_range lines = shard_map_lines(node);
    struct shard_map *map = node->access.map;
    if (!map && lines.first == lines.end)
        return WEFT_OK;
    if (!map)
        map = node->access.map = node_alloc(node, sizeof(*map));
    if (!map)
        return WEFT_NO_MEMORY;
    shard_map_read(map, lines);
    const struct shard *own = find(map, span_of_text(node->shard));
    if (own) {
        map->served = own->served;
        map->wanted = slot_set_union(own->served, own->incoming);
    }
    node->pending_flags |= NODE_MAP_CHANGED;
    return WEFT_OK;
}

void shard_map_finish(struct node *node)
{
    node_free(node, node->access.map, node->access.map ? sizeof(*node->access.map) : 0);
    node->access.map = NULL;
}

// --------------------------------------------------------------------------------------- questions

const struct shard *shard_map_find(const struct node *node, struct span name)
{
    return find(node->access.map, name);
}

bool shard_map_serves(const struct node *node, struct span document)
{
    const struct shard_map *map = node->access.map;
    return !map || slot_is_shared(document) || slot_set_has(&map->served, slot_of(document));
}

const struct shard *shard_map_redirect(const struct node *node, struct span document)
{
    const struct shard_map *map = node->access.map;
    if (shard_map_serves(node, document))
        return NULL;
    const struct shard *shard = &map->shards[map->shard_of[slot_of(document)]];
    return shard->url[0] ? shard : NULL;
}

bool shard_map_wants(const struct node *node, struct span document)
{
    const struct shard_map *map = node->access.map;
    return !map || slot_is_shared(document) || slot_set_has(&map->wanted, slot_of(document));
}

bool shard_map_lists(const struct node *node, struct span document)
{
    bool is_only_map = node->access.map && !node->guard && slot_is_shared(document);
    return !is_only_map && shard_map_serves(node, document);
}
