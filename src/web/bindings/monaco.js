// SPDX-License-Identifier: MIT
// Binds a weft document to Monaco (0.34 or newer): const stop = bindMonaco(monaco, editor, doc), after
// `await doc.ready`. Provides two-way text sync, undo of the user's own edits only, and other people's cursors.
import { lockWhileForbidden } from "./access.js";
import { Carets } from "./monaco_carets.js";
import { ModelText } from "./monaco_text.js";
/** @typedef {typeof import("monaco-editor")} Monaco */
/** @typedef {import("monaco-editor").editor.IStandaloneCodeEditor} Editor */

const BINDING = Symbol.for("weft.monaco"); // on an editor: its binding, whichever copy of this module made it
const NAME_MAX = 40; // characters of a name that are shown

class Binding {
  constructor(monaco, editor, doc, tell) {
    Object.assign(this, { monaco, editor, doc, tell, text: null, hadFocus: false, due: false, composing: false });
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
        if (reason === Explicit) this.text?.newGroup("");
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
    this.text = ModelText.join(monaco, model, doc, this);
    this.carets = new Carets(monaco, editor);
    // For buttons, menus and the command palette. Monaco's own commands go to the editor that has the focus.
    this.actions = [
      ["undo", "Undo"],
      ["redo", "Redo"],
    ].map(([id, label]) => editor.addAction({ id, label, run: () => this.text?.undo(id, editor) }));
    this.later();
  }

  detach() {
    if (this.text === null) return;
    this.text.leave(this);
    this.text = null;
    this.carets.destroy();
    this.actions.forEach((action) => action.dispose());
  }

  compose(composing) {
    this.composing = composing;
    if (!composing) this.text?.composed();
  }

  /** The text was edited. */
  follow(batch) {
    this.carets?.follow(batch);
    this.later();
  }

  // ---------------------------------------------------------------------------------------------------------- cursors

  // Waits until all listeners have seen an edit. Before that, positions may refer to another text.
  later() {
    if (this.due) return;
    this.due = true;
    queueMicrotask(() => {
      this.due = false;
      if (this.text === null || this.doc.destroyed) return;
      this.sendCursor();
      this.draw();
    });
  }

  sendCursor() {
    const { editor, text } = this;
    const selection = editor.getSelection();
    this.hadFocus ||= editor.hasTextFocus(); // no cursor until the first focus
    if (!this.hadFocus || selection === null) return;
    const at = (lineNumber, column) => text.documentPlace({ lineNumber, column });
    this.tell({
      anchor: at(selection.selectionStartLineNumber, selection.selectionStartColumn),
      head: at(selection.positionLineNumber, selection.positionColumn),
    });
  }

  draw() {
    const { text, doc } = this;
    const place = (position) => text.lines.toShown(position);
    const others = doc.presence.others
      .filter(({ cursor }) => cursor)
      .map(({ id, name, color, cursor }) => ({
        id,
        color,
        name: String(name ?? "").slice(0, NAME_MAX),
        anchor: place(cursor.anchor),
        head: place(cursor.head),
      }));
    this.carets.draw(others, (offset) => text.position(offset));
  }
}

/**
 * Keeps the editor in sync with the document, even when it gets another model. Returns a function that unbinds them. An
 * editor has at most one binding; a new one replaces the old.
 *
 * @param {Monaco} monaco
 * @param {Editor} editor
 * @param {object} doc The result of connect().
 */
export function bindMonaco(monaco, editor, doc, { tell = (cursor) => doc.presence.set({ cursor }) } = {}) {
  if (doc.destroyed) return () => {}; // in React, an effect may have ended before its document was ready
  editor = editor.getModifiedEditor?.() ?? editor; // of a diff editor
  editor[BINDING]?.stop();
  const binding = new Binding(monaco, editor, doc, tell);
  editor[BINDING] = binding;
  return () => binding.stop();
}
