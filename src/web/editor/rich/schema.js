// SPDX-License-Identifier: MIT
// What a rich document can contain, and how it is drawn. Writing, viewing, history and print all use this list. The
// names of its blocks, marks and attributes are those that nodes know (docs/reference/http-api.md).
import { Extension } from "@tiptap/core";
import { Highlight } from "@tiptap/extension-highlight";
import { Image } from "@tiptap/extension-image";
import { Link } from "@tiptap/extension-link";
import { TaskItem, TaskList } from "@tiptap/extension-list";
import { TableKit } from "@tiptap/extension-table";
import { Plugin } from "@tiptap/pm/state";
import { Decoration, DecorationSet } from "@tiptap/pm/view";
import { StarterKit } from "@tiptap/starter-kit";
import { urlOf } from "../address.js";
import { isRightToLeft } from "../direction.js";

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

const rightToLeft = perBlock((block) => !block.type.spec.code && isRightToLeft(block.textContent));

function directionsOf(doc) {
  const blocks = rightToLeft(doc);
  return blocks.length === 0 ? DecorationSet.empty : DecorationSet.create(doc,
    blocks.map(({ block, pos }) => Decoration.node(pos, pos + block.nodeSize, { dir: "rtl" })));
}

const Direction = Extension.create({
  name: "direction",
  addProseMirrorPlugins: () => [new Plugin({
    state: { init: (_, { doc }) => directionsOf(doc), apply: (tr, old) => (tr.docChanged ? directionsOf(tr.doc) : old) },
    props: {
      decorations(state) {
        return this.getState(state);
      },
    },
  })],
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

export const extensions = [
  StarterKit.configure({
    undoRedo: false, // undo is weft's
    trailingNode: false, // it appends a paragraph by itself, so every reader would write
    link: false,
    codeBlock: { enableTabIndentation: true, tabSize: 2, HTMLAttributes: { spellcheck: "false" } },
    dropcursor: { color: "var(--accent)", width: 2 },
  }),
  PlainLink.configure({ openOnClick: false, defaultProtocol: "https", isAllowedUri: (href) => urlOf(href) !== null }),
  Highlight,
  Image.configure({ inline: true }), // as in Markdown
  TaskList,
  TaskItem.configure({ nested: true, a11y: { checkboxLabel: (item) => item.firstChild?.textContent.trim() || "Task" } }),
  TableKit.configure({ table: { resizable: true, cellMinWidth: CELL_PX } }),
  Direction,
];
