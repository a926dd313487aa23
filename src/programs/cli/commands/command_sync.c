// SPDX-License-Identifier: MIT
// weft sync: makes a folder of files and a node's documents equal, once or continuously. Each pass
// locks the folder, pairs documents with files, and hands the pairs to threads.
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium/randombytes.h>

#include "codec/record.h"
#include "io/system/clock.h"
#include "programs/cli/arguments.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/source/follow.h"
#include "programs/cli/source/shards.h"
#include "programs/cli/sync/sync.h"

#define THREADS 16 // their edits share the node's writes to disk, and ours
#define RETRIES_MAX 1000
#define TITLE_BYTES_MAX 200
#define RANDOM_LENGTH 22 // "d-" and 20 digits, as the editor page makes them
#define BAR_WIDTH 30
#define SCAN_MS 500   // between two looks at the folder
#define RETRY_MS 5000 // after a pass that failed

static void print_line(struct sync *sync, enum exit_code code, const char *subject,
                       const char *message, bool once)
{
    char line[600];
    snprintf(line, sizeof(line), "%.300s: %s", subject, message);
    for (char *c = line; *c != '\0'; c++)
        *c = (unsigned char)*c < ' ' ? '?' : *c;
    pthread_mutex_lock(&sync->lock);
    if (code != EXIT_FINE)
        sync->code = code;
    if (!json_object_get(sync->reported, line)) {
        fputs(sync->has_bar ? "\r\033[K" : "", stderr);
        print_error(code, "%s", line);
    }
    if (once)
        json_object_set_new_nocheck(sync->reported, line, json_true());
    pthread_mutex_unlock(&sync->lock);
}

void sync_report(struct sync *sync, enum exit_code code, const char *subject, const char *message)
{
    print_line(sync, code, subject, message, true);
}

void sync_print(struct sync *sync, const char *subject, const char *message)
{
    print_line(sync, EXIT_FINE, subject, message, false);
}

void sync_new_session(struct sync *sync)
{
    uint64_t session;
    randombytes_buf(&session, sizeof(session));
    sync->session = session;
}

// ----------------------------------------------------------------------------------------- pairing

/// One pass. The members of type json_t are objects that serve as maps.
struct pass {
    struct sync *sync;
    json_t *files;           // from sync_folder_scan()
    json_t *rows;            // name -> its row in the list
    json_t *paths;           // name -> path, for each pair
    json_t *used;            // path -> true, for each pair
    struct slot_set missing; // their shards did not answer, so their files are left alone
    struct sync_pair *pairs;
    size_t count;
    atomic_size_t next;
    size_t done;       // under the lock
    uint64_t shown_ms; // when the progress bar was drawn; under the lock
};

static int add_row(void *context, json_t *row)
{
    json_object_set(context, json_string_value(json_object_get(row, "name")), row);
    return EXIT_FINE;
}

/// Fills `rows`. A shard that does not answer makes the pass fail, but does not stop it.
static int list_documents(struct pass *pass, struct remote *remote)
{
    struct shards_list list = {.path = "/v1/docs?limit=",
                               .value = "1000",
                               .subject = "the list of documents",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_CURSOR,
                               .visit = add_row,
                               .context = pass->rows};
    int code = shards_list(&list, remote);
    if (!list.is_partial)
        return code;
    pass->missing = list.missing;
    pass->sync->code = code;
    return EXIT_FINE;
}

static bool is_rich(const json_t *row)
{
    const char *kind = json_string_value(json_object_get(row, "kind"));
    return kind && strcmp(kind, "rich") == 0;
}

static void add_pair(struct pass *pass, const char *name, const char *path)
{
    if (json_object_get(pass->paths, name) || json_object_get(pass->used, path)) {
        sync_report(pass->sync, EXIT_FINE, name, "skipped: another document's file has this name");
        return;
    }
    json_object_set_new(pass->paths, name, json_string(path));
    json_object_set_new(pass->used, path, json_true());
}

/// Returns the random end of a name that the editor page has made up, or NULL.
static const char *random_part(const char *name)
{
    size_t length = strlen(name);
    const char *part = name + (length < RANDOM_LENGTH ? 0 : length - RANDOM_LENGTH);
    return strncmp(part, "d-", 2) == 0 &&
                   strspn(part + 2, "0123456789abcdefghjkmnpqrstvwxyz") == RANDOM_LENGTH - 2
               ? part
               : NULL;
}

/// Pairs a document that has a random name with the file TITLE.md, or "TITLE (RANDOM).md".
static void add_titled_pair(struct pass *pass, const char *name, const json_t *row)
{
    const char *random = random_part(name);
    const char *given = json_string_value(json_object_get(row, "title"));
    char title[TITLE_BYTES_MAX + 1];
    char path[PATH_MAX];
    given = given ? given + strspn(given, ". ") : "";
    size_t size = strnlen(given, TITLE_BYTES_MAX);
    while (size > 0 && (given[size] & 0xc0) == 0x80)
        size--;
    snprintf(title, sizeof(title), "%.*s", size > 0 ? (int)size : 8, size > 0 ? given : "Untitled");
    for (char *c = title; *c != '\0'; c++)
        *c = (unsigned char)*c < ' ' || *c == '/' || *c == 0x7f ? '-' : *c;
    int prefix = (int)(random - name);
    snprintf(path, sizeof(path), "%.*s%s.md", prefix, name, title);
    if (json_object_get(pass->used, path) || json_object_get(pass->files, path) ||
        json_object_get(pass->rows, path))
        snprintf(path, sizeof(path), "%.*s%s (%s).md", prefix, name, title, random + 2);
    add_pair(pass, name, sync_folder_allows(path) ? path : name);
}

static void pair_documents(struct pass *pass)
{
    for (void *at = json_object_iter(pass->rows); at; at = json_object_iter_next(pass->rows, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *row = json_object_iter_value(at);
        bool is_titled = random_part(name) && !json_object_get(pass->files, name);
        if (json_object_get(pass->paths, name) || slot_is_shared(span_of_text(name)) ||
            json_is_true(json_object_get(row, "trashed")))
            continue;
        if (!sync_folder_allows(name))
            sync_report(pass->sync, EXIT_FINE, name, "skipped: this is no name for a visible file");
        else if (is_titled && (json_object_get(row, "title") || is_rich(row)))
            add_titled_pair(pass, name, row);
        else
            add_pair(pass, name, name);
    }
}

/// Pairs everything that has no record yet, and fills `pairs`.
static bool pair_all(struct pass *pass)
{
    for (void *at = json_object_iter(pass->paths); at; at = json_object_iter_next(pass->paths, at))
        json_object_set_new(pass->used, json_string_value(json_object_iter_value(at)), json_true());
    pair_documents(pass);
    for (void *at = json_object_iter(pass->files); at;
         at = json_object_iter_next(pass->files, at)) {
        const char *path = json_object_iter_key(at);
        if (json_object_get(pass->used, path))
            continue;
        int error = (int)json_integer_value(json_object_iter_value(at));
        if (error)
            sync_report(pass->sync, EXIT_REFUSED, path, strerror(error));
        else if (record_name_valid(span_of_text(path)))
            add_pair(pass, path, path);
        else
            sync_report(pass->sync, EXIT_FINE, path, "skipped: this is no name for a document");
    }
    pass->pairs = calloc(json_object_size(pass->paths) + 1, sizeof(*pass->pairs));
    for (void *at = json_object_iter(pass->paths); at && pass->pairs;
         at = json_object_iter_next(pass->paths, at)) {
        const char *name = json_object_iter_key(at);
        const char *path = json_string_value(json_object_iter_value(at));
        const json_t *row = json_object_get(pass->rows, name);
        if (slot_set_has(&pass->missing, slot_of(span_of_text(name))))
            continue;
        pass->pairs[pass->count++] = (struct sync_pair){
            name, path, row, json_object_get(pass->files, path) != NULL, is_rich(row)};
    }
    return pass->pairs != NULL;
}

// ------------------------------------------------------------------------------------------ a pass

static void show_progress(struct pass *pass)
{
    static const char full[BAR_WIDTH + 1] = "##############################";
    uint64_t now_ms = clock_monotonic_ms();
    pthread_mutex_lock(&pass->sync->lock);
    pass->done++;
    if (now_ms >= pass->shown_ms + 200 && isatty(STDERR_FILENO)) {
        fprintf(stderr, "\r[%-*.*s] %zu of %zu files", BAR_WIDTH,
                (int)(BAR_WIDTH * pass->done / pass->count), full, pass->done, pass->count);
        pass->sync->has_bar = true;
        pass->shown_ms = now_ms;
    }
    pthread_mutex_unlock(&pass->sync->lock);
}

static void work_with(struct pass *pass, struct remote *remote)
{
    for (size_t i; !pass->sync->stopped && !interrupted() && (i = pass->next++) < pass->count;) {
        sync_file(pass->sync, remote, &pass->pairs[i]);
        show_progress(pass);
    }
}

static void *work(void *context)
{
    struct pass *pass = context;
    struct remote remote;
    if (remote_init(&remote, pass->sync->url) == EXIT_FINE)
        work_with(pass, &remote);
    remote_finish(&remote);
    return NULL;
}

static int sync_pairs(struct pass *pass, struct remote *remote)
{
    struct sync *sync = pass->sync;
    pthread_t threads[THREADS - 1];
    size_t started = 0;
    pass->shown_ms = clock_monotonic_ms();
    while (started < THREADS - 1 && started < pass->count / 4 &&
           pthread_create(&threads[started], NULL, work, pass) == 0)
        started++;
    work_with(pass, remote);
    while (started > 0)
        pthread_join(threads[--started], NULL);
    fputs(sync->has_bar ? "\r\033[K" : "", stderr);
    sync->has_bar = false;
    return sync->code;
}

/// Syncs everything once.
/// @param stamp_out What sync_folder_scan() returned before any file was read.
static int run_pass(struct sync *sync, uint64_t *stamp_out)
{
    struct pass pass = {.sync = sync,
                        .files = json_object(),
                        .rows = json_object(),
                        .paths = json_object(),
                        .used = json_object()};
    struct remote remote;
    sync->code = EXIT_FINE;
    sync->stopped = false;
    sync->retries = RETRIES_MAX;
    sync->uploaded = sync->downloaded = sync->deleted = 0;
    sync->folder = (struct sync_folder){-1, -1};
    int code = remote_init(&remote, sync->url);
    if (code != EXIT_FINE)
        goto out;
    int error = sync_folder_open(&sync->folder, sync->directory);
    if (!error)
        error = sync_folder_list_records(&sync->folder, pass.paths);
    if (error) {
        code = print_error(EXIT_REFUSED, "%.200s: %s", sync->directory, strerror(error));
        goto out;
    }
    *stamp_out = sync_folder_scan(sync->directory, pass.files);
    code = list_documents(&pass, &remote);
    if (code == EXIT_FINE)
        code = pair_all(&pass) ? sync_pairs(&pass, &remote) : print_status_error(WEFT_NO_MEMORY);
out:
    sync_folder_close(&sync->folder);
    remote_finish(&remote);
    free(pass.pairs);
    json_decref(pass.files);
    json_decref(pass.rows);
    json_decref(pass.paths);
    json_decref(pass.used);
    return code;
}

static void print_counts(const struct sync *sync)
{
    remark("%u uploaded, %u downloaded, %u deleted", (unsigned)sync->uploaded,
           (unsigned)sync->downloaded, (unsigned)sync->deleted);
}

// ---------------------------------------------------------------------------------------- watching

struct watch {
    struct sync *sync;
    uint64_t stamp;   // of the folder at the last pass
    uint64_t due_ms;  // when a pass is needed even if no file changes; UINT64_MAX: never
    uint64_t next_ms; // nothing is done before this
};

static int on_changes(struct follow *follow, const json_t *data, const char *id)
{
    struct watch *watch = follow->context;
    (void)id;
    if (data)
        watch->due_ms = 0;
    return EXIT_FINE;
}

static void on_poll(struct follow *follow, bool is_new)
{
    struct watch *watch = follow->context;
    struct sync *sync = watch->sync;
    uint64_t start_ms = clock_monotonic_ms();
    if (is_new)
        watch->due_ms = 0; // documents may have changed before the stream began
    if (start_ms < watch->next_ms)
        return;
    if (start_ms >= watch->due_ms || sync_folder_scan(sync->directory, NULL) != watch->stamp) {
        int code = run_pass(sync, &watch->stamp);
        watch->due_ms = code == EXIT_FINE ? UINT64_MAX : clock_monotonic_ms() + RETRY_MS;
        if (sync->uploaded + sync->downloaded + sync->deleted > 0)
            print_counts(sync);
    }
    // A large folder is looked at less often, so that this does not take all the time.
    uint64_t end_ms = clock_monotonic_ms();
    uint64_t took_ms = end_ms - start_ms < RETRY_MS ? end_ms - start_ms : RETRY_MS;
    watch->next_ms = end_ms + (took_ms > SCAN_MS ? took_ms : SCAN_MS);
}

/// Syncs whenever a file or a document changes, until the program is interrupted or refused.
static int keep_watching(struct sync *sync, const struct arguments *arguments)
{
    struct watch watch = {.sync = sync};
    struct follow follow = {
        .request = {.path = {"/v1/changes?since=now"}, .subject = "the changes of documents"},
        .per_shard = true,
        .receive = on_changes,
        .poll = on_poll,
        .context = &watch};
    return follow_run(&follow, arguments);
}

// ------------------------------------------------------------------------------------- the command

/// Ends the program if memory runs out. That is safe at any moment, unlike saving half a record.
static void *allocate(size_t size)
{
    void *memory = malloc(size);
    if (!memory)
        _exit(print_status_error(WEFT_NO_MEMORY));
    return memory;
}

static int run_sync(const struct arguments *arguments)
{
    json_set_alloc_funcs(allocate, free);
    json_object_seed(0);
    signal(SIGIO, SIG_IGN); // sent if somebody opens a file while sync_folder.c has a lease on it
    struct sync sync = {.url = arguments_word(arguments, 0),
                        .directory = arguments_word(arguments, 1),
                        .author = arguments_value(arguments, "author"),
                        .deletes = arguments_has(arguments, "delete"),
                        .lock = PTHREAD_MUTEX_INITIALIZER,
                        .reported = json_object()};
    uint64_t stamp = 0;
    sync_new_session(&sync);
    int code = run_pass(&sync, &stamp);
    bool has_worked = code == EXIT_FINE || (sync.code != EXIT_FINE && !sync.stopped);
    if (has_worked)
        print_counts(&sync);
    if (has_worked && arguments_has(arguments, "watch"))
        code = keep_watching(&sync, arguments);
    json_decref(sync.reported);
    return code;
}

static const struct command_option sync_options[] = {
    {"watch", 'w', NULL, "keep running, and sync whenever a file or a document changes"},
    {"delete", '\0', NULL,
     "delete the documents of removed files, and the files of deleted documents"},
    {"author", 'a', "NAME", "who makes the edits"},
    {.name = NULL},
};

const struct command sync_command = {
    .name = "sync",
    .arguments = "URL DIR",
    .summary = "Make a folder of files and the documents equal, in both directions.",
    .details = "Edits on both sides merge without conflict markers, even after weeks offline. Rich "
               "documents become Markdown files. Hidden and binary files, symbolic links and the "
               "trash are skipped. DIR/.weft remembers what was synced. It is safe to "
               "interrupt this command and to run it again.",
    .options = sync_options,
    .examples = {"weft sync http://127.0.0.1:9338 notes",
                 "weft sync http://127.0.0.1:9338 notes --watch --author Ada"},
    .positional_min = 2,
    .positional_max = 2,
    .run = run_sync,
};
