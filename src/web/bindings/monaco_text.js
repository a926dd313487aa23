// SPDX-License-Identifier: MIT
// Syncs a document's text with a Monaco model, which one or more editors show.
//
//     somebody types, pastes, formats        -> the model    -> typed()    -> the document -> everybody
//     somebody else writes, an edit is undone -> the document -> received() -> the model
//
// Listeners to an edit may edit too. We may then get the second edit before the first, or get one while the other side
// is ahead. Anything but the plain next edit waits until all listeners have run, and is then found by comparing texts.
//
// While someone composes a word with an input method, the browser needs that line to stay untouched, so remote edits to
// it wait until the word is done. Meanwhile, an alignment maps the model's edits to the document.
//
// A model has one kind of line end for all lines, which may be changed at any time; the document keeps its own.
import { difference } from "../client/text_diff.js";
import { Alignment } from "./ime_alignment.js";
import { batchOf, positionAfter } from "./batch.js";
import { LineEnds, shown } from "./line_ends.js";

/** @import * as Monaco from "monaco-editor" */
/** @import { Change, WeftDocument } from "../client/index.js" */

/** @typedef {{ editor: Monaco.editor.ICodeEditor, composing: boolean, follow(batch: Change[]): void }} User */

const TEXT = Symbol.for("weft.monaco.text"); // on a model
const HALF = /[\ud800-\udfff]/gu; // of a surrogate pair; a document has none
const IMMEDIATE = 1; // Monaco's ScrollType

function linesOf(text) {
  const ends = new LineEnds(text);
  ends.begin(text);
  return ends;
}

export class ModelText {
  /** @type {typeof Monaco} */
  monaco;
  /** @type {Monaco.editor.ITextModel} */
  model;
  /** @type {WeftDocument} */
  doc;
  /** @type {Set<User>} */
  users = new Set();
  /** @type {(() => void)[]} */
  stops;
  /** @type {number} */
  version;
  /** @type {LineEnds} */
  lines; // of the text that the model had at `version`
  kind = ""; // of the edits in the current undo step
  /** @type {Monaco.editor.ICodeEditor | null} */
  undoing = null;
  ended = false;
  /** @type {Alignment | null} */
  alignment = null; // between `seen`, the model's earlier text, and the document; null: they are equal
  seen = "";
  due = false; // catchUp() is scheduled
  lost = false; // only the document is known to be right
  sent = false; // the document has yet to report our own edit
  showing = false; // the model has yet to report the edit that we applied

  /**
   * Adds an editor. A model is bound to one document, the one given last.
   * @param {typeof Monaco} monaco
   * @param {Monaco.editor.ITextModel} model
   * @param {WeftDocument} doc
   * @param {User} user
   * @returns {ModelText}
   */
  static join(monaco, model, doc, user) {
    if (model[TEXT]?.doc !== doc) {
      model[TEXT]?.end();
      model[TEXT] = new ModelText(monaco, model, doc);
    }
    model[TEXT].users.add(user);
    return model[TEXT];
  }

  /**
   * @param {typeof Monaco} monaco
   * @param {Monaco.editor.ITextModel} model
   * @param {WeftDocument} doc
   */
  constructor(monaco, model, doc) {
    this.monaco = monaco;
    this.model = model;
    this.doc = doc;
    this.lines = linesOf(doc.text.toString());
    const { LF, CRLF } = monaco.editor.EndOfLineSequence;
    const { text } = this.lines;
    model.setEOL(text[text.indexOf("\n") - 1] === "\r" ? CRLF : LF);
    this.version = model.getVersionId();
    const listener = model.onDidChangeContent((event) => this.typed(event));
    this.stops = [doc.on("change", (event) => this.received(event)), () => listener.dispose()];
    this.takeOverUndo();
    this.catchUp(true);
  }

  leave(user) {
    this.users.delete(user);
    if (this.users.size === 0) this.end();
  }

  end() {
    if (this.ended) return;
    if (this.alignment !== null && !this.model.isDisposed()) this.catchUp();
    this.ended = true;
    for (const stop of this.stops) stop();
    delete this.model[TEXT];
  }

  // ------------------------------------------------------------------------------------------------------------- undo

  // Every way to undo in Monaco ends in the model's methods, which would undo other people's edits too.
  takeOverUndo() {
    const { model, doc } = this;
    const own = {
      undo: () => this.undo("undo"),
      redo: () => this.undo("redo"),
      canUndo: () => doc.undo.canUndo,
      canRedo: () => doc.undo.canRedo,
    };
    Object.assign(model, own);
    this.stops.push(() => {
      for (const name of Object.keys(own)) delete model[name];
      // Its own steps don't account for remote edits. Monaco has no public way to drop them.
      if (!model.isDisposed()) Reflect.get(model, "_commandManager")?.clear();
    });
  }

  /** Starts a new undo step when the user switches between typing and deleting, or moves the cursor. */
  newGroup(kind) {
    if (this.kind !== kind) this.doc.undo.stop();
    this.kind = kind;
  }

  /**
   * @param {string} name "undo" or "redo"
   * @param {Monaco.editor.ICodeEditor | null} editor where it was asked for
   */
  undo(name, editor = null) {
    if (this.doc.destroyed || !this.mayWrite(editor)) return;
    this.undoing = editor;
    try {
      this.doc.undo[name]();
    } finally {
      this.undoing = null;
    }
  }

  /**
   * Whether people may write in an editor; null: in any that shows the model.
   * @param {Monaco.editor.ICodeEditor | null} editor
   */
  mayWrite(editor = null) {
    const { readOnly } = this.monaco.editor.EditorOption;
    return (editor === null ? [...this.users].map((user) => user.editor) : [editor]).some(
      (each) => !each.getOption(readOnly),
    );
  }

  // -------------------------------------------------------------------------------------------------------- positions

  // A place is an offset in the shown text, where each line end is one character.

  place({ lineNumber, column }) {
    const wide = this.model.getEOL().length - 1;
    return this.model.getOffsetAt({ lineNumber, column }) - wide * (lineNumber - 1);
  }

  position(place) {
    const { model } = this;
    if (model.getEOL() === "\n") return model.getPositionAt(place);
    let low = 1;
    let high = model.getLineCount();
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.place({ lineNumber: middle, column: 1 }) <= place) low = middle;
      else high = middle - 1;
    }
    return model.validatePosition({ lineNumber: low, column: place - this.place({ lineNumber: low, column: 1 }) + 1 });
  }

  /** Where a position of the model is in the document. */
  documentPlace(position) {
    const place = this.place(position);
    return this.lines.toDocument(this.alignment?.after(place) ?? place);
  }

  // --------------------------------------------------------------------------------------- from the model to everybody

  typed({ versionId, changes, eol, isEolChange, isFlush }) {
    if (this.doc.destroyed) {
      this.end();
      return;
    }
    if (this.alignment !== null || versionId !== this.version + 1 || versionId !== this.model.getVersionId()) {
      this.catchUpSoon();
      return;
    }
    if (this.showing || isEolChange) {
      this.showing = false;
      this.version = versionId;
      return;
    }
    if (!this.mayWrite()) {
      this.catchUpSoon(true); // an app may set a text that it read before others edited it
      return;
    }
    if (this.doc.text.length !== this.lines.text.length || changes.some(({ text }) => text.search(HALF) >= 0)) {
      this.catchUpSoon();
      return;
    }
    this.version = versionId;
    if (isFlush) {
      // a file was loaded, with its line ends
      const edits = difference(this.lines.text, changes[0].text);
      this.lines = linesOf(changes[0].text);
      this.follow(edits);
      this.send(edits);
      return;
    }
    const wide = eol.length - 1;
    const batch = batchOf(
      changes.map(({ range, rangeOffset, rangeLength, text }) => ({
        index: rangeOffset - wide * (range.startLineNumber - 1),
        deleted: rangeLength - wide * (range.endLineNumber - range.startLineNumber),
        text: shown(text),
      })),
    );
    const { text } = this.lines;
    this.newGroup(batch.every((edit) => edit.text === "") ? "delete" : "input");
    this.follow(batch);
    this.send(
      this.lines
        .typedBatch(batch)
        .reverse()
        .flatMap(({ index, deleted, text: typed }) =>
          difference(text.slice(index, index + deleted), typed).map((edit) => ({ ...edit, index: index + edit.index })),
        ),
    );
  }

  // Applies edits to the document, in order.
  send(edits) {
    if (edits.length === 0) return;
    this.sent = true;
    try {
      this.doc.transact(() => {
        for (const { index, deleted, text } of edits) this.doc.text.replace(index, deleted, text);
      }, this);
    } catch (error) {
      // the document is right, the model is not
      console.error(error);
      this.catchUpSoon(true);
    }
  }

  // --------------------------------------------------------------------------------------- from everybody to the model

  received({ changes, origin, source }) {
    if (source === this) {
      this.sent = false;
      return;
    }
    if (this.sent || changes === null) {
      // our edit was a part of somebody else's transact()
      this.catchUpSoon(true);
      return;
    }
    const edits = batchOf(changes);
    if (this.alignment !== null || this.model.getVersionId() !== this.version || this.isComposed(edits)) {
      const alignment = this.catchUpSoon();
      for (const change of changes) alignment.editedThere(this.lines.receivedBatch([change])[0]);
      return;
    }
    const batch = this.lines.receivedBatch(edits);
    this.show(batch);
    if (origin === "undo" && batch.length > 0) this.reveal(batch);
  }

  // Changes the model. Carets and selections stay between the same characters, and lines stay put on screen.
  show(batch) {
    const { model } = this;
    const version = model.getVersionId() + 1;
    const keep = [...this.users].map(({ editor }) => this.keep(editor, batch));
    this.showing = true;
    try {
      model.applyEdits(
        batch.map(({ index, deleted, text }) => ({
          range: this.monaco.Range.fromPositions(this.position(index), this.position(index + deleted)),
          text,
        })),
      );
    } finally {
      this.showing = false;
    }
    if (model.getVersionId() === version) keep.forEach((restore) => restore());
    this.follow(batch);
  }

  // Returns a function that restores an editor's selections and scroll position after a batch.
  keep(editor, batch) {
    const { Selection } = this.monaco;
    const selections = (editor.getSelections() ?? []).map((selection) => {
      const [from, to] = [selection.getStartPosition(), selection.getEndPosition()].map((at) => this.place(at));
      const end = positionAfter(batch, to);
      const start = from === to ? end : Math.min(positionAfter(batch, from, true), end);
      return { start, end, direction: selection.getDirection() };
    });
    // A drop moves whatever is at the lines and columns where the drag began. Monaco has no public way to correct them.
    const drag = editor.getContribution("editor.contrib.dragAndDrop");
    const dragged = drag?._dragSelection;
    const draggedIndex = dragged ? editor.getSelections().findIndex((each) => each.equalsSelection(dragged)) : -1;
    const scrolled = editor.getScrollTop();
    const first = editor.getVisibleRanges()[0]?.getStartPosition();
    const top =
      first && scrolled > 0
        ? { place: positionAfter(batch, this.place(first)), hidden: scrolled - this.topOf(editor, first) }
        : null;
    return () => {
      const now = selections.map(({ start, end, direction }) => {
        const [from, to] = [this.position(start), this.position(end)];
        return Selection.createWithDirection(from.lineNumber, from.column, to.lineNumber, to.column, direction);
      });
      if (now.length > 0 && !this.monaco.Selection.selectionsArrEqual(now, editor.getSelections()))
        editor.setSelections(now);
      if (draggedIndex >= 0) drag._dragSelection = now[draggedIndex];
      const scroll = top && this.topOf(editor, this.position(top.place)) + top.hidden;
      if (top && scroll !== editor.getScrollTop()) editor.setScrollTop(scroll, IMMEDIATE);
    };
  }

  topOf(editor, { lineNumber, column }) {
    return editor.getTopForPosition(lineNumber, column);
  }

  // Moves the cursor to where an undo changed something.
  reveal(batch) {
    const last = batch.at(-1);
    const end = this.position(positionAfter(batch, last.index + last.deleted, true));
    for (const { editor } of this.users) {
      if (editor !== this.undoing && !editor.hasTextFocus()) continue;
      editor.setPosition(end);
      editor.revealPositionInCenterIfOutsideViewport(end);
    }
  }

  follow(batch) {
    for (const user of this.users) user.follow(batch);
  }

  // -------------------------------------------------------------------------------------------------- after listeners

  // Returns the alignment that holds until then.
  catchUpSoon(lost = false) {
    this.lost ||= lost;
    if (this.alignment === null) this.seen = shown(this.lines.text);
    if (!this.due) queueMicrotask(() => this.due && this.catchUp());
    this.due = true;
    return (this.alignment ??= new Alignment());
  }

  // Finds the model's edits since `seen`, repeats them in the document, then updates the model with what it lacks.
  // lost: discard the model's differences instead of treating them as edits.
  catchUp(lost = this.lost) {
    if (this.ended || this.doc.destroyed) return;
    const { model } = this;
    const now = model.getValue(this.monaco.editor.EndOfLinePreference.LF);
    const whole = now.replace(HALF, "\ufffd");
    let edits = [];
    if (lost) {
      this.lines = linesOf(this.doc.text.toString());
      this.alignment = new Alignment();
      for (const change of difference(whole, shown(this.lines.text))) this.alignment.editedThere(change);
    } else {
      const [edit] = difference(this.seen, whole);
      if (edit && this.alignment) edits = this.alignment.editedHere(edit).map((each) => this.lines.typed(each));
    }
    this.due = this.lost = this.sent = false;
    this.seen = whole;
    this.version = model.getVersionId();
    if (![...this.users].some(({ composing }) => composing)) {
      this.alignment = null;
      const batch = difference(now, shown(this.lines.text));
      if (batch.length > 0) this.show(batch);
    }
    this.send(edits);
  }

  /** Called when a composition ends. */
  composed() {
    if (this.alignment !== null) this.catchUpSoon();
  }

  // Whether edits to the document touch a line where someone is composing.
  isComposed(edits) {
    return [...this.users].some(({ composing, editor }) => {
      const selection = composing && editor.getSelection();
      if (!selection) return false;
      const { startLineNumber, endLineNumber } = selection;
      const [start, end] = [
        [startLineNumber, 1],
        [endLineNumber, this.model.getLineMaxColumn(endLineNumber)],
      ].map(([lineNumber, column]) => this.lines.toDocument(this.place({ lineNumber, column })));
      return edits.some(({ index, deleted }) => index <= end && index + deleted >= start);
    });
  }
}
