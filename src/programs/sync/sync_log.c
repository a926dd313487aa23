// SPDX-License-Identifier: MIT
// Implements programs/sync/sync_log.h.
#include "programs/sync/sync_log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <xxhash.h>

#include "base/hex.h"
#include "base/spans.h"

#define NEXT_FILE SYNC_LOG_FILE ".new"
#define CHECKSUM_DIGITS 16
#define KEY_START (CHECKSUM_DIGITS + 1)
#define VALUE_START (KEY_START + SYNC_LOG_KEY_DIGITS + 1)
#define BUFFER_BYTES (256U << 10)
#define WASTE_BYTES_MIN (64U << 10) // a log with less is not worth rewriting

/// A line that is not blank.
struct line {
    off_t offset;
    size_t size;     // with its line break
    size_t previous; // the number of its key's line before it, or 0
    json_t *value;   // owned; only for a line that a dry run has added
    bool counts;     // it is its key's latest
};

struct sync_log {
    int directory; // a descriptor of its own, which holds no lock
    int fd;        // -1 in a dry run without a log
    bool is_dry;
    pthread_mutex_t lock;     // guards the rest
    off_t end;                // of the last line
    json_t *latest;           // key -> the number of its line, from 1
    struct weft_buffer lines; // struct line, by offset
    bool has_changed;         // since it was settled
};

static struct line *line_at(const struct sync_log *log, size_t number)
{
    return number > 0 ? (struct line *)(void *)log->lines.data + number - 1 : nullptr;
}

static size_t count_lines(const struct sync_log *log)
{
    return log->lines.size / sizeof(struct line);
}

static size_t find_latest(const struct sync_log *log, const char *key)
{
    return (size_t)json_integer_value(json_object_getn(log->latest, key, SYNC_LOG_KEY_DIGITS));
}

/// @param number 0: the key has no line.
static void set_latest(struct sync_log *log, const char *key, size_t number)
{
    struct line *old = line_at(log, find_latest(log, key));
    if (old)
        old->counts = false;
    if (number > 0)
        line_at(log, number)->counts = true;
    json_object_setn_new_nocheck(log->latest, key, SYNC_LOG_KEY_DIGITS,
                                 json_integer((json_int_t)number));
}

/// Notes a line at the end of the file.
/// @param key NULL: the line is damaged.
static void add_line(struct sync_log *log, const char *key, size_t size)
{
    struct line line = {log->end, size, .previous = key ? find_latest(log, key) : 0};
    (void)!weft_buffer_append(&log->lines, &line, sizeof(line));
    log->end += (off_t)size;
    if (key)
        set_latest(log, key, count_lines(log));
}

static void write_checksum(char digits_out[CHECKSUM_DIGITS], const char *line, size_t size)
{
    XXH64_canonical_t checksum;
    XXH64_canonicalFromHash(&checksum, XXH3_64bits(line + KEY_START, size - KEY_START));
    hex_encode(digits_out, checksum.digest, sizeof(checksum.digest));
}

static int write_at(int fd, const void *bytes, size_t size, off_t offset)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = pwrite(fd, (const char *)bytes + done, size - done, offset + (off_t)done);
        if (count < 0)
            return errno;
        done += (size_t)count;
    }
    return 0;
}

static int read_at(int fd, void *bytes, size_t size, off_t offset)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = pread(fd, (char *)bytes + done, size - done, offset + (off_t)done);
        if (count <= 0)
            return count < 0 ? errno : EIO;
        done += (size_t)count;
    }
    return 0;
}

void sync_log_give_away(int directory, const char *file)
{
    struct stat status;
    if (fstat(directory, &status) == 0 && status.st_uid != geteuid())
        (void)!fchownat(directory, file, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW);
}

// --------------------------------------------------------------------------------------- rewriting

/// Copies the lines that count into another file.
/// @param needs_old Whether the others are copied too.
static int copy_lines(const struct sync_log *log, int fd, bool needs_old)
{
    struct weft_buffer out;
    off_t end = 0;
    int error = 0;
    weft_buffer_init(&out, nullptr);
    for (size_t number = 1; number <= count_lines(log) && !error; number++) {
        const struct line *line = line_at(log, number);
        if (needs_old || (line->counts && line->size > VALUE_START + 1)) {
            (void)!weft_buffer_reserve(&out, line->size);
            error = read_at(log->fd, out.data + out.size, line->size, line->offset);
            out.size += line->size;
        }
        if (!error && (out.size >= BUFFER_BYTES || number == count_lines(log))) {
            error = write_at(fd, out.data, out.size, end);
            end += (off_t)out.size;
            out.size = 0;
        }
    }
    weft_buffer_finish(&out);
    return error;
}

/// Replaces the file with a copy. The log must be read again afterwards.
static int rewrite(const struct sync_log *log, bool needs_old)
{
    unlinkat(log->directory, NEXT_FILE, 0);
    int fd = openat(log->directory, NEXT_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0)
        return errno;
    sync_log_give_away(log->directory, NEXT_FILE);
    int error = copy_lines(log, fd, needs_old);
    if (!error && (fdatasync(fd) != 0 ||
                   renameat(log->directory, NEXT_FILE, log->directory, SYNC_LOG_FILE) != 0))
        error = errno;
    close(fd);
    if (error)
        unlinkat(log->directory, NEXT_FILE, 0);
    return error ? error : fsync(log->directory) != 0 ? errno : 0;
}

// ----------------------------------------------------------------------------------------- opening

static int read_lines(struct sync_log *log)
{
    FILE *file = fdopen(fcntl(log->fd, F_DUPFD_CLOEXEC, 0), "r");
    if (!file)
        return errno;
    char *buffer = malloc(BUFFER_BYTES);
    setvbuf(file, buffer, _IOFBF, BUFFER_BYTES);

    char *line = nullptr;
    size_t capacity = 0;
    for (ssize_t got; (got = getline(&line, &capacity, file)) > 0 && line[got - 1] == '\n';) {
        size_t size = (size_t)got;
        char checksum[CHECKSUM_DIGITS];
        if (line[0] == '\0' && memcmp(line, line + 1, size - 2) == 0) {
            log->end += got;
            continue;
        }
        if (size > VALUE_START)
            write_checksum(checksum, line, size);
        bool is_whole = size > VALUE_START && memcmp(checksum, line, CHECKSUM_DIGITS) == 0;
        add_line(log, is_whole ? line + KEY_START : nullptr, size);
    }
    int error = feof(file) ? 0 : errno;
    fclose(file);
    free(buffer);
    free(line);
    return error;
}

static void forget_lines(struct sync_log *log)
{
    for (size_t number = 1; number <= count_lines(log); number++)
        json_decref(line_at(log, number)->value);
    log->lines.size = 0;
    log->end = 0;
    json_object_clear(log->latest);
    if (log->fd >= 0)
        close(log->fd);
    log->fd = -1;
}

static int open_file(struct sync_log *log, int flags)
{
    forget_lines(log);
    log->fd = openat(log->directory, SYNC_LOG_FILE, flags | O_NOFOLLOW | O_CLOEXEC, 0666);
    return log->fd < 0 ? errno : read_lines(log);
}

/// Opens the file for writing. It gets a copy if the file belongs to another user, as after sudo,
/// or if a copy of the folder shares it through a hard link.
static int open_own_file(struct sync_log *log)
{
    struct stat status;
    int error = open_file(log, O_RDWR | O_CREAT);
    bool is_foreign = error == EACCES;
    if (is_foreign)
        error = open_file(log, O_RDONLY);
    if (error || fstat(log->fd, &status) != 0)
        return error ? error : errno;
    if (is_foreign || status.st_nlink > 1)
        return (error = rewrite(log, true)) ? error : open_file(log, O_RDWR);

    unlinkat(log->directory, NEXT_FILE, 0);
    if (status.st_size > log->end && ftruncate(log->fd, log->end) != 0) // an unfinished line
        return errno;
    if (status.st_size > 0)
        return 0;
    sync_log_give_away(log->directory, SYNC_LOG_FILE);
    return fsync(log->directory) == 0 ? 0 : errno;
}

int sync_log_open(struct sync_log **log_out, int directory, bool is_dry)
{
    struct sync_log *log = *log_out = malloc(sizeof(*log));
    directory = directory < 0 ? -1 : openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    *log = (struct sync_log){directory, -1, is_dry, PTHREAD_MUTEX_INITIALIZER,
                             .latest = json_object()};
    weft_buffer_init(&log->lines, nullptr);
    if (!is_dry)
        return open_own_file(log);
    int error = directory < 0 ? 0 : open_file(log, O_RDONLY);
    return error == ENOENT ? 0 : error;
}

void sync_log_close(struct sync_log *log)
{
    if (!log)
        return;
    forget_lines(log);
    if (log->directory >= 0)
        close(log->directory);
    weft_buffer_finish(&log->lines);
    json_decref(log->latest);
    free(log);
}

// ------------------------------------------------------------------------------------------ values

json_t *sync_log_get(struct sync_log *log, const char *key)
{
    pthread_mutex_lock(&log->lock);
    size_t number = find_latest(log, key);
    struct line line = number > 0 ? *line_at(log, number) : (struct line){};
    pthread_mutex_unlock(&log->lock);
    if (line.size <= VALUE_START + 1)
        return nullptr;
    if (line.value)
        return json_copy(line.value);

    size_t size = line.size - VALUE_START - 1;
    char *bytes = malloc(size);
    int error = read_at(log->fd, bytes, size, line.offset + VALUE_START);
    json_t *value = error ? nullptr : json_stringn_nocheck(bytes, size);
    free(bytes);
    return value;
}

json_t *sync_log_keys(struct sync_log *log)
{
    return log->latest;
}

int sync_log_put(struct sync_log *log, const char *key, struct span value)
{
    size_t size = VALUE_START + value.size + 1;
    char *line = malloc(size);
    memset(line, ' ', VALUE_START);
    memcpy(line + KEY_START, key, SYNC_LOG_KEY_DIGITS);
    if (value.size > 0)
        memcpy(line + VALUE_START, value.data, value.size);
    line[size - 1] = '\n';
    write_checksum(line, line, size);

    pthread_mutex_lock(&log->lock);
    int error = log->is_dry ? 0 : write_at(log->fd, line, size, log->end);
    if (!error)
        add_line(log, key, size);
    else
        (void)!ftruncate(log->fd, log->end); // a part of it may be there
    if (log->is_dry)
        line_at(log, count_lines(log))->value =
            json_stringn_nocheck(line + VALUE_START, value.size);
    log->has_changed = true;
    pthread_mutex_unlock(&log->lock);
    free(line);
    return error;
}

int sync_log_revert(struct sync_log *log, const char *key)
{
    pthread_mutex_lock(&log->lock);
    const struct line *line = line_at(log, find_latest(log, key));
    int error = !line || log->is_dry ? 0 : write_at(log->fd, "-", 1, line->offset);
    set_latest(log, key, line ? line->previous : 0);
    log->has_changed = true;
    pthread_mutex_unlock(&log->lock);
    return error;
}

int sync_log_flush(struct sync_log *log, struct sync_flush *group)
{
    return log->is_dry || sync_flush_together(group, log->fd) || !fdatasync(log->fd) ? 0 : errno;
}

// ---------------------------------------------------------------------------------------- settling

/// Overwrites a line with zeros, apart from its line break. It also frees the whole blocks in the
/// gap that the line ends, if the file system can do that.
/// @param start Of the gap: where the last line that counts has ended.
static int blank_line(const struct sync_log *log, const struct line *line, off_t start)
{
    off_t size = line->offset + (off_t)line->size - 1 - start;
    if (size == 0 ||
        fallocate(log->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, size) == 0)
        return 0;
    char *zeros = calloc(line->size, 1);
    int error = write_at(log->fd, zeros, line->size - 1, line->offset);
    free(zeros);
    return error;
}

static int blank_lines(struct sync_log *log)
{
    int error = 0;
    off_t start = 0;
    for (size_t number = 1; number <= count_lines(log) && !error; number++) {
        struct line *line = line_at(log, number);
        line->previous = 0;
        if (line->counts)
            start = line->offset + (off_t)line->size;
        else if (line->size > 0 && !(error = blank_line(log, line, start)))
            line->size = 0;
    }
    return error;
}

int sync_log_settle(struct sync_log *log)
{
    size_t live_size = 0, old_size = 0;
    for (size_t number = 1; number <= count_lines(log); number++)
        *(line_at(log, number)->counts ? &live_size : &old_size) += line_at(log, number)->size;
    if (log->is_dry || (old_size == 0 && !log->has_changed))
        return 0;
    log->has_changed = false;

    // A copy must not fill the disk, even for a moment. Holes free the room without one.
    struct statvfs disk;
    if ((size_t)log->end - live_size > WASTE_BYTES_MIN + live_size / 2 &&
        fstatvfs(log->fd, &disk) == 0 && disk.f_bavail * disk.f_frsize / 2 > live_size &&
        rewrite(log, false) == 0)
        return open_file(log, O_RDWR);
    int error = sync_log_flush(log, nullptr); // the old values may go only once the new ones stay
    if (error || old_size == 0)
        return error;
    return (error = blank_lines(log)) ? error : sync_log_flush(log, nullptr);
}
