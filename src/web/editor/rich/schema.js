// SPDX-License-Identifier: MIT
// What a rich document can contain, and how it is drawn. Writing, viewing, history and print all use this list. The
// names of its blocks, marks and attributes are those that nodes know (docs/reference/http-api.md).
import { Extension } from "@tiptap/core";
import { CodeBlock } from "@tiptap/extension-code-block";
import { Highlight } from "@tiptap/extension-highlight";
import { Link } from "@tiptap/extension-link";
import { TaskItem, TaskList } from "@tiptap/extension-list";
import { TableKit } from "@tiptap/extension-table";
import { Plugin } from "@tiptap/pm/state";
import { Decoration, DecorationSet } from "@tiptap/pm/view";
import { StarterKit } from "@tiptap/starter-kit";
import { urlOf } from "../address.js";
import { isRightToLeft } from "../direction.js";
import { copyText, element, speak } from "../dom.js";
import { Image } from "./image.js";
import { Suggestions } from "./suggestion_schema.js";

const CELL_PX = 96; // the least width of a column; early.js has the same

/** Returns a function that lists something for each top-level block. It calls find(block) only for changed blocks. */
export function perBlock(find) {
  const known = new WeakMap();
  return (doc) => {
    const all = [];
    doc.forEach((block, pos) => {
      if (!known.has(block)) known.set(block, find(block));
      if (known.get(block)) all.push({ block, pos, found: known.get(block) });
    });
    return all;
  };
}

// A block follows the direction of its first letter. Keys scroll a wide table by moving the caret in it, or, if it
// cannot be edited, when it has the focus.
const kindsOfBlocks = perBlock((block) => {
  const isTable = block.type.name === "table", isReversed = !block.type.spec.code && isRightToLeft(block.textContent);
  return (isTable || isReversed) && { isTable, isReversed };
});

const decorate = (doc, editable) => DecorationSet.create(doc, kindsOfBlocks(doc).map(({ block, pos, found }) =>
  Decoration.node(pos, pos + block.nodeSize, {
    ...(found.isReversed && { dir: "rtl" }),
    ...(found.isTable && (editable ? { contenteditable: "inherit" } : { tabindex: "0" })),
  })));

const BlockAttributes = Extension.create({
  name: "blockAttributes",
  addProseMirrorPlugins() {
    let last = {};
    const decorations = ({ doc }) => {
      const editable = this.editor.isEditable;
      if (doc !== last.doc || editable !== last.editable) last = { doc, editable, set: decorate(doc, editable) };
      return last.set;
    };
    return [new Plugin({ props: { decorations } })];
  },
});

// Tiptap's link would also store a class and a target, which pasted HTML could set to anything.
const PlainLink = Link.extend({
  inclusive: false,
  addAttributes: () => ({
    href: { default: null, parseHTML: (link) => link.getAttribute("href"),
      renderHTML: ({ href }) => ({ href: urlOf(href)?.href }) },
    title: { default: null },
  }),
});

// The button's word is drawn by the style sheet, so that it is not a part of the text.
const CopyableCode = CodeBlock.extend({
  marks: "insertion deletion",
  addNodeView: () => ({ node }) => {
    const code = element("code"), button = element("button", {
      type: "button", className: "copy", contentEditable: "false", "aria-label": "Copy", "data-shown": "Copy",
      onmousedown: (event) => event.preventDefault(),
      onclick: () => copyText(node.textContent) && speak(button.dataset.shown = "Copied"),
      onpointerleave: () => (button.dataset.shown = "Copy"),
    });
    return {
      dom: element("pre", { spellcheck: false }, button, code), contentDOM: code,
      update: (next) => next.type === node.type && Boolean(node = next),
      stopEvent: ({ target }) => target === button,
      ignoreMutation: ({ type, target }) => type === "attributes" && target === button,
    };
  },
});

// Code has no formatting, but it can be suggested.
const Kit = StarterKit.extend({
  addExtensions() {
    const excludes = "code bold italic underline strike highlight link";
    return this.parent().map((part) => (part.name === "code" ? part.extend({ excludes }) : part));
  },
});

export const extensions = [
  Kit.configure({
    undoRedo: false, // undo is weft's
    trailingNode: false, // it appends a paragraph by itself, so every reader would write
    link: false,
    codeBlock: false,
    dropcursor: { color: "var(--accent)", width: 2 },
  }),
  PlainLink.configure({ openOnClick: false, defaultProtocol: "https", isAllowedUri: (href) => urlOf(href) !== null }),
  CopyableCode.configure({ enableTabIndentation: true, tabSize: 2 }),
  Highlight,
  Image,
  TaskList,
  TaskItem.configure({ nested: true,
    a11y: { checkboxLabel: (item) => item.firstChild?.textContent.trim() || "Task" } }),
  TableKit.configure({ table: { resizable: true, cellMinWidth: CELL_PX } }),
  BlockAttributes,
  Suggestions,
];
