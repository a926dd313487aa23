#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A node whose limits are exceeded many times over keeps running, loses no acked edit, and leaks nothing."""
import collections
import concurrent.futures
import contextlib
import hashlib
import json
import mmap
import os
import random
import re
import signal
import socket
import ssl
import struct
import time

from support.client import DURABLE, Closed, Editor
from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import Skip, rounds, run, sanitized, say, slow
from support.websocket import frame, handshake

LIMITS = {"requests": 16, "clients": 16, "rooms-per-client": 1, "document-bytes": "1MiB", "documents-bytes": "4MiB",
          "journal-bytes": "1MiB", "gather-bytes": "64KiB", "ring-bytes": "64KiB", "recovery-bytes": "1KiB"}
GAUGES = ("clients edge_clients slow_clients subscriptions pending_connections clients_waiting client_partial_bytes "
          "http_connections http_held_bytes requests watchers gathered_bytes deferred_bytes presence_people").split()
READS = ["/readyz", "/?doc=large", "/v1/docs", "/v1/docs?search=words", "/v1/docs/large", "/v1/docs/large/versions",
         "/v1/backup"]
STREAMS = ["/v1/docs/notes/changes", "/v1/docs/large/changes", "/v1/changes"]
ACTIONS = ["follow", "read", "put", "upload", "abandon", "type"]
BURST = 64
LARGE = b"some more words\n" * 40000
EXPECTED = {200, 201, 403, 405, 409, 413, 503, 1006, 4529, "cut"}


class Crowd:
    """Clients at several addresses. Most leave their connection open, and later reset it."""

    def __init__(self, node, ports, tls, key):
        self.node, self.ports, self.tls, self.key = node, ports, tls, key
        self.open = collections.deque(maxlen=2 * BURST)  # dropping a connection closes it
        self.seen = collections.Counter()
        self.acked = []  # (document, text)

    def request(self, method, path, body=b""):
        credential = f"Authorization: Bearer {self.key}\r\n" if self.key else ""
        return (f"{method} {path} HTTP/1.1\r\nHost: {self.node.address}\r\n{credential}"
                f"Content-Length: {len(body)}\r\n\r\n").encode() + body

    def source(self):
        return f"{self.node.address.rpartition('.')[0]}.{random.randrange(250, 254)}"

    def send(self, data):
        target = self.node.address, random.choice(self.ports)
        connection = socket.create_connection(target, 30 * slow(), (self.source(), 0))
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", random.randrange(2), 0))
        connection = self.tls.wrap_socket(connection) if self.tls else connection
        connection.sendall(data)
        self.open.append(connection)
        return connection

    def status(self, data):
        line = self.send(data).recv(12)
        return int(line[9:]) if line else "cut"

    def editor(self):
        editor = Editor("notes", tls=self.tls, credentials=[self.key] if self.key else [], source=self.source())
        return editor.connect(self.node.address, random.choice(self.ports))

    def follow(self):
        return self.status(self.request("GET", random.choice(STREAMS)))

    def read(self):
        paths = random.choices(READS + STREAMS, k=random.randint(1, 3))
        return self.status(b"".join(self.request(random.choice(["GET", "GET", "HEAD"]), path) for path in paths))

    def put(self):
        name = random.randbytes(8).hex()
        status = self.status(self.request("PUT", f"/v1/docs/{name}", name.encode() * random.choice([1, 1, 4000])))
        self.acked += [(name, name)] * (status == 201)
        return status

    def upload(self):
        file = random.randbytes(20_000)
        name = hashlib.blake2b(file, digest_size=32).hexdigest()
        return self.status(self.request("PUT", f"/v1/docs/files/files/{name}", file))

    def abandon(self):
        data = random.choice([self.request("PUT", "/v1/docs/large", LARGE + random.randbytes(4).hex().encode()),
                              self.request("POST", "/v1/compact"),
                              handshake(self.node.address, 9338) + frame(bytes(9000))])
        self.send(data[:random.randrange(1, len(data) * 3 // 2)])
        return "cut"

    def type(self):
        editor = self.editor()
        self.open.append(editor)
        editor.tell(b"here")
        editor.note(f"<{editor.agent}>")
        editor.wait(lambda: editor.acked() or editor.errors, 30, "an ack")
        self.acked += [("notes", token) for token in editor.ledger.at_level(DURABLE)]
        return editor.errors[0]["code"] if editor.errors else 200

    def attempt(self, action):
        try:
            return action, getattr(self, action)()
        except Closed as closed:
            return action, closed.code
        except (TimeoutError, Failed):
            return action, "timeout"
        except OSError:
            return action, "cut"


def metrics(node):
    return dict(re.findall(r"^weft_(\S+) (\S+)$", node.get("/metrics", port=9340).body.decode(), re.M))


def count_descriptors(process):
    return len(os.listdir(f"/proc/{process.process.pid}/fd"))


def overload(crowd, processes):
    """Sends bursts of one kind, since only those fill a table completely, and then mixed ones."""
    phases = [["follow"]] * 5 + [[action] for action in ACTIONS] + [ACTIONS] * 2
    with concurrent.futures.ThreadPoolExecutor(BURST) as pool:
        for actions in (phase for phase in phases for _ in range(rounds(4))):
            time.sleep(0.02)  # real time: until the loop is idle
            stalled = random.choice(processes)
            stalled.pause()  # so that the burst arrives in one iteration of its loop
            results = pool.map(crowd.attempt, random.choices(actions, k=random.randint(5, BURST)))
            time.sleep(0.05)  # real time: longer than ADMIT_NS, so that loop_yield() admits connections too
            stalled.resume()
            if actions is ACTIONS:
                random.choice(processes).signal(signal.SIGHUP)
            crowd.seen.update(results)
            for each in processes:
                if each.process.poll() is not None:
                    raise Failed(f"{each.name} ended with {each.process.returncode}: {each.tail(2)}")
            if any(result == "timeout" for _, result in crowd.seen):
                raise Failed(f"clients get no response: {crowd.seen}")
    crowd.open.clear()
    say(", ".join(f"{name} {result}: {count}" for (name, result), count in sorted(crowd.seen.items(), key=str)))


def check(tls=False, guarded=False, edge=False, nodes=1):
    with Cluster(nodes, [word for name, most in LIMITS.items() for word in (f"--max-{name}", str(most))]) as cluster:
        node, context, key = cluster[0], None, None
        if tls:
            node.options += cluster.tls_options()
            context = ssl.create_default_context(cafile=f"{cluster.folder}/tls.pem")
            context.check_hostname = False
        node.options += ["--public-url", "https://docs.example.org", "--audit", f"{cluster.folder}/audit"] * guarded
        processes = [each.start() for each in cluster] + ([cluster.edge(node).start()] if edge else [])
        if guarded:
            key = weft("link", node.data, "*", "manage").stdout.decode().strip().split("#k=")[1]
        for name, text in {"large": LARGE, "notes": b"Notes", "files": b"Files"}.items():
            weft("put", node.data, name, stdin=text)
        before = [count_descriptors(each) + 12 * (nodes - 1) for each in processes]  # peers connect when they need to

        crowd = Crowd(node, [9338] + [9400] * edge, context, key)
        overload(crowd, processes)

        def leaks():
            return ([(name, value) for name, value in metrics(node).items() if name in GAUGES and float(value)] +
                    [(each.name, count_descriptors(each) - count) for each, count in zip(processes, before)
                     if count_descriptors(each) > count])
        wait_until(lambda: not leaks(), 20, lambda: f"nothing is left: {leaks()}")
        if metrics(node)["http_dropped_total"] == "0":
            raise Failed("the test has not reached max_requests")

        editors = [crowd.editor() for _ in range(min(LIMITS["clients"], 16))]
        statuses = {crowd.status(crowd.request("GET", STREAMS[0])) for _ in range(LIMITS["requests"])}
        now = metrics(node)
        if (statuses, int(now["watchers"]), int(now["clients"])) != ({200}, LIMITS["requests"], len(editors)):
            raise Failed(f"capacity is lost: {statuses}, {now['watchers']} streams, {now['clients']} clients")
        if crowd.status(crowd.request("GET", "/readyz")) != 200 or not crowd.editor():
            raise Failed("a full node makes no room for newcomers")
        editors.clear()
        if any(codes := [each.stop() for each in reversed(processes)]):
            raise Failed(f"the exit codes are {codes}")

        node.options, node.joins = ["--insecure"], []
        node.start()
        texts = {name: node.text(name) or "" for name in dict(crowd.acked)}
        lost = [text for name, text in crowd.acked if text not in texts[name]]
        page = "read", node.get("/").status  # 404 in a build without the editor
        unexpected = [each for each in crowd.seen if each[1] not in EXPECTED and each != page]
        if lost or unexpected or not crowd.acked:
            raise Failed(f"{len(lost)} of {len(crowd.acked)} acked edits are lost; unexpected results: {unexpected}")


def alone():
    """a single node survives many times as many connections as it allows, and recovers its capacity"""
    check()


def with_tls():
    """so does one with TLS and access control"""
    check(tls=True, guarded=True)


def with_an_edge():
    """so does one with an edge and a peer"""
    check(edge=True, nodes=2)


def start_with_public_document(node):
    node.options += ["--public-url", "https://docs.example.org"]
    weft("put", node.start().data, "notes", stdin=b"Notes")
    weft("access", "grant", node.data, "anyone", "view", "notes")
    return Crowd(node, [9338], None, None)


def last_descriptors():
    """a newcomer gets in while strangers try to hold all descriptors with streams"""
    with Cluster(1) as (node,):
        node.prefix = ["prlimit", "--nofile=256"]
        crowd = start_with_public_document(node)
        held = [crowd.send(crowd.request("GET", STREAMS[0])) for _ in range(250)]
        wait_until(lambda: int(metrics(node)["watchers"]) >= len(held) / 2, 20, "the streams have begun")
        assert node.text("notes") == "Notes"


def endless_bodies():
    """no endpoint reads an endless body from somebody who may only view a document"""
    with Cluster(1) as (node,):
        crowd = start_with_public_document(node)
        paths = json.loads(node.get("/v1/openapi.json").body)["paths"]
        requests = [f"{method.upper()} {re.sub('{.*?}', 'notes', path)}{query}" for path in paths
                    for method in paths[path].keys() & {"put", "post", "patch", "delete"} for query in ("", "?base=%")]
        assert len(requests) > 40
        for request in requests:
            head = f"{request} HTTP/1.1\r\nHost: {node.address}\r\nTransfer-Encoding: chunked\r\n\r\n"
            assert 400 <= crowd.status(head.encode() + b"1\r\na\r\n" * 4000) < 500, request


def failed_allocations():
    """whichever allocation fails during an edit, the node exits with 4, and the edit is whole or absent"""
    if sanitized():
        raise Skip("the sanitizer has its own allocator")
    text = "0123456789" * 20  # Jansson's buffer grows several times
    with Cluster(1, ["--search", "off"]) as cluster, open(f"{cluster.folder}/countdown", "w+b") as file:
        file.truncate(8)
        node, countdown, exits = cluster[0], mmap.mmap(file.fileno(), 8), 0
        node.env = {"LD_PRELOAD": os.environ["WEFT_NO_MEMORY"], "COUNTDOWN": file.name}
        node.start()
        for number in range(1, 41):
            node.request("PUT", path := node.document(str(number)), "Pay ")
            countdown[:] = struct.pack("q", number)
            with contextlib.suppress(OSError):
                node.request("PATCH", path, json.dumps([{"append": text}]), {"Content-Type": "application/json"})
            countdown[:] = bytes(8)
            code = node.stop()
            assert code == 0 or (code == 4 and "out of memory" in node.tail()), code
            exits += code == 4
            assert node.start().text(str(number)) in ("Pay ", "Pay " + text)
        assert exits >= 10, exits


run(alone, with_tls, with_an_edge, last_descriptors, endless_bodies, failed_allocations)
