#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Upgrades a cluster from the last release to this build, node by node, and downgrades it again while people type."""
import os
import secrets

from support.cluster import BINARY, Cluster, Failed, wait_until, weft
from support.tap import Skip, run, say
from support.writer import Writer

RELEASE = os.environ["WEFT_RELEASE"]


def replace(cluster, binary, writers):
    """Gives each node another binary, one after the other. Each must have new edits before the next one follows."""
    for node in cluster:
        node.stop()
        node.binary = binary
        node.start()
        cluster.wait_joined()
        before = [writer.written for writer in writers]
        wait_until(lambda before=before: all(writer.written > count + 10 for writer, count in zip(writers, before)),
                   30, "everybody goes on writing")


def upgrade_and_back():
    """nobody loses an edit while the nodes are upgraded and downgraded, and all nodes agree in between"""
    if not os.path.exists(RELEASE):
        raise Skip("./dev test release builds the last release")
    with Cluster(3) as cluster:
        key = f"{cluster.folder}/key"
        with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as file:
            file.write(secrets.token_hex(32) + "\n")
        for node in cluster:
            node.binary = RELEASE
            node.options = ["--cluster-key", key]
        cluster.start()
        places = [(node.address, 9338) for node in cluster]
        with Writer("shared", places[:], name="a") as one, \
                Writer("shared", places[1:] + places[:1], name="b") as two, \
                Writer("own", places[2:] + places[:2]) as three:
            writers = [one, two, three]
            for binary, what in ((BINARY, "upgrade"), (RELEASE, "downgrade"), (BINARY, "another upgrade")):
                replace(cluster, binary, writers)
                say(f"after the {what}: {[writer.written for writer in writers]} edits; the longest took "
                    f"{max(writer.longest for writer in writers):.1f} s")
        three.check(cluster.wait_equal("own"))
        text = cluster.wait_equal("shared")
        for writer in (one, two):
            writer.check(text)
        cluster.verify()
        for node in cluster:
            weft("check", node.data)
            with open(node.log, encoding="utf-8") as log:
                bad = [line for line in log if " error " in line or "peer-refused" in line]
            if bad:
                raise Failed(f"{node.name} complains: {bad[:3]}")


run(upgrade_and_back)
