// SPDX-License-Identifier: MIT
// Turns arbitrary bytes into runs of notes and comments on a short text. Each run is its kind,
// agent, length and size, one byte each, and then its payload.
#include "rich_target.h"

#include "rich/rich_tree.h"
#include "rich/rich_values.h"
#include "tests/support/deltas.h"

static void count_change(void *context, const struct weft_rich_change *change)
{
    REQUIRE(change->index + change->length <= weft_doc_length(context, WEFT_UTF16), "a range");
}

// What renewing keeps, as weft_rich_copy_initial() defines it. No text is deleted here, so no line
// needs mending.
struct renewal {
    struct weft_buffer copied; // struct weft_id of everything that has a copy
    struct weft_doc *doc;
    struct weft_rich_writer *writer; // removes marks from `doc`
};

static bool has_copy(const struct renewal *renewal, struct weft_id id)
{
    const struct weft_id *all = (const void *)renewal->copied.data;
    for (size_t i = 0; i < renewal->copied.size / sizeof(*all); i++)
        if (all[i].agent == id.agent && all[i].seq == id.seq)
            return true;
    return false;
}

static bool has_value(const struct weft_doc *doc, struct weft_id box, const char *key,
                      const char *json)
{
    struct weft_buffer all;
    weft_buffer_init(&all, NULL);
    REQUIRE(weft_rich_get(&all, doc, box) == WEFT_OK, "values");
    const struct weft_rich_value *value = weft_rich_values_find(rich_values_of(&all), key);
    bool has = value && value->type == WEFT_RICH_JSON && span_is(rich_values_json(value), json);
    weft_buffer_finish(&all);
    return has;
}

static void add_copy(struct renewal *renewal, struct weft_id id)
{
    REQUIRE(weft_buffer_append(&renewal->copied, &id, sizeof(id)) == WEFT_OK, "append");
}

static void use_box(struct renewal *renewal, struct weft_id id);

static void use_values(struct renewal *renewal, struct weft_id subject)
{
    struct weft_buffer all;
    weft_buffer_init(&all, NULL);
    REQUIRE(weft_rich_get(&all, renewal->doc, subject) == WEFT_OK, "values");
    struct weft_rich_values values = rich_values_of(&all);
    for (size_t i = 0; i < values.count; i++)
        if (values.all[i].type == WEFT_RICH_REF)
            use_box(renewal, values.all[i].ref);
    weft_buffer_finish(&all);
}

/// Does nothing unless `id` is a box.
static void use_box(struct renewal *renewal, struct weft_id id)
{
    const struct weft_doc *doc = renewal->doc;
    struct weft_rich_path path;
    REQUIRE(weft_rich_path(&path, doc, id) == WEFT_OK, "path");
    if (path.count == 0 || has_copy(renewal, id))
        return;
    add_copy(renewal, id);
    use_values(renewal, id);
    if (!has_value(doc, id, "$shape", "\"table\""))
        return;

    struct weft_buffer axes;
    weft_buffer_init(&axes, NULL);
    REQUIRE(weft_rich_axis(&axes, doc, id, WEFT_SHAPE_ROW) == WEFT_OK &&
                weft_rich_axis(&axes, doc, id, WEFT_SHAPE_COLUMN) == WEFT_OK,
            "rows and columns");
    const struct weft_id *lanes = (const void *)axes.data;
    for (size_t i = 0; i < axes.size / sizeof(*lanes); i++)
        if (has_value(doc, lanes[i], "$shown", "true"))
            use_box(renewal, lanes[i]);
    weft_buffer_finish(&axes);
}

static void find_copies(struct renewal *renewal)
{
    struct weft_buffer text;
    weft_buffer_init(&text, NULL);
    REQUIRE(weft_doc_text(&text, renewal->doc) == WEFT_OK, "text");
    add_copy(renewal, WEFT_ID_ROOT);
    use_values(renewal, WEFT_ID_ROOT);
    for (size_t i = 0; i < text.size; i++) {
        struct weft_id id;
        if (weft_doc_id_at(&id, renewal->doc, WEFT_UTF8, i) != WEFT_OK)
            continue; // inside a character
        add_copy(renewal, id);
        if (rich_tree_can_have_type(text.data + i))
            use_values(renewal, id);
    }
    weft_buffer_finish(&text);
}

static bool remove_dangling(void *context, const struct weft_rich_stretch *stretch)
{
    struct renewal *renewal = context;
    struct weft_cursor from;
    struct weft_cursor to;
    uint64_t end = stretch->index + stretch->length;
    REQUIRE(weft_doc_cursor_at(&from, renewal->doc, WEFT_UTF8, stretch->index, WEFT_BEFORE) ==
                    WEFT_OK &&
                weft_doc_cursor_at(&to, renewal->doc, WEFT_UTF8, end, WEFT_AFTER) == WEFT_OK,
            "cursors");
    for (size_t i = 0; i < stretch->marks.count; i++) {
        struct weft_rich_value mark = stretch->marks.all[i];
        if (mark.type != WEFT_RICH_REF || has_copy(renewal, mark.ref))
            continue;
        mark.type = WEFT_RICH_NONE;
        struct weft_rich_values removal = {&mark, 1};
        REQUIRE(weft_rich_mark(renewal->writer, from, to, removal) == WEFT_OK, "remove a mark");
    }
    return true;
}

/// Returns a replica that an agent of its own can edit. The caller owns it.
static struct weft_doc *replica_of(const struct weft_doc *doc)
{
    struct weft_doc *replica;
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    REQUIRE(weft_doc_version(&version, doc) == WEFT_OK &&
                weft_doc_checkout(&replica, doc, version.data, version.size) == WEFT_OK &&
                weft_doc_set_agent(replica, 0x5EED) == WEFT_OK,
            "replica");
    weft_buffer_finish(&version);
    return replica;
}

/// Returns a replica without the marks that refer to something that has no copy in a renewed
/// document. The caller owns it.
static struct weft_doc *without_dangling_marks(const struct weft_doc *doc)
{
    struct renewal renewal = {.doc = replica_of(doc)};
    uint64_t length = weft_doc_length(doc, WEFT_UTF8);
    weft_buffer_init(&renewal.copied, NULL);
    find_copies(&renewal);
    REQUIRE(weft_rich_writer_create(&renewal.writer, renewal.doc, WEFT_RUN_NOTES) == WEFT_OK &&
                weft_rich_marks(doc, WEFT_UTF8, 0, length, remove_dangling, &renewal) == WEFT_OK &&
                weft_rich_commit(renewal.writer) == WEFT_OK,
            "remove marks");
    weft_rich_writer_destroy(renewal.writer);
    weft_buffer_finish(&renewal.copied);
    return renewal.doc;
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
    struct weft_doc *renewable = without_dangling_marks(doc);
    target_rich(doc, renewable);
    target_in_time(start_ns, size);
    weft_doc_destroy(renewable);
    weft_buffer_finish(&delta);
    weft_doc_destroy(doc);
    REQUIRE(memory.used == 0, "%zu bytes were not given back", memory.used);
    return 0;
}
