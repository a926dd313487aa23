// SPDX-License-Identifier: MIT
// The configuration of a node: one table of options, each with one name in three forms.
//
//   --max-frame-bytes 64KiB      WEFT_MAX_FRAME_BYTES=64KiB      max_frame_bytes = 64KiB
//          flag           >            environment         >          file         >   default
//
// An unknown option is an error that suggests the most similar one, because a typo in a limit must
// not go unnoticed. Sizes and times have units. A list from a place with higher priority replaces
// the whole list from a lower one. May include: programs/serve/serve.h, inih.
#ifndef WEFT_PROGRAMS_CONFIG_CONFIG_H
#define WEFT_PROGRAMS_CONFIG_CONFIG_H

#include <stddef.h>
#include <stdint.h>

#include "programs/serve/serve.h"

/// Enough for every error text of this module.
#define CONFIG_ERROR_BYTES 512
/// The most values of a list option.
#define CONFIG_LIST_MAX 64

enum config_source {
    CONFIG_DEFAULT,
    CONFIG_FILE,
    CONFIG_ENVIRONMENT,
    CONFIG_FLAG,
    CONFIG_SOURCES,
};

enum config_kind {
    CONFIG_TEXT,
    CONFIG_LIST,     // texts; separated by spaces or commas in the environment
    CONFIG_SWITCH,   // true or false; no value as a flag
    CONFIG_COUNT,    // 1000
    CONFIG_SIZE,     // 64KiB
    CONFIG_TIME,     // 10s, 500ms; the field holds milliseconds
    CONFIG_FRACTION, // 0.5; the field holds thousandths
    CONFIG_CHOICE,   // one of `choices`; the field holds its index
};

/// A row of the table.
struct config_option { // NOLINT(*.Padding): its fields are grouped by meaning
    const char *name;  // with underscores
    enum config_kind kind;
    size_t offset;       // of the field in struct serve_options
    size_t count_offset; // of the field with a list's length
    size_t width;        // size of a number's field
    uint64_t minimum;    // for a number
    uint64_t maximum;
    uint64_t number;     // default for a number
    const char *text;    // default for a text; NULL: none
    const char *choices; // separated by |
    const char *value;   // its name in --help
    const char *help;
    bool hidden;      // for tests; not shown in --help
    bool secret_file; // names a file with a secret, so WEFT_<NAME>_FILE is accepted too
};

/// Returns the table, in the order in which it is printed.
const struct config_option *config_table(size_t *count_out);
/// Finds an option by its name in any of the three forms (flags without dashes).
/// @return NULL if it is unknown.
const struct config_option *config_find(const char *name);

struct config;

/// Creates an empty configuration, which the caller owns: config_destroy().
/// @return NULL if memory runs out.
struct config *config_create(void);
/// Frees a configuration and everything that config_options() returned. NULL is allowed.
void config_destroy(struct config *config);

/// Sets an option at one place; adds to a list.
/// @param where The place, for people ("weft.conf:3"); copied.
/// @param error CONFIG_ERROR_BYTES.
/// @return false with one line in `error`.
bool config_set(struct config *config, const struct config_option *option,
                enum config_source source, const char *value, const char *where, char *error);
/// Reads all variables that begin with WEFT_.
/// @param environment Like environ; borrowed.
bool config_read_environment(struct config *config, char *const *environment, char *error);
/// Reads `key = value` lines; # and ; begin comments, and a value may be in quotes.
bool config_read_file(struct config *config, const char *path, char *error);
/// Returns a sentence about a setting that does not count, borrowed; NULL if there is none.
const char *config_warning(const struct config *config);
/// Returns the file named in the environment, or NULL.
const char *config_file_of_environment(char *const *environment);

/// Returns the resulting options for serve_run(). They borrow from `config`.
struct serve_options config_options(const struct config *config);

/// Visits each option with its resulting value, written as in a file ("" if it has none).
void config_visit(const struct config *config,
                  void (*visit)(void *context, const struct config_option *option,
                                const char *value, enum config_source source, const char *where),
                  void *context);

/// Returns the most similar of `count` names by edit distance; NULL if none is similar.
const char *config_nearest(const char *name, const char *const *names, size_t count);

#endif
