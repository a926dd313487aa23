// SPDX-License-Identifier: MIT
// io/clients/owners.h: who is evicted when a shared limit is reached.
#include "io/clients/owners.h"

#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

static struct owners owners;

static struct owner *owner_of(const char *text)
{
    struct ip_range peer;
    cr_assert(ip_range_parse(&peer, text));
    return owners_at(&owners, &peer.ip);
}

Test(owners, an_owner_is_an_address_or_an_ipv6_network)
{
    owners_init(&owners, 1);
    memset(owners.key, 7, sizeof(owners.key)); // else two may meet by chance
    cr_assert_eq(owner_of("192.0.2.1"), owner_of("::ffff:192.0.2.1"));
    cr_assert_neq(owner_of("192.0.2.1"), owner_of("192.0.2.2"));
    cr_assert_eq(owner_of("2001:db8:1:2::1"), owner_of("2001:db8:1:2:3:4:5:6"));
    cr_assert_neq(owner_of("2001:db8:1:2::1"), owner_of("2001:db8:1:3::1"));
}

Test(owners, the_largest_owner_loses_its_oldest_holding_first)
{
    struct holding many[3] = {{0}};
    struct holding one = {.owner = &owners.owners[1]};
    owners_init(&owners, 3);
    owners_set(&owners, &one, 1);
    for (int i = 0; i < 3; i++) {
        cr_assert_null(owners_excess(&owners));
        many[i].owner = &owners.owners[0];
        owners_set(&owners, &many[i], 1);
    }
    cr_assert_eq(owners_excess(&owners), &many[0]);
    owners_renew(&many[0]);
    cr_assert_eq(owners_excess(&owners), &many[1]);
    owners_set(&owners, &many[1], 0);
    cr_assert_null(owners_excess(&owners));
}

Test(owners, an_owner_with_less_than_half_of_the_largest_share_is_never_evicted)
{
    enum { HOLDINGS = 60, OWNERS = 12 };
    struct holding holdings[HOLDINGS] = {{0}};
    owners_init(&owners, 0);
    srand(5);
    for (int i = 0; i < HOLDINGS; i++)
        holdings[i].owner = &owners.owners[i % OWNERS];
    for (int round = 0; round < 20000; round++) {
        uint64_t sums[OWNERS] = {0};
        uint64_t sum = 0;
        uint64_t most = 0;
        owners_set(&owners, &holdings[rand() % HOLDINGS],
                   rand() % 2 ? 0 : (uint64_t)rand() >> rand() % 31);
        for (int i = 0; i < HOLDINGS; i++) {
            sums[i % OWNERS] += holdings[i].amount;
            sum += holdings[i].amount;
            most = sums[i % OWNERS] > most ? sums[i % OWNERS] : most;
        }
        struct holding *excess = owners_excess(&owners);
        cr_assert_eq(owners.amount, sum);
        cr_assert_eq(excess == NULL, sum == 0);
        cr_assert(excess == NULL || (excess->amount > 0 && 2 * excess->owner->amount > most));
    }
}
