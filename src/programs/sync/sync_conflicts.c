// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_conflicts.h. A place is an item of "conflicts" in the HTTP API.
#include "programs/sync/sync_conflicts.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/spans.h"
#include "programs/cli/output.h"
#include "programs/sync/sync_merge.h"

#define PLACES_MAX 5 // that are printed for a file

void sync_conflicts_read(struct sync_job *job)
{
    const struct weft_buffer *body = &job->remote->body;
    unsigned count = (unsigned)strtoul(job->remote->conflicts, NULL, 10);
    if (count == 0)
        return;
    json_t *response = json_loadb((const char *)body->data, body->size, JSON_ALLOW_NUL, NULL);
    json_array_extend(job->conflicts, json_object_get(response, "conflicts"));
    json_decref(response);
    job->conflict_count += count;
}

void sync_conflicts_add(struct sync_job *job, const struct merge_report *report)
{
    for (size_t i = 0; i < merge_report_length(report); i++) {
        const struct merge_place *place = merge_report_at(report, i);
        json_array_append_new(job->conflicts,
                              json_pack("{ss ss sI so so}", "kind", merge_place_kind_name(place),
                                        "whose", merge_place_whose(place), "line",
                                        (json_int_t)place->line, "text",
                                        json_of_span(merge_quote_span(&place->text)), "written",
                                        json_of_span(merge_quote_span(&place->written))));
    }
    job->conflict_count += report->count;
}

/// Returns whether a quote is a line, or a part of it if it has "…" at an end.
static bool is_quoted(struct span line, struct span quote)
{
    struct span cut = span_of_text("…");
    struct span part = quote;
    line.size -= span_ends(line, span_of_text("\r"));
    if (span_begins(part, cut))
        part = (struct span){part.data + cut.size, part.size - cut.size};
    if (span_ends(part, cut))
        part.size -= cut.size;
    return part.size == quote.size || part.size == 0
               ? span_equal(line, quote)
               : memmem(line.data, line.size, part.data, part.size) != NULL;
}

/// Returns the file's line for a place, or 0. Others may have edited the document since the merge,
/// so the node's number counts only if that line has the quote. Otherwise just one line may.
static json_int_t find_line(const struct sync_job *job, const json_t *place)
{
    struct span quote = span_of_json(json_object_get(place, "text"));
    struct span rest = span_of_json(job->is_equal && quote.size > 0 ? job->received : NULL);
    json_int_t found = 0;
    size_t count = 0;
    for (json_int_t number = 1; rest.size > 0; number++) {
        if (!is_quoted(span_split(&rest, '\n'), quote))
            continue;
        if (number == json_integer_value(json_object_get(place, "line")))
            return number;
        found = number;
        count++;
    }
    return count == 1 ? found : 0;
}

static bool has_value(const json_t *place, const char *key, const char *value)
{
    return span_is(span_of_json(json_object_get(place, key)), value);
}

/// Returns what has happened at a place, in words that its quote can follow.
static const char *describe(const json_t *place, bool has_written)
{
    bool is_own = has_value(place, "whose", "yours");
    if (has_value(place, "kind", "doubled"))
        return "both added this line, and it is there twice";
    if (has_value(place, "kind", "added"))
        return "both added lines here, and all were kept";
    if (!has_value(place, "kind", "dropped"))
        return "both changed this";
    if (has_written)
        return is_own ? "your change was dropped; you had written"
                      : "somebody else's change was dropped; they had written";
    return is_own ? "your change was dropped; you had changed or removed this line"
                  : "somebody else's change was dropped; they had changed or removed this line";
}

/// Copies a quote as a C string.
static void copy_quote(char out[SYNC_MESSAGE_BYTES], struct span quote)
{
    size_t size = 0;
    for (; size < quote.size && size + 1 < SYNC_MESSAGE_BYTES; size++) {
        char byte = (char)quote.data[size];
        out[size] = (char)(byte == '\t' ? ' ' : byte == '\0' ? '?' : byte);
    }
    out[size] = '\0';
}

/// Prints a line that begins with the file's path, so that terminals and editors can open it.
/// @param line 0: it is not known.
/// @param quote May be empty. Others may have written it, so control characters are replaced.
static void print_place(const struct sync_job *job, json_int_t line, const char *message,
                        struct span quote)
{
    char text[PATH_MAX + 2 * SYNC_MESSAGE_BYTES];
    char quoted[SYNC_MESSAGE_BYTES];
    char number[24] = "";
    const char *folder = strcmp(job->sync->directory, ".") == 0 ? "" : job->sync->directory;
    bool needs_slash = folder[0] != '\0' && folder[strlen(folder) - 1] != '/';
    if (line > 0)
        snprintf(number, sizeof(number), ":%" JSON_INTEGER_FORMAT, line);
    copy_quote(quoted, quote);
    snprintf(text, sizeof(text), "%s%s%s%s: %s%s%s", folder, needs_slash ? "/" : "",
             job->pair->path, number, message, quote.size > 0 ? ": " : "", quoted);
    sync_sanitize(text);
    print_notice("%s", text);
}

void sync_conflicts_print(const struct sync_job *job)
{
    char message[120];
    unsigned printed = 0;
    if (job->conflict_count == 0)
        return;
    job->sync->conflicts += job->conflict_count;

    pthread_mutex_lock(&job->sync->lock);
    // A file may have been merged more than once. Added lines wait for a second round, so that they
    // take no room from a loss in a later merge.
    size_t count = json_array_size(job->conflicts);
    for (size_t i = 0; i < 2 * count && printed < PLACES_MAX; i++) {
        const json_t *place = json_array_get(job->conflicts, i < count ? i : i - count);
        if (has_value(place, "kind", "added") != (i >= count))
            continue;
        printed++;
        struct span written = span_of_json(json_object_get(place, "written"));
        snprintf(message, sizeof(message), "conflict: %s", describe(place, written.size > 0));
        print_place(job, find_line(job, place), message,
                    written.size > 0 ? written : span_of_json(json_object_get(place, "text")));
    }
    unsigned rest = job->conflict_count > printed ? job->conflict_count - printed : 0;
    snprintf(message, sizeof(message),
             printed > 0 ? "%u more conflict%s"
                         : "conflict: somebody else changed the same text in %u place%s",
             rest, rest == 1 ? "" : "s");
    if (rest > 0)
        print_place(job, 0, message, (struct span){0});
    pthread_mutex_unlock(&job->sync->lock);
}
