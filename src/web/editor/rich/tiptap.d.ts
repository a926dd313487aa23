// SPDX-License-Identifier: MIT
// What the page adds to Tiptap's editor.
import type { WeftDocument } from "../../client/index.js";
import type { Editor as RichEditor } from "./editor.js";

declare module "@tiptap/core" {
  interface Editor {
    /** The page's editor around this one, for tools. An editor that only shows a text has no tools, and lacks it. */
    rich: RichEditor;
  }

  interface Storage {
    image: { doc: WeftDocument };
    suggesting: { on: boolean };
  }
}
