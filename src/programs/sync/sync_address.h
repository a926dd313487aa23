// SPDX-License-Identifier: MIT
// Finds and replaces the addresses of links and images in a text, and converts between addresses
// and paths. It does not parse Markdown, so it also finds the addresses in code.
// May include: base/, jansson.
#ifndef WEFT_PROGRAMS_SYNC_ADDRESS_H
#define WEFT_PROGRAMS_SYNC_ADDRESS_H

#include <limits.h>

#include <jansson.h>

#include "base/bytes.h"

#define SYNC_ADDRESS_BYTES 1024 // with a NUL; a longer address is read as ""

/// Finds the addresses in a text, one after the other.
struct sync_address_reader {
    struct span text;
    size_t start, end; // of the current address
    size_t opening;    // where the signs before it begin, such as "]("
    char address[SYNC_ADDRESS_BYTES];
    char written[SYNC_ADDRESS_BYTES]; // for sync_images.c, which may change `address`
    bool is_markdown; // and not HTML or a wiki link, which a rich document keeps as they are
    bool is_wiki;
};

/// Moves to the next address.
/// @return false if there is none.
bool sync_address_next(struct sync_address_reader *reader);

/// What happens to the angle brackets around an address that is replaced.
enum sync_brackets { SYNC_KEEP_BRACKETS, SYNC_ADD_NEEDED_BRACKETS, SYNC_DROP_BRACKETS };

/// Replaces each Markdown address for which `change` returns true with the reader's `address`.
/// @return Owned by the caller; NULL if memory runs out.
json_t *sync_address_replace(const json_t *text, enum sync_brackets brackets,
                             bool (*change)(struct sync_address_reader *reader, void *context),
                             void *context);

/// Replaces each %XX with its byte. The result is no longer, so it may overwrite the address.
void sync_address_decode(char *text_out, const char *address);
/// Finds the path at an address. That may be hidden, or outside the folder.
/// @param from The path of the file that has the address.
/// @param address Relative to that file or, if it begins with a slash, to the folder.
/// @return false if the address is no path.
bool sync_address_to_path(char path_out[PATH_MAX], const char *from, const char *address);
/// Does the same for an image.
bool sync_address_to_image(char path_out[PATH_MAX], const char *from, const char *address);
/// Writes the address of one file, relative to another.
/// @return false if it is too long.
bool sync_address_of_path(char address_out[SYNC_ADDRESS_BYTES], const char *from, const char *to);

/// Returns whether a path ends like that of an image.
bool sync_address_is_image(struct span path);
/// Removes what follows the name of an image, as in "a.png#icon", "a.png?raw=1" or "a.png\|100".
void sync_address_trim_image(char *address);

#endif
