// SPDX-License-Identifier: MIT
#include "programs/cli/versions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/rich.h>
#include <weft/version.h>

#include "base/hex.h"
#include "base/spans.h"
#include "codec/version_vector.h"
#include "doc/history/version_lookup.h"
#include "node/basics/epoch_hex.h"
#include "programs/cli/command.h"
#include "programs/cli/ids.h"
#include "programs/cli/output.h"

// -------------------------------------------------------------------------------------- formatting

enum weft_status version_format_epoch(struct weft_buffer *out, const struct weft_epoch *epoch)
{
    static const struct weft_epoch first = {0};
    char text[1 + HEX_EPOCH_BYTES] = "@";
    if (weft_epoch_compare(epoch, &first) == 0)
        return WEFT_OK;
    epoch_hex(text + 1, epoch);
    return weft_buffer_append(out, text, strlen(text));
}

enum weft_status version_format(struct weft_buffer *out, const struct weft_epoch *epoch,
                                struct span vector)
{
    struct version_reader reader;
    struct version_entry entry;
    const char *between = "";
    enum weft_status status = version_reader_init(&reader, vector);
    while (status == WEFT_OK && version_reader_next(&reader, &entry) == WEFT_OK) {
        char text[64];
        int size = snprintf(text, sizeof(text), "%s%016" PRIx64 ":%" PRIu64, between, entry.agent,
                            entry.next);
        status = weft_buffer_append(out, text, (size_t)size);
        between = ",";
    }
    return status == WEFT_OK ? version_format_epoch(out, epoch) : status;
}

json_t *version_json(struct span vector)
{
    struct version_reader reader;
    struct version_entry entry;
    json_t *object = json_object();
    if (!object || version_reader_init(&reader, vector) != WEFT_OK)
        return object;
    while (version_reader_next(&reader, &entry) == WEFT_OK) {
        char text[ID_BYTES];
        snprintf(text, sizeof(text), "%016" PRIx64, entry.agent);
        json_object_set_new(object, text, json_integer((json_int_t)entry.next));
    }
    return object;
}

json_t *version_words(const struct weft_doc *doc, struct span vector)
{
    struct weft_epoch epoch = weft_doc_epoch(doc);
    struct weft_buffer words;
    json_t *string = NULL;
    weft_buffer_init(&words, NULL);
    if (version_format(&words, &epoch, vector) == WEFT_OK)
        string = output_text(span_of_buffer(&words));
    weft_buffer_finish(&words);
    return string;
}

// ----------------------------------------------------------------------------------------- parsing

/// Removes `@EPOCH` from the end of a word. The first digits of `current` stand for that epoch.
/// @return false when that is not a valid epoch.
static bool split_epoch(struct weft_epoch *epoch_out, char *word, const struct weft_epoch *current)
{
    char hex[HEX_EPOCH_BYTES];
    char *at = strrchr(word, '@');
    *epoch_out = (struct weft_epoch){0};
    if (!at)
        return true;
    *at++ = '\0';
    size_t size = strlen(at);
    epoch_hex(hex, current);
    if (size == 0 || size >= sizeof(hex))
        return false;
    if (strncmp(hex, at, size) != 0)
        memset(hex, '0', sizeof(hex) - 1);
    memcpy(hex, at, size);
    return epoch_from_hex(epoch_out, span_of_text(hex));
}

/// Parses a word without an epoch as a version vector.
static enum weft_status parse_vector(struct weft_buffer *out, const char *word)
{
    size_t size = strlen(word);
    size_t before = out->size;
    if (size == 0 || strspn(word, "0123456789abcdef") != size || size % 2 != 0)
        return version_parse(out, word);
    enum weft_status status = weft_buffer_reserve(out, size / 2);
    if (status != WEFT_OK)
        return status;
    if (!hex_decode(out->data + before, word, size / 2))
        return WEFT_MALFORMED;
    struct span vector = {out->data + before, size / 2};
    status = version_check(vector);
    if (status == WEFT_OK)
        out->size += size / 2;
    return status;
}

// ---------------------------------------------------------------------------------------- refusing

/// A version that was read and is being checked.
struct candidate {
    const struct weft_doc *doc;
    const char *name;
    struct version_entry *entries; // ascending
    size_t count;
    bool half;
    struct weft_id have;    // an edit that it contains
    struct weft_id missing; // an edit that this builds on and that it lacks
};

static uint64_t next_of(const struct candidate *candidate, uint64_t agent)
{
    const struct version_entry *entry =
        version_lookup_entry(candidate->entries, candidate->count, agent);
    return entry ? entry->next : 0;
}

/// Checks that the version also contains everything that one of its runs refers to.
static bool check_names(void *context, const struct weft_run *run)
{
    struct candidate *candidate = context;
    uint64_t next = next_of(candidate, run->agent);
    uint64_t count = next > run->seq ? next - run->seq : 0;
    count = count < run->length ? count : run->length;
    bool root = run->kind == WEFT_RUN_INSERT && run->target.agent == 0;
    if (count == 0 || run->kind > WEFT_RUN_UNDELETE || root)
        return true;
    bool one = run->kind == WEFT_RUN_INSERT || run->backward;
    uint64_t last = one ? run->target.seq : run->target.seq + count - 1;
    candidate->half = last >= next_of(candidate, run->target.agent);
    candidate->have = (struct weft_id){run->agent, run->seq};
    candidate->missing = (struct weft_id){run->target.agent, last};
    return !candidate->half;
}

static int print_half(const struct candidate *candidate)
{
    char have[ID_BYTES];
    char missing[ID_BYTES];
    id_format(have, candidate->have);
    id_format(missing, candidate->missing);
    return print_error(
        EXIT_REFUSED,
        "document \"%s\" was never at that version: %s builds on %s, which it lacks; "
        "give the whole version",
        candidate->name, have, missing);
}

static int refuse_unknown(const struct candidate *candidate)
{
    for (size_t i = 0; i < candidate->count; i++) {
        uint64_t have = weft_doc_next_seq(candidate->doc, candidate->entries[i].agent);
        if (candidate->entries[i].next > have)
            return print_error(
                EXIT_REFUSED,
                "document \"%s\" has %" PRIu64 " operations of %016" PRIx64 ", not %" PRIu64,
                candidate->name, have, candidate->entries[i].agent, candidate->entries[i].next);
    }
    return EXIT_OK;
}

/// Rejects a version that the document never had.
static int check_version(const struct weft_doc *doc, const char *name, struct span vector)
{
    struct candidate candidate = {.doc = doc, .name = name};
    struct version_reader reader;
    if (version_reader_init(&reader, vector) != WEFT_OK)
        return print_error(EXIT_USAGE, "%s", weft_status_text(WEFT_MALFORMED));
    candidate.entries = malloc((reader.left + 1) * sizeof(*candidate.entries));
    if (!candidate.entries)
        return print_error(EXIT_REFUSED, "out of memory");
    while (version_reader_next(&reader, &candidate.entries[candidate.count]) == WEFT_OK)
        candidate.count++;
    int code = refuse_unknown(&candidate);
    if (code == EXIT_OK)
        weft_doc_visit_runs(doc, check_names, &candidate);
    if (candidate.half)
        code = print_half(&candidate);
    free(candidate.entries);
    return code;
}

static int check_epoch(const struct weft_doc *doc, const char *name, const struct weft_epoch *epoch)
{
    struct weft_epoch now = weft_doc_epoch(doc);
    char given[HEX_EPOCH_BYTES];
    char is[HEX_EPOCH_BYTES];
    int order = weft_epoch_compare(epoch, &now);
    if (order == 0)
        return EXIT_OK;
    epoch_hex(given, epoch);
    epoch_hex(is, &now);
    return print_error(EXIT_REFUSED,
                       "that version is of epoch %s%s, document \"%s\" is in epoch %s: %s", given,
                       epoch->counter == 0 ? " (the first; no @EPOCH was named)" : "", name, is,
                       order < 0 ? "it was deleted or rebuilt since" : "this replica is behind");
}

// ----------------------------------------------------------------------------------------- reading

/// Reads a word that spells out a version.
/// @return the same as parse_vector().
static enum weft_status read_spelled(struct weft_buffer *out, struct weft_epoch *epoch_out,
                                     const char *text, struct weft_epoch current)
{
    char *word = strdup(text);
    if (!word)
        return WEFT_NO_MEMORY;
    enum weft_status status =
        split_epoch(epoch_out, word, &current) ? parse_vector(out, word) : WEFT_MALFORMED;
    free(word);
    return status;
}

bool version_is_time(const char *text)
{
    uint64_t wall_ms;
    return text && time_parse(&wall_ms, text, TIME_LAST);
}

bool version_is_spelled(const char *text)
{
    struct weft_buffer vector;
    struct weft_epoch epoch;
    weft_buffer_init(&vector, NULL);
    bool spelled = read_spelled(&vector, &epoch, text, (struct weft_epoch){0}) == WEFT_OK;
    weft_buffer_finish(&vector);
    return spelled;
}

int version_read(struct weft_buffer *out, const struct weft_doc *doc, const struct times *times,
                 const char *name, const char *option, const char *text, enum time_end end)
{
    uint64_t wall_ms;
    struct weft_epoch epoch;
    size_t before = out->size;
    enum weft_status status;
    if (!text) {
        status = weft_doc_version(out, doc);
        return status == WEFT_OK ? EXIT_OK : print_error(EXIT_REFUSED, "out of memory");
    }
    if (time_lacks_day(text))
        return print_error(EXIT_USAGE, "--%s %s: a time needs its day; " VERSION_HELP, option,
                           text);
    status = read_spelled(out, &epoch, text, weft_doc_epoch(doc));
    bool spelled = status == WEFT_OK;
    if (status == WEFT_MALFORMED && time_parse(&wall_ms, text, end))
        status = version_lookup_at(out, doc, times, wall_ms / 1000);
    else if (status == WEFT_MALFORMED)
        status = version_lookup_label(out, doc, span_of_text(text));
    if (status == WEFT_NOT_FOUND)
        return print_error(
            EXIT_USAGE,
            "--%s \"%.80s\" is not a version, a time or a label of \"%s\"; " VERSION_HELP, option,
            text, name);
    if (status != WEFT_OK)
        return print_status_error(status);
    bool empty = *text == '\0'; // the empty version is the same in every epoch
    int code = spelled && !empty ? check_epoch(doc, name, &epoch) : EXIT_OK;
    if (code == EXIT_OK && spelled)
        code = check_version(doc, name, (struct span){out->data + before, out->size - before});
    return code;
}

int version_check_begun(const struct weft_doc *doc, const struct weft_buffer *vector,
                        const char *name, const char *option, const char *text)
{
    if (!text || *text == '\0' || vector->size > 1 || weft_doc_stats(doc).atoms == 0)
        return EXIT_OK;
    return print_error(EXIT_USAGE,
                       "--%s %.80s: \"%.200s\" did not exist then; times are UTC unless they say "
                       "otherwise",
                       option, text, name);
}

enum weft_status version_checkout(struct weft_doc **past_out, const struct weft_doc *doc,
                                  const struct weft_buffer *vector)
{
    struct weft_buffer now;
    weft_buffer_init(&now, NULL);
    enum weft_status status = weft_doc_version(&now, doc);
    if (status == WEFT_OK && span_equal(span_of_buffer(&now), span_of_buffer(vector)))
        *past_out = NULL;
    else if (status == WEFT_OK)
        status = weft_doc_checkout(past_out, doc, vector->data, vector->size);
    weft_buffer_finish(&now);
    return status;
}
