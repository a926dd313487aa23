// SPDX-License-Identifier: MIT
import type { Extension, JSONContent } from "@tiptap/core";
import type { WeftDocument } from "weft-client";
import type { WeftOptions } from "./prosemirror.js";

export interface WeftExtensionOptions extends Omit<WeftOptions, "content"> {
  document: WeftDocument;
  /** The first content of a document that is empty, as JSON or HTML. Use this, not the editor's own `content`. */
  content?: JSONContent | string | null;
}

export const Weft: Extension<WeftExtensionOptions>;

declare module "@tiptap/core" {
  interface Commands<ReturnType> {
    weft: {
      /** Undo and redo the user's own edits. */
      undo: () => ReturnType;
      redo: () => ReturnType;
      /** Starts a thread of comments about the selection. */
      addComment: (body: string) => ReturnType;
    };
  }
}
