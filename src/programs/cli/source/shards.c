// SPDX-License-Identifier: MIT
// Implements programs/cli/source/shards.h.
//
// A list is fetched in rounds. In each round, every shard says which slots its rows cover. If a
// slot has moved between two requests, either both shards cover it, and the first one counts, or
// neither does, and the round is repeated.
#include "programs/cli/source/shards.h"

#include <string.h>
#include <unistd.h>

#include "base/spans.h"
#include "programs/cli/quick_json.h"

#define ATTEMPTS_MAX 50 // for one round
#define PAUSE_US 200000

/// Returns a member that is a string, or else "".
static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

// ----------------------------------------------------------------------------------------- the map

static bool read_shard(struct shard_info *shard, const json_t *row)
{
    snprintf(shard->name, sizeof(shard->name), "%s", text_of(row, "name"));
    snprintf(shard->url, sizeof(shard->url), "%s", text_of(row, "url"));
    return slot_set_parse(&shard->served, span_of_text(text_of(row, "slots"))) &&
           slot_set_parse(&shard->incoming, span_of_text(text_of(row, "incoming"))) &&
           slot_set_parse(&shard->draining, span_of_text(text_of(row, "draining")));
}

int shards_fetch(struct shards *shards_out, struct remote *remote, bool optional)
{
    struct remote_request request = {
        .path = {"/v1/shards"}, .subject = "list of shards", .optional = optional};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK)
        return code;
    if (remote->status != 200)
        return optional ? EXIT_UNREACHABLE : remote_refusal(remote, &request);
    json_t *response = json_loadb((const char *)remote->body.data, remote->body.size, 0, NULL);
    const json_t *rows = json_object_get(response, "shards");
    struct shards shards = {.count = json_array_size(rows)};
    bool valid = json_is_array(rows) && shards.count <= SHARDS_MAX;
    for (size_t i = 0; i < shards.count && valid; i++)
        valid = read_shard(&shards.list[i], json_array_get(rows, i));
    shards.node_count = json_integer_value(json_object_get(response, "nodes"));
    snprintf(shards.own, sizeof(shards.own), "%s", text_of(response, "shard"));
    snprintf(shards.waiting, sizeof(shards.waiting), "%s", text_of(response, "waiting"));
    json_decref(response);
    if (!valid)
        return print_error(EXIT_REFUSED, "%s is not a weft node", remote->where);
    *shards_out = shards;
    return EXIT_OK;
}

const struct shard_info *shards_find(const struct shards *shards, const char *name)
{
    for (size_t i = 0; i < shards->count; i++)
        if (strcmp(shards->list[i].name, name) == 0)
            return &shards->list[i];
    return NULL;
}

// ------------------------------------------------------------------------------------------- lists

/// What one shard contributes to a round.
struct part {
    json_t *rows;
    size_t at;             // the next row
    struct slot_set slots; // only their rows count
    char next[512];        // the cursor after `rows`; empty at the end of the list
};

struct merge {
    struct shards_list *list;
    struct remote *remote;
    struct shards shards;   // empty until the node says that it has only a part
    struct slot_set wanted; // without the slots of shards that have failed
    int failure;            // the exit code for such a shard
    char after[512];        // where this round begins
    struct part parts[SHARDS_MAX];
    size_t part_count;
};

/// Adds a page to a part.
/// @return EXIT_OK also after the response `sharded`, which leaves the part without slots.
static int fetch_page(struct merge *merge, struct part *part)
{
    struct shards_list *list = merge->list;
    struct remote *remote = merge->remote;
    struct remote_request request = {.path = {list->path, list->value, "&after=", part->next},
                                     .subject = list->subject,
                                     .optional = list->is_optional};
    struct slot_set covered = {0};
    int code = remote_call(remote, &request);
    if (code != EXIT_OK)
        return code;
    if (remote_is(remote, 409, "sharded")) {
        *part = (struct part){.rows = part->rows};
        return EXIT_OK;
    }
    if (remote->status != 200)
        return list->is_optional ? EXIT_REFUSED : remote_refusal(remote, &request);
    json_t *page = quick_json_parse(span_of_buffer(&remote->body));
    if (json_array_extend(part->rows, json_object_get(page, list->rows)) != 0 ||
        !slot_set_parse(&covered, span_of_text(remote->slots)))
        code = print_error(EXIT_REFUSED, "%s: the answer is not a list; is this a weft node?",
                           remote->where);
    if (merge->shards.count > 0)
        part->slots = slot_set_intersection(part->slots, covered);
    if (json_object_get(page, "incomplete"))
        snprintf(list->gap, sizeof(list->gap), "%s", text_of(page, "incomplete"));
    snprintf(part->next, sizeof(part->next), "%s", text_of(page, "next"));
    json_decref(page);
    return code;
}

/// Fetches the part that the remote points at, and removes the slots that it covers from `open`.
static int fetch_part(struct merge *merge, struct slot_set *open)
{
    struct part *part = &merge->parts[merge->part_count];
    int code;
    *part = (struct part){.rows = json_array(), .slots = *open};
    memcpy(part->next, merge->after, sizeof(part->next));
    do
        code = fetch_page(merge, part);
    while (code == EXIT_OK && part->next[0] != '\0' && merge->list->order != SHARDS_BY_CURSOR);
    if (code != EXIT_OK) {
        json_decref(part->rows);
        return code;
    }
    merge->part_count++;
    *open = slot_set_difference(*open, part->slots);
    return EXIT_OK;
}

/// Fetches a part from each shard that serves some of the `open` slots.
static void fetch_shards(struct merge *merge, struct slot_set *open)
{
    for (size_t i = 0; i < merge->shards.count; i++) {
        const struct shard_info *shard = &merge->shards.list[i];
        struct slot_set expected = slot_set_intersection(shard->served, *open);
        if (slot_set_is_empty(expected))
            continue;
        memcpy(merge->remote->shard, shard->name, sizeof(shard->name));
        int code = fetch_part(merge, open);
        merge->remote->shard[0] = '\0';
        if (code != EXIT_OK) {
            merge->failure = merge->list->is_optional
                                 ? code
                                 : print_error((enum exit_code)code, "%s: shard %s is missing",
                                               merge->list->subject, shard->name);
            merge->list->missing = slot_set_union(merge->list->missing, expected);
            merge->wanted = slot_set_difference(merge->wanted, expected);
            *open = slot_set_difference(*open, expected);
        }
    }
}

static void drop_parts(struct merge *merge)
{
    while (merge->part_count > 0)
        json_decref(merge->parts[--merge->part_count].rows);
}

static int fetch_round(struct merge *merge)
{
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        struct slot_set open = merge->wanted;
        int code = merge->shards.count == 0 ? fetch_part(merge, &open) : EXIT_OK;
        fetch_shards(merge, &open);
        if (code != EXIT_OK || slot_set_is_empty(open))
            return code;
        drop_parts(merge);
        usleep(i > 0 ? PAUSE_US : 0);
        code = shards_fetch(&merge->shards, merge->remote, merge->list->is_optional);
        if (code != EXIT_OK)
            return code;
    }
    return print_error(EXIT_UNREACHABLE, "%s: the shards disagree about their slots; try again",
                       merge->list->subject);
}

static const char *next_name(const struct merge *merge, const struct part *part)
{
    return text_of(json_array_get(part->rows, part->at), merge->list->name);
}

static json_int_t next_score(const struct part *part)
{
    return json_integer_value(json_object_get(json_array_get(part->rows, part->at), "score"));
}

static bool ranks_higher(const struct part *a, const struct part *b)
{
    return next_score(a) != next_score(b) ? next_score(a) > next_score(b) : a->at < b->at;
}

/// Returns the part whose next row comes first; NULL if no rows are left.
static struct part *first_part(struct merge *merge)
{
    struct part *first = NULL;
    for (struct part *part = merge->parts; part < merge->parts + merge->part_count; part++) {
        if (part->at == json_array_size(part->rows))
            continue;
        if (!first || (merge->list->order == SHARDS_BY_RANK
                           ? ranks_higher(part, first)
                           : strcmp(next_name(merge, part), next_name(merge, first)) < 0))
            first = part;
    }
    return first;
}

/// Visits the rows up to where the shortest part ends. The next round begins there.
static int visit_round(struct merge *merge)
{
    char *end = merge->after;
    int code = EXIT_OK;
    end[0] = '\0';
    for (const struct part *part = merge->parts; part < merge->parts + merge->part_count; part++)
        if (part->next[0] != '\0' && (end[0] == '\0' || strcmp(part->next, end) < 0))
            memcpy(end, part->next, sizeof(part->next));
    for (struct part *part; code == EXIT_OK && (part = first_part(merge)); part->at++) {
        const char *name = next_name(merge, part);
        if ((end[0] == '\0' || strcmp(name, end) <= 0) &&
            slot_set_has(&part->slots, slot_of(span_of_text(name))))
            code = merge->list->visit(merge->list->context, json_array_get(part->rows, part->at));
    }
    return code;
}

int shards_list(struct shards_list *list, struct remote *remote)
{
    struct merge merge = {.list = list, .remote = remote};
    int code;
    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++)
        if (!list->only || slot == slot_of(span_of_text(list->only)))
            slot_set_add(&merge.wanted, slot);
    do {
        code = fetch_round(&merge);
        if (code == EXIT_OK)
            code = visit_round(&merge);
        drop_parts(&merge);
    } while (code == EXIT_OK && merge.after[0] != '\0');
    list->is_partial = code == EXIT_OK && merge.failure != EXIT_OK;
    return code != EXIT_OK ? code : merge.failure;
}
