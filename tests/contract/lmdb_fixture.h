// SPDX-License-Identifier: MIT
// Steps shared by the LMDB store tests. Each one fails the test on error.
#ifndef WEFT_CONTRACT_LMDB_FIXTURE_H
#define WEFT_CONTRACT_LMDB_FIXTURE_H

#include "io/store/impl.h"
#include "store_fixture.h"

extern char store_error[STORE_LMDB_ERROR_BYTES]; // of the last call that failed

/// Opens a store whose map begins small.
struct store_lmdb *open_bounded(const char *path, uint64_t map_bytes_max);
/// Waits for the next outcome of a batch.
enum weft_status settle(struct store_lmdb *store);
/// Commits the pending batch and waits for its outcome.
enum weft_status commit(struct store_lmdb *store);
void wait_until_writable(struct store_lmdb *store);

/// Stages a journal record of `size` bytes that all depend on its number.
void stage_numbered(struct store *port, uint64_t number, size_t size);
void unstage_numbered(struct store *port, uint64_t number);
bool has_numbered(struct store *port, uint64_t number, size_t size);

/// Checks the data file as `weft check` does.
void expect_sound(const char *path);
void write_filler(const char *name, size_t size);
/// Mounts a small file system that only this process sees.
/// @return false if that is not allowed here.
bool mount_small(const char *path, const char *options);

#endif
