#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs seeds that a hash of src chooses, so each version of the code gets new ones: new_seeds.py SIM COUNT OPTION..."""
import hashlib
import os
import pathlib
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "src"

sim, count, *options = sys.argv[1:]
digest = hashlib.sha256(" ".join(options).encode())
for path in sorted(SOURCE.rglob("*.[ch]")):
    if "node_modules" not in path.parts:
        digest.update(path.read_bytes())
first = int(digest.hexdigest()[:10], 16)
command = [sim, *options, "--seeds", f"{first}..{first + int(count) - 1}"]
print(*command, flush=True)
os.execv(sim, command)
