// SPDX-License-Identifier: MIT
// weft bench: benchmarks that need only this binary.
#include <errno.h>
#include <netdb.h>
#include <string.h>

#include "bench/core.h"
#include "bench/serve/scenarios.h"
#include "io/address.h"
#include "programs/cli/arguments.h"
#include "programs/cli/interrupt.h"
#include "programs/cli/output.h"

// ---------------------------------------------------------------------------------------- the core

static int run_core(const struct arguments *arguments)
{
    const char *first = arguments->raw_count > 1 ? arguments->raw[1] : "";
    if (strcmp(first, "--help") == 0 || strcmp(first, "-h") == 0) {
        arguments_help(arguments->command);
        return EXIT_FINE;
    }
    return bench_core(arguments->raw_count, arguments->raw);
}

const struct command bench_core_command = {
    .name = "bench core",
    .arguments = "[TRACE...] [-o table|ndjson] [--seconds S]",
    .summary = "Measure the speed, size and memory use of libweft on editing histories.",
    .details =
        "TRACE is a file, or a part of the name of a trace in $WEFT_TRACES or in\n"
        "../shared/traces beside the source tree; without one: all there are, else made-up ones.\n"
        "Each figure is repeated for S seconds, default 1.",
    .examples = {"weft bench core", "weft bench core trace.json.gz -o ndjson --seconds 3"},
    .raw = true,
    .run = run_core,
};

// ------------------------------------------------------------------------------------------ a node

/// Resolves the address in http://HOST[:PORT]. @return EXIT_FINE, or another code after printing
/// the error.
static int resolve(struct sockaddr_in *address_out, const char *url)
{
    static const char scheme[] = "http://";
    struct address address;
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    struct span rest = span_of_text(url);
    bool ok = strncmp(url, scheme, strlen(scheme)) == 0;
    if (ok) {
        rest.data += strlen(scheme);
        rest.size -= strlen(scheme);
    }
    if (rest.size > 0 && rest.data[rest.size - 1] == '/')
        rest.size--;
    if (!ok || !address_parse(&address, rest, 9338))
        return complain(EXIT_USAGE,
                        "\"%s\" is not the URL of a node; it must look like http://HOST:PORT", url);
    int code = getaddrinfo(address.host, NULL, &hints, &found);
    if (code != 0)
        return complain(EXIT_UNREACHABLE, "%s: %s", address.host, gai_strerror(code));
    memcpy(address_out, found->ai_addr, sizeof(*address_out));
    address_out->sin_port = htons(address.port);
    freeaddrinfo(found);
    return EXIT_FINE;
}

static const struct scenario *find_scenario(const char *name)
{
    for (const struct scenario *scenario = scenarios_all; scenario->name; scenario++)
        if (strcmp(scenario->name, name) == 0)
            return scenario;
    return NULL;
}

static int read_options(struct scenarios *scenarios, const struct arguments *arguments)
{
    uint64_t seconds = 3;
    uint64_t rate = 1;
    scenarios->documents = 100;
    int code = arguments_number(&seconds, arguments, "seconds", CONFIG_COUNT, 1, 3600);
    if (code == EXIT_FINE)
        code = arguments_number(&scenarios->connections, arguments, "connections", CONFIG_COUNT, 10,
                                1000000);
    if (code == EXIT_FINE)
        code = arguments_number(&scenarios->documents, arguments, "documents", CONFIG_COUNT, 1,
                                1000000);
    if (code == EXIT_FINE)
        code = arguments_number(&rate, arguments, "rate", CONFIG_COUNT, 1, 10000);
    scenarios->seconds = (double)seconds;
    scenarios->rate = (double)rate;
    return code;
}

/// Runs the scenarios that were named, else all that need no name. @return EXIT_FINE, or another
/// code after printing the error.
static int run_scenarios(struct scenarios *scenarios, const struct arguments *arguments)
{
    for (int i = 0; i < arguments->positional_count; i++)
        if (!find_scenario(arguments_word(arguments, i)))
            return complain(EXIT_USAGE, "there is no scenario \"%s\"; see --help",
                            arguments_word(arguments, i));
    const char *error = server_place_open(&scenarios->place, arguments_value(arguments, "peers"));
    if (error)
        return complain(EXIT_REFUSED, "%s: %s", scenarios->place.data, error);
    for (int i = 0; i < arguments->positional_count; i++)
        scenario_run(scenarios, find_scenario(arguments_word(arguments, i)));
    for (int i = 0; arguments->positional_count == 0 && scenarios_all[i].name; i++)
        if (!scenarios_all[i].asked)
            scenario_run(scenarios, &scenarios_all[i]);
    server_place_close(&scenarios->place);
    return EXIT_FINE;
}

static int show_figures(const struct scenarios *scenarios, const struct arguments *arguments)
{
    static const char *const no_columns[] = {NULL};
    const char *plot = arguments_value(arguments, "plot");
    struct output output;
    if (plot && !figures_draw(scenarios->figures, plot))
        return complain(EXIT_REFUSED, "%s: %s", plot, strerror(errno));
    if (arguments->format == FORMAT_TABLE) {
        figures_print(scenarios->figures);
        return EXIT_FINE;
    }
    output_begin(&output, arguments, no_columns);
    for (int kind = 0; kind < SERVER_KINDS; kind++)
        if (figures_any(&scenarios->figures[kind]))
            output_row(&output, figures_object(&scenarios->figures[kind], (enum server_kind)kind));
    return output_end(&output, EXIT_FINE);
}

static int run_bench_serve(const struct arguments *arguments)
{
    static struct scenarios scenarios = {.say = remark};
    const char *first = arguments_word(arguments, 0);
    bool running = first && strstr(first, "://");
    int code = read_options(&scenarios, arguments);
    if (code == EXIT_FINE && running)
        code = resolve(&scenarios.node, first);
    if (code != EXIT_FINE)
        return code;
    interrupt_watch();
    if (running)
        scenario_run(&scenarios, find_scenario("people"));
    else
        code = run_scenarios(&scenarios, arguments);
    if (code == EXIT_FINE)
        code = show_figures(&scenarios, arguments);
    if (code == EXIT_FINE && interrupted())
        return complain(EXIT_REFUSED, "interrupted; these are the figures so far");
    return code == EXIT_FINE && scenarios.faults > 0 ? EXIT_REFUSED : code;
}

static const struct command_option serve_options[] = {
    {"seconds", 's', "S", "length of each measurement; default 3"},
    {"connections", 'c', "N", "number of clients for URL (default 1000) or hold (500000)"},
    {"documents", 'd', "N", "number of documents for URL; one client types in each; default 100"},
    {"rate", 'r', "R", "edits per second in each document for URL; default 1"},
    {"plot", '\0', "FILE", "also draw the figures as SVG"},
    {"peers", '\0', "DIR", "also measure the other servers, in bench/serve/peers of weft's source"},
    {.name = NULL},
};

const struct command bench_serve_command = {
    .name = "bench serve",
    .arguments = "[options] [SCENARIO...|URL]",
    .summary = "Measure what a node can do on this machine, or how fast a running node is.",
    .details =
        "With URL, clients connect to that node and type. Their documents, bench-..., stay there.\n"
        "Without URL, this starts nodes and a bare epoll server, and gives them the same work:\n"
        "  readers    1,000 people read what 10 of them type\n"
        "  storm      12,000 people connect at once\n"
        "  idle       10,000 people do nothing\n"
        "  documents  5 people type in each of 1,000 documents\n"
        "  nodes      people at one node read what others type at another\n"
        "  opening    documents are opened for the first time after a restart\n"
        "  durable    edits reach the disk\n"
        "  hold       500,000 people are connected, and some of them type; runs only if named",
    .options = serve_options,
    .examples = {"weft bench serve",
                 "weft bench serve -c 10000 -d 1000 -o json http://127.0.0.1:9338"},
    .positional_max = 16,
    .formatted = true,
    .run = run_bench_serve,
};
