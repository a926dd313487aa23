// SPDX-License-Identifier: MIT
// Implements rich/formats/viewer.h.
#include "rich/formats/viewer.h"

#include <string.h>

#include <weft/rich.h>

#include "base/hex.h"
#include "base/json_scan.h"
#include "base/spans.h"
#include "rich/rich_data.h"
#include "rich/rich_work.h"

#define IMAGE_KEY "image/"
#define SEARCHED_BYTES_MAX (256U << 20) // for one request; further images count as not shown

/// What a document shows now, as one string in which to look for addresses: its text, and the JSON
/// of its values and marks.
struct content {
    const struct weft_doc *doc;
    struct weft_buffer bytes;
    bool is_read;
    uint64_t searched_bytes;
    enum weft_status status;
};

static bool has(struct span text, struct span part)
{
    return text.size > 0 && part.size > 0 && memmem(text.data, text.size, part.data, part.size);
}

static enum weft_status add_values(struct weft_buffer *out, struct weft_rich_values values)
{
    for (size_t i = 0; i < values.count; i++)
        if (weft_buffer_append(out, values.all[i].json, values.all[i].json_size))
            return WEFT_NO_MEMORY;
    return WEFT_OK;
}

static enum weft_status add_node(void *context, const struct weft_rich_node *node)
{
    struct weft_buffer *out = context;
    if (node->kind == WEFT_NODE_ROOT || weft_rich_values_find(node->marks, "insertion"))
        return WEFT_OK;
    if (add_values(out, node->values) || add_values(out, node->marks))
        return WEFT_NO_MEMORY;
    return weft_buffer_append(out, node->text, node->text_size);
}

/// Replaces %20 and backslash escapes with what they stand for.
/// @return The new size.
static size_t unescape(uint8_t *text, size_t size)
{
    size_t to = 0;
    for (size_t at = 0; at < size; at++) {
        uint8_t byte = text[at];
        uint8_t decoded;
        if (byte == '%' && at + 2 < size && hex_decode(&decoded, text + at + 1, 1)) {
            byte = decoded;
            at += 2;
        }
        if (byte != '\\')
            text[to++] = byte;
    }
    return to;
}

static void read_content(struct content *content)
{
    struct weft_rich_visitor visitor = {.enter = add_node, .context = &content->bytes};
    bool is_rich;
    content->is_read = true;
    enum weft_status status = weft_rich_is_rich(&is_rich, content->doc);
    if (status == WEFT_OK)
        status = is_rich ? rich_work_visit(&(uint64_t){RICH_WORK_EDIT_MAX}, content->doc, &visitor)
                         : weft_doc_text(&content->bytes, content->doc);
    content->status = status == WEFT_LIMIT ? WEFT_OK : status; // the rest counts as not shown
    content->bytes.size = unescape(content->bytes.data, content->bytes.size);
}

/// Returns the content for one more search; empty if there have been too many.
static struct span search_content(struct content *content)
{
    if (!content->is_read)
        read_content(content);
    content->searched_bytes += content->bytes.size;
    return content->searched_bytes > SEARCHED_BYTES_MAX ? (struct span){0}
                                                        : span_of_buffer(&content->bytes);
}

/// Returns whether a text has an address where Markdown or HTML expects one, and not in a sentence
/// or as a part of another address.
static bool has_address(struct span text, struct span address, const char *openings)
{
    if (text.size == 0 || address.size == 0)
        return false;
    const uint8_t *end = text.data + text.size;
    for (const uint8_t *at = text.data;
         (at = memmem(at, (size_t)(end - at), address.data, address.size)); at += address.size) {
        const uint8_t *before = at;
        const uint8_t *after = at + address.size;
        while (before > text.data && strchr(" \t\r\n", before[-1]))
            before--;
        if (before > text.data && strchr(openings, before[-1]) &&
            (after == end || strchr(" \t\r\n)>\"']|#?", *after)))
            return true;
    }
    return false;
}

/// @param address Changed by this call.
/// @param hash As JSON.
static bool shows_image(struct content *content, uint8_t *address, size_t size, struct span hash)
{
    struct span path = {address, unescape(address, size)};
    bool is_from_top = span_begins(path, span_of_text("/"));
    if (has_address(search_content(content), path, "(<\"'=:["))
        return true;
    while (is_from_top && path.size > 0) { // a wiki link has only the last parts of the path
        span_split(&path, '/');
        if (has_address(search_content(content), path, "["))
            return true;
    }
    return hash.size > 2 &&
           has(search_content(content), (struct span){hash.data + 1, hash.size - 2});
}

bool viewer_may_lack_key(struct span key)
{
    return span_begins(key, span_of_text(IMAGE_KEY)) || span_is(key, "fileTitle") ||
           span_is(key, "folder") || span_is(key, RICH_DATA_PATH);
}

/// Returns whether viewers get a value, unless it is the folder or the name of an imported file.
/// @param key Changed by this call.
static bool is_shown(struct content *content, struct weft_buffer *key, struct span json)
{
    size_t prefix = strlen(IMAGE_KEY);
    // Programs may use such keys for other things than hashes.
    bool is_hash = json.size == 66 && json.data[0] == '"';
    return !is_hash || !span_begins(span_of_buffer(key), span_of_text(IMAGE_KEY)) ||
           shows_image(content, key->data + prefix, key->size - prefix, json);
}

enum weft_status viewer_filter_data(struct weft_buffer *json, struct span data,
                                    const struct weft_doc *doc, bool hides_folder)
{
    struct content content = {.doc = doc};
    struct weft_buffer kept;
    struct weft_buffer key;
    struct span title = json_scan_member(data, "\"title\"");
    weft_buffer_init(&content.bytes, &json->allocator);
    weft_buffer_init(&kept, &json->allocator);
    weft_buffer_init(&key, &json->allocator);
    bool failed = false;
    for (struct span rest = data, name, value; !failed && json_scan_next(&rest, &name, &value);) {
        key.size = 0;
        failed = json_scan_unquote(&key, name);
        bool is_place =
            span_is(name, "\"folder\"") || span_is(span_of_buffer(&key), RICH_DATA_PATH);
        if (failed || (is_place && hides_folder) ||
            (span_is(name, "\"fileTitle\"") && !span_equal(value, title)) ||
            !is_shown(&content, &key, value))
            continue;
        failed =
            weft_buffer_append(&kept, ",", kept.size > 0) ||
            weft_buffer_append(&kept, name.data, (size_t)(value.data + value.size - name.data));
    }

    if (!failed) {
        uint8_t *inside = json->data + (data.data - json->data) + 1;
        size_t removed = data.size - 2 - kept.size;
        if (kept.size > 0)
            memcpy(inside, kept.data, kept.size);
        json->size -= removed;
        memmove(inside + kept.size, inside + kept.size + removed,
                (size_t)(json->data + json->size - inside) - kept.size);
    }
    weft_buffer_finish(&content.bytes);
    weft_buffer_finish(&kept);
    weft_buffer_finish(&key);
    return failed ? WEFT_NO_MEMORY : content.status;
}

enum weft_status viewer_check_file(const struct weft_doc *doc, struct span hash,
                                   const struct weft_allocator *allocator)
{
    struct content content = {.doc = doc};
    struct weft_buffer values;
    struct weft_buffer key;
    weft_buffer_init(&content.bytes, allocator);
    weft_buffer_init(&values, allocator);
    weft_buffer_init(&key, allocator);
    bool is_found = has(search_content(&content), hash);
    enum weft_status status = is_found ? WEFT_OK : weft_rich_get(&values, doc, WEFT_ID_ROOT);
    const struct weft_rich_value *all = (const void *)values.data;
    for (size_t i = 0; i < values.size / sizeof(*all) && !is_found && status == WEFT_OK; i++) {
        struct span json = {all[i].json, all[i].json_size};
        key.size = 0;
        status = weft_buffer_append(&key, all[i].key, all[i].key_size);
        is_found = status == WEFT_OK && has(json, hash) && is_shown(&content, &key, json);
    }
    weft_buffer_finish(&content.bytes);
    weft_buffer_finish(&values);
    weft_buffer_finish(&key);
    return is_found ? WEFT_OK : status || content.status ? WEFT_NO_MEMORY : WEFT_NOT_FOUND;
}
