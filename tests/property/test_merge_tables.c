// SPDX-License-Identifier: MIT
// The laws of rows, on random tables with few, repeated values:
//
//   1. A row that somebody left alone stays that row: its cells keep their elements.
//   2. A row that somebody added is in the result, whole. Two are one only if they are the same.
#include <criterion/criterion.h>
#include <string.h>

#include "rich/formats/format.h"
#include "tests/property/senders.h"
#include "tests/support/documents.h"

enum { COLUMNS = 3, VALUES = 3, ROWS = VALUES * VALUES * VALUES, CORRECTOR = 500 };

// Each cell has four bytes in the text, with its "\n". The first row is the header.
enum { ROW_BYTES = 4 * COLUMNS };

/// Each row is a number below ROWS, whose digits are its values. No two are equal.
struct table {
    unsigned rows[ROWS];
    size_t count;
    bool is_renamed; // its last column
};

static void insert_row(struct table *table, size_t at, unsigned row)
{
    memmove(&table->rows[at + 1], &table->rows[at], (table->count++ - at) * sizeof(row));
    table->rows[at] = row;
}

static unsigned remove_row(struct table *table, size_t at)
{
    unsigned row = table->rows[at];
    memmove(&table->rows[at], &table->rows[at + 1], (--table->count - at) * sizeof(row));
    return row;
}

static struct table all_rows(void)
{
    struct table table = {0};
    for (unsigned row = 0; row < ROWS; row++)
        insert_row(&table, row, row);
    return table;
}

/// Moves one to three rows from `unused` to a table. Most go to its start or its end.
static struct table with_new_rows(struct random *random, struct table table, struct table *unused)
{
    for (uint64_t left = random_between(random, 1, 3); left > 0; left--) {
        size_t places[] = {0, table.count, random_below(random, table.count + 1)};
        unsigned row = remove_row(unused, random_below(random, unused->count));
        insert_row(&table, places[random_below(random, 3)], row);
    }
    return table;
}

static void append_row(struct markdown *text, unsigned row)
{
    static const char *const values[COLUMNS][VALUES] = {
        {"Mon", "Tue", "Wed"}, {"Ada", "Ben", "Eve"}, {"car", "tea", "gym"}};
    for (size_t x = 0; x < COLUMNS; x++, row /= VALUES) {
        append(text, "| ");
        append(text, values[x][row % VALUES]);
        append(text, " ");
    }
    append(text, "|\n");
}

static struct markdown markdown_of(const struct table *table)
{
    struct markdown text = {"| Day | Who | "};
    append(&text, table->is_renamed ? "Use" : "Job");
    append(&text, " |\n| --- | --- | --- |\n");
    for (size_t y = 0; y < table->count; y++)
        append_row(&text, table->rows[y]);
    return text;
}

static struct weft_doc *document_of(const struct property *p, const struct table *table)
{
    struct weft_doc *doc;
    struct markdown text = markdown_of(table);
    CHECK_OK(p, weft_doc_create(&doc, NULL));
    CHECK_OK(p, weft_doc_set_agent(doc, 100));
    put_markdown(p, doc, &text);
    return doc;
}

/// Checks that two documents have the same elements in one row each.
static void check_same_row(const struct property *p, struct weft_doc *a, size_t a_row,
                           struct weft_doc *b, size_t b_row)
{
    for (size_t i = 0; i < ROW_BYTES; i++) {
        struct weft_id ids[2];
        CHECK_OK(p, weft_doc_id_at(&ids[0], a, WEFT_UTF8, (a_row + 1) * ROW_BYTES + i));
        CHECK_OK(p, weft_doc_id_at(&ids[1], b, WEFT_UTF8, (b_row + 1) * ROW_BYTES + i));
        CHECK(p, ids[0].agent == ids[1].agent && ids[0].seq == ids[1].seq, "row %zu, byte %zu",
              a_row, i);
    }
}

Test(merge_tables, a_row_that_is_left_alone_keeps_its_elements)
{
    for (struct property p = property_start("rows stay", 1000); property_next(&p);) {
        struct table unused = all_rows();
        struct table before = with_new_rows(&p.random, (struct table){0}, &unused);
        before = with_new_rows(&p.random, before, &unused);
        struct table after = before;
        if (random_permille(&p.random, 500))
            remove_row(&after, random_below(&p.random, after.count));
        after = with_new_rows(&p.random, after, &unused);
        if (after.count == before.count) // the same text could come from changing some cells
            after = with_new_rows(&p.random, after, &unused);
        after.is_renamed = random_permille(&p.random, 200);

        struct markdown text = markdown_of(&after);
        struct weft_doc *base = document_of(&p, &before);
        struct weft_doc *doc = edited(&p, base, 1, &text);
        for (size_t a = 0; a < before.count; a++)
            for (size_t b = 0; b < after.count; b++)
                if (before.rows[a] == after.rows[b])
                    check_same_row(&p, base, a, doc, b);
        weft_doc_destroy(doc);
        weft_doc_destroy(base);
    }
}

/// Merges two tables, and checks that the result has each row of either once, and nothing else.
static void check_union(struct property *p, const struct table *before, const struct table sides[2])
{
    struct markdown texts[] = {markdown_of(&sides[0]), markdown_of(&sides[1])};
    struct weft_doc *base = document_of(p, before);
    struct weft_doc *doc = edited(p, base, 2, &texts[0]);
    struct weft_doc *sent = edited(p, base, random_permille(&p->random, 500) ? 1 : 3, &texts[1]);
    merge(p, doc, base, sent, CORRECTOR, random_permille(&p->random, 500));

    struct weft_buffer result;
    weft_buffer_init(&result, NULL);
    CHECK_OK(p, format_write(&result, doc, DOC_FORMAT_MARKDOWN, TEXT_BYTES));
    CHECK_OK(p, weft_buffer_append(&result, "", 1));
    const char *merged = (const char *)result.data;
    size_t size = strlen(markdown_of(&(struct table){0}).bytes);
    for (unsigned row = 0; row < ROWS; row++) {
        struct markdown line = {""};
        append_row(&line, row);
        if (!strstr(texts[0].bytes, line.bytes) && !strstr(texts[1].bytes, line.bytes))
            continue;
        CHECK(p, strstr(merged, line.bytes), "%sis not in\n%s", line.bytes, merged);
        size += strlen(line.bytes);
    }
    CHECK(p, strlen(merged) == size, "there is more in\n%s", merged);

    weft_buffer_finish(&result);
    weft_doc_destroy(sent);
    weft_doc_destroy(doc);
    weft_doc_destroy(base);
}

Test(merge_tables, rows_that_two_people_add_are_all_there_whole)
{
    for (struct property p = property_start("both add rows", 1000); property_next(&p);) {
        struct table unused = all_rows();
        struct table before = with_new_rows(&p.random, (struct table){0}, &unused);
        struct table sides[2];
        for (size_t i = 0; i < 2; i++)
            sides[i] = with_new_rows(&p.random, before, &unused);
        check_union(&p, &before, sides);
    }
}

Test(merge_tables, a_row_is_no_copy_of_two_rows_that_have_its_cells_between_them)
{
    for (struct property p = property_start("cells of two rows", 100); property_next(&p);) {
        // The first of the two differs from it in the last cell, and the second in the first.
        unsigned row = (unsigned)random_below(&p.random, ROWS);
        struct table before = {{(row + VALUES) % ROWS}, .count = 1};
        struct table sides[] = {before, before};
        size_t single = random_below(&p.random, 2);
        insert_row(&sides[single], 1, row);
        insert_row(&sides[!single], 1, (row + ROWS / VALUES) % ROWS);
        insert_row(&sides[!single], 2, row - row % VALUES + (row + 1) % VALUES);
        check_union(&p, &before, sides);
    }
}

Test(merge_tables, rows_that_both_add_alike_are_there_once)
{
    for (struct property p = property_start("the same rows", 200); property_next(&p);) {
        struct table unused = all_rows();
        struct table before = with_new_rows(&p.random, (struct table){0}, &unused);
        struct table after = with_new_rows(&p.random, before, &unused);
        check_union(&p, &before, (struct table[]){after, after});
    }
}
