#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Builds seed inputs for the fuzz targets from the golden vectors.

    seeds.py GOLDEN OUT       a file for each input: OUT/TARGET/NAME
    seeds.py GOLDEN --lines   "TARGET HEX" lines on stdout, for the tests
"""
import base64
import json
import pathlib
import random
import sys


def vectors(path):
    """The unindented `key hex` lines of each example, as dictionaries."""
    examples = [{}]
    for line in path.read_text().splitlines():
        if not line.strip():
            examples.append({})
        words = line.split(" ")
        if len(words) == 2 and line[0] not in " #":
            try:
                examples[-1][words[0]] = bytes.fromhex(words[1].replace("-", ""))
            except ValueError:
                pass  # a heading of two words
    return [example for example in examples if example]


def rows():
    """Some sound runs for fuzz_runs: two authors write, delete, write inside of it, undelete."""
    end, root = 0x80, 6
    insert = lambda agent, seq, lamport, length, target, flags: bytes(
        [0, length - 1, agent - 1, seq, lamport, target[0] - 1, target[1], flags])
    delete = lambda agent, seq, lamport, length, target, flags: bytes(
        [1, length - 1, agent - 1, seq, lamport, target[0] - 1, target[1], flags])
    undelete = lambda agent, seq, lamport, length, target, flags: bytes(
        [2, length - 1, agent - 1, seq, lamport, target[0] - 1, target[1], flags])
    first = insert(1, 0, 1, 8, (1, 0), root | end)
    second = insert(2, 0, 9, 4, (1, 3), end)
    gone = delete(2, 4, 13, 3, (1, 5), end)
    back = delete(1, 8, 13, 4, (2, 3), 1 | end)
    again = undelete(2, 7, 17, 2, (2, 4), end)
    left = insert(3, 0, 30, 3, (1, 0), 1 | end)
    yield first + second + gone + back + again + left
    yield left + again + back + gone + second + first  # all waits
    yield first + second[:7] + bytes([0]) + gone + first + gone + back


MARKDOWN = ["Call Ben, *a **b** c* ~~d~~ `e` [f](g \"h\") ![i](j) <k@l.m> &amp; \\\nwww.n.org <script>\n",
            "# a\n\n- [x] b\n  1. c\n\n     > d\n\n---\n```e\nf\n```\n",
            "| a | Ben |\n| :-- | --: |\n| b<br>c | \\| [d](javascript:e) |\n",
            "---\na: b\n---\n$c$ \\(d\\) [[e]] f[^g] <sup>h</sup> i://j_\n$$\nk\n$$\n\n[^g]: l\n\n    m\n\n[n]: o\n"]


def rich_json():
    """A document with a node of each shape."""
    node = lambda name, *content, **attrs: {"type": name, "attrs": attrs, "content": content}
    text = {"type": "text", "text": "a\n\u00e9", "marks": [{"type": "n", "attrs": {"i": i}} for i in (1, 2.5)]}
    line = node("heading", text, node("note", text), level=2)
    cell = node("tableCell", line, colspan=2, rowspan=2)
    table = node("table", node("tableRow", cell, node("tableCell")), node("tableRow"))
    return json.dumps(node("doc", table, node("own", node("rule")), title=None), separators=",:").encode()


HTTP = [b"PUT /a%2Fb?x=1 HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;e\r\nhi\r\n0\r\nt: x\r\n\r\n",
        b"GET http://a/ HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"]
PROXY = [b"PROXY TCP4 1.2.3.4 1.1.1.1 1 2\r\n", b"PROXY TCP6 ::1 ::1 1 2\r\n",
         b"\r\n\r\n\0\r\nQUIT\n\x21\x21\0\x24" + bytes(36)]
TICKETS = [b"\1\1\0\x92\2\xa5notes", b"\4\1\2\x90\xa1c\xa1s\xa1n\xa1i\xa1e\xc4\0\x92\xa1g\xa1h\0\0"]


def tokens():
    """For each algorithm, the four lines that fuzz_token reads."""
    encode = lambda digits: base64.urlsafe_b64encode(bytes.fromhex(digits)).decode().rstrip("=")
    x = encode("6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296")  # the generator of P-256
    y = encode("4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5")
    claims = {"sub": "17", "iss": "i", "name": "A", "email": "a@b", "email_verified": True, "aud": ["weft"],
              "iat": 1780000000, "nbf": 1, "exp": 1780000600, "a": {"b": ["g"]}, "weft": {"n/*": "write"}}
    for algorithm, size, key in (("RS256", 256, {"kty": "RSA", "e": "AQAB", "n": encode("c3" * 256)}),
                                 ("ES256", 64, {"kty": "EC", "crv": "P-256", "x": x, "y": y}),
                                 ("EdDSA", 64, {"kty": "OKP", "crv": "Ed25519", "x": x}),
                                 ("HS256", 32, {"kty": "oct", "k": x})):
        parts = {"keys": [{"kid": "k", **key}]}, {"alg": algorithm, "kid": "k"}, claims
        yield "\n".join([*map(json.dumps, parts), "s" * size]).encode()


def seeds(golden):
    deltas = [v["bytes"] for v in vectors(golden / "delta.txt") if "bytes" in v]
    deltas += [v["delta"] for v in vectors(golden / "initial.txt") if "delta" in v]
    versions = [v["bytes"] for v in vectors(golden / "version.txt") if "bytes" in v]
    for delta in deltas:
        yield "apply_empty", delta
        yield "apply_full", b"\1\xff" + delta
        yield "apply_full", b"\0\x80" + delta + delta
    for parts in vectors(golden / "snapshot.txt"):
        if {"structure", "text", "tombs"} <= parts.keys():
            sizes = b"".join(len(parts[key]).to_bytes(2, "little") for key in ("structure", "text"))
            yield "load", sizes + parts["structure"] + parts["text"] + parts["tombs"]
    for i, version in enumerate(versions):
        yield "version", bytes([len(version)]) + version + versions[(i + 1) % len(versions)]
    for vector in vectors(golden / "archive.txt"):
        yield "archive", vector["bytes"]
        yield "archive", b"\1\5notes" + vector["bytes"][66:127]  # the body of its first record
    for row in rows():
        yield "runs", row
    yield from (("conflicts", random.Random(seed).randbytes(400)) for seed in range(16))  # any bytes make edits
    notes = [(v["run"], v.get("payload") or v["read"]) for v in vectors(golden / "notes.txt") if "run" in v]
    notes = [run + bytes([len(payload)]) + payload for run, payload in notes]
    yield from (("notes", run) for run in notes + [b"".join(notes)])
    yield from (("rich_json", v["json"]) for v in vectors(golden / "notes.txt") if "json" in v)
    yield "rich_json", rich_json()
    yield from (("markdown", text.encode()) for text in MARKDOWN)
    for target in ("peer", "wire"):
        yield from ((target, v["bytes"]) for v in vectors(golden / f"{target}.txt") if "bytes" in v)
    for target, inputs in (("http", HTTP), ("proxy", PROXY), ("ticket", TICKETS), ("token", tokens())):
        yield from ((target, data) for data in inputs)


def main():
    golden, out = pathlib.Path(sys.argv[1]), sys.argv[2]
    for number, (target, data) in enumerate(seeds(golden)):
        if out == "--lines":
            print(target, data.hex())
            continue
        folder = pathlib.Path(out) / target
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"golden-{number:03}").write_bytes(data)


main()
