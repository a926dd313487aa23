// SPDX-License-Identifier: MIT
// Implements io/clients/owners.h.
#include "io/clients/owners.h"

#include <pthread.h>
#include <string.h>

#include <sodium/crypto_shorthash.h>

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

struct owner *owners_at(struct owners *owners, const struct client_ip *peer)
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
    struct client_ip peer = client_ip_of(fd);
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
        list_remove(&owners->rows[row], &owner->row);
        owners->used &= ~((uint64_t)list_is_empty(&owners->rows[row]) << row);
    }
    if (amount > 0) {
        uint32_t row = row_of(amount);
        list_append(&owners->rows[row], &owner->row);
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
        list_append(&owner->holdings, &holding->link);
    else if (amount == 0)
        list_remove(&owner->holdings, &holding->link);
    holding->amount = amount;
    owners->amount += amount - before;
    change_amount(owners, owner, owner->amount + amount - before);
}

void owners_renew(struct holding *holding)
{
    if (holding->amount > 0) {
        list_remove(&holding->owner->holdings, &holding->link);
        list_append(&holding->owner->holdings, &holding->link);
    }
}

struct holding *owners_oldest(const struct owner *owner)
{
    return LIST_ITEM(owner->holdings.first, struct holding, link);
}

struct holding *owners_excess(const struct owners *owners)
{
    if (owners->amount <= owners->limit)
        return NULL;
    return owners_oldest(LIST_ITEM(owners->rows[row_of(owners->used)].first, struct owner, row));
}
