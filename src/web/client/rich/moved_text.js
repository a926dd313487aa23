// SPDX-License-Identifier: MIT
// Recognizes moved text. Editors move by deleting and inserting, at once or with a clipboard in between. So inserted
// lines that equal lines which were just deleted count as their copies. Comments and carets follow a move, but no
// client ever changes text because of one.

/** @import { Move, Run } from "../../core/rich.js" */

/**
 * Deleted text. endsLine: it has all the text of its last line. copy: an element of its latest copy.
 * @typedef {{ text: string, runs: Run[], endsLine: boolean, copy?: string }} Cut
 */
/** @typedef {{ text: string, id: string }} Insertion `id` is that of the first element */

const CUTS_MAX = 8; // people tidy up between cutting and pasting
const UNDOABLE_MAX = 64;
const CUT_LENGTH_MIN = 3; // shorter text counts as moved only within one edit

/** The character of an image, or of any other inline node. */
export const EMBED = "\ufffc";

/**
 * The id of a later element of the same agent.
 * @param {string} id
 * @param {number} count
 */
export function idAfter(id, count) {
  const dot = id.indexOf(".") + 1;
  return id.slice(0, dot) + (Number(id.slice(dot)) + count);
}

// Splits text into lines: [{ body, hasNewline, start, end }]. `start` and `end` are those of the body, in elements.
function linesOf(text) {
  let end = -1;
  return text
    .split("\n")
    .map((body, i) => {
      const start = end + 1;
      end = start + body.replace(/[\udc00-\udfff]/g, "").length;
      return { body, hasNewline: i > 0, start, end };
    })
    .filter(({ body, hasNewline }) => hasNewline || body !== "");
}

/**
 * Gives each line of a cut its copy, and takes that from `copies`. Returns null if most of the text has none.
 * @returns {{ start: number, end: number, copy: string }[] | null} in elements of the cut
 */
function match(cut, copies, lengthMin) {
  const taken = new Map();
  const parts = [];
  let total = 0;
  let matched = 0;
  for (const { body, hasNewline, start, end } of linesOf(cut.text)) {
    const count = taken.get(body) ?? 0;
    const copy = copies.get(body)?.[count];
    total += body.length;
    if (!copy) continue;
    const lead = hasNewline && copy.hasNewline ? 1 : 0;
    taken.set(body, count + 1);
    matched += body.length;
    parts.push({ start: start - lead, end, copy: idAfter(copy.id, -lead) });
  }
  if (matched < lengthMin || 2 * matched < total) return null;
  for (const [body, count] of taken) copies.get(body).splice(0, count);
  return parts;
}

/** @returns {Move[]} */
function movesOf({ runs }, parts) {
  const moves = [];
  let index = 0;
  let offset = 0; // of runs[index]
  for (const { start, end, copy } of parts) {
    for (let at = start; at < end;) {
      while (offset + runs[index].length <= at) offset += runs[index++].length;
      const length = Math.min(end, offset + runs[index].length) - at;
      const move = { first: idAfter(runs[index].first, at - offset), length, copy: idAfter(copy, at - start) };
      const last = moves.at(-1);
      if (last && idAfter(last.first, last.length) === move.first && idAfter(last.copy, last.length) === move.copy)
        last.length += length;
      else moves.push(move);
      at += length;
    }
  }
  return moves;
}

export class Clipboard {
  /** @type {Cut[]} */
  #cuts = []; // of earlier edits, newest first
  /** @type {Move[][]} */
  #undoable = []; // the moves of the latest edits

  get isEmpty() {
    return this.#cuts.length === 0;
  }

  /**
   * Returns the moves of one edit, and remembers what it has deleted.
   * @param {Cut[]} cuts
   * @param {Insertion[]} insertions
   * @param {(id: string) => boolean} isVisible whether an element is; undo may have taken back a cut or a paste
   * @param {(cut: string, copy: string) => boolean} areAlike whether two embeds are the same image, for example
   */
  findMoves(cuts, insertions, isVisible, areAlike) {
    const copies = new Map();
    for (const { text, id } of insertions) {
      for (const { body, hasNewline, start } of linesOf(text)) {
        if (!copies.has(body)) copies.set(body, []);
        copies.get(body).push({ hasNewline, id: idAfter(id, start) });
      }
    }
    /** @type {Move[][]} */
    const moves = [];
    const findCopy = (cut, lengthMin) => {
      const isCutOut = copies.size > 0 && !isVisible(cut.runs[0].first) && !(cut.copy && isVisible(cut.copy));
      const parts = isCutOut && match(cut, copies, lengthMin);
      if (!parts) return;
      const found = movesOf(cut, parts);
      moves.push(found);
      cut.copy = found.at(-1)?.copy;
    };
    for (const cut of cuts) findCopy(cut, cut.endsLine ? 0 : 1);
    for (const cut of this.#cuts) {
      const embed = cut.text === EMBED && copies.get(EMBED)?.[0];
      findCopy(cut, embed && areAlike(cut.runs[0].first, embed.id) ? 1 : CUT_LENGTH_MIN);
    }
    const left = cuts.filter(({ copy, text }) => !copy && (text.length >= CUT_LENGTH_MIN || text === EMBED));
    this.#cuts = [...left, ...this.#cuts].slice(0, CUTS_MAX);
    const all = moves.flat();
    if (all.length > 0) this.#undoable = [...this.#undoable.slice(1 - UNDOABLE_MAX), all];
    return all;
  }

  /**
   * Undoing or redoing a move is a move too, which comments and carets follow. Returns those that have just happened.
   * @param {(id: string) => boolean} isVisible
   */
  findUndoneMoves(isVisible) {
    // A single element may be a "\n" that has stayed for somebody else's text.
    const isShown = (moves, end) => {
      const longest = moves.reduce((a, b) => (b.length >= a.length ? b : a));
      return isVisible(idAfter(longest[end], longest.length - 1));
    };
    const undone = this.#undoable.filter((moves) => isShown(moves, "first") && !isShown(moves, "copy"));
    for (const move of undone.flat()) [move.first, move.copy] = [move.copy, move.first];
    return undone.flat();
  }
}
