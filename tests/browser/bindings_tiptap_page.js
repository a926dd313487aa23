// SPDX-License-Identifier: MIT
// The page of bindings_tiptap.mjs: Tiptap editors side by side, each with its own client.
import { Editor } from "@tiptap/core";
import Image from "@tiptap/extension-image";
import { TableKit } from "@tiptap/extension-table";
import { baseKeymap } from "@tiptap/pm/commands";
import { keymap } from "@tiptap/pm/keymap";
import StarterKit from "@tiptap/starter-kit";
import { Weft } from "../../src/web/bindings/tiptap.js";
import { connect } from "../../src/web/client/index.js";

const COLORS = { ada: "teal", ben: "maroon", eve: "navy" };
const EXTENSIONS = [
  StarterKit.configure({ undoRedo: false }), TableKit, Image.configure({ inline: true, allowBase64: true }),
];

globalThis.people = {};

// origins: for each person, the nodes to connect to. The plugin loads the complete core by itself.
globalThis.begin = (name, origins, content) => {
  for (const { editor, doc } of Object.values(people)) {
    editor.destroy();
    doc.destroy();
  }
  document.body.replaceChildren();
  globalThis.people = Object.fromEntries(Object.entries(origins).map(([id, urls]) => {
    const doc = connect(urls, name, { author: id, user: id, tabs: false, persist: false, modules: location.href });
    const element = document.body.appendChild(Object.assign(document.createElement("div"), { id }));
    doc.on("error", (error) => errors.push(String(error.stack)));
    doc.presence.set({ name: id, color: COLORS[id] });
    const editor = new Editor({ element, extensions: [...EXTENSIONS, Weft.configure({ document: doc, content })] });
    return [id, { doc, editor }];
  }));
};

/** Puts a person's caret after a word, or selects the word. */
globalThis.place = (id, word, select = false) => {
  const { editor } = people[id];
  editor.state.doc.descendants(({ text }, pos) => {
    if (!text?.includes(word)) return;
    const from = pos + text.indexOf(word), to = from + word.length;
    editor.commands.setTextSelection({ from: select ? from : to, to });
  });
  editor.view.focus();
};

/** Where a word, or the image with that description, is in a person's editor: { from, to }. */
globalThis.rangeOf = (id, word) => {
  let range = null;
  people[id].editor.state.doc.descendants(({ text, attrs }, pos) => {
    if (attrs.alt === word) range = { from: pos, to: pos + 1 };
    if (text?.includes(word)) range = { from: pos + text.indexOf(word), to: pos + text.indexOf(word) + word.length };
  });
  return range;
};

/** Where a position of an editor is on the screen: [x, y]. */
globalThis.pointAt = ({ view }, pos) => {
  const { left, top, bottom } = view.coordsAtPos(pos);
  return [left, (top + bottom) / 2];
};

/** Adds an editor without a document. */
globalThis.addEditor = (content) =>
  new Editor({ element: document.body.appendChild(document.createElement("div")), extensions: EXTENSIONS, content });

/** Gives a person ProseMirror's own keymap, ahead of all other plugins. */
globalThis.prependKeymap = (id) => void people[id].editor.registerPlugin(keymap(baseKeymap), (a, all) => [a, ...all]);

/** What each editor shows, in ProseMirror's short notation. */
globalThis.shown = () => Object.values(people).map(({ editor: { state: { doc } } }) => (doc.check(), String(doc)));

globalThis.ready = true;
