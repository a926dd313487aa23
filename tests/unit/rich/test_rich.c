// SPDX-License-Identifier: MIT
// Rich text, one case at a time. Trees are written as type(children), with text in quotes and its
// marks and a node's attributes in brackets.
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <weft/weft.h>

#include "codec/forks.h"
#include "tests/support/allocator.h"
#include "tests/support/rich.h"

#define OK(call) cr_assert_eq(call, WEFT_OK)
#define VALUES(...)                                                                                \
    (struct weft_rich_values)                                                                      \
    {                                                                                              \
        (struct weft_rich_value[]){__VA_ARGS__},                                                   \
            sizeof((struct weft_rich_value[]){__VA_ARGS__}) / sizeof(struct weft_rich_value)       \
    }
#define JSON rich_json_value
#define REF rich_ref_value

// Pieces of JSON, with ' for ".
#define NODE(type, content) "{'type':'" type "','content':[" content "]}"
#define TEXT(text) "{'type':'text','text':'" text "'}"
#define MARKED(text, mark) "{'type':'text','text':'" text "','marks':[{'type':'" mark "'}]}"
#define DOC(content) NODE("doc", content)
#define P(text) NODE("paragraph", TEXT(text))
#define ITEM(text) NODE("listItem", P(text))
#define CELL(text) NODE("tableCell", P(text))
#define TABLE(rows) DOC(NODE("table", rows))
#define ROW(cells) NODE("tableRow", cells)

static struct weft_doc *ada;
static struct weft_doc *bob;

static void start(void)
{
    OK(weft_doc_create(&ada, NULL));
    OK(weft_doc_create(&bob, NULL));
    OK(weft_doc_set_agent(ada, 1));
    OK(weft_doc_set_agent(bob, 2));
}

static void finish(void)
{
    weft_doc_destroy(ada);
    weft_doc_destroy(bob);
}

TestSuite(rich, .init = start, .fini = finish);

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer delta;
    struct weft_apply_result result = {0};
    weft_buffer_init(&delta, NULL);
    OK(weft_doc_delta_since(&delta, from, NULL, 0));
    if (delta.size > 0)
        OK(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size));
    cr_assert_eq(result.runs_invalid + result.runs_missing, 0);
    weft_buffer_finish(&delta);
}

static void sync_both(void)
{
    pull(ada, bob);
    pull(bob, ada);
}

static void type(struct weft_doc *doc, uint64_t index, const char *text)
{
    OK(weft_doc_insert(doc, WEFT_UTF8, index, (const uint8_t *)text, strlen(text)));
}

static struct weft_id id_at(const struct weft_doc *doc, uint64_t index)
{
    struct weft_id id;
    OK(weft_doc_id_at(&id, doc, WEFT_UTF8, index));
    return id;
}

static struct weft_rich_writer *begin(struct weft_doc *doc)
{
    struct weft_rich_writer *writer;
    OK(weft_rich_writer_create(&writer, doc, WEFT_RUN_NOTES));
    return writer;
}

static void commit(struct weft_rich_writer *writer)
{
    OK(weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
}

static void set(struct weft_doc *doc, struct weft_id subject, struct weft_rich_values values)
{
    struct weft_rich_writer *writer = begin(doc);
    OK(weft_rich_set(writer, subject, values));
    commit(writer);
}

// Marks [from, to). Links do not grow, and removing one covers both of its borders.
static void mark(struct weft_doc *doc, uint64_t from, uint64_t to, const char *key,
                 const char *json)
{
    struct weft_rich_writer *writer = begin(doc);
    struct weft_cursor ends[2];
    bool link = strcmp(key, "link") == 0;
    OK(weft_doc_cursor_at(&ends[0], doc, WEFT_UTF8, from,
                          link && !json ? WEFT_AFTER : WEFT_BEFORE));
    OK(weft_doc_cursor_at(&ends[1], doc, WEFT_UTF8, to, link && json ? WEFT_AFTER : WEFT_BEFORE));
    OK(weft_rich_mark(writer, ends[0], ends[1], VALUES(JSON(key, json))));
    commit(writer);
}

static enum weft_status parse(struct weft_rich_tree **tree_out, const struct weft_doc *doc,
                              const char *quoted)
{
    char json[4096];
    size_t size = strlen(quoted);
    for (size_t i = 0; i < size; i++)
        json[i] = quoted[i] == '\'' ? '"' : quoted[i];
    OK(weft_rich_tree_create(tree_out, NULL));
    return weft_rich_tree_parse(NULL, *tree_out, doc, (const uint8_t *)json, size);
}

// Replaces the document. `base` may be NULL.
static void put_over(struct weft_doc *doc, const char *base, const char *json)
{
    struct weft_rich_tree *trees[2] = {NULL, NULL};
    if (base)
        OK(parse(&trees[0], NULL, base));
    OK(parse(&trees[1], doc, json));
    OK(weft_rich_replace(doc, trees[1], &(struct weft_rich_replace_options){trees[0]}));
    weft_rich_tree_destroy(trees[0]);
    weft_rich_tree_destroy(trees[1]);
}

static void put(struct weft_doc *doc, const char *json)
{
    put_over(doc, NULL, json);
}

static void print_values(FILE *out, struct weft_rich_values values)
{
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        bool empty = value->json_size == 2 && value->json[0] == '{';
        if (value->key[0] != '$')
            fprintf(out, "[%.*s%s%.*s]", (int)value->key_size, (const char *)value->key,
                    empty ? "" : "=", empty ? 0 : (int)value->json_size, (const char *)value->json);
    }
}

static enum weft_status print_enter(void *out, const struct weft_rich_node *node)
{
    const struct weft_rich_value *name = weft_rich_values_find(node->values, "$type");
    if (node->kind == WEFT_NODE_TEXT)
        fprintf(out, "'%.*s'", (int)node->text_size, (const char *)node->text);
    if (name)
        fprintf(out, "%.*s", (int)name->json_size - 2, (const char *)name->json + 1);
    print_values(out, node->values);
    print_values(out, node->marks);
    if (node->kind == WEFT_NODE_BOX || node->kind == WEFT_NODE_LINE)
        fputc('(', out);
    return WEFT_OK;
}

static enum weft_status print_leave(void *out, const struct weft_rich_node *node)
{
    if (node->kind != WEFT_NODE_ROOT)
        fputc(')', out);
    return WEFT_OK;
}

static void expect(const struct weft_doc *doc, const char *tree)
{
    char shown[4096] = "";
    FILE *out = fmemopen(shown, sizeof(shown) - 1, "w");
    struct weft_rich_visitor visitor = {print_enter, print_leave, out};
    OK(weft_rich_visit(doc, WEFT_UTF8, 0, UINT64_MAX, &visitor));
    fclose(out);
    cr_assert_str_eq(shown, tree, "\n%s\ninstead of\n%s", shown, tree);
}

static void expect_merged(const char *tree)
{
    sync_both();
    expect(ada, tree);
    expect(bob, tree);
}

static void share(const char *text)
{
    type(ada, 0, text);
    sync_both();
}

// ------------------------------------------------------------------------------------------- marks
// These are the situations of G. Litt et al., "Peritext: A CRDT for Collaborative Rich Text
// Editing" (2022), section 3.

Test(rich, text_typed_into_a_concurrent_mark_gets_it)
{
    share("red fox");
    mark(ada, 0, 7, "bold", "{}");
    type(bob, 4, "old ");
    expect_merged("('red old fox'[bold])");
}

Test(rich, a_key_that_no_note_has_is_ruled_out)
{
    share("red fox");
    cr_assert_not(weft_rich_may_have_key(bob, "insertion"));
    mark(ada, 0, 3, "note/a", "{}");
    cr_assert_not(weft_rich_may_have_key(ada, "insertion"));
    mark(ada, 4, 7, "insertion", "{}");
    sync_both();
    cr_assert(weft_rich_may_have_key(bob, "insertion"));
    cr_assert_not(weft_rich_may_have_key(bob, "deletion"));
}

Test(rich, overlapping_marks_join_if_they_are_equal_and_stack_if_they_differ)
{
    share("one two six");
    mark(ada, 0, 7, "bold", "{}");
    mark(bob, 4, 11, "bold", "{}");
    expect_merged("('one two six'[bold])");
    mark(ada, 0, 7, "note/a", "{}");
    mark(bob, 4, 11, "note/b", "{}");
    expect_merged("('one '[bold][note/a]'two'[bold][note/a][note/b]' six'[bold][note/b])");
}

Test(rich, of_conflicting_marks_one_wins_where_they_overlap)
{
    share("one two six");
    mark(ada, 0, 7, "color", "1");
    mark(bob, 4, 11, "color", "2");
    expect_merged("('one '[color=1]'two six'[color=2])");
    mark(ada, 2, 9, "color", NULL);
    expect_merged("('on'[color=1]'e two s''ix'[color=2])");
}

Test(rich, bold_grows_at_its_end_and_a_link_does_not)
{
    share("a bb c dd e");
    mark(ada, 2, 4, "bold", "{}");
    mark(ada, 7, 9, "link", "{}");
    for (const char *place = "\x09\x07\x04\x02"; *place; place++)
        type(bob, (uint64_t)*place, "+");
    expect_merged("('a +''bb+'[bold]' c +''dd'[link]'+ e')");
}

Test(rich, removing_a_link_leaves_none_on_text_typed_at_its_new_borders)
{
    share("abcde");
    mark(ada, 0, 5, "link", "{}");
    mark(ada, 2, 3, "link", NULL);
    type(ada, 3, "+");
    type(ada, 2, "+");
    expect(ada, "('ab'[link]'+c+''de'[link])");
}

Test(rich, a_mark_survives_the_deletion_of_its_ends)
{
    share("abcdef");
    mark(ada, 1, 5, "bold", "{}");
    OK(weft_doc_delete(bob, WEFT_UTF8, 4, 2));
    OK(weft_doc_delete(bob, WEFT_UTF8, 0, 2));
    expect_merged("('cd'[bold])");
}

Test(rich, text_typed_into_a_concurrently_deleted_mark_keeps_it)
{
    share("abcd");
    mark(ada, 1, 3, "link", "{}");
    sync_both();
    OK(weft_doc_delete(ada, WEFT_UTF8, 1, 2));
    type(bob, 2, "+");
    expect_merged("('a''+'[link]'d')");
}

// -------------------------------------------------------------------------------------- delivering

Test(rich, a_note_waits_for_the_text_that_it_names)
{
    struct weft_doc *late;
    struct weft_buffer delta;
    struct weft_apply_result result;
    share("word");
    mark(bob, 0, 4, "bold", "{}");
    weft_buffer_init(&delta, NULL);
    OK(weft_doc_create(&late, NULL));
    OK(weft_doc_delta_own(&delta, bob, 2, 0));
    OK(weft_doc_apply(&result, late, WEFT_APPLY_PARK, delta.data, delta.size));
    cr_assert_eq(result.runs_parked, 1);
    pull(late, ada);
    expect(late, "('word'[bold])");
    weft_buffer_finish(&delta);
    weft_doc_destroy(late);
}

Test(rich, whoever_formatted_a_dropped_branch_keeps_their_other_work)
{
    struct weft_doc *healed;
    struct weft_rebuilt rebuilt;
    struct weft_buffer cuts;
    bool changed = false;
    share("kept lost");
    mark(bob, 6, 8, "bold", "{}");
    mark(bob, 0, 2, "italic", "{}");
    type(bob, 0, "+");
    weft_buffer_init(&cuts, NULL);
    OK(weft_cuts_add(&changed, &cuts, &(struct weft_cut){1, 4, WEFT_HEIR_NONE}));
    OK(weft_doc_rebuild(&healed, &rebuilt, &cuts, bob));
    expect(healed, "('+''ke'[italic]'pt')");
    weft_buffer_finish(&cuts);
    weft_doc_destroy(healed);
}

static void print_change(void *out, const struct weft_rich_change *change)
{
    static const char *const kinds[] = {"root", "element", "box", "marks", "comment"};
    sprintf((char *)out + strlen(out), "%s %d+%d,", kinds[change->kind], (int)change->index,
            (int)change->length);
}

static void expect_changes(struct weft_doc *doc, const char *changes)
{
    char shown[400] = "";
    OK(weft_rich_changes(doc, WEFT_UTF8, print_change, shown));
    cr_assert_str_eq(shown, changes, "%s", shown);
}

Test(rich, changes_are_reported_once_and_again_when_they_are_undone)
{
    struct weft_undo *undo;
    struct weft_buffer delta;
    struct weft_id id;
    share("\none\ntwo");
    weft_buffer_init(&delta, NULL);
    OK(weft_undo_create(&undo, ada, 1, NULL));
    set(ada, id_at(ada, 4), VALUES(JSON("$type", "\"heading\"")));
    mark(ada, 1, 3, "bold", "{}");
    OK(weft_undo_note(undo, ada, 0));
    OK(weft_rich_add_comment(&id, ada, WEFT_UTF8, 1, 3, VALUES(JSON("body", "\"?\""))));
    set(bob, WEFT_ID_ROOT, VALUES(JSON("title", "1")));
    sync_both();
    expect_changes(bob, "root 0+0,element 4+1,marks 1+2,comment 0+0,");
    expect_changes(bob, "");
    OK(weft_undo_undo(&delta, undo, ada)); // skips the comment
    type(bob, 0, "+");
    expect_merged("[title=1]('+')('one')('two')");
    expect_changes(bob, "element 5+1,marks 2+2,");
    weft_buffer_finish(&delta);
    weft_undo_destroy(undo);
}

static void print_value(void *out, const struct weft_rich_change *change)
{
    const struct weft_rich_value *value = &change->value;
    bool removed = value->type == WEFT_RICH_NONE;
    sprintf((char *)out + strlen(out), "%.*s=%.*s,", (int)value->key_size, value->key,
            removed ? 0 : (int)value->json_size, removed ? "" : (const char *)value->json);
}

Test(rich, each_key_of_the_root_is_reported_once_with_its_current_value)
{
    struct weft_undo *undo;
    struct weft_buffer delta;
    char shown[100] = "";
    share("text");
    weft_buffer_init(&delta, NULL);
    set(ada, WEFT_ID_ROOT, VALUES(JSON("a", "1"), JSON("b", "1")));
    set(ada, WEFT_ID_ROOT, VALUES(JSON("a", "2")));
    OK(weft_rich_changes(ada, WEFT_UTF8, print_value, shown));
    OK(weft_undo_create(&undo, ada, 1, NULL));
    set(ada, WEFT_ID_ROOT, VALUES(JSON("b", "3"), JSON("c", "3")));
    OK(weft_undo_note(undo, ada, 0));
    OK(weft_rich_changes(ada, WEFT_UTF8, NULL, NULL));
    OK(weft_undo_undo(&delta, undo, ada));
    OK(weft_rich_changes(ada, WEFT_UTF8, print_value, shown));
    cr_assert_str_eq(shown, "a=2,b=1,b=1,c=,", "%s", shown);
    weft_buffer_finish(&delta);
    weft_undo_destroy(undo);
}

// --------------------------------------------------------------------------------------- replacing

static bool print_range(void *out, const struct weft_rich_comment *comment)
{
    sprintf(out, "%d+%d", (int)comment->index, (int)comment->length);
    return true;
}

Test(rich, replacing_keeps_the_lines_boxes_and_comments_of_what_stays)
{
    struct weft_id id;
    char range[32] = "";
    put(ada, DOC(NODE("bulletList", ITEM("milk") "," ITEM("eggs"))));
    OK(weft_rich_add_comment(&id, ada, WEFT_UTF8, 6, 4, VALUES(JSON("body", "\"?\""))));
    sync_both();
    set(bob, id_at(bob, 5), VALUES(JSON("align", "1")));
    uint64_t seq = weft_doc_next_seq(ada, 1);
    put(ada, DOC(NODE("bulletList", ITEM("milk") "," ITEM("tea") "," ITEM("eggs"))));
    cr_assert_eq(weft_doc_next_seq(ada, 1) - seq, 4 + 2, "the text, one box and its line");
    expect_merged("bulletList(listItem(paragraph('milk'))listItem(paragraph('tea'))"
                  "listItem(paragraph[align=1]('eggs')))");
    OK(weft_rich_comments(bob, WEFT_UTF8, print_range, range));
    cr_assert_str_eq(range, "10+4");
}

Test(rich, a_concurrent_row_and_column_leave_a_hole_and_later_edits_move_no_text)
{
    put(ada, TABLE(ROW(CELL("one"))));
    sync_both();
    put(ada, TABLE(ROW(CELL("one")) "," ROW(CELL("below"))));
    put(bob, TABLE(ROW(CELL("one") "," CELL("right"))));
    expect_merged("table(tableRow(tableCell(paragraph('one'))tableCell(paragraph('right')))"
                  "tableRow(tableCell(paragraph('below'))tableCell[colspan=1][rowspan=1]()))");
    // Give the cells another order in the text than in the table.
    struct weft_buffer rows;
    struct weft_rich_path path;
    struct weft_buffer values;
    weft_buffer_init(&rows, NULL);
    weft_buffer_init(&values, NULL);
    OK(weft_rich_get(&values, ada, id_at(ada, 0)));
    OK(weft_rich_path(
        &path, ada,
        weft_rich_values_find((struct weft_rich_values){(void *)values.data, 2}, "$parent")->ref));
    OK(weft_rich_axis(&rows, ada, path.boxes[0], WEFT_SHAPE_ROW));
    set(ada, *(struct weft_id *)(void *)rows.data, VALUES(JSON("$order", "9")));
    put(ada, TABLE(ROW(CELL("below") "," CELL("new")) "," ROW(CELL("one") "," CELL("right"))));
    expect(ada, "table(tableRow(tableCell(paragraph('below'))tableCell(paragraph('new')))"
                "tableRow(tableCell(paragraph('one'))tableCell(paragraph('right'))))");
    cr_assert_eq(weft_doc_stats(ada).tombstones, 0);
    weft_buffer_finish(&values);
    weft_buffer_finish(&rows);
}

Test(rich, a_form_keeps_what_it_cannot_express)
{
#define MENTION "{'type':'mention','attrs':{'id':7}}"
    put(ada, DOC(NODE("callout",
                      NODE("paragraph", TEXT("Ask ") "," MENTION "," MARKED(" today", "red")) "," P(
                          "Second")) ",{'type':'paragraph'},{'type':'video'}," P("End")));
    put_over(ada, DOC(P("Ask @ada today") "," P("Second") "," P("End")),
             DOC(P("Please ask @ada today") "," P("Between") "," P("Second") "," NODE(
                 "heading", MARKED("End", "bold"))));
    expect(ada, "callout(paragraph('Please ask 'mention[id=7]' today'[red])paragraph('Between')"
                "paragraph('Second'))paragraph()video()heading('End'[bold])");
}

Test(rich, json_without_a_schema_gets_its_shapes_from_its_structure)
{
    put(ada, DOC(NODE("own", TEXT("a\\nb")) ",{'type':'own'},{'type':'rule'}," NODE(
                 "table", NODE("caption", TEXT("c"))) "," NODE("own", "{'type':'hard_break'}")));
    type(ada, 5, "+"); // an empty "own" has room for text
    expect(ada, "own('a\nb')own('+')rule()table(caption('c'))own(hard_break)");
}

Test(rich, bad_json_is_refused)
{
    static const char *const all[] = {
        "",
        "[]",
        "{'type':'doc'",
        "{'type':'doc','content':{}}",
        "{'type':'doc','content':[{}]}",
        P("not a document"),
        DOC("{'type':'text'}"),
        DOC("{'type':'p','attrs':{'$parent':1}}"),
        DOC("{'type':'p','attrs':{'a':1,'a':2}}"),
        DOC(NODE("p", MARKED("a", "x/y"))),
    };
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        struct weft_rich_tree *tree;
        cr_assert_eq(parse(&tree, NULL, all[i]), WEFT_MALFORMED, "%s", all[i]);
        weft_rich_tree_destroy(tree);
    }
}

// ----------------------------------------------------------------------------------------- meaning

static void expect_text(const struct weft_doc *doc, const char *text)
{
    struct weft_buffer found;
    weft_buffer_init(&found, NULL);
    OK(weft_doc_text(&found, doc));
    OK(weft_buffer_append(&found, "", 1));
    cr_assert_str_eq((const char *)found.data, text);
    weft_buffer_finish(&found);
}

static void expect_comment(const struct weft_doc *doc, const char *range)
{
    char found[32] = "";
    OK(weft_rich_comments(doc, WEFT_UTF8, print_range, found));
    cr_assert_str_eq(found, range);
}

Test(rich, text_typed_into_a_removed_row_keeps_its_cell_and_any_number_may_mend_it)
{
    const char *both =
        "table(tableRow(tableCell(paragraph('900')))tableRow(tableCell(paragraph('250'))))";
    put(ada, TABLE(ROW(CELL("900")) "," ROW(CELL("food"))));
    sync_both();
    put(ada, TABLE(ROW(CELL("900"))));
    type(bob, 9, "250");
    expect_merged(both);
    expect_text(ada, "\n900250");
    OK(weft_rich_mend(ada));
    OK(weft_rich_mend(bob));
    expect_merged(both);
    expect_text(ada, "\n900\n250");
}

Test(rich, restoring_keeps_a_removed_line_that_got_its_type_later_and_can_be_undone)
{
    struct weft_undo *undo;
    struct weft_buffer version;
    struct weft_buffer delta;
    weft_buffer_init(&version, NULL);
    weft_buffer_init(&delta, NULL);
    put(ada, DOC(P("900")));
    type(ada, 4, "\n");
    sync_both();
    set(ada, id_at(ada, 4), VALUES(JSON("$gone", "true")));
    OK(weft_doc_delete(ada, WEFT_UTF8, 4, 1));
    type(bob, 5, "250");
    expect_merged("paragraph('900')('250')");
    OK(weft_doc_version(&version, ada));
    put(ada, DOC(P("900") "," NODE("heading", TEXT("250"))));
    OK(weft_undo_create(&undo, ada, 1, NULL));
    OK(weft_doc_restore(ada, version.data, version.size));
    expect_merged("paragraph('900')('250')");
    OK(weft_undo_undo(&delta, undo, ada));
    expect_merged("paragraph('900')heading('250')");
    expect_text(ada, "\n900\n250");
    weft_undo_destroy(undo);
    weft_buffer_finish(&delta);
    weft_buffer_finish(&version);
}

Test(rich, a_line_that_was_mended_stays_when_a_second_removal_arrives)
{
    struct weft_doc *cem;
    OK(weft_doc_create(&cem, NULL));
    OK(weft_doc_set_agent(cem, 3));
    put(ada, DOC(P("one") "," P("two")));
    sync_both();
    pull(cem, ada);
    put(ada, DOC(P("one")));
    put(cem, DOC(P("one")));
    type(bob, 8, "late");
    sync_both();
    OK(weft_rich_mend(bob));
    pull(bob, cem);
    expect_merged("paragraph('one')paragraph('late')");
    weft_doc_destroy(cem);
}

#define EMPTY NODE("tableCell", NODE("paragraph", ""))
#define SHOWN(text) "tableCell(paragraph(" text "))"

Test(rich, a_new_column_or_row_leaves_the_empty_cells_where_they_are)
{
    put(ada,
        TABLE(ROW(CELL("a") "," CELL("b")) "," ROW(EMPTY "," EMPTY) "," ROW(EMPTY "," CELL("c"))));
    sync_both();
    put(ada,
        TABLE(ROW(CELL("a") "," EMPTY "," CELL("b")) "," ROW(EMPTY "," EMPTY "," EMPTY) "," ROW(
            EMPTY "," EMPTY "," CELL("x")) "," ROW(EMPTY "," EMPTY "," CELL("c"))));
    type(bob, 7, "3");
    type(bob, 6, "2");
    type(bob, 5, "1");
    expect_merged("table(tableRow(" SHOWN("'a'") SHOWN("")
                      SHOWN("'b'") ")"
                                   "tableRow(" SHOWN("'1'") SHOWN("")
                                       SHOWN("'2'") ")"
                                                    "tableRow(" SHOWN("") SHOWN("")
                                                        SHOWN("'x'") ")"
                                                                     "tableRow(" SHOWN("'3'")
                                                                         SHOWN("")
                                                                             SHOWN("'c'") "))");
}

Test(rich, a_row_without_cells_survives_an_edit_of_a_form)
{
#define SPANNED(text)                                                                              \
    TABLE(ROW("{'type':'tableCell','attrs':{'rowspan':2},'content':[" P(text) "]}") "," ROW(""))
    put(ada, SPANNED("one"));
    put_over(ada, SPANNED("one"), SPANNED("two"));
    expect(ada, "table(tableRow(tableCell[rowspan=2](paragraph('two')))tableRow())");
    put_over(ada, TABLE(ROW(CELL("two"))), TABLE(ROW(CELL("six"))));
    expect(ada, "table(tableRow(tableCell[rowspan=2](paragraph('six')))tableRow())");
}

Test(rich, a_line_that_is_gone_inside_code_stays_hidden_when_that_becomes_a_paragraph)
{
    put(ada, DOC(NODE("codeBlock", TEXT("a\\nb"))));
    type(ada, 4, "\nc");
    set(ada, id_at(ada, 4), VALUES(JSON("$gone", "true")));
    OK(weft_doc_delete(ada, WEFT_UTF8, 4, 1));
    put(ada, DOC(P("a") "," P("bc")));
    expect(ada, "paragraph('a')paragraph('bc')");
}

Test(rich, text_typed_into_a_joined_line_is_joined_too_and_stays_out_of_the_line_before)
{
    put(ada, DOC(P("one") "," P("two") "," P("six")));
    sync_both();
    put(ada, DOC(P("one") "," P("twosix")));
    type(bob, 12, "!");
    expect_merged("paragraph('one')paragraph('twosix!')");
    put(ada, DOC(P("one")));
    type(bob, 12, "?");
    expect_merged("paragraph('one')paragraph('?')");
}

Test(rich, undoing_a_block_leaves_it_to_those_who_typed_in_it_but_not_to_older_text)
{
    struct weft_undo *undo;
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    put(ada, DOC(P("Prices") "," P("old")));
    OK(weft_undo_create(&undo, ada, 1, NULL));
    OK(weft_doc_delete(ada, WEFT_UTF8, 8, 3));
    OK(weft_undo_note(undo, ada, 0));
    put(ada, DOC(P("Prices") "," NODE("paragraph", "") "," NODE("bulletList", ITEM("tea"))));
    OK(weft_undo_note(undo, ada, 1000));
    sync_both();
    type(bob, 12, "4");
    OK(weft_undo_undo(&delta, undo, ada));
    pull(bob, ada);
    expect(bob, "paragraph('Prices')paragraph()bulletList(listItem(paragraph('4')))");
    OK(weft_undo_undo(&delta, undo, ada));
    expect(ada, "paragraph('Prices')paragraph('old')");
    weft_undo_destroy(undo);
    weft_buffer_finish(&delta);
}

Test(rich, a_mark_grows_to_the_end_of_its_line_and_keeps_its_own_text_when_that_is_split)
{
    share("Due Friday\nend");
    mark(ada, 4, 10, "bold", "{}");
    type(bob, 10, "!\nnotes");
    type(bob, 7, "\n");
    expect_merged("('Due ''Fri'[bold])('day!'[bold])('notes')('end')");
}

Test(rich, a_suggestion_takes_in_nobody_elses_text)
{
    share("a big dog");
    mark(ada, 2, 9, "deletion", "{}");
    type(bob, 9, "!");
    type(bob, 6, "red ");
    expect_merged("('a ''big '[deletion]'red ''dog'[deletion]'!')");
}

static bool find_later(void *found, const struct weft_rich_note *note)
{
    *(bool *)found |= weft_rich_values_find(note->values, "$later") != NULL;
    return true;
}

Test(rich, hidden_marks_are_never_shown_but_survive_replacing_and_renewing)
{
    struct weft_doc *copy;
    put(ada, DOC(P("one two")));
    mark(ada, 1, 4, "$later", "1");
    put(ada, DOC(P("one six")));
    expect(ada, "paragraph('one six')");
    OK(weft_doc_create(&copy, NULL));
    OK(weft_rich_copy_initial(copy, ada));
    bool found = false;
    OK(weft_rich_notes(copy, find_later, &found));
    cr_assert(found);
    weft_doc_destroy(copy);
}

Test(rich, renewing_leaves_out_a_mark_that_refers_to_a_deleted_character)
{
    struct weft_id targets[2];
    struct weft_cursor from, to;
    struct weft_rich_writer *writer;
    uint32_t kinds;
    put(ada, DOC(P("one two")));
    OK(weft_doc_id_at(&targets[0], ada, WEFT_UTF8, 6));
    OK(weft_doc_id_at(&targets[1], ada, WEFT_UTF8, 7));
    OK(weft_doc_cursor_at(&from, ada, WEFT_UTF8, 1, WEFT_BEFORE));
    OK(weft_doc_cursor_at(&to, ada, WEFT_UTF8, 4, WEFT_AFTER));
    OK(weft_rich_writer_create(&writer, ada, WEFT_RUN_NOTES));
    OK(weft_rich_mark(writer, from, to, VALUES(REF("kept", targets[0]), REF("lost", targets[1]))));
    OK(weft_rich_commit(writer));
    weft_rich_writer_destroy(writer);
    OK(weft_doc_delete(ada, WEFT_UTF8, 7, 1));
    expect(ada, "paragraph('one'[kept=][lost=]' tw')");
    OK(weft_rich_copy_trimmed(&kinds, bob, ada));
    cr_assert_eq(kinds, 0);
    expect(bob, "paragraph('one'[kept=]' tw')");
}

Test(rich, a_comment_follows_lines_that_change_places_however_often)
{
    struct weft_id id;
    put(ada, DOC(P("call the bank") "," P("a long line that stays") "," P("pay the rent")));
    sync_both();
    OK(weft_rich_add_comment(&id, bob, WEFT_UTF8, 6, 8, VALUES(JSON("body", "\"?\""))));
    put(ada, DOC(P("pay the rent") "," P("a long line that stays") "," P("call the bank")));
    sync_both();
    expect_comment(ada, "42+8");
    put(ada, DOC(P("call the bank") "," P("pay the rent") "," P("a long line that stays")));
    expect_comment(ada, "6+8");
}

Test(rich, a_comment_stays_on_what_replaces_its_word_but_not_on_its_neighbours)
{
    struct weft_id id;
    share("on Monday at");
    OK(weft_rich_add_comment(&id, ada, WEFT_UTF8, 3, 6, VALUES(JSON("body", "\"?\""))));
    sync_both();
    OK(weft_doc_delete(ada, WEFT_UTF8, 3, 6));
    expect_comment(ada, "3+0");
    type(ada, 3, "Sunday noon");
    expect_comment(ada, "3+11");
}

Test(rich, the_content_of_an_inline_node_is_text_that_merges)
{
    struct weft_buffer json;
    put(ada, DOC(NODE("paragraph", TEXT("See") "," NODE("footnote", TEXT("Smith page")))));
    sync_both();
    put(ada, DOC(NODE("paragraph", TEXT("See") "," NODE("footnote", TEXT("Smith 2019 page")))));
    put(bob, DOC(NODE("paragraph", TEXT("See") "," NODE("footnote", TEXT("Smith page 12")))));
    sync_both();
    weft_buffer_init(&json, NULL);
    OK(weft_rich_json(&json, ada));
    OK(weft_buffer_append(&json, "", 1));
    for (char *quote; (quote = strchr((char *)json.data, '"'));)
        *quote = '\'';
    cr_assert_str_eq(
        (char *)json.data,
        DOC(NODE("paragraph", TEXT("See") "," NODE("footnote", TEXT("Smith 2019 page 12")))));
    weft_buffer_finish(&json);
}

// --------------------------------------------------------------------------------------- bad input

struct extent {
    uint32_t depth;
    uint64_t nodes;
    uint64_t marks;
};

static enum weft_status measure(void *context, const struct weft_rich_node *node)
{
    struct extent *extent = context;
    extent->depth = node->depth > extent->depth ? node->depth : extent->depth;
    extent->marks = node->marks.count > extent->marks ? node->marks.count : extent->marks;
    extent->nodes++;
    return WEFT_OK;
}

static struct extent extent_of(const struct weft_doc *doc, enum weft_status status)
{
    struct extent extent = {0};
    struct weft_rich_visitor visitor = {.enter = measure, .context = &extent};
    cr_assert_eq(weft_rich_visit(doc, WEFT_UTF8, 0, UINT64_MAX, &visitor), status);
    return extent;
}

Test(rich, a_cycle_of_parents_ends_where_it_would_repeat)
{
    struct weft_id boxes[2];
    share("\nx");
    struct weft_rich_writer *writer = begin(ada);
    OK(weft_rich_new(&boxes[0], writer, VALUES(JSON("$type", "\"a\""))));
    OK(weft_rich_new(&boxes[1], writer, VALUES(JSON("$type", "\"b\""), REF("$parent", boxes[0]))));
    OK(weft_rich_set(writer, boxes[0], VALUES(REF("$parent", boxes[1]))));
    OK(weft_rich_set(writer, id_at(ada, 0),
                     VALUES(JSON("$type", "\"p\""), REF("$parent", boxes[1]))));
    commit(writer);
    expect_merged("a(b(p('x')))");
}

Test(rich, a_depth_of_10000_is_cut_at_the_limit)
{
    struct weft_id box = WEFT_ID_ROOT;
    share("\nx");
    struct weft_rich_writer *writer = begin(ada);
    for (int i = 0; i < 10000; i++)
        OK(weft_rich_new(&box, writer, VALUES(REF("$parent", box))));
    OK(weft_rich_set(writer, id_at(ada, 0), VALUES(JSON("$type", "\"p\""), REF("$parent", box))));
    commit(writer);
    sync_both();
    cr_assert_eq(extent_of(bob, WEFT_OK).depth, WEFT_RICH_DEPTH_MAX + 2);
}

Test(rich, a_table_of_a_million_holes_is_shown_as_its_text_and_cannot_be_written)
{
    struct weft_id table;
    struct weft_id lanes[2];
    struct weft_id cell;
    struct weft_rich_tree *tree;
    share("\nx");
    struct weft_rich_writer *writer = begin(ada);
    OK(weft_rich_new(&table, writer, VALUES(JSON("$shape", "\"table\""))));
    for (int i = 0; i < 2000; i++)
        OK(weft_rich_new(&lanes[i % 2], writer,
                         VALUES(JSON("$shape", i % 2 ? "\"column\"" : "\"row\""),
                                JSON("$shown", "true"), REF("$parent", table))));
    OK(weft_rich_new(
        &cell, writer,
        VALUES(JSON("$shape", "\"cell\""), REF("$parent", lanes[0]), REF("$column", lanes[1]))));
    OK(weft_rich_set(writer, id_at(ada, 0), VALUES(JSON("$type", "\"p\""), REF("$parent", cell))));
    commit(writer);
    expect_merged("p('x')");
    OK(parse(&tree, NULL, TABLE(ROW("{'type':'tableCell','attrs':{'colspan':1e6}}"))));
    cr_assert_eq(weft_rich_replace(ada, tree, NULL), WEFT_LIMIT);
    expect(ada, "p('x')");
    weft_rich_tree_destroy(tree);
}

Test(rich, a_document_that_repeats_large_values_is_refused_but_can_be_replaced)
{
    static char large[15000];
    char key[16];
    memset(large, '1', sizeof(large) - 1);
    for (int i = 0; i < 100; i++)
        type(ada, 0, "\nx");
    for (int i = 0; i < 100; i++) {
        snprintf(key, sizeof(key), "m%d", i);
        mark(ada, 0, 200, key, "{}");
    }
    cr_assert_eq(extent_of(ada, WEFT_OK).marks, WEFT_RICH_MARKS_MAX);
    for (int i = 0; i < 60; i++) {
        snprintf(key, sizeof(key), "a%d", i);
        mark(ada, 0, 200, key, large);
    }
    cr_assert_lt(extent_of(ada, WEFT_LIMIT).nodes, 200);
    for (uint64_t i = 0; i < 200; i += 2)
        mark(ada, i, i + 1, "a0", NULL);
    cr_assert_eq(weft_rich_copy_initial(bob, ada), WEFT_LIMIT);
    put(ada, DOC(P("new")));
    expect(ada, "paragraph('new')");
}

Test(rich, a_document_with_too_many_stored_marks_is_read_and_restored_but_not_replaced)
{
    struct weft_rich_tree *tree;
    struct weft_buffer version;
    char key[16];
    weft_buffer_init(&version, NULL);
    put(ada, DOC(P("abcd")));
    OK(weft_doc_version(&version, ada));
    struct weft_rich_writer *writer = begin(ada);
    for (int i = 0; i < 300000; i++) {
        snprintf(key, sizeof(key), "m%06d", i);
        OK(weft_rich_mark(writer, WEFT_CURSOR_START, WEFT_CURSOR_END, VALUES(JSON(key, NULL))));
    }
    commit(writer);
    mark(ada, 1, 3, "m000070", "{}");
    mark(ada, 1, 2, "m000071", "{}");
    mark(ada, 2, 4, "m299999", "{}");

    uint64_t atoms = weft_doc_stats(ada).atoms;
    OK(parse(&tree, ada, DOC(P("new"))));
    cr_assert_eq(weft_rich_replace(ada, tree, NULL), WEFT_LIMIT);
    cr_assert_eq(weft_doc_stats(ada).atoms, atoms);
    expect(ada, "paragraph('a'[m000070][m000071]'b'[m000070][m299999]'c'[m299999]'d')");
    OK(weft_doc_restore(ada, version.data, version.size));
    OK(weft_rich_replace(ada, tree, NULL));
    expect(ada, "paragraph('new')");
    weft_rich_tree_destroy(tree);
    weft_buffer_finish(&version);
}

static bool count_comment(void *count, const struct weft_rich_comment *comment)
{
    (void)comment;
    ++*(size_t *)count;
    return true;
}

Test(rich, replies_to_a_comment_that_was_often_changed_are_listed_in_linear_time)
{
    struct weft_rich_writer *writer;
    struct weft_id thread;
    struct weft_id reply;
    size_t count = 0;
    type(ada, 0, "x");
    OK(weft_rich_add_comment(&thread, ada, WEFT_UTF8, 0, 1, VALUES(JSON("body", "1"))));
    OK(weft_rich_writer_create(&writer, ada, WEFT_RUN_COMMENTS));
    for (int i = 0; i < 40000; i++)
        if (weft_rich_set(writer, thread, VALUES(JSON("removed", "false"))) ||
            weft_rich_new(&reply, writer, VALUES(REF("$parent", thread))))
            cr_assert_fail();
    commit(writer);
    clock_t start = clock();
    OK(weft_rich_comments(ada, WEFT_UTF8, count_comment, &count));
    cr_assert_eq(count, 40001);
    cr_assert_lt(clock() - start, 5 * CLOCKS_PER_SEC); // of the processor; it needs about 0.03
}

Test(rich, a_writer_refuses_bad_notes_and_a_document_that_has_changed)
{
    static char large[WEFT_RICH_NOTE_BYTES_MAX + 1];
    struct weft_rich_writer *writer = begin(ada);
    memset(large, '1', sizeof(large) - 1);
    cr_assert_eq(weft_rich_set(writer, WEFT_ID_ROOT, VALUES(JSON("a", "{"))), WEFT_MALFORMED);
    cr_assert_eq(weft_rich_set(writer, WEFT_ID_ROOT, VALUES(JSON("a", large))), WEFT_LIMIT);
    cr_assert_eq(weft_rich_set(writer, WEFT_ID_ROOT, VALUES(JSON("a", "1"), JSON("a", "2"))),
                 WEFT_INVALID);
    cr_assert_eq(weft_rich_set(writer, (struct weft_id){5, 0}, VALUES(JSON("a", "1"))),
                 WEFT_NOT_FOUND);
    OK(weft_rich_set(writer, WEFT_ID_ROOT, VALUES(JSON("a", "1"))));
    type(ada, 0, "x");
    cr_assert_eq(weft_rich_commit(writer), WEFT_CONFLICT);
    weft_rich_writer_destroy(writer);
    expect(ada, "('x')");
}

Test(rich, running_out_of_memory_anywhere_leaves_a_sound_document)
{
    struct weft_rich_tree *trees[2];
    enum weft_status status = WEFT_NO_MEMORY;
    put(ada, TABLE(ROW(CELL("one") "," NODE("tableCell", NODE("own", MARKED("two", "red"))))));
    OK(parse(&trees[0], NULL, DOC(P("one") "," P("two"))));
    OK(parse(&trees[1], NULL, DOC(P("one") "," NODE("bulletList", ITEM("three")) "," P("two"))));
    for (uint64_t failing = 0; status == WEFT_NO_MEMORY; failing++) {
        struct test_allocator memory = test_allocator_make();
        struct weft_allocator allocator = test_allocator_use(&memory);
        struct weft_doc *docs[2];
        for (int i = 0; i < 2; i++)
            OK(weft_doc_create(&docs[i], &(struct weft_doc_options){.allocator = &allocator}));
        OK(weft_doc_set_agent(docs[0], 3));
        pull(docs[0], ada);
        memory.fail_from = memory.calls + failing;
        memory.fail_count = 1;
        status =
            weft_rich_replace(docs[0], trees[1], &(struct weft_rich_replace_options){trees[0]});
        if (status == WEFT_OK)
            status = weft_rich_copy_initial(docs[1], docs[0]);
        cr_assert(status == WEFT_NO_MEMORY || status == WEFT_OK, "status %d", status);
        status = memory.calls > memory.fail_from ? WEFT_NO_MEMORY : status;
        memory.fail_from = UINT64_MAX;
        cr_assert_null(weft_doc_check(docs[0]));
        extent_of(docs[0], WEFT_OK);
        weft_doc_destroy(docs[0]);
        weft_doc_destroy(docs[1]);
        cr_assert_eq(memory.used, 0);
    }
    weft_rich_tree_destroy(trees[0]);
    weft_rich_tree_destroy(trees[1]);
}

static bool measure_query(void *context, const struct weft_rich_stretch *stretch)
{
    (void)stretch;
    *(uint64_t *)context = weft_doc_stats(ada).memory;
    return false;
}

Test(rich, suggestions_in_many_pieces_take_a_limited_amount_of_memory)
{
    enum { KEYS = 60, SUGGESTIONS = 600, LONG_TEXT = 600000 }; // 2.3 million pieces
    static char text[LONG_TEXT + 1];
    static char keys[KEYS][16];
    struct weft_rich_value marks[KEYS];
    struct weft_cursor from;
    struct weft_cursor to;
    for (int i = 0; i < KEYS; i++) {
        snprintf(keys[i], sizeof(keys[i]), "mark%d", i);
        marks[i] = JSON(i > 0 ? keys[i] : "insertion", "{}");
    }
    type(ada, 0, memset(text, 'a', LONG_TEXT));
    OK(weft_doc_cursor_at(&from, ada, WEFT_UTF8, 0, WEFT_BEFORE));
    OK(weft_doc_cursor_at(&to, ada, WEFT_UTF8, 64, WEFT_AFTER));
    struct weft_rich_writer *writer = begin(ada);
    for (int i = 0; i < SUGGESTIONS; i++)
        OK(weft_rich_mark(writer, from, to, (struct weft_rich_values){marks, KEYS}));
    commit(writer);
    for (uint64_t index = 63; index > 0; index--)
        type(ada, index, "b");

    uint64_t bytes = 0;
    OK(weft_rich_marks(ada, WEFT_UTF8, 0, LONG_TEXT, measure_query, &bytes));
    cr_assert(bytes > 32 << 20 && bytes < 128 << 20, "%llu", (unsigned long long)bytes);
}
