#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""One agent id is used twice. All nodes converge, nothing typed is lost, and the author is notified."""
from support.client import Editor, ORPHANS, new_agent
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run

EPOCH_MISMATCH, AGENT_CONFLICT = 4409, 4410


def twin_of(editor):
    """A session that begins with a copy of what another one stored, its id included."""
    twin = Editor(editor.document, agent=editor.agent)
    for delta in editor.replica.lacking(b"\0", 1 << 20):
        twin.replica.apply(delta)
    twin.epoch = editor.epoch
    twin.ledger.acked = dict(editor.ledger.acked)
    return twin


def recovered(node, name):
    """All recovery copies of a document that a node has: over HTTP, and by the command line."""
    cat = weft("recovery", "cat", node.url, name, check=False)
    listed = node.get("/v1/recovery")
    if listed.status != 200:
        raise Failed(f"GET /v1/recovery: {listed.status} {listed.body[:200]!r}")
    return cat.stdout.decode()


def readable_somewhere(cluster, name, *tokens):
    """Until each token is in some node's copies."""
    def lacking():
        texts = [recovered(node, name) for node in cluster.running()]
        return [token for token in tokens if not any(token in text for text in texts)]

    wait_until(lambda: not lacking(), 15, lambda: f"in a recovery copy: {lacking()}")


def two_lonely_nodes(cluster):
    """Both run and know nothing of each other."""
    for node in cluster:
        node.joins = []
        node.start()


def join(cluster, node):
    node.kill()
    node.joins = [cluster[0].gossip]
    node.start()
    cluster.wait_joined()


def of_one_side(text, sides):
    """Which side's tokens are in a text; both or none is a failure."""
    there = [all(token in text for token in side) for side in sides]
    none = [all(token not in text for token in side) for side in sides]
    if there not in ([True, False], [False, True]) or none == there:
        raise Failed(f"not one branch: {text!r}")
    return there.index(True)


def fork_across(cluster):
    """The two sides' sessions and what they wrote."""
    author = Editor("d").connect(cluster[0].address)
    author.note("<begun>")
    author.wait_acked()
    twin = twin_of(author)
    twin.connect(cluster[1].address)
    sides = []
    for number, session in enumerate((author, twin)):
        session.note(f"<branch {number}>")
        session.wait_acked()
        reader = Editor("d").connect(cluster[number].address)
        reader.wait(lambda reader=reader, n=number: f"<branch {n}>" in reader.replica.text(), 10, "the branch")
        reader.note(f"<hangs on {number}>")
        reader.wait_acked()
        other = Editor("d").connect(cluster[number].address)
        other.note(f"<apart {number}>", index=0)
        other.wait_acked()
        sides.append(([f"<branch {number}>", f"<hangs on {number}>"], [session, reader, other]))
    return sides


def two_nodes_take_two_branches():
    """two nodes accept different edits under one id: one branch wins, the other stays readable, and all agree"""
    with Cluster(2) as cluster:
        two_lonely_nodes(cluster)
        sides = fork_across(cluster)
        tokens = [side[0] for side in sides]
        verdict = weft("verify", "d", "--nodes", ",".join(node.url for node in cluster), "--wait", "0s", check=False)
        if verdict.returncode != 1 or b"a fork" not in verdict.stdout:
            raise Failed(f"verify does not name the fork: {verdict.stdout!r}")
        join(cluster, cluster[1])
        text = cluster.wait_equal("d", holds=lambda text: "<apart 0>" in text and "<apart 1>" in text)
        stays = of_one_side(text, tokens)
        cluster.verify()
        readable_somewhere(cluster, "d", *tokens[1 - stays])
        # The sessions at node 0 were connected all the time: who lost its branch or hangs on one is told.
        for session in sides[0][1]:
            session.wait(lambda session=session: session.new_epoch is not None, 10, "EPOCH")
            if session.new_epoch != session.epoch:
                raise Failed("a rebuild is not another epoch")
        for node in cluster:
            node.kill()
        for node in cluster:
            node.start()
        cluster.wait_joined()
        if cluster.wait_equal("d") != text:
            raise Failed("after a start the text is another one")
        readable_somewhere(cluster, "d", *tokens[1 - stays])
        for node in cluster:
            if b'document "d": forked' not in weft("check", node.data).stdout:
                raise Failed("check does not name the fork")
        cold = cluster.add()
        cold.start()
        cluster.wait_joined()
        if cluster.wait_equal("d") != text:
            raise Failed("with a third node the text is another one")
        # The old id is closed, on every node, and what its sessions still have goes to copies.
        for number, (session, *_) in enumerate(side[1] for side in sides):
            session.disconnect()
            session.note(f"<late {number}>")
            try:
                session.connect(cold.address)
            except Failed:
                pass
            if not session.errors or session.errors[-1]["code"] != EPOCH_MISMATCH:
                raise Failed(f"expected epoch_mismatch, got {session.errors}")
            everything = b"".join(session.replica.lacking(b"\0", 1 << 20))
            session._send([ORPHANS, 8, "d", session.epoch, everything])
            wait_until(lambda n=number: f"<late {n}>" in recovered(cold, "d"), 10, "what was handed in late")
        if cluster.wait_equal("d") != text:
            raise Failed("what was handed in late changed the text")
        cluster.verify()


def one_node_refuses_the_second_branch():
    """a restored profile gets agent_conflict from a node with newer edits, and everything it sends stays readable"""
    with Cluster(2) as cluster:
        cluster.start()
        author = Editor("d").connect(cluster[0].address)
        author.note("<begun>")
        author.wait_acked()
        restored = twin_of(author)
        author.note("<goes on>")
        author.wait_acked()
        cluster.wait_equal("d", holds=lambda text: "<goes on>" in text)
        restored.note("<of the past>")
        restored.connect(cluster[1].address)
        restored.wait(lambda: restored.errors, 10, "agent_conflict")
        if restored.errors[0]["code"] != AGENT_CONFLICT:
            raise Failed(f"expected agent_conflict, got {restored.errors}")
        restored.note("<and more>")
        readable_somewhere(cluster, "d", "<of the past>", "<and more>")
        text = cluster.wait_equal("d")
        if "past" in text or "<goes on>" not in text:
            raise Failed(f"the second branch is in the text: {text!r}")
        author.note("<still>")
        author.wait_synced()
        cluster.wait_equal("d", holds=lambda text: "<still>" in text)
        cluster.verify()


def two_forks_of_one_id():
    """when an id forks twice at different edits, all nodes agree and every branch is in the text or in a copy"""
    with Cluster(3) as cluster:
        two_lonely_nodes(cluster)
        author = Editor("d").connect(cluster[0].address)
        author.note("<begun>")
        author.wait_acked()
        early = twin_of(author)
        author.note("<second>")
        author.wait_acked()
        late = twin_of(author)
        sessions = [author, early, late]
        for number, session in enumerate(sessions):
            if number:
                session.connect(cluster[number].address)
            session.note(f"<branch {number}>")
            session.wait_acked()
            session.note(f"<more of {number}>")
            session.wait_acked()
        for node in (cluster[1], cluster[2]):
            node.kill()
            node.joins = [cluster[0].gossip]
            node.start()
        cluster.wait_joined()
        text = cluster.wait_equal("d", holds=lambda text: "<begun>" in text)
        cluster.verify()
        for number in range(3):
            for token in (f"<branch {number}>", f"<more of {number}>"):
                if token not in text:
                    readable_somewhere(cluster, "d", token)
        fresh = Editor("d", agent=new_agent()).connect(cluster[2].address)
        fresh.note("<fresh>")
        fresh.wait_synced()
        cluster.wait_equal("d", holds=lambda text: "<fresh>" in text)


def a_retry_reaches_another_release():
    """if two releases make different operations of one request, its text is there once"""
    old, new = "We meet on Monday at nine.", "We meet on Friday at ten."
    # A PATCH with the id and the result of the PUT stands for a release with another diff.
    requests = [("PUT", new, "text/plain"), ("PATCH", '[[11,14,"Friday at ten"]]', "application/json")]
    with Cluster(2) as cluster:
        two_lonely_nodes(cluster)
        for node in cluster:
            weft("put", node.url, "d", "--create", stdin=old.encode())
        path = "/v1/docs/d?base=" + cluster[0].get("/v1/docs/d").getheader("X-Weft-Version")

        def send(node, method, body, kind):
            return node.request(method, path, body, {"Content-Type": kind, "X-Weft-Id": "00c0ffee5e550001.0"}).status

        for node, (first, retry) in zip(cluster, (requests, requests[::-1])):
            came = send(node, *first), send(node, *retry), node.text("d")
            if came != (200, 409, new):
                raise Failed(f"a retry at the node that has the first try: {came}")
        tokens = ["<after one>", "<after the other>"]
        for node, token in zip(cluster, tokens):
            weft("put", node.url, "d", stdin=new.replace("ten", "ten " + token).encode())
        join(cluster, cluster[1])
        text = cluster.wait_equal("d", holds=lambda text: text in [new.replace("ten", "ten " + x) for x in tokens])
        readable_somewhere(cluster, "d", *(token for token in tokens if token not in text))


run(a_retry_reaches_another_release,
    two_nodes_take_two_branches, one_node_refuses_the_second_branch, two_forks_of_one_id)
