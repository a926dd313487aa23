// SPDX-License-Identifier: MIT
// The plain text of what is copied: a line for each paragraph, signs before list items, and tabs between cells.
import { isSuggested, linesOf } from "./suggestion_model.js";

/** @import { Slice } from "@tiptap/pm/model" */

function signOf(list, item, index) {
  if (list.type.name === "taskList") return item.attrs.checked ? "[x] " : "[ ] ";
  return list.type.name === "orderedList" ? `${list.attrs.start + index}. ` : "- ";
}

const itemOf = (sign, item) => sign + textOf(item).replaceAll("\n", `\n${" ".repeat(sign.length)}`);

// Beside its replacement, a suggested deletion would turn 100 and 250 into 100250.
const withoutDeletions = (nodes) => nodes.filter((node) => !isSuggested(node, "deletion"));

function textOf(node) {
  const { name } = node.type;
  const children = withoutDeletions(node.children);
  if (node.isText) return node.text;
  if (name === "mention") return `@${node.attrs.label}`;
  if (name === "hardBreak") return "\n";
  if (name === "tableRow") return children.map((cell) => textOf(cell).replace(/[\t\n]/g, " ")).join("\t");
  if (name.endsWith("List")) return children.map((item, index) => itemOf(signOf(node, item, index), item)).join("\n");
  return children.map(textOf).join(node.inlineContent ? "" : "\n");
}

/**
 * Returns the text of a ProseMirror slice. A part of one list item gets no sign.
 * @param {Slice} slice
 */
export function plainTextOf(slice) {
  let { content, openStart, openEnd } = slice;
  const all = content.textBetween(0, content.size, "\n", "");
  if (all.trim() && linesOf(slice).flat().length === 0) return all; // a suggested deletion, by itself
  for (let depth = Math.min(openStart, openEnd); depth > 0 && content.childCount === 1; depth--) {
    if (content.child(0).childCount !== 1) break;
    content = content.child(0).content;
  }
  const parts = withoutDeletions(content.content).map(textOf);
  return parts.join(content.firstChild?.isInline ? "" : "\n");
}
