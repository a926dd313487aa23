// SPDX-License-Identifier: MIT
// weft link, weft access, weft token: manages access and credentials.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "base/spans.h"
#include "io/access/access.h"
#include "io/access/jwt.h"
#include "io/system/clock.h"
#include "node/access/access.h"
#include "node/access/rules.h"
#include "programs/cli/arguments.h"
#include "programs/cli/credential.h"
#include "programs/cli/output.h"
#include "programs/cli/source/source.h"

#define YEAR_S (366U * 24 * 3600)
#define TOKEN_S 600U // by default

// -------------------------------------------------------------------------------------------- link

/// Reads a duration such as days or hours, in seconds.
static int read_duration(uint64_t *seconds, const struct arguments *arguments)
{
    uint64_t ms = *seconds * 1000;
    int code =
        arguments_number(&ms, arguments, "for", CONFIG_TIME, 1000, UINT64_C(1000) * 100 * YEAR_S);
    *seconds = ms / 1000;
    return code;
}

/// Checks the name of a right.
/// @return EXIT_FINE, or EXIT_USAGE after printing the possible rights.
static int check_right(const char *name)
{
    enum right right;
    if (claims_right_of(&right, name))
        return EXIT_FINE;
    return print_error(EXIT_USAGE, "\"%.40s\" is not a right: view, read, comment, write or manage",
                       name);
}

static int run_link(const struct arguments *arguments)
{
    const char *document = arguments_word(arguments, 1);
    const char *right = arguments_word(arguments, 2);
    uint64_t seconds = 0;
    json_t *response = NULL;
    int code = read_duration(&seconds, arguments);
    if (code != EXIT_FINE)
        return code;
    if (document && !right)
        return print_error(EXIT_USAGE,
                           "add what the link allows: view, read, comment, write or manage");
    if (right && check_right(right) != EXIT_FINE)
        return EXIT_USAGE;
    json_t *duration = seconds > 0 ? json_integer((json_int_t)seconds) : NULL;
    json_t *body = !document
                       ? json_pack("{s:s, s:s, s:b, s:o*}", "document", "*", "right", "manage",
                                   "operate", 1, "for", duration)
                       : json_pack("{s:s, s:s, s:s*, s:o*}", "document", document, "right", right,
                                   "name", arguments_value(arguments, "name"), "for", duration);
    code = remote_post(arguments_word(arguments, 0), "/v1/links", "link", body, &response);
    const char *url = json_string_value(json_object_get(response, "url"));
    if (code == EXIT_FINE)
        printf("%s\n", url ? url : "");
    if (code == EXIT_FINE && !document && seconds == 0)
        remark("Open it within %u minutes. It makes you the manager in that browser.",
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

// ------------------------------------------------------------------------------------- access list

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
    if (code == EXIT_FINE)
        code = source_digest(&source, ACCESS_LIST, digest);
    if (code == EXIT_FINE && digest[0] != '\0')
        code = source_text(&source, ACCESS_LIST, &text);
    if (code == EXIT_FINE)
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
    if (code == EXIT_FINE) {
        output_begin(&output, arguments, columns);
        for (size_t i = 0; i < json_array_size(lines); i++)
            output_row(&output, json_pack("{s:O}", "line", json_array_get(lines, i)));
        code = output_end(&output, EXIT_FINE);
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
    if (code == EXIT_FINE) {
        long long reached = json_integer_value(json_object_get(response, "in_force"));
        long long all = json_integer_value(json_object_get(response, "of"));
        printf("in force on %lld of %lld nodes\n", reached, all);
        if (json_object_get(response, "expires"))
            remark("This grant ends when your own token or link does.");
        code = reached < all ? EXIT_DIFFERENT : EXIT_FINE;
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
    if (check_right(arguments_word(arguments, 2)) != EXIT_FINE)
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

// ------------------------------------------------------------------------------------------ tokens

/// Reads DOC=RIGHT words.
/// @return an object, or NULL after printing the error.
static json_t *read_grants(const struct arguments *arguments)
{
    json_t *grants = json_object();
    const char *word;
    for (int i = 0; (word = arguments_word(arguments, i)); i++) {
        const char *equals = strrchr(word, '=');
        enum right right;
        if (!equals || equals == word || !claims_right_of(&right, equals + 1)) {
            print_error(EXIT_USAGE,
                        "%.200s: must look like notes/7=write, with view, read, comment, "
                        "write or manage",
                        word);
            json_decref(grants);
            return NULL;
        }
        if (right == RIGHT_OPERATE && !(word[0] == '*' && equals == word + 1)) {
            print_error(EXIT_USAGE,
                        "%.200s: operate includes backups of all documents; write '*=operate'",
                        word);
            json_decref(grants);
            return NULL;
        }
        if (right == RIGHT_OPERATE) // it is about nodes, so a token has it without a pattern
            json_object_set_new(grants, "operate", json_true());
        else
            json_object_setn_new(grants, word, (size_t)(equals - word), json_string(equals + 1));
    }
    return grants;
}

static int read_secret(struct jwk_set *set_out, const char *path)
{
    char error[ACCESS_ERROR_BYTES];
    enum weft_status status = access_read_secret(set_out, path, error);
    return status == WEFT_OK ? EXIT_FINE : print_error(EXIT_USAGE, "--secret: %s", error);
}

static int run_make(const struct arguments *arguments)
{
    const char *secret = arguments_value(arguments, "secret");
    const char *subject = arguments_value(arguments, "sub");
    uint64_t seconds = TOKEN_S;
    struct jwk_set set;
    int code = read_duration(&seconds, arguments);
    if (code == EXIT_FINE && (!secret || !subject))
        code = print_error(EXIT_USAGE, "needs --secret FILE and --sub ID");
    json_t *grants = code == EXIT_FINE ? read_grants(arguments) : NULL;
    if (!grants)
        return EXIT_USAGE;
    code = read_secret(&set, secret);
    if (code != EXIT_FINE) {
        json_decref(grants);
        return code;
    }
    json_int_t now = (json_int_t)time(NULL);
    json_t *claims = json_pack("{s:s, s:s*, s:s, s:I, s:I, s:o}", "sub", subject, "name",
                               arguments_value(arguments, "name"), "aud", CLAIMS_AUDIENCE, "iat",
                               now, "exp", now + (json_int_t)seconds, "weft", grants);
    char *token = claims ? jwt_make(claims, &set.keys[0]) : NULL;
    if (token)
        printf("%s\n", token);
    else
        code = print_error(EXIT_USAGE, "names must be UTF-8");
    free(token);
    json_decref(claims);
    jwk_set_finish(&set);
    return code;
}

static const struct command_option make_options[] = {
    {"secret", '\0', "FILE", "the file that the node has as --auth-secret"},
    {"sub", '\0', "ID", "your id for the person who gets the token"},
    {"name", '\0', "NAME", "name that others see"},
    {"for", '\0', "TIME", "how long it is valid; default: 10min"},
    {.name = NULL},
};

const struct command token_make_command = {
    .name = "token make",
    .arguments = "--secret FILE --sub ID [DOC|PATTERN=RIGHT...]",
    .summary = "Make a token, as your backend would.",
    .options = make_options,
    .examples = {"weft token make --secret jwt.secret --sub 17 --name Ada notes/7=write",
                 "weft token make --secret jwt.secret --sub backup --for 365d '*=operate' > token"},
    .positional_max = 64,
    .run = run_make,
};

/// Prints the contents of a token, valid or not.
static int print_claims(struct span token)
{
    struct jwt jwt;
    const char *why;
    if (!jwt_read(&jwt, token, &why))
        return print_error(EXIT_DIFFERENT, "%s", why);
    char *header = json_dumps(jwt.header, JSON_COMPACT);
    char *claims = json_dumps(jwt.claims, JSON_INDENT(2));
    printf("%s\n%s\n", header ? header : "", claims ? claims : "");
    free(header);
    free(claims);
    jwt_finish(&jwt);
    return EXIT_FINE;
}

static int read_jwks(struct jwk_set *set_out, const char *path)
{
    static uint8_t bytes[JWK_SET_BYTES_MAX];
    const char *why;
    FILE *file = fopen(path, "re");
    if (!file)
        return print_error(EXIT_USAGE, "--jwks: %.200s: %s", path, strerror(errno));
    size_t size = fread(bytes, 1, sizeof(bytes), file);
    fclose(file);
    if (!jwk_set_read(set_out, (struct span){bytes, size}, &why))
        return print_error(EXIT_USAGE, "--jwks: %.200s: %s", path, why);
    return EXIT_FINE;
}

/// Checks the signature with the file of --secret or --jwks.
static int check_signature(struct jwt *jwt, const char *secret, const char *jwks)
{
    struct jwk_set set = {NULL, 0};
    int code = secret ? read_secret(&set, secret) : read_jwks(&set, jwks);
    if (code != EXIT_FINE)
        return code;
    enum jwt_verdict verdict = jwt_check(jwt, &set);
    jwk_set_finish(&set);
    if (verdict == JWT_KEY_UNKNOWN)
        return print_error(EXIT_DIFFERENT, "nodes refuse it: %.200s has no key with its \"kid\"",
                           jwks);
    if (verdict != JWT_SIGNED)
        return print_error(EXIT_DIFFERENT, "nodes refuse it: it is not signed with %.200s",
                           secret ? secret : jwks);
    return EXIT_FINE;
}

/// Explains why grants in the access list may not apply to a valid token.
static void explain_claims(const struct claims *claims, const struct claims_rules *rules)
{
    if (claims->creator.size > 0)
        remark("Its email address is not verified, so grants to that address don't apply; see "
               "--auth-trust-email.");
    if (rules->issuer && claims->group_count == 0)
        remark("It has no groups in the claim \"%.200s\"; see --auth-groups-claim.",
               rules->names.groups ? rules->names.groups : "groups");
}

static int run_read(const struct arguments *arguments)
{
    const char *secret = arguments_value(arguments, "secret");
    const char *jwks = arguments_value(arguments, "jwks");
    const char *why = "";
    struct claims claims;
    struct claims_lists lists = {0};
    struct jwt jwt;
    struct clock *clock = clock_system();
    struct claims_rules rules = {.issuer = secret ? NULL : arguments_value(arguments, "issuer"),
                                 .client = arguments_value(arguments, "client"),
                                 .names.groups = arguments_value(arguments, "groups-claim"),
                                 .now_ms = clock->wall_ms(clock)};
    if (secret && jwks)
        return print_error(EXIT_USAGE, "give either --secret or --jwks");
    int code = credential_read(arguments_word(arguments, 0));
    if (code != EXIT_FINE)
        return code;
    code = print_claims(credential());
    if (code != EXIT_FINE || !jwt_read(&jwt, credential(), &why))
        return code;
    if (secret || jwks)
        code = check_signature(&jwt, secret, jwks);
    if (code == EXIT_FINE &&
        claims_read(&claims, &lists, jwt.claims, &rules, &why) != VERDICT_VALID) {
        code = print_error(EXIT_DIFFERENT, "nodes refuse it: %s", why);
    } else if (code == EXIT_FINE) {
        remark(secret ? "Nodes with this secret accept it."
               : jwks ? "Nodes with these keys accept it."
                      : "Its claims are fine. Its signature was not checked.");
        explain_claims(&claims, &rules);
    }
    claims_lists_finish(&lists);
    jwt_finish(&jwt);
    return code;
}

static const struct command_option read_options[] = {
    {"secret", '\0', "FILE", "check the signature with this file, the node's --auth-secret"},
    {"jwks", '\0', "FILE", "check the signature with this file, the login's JSON Web Key set"},
    {"groups-claim", '\0', "CLAIM", "the node's --auth-groups-claim"},
    {"issuer", '\0', "URL", "the node's --auth-issuer"},
    {"client", '\0', "ID", "the node's --auth-client"},
    {.name = NULL},
};

const struct command token_read_command = {
    .name = "token read",
    .arguments = "FILE|-",
    .summary = "Show what a token says, and whether nodes accept it.",
    .options = read_options,
    .examples = {"weft token read token --secret jwt.secret",
                 "pbpaste | weft token read - --client docs"},
    .positional_min = 1,
    .positional_max = 1,
    .run = run_read,
};
