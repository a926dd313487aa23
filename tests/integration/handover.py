#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Shards find each other, and documents follow their slots, also when nodes are down or restored."""
import json
import pathlib
import shutil
import socket
import subprocess
import urllib.parse
import zlib

from support.cluster import Cluster, Failed, environment, wait_until, weft
from support.tap import run

UPPER = "512-1023"
NAMES = [f"note {number}" for number in range(40)]
MOVING = [name for name in NAMES if zlib.crc32(name.encode()) % 1024 >= 512]


def put(node, name, text):
    response = node.request("PUT", node.document(name), body=text.encode())
    if response.status not in (200, 201, 204):
        raise Failed(f"{node.name}: PUT {name}: {response.status} {response.body[:200]!r}")


def expect_text(node, name, text, never_missing=True):
    """Waits for a text. Until then, the node may say "not yet", but must not deny the document."""
    def has_it():
        response = node.get(node.document(name))
        if response.status == 404 and never_missing:
            raise Failed(f"{node.name} says that {name} does not exist")
        return response.status == 200 and response.body.decode() == text

    wait_until(has_it, 30, lambda: f"{name} at {node.name}: {node.get(node.document(name)).body!r}")


def start_move(cluster, node, to):
    cluster.wait_map(lambda shards: to in shards)
    response = node.request("POST", "/v1/shards/move", json.dumps({"slots": UPPER, "to": to}))
    if response.status != 200:
        raise Failed(f"move: {response.status} {response.body!r}")


def wait_finished(cluster):
    cluster.wait_map(lambda shards: not any(row["incoming"] or row["draining"] for row in shards.values()))


def start_filled(cluster, a):
    cluster.start()
    for name in NAMES:
        put(a, name, name)


def there_and_back():
    """documents and recovery copies move to a new shard and back; its nodes find each other through the map"""
    with Cluster(0) as cluster:
        a, b = cluster.add_shard("a", 2), cluster.add_shard("b", 2)
        b[1].joins = [a[0].gossip]
        start_filled(cluster, a[0])
        a[0].request("DELETE", a[0].document(MOVING[0]))
        cluster.move(UPPER, "b")
        for node in b:
            for name in MOVING[1:]:
                expect_text(node, name, name)
            wait_until(lambda node=node: MOVING[0].encode() in node.get("/shard/b/v1/recovery").body, 30,
                       f"the recovery copy at {node.name}")
        put(b[1], MOVING[1], "changed at b")
        cluster.move(UPPER, "a")
        for node in a:
            expect_text(node, MOVING[1], "changed at b")


def redirects_avoid_dead_nodes():
    """without a proxy, a node stops sending people to a node of another shard that has died"""
    with Cluster(0) as cluster:
        (a,), b = cluster.add_shard("a"), cluster.add_shard("b", 2)
        start_filled(cluster, a)
        cluster.move(UPPER, "b")

        def target():
            location = a.get(a.document(MOVING[0])).headers["Location"]
            return next(node for node in b if location.startswith(node.url + "/"))

        dead = target()
        dead.kill()
        wait_until(lambda: target() is not dead, 60, "a redirect to the other node")
        expect_text(target(), MOVING[0], MOVING[0])


def old_shard_deletes_its_copies():
    """after a move no file of the old shard has the text, and everything comes back when the slots return"""
    def has_secret(node):
        try:
            return any(b"hunter2" in path.read_bytes() for path in pathlib.Path(node.data).glob("*") if path.is_file())
        except FileNotFoundError:  # it is being compacted
            return True

    with Cluster(0) as cluster:
        a = cluster.add_shard("a", 2)
        cluster.add_shard("b")
        start_filled(cluster, a[0])
        put(a[0], MOVING[0], "hunter2")
        a[0].request("DELETE", a[0].document(MOVING[1]))
        wait_until(lambda: MOVING[0].encode() in a[0].get("/v1/docs?search=hunter2").body, 30, "the search index")
        cluster.move(UPPER, "b")
        wait_until(lambda: not any(map(has_secret, a)), 60, "the end of the old copies")
        cluster.move(UPPER, "a")
        for node in a:
            for name in NAMES:
                if name not in MOVING[:2]:
                    expect_text(node, name, name)
            wait_until(lambda node=node: MOVING[1].encode() in node.get("/v1/recovery").body, 30, "the recovery copy")


def late_edits():
    """a move waits for a node that is down, and what it acks with its old map arrives, even in a deleted document"""
    with Cluster(0) as cluster:
        a, (b,) = cluster.add_shard("a", 2), cluster.add_shard("b")
        start_filled(cluster, a[1])
        expect_text(a[0], NAMES[-1], NAMES[-1], never_missing=False)
        a[1].stop()
        start_move(cluster, a[0], "b")
        expect_text(b, MOVING[0], MOVING[0])
        wait_until(lambda: "a-1 is down" in json.loads(a[0].get("/v1/shards").body)["waiting"], 30, "the reason")
        epoch = b.digest(MOVING[1])["epoch"]
        b.request("DELETE", b.document(MOVING[1]))
        if a[0].shards()["a"]["draining"] != UPPER:
            raise Failed("the move has finished without a-1")
        a[0].stop()
        b.stop()
        a[1].start()
        put(a[1], MOVING[0], "late")
        put(a[1], MOVING[1], "too late")
        cluster.start()
        expect_text(b, MOVING[0], "late")
        wait_finished(cluster)
        copy = b.get(f"/v1/recovery/{urllib.parse.quote(MOVING[1])}?epoch={epoch}")
        if b.text(MOVING[1]) is not None or b"too late" not in copy.body:
            raise Failed(f"the deleted document: {b.text(MOVING[1])!r}, and its copy: {copy.body!r}")


def restored_from_before_the_move():
    """a shard that is restored from before a move serves its other slots, and never denies a document"""
    with Cluster(0) as cluster:
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        start_filled(cluster, a)
        cluster.move("0-511", "b")
        for node in a, b:
            node.stop()
            shutil.copytree(node.data, node.data + ".backup")
            node.start()
        cluster.move(UPPER, "b")
        b.kill()
        shutil.rmtree(b.data)
        shutil.move(b.data + ".backup", b.data)
        b.start()
        wait_until(lambda: b"documents in 512 slots" in b.get("/v1/shards").body, 30, "the report of the loss")
        statuses = {name: b.get(b.document(name)).status for name in NAMES}
        if statuses != {name: 503 if name in MOVING else 200 for name in NAMES} or not b.ready():
            raise Failed(f"ready: {b.ready()}; {statuses}")
        helper = cluster.add("from the backup of a", join=False)
        shutil.copytree(a.data + ".backup", helper.data, dirs_exist_ok=True)
        helper.shard, helper.joins = "a", [a.gossip]
        helper.start()
        wait_until(lambda: all(b.get(b.document(name)).status == 200 for name in MOVING), 60, "the missing documents")


def restored_at_new_addresses():
    """shards that are all restored on other machines find each other through --join"""
    with Cluster(0) as cluster:
        old = [cluster.add_shard(name)[0] for name in "ab"]
        start_filled(cluster, old[0])
        cluster.move(UPPER, "b")
        a, b = new = [cluster.add(f"new {node.name}", join=False) for node in old]
        for node, restored in zip(old, new):
            node.stop()
            shutil.copytree(node.data, restored.data, dirs_exist_ok=True)
            restored.shard = node.shard
        b.joins = [a.gossip]
        a.start()
        b.start()
        wait_until(lambda: a.get(a.document(MOVING[0])).headers["Location"].startswith(b.url), 30, "a redirect")


def expect_waiting(node, reason):
    """Waits until a node explains why it lacks its slots, and checks that it does not answer for them."""
    def explains():
        try:
            return reason in json.loads(node.get("/v1/shards").body).get("waiting", "")
        except OSError:
            return False

    wait_until(explains, 30, lambda: f"the reason: {node.tail()}")
    if node.ready() or node.get(node.document(MOVING[0])).status != 503:
        raise Failed(f"{node.name} has answered")


def new_node_waits_for_its_shard():
    """an empty node serves nothing while the node that has its shard's documents is down, even after a restart"""
    with Cluster(0) as cluster:
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        start_filled(cluster, a)
        cluster.move(UPPER, "b")
        put(b, MOVING[0], "changed at b")
        b.stop()
        new = cluster.add("b-1")
        new.shard = "b"
        expect_waiting(new.start(wait=False), b.gossip)
        new.stop()
        expect_waiting(new.start(wait=False), b.gossip)
        b.start()
        expect_text(new, MOVING[0], "changed at b")


def lost_shard_waits_for_the_operator():
    """a shard whose nodes all start empty serves nothing, until one of them is told to accept the loss"""
    with Cluster(0) as cluster:
        (a,), lost = cluster.add_shard("a"), cluster.add_shard("b", 2)
        start_filled(cluster, a)
        cluster.move(UPPER, "b")
        for node in lost:
            node.stop()
            shutil.rmtree(node.data)
        for node in lost:
            node.start(wait=False)
        for node in lost:
            expect_waiting(node, "no node has this shard's documents")
        lost[1].stop()
        lost[1].options.append("--accept-lost-slots")
        lost[1].start()
        for node in lost:
            wait_until(lambda node=node: node.get(node.document(MOVING[0])).status == 404, 30, "an empty shard")
        for event in ("accept_lost_slots_set", "loss_accepted"):
            wait_until(lambda event=event: event in lost[1].tail(200), 10, f"{event} is logged")


def directory_keeps_its_shard():
    """a directory cannot change its shard"""
    with Cluster(1) as cluster:
        put(cluster.start()[0], "note", "text")
        cluster[0].stop()
        result = weft(*cluster[0].command()[1:], "--shard", "b", check=False)
        if result.returncode == 0 or b"belongs to shard a" not in result.stderr:
            raise Failed(f"exit {result.returncode}: {result.stderr!r}")


def access_control():
    """guests and managers see no internal addresses, and an --insecure shard stops if another has access control"""
    with Cluster(0) as cluster:
        key = pathlib.Path(cluster.folder, "key")
        key.write_text("0123456789abcdef" * 4)
        key.chmod(0o600)
        cluster.options = ["--cluster-key", str(key), "--auth-secret", str(key)]
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        for node in cluster:
            node.start()
        token = weft("token", "make", "--secret", key, "--sub", "eve", "*=manage").stdout.decode().strip()
        link = weft("link", a.data, "note", "view").stdout.decode().split("#k=")[1].strip()

        def get(node, path, credential):
            response = node.get(path, headers={"Authorization": f"Bearer {credential}"})
            return response.body if response.status == 200 else None

        wait_until(lambda: b"/shard/b/" in (get(a, "/v1/shards", token) or b""), 30, "shard b")
        weft("shard", "move", a.data, UPPER, "--to", "b")
        b.stop()
        with subprocess.Popen([a.binary, "shard", "move", a.data, UPPER, "--to", "a"], env=environment(),
                              stderr=subprocess.DEVNULL) as move:
            try:
                wait_until(lambda: b"tcp://" in get(a, "/v1/shards", token), 30, "the reason")
            finally:
                move.kill()
        if b"tcp://" in get(a, "/v1/shards", link) + get(a, "/v1/access", token):
            raise Failed("internal addresses are shown")
        a.stop()
        b.joins = []
        b.start()
        a.options = ["--cluster-key", str(key), "--insecure"]
        a.start(wait=False)
        wait_until(lambda: a.process.poll() is not None, 30, "the end of the insecure node")
        if "insecure_in_a_cluster_with_access_control" not in a.tail(50):
            raise Failed(a.tail())


def staging_copy():
    """backups of all shards become one new cluster, and the option does nothing to an empty node that joins it"""
    with Cluster(0) as cluster:
        a, b, c = (cluster.add_shard(name)[0] for name in "abc")
        start_filled(cluster, a)
        cluster.move(UPPER, "b")
        cluster.move("0-99", "c")
        copies = [cluster.add(f"copy of {node.name}", join=False) for node in (a, b, c)]
        empty = cluster.add("empty", join=False)
        for node, copy in zip((a, b, c), copies):
            weft("backup", node.data, copy.data)

        def start(node, shard):
            node.shard, node.options = shard, ["--new-cluster"]
            node.joins = [] if shard == "a" else [copies[0].gossip]
            node.start()

        def urls(node):
            return [row["url"].split("/shard/")[0] for row in node.shards().values()]

        for copy, shard in zip(copies, "abc"):
            start(copy, shard)
        wanted = [copy.url for copy in copies]
        wait_until(lambda: all(urls(copy) == wanted for copy in copies), 30, lambda: [urls(copy) for copy in copies])
        start(empty, "c")
        wait_until(lambda: empty.url.encode() in copies[0].get("/v1/docs/.weft%2Faccess").body, 30, "its line")
        if urls(copies[0])[:2] != wanted[:2]:
            raise Failed(f"the empty node has deleted lines: {urls(copies[0])}")
        if "loss_accepted" in empty.tail(50):
            raise Failed("the empty node has not waited for its shard")
        if urls(a) != [a.url, b.url, c.url]:
            raise Failed(f"the original map has changed: {urls(a)}")


def shard_not_given():
    """a node tells how to join its shard, and a new node that leaves out --shard is told so"""
    with Cluster(0) as cluster:
        _, b = cluster.add_shard("a")[0], cluster.add_shard("b")[0]
        cluster.start()
        wait_until(lambda: f"--join {b.gossip} --shard b" in b.tail(50), 30, b.tail)
        new = cluster.add()
        new.joins = [b.gossip]
        new.start(wait=False)
        wait_until(lambda: "start with --shard b" in new.tail(50), 30, new.tail)


def gossip_connections(node):
    """Counts the established connections to a node's gossip port."""
    local = socket.inet_aton(node.address)[::-1].hex().upper() + f":{9339:04X}"
    with open("/proc/net/tcp", encoding="ascii") as table:
        return sum(row[1] == local and row[3] == "01" for row in map(str.split, table))


def join_through_an_alias():
    """a node that has joined another shard under another name hangs up, and the map is in no list"""
    with Cluster(0) as cluster:
        (a,), (b,) = cluster.add_shard("a"), cluster.add_shard("b")
        b.joins = [a.gossip.replace(":9339", ":09339")]
        cluster.start().wait_map(lambda shards: "b" in shards)
        wait_until(lambda: gossip_connections(a) == 1, 30, "only the connection for pulls is left")
        listed = a.get("/shard/a/v1/docs")
        if listed.status != 200 or b".weft" in listed.body:
            raise Failed(f"the list: {listed.status} {listed.body!r}")


run(join_through_an_alias, there_and_back, redirects_avoid_dead_nodes,
    old_shard_deletes_its_copies, restored_at_new_addresses, late_edits, restored_from_before_the_move,
    new_node_waits_for_its_shard, lost_shard_waits_for_the_operator, directory_keeps_its_shard,
    access_control, staging_copy, shard_not_given)
