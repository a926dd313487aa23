// SPDX-License-Identifier: MIT
// Writes what a search reads of a document: its text, and the addresses that its links hide.
#include "rich/formats/format.h"
#include "rich/formats/impl.h"
#include "rich/rich_values.h"

#define ADDRESS_BYTES_MAX (1U << 20) // in all; many links can share one stored address

struct addresses {
    struct sink sink;
    struct weft_buffer scratch;
    struct span last; // as JSON; a link with several marks inside comes several times
};

static bool add_address(void *context, const struct weft_rich_stretch *stretch)
{
    struct addresses *addresses = context;
    struct sink *sink = &addresses->sink;
    const struct weft_rich_value *link = weft_rich_values_find(stretch->marks, "link");
    if (!link || weft_rich_values_find(stretch->marks, "insertion"))
        return true;
    struct span json = vocabulary_mark_attribute(link, "\"href\"");
    if (span_equal(json, addresses->last))
        return true;
    addresses->last = json;
    struct span address = vocabulary_string(&addresses->scratch, sink, json);
    if (address.size > 0 && address.data[0] != '?' && address.data[0] != '#') {
        sink_put(sink, span_of_text("\f"));
        sink_put(sink, address);
    }
    return sink->status == WEFT_OK;
}

enum weft_status format_write_searched(struct weft_buffer *out, const struct weft_doc *doc,
                                       uint64_t length, uint64_t work_max)
{
    enum weft_status status =
        format_write_accepted_range(out, doc, 0, length, &(uint64_t){work_max});
    if (status || !weft_rich_may_have_key(doc, "link"))
        return status;
    struct addresses addresses = {.sink = {.out = out, .end = out->size + ADDRESS_BYTES_MAX}};
    weft_buffer_init(&addresses.scratch, &out->allocator);
    struct rich_work_range all = {WEFT_SCALARS, 0, length, NULL};
    status = rich_work_marks(&work_max, doc, all, add_address, &addresses);
    weft_buffer_finish(&addresses.scratch);
    status = status ? status : addresses.sink.status;
    return status == WEFT_LIMIT ? WEFT_OK : status;
}
