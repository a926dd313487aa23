// SPDX-License-Identifier: MIT
// Syncs documents that no tab has open: it sends the edits that the storage has, and keeps starred documents on this
// device. Every tab does this, so one open tab is enough (docs/decisions/editor.md#unsent).
import { signedIn } from "../account/login.js";
import {
  currentUser,
  hasPasses,
  prunePasses,
  reclaimPasses,
  removedPasses,
  renewOldPasses,
} from "../account/access_passes.js";
import { collect, listDatabases } from "../account/user_databases.js";
import { allMemories, memoryOf, updateMemory } from "../document/local_state.js";
import { rememberedRows, rememberedTitle, rememberHeading } from "../list/fetch_documents.js";
import { remembered, storageKey } from "./dom.js";
import { fetchAny, isRefusal, nodes } from "./cluster_nodes.js";
import { notice } from "./notices.js";
import { closeWhenSent, isOwnStorage, openDocument, openNames, readUnsent, whenSynced } from "./open_documents.js";

/** @import { WeftDocument } from "../../client/index.js" */

const FIRST_MS = 2000; // the page loads its own content first
const ROUND_MS = 4000;
const PASSES_MS = 600000; // between two checks for old passes, since a tab may stay open for longer than a pass lasts
const TABS_MS = 300; // for other tabs to say what they have open
const RETRY_MS = 60000; // before a node is asked again about a document that it has refused, or a starred one
const STARRED_MS = 3600000; // between two updates of a starred document, unless the list shows that it has changed
const DOCUMENT_MS = 15000; // after this, the next document no longer waits for this one

/** @type {BroadcastChannel | null} a tab posts null, and each other tab answers with its openNames() */
let tabs = null;
/** @type {Set<string>} */
const openElsewhere = new Set();
/** @type {Map<string, number>} until when to leave a job alone, by its key, in ms since 1970 */
const paused = new Map();
let isRunning = false;

const wait = (ms) => new Promise((done) => setTimeout(done, ms));

// Web Locks would be simpler, but pages on plain http don't have them.
function listenToTabs() {
  try {
    tabs = new BroadcastChannel(storageKey("open"));
    tabs.onmessage = ({ data }) =>
      data === null ? tabs?.postMessage(openNames()) : data.forEach((name) => openElsewhere.add(name));
  } catch {
    // then two tabs may send the same edits, which does no harm
  }
}

/**
 * Opens a document until it is in sync, and `use` has finished. Resolves to whether a node has refused it.
 * @param {string} name
 * @param {string} user
 * @param {(doc: WeftDocument) => Promise<void>} [use]
 */
async function sync(name, user, use) {
  const doc = openDocument((await nodes()).urls, name, { user });
  let isRefused = false;
  doc.on("error", ({ permanent }) => (isRefused ||= permanent));
  await doc.ready.catch(() => {});
  const work = whenSynced(doc).then((synced) => (synced ? use?.(doc) : undefined));
  await closeWhenSent(doc, work);
  return isRefused;
}

// Edits that a node refuses become a recovery copy. Without credentials, they wait for the next sign-in instead.
async function send(name, user) {
  if (!signedIn() && !hasPasses() && removedPasses().length === 0) {
    const { right } = await fetchAny(`v1/access/${encodeURIComponent(name)}`)
      .then((response) => response.json())
      .catch((error) => (isRefusal(error) ? { right: "none" } : {}));
    if (!["comment", "write", "manage"].includes(right)) return right !== undefined;
  }
  await sync(name, user);
  return (await readUnsent()).some((each) => each.name === name); // a node or the storage has refused
}

// A node would record these edits as the user's, but somebody else may have written them.
async function offerToSend(name, key) {
  notice(key, `Someone edited “${rememberedTitle(name)}” on this device while signed out. Was that you?`, {
    actions: {
      "Send as mine"(close) {
        close();
        sync(name, "");
      },
    },
    done: () => paused.set(key, Infinity),
  });
  return true;
}

async function keep(name, stamp) {
  if (!memoryOf(name).starred) return false; // it may have changed while other documents were synced
  let isKept = false;
  const isRefused = await sync(name, currentUser(), async (doc) => {
    rememberHeading(doc);
    const { filesIn } = await import("../document/attach_images.js");
    isKept = true;
    // An error with a reason comes from a node, which lacks the file. Any other means that the network has failed.
    for (const hash of filesIn(doc)) await doc.files.get(hash).catch(({ reason }) => (isKept &&= Boolean(reason)));
  });
  if (isKept || isRefused) updateMemory(name, { kept: { stamp, atMs: Date.now() } });
  return true;
}

// run() resolves to whether the job must pause.
async function findJobs() {
  const jobs = (await readUnsent()).map(({ name, user }) => {
    const key = `send ${currentUser()} ${user} ${name}`;
    return { name, key, run: () => (isOwnStorage(user) ? send(name, user) : offerToSend(name, key)) };
  });
  const starred = new Map([...allMemories()].filter(([, memory]) => memory.starred));
  for (const { name, changed_ms: changed } of starred.size > 0 ? rememberedRows([...starred.keys()]) : []) {
    const { kept } = starred.get(name) ?? {};
    const stamp = `${currentUser()} ${changed}`;
    if (kept?.stamp !== stamp || Math.abs(Date.now() - kept.atMs) > STARRED_MS)
      jobs.push({ name, key: `keep ${name}`, run: () => keep(name, stamp) });
  }
  return jobs.filter(({ key }) => (paused.get(key) ?? 0) < Date.now());
}

/** Forgets the links that the user has removed, unless their documents have unsent edits, or are open in any tab. */
export async function forgetRemovedLinks() {
  tabs?.postMessage(null);
  await wait(TABS_MS);
  const open = [...openNames(), ...openElsewhere];
  const keys = await collect(await listDatabases(), (store) => store.unsentNames());
  if (keys.every((key) => key !== null)) prunePasses([...open, ...keys.map((key) => key.split("\x01")[0])]);
}

async function runRound() {
  const isDue = ({ name }) => !remembered("offline", false) && !openNames().includes(name) && !openElsewhere.has(name);
  openElsewhere.clear();
  if (removedPasses().length > 0) await forgetRemovedLinks();
  const jobs = (await findJobs()).filter(isDue);
  const user = currentUser();
  if (jobs.length === 0) return;
  tabs?.postMessage(null);
  await wait(TABS_MS);
  const endMs = Date.now() + DOCUMENT_MS; // then a new round looks for edits, which come before stars
  for (const job of jobs) {
    if (!isDue(job) || user !== currentUser() || Date.now() > endMs) continue;
    const done = job.run().then((pauses) => pauses && paused.set(job.key, Date.now() + RETRY_MS));
    await Promise.race([done, wait(DOCUMENT_MS)]);
  }
}

/** Looks for work now, unless some is under way. */
export function syncInBackground() {
  if (isRunning) return;
  isRunning = true;
  runRound().finally(() => (isRunning = false));
}

/**
 * Adds or removes a star.
 * @param {string} name
 */
export function toggleStar(name) {
  updateMemory(name, { starred: !memoryOf(name).starred, kept: undefined });
  paused.delete(`keep ${name}`);
  syncInBackground();
}

export function initBackground() {
  listenToTabs();
  readUnsent();
  setTimeout(syncInBackground, FIRST_MS);
  setInterval(syncInBackground, ROUND_MS);
  setInterval(renewOldPasses, PASSES_MS);
  addEventListener("storage", (change) => reclaimPasses(change, openNames()));
  addEventListener("online", () => {
    paused.clear();
    syncInBackground();
  });
}
