#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A real editing history, played over three nodes while one is killed and another is stopped."""
import gzip
import json
import os
import re
import shutil
import signal
import subprocess

from support.client import Editor
from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.tap import Skip, run, sanitized, slow


def traces_folder():
    root = os.environ.get("WEFT_TRACES", "")
    return root if os.path.isdir(root) else None


def final_text(path):
    with gzip.open(path, "rt", encoding="utf-8") as trace:
        return json.load(trace)["endContent"]


def play(cluster, path, switch_every, halfway_length):
    """Replays `path`; in its middle, node 2 is killed and node 3 stopped for 5 s."""
    expected = final_text(path)
    command = [BINARY, "replay", path, "--doc", "paper", "--to",
               ",".join(node.url for node in cluster), "--switch-every", str(switch_every)]
    with open(f"{cluster.folder}/replay.out", "wb") as output:
        replay = subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT, env=environment())

    def output():
        with open(f"{cluster.folder}/replay.out", encoding="utf-8", errors="replace") as lines:
            return " | ".join(lines.read().replace("\r", "\n").splitlines()[-4:])

    try:
        def halfway():
            if replay.poll() is not None:
                raise Failed(f"replay ended early with {replay.returncode}: {output()}")
            return any((node.digest("paper") or {}).get("length", 0) >= halfway_length
                       for node in cluster)

        wait_until(halfway, 120, lambda: f"half of the trace is there: {output()}")
        cluster[1].kill()
        cluster[2].pause()
        try:
            replay.wait(5)  # it may end meanwhile; what counts is that the node is away for 5 s
        except subprocess.TimeoutExpired:
            pass
        cluster[2].resume()
        cluster[1].start()
        if replay.wait(240 * slow()) != 0:
            raise Failed(f"replay: exit {replay.returncode}: {output()}")
    finally:
        if replay.poll() is None:
            replay.kill()
            replay.wait()
    cluster.wait_equal("paper", seconds=60, holds=lambda text: text == expected)
    cluster.verify("paper")
    cluster.verify("--all")
    fourth = cluster.add()
    fourth.start()
    cluster.wait_equal("paper", seconds=60, holds=lambda text: text == expected)
    cluster.verify("paper")


def generated():
    """three nodes agree on a generated history although one is killed and restarted and one is paused for 5 s; a fourth
    node that joins empty reaches the same digest"""
    with Cluster(3) as cluster:
        cluster.start()
        path = f"{cluster.folder}/trace.json.gz"
        edits = 20000 if sanitized() else 60000
        made = weft("trace", "generate", "--edits", edits, "--authors", "1", "--seed", "7")
        with open(path, "wb") as trace:
            trace.write(made.stdout)
        play(cluster, path, edits // 30, len(final_text(path)) // 3)


def paper():
    """the same holds for the automerge-paper trace"""
    folder = traces_folder()
    path = folder and f"{folder}/sequential/automerge-paper.json.gz"
    if not path or not os.path.exists(path):
        raise Skip("no traces: set WEFT_TRACES")
    with Cluster(3) as cluster:
        cluster.start()
        play(cluster, path, 5000, 40000)


def interrupted():
    """an interrupted replay reports how many edits it typed and how many of them are on disk"""
    with Cluster(1) as cluster:
        cluster.start()
        path = f"{cluster.folder}/trace.json.gz"
        with open(path, "wb") as trace:
            trace.write(weft("trace", "generate", "--edits", "20000", "--seed", "5").stdout)
        with subprocess.Popen([BINARY, "replay", path, "--doc", "d", "--to", cluster[0].url, "--rate", "1000"],
                              stderr=subprocess.PIPE, env=environment()) as replay:
            wait_until(lambda: (cluster[0].digest("d") or {}).get("length", 0) > 1000, 20, "some edits")
            replay.send_signal(signal.SIGINT)
            said = replay.stderr.read().decode()
        found = re.search(r"after (\d+) edits; (\d+) of them are on a disk\n$", said)
        if replay.returncode != 4 or not found or not 0 < int(found[2]) <= int(found[1]) < 20000:
            raise Failed(f"exit {replay.returncode}: {said}")


def another_order():
    """a trace that assumes another order of concurrent inserts is explained, and edits by somebody else are an error"""
    with Cluster(1).start() as cluster:
        path, node, results = f"{cluster.folder}/trace.json.gz", cluster[0], []
        weft("put", node.url, "used", stdin=b"c")
        txns = [{"parents": [], "numChildren": 0, "agent": agent, "patches": [[0, 0, "ab"[agent]]]} for agent in (0, 1)]
        for name, text in (("ours", "ba"), ("theirs", "ab"), ("used", "ba")):
            with gzip.open(path, "wt") as trace:
                json.dump({"kind": "concurrent", "endContent": text, "numAgents": 2, "txns": txns}, trace)
            found = weft("replay", path, "--doc", name, "--to", node.url, "-o", "json", check=False)
            results.append((found.returncode, json.loads(found.stdout)["text_equal"], b"own order" in found.stderr))
        if results != [(0, True, False), (0, False, True), (1, False, False)]:
            raise Failed(f"{results}")


def crowded():
    """weft watch of a document with thousands of authors resumes when its node comes back"""
    authors = 8000
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster[0]
        crowd = Editor("crowded").connect(node.address)
        for number in range(authors):
            crowd.replica.set_agent((number + 1) << 40)
            crowd.replica.insert(0, "x")
        crowd.send_lacking(b"\0")
        wait_until(lambda: (node.digest("crowded") or {}).get("agents") == authors, 10,
                   "all authors are there")
        crowd.disconnect()
        command = [BINARY, "watch", node.url, "crowded", "--changes", "1"]
        watch = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment())
        try:
            watch.stderr.readline()  # that it watches
            node.kill()
            node.start()
            wait_until(lambda: "weft_watchers 1\n" in node.get("/metrics", port=9340).body.decode(), 10,
                       "it is back")
            node.request("PUT", node.document("crowded"), body=b"new" + b"x" * authors)
            output, said = watch.communicate(timeout=20 * slow())
            if b"new" not in output:
                raise Failed(f"weft watch: {output!r} {said!r}")
        finally:
            watch.kill()


def watch_misses_nothing():
    """weft watch prints patches, and after moving to the next node it prints what changed meanwhile"""
    with Cluster(2) as cluster:
        cluster.start()
        first, second = cluster
        first.request("PUT", first.document("notes"), body="grün é".encode())
        cluster.wait_equal("notes")
        command = [BINARY, "watch", f"{first.url},{second.url}", "notes", "--changes", "2", "-o", "ndjson"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment()) as watch:
            try:
                seen = [watch.stderr.readline().decode()]
                first.request("PATCH", first.document("notes"), body=b'[[0,0,"sehr "]]',
                              headers={"Content-Type": "application/json"})
                seen.append(json.loads(watch.stdout.readline()))
                cluster.wait_equal("notes")
                first.pause()
                second.request("PATCH", second.document("notes"), body='[[10,1,"è"]]'.encode(),
                               headers={"Content-Type": "application/json"})
                first.kill()
                seen.append(json.loads(watch.communicate(timeout=20 * slow())[0]))
            finally:
                watch.kill()
        if seen != [f"watching at {first.url}: 6 characters\n", {"index": 0, "deleted": 0, "text": "sehr "},
                    {"index": 10, "deleted": 1, "text": "è"}]:
            raise Failed(f"{seen}")


def bench_program_is_found():
    """weft runs weft-bench from its own folder or from the PATH, and says so if it is missing"""
    with Cluster(0) as cluster:
        command = [shutil.copy(BINARY, cluster.folder), "trace", "generate", "--edits", "10"]
        missing = subprocess.run(command, capture_output=True, env=environment(PATH=cluster.folder), check=False)
        if missing.returncode != 4 or b"needs the program weft-bench" not in missing.stderr:
            raise Failed(f"{missing}")
        subprocess.run(command, capture_output=True, env=environment(PATH=os.path.dirname(BINARY)), check=True)


# Sanitized, the paper would take longer than all the rest.
run(*([generated] if sanitized() else [generated, paper]), interrupted, another_order, crowded,
    watch_misses_nothing, bench_program_is_found)
