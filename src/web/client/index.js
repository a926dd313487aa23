// SPDX-License-Identifier: MIT
// weft-client: documents that several people edit, online and offline.
//
//     import { connect } from "weft-client";              or from "/client.js" of any node
//     const doc = connect("http://localhost:9338", "notes");
//     await doc.ready;
//     doc.text.insert(0, "Hello");
//
// docs/guides/client.md is the reference. The npm package's types are generated from the comments in these files.
import { Core } from "../core/core.js";
import { core, fullCore, RICH_BY_DEFAULT } from "./wasm_source.js";
import { WeftDocument } from "./document.js";
import { countEdits, forgetUser, markOpen, sendAll } from "./storage/sign_out.js";
import { Session, socketUrl } from "./connection/session.js";
import { IndexedDBStore } from "./storage/store_indexeddb.js";
import { MemoryStore } from "./storage/store_memory.js";

export { WeftError } from "./document.js";
export { IndexedDBStore } from "./storage/store_indexeddb.js";
export { MemoryStore } from "./storage/store_memory.js";
export * from "./types.js";

/** @import { Options } from "./types.js" */

const DOCUMENTS_MAX = 64; // on one socket: the default of a node's max_rooms_per_client
const TOKENS_MAX = 12; // on one socket. A node accepts 16, and a function may return several

const cores = new Map(); // name or URL of a module -> promise of its one Core
const connections = new Set(); // see sessionFor()
const closedTokens = new Map(); // user and name -> the token of a document that was closed with unsent edits
/** @type {BroadcastChannel | null} */
let tabsOfAll = null; // a channel with { forget: user, anyway }, and the answer { keep: user, unsent }
/** @type {Map<string, { unsent: number }>} by user: what other tabs have answered to the last forget() here */
const objections = new Map();

// Returns a random positive number below 2^63, unique in practice.
function drawAgent() {
  const [drawn] = crypto.getRandomValues(new BigUint64Array(1));
  return drawn >> 1n || 1n;
}

// Each user has a separate database.
const databaseOf = (/** @type {Options} */ { database = "weft", user }) => (user ? `${database} ${user}` : database);

// Imports a module that only Node.js has. The name is a variable, so that bundlers for browsers don't try to resolve
// it.
const ofNode = (name) => import(/* webpackIgnore: true */ /* @vite-ignore */ name);

// Turns a URL or bytes into what Core.load() accepts.
async function loadModule(source) {
  const found = await source;
  if (!(found instanceof URL)) return found;
  return found.protocol === "file:" ? (await ofNode("node:fs/promises")).readFile(found) : fetch(found);
}

// All documents of a page share the memory of one Core. base: the option `modules`.
async function loadCore(name, own, base) {
  const url = base && new URL(`./${name}.wasm`, base);
  const key = url?.href ?? name;
  if (!cores.has(key)) {
    const loading = Core.load(loadModule(url ?? own()));
    cores.set(key, loading);
    loading.catch(() => cores.delete(key)); // the next call retries
  }
  return cores.get(key);
}

// Whether this is a browser, which can store documents. A browser that blocks storage may throw on the check itself.
function hasIndexeddb() {
  try {
    return globalThis.indexedDB !== undefined;
  } catch {
    return true;
  }
}

const countTokens = (documents) => new Set([...documents].flatMap(({ token }) => token)).size;

// All documents that a user opens at the same nodes share one socket, each with its own token, as far as a node's
// limits allow. Opening the same document twice takes two sockets. open(name) opens another one with the same options.
// Documents that were redirected share a socket for each shard. from: the connection that redirected this one.
function sessionFor(name, token, wanted, open, from) {
  const fits = ({ key, session, documents }) =>
    (!from || session.address === wanted.shard) &&
    Object.entries(wanted).every(([option, value]) => key[option] === value) &&
    documents.size < DOCUMENTS_MAX &&
    ![...documents].some((document) => document.name === name) &&
    countTokens([...documents, { token }]) <= TOKENS_MAX;
  const shared = [...connections].find(fits);
  if (shared !== undefined) return shared;
  const documents = new Set();
  const [first] = from?.signers() ?? []; // its token says who the user is, at every shard
  const signers = () => [first, ...documents].filter((document) => document && !document.destroyed);
  const session = new Session({
    ...wanted,
    urls: wanted.urls.split(" "),
    previous: from?.session,
    signers,
    firstName: () => [...documents][0]?.name,
    changed: () => {
      connection.searched.clear();
      documents.forEach((document) => document.statusChanged());
    },
    failed: (error) => documents.forEach((document) => document.sessionFailed(error)),
  });
  const connection = { key: wanted, session, documents, signers, open, searched: new Set() };
  connections.add(connection);
  return connection;
}

// Called when a document is destroyed, moves or goes offline. The last one closes the connection.
function leave(connection, document, forGood = document.destroyed) {
  const { session, documents } = connection;
  if (forGood) documents.delete(document);
  if ([...documents].every(({ offline }) => offline)) session.stop();
  if (documents.size === 0) connections.delete(connection);
}

// Sends the edits that closed documents have left in a storage, once each time that the connection is made.
async function searchStorage({ session, searched }, url, options, store) {
  const key = options.storage ?? databaseOf(options);
  const { user } = options;
  if (!session.ready || searched.has(key)) return;
  searched.add(key);
  const names = await (store.unsentNames?.() ?? store.names());
  for (const name of new Set(names.map((each) => each.split("\x01")[0]))) {
    // a record may hold a document's files
    if (!session.ready || documentsOf(user).some((document) => document.name === name)) continue;
    const token = closedTokens.get(`${user} ${name}`) ?? options.token;
    const { sendClosed } = await import("./closed.js");
    await sendClosed(name, store, session, (storage) =>
      connect(url, name, { ...options, token, storage, tabs: false, connect: true, sendClosed: false }),
    ).then(
      () => closedTokens.delete(`${user} ${name}`),
      () => {},
    ); // they stay on this device
  }
}

// Called when a destroyed document is saved. If it has unsent edits, an open one sends them.
function onClosed({ name, token, pending }, user) {
  if (pending.count === 0) return;
  if (token) closedTokens.set(`${user} ${name}`, token);
  for (const { searched } of connections) searched.clear();
  for (const document of documentsOf(user)) document.emit("search");
}

const documentsOf = (user) =>
  [...connections].flatMap(({ key, documents }) => (key.user === user ? [...documents] : []));

// Listens for other tabs announcing that a user has signed out.
function onSignOut() {
  if (tabsOfAll !== null || !globalThis.BroadcastChannel) return;
  tabsOfAll = new BroadcastChannel("weft");
  tabsOfAll.unref?.(); // does not keep a node process alive
  tabsOfAll.onmessage = ({ data }) => {
    const answers = objections.get(data.keep);
    if (answers) answers.unsent += data.unsent;
    if (data.forget) followSignOut(data.forget, data.anyway);
  };
}

async function followSignOut(user, anyway) {
  if (!anyway) await sendAll(documentsOf(user));
  const unsent = anyway ? 0 : countEdits(documentsOf(user));
  // Without `forget`, an older client would close the documents that have no user.
  if (unsent > 0) return tabsOfAll?.postMessage({ forget: false, keep: user, unsent });
  for (const document of documentsOf(user)) {
    document.sessionFailed({ reason: "signed_out", permanent: true });
    if (anyway) document.discard();
    else document.destroy();
  }
}

const retrySessions = () => connections.forEach(({ session }) => session.retryNow());
const saveDocuments = () => connections.forEach(({ documents }) => documents.forEach((document) => document.saveNow()));
globalThis.addEventListener?.("online", retrySessions);
globalThis.addEventListener?.("pagehide", saveDocuments);
globalThis.document?.addEventListener("visibilitychange", () =>
  globalThis.document.visibilityState === "hidden" ? saveDocuments() : retrySessions(),
);

/**
 * Opens a document. It can be edited as soon as `ready` settles, even if no node can be reached.
 *
 * @param {string | string[]} url of a node, or of several, which are tried in turn: http, https, ws or wss
 * @param {string} name of the document
 * @param {Options} [options]
 * @returns {WeftDocument}
 */
export function connect(url, name, options = {}) {
  const { replicas = 0, author = null, persist = true, tabs, storage, user, modules } = options;
  const { rich = RICH_BY_DEFAULT } = options;
  const loadFullCore = () => loadCore("weft_core_full", fullCore, modules);
  const database = databaseOf(options);
  const base = globalThis.location?.href;
  const urls = [url].flat().map((each) => socketUrl(each, base));
  if (urls.length === 0) throw new TypeError("weft: connect() needs the URL of a node");
  if (typeof name !== "string" || name === "") throw new TypeError("weft: connect() needs a document name");
  const { token = null, WebSocket = globalThis.WebSocket } = options;
  if (WebSocket === undefined) throw new TypeError("weft: WebSocket is not available; pass one as an option");
  const latestOptions = () => ({ ...options, token: document.token });
  const connectionTo = (token, shard, from) =>
    sessionFor(
      name,
      token,
      { urls: urls.join(" "), user, WebSocket, replicas, shard },
      (other) => connect(url, other, { ...latestOptions(), connect: true }),
      from,
    );
  let connection = connectionTo(token, null);
  const { session } = connection;
  const isSaved = storage !== false && (storage || hasIndexeddb());
  const sendsClosed = isSaved && options.sendClosed !== false;
  const store = storage || (isSaved ? new IndexedDBStore({ database }) : new MemoryStore());
  const markClosed = user ? markOpen(database) : null;
  const document = new WeftDocument({
    name,
    session,
    options: {
      author,
      persist,
      drawAgent,
      token,
      user,
      rich,
      loadFullCore,
      core: rich ? loadFullCore() : loadCore("weft_core", core, modules),
      store,
      ownsStore: !storage,
      tabs: tabs ?? (storage === undefined && hasIndexeddb()),
      scope: database,
      left: (left) => leave(connection, left),
      hasTooManyTokens: () => connection.documents.size > 1 && countTokens(connection.documents) > TOKENS_MAX,
      move: (shard) => {
        const from = connection;
        connection = connectionTo(document.token, shard, shard && from);
        connection.documents.add(document);
        leave(from, document, true);
        return connection.session;
      },
      closed: (closed) => {
        markClosed?.();
        if (sendsClosed) onClosed(closed, user);
      },
    },
  });
  connection.documents.add(document);
  if (sendsClosed) {
    const search = () => document.offline || searchStorage(connection, url, latestOptions(), store).catch(() => {});
    document.on("loading", search);
    document.on("search", search);
  }
  if (user) onSignOut();
  if (options.connect !== false) session.start();
  else document.disconnect();
  return document;
}

/**
 * Signs a user out of this browser: sends their edits, then deletes their saved data, in other tabs too. Resolves to
 * the number of edits that no node has. If that is not 0, nothing is deleted, unless `anyway` is true.
 *
 * @param {string} user as in the options of connect()
 * @param {{ database?: string, anyway?: boolean }} [options]
 * @returns {Promise<number>}
 */
export function forget(user, { database, anyway = false } = {}) {
  onSignOut();
  return forgetUser({
    anyway,
    database: databaseOf({ database, user }),
    open: () => documentsOf(user),
    connect: [...connections].find(({ key }) => key.user === user)?.open ?? null,
    notify: () => {
      const answers = { unsent: 0 };
      objections.set(user, answers);
      tabsOfAll?.postMessage({ forget: user, anyway });
      return answers;
    },
  });
}
