// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_records.h, and what programs/sync/sync_folder.h does with records.
#include "programs/sync/sync_records.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <xxhash.h>

#include "base/hash.h"
#include "base/hex.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "programs/cli/quick_json.h"
#include "programs/sync/sync_merge.h"

#define SPENT_BYTES_MAX (256 << 10) // of files that take room beside their lines in the log

/// The log of the records, and whether it has been opened.
struct sync_records {
    pthread_mutex_t lock;
    struct sync_log *log;
    int error;              // of opening it
    atomic_bool has_failed; // a later change
};

struct sync_records *sync_records_create(void)
{
    struct sync_records *records = malloc(sizeof(*records));
    *records = (struct sync_records){.lock = PTHREAD_MUTEX_INITIALIZER};
    return records;
}

void sync_records_destroy(struct sync_records *records)
{
    if (records)
        sync_log_close(records->log);
    free(records);
}

bool sync_records_is_sound(const struct sync_records *records)
{
    return records && records->log && !records->error && !records->has_failed;
}

struct sync_key sync_records_key(const char *document)
{
    uint8_t bytes[SYNC_LOG_KEY_DIGITS / 2];
    struct sync_key key = {};
    struct hash hash;
    hash_init(&hash, sizeof(bytes));
    hash_update(&hash, document, strlen(document));
    hash_finish(&hash, bytes, sizeof(bytes));
    hex_encode(key.text, bytes, sizeof(bytes));
    return key;
}

static struct sync_key key_with(const char *digits, const char *ending)
{
    struct sync_key key;
    snprintf(key.text, sizeof(key.text), "%.32s%.5s", digits, ending);
    return key;
}

struct sync_key sync_records_name_staged(const char *document)
{
    struct sync_key key = sync_records_key(document);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    snprintf(key.text + SYNC_LOG_KEY_DIGITS, sizeof(key.text) - SYNC_LOG_KEY_DIGITS,
             ".%016" PRIx64 SYNC_STAGED_ENDING, (uint64_t)now.tv_sec << 32 | (uint64_t)now.tv_nsec);
    return key;
}

static const char *name_of(const json_t *record)
{
    return json_string_value(json_object_get(record, "name"));
}

static json_t *check_record(json_t *record)
{
    if (name_of(record) && json_is_string(json_object_get(record, "path")))
        return record;
    json_decref(record);
    return nullptr;
}

static json_t *get_record(struct sync_log *log, const char *key)
{
    json_t *text = sync_log_get(log, key);
    json_t *record = quick_json_parse(span_of_json(text));
    json_decref(text);
    return check_record(record);
}

static int put_record(struct sync_log *log, const json_t *record)
{
    struct weft_buffer text;
    weft_buffer_init(&text, nullptr);
    quick_json_write(&text, record);
    struct span bytes = span_of_buffer(&text);
    int error = utf8_is_valid(bytes)
                    ? sync_log_put(log, sync_records_key(name_of(record)).text, bytes)
                    : EILSEQ;
    weft_buffer_finish(&text);
    return error;
}

// ---------------------------------------------------------------------------------------- recovery

/// Identifies a staged file, also in a copy of the folder. After an exchange, the old file has its
/// name, but other bytes.
static json_t *identify(const char *file, struct span bytes)
{
    return json_sprintf("%s %016" PRIx64, file, (uint64_t)XXH3_64bits(bytes.data, bytes.size));
}

/// Takes back the record that was written for a file which is still in .weft.
static int recover_staged(const struct sync_folder *folder, struct sync_log *log, const char *file)
{
    json_t *bytes = nullptr;
    json_t *record = get_record(log, file);
    const json_t *staged = json_object_get(record, "staged");
    int error =
        staged
            ? sync_folder_read_bytes(&bytes, &(struct sync_folder){.root = folder->records}, file)
            : 0;
    json_t *found = identify(file, span_of_json(bytes));
    if (bytes && json_equal(found, staged))
        error = sync_log_revert(log, file);
    json_decref(found);
    json_decref(record);
    json_decref(bytes);
    return error;
}

/// Moves a record of 1.5.0 into the log, unless it was written for a file which is still in .weft.
/// @param is_read_out Whether it is a record.
static int convert(bool *is_read_out, const struct sync_folder *folder, struct sync_log *log,
                   const char *file)
{
    struct stat status;
    json_t *record = check_record(sync_folder_load_json(folder, file));
    bool is_waiting =
        strcmp(file, key_with(file, ".next").text) == 0 &&
        fstatat(folder->records, key_with(file, ".file").text, &status, 0) == 0 &&
        (json_int_t)status.st_ino == json_integer_value(json_object_get(record, "inode"));
    int error = record && !is_waiting ? put_record(log, record) : 0;
    *is_read_out = record != nullptr;
    json_decref(record);
    return error;
}

/// Saves the binding in today's form, which stops 1.5.0.
static int convert_binding(const struct sync_folder *folder)
{
    json_t *binding = sync_folder_load_binding(folder);
    binding = binding ? binding : json_object();
    int error = sync_folder_save_binding(folder, binding);
    json_decref(binding);
    return error || folder->is_dry || fsync(folder->records) == 0 ? error : errno;
}

/// Removes files of .weft, once the log has what they had.
/// @param files An array of their names; it is emptied.
static int remove_files(const struct sync_folder *folder, struct sync_log *log, json_t *files)
{
    size_t count = folder->is_dry ? 0 : json_array_size(files);
    int error = count > 0 ? sync_log_flush(log, nullptr) : 0;
    for (size_t i = 0; i < count && !error; i++)
        if (unlinkat(folder->records, json_string_value(json_array_get(files, i)), 0) != 0)
            error = errno;
    json_array_clear(files);
    // An old record that came back after a power loss would replace a newer one.
    return error || count == 0 || fsync(folder->records) == 0 ? error : errno;
}

/// Orders HASH.json, HASH.next and then the rest. Each overrules or explains the one before it.
static int compare_files(const struct dirent **a, const struct dirent **b)
{
    int ranks[2];
    for (int i = 0; i < 2; i++) {
        const char *ending = strrchr((i == 0 ? *a : *b)->d_name, '.');
        ranks[i] = !ending ? 2 : strcmp(ending, ".json") == 0 ? 0 : strcmp(ending, ".next") ? 2 : 1;
    }
    return ranks[0] - ranks[1];
}

/// Brings the log up to date with the files in .weft that an interrupted run or 1.5.0 has left.
static int recover(const struct sync_folder *folder, struct sync_log *log)
{
    struct dirent **entries;
    int count = scandirat(folder->records, ".", &entries, nullptr, compare_files);
    if (count < 0)
        return folder->records < 0 ? 0 : errno;
    json_t *spent = json_array();
    off_t spent_size = 0;
    bool has_converted = false;
    int error = 0;
    for (int i = 0; i < count; free(entries[i++])) {
        const char *file = entries[i]->d_name;
        const char *ending = strrchr(file, '.');
        if (error || !ending || strspn(file, "0123456789abcdef") != SYNC_LOG_KEY_DIGITS)
            continue;
        bool is_spent = strcmp(ending, ".file") == 0;
        if (strcmp(ending, SYNC_STAGED_ENDING) == 0) {
            error = recover_staged(folder, log, file);
            is_spent = true;
        } else if (strcmp(ending, ".json") == 0 || strcmp(ending, ".next") == 0) {
            error = has_converted ? 0 : convert_binding(folder);
            error = error ? error : convert(&is_spent, folder, log, file);
            has_converted = true;
        }

        struct stat status;
        if (error || !is_spent || fstatat(folder->records, file, &status, 0) != 0)
            continue;
        json_array_append_new(spent, json_string(file));
        if ((spent_size += status.st_size) >= SPENT_BYTES_MAX) {
            error = remove_files(folder, log, spent);
            spent_size = 0;
        }
    }
    error = error ? error : remove_files(folder, log, spent);
    json_decref(spent);
    free(entries);
    return error;
}

int sync_records_open(struct sync_log **log_out, const struct sync_folder *folder)
{
    struct sync_records *records = folder->log;
    pthread_mutex_lock(&records->lock);
    if (!records->log &&
        !(records->error = sync_log_open(&records->log, folder->records, folder->is_dry)))
        records->error = recover(folder, records->log);
    pthread_mutex_unlock(&records->lock);
    *log_out = records->log;
    return records->error;
}

// ------------------------------------------------------------------------------ loading and saving

static json_t *load(struct sync_log *log, const char *key)
{
    json_t *record = get_record(log, key);
    json_object_del(record, "staged");
    json_object_del(record, "inode");
    return record;
}

int sync_folder_list_records(const struct sync_folder *folder, json_t *records)
{
    struct sync_log *log;
    int error = sync_records_open(&log, folder);
    const char *key;
    json_t *value;
    json_object_foreach(error ? nullptr : sync_log_keys(log), key, value)
    {
        json_t *record = load(log, key);
        if (record)
            json_object_set(records, name_of(record), sync_folder_summarize(record));
        json_decref(record);
    }
    return error;
}

json_t *sync_folder_load(const struct sync_folder *folder, const char *name)
{
    struct sync_log *log;
    return sync_records_open(&log, folder) ? nullptr : load(log, sync_records_key(name).text);
}

bool sync_folder_knows(const struct sync_folder *folder, const char *name)
{
    json_t *record = sync_folder_load(folder, name);
    json_decref(record);
    return record != nullptr;
}

int sync_folder_save_lazily(const struct sync_folder *folder, const json_t *record)
{
    struct sync_log *log;
    int error = sync_records_open(&log, folder);
    return error || folder->is_dry ? error : put_record(log, record);
}

int sync_folder_save(const struct sync_folder *folder, const json_t *record)
{
    int error = sync_folder_save_lazily(folder, record);
    return error ? error : sync_log_flush(folder->log->log, folder->group);
}

int sync_folder_forget(const struct sync_folder *folder, const char *name)
{
    struct sync_log *log;
    int error = sync_records_open(&log, folder);
    if (error || folder->is_dry || !sync_folder_knows(folder, name))
        return error;
    error = sync_log_put(log, sync_records_key(name).text, (struct span){});
    return error ? error : sync_log_flush(log, folder->group);
}

int sync_folder_settle(const struct sync_folder *folder)
{
    struct sync_records *records = folder->log;
    int error = records && records->log && !records->error ? sync_log_settle(records->log) : 0;
    if (error)
        records->has_failed = true;
    return error;
}

json_t *sync_folder_summarize(json_t *record)
{
    static const char *const texts[] = {"text",    "before", "previous", "pending",
                                        "earlier", "links",  "theirs"};
    char hash[SYNC_FOLDER_HASH_SIZE];
    if (json_is_string(json_object_get(record, "text"))) {
        sync_folder_hash(hash, json_object_get(record, "text"));
        json_object_set_new(record, "hash", json_string(hash));
    }
    if (json_object_get(record, "links"))
        json_object_set_new(record, "has_links", json_true());
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        json_object_del(record, texts[i]);
    return record;
}

// ---------------------------------------------------------------------------------- staged records

int sync_records_put_staged(const struct sync_folder *folder, struct sync_log *log, json_t *record,
                            const char *file, struct span bytes)
{
    json_object_set_new(record, "stat",
                        sync_folder_stat(&(struct sync_folder){.root = folder->records}, file));
    json_object_set_new(record, "staged", identify(file, bytes));
    int error = put_record(log, record);
    json_object_del(record, "staged");
    return error;
}

int sync_records_discard_staged(const struct sync_folder *folder, struct sync_log *log,
                                const char *file)
{
    int error = sync_log_revert(log, file);
    error = error ? error : sync_log_flush(log, nullptr);
    if (error)
        folder->log->has_failed = true;
    else
        unlinkat(folder->records, file, 0);
    return error;
}
