#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Upgrades a cluster from the last release to this build, while people type and others are offline."""
import contextlib
import os
import secrets
import shutil
import subprocess

from support.cluster import BINARY, Cluster, Failed, wait_until, weft
from support.tap import Skip, run, say
from support.writer import Writer

RELEASE = os.environ["WEFT_RELEASE"]
BROWSERS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "upgrade_browsers.mjs")


@contextlib.contextmanager
def released_cluster():
    """Three nodes of the last release. In the end, their data must be sound and their logs free of errors."""
    if not os.path.exists(RELEASE):
        raise Skip("the last release is not built; ./dev test release builds it")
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
    if not any(map(shutil.which, ("chromium-headless-shell", "chromium"))):
        raise Skip("no chromium")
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


run(upgrade_under_load, upgrade_with_browsers)
