// SPDX-License-Identifier: MIT
// The documents that this tab has open, on screen or in the background, and which documents have edits that no node
// has. An open document knows that itself, and the storage knows it of all others. background_sync.js sends those.
import { connect, IndexedDBStore } from "../../client/index.js";
import { rememberedTitle, rememberHeading } from "../list/fetch_documents.js";
import { recordConflicts } from "../document/conflicts.js";
import { markHandled } from "../document/local_state.js";
import { go, nameOf } from "./page_url.js";
import { hasSignedOut, remember, remembered } from "./dom.js";
import { downloadCopy } from "./download.js";
import { notice } from "./notices.js";
import { absentOwner, moveLateDocuments } from "../account/late_documents.js";
import { credentialsFor, currentUser, databaseOf, entered, hasPasses, onlyViews } from "../account/access_passes.js";

/** @import { Options, WeftDocument } from "../../client/index.js" */

const COOKIE_S = 400 * 24 * 3600; // the longest that browsers keep a cookie
const STORAGE_MS = 4000; // in a damaged browser profile, the storage may never answer
const SYNC_MS = 20000; // how long to wait for a node that sends nothing

/** @type {Set<WeftDocument>} */
const opened = new Set();
/** @type {{ name: string, user: string }[]} the last result of readUnsent() */
let stored = [];

// --------------------------------------------------------------------------------------------------------- the storage

/**
 * Resolves to a list from the storage, or to an empty one if the storage fails or hangs.
 * @template T
 * @param {Promise<T[]>} reading
 * @param {T[]} [otherwise] replaces the empty list
 * @returns {Promise<T[]>}
 */
export const orNothing = (reading, otherwise = []) =>
  Promise.race([reading.catch(() => otherwise), new Promise((done) => setTimeout(done, STORAGE_MS, otherwise))]);

/**
 * Resolves to names from a user's storage, or to none if it fails.
 * @param {string} user
 * @param {"names" | "unsentNames"} method
 * @returns {Promise<string[]>}
 */
function readNames(user, method) {
  const database = databaseOf(user);
  const read = async () => {
    // Opening a database would create it again, after signing out has deleted it.
    if ((await indexedDB.databases?.())?.every(({ name }) => name !== database) || hasSignedOut()) return [];
    const store = new IndexedDBStore({ database });
    return store[method]().finally(() => store.close());
  };
  return orNothing(read());
}

/** Resolves to the names of the documents that this device has saved. Records that end with U+0001 hold files. */
export const savedNames = async () => (await readNames(currentUser(), "names")).filter((key) => !key.endsWith("\x01"));

/**
 * Resolves to the saved documents with unsent edits or files, each with the user whose storage has it. They include
 * what was written while nobody was signed in. It also brings unsentNames() and the cookie up to date.
 */
export async function readUnsent() {
  await entered;
  const owner = absentOwner();
  if (owner !== null) {
    const isClosed = (key) => !key.endsWith("\x01") && !openNames().includes(key);
    await orNothing(moveLateDocuments(owner, (await readNames("", "unsentNames")).filter(isClosed)));
  }
  const found = [...new Set([currentUser(), ""])].map(async (user) => {
    const names = (await readNames(user, "unsentNames")).map((key) => key.split("\x01")[0]);
    return [...new Set(names)].map((name) => ({ name, user }));
  });
  stored = (await Promise.all(found)).flat();
  updateCookie();
  updateOwner();
  return stored;
}

// What is written after a sign-in has expired belongs to that person, unless a guest has come since.
function updateOwner() {
  if (currentUser() ? stored.every(({ user }) => user) : hasPasses()) remember("owner", currentUser());
}

/**
 * Whether the unsent edits in a user's storage may be sent under the current user's name without asking.
 * @param {string} user
 */
export const isOwnStorage = (user) => user === currentUser() || remembered("owner", "") === currentUser();

/** The names of the documents with edits that no node has. */
export function unsentNames() {
  const names = new Set(stored.map(({ name }) => name));
  for (const { name, persisted } of opened) if (persisted) names.delete(name); // the storage lags behind them
  for (const name of pendingNames()) names.add(name);
  return [...names];
}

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

// ------------------------------------------------------------------------------------------------------ open documents

/**
 * Opens a document with the user's credentials. Close it with closeWhenSent().
 * @param {string[]} urls
 * @param {string} name
 * @param {Options} [options]
 */
export function openDocument(urls, name, options) {
  const doc = connect(urls, name, { connect: !remembered("offline", false), ...credentialsFor(name), ...options });
  opened.add(doc);
  recordConflicts(doc);
  return doc;
}

/** The names of the documents that this tab has open. */
export const openNames = () => [...opened].map(({ name }) => name);

/** The names of those with edits that no node has. */
export const pendingNames = () => [...opened].filter(({ pending }) => pending.count > 0).map(({ name }) => name);

/** Closes all documents at once, whether or not their edits were sent or saved. */
export function discardAll() {
  for (const doc of opened) doc.discard();
  opened.clear();
  stored = [];
}

/**
 * Resolves to true when a document has what its node has; to false if the user may not read it, or no node answers.
 * @param {WeftDocument} doc
 * @returns {Promise<boolean>}
 */
export const whenSynced = (doc) =>
  new Promise((done) => {
    const wait = () => setTimeout(() => (doc.loading ? wait() : done(false)), SYNC_MS);
    if (doc.synced) return done(true);
    doc.on("synced", (synced) => synced && done(true));
    doc.on("error", ({ permanent, reason }) => permanent && reason !== "presence_refused" && done(false));
    wait();
  });

// Nobody is looking at the document, so its own notices are not shown.
function reportFailures(/** @type {WeftDocument} */ doc) {
  const { name, pending } = doc;
  const report = (what, actions = {}) =>
    nameOf(location) !== name &&
    notice(`unsent ${name}`, `Your edits to “${rememberedTitle(name)}” ${what}`, {
      tone: "bad",
      actions: {
        ...actions,
        Open(close) {
          close();
          go(name);
        },
      },
    });
  doc.on("error", ({ reason }) => reason === "edits_lost" && report("were damaged on this device, and some are lost."));
  doc.on("epoch", ({ recovery }) => {
    if (pending.count === 0 || !recovery) return;
    const Download = () => {
      downloadCopy(name, recovery);
      markHandled(name, recovery);
    };
    if (recovery.text === "") report("couldn't be sent.");
    else report("couldn't be sent. A copy is saved on this device.", { Download });
  });
  doc.on("conflict", () => report("collided with someone else's."));
}

/**
 * Closes a document as soon as a node has all of its edits, or has refused them.
 * @param {WeftDocument} doc
 * @param {Promise<unknown>} [work] it also stays open until this has settled
 */
export async function closeWhenSent(doc, work) {
  const waits = doc.pending.count > 0;
  doc.presence.set(null);
  reportFailures(doc);
  if (waits && doc.richLoaded && !doc.destroyed) rememberHeading(doc);
  if (waits || work) await Promise.allSettled([work, waits && doc.flush().then(() => whenSynced(doc))]);
  await doc.destroy();
  if (doc.pending.count === 0) stored = stored.filter(({ name }) => name !== doc.name);
  else await readUnsent();
  opened.delete(doc);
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
 * Applies the offline switch to all open documents.
 * @param {boolean} offline
 */
export function setAllOffline(offline) {
  for (const doc of opened) doc[offline ? "disconnect" : "connect"]();
}

/** Whether closing the page now could lose edits. If the disk is busy, the browser drops the page's last writes. */
export const isAnyUnsafe = () => [...opened].some(({ pending }) => pending.count > 0 && !pending.kept);
