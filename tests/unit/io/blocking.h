// SPDX-License-Identifier: MIT
// recv() and send() for blocking sockets.
//
// An interruption ends a call that has a time-out or is partly done, even if no signal handler ran.
// For example, closing a loop of libuv 1.45 or later interrupts the thread that created the loop.
#ifndef WEFT_TESTS_UNIT_IO_BLOCKING_H
#define WEFT_TESTS_UNIT_IO_BLOCKING_H

#include <errno.h>
#include <sys/socket.h>

/// Returns what recv() returns, but never fails with EINTR.
static inline ssize_t receive_some(int fd, void *out, size_t size)
{
    ssize_t got = recv(fd, out, size, 0);
    while (got < 0 && errno == EINTR)
        got = recv(fd, out, size, 0);
    return got;
}

/// Receives exactly `size` bytes.
/// @return false after an error, a time-out or the end of the stream.
static inline bool receive_all(int fd, void *out, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t got = receive_some(fd, (char *)out + done, size - done);
        if (got <= 0)
            return false;
        done += (size_t)got;
    }
    return true;
}

/// Sends exactly `size` bytes.
/// @return false after an error or a time-out.
static inline bool send_all(int fd, const void *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t sent = send(fd, (const char *)bytes + done, size - done, MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR)
            return false;
        done += sent > 0 ? (size_t)sent : 0;
    }
    return true;
}

#endif
