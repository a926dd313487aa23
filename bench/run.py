#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Runs benchmarks one after the other, writes each result to bench/results, and updates the docs from them.

./dev bench all builds what they need and calls this. A part that fails does not stop the others.
"""
import argparse
import contextlib
import datetime
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time

import report
from report import read

QUICK_FOLDER = "build/bench-quick"
# The program that the packages ship. clang builds it, and it has its own LMDB, nng and msgpack-c.
BUILD = f"build-{subprocess.getoutput('dpkg --print-architecture')}/build"
WEFT = f"{BUILD}/weft"
SERVE = f"{WEFT} bench serve -o ndjson --peers bench/serve/peers"
COMPARE = "node bench/compare/compare.mjs -o ndjson"
PAGE = f"WEFT_BINARY={WEFT} WEFT_CORE=build/src/web/core/weft_core.wasm WEFT_CHROMIUM=chromium node bench/web"
QUIET_PERCENT = 10  # of all cores; more than that from other programs spoils the times


def json_lines(output):
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


def worst_lines(output):
    return [[name.strip(), *map(float, figures.split())]
            for name, figures in re.findall(r"^(.{34})((?: +[\d.]+){7})$", output, re.MULTILINE)]


def crowd_lines(output):
    return [{"agents": int(part.split()[0]),
             **{name: int(size) for name, size in re.findall(r" +(.*?) +(\d+) B", part)}}
            for part in re.split(r"\n(?=\d)", output.strip())]


def markdown_tables(output):
    return [[[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines() if "---" not in line]
            for table in re.findall(r"(?:^\|.*\n){3,}", output, re.MULTILINE)]


def serve(scenario, seconds, full="", quick="-s 1"):
    return seconds, f"{SERVE} {scenario}", full, quick, json_lines


# name: (seconds on two cores, command, arguments, arguments with --quick, parser).
PARTS = {
    "morning": (900, f"node bench/login_storm/login_storm.mjs --binary {WEFT}", "",
                "--people 360 --seconds 6 --patience 60", json_lines),
    "hold": serve("hold", 150, "-s 10", "-s 2 --connections 2000"),
    "storm": serve("storm", 35),
    "readers": serve("readers", 50),
    "steady": serve("steady", 50, "-s 5"),
    "slow_disk": (20, f"LD_PRELOAD=build/bench/libslow_disk.so {SERVE} steady --servers weft,ywebsocket",
                  "-s 5", "-s 1", json_lines),
    "shards": serve("shards", 50),
    "documents": serve("documents", 60),
    "nodes": serve("nodes", 30),
    "idle": serve("idle", 30),
    "durable": serve("durable", 10),
    "opening": serve("opening", 5),
    "slow": serve("slow", 5),
    "tls": serve("tls", 15),
    "compare": (140, COMPARE, "-s 0.5 -l 20 automerge-paper friendsforever",
                "-s 0 -l 5 json-crdt-blog-post", json_lines),
    "web": (120, f"{PAGE}/editor_page.mjs -o ndjson", "--opened 4 --keys 200", "--opened 1 --keys 5", json_lines),
    "editors": (120, f"{COMPARE} --editors", "", "", json_lines),
    "aging": (40, "node bench/compare/aging.mjs", "0 30 365 1095", "0 5", json_lines),
    "aging_page": (90, f"{PAGE}/aging.mjs", "3 0 1095", "1 5", json_lines),
    "core": (30, f"{WEFT} bench core -o ndjson", "--seconds 0.2", "--seconds 0.01 friendsforever", json_lines),
    "store": serve("store", 40, "-d 100000", "-d 300"),
    "search": (240, f"{PAGE}/search.mjs", "20000", "200 1", json_lines),
    "worst": (60, "build/bench/bench_worst", "", "500", worst_lines),
    "crowd": (2, "build/bench/bench_crowd", "", "50", crowd_lines),
    "gossip": (3, "build/tests/sim/sim_cost", "", "2 3", markdown_tables),
    "scaling": (900, "tests/sim/cost_shards.py build/tests/sim/sim_cost", "", "100", markdown_tables),
}
# The parts of the summary run several times. After the first run, these arguments leave out all but the best peers.
SOME_SERVERS = "{full} --servers {peers}"
REPEATED = {**dict.fromkeys(["hold", "storm", "readers", "steady", "documents", "nodes", "idle"], SOME_SERVERS),
            "slow_disk": "{full}", "compare": "-s 0.5 -p {peers} automerge-paper", "editors": "",
            "morning": "baseline_ws"}
COUNTS = {"crowd", "gossip", "scaling"}  # parts that take no times, and so need no quiet machine


def busy_percent():
    """Returns how much of all cores other programs use. Gives the previous benchmark's sockets time to close."""
    for _ in range(10):
        before = [int(ticks) for ticks in read("/proc/stat").split()[1:9]]
        time.sleep(0.5)
        spent = [int(ticks) - then for ticks, then in zip(read("/proc/stat").split()[1:9], before)]
        percent = round(100 - 100 * (spent[3] + spent[4]) / sum(spent))  # idle, and waiting for the disk
        if percent <= QUIET_PERCENT:
            break
    return percent


def optimization():
    options = json.loads(read("build/meson-info/intro-buildoptions.json"))
    return next(option["value"] for option in options if option["name"] == "optimization")


def origin(command):
    """Describes the code and the machine."""
    build = "the build of ./dev" if re.search(r"build/(bench/bench_|tests/)", command) else "the packages' build"
    commit = subprocess.getoutput("git rev-parse --short=8 HEAD")
    changed = subprocess.getoutput("git status --porcelain -- src include bench ':!bench/results'")
    model = re.search(r"model name\s*: (.*)", read("/proc/cpuinfo"))
    return {"date": datetime.date.today().isoformat(), "commit": commit + ("+changes" if changed else ""),
            "machine": f"{os.cpu_count()} cores of {model[1] if model else os.uname().machine}, {build}"}


def execute(command, limit_s):
    """Returns the output of a command, and why it failed, or None. Removes its processes and data."""
    with (tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors,
          tempfile.TemporaryDirectory(dir=os.environ.get("TMPDIR", "/var/tmp"), ignore_cleanup_errors=True) as data):
        process = subprocess.Popen(command, shell=True, stdout=output, stderr=errors, start_new_session=True,
                                   env={**os.environ, "TMPDIR": data})
        try:
            failure = f"exit code {process.returncode}" if process.wait(limit_s) else None
        except subprocess.TimeoutExpired:
            failure = f"stopped after {limit_s} s"
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        output.seek(0)
        errors.seek(0)
        lines = errors.read().splitlines()
        for line in lines[-12:] if failure else [line for line in lines if line.count(": ") > 1]:  # a peer's failure
            print(f"    {line}")
        return output.read(), failure


def run(name, folder, quick, run_count):
    """Runs one part. Returns whether it succeeded. Without any figures, the previous result stays."""
    seconds, program, full_arguments, quick_arguments, parse = PARTS[name]
    command = f"{program} {quick_arguments if quick else full_arguments}".strip()
    result = {**origin(command), "command": command}
    busy, failure, runs, began = 0, None, [], time.monotonic()
    for _ in range(run_count if name in REPEATED and not quick else 1):
        print(f"{name}: {command}", flush=True)
        busy = max(busy, 0 if quick or name in COUNTS else busy_percent())
        output, failure = execute(command, 2 * seconds + 60)
        runs += [parse(output)] if output else []
        if failure or not runs:
            break
        peers = ",".join(["weft", *report.best_peers(name, runs[0])])
        command = f"{program} {REPEATED.get(name, '').format(full=full_arguments, peers=peers)}".strip()
    warnings = [f"other programs used {busy} % of the machine"] if busy > QUIET_PERCENT else []
    warnings += [f"incomplete: {failure}"] if failure else []
    if any(runs):
        with open(f"{folder}/{name}.json", "w", encoding="utf-8") as file:
            json.dump({**result, "warnings": warnings, "rows": runs[0], "repeats": runs[1:]}, file, indent=1)
            file.write("\n")
    print(f"{name}: {'; '.join([f'{time.monotonic() - began:.0f} s', *warnings])}", flush=True)
    return any(runs) and not failure


def main():
    parser = argparse.ArgumentParser(prog="./dev bench all", description=__doc__.partition("\n")[0], epilog=(
        "Parts, and seconds for the first run on two cores: "
        + ", ".join(f"{name} {part[0]}" for name, part in PARTS.items())))
    parser.add_argument("parts", nargs="*", metavar="PART", help="default: all but scaling; `none` only builds")
    parser.add_argument("--quick", action="store_true", help=f"try each part briefly, and write to {QUICK_FOLDER}")
    parser.add_argument("--runs", type=int, default=3, help="how often the parts of the summary run; default 3")
    arguments = parser.parse_args()
    usual = [name for name in PARTS if name != "scaling"]  # valgrind takes long
    names = [name for name in arguments.parts or usual if name != "none"]
    if set(names) - set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}")
    os.chdir(report.ROOT)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if set(names) - COUNTS and not arguments.quick and optimization() != "3":
        sys.exit("build/ is not a release build; run meson configure build --buildtype=release -Doptimization=3")
    folder = QUICK_FOLDER if arguments.quick else report.RESULTS
    os.makedirs(folder, exist_ok=True)
    try:
        failed = [name for name in names if not run(name, folder, arguments.quick, arguments.runs)]
    except KeyboardInterrupt:
        sys.exit("interrupted; the parts that had ended are saved")
    finally:
        report.write(folder, QUICK_FOLDER if arguments.quick else report.ROOT)
    sys.exit(f"failed: {' '.join(failed)}" if failed else 0)


main()
