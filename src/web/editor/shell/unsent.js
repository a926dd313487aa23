// SPDX-License-Identifier: MIT
// If the user leaves a document before a node has all of its edits, it keeps syncing in the background, even if the
// page was closed in between. Otherwise, text written on a trip would stay on this device until someone opened that
// very document here again.
import { connect } from "../../client/index.js";
import { rememberHeading } from "../list/documents.js";
import { remember, remembered } from "./dom.js";
import { credentialsFor, onlyViews } from "../account/passes.js";

const COOKIE_S = 400 * 24 * 3600; // the longest that browsers keep a cookie

const left = new Set(); // documents

/**
 * Sets a cookie that tells the nodes to put no text into the page, if this browser's text differs from theirs. Viewers
 * get it too, because their text is laid out differently. All ports of a host share cookies, so the name has the port.
 */
export function shareNodes() {
  const differs = remembered("offline", false) || remembered("unsent", []).length > 0 || onlyViews();
  try {
    document.cookie = `weft_unsent${location.port}=1; samesite=lax; max-age=${differs ? COOKIE_S : 0}`;
  } catch {
    // a sandboxed page has no cookies
  }
}

/** Remembers whether a document has edits that no node has. */
export function noteUnsent(name, waits) {
  const before = remembered("unsent", []);
  if (before.includes(name) === waits) return;
  remember("unsent", waits ? [...before, name] : before.filter((each) => each !== name));
  shareNodes();
}

/** Remembers whether the user has chosen to work offline. */
export function noteOffline(offline) {
  remember("offline", offline);
  shareNodes();
}

/** Closes a document as soon as a node has all of its edits. */
export async function letGo(doc) {
  doc.presence.set(null);
  if (doc.richLoaded && doc.pending.count > 0) rememberHeading(doc);
  noteUnsent(doc.name, doc.pending.count > 0);
  if (doc.pending.count > 0) {
    left.add(doc);
    await doc.flush().catch(() => {}); // it stays on the list
    noteUnsent(doc.name, doc.pending.count > 0);
  }
  left.delete(doc);
  await doc.destroy();
}

/** Sends edits left from earlier visits, one document at a time. Skips `open`, which sends its own. */
export async function sendUnsent(urls, open) {
  for (const name of remembered("unsent", []).filter((each) => each !== open)) {
    const doc = connect(urls, name, { connect: !remembered("offline", false), ...credentialsFor(name) });
    left.add(doc);
    await doc.ready.then(
      () => letGo(doc),
      () => doc.destroy(),
    );
  }
}

/** The offline switch applies to background documents too. */
export function switchLeft(offline) {
  for (const doc of left) doc[offline ? "goOffline" : "goOnline"]();
}

/** Whether closing the page now would lose edits to a document. Queued edits are written to the device as it closes. */
export const isUnsafe = ({ pending, persisted }) => pending.count > 0 && persisted !== true;
export const isLeftUnsafe = () => [...left].some(isUnsafe);
