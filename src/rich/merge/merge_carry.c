// SPDX-License-Identifier: MIT
// Implements rich/merge/merge_carry.h.
#include "rich/merge/merge_carry.h"

#include <weft/history.h>
#include <weft/labels.h>

#include "base/endian.h"
#include "base/hash.h"
#include "codec/version_vector.h"
#include "doc/diff/diff_tokens.h"
#include "doc/doc_impl.h"

enum {
    /// Agents stay in every version vector, so further insertions are left to the caller.
    AGENTS_MAX = 256,
    SEARCHED_BYTES_MAX = 1 << 24, // for the writers of all insertions
};

/// Lists the runs that edits delete, and that are new since the base.
struct strays {
    struct span base;
    struct weft_buffer runs; // struct weft_blame_run each
    enum weft_status status;
};

static bool add_stray(void *context, const struct weft_blame_run *run)
{
    struct strays *strays = context;
    if (run->id.seq >= version_next_seq(strays->base, run->id.agent))
        strays->status = weft_buffer_append(&strays->runs, run, sizeof(*run));
    return strays->status == WEFT_OK;
}

/// Returns the longest stray run from elsewhere that an edit inserts, or NULL.
static const struct weft_blame_run *find_stray(const struct strays *strays,
                                               const struct tokens_texts *texts,
                                               struct diff_box edit, int64_t *work)
{
    const struct weft_blame_run *all = (const void *)strays->runs.data;
    const struct weft_blame_run *best = NULL;
    struct span inserted = tokens_part(texts->new_text, edit.new_start, edit.new_end);
    for (size_t i = 0; i < strays->runs.size / sizeof(*all) && inserted.size > 0 && *work > 0;
         i++) {
        struct span text = {texts->old_text.data + all[i].index, all[i].units};
        while (text.size > 1 && text.data[0] <= ' ') // the space may be on the other side now
            text = (struct span){text.data + 1, text.size - 1};
        while (text.size > 1 && text.data[text.size - 1] <= ' ')
            text.size--;
        *work -= (int64_t)(inserted.size + text.size) + 16;
        if (((int32_t)all[i].index < edit.old_start || (int32_t)all[i].index >= edit.old_end) &&
            (!best || all[i].units > best->units) &&
            memmem(inserted.data, inserted.size, text.data, text.size))
            best = &all[i];
    }
    return best;
}

static uint64_t agent_of(const struct weft_run *run)
{
    struct hash hash;
    uint8_t bytes[HASH_SIZE];
    hash_init(&hash, HASH_SIZE);
    hash_update_u64(&hash, run->target.agent);
    hash_update_u64(&hash, run->target.seq);
    hash_update_u64(&hash, run->lamport << 1 | run->left);
    hash_update(&hash, run->text, run->text_size);
    hash_finish(&hash, bytes, sizeof(bytes));
    return (endian_get_u64(bytes) & ~WEFT_AGENT_RESERVED_BIT) | 1;
}

static enum weft_status carry(struct weft_doc *doc, struct diff_box edit, struct span text,
                              const struct weft_blame_run *stray)
{
    struct weft_run run;
    struct weft_author author = {0};
    uint8_t name[WEFT_NAME_BYTES_MAX];
    if (!rga_plan_insert(&run, doc_rga(doc), (uint64_t)edit.old_start, text) ||
        weft_doc_next_seq(doc, run.agent = agent_of(&run)) > 0)
        return WEFT_OK;
    enum weft_status status = stray ? weft_doc_find_author(&author, doc, stray->id) : WEFT_OK;
    size_t name_size = status || author.name_size > sizeof(name) ? 0 : author.name_size;
    if (name_size > 0)
        memcpy(name, author.name, name_size);
    if (status == WEFT_OK)
        status = doc_apply_own(doc, &run);
    if (status == WEFT_OK && weft_name_is_valid(name, name_size))
        status = weft_doc_set_author(doc, run.agent, name, name_size);
    return status ? status
                  : weft_doc_delete(doc, WEFT_UTF8, (uint64_t)edit.old_start + text.size,
                                    (uint64_t)(edit.old_end - edit.old_start));
}

enum weft_status merge_carry(struct weft_doc *doc, struct span base, struct span result,
                             bool has_blocks, bool is_contested)
{
    struct weft_buffer text;
    struct weft_buffer edits;
    struct strays strays = {.base = base};
    weft_buffer_init(&text, &doc->memory->parent);
    weft_buffer_init(&edits, &text.allocator);
    weft_buffer_init(&strays.runs, &text.allocator);
    enum weft_status status = weft_doc_text(&text, doc);
    struct tokens_texts texts = {span_of_buffer(&text), result, has_blocks,
                                 &(int64_t){TOKENS_WORK_MAX}};
    if (status == WEFT_OK)
        status = tokens_diff(&edits, &texts);
    for (size_t i = 0; i < tokens_count(&edits) && status == WEFT_OK; i++) {
        const struct diff_box *edit = tokens_box(&edits, i);
        status =
            weft_doc_visit_blame(doc, WEFT_UTF8, (uint64_t)edit->old_start,
                                 (uint64_t)(edit->old_end - edit->old_start), add_stray, &strays);
        status = status ? status : strays.status;
    }

    int64_t work = SEARCHED_BYTES_MAX;
    for (size_t i = tokens_count(&edits), count = 0; i-- > 0 && count < AGENTS_MAX && !status;) {
        struct diff_box edit = *tokens_box(&edits, i);
        struct span old = tokens_part(texts.old_text, edit.old_start, edit.old_end);
        struct span new = tokens_part(result, edit.new_start, edit.new_end);
        const struct weft_blame_run *stray = find_stray(&strays, &texts, edit, &work);
        if (new.size == 0 ||
            (has_blocks && !stray && !is_contested && memchr(new.data, '\n', new.size)))
            continue; // weft_rich_replace() records a line that it moves, so its comments follow
        if (has_blocks && old.size > 0 && memchr(old.data, '\n', old.size))
            edit.old_end = edit.old_start;
        status = carry(doc, edit, new, stray);
        count++;
    }
    weft_buffer_finish(&strays.runs);
    weft_buffer_finish(&edits);
    weft_buffer_finish(&text);
    return status;
}
