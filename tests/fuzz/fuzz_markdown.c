// SPDX-License-Identifier: MIT
// Reads arbitrary text as Markdown, and writes it over a document that Markdown cannot express.
#include "rich_target.h"

#include "base/utf8.h"
#include "rich/formats/format.h"

#define OUTPUT_BYTES_MAX (16U << 20)

static enum weft_status put(struct weft_doc *doc, const struct weft_allocator *allocator,
                            enum doc_format format, struct span input)
{
    struct format_content content;
    enum weft_status status = format_read(&content, doc, format, input, allocator);
    REQUIRE(status == WEFT_OK || content.problem, "read: %d", (int)status);
    if (status == WEFT_OK) {
        status = weft_rich_replace(doc, content.tree,
                                   &(struct weft_rich_replace_options){.base = content.base});
        REQUIRE(status == WEFT_OK || status == WEFT_LIMIT, "replace: %d", (int)status);
    }
    format_content_finish(&content);
    return status;
}

/// Checks that the HTML has no script, and that writing the Markdown back changes nothing.
static void check_formats(struct weft_doc *doc, const struct weft_allocator *allocator)
{
    struct weft_buffer out;
    uint64_t seq = weft_doc_next_seq(doc, 1);
    weft_buffer_init(&out, NULL);
    REQUIRE(format_write(&out, doc, DOC_FORMAT_HTML, OUTPUT_BYTES_MAX) == WEFT_OK &&
                weft_buffer_append(&out, "", 1) == WEFT_OK,
            "HTML");
    const char *html = (const char *)out.data;
    REQUIRE(!strstr(html, "<script") && !strstr(html, "href=\"javascript:"), "%s", html);
    out.size = 0;
    REQUIRE(format_write(&out, doc, DOC_FORMAT_MARKDOWN, OUTPUT_BYTES_MAX) == WEFT_OK, "Markdown");
    (void)put(doc, allocator, DOC_FORMAT_MARKDOWN, span_of_buffer(&out));
    REQUIRE(weft_doc_next_seq(doc, 1) == seq, "this changed its own document: %.*s", (int)out.size,
            (const char *)out.data);
    weft_buffer_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char first[] =
        "{\"type\":\"doc\",\"content\":[{\"type\":\"own\",\"content\":[{\"type\":\"paragraph\"},"
        "{\"type\":\"paragraph\",\"content\":[{\"type\":\"text\",\"text\":\"Call \",\"marks\":[{"
        "\"type\":\"color\"}]},{\"type\":\"mention\",\"attrs\":{\"label\":\"Ben\"}}]}]}]}";
    struct span input = {bytes, size};
    if (!utf8_is_valid(input))
        return 0; // nodes refuse it earlier
    struct test_allocator memory = test_allocator_make();
    struct weft_allocator allocator = test_allocator_use(&memory);
    struct weft_doc *doc = NULL;
    int64_t start_ns = target_ns();
    REQUIRE(weft_doc_create(&doc, &(struct weft_doc_options){.allocator = &allocator}) == WEFT_OK &&
                weft_doc_set_agent(doc, 1) == WEFT_OK &&
                put(doc, &allocator, DOC_FORMAT_RICH_JSON, span_of_text(first)) == WEFT_OK,
            "create");
    uint64_t seq = weft_doc_next_seq(doc, 1);
    if (put(doc, &allocator, DOC_FORMAT_MARKDOWN, input) == WEFT_OK) {
        target_rich(doc, doc);
        check_formats(doc, &allocator);
    } else {
        REQUIRE(weft_doc_next_seq(doc, 1) == seq, "refused Markdown changed the document");
    }
    target_in_time(start_ns, size);
    weft_doc_destroy(doc);
    REQUIRE(memory.used == 0, "%zu bytes were not given back", memory.used);
    return 0;
}
