#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks handover.pml with Spin at small sizes, and that each precaution in it is needed. Prints TAP.

For another size, give its switches: tests/model/handover.py MOVES=3 FAULTS=0
"""
import pathlib
import re
import subprocess
import sys
import tempfile

MODEL = pathlib.Path(__file__).resolve().with_suffix(".pml")
SIZES = [
    "MOVES=1",
    "FAULTS=0",
    "WRITES=0",
    "NO_STAMP FAULTS=0 WRITES=0",
    "NO_RESET FAULTS=0 WRITES=0 MOVES=3",
    "NO_ROSTER MOVES=1",
    "NO_TOUCH MOVES=1 FAULTS=0",
]


def search(switches):
    """Returns the verifier's report."""
    level = "-O1" if sys.argv[1:] else "-O0"  # the usual sizes take longer to optimise than to search
    with tempfile.TemporaryDirectory() as folder:
        for command in (["spin", *("-D" + switch for switch in switches.split()), "-a", MODEL],
                        ["cc", level, "-w", "-DSAFETY", "-DMEMLIM=8000", "-o", "pan", "pan.c"]):
            subprocess.run(command, cwd=folder, check=True)
        return subprocess.run(["./pan"], cwd=folder, stdout=subprocess.PIPE, text=True).stdout


def main():
    sizes = [" ".join(sys.argv[1:])] if sys.argv[1:] else SIZES
    failures = 0
    print(f"1..{len(sizes)}")
    for number, switches in enumerate(sizes, 1):
        report = search(switches)
        if "NO_" in switches:
            is_fine = "assertion violated" in report
        else:
            is_fine = "errors: 0" in report and not re.search("not completed|too small", report)
        if not is_fine:
            failures += 1
            print(report, file=sys.stderr)
        states = re.search(r"(\S+) states, stored", report)
        print(f"{'ok' if is_fine else 'not ok'} {number} - {switches} ({states and states[1]} states)", flush=True)
    return failures > 0


sys.exit(main())
