// SPDX-License-Identifier: MIT
// The page for bindings_codemirror.mjs.
import { defaultKeymap } from "@codemirror/commands";
import { Compartment, EditorState, Prec } from "@codemirror/state";
import { EditorView, ViewPlugin, keymap } from "@codemirror/view";
import { weft } from "../../src/web/bindings/codemirror.js";
import { serve } from "./support/bindings_page.js";

function codemirror(doc, options = { apart: 0 }) {
  const ofApp = new Compartment();
  const view = new EditorView({
    doc: doc.text.toString(), extensions: [weft(doc, options), keymap.of(defaultKeymap), ofApp.of([])],
    parent: document.body,
  });
  return {
    view, stop: () => view.destroy(), shown: () => view.state.sliceDoc(), focus: () => view.focus(),
    select: (anchor, head) => view.dispatch({ selection: { anchor, head } }),
    edit: (from, to, insert) => view.dispatch({ changes: { from, to, insert } }),
    point(at) {
      const { left, top, bottom } = view.coordsAtPos(at);
      return [left, (top + bottom) / 2];
    },
    extend: (extension) => view.dispatch({ effects: ofApp.reconfigure(extension) }),
  };
}

// Enter as in @codemirror/lang-markdown, which removes the spaces before the caret.
const trimmingEnter = Prec.high(keymap.of([{
  key: "Enter",
  run({ state, dispatch }) {
    const to = state.selection.main.head, from = state.sliceDoc(0, to).replace(/ +$/, "").length;
    dispatch({ changes: { from, to, insert: "\n" }, selection: { anchor: from + 1 }, userEvent: "input" });
    return true;
  },
}]));

Object.assign(globalThis, { EditorState, EditorView, ViewPlugin, trimmingEnter, weft });
serve({
  codemirror: (doc) => codemirror(doc),
  heard(doc) {
    doc.on("change", ({ origin }) => origin === "remote" && doc.heard?.());
    return codemirror(doc);
  },
  beside: (doc) => codemirror(doc, { apart: 0, names: "beside" }),
  patient: (doc) => ({ ...codemirror(doc, {}), late: true }), // as in a page: others' edits are shown a moment later
});
