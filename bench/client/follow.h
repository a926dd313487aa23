// SPDX-License-Identifier: MIT
// Shared by watch and replay: creates a client from the URLs on the command line.
#ifndef WEFT_BENCH_CLIENT_FOLLOW_H
#define WEFT_BENCH_CLIENT_FOLLOW_H

#include "bench/client/client.h"

/// Creates a client for `name` at several URLs, separated by commas. @param options This function
/// sets urls and document, the caller everything else. @return an exit code; errors have been
/// printed.
int follow_create(struct client **client_out, struct client_options *options, const char *urls,
                  const char *name);

/// Prints why a client ended. @return the exit code for it.
int follow_ended(const struct client *client);

#endif
