// SPDX-License-Identifier: MIT
// Reads what a recovery copy needs from a rich document. In the plain text, a suggestion runs into what it replaces,
// and comments are missing.
import { parseId, RichDocument } from "../../core/rich.js";

/** @import { Document } from "../../core/core.js" */
/** @import { UnsentComment } from "../types.js" */
/** @import { Vector } from "../version_vectors.js" */

// Marks that are too large to read must not keep a copy from being made.
function marksOf(/** @type {Document} */ doc) {
  try {
    return doc.length > 0 ? new RichDocument(doc).marks(0, doc.length) : [];
  } catch {
    return [];
  }
}

/**
 * The text without the words that are only suggested.
 * @param {Document} doc
 */
export function acceptedText(doc) {
  const text = doc.text();
  let accepted = "";
  let from = 0;
  for (const { start, end } of marksOf(doc).filter(({ marks }) => marks.insertion)) {
    accepted += text.slice(from, start);
    from = end;
  }
  return accepted + text.slice(from);
}

/**
 * The indexes at which a suggestion touches the text that it replaces.
 * @param {Document} doc
 * @returns {number[]}
 */
export function seamsOf(doc) {
  const suggested = marksOf(doc).filter(({ marks }) => marks.insertion || marks.deletion);
  return suggested.flatMap(({ start, marks }, index) => {
    const before = suggested[index - 1];
    return before?.end === start && !before.marks.deletion !== !marks.deletion ? start : [];
  });
}

/**
 * The suggested insertions in which some agents wrote after a version.
 * @param {Document} doc
 * @param {bigint[]} agents
 * @param {Vector} version
 */
export function suggestionsSince(doc, agents, version) {
  const rich = new RichDocument(doc);
  const isLate = ({ first, length }) => {
    const [agent, seq] = parseId(first);
    return agents.includes(agent) && seq + BigInt(length) > (version.get(agent) ?? 0n);
  };
  /** @type {{ start: number, end: number }[]} */
  const ranges = [];
  for (const { start, end, marks } of marksOf(doc)) {
    if (!marks.insertion || !rich.runs(start, end).some(isLate)) continue;
    const last = ranges.at(-1);
    if (last?.end === start) last.end = end;
    else ranges.push({ start, end });
  }
  return ranges.map(({ start, end }) => rich.read(start, end));
}

/**
 * The comments that some agents wrote or edited after a version.
 * @param {Document} doc
 * @param {bigint[]} agents
 * @param {Vector} version
 * @returns {UnsentComment[]}
 */
export const commentsSince = (doc, agents, version) => new RichDocument(doc).commentsSince(agents, version);
