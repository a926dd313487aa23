// SPDX-License-Identifier: MIT
// Documents that belong to other editors: rich text, and the logs of the Yjs provider. This page would show only their
// characters, so it opens them read-only and says why.
import { Compartment, EditorState, Prec } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { notice, unnotice } from "./notices.js";

const RICH = "This document has formatting that this page can't show or edit. Open it in the app that it came from.";
const YJS = "This document belongs to an app that uses Yjs. Open it there to read or edit it.";
const READ_ONLY = [ // still within reach of keys and screen readers
  EditorState.readOnly.of(true), EditorView.editable.of(false), EditorView.contentAttributes.of({ tabindex: "0" }),
];

export class Foreign {
  reason = null; // the sentence that explains it, if the document is foreign
  #lock = new Compartment();
  #loading = false;

  // view() returns the document's editor, or null while there is none. changed(): `reason` has changed.
  // isTrashed(): whether the document is in the trash, which also makes it read-only.
  constructor(doc, view, changed, isTrashed) {
    Object.assign(this, { doc, view, changed, isTrashed });
    this.stop = doc.on("rich", () => this.update());
  }

  /** For a new editor. */
  get extension() {
    return [Prec.highest(this.#lock.of(this.reason === null ? [] : READ_ONLY)),
      EditorView.updateListener.of(({ docChanged }) => docChanged && this.#look())];
  }

  /** Call this when the editor has been created. */
  update() {
    const { doc } = this;
    if (doc.destroyed || this.stop === null) return;
    this.#look();
    const reason = doc.name.endsWith(".yjs") ? YJS : doc.richLoaded && doc.rich.isRich ? RICH
      : this.isTrashed() ? "" : null;
    if (reason === this.reason) return;
    this.reason = reason;
    this.view()?.dispatch({ effects: this.#lock.reconfigure(reason === null ? [] : READ_ONLY) });
    if (!reason) unnotice("foreign");
    else notice("foreign", reason);
    this.changed();
  }

  // Rich text begins with a line end. Only then is it worth loading the code that knows for sure.
  #look() {
    if (this.#loading || this.view()?.state.doc.sliceString(0, 1) !== "\n") return;
    this.#loading = true;
    this.doc.loadRich().then(() => this.update(), () => (this.#loading = false)); // the next change tries again
  }

  close() {
    this.stop();
    this.stop = null;
  }
}
