// SPDX-License-Identifier: MIT
// weft link: prints a link that gives a right.
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "io/access/access.h"
#include "programs/cli/arguments.h"
#include "programs/cli/commands/grant.h"
#include "programs/cli/source/remote_http.h"

static int run_link(const struct arguments *arguments)
{
    const char *document = arguments_word(arguments, 1);
    const char *right = arguments_word(arguments, 2);
    uint64_t seconds = 0;
    json_t *response = NULL;
    int code = grant_read_duration(&seconds, arguments);
    if (code != EXIT_OK)
        return code;
    if (document && !right)
        return print_error(EXIT_USAGE,
                           "add what the link allows: view, read, comment, write or manage");
    if (right && (strcmp(right, "operate") == 0 || strcmp(right, "none") == 0))
        return print_error(EXIT_USAGE, "choose view, read, comment, write or manage; to manage all "
                                       "documents and operate nodes, use weft link DIR --for TIME");
    if (right && grant_check_right(right) != EXIT_OK)
        return EXIT_USAGE;
    json_t *duration = seconds > 0 ? json_integer((json_int_t)seconds) : NULL;
    json_t *body = !document
                       ? json_pack("{s:s, s:s, s:b, s:o*}", "document", "*", "right", "manage",
                                   "operate", 1, "for", duration)
                       : json_pack("{s:s, s:s, s:s*, s:o*}", "document", document, "right", right,
                                   "name", arguments_value(arguments, "name"), "for", duration);
    code = remote_post(arguments_word(arguments, 0), "/v1/links", "link", body, &response);
    const char *url = json_string_value(json_object_get(response, "url"));
    if (code == EXIT_OK)
        printf("%s\n", url ? url : "");
    if (code == EXIT_OK && !document && seconds == 0)
        print_notice("Open it within %u minutes. It makes you the manager in that browser.",
                     ACCESS_OPEN_S / 60);
    json_decref(response);
    return code;
}

static const struct command_option link_options[] = {
    {"name", '\0', "NAME", "who it is for: anyone who opens it is signed in as NAME"},
    {"for", '\0', "TIME", "how long it works, such as 12h or 30d; default: until revoked"},
    {.name = NULL},
};

const struct command link_command = {
    .name = "link",
    .arguments = "URL|DIR [DOC|PATTERN view|read|comment|write|manage]",
    .summary = "Print a link that lets others in, without an account.",
    .details = "A PATTERN ends in *. Given only the data directory, this prints a link for the "
               "manager, which works for 15 minutes unless you add --for.",
    .options = link_options,
    .examples = {"weft link ./data '*' write --name Berta",
                 "weft link ./data notes read --for 30d"},
    .positional_min = 1,
    .positional_max = 3,
    .run = run_link,
};
