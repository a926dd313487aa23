// SPDX-License-Identifier: MIT
import type * as monaco from "monaco-editor";
import type { Selection, WeftDocument } from "weft-client";

export interface MonacoOptions {
  /** Called with your cursor whenever it moves. Default: `doc.presence.set({ cursor })`. */
  tell?: (cursor: Selection) => void;
}

/** Keeps an editor in sync with a document. Returns a function that unbinds them. */
export function bindMonaco(
  api: typeof monaco, editor: monaco.editor.ICodeEditor | monaco.editor.IDiffEditor, doc: WeftDocument,
  options?: MonacoOptions,
): () => void;
