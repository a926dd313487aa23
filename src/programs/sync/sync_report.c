// SPDX-License-Identifier: MIT
// Prints the messages of all threads. Other people choose names, so control codes are replaced.
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "programs/cli/output.h"
#include "programs/sync/sync.h"

/// Returns the size of the character at the start of a string if it would reorder or break a line:
/// one of Unicode's bidi controls, or its line or paragraph separator. Otherwise returns 0.
static size_t layout_control_size(const char *text)
{
    const uint8_t *bytes = (const uint8_t *)text;
    size_t size = utf8_lead_size(bytes[0]);
    if (!utf8_is_valid((struct span){bytes, strnlen(text, size)}))
        return 0; // a file's name can have any bytes
    uint32_t c = utf8_decode(bytes);
    bool is_control = c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) ||
                      (c >= 0x2066 && c <= 0x2069);
    return is_control ? size : 0;
}

void sync_sanitize(char *line)
{
    sanitize_text(line, '?');
    for (const char *at = line; *at != '\0';) {
        size_t size = layout_control_size(at);
        *line++ = (char)(size > 0 ? '?' : *at);
        at += size > 0 ? size : 1;
    }
    *line = '\0';
}

static void print_line(struct sync *sync, enum exit_code code, const char *subject,
                       const char *message, bool once)
{
    char line[300 + SYNC_MESSAGE_BYTES + 2];
    snprintf(line, sizeof(line), "%.300s: %s", subject, message);
    sync_sanitize(line);
    pthread_mutex_lock(&sync->lock);
    if (code != EXIT_OK)
        sync->code = code;
    if (!json_object_get(sync->reported, line))
        print_error(code, "%s", line);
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
    print_line(sync, EXIT_OK, subject, message, false);
}
