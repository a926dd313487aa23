# SPDX-License-Identifier: MIT
"""Sums up meson's test logs. Prints `PASSED FAILED SKIPPED` for all tests in the given logs, and then the name of each
failed test on a line of its own. The output of the failed tests, the reason for each skipped one, and the slowest
programs go to stderr.

A program that prints TAP counts as the number of tests it reports; any other counts as one. A crash, a timeout or fewer
results than planned counts as one extra failure.
"""
import json
import re
import sys

TAIL_LINES = 100  # of a failed program's stderr
LINE = re.compile(r"^(not )?ok\b([^#]*)(#\s*(skip|todo)\b)?", re.IGNORECASE)
SKIP = re.compile(r"^(?:ok\b[ \d]*(?:- )?([^#]*?)|1\.\.0)\s*#\s*skip\b\s*(.*)", re.IGNORECASE)


def count(entry):
    passed = failed = skipped = 0
    for line in entry.get("stdout", "").splitlines():
        found = LINE.match(line)
        if not found:
            continue
        if (found.group(4) or "").lower() == "skip":
            skipped += 1
        elif found.group(1):
            failed += 1
        else:
            passed += 1
    result = entry["result"]
    if result in ("OK", "EXPECTEDFAIL"):
        if passed + failed + skipped == 0:
            passed = 1
    elif result == "SKIP":
        if skipped == 0:
            skipped = 1
    elif failed == 0:
        failed = 1
    return passed, failed, skipped


def reasons(lines):
    """Each test that failed, and the diagnostics that a TAP program prints behind it."""
    failed = False
    for line in lines:
        if not line.startswith("#"):
            failed = line.startswith("not ok")
        if failed:
            yield line


def explain(entry):
    """Which tests of a program failed and why, and the end of its stderr (of its stdout when it says nothing)."""
    lines = entry.get("stdout", "").splitlines()
    words = list(reasons(lines))
    told = entry.get("stderr", "").splitlines() or ([] if len(words) > 0 else lines)
    words += ["    " + line for line in told[-TAIL_LINES:]]
    print(f"FAILED: {entry['name']}: {entry['result']} after {entry['duration']:.0f} s", *words,
          sep="\n", file=sys.stderr)


def failed_names(entry):
    """The failed tests of a program, or the program itself if it crashed or timed out before it reported one."""
    names = [re.sub(r"^not ok[ \d]*(- )?", "", line) for line in entry.get("stdout", "").splitlines()
             if line.startswith("not ok")]
    return [f"{entry['name']}: {name}" for name in names or [entry["result"]]]


def skipped_names(entry):
    """The skipped tests of a program with their reasons, or the program itself if it skipped everything."""
    found = (SKIP.match(line) for line in entry.get("stdout", "").splitlines())
    skips = [each.groups() for each in found if each] or [(None, "")]
    return [f"{entry['name']}: {name or 'all'} ({reason or 'it gives no reason'})" for name, reason in skips]


def main(paths):
    sums = [0, 0, 0]
    durations, failures = [], []
    for path in paths:
        with open(path, encoding="utf-8") as log:
            for line in log:
                entry = json.loads(line)
                durations.append((entry["duration"], entry["name"].split(" / ")[-1]))
                counts = count(entry)
                sums = [a + b for a, b in zip(sums, counts)]
                if counts[1] > 0:
                    explain(entry)
                    failures += failed_names(entry)
                if counts[2] > 0:
                    print(*(f"SKIPPED: {name}" for name in skipped_names(entry)), sep="\n", file=sys.stderr)
    if not durations:
        sys.exit("no test was run")
    slowest = sorted(durations, reverse=True)[:3]
    print("slowest:", ", ".join(f"{name} {seconds:.0f} s" for seconds, name in slowest), file=sys.stderr)
    print(*sums)
    for name in failures:
        print(name)


main(sys.argv[1:])
