// SPDX-License-Identifier: MIT
// Finds a text in a ProseMirror document. Nothing here needs a browser.
import { isSuggested } from "./suggestion_model.js";

/** @import { Node } from "@tiptap/pm/model" */

/** @typedef {{ from: number, to: number }} Match */

const QUOTES = ["'’‘", '"“”„']; // keyboards and word processors don't agree on these
const SPECIAL = /[\\^$.*+?()[\]{}|]/;
const ENDS_IN_WORD = /[\p{L}\p{N}\p{M}_]$/u;
const STARTS_IN_WORD = /^[\p{L}\p{N}\p{M}_]/u;

function patternOf(character) {
  const alike = QUOTES.find((quotes) => quotes.includes(character));
  if (alike) return `[${alike}]`;
  const decomposed = character.normalize("NFD"); // as some PDFs and macOS write accents
  if (decomposed.length > character.length) return `(?:${character}|${decomposed.replace(SPECIAL, "\\$&")})`;
  return character === " " ? "[ \u00a0]" : character.replace(SPECIAL, "\\$&");
}

const splitsWord = (text, at) =>
  ENDS_IN_WORD.test(text.slice(Math.max(at - 2, 0), at)) && STARTS_IN_WORD.test(text.slice(at, at + 2));

// Whether struck text meets its replacement at an offset. They are two words, although no space separates them.
function isBetweenAlternatives(block, at) {
  const sides = [block.childBefore(at).node, block.childAfter(at).node];
  const kept = sides.filter((node) => !isSuggested(node, "deletion"));
  return kept.length === 1 && isSuggested(kept[0], "insertion");
}

// Whether a range has both struck and suggested text, like 100250. No version of the document has that.
function mixesAlternatives(block, from, to) {
  const nodes = block.content.cut(from, to).content;
  const isStruck = (node) => isSuggested(node, "deletion");
  return nodes.some(isStruck) && nodes.some((node) => isSuggested(node, "insertion") && !isStruck(node));
}

/**
 * Returns a function that lists the matches in a document, in order. It searches only the blocks that have changed.
 * @param {string} wanted
 * @param {{ matchCase?: boolean, wholeWord?: boolean }} [options]
 * @returns {(doc: Node) => Match[]}
 */
export function matcherFor(wanted, { matchCase = false, wholeWord = false } = {}) {
  if (wanted === "") return () => [];
  const forms = [...new Set([wanted, wanted.normalize()])].map((form) => [...form].map(patternOf).join(""));
  const pattern = new RegExp(forms.join("|"), matchCase ? "gu" : "giu");
  /** @type {WeakMap<Node, Match[]>} relative to the block */
  const known = new WeakMap();
  const search = (block) => {
    const text = block.textBetween(0, block.content.size, "", "\ufffc");
    const isEdge = (at) => !splitsWord(text, at) || isBetweenAlternatives(block, at);
    const hasStruck = block.children.some((node) => isSuggested(node, "deletion"));
    const matches = [];
    for (let found; (found = pattern.exec(text)) !== null;) {
      const [from, to] = [found.index, pattern.lastIndex];
      const [first] = found[0];
      if (hasStruck && mixesAlternatives(block, from, to)) pattern.lastIndex = from + first.length;
      else if (!wholeWord || (isEdge(from) && isEdge(to))) matches.push({ from, to });
    }
    return matches;
  };
  return (doc) => {
    const all = [];
    doc.descendants((block, pos) => {
      if (!block.isTextblock) return true;
      const matches = known.get(block) ?? search(block);
      known.set(block, matches);
      for (const { from, to } of matches) all.push({ from: pos + 1 + from, to: pos + 1 + to });
      return false;
    });
    return all;
  };
}
