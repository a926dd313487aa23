// SPDX-License-Identifier: MIT
// Windows line ends. Editors show every line end as "\n", while a document keeps the ones that it has. This converts
// between their positions, which are UTF-16 units:
//
//     document   o n e \r \n t w o        a change of the document -> received() -> a change of what is shown
//     shown      o n e \n    t w o        an edit in the editor    -> typed()    -> an edit of the document
//
// Typed text gets the document's kind of line end. If the document has only "\n", positions are equal and nothing is
// stored.

import { applyBatch } from "./batch.js";

/** @import { Change } from "../client/index.js" */

/**
 * A text as editors show it.
 * @param {string} text
 */
export const shown = (text) => text.replace(/\r\n?/g, "\n");

// Counts the ascending numbers that are below a limit, after adding to each its index times `step`.
function countBelow(numbers, limit, step = 0) {
  let low = 0;
  let high = numbers.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (numbers[middle] + middle * step < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class LineEnds {
  /** @type {string} */
  text; // the document's; it is kept only if `tracking`
  /** @type {boolean} */
  tracking; // false: all line ends are "\n"
  /** @type {number[]} */
  wide; // where "\n" is shown for "\r\n", ascending

  /** @param {string} text the document's */
  constructor(text) {
    this.tracking = text.includes("\r");
    this.text = this.tracking ? text : "";
    this.wide = this.#find(this.text);
  }

  /**
   * Call this just before the document gets its first "\r".
   * @param {string} text its text up to now
   */
  begin(text) {
    this.tracking = true;
    this.text = text;
  }

  /**
   * Converts a shown position to one in the document. At the end of a line, it is before the whole line end.
   * @param {number} position
   * @returns {number}
   */
  toDocument(position) {
    return position + countBelow(this.wide, position);
  }

  /** @param {number} position */
  toShown(position) {
    return position - countBelow(this.wide, position, 1);
  }

  /**
   * Converts a range in the document to a shown range.
   * @param {{ index: number, length: number }} range
   */
  rangeToShown({ index, length }) {
    const from = this.toShown(index);
    return { index: from, length: this.toShown(index + length) - from };
  }

  /**
   * Converts a change { index, deleted, text } to the document into a change to the shown text. Returns null if it adds
   * the first "\r"; then call begin() and try again, or start over with the document's text.
   * @param {Change} change
   * @returns {Change | null}
   */
  received({ index, deleted, text }) {
    if (!this.tracking) return text.includes("\r") ? null : { index, deleted, text };
    return this.#change(this.#whole({ index, deleted, text }));
  }

  /**
   * received() for many at once: takes and returns a batch (batch.js).
   * @param {Change[]} batch
   * @returns {Change[]}
   */
  receivedBatch(batch) {
    return this.#changeAll(batch.map((change) => this.#whole(change)));
  }

  /**
   * Converts an edit of the shown text into a change to the document, and records it.
   * @param {Change} edit
   * @returns {Change}
   */
  typed(edit) {
    if (!this.tracking) return { ...edit, text: shown(edit.text) };
    const change = this.#meant(edit);
    this.#change(change);
    return change;
  }

  /**
   * typed() for many at once: takes and returns a batch.
   * @param {Change[]} batch
   * @returns {Change[]}
   */
  typedBatch(batch) {
    const changes = batch.map((edit) => this.#meant(edit));
    this.#changeAll(changes);
    return changes;
  }

  // ---------------------------------------------------------------------------------------------------------- inside

  // The first line end decides which kind new ones are.
  get #usual() {
    const first = this.text.indexOf("\n");
    return first > 0 && this.text[first - 1] === "\r" ? "\r\n" : "\n";
  }

  #find(text) {
    const wide = [];
    for (let at = -2; (at = text.indexOf("\r\n", at + 2)) >= 0;) wide.push(at - wide.length);
    return wide;
  }

  // Widens a change that splits or joins a "\r\n" to cover the whole line end.
  #whole({ index, deleted, text }) {
    if (this.text[index - 1] === "\r") [index, deleted, text] = [index - 1, deleted + 1, `\r${text}`];
    const end = index + deleted;
    if (this.text[end] === "\n" && (this.text[end - 1] === "\r" || text.endsWith("\r")))
      [deleted, text] = [deleted + 1, `${text}\n`];
    return { index, deleted, text };
  }

  // The change to the document that an edit of the shown text stands for.
  #meant({ index, deleted, text }) {
    const end = this.toDocument(index + deleted);
    index = this.toDocument(index);
    text = shown(text);
    if (text.includes("\n")) text = text.replaceAll("\n", this.#usual);
    // A "\n" after a lone "\r" would merge with it into one line end.
    if (this.text[index - 1] === "\r" && (text === "" ? this.text[end] : text[0]) === "\n")
      [index, text] = [index - 1, `\r\n${text}`];
    return { index, deleted: end - index, text };
  }

  // Applies a change that splits no line end. Returns the change to the shown text.
  #change({ index, deleted, text }) {
    const from = this.toShown(index);
    const to = this.toShown(index + deleted);
    const inserted = shown(text);
    const first = countBelow(this.wide, from);
    const last = countBelow(this.wide, to);
    const found = this.#find(text);
    const shift = inserted.length - (to - from);
    if (first < last || found.length > 0)
      this.wide = [...this.wide.slice(0, first), ...found.map((at) => at + from), ...this.wide.slice(last)];
    for (let next = first + found.length; next < this.wide.length; next++) this.wide[next] += shift;
    this.text = this.text.slice(0, index) + text + this.text.slice(index + deleted);
    return { index: from, deleted: to - from, text: inserted };
  }

  #changeAll(batch) {
    if (batch.length === 1) return [this.#change(batch[0])];
    const seen = batch.map(({ index, deleted, text }) => {
      const from = this.toShown(index);
      return { index: from, deleted: this.toShown(index + deleted) - from, text: shown(text) };
    });
    this.text = applyBatch(this.text, batch);
    this.wide = this.#find(this.text);
    return seen;
  }
}
