#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What real nodes answer for the documents of another shard, over HTTP and WebSocket, also through an edge."""
import json

from support.client import Editor
from support.cluster import Cluster, Failed
from support.tap import run

MOVES, STAYS = "notes", "three"  # in slots 652 and 245


def equal(came, wanted, what):
    if came != wanted:
        raise Failed(f"{what}: wanted {wanted!r:.200}, came {came!r:.200}")


def names(response):
    return [row["name"] for row in json.loads(response.body)["documents"] if not row["name"].startswith(".weft/")]


def requests_and_clients_are_sent_after_a_document():
    """requests and open documents are sent to their shard, and each shard lists its own documents"""
    with Cluster(0) as cluster:
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        b.options += ["--public-url", f"{b.url}/weft"]
        url_b = f"{b.url}/weft/shard/b/"
        cluster.start()
        edge = cluster.edge(a).start()
        for name in MOVES, STAYS:
            equal(a.request("PUT", f"/shard/a/v1/docs/{name}", f"text of {name}").status, 201, "creating")
        editor = Editor(MOVES).connect(a.address, edge.port)
        cluster.move("512-1023", "b")

        editor.wait(lambda: editor.errors, 20, "an error")
        equal(editor.errors, [{"code": 4521, "reason": "moved", "detail": url_b}], "the editor's errors")
        moved = a.request("PUT", f"/v1/docs/{MOVES}?rich=0", "lost", {"Origin": b.url}, port=edge.port)
        equal((moved.status, moved.headers["Location"]), (307, f"{url_b}v1/docs/{MOVES}?rich=0"), "writing at a")
        equal(moved.headers["Access-Control-Allow-Origin"], b.url, "who may read that")
        equal(b.get(f"/weft/shard/b/v1/docs/{MOVES}").body, b"text of notes", "reading at b")
        equal(a.request("POST", "/shard/b/v1/compact").headers["Location"], f"{url_b}v1/compact", "compacting b at a")

        sharded = a.get("/v1/docs")
        equal(sharded.status, 409, "a list without a prefix")
        equal([row["url"] for row in json.loads(sharded.body)["shards"]], [f"{a.url}/shard/a/", url_b], "its shards")
        for query in "", "?sort=changed", "?search=text":
            for node, name, slots in (a, STAYS, "0-511"), (b, MOVES, "512-1023"):
                listed = node.get(f"/shard/{node.shard}/v1/docs{query}")
                equal((names(listed), listed.headers["Weft-Slots"]), ([name], slots), f"{node.name}'s list{query}")

        equal(b.get("/weft/shard/b?doc=x").headers["Location"], "b/?doc=x", "the prefix without its slash")
        page = a.get(f"/shard/a/?doc={MOVES}")
        if page.status != 404:  # built with the editor
            equal((page.status, b"text of notes" in page.body), (200, False), "the page at a")
            equal(b.url in page.headers["Content-Security-Policy"], True, "whether that page may connect to b")


run(requests_and_clients_are_sent_after_a_document)
