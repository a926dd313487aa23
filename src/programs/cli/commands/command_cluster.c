// SPDX-License-Identifier: MIT
// weft cluster members, leave, forget.
#include <stdio.h>
#include <string.h>

#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"

// ----------------------------------------------------------------------------------------- members

static bool is_up(const json_t *member)
{
    const char *state = json_string_value(json_object_get(member, "state"));
    return state && (strcmp(state, "up") == 0 || strcmp(state, "self") == 0);
}

static void print_condition(const json_t *member)
{
    const json_t *progress = json_object_get(member, "catching_up");
    const char *name = json_string_value(json_object_get(member, "name"));
    const char *problem = json_string_value(json_object_get(member, "problem"));
    if (problem && name)
        print_notice("%s %s", name, problem);
    if (progress && name)
        print_notice("%s is catching up: it has copied %lld documents and %lld changes", name,
                     (long long)json_integer_value(json_object_get(progress, "documents")),
                     (long long)json_integer_value(json_object_get(progress, "entries")));
}

static int run_members(const struct arguments *arguments)
{
    static const char *const columns[] = {"name",   "state",       "lag",     "client",
                                          "gossip", "incarnation", "version", NULL};
    struct remote_request request = {.path = {"/v1/cluster/members"}, .subject = "list of members"};
    struct output output;
    json_t *response = NULL;
    int code = remote_once(arguments_word(arguments, 0), &request, &response);
    if (code == EXIT_OK) {
        const json_t *members = json_object_get(response, "members");
        output_begin(&output, arguments, columns);
        for (size_t i = 0; i < json_array_size(members); i++) {
            json_t *row = json_copy(json_array_get(members, i));
            if (row)
                json_object_set_new(row, "up", json_boolean(is_up(row)));
            output_row(&output, row);
        }
        code = output_end(&output, EXIT_OK);
        fflush(stdout);
        for (size_t i = 0; arguments->format == FORMAT_TABLE && i < json_array_size(members); i++)
            print_condition(json_array_get(members, i));
    }
    json_decref(response);
    return code;
}

const struct command members_command = {
    .name = "cluster members",
    .alias = "cluster ls",
    .arguments = "URL|DIR",
    .summary = "List the nodes of a cluster with their state and lag.",
    .details = "Lag is the number of changes that the node still has to fetch from that member. "
               "Only a running node knows the state and the lag.",
    .examples = {"weft cluster members http://127.0.0.1:9338",
                 "weft cluster members http://127.0.0.1:9338 -o ndjson"},
    .positional_min = 1,
    .positional_max = 1,
    .formatted = true,
    .run = run_members,
};

// ----------------------------------------------------------------------------- leaving, forgetting

static int run_leave(const struct arguments *arguments)
{
    const char *source = arguments_word(arguments, 0);
    struct remote_request request = {
        .method = "POST", .path = {"/v1/cluster/leave"}, .subject = "leaving"};
    int code = arguments_confirm(arguments, "Take %s out of its cluster and shut it down?", source);
    json_t *response = NULL;
    if (code == EXIT_OK)
        code = remote_once(source, &request, &response);
    if (code == EXIT_OK)
        print_notice("%s is leaving the cluster and shutting down", source);
    if (json_is_true(json_object_get(response, "last")))
        print_notice("there is no other node, so keep its data directory");
    json_decref(response);
    return code;
}

static const struct command_option leave_options[] = {ARGUMENTS_YES, {.name = NULL}};

const struct command leave_command = {
    .name = "cluster leave",
    .arguments = "URL|DIR",
    .summary = "Take a node out of its cluster and shut it down.",
    .details = "The node refuses to leave until another one has all of its edits.",
    .options = leave_options,
    .examples = {"weft cluster leave ./data", "weft cluster leave http://127.0.0.1:9338"},
    .positional_min = 1,
    .positional_max = 1,
    .run = run_leave,
};

static int run_forget(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    char subject[200];
    snprintf(subject, sizeof(subject), "other member \"%.100s\"", name);
    struct remote_request request = {
        .method = "POST", .path = {"/v1/cluster/forget?node=", name}, .subject = subject};
    json_t *response = NULL;
    int code = remote_once(arguments_word(arguments, 0), &request, &response);
    if (code == EXIT_OK && json_is_true(json_object_get(response, "up")))
        print_notice(
            "%s is forgotten, but it was up a moment ago. It will rejoin as soon as it is heard "
            "from; to stop a running node, use weft cluster leave",
            name);
    else if (code == EXIT_OK)
        print_notice("%s is forgotten", name);
    json_decref(response);
    return code;
}

const struct command forget_command = {
    .name = "cluster forget",
    .arguments = "URL|DIR NODE",
    .summary = "Make a node forget a member that will not come back.",
    .examples = {"weft cluster forget ./data node-3",
                 "weft cluster forget http://127.0.0.1:9338 old-disk"},
    .positional_min = 2,
    .positional_max = 2,
    .run = run_forget,
};
