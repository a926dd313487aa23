# SPDX-License-Identifier: MIT
"""A second implementation of docs/reference/text-model.md, delta-format.md and rich-text-model.md. It only reads.

It shares no code with weft, and is written to be checked against the specification, not to be fast. `mistake` makes it
wrong in one of the ways in MISTAKES, so that check_reader.py can show that the vectors notice.
"""
import hashlib
import itertools
import json
import re
import struct
from collections import defaultdict, namedtuple

MISTAKES = ("outer left siblings by time", "outer right siblings by time", "no form 04", "no form 05", "no form 09",
            "forms 0b and 0c as 02 and 03", "no chunks", "no blocks", "form 08 in each chunk", "big-endian epoch",
            "any character in an undelete", "no $gone", "no $last", "no $exact", "cancelled $gone: false",
            "hidden marks are shown", "forged receipts count", "no second owner", "anybody changes a comment",
            "only authors resolve", "$author counts everywhere", "no moves", "the oldest move counts",
            "the greater heir wins", "comments can lose a fork", "heirs that lose stay", "no XOR in an heir",
            "dropped names drop their run", "no name before a cut", "an undone split begins a line")
INSERT, DELETE, UNDELETE, NOTES, NOP, LABEL, AUTHOR, RECEIPT, COMMENTS = range(9)
ROOT = (0, 2**64 - 1)
Run = namedtuple("Run", "kind agent seq lamport length target flag behind data")  # flag: left, or descending
Atom = namedtuple("Atom", "id lamport target left behind character run")


def blake(data, size=32):
    return hashlib.blake2b(data, digest_size=size).digest()


def u64(*numbers):
    return struct.pack(f"<{len(numbers)}Q", *numbers)


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def difference(value, predicted):
    return varint(2 * (value - predicted) if value >= predicted else 2 * (predicted - value) - 1)


class Unsupported(Exception):
    """The bytes are from another version of weft. Malformed ones raise ValueError."""


def require(condition):
    if not condition:
        raise ValueError("malformed")


class Bytes:
    def __init__(self, data):
        self.rest = data

    def take(self, size):
        require(size <= len(self.rest))
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def varint(self):
        taken = self.take(next((i for i, byte in enumerate(self.rest) if byte < 128), len(self.rest)) + 1)
        number = sum((byte & 127) << 7 * i for i, byte in enumerate(taken))
        require(number < 2**64 and varint(number) == taken)
        return number

    def difference(self, predicted):
        code = self.varint()
        return (predicted + (code >> 1 ^ -(code & 1))) % 2**64

    def u64(self):
        return int.from_bytes(self.take(8), "little")

    def characters(self, count):
        text = self.rest.decode(errors="surrogateescape")[:count]
        self.take(len(text.encode()))  # fails if the bytes were not UTF-8
        require(len(text) == count)
        return text


def checked(run):
    require(max(run.seq, run.lamport) < 2**48 and 1 <= run.length <= 2**24)
    return run


def short_run(source):
    bits, agent, seq = source.take(1)[0], source.u64(), source.varint()
    lamport = (seq + 1 + (source.varint() if bits & 8 else 0)) % 2**64
    length = source.varint() if bits & 4 else 1
    target = ROOT if bits & 16 else (agent, source.difference(seq - 1) if bits & 32 else seq - 1)
    text = None if bits & 1 else source.characters(length)
    require(not bits & 35 if bits & 16 else 0 <= target[1] < 2**48)
    require(bits & 65 != 65 and not source.rest)
    return checked(Run(bits & 1, agent, seq, lamport, length, target, bool(bits & 2), bool(bits & 64), text))


def row_bits(fields):
    bits = fields.varint()
    allowed = {INSERT: 0x1fff, DELETE: 0x3ff, UNDELETE: 0x3ef}.get(bits & 15, 0x3af)
    require(not bits & ~allowed and not (bits & 1024 and bits & 80))
    return bits


def runs_of(delta):
    source = Bytes(delta)
    require(len(delta) >= 2)
    if delta[0] & 128:
        return [short_run(source)]
    version, flags = source.take(2)
    if version or flags > 3:
        raise Unsupported
    require(not flags & 2)
    agents = [source.u64() for _ in range(source.varint())]
    rows = 1 if flags & 1 else source.varint()
    fields, lengths, places, texts = columns = [source] * 4 if flags & 1 else \
        [Bytes(source.take(size)) for size in [source.varint() for _ in range(4)]]
    require(flags & 1 or not source.rest and rows <= len(fields.rest))
    runs, own, lamport_end, ends, touched = [], 0, None, defaultdict(int), {}
    for _ in range(rows):
        bits = row_bits(fields)
        kind = bits & 15
        own = fields.varint() if bits & 128 else own
        seq = fields.difference(ends[own]) if bits & 256 else ends[own]
        lamport = fields.difference(lamport_end or seq + 1) if bits & 512 else lamport_end or seq + 1
        other = fields.varint() if bits & 64 else own
        require(max(own, other) < len(agents))
        length = 1 if bits & 32 else lengths.varint()
        size = lengths.varint() if kind >= NOTES else 0
        run = checked(Run(kind, agents[own], seq, lamport, length, ROOT, bool(bits & 16), bool(bits & 4096), None))
        if not ends[own]:
            touched[own] = max(seq - 1, 0)
        if kind < NOTES and not bits & 1024:
            run = run._replace(target=(agents[other], places.difference(touched.get(other, 0))))
            require(run.target[1] < 2**48)
            touched[other] = max(run.target[1] - (length - 1 if kind == DELETE and bits & 16 else 0), 0)
        if bits & 2048:
            raise Unsupported
        if kind == INSERT:
            touched[own] = seq + length - 1
        ends[own], lamport_end = seq + length, lamport + length
        runs.append(run._replace(data=texts.characters(length) if kind in (INSERT, UNDELETE) else texts.take(size)))
    require(not any(column.rest for column in columns))
    return runs


def header_of(run):
    """The names of a run, with None for nothing, and its body. A bad header has neither."""
    source, names = Bytes(run.data), []
    try:
        for _ in range(source.varint()):
            code = source.varint()
            names.append([lambda: ROOT, lambda: (run.agent, run.seq - source.varint()),
                          lambda: (source.u64(), source.varint()),
                          lambda: (names[-1][0], source.difference(names[-1][1])), lambda: None][code]())
            require(code in (0, 4) or names[-1][0] != 0)
    except (ValueError, IndexError, TypeError):
        return [], b""
    if any(not 0 <= seq < min(run.lamport - 1, run.seq if agent == run.agent else 2**64)
           for agent, seq in filter(None, names) if (agent, seq) != ROOT):
        return [], b""
    return names, source.rest


class Document:
    """The result of a delta, or of a list of runs. It does not check the ids of reserved agents."""

    def __init__(self, delta, epoch=bytes(24), mistake=None):
        self.epoch, self.mistake, self.atoms, self.runs, self.next = epoch, mistake, {}, [], {}
        for run in runs_of(delta) if isinstance(delta, bytes) else delta:
            atoms = list(self.atoms_of(run))
            if run.seq == self.next.get(run.agent, 0) and self.has_names(run) and self.is_valid(run, atoms):
                self.atoms.update((atom.id, atom) for atom in atoms)
                self.runs.append(run)
                self.next[run.agent] = run.seq + run.length
        cancelled = {atom.target for atom in self.of_kind(UNDELETE)}
        self.deleted = {atom.target for atom in self.of_kind(DELETE) if atom.id not in cancelled}
        self.order = self.walk()

    @staticmethod
    def atoms_of(run):
        for i in range(run.length):
            target = (run.target[0], run.target[1] + (-i if run.flag else i))
            if run.kind == INSERT and i > 0:
                target = (run.agent, run.seq + i - 1)
            yield Atom((run.agent, run.seq + i), run.lamport + i, target, run.flag and i == 0, run.behind and i == 0,
                       run.data[i] if run.kind in (INSERT, UNDELETE) else None, run)

    def of_kind(self, kind):
        return [atom for atom in self.atoms.values() if atom.run.kind == kind]

    def is_kind(self, name, kind):
        return name in self.atoms and self.atoms[name].run.kind == kind

    def has_names(self, run):
        return run.kind < NOTES or NOP <= run.kind <= AUTHOR or \
            all(name in (ROOT, None) or name in self.atoms for name in header_of(run)[0])

    def is_valid(self, run, atoms):
        if not run.agent or run.lamport + run.length - 1 > 2**32 - 17 or \
                run.lamport <= (self.atoms[run.agent, run.seq - 1].lamport if run.seq else 0):
            return False
        if run.kind >= NOTES or run.target == ROOT:
            return run.kind != NOP or not run.data
        for atom in atoms[:1] if run.kind == INSERT else atoms:
            if not self.is_kind(atom.target, DELETE if run.kind == UNDELETE else INSERT) or \
                    atom.lamport <= self.atoms[atom.target].lamport:
                return False
            if run.kind == UNDELETE and self.mistake != "any character in an undelete" and \
                    atom.character != self.atoms[self.atoms[atom.target].target].character:
                return False
        return True

    def age(self, name):
        return self.atoms[name].lamport, name[0]

    def walk(self):
        groups = defaultdict(list)
        for atom in self.of_kind(INSERT):
            groups[atom.target, atom.left, atom.behind].append(atom.id)
        order, stack = [], [(ROOT, True)]
        outer_left = self.age if self.mistake == "outer left siblings by time" else None
        outer_right = self.age if self.mistake == "outer right siblings by time" else None
        while stack:
            name, is_subtree = stack.pop()
            if not is_subtree:
                order.append(name)
                continue
            left = sorted(groups[name, True, False], key=outer_left) + sorted(groups[name, True, True], key=self.age)
            right = sorted(groups[name, False, False], key=self.age, reverse=True) + \
                sorted(groups[name, False, True], key=outer_right, reverse=True)
            stack += reversed([*((child, True) for child in left), (name, False), *((child, True) for child in right)])
        return order[1:]

    def text(self):
        return "".join(self.atoms[name].character for name in self.order if name not in self.deleted)

    def form_of(self, atom, before):
        """The form of an atom; just one byte if a count follows."""
        run = atom.run
        if run.kind >= NOTES:
            if atom.id[1] > run.seq and (before or self.mistake != "form 08 in each chunk"):
                return b"\x07"
            return bytes([8, run.kind]) + u64(run.lamport, run.length, len(run.data)) + blake(run.data)
        follows = before and before.run.kind == run.kind and before.lamport + 1 == atom.lamport
        if run.kind == INSERT:
            if follows and atom.target == before.id and not atom.left and not atom.behind:
                return b"\x01"
            behind = atom.behind and self.mistake != "forms 0b and 0c as 02 and 03"
            return bytes([2 + atom.left + 9 * behind]) + u64(atom.lamport, *atom.target)
        if follows and atom.target[0] == before.target[0]:
            form = {(DELETE, 1): 4, (DELETE, -1): 5, (UNDELETE, 1): 9}.get((run.kind, atom.target[1] - before.target[1]))
            if form and self.mistake != f"no form 0{form}":
                return bytes([form])
        return bytes([6 if run.kind == DELETE else 10]) + u64(atom.lamport, *atom.target)

    def chain(self, agent, end):
        atoms = [self.atoms[agent, seq] for seq in range(end)]
        chain = bytes(32)
        size = 2**16 if self.mistake == "no chunks" else 1024
        block = 1024 if self.mistake == "no blocks" else 128
        for chunk in (atoms[start:start + size] for start in range(0, len(atoms), size)):
            forms = b"".join(form + struct.pack("<H", len(list(same))) if len(form) == 1 else form
                             for form, same in itertools.groupby(map(self.form_of, chunk, [None, *chunk])))
            texts = ["".join(atom.character for atom in chunk[i * block:(i + 1) * block] if atom.run.kind == INSERT)
                     for i in range(8)]
            text = blake(b"".join(blake(each.encode()) if each else bytes(32) for each in texts))
            chain = blake(chain + blake(forms + (text if any(texts) else bytes(32))))
        return chain

    def digest(self):
        counter = self.epoch[:8] if self.mistake == "big-endian epoch" else self.epoch[7::-1]
        chains = b"".join(u64(agent, end) + self.chain(agent, end) for agent, end in sorted(self.next.items()))
        return blake(counter + self.epoch[8:] + chains, 16)


# --------------------------------------------------------------------------------------------------------------- forks

NO_HEIR, EACH_HEIR, UNKNOWN_HEIR = 0, 1, 2**64 - 1
NOTHING = (0, 0)


def heir_of(document, name, via=0):
    chain = document.chain(name[0], name[1] + 1)
    chain = u64(Bytes(chain).u64() ^ via) + chain[8:]
    return max(Bytes(blake(b"weft heir" + document.epoch[7::-1] + document.epoch[8:] + u64(*name) + chain, 16)).u64()
               % 2**63, 2)


def find_cut(here, there):
    """The agent, seq and heir for the first atom in which two documents differ."""
    name = next(name for name in there.atoms if name in here.atoms and heir_of(here, name) != heir_of(there, name))
    kinds = {each.atoms[name].run.kind for each in (here, there)}
    if (COMMENTS in kinds or AUTHOR in kinds and name[1] == 0) and here.mistake != "comments can lose a fork":
        return *name, EACH_HEIR
    return *name, (max if here.mistake == "the greater heir wins" else min)(heir_of(here, name), heir_of(there, name))


def add_cut(cuts, agent, seq, heir, mistake):
    """`cuts` has the seq and the heir of each agent."""
    cuts[agent], (_, loser) = sorted([cuts.get(agent, (seq, heir)), (seq, heir)])
    if loser not in (cuts[agent][1], NO_HEIR, EACH_HEIR, UNKNOWN_HEIR) and cuts[agent][1] != EACH_HEIR and \
            mistake != "heirs that lose stay":
        add_cut(cuts, loser, 0, NO_HEIR, mistake)


def encode_header(names, agent, seq):
    result = varint(len(names))
    for before, name in zip([ROOT, *names], names):
        result += b"\0" if name == ROOT else b"\4" if name == NOTHING else \
            b"\3" + difference(name[1], before[1]) if name[0] == before[0] else \
            b"\1" + varint(seq - name[1]) if name[0] == agent else b"\2" + u64(name[0]) + varint(name[1])
    return result


def pieces_of(document):
    """Runs of one atom each, except for those with a payload."""
    for atom in document.atoms.values():
        if atom.run.kind < NOTES:
            yield Run(atom.run.kind, *atom.id, atom.lamport, 1, atom.target, atom.left and atom.run.kind == INSERT,
                      atom.behind, atom.character)
        elif atom.id[1] == atom.run.seq:
            yield atom.run


def rebuild(document, cuts):
    """Yields the runs that stay, and adds the cuts that follow."""
    moved, heirs, mistake = {}, {}, document.mistake

    def is_past(name):
        return name[1] >= cuts.get(name[0], [2**64])[0]

    for run in pieces_of(document):
        name, has_header = (run.agent, run.seq), run.kind == NOTES or run.kind >= RECEIPT
        names, body = header_of(run) if has_header else ([run.target], b"")
        new = [NOTHING if not each else moved.get(each, NOTHING) if is_past(each) else each for each in names]
        changed = [old for old, each in zip(names, new) if old and old != each]
        is_lost = NOTHING in new and (not has_header or mistake == "dropped names drop their run")
        via = Bytes(blake(u64(*itertools.chain(*new)))).u64() if has_header else new[0][0]
        via = 0 if mistake == "no XOR in an heir" or not changed else via
        if not is_past(name) and not changed:
            yield run
            continue
        if not is_past(name):
            add_cut(cuts, *name, NO_HEIR if is_lost or run.agent >> 63 else heir_of(document, name, via), mistake)
        first, heir = cuts[run.agent]
        if run.seq == first:
            heir = heir_of(document, name) if heir == EACH_HEIR else heir
            heirs[run.agent] = heir if heir in (heir_of(document, name), heir_of(document, name, via)) else None
        heir, seq = heirs.get(run.agent), run.seq - first
        if not heir or is_lost or is_past((heir, seq)):
            heirs[run.agent] = None
            continue
        moved.update(((run.agent, run.seq + i), (heir, seq + i)) for i in range(run.length))
        if not has_header:
            yield run._replace(agent=heir, seq=seq, target=new[0])
            continue
        divided = [agent for agent in dict.fromkeys(agent for agent, _ in changed) if agent in dict(new)]
        new += [(agent, cuts[agent][0] - 1) for agent in divided if mistake != "no name before a cut"]
        yield run._replace(agent=heir, seq=seq, data=encode_header(new, heir, seq) + body if names else run.data)


def heal(document, given):
    """The document without what a list of cuts removes, and all cuts afterwards."""
    cuts = {}
    for cut in given:
        add_cut(cuts, *cut, document.mistake)
    while True:
        before, runs = dict(cuts), list(rebuild(document, cuts))
        if cuts == before:
            return Document(runs, document.epoch, document.mistake), sorted((agent, *cuts[agent]) for agent in cuts)


# ----------------------------------------------------------------------------------------------------------- rich text

WORDS = """$type $parent $shape $order $shown $column $marks $content $from $to $person $author "pre" "leaf" "table"
"row" "column" "cell" body resolved removed colspan rowspan true false "paragraph" "heading" "codeBlock" "blockquote"
"bulletList" "orderedList" "listItem" "taskList" "taskItem" "horizontalRule" "tableRow" "tableCell" "tableHeader"
"image" "hardBreak" level language start checked src alt title href bold italic strike underline code link strong em {}
null "" 0 1 2 3 4""".split()
NEW, SET, MARK, CANCEL = range(4)
Note = namedtuple("Note", "id form refs after pairs")  # a value is None, an id, or JSON as a string


def notes_of(document, run):
    """The notes of a run, up to the first one that does not follow the grammar."""
    names, body = header_of(run)
    names = [name if name == ROOT or name and document.atoms[name].lamport < run.lamport else NOTHING for name in names]
    source, strings = Bytes(body), WORDS[:]

    def ref(index):
        code = source.varint()
        if code & 1 and not 1 <= code >> 1 <= index:
            raise ValueError("no such note")
        return (run.agent, run.seq + index - (code >> 1)) if code & 1 else names[code >> 1]

    def string():
        code = source.varint()
        if not code & 1:
            strings.append(source.take(code >> 1).decode())
        return strings[code >> 1 if code & 1 else -1]

    try:
        for index in range(run.length):
            bits = source.take(1)[0]
            refs = [ref(index) for _ in range(min(bits & 3, 2))]
            pairs = {"$type": WORDS[24 + (bits >> 4)]} if bits >> 4 else {}
            for _ in range(0 if bits & 3 == CANCEL else source.varint()):
                key = string()
                pairs[key] = [lambda: None, lambda index=index: ref(index), string][source.varint()]()
            yield Note((run.agent, run.seq + index), bits & 3, refs, (bool(bits & 4), bool(bits & 8)), pairs)
    except (ValueError, IndexError):
        return


def notes_in(document, kind):
    """The notes of one kind that do not refer to nothing, oldest first."""
    return sorted((note for run in document.runs if run.kind == kind for note in notes_of(document, run)
                   if NOTHING not in [*note.refs, *note.pairs.values()]), key=lambda note: document.age(note.id))


class Node:
    """The root, a box, or a line with its elements."""

    def __init__(self, subject, shape, parent=None, elements=None):
        self.subject, self.shape, self.parent, self.elements = subject, shape, parent, elements
        self.children, self.spans = [], None
        if parent:
            parent.children.append(self)

    def is_full(self):
        return bool(self.elements) or self.shape == "leaf" or any(child.is_full() for child in self.children)


class Tree:
    """The tree of a document whose JSON values are valid. It leaves out the limits of depth and size."""

    def __init__(self, document):
        self.document, self.mistake = document, document.mistake
        self.place = {name: index for index, name in enumerate(document.order)}
        self.notes = notes = notes_in(document, NOTES)
        self.boxes = [note.id for note in notes if note.form == NEW]
        self.cancelled = set()
        for note in reversed(notes):
            if note.form == CANCEL and note.id not in self.cancelled:
                self.cancelled |= {each.id for each in notes
                                   if each.form != NEW and note.refs[0] <= each.id <= note.refs[1]}
        self.values, self.gone_by, self.added, self.once_typed = defaultdict(dict), {}, set(), set()
        for note in (note for note in notes if note.form <= SET):
            subject = note.refs[0] if note.refs else note.id
            adds = note.pairs.get("$gone") == "false" and subject in self.place
            self.added |= {subject} if adds else set()
            self.once_typed |= {subject} if "$type" in note.pairs else set()
            if note.id not in self.cancelled or (adds and self.mistake != "cancelled $gone: false"):
                self.values[subject].update(note.pairs)
                self.gone_by.update({subject: note.id} if "$gone" in note.pairs else {})
        self.lines = list(self.find_lines())
        self.marks = defaultdict(dict)
        for note in notes:
            if note.form == MARK and note.id not in self.cancelled:
                for element in self.covered(note):
                    self.marks[element].update(note.pairs)

    def is_typed(self, name):
        return str(self.values[name].get("$type")).startswith('"')

    def shape(self, name, shapes=("table", "row", "column", "cell")):
        return next((shape for shape in shapes if self.values[name].get("$shape") == f'"{shape}"'), None)

    def parent(self, name):
        return self.values[name].get("$parent") if self.values[name].get("$parent") in self.boxes else None

    def find_gone(self, start):
        order, atoms, deleted = self.document.order, self.document.atoms, self.document.deleted
        at = start - 1
        while at >= 0 and order[at] in deleted and self.mistake != "no $gone":
            name, gone = order[at], self.values[order[at]].get("$gone")
            was_split = name in self.once_typed and self.mistake != "an undone split begins a line"
            if atoms[name].character != "\n" or (not self.is_typed(name) and (not gone or was_split)):
                at -= 1
            elif gone is None or (isinstance(gone, tuple) and self.place.get(gone, at) >= at):
                return None
            elif isinstance(gone, tuple):
                start = next(i for i in itertools.count(self.place[gone] + 1)
                             if atoms[order[i]].lamport < atoms[self.gone_by[name]].lamport)
                if not deleted.issuperset(order[start:at]):
                    return None
                at = start - 1
            elif name in self.added and any(atoms[x].lamport < atoms[name].lamport for x in order[at + 1:start + 1]):
                at -= 1
            else:
                is_removed = gone == "true" or self.gone_by[name] in self.cancelled
                return name if is_removed and not self.shape(name, ["leaf"]) else None
        return None

    def find_lines(self):
        """Yields each line as its node, its box, and the place of its line break."""
        line, box, start, has_break = Node(None, None, elements=[]), None, -1, False
        for place, name in enumerate(self.document.order):
            if name in self.document.deleted:
                continue
            begins = name if self.document.atoms[name].character == "\n" else self.find_gone(place)
            if begins and (self.is_typed(begins) or line.shape != "pre"):
                if has_break or line.elements:
                    yield line, box, start
                typed = self.is_typed(begins)
                line = Node(begins if typed else None, typed and self.shape(begins, ("pre", "leaf")), elements=[])
                box, start, has_break = self.parent(begins) if typed else box, self.place[begins], True
                if begins == name:
                    continue
            if line.shape == "leaf":
                yield line, box, start
                line, start, has_break = Node(None, None, elements=[]), place, False
            line.elements.append(name)
        if has_break or line.elements:
            yield line, box, start

    def covered(self, note):
        (first, last), pairs, order = note.refs, note.pairs, self.document.order
        if any(ref != ROOT and ref not in self.place for ref in note.refs) or isinstance(pairs.get("$moved"), tuple):
            return []
        if isinstance(pairs.get("$exact"), str) and first[0] == last[0] != 0 and 0 <= last[1] - first[1] < 64 and \
                self.mistake != "no $exact":
            return [(first[0], seq) for seq in range(first[1], last[1] + 1)]
        start, end = ((0 if after else len(order)) if ref == ROOT else self.place[ref] + after
                      for ref, after in zip(note.refs, note.after))
        if isinstance(pairs.get("$last"), tuple) and self.mistake != "no $last":
            end = min([end, *(begins for _, _, begins in self.lines if begins > self.place[pairs["$last"]])])
        return order[start:end]

    def build(self):
        root, placed = Node(ROOT, None), {}
        for line, box, _ in self.lines:
            path, at = [], root
            while box and box not in path:
                path, box = [box, *path], self.parent(box)
            first = max((i for i, box in enumerate(path) if box in placed and self.shape(box) == "table"), default=0)
            for i, box in enumerate(path[first:], first):
                if self.shape(box) == "table":
                    table = placed[box] = placed.get(box) or Node(box, "table", at)
                    at = table.parent
                    if [*map(self.shape, path[i + 1:i + 3])] == ["row", "cell"]:
                        column = self.values[path[i + 2]].get("$column")
                        if column in self.boxes and self.shape(column) == "column" and self.parent(column) == box:
                            at = placed[path[i + 2]] = placed.get(path[i + 2]) or Node(path[i + 2], "cell", table)
                elif not self.shape(box):
                    at = at.children[-1] if at.children and at.children[-1].subject == box else Node(box, None, at)
            at.children.append(line)
        return root

    def number(self, name, key):
        value = json.loads(self.values[name][key]) if isinstance(self.values[name].get(key), str) else 0
        return value if type(value) in (int, float) else 0

    def rows_of(self, table):
        def where(cell):
            return self.parent(cell.subject), self.values[cell.subject]["$column"]

        full = [cell for cell in table.children if cell.is_full()]
        rows, columns = (sorted((box for box in self.boxes if self.shape(box) == shape and
                                 self.parent(box) == table.subject and
                                 (self.values[box].get("$shown") == "true" or any(box in where(x) for x in full))),
                                key=lambda box: self.number(box, "$order")) for shape in ("row", "column"))
        grid, last = dict.fromkeys(itertools.product(rows, columns)), None
        for cell in full + [cell for cell in table.children if cell not in full]:
            if grid.get(where(cell), "no place") is None:
                grid[where(cell)] = last = cell
            elif cell in full and where(cell) in grid:
                grid[where(cell)].children += cell.children
        for y, row in enumerate(rows if last else []):
            node = Node(row, "row")
            model = [last, *(grid[row, x] for x in columns if isinstance(grid[row, x], Node))][-1]
            for x, column in enumerate(columns):
                cell = grid[row, column]
                if cell is None:
                    self.values[row, column] = {"$type": self.values[model.subject].get("$type"), "colspan": "1",
                                                "rowspan": "1"}
                    Node((row, column), "cell", node)
                elif cell != "spanned":
                    width, height = 1, 1
                    while width + 1 <= min(self.number(cell.subject, "colspan"), len(columns) - x) and \
                            grid[row, columns[x + width]] is None:
                        width += 1
                    while height + 1 <= min(self.number(cell.subject, "rowspan"), len(rows) - y) and \
                            all(grid[rows[y + height], each] is None for each in columns[x:x + width]):
                        height += 1
                    grid.update(dict.fromkeys(itertools.product(rows[y:y + height], columns[x:x + width]), "spanned"))
                    cell.spans = {"colspan": width, "rowspan": height}
                    node.children.append(cell)
            yield node

    def describe(self, subject, default, marks):
        values = self.values[subject]
        return {"type": json.loads(values["$type"]) if self.is_typed(subject) and subject != ROOT else default,
                "attrs": {key: json.loads(value) for key, value in values.items()
                          if isinstance(value, str) and not key.startswith("$")},
                "marks": [{"type": key.split("/")[0], "attrs": attrs if isinstance(attrs, dict) else None}
                          for key, attrs in marks]}

    def inline(self, elements):
        def marks_of(name):
            return sorted((key, value) for key, value in self.marks[name].items() if value is not None and
                          (not key.startswith("$") or self.mistake == "hidden marks are shown"))

        def key_of(name):
            return marks_of(name), self.document.atoms[name].character == "\ufffc" and self.is_typed(name) and name

        stack = [[]]
        for (marks, embed), same in itertools.groupby(elements, key_of):
            node = self.describe(embed, "text", [(key, isinstance(x, str) and json.loads(x)) for key, x in marks])
            if not embed:
                node["text"] = "".join(self.document.atoms[name].character for name in same)
            elif node["type"] == "$end":
                stack = stack[:-1] or stack
                continue
            stack[-1].append(node)
            if self.values[embed].get("$content") == "true":
                stack.append(node.setdefault("content", []))
        return stack[0]

    def json(self, node=None):
        """A node as JSON, with members that may be empty; None if it is not shown."""
        node = node or self.build()
        is_line, marks = node.elements is not None, json.loads(self.values[node.subject].get("$marks") or "{}")
        default = "doc" if node.subject == ROOT else "paragraph" if is_line else \
            {"table": "table", "row": "tableRow", "cell": "tableCell"}.get(node.shape, "blockquote")
        result = self.describe(node.subject, default, marks.items() if node.subject != ROOT else [])
        result["attrs"].update((key, span) for key, span in (node.spans or {}).items()
                               if self.values[node.subject].get(key) is not None)
        children = list(self.rows_of(node)) if node.shape == "table" else node.children
        result["content"] = self.inline(node.elements) if is_line else list(filter(None, map(self.json, children)))
        if not result["content"] and (node.subject == ROOT or node.shape == "cell"):
            result["content"] = [{"type": "paragraph"}]
        return result if is_line or result["content"] or node.shape == "row" else None


def without_empty(node):
    """Leaves out the empty members of a node, and of those below it."""
    return {key: [*map(without_empty, value)] if key in ("content", "marks") else value
            for key, value in node.items() if value}


# ------------------------------------------------------------------------------------------------ authors and comments

OWNER, RANGE, DEPUTY = 2, 3, 4
GUEST = re.compile("(Guest( [0-9]*)?)?")
Receipt = namedtuple("Receipt", "first age last form person sender claim")


def is_name(text):
    return not re.search("[\0-\x1f\x7f-\x9f\u2028\u2029\udc80-\udcff]", text) and len(text.encode()) <= 256


def parse_author(text):
    """The form, the sender and the claim of an author as text."""
    if match := re.fullmatch(r"(.*)( \(guest\)|, through |, passed on by )(.*)", text, re.DOTALL):
        return DEPUTY if match[2] == ", through " else OWNER, "" if match[2] == " (guest)" else match[3], match[1]
    return (OWNER, "", text) if GUEST.fullmatch(text) else (OWNER, text, "")


def receipts_of(run):
    """Yields what a receipt says about each agent."""
    names, body = header_of(run)
    source = Bytes(body)
    try:
        form, person = source.take(1)[0], source.take(16)
        if form < OWNER and len(source.rest) <= 144:
            text = source.rest.decode(errors="surrogateescape")
            form, sender, claim = parse_author(text) if form == 0 else (RANGE, text, "")
        else:
            sender, claim = source.take(source.varint()).decode(), source.rest[:-8].decode()
            source.take(8)
    except ValueError:
        return
    if not OWNER <= form <= DEPUTY or not is_name(sender) or not is_name(claim) or not names or not names[0] or \
            names[0] == ROOT:
        return
    first, ends = names[0], [name or ROOT for name in names[1:]]
    parts = [(first, name) for name in ends if name[0] == first[0]][:1] if form == RANGE else [(first, None)]
    if form == RANGE and ends and ends[0][0] not in (0, first[0]):
        parts.append(((ends[0][0], 0), ends[0]))
    for start, last in parts:
        yield Receipt(start, (run.lamport, run.agent), last, form, person, sender, claim)


class Authors:
    def __init__(self, document):
        self.mistake, self.trusted, self.names = document.mistake, [], {}
        for run in reversed([run for run in document.runs if run.kind == RECEIPT]):
            if not self.ranges((run.agent, run.seq)) or self.mistake == "forged receipts count":
                self.trusted += receipts_of(run)
        self.trusted.sort(key=lambda receipt: (receipt.first, receipt.age))
        self.renewed = {run.agent for run in document.runs if run.kind == COMMENTS and run.agent >> 63}
        claims = [(int.from_bytes(run.data[:8], "little"), run.data[8:].decode(errors="surrogateescape"), run)
                  for run in document.runs if run.kind == AUTHOR]
        for agent, name, run in sorted(claims, key=lambda x: (x[0] != x[2].agent, x[2].lamport, x[2].agent)):
            if name and is_name(name) and agent not in self.renewed:
                self.names.setdefault(agent, (name, (run.agent, run.seq)))

    def ranges(self, atom):
        return [each for each in self.trusted if each.form == RANGE and each.first <= atom <= each.last]

    def owners(self, atom):
        """The receipts of an atom's owner and second owner, as far as it has them."""
        owners = [each for each in self.trusted if each.form != RANGE and (atom[0], 0) <= each.first <= atom]
        second = [each for each in owners if each.person != owners[0].person and self.mistake != "no second owner"]
        return owners[:1] + second[:1]

    def sender(self, atom):
        return next(iter(self.ranges(atom) + self.owners(atom)[::-1]), None)

    def claim(self, atom):
        return self.names.get(atom[0], [""])[0]

    def name(self, atom):
        owners = self.owners(atom)
        return owners[0].claim or owners[0].sender if owners else self.claim(atom)

    def text(self, atom):
        owner, sender, name = next(iter(self.owners(atom)), None), self.sender(atom), self.name(atom)
        witness = sender or (self.claim(atom) and self.sender(self.names[atom[0]][1]))
        is_own = owner and owner.person == sender.person
        if is_own and not owner.sender:
            return name if GUEST.fullmatch(name) else f"{name} (guest)"
        if not witness or (is_own and not owner.claim) or (not owner and name and sender and sender.sender == name):
            return name
        if is_own and owner.form == DEPUTY:
            return f"{name}, through {sender.sender or 'a guest'}"
        if atom[0] >> 63 and not name and atom[0] not in self.renewed:
            return ""
        return f"{name or 'Somebody'}, passed on by {witness.sender or 'a guest'}"


class Comments:
    """The comments that are shown. It does not widen their ranges."""

    def __init__(self, document):
        self.document, self.mistake, self.tree, self.authors = document, document.mistake, Tree(document), Authors(document)
        self.moves = [note for note in self.tree.notes if note.form == MARK and note.id not in self.tree.cancelled and
                      isinstance(note.pairs.get("$moved"), tuple) and note.refs[0][0] == note.refs[1][0] and
                      self.mistake != "no moves"]
        self.values = {}
        for note in notes_in(document, COMMENTS):
            hidden = () if note.id[0] >> 63 and note.form == NEW or self.mistake == "$author counts everywhere" else \
                ("$author", "$person")
            pairs = {key: value for key, value in note.pairs.items() if key not in hidden}
            if note.form == NEW:
                self.values[note.id] = pairs
            elif note.form == SET and note.refs[0] in self.values:
                is_own = self.is_by_author(note.id, note.refs[0]) or self.mistake == "anybody changes a comment"
                common = ("resolved", "$shown") if self.mistake != "only authors resolve" else ()
                self.values[note.refs[0]].update(pair for pair in pairs.items() if is_own or pair[0] in common)

    def is_by_author(self, note, comment):
        authors, values = self.authors, self.values[comment]
        sender, claim = authors.sender(note), authors.claim(note)
        if comment[0] >> 63:
            return any(sender.person) and values.get("$person") == f'"{sender.person.hex()}"' if sender else \
                values.get("$author") == (json.dumps(claim, ensure_ascii=False) if claim else None)
        if not sender:
            return claim == authors.claim(comment) or "" != claim == authors.name(comment)
        author = next(iter(authors.owners(comment)), None) or authors.sender(comment)
        return author and author.person == sender.person and (any(sender.person) or note[0] == comment[0])

    def is_one_move(self, a, b):
        (agent, first), last = min(a.id, b.id), max(a.id, b.id)[1]
        atoms = [self.document.atoms[agent, seq] for seq in range(first, last + 1)] if a.id[0] == b.id[0] else []
        return atoms and all(x.run.kind == NOTES and x.lamport == atoms[0].lamport + i for i, x in enumerate(atoms))

    def follow(self, first, last, previous=None):
        """The places from which and up to which a range goes, after it has followed all moves."""
        place = self.tree.place
        elements = self.document.order[place[first]:place[last] + 1]
        moves = self.moves if self.mistake == "the oldest move counts" else self.moves[::-1]
        taken = [(move, (move.pairs["$moved"][0], move.pairs["$moved"][1] + name[1] - move.refs[0][1]))
                 for name in elements for move in moves if move.refs[0] <= name <= move.refs[1]]
        copies = [copy for move, copy in taken if self.is_one_move(move, taken[0][0])]
        if len(copies) > len(set(elements) - self.document.deleted) and copies[0] != previous and \
                place.get(copies[0], len(place)) <= place.get(copies[-1], -1):
            return self.follow(copies[0], copies[-1], first)
        return place[first], place[last] + 1

    def describe(self, name, thread):
        values, ends = self.values[name], [self.values[thread].get(key) for key in ("$from", "$to")]
        start, end = self.follow(*ends) if all(each in self.tree.place for each in ends) else (0, 0)
        visible = [i for i, each in enumerate(self.document.order) if each not in self.document.deleted]
        covered = [index for index, place in enumerate(visible) if start <= place < end]
        return {"id": f"{name[0]:x}:{name[1]}", "author": self.authors.text(name), "reply": name != thread,
                "resolved": self.values[thread].get("resolved") == "true",
                "covers": [covered[0], covered[-1] + 1] if covered else [],
                "values": {key: json.loads(value) for key, value in values.items() if isinstance(value, str)}}

    def json(self):
        shown = {name: values.get("$parent") for name, values in self.values.items()
                 if values.get("removed") != "true" and values.get("$shown") != "false"}
        return [self.describe(name, thread) for thread in shown if not isinstance(shown[thread], tuple)
                for name in [thread, *(reply for reply in shown if shown[reply] == thread)]]
