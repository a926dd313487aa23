// SPDX-License-Identifier: MIT
// The two spellings of a name with accents. Keyboards write "é" as one character (Unicode's NFC),
// and macOS saves it as "e" and an accent (NFD). For a node, those are different names.
// May include: programs/cli/, utf8proc.
#ifndef WEFT_PROGRAMS_CLI_SPELLING_H
#define WEFT_PROGRAMS_CLI_SPELLING_H

#include <limits.h>

#include "programs/cli/arguments.h"

enum spelling { SPELLING_COMPOSED, SPELLING_SEPARATE, SPELLINGS };

/// Writes a name in one of the spellings. It may overwrite the name.
/// @return false if it has that already, or cannot have it. Nothing is written then.
bool spelling_convert(char name_out[PATH_MAX], const char *name, enum spelling spelling);
/// Returns whether two names differ at most in that way.
bool spelling_is_same(const char *name, const char *other);

/// If a command names a document that a running node has only in another spelling, this replaces
/// that word. A name that has been used, even by a deleted document, stays as it is.
/// Only for the main thread: the new word is in static storage.
/// @return An exit code, after printing the reason.
int spelling_find_document(struct arguments *arguments);

#endif
