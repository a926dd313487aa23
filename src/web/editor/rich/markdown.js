// SPDX-License-Identifier: MIT
// Reads Markdown in the browser. It is loaded on first use.
import { MarkdownManager } from "@tiptap/markdown";
import { extensions } from "./schema.js";

const markdown = new MarkdownManager({ extensions });

/** Returns ProseMirror's JSON. */
export const parseMarkdown = (text) => markdown.parse(text);
