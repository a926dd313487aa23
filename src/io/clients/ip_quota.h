// SPDX-License-Identifier: MIT
// A quota that all clients share, such as of connections or bytes, with accounting by IP address.
// When it is exceeded, it names a connection of the heaviest user for the caller to evict.
//
//   address --> bucket --> usages, oldest first         amount   buckets
//   (/64 for IPv6)                                       1         o o o
//                                                        2-3       o
//                                                        4-7
//   over the limit: the first usage of the first    <--  8-15      o
//   bucket in the last row that has one
//
// Until the limit is reached, each bucket may use any amount, so an office behind one address
// notices nothing. Each call takes constant time. Addresses are assigned to QUOTA_BUCKETS_MAX
// buckets by a keyed hash, so no memory is allocated. Two addresses in the same bucket are counted
// together.
// May include: io/clients/client_ip.h, libsodium.
#ifndef WEFT_IO_CLIENTS_IP_QUOTA_H
#define WEFT_IO_CLIENTS_IP_QUOTA_H

#include <stdint.h>

#include "base/list.h"
#include "io/clients/client_ip.h"

#define QUOTA_BUCKETS_MAX 1024U
#define QUOTA_ROWS 64U

/// What one connection uses of the limit; a field of the connection. All zero at first.
struct usage {
    struct ip_bucket *bucket;
    struct list_node link; // in bucket->usages, while the amount is not 0
    uint64_t amount;
};

/// The IP addresses with one hash, and what their connections use together.
struct ip_bucket {
    struct list_node row; // in quota->rows, while the amount is not 0
    struct list usages;   // oldest first
    uint64_t amount;
    uint32_t number;   // from 1; the same for an address in all limits of this process
    bool paused;       // is throttled, because it used so much time (cpu_budget.h)
    uint64_t spent_ns; // the time that it used recently
};

/// Initialized in place; must not move.
struct quota {
    uint64_t limit;
    uint64_t amount;              // total of all buckets
    uint64_t used;                // bit n: rows[n] has buckets
    struct list rows[QUOTA_ROWS]; // by the highest bit of their amounts
    uint8_t key[16];
    struct ip_bucket by_hash[QUOTA_BUCKETS_MAX];
};

/// Initializes an empty quota. It allocates nothing, and needs no cleanup.
/// @param limit For the sum of all usages, in the caller's unit.
void quota_init(struct quota *quota, uint64_t limit);
/// Returns the bucket that an address hashes to; never NULL. Of IPv6, only the /64 prefix counts.
struct ip_bucket *quota_bucket_of(struct quota *quota, const struct client_ip *peer);
/// Sets `usage->bucket` to that of the client at socket `fd`. Its amount must be 0.
void quota_attach(struct quota *quota, struct usage *usage, int fd);
/// Sets the amount that a connection uses, and updates the totals; 0 removes it. `usage->bucket`
/// must be set. It does not enforce the limit: call quota_excess() afterwards.
void quota_set(struct quota *quota, struct usage *usage, uint64_t amount);
/// Makes a usage the newest of its bucket, so that it is evicted last (LRU). Does nothing if its
/// amount is 0.
void quota_renew(struct usage *usage);
/// Returns the usage of a bucket that was added or renewed longest ago, or NULL if it has none.
struct usage *quota_oldest(const struct ip_bucket *bucket);
/// Returns the usage to evict, without removing it: the oldest one of the bucket that uses most
/// (within a factor of two).
/// @return NULL while the total is within the limit.
struct usage *quota_excess(const struct quota *quota);

#endif
