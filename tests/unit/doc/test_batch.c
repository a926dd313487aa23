// SPDX-License-Identifier: MIT
// Many edits at once: their memory is reserved before the first of them changes anything.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/doc.h>

enum { LENGTH = 200000 };

static struct weft_doc *make(uint64_t agent)
{
    struct weft_doc *doc = NULL;
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, agent), WEFT_OK);
    return doc;
}

static void pull(struct weft_doc *into, const struct weft_doc *from)
{
    struct weft_buffer version, delta;
    struct weft_apply_result result;
    weft_buffer_init(&version, NULL);
    weft_buffer_init(&delta, NULL);
    cr_assert_eq(weft_doc_version(&version, into), WEFT_OK);
    cr_assert_eq(weft_doc_delta_since(&delta, from, version.data, version.size), WEFT_OK);
    cr_assert_eq(weft_doc_apply(&result, into, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    weft_buffer_finish(&version);
    weft_buffer_finish(&delta);
}

Test(batch, one_delta_can_split_a_document_at_every_position)
{
    static uint8_t paste[LENGTH];
    memset(paste, 'a', sizeof(paste));
    struct weft_doc *ann = make(1), *ben = make(2);
    cr_assert_eq(weft_doc_insert(ann, WEFT_SCALARS, 0, paste, sizeof(paste)), WEFT_OK);
    pull(ben, ann);
    for (uint64_t at = LENGTH - 1; at > 1; at -= 2)
        cr_assert_eq(weft_doc_insert(ann, WEFT_SCALARS, at, (const uint8_t *)"b", 1), WEFT_OK);
    pull(ben, ann);
    struct weft_digest anns, bens;
    cr_assert_eq(weft_doc_digest(&anns, ann), WEFT_OK);
    cr_assert_eq(weft_doc_digest(&bens, ben), WEFT_OK);
    cr_assert_arr_eq(anns.bytes, bens.bytes, sizeof(anns.bytes));
    cr_assert_eq(weft_doc_check(ben), WEFT_OK);
    weft_doc_destroy(ann);
    weft_doc_destroy(ben);
}

static void check_memory_and_destroy(struct weft_doc *doc, const uint8_t *text, size_t size)
{
    struct weft_buffer read;
    weft_buffer_init(&read, NULL);
    cr_assert_eq(weft_doc_text(&read, doc), WEFT_OK);
    cr_assert_eq(read.size, size);
    cr_assert_arr_eq(read.data, text, size);
    cr_expect_lt(weft_doc_stats(doc).memory, size + size / 4);
    weft_buffer_finish(&read);
    weft_doc_destroy(doc);
}

Test(batch, a_long_text_with_accents_takes_little_more_memory_than_its_bytes)
{
    static const char phrase[] = "Gr\xc3\xbc\xc3\x9f Gott aus M\xc3\xbcnchen. ";
    static uint8_t text[(sizeof(phrase) - 1) * 30000];
    for (size_t i = 0; i < sizeof(text); i++)
        text[i] = (uint8_t)phrase[i % (sizeof(phrase) - 1)];
    struct weft_doc *created = make(1), *received = make(2), *loaded;
    cr_assert_eq(weft_doc_insert_initial(created, text, sizeof(text)), WEFT_OK);
    struct weft_buffer parts[3];
    for (int i = 0; i < 3; i++)
        weft_buffer_init(&parts[i], NULL);
    pull(received, created);
    cr_assert_eq(weft_doc_snapshot(&parts[0], &parts[1], &parts[2], created), WEFT_OK);
    struct weft_snapshot snapshot = {parts[0].data, parts[0].size, parts[1].data,
                                     parts[1].size, parts[2].data, parts[2].size};
    cr_assert_eq(weft_doc_load(&loaded, &snapshot, NULL), WEFT_OK);
    check_memory_and_destroy(created, text, sizeof(text));
    check_memory_and_destroy(received, text, sizeof(text));
    check_memory_and_destroy(loaded, text, sizeof(text));
    for (int i = 0; i < 3; i++)
        weft_buffer_finish(&parts[i]);
}
