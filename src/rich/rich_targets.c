// SPDX-License-Identifier: MIT
// Implements rich_targets.h. If the difference of two texts takes one target for another, they are
// compared again. They are first cut into pieces at the lines that their own words identify, so
// that no address drags such a line along. In each piece, a target gets a tag on each side that
// is made from its address.
#include "rich/rich_targets.h"

#include "base/endian.h"
#include "base/json_scan.h"
#include "doc/diff/diff_tokens.h"
#include "doc/diff/word_boundaries.h"
#include "rich/rich_values.h"

// A tag consists of unassigned characters from U+80000 on. A diff keeps as much text as it can, so
// two tags are longer than their label: "PDF" gets 5 + 5 characters. A cap of 24 bounds the work.
enum { TAG_LEAD = 0xf2, TAG_CHARACTER_BYTES = 4, TAG_CHARACTERS_MIN = 4, TAG_CHARACTERS_MAX = 24 };
// Work is counted in about 1 ns. A large piece is still compared, as the diff bounds its own work.
enum { WORK_MAX = 1 << 27, PIECE_CHARGE_MAX = 1 << 23 };
// If several nodes have an address, `nodes` has the key `address | REPEATED_BIT` too.
#define REPEATED_BIT (UINT64_C(1) << 32)

uint32_t rich_side_position(const struct rich_side *side, uint32_t index)
{
    const struct rich_tree_node *node = rich_tree_at(side->tree, index);
    if (side->positions)
        return side->positions[index];
    // `start` is in the tree's text. `index` is in the document's, and for a line after its "\n".
    bool is_tree_text = side->text.data == side->tree->text.data;
    return is_tree_text ? node->start : (uint32_t)node->index - (node->kind == WEFT_NODE_LINE);
}

uint32_t rich_node_address(const struct rich_tree_node *node)
{
    const struct weft_rich_value *link =
        node->marks.count > 0 ? rich_values_find_mark(node->marks, "link") : NULL;
    uint32_t hash =
        link ? span_hash(SPAN_HASH_START, json_scan_member(rich_values_json(link), "\"href\"")) : 0;
    if (node->kind != WEFT_NODE_EMBED && node->shape != WEFT_SHAPE_LEAF)
        return hash;
    const struct weft_rich_value *value = weft_rich_values_find(node->values, "src");
    value = value ? value : weft_rich_values_find(node->values, "id");
    return value ? span_hash(hash, rich_values_json(value)) : hash;
}

static bool has(const struct rich_side *side, uint64_t key)
{
    return ordmap_find(&side->nodes, key) != ORDMAP_NONE;
}

static bool is_single_embed(const struct rich_side *side, uint32_t address)
{
    return !has(side, address | REPEATED_BIT) &&
           rich_tree_at(side->tree, ordmap_find(&side->nodes, address))->kind == WEFT_NODE_EMBED;
}

static bool find_targets(struct rich_side *side)
{
    size_t size = side->text.size * sizeof(uint32_t);
    for (uint32_t i = 0; side->tree && i < rich_tree_count(side->tree); i++) {
        const struct rich_tree_node *node = rich_tree_at(side->tree, i);
        uint32_t address = rich_node_address(node);
        if (address != 0 && node->kind == WEFT_NODE_TEXT) // a link is also known by its label
            address =
                span_hash(address, (struct span){side->tree->text.data + node->start, node->size});
        if (address == 0)
            continue;
        if (!ordmap_reserve(&side->nodes, 1) ||
            weft_buffer_reserve(&side->addresses, size - side->addresses.size))
            return false;
        // The first target clears the whole array. For later ones, this clears 0 bytes.
        memset(side->addresses.data, 0, size - side->addresses.size);
        side->addresses.size = size;
        ordmap_put(&side->nodes, has(side, address) ? address | REPEATED_BIT : address, i);
        uint64_t start = rich_side_position(side, i);
        for (uint64_t at = start; at < start + node->size && at < side->text.size; at++)
            ((uint32_t *)(void *)side->addresses.data)[at] = address;
    }
    return true;
}

enum weft_status rich_targets_find(struct rich_side *sides, int count)
{
    bool ok = true;
    for (int i = 0; i < count; i++) {
        weft_buffer_init(&sides[i].addresses, &sides[count - 1].tree->nodes.allocator);
        ordmap_init(&sides[i].nodes, &sides[count - 1].tree->nodes.allocator);
        ok = ok && find_targets(&sides[i]);
    }
    return ok ? WEFT_OK : WEFT_NO_MEMORY;
}

void rich_targets_finish(struct rich_side *sides, int count)
{
    for (int i = 0; i < count; i++) {
        weft_buffer_finish(&sides[i].addresses);
        ordmap_finish(&sides[i].nodes);
    }
}

static const uint32_t *addresses_of(const struct rich_side *side, const uint8_t *text)
{
    return (const uint32_t *)(const void *)side->addresses.data + (text - side->text.data);
}

uint32_t rich_targets_hash(const struct rich_side *side, struct span part)
{
    uint32_t hash = 0;
    for (size_t i = 0; side->addresses.size > 0 && i < part.size; i++)
        hash = hash * 31 + addresses_of(side, part.data)[i];
    return hash;
}

uint32_t rich_targets_match(const struct rich_side sides[2], uint32_t node)
{
    const struct rich_tree_node *own = rich_tree_at(sides[0].tree, node);
    uint32_t address = own->kind == WEFT_NODE_TEXT ? 0 : rich_node_address(own);
    if (address == 0 || !has(&sides[1], address) || has(&sides[0], address | REPEATED_BIT) ||
        has(&sides[1], address | REPEATED_BIT))
        return RICH_TREE_NONE;
    return ordmap_find(&sides[1].nodes, address);
}

// Copies a part of a text, with tags around the targets whose addresses the other side has too.
static enum weft_status add_tags(struct weft_buffer *out, const struct rich_side *side,
                                 const struct rich_side *other, struct span part)
{
    const uint32_t *addresses = addresses_of(side, part.data);
    if (weft_buffer_reserve(out, part.size + 1))
        return WEFT_NO_MEMORY;
    for (size_t start = 0, end = 0; start < part.size; start = end) {
        uint32_t address = addresses[start];
        while (end < part.size && addresses[end] == address)
            end++;
        uint8_t tag[TAG_CHARACTERS_MAX * TAG_CHARACTER_BYTES];
        size_t tag_size = (TAG_CHARACTERS_MIN + (end - start) / 2) * TAG_CHARACTER_BYTES;
        tag_size = !has(other, address) ? 0 : tag_size < sizeof(tag) ? tag_size : sizeof(tag);
        // The characters are a pseudo-random sequence, with the address as its seed (Marsaglia's
        // 69069 generator). Each is valid UTF-8 in little-endian order: F2, and three of 80 to BF.
        for (uint32_t i = 0, bits = address; i < tag_size;
             i += TAG_CHARACTER_BYTES, bits = bits * 69069 + 1)
            endian_put_u32(tag + i, (bits & 0x3f3f3f00) | 0x80808000 | TAG_LEAD);

        // An embed that each side has once may move, but no other takes its place. It becomes a
        // surrogate, which no text has. That holds 11 bits, so one pair in 2,048 differs only by
        // its tags, like embeds that occur twice.
        struct span text = {part.data + start, end - start};
        uint8_t surrogate[] = {0xed, 0xa0 | (address & 0x1f), 0x80 | (address >> 5 & 0x3f)};
        if (tag_size > 0 && is_single_embed(side, address) && is_single_embed(other, address))
            text = (struct span){surrogate, sizeof(surrogate)};
        bool is_block = *text.data == '\n'; // a tag before it would be in the previous line
        if (weft_buffer_append(out, tag, is_block ? 0 : tag_size) ||
            weft_buffer_append(out, text.data, text.size) || weft_buffer_append(out, tag, tag_size))
            return WEFT_NO_MEMORY;
    }
    return WEFT_OK;
}

// Returns the size of a part of a tagged text without its tags.
static size_t count_untagged(const uint8_t *start, const uint8_t *end)
{
    size_t size = (size_t)(end - start);
    for (; (start = memchr(start, TAG_LEAD, (size_t)(end - start))); start++)
        size -= TAG_CHARACTER_BYTES;
    return size;
}

// Turns edits of tagged texts, last first, into those of the texts themselves. It drops those that
// then change nothing, unless they replace an embed, whose first two bytes are EF BF. The other
// characters from U+FFC0 to U+FFFF begin like that too, and are then merely written again.
// @param tagged_end, old_end, new_end The ends of the old tagged text and of the two texts.
static void remove_tags(struct weft_buffer *edits, const uint8_t *tagged_end,
                        const uint8_t *old_end, const uint8_t *new_end)
{
    struct diff_words_edit *all = (void *)edits->data;
    size_t kept = 0;
    for (size_t i = 0; i < edits->size / sizeof(*all); i++) {
        size_t equal = count_untagged(all[i].old_end, tagged_end);
        size_t deleted = count_untagged(all[i].old_start, all[i].old_end);
        size_t inserted = count_untagged(all[i].new_start, all[i].new_end);
        tagged_end = all[i].old_start;
        old_end -= equal + deleted;
        new_end -= equal + inserted;
        if (deleted != inserted || memcmp(old_end, new_end, deleted) != 0 ||
            memmem(old_end, deleted, "\xef\xbf", 2))
            all[kept++] =
                (struct diff_words_edit){old_end, old_end + deleted, new_end, new_end + inserted};
    }
    edits->size = kept * sizeof(*all);
}

// Appends the edits of one piece, unless that takes more than the `work` that is left.
// @return WEFT_OK, WEFT_LIMIT or WEFT_NO_MEMORY.
static enum weft_status diff_piece(struct weft_buffer *edits, const struct rich_side sides[2],
                                   struct span old, struct span new, int64_t *work)
{
    struct weft_buffer buffers[3]; // the two tagged texts, and their edits
    for (size_t i = 0; i < 3; i++)
        weft_buffer_init(&buffers[i], &edits->allocator);
    enum weft_status status = WEFT_OK;
    if (add_tags(&buffers[0], &sides[0], &sides[1], old) ||
        add_tags(&buffers[1], &sides[1], &sides[0], new))
        status = WEFT_NO_MEMORY;
    if (status == WEFT_OK &&
        !span_equal(span_of_buffer(&buffers[0]), span_of_buffer(&buffers[1]))) {
        uint64_t area = (uint64_t)buffers[0].size * buffers[1].size;
        *work -= area < PIECE_CHARGE_MAX ? (int64_t)area : PIECE_CHARGE_MAX;
        status = *work < 0 ? WEFT_LIMIT
                           : rich_tree_diff(&buffers[2], span_of_buffer(&buffers[0]),
                                            span_of_buffer(&buffers[1]));
        remove_tags(&buffers[2], buffers[0].data + buffers[0].size, old.data + old.size,
                    new.data + new.size);
        status = status ? status : weft_buffer_append(edits, buffers[2].data, buffers[2].size);
    }
    for (size_t i = 0; i < 3; i++)
        weft_buffer_finish(&buffers[i]);
    return status;
}

static bool has_own_words(const struct rich_side *side, struct span line)
{
    size_t at = 0;
    while (at < line.size && (addresses_of(side, line.data)[at] != 0 || !words_is_at(line, at)))
        at = words_next(line, at);
    return at < line.size;
}

// Cuts before and after each line that both texts have once, if it has words outside its targets.
// "A\nSave it\nB" gives the pieces "\nB", "\nSave it" and "A", each cut off the end of `rest`.
// @return As diff_piece().
static enum weft_status diff_pieces(struct weft_buffer *edits, const struct rich_side sides[2],
                                    struct span old, struct span new)
{
    struct diff_lines lines = {0};
    struct diff_box rest = {0, (int32_t)old.size, 0, (int32_t)new.size};
    if (!diff_lines_find(&lines, &edits->allocator,
                         (struct diff_pair){old.data, new.data, 1, false}, rest))
        return WEFT_NO_MEMORY;
    int64_t work = WORK_MAX;
    enum weft_status status = WEFT_OK;
    int32_t equal_end = 0; // of the line after the current gap
    for (struct diff_box gap; status == WEFT_OK && diff_lines_next(&lines, &gap);
         equal_end = gap.old_start) {
        // No line follows the last gap, and a text's first line has no "\n" to cut at.
        if (equal_end == 0 || gap.old_end == 0 || gap.new_end == 0 ||
            !has_own_words(&sides[0], tokens_part(old, gap.old_end, equal_end)))
            continue;
        // Each cut is before a "\n", which begins its line.
        const int32_t cuts[] = {equal_end - (old.data[equal_end - 1] == '\n'), gap.old_end - 1};
        for (size_t i = 0; i < 2 && status == WEFT_OK; i++) {
            int32_t new_cut = cuts[i] + gap.new_end - gap.old_end;
            status = diff_piece(
                edits, sides, (struct span){old.data + cuts[i], (size_t)(rest.old_end - cuts[i])},
                (struct span){new.data + new_cut, (size_t)(rest.new_end - new_cut)}, &work);
            rest = (struct diff_box){0, cuts[i], 0, new_cut};
        }
    }
    diff_lines_finish(&lines, &edits->allocator);
    return status ? status
                  : diff_piece(edits, sides, tokens_part(old, 0, rest.old_end),
                               tokens_part(new, 0, rest.new_end), &work);
}

// Returns whether edits take one target for another, although either has a match by its address.
// From images a b to b, keeping a as b is such a mistake. From a to x, it is a change in place.
static bool mistakes_target(const struct weft_buffer *edits, const struct rich_side sides[2],
                            struct span old, struct span new)
{
    const struct diff_words_edit *all = (const void *)edits->data;
    const uint32_t *a = addresses_of(&sides[0], old.data);
    const uint32_t *b = addresses_of(&sides[1], new.data);
    for (size_t left = edits->size / sizeof(*all);; left--) {
        const uint32_t *end =
            addresses_of(&sides[0], left > 0 ? all[left - 1].old_start : old.data + old.size);
        // This is the unedited text before an edit. `a` and `b` are set again after each edit.
        if (memcmp(a, b, (size_t)(end - a) * sizeof(*a)) != 0)
            for (; a < end; a++, b++)
                if (*a != *b && *a != 0 && *b != 0 && (has(&sides[1], *a) || has(&sides[0], *b)))
                    return true;
        if (left == 0)
            return false;
        a = addresses_of(&sides[0], all[left - 1].old_end);
        b = addresses_of(&sides[1], all[left - 1].new_end);
    }
}

enum weft_status rich_targets_diff(struct weft_buffer *edits, const struct rich_side sides[2],
                                   struct span old, struct span new)
{
    enum weft_status status = rich_tree_diff(edits, old, new);
    // These edits give the right text, but pair targets by position. They also stand if a text has
    // characters that look like tags, or if comparing again is too much work.
    if (status || sides[0].addresses.size == 0 || sides[1].addresses.size == 0 ||
        !mistakes_target(edits, sides, old, new) || memchr(old.data, TAG_LEAD, old.size) ||
        memchr(new.data, TAG_LEAD, new.size))
        return status;

    struct weft_buffer found;
    weft_buffer_init(&found, &edits->allocator);
    status = diff_pieces(&found, sides, old, new);
    weft_buffer_finish(status ? &found : edits);
    if (status == WEFT_OK)
        *edits = found;
    return status == WEFT_LIMIT ? WEFT_OK : status;
}
