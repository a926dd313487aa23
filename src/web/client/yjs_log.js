// SPDX-License-Identifier: MIT
// A document whose name ends in .yjs is a log of Yjs updates, which nodes renew whenever it has grown
// (docs/reference/yjs-format.md). The order of its lines does not matter, and neither do repeats.
import { equalBytes } from "./bytes.js";

const LINEAGE_AT = 20; // the last four bytes of an epoch

export const LINE = /\([\w+/=]+\)|\[[\w+/=]+\]/g;
export const linesOf = (text) => text.match(LINE) ?? [];
export const isYjsLog = (name) => name.endsWith(".yjs");

/** Whether two epochs belong to one log, which was only renewed between them. */
export const isSameLog = (name, a, b) =>
  isYjsLog(name) && Boolean(a && b) && equalBytes(a.subarray(LINEAGE_AT), b.subarray(LINEAGE_AT));

/**
 * Returns the changes that add to a renewed log whatever lines of the old one it lacks. They are changes to `initial`,
 * the text that it began with. That may end in the middle of a line whose rest is still on its way.
 */
export function lateLines(old, renewed, initial) {
  const known = new Set(linesOf(renewed)), text = linesOf(old).filter((line) => !known.has(line)).join("");
  return text === "" ? [] : [{ index: initial.lastIndexOf(")") + 1, deleted: 0, text }];
}
