// SPDX-License-Identifier: MIT
// Converts numbers of the configuration to and from text: counts, sizes and times with units.
// Private to config.
#ifndef WEFT_PROGRAMS_CONFIG_CONFIG_VALUE_H
#define WEFT_PROGRAMS_CONFIG_CONFIG_VALUE_H

#include <stddef.h>
#include <stdint.h>

#include "programs/config/config.h"

#define CONFIG_NUMBER_BYTES 32

/// Reads a number, a switch or a choice.
/// @return false with the reason in `error`.
bool config_value_parse(uint64_t *number_out, const struct config_option *option, const char *text,
                        char *error);
/// Writes a value as in a file.
/// @param text_out CONFIG_NUMBER_BYTES.
void config_value_format(char *text_out, const struct config_option *option, uint64_t number);

#endif
