// SPDX-License-Identifier: MIT
// Reads arbitrary bytes as ProseMirror's JSON, and writes what is accepted over a rich document.
#include "rich_target.h"

static enum weft_status put(struct weft_doc *doc, const struct weft_allocator *allocator,
                            const uint8_t *json, size_t size)
{
    struct weft_rich_tree *tree;
    const char *reason = NULL;
    REQUIRE(weft_rich_tree_create(&tree, allocator) == WEFT_OK, "create");
    enum weft_status status = weft_rich_tree_parse(&reason, tree, doc, json, size);
    REQUIRE(status == WEFT_OK || (reason && (status == WEFT_MALFORMED || status == WEFT_LIMIT)),
            "parse: %d", (int)status);
    if (status == WEFT_OK) {
        status = weft_rich_replace(doc, tree, NULL);
        REQUIRE(status == WEFT_OK || status == WEFT_LIMIT, "replace: %d", (int)status);
    }
    weft_rich_tree_destroy(tree);
    return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char first[] =
        "{\"type\":\"doc\",\"content\":[{\"type\":\"table\",\"content\":[{\"type\":\"tableRow\","
        "\"content\":[{\"type\":\"tableCell\"},{\"type\":\"tableCell\"}]}]},{\"type\":\"own\","
        "\"content\":[{\"type\":\"text\",\"text\":\"Hi\",\"marks\":[{\"type\":\"link\"}]}]}]}";
    struct test_allocator memory = test_allocator_make();
    struct weft_allocator allocator = test_allocator_use(&memory);
    struct weft_doc *doc = NULL;
    int64_t start_ns = target_ns();
    REQUIRE(weft_doc_create(&doc, &(struct weft_doc_options){.allocator = &allocator}) == WEFT_OK &&
                weft_doc_set_agent(doc, 1) == WEFT_OK &&
                put(doc, &allocator, (const uint8_t *)first, strlen(first)) == WEFT_OK,
            "create");
    uint64_t seq = weft_doc_next_seq(doc, 1);
    if (put(doc, &allocator, bytes, size) == WEFT_OK)
        target_rich(doc, doc);
    else
        REQUIRE(weft_doc_next_seq(doc, 1) == seq, "refused JSON changed the document");
    target_in_time(start_ns, size);
    weft_doc_destroy(doc);
    REQUIRE(memory.used == 0, "%zu bytes were not given back", memory.used);
    return 0;
}
