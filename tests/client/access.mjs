// SPDX-License-Identifier: MIT
// Access rights as the client sees them: tokens are sent and renewed, readers cannot edit, and edits that may not be
// sent are kept. A gate in front of a real node answers as a node with access control would.
import assert from "node:assert/strict";

import { connect, forget } from "../../src/web/client/index.js";
import { until } from "../browser/support/cluster.mjs";
import { AUTH, DELTA, gate, HELLO, JOIN, NONE, ORPHANS, READ, WRITE } from "../browser/support/auth_proxy.mjs";
import { run } from "../browser/support/tap.mjs";
import { IDBFactory, modules, sameText, synced, timers, twoNodes, WebSocket } from "./support.mjs";

const { first, device, stop } = await twoNodes();
const gates = [];

async function begin(rules) {
  gates.push(await gate(first, rules));
  return gates.at(-1);
}

const sent = ({ received }, ...types) => received.filter(([type]) => types.includes(type)).length;

// A JWT that lives for so many seconds. Nobody checks its signature here.
const jwt = (id, lifeS) => {
  const now = Date.now() / 1000, part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  return `${part({ alg: "none" })}.${part({ sub: "Ada Ł", id, iat: now, exp: now + lifeS })}.c2ln`;
};

// ------------------------------------------------------------------------------------------------------------- tokens

async function documentsWithSeparateTokensShareASocketAndSendThemWithRequests() {
  const asked = [], at = await begin({ respond: (method, path, body, headers) => {
    asked.push(headers.authorization);
    return {};
  } });
  const ada = device([at]);
  const docs = await Promise.all(["a", "b", "c"].map((name) => ada.open(name, { token: () => `for ${name}` })));
  await Promise.all(docs.map((doc) => synced(doc)));
  const late = await ada.open("d", { token: "for d" });
  await synced(late);
  assert.equal(at.sockets, 1);
  const [tokens] = at.received.filter(([type]) => type === HELLO || type === AUTH).at(-1).slice(-1);
  assert.deepEqual(tokens, ["for a", "for b", "for c", "for d"]);
  await docs[1].history.versions();
  assert.equal(asked.at(-1), "Bearer for b");
}

async function aTokenIsRenewedOnTheOpenSocketBeforeItExpires() {
  const at = await begin(), begun = Date.now();
  let count = 0;
  const doc = await device([at]).open("renewed", { token: async () => jwt(++count, 3) });
  await synced(doc);
  await until("it is renewed twice", () => sent(at, AUTH) >= 2, 60000);
  const took = Date.now() - begun;
  assert(took > 4000, `twice in ${took} ms, of which each lives 3,000`);
  assert.deepEqual([at.sockets, doc.status], [1, "connected"]);
}

async function editsMadeWithoutATokenAreSentLater() {
  const at = await begin({ rightOf: ([token]) => (token === "good" ? WRITE : null) }), ada = device([at]);
  let login = false;
  const get = async () => {
    if (!login) throw new Error("the login is down");
    return "good";
  };
  const doc = await ada.open("no-login", { token: get });
  doc.text.insert(0, "typed meanwhile");
  await until("it is told", () => ada.errors.length > 1);
  assert.deepEqual([ada.errors[0].reason, ada.errors[0].permanent, at.sockets], ["no_token", false, 0]);
  login = true;
  await doc.flush();
  assert.equal(await first.text("no-login"), "typed meanwhile");
}

async function aDocumentWithAnExpiredTokenStaysOpenUntilItGetsANewOne() {
  const at = await begin(), ada = device([at]), name = "expired";
  let login = true;
  const get = () => (login ? jwt("expired", 2) : Promise.reject(new Error("the login is down")));
  const doc = await ada.open(name, { token: get });
  doc.text.insert(0, "Kept");
  await doc.flush();
  login = false;
  await until("its renewal failed", () => ada.errors.length > 0);
  at.allow(NONE); // as of one of several tokens that has expired
  await until("it is told", () => !doc.synced);
  doc.text.insert(4, " and written on");
  assert.deepEqual([doc.access, doc.text.toString()], ["write", "Kept and written on"]);
  login = true;
  at.allow(WRITE);
  await doc.flush();
  assert.equal(await first.text(name), "Kept and written on");
}

// The node ends the token "1", although the client sees no reason to renew it. A link keeps the connection open.
async function beginBesideALink(rightOfLink) {
  const at = await begin(), login = { token: "1" };
  const end = () => {
    login.token = "2";
    at.rightOf = (tokens) => (tokens.includes("2") ? WRITE : rightOfLink);
  };
  return { at, login, end, token: async () => [await login.token, "link"] };
}

async function aRightFallsOnlyIfNewTokensDoNotHaveItEither() {
  for (const right of [NONE, READ]) {
    const { at, login, end, token } = await beginBesideALink(right), name = `beside ${right}`, notified = [];
    const ada = device([at]), doc = await ada.open(name, { token });
    await synced(doc);
    doc.on("access", (access) => notified.push(access));
    at.allow(right);
    end();
    login.token = null; // token() fails at first
    doc.text.insert(0, "On its way");
    await until("it has asked for a token", () => ada.errors.some(({ reason }) => reason === "no_token"));
    login.token = "2";
    await doc.flush();
    assert.deepEqual([await first.text(name), notified, doc.refused], ["On its way", [], []]);

    at.allow(right);
    await until("a real loss counts", () => notified.length > 0);
    assert.deepEqual([notified, at.sockets], [[right === READ ? "read" : "none"], 3]);
  }
}

async function aDocumentThatJoinsAnOldConnectionKeepsItsEdits() {
  const { now } = Date;
  for (const right of [NONE, READ]) {
    const { at, end, token } = await beginBesideALink(right), name = `late ${right}`, ada = device([at]);
    const [other, doc] = await Promise.all([ada.open("linked", { token }), ada.open(name, { token })]);
    await Promise.all([synced(other), synced(doc)]);
    await ada.close(doc);
    const offline = await ada.open(name, { token, connect: false });
    offline.text.insert(0, "Written meanwhile");
    await ada.close(offline);
    end();
    at.allowSilently(right);
    Date.now = () => now() + 21000;
    try {
      const again = await ada.open(name, { token });
      await until("it is sent or refused", () => again.pending.count === 0);
      assert.deepEqual([await first.text(name), again.refused], ["Written meanwhile", []]);
    } finally {
      Date.now = now;
    }
  }
}

// ------------------------------------------------------------------------------------------------------------- rights

async function aReaderReadsAndSendsNoEdits() {
  const at = await begin({ rightOf: () => READ }), writer = await device().open("read"), notified = [];
  writer.text.insert(0, "Hello");
  await writer.flush();
  const reader = await device([at]).open("read");
  reader.on("access", (access) => notified.push(access));
  await sameText([reader], "Hello");
  await synced(reader);
  assert.deepEqual([reader.access, notified], ["read", ["read"]]);
  assert.throws(() => reader.text.insert(0, "no"), /forbidden/);
  assert.equal(reader.undo.undo(), false);
  writer.text.insert(5, ", world");
  await sameText([reader], "Hello, world");
  at.allow(WRITE);
  await until("it is told", () => reader.access === "write");
  reader.text.insert(0, "> ");
  await sameText([writer], "> Hello, world");
  at.allow(READ);
  await until("it is told", () => reader.access === "read");
  await synced(reader);
  assert.deepEqual([reader.text.toString(), reader.refused], ["> Hello, world", []]);
}

async function offlineEditsWithoutPermissionAreRefusedButKept() {
  const at = await begin(), ada = device([at]), name = "refused";
  let doc = await ada.open(name);
  doc.text.insert(0, "We offer 60 days.\n");
  await doc.flush();
  doc.disconnect();
  doc.text.insert(9, "only ");
  doc.text.insert(doc.text.length, "Ada's last words");
  doc.text.delete(0, 3);
  await ada.close(doc);
  at.rightOf = () => READ;
  at.received.length = 0;
  doc = await ada.open(name);
  await sameText([doc], "We offer 60 days.\n");
  await synced(doc);
  assert.deepEqual([doc.refused.map(({ text }) => text), doc.pending.count], [["only \nAda's last words"], 0]);
  await ada.close(doc);
  doc = await ada.open(name, { connect: false });
  assert.deepEqual([doc.refused.map(({ text }) => text), doc.access], [["only \nAda's last words"], "read"]);
  assert.equal(sent(at, DELTA, ORPHANS), 0);
  await doc.forgetCopy(doc.refused[0].key);
  assert.deepEqual(doc.refused, []);
}

async function losingAllRightsDeletesTheLocalCopyExceptForUnsentEdits() {
  const at = await begin(), ada = device([at]), name = "secret";
  let doc = await ada.open(name);
  doc.text.insert(0, "The secret. ");
  await doc.flush();
  at.allow(NONE);
  await until("it is told", () => ada.errors.some(({ reason }) => reason === "forbidden"));
  assert.deepEqual([doc.access, doc.text.toString(), doc.refused], ["none", "", []]);
  assert.throws(() => doc.text.insert(0, "no"), /forbidden/);
  await ada.close(doc);
  at.rightOf = () => WRITE;
  doc = await ada.open(name);
  await sameText([doc], "The secret. ");
  doc.disconnect();
  doc.text.insert(12, "And mine");
  at.rightOf = () => NONE;
  doc.connect();
  await until("it is empty", () => doc.text.length === 0);
  assert.deepEqual(doc.refused.map(({ text }) => text), ["And mine"]);
  await ada.close(doc);
  doc = await ada.open(name, { connect: false });
  const { rows } = await doc.storage.load(name), copies = await doc.copies();
  assert.deepEqual([doc.access, rows, copies.map(({ text }) => text)], ["none", [], ["And mine"]]);
}

// ------------------------------------------------------------------------------------------------------------- people

async function editsSavedByAnotherUserAreNotSent() {
  const at = await begin({ person: 1 }), browser = device([at]), name = "of Ada";
  const doc = await browser.open(name);
  await synced(doc);
  doc.text.insert(0, "Dear diary");
  await doc.flush();
  doc.disconnect();
  doc.text.insert(10, ", today");
  await browser.close(doc);
  at.person = 2;
  at.received.length = 0;
  await browser.open(name);
  await until("it is told", () => browser.errors.length > 0);
  assert.deepEqual([browser.errors[0].reason, browser.errors[0].permanent, sent(at, JOIN, DELTA)],
    ["wrong_user", true, 0]);
  at.person = 1;
  const again = await browser.open(name, { user: "the same storage, another socket" });
  await synced(again);
  assert.equal(await first.text(name), "Dear diary, today");
}

async function signingOutSendsPendingEditsAndDeletesLocalData() {
  globalThis.indexedDB = new IDBFactory();
  const at = await begin(), names = async () => (await indexedDB.databases()).map((database) => database.name);
  const open = (name, options) =>
    connect(at.origin, name, { WebSocket, modules, user: "ada", persist: false, ...options });
  const closed = open("closed", { connect: false });
  await closed.ready;
  closed.text.insert(0, "left on a journey");
  await closed.destroy();
  assert.deepEqual(await names(), ["weft ada"]);
  assert.equal(await forget("ada"), 1, "no node is known");
  const doc = open("open");
  await doc.ready;
  doc.text.insert(0, "just typed");
  assert.equal(await forget("ada"), 0);
  assert.deepEqual([await names(), doc.destroyed], [[], true]);
  assert.deepEqual([await first.text("closed"), await first.text("open")], ["left on a journey", "just typed"]);
  const other = open("other tab"), errors = [], tab = new BroadcastChannel("weft");
  other.on("error", ({ reason }) => errors.push(reason));
  await other.ready;
  tab.postMessage({ forget: "ada" });
  await until("it is closed as well", () => other.destroyed);
  tab.close();
  assert.deepEqual(errors, ["signed_out"]);
  delete globalThis.indexedDB;
}

async function signingOutOfflineCountsEditsWithoutWaitingForANode() {
  globalThis.indexedDB = new IDBFactory();
  const at = await begin();
  const open = () => connect(at.origin, "train", { WebSocket, modules, user: "bo", persist: false, connect: false });
  const earlier = open();
  await earlier.ready;
  earlier.text.insert(0, "unsent");
  await earlier.destroy();
  const clock = timers.install({ toFake: ["setTimeout", "clearTimeout"], shouldClearNativeTimers: true });
  const doc = open(); // it has not loaded its edit yet
  assert.equal(await forget("bo").finally(() => clock.uninstall()), 1);
  assert.equal(doc.text.toString(), "unsent");
  assert.equal(await forget("bo", { anyway: true }), 1);
  assert.deepEqual(await indexedDB.databases(), []);
  delete globalThis.indexedDB;
}

async function signingOutKeepsTheEditsOfOtherTabs() {
  globalThis.indexedDB = new IDBFactory();
  const otherTab = await import("../../src/web/client/index.js?another-tab");
  const at = await begin(), options = { WebSocket, modules, user: "cy", persist: false };
  const here = connect(at.origin, "here", options);
  const there = otherTab.connect(at.origin, "there", { ...options, connect: false });
  await Promise.all([synced(here), there.ready]);
  there.text.insert(0, "just typed");
  assert.equal(await forget("cy"), 1);
  assert.deepEqual([here.destroyed, there.destroyed], [false, false]);

  there.connect();
  there.text.insert(there.text.length, ", and more");
  assert.equal(await forget("cy"), 0);
  assert.deepEqual([there.destroyed, await first.text("there")], [true, "just typed, and more"]);
  assert.deepEqual(await indexedDB.databases(), []);
  delete globalThis.indexedDB;
}

async function signingOutCountsTheEditsOfAClosedTabInAnOpenDocument() {
  globalThis.indexedDB = new IDBFactory();
  const at = await begin();
  const open = () => connect(at.origin, "both", { WebSocket, modules, user: "di", persist: false, connect: false });
  const here = open(), there = open();
  await Promise.all([here.ready, there.ready]);
  there.text.insert(0, "unsent");
  await until("the tabs agree", () => here.text.length > 0);
  await there.destroy();
  assert.equal(await forget("di"), 1);
  here.connect();
  assert.equal(await forget("di"), 0);
  assert.equal(await first.text("both"), "unsent");
  delete globalThis.indexedDB;
}

await run([
  signingOutKeepsTheEditsOfOtherTabs,
  signingOutCountsTheEditsOfAClosedTabInAnOpenDocument,
  documentsWithSeparateTokensShareASocketAndSendThemWithRequests,
  aTokenIsRenewedOnTheOpenSocketBeforeItExpires,
  editsMadeWithoutATokenAreSentLater,
  aDocumentWithAnExpiredTokenStaysOpenUntilItGetsANewOne,
  aRightFallsOnlyIfNewTokensDoNotHaveItEither,
  aDocumentThatJoinsAnOldConnectionKeepsItsEdits,
  aReaderReadsAndSendsNoEdits,
  offlineEditsWithoutPermissionAreRefusedButKept,
  losingAllRightsDeletesTheLocalCopyExceptForUnsentEdits,
  editsSavedByAnotherUserAreNotSent,
  signingOutSendsPendingEditsAndDeletesLocalData,
  signingOutOfflineCountsEditsWithoutWaitingForANode,
], { eachMs: 30000 });
await stop();
for (const each of gates) each.stop();
