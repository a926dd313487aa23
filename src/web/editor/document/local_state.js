// SPDX-License-Identifier: MIT
// What this browser remembers about each document, so that a reload changes nothing. The place in the text belongs
// to one tab, and ends with it. The rest is kept on the device.
import { remember, remembered, storageKey } from "../shell/dom.js";

/** @import { Copy } from "../../client/index.js" */
/** @import { Draft } from "../rich/comment_drafts.js" */
/** @import { Mode } from "../rich/toolbar_items.js" */
/** @import { Place } from "../shell/server_rendered_text.js" */

/**
 * @typedef {object} Memory
 * @property {Mode} [mode]
 * @property {Draft[]} [drafts]
 * @property {import("./conflicts.js").SavedConflict[]} [conflicts] that the user has not dismissed yet
 * @property {number[]} [handledCopies] the times of the copies of refused edits that need no notice any more
 * @property {boolean} [starred]
 * @property {{ stamp: string, atMs: number }} [kept] which state of a starred document was last fetched, and when
 * @property {boolean} [isNew] it was started on this device, and nobody has written in it yet
 * @property {boolean} [isPublic] by the node's last answer
 * @property {number} [leftMs] when the user last had the document on screen, by the clock of the nodes
 */

const DOCUMENTS_MAX = 500;

/** @returns {Map<string, Memory>} by the names of documents, the one used last at the end */
export const allMemories = () => new Map(remembered("documents", []));

/** @param {string} name */
export const memoryOf = (name) => allMemories().get(name) ?? {};

/**
 * Changes some of what is remembered about a document. Stars, unsent comments, conflicts and handled copies are never
 * forgotten.
 * @param {string} name
 * @param {Memory} changes
 */
export function updateMemory(name, changes) {
  const all = allMemories();
  const memory = { ...all.get(name), ...changes };
  all.delete(name);
  const [oldest] =
    [...all].find(
      ([, { starred, conflicts, handledCopies, drafts = [] }]) =>
        !starred && !conflicts && !handledCopies && drafts.length === 0,
    ) ?? [];
  if (all.size >= DOCUMENTS_MAX && oldest !== undefined) all.delete(oldest);
  remember("documents", [...all.set(name, memory)]);
}

/**
 * Ends the notice about a recovery copy of refused edits for good. Other sorts of copies have no such notice.
 * @param {string} name
 * @param {Copy} copy
 */
export function markHandled(name, { reason, at }) {
  const { handledCopies = [] } = memoryOf(name);
  if (reason === "refused") updateMemory(name, { handledCopies: [...new Set([...handledCopies, at])] });
}

/**
 * Calls a listener when another tab changes one thing that is remembered. Returns a function that removes it.
 * @param {string} name
 * @param {keyof Memory} field
 * @param {() => void} listener
 */
export function watchMemory(name, field, listener) {
  const read = (json) => JSON.stringify(new Map(JSON.parse(json)).get(name)?.[field]);
  const compare = (/** @type {StorageEvent} */ { key, oldValue, newValue }) =>
    key === storageKey("documents") && read(oldValue) !== read(newValue) && listener();
  addEventListener("storage", compare);
  return () => removeEventListener("storage", compare);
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
