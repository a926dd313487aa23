// SPDX-License-Identifier: MIT
// weft recovery rm: removes many copies with few requests.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/moment.h"
#include "programs/cli/output.h"
#include "programs/cli/remote.h"
#include "programs/cli/source.h"

/// Recovery copies to remove.
struct old_copies {
    struct weft_buffer copies; // struct source_recovery
    uint64_t last_ms;          // later copies stay
    enum weft_status status;
};

static void add_old_copy(void *context, const struct source_recovery *recovery)
{
    struct old_copies *old = context;
    if (recovery->wall_ms <= old->last_ms && old->status == WEFT_OK)
        old->status = weft_buffer_append(&old->copies, recovery, sizeof(*recovery));
}

/// Asks the node to remove several copies at once.
/// @param removed Increased by the number of removed copies.
static int remove_batch(const struct arguments *arguments, const struct source_recovery *copies,
                        size_t count, size_t *removed)
{
    struct weft_buffer body;
    json_t *response = NULL;
    weft_buffer_init(&body, NULL);
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < count && status == WEFT_OK; i++) {
        const char *parts[] = {copies[i].epoch, " ", copies[i].document, "\n"};
        for (size_t k = 0; k < 4 && status == WEFT_OK; k++)
            status = weft_buffer_append(&body, parts[k], strlen(parts[k]));
    }
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/recoveries/remove"},
                                     .subject = "recovery copies",
                                     .body = span_of_buffer(&body)};
    int code = status == WEFT_OK ? remote_once(arguments_word(arguments, 0), &request, &response)
                                 : print_error(EXIT_REFUSED, "out of memory");
    weft_buffer_finish(&body);
    *removed += (size_t)json_integer_value(json_object_get(response, "removed"));
    json_int_t refused = json_integer_value(json_object_get(response, "refused"));
    const json_t *problem = json_object_get(response, "problem");
    const char *why = json_string_value(json_object_get(problem, "detail"));
    if (refused > 0)
        code = print_error(json_integer_value(json_object_get(problem, "status")) == 404
                               ? EXIT_DIFFERENT
                               : EXIT_REFUSED,
                           "%lld recovery cop%s not removed: %.200s", (long long)refused,
                           refused == 1 ? "y was" : "ies were", why ? why : "no reason given");
    json_decref(response);
    return code;
}

static int remove_old(const struct arguments *arguments, const char *name, uint64_t last_ms)
{
    const size_t batch = 500;
    struct old_copies old = {.last_ms = last_ms};
    struct source source;
    weft_buffer_init(&old.copies, NULL);
    int code = source_open(&source, arguments_word(arguments, 0));
    code = code == EXIT_FINE ? source_recoveries(&source, name, add_old_copy, &old) : code;
    const struct source_recovery *copies = (const void *)old.copies.data;
    size_t found = old.copies.size / sizeof(*copies);
    if (code == EXIT_FINE && old.status != WEFT_OK)
        code = print_error(EXIT_REFUSED, "out of memory");
    if (code == EXIT_FINE && found == 0 && last_ms == UINT64_MAX)
        code = print_error(EXIT_DIFFERENT, "%s: no such recovery copy", source.text);
    size_t removed = 0;
    for (size_t i = 0; i < found; i += batch) {
        size_t count = found - i < batch ? found - i : batch;
        int one = remove_batch(arguments, copies + i, count, &removed);
        code = code != EXIT_FINE ? code : one; // continue with the others
    }
    if (removed > 0 || code == EXIT_FINE)
        remark("%s: %zu recovery cop%s removed", source.text, removed, removed == 1 ? "y" : "ies");
    source_close(&source);
    weft_buffer_finish(&old.copies);
    return code;
}

static int remove_one(const struct arguments *arguments, const char *name, const char *epoch)
{
    struct source_recovery copy;
    size_t removed = 0;
    int code = source_check_epoch(epoch);
    if (code != EXIT_FINE)
        return code;
    snprintf(copy.document, sizeof(copy.document), "%s", name);
    snprintf(copy.epoch, sizeof(copy.epoch), "%s", epoch);
    return remove_batch(arguments, &copy, 1, &removed);
}

static int run_recovery_rm(const struct arguments *arguments)
{
    const char *name = arguments_word(arguments, 1);
    const char *before = arguments_value(arguments, "before");
    uint64_t last_ms = UINT64_MAX;
    const char *epoch = arguments_word(arguments, 2);
    if ((!name && !before) || (epoch && before))
        return print_error(EXIT_USAGE, "name a document, or give --before with a time");
    if (epoch)
        return remove_one(arguments, name, epoch);
    if (before && !time_parse(&last_ms, before, TIME_BEFORE))
        return print_error(EXIT_USAGE,
                           "--before: \"%.60s\" is not a time; write it like 2026-11-25T10:00Z",
                           before);
    return remove_old(arguments, name, last_ms);
}

static const struct command_option recovery_rm_options[] = {
    {"before", '\0', "TIME", "only copies older than this"},
    {.name = NULL},
};

const struct command recovery_rm_command = {
    .name = "recovery rm",
    .arguments = "URL|DIR [DOC [EPOCH]]",
    .summary = "Delete recovery copies for good on one node: a single one, those of a document, or "
               "all old ones.",
    .details = "Other nodes keep their copies.",
    .options = recovery_rm_options,
    .examples = {"weft recovery rm http://127.0.0.1:9338 notes",
                 "weft recovery rm http://127.0.0.1:9338 --before 2026-11-25"},
    .positional_min = 1,
    .positional_max = 3,
    .run = run_recovery_rm,
};
