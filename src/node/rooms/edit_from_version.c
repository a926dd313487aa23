// SPDX-License-Identifier: MIT
// Implements node/rooms/edit_from_version.h.
#include "node/rooms/edit_from_version.h"

#include <weft/history.h>
#include <weft/rich.h>

#include "base/memory.h"
#include "codec/forks.h"
#include "rich/formats/export.h"
#include "rich/merge/merge_doc.h"
#include "rich/rich_work.h"

// A merge writes four versions as Markdown. If one is larger than this, or takes more work than an
// edit may, only the plain text is checked.
enum { MARKDOWN_BYTES_MAX = 256 << 10 };

struct edit_from_version *edit_from_version_create(const struct weft_allocator *allocator,
                                                   const struct weft_doc *doc, struct span version,
                                                   struct edit_from_version_options options)
{
    struct edit_from_version *edit = memory_alloc(allocator, sizeof(*edit));
    if (!edit)
        return NULL;
    *edit = (struct edit_from_version){.options = options,
                                       .agent_seq = weft_doc_next_seq(doc, options.agent),
                                       .corrector_seq = weft_doc_next_seq(doc, options.corrector)};
    weft_buffer_init(&edit->version, allocator);
    weft_buffer_init(&edit->base_markdown, allocator);
    weft_buffer_init(&edit->remote_markdown, allocator);
    weft_buffer_init(&edit->conflicts.places, allocator);
    weft_buffer_init(&edit->delta, allocator);
    edit->status = weft_buffer_append(&edit->version, version.data, version.size);
    return edit;
}

void edit_from_version_destroy(struct edit_from_version *edit)
{
    if (!edit)
        return;
    struct weft_allocator allocator = edit->version.allocator;
    weft_doc_destroy(edit->past);
    weft_buffer_finish(&edit->version);
    weft_buffer_finish(&edit->base_markdown);
    weft_buffer_finish(&edit->remote_markdown);
    weft_buffer_finish(&edit->conflicts.places);
    weft_buffer_finish(&edit->delta);
    memory_free(&allocator, edit, sizeof(*edit));
}

static enum weft_status measure(struct edit_from_version *edit, const struct weft_doc *doc)
{
    struct span version = span_of_buffer(&edit->version);
    struct weft_buffer text;
    enum weft_status status =
        weft_doc_length_at(&edit->text_bytes, doc, WEFT_UTF8, version.data, version.size);
    if (status || edit->text_bytes <= EXPORT_LINES_MAX ||
        !(weft_doc_stats(doc).payload_kinds & 1U << WEFT_RUN_NOTES))
        return status;
    weft_buffer_init(&text, &edit->version.allocator);
    status = weft_doc_text_at(&text, doc, version.data, version.size);
    edit->has_many_lines = export_count_lines(span_of_buffer(&text)) > EXPORT_LINES_MAX;
    weft_buffer_finish(&text);
    return status;
}

static bool write_markdown(struct weft_buffer *out, const struct weft_doc *doc)
{
    return weft_doc_length(doc, WEFT_UTF8) <= MARKDOWN_BYTES_MAX &&
           format_write_response(out, doc, (struct span){0}, DOC_FORMAT_MARKDOWN,
                                 MARKDOWN_BYTES_MAX, rich_work_edit_max(doc)) == WEFT_OK;
}

/// Keeps the Markdown of the two versions that a merge into a rich document is about to change.
static void keep_markdown(struct edit_from_version *edit, const struct weft_doc *doc)
{
    struct weft_doc_stats then = weft_doc_stats(edit->past);
    struct weft_doc_stats now = weft_doc_stats(doc);
    bool is_rich = false;
    edit->status = weft_rich_is_rich(&is_rich, doc);
    // A base is also out of date if others have only commented, or been named as authors.
    bool has_changed = is_rich && (now.length != then.length || now.tombstones != then.tombstones ||
                                   merge_doc_others_format(doc, edit->past));
    edit->has_markdown = has_changed && write_markdown(&edit->base_markdown, edit->past) &&
                         write_markdown(&edit->remote_markdown, doc);
}

void edit_from_version_begin(struct edit_from_version *edit, const struct weft_doc *doc)
{
    struct span version = span_of_buffer(&edit->version);
    if (edit->status)
        return;
    if (edit->options.kind == EDIT_FROM_VERSION_RESTORE) {
        edit->status = measure(edit, doc);
        return;
    }
    edit->status = weft_doc_checkout(&edit->past, doc, version.data, version.size);
    if (edit->status)
        return;
    edit->text_bytes = weft_doc_length(edit->past, WEFT_UTF8);
    edit->has_many_lines = export_count_document_lines(edit->past) > EXPORT_LINES_MAX;
    edit->first = weft_doc_next_seq(edit->past, edit->options.agent);
    // This builds the index of the notes, so that the node finds it ready.
    edit->status = weft_rich_is_rich(&(bool){false}, edit->past);
    if (edit->status == WEFT_OK && edit->options.kind == EDIT_FROM_VERSION_MERGE &&
        edit->agent_seq == edit->first)
        keep_markdown(edit, doc);
}

static enum weft_status apply_all(struct weft_doc *doc, const struct weft_buffer *delta)
{
    struct weft_apply_result result;
    enum weft_status status =
        weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta->data, delta->size);
    return status == WEFT_OK && result.reason != WEFT_OK ? WEFT_CONFLICT : status;
}

/// Applies the agent's edits of the version. A retry must have made the same operations.
static enum weft_status apply_own(const struct edit_from_version *edit, struct weft_doc *doc)
{
    struct weft_buffer delta;
    struct weft_id unlike;
    bool is_retry = edit->agent_seq > edit->first;
    if (is_retry && edit->agent_seq < edit->end)
        return WEFT_CONFLICT;
    weft_buffer_init(&delta, &edit->version.allocator);
    enum weft_status status =
        weft_doc_delta_own(&delta, edit->past, edit->options.agent, edit->first);
    if (status == WEFT_OK && delta.size > 0)
        status = is_retry ? weft_doc_check_delta(&unlike, doc, NULL, 0, delta.data, delta.size)
                          : apply_all(doc, &delta);
    weft_buffer_finish(&delta);
    return status;
}

/// Like apply_own(), for a whole text that is new. It also corrects the result.
static enum weft_status merge(struct edit_from_version *edit, struct weft_doc *doc)
{
    struct weft_buffer local;
    struct weft_buffer remote;
    weft_buffer_init(&local, &edit->version.allocator);
    weft_buffer_init(&remote, &edit->version.allocator);
    enum weft_status status = WEFT_NO_MEMORY;
    if (!weft_doc_version(&local, edit->past) && !weft_doc_version(&remote, doc))
        status = apply_own(edit, doc);
    struct merge_doc_markdown markdown = {span_of_buffer(&edit->base_markdown),
                                          span_of_buffer(&edit->remote_markdown), write_markdown};
    struct merge_doc_versions versions = {span_of_buffer(&edit->version),
                                          span_of_buffer(&local),
                                          span_of_buffer(&remote),
                                          edit->options.is_contested,
                                          edit->past,
                                          edit->has_markdown ? &markdown : NULL};
    if (status == WEFT_OK)
        status = merge_doc_correct(&edit->conflicts, doc, edit->options.corrector, &versions);
    weft_buffer_finish(&local);
    weft_buffer_finish(&remote);
    return status;
}

static enum weft_status change(struct edit_from_version *edit, struct weft_doc *doc)
{
    enum weft_status status;
    if (edit->options.kind == EDIT_FROM_VERSION_RESTORE) {
        status = weft_doc_set_agent(doc, edit->options.agent);
        return status ? status : weft_doc_restore(doc, edit->version.data, edit->version.size);
    }
    edit->end = weft_doc_next_seq(edit->past, edit->options.agent);
    bool is_new = edit->agent_seq == edit->first && edit->end > edit->first;
    status = is_new && edit->options.kind == EDIT_FROM_VERSION_MERGE ? merge(edit, doc)
                                                                     : apply_own(edit, doc);
    if (status == WEFT_CONFLICT)
        edit->problem = "this X-Weft-Id was used for another edit of that version";
    return status;
}

void edit_from_version_complete(struct edit_from_version *edit, struct weft_doc *doc)
{
    if (edit->status == WEFT_OK)
        edit->status = change(edit, doc);
    weft_doc_destroy(edit->past);
    edit->past = NULL;
    edit->is_complete = true;
}

void edit_from_version_complete_copy(struct edit_from_version *edit, struct weft_doc *copy)
{
    struct weft_buffer before;
    weft_buffer_init(&before, &edit->version.allocator);
    if (edit->status == WEFT_OK)
        edit->status = weft_doc_version(&before, copy);
    edit_from_version_complete(edit, copy);
    if (edit->status == WEFT_OK)
        edit->status = weft_doc_delta_since(&edit->delta, copy, before.data, before.size);
    weft_buffer_finish(&before);
}

bool edit_from_version_fits(const struct edit_from_version *edit, const struct weft_doc *doc)
{
    return weft_doc_next_seq(doc, edit->options.agent) == edit->agent_seq &&
           weft_doc_next_seq(doc, edit->options.corrector) == edit->corrector_seq;
}

void edit_from_version_apply(struct edit_from_version *edit, struct weft_doc *doc)
{
    if (edit->status == WEFT_OK && edit->delta.size > 0)
        edit->status = apply_all(doc, &edit->delta);
}
