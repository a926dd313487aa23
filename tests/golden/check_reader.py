#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks the specification: reader.py must agree with the vectors and with libweft, and each of its mistakes must show."""
import json
import os
import random
import re

from reader import (CANCEL, DELETE, INSERT, MARK, MISTAKES, NEW, NOTES, ROOT, SET, UNDELETE, Document, Run, Tree, u64,
                    without_empty)
from support import libweft
from support.tap import run

FOLDER = os.path.dirname(os.path.abspath(__file__))


def vectors():
    """Yields the name, the delta, the epoch and the lines of each vector that has a delta."""
    for file in ("delta.txt", "documents.txt", "trees.txt"):
        with open(f"{FOLDER}/{file}", encoding="utf-8") as text:
            for block in re.sub(r"(?m)^#.*\n", "", text.read()).strip().split("\n\n"):
                name, *lines = block.split("\n")
                parts = {line.split()[0]: bytes.fromhex(line.split(" ", 1)[1]) for line in lines if line[0] != " "}
                yield name, parts["bytes"], parts.get("epoch", bytes(24)), dict(
                    line.strip().split(" ", 1) for line in lines if re.match(r" +(text|digest|tree) ", line))


def failures(mistake=None):
    for name, delta, epoch, expected in vectors():
        document = Document(delta, epoch, mistake)
        text = re.sub(r'[\x00-\x1f"\\]', lambda match: f"\\{ord(match[0]):02x}", document.text())
        if f'"{text}"' != expected["text"] or \
                ("digest" in expected and document.digest().hex() != expected["digest"]) or \
                ("tree" in expected and without_empty(Tree(document).json()) != json.loads(expected["tree"])):
            yield name


def vectors_pass():
    """a second implementation gets the text, the digest and the tree of each vector"""
    assert not (failed := list(failures())), failed


def mistakes_show():
    """each wrong implementation fails a vector"""
    assert not (unnoticed := [mistake for mistake in MISTAKES if not any(failures(mistake))]), unnoticed


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def difference(value, predicted):
    return varint(2 * (value - predicted) if value >= predicted else 2 * (predicted - value) - 1)


class History:
    """Writes runs by hand. Each method returns the id of its first atom."""

    def __init__(self):
        self.runs, self.next, self.lamport = [], {}, 1

    def add(self, kind, agent, length, target=ROOT, data=b"", flag=False, behind=False, lamport=None):
        seq, lamport = self.next.get(agent, 0), lamport or self.lamport
        self.runs.append(Run(kind, agent, seq, lamport, length, target, flag, behind, data))
        self.next[agent], self.lamport = seq + length, max(self.lamport, lamport + length)
        return agent, seq

    def insert(self, agent, parent, text, left=False, **options):
        return self.add(INSERT, agent, len(text), parent, text.encode(), left, **options)

    def note(self, agent, form, refs=(), pairs=None, after=(False, False)):
        """A value of `pairs` is None, an id, or JSON as a string."""
        def string(text):
            return varint(len(text.encode()) << 1) + text.encode()

        names = [*refs, *(value for value in (pairs or {}).values() if isinstance(value, tuple))]
        body = bytes([form | after[0] << 2 | after[1] << 3, *(2 * i for i in range(len(refs)))])
        body += b"" if form == CANCEL else varint(len(pairs))
        for key, value in (pairs or {}).items():
            body += string(key) + (b"\0" if value is None else b"\2" + string(value) if isinstance(value, str) else
                                   b"\1" + varint(2 * names.index(value)))
        header = b"".join(b"\0" if name == ROOT else b"\2" + u64(name[0]) + varint(name[1]) for name in names)
        return self.add(NOTES, agent, 1, data=varint(len(names)) + header + body)

    def delta(self):
        agents, columns, touched, end = sorted(self.next), [b""] * 4, {}, None
        for each in self.runs:
            has_target = each.kind < NOTES and each.target != ROOT
            bits = each.kind | each.flag << 4 | has_target << 6 | 1 << 7 | 1 << 9 | each.behind << 12
            columns[0] += varint(bits | (each.kind == INSERT and not has_target) << 10)
            columns[0] += varint(agents.index(each.agent)) + difference(each.lamport, end or 1)
            columns[1] += varint(each.length) + (varint(len(each.data)) if each.kind >= NOTES else b"")
            if has_target:
                other, seq = each.target
                columns[0] += varint(agents.index(other))
                columns[2] += difference(seq, touched.get(other, 0))
                touched[other] = seq - (each.length - 1 if each.kind == DELETE and each.flag else 0)
            if each.kind == INSERT:
                touched[each.agent] = each.seq + each.length - 1
            columns[3] += each.data
            end = each.lamport + each.length
        return b"\0\0" + varint(len(agents)) + u64(*agents) + varint(len(self.runs)) + \
            b"".join(varint(len(column)) for column in columns) + b"".join(columns)


def random_history(draw):
    """Text, a table, and notes that no editor would write."""
    history, characters, deletes, notes, lamports = History(), {}, {}, [], {ROOT: 0}

    def new(shape, **more):
        return history.note(9, NEW, pairs={"$shape": f'"{shape}"', **{f"${key}": more[key] for key in more}})

    table = new("table")
    lanes = [new(shape, parent=table, shown=draw.choice(["true", "false"])) for shape in ("row", "column") * 2]
    boxes = [table, *lanes, new("list"), new("list")]
    boxes += [new("cell", parent=draw.choice(lanes[::2]), column=draw.choice(lanes[1::2])) for _ in range(5)]
    for _ in range(draw.randrange(80)):
        agent, action, elements = draw.randint(1, 3), draw.randrange(11), [*characters]
        lines = [name for name in elements if characters[name] in "\n\ufffc"]
        if action < 3 or not lines:
            parent = draw.choice([ROOT, *elements])
            text = "".join(draw.choices("\n\n\nabé\ufffc", k=draw.randint(1, 4)))
            earliest = max([lamports[parent], *(x.lamport + x.length for x in history.runs if x.agent == agent)]) + 1
            lamport = draw.randint(earliest, max(earliest, history.lamport))
            _, seq = history.insert(agent, parent, text, parent != ROOT and draw.random() < 0.4,
                                    behind=draw.random() < 0.4, lamport=lamport)
            for i, character in enumerate(text):
                characters[agent, seq + i], lamports[agent, seq + i] = character, lamport + i
        elif action < 5:
            target = draw.choice(draw.choice([lines, elements]))
            deletes[history.add(DELETE, agent, 1, target)] = characters[target]
        elif action == 5 and deletes and draw.random() < 0.3:
            target = draw.choice([*deletes])
            history.add(UNDELETE, agent, 1, target, deletes[target].encode())
        elif action == 5 and notes:
            notes.append(history.note(agent, CANCEL, [draw.choice(notes)] * 2))
        elif action < 9:
            choices = {"$type": ['"a"', '"a"', '"$end"', "1", None], "$parent": [*boxes, ROOT], "$content": ["true"],
                       "$shape": ['"pre"', '"leaf"', '"table"', None], "$order": ["-1", "0.5", '"x"'],
                       "$gone": ["true", "false", None, draw.choice(elements)], "colspan": ["2"], "rowspan": ["2.5"]}
            pairs = {key: draw.choice(values) for key, values in choices.items()
                     if draw.random() < (0.7 if key in ("$type", "$parent", "$gone") else 0.2)}
            notes.append(history.note(agent, SET, [draw.choice(lines if draw.random() < 0.85 else boxes)], pairs))
        else:
            ends = draw.choices([ROOT, *elements], k=2)
            pairs = {draw.choice(["b", "i/1", "$x"]): draw.choice(["{}", '{"a":1}', None])}
            pairs |= draw.choice([{}, {"$last": draw.choice(elements)}, {"$moved": draw.choice(elements)}])
            notes.append(history.note(agent, MARK, ends, pairs, draw.choices([False, True], k=2)))
    return history.delta()


def random_documents():
    """the second implementation and libweft agree on random documents"""
    first = int(os.environ.get("WEFT_SEED", 0))
    for seed in range(first, first + int(os.environ.get("WEFT_ROUNDS", 200))):
        delta = random_history(random.Random(seed))
        ours, theirs = Document(delta), libweft.Document("notes")
        theirs.apply(delta, strict=True)
        assert (ours.text(), ours.digest()) == (theirs.text(), theirs.digest()), f"seed {seed}"
        tree = without_empty(Tree(ours).json())
        assert tree == json.loads(theirs.tree()), f"seed {seed}:\n{json.dumps(tree)}\n{theirs.tree()}"


if __name__ == "__main__":
    run(vectors_pass, mistakes_show, random_documents)
