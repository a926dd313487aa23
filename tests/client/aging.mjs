// SPDX-License-Identifier: MIT
// Documents that many visits have edited, or that were renewed, work like new ones.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";

import { MemoryStore } from "../../src/web/client/storage/store_memory.js";
import { Core } from "../../src/web/core/core.js";
import { appendLines, restoreCopy } from "../../src/web/editor/document/restore_recovery_copy.js";
import { env, nextSecond, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { modules, next, sameText, synced, twoNodes, WebSocket } from "./support.mjs";

const { pair, first, second, device, stop } = await twoNodes();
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

async function manyNamedVersionsAreCheapToList() {
  const labels = Array.from({ length: 12 }, (_, week) => `week ${week}`);
  await createOld("weekly", 2000);
  await nextSecond();
  const doc = await device().open("weekly");
  await synced(doc);
  for (const label of labels) {
    doc.text.insert(0, `Minutes of ${label}.\n`);
    await doc.history.label(label);
  }
  await synced(doc);

  const { versions } = await doc.history.versions();
  assert.deepEqual(versions.filter(({ version }) => version).map(({ label }) => label), labels.slice(-1));
  const named = (await doc.history.moments()).filter(({ label }) => label);
  assert.deepEqual(named.map(({ label }) => label).sort(), [...labels].sort());
  for (const { label, version } of named)
    assert((await doc.history.textAt(version)).startsWith(`Minutes of ${label}.`));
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
  assert.deepEqual([await restoreFirst("twice"), await restoreFirst("deleted")], [412, 412]);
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

// Visits a document, and closes it once the node has saved the edit. Then makes an unsent edit, if there is one.
async function visit(laptop, name, edit, editOffline = () => {}) {
  const doc = await laptop.open(name, { rich: true });
  await synced(doc);
  edit(doc);
  await doc.flush();
  doc.disconnect();
  editOffline(doc);
  await laptop.close(doc);
}

async function returnTo(laptop, name) {
  const doc = await laptop.open(name, { connect: false, rich: true }), event = next(doc, "epoch");
  doc.connect();
  const { recovery } = await event;
  await synced(doc);
  return { doc, recovery };
}

async function aSavedEditThatARenewalLacksIsReportedOnlyToItsAuthor() {
  const type = ({ text }) => text.insert(6, "Travel");
  const edits = { young: type, old: type, repeated: type, unrecorded: type, early: type,
    removed: ({ text }) => text.delete(3, 3),
    data: ({ data }) => data.set("due", "May"),
    merged: (doc) => { // so long that the saved rows are merged
      type(doc);
      doc.text.insert(0, "x".repeat(70000));
      doc.text.delete(0, 70000);
    } };
  const all = Object.entries(edits).map(([kind, edit]) =>
    ({ kind, edit, name: `cut-${kind}`, ada: device([second, first]), ben: device([second]) }));
  const each = (call) => Promise.all(all.map(call));
  await each(async ({ kind, name, ben }) => {
    await createOld(name, kind === "old" ? 8000 : 1);
    await visit(ben, name, ({ text }) => text.insert(6, "\n"));
    await pair.equal(name);
  });
  await first.put("cut", "Everything before this is on disk");
  await first.kill();
  await each(async ({ name, edit, ada, ben }) => {
    await visit(ada, name, edit);
    for (const laptop of [ada, ben]) await visit(laptop, name, () => {});
  });
  await second.kill();
  await first.start();
  await each(({ name }) => renew(name));
  await renew("cut-repeated");
  const early = await returnTo(all.find(({ kind }) => kind === "early").ada, "cut-early"); // before the nodes meet
  await second.start();
  await each(({ name }) => pair.equal(name));
  for (const node of pair.nodes)
    execFileSync(node.binary, ["recovery", "rm", node.data, "cut-unrecorded", "0".repeat(48)], { env });
  await each(async ({ kind, name, ada, ben }) => {
    const { doc, recovery } = kind === "early" ? early : await returnTo(ada, name);
    const unsent = ["removed", "data", "unrecorded"].includes(kind) ? "" : "Travel";
    assert.deepEqual([kind, recovery?.unsent, (await returnTo(ben, name)).recovery], [kind, unsent, null]);
    for (let click = 0; click < 2; click++) await restoreCopy(doc, recovery);
    assert.equal(doc.text.toString(), `Budget\n${unsent}`);
  });
}

// Every sequence of so many steps in which each can have an effect. "oldest" and "latest" restore that copy.
function histories(length) {
  if (length === 1) return [["renew"], ["delete"]];
  return histories(length - 1).flatMap((steps) => ["renew", "delete", "oldest", "latest"]
    .filter((step) => steps.at(-1) !== "delete" || !["renew", "delete"].includes(step))
    .filter((step) => step !== "oldest" || steps.includes("delete"))
    .filter((step) => step !== "latest" || (steps.includes("delete") && steps.length > 1))
    .map((step) => [...steps, step]));
}

// A device is offline during the steps, and a colleague adds a word after each. No word is written twice.
async function liveThrough(steps, isRich, hasUnsent) {
  const name = [...steps, isRich, hasUnsent].join("-"), laptop = device();
  const epochs = async () => (await (await request("GET", `recovery?prefix=${name}`)).json()).recovery;
  const words = async () => {
    const response = await request("GET", `docs/${name}`);
    const found = response.ok ? (await response.text()).match(/\w+/g) : [];
    assert.deepEqual(found, [...new Set(found)], `${name}: ${found}`);
    return found;
  };
  const restore = async ({ epoch }) => {
    const before = await words(), { status } = await request("POST", `recovery/${name}?epoch=${epoch}`);
    if (status === 412 && before.length > 0) assert.deepEqual(await words(), before);
    else assert(status < 300 && (await words()).includes("Budget"), `${name}: ${status}`);
  };
  const heading = { type: "heading", attrs: { level: 1 }, content: [{ type: "text", text: " Budget plan " }] };
  await visit(laptop, name,
    ({ rich, text }) => (isRich ? rich.replace({ type: "doc", content: [heading] }) : text.insert(0, " Budget plan ")),
    ({ text }) => hasUnsent && text.insert(text.length, " Travel "));
  for (const [index, step] of steps.entries()) {
    if (step === "delete") {
      await request("DELETE", `docs/${name}`);
      continue;
    }
    await (step === "renew" ? renew(name) : restore((await epochs()).at(step === "oldest" ? 0 : -1)));
    const body = JSON.stringify([[isRich ? 9 : 8, 0, `word${index} `]]);
    const response = await fetch(`${first.origin}/v1/docs/${name}`,
      { method: "PATCH", body, headers: { "Content-Type": "application/json" } });
    assert(response.ok, await response.text());
  }
  const { doc, recovery } = await returnTo(laptop, name);
  if (hasUnsent || !steps.includes("delete")) assert.equal(recovery !== null, hasUnsent, name);
  else assert(recovery !== null || (await words()).includes("Budget"), name);
  for (let click = 0; recovery && click < 2; click++) {
    const result = await restoreCopy(doc, recovery), isRefused = result === null;
    if (typeof result === "string") { // the user confirms it
      assert(isRich, name);
      appendLines(doc, result.split("\n"));
    }
    await doc.flush();
    assert(!isRefused || (steps.includes("renew") && steps.includes("delete")), name);
    assert.equal((await words()).includes("Travel"), hasUnsent && !isRefused, name);
  }
  for (const copy of await epochs()) await restore(copy);
  await laptop.stop();
}

async function restoringNeverDoublesInAnyHistory() {
  const variants = [[false, false], [false, true], [true, false], [true, true]];
  await Promise.all(histories(4).flatMap((steps) => variants.map((variant) => liveThrough(steps, ...variant))));
}

async function anOpenPageDoesNotRepeatEditsThatWereRestored() {
  await first.put("back", "Budget");
  await renew("back");
  const doc = await device().open("back");
  await synced(doc);
  doc.text.insert(6, ": 150");
  await doc.flush();
  doc.disconnect();
  await request("DELETE", "docs/back");
  assert((await request("POST", `recovery/back?epoch=${Buffer.from(doc.epoch).toString("hex")}`)).ok);
  const event = next(doc, "epoch");
  doc.connect();
  await event;
  assert.equal(doc.text.toString(), "Budget: 150");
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
  manyNamedVersionsAreCheapToList,
  aVisitStoresAndSendsOnlyWhatIsNew,
  catchingUpDoesNotBringTheHistoryAgain,
  typingContinuesThroughTheRenewalOfAnOldDocument,
  onlyThoseWhoLostSomethingAreOfferedACopy,
  restoringACopyAfterARenewalAddsOnlyWhatIsMissing,
  restoringNeverDoublesInAnyHistory,
  anOpenPageDoesNotRepeatEditsThatWereRestored,
  filesSurviveRenewalsButNotADeletion,
  everyFormOfAVersionWorksEverywhere,
  aSavedEditThatARenewalLacksIsReportedOnlyToItsAuthor,
]);
await stop();
