#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The files of documents with real nodes: replication, rights, erasure and the commands."""
import base64
import hashlib
import json
import os
import pathlib
import random
import re
from urllib.parse import urljoin, urlsplit

from support.client import Editor
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run, say

PNG = b"\x89PNG\r\n\x1a\n"
MIB = 1 << 20


def equal(came, wanted, what):
    if came != wanted:
        raise Failed(f"{what}: wanted {wanted!r:.200}, came {came!r:.200}")


def image(size):
    return PNG + random.Random(size).randbytes(size - len(PNG))


def hash_of(content):
    return hashlib.blake2b(content, digest_size=32).hexdigest()


def put(node, name, content, query="", **options):
    return node.request("PUT", node.document(name, f"/files/{hash_of(content)}{query}"), content, **options)


def get(node, name, content, **options):
    return node.get(node.document(name, f"/files/{hash_of(content)}"), **options)


def wait_for(node, name, content):
    """Waits until a node has a file. It must never respond with a part of it."""
    def has_arrived():
        response = get(node, name, content)
        if response.status == 200:
            equal(response.body, content, "the file")
        return response.status == 200

    wait_until(has_arrived, 60, f"{node.name} to have the file")


def put_markdown(node, name, markdown):
    return node.request("PUT", node.document(name, "?rich=1"), markdown, {"Content-Type": "text/markdown"})


def files_reach_all_nodes():
    """files reach other nodes, a new node and a backup, leave memory, and are in no list"""
    files = [b"", b"a", b"ab", image(12288), image(384 << 10), image(10 * MIB)]
    name = "n" * 256
    with Cluster(2) as cluster:
        one, other = cluster.start()
        weft("put", one.url, name, stdin=b"text")
        for content in files:
            equal(put(one, name, content).status, 201, "a new file")
        response = put(one, name, files[-1], headers={"Prefer": "wait=replicated:2"})
        equal(response.status, 200, "the same file again")
        equal(put(other, name, files[3]).status in (200, 201), True, "the same file at another node")
        new = cluster.add()
        cluster.start()
        for node in cluster:
            for content in files:
                wait_for(node, name, content)
        equal(b"6 files are equal" in cluster.verify("--all", "--wait", "30s").stderr, True, "weft verify")

        def memory():
            metrics = one.get("/metrics", port=9340).body
            return float(re.search(rb"^weft_documents_memory_bytes (\S+)", metrics, re.M)[1])

        wait_until(lambda: memory() < MIB, 30, "the files to leave memory")
        for query in "", "?sort=changed":
            rows = json.loads(new.get(f"/v1/docs{query}").body)["documents"]
            equal([row["name"] for row in rows], [name], "the list")
        equal(json.loads(one.get("/v1/docs?search=" + hash_of(b"a")).body)["documents"], [], "a search")
        backup = os.path.join(cluster.folder, "backup")
        weft("backup", new.data, backup)
        equal(b" 1 documents" in weft("check", backup).stdout, True, "weft check")
        equal(len(weft("ls", backup, "-o", "ndjson").stdout.splitlines()), 1, "weft ls")
        for source in backup, one.url:
            rows = json.loads(weft("dump", source, name, "--files", "-o", "json").stdout)
            equal([row["hash"] for row in rows], sorted(map(hash_of, files)), "weft dump --files")


def a_missing_file_is_reported():
    """weft verify finds a file that one node lacks, and a node says "not yet" about one that a document mentions"""
    with Cluster(2) as cluster, Cluster(1) as apart:
        one, _ = cluster.start()
        alone, = apart.start()
        weft("put", alone.url, "d", stdin=b"text")
        equal(put(alone, "d", PNG).status, 201, "PUT")
        result = weft("verify", "--all", "--wait", "0s", "--nodes", f"{alone.url},{one.url}", check=False)
        equal((result.returncode, f"damaged at {one.url}".encode() in result.stdout), (1, True), "weft verify")
        put_markdown(one, "d", f"![](files/{hash_of(PNG)})")
        equal(get(one, "d", PNG).status, 503, "a file that is probably on its way")
        response = get(alone, "d", b"other")
        equal((response.status, response.headers["Cache-Control"]), (404, "no-cache"), "no such file")


def only_images_are_shown():
    """only the four types of images are shown inline, and bad uploads are refused"""
    with Cluster(1) as cluster:
        node, = cluster.start()
        equal(put(node, "d", PNG).status, 404, "a file without a document")
        weft("put", node.url, "d", stdin=b"text")
        for content, kind in [(PNG, "image/png"), (b"\xff\xd8\xff\xe0", "image/jpeg"), (b"GIF89a", "image/gif"),
                              (b"RIFF\0\0\0\0WEBP", "image/webp"), (b"<svg onload='alert(1)'/>", None),
                              (b"<!doctype html><script>alert(1)</script>", None), (b"RIFF\0\0\0\0WAVE", None)]:
            put(node, "d", content, headers={"Content-Type": "image/png"})
            fields = get(node, "d", content).headers
            equal([fields["Content-Type"], fields["Content-Disposition"], fields["X-Content-Type-Options"]],
                  [kind or "application/octet-stream", "inline" if kind else "attachment", "nosniff"], content)
            equal("sandbox" in fields["Content-Security-Policy"], True, "the policy")
        equal(get(node, "d", content, headers={"If-None-Match": fields["ETag"]}).status, 304, "an unchanged file")
        path = node.document("d", "/files/")
        equal(node.request("PUT", path + hash_of(b"one"), b"another").status, 400, "the wrong hash")
        equal(get(node, "d", b"one").status, 404, "what was refused")
        equal(node.get(path + hash_of(PNG).upper()).status, 400, "capital letters")
        too_large = {"Content-Length": str(10 * MIB + 1)}
        equal(node.request("PUT", path + "0" * 64, None, too_large).status, 413, "too large")
        equal(get(node, "other", PNG).status, 404, "the file of another document")
        stored = f"d\x01{hash_of(PNG)}"
        for method in "GET", "PUT", "DELETE":
            equal(node.request(method, node.document(stored), b"").status, 400, f"{method} under its stored name")
        editor = Editor(stored)
        try:
            editor.connect(node.address)
        except (Failed, OSError):
            return
        raise Failed("a client has joined a file")


def files_have_the_rights_of_their_document():
    """whoever may view a document may read its files, and whoever may edit it may add some"""
    with Cluster(1, options=["--public-url", "https://docs.example.org"]) as cluster:
        node = cluster[0]
        node.start()

        def bearer(pattern, right):
            link = weft("link", node.data, pattern, right).stdout
            return {"Authorization": "Bearer " + re.search(r"#k=([\w-]+)", link.decode())[1]}

        writer, viewer, stranger = bearer("d", "write"), bearer("d", "view"), bearer("e", "manage")
        equal(put(node, "d", PNG, headers=writer).status, 404, "a file before its document")
        node.request("PUT", node.document("d"), "Our holiday", writer)
        equal([put(node, "d", PNG, headers=who).status for who in (None, stranger, viewer, writer)],
              [401, 403, 403, 201], "PUT")
        equal([get(node, "d", PNG, headers=who).status for who in (None, stranger, viewer)], [401, 403, 200], "GET")
        node.request("PATCH", node.document("d", "/data"), '{"trashed":true}', writer)
        equal([get(node, "d", PNG, headers=who).status for who in (viewer, writer)], [404, 200], "in the trash")
        equal(node.get("/v1/files", headers=writer).status, 403, "the list of all files")
        node.stop()
        data = pathlib.Path(node.data, "data.mdb")
        data.write_bytes(data.read_bytes().replace(b"Our holiday", b"Our holidax"))
        equal(get(node.start(), "d", PNG, headers=viewer).status, 503, "in the trash, and damaged")


def files_follow_their_document():
    """files survive renewing and restoring, but a later document of the same name does not have them"""
    with Cluster(1) as cluster:
        node, = cluster.start()
        name, content = "a b/c", image(100)
        put_markdown(node, name, f"![cat](files/{hash_of(content)})")
        put(node, name, content)
        for kind, pattern in ("text/html", r'src="(.*?)"'), ("text/markdown", r"\]\((.*)\)"):
            text = node.get(node.document(name), headers={"Accept": kind}).body.decode()
            address = urljoin(node.url + node.document(name), re.search(pattern, text)[1])
            equal(node.get(urlsplit(address).path).body, content, f"the address in {kind}")
        digest = node.digest(name)
        put_markdown(node, name, text)
        equal(node.digest(name), digest, "the same Markdown changes nothing")
        weft("renew", node.url, name)
        equal(get(node, name, content).status, 200, "after renewing")
        epoch = node.digest(name)["epoch"]
        node.request("DELETE", node.document(name))
        equal(get(node, name, content).status, 404, "after deleting")
        equal(node.request("POST", f"/v1/recovery/a%20b%2Fc?epoch={epoch}", b"").status < 300, True, "restoring")
        equal(get(node, name, content).status, 200, "after restoring")
        node.request("DELETE", node.document(name))
        weft("put", node.url, name, stdin=b"another document")
        equal(get(node, name, content).status, 404, "in a later document")
        equal([put(node, name, content).status, get(node, name, content).body], [201, content], "added again")
        equal({row["document"] for row in json.loads(node.get("/v1/recovery").body)["recovery"]}, {name}, "the copies")


def files_are_erased_with_their_document():
    """erased files leave the disk of every node, including one that only a stopped node had"""
    first, second = b"Diagnosis 1." * 4000, b"Diagnosis 2." * 4000

    def has_secret(node):
        try:
            files = [file.read_bytes() for file in pathlib.Path(node.data).iterdir() if file.is_file()]
        except FileNotFoundError:  # the node has just renamed it
            return True
        return any(base64.b64encode(b"Diagnosis") in content for content in files)

    with Cluster(2) as cluster:
        one, other = cluster.start()
        weft("put", one.url, "d", stdin=b"text")
        put(one, "d", first)
        weft("put", one.url, "kept", stdin=b"text")
        put(one, "kept", PNG)
        wait_for(other, "d", first)
        wait_for(other, "kept", PNG)
        one.stop()
        equal(put(other, "d", second).status, 201, "PUT")
        other.stop()
        equal(has_secret(other), True, "the test finds the file where it is")
        one.start()
        weft("erase", one.url, "d")
        equal(get(one, "d", first).status != 200, True, "an erased file")
        other.start()
        for node in cluster:
            wait_until(lambda: not has_secret(node), 90, f"the files to leave the disk of {node.name}")
            wait_for(node, "kept", PNG)
        equal(put(one, "d", first, "?epoch=" + "0" * 48).status, 412, "an upload that began before the erasure")
        weft("put", one.url, "d", stdin=b"text")
        equal(put(one, "d", first).status, 201, "a new upload")
        wait_for(other, "d", first)
        cluster.verify("--all", "--wait", "30s")


def bytes_written(node):
    """Counts only the thread that writes most, which is the store's. Another one writes to sockets."""
    threads = pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/io")
    return max(int(re.search(r"^wchar: (\d+)", thread.read_text(), re.M)[1]) for thread in threads)


def files_are_copied_once():
    """a new node, or a new shard, writes at most three times the size of the files that it gets"""
    files = [image(4 * MIB + i) for i in range(20)]
    with Cluster(0, options=["--max-document-bytes", "128MiB"]) as cluster:
        (one,) = cluster.add_shard("a")
        cluster.start()
        weft("put", one.url, "album", stdin=b"text")
        for content in files:
            equal(put(one, "album", content).status, 201, "a new file")
        ratios = []
        for shard in "ab":
            new = cluster.add(f"new in {shard}")
            new.shard = shard
            cluster.start()
            if shard == "b":
                cluster.move("0-1023", "b")
            for content in files:
                wait_for(new, "album", content)
            ratios.append(bytes_written(new) / sum(map(len, files)))
        say(f"a new node wrote {ratios[0]:.2f} times their size, and a new shard {ratios[1]:.2f} times")
        equal(max(ratios) < 3, True, "at most three times")


def files_and_text_share_a_quota():
    """a document's files and text share one quota, and a deleted file gives its space back on all nodes"""
    with Cluster(2, options=["--max-document-bytes", "1MiB"]) as cluster:
        one, other = cluster.start()
        first, second = image(500 << 10), image(400 << 10)

        def listed(node):
            return [row["hash"] for row in json.loads(node.get(node.document("d", "/files")).body)["files"]]

        def write(size):
            return one.request("PUT", one.document("d"), hash_of(first) + "x" * size).status

        equal([write(1), put(one, "d", first).status, put(one, "d", second).status], [201, 201, 413], "two files")
        equal([write(600 << 10), write(500 << 10)], [413, 200], "text beside a file")
        growing = json.dumps([{"find": "x" * 100, "replace": "y" * 120, "all": True}])
        response = one.request("PATCH", one.document("d"), growing, {"Content-Type": "application/json"})
        equal(response.status, 413, "a PATCH")
        equal([put(one, "d", image(100 << 10)).status, write(1)], [413, 200], "a file beside text")
        wait_for(other, "d", first)
        equal([put(other, "d", second).status, listed(other)], [413, [hash_of(first)]], "at the other node")
        path = one.document("d", f"/files/{hash_of(first)}")
        equal([one.request("DELETE", path).status for _ in range(2)], [200, 404], "DELETE")
        for node in cluster:
            wait_until(lambda: get(node, "d", first).status == 404 and not listed(node), 30, "the file to go")
        equal(put(other, "d", second).status, 201, "a file in its place")
        equal(other.request("DELETE", other.document("d", f"/files/{hash_of(second)}")).status, 200, "DELETE")
        equal(put(other, "d", first).status, 201, "the deleted file again")
        wait_for(one, "d", first)
        equal(json.loads(one.get("/v1/recovery").body)["recovery"], [], "recovery copies")
        cluster.verify("--all", "--wait", "30s")


run(files_are_copied_once, files_reach_all_nodes, a_missing_file_is_reported, only_images_are_shown,
    files_have_the_rights_of_their_document, files_follow_their_document, files_are_erased_with_their_document,
    files_and_text_share_a_quota)
