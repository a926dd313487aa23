#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A document is deleted and recreated while a client is away. The client is notified and its edits stay separate."""
import json
import pathlib

from support.client import Editor, JOIN, ORPHANS
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run

EPOCH_MISMATCH = 4409


def recreate(node, name, text):
    response = node.request("DELETE", node.document(name))
    if response.status not in (200, 202, 204):
        raise Failed(f"DELETE: {response.status} {response.body[:200]!r}")
    response = node.request("PUT", node.document(name), body=text.encode())
    if response.status not in (200, 201, 204):
        raise Failed(f"PUT: {response.status} {response.body[:200]!r}")


def refused_epoch(editor, node):
    """Tries to join with the client's old epoch; gives the new one that the error names."""
    editor.greet(node.address)
    editor._send([JOIN, 7, editor.document, editor.epoch, editor.replica.version(), None])
    editor.wait(lambda: editor.errors, 10, "a refusal")
    error = editor.errors[-1]
    if error["code"] != EPOCH_MISMATCH:
        raise Failed(f"expected epoch_mismatch, got {error}")
    return bytes.fromhex(error["detail"])


def offline_edits_of_a_lost_epoch():
    """offline edits in a deleted epoch get epoch_mismatch and end up in a readable recovery copy"""
    with Cluster(3) as cluster:
        cluster.start()
        node = cluster[0]
        editor = Editor("d").connect(node.address)
        editor.note("<kept before>")
        editor.wait_acked()
        cluster.wait_equal("d")
        editor.disconnect()
        editor.note("<written offline>")
        recreate(cluster[1], "d", "a new life\n")
        cluster.wait_equal("d", holds=lambda text: text == "a new life\n")
        epoch = refused_epoch(editor, node)
        if epoch == editor.epoch or int.from_bytes(epoch[:8], "big") < 1:
            raise Failed(f"not a later epoch: {epoch.hex()}")
        everything = b"".join(editor.replica.lacking(b"\0", 1 << 20))
        editor._send([ORPHANS, 8, "d", editor.epoch, everything])
        wait_until(lambda: b"<written offline>" in recovered(node, "d"), 10,
                   lambda: f"the recovery copy: {recovered(node, 'd')!r}")
        if b"<kept before>" not in recovered(node, "d"):
            raise Failed("what the old epoch held is not in its recovery copy")
        for other in cluster:
            if other.text("d") != "a new life\n":
                raise Failed(f"{other.name} merged two epochs: {other.text('d')!r}")
        wait_until(lambda: all(b"<written offline>" in recovered(other, "d") for other in cluster), 10,
                   "all nodes have the late edit in their copies")
        cluster.verify()
        weft("recovery", "rm", node.url, "d")
        if recovered(node, "d") != b"" or b"<kept before>" not in recovered(cluster[1], "d"):
            raise Failed("copies are removed at the node that is asked, and there only")
        for day, left in (("2020-01-01", True), ("2999-01-01", False)):
            weft("recovery", "rm", cluster[1].url, "--before", day)
            if (recovered(cluster[1], "d") != b"") != left:
                raise Failed(f"of what is removed before {day} is left: {not left}")
        fresh = Editor("d").connect(node.address)
        fresh.wait(lambda: fresh.replica.text() == "a new life\n", 10, "the new text")
        fresh.note("<goes on>")
        fresh.wait_acked()
        cluster.wait_equal("d", holds=lambda text: "<goes on>" in text)
        cluster.verify("d")


def recovered(node, name):
    """All recovery copies of a document, as text."""
    listed = weft("recovery", "ls", node.url, "-o", "ndjson").stdout
    if name.encode() not in listed:
        return b""
    return weft("recovery", "cat", node.url, name, check=False).stdout


def connected_clients_are_notified():
    """a client that is connected when its document is deleted gets EPOCH and can join the next epoch"""
    with Cluster(2) as cluster:
        cluster.start()
        editor = Editor("d").connect(cluster[0].address)
        editor.note("<old>")
        editor.wait_acked()
        cluster.wait_equal("d")
        recreate(cluster[1], "d", "new\n")
        editor.wait(lambda: editor.new_epoch is not None, 10, "EPOCH")
        fresh = Editor("d").connect(cluster[0].address)
        fresh.wait(lambda: fresh.replica.text() == "new\n", 10, "the new text")
        if fresh.epoch != editor.new_epoch:
            raise Failed("EPOCH named another epoch than JOINED")
        wait_until(lambda: b"<old>" in recovered(cluster[0], "d"), 10, "the old text is recoverable")


def deterministic_creation():
    """creating a document twice with the same text, on any nodes, counts as one edit"""
    with Cluster(2) as cluster:
        cluster[0].start()
        cluster[1].joins = []
        cluster[1].start()  # alone, so that both create without the other
        text = "created twice\n" * 2000
        for node in cluster:
            node.request("PUT", node.document("d"), body=text.encode(),
                         headers={"If-None-Match": "*"})
        if cluster[0].digest("d")["digest"] != cluster[1].digest("d")["digest"]:
            raise Failed("two creations of one text differ")
        cluster[1].stop()
        cluster[1].joins = [cluster[0].gossip]
        cluster[1].start()
        cluster.wait_joined()
        cluster.wait_equal("d", holds=lambda got: got == text)


def two_restores_give_one_document():
    """a document restored on both sides of a partition appears once, with its history, next to any newer text"""
    with Cluster(2) as cluster:
        cluster.start()
        one, other = cluster
        weft("put", one.url, "d", "--create", stdin=b"It was so.\n")
        weft("label", one.url, "d", "first")
        weft("put", other.url, "d", "--author", "Ada", stdin=b"It was so, and more.\n")
        cluster.wait_equal("d", holds=lambda text: text == "It was so, and more.\n")
        weft("rm", one.url, "d")
        weft("put", one.url, "d", stdin=b"A fragment.\n")
        cluster.wait_equal("d", holds=lambda text: text == "A fragment.\n")
        copy = weft("recovery", "ls", one.url, "d", "-o", "ndjson").stdout
        epoch = json.loads(copy)["epoch"]
        for awake, asleep in ((one, other), (other, one)):  # neither hears of the other
            asleep.pause()
            weft("recovery", "restore", awake.url, "d", epoch)
            awake.pause()
            asleep.resume()
        one.resume()
        other.resume()
        cluster.wait_equal("d", seconds=40, holds=lambda text: sorted(text.splitlines()) ==
                           ["A fragment.", "It was so, and more."])
        again = weft("recovery", "restore", one.url, "d", epoch).stderr
        if one.digest("d")["digest"].encode() not in again:
            raise Failed(f"what is put back again is another document: {again}")
        if weft("show", other.url, "d", "--at", "first").stdout != b"It was so.\n":
            raise Failed("the label does not name its version")
        if b"Ada" not in weft("blame", other.url, "d").stdout:
            raise Failed("the text came back without its authors")
        refused = weft("recovery", "restore", one.url, "d", "f" * 48, check=False)
        if refused.returncode != 1 or b"no such recovery copy" not in refused.stderr:
            raise Failed(f"a copy that is not there: {refused}")
        cluster.verify()


def erased_text_leaves_the_files():
    """erased text leaves the files of every node, also of one that was down; weft compact shrinks a running node"""
    def has_secret(node):
        try:
            files = [file for file in pathlib.Path(node.data).iterdir() if file.is_file()]
            return any(b"Diagnosis" in file.read_bytes() for file in files)
        except FileNotFoundError:  # the node has just renamed it
            return True

    with Cluster(2) as cluster:
        cluster.start()
        one, other = cluster[0], cluster[1]
        weft("put", one.url, "kept", stdin=b"stays")
        weft("put", one.url, "d", stdin=b"Diagnosis in a recovery copy\n" * 400)
        cluster.wait_equal("d")
        recreate(one, "d", "Diagnosis in the text\n" * 400)
        cluster.wait_equal("d", holds=lambda text: "in the text" in text)
        other.stop()
        weft("put", one.url, "d", stdin=b"Diagnosis that the other node never saw\n")
        weft("erase", one.url, "d")
        if not has_secret(other):
            raise Failed("the test does not find the text where it is")
        other.start()
        for node in (one, other):
            wait_until(lambda: not has_secret(node), 90, f"the text to leave the files of {node.name}")
        if b"now has" not in weft("compact", one.data).stderr:
            raise Failed("weft compact does not report the size")
        weft("put", one.url, "kept", stdin=b"stays, and changes")
        cluster.wait_equal("kept", holds=lambda text: text == "stays, and changes")
        weft("check", one.data)


run(erased_text_leaves_the_files, offline_edits_of_a_lost_epoch, connected_clients_are_notified, deterministic_creation,
    two_restores_give_one_document)
