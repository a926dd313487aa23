# SPDX-License-Identifier: MIT
"""Finds the pages and records in a stopped node's data.mdb, so that tests can aim their damage."""
import collections
import contextlib
import ctypes
import os
import pathlib
import struct

PAGE = min(os.sysconf("SC_PAGE_SIZE"), 32768)  # as LMDB chooses it
NO_PAGE = 2 ** 64 - 1
# `key_at` and `at` are offsets in the file; `at` and `size` include the checksum.
Record = collections.namedtuple("Record", "key key_at at size")


class DataFile:
    """`tables` has the records and `roots` the root page of each table; "" is the table of tables."""

    def __init__(self, directory):
        self.path = pathlib.Path(directory, "data.mdb")
        self.bytes = self.path.read_bytes()
        self.pages, self.tables, self.roots = [], {}, {}
        meta = max((0, PAGE), key=lambda at: self._read("Q", at + 144)[0])
        self._add("free pages", meta + 40)
        for record in self._add("", meta + 88):
            self._add(record.key.decode(), record.at)

    def _read(self, layout, at):
        return struct.unpack_from("<" + layout, self.bytes, at)

    def _add(self, name, tree):
        root = self.roots[name] = self._read("Q", tree + 40)[0]
        self.tables[name] = list(self._walk(root)) if root != NO_PAGE else []
        return self.tables[name]

    def _walk(self, page):
        self.pages.append(page)
        kind, lower = self._read("HH", page * PAGE + 10)
        for offset in self._read(f"{(lower - 16) // 2}H", page * PAGE + 16):
            key_at = page * PAGE + offset + 8
            size, flags, key_size = self._read("IHH", key_at - 8)
            if kind == 1:  # a branch has a page in place of the size
                yield from self._walk(size)
                continue
            at = key_at + key_size
            if flags == 1:
                self.pages += self._read("Q", at)
                at = self.pages[-1] * PAGE + 16
            yield Record(self.bytes[key_at:key_at + key_size], key_at, at, size)

    def value(self, record):
        return bytes(self.bytes[record.at + 8:record.at + record.size])

    def find(self, table, part):
        """The first record that has some bytes in its key or value."""
        return next(record for record in self.tables[table] if part in record.key or part in self.value(record))

    @contextlib.contextmanager
    def changed(self):
        """Writes the original file with the changes that the block makes to `bytes`."""
        original, self.bytes = self.bytes, bytearray(self.bytes)
        yield
        self.path.write_bytes(self.bytes)
        self.bytes = original

    def flip(self, at, bit=0):
        self.bytes[at] ^= 1 << bit

    def sign(self, table_number, record):
        """Corrects the checksum of a changed record."""
        xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
        xxh3.argtypes, xxh3.restype = (ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64), ctypes.c_uint64
        seed = xxh3(record.key, len(record.key), table_number)
        struct.pack_into("<Q", self.bytes, record.at, xxh3(self.value(record), record.size - 8, seed))
