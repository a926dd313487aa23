// SPDX-License-Identifier: MIT
// Implements io/http/backup.h.
#include "io/http/backup.h"

#include <unistd.h>

#include "codec/wire.h"
#include "io/http/problem.h"

#define PIECE_BYTES (64U << 10)

void http_backup_begin(struct http_backup *backup, struct http_connection *connection,
                       const char *path)
{
    char error[HTTP_BACKUP_ERROR_BYTES] = "another backup is running";
    enum weft_status status = WEFT_CONFLICT;
    if (!backup->writing && !backup->connection)
        status = backup->source.start(backup->source.context, path, &backup->fd, error);
    if (status == WEFT_CONFLICT) {
        http_problem(connection, 409, WIRE_BAD_REQUEST, error, NULL);
    } else if (status != WEFT_OK) {
        http_problem(connection, 500, WIRE_INTERNAL, error, NULL);
    } else {
        backup->connection = connection;
        backup->writing = true;
        backup->download = !path;
    }
}

static void begin_download(struct http_backup *backup)
{
    backup->size = (uint64_t)lseek(backup->fd, 0, SEEK_END);
    backup->offset = 0;
    // A proxy should neither keep the backup nor write it to its own disk.
    struct http_response response = {.status = 200,
                                     .content_type = "application/gzip",
                                     .fields = "Cache-Control: no-store\r\n"
                                               "X-Accel-Buffering: no\r\n",
                                     .stream = true,
                                     .length = backup->size};
    http_respond(backup->connection, &response);
    http_backup_writable(backup);
}

void http_backup_written(struct http_backup *backup, enum weft_status status, const char *text)
{
    struct http_connection *connection = backup->connection;
    backup->writing = false;
    if (!connection)
        return;
    if (status == WEFT_OK && backup->download) {
        begin_download(backup);
        return;
    }
    http_backup_release(backup);
    if (status != WEFT_OK) { // not 503, since trying again would only read the whole file again
        http_problem(connection, 500, status == WEFT_MALFORMED ? WIRE_QUARANTINED : WIRE_INTERNAL,
                     text, NULL);
        return;
    }
    http_respond(connection, &(struct http_response){.status = 200,
                                                     .content_type = "application/json",
                                                     .body = span_of_text("{\"done\":true}\n")});
}

void http_backup_writable(struct http_backup *backup)
{
    uint8_t piece[PIECE_BYTES];
    struct http_connection *connection = backup->connection;
    ssize_t size = pread(backup->fd, piece, sizeof(piece), (off_t)backup->offset);
    if (size > 0) {
        backup->offset += (uint64_t)size;
        http_stream(connection, (struct span){piece, (size_t)size});
    }
    if (backup->offset == backup->size)
        backup->source.sent(backup->source.context);
    else if (size > 0)
        return;
    http_backup_release(backup);
    http_stream_end(connection);
}

void http_backup_release(struct http_backup *backup)
{
    if (backup->download)
        close(backup->fd);
    backup->download = false;
    backup->connection = NULL;
}
