// SPDX-License-Identifier: MIT
// Reads Markdown in the browser. It is loaded on first use.
import { MarkdownManager } from "@tiptap/markdown";
import { extensions } from "./schema.js";

/** @import { RichNode } from "../../client/index.js" */

const markdown = new MarkdownManager({ extensions });

// The parser makes an image that is alone on its line a block, but here all images are in paragraphs.
function wrapImages(node) {
  if (!node.content || node.type === "paragraph" || node.type === "heading") return node;
  return {
    ...node,
    content: node.content.map((child) =>
      child.type === "image" ? { type: "paragraph", content: [child] } : wrapImages(child),
    ),
  };
}

/**
 * Returns ProseMirror's JSON.
 * @param {string} text
 * @returns {RichNode}
 */
export const parseMarkdown = (text) => wrapImages(markdown.parse(text));
