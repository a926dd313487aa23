// SPDX-License-Identifier: MIT
// Implements programs/cli/spelling.h.
#include "programs/cli/spelling.h"

#include <stdlib.h>
#include <string.h>

#include <utf8proc.h>

#include "base/spans.h"
#include "programs/cli/source/source.h"

static bool is_ascii(const char *text)
{
    while (*text != '\0' && (uint8_t)*text < 0x80)
        text++;
    return *text == '\0';
}

bool spelling_convert(char name_out[PATH_MAX], const char *name, enum spelling spelling)
{
    if (is_ascii(name))
        return false;
    char *other = (char *)(spelling == SPELLING_COMPOSED ? utf8proc_NFC
                                                         : utf8proc_NFD)((const uint8_t *)name);
    bool differs = other && strcmp(other, name) != 0 && strlen(other) < PATH_MAX;
    if (differs)
        memcpy(name_out, other, strlen(other) + 1);
    free(other);
    return differs;
}

bool spelling_is_same(const char *name, const char *other)
{
    char a[PATH_MAX], b[PATH_MAX];
    return strcmp(spelling_convert(a, name, SPELLING_COMPOSED) ? a : name,
                  spelling_convert(b, other, SPELLING_COMPOSED) ? b : other) == 0;
}

/// Returns whether the second word of a command is a document.
static bool takes_document(const struct command *command)
{
    const char *second = command->arguments ? strchr(command->arguments, ' ') : nullptr;
    return second && strncmp(command->arguments, "URL", 3) == 0 &&
           strncmp(second + 1 + (second[1] == '['), "DOC", 3) == 0;
}

/// Returns the status of a request for a document, or 0. The command itself reports any failure.
static long probe(struct remote *remote, const char *name)
{
    struct remote_request request = {
        .path = {"/v1/docs/", name}, .accept = "text/plain", .optional = true};
    return remote_call(remote, &request) == EXIT_OK ? remote_node_status(remote) : 0;
}

int spelling_find_document(struct arguments *arguments)
{
    static char other[PATH_MAX];
    char url[PATH_MAX];
    const char *name = takes_document(arguments->command) ? arguments_word(arguments, 1) : nullptr;
    if (!name || !(spelling_convert(other, name, SPELLING_COMPOSED) ||
                   spelling_convert(other, name, SPELLING_SEPARATE)))
        return EXIT_OK;
    struct span urls = span_of_text(arguments_word(arguments, 0));
    span_copy_text(url, sizeof(url),
                   source_is_url((const char *)urls.data) ? span_split(&urls, ',') : urls);
    if (!source_is_running(url))
        return EXIT_OK;

    struct remote remote;
    int code = remote_init(&remote, url);
    long status = code == EXIT_OK ? probe(&remote, name) : 0;
    bool is_unused = (status == 404 || status == 403) && remote.epoch[0] == '\0';
    for (enum spelling spelling = 0; is_unused && spelling < SPELLINGS; spelling++) {
        if (spelling_convert(other, name, spelling) && probe(&remote, other) == 200) {
            arguments->positionals[1] = other;
            break;
        }
    }
    remote_finish(&remote);
    return code;
}
