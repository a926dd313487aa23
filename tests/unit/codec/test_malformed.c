// SPDX-License-Identifier: MIT
// Runs every decoder on every golden vector: truncated at each byte, extended, and with each byte
// changed. Inputs are allocated at their exact size, so that a sanitizer catches any overread.
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#include "codec/peer.h"
#include "codec/record.h"
#include "codec/version.h"
#include "codec/wire.h"
#include "tests/golden/golden.h"

typedef enum weft_status decoder(struct span bytes);

static enum weft_status wire(struct span bytes)
{
    static struct wire_message message;
    return wire_decode(&message, bytes);
}

static enum weft_status peer(struct span bytes)
{
    struct peer_message message;
    return peer_decode(&message, bytes);
}

static enum weft_status delta(struct span bytes)
{
    struct weft_doc *doc;
    struct weft_apply_result result;
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    enum weft_status status = weft_doc_apply(&result, doc, WEFT_APPLY_PARK, bytes.data, bytes.size);
    cr_assert(status == WEFT_OK || weft_doc_stats(doc).atoms == 0);
    cr_assert_null(weft_doc_check(doc));
    weft_doc_destroy(doc);
    return status;
}

static enum weft_status journal(struct span bytes)
{
    struct record_entry entry;
    return record_entry_decode(&entry, bytes);
}

static enum weft_status documents(struct span bytes)
{
    struct record_document document;
    return record_document_decode(&document, bytes);
}

static enum weft_status snapshots(struct span bytes)
{
    struct record_snapshot snapshot;
    return record_snapshot_decode(&snapshot, bytes);
}

static enum weft_status epochs(struct span bytes)
{
    struct record_epoch epoch;
    return record_epoch_decode(&epoch, bytes);
}

static enum weft_status feeds(struct span bytes)
{
    struct record_feed feed;
    return record_feed_decode(&feed, bytes);
}

static enum weft_status recovery(struct span bytes)
{
    struct record_recovery part;
    return record_recovery_decode(&part, bytes);
}

static enum weft_status decode(decoder *decode_bytes, const uint8_t *bytes, size_t size)
{
    uint8_t *copy = malloc(size + (size == 0));
    memcpy(copy, bytes, size);
    enum weft_status status = decode_bytes((struct span){copy, size});
    free(copy);
    cr_assert(status == WEFT_OK || status == WEFT_MALFORMED || status == WEFT_UNSUPPORTED ||
              status == WEFT_LIMIT);
    return status;
}

static void cut_and_lengthen(decoder *decode_bytes, const char *name, struct span bytes)
{
    uint8_t longer[4096];
    cr_assert_lt(bytes.size, sizeof longer);
    memcpy(longer, bytes.data, bytes.size);
    longer[bytes.size] = 0;
    cr_assert_eq(decode(decode_bytes, bytes.data, bytes.size), WEFT_OK, "%s", name);
    for (size_t cut = 1; cut < bytes.size; cut++)
        cr_assert_neq(decode(decode_bytes, bytes.data, cut), WEFT_OK, "%s: the first %zu bytes",
                      name, cut);
    cr_assert_neq(decode(decode_bytes, longer, bytes.size + 1), WEFT_OK, "%s: one more", name);
}

static void change(decoder *decode_bytes, struct span bytes)
{
    static const uint8_t others[] = {0x00, 0x01, 0x7f, 0x80, 0x90, 0xc0, 0xc1, 0xc6,
                                     0xcf, 0xd0, 0xdb, 0xdd, 0xdf, 0xfe, 0xff};
    uint8_t *changed = malloc(bytes.size);
    memcpy(changed, bytes.data, bytes.size);
    for (size_t at = 0; at < bytes.size; at++) {
        for (size_t i = 0; i < sizeof others; i++) {
            changed[at] = others[i];
            (void)decode(decode_bytes, changed, bytes.size); // any answer, no harm
        }
        for (int bit = 0; bit < 8; bit++) {
            changed[at] = (uint8_t)(bytes.data[at] ^ 1 << bit);
            (void)decode(decode_bytes, changed, bytes.size);
        }
        changed[at] = bytes.data[at];
    }
    free(changed);
}

/// Returns whether a record or a message between nodes ends just before an optional field.
static bool ends_early(decoder *decode_bytes, struct span bytes)
{
    struct record_recovery part;
    struct peer_message message;
    if (decode_bytes == recovery)
        return record_recovery_decode(&part, bytes) == WEFT_OK && part.cuts.size == 0 &&
               part.kept.size == 0;
    if (decode_bytes != peer)
        return false;
    cr_assert_eq(peer_decode(&message, bytes), WEFT_OK);
    return (message.type == PEER_ENTRIES && message.shard.size == 0) ||
           (message.type == PEER_PULL_CHANGED && message.followed_incarnation == 0) ||
           (message.type == PEER_DOCUMENT && message.wall_ms == 0);
}

/// What a later version may say: one element more at the end of the outermost array. Where an
/// optional field comes next, anything else must be refused.
static void extend(decoder *decode_bytes, const char *name, struct span bytes)
{
    static const uint8_t extras[][3] = {{0xc0}, {0x93, 0x01, 0xa0}, {0x81, 0x01, 0xc3}};
    static const size_t sizes[] = {1, 3, 3};
    enum weft_status wanted = ends_early(decode_bytes, bytes) ? WEFT_MALFORMED : WEFT_OK;
    uint8_t longer[4096];
    memcpy(longer, bytes.data, bytes.size);
    bool is_array16 = longer[0] == 0xdc; // followed by a big-endian count
    cr_assert(is_array16 || (longer[0] & 0xf0) == 0x90, "%s", name);
    longer[is_array16 ? 2 : 0]++;
    for (size_t i = 0; i < 3; i++) {
        size_t size = bytes.size + (i == 1 ? 4 : sizes[i]);
        memcpy(longer + bytes.size, extras[i], 3);
        longer[bytes.size + 3] = 0x02; // third element of the array
        cr_assert_eq(decode(decode_bytes, longer, size), wanted, "%s with more", name);
    }
}

static void torment(const char *file, const char *part, const char *word, decoder *decode_bytes,
                    bool extends)
{
    struct golden golden;
    unsigned count = 0;
    golden_open(&golden, file);
    while (golden_next(&golden)) {
        if (word != NULL && strncmp(golden.name, word, strlen(word)) != 0)
            continue;
        struct span bytes = golden_bytes(&golden, part);
        cut_and_lengthen(decode_bytes, golden.name, bytes);
        change(decode_bytes, bytes);
        // A row of deltas has no end of its own, and has a vector to itself.
        if (extends && (bytes.data[0] & 0xf) < 15 && strncmp(golden.name, "a turn", 6) != 0)
            extend(decode_bytes, golden.name, bytes);
        count++;
    }
    golden_close(&golden, 1);
    cr_assert_gt(count, 0, "%s: no %s", file, word);
}

Test(malformed, client_and_node_messages)
{
    torment("wire.txt", "bytes", NULL, wire, true);
    torment("peer.txt", "bytes", NULL, peer, true);
}

Test(malformed, version_vectors_and_deltas)
{
    torment("version.txt", "bytes", NULL, version_check, false);
    torment("delta.txt", "bytes", NULL, delta, false);
}

Test(malformed, version_vectors_with_duplicate_or_empty_agents)
{
    // Two agents of one id, then of descending ids; next 0; more entries declared than there are.
    static const uint8_t bad[][19] = {
        {2, 5, 0, 0, 0, 0, 0, 0, 0, 1, 5, 0, 0, 0, 0, 0, 0, 0, 1},
        {2, 5, 0, 0, 0, 0, 0, 0, 0, 1, 4, 0, 0, 0, 0, 0, 0, 0, 1},
        {2, 4, 0, 0, 0, 0, 0, 0, 0, 1, 5, 0, 0, 0, 0, 0, 0, 0, 0},
        {3, 4, 0, 0, 0, 0, 0, 0, 0, 1, 5, 0, 0, 0, 0, 0, 0, 0, 1},
        {2, 0, 0, 0, 0, 0, 0, 0, 0, 1, 5, 0, 0, 0, 0, 0, 0, 0, 1}, // agent 0 is nobody
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        cr_expect_eq(decode(version_check, bad[i], sizeof bad[i]), WEFT_MALFORMED, "%zu", i);
}

Test(malformed, records)
{
    torment("records.txt", "value", "journal", journal, true);
    torment("records.txt", "value", "documents", documents, true);
    torment("records.txt", "value", "snapshots", snapshots, true);
    torment("records.txt", "value", "epochs", epochs, true);
    torment("records.txt", "value", "feeds", feeds, true);
    torment("records.txt", "value", "recovery", recovery, true);
}

/// A snapshot in three parts, of which one is changed. Loading takes the order as it is said, which
/// only weft_doc_check() would see (O1); all else must hold.
static enum weft_status load(const struct span parts[3])
{
    struct weft_doc *doc = NULL;
    struct weft_snapshot snapshot = {parts[0].data, parts[0].size, parts[1].data,
                                     parts[1].size, parts[2].data, parts[2].size};
    enum weft_status status = weft_doc_load(&doc, &snapshot, NULL);
    cr_assert((status == WEFT_OK) == (doc != NULL));
    const char *broken = doc != NULL ? weft_doc_check(doc) : NULL;
    cr_assert(broken == NULL || strncmp(broken, "O1:", 3) == 0, "%s", broken);
    weft_doc_destroy(doc);
    return status;
}

Test(malformed, snapshots)
{
    struct golden golden;
    static const char *const keys[3] = {"structure", "text", "tombs"};
    golden_open(&golden, "snapshot.txt");
    while (golden_next(&golden)) {
        for (int part = 0; part < 3; part++) {
            struct span parts[3];
            for (int i = 0; i < 3; i++)
                parts[i] = golden_bytes(&golden, keys[i]);
            struct span whole = parts[part];
            for (size_t cut = 0; cut < whole.size; cut++) {
                uint8_t *copy = malloc(cut + 1);
                memcpy(copy, whole.data, cut);
                parts[part] = (struct span){copy, cut};
                cr_assert_neq(load(parts), WEFT_OK, "%s: %zu bytes of %s", golden.name, cut,
                              keys[part]);
                free(copy);
            }
            uint8_t *copy = malloc(whole.size + 1);
            if (whole.size > 0)
                memcpy(copy, whole.data, whole.size);
            parts[part] = (struct span){copy, whole.size};
            for (size_t at = 0; at < whole.size; at++) {
                for (int bit = 0; bit < 8; bit++) {
                    copy[at] = (uint8_t)(whole.data[at] ^ 1 << bit);
                    (void)load(parts);
                }
                copy[at] = whole.data[at];
            }
            copy[whole.size] = 'x';
            parts[part].size++;
            cr_assert_neq(load(parts), WEFT_OK, "%s: more of %s", golden.name, keys[part]);
            free(copy);
        }
    }
    golden_close(&golden, 2);
}

/// A slot is kept with 15 bits for its length: one that is longer by 2^16 is none of that length.
Test(malformed, snapshots_with_a_slot_longer_than_a_page_of_text)
{
    struct weft_doc *doc;
    struct weft_buffer kept[3];
    const uint8_t length[] = {0x80, 0x80, 0x04}; // 2^16 more than 0, which stands for 1
    for (int i = 0; i < 3; i++)
        weft_buffer_init(&kept[i], NULL);
    cr_assert_eq(weft_doc_create(&doc, NULL), WEFT_OK);
    cr_assert_eq(weft_doc_set_agent(doc, 7), WEFT_OK);
    cr_assert_eq(weft_doc_insert(doc, WEFT_SCALARS, 0, (const uint8_t *)"ab", 2), WEFT_OK);
    cr_assert_eq(weft_doc_delete(doc, WEFT_SCALARS, 1, 1), WEFT_OK);
    cr_assert_eq(weft_doc_snapshot(&kept[0], &kept[1], &kept[2], doc), WEFT_OK);
    weft_doc_destroy(doc);
    struct span parts[3] = {
        {kept[0].data, kept[0].size}, {kept[1].data, kept[1].size}, {kept[2].data, kept[2].size}};
    cr_assert_eq(load(parts), WEFT_OK);
    // It ends with the slots: [part of row 0][its length - 1][the rest of row 0, deleted]
    uint8_t rest = kept[0].data[kept[0].size - 1];
    cr_assert_eq(kept[0].data[kept[0].size - 2], 0);
    kept[0].size -= 2;
    cr_assert_eq(weft_buffer_append(&kept[0], length, sizeof length), WEFT_OK);
    cr_assert_eq(weft_buffer_append(&kept[0], &rest, 1), WEFT_OK);
    parts[0] = (struct span){kept[0].data, kept[0].size};
    cr_expect_eq(load(parts), WEFT_MALFORMED);
    for (int i = 0; i < 3; i++)
        weft_buffer_finish(&kept[i]);
}
