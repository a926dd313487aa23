// SPDX-License-Identifier: MIT
// Reads the labels from a log, for use when no node can be reached. See docs/reference/delta-format.md, Labels.
import { runsOf } from "./phrases.js";

const LABEL = 5; // a kind of run
const decoder = new TextDecoder();

/**
 * @param {Uint8Array} log of the complete core: doc_runs
 * @returns {{ label: string, version: Uint8Array }[]} the current labels, in the order in which they were set
 */
export function labelsOf(log) {
  const set = [];
  for (const { kind, agent, lamport, at, size } of runsOf(log)) {
    if (kind !== LABEL) continue;
    let from = at;
    while (log[from++] >= 0x80); // the time
    const nameSize = log[from] < 0x80 ? log[from++] : (log[from++] & 0x7f) | (log[from++] << 7); // at most 256
    const end = from + nameSize;
    const label = decoder.decode(log.subarray(from, end));
    set.push({ agent, lamport, label, version: log.slice(end, at + size) });
  }
  set.sort((a, b) => a.lamport - b.lamport || (a.agent < b.agent ? -1 : 1));
  const last = new Map();
  for (const { label, version } of set) {
    last.delete(label);
    last.set(label, version);
  }
  return [...last].filter(([, version]) => version.length > 0).map(([label, version]) => ({ label, version }));
}
