// SPDX-License-Identifier: MIT
// The editor for plain documents: CodeMirror with line wrapping, right-to-left lines, search, and marked ranges that
// move with the text. It is loaded only for those. rich/editor.js has the same two classes for rich documents.
import {
  getSearchQuery,
  openSearchPanel,
  search,
  searchKeymap,
  searchPanelOpen,
  SearchQuery,
  setSearchQuery,
} from "@codemirror/search";
import { Compartment, EditorState, Prec, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, dropCursor, keymap, placeholder, ViewPlugin } from "@codemirror/view";
import { catchUp, shownAt, weft } from "../../bindings/codemirror.js";
import { difference, LineEnds, shown } from "../../bindings/kit.js";
import { returnFocusWith } from "../shell/dialogs.js";
import { $, element, LEAVING } from "../shell/dom.js";
import { relocate } from "./map_selection.js";
import { plainKeys } from "./plain_keys.js";

/** @import { Extension, StateEffectType } from "@codemirror/state" */
/** @import { DecorationSet } from "@codemirror/view" */
/** @import { Content, Piece } from "../history/history_view.js" */
/** @import { Place } from "../shell/server_rendered_text.js" */
/** @import { DocumentView } from "./document_view.js" */

const PAUSE_MS = 200; // wait for a pause in typing: searching a long text takes a moment
const READ_ONLY = [EditorState.readOnly.of(true), EditorView.editable.of(false)];

/** @type {StateEffectType<DecorationSet>} */
const setMarks = StateEffect.define();
const marks = StateField.define({
  create: () => Decoration.none,
  update: (value, { changes, effects }) =>
    effects.reduce((now, effect) => (effect.is(setMarks) ? effect.value : now), value.map(changes)),
  provide: (field) => EditorView.decorations.from(field),
});

// Replaces the marks of one kind. ranges: [{ index, length, attributes }].
function markRanges(view, ranges, kind = "") {
  const made = ranges
    .filter(({ length }) => length > 0)
    .map(({ index, length, attributes }) => Decoration.mark({ attributes, kind }).range(index, index + length));
  const filter = (from, to, { spec }) => spec.kind !== kind;
  view.dispatch({ effects: setMarks.of(view.state.field(marks).update({ filter, add: made, sort: true })) });
}

// CodeMirror's search lacks this message.
function showNoResults(view) {
  const panel = view.dom.querySelector(".cm-search");
  const query = getSearchQuery(view.state);
  if (panel === null) return;
  let status = panel.querySelector("[role=status]");
  if (status === null) panel.querySelector("[name=search]").after((status = element("span", { role: "status" })));
  const text = query.valid && query.getCursor(view.state).next().done ? "No results" : "";
  if (status.textContent !== text) status.textContent = text;
}

const noResults = ViewPlugin.define((view) => {
  let timer;
  return {
    update({ docChanged, state, transactions }) {
      const queryChanged = transactions.some(({ effects }) => effects.some((effect) => effect.is(setSearchQuery)));
      if (!searchPanelOpen(state) || (!queryChanged && !docChanged)) return;
      clearTimeout(timer);
      timer = setTimeout(showNoResults, PAUSE_MS, view);
    },
    destroy: () => clearTimeout(timer),
  };
});

// The panel ignores the option `literal`, and would read D:\notes\temp as a line end and a tab.
const literalQueries = EditorState.transactionExtender.of(({ effects }) => {
  const query = effects.findLast((effect) => effect.is(setSearchQuery))?.value;
  return query ? { effects: setSearchQuery.of(new SearchQuery({ ...query, literal: true })) } : null;
});

const phrases = EditorState.phrases.of({
  next: "Next",
  previous: "Previous",
  replace: "Replace",
  "replace all": "Replace all",
  "match case": "Match case",
  "by word": "Whole word",
});

const common = [
  phrases,
  marks,
  EditorView.lineWrapping,
  EditorView.perLineTextDirection.of(true),
  search({ top: true, literal: true }),
  literalQueries,
  noResults,
  keymap.of(searchKeymap),
  EditorState.lineSeparator.of("\n"),
];

// Without this, the browser puts the caret at the start of the text, and the view follows it if it has not yet noticed
// that the selection had left.
function refocus(view) {
  const { anchor, head } = view.state.selection.main;
  const [from, to] = [anchor, head].map((position) => view.domAtPos(position));
  getSelection()?.setBaseAndExtent(from.node, from.offset, to.node, to.offset);
  view.focus();
}

class Text {
  /** @readonly */
  kind = "plain";

  /**
   * @param {string} label
   * @param {string} text
   * @param {Extension} extensions
   */
  constructor(label, text, extensions) {
    const view = new EditorView({
      parent: $("paper"),
      doc: shown(text),
      extensions: [
        extensions,
        common,
        EditorView.contentAttributes.of({ "aria-label": label, lang: "", tabindex: "0" }),
      ],
    });
    this.view = view;
    this.dom = view.dom;
    returnFocusWith(view.contentDOM, () => refocus(view));
  }

  /** The caret's index in the text as it is shown. */
  get caret() {
    return this.view.state.selection.main.head;
  }

  /** @returns {Place} */
  get place() {
    const { scrollDOM, documentTop, state } = this.view;
    const edge = scrollDOM.getBoundingClientRect().top - documentTop;
    const { from, top } = this.view.lineBlockAtHeight(edge);
    return { top: scrollDOM.scrollTop, line: state.doc.lineAt(from).number - 1, below: top - edge, caret: this.caret };
  }

  /**
   * Scrolls to where the reader was.
   * @param {Place} place
   */
  scrollTo({ line, below, caret }) {
    const { view } = this;
    const { doc } = view.state;
    const { from } = doc.line(Math.min(line + 1, doc.lines));
    view.dispatch({ selection: { anchor: Math.min(caret ?? from, doc.length) } });
    view.dispatch({ effects: EditorView.scrollIntoView(from, { y: "start" }) });
    view.coordsAtPos(from); // makes the view measure the lines that it scrolled to
    const now = view.lineBlockAt(from).top + view.documentTop - view.scrollDOM.getBoundingClientRect().top;
    view.scrollDOM.scrollTop += now - below;
  }

  /**
   * Opens Find, and goes to the first match of `text` if there is one.
   * @param {string | null} [text]
   */
  search(text = null) {
    const anchor = text === null ? -1 : this.view.state.doc.toString().indexOf(text);
    if (text !== null && anchor >= 0)
      this.view.dispatch({ selection: { anchor, head: anchor + text.length }, scrollIntoView: true });
    openSearchPanel(this.view);
  }

  focus() {
    this.view.focus();
  }

  destroy() {
    this.view.destroy();
  }
}

/** Edits the document of a DocumentView. */
export class Editor extends Text {
  /** @type {Compartment} */
  #lock;
  /** @type {DocumentView["reading"]} */
  #reading;

  /** @param {DocumentView} sheet */
  constructor(sheet) {
    const { doc } = sheet;
    const lock = new Compartment();
    super("Text", doc.text.toString(), [
      weft(doc, { names: "beside", failed: () => sheet.onEditFailed() }),
      Prec.highest(lock.of([])),
      dropCursor(),
      placeholder("Start writing."),
      plainKeys,
      EditorView.contentAttributes.of({
        spellcheck: "true",
        autocorrect: "on",
        autocapitalize: "sentences",
        "aria-description": LEAVING,
      }),
    ]);
    this.#lock = lock;
    this.#reading = sheet.reading;
  }

  /** @param {boolean} locked */
  set locked(locked) {
    if (locked !== (this.#lock.get(this.view.state) === READ_ONLY))
      this.view.dispatch({ effects: this.#lock.reconfigure(locked ? READ_ONLY : []) });
  }

  /** @param {boolean} hidden */
  set hidden(hidden) {
    this.dom.hidden = hidden;
    this.view.requestMeasure();
  }

  get selectedText() {
    const { state } = this.view;
    return state.sliceDoc(state.selection.main.from, state.selection.main.to);
  }

  /**
   * Moves the caret to an index of the document's text.
   * @param {number} index
   */
  goTo(index) {
    catchUp(this.view);
    this.#select(shownAt(this.view, index));
  }

  /**
   * Highlights ranges of the document's text, instead of the earlier ones of that kind.
   * @param {{ index: number, length: number, isCurrent?: boolean }[]} ranges
   * @param {"merged" | "conflict"} kind
   */
  highlight(ranges, kind = "merged") {
    catchUp(this.view);
    markRanges(
      this.view,
      ranges.map(({ index, length, isCurrent }) => {
        const [from, to] = [index, index + length].map((position) => shownAt(this.view, position));
        return { index: from, length: to - from, attributes: { class: isCurrent ? `${kind} current-place` : kind } };
      }),
      kind,
    );
  }

  /**
   * Moves the caret to a highlight. After the last one, numbers start over.
   * @param {number} number
   */
  goToHighlight(number) {
    const { state } = this.view;
    const starts = [];
    state.field(marks).between(0, state.doc.length, (from, to, { spec }) => {
      if (spec.kind === "merged") starts.push(from);
    });
    if (starts.length > 0) this.#select(starts[number % starts.length]);
  }

  #select(anchor) {
    this.#reading.showSource();
    this.view.dispatch({ selection: { anchor }, scrollIntoView: true });
    this.view.focus();
  }
}

/** Shows a text that cannot be changed: a version, or the latest text for a view link. */
export class Reader extends Text {
  #ends = new LineEnds("");

  /** @param {string} label */
  constructor(label) {
    super(label, "", READ_ONLY);
  }

  /** @param {Content} content */
  show({ text }) {
    this.#ends = new LineEnds(text);
    const [before, after] = [this.view.state.doc.toString(), shown(text)];
    const { main } = this.view.state.selection;
    const [anchor, head] = [main.anchor, main.head].map((index) => relocate(before, after, index, index < main.to));
    this.view.dispatch({
      selection: { anchor, head },
      changes: difference(before, after).map((change) => ({
        from: change.index,
        to: change.index + change.deleted,
        insert: change.text,
      })),
    });
  }

  /**
   * Marks pieces of the text.
   * @param {Piece[]} pieces
   */
  mark(pieces) {
    markRanges(
      this.view,
      pieces.map((piece) => ({ ...piece, ...this.#ends.rangeToShown(piece) })),
    );
  }

  /** Scrolls to the first of the marks. */
  reveal() {
    const { view } = this;
    const { value, from } = view.state.field(marks).iter();
    const yMargin = view.scrollDOM.clientHeight / 4;
    if (value !== null) view.dispatch({ effects: EditorView.scrollIntoView(from, { yMargin }) });
  }
}
