#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Documents that repeat large marks on many pieces of text: they can be read and repaired, and stop no node."""
import json
import os
import re

from support.cluster import Cluster, Failed
from support.tap import run, sanitized, slow

JSON, MARKDOWN, HTML, TEXT = "application/vnd.weft.rich+json", "text/markdown", "text/html", "text/plain"
BOLD = {"type": "bold"}
PADDING = {"padding": [0] * 7400}
UNKNOWN = [{"type": f"m{number}", "attrs": PADDING} for number in range(20)]
LINKS = [{"type": "link", "attrs": {"href": "https://example.org", "number": n, **PADDING}} for n in range(20)]
LETTERS = 300 if sanitized() else 900  # with 20 marks, 90 or 270 MB of work


def equal(came, wanted, what):
    if came != wanted:
        raise Failed(f"{what}: wanted {wanted!r:.300}, came {came!r:.300}")


def loop_seconds(node):
    """Returns the processor time of the event loop, to which a busy machine adds nothing."""
    with open(f"/proc/{node.process.pid}/task/{node.process.pid}/stat", encoding="ascii") as file:
        return sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def call(node, method, suffix="", body=None, kind=TEXT, status=(200, 201)):
    """Makes a request, which must have such a status, and must not stop the event loop for long."""
    before = loop_seconds(node)
    response = node.request(method, node.document("note", suffix), body and body.encode(),
                            {"Content-Type" if body else "Accept": kind}, timeout=120)
    used = loop_seconds(node) - before
    if response.status not in status or used > 2 * slow() ** 2 * (5 if sanitized() else 1):
        raise Failed(f"{method} {suffix:.20} as {kind}: {response.status} after {used:.1f} s: {response.body[:200]}")
    return response


def content(*pieces):
    """Returns a price, and a paragraph of (text, marks)."""
    return json.dumps({"type": "doc", "content": [
        {"type": "paragraph", "content": [{"type": "text", "text": text, "marks": marks} for text, marks in line]}
        for line in ([("Pay 10 euros", [])], pieces)]}, separators=(",", ":"))


def put(node, *pieces, base=None):
    """Returns the new version."""
    return call(node, "PUT", f"?base={base}" if base else "", content(*pieces), JSON).headers["X-Weft-Version"]


def pad(node):
    """Stores enough small data that every reader must accept the document."""
    for number in range(LETTERS * 6 // 10):
        call(node, "PATCH", "/data", json.dumps({f"k{number}": "x" * 14900}), "application/json")


def spoil(node, marks):
    """Puts marks on a paragraph, while somebody else makes every other letter bold. Returns the version before."""
    first = put(node, ("a" * LETTERS, []))
    put(node, ("a" * LETTERS, marks))
    put(node, *[("a", [BOLD] * (i % 2)) for i in range(LETTERS)], base=first)
    pad(node)
    return first


def old_version(node):
    version = call(node, "GET").headers["X-Weft-Version"]
    call(node, "PATCH", "", '[[2,0,"r"]]', "application/json")
    return version


def letters_in(response):
    return re.sub(r"<[^>]*>|\]\([^)]*\)|[*\[]", "", response.body.decode()).split()[-1]


def spoilt_documents_are_read_and_patched():
    """with unknown marks and with large links, reading works, a PATCH is made, and a refused PUT changes nothing"""
    for marks in UNKNOWN, LINKS:
        with Cluster(1).start() as (node,):
            first = spoil(node, marks)
            for kind in MARKDOWN, HTML, TEXT:
                equal(letters_in(call(node, "GET", kind=kind)), "a" * LETTERS, kind)
            if not sanitized():  # no answer of this size can be sent
                call(node, "GET", kind=JSON, status=[413])

            base = old_version(node)
            call(node, "PATCH", f"?base={base}", '{"find":"euros","replace":"pounds"}', "application/json")
            call(node, "PATCH", f"?base={base}", '{"find":"dollars","replace":"yen"}', "application/json", [422])
            before = call(node, "GET", "/digest").body
            for suffix in "", f"?base={base}":
                refusal = call(node, "PUT", suffix, "Pay 40 euros\n", MARKDOWN, [413])
                equal(b"too complex for Markdown" in refusal.body and b"weft renew" in refusal.body, True, refusal.body)
            equal(call(node, "GET", "/digest").body, before, "after the refusals")
            equal(call(node, "GET").body.split()[:3], [b"Pray", b"10", b"pounds"], "the text")

            call(node, "POST", "/restore", first)
            equal(call(node, "GET", kind=MARKDOWN).body.decode(), f"Pay 10 euros\n\n{'a' * LETTERS}\n", "restored")
            call(node, "PUT", "", "Pay 40 euros\n", MARKDOWN)  # all that small data is no obstacle
            call(node, "DELETE")


def json_replaces_a_spoilt_document():
    """JSON replaces it, also with other values for the same marks"""
    with Cluster(1).start() as (node,):
        spoil(node, UNKNOWN)
        marks = [{"type": "m0", "attrs": {"small": 1}}, {"type": "m1", "attrs": {"small": 2}}]
        put(node, ("a" * LETTERS, marks))
        equal(json.loads(call(node, "GET", kind=JSON).body)["content"][1]["content"],
              [{"type": "text", "marks": marks, "text": "a" * LETTERS}], "the paragraph")


def markdown_cannot_multiply_marks():
    """Markdown that would cut a text with large marks into many pieces is refused, but one that adds a few is not"""
    with Cluster(1).start() as (node,):
        put(node, ("a " * 4000 + "z", UNKNOWN))
        before = call(node, "GET", "/digest").body
        call(node, "PUT", "", "Pay 10 euros\n\n" + "a **a** " * 2000 + "z\n", MARKDOWN, [413])
        equal(call(node, "GET", "/digest").body, before, "after the refusal")
        few = "Pay 10 euros\n\n" + "a **a** " * 3 + "a " * 3994 + "z\n"
        call(node, "PUT", "", few, MARKDOWN)
        equal(call(node, "GET", kind=MARKDOWN).body.decode(), few, "with three bold words")


def interrupted_marks_are_not_copied_for_each_part():
    """if large marks are often interrupted, suggestions still count as rejected, and renewing says what it drops"""
    small = [{"type": mark["type"]} for mark in UNKNOWN]
    with Cluster(1).start() as (node,):
        first = put(node, ("a" * LETTERS, small))
        put(node, ("a" * LETTERS, UNKNOWN))
        put(node, *[("a", small * (i % 2)) for i in range(LETTERS)], ("new", [{"type": "insertion"}]), base=first)
        pad(node)
        equal(letters_in(call(node, "GET", kind=MARKDOWN)), "a" * LETTERS, "without the suggestion")
        equal("left_out" in json.loads(call(node, "POST", "/renew").body), True, "the answer names what is missing")
        equal(call(node, "GET").body.split()[-1], b"a" * LETTERS + b"new", "the text")


def thousands_of_suggestions_are_still_checked():
    """a merge into 44 kB with 11,000 suggestions reports a dropped tick"""
    def task(words, checked=False):
        return {"type": "taskItem", "attrs": {"checked": checked},
                "content": [{"type": "paragraph", "content": [{"type": "text", "text": words}]}]}

    def note(*tasks):
        lines = [{"type": "paragraph", "content": [
            {"type": "text", "text": "ab", "marks": [{"type": "deletion", "attrs": {"id": f"{y}.{x}"}}] * (x % 2)}
            for x in range(100)]} for y in range(22 if sanitized() else 220)]
        return json.dumps({"type": "doc", "content": [{"type": "taskList", "content": list(tasks)}, *lines]})

    milk, *others = ["Buy milk for the week", "Call the bank about the loan", "Wash up", "Lock the door at night"]
    with Cluster(1).start() as (node,):
        base = call(node, "PUT", "", note(task(milk), *map(task, others)), JSON).headers["X-Weft-Version"]
        call(node, "PUT", "", note(*map(task, others)), JSON)
        answer = call(node, "PUT", f"?base={base}", note(task(milk, True), *map(task, others)), JSON)
        equal([(each["kind"], each.get("line"), each.get("written")) for each in json.loads(answer.body)["conflicts"]],
              [("dropped", None, f"- [x] {milk}")], "the report")


run(spoilt_documents_are_read_and_patched, json_replaces_a_spoilt_document, markdown_cannot_multiply_marks,
    interrupted_marks_are_not_copied_for_each_part, thousands_of_suggestions_are_still_checked)
