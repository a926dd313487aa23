// SPDX-License-Identifier: MIT
// Writes log lines to stderr, one per event. Never waits for whoever reads them.
//
//   any thread: log_write() -> line -> ring of LOG_RING_BYTES -> writer thread -> write(2)
//
// A line has the time (RFC 3339, UTC, milliseconds), the level, a stable event name, the node and
// details. Repeated events are limited: LOG_REPEATS_MAX lines of one event in LOG_REPEATS_MS, then
// only a count. If the ring is full, lines are dropped and counted. Callers must not log document
// content, keys or query strings. May include: node/node.h for the levels, POSIX.
#ifndef WEFT_IO_LOG_H
#define WEFT_IO_LOG_H

#include <stdint.h>

#include <weft/status.h>

#define LOG_RING_BYTES (256U << 10) // lines that wait for a slow reader
#define LOG_LINE_BYTES_MAX 2048U    // longer lines are cut
#define LOG_REPEATS_MAX 20U
#define LOG_REPEATS_MS 10000U
#define LOG_FLUSH_MS 1000U // how long log_close() waits for a reader

enum log_format { LOG_TEXT, LOG_JSON };

struct log;

/// Returns whether a descriptor leads to systemd's journal. There, `<3>` at the beginning of a line
/// marks an error.
bool log_is_journal(int fd);

/// Starts the writer thread. Lines for the journal begin with their priority.
/// @param fd Borrowed.
/// @param level The greatest enum node_log_level to write.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status log_open(struct log **log_out, int fd, enum log_format format,
                                        int level);
/// Writes the remaining lines, for at most LOG_FLUSH_MS, and closes the log. NULL is allowed.
void log_close(struct log *log);

/// Sets the node's name for later lines. Copied.
void log_set_node(struct log *log, const char *name);

/// Logs an event. Any thread; locks only while copying. The type fits node_config.log and
/// peers_config.log.
/// @param context A struct log.
/// @param event A stable name; static.
/// @param details `key=value` pairs, or NULL.
void log_write(void *context, int level, const char *event, const char *details);
/// The same, with details as for printf().
/// @param log NULL: does nothing.
void log_printf(struct log *log, int level, const char *event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/// Returns how many lines were dropped because the ring was full.
uint64_t log_dropped(struct log *log);

#endif
