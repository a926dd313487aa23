// SPDX-License-Identifier: MIT
// The command line as a function.
#ifndef WEFT_PROGRAMS_CLI_CLI_H
#define WEFT_PROGRAMS_CLI_CLI_H

/// Runs the command line.
/// @param argv Permuted.
/// @return the exit code.
int cli_run(int argc, char **argv);

#endif
