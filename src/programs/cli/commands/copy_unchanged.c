// SPDX-License-Identifier: MIT
// Finds the documents that weft copy --prefix can skip (docs/decisions/recovery.md#fingerprints).
#include <string.h>

#include "node/storage/fingerprint.h"
#include "programs/cli/commands/copy.h"
#include "programs/cli/source/shards.h"

static int add_row(void *context, json_t *row)
{
    const char *name = json_string_value(json_object_get(row, "name"));
    return name && json_object_set(context, name, row) ? print_status_error(WEFT_NO_MEMORY)
                                                       : EXIT_OK;
}

static const char *find_fingerprint(const struct copy_side *side, const char *name)
{
    return json_string_value(json_object_get(json_object_get(side->rows, name), "fingerprint"));
}

int copy_side_list(struct copy_side *side, const char *prefix)
{
    struct remote *remote = &side->source->remote;
    if (side->source->kind != &source_url)
        return EXIT_OK;
    // A refusal is reported later, with the documents.
    int code = remote_call(
        remote,
        &(struct remote_request){.path = {"/v1/docs?fingerprints=1&limit=1&prefix=", prefix}});
    if (code != EXIT_OK || (remote->status != 200 && !remote_is(remote, 409, "sharded")))
        return code;
    side->rows = json_object();
    struct shards_list list = {.path = "/v1/docs?fingerprints=1&limit=500&prefix=",
                               .value = prefix,
                               .subject = "list of documents",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_CURSOR,
                               .visit = add_row,
                               .context = side->rows};
    if (shards_list(&list, remote) != EXIT_OK) {
        print_notice("%s: comparing the documents one by one instead", side->source->text);
        json_decref(side->rows);
        side->rows = NULL;
    }
    return EXIT_OK;
}

static void add_file(void *context, const struct source_document *file)
{
    const char *hash = strstr(file->name, RECORD_FILE_SEPARATOR) + 1;
    fingerprint_add_file(context, span_of_text(hash), file->damaged ? 0 : file->length);
}

/// Compares a node's fingerprint with that of a document in a directory, a backup or an archive.
static int compare_local(bool *is_equal_out, struct source *source, const char *name,
                         const char *wanted)
{
    char files[RECORD_KEY_BYTES_MAX];
    char hex[HEX_DIGEST_BYTES];
    struct weft_digest fingerprint;
    struct weft_doc *doc = NULL;
    int code = source_doc(source, name, &doc);
    if (code == EXIT_OK && fingerprint_compute(&fingerprint, doc, NULL) == WEFT_OK) {
        snprintf(files, sizeof(files), "%s" RECORD_FILE_SEPARATOR, name);
        code = source_files(source, files, add_file, &fingerprint);
        hex_format(hex, fingerprint.bytes, sizeof(fingerprint.bytes));
        *is_equal_out = code == EXIT_OK && strcmp(hex, wanted) == 0;
    }
    weft_doc_destroy(doc);
    return code;
}

int copy_is_unchanged(bool *is_unchanged_out, struct copy_side *here, const char *name,
                      struct copy_side *there, const char *new_name)
{
    const char *ours = find_fingerprint(here, name);
    const char *theirs = find_fingerprint(there, new_name);
    *is_unchanged_out = ours && theirs && strcmp(ours, theirs) == 0;
    if (theirs && here->source->kind != &source_url)
        return compare_local(is_unchanged_out, here->source, name, theirs);
    if (ours && there->source->kind == &source_archive &&
        source_archive_find(there->source, new_name))
        return compare_local(is_unchanged_out, there->source, new_name, ours);
    return EXIT_OK;
}
