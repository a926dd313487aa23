#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Prints what shards cost in the simulator, as two Markdown tables.

cost_shards.py SIM_COST [DOCUMENTS]

valgrind counts the instructions in node_step(), without the simulated network below it. So the count leaves out what
nng, libwebsockets, LMDB and the kernel would do.
"""
import pathlib
import re
import subprocess
import sys
import tempfile

CLUSTERS = [(0, 3), (1, 3), (4, 12), (13, 39), (0, 39)]  # shards and nodes
SECONDS = 10  # of each call of cost_measure()


def output(*command):
    return subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, text=True, check=True).stdout


def row(program, shards, nodes):
    with tempfile.TemporaryDirectory() as folder:
        printed = output("valgrind", "--quiet", "--tool=callgrind", f"--callgrind-out-file={folder}/out",
                         "--toggle-collect=node_step", "--toggle-collect=links_*",
                         "--dump-before=cost_measure", "--dump-after=cost_measure", program, "--shards", shards, nodes)
        idle, busy = (int(re.search(r"^totals: (\d+)", pathlib.Path(folder, name).read_text(), re.M)[1]) / SECONDS
                      for name in ("out.2", "out.4"))
    edits, edit_bytes, idle_bytes = map(int, printed.split())
    figures = [nodes, edits, edit_bytes, (busy - idle) / edits, (busy - idle) / nodes, idle_bytes, idle / nodes]
    return f"| {shards or 'none'} | " + " | ".join(f"{figure:,.0f}" for figure in figures) + " |"


def main(program, documents="100000"):
    print("| shards | nodes | edits/s | bytes for each edit | instructions for each edit, on all nodes "
          "| instructions/s of a node for edits | idle node: bytes/s | idle node: instructions/s |")
    print("| ---: " * 8 + "|")
    for shards, nodes in CLUSTERS:
        print(row(program, shards, nodes), flush=True)
    print("\n| while slots move | simulated time |\n| --- | ---: |")
    print(f"| longest wait for an ack in 10 moves | {output(program, '--moves', 10).strip()} ms |")
    print(f"| moving {int(documents):,} documents of 1.3 KB to a shard 100 ms away "
          f"| {output(program, '--copy', documents).strip()} s |")


if __name__ == "__main__":
    main(*sys.argv[1:])
