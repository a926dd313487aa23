// SPDX-License-Identifier: MIT
// Commands that add Markdown to the selection, or remove it if it is already there. Each is a CodeMirror command: it
// takes a view and returns whether it did anything.
import { syntaxTree } from "@codemirror/language";
import { keymap } from "@codemirror/view";

/** The start of a line: quote marks and indentation, then the mark of a heading or list item. */
export const LINE = /^((?:\s*>)*\s*)((?:#{1,6}|(?:[-*+]|\d+[.)])(?: \[[ xX]\])?)(?: +|$))?/;
const TASK = /^(?:\s*>)*\s*(?:[-*+]|\d+[.)]) \[([ xX])\]/;
const ADDRESS = /^(https?:\/\/|mailto:)\S+$/;
const HTTPS = "https://";

const change = (view, changes, selection = null) => {
  if (view.state.readOnly) return false;
  const set = view.state.changes(changes);
  view.dispatch({ changes: set, selection: selection ?? view.state.selection.map(set, 1), userEvent: "input.format",
    scrollIntoView: true });
  view.focus();
  return true;
};

const linesOf = ({ doc, selection: { main } }) => {
  const lines = [];
  for (let at = main.from; at <= main.to; at = lines.at(-1).to + 1) lines.push(doc.lineAt(at));
  return lines;
};

// ------------------------------------------------------------------------------------------------------ inside lines

// Finds markup of a kind that touches [from, to], outermost first: { from, to }, including its marks.
function found(state, kind, from, to) {
  const nodes = [];
  syntaxTree(state).iterate({ from, to, enter: ({ name, node }) => {
    if (name !== kind) return true;
    nodes.push({ from: node.from, to: node.to, open: node.firstChild, close: node.lastChild });
    return false;
  } });
  return nodes;
}

// The part of a line that can be formatted: without its leading mark, and without outer spaces, which would break **.
function partOf(line, { from, to }) {
  const [{ length }] = LINE.exec(line.text);
  const start = Math.max(from, line.from + length), text = line.text.slice(start - line.from, to - line.from);
  const skipped = text.length - text.trimStart().length;
  return { from: start + skipped, to: start + Math.max(text.trimEnd().length, skipped) };
}

const removed = (nodes) => nodes.flatMap(({ open, close }) => [open, close].map(({ from, to }) => ({ from, to })));

// Whether a position is between a pair of marks with nothing in it. *** is ** and *.
function isBetween({ doc }, at, mark) {
  const before = /(.)\1*$/.exec(doc.sliceString(Math.max(at - 3, 0), at));
  return [before, /^(.)\1*/.exec(doc.sliceString(at, at + 3))].every((run) =>
    run?.[1] === mark[0] && (run[0].length & mark.length) !== 0);
}

// Formats the selection line by line, or removes the marks if all of it has them. Without a selection, it formats the
// word at the caret. If there is no word, it puts the caret between new marks.
const inline = (kind, mark) => (view) => {
  const { state } = view, { selection: { main } } = state;
  const word = main.empty ? state.wordAt(main.head) : null;
  const isInWord = word !== null && word.from < main.head && main.head < word.to;
  const range = isInWord && found(state, kind, main.head, main.head).length === 0 ? word : main;
  if (range.empty) {
    const at = range.head, around = found(state, kind, at, at).filter(({ from, to }) => from < at && to > at);
    if (around.length > 0) return change(view, removed(around));
    return isBetween(state, at, mark) ? change(view, { from: at - mark.length, to: at + mark.length })
      : change(view, { from: at, insert: mark + mark }, { anchor: at + mark.length });
  }
  const parts = linesOf(state).map((line) => partOf(line, { from: range.from, to: Math.min(range.to, line.to) }))
    .filter(({ from, to }) => from < to).map((part) => ({ ...part, nodes: found(state, kind, part.from, part.to) }));
  const isMarked = ({ from, to, nodes: [node] }) => node !== undefined && node.from <= from && node.to >= to;
  if (parts.length > 0 && parts.every(isMarked)) return change(view, removed(parts.flatMap(({ nodes }) => nodes)));
  return change(view, parts.filter((part) => !isMarked(part)).flatMap(({ from, to, nodes }) => [
    ...removed(nodes), { from: Math.min(from, ...nodes.map((node) => node.from)), insert: mark },
    { from: Math.max(to, ...nodes.map((node) => node.to)), insert: mark }]));
};

export const bold = inline("StrongEmphasis", "**");
export const italic = inline("Emphasis", "*");
export const code = inline("InlineCode", "`");

/** Turns the selection into a link and selects the URL for typing over. Inside a link, it just selects the URL. */
export function link(view) {
  const { state } = view, { from, to } = state.selection.main, [there] = found(state, "Link", from, to);
  const url = there?.open.parent.getChild("URL");
  if (url) {
    view.dispatch({ selection: { anchor: url.from, head: url.to }, scrollIntoView: true });
    view.focus();
    return true;
  }
  const chosen = state.sliceDoc(from, to), isAddress = ADDRESS.test(chosen), text = isAddress ? "" : chosen;
  const at = from + `[${text}](`.length;
  return change(view, { from, to, insert: `[${text}](${isAddress ? chosen : HTTPS})` },
    text === "" ? { anchor: from + 1 } : { anchor: at, head: at + HTTPS.length });
}

// --------------------------------------------------------------------------------------------------------- whole lines

// Starts the selected lines with a mark, replacing any other, or removes the mark if they all have it.
const begin = (mark, has) => (view) => {
  const all = linesOf(view.state), filled = all.filter(({ text }) => text.trim() !== "");
  const lines = (filled.length > 0 ? filled : all.slice(0, 1)).map((line) => {
    const [, before, old = ""] = LINE.exec(line.text);
    return { from: line.from + before.length, old };
  });
  const isThere = lines.every(({ old }) => has(old));
  return change(view, lines.filter(({ old }) => isThere || !has(old)).map(({ from, old }) =>
    ({ from, to: from + old.length, insert: isThere ? "" : mark })));
};

const isTask = (mark) => mark.includes("[");

/** The command for a heading of a level from 1 to 6. */
export const heading = (level) => begin(`${"#".repeat(level)} `, (mark) => mark.trim() === "#".repeat(level));
export const list = begin("- ", (mark) => /^([-*+]|\d)/.test(mark) && !isTask(mark));
export const task = begin("- [ ] ", isTask);

/** Ticks or unticks the task on the line at a position. */
export function toggleTask(view, at = view.state.selection.main.head) {
  const line = view.state.doc.lineAt(at), found = TASK.exec(line.text);
  if (found === null || view.state.readOnly) return false;
  const to = line.from + found[0].length - 1;
  view.dispatch({ changes: { from: to - 1, to, insert: found[1] === " " ? "x" : " " }, userEvent: "input.task" });
  return true;
}

export const formatKeys = keymap.of([
  { key: "Mod-b", run: bold }, { key: "Mod-i", run: italic }, { key: "Mod-e", run: code }, { key: "Mod-k", run: link },
  { key: "Mod-Enter", run: (view) => toggleTask(view) },
  ...[1, 2, 3].map((level) => ({ key: `Mod-Alt-${level}`, run: heading(level) })),
]);
