// SPDX-License-Identifier: MIT
// Saves a document as a snapshot.
#include "codec/snapshot.h"
#include "doc/doc_impl.h"

enum weft_status weft_doc_snapshot(struct weft_buffer *structure_out, struct weft_buffer *text_out,
                                   struct weft_buffer *tombs_out, const struct weft_doc *doc)
{
    return snapshot_encode(structure_out, text_out, tombs_out, doc_rga(doc));
}

enum weft_status weft_doc_load(struct weft_doc **doc_out, const struct weft_snapshot *snapshot,
                               const struct weft_doc_options *options)
{
    struct weft_doc_options with_epoch = {0};
    struct weft_doc *doc;
    if (options)
        with_epoch = *options;
    enum weft_status status = snapshot_epoch(&with_epoch.epoch, snapshot);
    if (status == WEFT_OK)
        status = weft_doc_create(&doc, &with_epoch);
    if (status != WEFT_OK)
        return status;
    status = snapshot_decode(doc_rga(doc), snapshot);
    if (status != WEFT_OK) {
        weft_doc_destroy(doc);
        return status;
    }
    *doc_out = doc;
    return WEFT_OK;
}
