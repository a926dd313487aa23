// SPDX-License-Identifier: MIT
// Implements io/clients/owners.h.
#include "io/clients/owners.h"

#include <pthread.h>
#include <string.h>

#include <sodium/crypto_shorthash.h>

// For both kinds of rings: `first` is the oldest element, first->previous the newest.
#define RING_ADD(first, member)                                                                    \
    do {                                                                                           \
        if ((first) == NULL) {                                                                     \
            (first) = (member)->next = (member)->previous = (member);                              \
        } else {                                                                                   \
            (member)->next = (first);                                                              \
            (member)->previous = (first)->previous;                                                \
            (first)->previous->next = (member);                                                    \
            (first)->previous = (member);                                                          \
        }                                                                                          \
    } while (0)

#define RING_REMOVE(first, member)                                                                 \
    do {                                                                                           \
        (member)->next->previous = (member)->previous;                                             \
        (member)->previous->next = (member)->next;                                                 \
        if ((first) == (member)) {                                                                 \
            (first) = (member)->next == (member) ? NULL : (member)->next;                          \
        }                                                                                          \
    } while (0)

static uint8_t process_key[crypto_shorthash_KEYBYTES];

static void draw_key(void)
{
    crypto_shorthash_keygen(process_key);
}

void owners_init(struct owners *owners, uint64_t limit)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, draw_key);
    memset(owners, 0, sizeof(*owners));
    owners->limit = limit;
    memcpy(owners->key, process_key, sizeof(process_key));
    for (uint32_t i = 0; i < OWNERS_MAX; i++)
        owners->owners[i].number = i + 1;
}

struct owner *owners_at(struct owners *owners, const struct peer_ip *peer)
{
    static const uint8_t half[8] = {0};
    // The half of an IPv6 address that a provider assigns. An IPv4 address is in the other half.
    const uint8_t *address = peer->bytes + (memcmp(peer->bytes, half, sizeof(half)) == 0 ? 8 : 0);
    uint64_t hash;
    crypto_shorthash((uint8_t *)&hash, address, sizeof(half), owners->key);
    return &owners->owners[hash % OWNERS_MAX];
}

void owners_find(struct owners *owners, struct holding *holding, int fd)
{
    struct peer_ip peer = peer_of(fd);
    holding->owner = owners_at(owners, &peer);
}

static uint32_t row_of(uint64_t amount)
{
    return 63 - (uint32_t)__builtin_clzll(amount);
}

static void change_amount(struct owners *owners, struct owner *owner, uint64_t amount)
{
    uint64_t before = owner->amount;
    owner->amount = amount;
    if (before > 0 && amount > 0 && row_of(before) == row_of(amount))
        return;
    if (before > 0) {
        uint32_t row = row_of(before);
        RING_REMOVE(owners->rows[row], owner);
        owners->used &= ~((uint64_t)(owners->rows[row] == NULL) << row);
    }
    if (amount > 0) {
        uint32_t row = row_of(amount);
        RING_ADD(owners->rows[row], owner);
        owners->used |= UINT64_C(1) << row;
    }
}

void owners_set(struct owners *owners, struct holding *holding, uint64_t amount)
{
    struct owner *owner = holding->owner;
    uint64_t before = holding->amount;
    if (amount == before)
        return;
    if (before == 0)
        RING_ADD(owner->first, holding);
    else if (amount == 0)
        RING_REMOVE(owner->first, holding);
    holding->amount = amount;
    owners->amount += amount - before;
    change_amount(owners, owner, owner->amount + amount - before);
}

void owners_renew(struct holding *holding)
{
    if (holding->amount > 0) {
        RING_REMOVE(holding->owner->first, holding);
        RING_ADD(holding->owner->first, holding);
    }
}

struct holding *owners_excess(const struct owners *owners)
{
    return owners->amount > owners->limit ? owners->rows[row_of(owners->used)]->first : NULL;
}
