// SPDX-License-Identifier: MIT
// weft copy: merges documents, with their histories, comments and files, into a node or an archive.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <weft/fork.h>

#include "base/spans.h"
#include "codec/version.h"
#include "node/basics/erasure.h"
#include "programs/cli/commands/copy.h"

#define ADVICE "; copy it under another name"

enum outcome { COPIED, MERGED, UNCHANGED, FAILED, OUTCOME_COUNT };

struct copying {
    const struct arguments *arguments;
    struct source source;
    struct copy_target target;
    size_t counts[OUTCOME_COUNT];
};

/// One document on its way.
struct job {
    const char *name; // at the source
    struct copy_state there;
    struct weft_doc *doc; // of the source; after carry(), with the name and epoch of the target
    struct times times;
    uint64_t operations; // that the target lacked
    size_t files;
};

// ----------------------------------------------------------------------------------------- history

/// Gives the initial content the ids that it has under the target's name and epoch.
static enum weft_status carry(struct job *job)
{
    struct weft_epoch epoch = weft_doc_epoch(job->doc);
    if (strcmp(job->name, job->there.name) == 0 &&
        weft_epoch_compare(&epoch, &job->there.epoch) == 0)
        return WEFT_OK;
    struct weft_doc_options options = {.name = (const uint8_t *)job->there.name,
                                       .name_size = strlen(job->there.name),
                                       .epoch = job->there.epoch};
    struct weft_doc *original = job->doc;
    struct times times = job->times;
    job->doc = NULL;
    times_init(&job->times, NULL);
    enum weft_status status =
        doc_store_carry_over(&job->doc, &job->times, original, &times, &options);
    weft_doc_destroy(original);
    times_finish(&times);
    return status;
}

/// How the source's history relates to the target's.
struct comparison {
    const struct weft_doc *doc;
    uint64_t atoms; // that both have
    uint64_t atoms_there;
    uint64_t agents;           // that both have, without the reserved ones of initial content
    uint64_t initial;          // reserved agents that both have
    uint64_t initial_there;    // reserved agents of the target
    uint64_t initial_here;     // and of the source
    struct weft_buffer shared; // struct version_entry: the version after which the delta begins
    enum weft_status status;
};

static bool compare_agent(void *context, uint64_t agent, uint64_t next)
{
    struct comparison *comparison = context;
    uint64_t here = weft_doc_next_seq(comparison->doc, agent);
    bool is_initial = agent & WEFT_AGENT_RESERVED_BIT;
    comparison->atoms_there += next;
    next = here < next ? here : next;
    comparison->atoms += next;
    comparison->agents += !is_initial && next > 0;
    comparison->initial += is_initial && next > 0;
    comparison->initial_there += is_initial;
    // The delta repeats each agent's last atoms, so the target notices if they are not its own.
    if (!is_initial)
        next -= next < WEFT_OVERLAP_ATOMS ? next : WEFT_OVERLAP_ATOMS;
    if (next > 0)
        comparison->status =
            weft_buffer_append(&comparison->shared, &(struct version_entry){agent, next},
                               sizeof(struct version_entry));
    return comparison->status == WEFT_OK;
}

static bool count_initial(void *context, uint64_t agent, uint64_t next)
{
    (void)next;
    *(uint64_t *)context += (agent & WEFT_AGENT_RESERVED_BIT) != 0;
    return true;
}

static enum weft_status compare(struct comparison *comparison, const struct weft_buffer *there)
{
    struct weft_buffer here;
    weft_buffer_init(&here, NULL);
    enum weft_status status = weft_doc_version(&here, comparison->doc);
    if (status == WEFT_OK)
        status = weft_version_visit(here.data, here.size, count_initial, &comparison->initial_here);
    if (status == WEFT_OK)
        status = weft_version_visit(there->data, there->size, compare_agent, comparison);
    weft_buffer_finish(&here);
    return status ? status : comparison->status;
}

/// Refuses to merge two histories that would only be joined, with all their text twice.
/// @param epoch Of the source.
static int check_related(const struct job *job, const struct comparison *comparison,
                         const struct weft_epoch *epoch)
{
    if (job->there.version.size == 0 || comparison->agents > 0)
        return EXIT_FINE;
    // A part is not enough: a long document may begin with the same runs after it was renewed.
    if (comparison->initial == 0 || comparison->initial != comparison->initial_here ||
        comparison->initial != comparison->initial_there)
        return print_error(EXIT_REFUSED,
                           "%s: the two histories have no common operation, so one was renewed or "
                           "they are different documents" ADVICE,
                           job->there.name);
    if (strcmp(job->name, job->there.name) == 0 &&
        epoch->counter < erasure_before(&job->there.epoch))
        return print_error(EXIT_REFUSED, "%s: it was erased at the target and created again" ADVICE,
                           job->there.name);
    return EXIT_FINE;
}

/// Refuses a fork that no delta would show, because both sides have the same version.
static int check_same(struct job *job, const struct comparison *comparison)
{
    struct source_document here = {0};
    if (comparison->atoms != comparison->atoms_there || job->there.digest[0] == '\0' ||
        comparison->atoms != weft_doc_stats(job->doc).atoms)
        return EXIT_FINE;
    int code = print_status_error(source_describe(&here, job->doc));
    if (code != EXIT_FINE || strcmp(here.digest, job->there.digest) == 0)
        return code;
    return print_error(EXIT_REFUSED, "%s: " DOC_STORE_FORKED, job->there.name);
}

/// Appends what the target lacks, unless that is only receipts. A node answers receipts from
/// elsewhere with its own, so copying them back and forth would never end.
static enum weft_status find_missing(struct weft_buffer *delta_out, const struct job *job,
                                     const struct weft_buffer *shared)
{
    const struct version_entry *entries = (const void *)shared->data;
    size_t count = shared->size / sizeof(*entries);
    struct weft_delta_extent extent = {0};
    struct weft_buffer version;
    enum weft_status status =
        weft_doc_delta_since(delta_out, job->doc, job->there.version.data, job->there.version.size);
    if (status || delta_out->size == 0 || job->there.version.size == 0)
        return status;
    status = weft_delta_measure(&extent, delta_out->data, delta_out->size);
    delta_out->size = 0;
    if (status || extent.kinds == 1U << WEFT_RUN_RECEIPT)
        return status;
    weft_buffer_init(&version, NULL);
    status = version_put_count(&version, count);
    for (size_t i = 0; i < count && status == WEFT_OK; i++)
        status = version_put(&version, entries[i]);
    if (status == WEFT_OK)
        status = weft_doc_delta_since(delta_out, job->doc, version.data, version.size);
    weft_buffer_finish(&version);
    return status;
}

static int copy_history(struct copying *copying, struct job *job)
{
    int code = source_doc_times(&copying->source, job->name, &job->doc, &job->times);
    if (code != EXIT_FINE)
        return code;
    struct weft_epoch epoch = weft_doc_epoch(job->doc);
    if (copying->target.is_archive && job->there.version.size == 0)
        job->there.epoch = epoch;
    struct weft_buffer delta;
    struct times times;
    code = print_status_error(carry(job));
    struct comparison comparison = {.doc = job->doc};
    weft_buffer_init(&comparison.shared, NULL);
    weft_buffer_init(&delta, NULL);
    times_init(&times, NULL);
    if (code == EXIT_FINE)
        code = print_status_error(compare(&comparison, &job->there.version));
    if (code == EXIT_FINE)
        code = check_related(job, &comparison, &epoch);
    if (code == EXIT_FINE)
        code = check_same(job, &comparison);
    if (code == EXIT_FINE)
        code = print_status_error(find_missing(&delta, job, &comparison.shared));
    if (code == EXIT_FINE)
        code = print_status_error(
            times_add_since(&times, &job->times, span_of_buffer(&job->there.version)));
    if (code == EXIT_FINE)
        code = copy_target_merge(&copying->target, &job->there, span_of_buffer(&delta), &times);
    if (code == EXIT_FINE && delta.size > 0)
        job->operations = weft_doc_stats(job->doc).atoms - comparison.atoms;
    times_finish(&times);
    weft_buffer_finish(&delta);
    weft_buffer_finish(&comparison.shared);
    return code;
}

// ------------------------------------------------------------------------------------------- files

static int copy_file(struct copying *copying, struct job *job, const char *hash)
{
    struct weft_buffer bytes;
    bool lacks;
    int code = copy_target_lacks_file(&lacks, &copying->target, job->there.name, hash);
    if (code != EXIT_FINE || !lacks)
        return code;
    weft_buffer_init(&bytes, NULL);
    code = source_file(&copying->source, job->name, hash, &bytes);
    if (code == EXIT_DIFFERENT)
        remark("%s: skipped the file %s, which is incomplete or belongs to an earlier document",
               job->name, hash);
    if (code == EXIT_FINE && !copying->target.is_dry_run)
        code =
            copy_target_put_file(&copying->target, job->there.name, hash, span_of_buffer(&bytes));
    job->files += code == EXIT_FINE;
    weft_buffer_finish(&bytes);
    return code == EXIT_DIFFERENT ? EXIT_FINE : code;
}

/// Returns whether nothing more can be copied after a result.
static bool must_stop(const struct copying *copying, int code)
{
    return code == EXIT_UNREACHABLE || copying->target.has_failed;
}

static int copy_files(struct copying *copying, struct job *job)
{
    json_t *hashes = json_array();
    int code = source_file_hashes(&copying->source, job->name, hashes);
    for (size_t i = 0; i < json_array_size(hashes) && !must_stop(copying, code); i++) {
        int file_code = copy_file(copying, job, json_string_value(json_array_get(hashes, i)));
        code = file_code != EXIT_FINE ? file_code : code;
    }
    json_decref(hashes);
    return code;
}

// --------------------------------------------------------------------------------------- documents

static int report(const struct copying *copying, const struct job *job, enum outcome outcome)
{
    const char *name = job->there.name;
    const char *files = job->files == 1 ? "file" : "files";
    bool is_dry_run = copying->target.is_dry_run;
    if (outcome == COPIED)
        remark("%s: %s with its history and %zu %s", name,
               is_dry_run ? "would be copied" : "copied", job->files, files);
    else if (outcome == MERGED)
        remark("%s: %s %" PRIu64 " operation%s and %zu %s", name,
               is_dry_run ? "would merge" : "merged", job->operations,
               job->operations == 1 ? "" : "s", job->files, files);
    else if (!arguments_has(copying->arguments, "prefix"))
        remark("%s: already up to date", name);
    if (!is_dry_run || outcome != MERGED)
        return EXIT_FINE;
    int code = copy_print_changes(copying->arguments, job->there.doc, &job->there.version);
    fflush(stdout);
    return code;
}

/// The history goes first, so a refusal changes nothing. Files are looked at even if the history is
/// up to date, so repeating the command completes a copy that was interrupted.
static int copy_document(struct copying *copying, const char *name, const char *digest,
                         const char *new_name)
{
    struct job job = {.name = name};
    times_init(&job.times, NULL);
    int code = copy_state_init(&job.there, &copying->target, new_name);
    bool is_equal =
        !copying->target.is_archive && digest[0] != '\0' && strcmp(digest, job.there.digest) == 0;
    if (code == EXIT_FINE && !is_equal)
        code = copy_history(copying, &job);
    if (code == EXIT_FINE)
        code = copy_files(copying, &job);
    enum outcome outcome = code != EXIT_FINE                     ? FAILED
                           : job.there.version.size == 0         ? COPIED
                           : job.operations > 0 || job.files > 0 ? MERGED
                                                                 : UNCHANGED;
    copying->counts[outcome]++;
    if (code == EXIT_FINE)
        code = report(copying, &job, outcome);
    copy_state_finish(&job.there);
    weft_doc_destroy(job.doc);
    times_finish(&job.times);
    return code;
}

static void add_row(void *context, const struct source_document *document)
{
    if (!slot_is_shared(span_of_text(document->name))) // rights are not copied
        json_array_append_new(context, json_pack("[ss]", document->name, document->digest));
}

/// A document that fails does not stop the others.
static int copy_all(struct copying *copying, const char *prefix, const char *new_prefix)
{
    const size_t *counts = copying->counts;
    json_t *rows = json_array();
    int code = source_list(&copying->source, prefix, add_row, rows);
    size_t count = json_array_size(rows);
    size_t done = 0;
    if (code == EXIT_FINE && count == 0)
        code = print_error(EXIT_DIFFERENT, "%s: no document begins with \"%s\"",
                           copying->source.text, prefix);
    for (int last = EXIT_FINE; done < count && !must_stop(copying, last); done++) {
        const json_t *row = json_array_get(rows, done);
        const char *name = json_string_value(json_array_get(row, 0));
        char new_name[RECORD_KEY_BYTES_MAX]; // longer than any valid name
        show_progress(done, count, "documents");
        snprintf(new_name, sizeof(new_name), "%s%s", new_prefix,
                 name + strnlen(name, strlen(prefix)));
        last = copy_document(copying, name, json_string_value(json_array_get(row, 1)), new_name);
        code = last != EXIT_FINE ? last : code;
    }
    if (count > 0)
        remark("%s%zu new, %zu merged, %zu already up to date, %zu failed%s",
               copying->target.is_dry_run ? "dry run: " : "", counts[COPIED], counts[MERGED],
               counts[UNCHANGED], counts[FAILED], done < count ? "; stopped early" : "");
    json_decref(rows);
    return code;
}

static int run_copy(const struct arguments *arguments)
{
    const char *prefix = arguments_value(arguments, "prefix");
    const char *name = prefix ? prefix : arguments_word(arguments, 1);
    const char *target = arguments_word(arguments, prefix ? 1 : 2);
    const char *new_name = arguments_word(arguments, prefix ? 2 : 3);
    struct copying copying = {.arguments = arguments};
    if (!target || (prefix && arguments_word(arguments, 3)))
        return print_error(EXIT_USAGE, "usage: weft copy %s", arguments->command->arguments);
    new_name = new_name ? new_name : name;
    int code = source_open(&copying.source, arguments_word(arguments, 0));
    if (code == EXIT_FINE)
        code = copy_target_open(&copying.target, target, arguments);
    if (code == EXIT_FINE)
        code = prefix ? copy_all(&copying, prefix, new_name)
                      : copy_document(&copying, name, "", new_name);
    bool discards = must_stop(&copying, code) || json_object_size(copying.target.written) == 0;
    int close_code = copy_target_close(&copying.target, discards);
    source_close(&copying.source);
    return close_code != EXIT_FINE ? close_code : code;
}

static const struct command_option copy_options[] = {
    {"prefix", 'p', "TEXT", "all documents whose names start with this; NAME replaces it"},
    {"dry-run", '\0', NULL, "only show what would change"},
    {"target-token", '\0', "FILE", "like --token, but for the target only"},
    {.name = NULL},
};

const struct command copy_command = {
    .name = "copy",
    .arguments = "URL|DIR|FILE DOC|--prefix TEXT URL|DIR|FILE.weft [NAME]",
    .summary = "Copy or merge documents with their history, comments and files.",
    .details = "The target is a running node, or an archive: a file that ends in .weft, or - for "
               "standard output. If it has the document already, it gets the edits that it lacks. "
               "Deletions of documents, rights and links are not copied.\n"
               "A copy under another NAME is a draft, which you can merge back later.",
    .options = copy_options,
    .examples = {"weft copy http://127.0.0.1:9338 --prefix team/ team.weft",
                 "weft copy ./data notes-draft ./data notes --dry-run"},
    .positional_min = 2,
    .positional_max = 4,
    .run = run_copy,
};
