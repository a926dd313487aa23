// SPDX-License-Identifier: MIT
// The client in a cluster with shards and access control. Each shard has its own origin, as without a proxy.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { slotOf } from "../../src/web/client/connection/http.js";
import { followChanges, listDocuments } from "../../src/web/client/list.js";
import { decode } from "../../src/web/client/connection/msgpack.js";
import { Cluster, nameIn, until } from "../browser/support/cluster.mjs";
import { ORPHANS } from "../browser/support/auth_proxy.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, sameText, synced, WebSocket } from "./support.mjs";

const SECRET = "5e".repeat(32), AT_A = "0-511", AT_B = "512-1023";
const folder = mkdtempSync(join(tmpdir(), "weft-shards-")), secret = join(folder, "secret"), key = join(folder, "key");
writeFileSync(key, "6f".repeat(32), { mode: 0o600 });
writeFileSync(secret, SECRET, { mode: 0o600 });
const cluster = await Cluster.start(1, { shard: "a", options: ["--auth-secret", secret, "--cluster-key", key] });
const devices = [];

function tokenOf(sub) {
  const now = Math.floor(Date.now() / 1000), part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = { aud: "weft", sub, name: sub, iat: now - 60, exp: now + 3600, weft: { "*": "manage" } };
  const signed = `${part({ alg: "HS256" })}.${part(claims)}`;
  return `${signed}.${createHmac("sha256", SECRET).update(signed).digest("base64url")}`;
}

const token = tokenOf("ada"), [a] = cluster.nodes;
let b;

// A request that must not be redirected.
async function request(node, name, options = {}) {
  const response = await fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}`,
    { ...options, headers: { Authorization: `Bearer ${token}` }, redirect: "error" });
  assert(response.ok, `${name}: ${response.status}`);
  return response.text();
}

const put = (name, body) => request(slotOf(name) < 512 ? a : b, name, { method: "PUT", body });

// A device that knows only shard a. `sockets` are all that it has made; connected() lists the URLs of the open ones.
// detain(data) may return a promise, for which that message and all later ones on its socket wait.
function deviceOf(person = "ada", origin = a.origin, detain = () => null) {
  const device = new Device([origin]), sockets = [];
  class Socket extends WebSocket {
    constructor(url, protocol) {
      super(url.replace("wss:", "ws:"), protocol); // so that a test can pretend to use TLS
      sockets.push(this);
    }

    send(data) {
      this.turn = (detain(data) ?? this.turn)?.then(() => super.send(data));
      if (!this.turn) super.send(data);
    }
  }
  const options = { token: tokenOf(person), WebSocket: Socket };
  devices.push(device);
  return { device, sockets, open: (name, more) => device.open(name, { ...options, ...more }),
    connected: () => sockets.filter(({ readyState }) => readyState <= 1).map(({ url }) => url.split("?")[0]) };
}

const socketAt = (node) => `${node.origin.replace("http", "ws")}/shard/${node.shard}/`;
const closeAll = () => Promise.all(devices.splice(0).map((device) => device.stop()));

async function documentsOfAShardShareOneSocketAndTheUnusedOneCloses() {
  const ada = deviceOf(), names = ["one ", "two+", "三"].map((start) => nameIn(AT_B, start)), statuses = [];
  const docs = await Promise.all(names.map((name) => ada.open(name)));
  docs[0].on("status", (status) => statuses.push(status));
  for (const doc of docs) doc.text.insert(0, doc.name);
  await Promise.all(docs.map((doc) => doc.flush()));
  for (const name of names) assert.equal(await request(b, name), name);
  assert.deepEqual(ada.connected(), [socketAt(b)]);
  assert.equal(ada.sockets.filter(({ url }) => url.startsWith(socketAt(b))).length, 1);
  assert(names.includes(new URL(ada.sockets[0].url).searchParams.get("doc")));
  assert(!statuses.includes("reconnecting") && docs[0].status === "connected", String(statuses));
  await synced(await ada.open(nameIn(AT_A, "stays")));
  assert.equal(ada.connected().length, 2);
  assert.deepEqual(ada.device.errors, []);
  await closeAll();
  assert.deepEqual(ada.connected(), []);
}

async function typingAndPresenceContinueThroughAMoveAndBack() {
  const name = nameIn("0-9", "moving"), people = [deviceOf("ada"), deviceOf("ben")];
  const docs = await Promise.all(people.map(({ open }) => open(name)));
  docs.forEach((doc, index) => doc.presence.set({ name: `person ${index}` }));
  let count = 0;
  const typing = setInterval(() => {
    docs[count % 2].text.insert(0, `<${count}>`);
    count++;
  }, 20);
  try {
    for (const node of [b, a]) {
      await cluster.move("0-9", node.shard);
      await until("all have followed", () => people.every(({ connected }) => String(connected()) === socketAt(node)));
      await until("they see each other once", () => docs.every((doc) => doc.presence.others.length === 1));
    }
  } finally {
    clearInterval(typing);
  }
  await Promise.all(docs.map((doc) => doc.flush()));
  const text = await request(a, name);
  assert.deepEqual(text.match(/\d+/g).map(Number).sort((x, y) => x - y), [...Array(count).keys()]);
  await sameText(docs, text);
  assert.deepEqual(people.flatMap(({ device }) => device.errors), []);
  await closeAll();
}

async function editsOfAClosedDocumentReachItsShard() {
  const ada = deviceOf(), name = nameIn(AT_B, "closed"), doc = await ada.open(name, { connect: false });
  doc.text.insert(0, "written offline");
  await ada.device.close(doc);
  await ada.open(nameIn(AT_A, "other"));
  await until("b has them", async () => await request(b, name) === "written offline");
  await closeAll();
}

async function editsForARecoveryCopyFollowAMove() {
  let moving;
  const ada = deviceOf("ada", a.origin, (data) =>
    (decode(data)[0] === ORPHANS && !moving ? (moving = cluster.move("0-9", "b")) : null));
  const name = nameIn("0-9", "deleted"), doc = await ada.open(name);
  doc.text.insert(0, "early");
  await doc.flush();
  doc.disconnect();
  doc.text.insert(5, " and late");
  const epoch = Buffer.from(doc.epoch).toString("hex");
  await request(a, name, { method: "DELETE" });
  doc.connect();
  await until("the copy at b has them", async () => {
    const response = await fetch(`${b.origin}/v1/recovery/${name}?epoch=${epoch}`,
      { headers: { Authorization: `Bearer ${token}` }, redirect: "error" });
    return (await response.text()).includes("early and late");
  });
  await moving;
  await closeAll();
  await cluster.move("0-9", "a");
}

async function aRedirectDoesNotHideWhatOthersWroteDuringAnAbsence() {
  const ada = deviceOf(), name = nameIn(AT_B, "absent"), before = await ada.open(name), { now } = Date;
  before.text.insert(0, "mine");
  await synced(before);
  await ada.device.close(before);
  await put(name, "mine and theirs");
  Date.now = () => now() + 120000;
  try {
    const doc = await ada.open(name), merged = [];
    doc.on("merged", (summary) => merged.push(summary));
    await synced(doc);
    assert.equal(merged.length, 1);
  } finally {
    Date.now = now;
    await closeAll();
  }
}

async function requestsKeepTheirCredentialOnTheWayToAnotherOrigin() {
  const name = nameIn(AT_B, "files/é"), other = nameIn(AT_A, "other");
  const unconnected = await deviceOf().open(name, { connect: false }); // it sends its requests to a
  assert((await unconnected.http("", { method: "PUT", body: "over HTTP" })).ok);
  assert.equal(await request(b, name), "over HTTP");
  const doc = await deviceOf().open(name), hash = await doc.files.add(new Blob(["a file"]));
  await doc.flush();
  await synced(doc);
  await doc.history.label("first");
  assert.equal(await (await unconnected.files.get(hash)).text(), "a file");
  assert.equal((await (await unconnected.http("versions")).json()).versions[0].label, "first");
  await put(other, "at a");
  assert.equal(await (await doc.http(`/v1/docs/${other}`)).text(), "at a");
  await closeAll();
}

async function aSecureClientIsNeverSentToAnInsecureShard() {
  const ada = deviceOf("ada", a.origin.replace("http", "https")), doc = await ada.open(nameIn(AT_B, "secret"));
  doc.text.insert(0, "not in the clear");
  await until("it says why", () => ada.device.errors.length > 0 && doc.status === "reconnecting");
  assert.deepEqual(ada.device.errors.map(({ reason, detail }) => [reason, detail]),
    [["unreachable", `${b.origin}/shard/b/`]]);
  assert.deepEqual([ada.sockets.length, doc.synced, doc.pending.count], [1, false, 1]);
  await closeAll();
}

const namesOf = ({ documents }) => documents.map(({ name }) => name);

async function aListComesFromTheFirstOfSeveralNodesThatAnswers() {
  const names = [nameIn(AT_A, "several/a"), nameIn(AT_B, "several/b")];
  for (const name of names) await put(name, "text");
  let silentRequests = 0;
  const servers = [({ socket }) => socket.destroy(), (_, response) => response.writeHead(503).end(),
    () => silentRequests++].map((handle) => createServer(handle).listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const [dead, busy, silent] = servers.map((server) => `http://127.0.0.1:${server.address().port}`);
  try {
    const urls = [dead, busy, silent, a.origin.replace("http", "ws")];
    assert.deepEqual(namesOf(await listDocuments(urls, { token, prefix: "several/" })), names);
    assert.equal(silentRequests, 1, "later requests go to the node that has answered");
    await assert.rejects(listDocuments([a.origin, dead]), { status: 401 });
    await assert.rejects(listDocuments([dead, busy]), { status: 503 });
    assert.throws(() => listDocuments([]), TypeError);
  } finally {
    for (const server of servers) server.close().closeAllConnections();
  }
}

async function listsAndSearchesHaveEachDocumentOnceInTheOrderOfOneNode() {
  const names = ["list/a", "list/b", "list/c", "list/\uff5e", "list/😀", "list/😀~pear~"]
    .map((start, index) => nameIn(index % 2 ? AT_A : AT_B, start));
  const written = [5, 0, 3, 1, 4, 2].map((index) => names[index]), list = (options) =>
    listDocuments(a.origin, { token, prefix: "list/", ...options });
  for (const name of written) {
    await put(name, "apple pear");
    const { changed_ms: changedMs } = (await list({ prefix: name })).documents[0];
    await until("the clock has moved on", () => Date.now() > changedMs);
  }
  const first = await list({ limit: 4 }), second = await list({ limit: 4, after: first.documents.at(-1).name });
  assert.deepEqual([namesOf(first), first.more, first.incomplete], [names.slice(0, 4), true, null]);
  assert.deepEqual([namesOf(second), second.more], [names.slice(4), false]);
  assert.deepEqual(namesOf(await list({ sort: "changed", limit: 5 })), written.slice(1).reverse());
  await until("all are indexed", async () => (await list({ search: "apple" })).documents.length === 6);
  assert.deepEqual(namesOf(await list({ search: "pear" })), [written[0], ...written.slice(1).reverse()]);
  assert.deepEqual(namesOf(await listDocuments(`${b.origin}/shard/b/`, { token, prefix: "list/" })), names);
  await assert.rejects(listDocuments(a.origin), { status: 401 });
  let moved = false;
  const moving = cluster.move(AT_B, "a").then(() => cluster.move(AT_B, "b")).finally(() => (moved = true));
  while (!moved) {
    const found = await list().catch(({ status }) => assert.equal(status, 503));
    if (found?.incomplete === null) assert.deepEqual(namesOf(found), names);
  }
  await moving;
}

async function aFollowerOfAllChangesMissesNoDocumentAndResumes() {
  const names = [nameIn(AT_A, "feed/a"), nameIn(AT_B, "feed/b"), nameIn("0-9", "feed/c")], seen = new Set();
  let since;
  const follow = async (during) => {
    const stop = new AbortController(), following = followChanges(a.origin, (event) => {
      for (const name of event.documents) seen.add(name);
      ({ since } = event);
    }, { token, prefix: "feed/", since, signal: stop.signal });
    await during().finally(() => stop.abort());
    await following;
  };
  await put(names[0], "before");
  await follow(async () => {
    await put(names[1], "meanwhile");
    await until("both are named", () => seen.size === 2 && since.a && since.b);
  });
  seen.clear();
  await put(names[2], "before its move");
  await cluster.move("0-9", "b");
  await follow(() => until("the moved one is named", () => seen.has(names[2])));
  assert(!seen.has(names[0]), "it began again");
  await cluster.move("0-9", "a");
}

async function theSearchExampleIndexesAllShards() {
  const names = [nameIn(AT_A, "example/a"), nameIn(AT_B, "example/b"), nameIn(AT_B, "example/c")];
  for (const name of names.slice(0, 2)) await put(name, "quince");
  const example = fileURLToPath(new URL("../../docs/examples/search.mjs", import.meta.url));
  const search = spawn(process.execPath, [example, a.origin, "0"],
    { env: { ...process.env, WEFT_TOKEN: token }, stdio: ["ignore", "pipe", "ignore"] });
  try {
    const [url] = /\S+q=/.exec(await once(search.stdout, "data"));
    const finds = (wanted) => until(`it finds ${wanted}`, async () =>
      String(await (await fetch(`${url}quince`)).json()) === String(wanted));
    await finds(names.slice(0, 2));
    await put(names[2], "quince");
    await request(b, names[1], { method: "DELETE" });
    await finds([names[0], names[2]]);
  } finally {
    search.kill();
  }
}

async function whileAShardIsDownListsSaySoAndItsDocumentsWait() {
  const ada = deviceOf(), doc = await ada.open(nameIn(AT_B, "waits")), other = await ada.open(nameIn(AT_A, "goes on"));
  await synced(doc);
  await b.kill();
  await until("it has asked a again", () => ada.sockets.filter(({ url }) => url.startsWith(socketAt(b))).length >= 4);
  doc.text.insert(0, "meanwhile");
  other.text.insert(0, "meanwhile");
  await other.flush();
  assert.deepEqual([doc.status, doc.synced, doc.pending.count], ["reconnecting", false, 1]);
  const found = await listDocuments(a.origin, { token });
  assert.deepEqual([found.incomplete, found.missing], ["unreachable", ["b"]]);
  assert(namesOf(found).includes(other.name));
  await b.start();
  await doc.flush();
  assert.deepEqual([await request(b, doc.name), doc.status], ["meanwhile", "connected"]);
  await closeAll();
}

async function aDocumentWhoseShardWasRemovedAsksTheGivenNodesAgain() {
  const doc = await deviceOf().open(nameIn(AT_B, "left behind"));
  doc.text.insert(0, "at b");
  await doc.flush();
  doc.disconnect();
  doc.text.insert(4, ", then at a");
  await cluster.move(AT_B, "a");
  assert((await listDocuments(b.origin, { token })).documents.some(({ name }) => name === doc.name), "b redirects");
  await a.operate("/v1/shards/remove", { shard: "b" });
  await b.kill();
  doc.connect();
  await doc.flush();
  assert.equal(await request(a, doc.name), "at b, then at a");
}

try {
  b = await cluster.addShard("b");
  await cluster.move(AT_B, "b");
  await run([
    documentsOfAShardShareOneSocketAndTheUnusedOneCloses,
    typingAndPresenceContinueThroughAMoveAndBack,
    editsOfAClosedDocumentReachItsShard,
    editsForARecoveryCopyFollowAMove,
    aRedirectDoesNotHideWhatOthersWroteDuringAnAbsence,
    requestsKeepTheirCredentialOnTheWayToAnotherOrigin,
    aSecureClientIsNeverSentToAnInsecureShard,
    listsAndSearchesHaveEachDocumentOnceInTheOrderOfOneNode,
    aFollowerOfAllChangesMissesNoDocumentAndResumes,
    theSearchExampleIndexesAllShards,
    aListComesFromTheFirstOfSeveralNodesThatAnswers,
    whileAShardIsDownListsSaySoAndItsDocumentsWait,
    aDocumentWhoseShardWasRemovedAsksTheGivenNodesAgain,
  ]);
} finally {
  await closeAll();
  await cluster.stop();
  rmSync(folder, { recursive: true });
}
