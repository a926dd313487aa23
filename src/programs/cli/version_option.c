// SPDX-License-Identifier: MIT
// Implements programs/cli/version_option.h.
#include "programs/cli/version_option.h"

#include <stdio.h>

#include <weft/labels.h>

#include "base/datetime.h"
#include "base/spans.h"
#include "codec/version_vector.h"
#include "programs/cli/source/source.h"
#include "programs/cli/versions.h"

/// Writes the vector in hex. An epoch other than the first follows it.
static enum weft_status put_words(struct weft_buffer *out, const struct weft_epoch *epoch,
                                  const struct weft_buffer *vector)
{
    enum weft_status status = weft_buffer_reserve(out, 2 * vector->size + 1);
    if (status != WEFT_OK)
        return status;
    hex_format((char *)out->data + out->size, vector->data, vector->size);
    out->size += 2 * vector->size;
    return version_format_epoch(out, epoch);
}

/// Sets the current version and digest of the document.
static enum weft_status note_present(struct version_option *version_option, struct weft_doc *doc,
                                     const struct weft_epoch *epoch, struct weft_buffer *vector)
{
    struct weft_digest digest;
    char hex[HEX_DIGEST_BYTES];
    vector->size = 0;
    enum weft_status status = weft_doc_digest(&digest, doc);
    if (status == WEFT_OK)
        status = weft_doc_version(vector, doc);
    if (status == WEFT_OK)
        status = put_words(&version_option->present, epoch, vector);
    if (status == WEFT_OK)
        status = version_format(&version_option->now, epoch, span_of_buffer(vector));
    if (status == WEFT_OK) {
        hex_format(hex, digest.bytes, sizeof(digest.bytes));
        snprintf(version_option->if_match, sizeof(version_option->if_match), "If-Match: \"%s\"",
                 hex);
    }
    return status;
}

/// The search for the first restore after a time at which the document was deleted.
struct undeletion {
    uint64_t second;
    uint64_t restored_ms; // UINT64_MAX: none was found
    struct weft_id label;
};

static bool find_undeletion(void *context, const struct weft_label *label)
{
    struct undeletion *first = context;
    struct span prefix = span_of_text(VERSION_UNDELETED_LABEL);
    char time[TIME_BYTES];
    uint64_t deleted_ms;
    if (!span_begins((struct span){label->name, label->name_size}, prefix))
        return true;
    span_copy_text(time, sizeof(time),
                   (struct span){label->name + prefix.size, label->name_size - prefix.size});
    if (time_parse(&deleted_ms, time, TIME_LAST) && deleted_ms / 1000 <= first->second &&
        label->wall_ms / 1000 > first->second && label->wall_ms < first->restored_ms) {
        first->restored_ms = label->wall_ms;
        first->label = label->id;
    }
    return true;
}

/// Appends the version with the operations that two others have in common.
static enum weft_status intersect(struct weft_buffer *out, struct span a, struct span b)
{
    struct weft_buffer entries;
    struct version_reader reader;
    struct version_entry entry;
    uint64_t count = 0;
    weft_buffer_init(&entries, NULL);
    enum weft_status status = version_reader_init(&reader, a);
    while (status == WEFT_OK && version_reader_next(&reader, &entry) == WEFT_OK) {
        uint64_t next = version_next_seq(b, entry.agent);
        entry.next = next < entry.next ? next : entry.next;
        count += entry.next > 0;
        status = entry.next > 0 ? version_put(&entries, entry) : WEFT_OK;
    }
    status = status ? status : version_put_count(out, count);
    status = status ? status : weft_buffer_append(out, entries.data, entries.size);
    weft_buffer_finish(&entries);
    return status;
}

/// Removes from the version at a time what was deleted then. If nothing is left, it becomes the
/// version before the restore: a text that was begun later, or none.
static enum weft_status omit_deleted(struct version_option *version_option,
                                     struct weft_buffer *vector, const struct weft_doc *doc,
                                     uint64_t at_ms)
{
    struct undeletion first = {.second = at_ms / 1000, .restored_ms = UINT64_MAX};
    enum weft_status status = weft_doc_visit_labels(doc, find_undeletion, &first);
    if (status || first.restored_ms == UINT64_MAX)
        return status;
    struct weft_buffer before;
    struct weft_buffer both;
    weft_buffer_init(&before, NULL);
    weft_buffer_init(&both, NULL);
    status = weft_doc_label_version(&before, doc, first.label);
    status = status ? status : intersect(&both, span_of_buffer(&before), span_of_buffer(vector));
    const struct weft_buffer *found = both.size > 1 ? &both : &before;
    version_option->was_deleted = found->size <= 1;
    vector->size = 0;
    status = status ? status : weft_buffer_append(vector, found->data, found->size);
    weft_buffer_finish(&before);
    weft_buffer_finish(&both);
    return status;
}

static int find(struct version_option *version_option, const struct arguments *arguments,
                const char *option, bool must_be_begun)
{
    struct weft_doc *doc = NULL;
    struct weft_buffer vector;
    struct times times;
    *version_option = (struct version_option){.if_match = ""};
    weft_buffer_init(&version_option->version, NULL);
    weft_buffer_init(&version_option->present, NULL);
    weft_buffer_init(&version_option->now, NULL);
    weft_buffer_init(&vector, NULL);
    times_init(&times, NULL);
    int code = source_fetch_times(&doc, &times, arguments);
    if (code == EXIT_OK)
        code = version_read(&vector, doc, &times, arguments_word(arguments, 1), option,
                            arguments_value(arguments, option), TIME_LAST);
    uint64_t at_ms;
    if (code == EXIT_OK && !must_be_begun &&
        time_parse(&at_ms, arguments_value(arguments, option), TIME_LAST))
        code = print_status_error(omit_deleted(version_option, &vector, doc, at_ms));
    version_option->begun = vector.size > 1;
    if (code == EXIT_OK && must_be_begun)
        code = version_check_begun(doc, &vector, arguments_word(arguments, 1), option,
                                   arguments_value(arguments, option));
    if (code == EXIT_OK) {
        struct weft_epoch epoch = weft_doc_epoch(doc);
        enum weft_status status = put_words(&version_option->version, &epoch, &vector);
        if (status == WEFT_OK)
            status = note_present(version_option, doc, &epoch, &vector);
        code = print_status_error(status);
    }
    times_finish(&times);
    weft_buffer_finish(&vector);
    weft_doc_destroy(doc);
    return code;
}

int version_option_init(struct version_option *version_option, const struct arguments *arguments,
                        const char *option)
{
    return find(version_option, arguments, option, true);
}

int version_option_find(struct version_option *version_option, const struct arguments *arguments,
                        const char *option)
{
    return find(version_option, arguments, option, false);
}

void version_option_finish(struct version_option *version_option)
{
    weft_buffer_finish(&version_option->version);
    weft_buffer_finish(&version_option->present);
    weft_buffer_finish(&version_option->now);
}
