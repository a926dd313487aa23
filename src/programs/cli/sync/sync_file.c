// SPDX-License-Identifier: MIT
// Makes one file equal to its document. The file's record has these members:
//
//   name, path   of the document and of the file
//   text         what the file had when it was last read or written; missing at first
//   version      the token of that text; without one, changes are merged by comparing texts
//   digest       the document's ETag, if `text` was its whole text
//   before       of a rich document: `text` before our edits, until their result has been read
//   previous     `text` before the last upload, in case a renewal at another node has missed that
//   uploaded     when that was, in Unix seconds
//   pending      {agent, text}: an edit of `version` that the node may or may not have received
//
// An edit is recorded before it is sent, and sent again until a node answers. Each try has the same
// base and agent, so it counts only once.
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <xxhash.h>

#include <weft/doc.h>

#include "programs/cli/sync/sync.h"
#include "programs/cli/sync/sync_merge.h"

#define ROUNDS_MAX 8   // while the file keeps changing
#define RETRIES_MAX 60 // a node takes 3 s to find out that no other node has a version
#define RACE_S 30      // a renewal may have missed an edit that was made this much earlier
#define PAUSE_US 100000

enum outcome {
    CONTINUE, // with the next step
    AGAIN,    // from reading the file
    FINISHED, // any error has been reported
};

struct job {
    struct sync *sync;
    struct remote *remote;
    const struct sync_pair *pair;
    json_t *record;
    bool is_unsaved; // the record has changed
    bool exists;     // the document, as far as is known
    json_t *file;    // its text; NULL: there is no file
};

static json_t *get(const struct job *job, const char *key)
{
    return json_object_get(job->record, key);
}

/// Sets a member of the record, or removes it if the value is empty.
static void set_string(struct job *job, const char *key, const char *value)
{
    if (value[0] == '\0' || json_object_set_new(job->record, key, json_string(value)) != 0)
        json_object_del(job->record, key);
}

static enum outcome finish(struct job *job, enum exit_code code, const char *message)
{
    sync_report(job->sync, code, job->pair->path, message);
    return FINISHED;
}

static void report_conflicts(const struct job *job, unsigned long count)
{
    char message[120];
    snprintf(message, sizeof(message),
             "conflict: somebody else changed the same words in %lu place%s; kept both changes",
             count, count == 1 ? "" : "s");
    if (count > 0)
        sync_print(job->sync, job->pair->path, message);
}

/// Handles the result of a function of sync_folder.h.
static enum outcome check(struct job *job, int error)
{
    switch (error) {
    case 0:
        return CONTINUE;
    case EAGAIN:
        usleep(PAUSE_US);
        return AGAIN;
    case EILSEQ:
        return finish(job, get(job, "text") ? EXIT_REFUSED : EXIT_FINE, "skipped: not UTF-8 text");
    case EINVAL:
    case ELOOP:
    case ENOTDIR:
        return finish(job, EXIT_FINE, "skipped: a folder, a link or another file is in the way");
    default:
        return finish(job, EXIT_REFUSED, strerror(error));
    }
}

// ---------------------------------------------------------------------------------------- requests

/// Sends a request about the document. Waits a little for a node that is behind.
/// @param base A token, or NULL.
/// @return false if there was no response.
static bool call(struct job *job, struct remote_request request, const json_t *base)
{
    request.path[0] = "/v1/docs/";
    request.path[1] = job->pair->name;
    request.path[2] = base ? "?base=" : NULL;
    request.path[3] = json_string_value(base);
    request.author = job->sync->author;
    for (int i = 0;; i++) {
        int code = job->sync->stopped ? job->sync->code : remote_call(job->remote, &request);
        if (code != EXIT_FINE) {
            job->sync->code = code;
            job->sync->stopped = true;
            return false;
        }
        if (job->remote->status != 503) {
            job->sync->retries += i; // waiting has helped
            return true;
        }
        if (i == RETRIES_MAX || job->sync->retries-- <= 0)
            return true;
        usleep(PAUSE_US);
    }
}

static enum outcome refused(struct job *job)
{
    char detail[REMOTE_DETAIL_BYTES];
    char message[240];
    long status = job->remote->status;
    remote_problem(detail, job->remote, "detail");
    snprintf(message, sizeof(message), "not synced: %ld %s", status,
             detail[0] != '\0' ? detail : "from something that is not a weft node");
    finish(job, status >= 502 && status <= 504 ? EXIT_UNREACHABLE : EXIT_REFUSED, message);
    if (status == 401)
        job->sync->stopped = true;
    return FINISHED;
}

/// Returns whether the document's epoch began so early that it may lack the last upload. If it
/// began later and lacks it, somebody has deleted those words, and they must not come back.
static bool has_raced_renewal(struct job *job)
{
    struct remote_request request = {.path = {"/v1/docs/", job->pair->name, "/times"}};
    json_t *response = NULL;
    json_t *steps;
    const char *agent;
    json_int_t last_s = json_integer_value(get(job, "uploaded")) + RACE_S;
    bool has_raced = false;
    if (!get(job, "previous") || remote_json(job->remote, &response, &request) != EXIT_FINE)
        return false;
    json_object_foreach(json_object_get(response, "times"), agent, steps)
    {
        json_int_t second = json_integer_value(json_array_get(json_array_get(steps, 0), 1));
        has_raced |= second > 0 && second <= last_s;
    }
    json_decref(response);
    return has_raced;
}

/// Continues without the version, which the node has refused.
static void drop_version(struct job *job)
{
    // The node may have lost edits, so what it lacks must not count as deleted.
    if (remote_is(job->remote, 410, "unknown_base"))
        json_object_del(job->record, "text");
    if (!remote_is(job->remote, 410, "renewed") || !has_raced_renewal(job))
        json_object_del(job->record, "previous");
    json_object_del(job->record, "version");
}

/// Returns whether the last response is a node's success, and not one of a proxy or a login page.
static bool has_succeeded(const struct job *job)
{
    return job->remote->status / 100 == 2 && job->remote->epoch[0] != '\0';
}

/// Returns whether a node has said that the document does not exist. A proxy may answer 404, too,
/// for example if it has no route to a shard.
static bool is_absent(const struct job *job)
{
    return remote_is(job->remote, 404, "no_document");
}

/// Returns whether a status is about an edit itself. After any other, an earlier try may count.
static bool is_verdict(long status)
{
    return status == 400 || status == 409 || status == 410 || status == 412 || status == 413 ||
           status == 415 || status == 422;
}

// ------------------------------------------------------------------------------------------- steps

/// Sends the pending edit. Without a version, it creates the document.
/// @param is_first Whether it has never been sent before.
static enum outcome send_pending(struct job *job, bool is_first)
{
    json_t *text = json_object_get(get(job, "pending"), "text");
    const char *agent = json_string_value(json_object_get(get(job, "pending"), "agent"));
    const json_t *base = get(job, "version");
    char id[64];
    snprintf(id, sizeof(id), "X-Weft-Id: %s", agent ? agent : "");
    struct remote_request request = {
        .method = "PUT",
        .fields = {"Content-Type: text/markdown", base ? id : "If-None-Match: *"},
        .body = span_of_json(text)};
    if (!call(job, request, base))
        return FINISHED;
    long status = job->remote->status;
    if (!has_succeeded(job) && !is_verdict(status) && !(is_first && status / 100 == 4))
        return refused(job); // it stays pending, because a node may have it
    if (has_succeeded(job)) {
        if (job->pair->is_rich && get(job, "text") && !get(job, "before"))
            json_object_set(job->record, "before", get(job, "text"));
        if (json_object_set(job->record, "previous", get(job, "text")) != 0)
            json_object_del(job->record, "previous");
        json_object_set_new(job->record, "uploaded", json_integer(time(NULL)));
        json_object_set(job->record, "text", text);
        set_string(job, "version", job->remote->version);
        json_object_del(job->record, "digest");
        job->sync->uploaded++;
        report_conflicts(job, strtoul(job->remote->conflicts, NULL, 10));
    }
    json_object_del(job->record, "pending");
    job->is_unsaved = true;
    if (status == 409 || status == 410)
        drop_version(job);
    else if (status >= 300 && status != 412)
        return refused(job);
    job->exists = true;
    return CONTINUE;
}

static enum outcome upload(struct job *job)
{
    char agent[17];
    uint64_t hash =
        XXH3_64bits_withSeed(job->pair->name, strlen(job->pair->name), job->sync->session);
    snprintf(agent, sizeof(agent), "%016" PRIx64, (hash & ~WEFT_AGENT_RESERVED_BIT) | 1);
    json_object_set_new(job->record, "pending",
                        json_pack("{ss sO}", "agent", agent, "text", job->file));
    enum outcome outcome = check(job, sync_folder_save(&job->sync->folder, job->record));
    return outcome == CONTINUE ? send_pending(job, true) : FINISHED;
}

static enum outcome forget(struct job *job)
{
    job->is_unsaved = false;
    check(job, sync_folder_forget(&job->sync->folder, job->pair->name));
    return FINISHED;
}

/// Handles a document that was deleted or moved to the trash.
static enum outcome follow_deletion(struct job *job, const char *message)
{
    if (!job->file)
        return forget(job);
    if (!job->sync->deletes || !json_equal(job->file, get(job, "text")))
        return finish(job, EXIT_FINE, message);
    enum outcome outcome =
        check(job, sync_folder_remove(&job->sync->folder, job->pair->path, job->file));
    if (outcome != CONTINUE)
        return outcome;
    job->sync->deleted++;
    return forget(job);
}

/// Deletes the document of a file that was removed, unless somebody has changed it.
static enum outcome delete_document(struct job *job)
{
    char condition[80];
    snprintf(condition, sizeof(condition), "If-Match: \"%s\"",
             json_string_value(get(job, "digest")));
    if (!call(job, (struct remote_request){.method = "DELETE", .fields = {condition}}, NULL))
        return FINISHED;
    if (job->remote->status == 412)
        return CONTINUE;
    if (job->remote->status >= 300 && !is_absent(job))
        return refused(job);
    job->sync->deleted++;
    return forget(job);
}

/// Returns the text that the file should have, with its changes that the node lacks; NULL if memory
/// runs out.
static json_t *merged_with(const struct job *job, json_t *remote)
{
    const json_t *base = get(job, "text");
    const json_t *previous = get(job, "version") ? NULL : get(job, "previous");
    if (base && previous &&
        sync_merge_distance(span_of_json(previous), span_of_json(remote)) <
            sync_merge_distance(span_of_json(base), span_of_json(remote)))
        base = previous; // the renewal has missed the last upload
    if (!job->file || json_equal(job->file, base) || json_equal(job->file, remote))
        return json_incref(remote);
    uint32_t conflicts;
    json_t *merged = sync_merge(&conflicts, base, job->file, remote);
    if (merged && !base && !json_equal(merged, remote))
        sync_print(
            job->sync, job->pair->path,
            "it differs from its document, and no common version is known; kept the lines of both");
    else if (merged && base)
        report_conflicts(job, conflicts);
    return merged;
}

/// Saves the uploaded Markdown if the document has not taken all of its new words.
static int rescue_dropped(struct job *job)
{
    char name[SYNC_FOLDER_RESCUED_SIZE];
    char message[200];
    if (!get(job, "before") ||
        !sync_merge_has_own_words(span_of_json(get(job, "text")), span_of_json(get(job, "before")),
                                  span_of_buffer(&job->remote->body)))
        return 0;
    int error = sync_folder_rescue(name, &job->sync->folder, get(job, "text"));
    snprintf(message, sizeof(message),
             "the rich document cannot hold all of this Markdown; your text is in .weft/%s", name);
    if (!error)
        sync_report(job->sync, EXIT_FINE, job->pair->path, message);
    return error;
}

/// Writes the text of the last response into the file, and makes it the base.
static enum outcome accept_text(struct job *job)
{
    struct remote *remote = job->remote;
    if (check(job, rescue_dropped(job)) != CONTINUE)
        return FINISHED;
    json_t *text = json_stringn(remote->body.size > 0 ? (const char *)remote->body.data : "",
                                remote->body.size);
    json_t *merged = text ? merged_with(job, text) : NULL;
    if (!merged) {
        json_decref(text);
        return finish(job, EXIT_REFUSED, "not synced: the node's text is unusable");
    }
    json_t *before = job->record;
    job->record = json_copy(before);
    json_object_del(job->record, "before");
    if (!get(job, "version"))
        json_object_del(job->record, "previous");
    json_object_set_new(job->record, "text", text);
    set_string(job, "version", remote->version);
    remote->etag[strcspn(remote->etag, "-")] = '\0';
    set_string(job, "digest", remote->etag);
    bool changes = !json_equal(merged, job->file);
    bool is_ahead = !json_equal(merged, text);
    int error = changes ? sync_folder_replace(&job->sync->folder, job->record, job->file, merged)
                        : sync_folder_save(&job->sync->folder, job->record);
    json_decref(merged);
    if (error) {
        json_decref(job->record);
        job->record = before;
        return check(job, error);
    }
    json_decref(before);
    job->is_unsaved = false;
    job->sync->downloaded += changes;
    if (is_ahead && !get(job, "version"))
        return finish(job, EXIT_REFUSED, "not synced: you may only view this document");
    return is_ahead ? AGAIN : FINISHED;
}

static enum outcome download(struct job *job)
{
    struct remote_request request = {.accept = "text/markdown"};
    if (get(job, "version")) {
        if (!call(job, request, get(job, "version")))
            return FINISHED;
        if (job->remote->status == 410 || job->remote->status == 403)
            drop_version(job);
    }
    if (!get(job, "version")) {
        sync_new_session(job->sync); // this text may lack earlier edits of the current agent
        if (!call(job, request, NULL))
            return FINISHED;
    }
    if (has_succeeded(job))
        return accept_text(job);
    if (!is_absent(job) || get(job, "version"))
        return refused(job);
    if (!job->file || json_equal(job->file, get(job, "text")))
        return follow_deletion(job, "its document was deleted; --delete removes the file, too");
    json_object_del(job->record, "text"); // the file has changed, so it becomes a new document
    job->exists = false;
    return AGAIN;
}

static enum outcome run_round(struct job *job)
{
    const struct sync_pair *pair = job->pair;
    const json_t *base = get(job, "text");
    json_decref(job->file);
    enum outcome outcome =
        check(job, sync_folder_read(&job->file, &job->sync->folder, pair->path, base));
    if (outcome != CONTINUE)
        return outcome;
    if (job->file && !base && !pair->has_file) // it is new, or the file system ignores case
        return finish(job, EXIT_DIFFERENT, "not synced: another file is in the way");
    if (json_is_true(json_object_get(pair->row, "trashed")))
        return follow_deletion(job, "skipped: its document is in the trash");
    if (!job->file && !job->exists)
        return forget(job);
    if (!job->file) {
        if (job->sync->deletes && !pair->has_file && json_is_string(get(job, "digest")))
            outcome = delete_document(job);
    } else if (json_equal(job->file, base)) {
        if (json_equal(get(job, "digest"), json_object_get(pair->row, "digest")))
            return FINISHED;
    } else if (get(job, "version") || (!base && !job->exists)) {
        outcome = upload(job);
    }
    return outcome == CONTINUE ? download(job) : outcome;
}

void sync_file(struct sync *sync, struct remote *remote, const struct sync_pair *pair)
{
    struct job job = {.sync = sync, .remote = remote, .pair = pair, .exists = pair->row != NULL};
    job.record = sync_folder_load(&sync->folder, pair->name);
    if (!job.record)
        job.record = json_pack("{ss ss}", "name", pair->name, "path", pair->path);
    enum outcome outcome = get(&job, "pending") ? send_pending(&job, false) : CONTINUE;
    for (int i = 0; i < ROUNDS_MAX && outcome != FINISHED; i++)
        outcome = run_round(&job);
    if (outcome != FINISHED)
        finish(&job, EXIT_DIFFERENT, "not synced yet: another program keeps writing to it");
    if (job.is_unsaved)
        check(&job, sync_folder_save(&sync->folder, job.record));
    json_decref(job.record);
    json_decref(job.file);
}
