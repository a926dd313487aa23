// SPDX-License-Identifier: MIT
// Sorts, compares and checks the keys and values of rich text.
#include "rich/rich_values.h"

#include <stdlib.h>

#include "base/json_scan.h"
#include "base/utf8.h"

enum {
    PAIR_BYTES_MAX = 7, // two sizes and the type
    REF_BYTES_MAX = 16,
    INSERTION_SORT_MAX = 8, // values; most nodes have fewer, and qsort() is slow to start
};

const struct weft_rich_value *weft_rich_values_find(struct weft_rich_values values, const char *key)
{
    for (size_t i = 0; i < values.count; i++)
        if (span_equal(rich_values_key(&values.all[i]), span_of_text(key)))
            return &values.all[i];
    return NULL;
}

struct weft_rich_value rich_values_make(enum notes_word key, struct span json)
{
    struct span word = notes_word(key);
    return (struct weft_rich_value){
        .key = word.data,
        .key_size = word.size,
        .type = json.data ? WEFT_RICH_JSON : WEFT_RICH_NONE,
        .json = json.data,
        .json_size = json.size,
    };
}

struct weft_rich_value rich_values_make_ref(enum notes_word key, struct weft_id ref)
{
    struct weft_rich_value value = rich_values_make(key, (struct span){NULL, 0});
    value.type = WEFT_RICH_REF;
    value.ref = ref;
    return value;
}

static int compare_keys(const void *a, const void *b)
{
    return span_compare(rich_values_key(a), rich_values_key(b));
}

const struct weft_rich_value *rich_values_search(struct weft_rich_values values, struct span key)
{
    struct weft_rich_value wanted = {.key = key.data, .key_size = key.size};
    if (values.count == 0)
        return NULL;
    return bsearch(&wanted, values.all, values.count, sizeof(wanted), compare_keys);
}

struct span rich_values_get(struct weft_rich_values values, enum notes_word key)
{
    const struct weft_rich_value *value = rich_values_search(values, notes_word(key));
    if (!value || value->type != WEFT_RICH_JSON)
        return (struct span){NULL, 0};
    return rich_values_json(value);
}

const struct weft_rich_value *rich_values_find_mark(struct weft_rich_values marks, const char *type)
{
    for (size_t i = 0; i < marks.count; i++) {
        struct span key = rich_values_key(&marks.all[i]);
        if (span_is(span_split(&key, '/'), type))
            return &marks.all[i];
    }
    return NULL;
}

void rich_values_sort(struct weft_buffer *buffer, size_t start)
{
    size_t count = (buffer->size - start) / sizeof(struct weft_rich_value);
    if (count < 2)
        return;
    struct weft_rich_value *all = (void *)(buffer->data + start);
    if (count > INSERTION_SORT_MAX) {
        qsort(all, count, sizeof(*all), compare_keys);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        struct weft_rich_value value = all[i];
        size_t at = i;
        for (; at > 0 && compare_keys(&all[at - 1], &value) > 0; at--)
            all[at] = all[at - 1];
        all[at] = value;
    }
}

// The pieces of a marked text borrow the very same bytes, which then need not be read each time.
static bool same_bytes(struct span a, struct span b)
{
    return (a.data == b.data && a.size == b.size) || span_equal(a, b);
}

bool rich_values_same_key(const struct weft_rich_value *a, const struct weft_rich_value *b)
{
    return same_bytes(rich_values_key(a), rich_values_key(b));
}

bool rich_values_same(const struct weft_rich_value *a, const struct weft_rich_value *b)
{
    if (a->type != b->type)
        return false;
    if (a->type == WEFT_RICH_REF)
        return payload_refs_equal(a->ref, b->ref);
    return a->type == WEFT_RICH_NONE || same_bytes(rich_values_json(a), rich_values_json(b));
}

bool rich_values_equal(struct weft_rich_values a, struct weft_rich_values b)
{
    if (a.count != b.count)
        return false;
    for (size_t i = 0; i < a.count; i++)
        if (!rich_values_same_key(&a.all[i], &b.all[i]) || !rich_values_same(&a.all[i], &b.all[i]))
            return false;
    return true;
}

// Appends `wanted` unless `have`, which may be NULL, is already equal to it.
static enum weft_status add_change(struct weft_buffer *out, const struct weft_rich_value *have,
                                   const struct weft_rich_value *wanted)
{
    if (have ? rich_values_same(have, wanted) : wanted->type == WEFT_RICH_NONE)
        return WEFT_OK;
    if (have && have->type == WEFT_RICH_JSON && wanted->type == WEFT_RICH_JSON) {
        struct weft_buffer canonical;
        weft_buffer_init(&canonical, &out->allocator);
        enum weft_status status = json_scan_canonical(&canonical, rich_values_json(have));
        bool equal = span_equal(span_of_buffer(&canonical), rich_values_json(wanted));
        weft_buffer_finish(&canonical);
        if (status != WEFT_OK || equal)
            return status;
    }
    return weft_buffer_append(out, wanted, sizeof(*wanted));
}

enum weft_status rich_values_changes(struct weft_buffer *out, struct weft_rich_values have,
                                     struct weft_rich_values wanted)
{
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < wanted.count && status == WEFT_OK; i++)
        status = add_change(out, rich_values_search(have, rich_values_key(&wanted.all[i])),
                            &wanted.all[i]);
    for (size_t i = 0; i < have.count && status == WEFT_OK; i++) {
        const struct weft_rich_value *old = &have.all[i];
        struct weft_rich_value removal = {.key = old->key, .key_size = old->key_size};
        if (old->type != WEFT_RICH_REF && !rich_values_search(wanted, rich_values_key(old)))
            status = weft_buffer_append(out, &removal, sizeof(removal));
    }
    return status;
}

enum weft_status rich_values_check(struct weft_rich_values values)
{
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        if ((unsigned)value->type > WEFT_RICH_JSON ||
            (i > 0 && compare_keys(value - 1, value) == 0))
            return WEFT_INVALID;
        if (!utf8_is_valid(rich_values_key(value)) ||
            (value->type == WEFT_RICH_JSON &&
             !json_scan_is_valid(rich_values_json(value), NOTES_JSON_DEPTH_MAX)))
            return WEFT_MALFORMED;
    }
    return WEFT_OK;
}

bool rich_values_fit(struct weft_rich_values values)
{
    uint64_t size = 0;
    for (size_t i = 0; i < values.count; i++) {
        const struct weft_rich_value *value = &values.all[i];
        size += PAIR_BYTES_MAX + (uint64_t)value->key_size;
        size += value->type == WEFT_RICH_JSON ? value->json_size : REF_BYTES_MAX;
    }
    return size <= WEFT_RICH_NOTE_BYTES_MAX;
}
