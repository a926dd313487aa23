// SPDX-License-Identifier: MIT
// Implements tests/property/merge_reports.h.
#include "tests/property/merge_reports.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "doc/doc_impl.h"
#include "node/rooms/edit_from_version.h"
#include "rich/formats/format.h"
#include "rich/merge/merge_doc.h"
#include "tests/support/documents.h"

static void put(const struct property *p, struct weft_doc *doc, uint64_t agent, const char *text,
                bool is_rich)
{
    struct format_content content;
    CHECK_OK(p, weft_doc_set_agent(doc, agent));
    if (!is_rich) {
        CHECK_OK(p, merge_doc_replace_text(doc, span_of_text(text)));
        return;
    }
    CHECK_OK(p, format_read(&content, doc, DOC_FORMAT_MARKDOWN, span_of_text(text),
                            &doc->memory->parent));
    CHECK_OK(
        p, weft_rich_replace(doc, content.tree, &(struct weft_rich_replace_options){content.base}));
    format_content_finish(&content);
}

/// Checks what holds for all places: quotes are UTF-8, and a line has the text that is quoted.
static void check_place(const struct property *p, const struct merge_place *place, struct span text)
{
    struct span quote = merge_quote_span(&place->text);
    CHECK(p, utf8_is_valid(quote) && utf8_is_valid(merge_quote_span(&place->written)), "cut");
    if (place->line == 0)
        return;
    struct span line = {0};
    for (uint32_t i = 0; i < place->line; i++)
        line = span_split(&text, '\n');
    if (span_begins(quote, span_of_text("…")))
        quote = (struct span){quote.data + 3, quote.size - 3};
    quote.size -= span_ends(quote, span_of_text("…")) ? 3 : 0;
    CHECK(p, quote.size > 0 && memmem(line.data, line.size, quote.data, quote.size), "line %u",
          place->line);
}

struct merged merge(const struct property *p, struct texts texts, unsigned variant)
{
    struct weft_doc *doc;
    struct edit_from_version_options options = {
        EDIT_FROM_VERSION_MERGE, variant & SENDER_IS_GREATER ? 3 : 1, .corrector = CORRECTOR};
    CHECK_OK(p, weft_doc_create(&doc, NULL));
    put(p, doc, 100, texts.base, variant & RICH);
    struct weft_buffer version = document_version(p, doc);
    put(p, doc, 2, texts.remote, variant & RICH);
    struct edit_from_version *edit =
        edit_from_version_create(&version.allocator, doc, span_of_buffer(&version), options);
    edit_from_version_begin(edit, doc);
    put(p, edit->past, options.agent, texts.local, variant & RICH);
    edit_from_version_complete(edit, doc);
    CHECK_OK(p, edit->status);

    struct weft_buffer text;
    struct merged merged = {.count = edit->conflicts.count,
                            .length = merge_report_length(&edit->conflicts)};
    weft_buffer_init(&text, NULL);
    CHECK_OK(p, format_write(&text, doc, DOC_FORMAT_MARKDOWN, 1 << 30));
    span_copy_text(merged.text, TEXT_BYTES, span_of_buffer(&text));
    CHECK(p, merged.length <= merged.count && merged.length <= MERGE_PLACES_MAX, "too many");
    for (size_t i = 0; i < merged.length; i++) {
        merged.places[i] = *merge_report_at(&edit->conflicts, i);
        check_place(p, &merged.places[i], span_of_buffer(&text));
        CHECK(p, i == 0 || merged.places[i - 1].kind <= merged.places[i].kind, "order of kinds");
    }
    weft_buffer_finish(&text);
    weft_buffer_finish(&version);
    edit_from_version_destroy(edit);
    weft_doc_destroy(doc);
    return merged;
}

struct merged check_result(struct texts texts, const char *result)
{
    struct merge_check_input input = {.texts = {span_of_text(texts.local),
                                                span_of_text(texts.remote), span_of_text(result),
                                                span_of_text(texts.base)}};
    struct merge_report report = {0};
    weft_buffer_init(&report.places, NULL);
    cr_assert_eq(merge_check(&report, &input), WEFT_OK);
    struct merged merged = {.count = report.count, .length = merge_report_length(&report)};
    for (size_t i = 0; i < merged.length; i++)
        merged.places[i] = *merge_report_at(&report, i);
    weft_buffer_finish(&report.places);
    return merged;
}

const char *show(struct texts texts, const struct merged *merged)
{
    fprintf(stderr, "--- base\n%s\n--- local\n%s\n--- remote\n%s\n--- merged, %u conflicts\n%s\n",
            texts.base, texts.local, texts.remote, merged->count, merged->text);
    return "see above";
}
