// SPDX-License-Identifier: MIT
// Labels: which ones a document has, and the versions that they name.
#include <criterion/criterion.h>
#include <string.h>

#include <weft/labels.h>
#include <weft/version.h>

#include "golden.h"

struct listing {
    struct golden golden;
    struct weft_doc *doc;
    char version[200];
};

static bool write_entry(void *context, uint64_t agent, uint64_t next)
{
    struct listing *listing = context;
    size_t used = strlen(listing->version);
    snprintf(listing->version + used, sizeof(listing->version) - used, "%s%x:%u", used ? "," : "",
             (unsigned)agent, (unsigned)next);
    return true;
}

static bool say_label(void *context, const struct weft_label *label)
{
    struct listing *listing = context;
    struct weft_buffer version;
    weft_buffer_init(&version, NULL);
    strcpy(listing->version,
           weft_doc_label_version(&version, listing->doc, label->id) == WEFT_BEHIND ? "unknown"
                                                                                    : "");
    cr_assert_eq(weft_version_visit(version.data, version.size, write_entry, listing), WEFT_OK);
    golden_say(&listing->golden, "\"%.*s\" %s", (int)label->name_size, (const char *)label->name,
               listing->version[0] ? listing->version : "-");
    weft_buffer_finish(&version);
    return true;
}

Test(golden, labels)
{
    struct listing listing;
    golden_open(&listing.golden, "labels.txt");
    while (golden_next(&listing.golden)) {
        struct span delta = golden_bytes(&listing.golden, "bytes");
        struct weft_apply_result result;
        cr_assert_eq(weft_doc_create(&listing.doc, NULL), WEFT_OK);
        cr_assert_eq(
            weft_doc_apply(&result, listing.doc, WEFT_APPLY_STRICT, delta.data, delta.size),
            WEFT_OK);
        cr_assert_eq(weft_doc_visit_labels(listing.doc, say_label, &listing), WEFT_OK);
        golden_check_said(&listing.golden);
        weft_doc_destroy(listing.doc);
    }
    golden_close(&listing.golden, 15);
}
