// SPDX-License-Identifier: MIT
// Turns arbitrary bytes into runs of notes and comments on a short text. Each run is its kind,
// agent, length and size, one byte each, and then its payload.
#include "rich_target.h"

#include "tests/support/deltas.h"

static void count_change(void *context, const struct weft_rich_change *change)
{
    REQUIRE(change->index + change->length <= weft_doc_length(context, WEFT_UTF16), "a range");
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char text[] = "\nPlan\nm" WEFT_RICH_EMBED "\n😀";
    struct test_allocator memory = test_allocator_make();
    struct weft_allocator allocator = test_allocator_use(&memory);
    struct weft_doc *doc = NULL;
    struct weft_buffer delta;
    int64_t start_ns = target_ns();
    weft_buffer_init(&delta, NULL);
    REQUIRE(weft_doc_create(&doc, &(struct weft_doc_options){.allocator = &allocator}) == WEFT_OK &&
                weft_doc_set_agent(doc, 1) == WEFT_OK &&
                weft_doc_insert(doc, WEFT_UTF8, 0, (const uint8_t *)text, strlen(text)) == WEFT_OK,
            "create");
    for (size_t at = 0; size - at >= 4;) {
        const uint8_t *head = bytes + at;
        struct weft_apply_result result;
        struct weft_run run = {
            .kind = head[0] == WEFT_RUN_COMMENTS ? WEFT_RUN_COMMENTS : WEFT_RUN_NOTES,
            .agent = 1 + ((head[1] - 1u) & 3),
            .length = head[2] > 0 ? head[2] : 1,
            .lamport = weft_doc_stats(doc).atoms + 1,
            .text = head + 4,
            .text_size = head[3] < size - at - 4 ? head[3] : size - at - 4,
        };
        run.seq = weft_doc_next_seq(doc, run.agent);
        at += 4 + run.text_size;
        delta.size = 0;
        delta_of_runs(&delta, &run, 1);
        REQUIRE(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size) ==
                        WEFT_OK &&
                    result.runs_invalid == 0,
                "no payload makes a run invalid");
        REQUIRE(weft_rich_changes(doc, WEFT_UTF16, count_change, doc) == WEFT_OK, "changes");
    }
    target_rich(doc);
    target_in_time(start_ns, size);
    weft_buffer_finish(&delta);
    weft_doc_destroy(doc);
    REQUIRE(memory.used == 0, "%zu bytes were not given back", memory.used);
    return 0;
}
