// SPDX-License-Identifier: MIT
// Signing out: sends a user's edits to a node, then deletes what the browser has saved for that user.
//
//   send and count -> other tabs send and close, or object -> count again -> close -> delete
//
// Each document holds a shared Web Lock until it is closed and saved. That reveals a tab that is too busy to answer.
import { inTime } from "./persistence.js";
import { countUnsent, IndexedDBStore } from "./store_indexeddb.js";

/** @import { WeftDocument } from "../types.js" */

const TABS_MS = 500; // time for other tabs to close their documents; pages on plain http have no locks
const TABS_MAX_MS = 15000; // longer than a tab tries to send
const POLL_MS = 50;

const wait = (ms) => new Promise((done) => setTimeout(done, ms));
const lockOf = (database) => `weft open ${database}`;

/**
 * Shows other tabs that a document of a database is open. Returns a function that ends this.
 * @param {string} database
 */
export function markOpen(database) {
  let release = () => {};
  /** @type {Promise<void>} */
  const released = new Promise((done) => (release = done));
  globalThis.navigator?.locks?.request(lockOf(database), { mode: "shared" }, () => released).catch(() => {});
  return release;
}

async function countOpen(database) {
  const { held = [] } = (await globalThis.navigator?.locks?.query().catch(() => null)) ?? {};
  return held.filter(({ name }) => name === lockOf(database)).length;
}

/**
 * Resolves once a document has loaded, and has sent its edits unless it is known to be without a node.
 * @param {WeftDocument} document
 */
async function trySending(document) {
  const mayReachNode = ["connecting", "connected"].includes(document.status);
  await document.flush({ level: mayReachNode ? "durable" : "kept" });
  if (mayReachNode && document.unsentCount > 0 && !document.synced)
    await new Promise((done) => document.on("synced", done));
}

/** @type {(documents: WeftDocument[]) => Promise<unknown>} it never fails, and gives up after a while */
export const sendAll = (documents) => inTime(Promise.allSettled(documents.map(trySending))).catch(() => {});

/** @type {(documents: WeftDocument[]) => number} */
export const countEdits = (documents) => documents.reduce((sum, { unsentCount }) => sum + unsentCount, 0);

/**
 * Resolves to the number of edits that no node has. If there are any, nothing is deleted, unless `anyway`.
 *
 * @param {object} options
 * @param {() => WeftDocument[]} options.open the user's open documents
 * @param {((name: string) => WeftDocument) | null} options.connect opens another one; null if no node is known
 * @param {string} options.database
 * @param {() => { unsent: number }} options.notify tells other tabs to close the user's documents. Those that cannot
 *   send their edits add them to the result later.
 * @param {boolean} options.anyway
 */
export async function forgetUser({ open, connect, database, notify, anyway }) {
  const store = new IndexedDBStore({ database });
  const opened = [];

  // Resolves to the number of edits in closed documents that cannot be sent.
  async function send() {
    let stranded = 0;
    for (const key of await store.names()) {
      const [name] = key.split("\x01"); // the record may hold the document's files
      const unsent = open().some((document) => document.name === name) ? 0 : countUnsent(await store.load(key));
      if (unsent > 0 && connect !== null) opened.push(connect(name));
      else stranded += unsent;
    }
    await sendAll(open());
    return stranded;
  }

  // Resolves to the number of edits that other tabs still have. One that does not answer may have some.
  async function closeTabs() {
    const answers = notify();
    await wait(TABS_MS);
    for (let ms = 0; !anyway && answers.unsent === 0 && (await countOpen(database)) > open().length; ms += POLL_MS) {
      if (ms >= TABS_MAX_MS) return 1;
      await wait(POLL_MS);
    }
    return answers.unsent;
  }

  let left = (await send()) + countEdits(open());
  if (anyway) await closeTabs();
  else left = left || (await closeTabs()) || (await send()) + countEdits(open());
  if (left === 0 || anyway) {
    await open()[0]
      ?.http("/v1/pass", { method: "DELETE" })
      .catch(() => {});
    left ||= countEdits(open()); // the user may still be typing here
  }
  if (left > 0 && !anyway) {
    store.close();
    await Promise.all(opened.map((document) => document.destroy()));
    return left;
  }
  await Promise.all(open().map((document) => document.destroy()));
  await store.delete();
  return left;
}
