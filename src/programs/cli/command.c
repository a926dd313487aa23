// SPDX-License-Identifier: MIT
// Implements programs/cli/command.h: common messages, and time.
#include "programs/cli/command.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "io/log.h"

static const char *running = "";

void set_command_name(const char *name)
{
    running = name;
}

int complain(enum exit_code code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fprintf(stderr, "%sweft%s%s: ", log_is_journal(STDERR_FILENO) ? "<3>" : "",
            running[0] != '\0' ? " " : "", running);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    return code;
}

int complain_about(enum exit_code code, const char *path, const char *error)
{
    if (strstr(error, path))
        return complain(code, "%s", error);
    return complain(code, "%s: %s", path, error);
}

int complain_status(enum weft_status status)
{
    return status == WEFT_OK ? EXIT_FINE : complain(EXIT_REFUSED, "%s", weft_status_text(status));
}

void remark(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
}
