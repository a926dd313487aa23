// SPDX-License-Identifier: MIT
// Implements programs/cli/command.h: runs a command, and prints its messages.
#include "programs/cli/command.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "io/log.h"
#include "io/system/clock.h"
#include "programs/cli/arguments.h"

#define PROGRESS_MS 200

static const char *running = "";

void set_command_name(const char *name)
{
    running = name;
}

static atomic_bool has_bar; // the last line on the terminal is a progress bar
static bool met_damage;
static json_t *damages; // the messages of print_damage() so far, as keys

void clear_progress(void)
{
    if (atomic_exchange(&has_bar, false))
        fputs("\r\033[K", stderr);
}

void show_progress(size_t done, size_t count, const char *what)
{
    static const char full[] = "##############################";
    static uint64_t due_ms;
    const int width = sizeof(full) - 1;
    uint64_t now_ms = clock_monotonic_ms();
    if (done > 0 && now_ms < due_ms)
        return;
    due_ms = now_ms + PROGRESS_MS;
    if (done == 0 || !isatty(STDERR_FILENO))
        return;
    fprintf(stderr, "\r[%-*.*s] %zu of %zu %s", width, (int)((size_t)width * done / count), full,
            done, count, what);
    has_bar = true;
}

void print_damage(const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (!damages)
        damages = json_object();
    if (!json_object_get(damages, text))
        print_error(EXIT_DAMAGED, "%s", text);
    json_object_set_new_nocheck(damages, text, json_true());
    met_damage = true;
}

bool has_met_damage(void)
{
    return met_damage;
}

int print_error(enum exit_code code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    clear_progress();
    fprintf(stderr, "%sweft%s%s: ", log_is_journal(STDERR_FILENO) ? "<3>" : "",
            running[0] != '\0' ? " " : "", running);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return (int)code;
}

int print_error_about(enum exit_code code, const char *path, const char *error)
{
    if (strstr(error, path))
        return print_error(code, "%s", error);
    return print_error(code, "%s: %s", path, error);
}

int print_status_error(enum weft_status status)
{
    return status == WEFT_OK ? EXIT_OK : print_error(EXIT_REFUSED, "%s", weft_status_text(status));
}

void print_notice(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    clear_progress();
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
}

int command_match(const char *name, int argc, char **argv)
{
    const char *second = strchr(name, ' ');
    size_t first = second ? (size_t)(second - name) : strlen(name);
    if (argc < 2 || strlen(argv[1]) != first || strncmp(argv[1], name, first) != 0)
        return 0;
    if (!second)
        return 1;
    return argc > 2 && strcmp(argv[2], second + 1) == 0 ? 2 : 0;
}

int command_run(const struct command *command, int argc, char **argv,
                int (*prepare)(struct arguments *arguments))
{
    struct arguments arguments;
    set_command_name(command->name);
    int code = arguments_parse(&arguments, command, argc, argv);
    if (code == EXIT_OK && !arguments.help && prepare)
        code = prepare(&arguments);
    if (code == EXIT_OK && arguments.help)
        arguments_help(command);
    else if (code == EXIT_OK)
        code = command->run(&arguments);
    if (met_damage && (code == EXIT_OK || code == EXIT_DIFFERENT))
        code = EXIT_DAMAGED;
    if (fflush(stdout) != 0 || ferror(stdout))
        code = print_error(EXIT_REFUSED, "cannot write to standard output");
    return code;
}
