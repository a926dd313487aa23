// SPDX-License-Identifier: MIT
// Binds a weft document to Tiptap. It replaces Tiptap's own history, so turn that off.
//
//     new Editor({ extensions: [StarterKit.configure({ undoRedo: false }), Weft.configure({ document: doc })] });
import { createDocument, Extension } from "@tiptap/core";
import { addComment, redo, undo, weft } from "./prosemirror.js";

/** @import { JSONContent } from "@tiptap/core" */
/** @import { WeftDocument } from "../client/index.js" */
/** @import { WeftOptions } from "./prosemirror.js" */

/**
 * @typedef {object} DocumentOptions
 * @property {WeftDocument | null} document The result of connect(). You must set it.
 * @property {JSONContent | string | null} [content] The first content of a document that is empty, as JSON or HTML. Use
 *   this, not the editor's own `content`.
 */
/** @typedef {Omit<WeftOptions, "content"> & DocumentOptions} WeftExtensionOptions */

// Undo dispatches by itself, which makes the transaction of Tiptap's command stale.
const stepCommand =
  (command) =>
  () =>
  ({ editor, tr, dispatch }) => {
    if (dispatch) tr.setMeta("preventDispatch", true);
    return command(editor.state, dispatch);
  };

/** @type {Extension<WeftExtensionOptions, unknown>} */
export const Weft = Extension.create({
  name: "weft",
  priority: 1000,

  /** @returns {WeftExtensionOptions} */
  addOptions: () => ({ document: null, content: null, cursors: true, highlightComments: true, failed: undefined }),

  addProseMirrorPlugins() {
    const {
      editor,
      options: { document, content, ...options },
    } = this;
    if (!document) throw new TypeError("weft: use Weft.configure({ document }) with the result of connect()");
    for (const { name } of editor.extensionManager.extensions)
      if (name === "undoRedo" || name === "history")
        console.warn(`weft: Tiptap's history conflicts with Weft's; use StarterKit.configure({ ${name}: false })`);
    const json = typeof content === "string" ? createDocument(content, editor.schema).toJSON() : content;
    return [weft(document, { ...options, content: json })];
  },

  addCommands: () => ({
    undo: stepCommand(undo),
    redo: stepCommand(redo),
    addComment:
      (body) =>
      ({ state, dispatch }) =>
        addComment(body)(state, dispatch),
  }),

  addKeyboardShortcuts() {
    // The keys count as handled even if there is nothing to undo, or the browser would change the text itself.
    const run = (name) => () => this.editor.commands[name]() || true;
    return { "Mod-z": run("undo"), "Shift-Mod-z": run("redo"), "Mod-y": run("redo") };
  },
});
