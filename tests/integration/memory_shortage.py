#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Commands and a real node that is short of memory. The test controls the node's reading of its memory."""
import contextlib
import os
import pathlib
import re
import subprocess

from support.cluster import BINARY, Cluster, Failed, environment, wait_until, weft
from support.tap import run, slow

LARGE = "A line of a long book.\n" * 100_000


class Gauge:
    def __init__(self, node, file):
        self.node, self.file, self.limit = node, file, None
        file.write_text(f"0 {0:020} 0\n", encoding="ascii")
        node.env = {"LD_PRELOAD": os.environ["WEFT_MEMORY_READING"], "STATM": str(file),
                    "ASAN_OPTIONS": environment().get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}

    def set(self, size, is_short):
        with self.file.open("r+", encoding="ascii") as file:
            file.write(f"0 {size // os.sysconf('SC_PAGESIZE'):020} 0\n")
        wanted = f"\nweft_memory_short {is_short:d}\n".encode()
        wait_until(lambda: wanted in self.node.get("/metrics", port=9340).body, 20, wanted)

    def calibrate(self):
        """Finds out how much memory the node has. Only the log tells, and it lags behind the metric."""
        self.set(1 << 50, True)
        line = wait_until(lambda: re.search(r"memory_short .* memory=(\d+) ", self.node.tail(100, "\n")), 20,
                          "the shortage is logged")
        self.limit = int(line[1])
        self.set(0, False)

    @contextlib.contextmanager
    def shortage(self):
        """Makes the node use 5/8 of its memory."""
        self.set(self.limit // 8 * 5, True)
        yield
        self.set(0, False)


@contextlib.contextmanager
def synced_folder():
    """Yields a node, its gauge, and a folder with a large and a small file."""
    with Cluster(1) as cluster:
        gauge = Gauge(cluster[0], pathlib.Path(cluster.folder, "statm"))
        folder = pathlib.Path(cluster.folder, "folder")
        folder.mkdir()
        (folder / "book.txt").write_text(LARGE)
        (folder / "note.txt").write_text("A note.\n")
        weft("sync", cluster.start()[0].url, folder)
        gauge.calibrate()
        yield cluster[0], gauge, folder


@contextlib.contextmanager
def syncing(node, folder, *options):
    with subprocess.Popen([BINARY, "sync", node.url, folder, *options], env=environment(), text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as command:
        try:
            yield command
        finally:
            command.kill()


def a_command_waits():
    """weft sync says that it waits for memory, and then finishes; the node stays ready"""
    with synced_folder() as (node, gauge, folder), contextlib.ExitStack() as commands:
        (folder / "book.txt").write_text(LARGE + "The end.\n")
        with gauge.shortage():
            command = commands.enter_context(syncing(node, folder))
            if "short of memory; waiting" not in (line := command.stderr.readline()) or not node.ready():
                raise Failed(f"it said {line!r}")
        if command.wait(60 * slow()) != 0 or node.text("book.txt") != LARGE + "The end.\n":
            raise Failed(command.stderr.read())


def a_watcher_goes_on():
    """with --watch, a large file holds up no small one, and is uploaded after the shortage"""
    with synced_folder() as (node, gauge, folder), syncing(node, folder, "--watch") as command:
        with gauge.shortage():
            (folder / "book.txt").write_text(LARGE + "The end.\n")
            while "short of memory" not in (line := command.stderr.readline()):
                if not line:
                    raise Failed("the watcher has ended")
            (folder / "note.txt").write_text("Another note.\n")
            wait_until(lambda: node.text("note.txt") == "Another note.\n", 45, "the small file is uploaded")
        wait_until(lambda: node.text("book.txt") == LARGE + "The end.\n", 90, "the large file is uploaded")


run(a_command_waits, a_watcher_goes_on)
