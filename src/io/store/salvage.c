// SPDX-License-Identifier: MIT
// Copies the intact records of a damaged data file into a new store; see store_lmdb.h.
//
// In a directory, the walk finds them. In a damaged gzip stream, everything after the damage may
// have moved, and the roots of the trees, which come last, may be lost. So there, every offset is
// tried as a record, and the checksum decides. That is safe because a backup has no outdated pages.
#include "io/store/store_lmdb.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <zlib.h>

#include "base/endian.h"
#include "io/store/file.h"
#include "io/store/impl.h"

#define BATCH_BYTES (16U << 20)
// The layout of LMDB's pages:
#define PAGE_BYTES_MIN 4096U
#define PAGE_HEAD_BYTES 16U // u64 number | u16 0 | u16 flags | u32 pages, if it is an overflow page
#define OVERFLOW_FLAGS 0x40000 // those two u16
#define NODE_HEAD_BYTES 8U     // u32 size of the value | u16 flags | u16 size of the key
#define INLINE_BYTES_MAX (16U << 10)

struct salvage {
    struct store_lmdb *store;
    enum weft_status status;
    uint64_t records;
};

static void commit(struct salvage *salvage)
{
    struct store *port = store_lmdb_port(salvage->store);
    uint64_t batch;
    port->commit(port);
    while (!store_lmdb_next(salvage->store, &batch, &salvage->status))
        store_lmdb_wait(salvage->store, 1000);
}

/// A damaged record becomes an empty one, which readers still take for damaged. An empty text would
/// be valid, so that is left out.
static void keep(void *context, enum store_table table, struct span key, struct span value)
{
    struct salvage *salvage = context;
    struct store *port = store_lmdb_port(salvage->store);
    if (salvage->status || key.size == 0 || key.size > STORE_LMDB_KEY_BYTES_MAX ||
        (!value.data && table == STORE_TEXTS) ||
        (table == STORE_META && span_equal(key, span_of_text(STORE_META_ERASED))))
        return;
    salvage->records++;
    salvage->status = port->put(port, table, key, value);
    if (salvage->status == WEFT_OK && port->staged(port) > BATCH_BYTES)
        commit(salvage);
}

// ----------------------------------------------------------------------------------------- streams

/// Decompresses as much as possible.
/// @return the number of bytes written, or -1 if writing fails.
static off_t inflate_some(int to, int from)
{
    uint8_t in[1 << 16];
    uint8_t out[1 << 16];
    z_stream zlib = {0};
    off_t written = 0;
    int code = inflateInit2(&zlib, MAX_WBITS + 16);
    while (code == Z_OK && written >= 0) {
        ssize_t size = pread(from, in, sizeof(in), (off_t)zlib.total_in);
        zlib.next_in = in;
        zlib.avail_in = size > 0 ? (uInt)size : 0;
        zlib.next_out = out;
        zlib.avail_out = sizeof(out);
        code = inflate(&zlib, Z_NO_FLUSH);
        size = (ssize_t)(sizeof(out) - zlib.avail_out);
        written = write(to, out, (size_t)size) == size ? written + size : -1;
    }
    inflateEnd(&zlib);
    return written;
}

/// Keeps the record that begins at an offset, if there is one.
/// @param overflows By page number: the offset of the value that begins there, or 0.
/// @return its size; 0: there is none.
static size_t carve_record(struct salvage *salvage, struct span file, size_t at, size_t *overflows)
{
    const uint8_t *node = file.data + at;
    uint16_t flags = endian_get_u16(node + 4);
    struct span key = {node + NODE_HEAD_BYTES, endian_get_u16(node + 6)};
    size_t start = at + NODE_HEAD_BYTES + key.size;
    size_t size = endian_get_u32(node);
    size_t in_node = flags == STORE_LMDB_LEAF_BIG ? sizeof(uint64_t) : size;
    if (flags > STORE_LMDB_LEAF_BIG || key.size == 0 || key.size > STORE_LMDB_KEY_BYTES_MAX ||
        in_node > INLINE_BYTES_MAX || start + in_node > file.size)
        return 0;
    if (flags == STORE_LMDB_LEAF_BIG) {
        uint64_t page = endian_get_u64(file.data + start);
        if (page > file.size / PAGE_BYTES_MIN || !overflows[page])
            return 0;
        start = overflows[page];
        overflows[page] = 0; // so that no input can have it hashed again and again
    }
    for (unsigned table = 0; start + size <= file.size && table < STORE_TABLE_COUNT; table++) {
        struct span value;
        if (store_lmdb_unframe(&value, store_lmdb_tables[table].number, key,
                               (struct span){file.data + start, size})) {
            keep(salvage, (enum store_table)table, key, value);
            return NODE_HEAD_BYTES + key.size + in_node;
        }
    }
    return 0;
}

static void carve(struct salvage *salvage, struct span file)
{
    size_t *overflows = calloc(file.size / PAGE_BYTES_MIN + 1, sizeof(*overflows));
    if (!overflows)
        salvage->status = WEFT_NO_MEMORY;
    for (size_t at = 0; salvage->status == WEFT_OK && at + PAGE_HEAD_BYTES <= file.size;) {
        uint64_t page = endian_get_u64(file.data + at);
        if (page <= file.size / PAGE_BYTES_MIN &&
            endian_get_u32(file.data + at + sizeof(page)) == OVERFLOW_FLAGS)
            overflows[page] = at + PAGE_HEAD_BYTES; // a backup has it before its record
        size_t size = carve_record(salvage, file, at, overflows);
        at += size > 0 ? size : 1;
    }
    free(overflows);
}

static void salvage_stream(struct salvage *salvage, const char *directory, int from)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s/weft.spool-XXXXXX", directory);
    int fd = mkostemp(name, O_CLOEXEC);
    off_t size = fd >= 0 && unlink(name) == 0 ? inflate_some(fd, from) : -1;
    void *bytes = size > 0 ? mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    if (bytes != MAP_FAILED) {
        carve(salvage, (struct span){bytes, (size_t)size});
        munmap(bytes, (size_t)size);
    } else if (size != 0) {
        salvage->status = WEFT_STORAGE;
    }
    if (fd >= 0)
        close(fd);
}

enum weft_status store_lmdb_salvage(const char *to, const char *directory, int stream_fd)
{
    struct salvage salvage = {.store = NULL};
    struct store_lmdb_verify_visitor visitor = {.record = keep, .context = &salvage};
    struct store_lmdb_report report;
    char error[STORE_LMDB_ERROR_BYTES];
    enum weft_status status =
        store_lmdb_open(&salvage.store, &(struct store_lmdb_options){.path = to}, error);
    if (status)
        return status;
    if (directory)
        status = store_lmdb_verify(directory, &visitor, &report, error);
    else
        salvage_stream(&salvage, to, stream_fd);
    if (salvage.status == WEFT_OK)
        commit(&salvage);
    store_lmdb_close(salvage.store);
    if (salvage.status || (status && status != WEFT_MALFORMED))
        return salvage.status ? salvage.status : status;
    return salvage.records > 0 ? WEFT_OK : WEFT_MALFORMED;
}
