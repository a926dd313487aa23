#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A soak test: heavy clients get no node of 1 GiB killed. Needs root, for the control groups, and 10 GB of disk."""
import collections
import concurrent.futures
import contextlib
import os
import random
import re
import resource
import socket
import threading
import time

from support import msgpack
from support.client import HELLO, JOIN
from support.cluster import Cluster, Failed, wait_until
from support.tap import Skip, rounds, run, say
from support.websocket import frame, handshake
from support.writer import Writer

MEMORY = int(os.environ.get("WEFT_MEMORY_MIB", "1024")) << 20
SEED = int(os.environ.get("WEFT_SEED") or random.randrange(1 << 31))
FORMATS = ["text/plain", "text/markdown", "text/html", "application/vnd.weft.rich+json", "application/octet-stream"]
MB = 1_000_000


@contextlib.contextmanager
def container(name):
    """Yields the beginning of a command that runs in a new control group, with MEMORY and without swap."""
    is_first_version = os.path.isdir("/sys/fs/cgroup/memory")
    group = f"/sys/fs/cgroup{'/memory' * is_first_version}/weft-soak-{os.getpid()}-{name}"
    limits = ({"memory.limit_in_bytes": MEMORY, "memory.swappiness": 0} if is_first_version else
              {"memory.max": MEMORY, "memory.swap.max": 0})
    try:
        os.mkdir(group)
    except OSError as error:
        raise Skip(f"cannot make a control group: {error}") from None
    try:
        for file, value in limits.items():
            if "swap" not in file or os.path.exists(f"{group}/{file}"):
                with open(f"{group}/{file}", "w", encoding="ascii") as limit:
                    limit.write(str(value))
        yield ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "sh"]
    finally:
        os.rmdir(group)


class Vandal:
    """Does heavy things to large documents. Any of them may be refused."""

    def __init__(self, nodes, dice):
        self.nodes, self.dice = nodes, dice
        self.unread = []
        self.statuses = collections.Counter()

    def ask(self, method, suffix="", body=None, node=None, name="large"):
        node = node or self.dice.choice(self.nodes)
        try:
            response = node.request(method, node.document(name, suffix), body, timeout=60)
        except OSError:
            self.statuses["closed"] += 1
            return None
        self.statuses[response.status] += 1
        return response if response.status < 300 else None

    def prose(self, size):
        words = [self.dice.randbytes(self.dice.randint(1, 4)).hex() for _ in range(2000)]
        page = "".join(" ".join(self.dice.choices(words, k=50)) + "\n" for _ in range(1000)).encode()
        return (page * (size // len(page) + 1))[:size]

    def emoji(self, size):
        return chr(0x1F600 + self.dice.randrange(64)).encode() * (size // 4)

    def send_unread(self, node, data):
        with contextlib.suppress(OSError):
            self.unread.append(socket.socket())
            self.unread[-1].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            self.unread[-1].settimeout(5)
            self.unread[-1].connect((node.address, 9338))
            self.unread[-1].sendall(data)

    def get_unread(self, node, path, accept="*/*"):
        self.send_unread(node, f"GET {path} HTTP/1.1\r\nHost: {node.listen}\r\nAccept: {accept}\r\n\r\n".encode())

    def hang_up(self):
        while self.unread:
            self.unread.pop().close()

    def replace_the_text(self):
        for _ in range(4):
            self.ask("PUT", body=self.emoji(self.dice.choice([30, 45, 60]) * MB))

    def write_at_all_nodes(self):
        for size in (60 * MB, 30 * MB, 8 * MB):
            with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
                for node in self.nodes:
                    pool.submit(self.ask, "PUT", "", self.emoji(size), node)

    def write_different_words(self):
        ideographs = [chr(code) for code in range(0x4E00, 0x9F00)]
        self.ask("PUT", body="".join(self.dice.choices(ideographs, k=7 * MB)).encode())
        for node in self.nodes:
            self.get_unread(node, "/v1/docs?search=word")

    def restore_again_and_again(self):
        node = self.dice.choice(self.nodes)
        written = self.ask("PUT", body=self.emoji(16 * MB), node=node)
        for _ in range(35 if written else 0):
            if not self.ask("PUT", body=b"", node=node):
                break
            self.ask("POST", "/restore", written.headers["X-Weft-Version"], node)

    def follow_many_documents(self):
        node, text = self.dice.choice(self.nodes), self.prose(30 * MB)
        for number in range(30):
            self.ask("PUT", body=text, node=node, name=f"book-{number}")
        for number in range(30):
            self.get_unread(node, f"/v1/docs/book-{number}/changes")

    def read_nothing(self):
        node = self.dice.choice(self.nodes)
        for _ in range(300):
            self.get_unread(node, "/v1/docs/large" + self.dice.choice(["", "?at=2100-01-01"]),
                            self.dice.choice(FORMATS))
        greeting = (handshake(node.address, 9338) + frame(msgpack.encode([HELLO, 0, "soak", 0, bytes(16), 1, [], 1])) +
                    frame(msgpack.encode([JOIN, 1, "large", None, b"", None])))
        for _ in range(500):
            self.send_unread(node, greeting)

    def start_over(self):
        self.ask(*self.dice.choice([("POST", "/renew"), ("DELETE", "")]))
        wait_until(lambda: self.ask("POST", "/erase"), 60, "the document is erased")


class Watch(threading.Thread):
    """Records the most anonymous memory that any node has had."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.peak_mib = nodes, 0

    def run(self):
        while True:
            for node in self.nodes:
                with contextlib.suppress(OSError, AttributeError, TypeError):
                    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as status:
                        self.peak_mib = max(self.peak_mib, int(re.search(r"RssAnon:\s*(\d+)", status.read())[1]) >> 10)
            time.sleep(0.02)  # real time: the interval between samples


def check_alive(cluster, when):
    for node in cluster:
        if node.process.poll() is not None:
            raise Failed(f"{node.name} ended with {node.process.returncode} {when}; WEFT_SEED={SEED}")


def heavy_clients_get_no_node_killed():
    """Large texts, restores and unread answers kill no node, not even after a restart, and a colleague keeps typing."""
    say(f"WEFT_SEED={SEED}")
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 8192), hard))
    with contextlib.ExitStack() as containers, Cluster(3) as cluster:
        for node in cluster:
            node.prefix = containers.enter_context(container(node.name))
        cluster.start()
        watch, vandal = Watch(cluster.nodes), Vandal(cluster.nodes, random.Random(SEED))
        watch.start()
        writes = [vandal.replace_the_text, vandal.write_at_all_nodes, vandal.write_different_words,
                  vandal.restore_again_and_again]

        with Writer("minutes", [(node.address, 9338) for node in cluster]) as colleague:
            acts = [vandal.follow_many_documents]
            for _ in range(rounds(2)):
                for write in vandal.dice.sample(writes, len(writes)):
                    acts += [vandal.hang_up, write, vandal.dice.choice(writes), vandal.read_nothing, vandal.start_over]
            for act in [*acts, vandal.hang_up, vandal.replace_the_text]:
                act()
                check_alive(cluster, f"after {act.__name__}")

        for node in cluster:
            node.kill()
            node.start(wait=False)
        for node in cluster:
            node.wait_ready(120)
        colleague.check(cluster.wait_equal("minutes", 60))
        for node in cluster:
            wait_until(lambda node=node: vandal.ask("PUT", "", vandal.prose(8 * MB), node, node.name), 60,
                       f"{node.name} accepts a large text again")
        check_alive(cluster, "after a restart")
        say(f"peak {watch.peak_mib} MiB; answers {dict(vandal.statuses)}; longest wait {colleague.longest:.1f} s")
        if not vandal.statuses[413] + vandal.statuses[503]:
            raise Failed("nothing was refused, so the test has not reached a limit")


run(heavy_clients_get_no_node_killed)
