// SPDX-License-Identifier: MIT
// Implements repeat.h with the calls that a node makes.
#include "repeat.h"

#include <stdio.h>
#include <stdlib.h>

#include <weft/doc.h>
#include <weft/history.h>

#include "codec/forks.h"

static void must(enum weft_status status)
{
    if (status != WEFT_OK) {
        fprintf(stderr, "repeat: %s\n", weft_status_text(status));
        exit(1);
    }
}

static struct weft_doc *create(uint64_t agent)
{
    struct weft_doc *doc;
    must(weft_doc_create(&doc, NULL));
    must(weft_doc_set_agent(doc, agent));
    return doc;
}

static void apply(struct weft_doc *doc, const struct weft_buffer *delta)
{
    struct weft_apply_result result;
    must(weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta->data, delta->size));
}

static void type(struct weft_doc *doc, const char *text, size_t size)
{
    must(weft_doc_insert(doc, WEFT_SCALARS, weft_doc_length(doc, WEFT_SCALARS),
                         (const uint8_t *)text, size));
}

__attribute__((noinline)) static void time_known(struct weft_doc *doc,
                                                 const struct weft_buffer *delta)
{
    struct weft_id at;
    must(weft_doc_check_delta(&at, doc, NULL, 0, delta->data, delta->size));
    apply(doc, delta);
}

/// @return what is left of the text.
__attribute__((noinline)) static uint64_t time_deleted(struct weft_doc *doc,
                                                       const struct weft_buffer *delta)
{
    apply(doc, delta);
    return weft_doc_length(doc, WEFT_SCALARS);
}

/// Each types a character in turn, into their own text; `all` has them all.
static void send_again(uint64_t edits, uint64_t authors)
{
    struct weft_doc *all = create(authors + 1);
    struct weft_buffer delta;
    weft_buffer_init(&delta, NULL);
    struct weft_doc **docs = calloc(authors, sizeof(*docs));
    for (uint64_t i = 0; docs != NULL && i < edits; i++) {
        uint64_t author = i % authors;
        if (docs[author] == NULL)
            docs[author] = create(author + 1);
        type(docs[author], "\xc3\xa9", 2);
        delta.size = 0;
        must(weft_doc_delta_own(&delta, docs[author], author + 1, i / authors));
        apply(all, &delta);
    }
    delta.size = 0;
    must(weft_doc_delta_own(&delta, docs[0], 1, 0));
    time_known(all, &delta);
    for (uint64_t i = 0; i < authors; i++)
        weft_doc_destroy(docs[i]);
    free(docs);
    weft_doc_destroy(all);
    weft_buffer_finish(&delta);
}

/// Every second character is deleted, and one is restored, before all delete everything.
static void delete_again(uint64_t edits, uint64_t authors)
{
    struct weft_doc *doc = create(authors + 1);
    struct weft_buffer text;
    struct weft_buffer version;
    struct weft_buffer delta;
    weft_buffer_init(&text, NULL);
    weft_buffer_init(&version, NULL);
    weft_buffer_init(&delta, NULL);
    for (uint64_t i = 0; i < edits; i++)
        type(doc, "x", 1);
    must(weft_doc_delta_since(&text, doc, NULL, 0));
    for (uint64_t i = 0; i < edits / 2; i++)
        must(weft_doc_delete(doc, WEFT_SCALARS, i, 1));
    must(weft_doc_version(&version, doc));
    must(weft_doc_delete(doc, WEFT_SCALARS, 0, 1));
    must(weft_doc_restore(doc, version.data, version.size));
    for (uint64_t author = 1; author <= authors; author++) {
        struct weft_doc *other = create(author);
        apply(other, &text);
        must(weft_doc_delete(other, WEFT_SCALARS, 0, edits));
        delta.size = 0;
        must(weft_doc_delta_own(&delta, other, author, 0));
        must(time_deleted(doc, &delta) == 0 ? WEFT_OK : WEFT_INVALID);
        weft_doc_destroy(other);
    }
    weft_doc_destroy(doc);
    weft_buffer_finish(&text);
    weft_buffer_finish(&version);
    weft_buffer_finish(&delta);
}

void repeat_messages(uint64_t edits, uint64_t authors)
{
    send_again(edits, authors);
    delete_again(edits, authors);
}
