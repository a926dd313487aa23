// SPDX-License-Identifier: MIT
// Prints the messages of all threads. Other people choose names, so control codes are replaced.
#include <stdio.h>
#include <stdlib.h>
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

/// Prints an indented line of words, quoted for a shell.
static void print_command(const json_t *words)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-";
    char *line = NULL;
    size_t size;
    FILE *out = open_memstream(&line, &size);
    if (!out)
        return;
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        const char *quote = word[0] == '\0' || word[strspn(word, plain)] != '\0' ? "'" : "";
        fprintf(out, " %s", quote);
        for (; *word != '\0'; word++)
            fprintf(out, *word == '\'' ? "'\\%c'" : "%c", *word);
        fputs(quote, out);
    }
    fclose(out);
    sync_sanitize(line);
    print_notice("   %s", line);
    free(line);
}

/// @param words Of a command for the next line, or NULL.
/// @return Whether the line is new.
static bool print_line(struct sync *sync, enum exit_code code, const char *subject,
                       const char *message, bool once, const json_t *words)
{
    char line[300 + SYNC_MESSAGE_BYTES + 2];
    snprintf(line, sizeof(line), "%.300s: %s", subject, message);
    sync_sanitize(line);
    pthread_mutex_lock(&sync->lock);
    if (code != EXIT_OK)
        sync->code = code;
    bool is_new = !json_object_get(sync->reported, line);
    if (is_new) {
        print_error(code, "%s", line);
        if (words)
            print_command(words);
    }
    if (once) {
        sync_mark(sync->reported, line);
        sync_mark(sync->troubled, subject);
    }
    pthread_mutex_unlock(&sync->lock);
    return is_new;
}

void sync_report(struct sync *sync, enum exit_code code, const char *subject, const char *message)
{
    print_line(sync, code, subject, message, true, NULL);
}

bool sync_report_skip(struct sync *sync, const char *subject, const char *message)
{
    char key[PATH_MAX];
    snprintf(key, sizeof(key), "%s", subject);
    for (char *at = key; *at != '\0' && !utf8_is_valid(span_of_text(subject)); at++)
        *at = (char)(*at & 0x80 ? '?' : *at);
    json_t *stamp = json_integer(json_integer_value(json_object_get(sync->scan.files, subject)));

    pthread_mutex_lock(&sync->lock);
    if (!json_object_get(sync->told, key))
        json_object_set_new(sync->told, key, json_object());
    json_t *messages = json_object_get(sync->told, key);
    bool is_new = !json_equal(json_object_get(messages, message), stamp);
    json_object_set_new(messages, message, stamp);
    sync_mark(sync->troubled, key);
    pthread_mutex_unlock(&sync->lock);
    return is_new && print_line(sync, EXIT_OK, subject, message, true, nullptr);
}

void sync_report_forget(struct sync *sync, const char *path)
{
    pthread_mutex_lock(&sync->lock);
    if (!json_object_get(sync->troubled, path))
        json_object_del(sync->told, path);
    pthread_mutex_unlock(&sync->lock);
}

void sync_report_load(struct sync *sync)
{
    json_t *told = sync->is_dry ? nullptr : sync_folder_load_notices(&sync->folder);
    json_object_update_missing(sync->told, told);
    json_decref(told);
}

void sync_report_save(struct sync *sync)
{
    const char *subject;
    json_t *messages;
    void *next;
    json_object_foreach_safe(sync->told, next, subject, messages)
    {
        if (!json_object_get(sync->troubled, subject) && !sync_folder_has(&sync->folder, subject))
            json_object_del(sync->told, subject);
    }
    json_t *saved = sync_folder_load_notices(&sync->folder);
    if (saved ? !json_equal(saved, sync->told) : json_object_size(sync->told) > 0)
        sync_folder_save_notices(&sync->folder, sync->told); // or else they are printed again
    json_decref(saved);
}

void sync_report_command(struct sync *sync, enum exit_code code, const char *subject,
                         const char *message, json_t *words)
{
    print_line(sync, code, subject, message, true, words);
    json_decref(words);
}

json_t *sync_report_words(const struct sync *sync)
{
    json_t *words = json_deep_copy(sync->command);
    if (!sync->given_prefix && sync->prefix[0] != '\0') {
        json_array_append_new(words, json_string("--prefix"));
        json_array_append_new(words, json_stringn(sync->prefix, strlen(sync->prefix) - 1));
    }
    return words;
}

void sync_report_keep_both(struct sync *sync, const char *path, const char *message)
{
    json_t *words = sync_report_words(sync);
    json_array_append_new(words, json_string("--keep-both"));
    json_array_append_new(words, json_string_nocheck(path));
    sync_report_command(sync, EXIT_DIFFERENT, path, message, words);
}

bool sync_report_plan(struct sync *sync, const char *path, const char *action)
{
    char message[SYNC_MESSAGE_BYTES];
    snprintf(message, sizeof(message), "would %s", action);
    return print_line(sync, EXIT_OK, path, message, true, NULL);
}

void sync_print(struct sync *sync, const char *subject, const char *message)
{
    print_line(sync, EXIT_OK, subject, message, false, NULL);
}
