#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""When a node's disk fails or hangs, its clients are told to move and the process exits.

The recorder (recorder/recorder.c) is preloaded into the node and injects the disk faults.
"""
import json
import os
import pathlib
import shutil
import signal

from support.client import Editor
from support.cluster import Cluster, Failed, environment, wait_until, weft
from support.tap import run, slow


def make_sick(node, folder, how):
    """Syncs of that node's data fail or hang once the file that this gives is there."""
    os.makedirs(folder)
    node.env.update({
        "WEFT_RECORDER_FILES": node.data, "WEFT_RECORDER_IMAGE": folder, "LD_PRELOAD": os.environ["WEFT_RECORDER"],
        "ASAN_OPTIONS": environment().get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
    return f"{folder}/{how}"


def write_there(cluster, control):
    """Someone at the first node types while its disk gets sick, is told to move, and goes on at the second one."""
    editor = Editor("notes").connect(cluster[0].address)
    editor.insert(0, "before ")
    editor.wait_acked()
    with open(control, "w", encoding="ascii"):
        pass
    editor.insert(7, "after")
    editor.wait(lambda: editor.moved, 60, "MOVE")
    editor.connect(cluster[1].address)
    editor.wait_acked()
    editor.disconnect()
    if cluster[1].text("notes") != "before after":
        raise Failed(f"the healthy node has {cluster[1].text('notes')!r}")


def failed():
    """after an I/O error, a node moves its clients to another node and exits with code 4"""
    with Cluster(2) as cluster:
        control = make_sick(cluster[0], f"{cluster.folder}/image", ".fail-sync")
        cluster.start()
        write_there(cluster, control)
        code = cluster[0].process.wait(60 * slow())
        cluster[0].process = None
        if code != 4:
            raise Failed(f"exit code {code}")


def hangs():
    """a node whose disk hangs says so, moves its clients, and still exits after SIGTERM"""
    with Cluster(2) as cluster:
        node = cluster[0]
        control = make_sick(node, f"{cluster.folder}/image", ".hang-sync")
        cluster.start()
        write_there(cluster, control)
        answer = node.get("/readyz", port=9340)
        if answer.status != 503 or json.loads(answer.body)["failing"] != ["disk_hangs"]:
            raise Failed(f"readyz: {answer.status} {answer.body!r}")
        code, log = node.stop(), node.tail(100)
        if code != 0 or not all(part in log for part in ("limit_ms=8000", "time_is_up", "disk_does_not_answer")):
            raise Failed(f"exit code {code}: {log}")


def behind_a_proxy():
    """a node whose disk hangs tells a proxy to try another node, unless all disks hang"""
    proxied = {"X-Forwarded-For": "192.0.2.7"}
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
               "Sec-WebSocket-Protocol": "weft.v1", "Sec-WebSocket-Key": "A" * 22 + "=="}
    with Cluster(2, ["--insecure"]) as cluster:
        controls = [make_sick(each, f"{cluster.folder}/{each.name}", ".hang-sync") for each in cluster]
        node = cluster.start()[0]
        edge = cluster.edge(node).start()
        node.request("PUT", node.document("old"), b"text")

        def hang(index):
            editor = Editor(f"notes-{index}").connect(cluster[index].address)
            pathlib.Path(controls[index]).touch()
            editor.insert(0, "waits")
            return editor

        def statuses():
            return [*(node.get("/", headers=proxied | upgrade, port=port).status for port in (9338, edge.port)),
                    *(node.get("/readyz", port=port).status for port in (9338, 9340)),
                    node.get(node.document("old"), headers=proxied).status]

        editor = hang(0)
        wait_until(lambda: statuses() == [503] * 5, 30, statuses)
        assert node.text("old") == "text" and node.get("/", headers=upgrade).status == 101, "without a proxy"
        editor.disconnect()
        editor = hang(1)
        wait_until(lambda: statuses() == [101, 101, 200, 200, 200], 30, statuses)
        editor.disconnect()


def deleted_directory():
    """a node whose directory was deleted stops taking edits; a rename or a compaction does not stop one"""
    with Cluster(2).start() as cluster:
        renamed, member = cluster
        alone = cluster.add(join=False).start()
        weft("put", alone.url, "saved", stdin=b"before")
        weft("compact", renamed.url)
        os.rename(renamed.data, f"{renamed.data}-renamed")
        for node in member, alone:  # one after the other, so that the renamed one checks its file meanwhile
            shutil.rmtree(node.data, ignore_errors=True)  # its search index may create a file meanwhile
            wait_until(lambda: "data.mdb was deleted" in node.tail(20), 30, node.tail)
        assert member.process.wait(60 * slow()) == 4
        member.process = None
        assert alone.request("PUT", alone.document("notes"), b"text").status >= 500
        assert renamed.request("PUT", renamed.document("notes"), b"text").status == 201
        for target in "-", f"{cluster.folder}/backup":
            advice = weft("backup", alone.url, target, check=False).stderr
            assert b"`weft copy URL --prefix '' rescue.weft`" in advice, advice
        weft("copy", alone.url, "--prefix", "", archive := f"{cluster.folder}/rescue.weft")
        assert weft("cat", archive, "saved").stdout == b"before"

        successor = cluster.add(data=alone.data, join=False).start()
        alone.stop()
        weft("put", successor.data, "notes", stdin=b"through its control socket")


def renamed_directory():
    """a node whose directory was renamed does not compact over the file of a new node in its place"""
    with Cluster(1).start() as cluster:
        old = cluster[0]
        os.rename(old.data, f"{old.data}-renamed")
        new = cluster.add(data=old.data, join=False).start()
        weft("put", new.url, "notes", stdin=b"text")
        assert b"it was moved" in weft("compact", old.url, check=False).stderr
        assert weft("cat", new.data, "notes").stdout == b"text"


def terminal_closed():
    """SIGHUP does not stop a node, even one with no files to reopen"""
    with Cluster(1) as cluster:
        node = cluster[0]
        cluster.start()
        node.signal(signal.SIGHUP)
        node.request("PUT", node.document("after"), body=b"it goes on")
        if node.get("/readyz").status != 200 or " draining " in node.tail():
            raise Failed(node.tail())


def mapped_file_fails():
    """if a mapped file cannot be used, as on a full btrfs, the node names the disk, whichever thread finds out"""
    def blocks(thread):
        try:
            mask = (thread / "status").read_text().split("SigBlk:")[1].split()[0]
        except OSError:  # it has just ended
            return 0
        return int(mask, 16) >> (signal.SIGBUS - 1) & 1

    with Cluster(1).start() as cluster:
        node = cluster[0]
        weft("put", node.url, "d", stdin=b"text")
        threads = pathlib.Path(f"/proc/{node.process.pid}/task")
        wait_until(lambda: sum(map(blocks, threads.iterdir())) <= 1, 10,
                   "only the relay for peers, which maps no file, blocks SIGBUS")
        os.truncate(f"{node.data}/lock.mdb", 0)
        weft("put", node.url, "d", stdin=b"more text", check=False)
        if node.process.wait(20 * slow()) != 4 or "the disk is full" not in node.tail():
            raise Failed(f"exit {node.process.returncode}: {node.tail()}")
        node.process = None
        if node.start().text("d") != "text":
            raise Failed("the acked text is lost")


run(failed, hangs, behind_a_proxy, deleted_directory, renamed_directory, terminal_closed, mapped_file_fails)
