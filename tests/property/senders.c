// SPDX-License-Identifier: MIT
// Implements tests/property/senders.h.
#include "tests/property/senders.h"

#include <string.h>

#include "doc/doc_impl.h"
#include "rich/formats/format.h"
#include "rich/merge/merge_doc.h"
#include "tests/support/documents.h"
#include "tests/support/rich.h"

void append(struct markdown *text, const char *more)
{
    strncat(text->bytes, more, TEXT_BYTES - 1 - strlen(text->bytes));
}

void put_markdown(const struct property *p, struct weft_doc *doc, const struct markdown *text)
{
    struct format_content content;
    CHECK_OK(p, format_read(&content, doc, DOC_FORMAT_MARKDOWN, span_of_text(text->bytes),
                            &doc->memory->parent));
    CHECK_OK(
        p, weft_rich_replace(doc, content.tree, &(struct weft_rich_replace_options){content.base}));
    format_content_finish(&content);
}

struct weft_doc *copy_for(const struct property *p, const struct weft_doc *doc, uint64_t agent)
{
    struct weft_doc *copy = replica_reload(p, doc, NULL);
    CHECK_OK(p, weft_doc_set_agent(copy, agent));
    return copy;
}

struct weft_doc *edited(const struct property *p, const struct weft_doc *base, uint64_t agent,
                        const struct markdown *text)
{
    struct weft_doc *copy = copy_for(p, base, agent);
    put_markdown(p, copy, text);
    return copy;
}

static bool write_markdown(struct weft_buffer *out, const struct weft_doc *doc)
{
    return format_write(out, doc, DOC_FORMAT_MARKDOWN, 1 << 20) == WEFT_OK;
}

uint32_t merge(const struct property *p, struct weft_doc *doc, const struct weft_doc *base,
               const struct weft_doc *sent, uint64_t corrector, bool is_contested)
{
    struct weft_buffer vectors[] = {document_version(p, base), document_version(p, sent),
                                    document_version(p, doc)};
    struct weft_buffer old[2] = {{.allocator = vectors[0].allocator},
                                 {.allocator = vectors[0].allocator}};
    CHECK(p, write_markdown(&old[0], base) && write_markdown(&old[1], doc), "no Markdown");
    struct merge_doc_markdown markdown = {span_of_buffer(&old[0]), span_of_buffer(&old[1]),
                                          write_markdown};
    struct merge_doc_versions versions = {span_of_buffer(&vectors[0]),
                                          span_of_buffer(&vectors[1]),
                                          span_of_buffer(&vectors[2]),
                                          is_contested,
                                          sent,
                                          &markdown};
    struct merge_report report = {0};
    weft_buffer_init(&report.places, NULL);
    replica_pull(p, doc, sent);
    CHECK_OK(p, merge_doc_correct(&report, doc, corrector, &versions));
    for (size_t i = 0; i < 3; i++)
        weft_buffer_finish(&vectors[i]);
    weft_buffer_finish(&old[0]);
    weft_buffer_finish(&old[1]);
    weft_buffer_finish(&report.places);
    return report.count;
}
