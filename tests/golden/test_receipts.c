// SPDX-License-Identifier: MIT
// Receipts: what they say about an atom, and that weft writes the same bytes for the same sender.
#include <criterion/criterion.h>

#include <weft/labels.h>

#include "golden.h"
#include "tests/support/deltas.h"

enum { TYPIST = 1, RECORDER = 9, TYPED = 4 };

static struct weft_doc *typed_document(void)
{
    struct weft_doc *doc;
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, TYPIST), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_UTF8, 0, (const uint8_t *)"milk", TYPED), WEFT_OK);
    return doc;
}

/// Applies a payload as the next receipt of the recorder.
static void apply_receipt(struct weft_doc *doc, struct span payload)
{
    uint64_t seq = weft_doc_next_seq(doc, RECORDER);
    struct weft_run run = {.kind = WEFT_RUN_RECEIPT,
                           .agent = RECORDER,
                           .length = 1,
                           .seq = seq,
                           .lamport = TYPED + 1 + seq,
                           .text = payload.data,
                           .text_size = payload.size};
    struct weft_buffer delta;
    struct weft_apply_result result;
    weft_buffer_init(&delta, NULL);
    delta_of_runs(&delta, &run, 1);
    cr_assert_eq(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta.data, delta.size), WEFT_OK);
    cr_assert_eq(result.atoms_applied, 1);
    weft_buffer_finish(&delta);
}

static bool take_run(void *context, const struct weft_run *run)
{
    *(struct weft_run *)context = *run;
    return true;
}

/// Checks the receipt that weft writes when the sender has sent the atoms from `first` on.
static void check_written(struct golden *golden)
{
    struct span described = golden_bytes(golden, "sender");
    struct weft_sender sender = {.person = {described.data[1]},
                                 .name = described.data + 2,
                                 .name_size = described.size - 2,
                                 .recorder = {.agent = RECORDER}};
    struct weft_mark since = {.rows = described.data[0] > 0, .length = described.data[0]};
    struct weft_doc *doc = typed_document();
    struct weft_recorded recorded;
    struct weft_run run = {0};
    cr_assert_eq(weft_doc_record_sender(&recorded, doc, since, &sender), WEFT_OK);
    weft_doc_visit_runs(doc, take_run, &run);
    golden_check_bytes(golden, "first", (struct span){run.text, run.text_size});
    weft_doc_destroy(doc);
}

Test(golden, receipts)
{
    static const char *const parts[] = {"first", "second", "third"};
    static const char *const statuses[] = {"unverified", "verified", "guest", "on behalf",
                                           "passed on"};
    struct golden golden;
    golden_open(&golden, "receipts.txt");
    while (golden_next(&golden)) {
        struct weft_doc *doc = typed_document();
        struct weft_author author;
        for (size_t i = 0; i < 3 && golden_has(&golden, parts[i]); i++)
            apply_receipt(doc, golden_bytes(&golden, parts[i]));
        for (uint64_t seq = 0; seq < TYPED; seq = author.end) {
            cr_assert_eq(weft_doc_find_author(&author, doc, (struct weft_id){TYPIST, seq}),
                         WEFT_OK);
            char text[WEFT_AUTHOR_BYTES_MAX + 1] = "";
            weft_author_format((uint8_t *)text, &author);
            golden_say(&golden, "from %d \"%s\" person %02x %s", (int)seq, text, author.person[0],
                       statuses[author.status]);
        }
        if (golden_has(&golden, "sender"))
            check_written(&golden);
        golden_check_said(&golden);
        weft_doc_destroy(doc);
    }
    golden_close(&golden, 12);
}
