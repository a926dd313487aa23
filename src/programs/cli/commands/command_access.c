// SPDX-License-Identifier: MIT
// weft access ls, grant, revoke, admit: shows and changes the access list.
#include <stdio.h>

#include <jansson.h>

#include "base/spans.h"
#include "io/access/claims.h"
#include "node/access/access.h"
#include "node/access/rules.h"
#include "programs/cli/arguments.h"
#include "programs/cli/commands/grant.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"
#include "programs/cli/source/source.h"

#define YEAR_S (366U * 24 * 3600)

int grant_read_duration(uint64_t *seconds, const struct arguments *arguments)
{
    uint64_t ms = *seconds * 1000;
    int code =
        arguments_number(&ms, arguments, "for", CONFIG_TIME, 1000, UINT64_C(1000) * 100 * YEAR_S);
    *seconds = ms / 1000;
    return code;
}

int grant_check_right(const char *name)
{
    enum right right;
    if (claims_right_of(&right, name))
        return EXIT_OK;
    return print_error(EXIT_USAGE, "\"%.40s\" is not a right: view, read, comment, write or manage",
                       name);
}

/// Appends the lines that a node with this list would show.
static enum weft_status add_listed(json_t *lines, struct span text)
{
    struct weft_allocator allocator = weft_allocator_libc();
    while (text.size > 0) {
        struct span rest = text;
        struct span line = span_split(&text, '\n');
        struct rule *rule =
            rule_create(&allocator, (struct span){rest.data, rest.size - text.size});
        if (!rule)
            return WEFT_NO_MEMORY;
        if (rule_is_listed(rule))
            json_array_append_new(lines, json_stringn((const char *)line.data, line.size));
        rule_destroy(&allocator, rule);
    }
    return WEFT_OK;
}

/// Appends the lines of the access list in a backup, or in the directory of a stopped node.
static int read_stored_lines(json_t *lines, const char *place)
{
    struct source source;
    struct weft_buffer text;
    char digest[HEX_DIGEST_BYTES];
    weft_buffer_init(&text, NULL);
    int code = source_open_stopped(&source, place);
    if (code == EXIT_OK)
        code = source_digest(&source, ACCESS_LIST, digest);
    if (code == EXIT_OK && digest[0] != '\0')
        code = source_text(&source, ACCESS_LIST, &text);
    if (code == EXIT_OK)
        code = print_status_error(add_listed(lines, span_of_buffer(&text)));
    source_close(&source);
    weft_buffer_finish(&text);
    return code;
}

static int fetch_lines(json_t *lines, const char *place)
{
    json_t *response = NULL;
    int code = remote_once(
        place, &(struct remote_request){.path = {"/v1/access"}, .subject = "access list"},
        &response);
    json_array_extend(lines, json_object_get(response, "lines"));
    json_decref(response);
    return code;
}

static int run_access_ls(const struct arguments *arguments)
{
    static const char *const columns[] = {"line", NULL};
    const char *place = arguments_word(arguments, 0);
    struct output output;
    json_t *lines = json_array();
    int code =
        source_is_running(place) ? fetch_lines(lines, place) : read_stored_lines(lines, place);
    if (code == EXIT_OK) {
        output_begin(&output, arguments, columns);
        for (size_t i = 0; i < json_array_size(lines); i++)
            output_row(&output, json_pack("{s:O}", "line", json_array_get(lines, i)));
        code = output_end(&output, EXIT_OK);
    }
    json_decref(lines);
    return code;
}

const struct command access_ls_command = {
    .name = "access ls",
    .arguments = "URL|DIR|FILE",
    .summary = "List what people and groups may do, and who was locked out.",
    .details = "Rights that come with a token or a link are not listed. FILE is a backup.",
    .examples = {"weft access ls ./data", "weft access ls https://docs.example.org -o json"},
    .positional_min = 1,
    .positional_max = 1,
    .formatted = true,
    .run = run_access_ls,
};

/// Changes the access list and prints on how many nodes the change is in force.
/// @param body Taken.
static int change_access(const struct arguments *arguments, const char *path, json_t *body)
{
    json_t *response = NULL;
    int code = remote_post(arguments_word(arguments, 0), path, "access list", body, &response);
    if (code == EXIT_OK) {
        long long reached = json_integer_value(json_object_get(response, "in_force"));
        long long all = json_integer_value(json_object_get(response, "of"));
        printf("in force on %lld of %lld nodes\n", reached, all);
        if (json_object_get(response, "expires"))
            print_notice("This grant ends when your own token or link does.");
        if (json_is_true(json_object_get(response, "links_ended")))
            print_notice("Their links to these documents no longer work if they give more than "
                         "the right that is left.");
        const json_t *kept = json_object_get(response, "keeps");
        const char *right, *pattern;
        for (size_t i = 0; json_unpack(json_array_get(kept, i), "{ss ss}", "right", &right,
                                       "pattern", &pattern) == 0;
             i++)
            print_notice("They can still %s %s, by another grant.", right, pattern);
        code = reached < all ? EXIT_DIFFERENT : EXIT_OK;
    }
    const json_t *shards = json_object_get(response, "unconfirmed_shards");
    for (size_t i = 0; i < json_array_size(shards); i++) {
        const char *name = json_string_value(json_array_get(shards, i));
        code = print_error(EXIT_DIFFERENT, "shard %.32s has not confirmed the change yet",
                           name ? name : "");
    }
    json_decref(response);
    return code;
}

static int run_grant(const struct arguments *arguments)
{
    if (grant_check_right(arguments_word(arguments, 2)) != EXIT_OK)
        return EXIT_USAGE;
    return change_access(arguments, "/v1/access/grant",
                         json_pack("{s:s, s:s, s:s}", "who", arguments_word(arguments, 1), "right",
                                   arguments_word(arguments, 2), "pattern",
                                   arguments_word(arguments, 3)));
}

const struct command access_grant_command = {
    .name = "access grant",
    .arguments = "URL|DIR WHO view|read|comment|write|manage|none DOC|PATTERN",
    .summary = "Let somebody view, read, comment on, write or manage documents.",
    .details = "WHO is the id or email address of a person, group:NAME, or anyone.",
    .examples = {"weft access grant ./data group:docs write 'handbook/*'",
                 "weft access grant ./data anna@example.org manage '*'"},
    .positional_min = 4,
    .positional_max = 4,
    .run = run_grant,
};

static int run_revoke(const struct arguments *arguments)
{
    const char *who = arguments_word(arguments, 1);
    const char *links = arguments_value(arguments, "links");
    const char *one = arguments_value(arguments, "link");
    if (!who + !links + !one != 2)
        return print_error(EXIT_USAGE, "give either a person, --links DOC|PATTERN or --link LINK");
    return change_access(
        arguments, "/v1/access/revoke",
        json_pack("{s:s*, s:s*, s:s*}", "who", who, "pattern", links, "link", one));
}

static const struct command_option revoke_options[] = {
    {"links", '\0', "DOC|PATTERN", "instead of a person: end all links to these documents"},
    {"link", '\0', "LINK", "instead of a person: end this one link"},
    {.name = NULL},
};

const struct command access_revoke_command = {
    .name = "access revoke",
    .arguments = "URL|DIR [WHO]",
    .summary = "Lock somebody out: all rights that they have so far end, on all nodes.",
    .details = "Their tokens and the links that they made stop working. They get nothing from the "
               "access list, even through groups, until you admit them again.",
    .options = revoke_options,
    .examples = {"weft access revoke ./data Berta", "weft access revoke ./data --links notes/7"},
    .positional_min = 1,
    .positional_max = 2,
    .run = run_revoke,
};

static int run_admit(const struct arguments *arguments)
{
    return change_access(arguments, "/v1/access/admit",
                         json_pack("{s:s}", "who", arguments_word(arguments, 1)));
}

const struct command access_admit_command = {
    .name = "access admit",
    .arguments = "URL|DIR WHO",
    .summary = "Let somebody who was locked out have the rights of their groups again.",
    .details = "Their earlier tokens and links stay void. Granting them a right admits them, too.",
    .examples = {"weft access admit ./data anna@example.org", "weft access admit ./data Berta"},
    .positional_min = 2,
    .positional_max = 2,
    .run = run_admit,
};
