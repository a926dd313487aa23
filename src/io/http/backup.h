// SPDX-License-Identifier: MIT
// Serves /v1/backup: waits for the store's copy, and sends it if the client asked for a download.
//
// A download is first written to a temporary file. Sending it straight from the store would let a
// slow client keep a transaction open, and the store cannot grow meanwhile.
// May include: io/http/http.h.
#ifndef WEFT_IO_HTTP_BACKUP_H
#define WEFT_IO_HTTP_BACKUP_H

#include <stdint.h>

#include <weft/status.h>

#include "io/http/http.h"

#define HTTP_BACKUP_ERROR_BYTES 512

/// Whoever makes the copies.
struct http_backup_source {
    /// Starts a backup. After WEFT_OK, http_backup_written() follows.
    /// @param path The directory for it. If this is NULL, the backup goes to a temporary file,
    /// whose descriptor the caller receives in `fd_out` and owns.
    /// @param error HTTP_BACKUP_ERROR_BYTES; one line on failure.
    enum weft_status (*start)(void *context, const char *path, int *fd_out, char *error);
    /// Called when the last byte of a download has been sent.
    void (*sent)(void *context);
    void *context;
};

/// The one backup that may be in progress. Apart from `source`, it starts as zeros.
struct http_backup {
    struct http_backup_source source;
    struct http_connection *connection; // NULL: none, or the client has left
    bool writing;                       // the source is still writing the copy
    bool download;                      // `fd` is open
    int fd;
    uint64_t size;   // of the download
    uint64_t offset; // of its next piece
};

/// Starts a backup for a client that may operate the node, or responds with the reason why not.
/// @param path The directory for it; NULL for a download.
void http_backup_begin(struct http_backup *backup, struct http_connection *connection,
                       const char *path);
/// Responds, now that the source has finished.
/// @param text One line, empty on success.
void http_backup_written(struct http_backup *backup, enum weft_status status, const char *text);
/// Sends the next piece of the download.
void http_backup_writable(struct http_backup *backup);
/// Forgets the client and its download. A copy that is being written continues.
void http_backup_release(struct http_backup *backup);

#endif
