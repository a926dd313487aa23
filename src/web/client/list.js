// SPDX-License-Identifier: MIT
// weft-client/list: lists, searches and follows the documents of a cluster, with or without shards. Each shard knows
// only its own documents, so this asks all of them and merges their answers.
import { isRedirect, parseSlots, shardUrl, SLOT_COUNT } from "./connection/http.js";

export { placesOf, wordsOf } from "./search_words.js";

/** @typedef {string | (() => string | Promise<string>)} Token */

/**
 * A row of GET /v1/docs. See docs/reference/http-api.md for its other fields.
 * @typedef {{ name: string, title?: string, changed_ms?: number, score?: number, [field: string]: unknown }} Listed
 */

/**
 * @typedef {object} ListOptions
 * @property {Token} [token]
 * @property {number} [limit] Default 100.
 * @property {"changed"} [sort]
 * @property {string} [search]
 * @property {string} [prefix]
 * @property {boolean} [trashed]
 * @property {string} [folder] Only documents in this folder or below it.
 * @property {boolean} [forMe] Only documents that mention the user, or have an open reply to them.
 * @property {string} [after] In a list by name: the last name of the previous page.
 */

/**
 * @typedef {object} List
 * @property {Listed[]} documents
 * @property {boolean} more
 * @property {"unreachable" | "moving" | "indexing" | "truncated" | "failed" | "off" | "unfinished" | null} incomplete
 *   Why documents may be missing; null if none are.
 * @property {string[]} missing The shards that did not answer.
 */

/**
 * @typedef {object} FollowOptions
 * @property {Token} [token]
 * @property {string} [prefix]
 * @property {Record<string, string>} [since] From the last handled event. Without it, all documents come first.
 * @property {AbortSignal} [signal]
 * @property {(error: Error, shard: string | null) => void} [onError]
 */

const PAGE_MAX = 1000; // the most rows that a node returns at once
const TRIES = 5; // while slots move between shards
const RETRY_MS = 300;
const REQUEST_MS = 30000;
const NEXT_NODE_MS = 2000; // without an answer, the next node is asked too
const FOLLOW_MS = 1000; // before a stream that has ended is opened again
const FIRST_SHARD = "a"; // a cluster without shards becomes this one

const EVERYTHING = { limit: Infinity, keep: () => true, pagesMax: Infinity };

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

// URLSearchParams would encode a space as a plus sign, which the node reads as a literal plus.
const queryOf = (parameters) =>
  Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${encodeURIComponent(value)}`)
    .join("&");

/**
 * Orders names as nodes do, by code point.
 * @param {string} a
 * @param {string} b
 */
export function compareNames(a, b) {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

// Returns the comparison by which a node orders the rows of a query.
function orderOf({ sort = "", search = "", forMe = false }) {
  if (sort !== "changed" && search === "" && !forMe) return (a, b) => compareNames(a.name, b.name);
  return (a, b) =>
    (b.score ?? 0) - (a.score ?? 0) || (b.changed_ms ?? 0) - (a.changed_ms ?? 0) || compareNames(a.name, b.name);
}

/**
 * Throws unless a response is a success. The error has its `status`, which is 307 for any redirect.
 * @param {Response} response
 */
export function checked(response) {
  if (response.ok) return response;
  const status = isRedirect(response) ? 307 : response.status;
  throw Object.assign(new Error(`weft: ${response.url} answered ${status}`), { status });
}

/**
 * What one shard has answered.
 * @type {(name: string) => { name: string, rows: Listed[], slots: number[], incomplete?: List["incomplete"],
 *   error?: Error & { status?: number } }}
 */
const emptyPart = (name) => ({ name, rows: [], slots: [] });

/**
 * Merges the lists of all shards. It remembers the shards, so that the next list needs one round trip.
 */
export class Lister {
  /** @type {string} */
  url;
  /** @type {(path: string, url: string | null) => Promise<Response>} */
  get;
  /** @type {{ name: string, url: string | null }[]} */
  #shards = [{ name: FIRST_SHARD, url: null }];

  /**
   * @param {object} host
   * @param {string} host.url of a node
   * @param {(path: string, url: string | null) => Promise<Response>} host.get resolves to a checked() response from
   *   below a shard's URL, or for null from the node; it must not follow redirects
   */
  constructor({ url, get }) {
    this.url = url;
    this.get = get;
  }

  /**
   * Resolves to the first `limit` documents for which keep(row) is true. pagesMax: the most requests to one shard. If a
   * shard needs more, `incomplete` is "unfinished".
   *
   * @param {Omit<ListOptions, "token" | "trashed"> & { trashed?: number, keep?(row: Listed): boolean, pagesMax?: number
   *   }} options
   * @returns {Promise<List>}
   */
  list({ limit = 100, keep = () => true, pagesMax = Infinity, ...query }) {
    return this.#list("documents", query, { limit, keep, pagesMax });
  }

  /**
   * Resolves to the paths of all folders that have a document which the user may view.
   * @returns {Promise<{ folders: string[], incomplete: List["incomplete"] }>}
   */
  async folders() {
    const { documents, incomplete } = await this.#list("folders", {}, EVERYTHING);
    return { folders: documents.map(({ name }) => name), incomplete };
  }

  /**
   * Resolves to the people that the user can mention: verified authors, and those invited to all documents.
   * @returns {Promise<{ colleagues: { person: string, name: string }[], incomplete: List["incomplete"] }>}
   */
  async colleagues() {
    const { documents, incomplete } = await this.#list("colleagues", {}, EVERYTHING);
    return { colleagues: documents.map(({ person, name }) => ({ person: String(person), name })), incomplete };
  }

  /** @returns {Promise<List>} */
  async #list(subject, query, bounds) {
    for (let tries = 1; ; tries++) {
      const shards = this.#shards;
      const parts = await Promise.all(
        shards.map(({ name, url }) =>
          this.#read(name, url, { subject, ...query }, bounds).catch((error) => ({ ...emptyPart(name), error })),
        ),
      );
      const isWhole = new Set(parts.flatMap(({ slots }) => slots)).size === SLOT_COUNT;
      const failed = isWhole ? [] : parts.filter(({ error }) => error && error.status !== 307 && error.status !== 409);
      if (!isWhole && (shards[0].url !== null || failed.length === 0)) await this.#loadShards();
      const hasChanged = String(shards.map(({ url }) => url)) !== String(this.#shards.map(({ url }) => url));
      if (isWhole || (failed.length > 0 && !hasChanged) || tries === TRIES) {
        if (parts.every(({ error }) => error)) throw parts[0].error;
        const missing = failed.map(({ name }) => name);
        const gap = missing.length > 0 ? "unreachable" : "moving";
        const incomplete = isWhole ? (parts.find((part) => part.incomplete)?.incomplete ?? null) : gap;
        return { ...merge(parts, query, bounds.limit), incomplete, missing };
      }
      if (!hasChanged) await sleep(RETRY_MS);
    }
  }

  // If the node does not answer, the shards that it named before may still do so.
  async #loadShards() {
    const { shards } = await this.get("v1/shards", null)
      .then((response) => response.json())
      .catch(() => ({}));
    const serving = shards?.filter(({ slots, incoming }) => slots || incoming);
    if (serving?.length > 0) this.#shards = serving.map((shard) => ({ ...shard, url: shardUrl(shard, this.url) }));
  }

  // Reads more than `limit` rows, because one shard may have all of the first documents. `slots` are those that all
  // pages covered. A page may be empty before the end.
  async #read(name, url, { subject, after = "", forMe = false, ...query }, { limit, keep, pagesMax }) {
    const part = { ...emptyPart(name), slots: parseSlots(`0-${SLOT_COUNT - 1}`) };
    for (let page = 0; after !== null && part.rows.length <= limit; page++) {
      if (page === pagesMax) return { ...part, incomplete: /** @type {const} */ ("unfinished") };
      const wanted = { ...query, for_me: forMe ? 1 : undefined, after, limit: Math.min(limit + 1, PAGE_MAX) };
      const response = await this.get(`v1/${subject === "documents" ? "docs" : subject}?${queryOf(wanted)}`, url);
      const slots = response.headers.get("Weft-Slots");
      const { [subject]: rows, next, incomplete } = await response.json();
      const served = new Set(parseSlots(slots ?? ""));
      if (slots !== null) part.slots = part.slots.filter((slot) => served.has(slot));
      part.rows.push(...rows.filter(keep));
      part.incomplete ??= incomplete;
      after = next;
    }
    return part;
  }
}

// A document is listed twice if it moves or changes between two requests.
function merge(parts, query, limit) {
  const rows = parts.flatMap((part) => part.rows);
  const names = new Set();
  if (parts.length > 1) rows.sort(orderOf(query));
  const documents = rows.filter(({ name, person = name }) => !names.has(person) && names.add(person));
  const more = documents.length > limit || parts.some(({ incomplete }) => incomplete === "unfinished");
  return { documents: documents.slice(0, limit), more };
}

// Returns the get() of a Lister, which also takes a signal.
const getterOf =
  (node, token) =>
  async (path, url, /** @type {AbortSignal | null} */ signal = AbortSignal.timeout(REQUEST_MS)) => {
    const text = typeof token === "function" ? await token() : token;
    /** @type {Record<string, string>} */
    const headers = text ? { Authorization: `Bearer ${text}` } : {};
    return checked(await fetch((url ?? node).replace(/\/?$/, "/") + path, { headers, signal, redirect: "manual" }));
  };

/**
 * Resolves to the first response of some nodes. Whenever one fails or is slow, it asks the next one too.
 * @param {string[]} nodes the one that responds is moved to the front
 * @param {(node: string, signal: AbortSignal) => Promise<Response>} ask
 * @returns {Promise<Response>}
 */
function askInTurn(nodes, ask) {
  const untried = [...nodes];
  /** @type {Set<AbortController>} */
  const open = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  return new Promise((resolve, reject) => {
    const end = () => {
      untried.length = 0;
      clearTimeout(timer);
      for (const request of open) request.abort();
    };
    const askNext = async () => {
      const node = untried.shift();
      if (node === undefined) return;
      const request = new AbortController();
      open.add(request);
      clearTimeout(timer);
      timer = setTimeout(askNext, NEXT_NODE_MS);
      const timeout = AbortSignal.timeout(REQUEST_MS);
      timeout.addEventListener("abort", () => request.abort(timeout.reason));
      try {
        resolve(await ask(node, request.signal).finally(() => open.delete(request)));
      } catch (error) {
        const isFinal = [307, 400, 401, 403, 409].includes(error.status); // other nodes would answer the same
        if (!isFinal && open.size + untried.length > 0) return void askNext();
        reject(error);
      }
      nodes.unshift(...nodes.splice(nodes.indexOf(node), 1));
      end();
    };
    askNext();
  });
}

/**
 * Resolves to the first `limit` documents of all shards. Rejects if no shard answers.
 * @param {string | string[]} url of a node, or of several, which are tried in turn: http, https, ws or wss
 * @param {ListOptions} [options]
 * @returns {Promise<List>}
 */
export function listDocuments(url, { token, trashed, ...query } = {}) {
  const nodes = [url].flat().map((each) => String(each).replace(/^ws(?=s?:)/i, "http"));
  if (nodes.length === 0) throw new TypeError("weft: listDocuments() needs the URL of a node");
  /** @type {Lister["get"]} */
  const get = (path, shard) =>
    shard === null
      ? askInTurn(nodes, (node, signal) => getterOf(node, token)(path, null, signal))
      : getterOf(shard, token)(path, shard);
  return new Lister({ url: nodes.find((node) => /^https/.test(node)) ?? nodes[0], get }).list({
    ...query,
    trashed: trashed === undefined ? undefined : Number(trashed),
  });
}

// Yields the server-sent events of a response, as { id, data }.
async function* eventsOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (let rest = "", piece; !(piece = await reader.read()).done;) {
      const events = (rest + piece.value).split("\n\n");
      rest = events.pop() ?? "";
      for (const event of events) {
        const field = (name) => new RegExp(`^${name}: ([^\n]*)`, "m").exec(event)?.[1];
        yield { id: field("id"), data: JSON.parse(field("data") ?? "{}") };
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

/**
 * Calls handle() with the names of documents that change, until `signal` aborts. If a request or handle() fails, it
 * calls onError() and continues from the last handled event.
 *
 * @param {string} url of a node
 * @param {(event: { documents: string[], reset: boolean, since: Record<string, string> }) => unknown} handle
 * @param {FollowOptions} [options]
 */
export async function followChanges(url, handle, { token, prefix, since = {}, signal, onError = () => {} } = {}) {
  const get = getterOf(url, token);
  const ids = { ...since };
  const streams = new Map();
  const follow = async ({ name, url: at }) => {
    const response = await get(`v1/changes?${queryOf({ since: ids[name], prefix })}`, at, signal ?? null);
    for await (const {
      id = ids[name],
      data: { documents = [], reset = false },
    } of eventsOf(response)) {
      if (documents.length > 0 || reset) await handle({ documents, reset, since: { ...ids, [name]: id } });
      ids[name] = id;
    }
  };
  const report = (error, shard) => signal?.aborted || onError(error, shard);
  for (let shards = []; !signal?.aborted; await sleep(FOLLOW_MS)) {
    try {
      // a new shard may appear at any time
      const listed = (await (await get("v1/shards", null)).json()).shards;
      shards =
        listed.length === 0
          ? [{ name: FIRST_SHARD, url }]
          : listed.map((shard) => ({ ...shard, url: shardUrl(shard, url) }));
    } catch (error) {
      report(error, null);
    }
    for (const shard of shards.filter(({ name }) => !streams.has(name)))
      streams.set(
        shard.name,
        follow(shard)
          .catch((error) => report(error, shard.name))
          .finally(() => streams.delete(shard.name)),
      );
  }
  await Promise.all(streams.values());
}
