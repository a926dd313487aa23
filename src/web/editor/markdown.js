// SPDX-License-Identifier: MIT
// Makes Markdown look like a document while it is being written. The text itself never changes: marks are rendered as
// formatting, and shown as typed only around the caret. early_lines.js draws the same lines without the editor.
import { insertNewlineContinueMarkupCommand } from "@codemirror/lang-markdown";
import { ensureSyntaxTree, forceParsing, syntaxTree } from "@codemirror/language";
import { searchPanelOpen } from "@codemirror/search";
import { EditorSelection, Prec } from "@codemirror/state";
import { Decoration, EditorView, ViewPlugin, WidgetType, keymap } from "@codemirror/view";
import { cellsOf, checkbox, columnsOf, opener, picture, urlOf } from "./drawn.js";
import { LINE, formatKeys, toggleTask } from "./format.js";
import { language } from "./grammar.js";

const FIRST_PARSE_MS = 500; // long, or the first lines would move as parsing goes on
const PARSE_MS = 50; // for what is on screen; the rest is drawn once it is parsed
const TABLE_MAX = 20000; // characters of a table that determine its column widths
const COMPOSED_MS = 60; // by then, CodeMirror has finished with a composition
const PHRASES = { StrongEmphasis: "md-strong", Emphasis: "md-em", Strikethrough: "md-strike", InlineCode: "md-code" };
const FOLDED = Decoration.replace({});

// One class for all widgets: CodeMirror compares them by class, and would otherwise redraw everything on each key.
class Drawn extends WidgetType {
  constructor(key, draw) {
    super();
    Object.assign(this, { key, draw });
  }

  eq({ key }) {
    return key === this.key;
  }

  toDOM(view) {
    return this.draw(view);
  }
}

function drawBox(done, label) {
  return new Drawn(`box ${done} ${label}`, (view) => {
    const box = document.createElement("span");
    box.className = "md-box";
    box.append(checkbox(done, label));
    box.addEventListener("mousedown", (event) => event.preventDefault()); // don't move the caret or open a keyboard
    box.addEventListener("click", (event) => {
      event.preventDefault(); // the tick follows the text
      toggleTask(view, view.posAtDOM(box));
    });
    return box;
  });
}

const drawOpener = (url) => new Drawn(`open ${url.href}`, () => opener(url));
const drawPicture = (address, label) => new Drawn(`picture ${address} ${label}`, () => picture(address, label));

// ------------------------------------------------------------------------------------------------------ decorations

const mark = (name, style) => Decoration.mark({ class: name, attributes: style ? { style } : undefined });
const PHRASE_MARKS = Object.fromEntries(Object.entries(PHRASES).map(([kind, name]) => [kind, mark(name)]));
const [SIGN, LINK, HANG, BULLET, NUMBER] =
  ["md-sign", "md-link", "md-hang", "md-bullet", "md-number"].map((name) => mark(name));

/** Draws what is on the screen. isOpen(from, to): whether marks there are shown as typed. */
class Drawing {
  constructor(view, isOpen, patience) {
    const { state, viewport, visibleRanges } = view;
    Object.assign(this, { doc: state.doc, isOpen, ranges: [], cells: [], lines: new Map() });
    const tree = ensureSyntaxTree(state, viewport.to, patience) ?? syntaxTree(state);
    for (const { from, to } of visibleRanges) {
      Object.assign(this, { from, to });
      tree.iterate({ from, to, enter: (node) => this.enter(node) });
    }
  }

  get decorations() {
    for (const [at, { name, style }] of this.lines)
      this.ranges.push(Decoration.line({ class: name, attributes: style ? { style } : undefined }).range(at));
    return Decoration.set(this.ranges, true);
  }

  add(decoration, from, to) {
    if (from < to) this.ranges.push(decoration.range(from, to));
  }

  /** Shows marks as typed, in grey, or replaces them. A line break cannot be replaced. */
  sign(from, to, open, instead = FOLDED) {
    this.add(open || this.doc.lineAt(from).to < to ? SIGN : instead, from, to);
  }

  /** Marks at the start of a line. They are visible while the caret is in that line. See text.css. */
  hang(line, from, to) {
    if (this.isOpen(line.from, line.to)) this.line(line, "md-on");
    this.add(HANG, from, to);
  }

  line({ from }, name, style = "") {
    const before = this.lines.get(from);
    if (before === undefined) this.lines.set(from, { name, style });
    else if (!before.name.split(" ").includes(name)) {
      before.name += ` ${name}`;
      before.style += style;
    }
  }

  /** call(line) for the lines of a node that are on the screen. */
  each(node, call) {
    const end = Math.min(node.to, this.to);
    for (let at = Math.max(node.from, this.from); at <= end;) {
      const line = this.doc.lineAt(at);
      call(line);
      at = line.to + 1;
    }
  }

  enter(ref) {
    const { name, from, to } = ref;
    if (name in PHRASES) return this.phrase(ref.node);
    if (name.startsWith("ATXHeading")) return this.heading(ref.node);
    if (name === "ListMark") return this.item(ref.node);
    if (name === "Link" || name === "Image") return this.link(ref.node);
    if (name === "URL") return this.address(ref.node);
    if (name === "FencedCode") return this.code(ref.node);
    if (name === "Blockquote") return this.quote(ref.node);
    if (name === "Table") return this.table(ref.node);
    if (name === "HorizontalRule") {
      const line = this.doc.lineAt(from);
      this.line(line, this.isOpen(line.from, line.to) ? "md-sign" : "md-line");
    }
    return true;
  }

  phrase({ name, from, to, firstChild, lastChild }) {
    const open = this.isOpen(from, to);
    this.add(PHRASE_MARKS[name], from, to);
    for (const each of [firstChild, lastChild]) this.sign(each.from, each.to, open);
    return true;
  }

  heading({ name, from, firstChild: { to } }) {
    const line = this.doc.lineAt(from);
    if (!/\s/.test(line.text[to - line.from] ?? "")) return true; // may be the start of a #tag
    this.line(line, `md-h md-h${name.at(-1)}`);
    if (line.text.slice(0, from - line.from).trim() === "") this.hang(line, from, to + 1);
    else this.sign(from, to + 1, this.isOpen(line.from, line.to));
    return true;
  }

  // Draws a list item's mark and its indentation as a bullet, a number or a checkbox.
  item(node) {
    const line = this.doc.lineAt(node.from), next = node.nextSibling;
    const task = next?.name === "Task" ? next.firstChild : null;
    const quoted = /^(\s*>)*/.exec(line.text)[0].length, begin = Math.min(line.from + quoted, node.from);
    const end = (task ?? node).to + 1;
    if (end > line.to) return true; // nothing follows it yet
    let depth = 0;
    for (let up = node.parent; up !== null; up = up.parent) if (up.name.endsWith("List")) depth++;
    this.line(line, "md-item", `--depth:${depth};`);
    if (task === null) {
      this.add(node.parent.parent.name === "BulletList" ? BULLET : NUMBER, begin, end);
      return true;
    }
    const done = this.doc.sliceString(task.from + 1, task.to - 1) !== " ";
    this.line(line, "md-task");
    if (done) this.line(line, "md-done");
    this.add(Decoration.replace({ widget: drawBox(done, this.doc.sliceString(end, line.to)) }), begin, end);
    return true;
  }

  link(node) {
    const { name, from, to } = node, [open, close] = node.getChildren("LinkMark"), url = node.getChild("URL");
    if (!close || !url) return true; // just brackets
    const address = this.doc.sliceString(url.from, url.to), target = urlOf(address), isOpen = this.isOpen(from, to);
    if (name === "Image") {
      const widget = drawPicture(address, this.doc.sliceString(open.to, close.from));
      this.sign(from, to, isOpen);
      this.ranges.push(Decoration.widget({ widget, side: 1 }).range(to));
      return false;
    }
    this.add(LINK, open.to, close.from);
    this.sign(from, open.to, isOpen);
    this.sign(close.from, to, isOpen, target ? Decoration.replace({ widget: drawOpener(target) }) : FOLDED);
    return true;
  }

  address({ from, to, parent }) {
    const target = urlOf(this.doc.sliceString(from, to));
    if (target === null || parent.name === "Link") return true;
    this.add(LINK, from, to);
    this.ranges.push(Decoration.widget({ widget: drawOpener(target), side: 1 }).range(to));
    return true;
  }

  code(node) {
    this.each(node, (line) => this.line(line, "md-pre"));
    for (const kind of ["CodeMark", "CodeInfo"])
      for (const { from, to } of node.getChildren(kind)) this.add(SIGN, from, to);
    return false;
  }

  quote(node) {
    if (node.parent.name !== "Document") return true;
    this.each(node, (line) => {
      const [marks] = /^(\s*>)* ?/.exec(line.text);
      if (!marks.includes(">")) return;
      this.line(line, "md-quote");
      this.hang(line, line.from, line.from + marks.length);
    });
    return true;
  }

  table(node) {
    const first = this.doc.lineAt(node.from), end = Math.min(node.to, first.from + TABLE_MAX);
    const rows = this.doc.sliceString(first.from, end).split("\n");
    if (/^\s*>/.test(first.text)) return true;
    const columns = columnsOf(rows), rule = first.to + 1;
    this.each(node, (line) => {
      this.line(line, "md-table");
      if (line.from === first.from) this.line(line, "md-head");
      if (line.from === rule) this.line(line, this.isOpen(line.from, line.to) ? "md-rule md-on" : "md-rule");
      for (const [column, cell] of cellsOf(line.text).entries()) {
        const [from, to] = cell.map((at) => line.from + at), text = line.text.slice(...cell);
        const open = text.trim() === "" || this.isOpen(from, to);
        if (from < to) this.cells.push(mark(open ? "md-cell md-typed" : "md-cell", columns[column]).range(from, to));
        if (open) continue;
        this.add(FOLDED, from, from + text.length - text.trimStart().length);
        this.add(FOLDED, from + text.trimEnd().length, to);
      }
    });
    return true;
  }
}

// ---------------------------------------------------------------------------------------------------------- the plugin

// Decides where marks are shown as typed: at the caret. This starts only once the user has placed the caret. It pauses
// while a pointer is down, because the text would move under it and turn a click into a selection.
class Styled {
  constructor(view) {
    Object.assign(this, { view, went: false, down: false, stale: false, open: [] });
    this.draw(FIRST_PARSE_MS);
  }

  refresh() {
    this.stale = true;
    this.view.dispatch({});
  }

  draw(patience = PARSE_MS) {
    const isOpen = (from, to) => this.open.some((range) => range.from <= to && range.to >= from);
    const { decorations, cells } = new Drawing(this.view, isOpen, patience);
    Object.assign(this, { decorations, cells: Decoration.set(cells, true) });
  }

  update(update) {
    const { view, state, startState, changes, docChanged, viewportChanged, selectionSet } = update;
    const { decorations, cells, open } = this;
    this.went ||= selectionSet;
    if (this.down) this.open = this.open.map((range) => range.map(changes));
    else {
      const isHere = view.root.activeElement === view.contentDOM && !state.readOnly || searchPanelOpen(state);
      this.open = this.went && isHere ? state.selection.ranges : [];
    }
    const isSame = !docChanged && !viewportChanged && !this.stale && syntaxTree(startState) === syntaxTree(state) &&
      this.open.length === open.length && this.open.every((range, index) => range.eq(open[index]));
    if (isSame) return;
    this.stale = false;
    this.draw();
    if (!view.compositionStarted) return;
    const line = state.doc.lineAt(state.selection.main.head);
    this.decorations = keepLine(this.decorations, decorations.map(changes), line);
    this.cells = keepLine(this.cells, cells.map(changes), line);
  }
}

// An input method composes directly in the DOM, so its line must stay as it was, including the marks.
function keepLine(drawn, before, { from, to }) {
  const kept = [];
  before.between(from, to, (start, end, value) => void kept.push(value.range(start, end)));
  return drawn.update({ filter: (start, end) => end < from || start > to, add: kept, sort: true });
}

const styled = ViewPlugin.fromClass(Styled, {
  decorations: ({ decorations }) => decorations,
  // A cell must enclose all other marks, which would otherwise split it into two cells.
  provide: (plugin) => EditorView.outerDecorations.of((view) => view.plugin(plugin)?.cells ?? Decoration.none),
  eventObservers: {
    mousedown({ button }) {
      this.went = true;
      if (button !== 0) return; // a context menu may swallow the mouseup
      this.down = true;
      const up = () => {
        this.down = false;
        for (const end of ["mouseup", "dragend"]) removeEventListener(end, up, true);
        setTimeout(() => this.refresh()); // after the click has placed the caret
      };
      for (const end of ["mouseup", "dragend"]) addEventListener(end, up, true);
    },
    compositionend() {
      setTimeout(() => this.refresh(), COMPOSED_MS);
    },
  },
});

// ------------------------------------------------------------------------------------------------------------- writing

const isCode = (state, at) => syntaxTree(state).resolveInner(at, -1).name === "CodeText";

// Where a line's text starts, after the mark of a heading or list item.
function textBegin({ state }, line) {
  const [{ length }, , sign] = LINE.exec(line.text);
  return sign === undefined || isCode(state, line.from + length) ? line.from : line.from + length;
}

// Home goes to the start of the text first, and then to the start of the line.
const goToBegin = (select) => (view) => {
  const { main } = view.state.selection, line = view.state.doc.lineAt(main.head), begin = textBegin(view, line);
  const visual = view.moveToLineBoundary(main, false);
  if (begin === line.from || main.head <= begin || visual.head > begin) return false;
  view.dispatch({ selection: select ? EditorSelection.range(main.anchor, begin) : EditorSelection.cursor(begin),
    scrollIntoView: true, userEvent: "select" });
  return true;
};

// Backspace removes a mark as a whole.
function removeMark(view) {
  const { main } = view.state.selection, line = view.state.doc.lineAt(main.head);
  if (!main.empty || main.head === line.from || main.head !== textBegin(view, line)) return false;
  const from = main.head - LINE.exec(line.text)[2].length;
  view.dispatch({ changes: { from, to: main.head }, userEvent: "delete.backward", scrollIntoView: true });
  return true;
}

// "[] " begins a task, as "- " begins a list.
const quickTask = EditorView.inputHandler.of((view, from, to, text) => {
  const line = view.state.doc.lineAt(from), before = line.text.slice(0, from - line.from);
  const [, indent] = /^(\s*)(?:[-*+] )?\[ ?\]$/.exec(before) ?? [];
  if (text !== " " || from !== to || indent === undefined || isCode(view.state, from)) return false;
  const insert = `${indent}- [ ] `;
  view.dispatch({ changes: { from: line.from, to, insert }, selection: { anchor: line.from + insert.length },
    userEvent: "input.type" });
  return true;
});

const continueMarkup = insertNewlineContinueMarkupCommand({ nonTightLists: false });
const CATCH_UP_MS = 500;

// Enter continues a list, or ends it on an empty item. An empty line must follow the list, or the next paragraph would
// belong to its last item.
function newLine(view) {
  const lineNow = () => view.state.doc.lineAt(view.state.selection.main.head), { number, to, text } = lineNow();
  // On a slow device, the parser may not have reached this line yet.
  if (/^\s*([-*+>]|\d+[.)])/.test(text)) forceParsing(view, to, CATCH_UP_MS);
  if (!continueMarkup(view)) return false;
  const line = lineNow(), hasEnded = line.number === number && line.length === 0;
  if (hasEnded && number > 1 && view.state.doc.line(number - 1).text.trim() !== "")
    view.dispatch(view.state.replaceSelection("\n"), { userEvent: "input", scrollIntoView: true });
  return true;
}

const keys = Prec.high(keymap.of([
  { key: "Enter", run: newLine },
  { key: "Backspace", run: removeMark },
  ...["Home", "Mod-ArrowLeft"].map((key) => ({ key, run: goToBegin(false), shift: goToBegin(true) })),
]));

// A click with Ctrl or Cmd opens a link, as does its arrow.
const following = EditorView.domEventHandlers({
  mousedown(event) {
    const link = event.button === 0 && (event.ctrlKey || event.metaKey) && event.target.closest(".md-link");
    if (!link) return false;
    let next = link;
    while (next !== null && !next.matches(".md-open")) next = next.nextElementSibling;
    next?.click();
    return next !== null;
  },
});

/** Extensions for a read-only text. */
export const markdownShown = [language, styled, following];
export const markdownWritten = [markdownShown, quickTask, keys, formatKeys];
