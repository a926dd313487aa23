#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks that libweft stays within its instruction budget, which is twice the count in the list.

budget.py REPLAY LIST FOLDER            compares (TAP)
budget.py REPLAY LIST FOLDER --record   rewrites the list

valgrind counts the instructions that REPLAY executes in the benchmark's timed functions and everything they call. The
same binary gives the same count, however busy the machine is. Each line of the list has: edits, authors, way,
instructions per run.
"""
import os
import re
import subprocess
import sys

HISTORIES = [(10000, 1), (10000, 8)]
WAYS = [
    "local", "remote", "message", "encode", "delta", "snapshot", "load", "read",
    "text_at", "diff", "blame", "restore",
    "known", "deleted",
]
FACTOR = 2


def count(replay, folder, edits, authors):
    """Instructions of one run of each way that the history can be replayed in."""
    out = f"{folder}/callgrind.{edits}.{authors}"
    process = subprocess.run(
        ["valgrind", "--tool=callgrind", f"--callgrind-out-file={out}", "--toggle-collect=time_*",
         replay, str(edits), str(authors)],
        capture_output=True, text=True, check=False, timeout=280,
        env={**os.environ, "MALLOC_PERTURB_": "0"})  # meson sets it, and then malloc and free fill every block
    if process.returncode != 0:
        sys.exit(f"budget: {process.stderr}")
    runs = int(process.stdout)
    listed = subprocess.run(["callgrind_annotate", "--inclusive=yes", "--threshold=100", out],
                            capture_output=True, text=True, check=True).stdout
    counts = {}
    for number, way in re.findall(r"^ *([\d,]+) \([^)]*\) .*:time_(\w+)", listed, re.M):
        counts[way] = int(number.replace(",", "")) // runs
    return counts


def measure(replay, folder):
    """(edits, authors, way) -> instructions."""
    return {(edits, authors, way): instructions
            for edits, authors in HISTORIES
            for way, instructions in count(replay, folder, edits, authors).items() if way in WAYS}


def read(path):
    """The list: (edits, authors, way) -> instructions."""
    listed = {}
    with open(path, encoding="ascii") as file:
        for line in file:
            if line.strip() and not line.startswith("#"):
                edits, authors, way, instructions = line.split()
                listed[int(edits), int(authors), way] = int(instructions)
    return listed


def record(path, counts):
    """Writes the list."""
    with open(path, "w", encoding="ascii") as file:
        file.write("# SPDX-License-Identifier: MIT\n# edits authors way instructions, by budget.py --record\n")
        for (edits, authors, way), instructions in sorted(counts.items()):
            file.write(f"{edits} {authors} {way} {instructions}\n")


def compare(listed, counts):
    """Prints TAP: a test for each line of the list."""
    print(f"1..{len(listed)}")
    for number, (key, instructions) in enumerate(sorted(listed.items()), 1):
        edits, authors, way = key
        now = counts.get(key)
        good = now is not None and now <= FACTOR * instructions
        print(f"{'ok' if good else 'not ok'} {number} - {way} of {edits} edits by {authors}: "
              f"{now} instructions, {instructions} when listed")


def main():
    """Compares, or records."""
    replay, path, folder, *options = sys.argv[1:]
    counts = measure(replay, folder)
    if options == ["--record"]:
        record(path, counts)
    else:
        compare(read(path), counts)


main()
