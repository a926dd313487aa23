// SPDX-License-Identifier: MIT
// weft shard ls, move, rm. The nodes carry out a move; the command only starts it and watches.
#include <string.h>
#include <unistd.h>

#include "node/access/shard_map.h"
#include "programs/cli/source/shards.h"
#include "programs/cli/source/source.h"

#define POLL_US 500000
#define IDLE_POLLS_MAX 30 // nodes of different shards exchange the map more often than this
#define LINE_BYTES 1000

/// Connects to the node in the first word, and fetches its map. Always call remote_finish().
static int open_map(struct shards *shards, struct remote *remote, const struct arguments *arguments)
{
    int code = remote_init(remote, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = shards_fetch(shards, remote, false);
    if (code == EXIT_OK && shards->count == 0)
        return print_error(
            EXIT_DIFFERENT,
            "%s: this node has no map of shards; the first shard's nodes need --shard a",
            remote->where);
    return code;
}

/// Asks a node of a shard about itself. If that fails, `waiting` says so.
static void fetch_view(struct shards *view_out, struct remote *remote,
                       const struct shard_info *shard)
{
    char before[sizeof(remote->shard)];
    memcpy(before, remote->shard, sizeof(before));
    memcpy(remote->shard, shard->name, sizeof(before));
    if (shards_fetch(view_out, remote, true) != EXIT_OK) {
        *view_out = (struct shards){.waiting = "does not answer"};
        if (remote->status == 401 || remote->status == 403)
            strcpy(view_out->waiting,
                   "for its details, use --token or one of its data directories");
    }
    memcpy(remote->shard, before, sizeof(before));
}

// ---------------------------------------------------------------------------------------------- ls

static json_t *slots_json(struct slot_set slots)
{
    char text[SLOT_SET_TEXT_BYTES];
    return json_string(slot_set_format(text, slots));
}

/// @param remote NULL: no node is asked for the details.
static int print_shards(const struct shards *shards, struct remote *remote,
                        const struct arguments *arguments)
{
    static const char *const columns[] = {"name",     "url",   "slots",  "incoming",
                                          "draining", "nodes", "status", NULL};
    struct output output;
    struct shards view = {.count = 0};
    output_begin(&output, arguments, columns);
    for (const struct shard_info *shard = shards->list; shard < shards->list + shards->count;
         shard++) {
        if (remote)
            fetch_view(&view, remote, shard);
        output_row(&output,
                   json_pack("{s:s, s:s, s:o, s:o, s:o, s:o?, s:o}", "name", shard->name, "url",
                             shard->url, "slots", slots_json(shard->served), "incoming",
                             slots_json(shard->incoming), "draining", slots_json(shard->draining),
                             "nodes", view.node_count > 0 ? json_integer(view.node_count) : NULL,
                             "status", output_text(span_of_text(view.waiting))));
    }
    return output_end(&output, EXIT_OK);
}

static void print_haproxy(const struct shards *shards)
{
    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++)
        for (size_t i = 0; i < shards->count; i++)
            if (slot_set_has(&shards->list[i].served, slot))
                printf("%u %s\n", slot, shards->list[i].name);
}

/// Reads the map in a backup, or in the directory of a stopped node.
static int read_stored_map(struct shards *shards_out, const char *place)
{
    struct source source;
    int code = source_open_stopped(&source, place);
    *shards_out = (struct shards){.count = source.map ? source.map->count : 0};
    for (size_t i = 0; i < shards_out->count; i++) {
        const struct shard *stored = &source.map->shards[i];
        struct shard_info *shard = &shards_out->list[i];
        *shard = (struct shard_info){
            .served = stored->served, .incoming = stored->incoming, .draining = stored->draining};
        snprintf(shard->name, sizeof(shard->name), "%s", stored->name);
        snprintf(shard->url, sizeof(shard->url), "%s", stored->url);
    }
    if (code == EXIT_OK && !source.map)
        code = print_error(EXIT_DIFFERENT, "%s has no map of shards", source.text);
    source_close(&source);
    return code;
}

static int run_ls(const struct arguments *arguments)
{
    const char *place = arguments_word(arguments, 0);
    bool is_running = source_is_running(place);
    struct remote remote;
    struct shards shards;
    int code = is_running ? open_map(&shards, &remote, arguments) : read_stored_map(&shards, place);
    if (code == EXIT_OK && arguments_has(arguments, "haproxy"))
        print_haproxy(&shards);
    else if (code == EXIT_OK)
        code = print_shards(&shards, is_running ? &remote : NULL, arguments);
    if (is_running)
        remote_finish(&remote);
    return code;
}

static const struct command_option ls_options[] = {
    {"haproxy", '\0', NULL, "print a map file for HAProxy: each slot with the name of its shard"},
    {.name = NULL},
};

const struct command shard_ls_command = {
    .name = "shard ls",
    .arguments = "URL|DIR|FILE",
    .summary = "List the shards with their slots.",
    .details = "A shard is still getting its incoming slots. It has given away its draining slots, "
               "and is sending their last edits and deleting their documents. FILE is a backup.",
    .options = ls_options,
    .examples = {"weft shard ls http://127.0.0.1:9338",
                 "weft shard ls ./data --haproxy > slots.map"},
    .positional_min = 1,
    .positional_max = 1,
    .formatted = true,
    .run = run_ls,
};

// -------------------------------------------------------------------------------------------- move

/// Chooses the fewest slots to move, so that all shards but one have equally many. A slot that is
/// being copied counts as moved, so a second run plans nothing new.
/// @param moves_out For each shard, the slots that it gets; empty at first.
/// @param without Gets no slots; may be NULL.
static void plan_even(struct slot_set moves_out[SHARDS_MAX], const struct shards *shards,
                      const struct shard_info *without)
{
    size_t owners[SLOT_COUNT] = {0};
    int surplus[SHARDS_MAX] = {0};
    int sharing = (int)shards->count - (without != NULL);
    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++) {
        for (size_t i = 0; i < shards->count; i++)
            owners[slot] = slot_set_has(&shards->list[i].served, slot) ? i : owners[slot];
        for (size_t i = 0; i < shards->count; i++)
            owners[slot] = slot_set_has(&shards->list[i].incoming, slot) ? i : owners[slot];
        surplus[owners[slot]]++;
    }
    // The shards with the most slots keep the remainder of the division.
    int counts[SHARDS_MAX];
    memcpy(counts, surplus, sizeof(counts));
    for (size_t i = 0; i < shards->count; i++) {
        int rank = 0;
        for (size_t k = 0; k < shards->count; k++)
            rank += &shards->list[k] != without &&
                    (counts[k] > counts[i] || (counts[k] == counts[i] && k < i));
        if (&shards->list[i] != without)
            surplus[i] -= (int)SLOT_COUNT / sharing + (rank < (int)SLOT_COUNT % sharing);
    }
    size_t to = shards->count - 1;
    for (uint32_t slot = SLOT_COUNT; slot-- > 0;) {
        if (surplus[owners[slot]] <= 0)
            continue;
        while (surplus[to] >= 0)
            to--;
        slot_set_add(&moves_out[to], slot);
        surplus[owners[slot]]--;
        surplus[to]++;
    }
}

/// Turns the arguments into the slots that each shard gets.
static int plan(struct slot_set moves_out[SHARDS_MAX], const struct shards *shards,
                const struct arguments *arguments, const struct slot_set *slots)
{
    bool even = arguments_has(arguments, "even");
    const char *name = arguments_value(arguments, even ? "without" : "to");
    const struct shard_info *shard = name ? shards_find(shards, name) : NULL;
    if (name && !shard)
        return print_error(EXIT_DIFFERENT, "there is no shard \"%.40s\"; see weft shard ls", name);
    if (even && shard && shards->count == 1)
        return print_error(EXIT_REFUSED, "%s is the only shard", name);
    if (even)
        plan_even(moves_out, shards, shard);
    else
        moves_out[shard - shards->list] = *slots;
    return EXIT_OK;
}

/// Describes how far the moves of some slots have got.
/// @return false if none of them is moving.
static bool describe(char line_out[LINE_BYTES], const struct shards *shards, struct remote *remote,
                     struct slot_set slots)
{
    struct slot_set copying = {0};
    struct slot_set draining = {0};
    for (size_t i = 0; i < shards->count; i++) {
        copying = slot_set_union(copying, slot_set_intersection(shards->list[i].incoming, slots));
        draining = slot_set_union(draining, slot_set_intersection(shards->list[i].draining, slots));
    }
    snprintf(line_out, LINE_BYTES, "%u slots to copy, %u to drain", slot_set_count(copying),
             slot_set_count(draining));
    for (size_t i = 0; i < shards->count; i++) {
        const struct shard_info *shard = &shards->list[i];
        struct shards view;
        // Those that send know what they are waiting for; those that get can say that nobody sends.
        struct slot_set moving = slot_set_union(slot_set_intersection(shard->served, copying),
                                                slot_set_union(shard->incoming, shard->draining));
        if (slot_set_is_empty(slot_set_intersection(moving, slots)))
            continue;
        fetch_view(&view, remote, shard);
        size_t size = strlen(line_out);
        if (view.waiting[0] != '\0')
            snprintf(line_out + size, LINE_BYTES - size, "; shard %.32s: %.200s", shard->name,
                     view.waiting);
    }
    return !slot_set_is_empty(slot_set_union(copying, draining));
}

/// Returns whether each shard of `planned` now serves the slots that it was to get.
static bool has_arrived(const struct shards *now, const struct shards *planned,
                        const struct slot_set moves[SHARDS_MAX])
{
    for (size_t i = 0; i < planned->count; i++) {
        const struct shard_info *shard = shards_find(now, planned->list[i].name);
        if (!slot_set_includes(shard ? shard->served : (struct slot_set){0}, moves[i]))
            return false;
    }
    return true;
}

/// Waits until none of `slots` is moving, and prints the progress whenever it changes.
static int watch(struct remote *remote, const struct shards *planned,
                 const struct slot_set moves[SHARDS_MAX], struct slot_set slots)
{
    struct shards shards;
    char shown[LINE_BYTES] = "";
    char line[LINE_BYTES];
    for (unsigned idle = 0; idle < IDLE_POLLS_MAX; usleep(POLL_US)) {
        if (shards_fetch(&shards, remote, true) != EXIT_OK) {
            if (remote_node_status(remote) > 0 && remote->status < 500)
                return print_error(EXIT_REFUSED, "%s: status %ld; the move continues",
                                   remote->where, remote->status);
            snprintf(line, sizeof(line), "%s does not answer; retrying", remote->where);
        } else if (describe(line, &shards, remote, slots)) {
            idle = 0;
        } else if (has_arrived(&shards, planned, moves)) {
            print_notice("done");
            return EXIT_OK;
        } else {
            idle++; // a load balancer may have chosen a node that does not know of the move yet
            continue;
        }
        if (strcmp(line, shown) != 0)
            print_notice("%s", line);
        memcpy(shown, line, sizeof(shown));
    }
    return print_error(EXIT_DIFFERENT,
                       "somebody has moved these slots elsewhere; see weft shard ls");
}

/// Warns if slots go to a shard with fewer nodes, because their old copies will be deleted.
/// @return Whether it has warned.
static bool warn_of_fewer_copies(const struct shards *shards, struct remote *remote,
                                 const struct shard_info *target, struct slot_set slots)
{
    struct shards view;
    fetch_view(&view, remote, target);
    json_int_t count = view.node_count;
    bool has_warned = false;
    for (size_t i = 0; i < shards->count && count > 0; i++) {
        if (slot_set_is_empty(slot_set_intersection(shards->list[i].served, slots)))
            continue;
        fetch_view(&view, remote, &shards->list[i]);
        has_warned |= view.node_count > count;
        if (view.node_count > count)
            print_notice(
                "warning: shard %s has fewer nodes than shard %s (%d instead of %d), so its "
                "documents have fewer copies",
                target->name, shards->list[i].name, (int)count, (int)view.node_count);
    }
    return has_warned;
}

static int run_move(const struct arguments *arguments)
{
    const char *text = arguments_word(arguments, 1);
    bool even = arguments_has(arguments, "even");
    struct slot_set slots = slot_set_all();
    struct slot_set moves[SHARDS_MAX] = {0};
    struct remote remote;
    struct shards shards;
    if (even == (text != NULL) || even == arguments_has(arguments, "to") ||
        (!even && arguments_has(arguments, "without")))
        return print_error(EXIT_USAGE, "give either SLOTS --to NAME, or --even [--without NAME]");
    if (arguments_count(arguments, even ? "without" : "to") > 1)
        return print_error(EXIT_USAGE, "name only one shard with --to or --without");
    if (text && (!slot_set_parse(&slots, span_of_text(text)) || slot_set_is_empty(slots)))
        return print_error(EXIT_USAGE, "\"%.60s\" is not a list of slots like 0-99,512,1023", text);
    int code = open_map(&shards, &remote, arguments);
    if (code == EXIT_OK)
        code = plan(moves, &shards, arguments, &slots);
    bool has_warned = false;
    for (size_t i = 0; code == EXIT_OK && i < shards.count; i++)
        if (!slot_set_is_empty(moves[i]))
            has_warned |= warn_of_fewer_copies(&shards, &remote, &shards.list[i], moves[i]);
    if (has_warned)
        code = arguments_confirm(arguments, "Move the slots anyway?");
    for (size_t i = 0; code == EXIT_OK && i < shards.count; i++) {
        const char *to = shards.list[i].name;
        if (slot_set_is_empty(moves[i]))
            continue;
        code = remote_post(arguments_word(arguments, 0), "/v1/shards/move", "move",
                           json_pack("{s:o, s:s}", "slots", slots_json(moves[i]), "to", to), NULL);
        uint32_t count = slot_set_count(slot_set_difference(moves[i], shards.list[i].served));
        if (code == EXIT_OK && count > 0)
            print_notice("moving %u slots to shard %s", count, to);
        else if (code == EXIT_OK)
            print_notice("these slots stay at shard %s", to);
    }
    if (code == EXIT_OK)
        code = watch(&remote, &shards, moves, slots);
    remote_finish(&remote);
    return code;
}

static const struct command_option move_options[] = {
    {"to", '\0', "NAME", "the shard that gets the slots"},
    {"even", '\0', NULL, "give all shards equally many slots, and move as few as possible"},
    {"without", '\0', "NAME", "with --even: leave this shard without slots"},
    ARGUMENTS_YES,
    {.name = NULL},
};

const struct command shard_move_command = {
    .name = "shard move",
    .arguments = "URL|DIR SLOTS --to NAME | URL|DIR --even",
    .summary = "Move slots and their documents to another shard, while people keep writing.",
    .details = "This waits until the move is done. If you interrupt it, the nodes carry on; run it "
               "again to watch. To cancel a move, move the slots to the shard that has them.",
    .options = move_options,
    .examples = {"weft shard move http://127.0.0.1:9338 512-1023 --to b",
                 "weft shard move ./data --even --without c"},
    .positional_min = 1,
    .positional_max = 2,
    .run = run_move,
};

// ---------------------------------------------------------------------------------------------- rm

/// Refuses a shard that still has a running node. The node refuses one that still has slots.
static int check_stopped(struct remote *remote, const char *name)
{
    struct shards shards = {.count = 0};
    struct shards view;
    (void)shards_fetch(&shards, remote, true); // the removal will report the same failure
    const struct shard_info *shard = shards_find(&shards, name);
    if (!shard || !slot_set_is_empty(slot_set_union(
                      shard->served, slot_set_union(shard->incoming, shard->draining))))
        return EXIT_OK;
    fetch_view(&view, remote, shard);
    if (strcmp(view.own, name) == 0)
        return print_error(EXIT_REFUSED,
                           "shard %s still answers at %s; stop all its nodes, and then run this "
                           "with a node of another shard",
                           name, shard->url);
    // A proxy may pass the request on to another shard, whose refusal looks the same.
    if (remote->status == 401 || remote->status == 403)
        print_notice(
            "warning: a node answers at %s, so shard %s may still be running; stop all its nodes",
            shard->url, name);
    return EXIT_OK;
}

static int run_rm(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    char subject[64];
    struct remote remote;
    snprintf(subject, sizeof(subject), "shard \"%.40s\"", name);
    int code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_OK)
        code = check_stopped(&remote, name);
    remote_finish(&remote);
    if (code != EXIT_OK)
        return code;
    code = remote_post(arguments_word(arguments, 0), "/v1/shards/remove", subject,
                       json_pack("{s:s}", "shard", name), NULL);
    if (code == EXIT_OK)
        print_notice("%s is removed; it comes back if one of its nodes starts", subject);
    return code;
}

const struct command shard_rm_command = {
    .name = "shard rm",
    .arguments = "URL|DIR NAME",
    .summary = "Remove a shard that has no slots.",
    .details = "First run weft shard move --even --without NAME, and then stop the shard's nodes. "
               "This refuses a shard that still answers. With access control, it needs --token to "
               "be sure of that, and otherwise only warns.",
    .examples = {"weft shard rm http://127.0.0.1:9338 c", "weft shard rm ./data c"},
    .positional_min = 2,
    .positional_max = 2,
    .run = run_rm,
};
