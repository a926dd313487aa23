// SPDX-License-Identifier: MIT
// If the user leaves a document before a node has all of its edits, it keeps syncing in the background, even if the
// page was closed in between. Otherwise, text written on a trip would stay on this device until someone opened that
// very document here again.
import { connect } from "../../client/index.js";
import { rememberHeading } from "../list/documents.js";
import { remember, remembered } from "./dom.js";
import { credentialsFor, onlyViews } from "../account/passes.js";

/** @import { WeftDocument } from "../../client/index.js" */

const COOKIE_S = 400 * 24 * 3600; // the longest that browsers keep a cookie

/** @type {Set<WeftDocument>} */
const background = new Set();

/** @returns {string[]} the names of the documents with edits that no node has */
export const unsentNames = () => remembered("unsent", []);

/**
 * Sets a cookie that tells the nodes to put no text into the page, if this browser's text differs from theirs. Viewers
 * get it too, because their text is laid out differently. All ports of a host share cookies, so the name has the port.
 */
export function updateCookie() {
  const differs = remembered("offline", false) || unsentNames().length > 0 || onlyViews();
  try {
    document.cookie = `weft_unsent${location.port}=1; samesite=lax; max-age=${differs ? COOKIE_S : 0}`;
  } catch {
    // a sandboxed page has no cookies
  }
}

/**
 * Remembers whether a document has edits that no node has.
 * @param {string} name
 * @param {boolean} waits
 */
export function noteUnsent(name, waits) {
  const before = unsentNames();
  if (before.includes(name) === waits) return;
  remember("unsent", waits ? [...before, name] : before.filter((each) => each !== name));
  updateCookie();
}

/**
 * Remembers whether the user has chosen to work offline.
 * @param {boolean} offline
 */
export function noteOffline(offline) {
  remember("offline", offline);
  updateCookie();
}

/**
 * Closes a document as soon as a node has all of its edits.
 * @param {WeftDocument} doc
 */
export async function closeWhenSent(doc) {
  doc.presence.set(null);
  if (doc.richLoaded && doc.pending.count > 0) rememberHeading(doc);
  noteUnsent(doc.name, doc.pending.count > 0);
  if (doc.pending.count > 0) {
    background.add(doc);
    await doc.flush().catch(() => {}); // it stays on the list
    noteUnsent(doc.name, doc.pending.count > 0);
  }
  background.delete(doc);
  await doc.destroy();
}

/**
 * Sends edits left from earlier visits, one document at a time. Skips `open`, which sends its own.
 * @param {string[]} urls
 * @param {string} [open]
 */
export async function sendUnsent(urls, open) {
  for (const name of unsentNames().filter((each) => each !== open)) {
    const doc = connect(urls, name, { connect: !remembered("offline", false), ...credentialsFor(name) });
    background.add(doc);
    await doc.ready.then(
      () => closeWhenSent(doc),
      () => doc.destroy(),
    );
  }
}

/**
 * The offline switch applies to background documents too.
 * @param {boolean} offline
 */
export function setBackgroundOffline(offline) {
  for (const doc of background) doc[offline ? "goOffline" : "goOnline"]();
}

/**
 * Whether closing the page now would lose edits to a document. Queued edits are written to the device as it closes.
 * @param {WeftDocument} doc
 */
export const isUnsafe = ({ pending, persisted }) => pending.count > 0 && persisted !== true;
export const isBackgroundUnsafe = () => [...background].some(isUnsafe);
