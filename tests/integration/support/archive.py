# SPDX-License-Identifier: MIT
"""Reads and writes archives, following docs/reference/archive-format.md and sharing no code with weft."""
import hashlib
import struct

MAGIC = b"\x89weft\r\n\x1a"
DOCUMENT, FILE, END = 1, 2, 3


def checksum(offset, part):
    return hashlib.blake2b(struct.pack("<Q", offset) + part, digest_size=16).digest()


def write(records, level=1, ends=True, marker=b"WREC"):
    """An archive of records, each (kind, name, body)."""
    out = bytearray()
    parts = [MAGIC + struct.pack("<I", level)]
    for kind, name, body in [*records, *([(END, b"", b"")] if ends else [])]:
        parts += [marker + struct.pack("<BIQ", kind, len(name), len(body)) + name, body]
    for part in parts:
        out += part + checksum(len(out), part)
    return bytes(out)


def read(data):
    """The records of an intact archive, without the last one."""
    offset, records = 0, []

    def take(size):
        nonlocal offset
        part = data[offset:offset + size]
        assert data[offset + size:offset + size + 16] == checksum(offset, part), f"the checksum at {offset}"
        offset += size + 16
        return part

    assert take(12) == MAGIC + struct.pack("<I", 1)
    while True:
        marker, kind, name_size, body_size = struct.unpack_from("<4sBIQ", data, offset)
        name, body = take(17 + name_size)[17:], take(body_size)
        assert marker == data[28:32]
        if kind == END:
            assert offset == len(data)
            return records
        records.append((kind, name, body))
