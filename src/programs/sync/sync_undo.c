// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_undo.h.
#include "programs/sync/sync_undo.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "programs/sync/sync_links.h"
#include "programs/sync/sync_merge.h"

#define DOWNLOADS_MAX 4 // that the record keeps
#define WORDS_MAX 50    // of each

static json_t *count_words(const json_t *text)
{
    json_t *words = sync_links_without_paths(text); // a move changes those
    json_t *counts = sync_merge_count_words(span_of_json(words), SYNC_SINGLE_WORDS);
    json_decref(words);
    return counts;
}

static json_int_t count_of(const json_t *counts, const char *word)
{
    return json_integer_value(json_object_get(counts, word));
}

/// Adds [before, after] for each word that one text has more often than the other.
static void add_changes(json_t *changes, json_t *more, const json_t *before, const json_t *after)
{
    const json_t *fewer = more == after ? before : after;
    const char *word;
    json_t *count;
    json_object_foreach(more, word, count)
    {
        if (json_integer_value(count) > count_of(fewer, word) &&
            json_object_size(changes) < WORDS_MAX)
            json_object_set_new(changes, word,
                                json_pack("[II]", count_of(before, word), count_of(after, word)));
    }
}

static json_int_t clamp(json_int_t value, json_int_t most)
{
    return value < 0 ? 0 : value > most ? most : value;
}

/// Returns how many bytes of a download's changes a text has. What has been undone and synced since
/// does not count.
/// @param synced,counts The words of the record's text, and of that one.
static json_int_t measure(const json_t *download, const json_t *synced, const json_t *counts)
{
    json_int_t size = 0;
    const char *word;
    json_t *change;
    json_object_foreach(json_object_get(download, "words"), word, change)
    {
        json_int_t before = json_integer_value(json_array_get(change, 0));
        json_int_t after = json_integer_value(json_array_get(change, 1));
        json_int_t sign = after > before ? 1 : -1;
        json_int_t left = clamp(sign * (count_of(synced, word) - before), llabs(after - before));
        size += clamp(sign * (count_of(counts, word) - before), left) * (json_int_t)strlen(word);
    }
    return size;
}

static bool lacks_changes(const json_t *download, const json_t *synced, const json_t *text)
{
    json_t *counts = count_words(text);
    bool lacks = 2 * measure(download, synced, counts) < measure(download, synced, synced);
    json_decref(counts);
    return lacks;
}

void sync_undo_note_download(struct sync_job *job, const json_t *before, const json_t *after)
{
    if (!sync_git_covers(job->sync, job->pair->path) || !before || json_equal(before, after))
        return;
    json_t *old = count_words(before);
    json_t *new = count_words(after);
    json_t *changes = json_object();
    add_changes(changes, new, old, new);
    bool adds = json_object_size(changes) > 0;
    if (!adds) // a word that was replaced is gone after any other edit too
        add_changes(changes, old, old, new);

    // People delete what they have just typed, so the earlier additions stay in reserve.
    const json_t *earlier = json_object_get(job->record, "theirs");
    json_t *downloads = json_array();
    if (json_object_size(changes) > 0)
        json_array_append_new(downloads, json_pack("{sO sb sI}", "words", changes, "adds", adds,
                                                   "time", (json_int_t)time(NULL)));
    for (size_t i = 0; i < json_array_size(earlier); i++) {
        json_t *download = json_array_get(earlier, i);
        if ((json_is_true(json_object_get(download, "adds")) || json_array_size(downloads) == 0) &&
            json_array_size(downloads) < DOWNLOADS_MAX && measure(download, new, new) > 0)
            json_array_append(downloads, download);
    }
    json_object_set_new(job->record, "theirs", downloads);
    json_decref(changes);
    json_decref(old);
    json_decref(new);
}

bool sync_undo_is_emptied(const struct sync_job *job)
{
    const char *base = sync_string(job->record, "text");
    struct span file = span_of_json(job->file);
    while (file.size > 0 && file.data[file.size - 1] == 0)
        file.size--;
    return file.size == 0 && base && base[strspn(base, " \t\r\n")] != '\0';
}

/// Searches the file's latest commits for the text from which both sides have started.
/// @return false if one of them has the download. Somebody has then removed it on purpose.
static bool find_fork(struct sync_job *job, const json_t *download, const json_t *synced)
{
    const json_t *base = json_object_get(job->record, "text");
    json_t *commits = sync_git_read_commits(job->sync, job->pair->path);
    bool has_crlf = sync_merge_line_ends(span_of_json(base)) == SYNC_CRLF; // git may store LF
    bool is_committed = false;
    size_t least = SIZE_MAX; // of the commits so far that lack the download
    size_t fork_distance = SIZE_MAX;
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *commit = json_array_get(commits, i);
        json_t *text = json_object_get(commit, "text");
        text = has_crlf ? sync_merge_convert(text, SYNC_CRLF) : json_incref(text);
        size_t distance = sync_merge_distance(span_of_json(text), span_of_json(base));
        bool lacks = lacks_changes(download, synced, text);
        // A fork that is too new would hide edits of the file. One that is too old loses none.
        json_int_t age = count_of(download, "time") - count_of(commit, "time");
        bool is_older = age > 0 || (age == 0 && !json_equal(text, job->file));
        if (lacks && is_older && distance <= fork_distance) {
            json_decref(job->fork);
            job->fork = json_incref(text);
            fork_distance = distance;
        }
        least = lacks && distance < least ? distance : least;
        is_committed |= !lacks && distance < least && age <= 0;
        json_decref(text);
    }
    json_decref(commits);
    return !is_committed;
}

/// Returns whether the file is closer to the synced text than to the fork. It then has most of a
/// deletion, even if it uses the deleted words somewhere else.
static bool keeps_deletion(const struct sync_job *job, const json_t *download)
{
    struct span file = span_of_json(job->file);
    return job->fork && !json_is_true(json_object_get(download, "adds")) &&
           sync_merge_distance(span_of_json(json_object_get(job->record, "text")), file) <
               sync_merge_distance(span_of_json(job->fork), file);
}

bool sync_undo_lacks_download(struct sync_job *job)
{
    const json_t *downloads = json_object_get(job->record, "theirs");
    if (json_array_size(downloads) == 0)
        return false;
    json_t *synced = count_words(json_object_get(job->record, "text"));
    bool lacks = false;
    for (size_t i = 0; i < json_array_size(downloads) && !lacks; i++) {
        const json_t *download = json_array_get(downloads, i);
        lacks = lacks_changes(download, synced, job->file) &&
                sync_git_may_have_replaced(job->sync, job->pair->path,
                                           json_object_get(job->record, "stat")) &&
                find_fork(job, download, synced) && !keeps_deletion(job, download);
        if (json_is_true(json_object_get(download, "adds")) &&
            measure(download, synced, synced) > 0)
            break; // no older text has these words
    }
    json_decref(synced);
    return lacks;
}
