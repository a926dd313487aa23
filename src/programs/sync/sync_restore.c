// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_restore.h.
#include "programs/sync/sync_restore.h"

#include <stdio.h>

#include "node/basics/epoch_hex.h"
#include "node/basics/epoch_id.h"
#include "programs/cli/output.h"

/// Writes the epoch of the file's version, with which each token begins.
/// @return false unless the deletion has ended just that epoch. Otherwise a later copy may have
/// newer text.
static bool find_copy(char hex_out[HEX_EPOCH_BYTES], const struct sync_job *job,
                      const struct weft_epoch *current)
{
    struct weft_epoch epoch;
    snprintf(hex_out, HEX_EPOCH_BYTES, "%.48s",
             job->last_version ? json_string_value(job->last_version) : "");
    return epoch_from_hex(&epoch, span_of_text(hex_out)) && epoch.counter + 1 == current->counter;
}

/// @param epoch Of the copy; NULL: it is not known.
static enum sync_restore_result wait_for_manager(struct sync_job *job, const char *epoch)
{
    if (sync_is_confirmed(job->sync, job->pair->path))
        return SYNC_RESTORE_CREATE;
    json_t *command = json_pack("[ssssss*]", "weft", "recovery", epoch ? "restore" : "ls",
                                job->sync->url, job->pair->name, epoch);
    sync_report_command(job->sync, EXIT_DIFFERENT, job->pair->path,
                        "not synced: its document was deleted; pass --confirm with this path to "
                        "start a new one without the history, or sync again once a manager has "
                        "restored it:",
                        command);
    return SYNC_RESTORE_WAIT;
}

static enum sync_restore_result restore_copy(struct sync_job *job, const char *epoch)
{
    if (job->sync->is_dry) {
        sync_report_plan(job->sync, job->pair->path,
                         "restore its deleted document, if you may manage that");
        if (!json_equal(job->file, json_object_get(job->record, "text")))
            job->sync->uploaded += sync_report_plan(job->sync, job->pair->path, "be uploaded");
        return SYNC_RESTORE_WAIT;
    }
    struct remote_request request = {.method = "POST",
                                     .path = {"/v1/recovery/", job->pair->name, "?epoch=", epoch},
                                     .author = job->sync->author};
    if (!sync_call(job->sync, job->remote, &request))
        return SYNC_RESTORE_WAIT;
    if (sync_has_succeeded(job->remote)) {
        sync_print(job->sync, job->pair->path,
                   "restored its deleted document, because you have edited the file");
        return SYNC_RESTORE_DONE;
    }
    if (remote_node_status(job->remote) / 100 == 4 && job->remote->status != 401)
        return wait_for_manager(job, epoch);
    sync_report_refusal(job->sync, job->remote, job->pair->path);
    job->pair->has_failed = true;
    return SYNC_RESTORE_WAIT;
}

static struct weft_epoch read_epoch(const struct sync_job *job)
{
    struct weft_epoch epoch;
    return epoch_from_hex(&epoch, span_of_text(job->remote->epoch)) ? epoch
                                                                    : (struct weft_epoch){0};
}

void sync_restore_note_erasure(struct sync_job *job)
{
    struct weft_epoch current = read_epoch(job);
    if (!job->last_version) // otherwise the node has said whether it came after that
        job->is_erased = epoch_id_erased_before(&current) > 0;
}

enum sync_restore_result sync_restore(struct sync_job *job)
{
    char copy[HEX_EPOCH_BYTES];
    struct weft_epoch current = read_epoch(job);
    bool was_synced = json_object_get(job->record, "text") || json_object_get(job->record, "hash");

    if (job->is_erased) {
        if (sync_is_confirmed(job->sync, job->pair->path))
            return SYNC_RESTORE_CREATE;
        sync_report(job->sync, EXIT_DIFFERENT, job->pair->path,
                    "not synced: a document of this name was erased; remove the file, or pass "
                    "--confirm with this path if people may read its text");
        return SYNC_RESTORE_WAIT;
    }
    if (!was_synced || current.counter == 0)
        return SYNC_RESTORE_CREATE;
    return find_copy(copy, job, &current) ? restore_copy(job, copy) : wait_for_manager(job, NULL);
}
