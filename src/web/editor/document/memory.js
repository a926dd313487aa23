// SPDX-License-Identifier: MIT
// What this browser remembers about each document, so that a reload changes nothing. The place in the text belongs
// to one tab, and ends with it. The rest is kept on the device.
import { remember, remembered, storageKey } from "../shell/dom.js";

/** @import { Draft } from "../rich/drafts.js" */
/** @import { Mode } from "../rich/tools.js" */
/** @import { Place } from "../shell/early_text.js" */

/**
 * @typedef {object} Memory
 * @property {Mode} [mode]
 * @property {Draft[]} [drafts]
 * @property {boolean} [starred]
 * @property {number} [leftMs] when the user last had the document on screen, by the clock of the nodes
 */

const DOCUMENTS_MAX = 500;

/** @returns {Map<string, Memory>} by the names of documents, the one used last at the end */
export const allMemories = () => new Map(remembered("documents", []));

/** @param {string} name */
export const memoryOf = (name) => allMemories().get(name) ?? {};

/**
 * Changes some of what is remembered about a document. Stars and unsent comments are never forgotten.
 * @param {string} name
 * @param {Memory} changes
 */
export function updateMemory(name, changes) {
  const all = allMemories();
  const memory = { ...all.get(name), ...changes };
  all.delete(name);
  const [oldest] = [...all].find(([, { starred, drafts = [] }]) => !starred && drafts.length === 0) ?? [];
  if (all.size >= DOCUMENTS_MAX && oldest !== undefined) all.delete(oldest);
  remember("documents", [...all.set(name, memory)]);
}

/**
 * @param {string} name
 * @param {Place} place
 */
export function savePlace(name, place) {
  try {
    sessionStorage.setItem(storageKey(`place ${name}`), JSON.stringify(place));
  } catch {
    // the document will open at its start
  }
}

/**
 * @param {string} name
 * @returns {Place | null}
 */
export function savedPlace(name) {
  try {
    return JSON.parse(sessionStorage.getItem(storageKey(`place ${name}`)) ?? "null");
  } catch {
    return null;
  }
}
