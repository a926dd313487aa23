#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Upgrades a cluster from the last release to this build, while people type and others are offline."""
import contextlib
import os
import pathlib
import secrets
import shutil
import subprocess

from support import proxy as proxies
from support.cluster import BINARY, Cluster, Failed, wait_until, weft
from support.folder import Folder, same
from support.tap import Skip, rounds, run, say
from support.writer import Writer

RELEASE = os.environ["WEFT_RELEASE"]
BROWSERS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "upgrade_browsers.mjs")
VISITS = os.path.join(os.path.dirname(BROWSERS), "upgrade_visits.mjs")


def need_release():
    if not os.path.exists(RELEASE):
        raise Skip("the last release is not built; ./dev test release builds it")


def need_chromium():
    if not any(map(shutil.which, ("chromium-headless-shell", "chromium"))):
        raise Skip("no chromium")


@contextlib.contextmanager
def released_cluster():
    """Three nodes of the last release. In the end, their data must be sound and their logs free of errors."""
    need_release()
    with Cluster(3) as cluster:
        key = f"{cluster.folder}/key"
        with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as file:
            file.write(secrets.token_hex(32) + "\n")
        for node in cluster:
            node.binary = RELEASE
            node.options = ["--cluster-key", key]
        yield cluster.start()
        cluster.verify()
        for node in cluster:
            weft("check", node.data)
            with open(node.log, encoding="utf-8") as log:
                bad = [line for line in log if " error " in line]
            if bad:
                raise Failed(f"{node.name} complains: {bad[:3]}")


@contextlib.contextmanager
def load(cluster):
    """Three writers, of which two share a document. In the end, all nodes must have each of their edits once."""
    places = [(node.address, 9338) for node in cluster]
    with Writer("shared", places[:], name="a") as one, \
            Writer("shared", places[1:] + places[:1], name="b") as two, \
            Writer("own", places[2:] + places[:2]) as three:
        writers = [one, two, three]
        yield writers
    say(f"{[writer.written for writer in writers]} edits; the longest took "
        f"{max(writer.longest for writer in writers):.1f} s")
    three.check(cluster.wait_equal("own"))
    text = cluster.wait_equal("shared")
    for writer in (one, two):
        writer.check(text)


def wait_for_edits(writers):
    before = [writer.written for writer in writers]
    wait_until(lambda: all(writer.written > count + 10 for writer, count in zip(writers, before)), 30,
               "everybody goes on writing")


def upgrade(cluster, writers):
    """Restarts one node after the other with this build, and lets everybody write more after each."""
    for node in cluster:
        replace(node, BINARY, writers)


def replace(node, binary, writers):
    wait_for_edits(writers)
    node.stop()
    node.binary = binary
    node.start()
    wait_for_edits(writers)


def upgrade_under_load():
    """nobody loses an edit while the nodes are upgraded one at a time, and one goes back in between"""
    with released_cluster() as cluster, load(cluster) as writers:
        for binary in (BINARY, RELEASE):
            replace(cluster[0], binary, writers)
        upgrade(cluster, writers)


def upgrade_with_browsers():
    """offline edits that were made in the last release's page arrive after an upgrade under load"""
    need_chromium()
    with released_cluster() as cluster:
        for name in ("shared", "diary"):
            weft("put", cluster[0].url, name, "--replicas", "3", stdin=b"Before the upgrade.\n")
        with subprocess.Popen(["node", BROWSERS, *(node.url for node in cluster)], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as browsers:
            def wait_for_browsers():
                line = browsers.stdout.readline()
                if not line:
                    raise Failed("the browsers have failed")
                say(line.strip())

            wait_for_browsers()
            with load(cluster) as writers:
                upgrade(cluster, writers)
                for _ in cluster:  # one person returns to each node
                    print("upgraded", file=browsers.stdin, flush=True)
                    wait_for_browsers()
            browsers.communicate("stopped\n")
        if browsers.returncode != 0:
            raise Failed("the browsers have failed")


def visits_behind(make_proxy, name, path=""):
    """People open the editor while three, two and one of three nodes run the last release."""
    need_release()
    need_chromium()
    has_shards = "shards" in name
    with Cluster(3) as cluster:
        pathlib.Path(cluster.folder, "slots.map").touch()
        servers = [node.listen for node in cluster for _ in range(3 if has_shards else 1)]
        proxy = make_proxy(cluster.folder, cluster[0].address, name, servers)
        for node, shard in zip(cluster, "abc"):
            node.binary = RELEASE
            node.shard = shard if has_shards else None  # the only node of a shard is a last resort
            node.options = ["--insecure", "--public-url", proxy.url + path, "--trust-proxy", "127.0.0.1"]
        cluster.start()
        weft("put", cluster[0].url, "shared", "--replicas", 1 if has_shards else 3, stdin=b"Before the upgrade.\n")

        with subprocess.Popen(["node", VISITS, proxy.url + path, str(rounds(2))], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as visitors:
            def visit(step):
                with proxy:  # a new one, so that no health check of a restarted node is pending
                    if has_shards and make_proxy is proxies.haproxy:
                        proxy.wait_last_resort()
                    print(step, file=visitors.stdin, flush=True)
                    line = visitors.stdout.readline()
                if not line:
                    raise Failed(f"{step}: a visit has failed")
                say(line.strip())

            visit("before the upgrade")
            for node in cluster[:2]:
                node.stop()
                node.binary = BINARY
                cluster.start()
                visit(f"{node.name} is upgraded")


def visits_behind_haproxy():
    """the editor loads behind HAProxy, below a path, while the nodes have two versions"""
    visits_behind(proxies.haproxy, "haproxy.cfg", "/weft")


def visits_behind_nginx():
    """the editor loads behind nginx, below a path, while the nodes have two versions"""
    visits_behind(proxies.nginx, "nginx.conf", "/weft")


def visits_to_shards_behind_haproxy():
    """the editor loads behind HAProxy while the shards have two versions, and each node is a last resort"""
    visits_behind(proxies.haproxy, "haproxy-shards.cfg")


def visits_to_shards_behind_nginx():
    """the editor loads behind nginx while the shards have two versions"""
    visits_behind(proxies.nginx, "nginx-shards.conf")


def upgrade_of_folders():
    """folders of the last release open whole, and weft sync of each version works with a node of the other"""
    with released_cluster() as cluster:
        old, new = cluster[0], cluster[1]
        new.stop()
        new.binary = BINARY
        new.start()
        ada, ben, eve = (Folder(node, pathlib.Path(cluster.folder, name))
                         for node, name in ((old, "ada"), (new, "ben"), (old, "eve")))

        def sync_as_released(folder):
            cluster.verify()
            return subprocess.run([RELEASE, "sync", folder.node.url, folder.root], capture_output=True).returncode

        for number in range(100):
            ada.write(f"{number}.md", f"Note {number}\n")
        same([sync_as_released(folder) for folder in (ada, ben)], [0, 0])
        ada.write("1.md", "Ada\nNote 1\n")
        ben.write("1.md", "Note 1\nBen\n")
        (ada.root / "2.md").unlink()
        same(sync_as_released(ben), 0)
        cluster.verify()
        same(ada.sync("--delete").splitlines()[-1], "1 uploaded, 1 downloaded, 1 deleted")
        eve.sync()
        same((len(eve.paths()), eve.read("1.md")), (99, b"Ada\nNote 1\nBen\n"))

        (ada.root / "3.md").rename(ada.root / "renamed.md")
        ada.sync()
        same((sync_as_released(ada), old.get(old.document("renamed.md")).status), (4, 404))


run(upgrade_under_load, upgrade_of_folders, upgrade_with_browsers, visits_behind_haproxy,
    visits_behind_nginx, visits_to_shards_behind_haproxy, visits_to_shards_behind_nginx)
