#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Presence on real nodes: everyone in a document sees everyone else exactly once, whichever node they use."""
from support.client import Editor
from support.cluster import Cluster, Failed
from support.tap import run

NAME = "meeting"


def enter(name, node, editor=None):
    """Connects someone, a new one or one who was elsewhere, and says who it is."""
    editor = editor or Editor(NAME)
    editor.connect(node.address)
    editor.tell(name.encode())
    return editor


def wait_seen(editors, names, seconds=5):
    """Until each of them takes exactly these to be here."""
    wanted = sorted(names.split())
    for editor in editors:
        editor.wait(lambda editor=editor: seen(editor) == wanted, seconds,
                    lambda editor=editor: f"{wanted} are here, told of {seen(editor)}")


def seen(editor):
    return sorted(state.decode() for state in editor.people.values())


def people_on_two_nodes_see_each_other():
    """clients on two nodes see each other join, change and leave"""
    with Cluster(2) as cluster:
        cluster.start()
        ann, bob = enter("ann", cluster[0]), enter("bob", cluster[1])
        wait_seen((ann, bob), "ann bob")
        ann.tell(b"ann-writes")
        wait_seen((ann, bob), "ann-writes bob")
        if ann.presence not in bob.people:
            raise Failed("known by another number than JOINED said")
        ann.tell(None)
        wait_seen((ann, bob), "bob")
        bob.disconnect()
        wait_seen((ann,), "")


def a_killed_node_takes_its_people_with_it():
    """the clients of a killed node disappear, and appear once when they reconnect to any node"""
    with Cluster(3) as cluster:
        cluster.start()
        ann, bob, eve = (enter(name, node) for name, node in zip(("ann", "bob", "eve"), cluster))
        wait_seen((ann, bob, eve), "ann bob eve")
        number = bob.presence
        cluster[1].kill()
        cluster[2].kill()
        enter("bob", cluster[0], bob)  # before anyone noticed
        wait_seen((ann, bob), "ann bob", 10)
        if bob.presence != number or bob.presence not in ann.people:
            raise Failed("someone who connects again is someone else")
        cluster[2].start()
        cluster.wait_joined()
        enter("eve", cluster[2], eve)
        wait_seen((ann, bob, eve), "ann bob eve", 10)


def a_stale_connection_leaves_no_ghost():
    """a client that reconnects while its old connection hangs appears immediately, and only once"""
    with Cluster(2) as cluster:
        cluster.start()
        ann, bob = enter("ann", cluster[0]), enter("bob", cluster[1])
        wait_seen((ann, bob), "ann bob")
        hanging, ann.socket = ann.socket, None  # its network is gone, the node does not know
        enter("ann-again", cluster[1], ann)
        wait_seen((ann, bob), "ann-again bob")
        eve = enter("eve", cluster[0])
        wait_seen((ann, bob, eve), "ann-again bob eve")
        hanging.close()
        eve.tell(b"eve-later")
        wait_seen((ann, bob, eve), "ann-again bob eve-later")


run(people_on_two_nodes_see_each_other, a_killed_node_takes_its_people_with_it,
    a_stale_connection_leaves_no_ghost)
