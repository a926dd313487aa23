// SPDX-License-Identifier: MIT
// recv() for a blocking socket with a time-out.
//
// The kernel does not restart such a call after an interruption, even if no signal handler ran. For
// example, closing a loop of libuv 1.45 or later interrupts the thread that created the loop.
#ifndef WEFT_TESTS_UNIT_IO_RECEIVE_H
#define WEFT_TESTS_UNIT_IO_RECEIVE_H

#include <errno.h>
#include <stdbool.h>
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

#endif
