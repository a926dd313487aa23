// SPDX-License-Identifier: MIT
// CodeMirror as the page uses it: plain text with line wrapping, right-to-left lines, search, and marked ranges that
// move with the text.
import { defaultKeymap, indentLess, indentMore, insertTab } from "@codemirror/commands";
import { indentUnit } from "@codemirror/language";
import { searchKeymap } from "@codemirror/search";
import { EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, dropCursor, keymap, placeholder } from "@codemirror/view";
import { shown } from "../bindings/line_ends.js";
import { markdownShown, markdownWritten } from "./markdown.js";
import { goToPlace } from "./place.js";
import { searching } from "./search.js";

const AROUND_PX = 90;
const EMPTY = "Start writing. Type # for a heading, - for a list, [] for a task.";

const setMarks = StateEffect.define();
const marks = StateField.define({
  create: () => Decoration.none,
  update: (value, { changes, effects }) =>
    effects.reduce((now, effect) => (effect.is(setMarks) ? effect.value : now), value.map(changes)),
  provide: (field) => EditorView.decorations.from(field),
});

const theme = EditorView.theme({
  "&": { height: "100%", backgroundColor: "var(--paper)", color: "var(--ink)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "inherit", overflowX: "hidden" },
  ".cm-content": { caretColor: "var(--accent)" },
  ".cm-placeholder": { color: "var(--quiet)" },
  ".cm-panels": { backgroundColor: "var(--back)", color: "var(--ink)", borderColor: "var(--line)" },
  ".cm-panel .cm-textfield": {
    border: "1px solid var(--line)", backgroundColor: "var(--raised)", fontSize: "1rem",
  },
  ".cm-panel .cm-button": {
    border: "1px solid var(--line)", borderRadius: "var(--round)", background: "var(--raised)", fontSize: ".875rem",
  },
  ".cm-panel.cm-search": {
    display: "flex", flexWrap: "wrap", alignItems: "center", gap: ".375rem",
    padding: ".5rem max(3.5rem, calc((100% - 44rem) / 2)) .5rem max(1.25rem, calc((100% - 44rem) / 2))",
    "& br, & label:nth-of-type(n + 2), & [name=select]": { display: "none" },
    "& .cm-textfield": { flex: "1 1 14rem", width: "auto", margin: 0 },
    "& .cm-button": { margin: 0 },
    "& [role=status]:not(:empty)": { margin: "0 .25rem" },
    "& [role=status]": { color: "var(--bad)", fontSize: ".875rem" },
    "& label": { fontSize: ".875rem" },
    "& [name=close]": { top: ".5rem", right: ".75rem", width: "var(--touch)", minHeight: "var(--touch)" },
  },
  ".cm-searchMatch": { backgroundColor: "var(--mark)" },
  ".cm-searchMatch.cm-searchMatch-selected": { outline: "2px solid var(--accent)", backgroundColor: "var(--mark)" },
});

// Tab nests a list item under the one above. Escape, then Tab moves to the next control; CodeMirror does that itself.
const ITEM = /^[\s>]*([-*+]|\d+[.)]) /;
const isItem = ({ doc, selection: { main } }) => ITEM.test(doc.lineAt(main.head).text);
const tab = { key: "Tab", run: (view) => (isItem(view.state) ? indentMore : insertTab)(view), shift: indentLess };

const phrases = EditorState.phrases.of({
  next: "Next", previous: "Previous", replace: "Replace", "replace all": "Replace all", "match case": "Match case",
});

const common = [
  theme, phrases, marks, EditorView.lineWrapping, EditorView.perLineTextDirection.of(true),
  searching, EditorState.lineSeparator.of("\n"),
];

/** Creates an editor in `parent`. place: the scroll position (place.js). */
export function editorView(parent, text, label, extensions, place = null) {
  const view = new EditorView({ parent, doc: shown(text), extensions: [
    extensions, markdownWritten, common, dropCursor(), placeholder(EMPTY), indentUnit.of("\t"),
    keymap.of([tab, ...defaultKeymap, ...searchKeymap]),
    EditorView.contentAttributes.of({ "aria-label": label, spellcheck: "true", autocapitalize: "sentences",
      "aria-description": "To leave the text, press Escape, then Tab." }),
  ] });
  if (place !== null) goToPlace(view, place);
  return view;
}

/** Shows a text that cannot be changed. */
export function readerView(parent, label) {
  return new EditorView({ parent, extensions: [
    markdownShown, common, EditorState.readOnly.of(true), EditorView.editable.of(false), keymap.of(searchKeymap),
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
  ] });
}

/** An effect that replaces the marked ranges. ranges: [{ index, length, className, color, name }], in order. */
export function markRanges(ranges) {
  const made = ranges.filter(({ length }) => length > 0).map(({ index, length, className, color, name }) =>
    Decoration.mark({ class: className, attributes: color ? { title: name, style: `--color: ${color}` } : {} })
      .range(index, index + length));
  return setMarks.of(Decoration.set(made));
}

/** An effect that scrolls just enough to show the end of a range, with a few lines around it. */
export const reveal = ({ index, length }) => EditorView.scrollIntoView(index + length, { yMargin: AROUND_PX });

/** Where the marks are now, [from, to] each. */
export function markedRanges(view) {
  const ranges = [];
  view.state.field(marks).between(0, view.state.doc.length, (from, to) => void ranges.push([from, to]));
  return ranges;
}

/**
 * Focuses a view and restores its selection. Otherwise the browser puts the caret at the start of the text, and the
 * view follows it if it has not yet noticed that the selection had left.
 */
export function refocus(view) {
  const { anchor, head } = view.state.selection.main;
  const [from, to] = [anchor, head].map((position) => view.domAtPos(position));
  getSelection().setBaseAndExtent(from.node, from.offset, to.node, to.offset);
  view.focus();
}
