// SPDX-License-Identifier: MIT
// Comments and replies that the user has begun but not sent. This device keeps them until they are sent or cancelled.
import { memoryOf, updateMemory } from "../document/local_state.js";

/** @import { Node } from "@tiptap/pm/model" */

/**
 * @typedef {object} Draft
 * @property {string} id of its item
 * @property {string} text
 * @property {number} from where its item was
 * @property {number} to
 * @property {string} start the first characters there, by which it is found again
 */

const START_MAX = 40;

// Every position gives one character, so that indexes in the result are offsets in the document.
function charactersOf(doc, from, to) {
  const characters = Array(to - from).fill("\n");
  doc.nodesBetween(from, to, ({ text = "" }, pos) => {
    for (let at = Math.max(pos, from); at < Math.min(pos + text.length, to); at++)
      characters[at - from] = text[at - pos];
  });
  return characters.join("");
}

// Others may have edited the text since. The nearest place with the same beginning is the best guess.
function relocate(doc, draft) {
  const { size } = doc.content;
  const all = charactersOf(doc, 0, size);
  const places = [all.lastIndexOf(draft.start, draft.from), all.indexOf(draft.start, draft.from)];
  const [found] = places.filter((at) => at >= 0).sort((a, b) => Math.abs(a - draft.from) - Math.abs(b - draft.from));
  const from = found ?? Math.min(draft.from, size);
  return { id: draft.id, from, to: found === undefined ? from : Math.min(from + draft.to - draft.from, size) };
}

export class Drafts {
  /** @type {string} */
  #name;
  /** @type {Map<string, Draft>} by id */
  #all;

  /** @param {string} name of the document */
  constructor(name) {
    this.#name = name;
    this.#all = new Map(memoryOf(name).drafts?.map((draft) => [draft.id, draft]));
  }

  /** @param {string} id */
  textOf(id) {
    return this.#all.get(id)?.text ?? "";
  }

  /**
   * Returns where the drafts belong now. A range is empty if its text is gone.
   * @param {Node} doc
   * @returns {{ id: string, from: number, to: number }[]}
   */
  locate(doc) {
    return [...this.#all.values()].map((draft) => relocate(doc, draft));
  }

  /**
   * Saves what the user has written for an item; "" removes it.
   * @param {Node} doc
   * @param {{ id: string, from: number, to: number }} item
   * @param {string} text
   */
  save(doc, { id, from, to }, text) {
    const start = charactersOf(doc, from, Math.min(to, from + START_MAX));
    const others = memoryOf(this.#name).drafts?.filter((draft) => draft.id !== id) ?? []; // also those of other tabs
    const draft = { id, text, from, to, start };
    if (text === "") this.#all.delete(id);
    else this.#all.set(id, draft);
    updateMemory(this.#name, { drafts: text === "" ? others : [...others, draft] });
  }
}
