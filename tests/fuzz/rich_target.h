// SPDX-License-Identifier: MIT
// Shared by the fuzz targets for rich text: what must hold for any document.
#ifndef WEFT_TESTS_FUZZ_RICH_TARGET_H
#define WEFT_TESTS_FUZZ_RICH_TARGET_H

#include <weft/rich.h>

#include "base/json_scan.h"
#include "target.h"

static inline struct weft_buffer target_json(const struct weft_doc *doc)
{
    struct weft_buffer json;
    weft_buffer_init(&json, NULL);
    enum weft_status status = weft_rich_json(&json, doc);
    REQUIRE(status == WEFT_OK, "JSON: %d", (int)status);
    REQUIRE(json_scan_is_valid(span_of_buffer(&json), JSON_SCAN_DEPTH_MAX), "this is not JSON");
    return json;
}

/// Checks that a replica which gets the whole history at once shows the same as `doc`, and that a
/// renewed document shows the same as `renewable`: `doc` without what renewing must leave out.
static inline void target_rich(const struct weft_doc *doc, const struct weft_doc *renewable)
{
    struct target_moment moment = target_moment(doc);
    struct weft_doc *copies[2];
    REQUIRE(weft_doc_checkout(&copies[0], doc, moment.version.data, moment.version.size) == WEFT_OK,
            "checkout");
    REQUIRE(weft_doc_create(&copies[1], NULL) == WEFT_OK, "create");
    enum weft_status renewed = weft_rich_copy_initial(copies[1], doc);
    REQUIRE(renewed == WEFT_OK || renewed == WEFT_LIMIT, "renew: %d", (int)renewed);
    for (int i = 0; i < 1 + (renewed == WEFT_OK); i++) {
        struct weft_buffer json = target_json(i == 0 ? doc : renewable);
        struct weft_buffer other = target_json(copies[i]);
        REQUIRE(target_same(&json, &other), "copy %d shows %.*s\ninstead of %.*s", i,
                (int)other.size, (const char *)other.data, (int)json.size, (const char *)json.data);
        weft_buffer_finish(&other);
        weft_buffer_finish(&json);
    }
    weft_doc_destroy(copies[0]);
    weft_doc_destroy(copies[1]);
    weft_buffer_finish(&moment.version);
    weft_buffer_finish(&moment.text);
}

#endif
