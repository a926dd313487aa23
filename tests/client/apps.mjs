// SPDX-License-Identifier: MIT
// What apps do with the client: they open many documents with a token each, close them early, and keep them in Vue.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ref } from "../../src/web/node_modules/@vue/reactivity/index.js";
import { Cluster, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, sameText } from "./support.mjs";

const SECRET = "5e".repeat(32), folder = mkdtempSync(join(tmpdir(), "weft-apps-"));
writeFileSync(join(folder, "secret"), SECRET, { mode: 0o600 });
const cluster = await Cluster.start(1, { options: ["--auth-secret", join(folder, "secret")] }), [node] = cluster.nodes;

function token(pattern, right = "write") {
  const now = Math.floor(Date.now() / 1000), part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = { aud: "weft", sub: "ada", name: "Ada", iat: now, exp: now + 600, weft: { [pattern]: right } };
  const signed = `${part({ alg: "HS256" })}.${part(claims)}`;
  return `${signed}.${createHmac("sha256", SECRET).update(signed).digest("base64url")}`;
}

const request = (name, method = "GET") =>
  fetch(`${node.origin}/v1/docs/${name}`, { method, headers: { Authorization: `Bearer ${token("*", "manage")}` } });
const arrives = (name, text) => until(`${name} arrives`, async () => await (await request(name)).text() === text);

async function writeOffline(device, name, text, { file, ...options } = {}) {
  const doc = await device.open(name, { connect: false, ...options });
  doc.text.insert(doc.text.length, text);
  const hash = file && await doc.files.add(file);
  await device.close(doc);
  return hash;
}

async function aPageOpensMoreDocumentsAndTokensThanOneConnectionAllows() {
  const device = new Device(node), shared = token("shared*");
  const docs = await Promise.all(Array.from({ length: 100 }, (_, n) =>
    (n < 30 ? device.open(`card${n}`, { token: async () => token(`card${n}`) })
      : device.open(`shared${n}`, { token: shared, user: "ada" }))));
  for (const doc of docs) doc.text.insert(0, doc.name);
  await Promise.all(docs.map((doc) => doc.flush()));
  assert.deepEqual(device.errors, []);
  await device.stop();
}

async function aDocumentAndItsPartsWorkInVue() {
  const device = new Device(node), opened = await device.open("vue", { token: token("vue"), rich: true });
  const { text, undo, history, presence, data, comments, rich } = opened;
  const state = ref({ doc: opened, text, undo, history, presence, data, comments, rich }).value;
  state.doc.on("change", () => {});
  state.text.insert(0, "Hello");
  assert(state.undo.undo() && state.undo.redo());
  state.data.set("title", "Greeting");
  state.presence.set({ cursor: { anchor: 1 } });
  assert.deepEqual([state.history.now, state.comments.list(), state.rich.isRich], [opened.version(), [], false]);
  await state.doc.flush();
  await device.stop();
}

async function aCursorIsFoundAgainFromItsJson() {
  const device = new Device(node), doc = await device.open("cursor", { token: token("cursor") });
  doc.text.insert(0, "hello world");
  const json = JSON.stringify(doc.cursor(6));
  doc.text.insert(0, "Oh, ");
  assert.deepEqual([json, JSON.parse(json), '"', null].map((each) => doc.position(each)), [10, 10, null, null]);
  await device.stop();
}

async function anOpenDocumentSendsTheEditsOfClosedOnes() {
  const device = new Device(node), options = { token: token("sent*") };
  const hash = await writeOffline(device, "sent-earlier", "on the train", { file: "a picture" });
  const open = await device.open("sent-open", options);
  await arrives("sent-earlier", "on the train");
  await arrives(`sent-earlier/files/${hash}`, "a picture");
  await writeOffline(device, "own-token", "a card", { token: token("own-token") });
  await arrives("own-token", "a card");
  await until("the device knows it", async () => (await open.storage.unsentNames()).length === 0);
  const again = await device.open("sent-earlier", { connect: false });
  assert.deepEqual([again.text.toString(), again.pending.count], ["on the train", 0]);
  await device.stop();
}

async function editsThatCannotBeSentStayAsTheyAre() {
  const device = new Device(node), options = { token: token("kept*") };
  const first = await device.open("kept-deleted", options);
  first.text.insert(0, "old");
  await first.flush();
  await device.close(first);
  await request("kept-deleted", "DELETE");
  for (const name of ["forbidden", "kept-deleted", "kept-last"]) await writeOffline(device, name, " mine");
  await device.open("kept-open", options);
  await arrives("kept-last", " mine"); // they are sent in the order of their names
  for (const [name, text] of [["forbidden", " mine"], ["kept-deleted", "old mine"]]) {
    const doc = await device.open(name, { connect: false });
    await sameText([doc], text);
    assert.deepEqual([doc.pending.count, doc.access === "none", (await request(name)).status], [1, false, 404]);
  }
  await device.stop();
}

await run([
  aPageOpensMoreDocumentsAndTokensThanOneConnectionAllows, aDocumentAndItsPartsWorkInVue,
  aCursorIsFoundAgainFromItsJson, anOpenDocumentSendsTheEditsOfClosedOnes, editsThatCannotBeSentStayAsTheyAre,
]);
await cluster.stop();
rmSync(folder, { recursive: true });
