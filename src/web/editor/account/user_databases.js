// SPDX-License-Identifier: MIT
// The page's databases, for signing out: one for guests, and one for each person whose documents this browser has.
import { IndexedDBStore } from "../../client/index.js";
import { remembered, storageKey } from "../shell/dom.js";
import { orNothing, pendingNames } from "../shell/open_documents.js";
import { currentUser, databaseOf } from "./access_passes.js";

const TABS_MS = 300; // for other tabs to answer

/** @type {BroadcastChannel | null} a tab posts null, and each other tab answers with its pendingNames() */
let tabs = null;
/** @type {string[]} */
let answers = [];

/** Lets other tabs count this one's edits, which the storage may not have. */
export function answerTabs() {
  try {
    tabs = new BroadcastChannel(storageKey("pending"));
    tabs.onmessage = ({ data }) => (data === null ? tabs?.postMessage(pendingNames()) : answers.push(...data));
  } catch {
    // then only what they have saved counts
  }
}

/** Resolves to the names of the databases. Some of them may not exist. */
export async function listDatabases() {
  const known = [currentUser(), remembered("owner", ""), ""].map(databaseOf);
  const list = async () => (await indexedDB.databases()).map(({ name = "" }) => name);
  const all = await orNothing(list()); // older browsers cannot list them
  return [...new Set(all.length > 0 ? all : known)].filter(
    (name) => name.replace(/ [0-9a-f]{32}$/, "") === databaseOf(""),
  );
}

/**
 * Resolves to the results of use() for all databases, in one list. A storage that fails or hangs adds null.
 * @template T
 * @param {string[]} databases
 * @param {(store: IndexedDBStore) => Promise<(T | null)[]>} use
 */
export async function collect(databases, use) {
  const results = databases.map((database) => {
    const store = new IndexedDBStore({ database });
    return orNothing(use(store), [null]).finally(() => store.close());
  });
  return (await Promise.all(results)).flat();
}

/**
 * Resolves to the number of documents with edits that no node has, in some databases and in all tabs.
 * That is Infinity if a database cannot be read.
 * @param {string[]} databases
 */
export async function countUnsent(databases) {
  answers = [];
  tabs?.postMessage(null);
  await new Promise((done) => setTimeout(done, TABS_MS));

  const keys = await collect(databases, (store) => store.unsentNames());
  if (keys.includes(null)) return Infinity;
  const saved = keys.map((key) => key?.split("\x01")[0]); // a record may hold a document's files
  return new Set([...saved, ...answers, ...pendingNames()]).size;
}

/**
 * Resolves to the number of recovery copies that may have text that no node has. A database that cannot be read
 * counts as one.
 * @param {string[]} databases
 */
export const countCopies = async (databases) =>
  (await collect(databases, (store) => store.copies())).filter((copy) => copy?.unsent !== "" || copy.comments).length;

/** @param {string[]} databases */
export const deleteDatabases = (databases) => collect(databases, (store) => store.delete().then(() => []));
