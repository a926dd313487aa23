// SPDX-License-Identifier: MIT
// Adds the extension's commands to Tiptap's types, which JSDoc cannot do. tsc checks tiptap.js against this.
import "@tiptap/core";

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
