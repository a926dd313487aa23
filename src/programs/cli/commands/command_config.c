// SPDX-License-Identifier: MIT
// weft config print, check: shows and checks a node's configuration.
#include <stdio.h>
#include <unistd.h>

#include "io/system/memory_limit.h"
#include "programs/cli/arguments.h"
#include "programs/cli/commands/configure.h"
#include "programs/cli/output.h"
#include "programs/config/config.h"
#include "programs/serve/serve.h"

const struct command_option configure_options[] = {
    {"config", 'c', "FILE", "configuration file with lines like key = value"},
    {.name = NULL},
};

static int set_flags(struct config *config, const struct arguments *arguments, char *error)
{
    for (size_t i = 0; i < arguments->given_count; i++) {
        const struct given_option *given = &arguments->given[i];
        const struct config_option *option = config_find(given->name);
        char where[80];
        if (!option)
            continue; // --config
        snprintf(where, sizeof(where), "--%s", given->name);
        for (char *at = where; *at != '\0'; at++)
            *at = *at == '_' ? '-' : *at;
        if (!config_set(config, option, CONFIG_FLAG, given->value, where, error))
            return EXIT_USAGE;
    }
    return EXIT_OK;
}

int configure(struct config **config_out, const struct arguments *arguments)
{
    struct config *config = config_create();
    char error[CONFIG_ERROR_BYTES] = "out of memory";
    if (!config)
        return print_error(EXIT_REFUSED, "%s", error);
    const char *path = arguments_value(arguments, "config");
    if (!path)
        path = config_file_of_environment(environ);
    int code = set_flags(config, arguments, error);
    if (code == EXIT_OK && !config_read_environment(config, environ, error))
        code = EXIT_USAGE;
    if (code == EXIT_OK && path && !config_read_file(config, path, error))
        code = EXIT_USAGE;
    if (code != EXIT_OK) {
        config_destroy(config);
        return print_error((enum exit_code)code, "%s", error);
    }
    if (config_warning(config))
        print_notice("warning: %s", config_warning(config));
    *config_out = config;
    return EXIT_OK;
}

static const char *source_text(enum config_source source)
{
    static const char *const texts[] = {"default", "file", "environment", "flag"};
    return texts[source];
}

static void print_setting(void *context, const struct config_option *option, const char *value,
                          enum config_source source, const char *where)
{
    char from[400];
    snprintf(from, sizeof(from), "%s%s%s", source_text(source), where[0] != '\0' ? " " : "", where);
    output_row(context, json_pack("{s:s, s:s, s:s, s:s}", "name", option->name, "value", value,
                                  "from", from, "meaning", option->help));
}

static int run_print(const struct arguments *arguments)
{
    static const char *const columns[] = {"name", "value", "from", NULL};
    struct config *config = NULL;
    struct output output;
    int code = configure(&config, arguments);
    if (code != EXIT_OK)
        return code;
    output_begin(&output, arguments, columns);
    config_visit(config, print_setting, &output);
    config_destroy(config);
    return output_end(&output, EXIT_OK);
}

const struct command config_print_command = {
    .name = "config print",
    .arguments = "[OPTIONS]",
    .summary = "Print every option, its value, and where the value comes from.",
    .details = "Accepts the same options as weft serve.",
    .options = configure_options,
    .examples = {"weft config print", "weft config print --config weft.conf -o json"},
    .formatted = true,
    .configures = true,
    .run = run_print,
};

static int run_config_check(const struct arguments *arguments)
{
    struct config *config = NULL;
    int code = configure(&config, arguments);
    if (code != EXIT_OK)
        return code;
    struct serve_options serve = config_options(config);
    char error[SERVE_ERROR_BYTES];
    code = serve_check(&serve, error);
    config_destroy(config);
    if (code != SERVE_DONE)
        return print_error((enum exit_code)code, "%s", error);
    struct memory_monitor memory;
    memory_monitor_init(&memory, "/proc", "/sys", serve.memory_bytes_max);
    print_notice("the configuration is valid; the memory limit here is %llu MiB, from %s",
                 (unsigned long long)(memory.port.limit_bytes >> 20), memory.source);
    memory_monitor_finish(&memory);
    return EXIT_OK;
}

const struct command config_check_command = {
    .name = "config check",
    .arguments = "[OPTIONS]",
    .summary = "Check a configuration without starting a node.",
    .details = "Accepts the same options as weft serve.",
    .options = configure_options,
    .examples = {"weft config check --config weft.conf", "WEFT_MAX_CLIENTS=1000 weft config check"},
    .configures = true,
    .run = run_config_check,
};
