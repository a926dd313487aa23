# SPDX-License-Identifier: MIT
"""An offline database for Trivy, with made-up vulnerabilities. It is a bbolt file of four pages."""
import json
import struct
from pathlib import Path

PAGE_BYTES = 16384
LEAF, META, FREELIST = 2, 4, 16  # kinds of pages
FREELIST_PAGE, ROOT_PAGE, PAGE_COUNT = 2, 3, 4
MAGIC, VERSION = 0xED0CDAED, 2


def _header(number, kind, count=0):
    return struct.pack("<QHHI", number, kind, count, 0)


def _leaf(tree, number=0):
    """Dictionaries become inline buckets."""
    heads, body = b"", b""
    for index, (key, value) in enumerate(sorted(tree.items())):
        is_bucket = isinstance(value, dict)
        data = bytes(16) + _leaf(value) if is_bucket else value.encode()
        heads += struct.pack("<4I", is_bucket, 16 * (len(tree) - index) + len(body), len(key), len(data))
        body += key.encode() + data
    return _header(number, LEAF, len(tree)) + heads + body


def _meta(number):
    fields = struct.pack("<4I5Q", MAGIC, VERSION, PAGE_BYTES, 0, ROOT_PAGE, 0, FREELIST_PAGE, PAGE_COUNT, number)
    checksum = 0xCBF29CE484222325  # FNV-1a
    for byte in fields:
        checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
    return _header(number, META) + fields + struct.pack("<Q", checksum)


def write(cache, debian, npm):
    """Gives each of these source packages of Debian 12 and npm packages an unfixed vulnerability, TEST-NAME."""
    tree = {"debian 12": {name: {f"TEST-{name}": "{}"} for name in debian},
            "npm::test": {name: {f"TEST-{name}": '{"VulnerableVersions": ["<99"]}'} for name in npm},
            "vulnerability": {f"TEST-{name}": '{"Severity": "CRITICAL"}' for name in [*debian, *npm]}}
    pages = _meta(0), _meta(1), _header(FREELIST_PAGE, FREELIST), _leaf(tree, ROOT_PAGE)
    folder = Path(cache, "db")
    folder.mkdir(parents=True)
    (folder / "trivy.db").write_bytes(b"".join(page.ljust(PAGE_BYTES, b"\0") for page in pages))
    dates = dict.fromkeys(("NextUpdate", "UpdatedAt", "DownloadedAt"), "2099-01-01T00:00:00Z")
    (folder / "metadata.json").write_text(json.dumps({"Version": 2, **dates}))
