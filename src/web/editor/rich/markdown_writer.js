// SPDX-License-Identifier: MIT
// Writes Markdown with Tiptap, and corrects the cases in which the result would be read as something else.
import { getHTMLFromFragment } from "@tiptap/core";
import { MarkdownManager } from "@tiptap/markdown";
import { Fragment } from "@tiptap/pm/model";
import { extensions } from "./schema.js";

/** @import { Schema } from "@tiptap/pm/model" */
/** @import { RichNode } from "../../client/index.js" */

// Markdown's tables have one header row, and one paragraph in each cell.
const isSimple = (table) =>
  table.content.every((row, index) =>
    row.content?.every(
      ({ type, attrs, content }) =>
        (type === "tableHeader") === (index === 0) &&
        attrs.colspan === 1 &&
        attrs.rowspan === 1 &&
        content.length === 1 &&
        content[0].type === "paragraph",
    ),
  );

// Tiptap escapes only the signs of inline formatting, and has no option for more. So its private method is replaced.
const escapeInline = Reflect.get(MarkdownManager.prototype, "escapeMarkdownSyntax");
const escapeText = (text) =>
  escapeInline(text)
    .replace(/^ *(\d+|[a-z]|[ivx]+)(?=[.)](\s|$))|^ *(?=[-+#=|])/i, "$&\\")
    .replace(/([=+])\1/g, "$1\\$1"); // it reads == as highlight, and ++ as underline

class Writer extends MarkdownManager {
  /** @param {Schema} schema */
  constructor(schema) {
    super({ extensions });
    this.schema = schema;
    Reflect.set(this, "escapeMarkdownSyntax", escapeText);
  }

  renderNodeToMarkdown(node, ...rest) {
    if (node.type === "table" && !isSimple(node))
      // an empty line would end the HTML
      return getHTMLFromFragment(Fragment.fromJSON(this.schema, [node]), this.schema).replaceAll("\n", "&#10;");
    if (node.type === "image") {
      const alt = escapeInline(node.attrs.alt ?? "");
      const src = node.attrs.src?.replace(/[ ()]/g, escape);
      return super.renderNodeToMarkdown({ ...node, attrs: { ...node.attrs, alt, src } }, ...rest);
    }
    if (node.type !== "codeBlock") return super.renderNodeToMarkdown(node, ...rest);
    const code = (node.content ?? []).map(({ text }) => text).join("");
    const fence = (code.match(/`{3,}/g) ?? []).reduce((longest, run) => (run >= longest ? `${run}\`` : longest), "```");
    return `${fence}${node.attrs.language ?? ""}\n${code}\n${fence}`;
  }
}

/**
 * @param {RichNode} json
 * @param {Schema} schema
 */
export const writeMarkdown = (json, schema) => new Writer(schema).serialize(json);
