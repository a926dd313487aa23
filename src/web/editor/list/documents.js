// SPDX-License-Identifier: MIT
// Lists documents, most recently changed first. The list comes from a node, or from this device if no node answers.
import { IndexedDBStore } from "../../client/index.js";
import { Lister } from "../../client/list.js";
import { ownNode } from "../shell/address.js";
import { remember, remembered } from "../shell/dom.js";
import { hasWords } from "./matches.js";
import { fetchAny, isRefusal, requestAny } from "../shell/nodes.js";
import { authorization, credentialsFor, database, entered } from "../account/passes.js";
import { isRandomName, titleOf } from "../shell/titles.js";

/** @import { WeftDocument } from "../../client/index.js" */

const PAGES_MAX = 50; // the most pages to read from one shard, unless the user asks for more rows than that
const SEARCH_CHARACTERS = 64; // a node accepts 256 bytes
const STORAGE_MS = 10000; // in a damaged browser profile, the storage may never answer
const REMEMBERED = 500;
const SYSTEM = ".weft/"; // documents of the nodes themselves, such as the access list

/**
 * @typedef {object} Row a document, as GET /v1/docs returns it
 * @property {string} name
 * @property {string} [kind]
 * @property {string} [title]
 * @property {boolean} [trashed]
 * @property {number} [comments]
 * @property {number} [changed_ms]
 * @property {string} [changed_by]
 * @property {string} [first_line]
 * @property {string} [excerpt]
 * @property {{ name?: string, color?: string }[]} [here]
 * @property {boolean} [damaged]
 */

/**
 * @typedef {object} Found
 * @property {Row[]} rows
 * @property {boolean} more
 * @property {boolean} offline the rows come from this device
 * @property {string | null} [gap] why some may be missing; `incomplete` of listDocuments()
 * @property {string[]} [missing] the shards that did not answer
 */

/** @returns {Row[]} */
const rememberedList = () => remembered("listed", []);

const lister = new Lister({ url: ownNode(), get: fetchAny });

/**
 * @param {string} search
 * @param {number} count
 * @param {boolean} inTrash
 * @returns {Promise<Omit<Found, "offline">>}
 */
async function request(search, count, inTrash) {
  const { documents, more, incomplete, missing } = await lister.list({
    sort: "changed",
    limit: count + 1,
    trashed: Number(inTrash),
    search: [...search].slice(0, SEARCH_CHARACTERS).join(""),
    keep: ({ name }) => !name.startsWith(SYSTEM),
    pagesMax: Math.max(count, PAGES_MAX),
  });
  return { rows: documents, more, gap: incomplete, missing };
}

// Remembers rows for the offline list. They replace earlier ones of the same documents.
function rememberRows(rows) {
  const before = rememberedList();
  const names = new Set(rows.map(({ name }) => name));
  const brief = rows.map(({ here, excerpt, epoch, digest, ...row }) => row);
  remember("listed", [...brief, ...before.filter(({ name }) => !names.has(name))].slice(0, REMEMBERED));
}

/**
 * Remembers an open document's title, and whether it is in the trash. No node may know that yet.
 * @param {WeftDocument} doc
 */
export function rememberHeading({ name, data }) {
  const row = rememberedList().find((each) => each.name === name) ?? { name };
  const title = data.get("title");
  const trashed = data.get("trashed") === true || undefined;
  if (row.title !== title || row.trashed !== trashed) rememberRows([{ ...row, title, trashed }]);
}

/**
 * @param {string[]} names
 * @returns {Row[]}
 */
function rememberedRows(names) {
  const known = new Map(rememberedList().map((row) => [row.name, row]));
  return names.map((name) => known.get(name) ?? { name });
}

const unsentRows = () => rememberedRows(remembered("unsent", []));

// The names of the documents that this device has saved.
async function savedNames() {
  const read = async () => {
    const store = await IndexedDBStore.open({ database: database() });
    const names = await store.names();
    store.close();
    return names.filter((name) => !name.endsWith("\x01")); // those hold files
  };
  return Promise.race([read().catch(() => []), new Promise((done) => setTimeout(done, STORAGE_MS, []))]);
}

/**
 * Finds the first documents that have all words of `search`. Those with unsent edits were edited here most recently, so
 * they come first.
 * @param {string} search
 * @param {number} count
 * @param {boolean} [inTrash]
 * @returns {Promise<Found>}
 */
export async function findDocuments(search, count, inTrash = false) {
  const unsentBefore = unsentRows(); // these edits may reach the node only after it has answered
  /** @type {Omit<Found, "offline"> | null} */
  const answer = remembered("offline", false)
    ? null
    : await request(search, count, inTrash).catch((error) => (isRefusal(error) ? { rows: [], more: false } : null));
  const offline = answer === null;
  const names = offline ? await savedNames() : [];
  const unsent = new Map([...unsentBefore, ...unsentRows()].map((row) => [row.name, row]));
  const isSent = ({ name }) => !unsent.has(name);
  const matches = (/** @type {Row} */ { name, title }) =>
    hasWords(`${titleOf(name, title)} ${isRandomName(name) ? "" : name}`, search);
  const listed =
    answer?.rows ??
    rememberedRows(names.sort())
      .filter(matches)
      .sort((a, b) => (b.changed_ms ?? 0) - (a.changed_ms ?? 0));
  const first = [...unsent.values()].flatMap(({ name, title, trashed }) => {
    const row = listed.find((each) => each.name === name);
    return row || matches({ name, title }) ? [{ ...row, name, title, trashed }] : [];
  });
  if (!offline) rememberRows(listed.filter(isSent));
  const rows = [...first, ...listed.filter(isSent)].filter(({ trashed = false }) => trashed === inTrash);
  const more = rows.length > count || answer?.more === true;
  return { rows: rows.slice(0, count), more, offline, gap: answer?.gap, missing: answer?.missing };
}

/** Whether the user manages all documents of a node with access control. */
export async function isManager() {
  const headers = await authorization(true);
  if (!headers.Authorization || remembered("offline", false)) return false;
  const { right } = await fetch("v1/access/*", { headers })
    .then((response) => response.json())
    .catch(() => ({}));
  return right === "manage";
}

/** Whether the user needs a link to open anything here. */
export async function isStranger() {
  const { right, refused } = await requestAny("v1/access/*").catch((error) => ({ refused: isRefusal(error) }));
  return refused || (right === "none" && remembered("passes", []).length === 0);
}

/**
 * Calls changed() whenever documents change. Returns a function that stops this. A cluster with shards refuses the
 * stream. Browsers allow too few connections for one stream from each shard, so the list relies on its polling then.
 * @param {() => void} changed
 */
export function followDocuments(changed) {
  /** @type {EventSource | null} */
  let source = null;
  let stopped = false;
  entered.then(async () => {
    await credentialsFor("").token(); // renews the cookie, too; a pass in the address would end up in logs
    if (stopped) return;
    source = new EventSource("v1/changes?since=now");
    source.addEventListener("changes", changed);
  });
  return () => {
    stopped = true;
    source?.close();
  };
}
