// SPDX-License-Identifier: MIT
// Implements the search port of node/ports.h: runs the index (io/search/index.h) on its own thread.
//
//   loop thread                        search thread
//   put, commit, query -> jobs ------> one after the other
//   NODE_SEARCHED <------ answers <--- queries
//
// After any error, the thread deletes the index and starts a new one, waiting longer each time.
// May include: io/log.h, io/loop.h, node/ports.h.
#ifndef WEFT_IO_SEARCH_SEARCH_SQLITE_H
#define WEFT_IO_SEARCH_SEARCH_SQLITE_H

#include "io/log.h"
#include "io/loop.h"
#include "node/ports.h"

struct search_sqlite;

/// Starts the thread. It touches no file until the node opens the port.
/// @param directory The data directory. It is borrowed, as are `loop` and `log`.
/// @return NULL if the system refuses.
struct search_sqlite *search_sqlite_create(const char *directory, struct loop *loop,
                                           struct log *log);
/// Stops the thread, and drops the jobs that are left. The memory is freed when the loop runs
/// again. NULL is allowed.
/// @return false if the disk has not finished after `timeout_ms`. The process must end then.
WEFT_MUST_USE bool search_sqlite_destroy(struct search_sqlite *search, uint32_t timeout_ms);
/// Returns the port, which is valid as long as `search`.
struct search_index *search_sqlite_port(struct search_sqlite *search);
/// Deletes the index of a data directory whose node runs without one.
void search_sqlite_remove(const char *directory);

#endif
