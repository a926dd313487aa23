// SPDX-License-Identifier: MIT
// Implements rich_suggestion_decisions.h.
#include "rich/rich_suggestion_decisions.h"

#include <weft/history.h>

#include "base/json_scan.h"
#include "doc/doc_impl.h"
#include "rich/rich_index.h"
#include "rich/rich_values.h"

enum { REJECTED_RUNS_MAX = 256 }; // so that they fit into one note

// Suggested elements with consecutive ids.
struct piece {
    struct weft_id first;
    uint64_t length;
    bool is_new;    // its mark is `insertion`, not `deletion`
    bool continues; // the new text of the piece before it
};

struct search {
    const struct weft_doc *doc;
    struct weft_buffer *found;
    struct piece next;
    struct weft_rich_value previous; // the `insertion` of the stretch before
    enum weft_status status;
};

static bool add_piece(void *context, const struct weft_blame_run *run)
{
    struct search *search = context;
    search->next.first = run->id;
    search->next.length = run->length;
    search->status = weft_buffer_append(search->found, &search->next, sizeof(search->next));
    search->next.continues = search->next.is_new;
    return search->status == WEFT_OK;
}

static bool add_stretch(void *context, const struct weft_rich_stretch *stretch)
{
    struct search *search = context;
    const struct weft_rich_value *insertion = rich_values_find_mark(stretch->marks, "insertion");
    search->next = (struct piece){
        .is_new = insertion != NULL,
        .continues = insertion && rich_values_same(insertion, &search->previous),
    };
    search->previous = insertion ? *insertion : (struct weft_rich_value){.type = WEFT_RICH_NONE};
    if (!insertion && !rich_values_find_mark(stretch->marks, "deletion"))
        return true;
    return weft_doc_visit_blame(search->doc, WEFT_SCALARS, stretch->index, stretch->length,
                                add_piece, search) == WEFT_OK &&
           search->status == WEFT_OK;
}

// Checked first, because most documents never had a suggestion, and reading all marks takes long.
static bool may_have_suggestions(const struct rich_index *index)
{
    for (uint32_t i = 0; i < index->keys.count; i++) {
        struct span key = rich_index_key(index, NOTES_WORD_COUNT + i);
        struct span type = span_split(&key, '/');
        if (span_is(type, "insertion") || span_is(type, "deletion"))
            return true;
    }
    return false;
}

enum weft_status rich_decisions_find(struct weft_buffer *found, const struct weft_doc *doc)
{
    struct search search = {.doc = doc, .found = found};
    struct rich_index *index;
    enum weft_status status = rich_index_open(&index, doc);
    if (status == WEFT_OK && may_have_suggestions(index))
        status = weft_rich_marks(doc, WEFT_SCALARS, 0, weft_doc_length(doc, WEFT_SCALARS),
                                 add_stretch, &search);
    return status == WEFT_OK ? search.status : status;
}

// What has become of a suggested element.
enum fate { STILL_SUGGESTED, KEPT, DELETED };

struct probe {
    const char *mark;
    enum fate fate;
};

static bool note_mark(void *context, const struct weft_rich_stretch *stretch)
{
    struct probe *probe = context;
    probe->fate = rich_values_find_mark(stretch->marks, probe->mark) ? STILL_SUGGESTED : KEPT;
    return false;
}

// If memory or `work` runs out, the element counts as still suggested.
static enum fate fate_of(uint64_t *work, const struct weft_doc *doc, const struct piece *piece,
                         uint64_t offset)
{
    struct weft_id id = {piece->first.agent, piece->first.seq + offset};
    struct probe probe = {piece->is_new ? "insertion" : "deletion", DELETED};
    uint64_t index;
    bool visible;
    if (*work == 0 || weft_doc_index_of(&index, &visible, doc, WEFT_SCALARS, id) != WEFT_OK ||
        (visible &&
         rich_work_marks(work, doc, (struct rich_work_range){WEFT_SCALARS, index, 1, NULL},
                         note_mark, &probe) != WEFT_OK))
        return STILL_SUGGESTED;
    return probe.fate;
}

// Appends some text and an agent in hex.
static bool put_agent(struct weft_buffer *out, const char *before, uint64_t agent)
{
    char digits[16];
    size_t at = sizeof(digits);
    for (; agent > 0; agent >>= 4)
        digits[--at] = "0123456789abcdef"[agent & 15];
    return weft_buffer_append(out, before, strlen(before)) == WEFT_OK &&
           weft_buffer_append(out, digits + at, sizeof(digits) - at) == WEFT_OK;
}

// Appends some text and a number.
static bool put_number(struct weft_buffer *out, const char *before, uint64_t number)
{
    return weft_buffer_append(out, before, strlen(before)) == WEFT_OK &&
           json_scan_put_scaled(out, number, 0) == WEFT_OK;
}

static enum weft_status write_rejected(struct weft_rich_writer *writer, const struct weft_doc *doc,
                                       const struct piece *pieces, size_t count)
{
    struct rga *rga = doc_rga(doc);
    struct weft_buffer text; // the key, and then its value
    weft_buffer_init(&text, &rga->allocator);
    bool ok = put_agent(&text, "$rejected/", agents_at(&rga->agents, rga->local)->id);
    size_t key_size = text.size;
    for (size_t i = 0; i < count && i < REJECTED_RUNS_MAX && ok; i++)
        ok = put_agent(&text, i == 0 ? "[{\"first\":\"" : "},{\"first\":\"",
                       pieces[i].first.agent) &&
             put_number(&text, ".", pieces[i].first.seq) &&
             put_number(&text, "\",\"length\":", pieces[i].length);
    enum weft_status status = ok ? weft_buffer_append(&text, "}]", 2) : WEFT_NO_MEMORY;
    if (status == WEFT_OK) {
        struct weft_rich_value value = {.key = text.data,
                                        .key_size = key_size,
                                        .type = WEFT_RICH_JSON,
                                        .json = text.data + key_size,
                                        .json_size = text.size - key_size};
        status = weft_rich_set(writer, pieces->first, (struct weft_rich_values){&value, 1});
    }
    weft_buffer_finish(&text);
    return status;
}

static enum weft_status write_accepted(struct weft_rich_writer *writer, struct weft_id first)
{
    static const uint8_t key[] = "$accepted";
    struct weft_rich_value value = {.key = key,
                                    .key_size = sizeof(key) - 1,
                                    .type = WEFT_RICH_JSON,
                                    .json = notes_word(NOTES_TRUE).data,
                                    .json_size = notes_word(NOTES_TRUE).size};
    return weft_rich_set(writer, first, (struct weft_rich_values){&value, 1});
}

enum weft_status rich_decisions_write(struct weft_rich_writer *writer, const struct weft_doc *doc,
                                      const struct weft_buffer *found)
{
    const struct piece *all = (const void *)found->data;
    size_t count = found->size / sizeof(*all);
    uint64_t work = rich_work_edit_max(doc);
    bool keeps_old_text = false;
    for (size_t i = 0; i < count && !keeps_old_text; i++)
        keeps_old_text = !all[i].is_new && fate_of(&work, doc, &all[i], 0) == KEPT;
    enum weft_status status = WEFT_OK;
    for (size_t first = 0, end; first < count && status == WEFT_OK; first = end) {
        for (end = first + 1; end < count && all[end].continues;)
            end++;
        if (!all[first].is_new)
            continue;
        // Comparing the texts may have taken one end of the new text for that of the old one.
        enum fate head = fate_of(&work, doc, &all[first], 0);
        enum fate tail = fate_of(&work, doc, &all[end - 1], all[end - 1].length - 1);
        if (head == KEPT || tail == KEPT)
            status = write_accepted(writer, all[first].first);
        else if (head == DELETED && tail == DELETED && keeps_old_text)
            status = write_rejected(writer, doc, &all[first], end - first);
    }
    return status;
}
