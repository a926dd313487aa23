// SPDX-License-Identifier: MIT
// Colours code blocks. The grammars are loaded only when a document has code.
import { Extension } from "@tiptap/core";
import { Plugin, PluginKey } from "@tiptap/pm/state";
import { Decoration, DecorationSet } from "@tiptap/pm/view";
import { decorating, perBlock } from "./schema.js";

/** @import { Node } from "@tiptap/pm/model" */
/** @import { EditorView } from "@tiptap/pm/view" */

const REST_MS = 200; // between a change and the next colouring; until then, colours move with the text
const GUESSED_MIN = 40; // characters; the language of shorter code cannot be guessed

/** @type {PluginKey<DecorationSet>} */
const key = new PluginKey("codeColors");

const codeIn = perBlock((block) => {
  /** @type {{ node: Node, offset: number }[]} */
  const found = block.type.spec.code ? [{ node: block, offset: 1 }] : [];
  block.descendants((node, pos) => {
    if (node.type.spec.code) found.push({ node, offset: pos + 2 });
    return !node.isTextblock;
  });
  return found.length > 0 && found;
});

const blocksOf = (doc) =>
  codeIn(doc).flatMap(({ pos, found }) => found.map(({ node, offset }) => ({ node, start: pos + offset })));

const mayHaveColors = ({ node }) => Boolean(node.attrs.language) || node.content.size >= GUESSED_MIN;

/** @param {EditorView} view */
function colorLater(view) {
  let timer = 0;
  /** @type {Node[]} */
  let colored = [];
  const schedule = () => (timer ||= setTimeout(color, REST_MS));
  async function color() {
    const isNeeded = colored.length > 0 || blocksOf(view.state.doc).some(mayHaveColors);
    const grammars = isNeeded ? await import("./code_grammars.js").catch(() => null) : null;
    timer = 0;
    if (grammars === null || view.isDestroyed) return;
    if (view.composing) return void schedule(); // new decorations would disturb the input method
    const blocks = blocksOf(view.state.doc);
    const isSame = blocks.length === colored.length && blocks.every(({ node }, index) => node === colored[index]);
    if (isSame && key.getState(view.state) !== DecorationSet.empty) return;
    colored = blocks.map(({ node }) => node);
    const decorations = blocks.flatMap(({ node, start }) =>
      grammars.tokensOf(node).map(({ from, to, kind }) => Decoration.inline(start + from, start + to, { class: kind })),
    );
    // The browser reports a move of the caret in a later task. Redrawing before that would put the caret back.
    if (view.hasFocus()) document.dispatchEvent(new Event("selectionchange"));
    view.dispatch(view.state.tr.setMeta(key, DecorationSet.create(view.state.doc, decorations)));
  }
  schedule();
  return {
    update: (_, before) => before.doc !== view.state.doc && schedule(),
    destroy: () => clearTimeout(timer),
  };
}

export const CodeColors = Extension.create({
  name: "colorCode",
  addExtensions: () => [decorating("codeColors", key)],
  addProseMirrorPlugins: () => [new Plugin({ view: colorLater })],
});
