// SPDX-License-Identifier: MIT
// Runs of notes: what they say, and that weft writes the same bytes for the same notes.
#include <criterion/criterion.h>
#include <stdarg.h>

#include <weft/rich.h>

#include "golden.h"
#include "tests/support/deltas.h"

static const char typed[] = "\nPlan\nmilk";

struct line {
    char text[300];
    int size;
};

__attribute__((format(printf, 2, 3))) static void add(struct line *line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    line->size += vsnprintf(line->text + line->size, sizeof(line->text) - (size_t)line->size,
                            format, arguments);
    va_end(arguments);
}

static void add_id(struct line *line, const char *before, struct weft_id id)
{
    if (id.agent == 0)
        add(line, "%sroot", before);
    else
        add(line, "%s%llx:%d", before, (unsigned long long)id.agent, (int)id.seq);
}

static bool say_note(void *context, const struct weft_rich_note *note)
{
    static const char *const forms[] = {"new", "set", "mark", "cancel", "void"};
    static const char *const sides[] = {" before ", " after "};
    bool mark = note->form == WEFT_NOTE_MARK;
    struct line line = {.size = 0};
    add(&line, "%s", forms[note->form]);
    if (note->form != WEFT_NOTE_NEW && note->form != WEFT_NOTE_VOID)
        add_id(&line, mark ? sides[note->from.side] : " ", note->from.id);
    if (mark || note->form == WEFT_NOTE_CANCEL)
        add_id(&line, mark ? sides[note->to.side] : " ", note->to.id);
    for (size_t i = 0; i < note->values.count; i++) {
        const struct weft_rich_value *value = &note->values.all[i];
        add(&line, " %.*s=", (int)value->key_size, (const char *)value->key);
        if (value->type == WEFT_RICH_REF)
            add_id(&line, "", value->ref);
        else if (value->type == WEFT_RICH_JSON)
            add(&line, "%.*s", (int)value->json_size, (const char *)value->json);
        else
            add(&line, "none");
    }
    golden_say(context, "%s%s", line.text,
               note->in_force || note->form == WEFT_NOTE_VOID ? "" : " (undone)");
    return true;
}

static bool write_note(void *context, const struct weft_rich_note *note)
{
    struct weft_id box;
    struct weft_rich_values marks = note->values;
    const struct weft_rich_value *moved = weft_rich_values_find(marks, "$moved");
    if (weft_rich_values_find(marks, "$last") || weft_rich_values_find(marks, "$exact"))
        marks = (struct weft_rich_values){marks.all + 1, marks.count - 1}; // the writer adds these
    struct weft_rich_move move = {.first = note->from.id,
                                  .length = note->to.id.seq - note->from.id.seq + 1,
                                  .until = WEFT_UNTIL_LINE};
    move.copy = moved ? moved->ref : WEFT_ID_ROOT;
    if (moved)
        cr_assert_eq(weft_rich_move(context, &move), WEFT_OK);
    else if (note->form == WEFT_NOTE_NEW)
        cr_assert_eq(weft_rich_new(&box, context, note->values), WEFT_OK);
    else if (note->form == WEFT_NOTE_SET)
        cr_assert_eq(weft_rich_set(context, note->from.id, note->values), WEFT_OK);
    else
        cr_assert_eq(weft_rich_mark(context, note->from, note->to, marks), WEFT_OK);
    return true;
}

static bool take_run(void *context, const struct weft_run *run)
{
    *(struct weft_run *)context = *run;
    return true;
}

// Checks the payload of a document's last run, and returns its agent.
static uint64_t check_payload(struct golden *golden, const struct weft_doc *doc)
{
    struct weft_run run = {0};
    weft_doc_visit_runs(doc, take_run, &run);
    golden_check_bytes(golden, "payload", (struct span){run.text, run.text_size});
    return run.agent;
}

static struct weft_doc *typed_document(void)
{
    struct weft_doc *doc;
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, 1), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_UTF8, 0, (const uint8_t *)typed, strlen(typed)),
                 WEFT_OK);
    return doc;
}

static void check_run(struct golden *golden)
{
    const uint8_t *head = golden_bytes(golden, "run").data;
    bool written = golden_has(golden, "payload");
    struct span payload = golden_bytes(golden, written ? "payload" : "read");
    struct weft_doc *doc = typed_document();
    struct weft_run run = {
        .kind = head[0],
        .agent = head[1],
        .length = head[2],
        .seq = weft_doc_next_seq(doc, head[1]),
        .lamport = strlen(typed) + 1,
        .text = payload.data,
        .text_size = payload.size,
    };
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&delta, NULL);
    delta_of_runs(&delta, &run, 1);
    cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    cr_assert_eq(result.atoms_applied, run.length, "%s", golden->name);
    cr_assert_eq(weft_rich_notes(doc, say_note, golden), WEFT_OK);
    if (written) {
        struct weft_doc *again = typed_document();
        struct weft_rich_writer *writer;
        cr_assert_eq(weft_doc_set_agent(again, run.agent), WEFT_OK);
        cr_assert_eq(weft_rich_writer_create(&writer, again, run.kind), WEFT_OK);
        cr_assert_eq(weft_rich_notes(doc, write_note, writer), WEFT_OK);
        cr_assert_eq(weft_rich_commit(writer), WEFT_OK);
        check_payload(golden, again);
        weft_rich_writer_destroy(writer);
        weft_doc_destroy(again);
    }
    weft_buffer_finish(&delta);
    weft_doc_destroy(doc);
}

static void check_initial(struct golden *golden)
{
    struct weft_doc_options options = {.name = (const uint8_t *)"notes", .name_size = 5};
    struct span json = golden_bytes(golden, "json");
    struct weft_rich_tree *tree;
    struct weft_doc *doc;
    cr_assert_eq(weft_doc_create(&doc, &options), WEFT_OK);
    cr_assert_eq(weft_rich_tree_create(&tree, NULL), WEFT_OK);
    cr_assert_eq(weft_rich_tree_parse(NULL, tree, NULL, json.data, json.size), WEFT_OK);
    cr_assert_eq(weft_rich_insert_initial(doc, tree), WEFT_OK);
    golden_say(golden, "agent %llx", (unsigned long long)check_payload(golden, doc));
    cr_assert_eq(weft_rich_notes(doc, say_note, golden), WEFT_OK);
    weft_rich_tree_destroy(tree);
    weft_doc_destroy(doc);
}

Test(golden, notes)
{
    struct golden golden;
    golden_open(&golden, "notes.txt");
    while (golden_next(&golden)) {
        if (golden_has(&golden, "json"))
            check_initial(&golden);
        else
            check_run(&golden);
        golden_check_said(&golden);
    }
    golden_close(&golden, 17);
}

Test(golden, trees)
{
    struct golden golden;
    golden_open(&golden, "trees.txt");
    while (golden_next(&golden)) {
        struct weft_doc *doc;
        struct weft_apply_result result;
        struct weft_buffer out;
        struct span bytes = golden_bytes(&golden, "bytes");
        weft_buffer_init(&out, NULL);
        cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
        cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, bytes.data, bytes.size),
                     WEFT_OK);
        cr_assert_eq(weft_doc_text(&out, doc), WEFT_OK);
        golden_say_text(&golden, "text", span_of_buffer(&out));
        cr_assert_eq(weft_rich_notes(doc, say_note, &golden), WEFT_OK);
        out.size = 0;
        cr_assert_eq(weft_rich_json(&out, doc), WEFT_OK);
        golden_say(&golden, "tree %.*s", (int)out.size, (const char *)out.data);
        golden_check_said(&golden);
        weft_buffer_finish(&out);
        weft_doc_destroy(doc);
    }
    golden_close(&golden, 42);
}
