// SPDX-License-Identifier: MIT
// Implements node/access/document_path.h.
#include "node/access/document_path.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <weft/labels.h>

#include "base/hash.h"
#include "base/hex.h"
#include "base/spans.h"
#include "codec/store_record.h"
#include "node/access/rules.h"
#include "node/state.h"

#define SEAL_BYTES 16U
#define SEAL_DIGITS (2 * SEAL_BYTES)

static_assert(20 + 1 + WEFT_NAME_BYTES_MAX + 1 + SEAL_DIGITS <= SUMMARY_PATH_BYTES_MAX);

/// Without access control, everybody may create any document, so the key need not be secret.
static const uint8_t *key_at(const struct node *node, uint32_t index)
{
    static const uint8_t none[sizeof(node->guard->path_keys[0])];
    return node->guard ? node->guard->path_keys[index] : none;
}

static void write_seal(uint8_t digits_out[SEAL_DIGITS], const uint8_t *key,
                       struct document_path_owner owner, struct span claim)
{
    struct span parts[] = {owner.name, owner.title, owner.folder, claim};
    uint8_t seal[SEAL_BYTES];
    struct hash hash;
    hash_init(&hash, sizeof(seal));
    hash_update(&hash, key, sizeof((struct guard){}.path_keys[0]));
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        hash_update_u64(&hash, parts[i].size);
        hash_update(&hash, parts[i].size > 0 ? parts[i].data : key, parts[i].size);
    }
    hash_finish(&hash, seal, sizeof(seal));
    hex_encode(digits_out, seal, sizeof(seal));
}

struct span document_path_seal(uint8_t out[SUMMARY_PATH_BYTES_MAX], const struct node *node,
                               struct document_path_owner owner, struct document_path path)
{
    size_t size = (size_t)snprintf((char *)out, SUMMARY_PATH_BYTES_MAX, "%" PRIu64 " %.*s ",
                                   path.moved_ms, (int)path.path.size, path.path.data);
    write_seal(out + size, key_at(node, 0), owner, (struct span){out, size});
    return (struct span){out, size + SEAL_DIGITS};
}

struct document_path document_path_open(const struct node *node, struct document_path_owner owner,
                                        struct span value)
{
    if (value.size <= SEAL_DIGITS)
        return (struct document_path){};
    struct span claim = {value.data, value.size - SEAL_DIGITS};
    bool is_sealed = false;
    for (uint32_t i = 0; !is_sealed && (i == 0 || (node->guard && i < node->guard->path_key_count));
         i++) {
        uint8_t seal[SEAL_DIGITS];
        write_seal(seal, key_at(node, i), owner, claim);
        uint8_t difference = 0; // the time that this takes tells nothing
        for (size_t k = 0; k < sizeof(seal); k++)
            difference |= seal[k] ^ claim.data[claim.size + k];
        is_sealed = difference == 0;
    }
    struct document_path found = {.path = {claim.data, claim.size - 1}};
    return is_sealed && rule_parse_number(&found.moved_ms, span_split(&found.path, ' ')) &&
                   record_name_valid(found.path)
               ? found
               : (struct document_path){};
}
