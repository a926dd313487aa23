// SPDX-License-Identifier: MIT
// Finds the command, parses its arguments and runs it.
#include "programs/cli/cli.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <weft/weft.h>

#include "programs/cli/arguments.h"
#include "programs/cli/command.h"
#include "programs/cli/sibling.h"

#define NAMES_MAX 64

static void print_overview(FILE *stream)
{
    fprintf(stream, "weft: edit documents together, without a central server\n\n"
                    "usage: weft COMMAND [ARGUMENTS]      weft COMMAND --help\n\n");
    for (size_t i = 0; commands[i]; i++)
        fprintf(stream, "  %-17s %s\n", commands[i]->name, commands[i]->summary);
    fprintf(stream, "\nURL is the address of a node, http://HOST:PORT. DIR is a data directory; "
                    "its node may be running.\nExit codes: 0 success, 1 different or not found, 2 "
                    "wrong usage, 3 cannot connect, 4 refused, 5 damaged data.\n");
}

/// Returns whether a word begins a command of two words.
static bool is_group(const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; commands[i]; i++) {
        const struct command *command = commands[i];
        if (strncmp(command->name, word, size) == 0 && command->name[size] == ' ')
            return true;
    }
    return false;
}

/// Lists the commands of a group: on stdout when the user asked for it, otherwise as an error.
static int print_group(const char *word, bool requested)
{
    size_t size = strlen(word);
    FILE *stream = requested ? stdout : stderr;
    for (size_t i = 0; commands[i]; i++) {
        const struct command *command = commands[i];
        if (strncmp(command->name, word, size) == 0 && command->name[size] == ' ')
            fprintf(stream, "usage: weft %s %s\n           %s\n", command->name, command->arguments,
                    command->summary);
    }
    return requested ? EXIT_FINE : EXIT_USAGE;
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "help") == 0;
}

static int print_no_command(int argc, char **argv, bool wants_help)
{
    const char *names[NAMES_MAX];
    char given[80];
    size_t count = 0;
    bool group = is_group(argv[1]);
    if (group && (argc < 3 || is_help(argv[2])))
        return print_group(argv[1], wants_help || argc > 2);
    snprintf(given, sizeof(given), group ? "%s %.40s" : "%.40s", argv[1], group ? argv[2] : "");
    while (commands[count] && count < NAMES_MAX) {
        names[count] = commands[count]->name;
        count++;
    }
    const char *nearest = given[0] != '-' ? config_nearest(given, names, count) : NULL;
    if (!nearest)
        return print_error(EXIT_USAGE, "unknown command \"%s\"; weft --help lists all commands",
                           given);
    return print_error(EXIT_USAGE, "unknown command \"%s\"; did you mean \"%s\"?", given, nearest);
}

/// Replaces this process with weft-bench, which gets the same command line.
/// @return An exit code, only if that fails.
static int exec_bench(const struct command *command, char **argv)
{
    char path[PATH_MAX];
    sibling_find(path, "weft-bench");
    argv[0] = path;
    execvp(path, argv);
    int error = errno;
    set_command_name(command->name);
    if (error == ENOENT)
        return print_error(EXIT_REFUSED, "this command needs the program weft-bench, which is "
                                         "neither next to weft nor on the PATH");
    return print_error(EXIT_REFUSED, "%s: %s", path, strerror(error));
}

int cli_run(int argc, char **argv)
{
    bool wants_help = argc >= 2 && is_help(argv[1]);
    if (argc < 2 || (wants_help && argc == 2)) {
        print_overview(wants_help ? stdout : stderr);
        return wants_help ? EXIT_FINE : EXIT_USAGE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        char name[] = "version";
        argv[1] = name;
        return cli_run(argc, argv);
    }
    if (wants_help) {
        argv++;
        argc--;
    }
    // The longest name wins: "backup restore" is not "backup".
    const struct command *command = NULL;
    int words = 0;
    for (size_t i = 0; commands[i]; i++) {
        int matched = command_match(commands[i], argc, argv);
        if (matched > words) {
            command = commands[i];
            words = matched;
        }
    }
    if (!command)
        return print_no_command(argc, argv, wants_help);
    if (wants_help) {
        arguments_help(command);
        return EXIT_FINE;
    }
    if (!command->run)
        return exec_bench(command, argv);
    return command_run(command, argc - words, argv + words);
}
