// SPDX-License-Identifier: MIT
// Dates and times as text: ISO 8601 (RFC 3339), written in UTC. May include: nothing.
#ifndef WEFT_BASE_DATETIME_H
#define WEFT_BASE_DATETIME_H

#include <stdint.h>

#define TIME_BYTES 32 // a formatted time and its NUL

/// Writes a time as 2026-11-25T00:46:22.123Z; "-" for 0, which means unknown.
void time_format(char text_out[TIME_BYTES], uint64_t wall_ms);

enum time_end { TIME_LAST, TIME_BEFORE };
/// Reads 2026-11-25, 2026-11-25T00:46, ...:22 or ...:22.123, followed by Z, +HH:MM, -HH:MM or
/// nothing, which means UTC. A space may replace the T.
/// @param ms_out The last millisecond of the given day, minute or second. With TIME_BEFORE: the
/// last millisecond before a day or minute.
/// @return whether `text` is a time.
bool time_parse(uint64_t *ms_out, const char *text, enum time_end end);
/// Returns whether `text` is only a time of day.
bool time_lacks_day(const char *text);

#endif
