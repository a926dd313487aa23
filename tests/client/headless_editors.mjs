// SPDX-License-Identifier: MIT
// ProseMirror editors that draw nothing, for tests that make thousands of edits. Each has a client of a real node.
import assert from "node:assert/strict";

import { connect } from "../../src/web/client/index.js";
import { sleep } from "../browser/support/cluster.mjs";
import { binding, Extension, gatedSocket, load, Mark, Node, OLDER } from "./tiptap_editors.mjs";
import { modules } from "./support.mjs";

const { EditorState, TextSelection } = await load("prosemirror-state");
const { getSchema } = await load("@tiptap/core");

const suggestion = (name) => Mark.create({ name, inclusive: false, addAttributes: () => ({ id: {} }) });

/** Tiptap's StarterKit and tables, with suggestions, footnotes, and images that are blocks. */
export const schema = getSchema([...OLDER, suggestion("insertion"), suggestion("deletion"),
  Node.create({ name: "footnote", group: "inline", inline: true, content: "text*" }),
  Node.create({ name: "image", group: "block", addAttributes: () => ({ src: {}, alt: {} }) }),
  Extension.create({
    addGlobalAttributes: () => [{ types: ["paragraph", "listItem", "tableCell"], attributes: { key: {} } }] })]);

/** Stands in for an EditorView. */
export class View {
  #parts = [];

  constructor(state) {
    this.state = state;
    for (const plugin of state.plugins) this.#parts.push(plugin.spec.view(this));
  }

  dispatch = (tr) => {
    this.state = this.state.apply(tr);
    for (const part of this.#parts) part.update();
  };

  destroy() {
    for (const part of this.#parts) part.destroy();
  }
}

export class Writer {
  errors = [];
  told = new Set(); // the texts of the ranges of all conflicts so far

  /** Returns people with the document open, in the order of their agents. Messages flow only during sync(). */
  static async openAll(node, name, count, of = schema) {
    const writers = Array.from({ length: count }, () => new Writer(node, name, of));
    await Promise.all(writers.map(({ doc }) => doc.ready));
    await Writer.sync(writers);
    return writers.sort((a, b) => (a.doc.agent < b.doc.agent ? -1 : 1));
  }

  /** Lets messages flow until these people have the same operations as the node. */
  static async sync(writers) {
    const deadline = Date.now() + 60000, [{ doc: first, url }] = writers;
    const versionOf = (doc) => Buffer.from(doc.version()).toString("hex");
    const isSettled = ({ doc }) => doc.status === "connected" && !doc.loading && doc.pending.count === 0 &&
      versionOf(doc) === versionOf(first);
    const hasAll = async () => {
      const response = await fetch(`${url}/digest`), { version = "00" } = await response.json();
      return version === versionOf(first) && writers.every(isSettled);
    };
    for (const { gate } of writers) gate.open();
    do {
      assert(Date.now() < deadline, "the clients do not get in sync");
      await sleep(1);
    } while (!(writers.every(isSettled) && await hasAll()));
    for (const { gate } of writers) gate.closed = true;
  }

  constructor(node, name, of) {
    this.url = `${node.origin}/v1/docs/${name}`;
    this.gate = gatedSocket();
    this.doc = connect(node.origin, name, { WebSocket: this.gate, modules, storage: false, tabs: false, rich: true });
    this.doc.on("error", (error) => this.errors.push(error));
    this.doc.on("conflict", ({ ranges }) => {
      for (const { index, length } of ranges) this.told.add(this.doc.text.toString().slice(index, index + length));
    });
    const plugins = [binding.weft(this.doc, { cursors: false, highlightComments: false, idAttribute: "id" })];
    this.view = new View(EditorState.create({ schema: of, plugins }));
  }

  /** Dispatches make(tr) as an undo step of its own. */
  change(make) {
    this.doc.undo.stop();
    this.view.dispatch(make(this.view.state.tr));
    return this;
  }

  /** Selects text in one block. In "he|llo" the bar is the caret, and "h|ell|o" selects. */
  at(pattern) {
    const [before, middle, after] = pattern.split("|");
    let from = null;
    this.view.state.doc.descendants(({ isTextblock, textContent }, pos) => {
      const index = isTextblock ? textContent.indexOf(pattern.replaceAll("|", "")) : -1;
      if (index >= 0) from ??= pos + 1 + index + before.length;
    });
    const to = after === undefined ? from : from + middle.length;
    return this.change((tr) => tr.setSelection(TextSelection.create(tr.doc, from, to)));
  }

  type(text) {
    for (const key of text) this.view.dispatch(this.view.state.tr.insertText(key));
    return this;
  }

  async close() {
    this.gate.open();
    this.view.destroy();
    await this.doc.destroy();
  }
}
