#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks the specification: reader.py must agree with the vectors and with libweft, and each of its mistakes must show."""
import json
import operator
import os
import random
import re
import struct

import access_reader
import label_reader
from broken_rules import broken_rules
from reader import (AUTHOR, CANCEL, COMMENTS, DELETE, INSERT, MARK, MISTAKES, NEW, NOTES, RECEIPT, ROOT, SET, UNDELETE,
                    Authors, Comments, Document, Run, Tree, Unsupported, blake, difference, find_cut, heal, heir_of,
                    runs_of, u64, varint, without_empty)
from support import libweft
from support.tap import rounds, run, sanitized

FOLDER = os.path.dirname(os.path.abspath(__file__))


def read_vectors(file):
    """Yields the name, the parts and the indented lines of each vector."""
    with open(f"{FOLDER}/{file}", encoding="utf-8") as text:
        for block in re.sub(r"(?m)^#.*\n", "", text.read()).strip().split("\n\n"):
            name, *lines = block.split("\n")
            parts = dict(line.split(" ", 1) for line in lines if line[0] != " ")
            yield name, {key: bytes.fromhex(parts[key].strip("-")) for key in parts}, \
                [line[4:] for line in lines if line[0] == " "]


def vectors(files=("delta.txt", "documents.txt", "trees.txt", "comments.txt")):
    """Yields the name, the delta, the epoch and the lines of each vector that has a delta."""
    for file in files:
        for name, parts, lines in read_vectors(file):
            yield name, parts["bytes"], parts.get("epoch", bytes(24)), dict(
                line.split(" ", 1) for line in lines if re.match(r"(text|digest|tree|comments) ", line))


def describe_healing(before, cuts, document):
    return [f'before "{before}"', *(f"cut {agent:x}:{seq} heir {heir:x}" for agent, seq, heir in cuts),
            f'text "{document.text()}"', f"digest {document.digest().hex()}"]


def our_healing(parts, mistake=None):
    """The lines of a vector of forks.txt."""
    epoch, cuts = parts.get("epoch", bytes(24)), list(struct.iter_unpack("<3Q", parts.get("cuts", b"")))
    document = Document(parts["bytes"], epoch, mistake)
    healed, cuts = heal(document, cuts or [find_cut(document, Document(parts["other"], epoch))])
    return describe_healing(document.text(), cuts, healed)


def their_healing(parts):
    document, cuts = loaded(parts["bytes"], parts.get("epoch")), list(struct.iter_unpack("<3Q", parts.get("cuts", b"")))
    return describe_healing(document.text(), document.heal(cuts or [document.find_cut(parts["other"])]), document)


def failures(mistake=None):
    for name, delta, epoch, expected in vectors():
        document = Document(delta, epoch, mistake)
        text = re.sub(r'[\x00-\x1f"\\]', lambda match: f"\\{ord(match[0]):02x}", document.text())
        if f'"{text}"' != expected["text"] or \
                ("digest" in expected and document.digest().hex() != expected["digest"]) or \
                ("tree" in expected and without_empty(Tree(document).json()) != json.loads(expected["tree"])) or \
                ("comments" in expected and Comments(document).json() != json.loads(expected["comments"])):
            yield name
    yield from (name for name, parts, lines in read_vectors("forks.txt") if our_healing(parts, mistake) != lines)


def vectors_pass():
    """a second implementation gets the text, the digest, the tree, the comments and the cuts of each vector"""
    assert not (failed := list(failures())), failed


def loaded(delta, epoch=None):
    document = libweft.Document("notes", epoch)
    result = document.apply(delta, strict=True)
    assert result.runs_invalid == result.runs_missing == 0
    return document


def comment_vectors():
    """libweft lists the comments of each vector"""
    for name, delta, _, expected in vectors(["comments.txt"]):
        assert loaded(delta).comments() == json.loads(expected["comments"]), name


def fork_vectors():
    """libweft heals the fork of each vector"""
    for name, parts, lines in read_vectors("forks.txt"):
        assert their_healing(parts) == lines, name


def our_verdict(delta):
    try:
        runs_of(delta)
    except (ValueError, Unsupported) as error:
        return "unsupported" if isinstance(error, Unsupported) else "malformed"
    return "well-formed"


def their_verdict(delta):
    document = libweft.Document("notes")
    try:
        document.apply(delta, strict=True)
    except libweft.WeftError as error:
        assert document.version() == b"\0", f"a part of {delta.hex()} was applied"
        return {libweft.MALFORMED: "malformed", libweft.UNSUPPORTED: "unsupported"}.get(error.status, "well-formed")
    return "well-formed"


def malformed_vectors():
    """both implementations refuse the deltas that they must refuse, and libweft applies no part of them"""
    for name, parts, lines in read_vectors("malformed.txt"):
        assert [our_verdict(parts["bytes"])] == [their_verdict(parts["bytes"])] == lines, name


def label_vectors():
    """a second implementation gets the labels of each vector"""
    for name, parts, lines in read_vectors("labels.txt"):
        assert label_reader.explain(Document(parts["bytes"])) == lines, name


def access_vectors():
    """a second implementation gets the rights and the shards of each access list"""
    for name, _, lines in read_vectors("access.txt"):
        assert access_reader.explain(lines) == lines, name


def mistakes_show():
    """each wrong implementation fails a vector"""
    assert not (unnoticed := [mistake for mistake in MISTAKES if not any(failures(mistake))]), unnoticed


def broken_rules_show():
    """each broken rule of rich text changes the result of a vector"""
    def results():
        return (Comments(each).json() if has_comments else without_empty(Tree(each).json())
                for each, has_comments in documents)

    documents = [(Document(delta), "comments" in lines)
                 for _, delta, _, lines in vectors(["trees.txt", "comments.txt"])]
    wanted = list(results())
    assert not (unnoticed := [rule for rule in broken_rules() if all(map(operator.eq, results(), wanted))]), unnoticed


def header(names):
    return varint(len(names)) + b"".join(b"\0" if name == ROOT else b"\2" + u64(name[0]) + varint(name[1])
                                         for name in names)


class History:
    """Writes runs of the document "notes" by hand. Each method returns the id of its first atom."""

    def __init__(self):
        self.runs, self.next, self.lamport = [], {}, 1

    def add(self, kind, agent, length, target=ROOT, data=b"", flag=False, behind=False, lamport=None):
        seq, lamport = self.next.get(agent, 0), lamport or self.lamport
        self.runs.append(Run(kind, agent, seq, lamport, length, target, flag, behind, data))
        self.next[agent], self.lamport = seq + length, max(self.lamport, lamport + length)
        return agent, seq

    def insert(self, agent, parent, text, left=False, **options):
        return self.add(INSERT, agent, len(text), parent, text.encode(), left, **options)

    def note(self, agent, form, refs=(), pairs=None, after=(False, False), kind=NOTES):
        """A value of `pairs` is None, an id, or JSON as a string. Without an agent, it is initial content."""
        def string(text):
            return varint(len(text.encode()) << 1) + text.encode()

        names = [*refs, *(value for value in (pairs or {}).values() if isinstance(value, tuple))]
        body = bytes([form | after[0] << 2 | after[1] << 3, *(2 * i for i in range(len(refs)))])
        body += b"" if form == CANCEL else varint(len(pairs))
        for key, value in (pairs or {}).items():
            body += string(key) + (b"\0" if value is None else b"\2" + string(value) if isinstance(value, str) else
                                   b"\1" + varint(2 * names.index(value)))
        if not agent:
            base = blake(b"weft initial content\0" + u64(5) + b"notes" + bytes(24))
            hashed = blake(base + u64(0, 1 << 8 | kind, self.lamport) + header(names) + body)
            agent = int.from_bytes(hashed[:8], "little") | 1 << 63
        return self.add(kind, agent, 1, data=header(names) + body)

    def name(self, agent, named, name):
        return self.add(AUTHOR, agent, 1, data=u64(named) + name.encode())

    def receipt(self, agent, form, names, person, sender="", claim=""):
        """`person` is the first byte of an id."""
        text = sender.encode() if form < 2 else varint(len(sender.encode())) + (sender + claim).encode() + bytes(8)
        return self.add(RECEIPT, agent, 1, data=header(names) + bytes([form, person]) + bytes(15) + text)

    def move(self, agent, elements, parent):
        """Moves visible elements, which are in document order, behind another one."""
        atoms = Document(self.delta()).atoms
        for name in elements:
            self.add(DELETE, agent, 1, name)
        copy = self.insert(agent, parent, "".join(atoms[name].character for name in elements))
        starts = [i for i, (who, seq) in enumerate(elements) if i == 0 or elements[i - 1] != (who, seq - 1)]
        return [self.note(agent, MARK, [elements[start], elements[end - 1]], {"$moved": (agent, copy[1] + start)},
                          (False, True)) for start, end in zip(starts, [*starts[1:], len(elements)])][0]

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


def seeds():
    first = int(os.environ.get("WEFT_SEED", 0))
    return range(first, first + rounds(200))


def random_documents():
    """the second implementation and libweft agree on random documents"""
    for seed in seeds():
        delta = random_history(random.Random(seed))
        ours, theirs = Document(delta), libweft.Document("notes")
        theirs.apply(delta, strict=True)
        assert (ours.text(), ours.digest()) == (theirs.text(), theirs.digest()), f"seed {seed}"
        tree = without_empty(Tree(ours).json())
        assert tree == json.loads(theirs.tree()), f"seed {seed}:\n{json.dumps(tree)}\n{theirs.tree()}"


def many_authors():
    """they agree on the digest after each of 200 authors"""
    history, theirs = History(), libweft.Document("notes")
    for agent in random.Random(seeds()[0]).sample(range(1, 2**62), 200):
        history.insert(agent, ROOT, "x")
        theirs.apply(history.delta())
        assert Document(history.delta()).digest() == theirs.digest(), f"{theirs.length()} authors"


def random_damage():
    """they agree on which deltas are malformed after random changes"""
    samples = [parts["bytes"] for file in ("delta.txt", "malformed.txt") for _, parts, _ in read_vectors(file)]
    for seed in seeds():
        draw = random.Random(seed)
        for delta in map(bytearray, filter(None, samples)):
            at = draw.randrange(len(delta))
            delta[at:at + 1] = draw.choice([[delta[at] ^ 1 << draw.randrange(8)], [], [delta[at], draw.randrange(256)]])
            # Either reason will do for bytes that have both faults.
            assert (our_verdict(bytes(delta)) == "well-formed") == (their_verdict(bytes(delta)) == "well-formed"), \
                f"seed {seed}: {delta.hex()}"


def random_forks():
    """they heal random documents alike, whichever atoms are cut"""
    for seed in seeds():
        draw = random.Random(seed)
        delta = draw.choice([random_history, random_discussion])(draw)
        document, cuts = Document(delta), b""
        starts = [name for name, atom in document.atoms.items() if not name[0] >> 63]
        for name in draw.choices(starts, k=draw.randint(1, 2)):
            cuts += u64(*name, draw.choice([0, 1, 77, 2**64 - 1, *[heir_of(document, name)] * 4]))
        parts = {"bytes": delta, "cuts": cuts}
        assert our_healing(parts) == their_healing(parts), f"seed {seed}"


def random_discussion(draw):
    """Comments on text that moves, with names and receipts that contradict each other."""
    history, comments = History(), []
    names = ["Ada", "Bob", "Guest 7", "", "A\n", "Ada (guest)", "Ada, through Bob", "Ada, passed on by Bob"]
    history.insert(1, ROOT, "abcdefgh")
    for _ in range(draw.randrange(40)):
        agent, action, document = draw.randint(1, 4), draw.randrange(11), Document(history.delta())
        atoms, order = [*document.atoms], document.order
        first, last = sorted(draw.choices(range(len(order)), k=2))
        visible = [name for name in order[first:last + 1] if name not in document.deleted]
        if action == 0:
            history.insert(agent, order[first], "xy")
        elif action == 1 and visible:
            history.move(agent, visible, draw.choice(order))
        elif action == 2:
            history.note(agent, CANCEL, [draw.choice(atoms)] * 2)
        elif action == 3:
            history.name(agent, draw.choice([agent, draw.choice(atoms)[0]]), draw.choice(names))
        elif action < 7:
            about = draw.choice(atoms)
            ends = draw.choices([name for name in atoms if name[0] == about[0] or draw.random() < 0.1], k=2)
            history.receipt(draw.choice([8, 9, agent]), draw.randrange(6), [draw.choice([about, (about[0], 0)]), *ends],
                            draw.randrange(3), draw.choice(names), draw.choice(["", *names[:3]]))
        else:
            choices = {"body": ['"a"', '"b"', None], "resolved": ["true", "1"], "removed": ["true", None, None],
                       "$shown": ["false", "true", "true"], "$author": ['"Ada"'], "$person": [f'"01{"00" * 15}"'],
                       "$parent": [*comments, ROOT, None], "$to": [draw.choice(atoms)]}
            pairs = {key: draw.choice(values) for key, values in choices.items()
                     if draw.random() < (0.8 if key == "body" else 0.2)}
            if action < 9 and comments:
                history.note(agent, SET, [draw.choice(comments)], pairs, kind=COMMENTS)
            else:
                comments.append(history.note(draw.choice([agent, agent, None]), NEW, kind=COMMENTS,
                                             pairs={"$from": order[first], "$to": order[last], **pairs}))
    return history.delta()


def random_discussions():
    """they agree on the authors and comments of random documents; libweft may widen a range"""
    for seed in seeds():
        delta = random_discussion(random.Random(seed))
        ours, theirs = Document(delta), loaded(delta)
        authors = Authors(ours)
        assert [*map(authors.text, ours.atoms)] == [theirs.author(*atom) for atom in ours.atoms], f"seed {seed}"
        for a, b in zip(Comments(ours).json(), theirs.comments(), strict=True):
            inner, outer = a.pop("covers"), b.pop("covers")
            assert a == b and (not inner or outer[0] <= inner[0] and inner[1] <= outer[1]), f"seed {seed}: {a}\n{b}"


if __name__ == "__main__":
    without_libweft = [vectors_pass, access_vectors, label_vectors, mistakes_show, broken_rules_show]
    run(*([] if sanitized() else without_libweft), comment_vectors, fork_vectors, malformed_vectors, random_documents,
        many_authors, random_damage, random_forks, random_discussions)
