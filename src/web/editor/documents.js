// SPDX-License-Identifier: MIT
// Lists documents, most recently changed first. The list comes from a node, or from this device if no node answers.
import { IndexedDBStore } from "../client/index.js";
import { inTime } from "../client/persistence.js";
import { remember, remembered } from "./dom.js";
import { isRefusal, requestAny } from "./nodes.js";
import { credentialsFor, database, entered } from "./passes.js";

const PAGES_MAX = 50; // the most pages to search
const REMEMBERED = 50;
const SYSTEM = ".weft/"; // documents of the nodes themselves, such as the access list

/**
 * @typedef {object} Row a document, as GET /v1/docs returns it
 * @property {string} name
 * @property {number} [changed_ms]
 * @property {string} [changed_by]
 * @property {string} [first_line]
 * @property {{ name?: string, color?: string }[]} [here]
 * @property {boolean} [damaged]
 */

// URLSearchParams would encode a space as a plus sign, which the node reads as a literal plus.
const query = (parameters) => Object.entries(parameters).map(([key, value]) =>
  `${key}=${encodeURIComponent(value)}`).join("&");

// A page of results may be empty even though more follow.
async function request(search, count) {
  const rows = [];
  let after = "";
  for (let page = 0; page < PAGES_MAX && after !== null && rows.length <= count; page++) {
    const wanted = { sort: "changed", limit: count + 1 - rows.length, search, after };
    const { documents, next } = await requestAny(`/v1/docs?${query(wanted)}`);
    rows.push(...documents.filter(({ name }) => !name.startsWith(SYSTEM)));
    after = next;
  }
  return rows;
}

// Lists the documents on this device, with the details that a node last reported.
async function lookHere(search) {
  const known = remembered("listed", []), part = search.toLowerCase();
  let names = [];
  try {
    const store = await inTime(IndexedDBStore.open({ database: database() }));
    names = (await inTime(store.names())).filter((name) => !name.endsWith("\x01")); // those hold files
    store.close();
  } catch {
    // nothing is saved here
  }
  const rows = [...known.filter(({ name }) => names.includes(name)),
    ...names.filter((name) => !known.some((row) => row.name === name)).sort().map((name) => ({ name }))];
  return rows.filter(({ name, first_line: line = "" }) => `${name}\n${line}`.toLowerCase().includes(part));
}

/**
 * Finds the first documents whose name or first line contains `search`.
 * @returns {Promise<{ rows: Row[], more: boolean, offline: boolean }>} `offline`: the rows come from this device
 */
export async function findDocuments(search, count) {
  let rows = null;
  if (!remembered("offline", false)) rows = await request(search, count).catch((error) => isRefusal(error) ? [] : null);
  const offline = rows === null;
  if (offline) rows = await lookHere(search);
  else if (search === "") remember("listed", rows.slice(0, REMEMBERED).map(({ here, ...row }) => row));
  return { rows: rows.slice(0, count), more: rows.length > count, offline };
}

/** Whether a document with this name exists, as far as we can tell right now. */
export async function isThere(name) {
  const response = requestAny(`/v1/docs?${query({ prefix: name, limit: 1 })}`);
  const { documents } = await response.catch(async () => ({ documents: (await lookHere("")).filter((row) =>
    row.name === name) }));
  return documents[0]?.name === name;
}

/** Whether the user needs a link to open anything here. */
export async function isStranger() {
  const { right, refused } = await requestAny("/v1/access/*").catch((error) => ({ refused: isRefusal(error) }));
  return refused || (right === "none" && remembered("passes", []).length === 0);
}

/** Calls changed() whenever documents change. Returns a function that stops this. */
export function followDocuments(changed) {
  let source = null, over = false;
  entered.then(async () => {
    await credentialsFor("").token(); // renews the cookie, too; a pass in the address would end up in logs
    if (over) return;
    source = new EventSource("v1/changes?since=now");
    source.addEventListener("changes", changed);
  });
  return () => {
    over = true;
    source?.close();
  };
}
