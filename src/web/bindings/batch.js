// SPDX-License-Identifier: MIT
// Changes to a text, each { index, deleted, text }, in two forms. A document reports them in order, each based on the
// result of the one before. Editors accept and report many at once, as a batch: positions refer to the original text,
// in ascending order, and no two changes touch.
//
//     in order    { index: 6, deleted: 0, text: "new " }, { index: 0, deleted: 5, text: "Hi" }
//     a batch     { index: 0, deleted: 5, text: "Hi" },   { index: 6, deleted: 0, text: "new " }

/** @import { Change } from "../client/index.js" */

const growth = ({ deleted, text }) => text.length - deleted;

/**
 * Converts changes in order to a batch. Needs only one pass if they move through the text in one direction.
 * @param {Change[]} changes
 * @returns {Change[]}
 */
export function batchOf(changes) {
  const before = [];
  const behind = []; // the changes on both sides of the last one, the nearest one last
  let shift = 0; // how far the changes in `before` have moved the text after them
  const step = () => {
    const change = behind.pop();
    before.push(change);
    shift += growth(change);
  };
  for (const { index, deleted, text } of changes) {
    const end = index + deleted;
    while (before.length > 0 && before.at(-1).index + before.at(-1).deleted + shift >= index) {
      behind.push(before.pop());
      shift -= growth(behind.at(-1));
    }
    while (behind.length > 0 && behind.at(-1).index + shift + behind.at(-1).text.length < index) step();
    // Merge it with the changes that it touches.
    let from = index - shift;
    let to = null;
    let all = text;
    let grown = 0;
    while (behind.length > 0 && behind.at(-1).index + shift + grown <= end) {
      const other = behind.pop();
      const start = other.index + shift + grown;
      if (start < index) [from, all] = [other.index, other.text.slice(0, index - start) + all];
      if (start + other.text.length > end)
        [to, all] = [other.index + other.deleted, all + other.text.slice(end - start)];
      grown += growth(other);
    }
    behind.push({ index: from, deleted: (to ?? end - shift - grown) - from, text: all });
    step();
  }
  return [...before, ...behind.reverse()].filter(({ deleted, text }) => deleted > 0 || text !== "");
}

/**
 * The text after a batch.
 * @param {string} text
 * @param {Change[]} batch
 */
export function applyBatch(text, batch) {
  const pieces = [];
  let end = 0;
  for (const { index, deleted, text: inserted } of batch) {
    pieces.push(text.slice(end, index), inserted);
    end = index + deleted;
  }
  return pieces.join("") + text.slice(end);
}

/**
 * Maps a position through a batch. It stays before text inserted at that position, or after it if `behind`.
 * @param {Change[]} batch
 * @param {number} position
 */
export function positionAfter(batch, position, behind = false) {
  let shift = 0;
  for (const change of batch) {
    const { index, deleted, text } = change;
    const end = index + deleted;
    if (position < index || (position === index && !behind)) break;
    if (position < end) return index + shift + (behind ? text.length : 0);
    shift += growth(change);
  }
  return position + shift;
}
