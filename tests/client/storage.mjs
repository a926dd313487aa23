// SPDX-License-Identifier: MIT
// The client reports the state of edits correctly however a page closes, and when storage hangs or fails.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { connect } from "../../src/web/client/index.js";
import { nextTurn, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { modules, synced, twoNodes, WebSocket } from "./support.mjs";

const { first, device, stop } = await twoNodes();

// ------------------------------------------------------------------------------------------------------------- pending

// way(document, device) ends a page. Then the document is opened without a network.
async function nothingWaitsAfter(way, name) {
  const at = device();
  for (let time = 0; time < 8; time++) {
    const doc = await at.open(name), before = doc.pending.count;
    doc.text.insert(0, `${time} `);
    await doc.flush();
    if (time % 2 === 1) doc.text.insert(0, "and "); // which is kept before its ack comes, or behind it
    await doc.flush();
    await way(doc, at);
    const again = await at.open(name, { connect: false });
    assert.deepEqual([before, again.pending.count], [0, 0], `visit ${time}`);
    assert.match(again.text.toString(), new RegExp(`\\b${time} `));
    await at.close(again);
  }
}

// Nothing that is under way ends any more.
function crash(doc, at) {
  doc.storage.close();
  at.documents.delete(doc);
  doc.destroy();
}

async function deliveredEditsAreNotPendingAfterAPageCloses() {
  await nothingWaitsAfter((doc, at) => at.close(doc), "closed");
  await nothingWaitsAfter(async (doc, at) => {
    doc.saveNow(); // as the event pagehide does
    await nextTurn();
    crash(doc, at);
  }, "hidden");
}

// ------------------------------------------------------------------------------------------------------------- storage

// Opens a document in a browser with the IndexedDB of `factory`; errors are collected.
async function openWith(factory, name, errors = []) {
  globalThis.indexedDB = factory;
  try {
    const doc = connect(first.origin, name, { WebSocket, modules, tabs: false });
    doc.on("error", ({ reason }) => errors.push(reason));
    await doc.ready;
    return doc;
  } finally {
    delete globalThis.indexedDB;
  }
}

async function writeAllTheSame(doc, name) {
  assert.equal(doc.persisted, false);
  await synced(doc);
  doc.text.insert(0, "written all the same ");
  await doc.flush();
  assert.equal(await first.text(name), "written all the same ");
}

async function aDocumentStaysEditableWhenStorageFails() {
  const refuse = () => {
    throw new DOMException("The operation is insecure.", "SecurityError");
  };
  const Channel = globalThis.BroadcastChannel, errors = [];
  globalThis.BroadcastChannel = class {
    constructor() {
      refuse();
    }
  };
  try {
    const options = { WebSocket, modules, tabs: true, storage: false };
    const alone = connect(first.origin, "no channel", options);
    await alone.ready;
    await alone.destroy();
    const doc = await openWith({ open: refuse }, "refused", errors);
    await writeAllTheSame(doc, "refused");
    await assert.rejects(() => doc.flush({ level: "kept" }), /not_saved/);
    await doc.destroy();
  } finally {
    globalThis.BroadcastChannel = Channel;
  }
  assert.deepEqual(errors, ["not_saved"], "it is told once");
}

async function aDocumentStaysEditableWhenStorageNeverAnswers() {
  const errors = [], doc = await openWith({ open: () => ({}) }, "silent", errors);
  await writeAllTheSame(doc, "silent");
  assert.deepEqual(errors, ["not_saved"]);
  doc.destroy();
}

async function slowStorageReturnsItsDataAndReceivesTheNewerEdits() {
  const at = device(), before = await at.open("late", { connect: false }), { factory } = at;
  before.text.insert(0, "from before ");
  await before.flush({ level: "kept" });
  await at.close(before);
  let answer = null;
  const slow = { open: (...args) => {
    const request = {};
    answer = () => {
      const real = factory.open(...args);
      real.onsuccess = () => {
        request.result = real.result;
        request.onsuccess();
      };
    };
    return request;
  } };
  const doc = await openWith(slow, "late");
  assert.equal(doc.text.toString(), "");
  doc.text.insert(0, "written meanwhile ");
  answer();
  await until("it is kept", () => doc.pending.kept, 30000);
  await synced(doc);
  const text = doc.text.toString();
  assert.deepEqual(text.split(" ").sort().join(" "), " before from meanwhile written");
  assert.deepEqual([await first.text("late"), doc.persisted], [text, true]);
  await doc.destroy();
  assert.equal((await at.open("late", { connect: false })).text.toString(), text);
}

async function aSavedCopyWithCollectedTextIsSkippedWithAWarning() {
  const golden = readFileSync(new URL("../golden/collected.txt", import.meta.url), "utf8");
  const delta = new Uint8Array(Buffer.from(/^bytes (\w+)/m.exec(golden)[1], "hex"));
  await first.put("collected", "from the node");
  const at = device(), before = await at.open("collected"), errors = [];
  await synced(before);
  await before.flush({ level: "kept" });
  await before.storage.replace("collected", ({ meta, rows }) => ({ meta, rows: [{ ...rows[0], delta }] }));
  crash(before, at);
  for (const text of ["1 ", "2 "]) {
    const doc = await openWith(at.factory, "collected", errors);
    await synced(doc);
    doc.text.insert(0, text);
    await doc.flush();
    await doc.destroy();
  }
  assert.equal(await first.text("collected"), "2 1 from the node");
  assert.deepEqual(errors, ["copy_skipped", "copy_skipped"], "the row is kept for a version that can read it");
}

// Saves a document as two rows: the node's text, and an edit that was not sent. Then it changes what is saved.
async function damagedDevice(name, damage) {
  await first.put(name, "Friday");
  const at = device(), online = await at.open(name);
  await synced(online);
  await at.close(online);
  const offline = await at.open(name, { connect: false });
  offline.text.insert(6, " noon");
  await offline.destroy();
  await offline.storage.replace(name, (saved) => (damage(saved), saved));
  return at;
}

const truncate = (row) => (row.delta = row.delta.slice(0, -3));

async function damagedRowsAreFetchedAgainAndLaterEditsSurvive() {
  const damages = {
    truncated: ({ rows }) => truncate(rows[0]),
    emptied: ({ rows }) => (rows[0].delta = new Uint8Array()),
    zeros: ({ rows }) => rows[0].delta.fill(0),
    "no delta": ({ rows }) => delete rows[0].delta,
    "no fields": ({ rows }) => (rows[0] = {}),
    "short epoch": ({ rows }) => (rows[0].epoch = Uint8Array.of(9)),
    meta: ({ meta }) => (meta.version = meta.version.slice(0, -3)),
  };
  await Promise.all(Object.entries(damages).map(async ([name, damage]) => {
    const at = await damagedDevice(name, damage), offline = await at.open(name, { connect: false });
    offline.text.insert(0, "!"); // this rewrites the rows
    await at.close(offline);
    const online = await at.open(name);
    await synced(online);
    const text = await first.text(name);
    assert.deepEqual([text.replace("!", ""), text.length], ["Friday noon", 12], name);
    await at.close(online);
    assert(at.errors.splice(0).every(({ reason }) => reason === "copy_skipped"), name);
    const again = await at.open(name, { connect: false });
    assert.deepEqual([again.text.toString(), at.errors, await again.storage.unsentNames()], [text, [], []], name);
  }));
}

async function damagedUnsentEditsAreReportedOnceAndKept() {
  const at = await damagedDevice("lost", ({ rows }) => truncate(rows.at(-1)));
  for (const reasons of [["copy_skipped", "edits_lost"], []]) {
    const doc = await at.open("lost");
    await synced(doc);
    assert.equal(doc.text.toString(), "Friday");
    await doc.destroy();
    assert.deepEqual(at.errors.splice(0).map(({ reason }) => reason), reasons);
    assert.equal((await doc.storage.load("lost")).rows.filter(({ damaged }) => damaged).length, 1);
  }
}

async function erasingDeletesTheSavedTextAndAllCopies() {
  const request = (method, path) => fetch(`${first.origin}/v1/docs/erased${path}`, { method });
  await first.put("erased", "deleted secret");
  const here = device(), away = device(), open = await here.open("erased"), closed = await away.open("erased");
  await Promise.all([synced(open), synced(closed)]);
  await request("DELETE", "");
  await first.put("erased", "erased secret");
  for (const doc of [open, closed]) await until("the new text", () => doc.text.toString() === "erased secret");
  assert.equal((await closed.copies()).length, 1);
  await away.close(closed);
  const events = [];
  open.on("epoch", (event) => events.push(event));
  await request("POST", "/erase");
  for (const doc of [open, await away.open("erased")]) {
    await until("the erasure", () => doc.synced && doc.text.length === 0);
    assert.deepEqual(await doc.copies(), []);
    await until("no saved copy", async () => (await doc.storage.copies("erased")).length === 0);
    assert.deepEqual((await doc.storage.load("erased")).rows, []);
  }
  assert.deepEqual(events, [{ reason: "epoch", deleted: true, erased: true, recovery: null }]);
  await first.put("erased", "a new text");
  await until("the new text", () => open.text.toString() === "a new text");
  await request("DELETE", "");
  await until("a copy of what came after the erasure", async () => (await open.copies()).length === 1);
}

async function anOpenDocumentIsReadOnlyAfterAnErasureUntilItStartsOver() {
  const request = (method, path) => fetch(`${first.origin}/v1/docs/reused${path}`, { method });
  await first.put("reused", "a secret");
  const doc = await device().open("reused"), other = await device().open("reused");
  await Promise.all([synced(doc), synced(other)]);
  await request("DELETE", "");
  await until("the deletion", () => doc.text.length === 0);
  assert.deepEqual([doc.erased, doc.access], [false, "manage"]);

  await request("POST", "/erase");
  await until("the erasure", () => doc.erased && other.erased);
  assert.throws(() => doc.text.insert(0, "the rest of the secret"), { reason: "forbidden" });
  doc.startOver();
  doc.text.insert(0, "new");
  await until("the other one has the new text", () => other.text.toString() === "new");
  assert.deepEqual([other.erased, other.access], [false, "manage"]);
}

await run([
  anOpenDocumentIsReadOnlyAfterAnErasureUntilItStartsOver,
  erasingDeletesTheSavedTextAndAllCopies,
  aSavedCopyWithCollectedTextIsSkippedWithAWarning,
  damagedRowsAreFetchedAgainAndLaterEditsSurvive,
  damagedUnsentEditsAreReportedOnceAndKept,
  deliveredEditsAreNotPendingAfterAPageCloses,
  aDocumentStaysEditableWhenStorageFails,
  aDocumentStaysEditableWhenStorageNeverAnswers,
  slowStorageReturnsItsDataAndReceivesTheNewerEdits,
], { eachMs: 60000 });
await stop();
