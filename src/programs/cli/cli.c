// SPDX-License-Identifier: MIT
// Finds the command, parses its arguments and runs it.
#include "programs/cli/cli.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <weft/weft.h>

#include "programs/cli/arguments.h"
#include "programs/cli/command.h"
#include "programs/cli/sibling_program.h"
#include "programs/cli/spelling.h"

#define NAMES_MAX 64

/// A name of a command, or its alias.
struct entry {
    const char *name;
    const struct command *command;
    const char *heading; // set for the first entry of a group
};

/// @param entries_out Ends with a NULL name.
static void list_entries(struct entry entries_out[NAMES_MAX])
{
    struct entry *entry = entries_out;
    for (const struct command_group *group = command_groups; group->heading; group++) {
        for (const struct command *const *at = group->commands; *at; at++) {
            assert(entry + 2 < entries_out + NAMES_MAX);
            *entry++ =
                (struct entry){(*at)->name, *at, at == group->commands ? group->heading : NULL};
            if ((*at)->alias)
                *entry++ = (struct entry){(*at)->alias, *at, NULL};
        }
    }
    entry->name = NULL;
}

static void print_entry(FILE *stream, const struct entry *entry)
{
    if (entry->name == entry->command->alias)
        fprintf(stream, "  %-17s Another name for weft %s.\n", entry->name, entry->command->name);
    else
        fprintf(stream, "  %-17s %s\n", entry->name, entry->command->summary);
}

static void print_overview(FILE *stream, const struct entry *entries)
{
    fputs("weft: edit documents together, without a central server\n\n"
          "usage: weft COMMAND [ARGUMENTS]      weft COMMAND --help\n\n"
          "examples:\n"
          "  weft serve --data ./data &\n"
          "  export WEFT_URL=http://127.0.0.1:9338\n"
          "  echo 'Hello, weft' | weft put hello\n"
          "  weft cat hello\n"
          "  weft log ./data hello\n",
          stream);
    for (const struct entry *entry = entries; entry->name; entry++) {
        if (entry->heading)
            fprintf(stream, "\n%s:\n", entry->heading);
        print_entry(stream, entry);
    }
    fputs("\nURL is the address of a node, http://HOST:PORT. Leave it out to use WEFT_URL.\n"
          "DIR is a data directory; its node may be running.\n"
          "FILE, in the same place, is a backup or an archive; - is standard input.\n"
          "Exit codes: 0 success, 1 different or not found, 2 wrong usage, 3 cannot connect, "
          "4 refused, 5 damaged data.\n",
          stream);
}

/// Returns the second word of a name that begins with the word `first`; otherwise NULL.
static const char *second_word(const char *name, const char *first)
{
    size_t size = strlen(first);
    return strncmp(name, first, size) == 0 && name[size] == ' ' ? name + size + 1 : NULL;
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "help") == 0;
}

/// Handles a command line that names no command. After a first word such as "cluster", it lists the
/// commands that begin with it rather than guess one, since some of them are dangerous.
static int print_no_command(const struct entry *entries, int argc, char **argv, bool wants_help)
{
    const char *names[NAMES_MAX];
    size_t count = 0;
    bool is_family = false;
    for (; entries[count].name; count++) {
        names[count] = entries[count].name;
        is_family |= second_word(names[count], argv[1]) != NULL;
    }
    if (!is_family) {
        const char *nearest = argv[1][0] != '-' ? config_nearest(argv[1], names, count) : NULL;
        if (nearest)
            return print_error(EXIT_USAGE, "unknown command \"%.40s\"; did you mean \"%s\"?",
                               argv[1], nearest);
        return print_error(EXIT_USAGE, "unknown command \"%.40s\"; weft --help lists all commands",
                           argv[1]);
    }
    if (argc > 2 && !is_help(argv[2]))
        return print_error(EXIT_USAGE, "unknown command \"%s %.40s\"; see weft %s --help", argv[1],
                           argv[2], argv[1]);
    FILE *stream = wants_help || argc > 2 ? stdout : stderr;
    fprintf(stream, "usage: weft %s COMMAND [ARGUMENTS]\n\n", argv[1]);
    for (const struct entry *entry = entries; entry->name; entry++)
        if (second_word(entry->name, argv[1]))
            print_entry(stream, entry);
    return stream == stdout ? EXIT_OK : EXIT_USAGE;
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
    struct entry entries[NAMES_MAX];
    list_entries(entries);
    bool wants_help = argc >= 2 && is_help(argv[1]);
    if (argc < 2 || (wants_help && argc == 2)) {
        print_overview(wants_help ? stdout : stderr, entries);
        return wants_help ? EXIT_OK : EXIT_USAGE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        static char name[] = "version";
        argv[1] = name;
        return cli_run(argc, argv);
    }
    if (wants_help) {
        argv++;
        argc--;
    }
    // The longest name wins: "backup restore" is not "backup".
    struct command command;
    int words = 0;
    for (const struct entry *entry = entries; entry->name; entry++) {
        int matched = command_match(entry->name, argc, argv);
        if (matched > words) {
            command = *entry->command;
            command.name = entry->name;
            words = matched;
        }
    }
    if (words == 0)
        return print_no_command(entries, argc, argv, wants_help);
    if (wants_help) {
        arguments_help(&command);
        return EXIT_OK;
    }
    if (!command.run)
        return exec_bench(&command, argv);
    return command_run(&command, argc - words, argv + words, spelling_find_document);
}
