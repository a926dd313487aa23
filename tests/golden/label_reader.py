# SPDX-License-Identifier: MIT
"""A second implementation of labels, from docs/reference/delta-format.md."""
import contextlib

from reader import LABEL, Bytes, is_name, require


def parse(run):
    """Returns the name, the link or None, and the entries or None."""
    source, link = Bytes(run.data), None
    source.varint()
    require(is_name(name := source.take(source.varint()).decode()))
    if not source.rest:
        return name, None, None
    if len(source.rest) > 1 and source.rest[0] == 0:
        _, agent, seq = source.take(1), source.u64(), source.varint()
        link = (agent, seq) if agent else (run.agent, run.seq - seq)
    entries = [(source.u64(), source.varint()) for _ in range(source.varint())]
    require(not source.rest and entries == sorted(dict(entries).items()) and all(map(all, entries)))
    return name, link, entries


def version_of(parts, link):
    found = []
    for _ in range(1024):
        _, link, entries = parts.get(link, ("", None, None))
        if entries is None:
            break
        found += entries
        if not link:
            return ",".join(f"{agent:x}:{end}" for agent, end in dict(sorted(found)).items()) or "-"
    return "unknown"


def explain(document):
    """Returns the lines of a vector of labels.txt."""
    parts = {}
    for run in sorted(document.runs, key=lambda run: (run.lamport, run.agent)):
        with contextlib.suppress(ValueError):
            require(run.kind == LABEL)
            parts[run.agent, run.seq] = parse(run)
    winners = {name: atom for atom, (name, _, _) in parts.items()}
    return [f'"{name}" {version_of(parts, atom)}' for atom, (name, _, entries) in parts.items()
            if name and winners[name] == atom and entries is not None]
