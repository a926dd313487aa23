# SPDX-License-Identifier: MIT
"""Breaks the rules of docs/reference/rich-text-model.md one by one, by replacing a piece of reader.py."""
import inspect
import textwrap
from unittest import mock

import reader

# For each method: the rule, the piece that implements it, and what breaks it.
RULES = {
    "Tree.__init__": [
        ("a CANCEL can be cancelled", "CANCEL and note.id not in self.cancelled", "CANCEL"),
        ("a NEW cannot be cancelled", "each.form != NEW and ", ""),
        ("a CANCEL covers a range", "note.refs[0] <= each.id <= note.refs[1]", "each.id in note.refs"),
        ("a cancelled SET does not count", "if note.id not in self.cancelled or", "if True or"),
        ("a cancelled MARK does not count", "MARK and note.id not in self.cancelled", "MARK"),
        ("the newest value wins", "for note in notes if note.form <= SET",
         "for note in sorted(notes) if note.form <= SET"),
        ("the newest mark wins", "for note in notes:", "for note in sorted(notes):"),
        ("only elements keep a cancelled SET", " and subject in self.place", ""),
    ],
    "Tree.is_typed": [("a type is a string", """.startswith('"')""", ' != "None"')],
    "Tree.parent": [("a parent is a box", "in self.boxes", "in self.document.atoms")],
    "Tree.find_gone": [
        ("an untyped line break is passed", "(not gone or was_split)", "was_split"),
        ("an untyped line break can be removed", "(not gone or was_split)", "True"),
        ("a line break without $gone ends the search", '!= "\\n" or', '!= "\\n" or not gone or'),
        ("a join is followed", "self.place.get(gone, at) >= at", "True"),
        ("a join passes later text", "atoms[order[i]].lamport < atoms[self.gone_by[name]].lamport", "True"),
        ("a join stops at visible text", "not deleted.issuperset(order[start:at])", "False"),
        ("older text leaves an added block", "name in self.added and", "False and"),
        ("older text stays in any other block", "name in self.added and", ""),
        ("older deleted text counts", "order[at + 1:start + 1]", "[order[start]]"),
        ("an undone block keeps its text", " or self.gone_by[name] in self.cancelled", ""),
        ("a block that was not removed has no line", 'gone == "true"', "True"),
        ("a removed leaf has no line", ' and not self.shape(name, ["leaf"])', ""),
    ],
    "Tree.find_lines": [
        ("pre keeps line ends", 'line.shape != "pre"', "True"),
        ("a typed line break ends pre", "self.is_typed(begins) or", ""),
        ("an untyped hidden line break does not end pre", "self.is_typed(begins) or",
         "self.is_typed(begins) or begins != name or"),
        ("an untyped line has no values", "begins if typed else None", "begins"),
        ("an untyped line has no shape", "typed and self.shape", "self.shape"),
        ("an untyped line inherits its parent", "if typed else box", "if typed else None"),
        ("a leaf has no text", 'line.shape == "leaf"', "False"),
        ("text after a leaf has its parent", "line, start, has_break = ", "box, line, start, has_break = None, "),
        ("a line without a break needs text", "None, -1, False", "None, -1, True"),
    ],
    "Tree.covered": [
        ("a move covers nothing", 'isinstance(pairs.get("$moved"), tuple)', "False"),
        ("$exact covers 64 elements", "< 64", "< 63"),
        ("$exact covers no more", "< 64", "< 65"),
        ("$exact has any JSON", 'isinstance(pairs.get("$exact"), str)', 'pairs.get("$exact") == "true"'),
        ("the ends have sides", "zip(note.refs, note.after)", "zip(note.refs, (note.after[0], True))"),
        ("the start has a side", "zip(note.refs, note.after)", "zip(note.refs, (False, note.after[1]))"),
        ("before the root is the end", "0 if after else len(order)", "0"),
        ("after the root is the beginning", "0 if after else len(order)", "len(order)"),
        ("a line break is in its own line", "begins > self", "begins >= self"),
    ],
    "Tree.build": [
        ("boxes around a placed table are skipped", "enumerate(path[first:], first)", "enumerate(path)"),
        ("a table appears once", "placed.get(box) or ", ""),
        ("a cell's column belongs to its table", " and self.parent(column) == box", ""),
        ("a cell's column has that shape", ' and self.shape(column) == "column"', ""),
        ("parts of a table are skipped elsewhere", "not self.shape(box)", "not self.shape(box) or not placed"),
        ("neighbours share a box", "at.children and at.children[-1].subject == box", "False"),
    ],
    "Tree.number": [("only numbers count", "type(value) in (int, float)", "isinstance(value, (int, float))")],
    "Node.is_full": [
        ("a leaf fills a cell", ' or self.shape == "leaf"', ""),
        ("an empty line does not", "bool(self.elements)", "self.elements is not None"),
    ],
    "Tree.rows_of": [
        ("a full cell keeps its row", "box in where(x)", "box == where(x)[1]"),
        ("a full cell keeps its column", "box in where(x)", "box == where(x)[0]"),
        ("$shown keeps a row", '== "true"', '== "true" and shape == "column"'),
        ("$shown keeps a column", '== "true"', '== "true" and shape == "row"'),
        ("$shown must be true", '== "true"', '!= "false"'),
        ("rows are sorted", 'self.number(box, "$order")', 'shape == "row" or self.number(box, "$order")'),
        ("columns are sorted", 'self.number(box, "$order")', 'shape != "row" or self.number(box, "$order")'),
        ("the oldest comes first", "for box in self.boxes", "for box in sorted(self.boxes)"),
        ("full cells are placed first", "for cell in full + [cell for cell in table.children if cell not in full]",
         "for cell in table.children"),
        ("full cells in one place are joined", "elif cell in full", "elif False"),
        ("an empty one is dropped", "elif cell in full", "elif True"),
        ("colspan", 'self.number(cell.subject, "colspan")', "1"),
        ("rowspan", 'self.number(cell.subject, "rowspan")', "1"),
        ("colspan stops at a cell", "grid[row, columns[x + width]] is None", "True"),
        ("rowspan needs all its places", "all(grid", "any(grid"),
        ("fractions are dropped", "height + 1 <=", "height <"),
        ("a filler has the type of its row's last cell", "Node))][-1]", "Node))][:2][-1]"),
        ("or of the last cell that was placed", "model = [last,", "model = [table.children[-1],"),
    ],
    "Tree.describe": [
        ("the root is a doc", " and subject != ROOT", ""),
        ("keys with $ are hidden", 'not key.startswith("$")', '(not key.startswith("$") or key == "$later")'),
        ("a mark's type ends at the first slash", 'key.split("/")', 'key.rsplit("/", 1)'),
        ("a mark's attributes are an object", "isinstance(attrs, dict)", "True"),
    ],
    "Tree.inline": [
        ("none removes a mark", "value is not None", "True"),
        ("marks are sorted", "sorted(", "list("),
        ("an embed is typed", " and self.is_typed(name)", ""),
        ("an embed is U+FFFC", '== "\\ufffc"', ""),
        ("$end ends content", "stack[:-1] or stack", "stack"),
        ("content nests", "stack[:-1] or stack", "stack[:1]"),
        ("$content begins content", '== "true"', '== ""'),
    ],
    "Tree.json": [
        ("a block has marks", "marks.items() if", "[] if"),
        ("spans say what is spanned", "(node.spans or {})", "{}"),
        ("spans are not added", ".get(key) is not None", ""),
        ("an empty cell has a paragraph", """ or node.shape == "cell")""", ")"),
        ("an empty box is not shown", "is_line or result", "not node.shape or is_line or result"),
        ("a row without cells is shown", ' or node.shape == "row"', ""),
        ("an untyped box is a quote", '"blockquote"', '"paragraph"'),
    ],
    "Comments.__init__": [
        ("a cancelled move does not count", "note.id not in self.tree.cancelled", "True"),
        ("anybody sets $shown", '("resolved", "$shown")', '("resolved",)'),
    ],
    "Comments.follow": [
        ("a move must take most of a range", "len(copies) > len", "copies and len(copies) >= len"),
        ("a move has several notes", "self.is_one_move(move, taken[0][0])", "move == taken[0][0]"),
        ("a range follows several moves", "self.follow(copies[0], copies[-1], first)",
         "place[copies[0]], place[copies[-1]] + 1"),
    ],
    "Comments.json": [
        ("a removed comment is hidden", 'values.get("removed") != "true"', "True"),
        ("$shown hides a comment", 'values.get("$shown") != "false"', "True"),
    ],
}


def broken_rules():
    """Yields the name of each rule. Until the next one, the reader breaks it."""
    for path, rules in RULES.items():
        owner, method = getattr(reader, path.split(".")[0]), path.split(".")[1]
        source = textwrap.dedent(inspect.getsource(getattr(owner, method)))
        for rule, piece, replacement in rules:
            assert source.count(piece) == 1, f"{path} does not have the piece for “{rule}” exactly once"
            scope = {}
            exec(source.replace(piece, replacement), vars(reader), scope)
            with mock.patch.object(owner, method, scope[method]):
                yield rule
