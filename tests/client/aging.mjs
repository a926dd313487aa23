// SPDX-License-Identifier: MIT
// Documents that many visits have edited, or that were renewed, work like new ones.
import assert from "node:assert/strict";
import fs from "node:fs";

import { MemoryStore } from "../../src/web/client/storage/store_memory.js";
import { Core } from "../../src/web/core/core.js";
import { restoreCopy } from "../../src/web/editor/document/restore_copy.js";
import { until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { modules, next, sameText, synced, twoNodes, WebSocket } from "./support.mjs";

const { first, second, device, stop } = await twoNodes();
const core = await Core.load(fs.readFileSync(modules));
const request = (method, path, body) => fetch(`${first.origin}/v1/${path}`, { method, body });
const read = async (path) => (await request("GET", `docs/${path}`)).text();
const renew = async (name) => assert((await request("POST", `docs/${name}/renew`)).ok);
const restoreFirst = async (name) => (await request("POST", `recovery/${name}?epoch=${"0".repeat(48)}`)).status;

// Creates a document with the text "Budget", which so many agents have edited.
async function createOld(name, agents) {
  const doc = core.create({ name });
  for (let agent = 1n; agent <= agents; agent++) {
    doc.setAgent(BigInt.asUintN(63, agent * 0x9e3779b97f4a7c15n));
    doc.insert(doc.length, "x");
  }
  doc.delete(0, agents);
  doc.insert(0, "Budget");
  assert((await request("POST", `docs/${name}/import`, Buffer.concat([Buffer.alloc(4), doc.deltaSince()]))).ok);
  doc.destroy();
  await until("both nodes have it", async () => await second.text(name) === "Budget");
}

async function versionsWith50000AgentsCanBeNamed() {
  await createOld("named", 50000);
  const doc = await device().open("named");
  await synced(doc);
  for (const label of "abcde") {
    await doc.history.label(label);
    doc.text.insert(0, label);
  }
  await synced(doc);
  const { versions } = await doc.history.versions();
  assert.deepEqual([versions[0].version, typeof versions[4].version], [null, "string"]);
  assert.deepEqual([await doc.history.textAt("a"), await read("named?at=c")], ["Budget", "baBudget"]);
  assert((await request("POST", "docs/named/restore", "b")).ok);
  await sameText([doc], "aBudget");
}

async function aVisitStoresAndSendsOnlyWhatIsNew() {
  const sizeOf = (value) => value?.byteLength ??
    (value instanceof Object ? Object.values(value).reduce((sum, each) => sum + sizeOf(each), 0) : 8);
  let bytes = 0;
  const storage = new (class extends MemoryStore {
    append(...given) {
      bytes += sizeOf(given);
      return super.append(...given);
    }
  })();
  class Counted extends WebSocket {
    send(data) {
      bytes += data.byteLength;
      super.send(data);
    }
  }
  await createOld("visited", 10000);
  for (let visit = 0; visit < 5; visit++) {
    bytes = 0;
    const laptop = device([visit % 2 ? second : first]);
    laptop.origins.push(first.origin, second.origin); // saved rows are found by the address that wrote them
    const doc = await laptop.open("visited", { storage, WebSocket: Counted, user: `visit ${visit}` });
    assert.equal(doc.pending.count, 0);
    await synced(doc);
    doc.text.insert(0, "a");
    await synced(doc);
    await laptop.close(doc);
    assert(visit === 0 || bytes < 3000, `${bytes} bytes in visit ${visit}`);
  }
}

async function catchingUpDoesNotBringTheHistoryAgain() {
  const JOINED = 66, RESYNC = 73;
  let bytes = 0, resync;
  class Watched extends WebSocket {
    constructor(...given) {
      super(...given);
      this.on("message", (data) => {
        const [, type, , room] = new Uint8Array(data); // small numbers take one byte each
        if (type === JOINED) resync = () => this.emit("message", Uint8Array.of(0x92, RESYNC, room).buffer, true);
        bytes += data.byteLength;
      });
    }
  }
  await createOld("behind", 10000);
  const doc = await device().open("behind", { WebSocket: Watched, user: "behind" });
  await synced(doc);
  doc.text.insert(6, ":");
  await synced(doc);
  bytes = 0;
  const loading = next(doc, "loading");
  resync();
  await loading;
  doc.text.insert(0, "The ");
  await synced(doc);
  assert.deepEqual([await first.text("behind"), bytes < 2000], ["The Budget:", true], `${bytes} bytes`);
}

async function typingContinuesThroughTheRenewalOfAnOldDocument() {
  await createOld("typed", 8000);
  const docs = [await device([first]).open("typed"), await device([second]).open("typed")];
  for (const doc of docs) await synced(doc);
  const events = Promise.all(docs.map((doc) => next(doc, "epoch"))), renewed = renew("typed");
  docs[0].text.insert(0, "The ");
  docs[1].text.insert(6, ": 150");
  await renewed;
  assert.deepEqual((await events).map(({ recovery }) => recovery), [null, null]);
  await sameText(docs, "The Budget: 150");
  assert.equal(await restoreFirst("typed"), 412);
}

// Returns a page that comes back after `meanwhile`, and the copy that it is offered.
async function comeBack(name, meanwhile, offline = () => {}) {
  const laptop = device(), before = await laptop.open(name);
  await synced(before);
  before.text.insert(0, "Budget\n");
  await before.flush();
  before.disconnect();
  offline(before);
  await laptop.close(before);
  await meanwhile();
  await first.put(name, "The Budget:\n");
  await renew(name);
  const doc = await laptop.open(name, { connect: false, rich: true }), event = next(doc, "epoch");
  doc.connect();
  return { doc, recovery: (await event).recovery };
}

async function onlyThoseWhoLostSomethingAreOfferedACopy() {
  assert.equal((await comeBack("once", () => {})).recovery, null);
  assert.equal((await comeBack("twice", () => renew("twice"))).recovery, null);
  assert.equal((await comeBack("deleted", () => request("DELETE", "docs/deleted"))).recovery.text, "Budget\n");
  assert.deepEqual([await restoreFirst("twice"), await restoreFirst("deleted")], [412, 200]);
}

async function restoringACopyAfterARenewalAddsOnlyWhatIsMissing() {
  const { doc, recovery } = await comeBack("late", () => {}, ({ text }) => text.insert(7, "Travel"));
  await until("the copy is saved", async () => (await doc.copies()).length > 0);
  for (const copy of [recovery, ...await doc.copies()]) {
    await restoreCopy(doc, copy);
    assert.equal(doc.text.toString(), "The Budget:\nTravel");
  }
  const again = await comeBack("again", () => {}, ({ text }) => text.insert(7, "Budget"));
  for (let click = 0; click < 2; click++) {
    await restoreCopy(again.doc, again.recovery);
    assert.equal(again.doc.text.toString(), "The Budget:\nBudget", "a word that the text has elsewhere");
  }
}

async function filesSurviveRenewalsButNotADeletion() {
  const laptop = device(), doc = await laptop.open("album");
  doc.text.insert(0, "Album");
  const path = `docs/album/files/${await doc.files.add(new Blob(["GIF89a"]))}`;
  await doc.flush();
  await laptop.close(doc);
  await renew("album");
  await renew("album");
  assert.equal((await request("GET", path)).status, 200);
  await request("DELETE", "docs/album");
  await first.put("album", "Another one");
  await renew("album");
  assert.equal((await request("GET", path)).status, 404);
}

async function everyFormOfAVersionWorksEverywhere() {
  for (const name of ["token", "vector"]) {
    await first.put(name, "one and two");
    await renew(name);
    const version = name === "vector" ? JSON.parse(await read(`${name}/digest`)).version
      : (await request("GET", `docs/${name}`)).headers.get("X-Weft-Version");
    await first.put(name, "one and 2");
    await request("PUT", `docs/${name}?base=${version}`, "1 and two");
    assert.deepEqual([await read(`${name}?base=${version}`), await read(`${name}?at=${version}`)],
      ["1 and 2", "one and two"]);
    await request("POST", `docs/${name}/restore`, version);
    assert.equal(await read(name), "one and two");
  }
}

await run([
  versionsWith50000AgentsCanBeNamed,
  aVisitStoresAndSendsOnlyWhatIsNew,
  catchingUpDoesNotBringTheHistoryAgain,
  typingContinuesThroughTheRenewalOfAnOldDocument,
  onlyThoseWhoLostSomethingAreOfferedACopy,
  restoringACopyAfterARenewalAddsOnlyWhatIsMissing,
  filesSurviveRenewalsButNotADeletion,
  everyFormOfAVersionWorksEverywhere,
]);
await stop();
