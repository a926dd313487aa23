// SPDX-License-Identifier: MIT
// Small operations on the keys and values of rich text.
// May include: base, codec/rich_notes.h, rich/rich_work.h.
#ifndef WEFT_RICH_VALUES_H
#define WEFT_RICH_VALUES_H

#include "base/spans.h"
#include "codec/rich_notes.h"
#include "rich/rich_work.h"

static inline struct span rich_values_key(const struct weft_rich_value *value)
{
    return (struct span){value->key, value->key_size};
}

static inline struct span rich_values_json(const struct weft_rich_value *value)
{
    return (struct span){value->json, value->json_size};
}

/// Returns the array of values that a buffer holds.
static inline struct weft_rich_values rich_values_of(const struct weft_buffer *buffer)
{
    return (struct weft_rich_values){(const void *)buffer->data,
                                     buffer->size / sizeof(struct weft_rich_value)};
}

/// Returns the work of handling values once.
static inline uint64_t rich_values_cost(struct weft_rich_values values)
{
    uint64_t size = 0;
    for (size_t i = 0; i < values.count; i++)
        size += RICH_WORK_VALUE + values.all[i].key_size + values.all[i].json_size;
    return size;
}

/// Returns whether a key has a meaning for weft, as opposed to the editor's attributes.
static inline bool rich_values_is_reserved(const struct weft_rich_value *value)
{
    return value->key_size > 0 && value->key[0] == '$';
}

/// Returns a value with JSON for a key of the fixed table. If `json.data` is NULL, it removes the
/// key.
struct weft_rich_value rich_values_make(enum notes_word key, struct span json);
/// Returns a value with a reference for a key of the fixed table.
struct weft_rich_value rich_values_make_ref(enum notes_word key, struct weft_id ref);

/// Returns the value with this key in a sorted array, or NULL. Cost: O(log count).
const struct weft_rich_value *rich_values_search(struct weft_rich_values values, struct span key);
/// Returns the JSON for a key of the fixed table in a sorted array; `data` is NULL if there is
/// none.
struct span rich_values_get(struct weft_rich_values values, enum notes_word key);

/// Returns the first mark of a type, whatever follows a "/" in its key, or NULL.
const struct weft_rich_value *rich_values_find_mark(struct weft_rich_values marks,
                                                    const char *type);

/// Sorts the values of a buffer by key, from the one at byte `start` on.
void rich_values_sort(struct weft_buffer *buffer, size_t start);

/// Returns whether two values have the same key.
bool rich_values_same_key(const struct weft_rich_value *a, const struct weft_rich_value *b);
/// Returns whether two values are equal, whatever their keys.
bool rich_values_same(const struct weft_rich_value *a, const struct weft_rich_value *b);
/// Returns whether two sorted arrays have the same keys and values.
bool rich_values_equal(struct weft_rich_values a, struct weft_rich_values b);

/// Appends the values that turn `have` into `wanted`. JSON that is equal in canonical form needs no
/// change. Keys that `wanted` does not mention are removed, unless they hold references.
/// @param have, wanted Sorted. The result borrows their keys and JSON.
/// @return WEFT_OK or WEFT_NO_MEMORY.
enum weft_status rich_values_changes(struct weft_buffer *out, struct weft_rich_values have,
                                     struct weft_rich_values wanted);

/// Checks a sorted array of values from outside.
/// @return WEFT_OK, WEFT_INVALID (a key occurs twice, or a type is unknown) or WEFT_MALFORMED.
enum weft_status rich_values_check(struct weft_rich_values values);
/// Returns whether values fit into one note.
bool rich_values_fit(struct weft_rich_values values);

#endif
