// SPDX-License-Identifier: MIT
// Binds a weft document to Monaco (0.34 or newer): const stop = bindMonaco(monaco, editor, doc), after
// `await doc.ready`. Provides two-way text sync, undo of the user's own edits only, and other people's cursors.
import { lockWhileForbidden } from "./read_only.js";
import { peopleOf } from "./remote_caret.js";
import { Carets } from "./monaco_carets.js";
import { ModelText } from "./monaco_text.js";

/** @import * as Monaco from "monaco-editor" */
/** @import { Selection, WeftDocument } from "../client/index.js" */

/**
 * @typedef {object} MonacoOptions
 * @property {(cursor: Selection) => void} [tell] Called with your cursor whenever it moves. Default:
 *   `doc.presence.set({ cursor })`.
 */

const BINDING = Symbol.for("weft.monaco"); // on an editor: its binding, whichever copy of this module made it

class Binding {
  /** @type {typeof Monaco} */
  monaco;
  /** @type {Monaco.editor.IStandaloneCodeEditor} */
  editor;
  /** @type {WeftDocument} */
  doc;
  /** @type {(cursor: Selection) => void} */
  tell;
  /** @type {(() => void)[]} */
  stops;
  /** @type {{ text: ModelText, carets: Carets, actions: Monaco.IDisposable[] } | null} */
  attached = null; // null while the editor has no model
  hadFocus = false;
  due = false; // later() is scheduled
  composing = false;

  /**
   * @param {typeof Monaco} monaco
   * @param {Monaco.editor.IStandaloneCodeEditor} editor
   * @param {WeftDocument} doc
   * @param {(cursor: Selection) => void} tell
   */
  constructor(monaco, editor, doc, tell) {
    this.monaco = monaco;
    this.editor = editor;
    this.doc = doc;
    this.tell = tell;
    const later = () => this.later();
    const { Explicit } = monaco.editor.CursorChangeReason;
    const listening = [
      editor.onDidChangeModel(() => this.attach()),
      editor.onDidDispose(() => this.stop()),
      editor.onDidFocusEditorText(later),
      editor.onDidBlurEditorText(() => this.compose(false)),
      editor.onDidCompositionStart(() => this.compose(true)),
      editor.onDidCompositionEnd(() => this.compose(false)),
      editor.onDidChangeCursorSelection(({ reason }) => {
        if (reason === Explicit) this.attached?.text.newGroup("");
        later();
      }),
    ];
    this.stops = [
      doc.on("presence", later),
      doc.on("epoch", later), // new ids, even if the text is the same
      ...listening.map((listener) => () => listener.dispose()),
      lockWhileForbidden(doc, () => {
        const readOnly = editor.getOption(monaco.editor.EditorOption.readOnly);
        editor.updateOptions({ readOnly: true });
        return () => editor.updateOptions({ readOnly });
      }),
    ];
    this.attach();
  }

  stop() {
    for (const stop of this.stops.splice(0)) stop();
    this.detach();
    if (this.editor[BINDING] === this) delete this.editor[BINDING];
  }

  // ------------------------------------------------------------------------------------------------------------ model

  // The editor shows the document, whichever model it is given.
  attach() {
    this.detach();
    const { monaco, editor, doc } = this;
    const model = editor.getModel();
    if (model === null || doc.destroyed) return;
    const text = ModelText.join(monaco, model, doc, this);
    const carets = new Carets(monaco, editor);
    // For buttons, menus and the command palette. Monaco's own commands go to the editor that has the focus.
    const actions = [
      ["undo", "Undo"],
      ["redo", "Redo"],
    ].map(([id, label]) => editor.addAction({ id, label, run: () => text.undo(id, editor) }));
    this.attached = { text, carets, actions };
    this.later();
  }

  detach() {
    if (this.attached === null) return;
    const { text, carets, actions } = this.attached;
    text.leave(this);
    this.attached = null;
    carets.destroy();
    actions.forEach((action) => action.dispose());
  }

  compose(composing) {
    this.composing = composing;
    if (!composing) this.attached?.text.composed();
  }

  /** The text was edited. */
  follow(batch) {
    this.attached?.carets.follow(batch);
    this.later();
  }

  // ---------------------------------------------------------------------------------------------------------- cursors

  // Waits until all listeners have seen an edit. Before that, positions may refer to another text.
  later() {
    if (this.due) return;
    this.due = true;
    queueMicrotask(() => {
      this.due = false;
      if (this.attached === null || this.doc.destroyed) return;
      const { text, carets } = this.attached;
      this.sendCursor(text);
      const others = peopleOf(this.doc, (index) => text.lines.toShown(index));
      carets.draw(others, (offset) => text.position(offset));
    });
  }

  sendCursor(text) {
    const { editor } = this;
    const selection = editor.getSelection();
    this.hadFocus ||= editor.hasTextFocus(); // no cursor until the first focus
    if (!this.hadFocus || selection === null) return;
    const at = (lineNumber, column) => text.documentPlace({ lineNumber, column });
    this.tell({
      anchor: at(selection.selectionStartLineNumber, selection.selectionStartColumn),
      head: at(selection.positionLineNumber, selection.positionColumn),
    });
  }
}

/**
 * Keeps the editor in sync with the document, even when it gets another model. Returns a function that unbinds them. An
 * editor has at most one binding; a new one replaces the old.
 *
 * @param {typeof Monaco} monaco
 * @param {Monaco.editor.ICodeEditor | Monaco.editor.IDiffEditor} editor
 * @param {WeftDocument} doc
 * @param {MonacoOptions} [options]
 * @returns {() => void}
 */
export function bindMonaco(monaco, editor, doc, { tell = (cursor) => doc.presence.set({ cursor }) } = {}) {
  if (doc.destroyed) return () => {}; // in React, an effect may have ended before its document was ready
  // Every editor that Monaco creates has addAction(), but the types that it gives to wrappers don't say so.
  const code = /** @type {Monaco.editor.IStandaloneCodeEditor} */ (
    "getModifiedEditor" in editor ? editor.getModifiedEditor() : editor
  );
  code[BINDING]?.stop();
  const binding = new Binding(monaco, code, doc, tell);
  code[BINDING] = binding;
  return () => binding.stop();
}
