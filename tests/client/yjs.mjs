// SPDX-License-Identifier: MIT
// Yjs documents on weft: people edit text and elements on several devices while nodes are killed, connections break,
// pages close and open again, lines are merged and the document is renewed. In the end all have every edit.
//
//     WEFT_SEED=N     repeats a run, as far as the machine's timing allows
//     WEFT_ROUNDS=N   how many random runs; one by default
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";

import { WeftProvider } from "../../src/web/bindings/yjs.js";
import { lateLines, linesOf } from "../../src/web/client/yjs_log.js";
import * as Y from "../../src/web/node_modules/yjs/dist/yjs.mjs"; // the copy that the provider uses
import { Cluster, sleep, until } from "../browser/support/cluster.mjs";
import { gate, READ, WRITE } from "../browser/support/gate.mjs";
import { run, diagnostic } from "../browser/support/tap.mjs";
import { Device, next, seeded, synced, WebSocket } from "./support.mjs";

const STEPS = 250;
const LEAST = 3000; // merge often
const rounds = Number(process.env.WEFT_ROUNDS ?? 1);
const firstSeed = Number(process.env.WEFT_SEED ?? Math.floor(Math.random() * 2 ** 31));
const cluster = await Cluster.start(2), [node, second] = cluster.nodes;

// A device's visit to a page: { device, doc, ydoc, provider, sockets }. written: a Set that gets the page's own lines.
async function open(device, name, { ydoc = new Y.Doc(), written, ...options } = {}) {
  const sockets = new Set();
  const Tracked = class extends WebSocket {
    constructor(...args) {
      super(...args);
      sockets.add(this);
    }
  };
  const doc = await device.open(name, { WebSocket: Tracked });
  const insert = doc.text.insert.bind(doc.text);
  doc.text.insert = (index, line) => {
    written?.add(line);
    insert(index, line);
  };
  const provider = new WeftProvider(ydoc, doc, options);
  await provider.ready;
  return { device, doc, ydoc, provider, sockets };
}

async function close({ device, doc, provider }) {
  provider.destroy();
  await device.close(doc);
}

const shown = (ydoc) => [ydoc.getText("text").toDelta(), ydoc.getXmlFragment("page").toString()];

class Course {
  constructor(seed) {
    Object.assign(this, { random: seeded(seed), name: `yjs-${seed}.yjs`, pages: [], all: new Y.Doc() });
    this.counts = { edits: 0, merges: 0, renewals: 0, kills: 0, spliced: 0 };
    this.written = new Set();
  }

  below(count) {
    return Math.floor(this.random() * count);
  }

  any(list) {
    return list[this.below(list.length)];
  }

  async open(device) {
    const page = await open(device, this.name, { least: LEAST, written: this.written });
    page.ydoc.on("update", (update, origin) => {
      if (origin === page.provider) return;
      this.counts.edits++;
      Y.applyUpdate(this.all, update);
    });
    page.provider.on("replaced", ({ reason }) => (this.replaced = reason));
    // If a line were written into another, their pieces could look like a third one. Yjs refuses nearly all such lines,
    // so the documents would rarely show it.
    page.doc.on("change", ({ source }) => {
      if (source === page.provider) return;
      this.counts.spliced += linesOf(page.doc.text.toString()).filter((line) => !this.written.has(line)).length;
    });
    this.pages.push(page);
  }

  word() {
    return `${this.any(["weft", "and", "straße", "warp", "€", "😀", "a longer one"])} `;
  }

  edit({ ydoc }) {
    const text = ydoc.getText("text"), page = ydoc.getXmlFragment("page"), chance = this.random();
    if (chance < 0.35) text.insert(this.below(text.length + 1), "typed ");
    else if (chance < 0.45 && text.length > 60) text.delete(this.below(text.length - 40), this.below(40));
    else if (chance < 0.55 && text.length > 9)
      text.format(this.below(text.length - 8), 7, { bold: this.random() < 0.5 || null });
    else if (chance < 0.56) text.insert(0, Array.from({ length: 20000 }, () => this.below(36).toString(36)).join(""));
    else if (chance < 0.75 || page.length === 0) {
      const paragraph = new Y.XmlElement("p");
      paragraph.insert(0, [new Y.XmlText(this.word())]);
      page.insert(this.below(page.length + 1), [paragraph]);
    } else if (chance < 0.8 && page.length > 9) page.delete(this.below(page.length), 1);
    else {
      const paragraph = page.get(this.below(page.length));
      paragraph.get(0).insert(0, this.word());
      paragraph.setAttribute("level", String(this.below(9)));
    }
  }

  async renew() {
    const { ok } = await fetch(`${this.any(cluster.nodes).origin}/v1/docs/${this.name}/renew`, { method: "POST" });
    if (ok) this.counts.renewals++;
  }

  async restart(node) {
    this.counts.kills++;
    await node.kill();
    await sleep(this.below(500));
    await node.start();
  }

  async step() {
    const page = this.any(this.pages), chance = this.random();
    if (chance < 0.88) this.edit(page);
    else if (chance < 0.90) page.doc.disconnect();
    else if (chance < 0.94) page.doc.connect();
    else if (chance < 0.96) for (const socket of page.sockets) socket.terminate();
    else if (chance < 0.97) {
      this.counts.merges++;
      this.pages.forEach(({ provider }) => provider.merge()); // at once
    } else if (chance < 0.98) {
      this.pages.splice(this.pages.indexOf(page), 1);
      await close(page);
      await this.open(page.device);
    } else if (chance < 0.99) this.renewing = this.renew().catch(() => {}); // people write on meanwhile
    else if (chance < 0.995) {
      await this.restarting;
      this.restarting = this.restart(this.any(cluster.nodes));
    }
    await sleep(this.random() < 0.5 ? this.below(20) : 0);
  }

  describe() {
    const pages = this.pages.map(({ doc, ydoc }) => ({ status: doc.status, synced: doc.synced, log: doc.text.length,
      epoch: Buffer.from(doc.epoch ?? []).toString("hex"),
      complete: Y.equalSnapshots(Y.snapshot(ydoc), Y.snapshot(this.all)) }));
    return JSON.stringify({ ...this.counts, replaced: this.replaced, pages });
  }

  async settle() {
    await Promise.all([this.renewing, this.restarting]);
    for (const { doc } of this.pages) doc.connect();
    const agree = () => until("everybody has everything", () => this.pages.every(({ doc, ydoc }) =>
      doc.synced && Y.equalSnapshots(Y.snapshot(ydoc), Y.snapshot(this.all))), 40000);
    await agree();
    await this.open(new Device(cluster.nodes)); // somebody who was never here
    await synced(this.pages.at(-1).doc);
    assert.equal(textOf(this.pages.at(-1)), textOf(this.pages[0]));
    // When edits arrive, Yjs makes edits of its own to clean up formatting. They can change what is bold.
    await agree();
    for (const { ydoc } of this.pages) assert.deepEqual(shown(ydoc), shown(this.all));
    assert.deepEqual([this.replaced, this.counts.spliced], [undefined, 0]);
  }
}

async function everybodyHasEveryEditWhateverHappens() {
  for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
    const course = new Course(seed);
    const devices = [0, 1, 0].map((number) => new Device([...cluster.nodes.slice(number), node]));
    const begun = Date.now();
    try {
      for (const device of devices) await course.open(device);
      for (let step = 0; step < STEPS; step++) await course.step();
      const settling = Date.now();
      await course.settle();
      diagnostic(`seed ${seed}: ${JSON.stringify(course.counts)}, ${settling - begun} + ${Date.now() - settling} ms`);
    } catch (error) {
      throw new Error(`seed ${seed}: ${course.describe()}\n${error.stack.slice(0, 2000)}`);
    } finally {
      await Promise.all([course.restarting, ...course.pages.map(close)]);
    }
  }
}

async function peopleSeeEachOtherAndDisappearWhenTheyLeave() {
  const [ada, eve] = await Promise.all([0, 1].map(() => open(new Device(node), "people.yjs")));
  const states = ({ provider }) => [...provider.awareness.getStates().values()];
  ada.provider.awareness.setLocalStateField("user", { name: "Ada", color: "#804000" });
  await until("Eve sees Ada", () => states(eve).some(({ user }) => user?.name === "Ada"));
  assert.deepEqual(eve.doc.presence.others.map(({ name }) => name), ["Ada"]);
  for (const [length, expected] of [[600, 600], [5000, undefined]]) { // a large avatar must not hide the caret
    ada.provider.awareness.setLocalState({ user: { name: "Ada", avatar: "a".repeat(length) }, cursor: length });
    await until("Eve sees the caret", () => states(eve).some(({ cursor }) => cursor === length));
    assert.equal(states(eve).find(({ cursor }) => cursor).user.avatar?.length, expected);
  }
  eve.doc.presence.set({ awareness: "no state" }); // means nothing to Ada, and harms nobody
  await until("Ada hears it", () => ada.doc.presence.others.some(({ awareness }) => awareness === "no state"));
  ada.doc.disconnect();
  await until("Ada is gone", () => states(eve).length === 1);
  ada.doc.connect();
  await until("Ada is back", () => states(eve).length === 2);
  await close(ada);
  await until("Ada is gone for good", () => states(eve).length === 1);
  await close(eve);
}

async function editsByAReaderAreSentOnceItGainsWriteAccess() {
  const at = await gate(node, { rightOf: () => READ }), writer = await open(new Device(node), "rights.yjs");
  writer.ydoc.getText("text").insert(0, "Hello");
  await writer.doc.flush();
  const reader = await open(new Device(at), "rights.yjs"), text = reader.ydoc.getText("text");
  await until("the reader reads", () => text.toString() === "Hello");
  text.insert(5, ", world"); // in an editor that is not read-only
  await synced(reader.doc);
  assert.equal(writer.ydoc.getText("text").toString(), "Hello");
  at.allow(WRITE);
  await until("the writer has it", () => writer.ydoc.getText("text").toString() === "Hello, world");
  await Promise.all([writer, reader].map(close));
  at.stop();
}

async function aLineIsReadWhicheverPartOfItArrivesLast() {
  const page = await open(new Device(node), "parts.yjs"), other = await new Device(node).open("parts.yjs");
  const ydoc = new Y.Doc();
  ydoc.getText("text").insert(0, "Hello");
  const line = `(${Buffer.from(Y.encodeStateAsUpdate(ydoc)).toString("base64")})`;
  for (const [index, text] of [[0, line.slice(0, 9)], [9, line.slice(18)], [9, line.slice(9, 18)]]) {
    other.text.insert(index, text);
    await until("it arrives", () => page.doc.text.toString() === other.text.toString());
  }
  assert.equal(page.ydoc.getText("text").toString(), "Hello");
  await close(page);
  await other.destroy();
}

// After a renewal, the rest of a line may come again behind its beginning. A line between the two would split it.
async function aNewLineGoesInFrontOfAnUnfinishedOne() {
  const page = await open(new Device(node), "unfinished.yjs"), other = await new Device(node).open("unfinished.yjs");
  page.ydoc.getText("text").insert(0, "Hello");
  await until("it arrives", () => other.text.length > 0);
  other.text.delete(9, other.text.length - 9);
  await until("only the beginning is left", () => page.doc.text.length === 9);
  page.ydoc.getText("text").insert(5, ", world");
  await until("it is written", () => page.doc.text.length > 9);
  assert.equal(page.doc.text.toString().lastIndexOf("("), page.doc.text.length - 9);
  await close(page);
  await other.destroy();
}

// Two pages encode the same state differently, and the log has both lines. Each page writes its own line once more.
async function twoPagesThatMergeAtOnceDoNotDeleteEachOthersLine() {
  const pages = await Promise.all([true, false].map((gc) =>
    open(new Device(node), "both.yjs", { ydoc: new Y.Doc({ gc }) })));
  const text = pages[0].ydoc.getText("text");
  text.insert(0, "Hello, world");
  await until("it arrives", () => textOf(pages[1]) === "Hello, world");
  text.delete(5, 7);
  await until("the deletion arrives", () => textOf(pages[1]) === "Hello");
  for (let times = 0; times < 10; times++) {
    await Promise.all(pages.map(({ provider }) => provider.merge()));
    await Promise.all(pages.map(({ doc }) => doc.flush()));
    assert.equal(await readLog("both.yjs"), "Hello");
  }
  await Promise.all(pages.map(close));
}

// The node that a page meets after a renewal may have only a part of the initial text so far.
function lateLinesGoInFrontOfAnUnfinishedLineOfTheInitialText() {
  assert.deepEqual(lateLines("(AAAA)(late)", "(AAAA)(BB", "(AAAA)(BB"), [{ index: 6, deleted: 0, text: "(late)" }]);
}

const post = async (name, action, { at = node, body } = {}) =>
  (await fetch(`${at.origin}/v1/docs/${name}/${action}`, { method: "POST", body })).status;
const stateOf = async (name, at = node) => (await at.get(`/v1/docs/${name}/digest`)).json();
const textOf = ({ ydoc }) => ydoc.getText("text").toString();
const copiesOf = async (name, at = node) =>
  (await (await at.get("/v1/recovery")).json()).recovery.filter(({ document }) => document === name);

// A whole visit. Returns the text at its end.
async function visit(device, name, words = "") {
  const page = await open(device, name), text = page.ydoc.getText("text");
  await synced(page.doc);
  text.insert(text.length, words);
  await page.doc.flush();
  await close(page);
  return textOf(page);
}

// Reads a log as docs/reference/yjs-format.md says, without the provider.
async function readLog(name, at = node) {
  const ydoc = new Y.Doc();
  for (const [, line] of (await at.text(name)).matchAll(/\(([A-Za-z0-9+/=]+)\)/g))
    Y.applyUpdate(ydoc, Buffer.from(line, "base64"));
  return textOf({ ydoc });
}

async function writeOffline(device, name, words) {
  const page = await open(device, name);
  page.doc.disconnect();
  page.ydoc.getText("text").insert(0, words);
  await close(page);
}

async function nodesRenewALogThatHasGrownUnlessItHasLabelsAndAppsDoNotNotice() {
  const device = new Device(node), noticed = [];
  const [page, labelled] = await Promise.all(["grows.yjs", "labelled.yjs"].map((name) => open(device, name)));
  page.doc.on("epoch", (event) => noticed.push(event));
  for (const each of [labelled, page]) {
    const text = each.ydoc.getText("text");
    each.doc.author = "Ada";
    text.insert(0, randomBytes(50000).toString("hex"));
    await each.doc.flush();
    if (each === labelled) await each.doc.history.label("large");
    text.delete(0, text.length);
    await until("the log is small again", () => each.doc.text.length < 1000);
    await each.doc.flush();
  }
  let keys = 0;
  for (; page.doc.epoch[7] === 0; keys++) {
    page.ydoc.getText("text").insert(keys, "k");
    await page.doc.flush();
  }
  assert.equal(await readLog("grows.yjs"), "k".repeat(keys));
  assert((await stateOf("labelled.yjs")).tombstones > 100000);
  assert.equal((await labelled.provider.at("large")).getText("text").length, 100000);
  await until("the copies are dropped", async () =>
    [...await copiesOf("grows.yjs"), ...await copiesOf("grows.yjs", second), ...await page.doc.copies()].length === 0);
  assert.deepEqual([noticed, device.errors], [[], []]);

  const { version } = await stateOf("grows.yjs");
  assert.equal(await post("grows.yjs", "restore", { body: version }), 422);
  assert.equal(await post("labelled.yjs", "undo?author=Ada&since=2020-01-01"), 422);
  await assert.rejects(page.doc.history.restore(version), /no history/);
  await Promise.all([page, labelled].map(close));
}

async function linesThatANodeAckedAfterARenewalElsewhereAreAppendedEvenAfterARestart() {
  const dataAt = async (at) => (await at.get("/v1/docs/late.yjs/data")).json();
  const patch = (at, data, headers) =>
    fetch(`${at.origin}/v1/docs/late.yjs/data`, { method: "PATCH", body: JSON.stringify(data), headers });
  await visit(new Device(node), "late.yjs", "early");
  // A node shows another node's edit before it is on its own disk, so reading it there would not be enough.
  const { headers } = await patch(node, { title: "Early", trashed: true }, { Prefer: "wait=replicated:2" });
  assert.equal(headers.get("X-Weft-Durability"), "replicated:2");
  await second.kill();
  assert.equal(await post("late.yjs", "renew"), 200);
  await node.kill(); // before it drops its copy
  await second.start();
  await visit(new Device(second), "late.yjs", " and late");
  await patch(second, { title: "Late", trashed: null });
  await node.start();
  for (const at of cluster.nodes) {
    await until("the line replaces the copy", async () => /[^0]/.test((await stateOf("late.yjs", at)).epoch)
      && (await copiesOf("late.yjs", at)).length === 0 && await readLog("late.yjs", at) === "early and late");
    await until("the title and the trash follow", async () => JSON.stringify(await dataAt(at)) === '{"title":"Late"}');
  }
}

async function offlineWorkSurvivesRenewalsWithoutAProvider() {
  const laptop = new Device(node);
  await visit(laptop, "train.yjs", "start");
  await writeOffline(laptop, "train.yjs", "train ");
  const offline = await laptop.open("train.yjs", { connect: false, rich: true });
  offline.data.set("title", "Trip");
  assert.throws(() => offline.data.set("owner", "Ada"), /no data but title/);
  assert.throws(() => offline.comments.add({ from: 0, to: 1, body: "Why?" }), /no comments/);
  for (const [method, path, body] of [["PATCH", "data", { owner: "Ada" }],
    ["POST", "comments", { from: 0, to: 1, body: "Why?" }]]) {
    const response = await fetch(`${node.origin}/v1/docs/train.yjs/${path}`, { method, body: JSON.stringify(body) });
    assert.equal(response.status, 422);
  }
  await laptop.close(offline);
  for (let times = 0; times < 2; times++) assert.equal(await post("train.yjs", "renew"), 200);
  const doc = await laptop.open("train.yjs", { rich: true, connect: false });
  doc.connect();
  await doc.flush();
  assert.equal(await readLog("train.yjs"), "train start");
  assert.deepEqual(await (await node.get("/v1/docs/train.yjs/data")).json(), { title: "Trip" });
  await laptop.stop();
}

// A node also shows an empty log if it has heard of a renewal, and the other node dies before it has sent the text.
async function aLogThatIsEmptyAfterARenewalIsNotTakenForDeleted() {
  const page = await open(new Device(node), "emptied.yjs"), url = `${node.origin}/v1/docs/emptied.yjs`;
  let replaced = false;
  page.provider.on("replaced", () => (replaced = true));
  page.ydoc.getText("text").insert(0, "saved");
  await page.doc.flush();
  page.doc.disconnect();
  page.ydoc.getText("text").insert(5, " and offline");
  assert.ok((await fetch(url, { method: "PUT", body: "" })).ok);
  assert.ok((await fetch(`${url}/renew`, { method: "POST" })).ok);
  page.doc.connect();
  const other = await open(new Device(node), "emptied.yjs");
  await until("the other page has the text", () => replaced || textOf(other) === "saved and offline");
  assert.equal(replaced, false);
  await Promise.all([page, other].map(close));
}

async function oldTextStaysOutOfANewDocumentWithTheSameName() {
  await Promise.all([["reused.yjs", "DELETE", ""], ["erased.yjs", "POST", "/erase"], ["erased", "POST", "/erase"]]
    .map(async ([name, method, path]) => {
      const laptop = new Device(node);
      await visit(laptop, name, "secret");
      await writeOffline(laptop, name, "more ");
      assert((await fetch(`${node.origin}/v1/docs/${name}${path}`, { method })).ok);
      await visit(new Device(node), name, "new");
      assert.equal(await post(name, "renew"), 200);
      const doc = await laptop.open(name, { connect: false }), provider = new WeftProvider(new Y.Doc(), doc);
      await provider.ready;
      doc.connect();
      await next(provider, "replaced");
      await close({ device: laptop, doc, provider });
      assert.equal(await visit(laptop, name), "new");
      if (name.endsWith(".yjs")) await until("one copy is left of a deleted one", async () =>
        (await copiesOf(name)).length === (method === "DELETE" ? 1 : 0));
      assert.equal(await readLog(name), "new");
    }));
}

async function anObserverThatThrowsIsReportedAndSavingGoesOn() {
  const laptop = new Device(node), ydoc = new Y.Doc(), error = new Error("not mounted");
  await visit(laptop, "throws.yjs", "Monday");
  const reported = new Promise((done) => process.setUncaughtExceptionCaptureCallback(done));
  ydoc.getText("text").observe((_, { local }) => assert(local, error));
  const page = await open(laptop, "throws.yjs", { ydoc });
  assert.equal(await reported, error);
  process.setUncaughtExceptionCaptureCallback(null);
  ydoc.getText("text").insert(6, ", Tuesday");
  await page.doc.flush();
  assert.equal(await readLog("throws.yjs"), "Monday, Tuesday");
  await close(page);
}

async function contentThatAYDocComesWithIsWrittenOnlyIfTheLogLacksIt() {
  const first = new Y.Doc(), again = new Y.Doc();
  first.getText("text").insert(0, "rendered");
  const author = await open(new Device(node), "preloaded.yjs", { ydoc: first });
  await author.doc.flush();
  const log = await node.text("preloaded.yjs");
  Y.applyUpdate(again, Y.encodeStateAsUpdate(first));
  const visitor = await open(new Device(node), "preloaded.yjs", { ydoc: again });
  await synced(visitor.doc);
  assert.deepEqual([await readLog("preloaded.yjs"), await node.text("preloaded.yjs")], ["rendered", log]);
  await Promise.all([author, visitor].map(close));
}

async function aReaderWhoseAppWritesAtTheStartKeepsFollowing() {
  const at = await gate(node, { rightOf: () => READ }), device = new Device(at), ydoc = new Y.Doc();
  await visit(new Device(node), "follows.yjs", "Hello");
  const doc = await device.open("follows.yjs", { connect: false }), provider = new WeftProvider(ydoc, doc);
  await provider.ready;
  ydoc.getMap("users").set("bo", 1);
  await doc.flush({ level: "kept" });
  doc.connect();
  assert.equal((await next(doc, "epoch")).reason, "refused");
  await visit(new Device(node), "follows.yjs", ", world");
  await until("the reader follows", () => textOf({ ydoc }) === "Hello, world");
  await close({ device, doc, provider });
  at.stop();
}

async function aDeletedDocumentEndsTheProviderAndIsNotWrittenAgain() {
  const [page, away] = await Promise.all([0, 1].map(() => open(new Device(node), "deleted.yjs")));
  page.ydoc.getText("text").insert(0, "secret");
  await page.doc.flush();
  await until("both have it", () => away.ydoc.getText("text").length === 6);
  away.doc.disconnect();
  const replaced = [page, away].map(({ provider }) => next(provider, "replaced"));
  await fetch(`${node.origin}/v1/docs/deleted.yjs`, { method: "DELETE" });
  assert.equal((await replaced[0]).reason, "epoch");
  page.ydoc.getText("text").insert(0, "no ");
  await synced(page.doc);
  assert.equal(page.doc.text.length, 0);
  const another = await open(new Device(node), "deleted.yjs"), text = another.ydoc.getText("text");
  text.insert(0, "new");
  await another.doc.flush();
  away.doc.connect();
  await replaced[1];
  await synced(away.doc);
  assert.equal(text.toString(), "new");
  await Promise.all([page, away, another].map(close));
}

await run([
  peopleSeeEachOtherAndDisappearWhenTheyLeave, editsByAReaderAreSentOnceItGainsWriteAccess,
  aLineIsReadWhicheverPartOfItArrivesLast, aNewLineGoesInFrontOfAnUnfinishedOne,
  twoPagesThatMergeAtOnceDoNotDeleteEachOthersLine, lateLinesGoInFrontOfAnUnfinishedLineOfTheInitialText,
  nodesRenewALogThatHasGrownUnlessItHasLabelsAndAppsDoNotNotice,
  linesThatANodeAckedAfterARenewalElsewhereAreAppendedEvenAfterARestart, offlineWorkSurvivesRenewalsWithoutAProvider,
  aLogThatIsEmptyAfterARenewalIsNotTakenForDeleted,
  oldTextStaysOutOfANewDocumentWithTheSameName, anObserverThatThrowsIsReportedAndSavingGoesOn,
  contentThatAYDocComesWithIsWrittenOnlyIfTheLogLacksIt, aReaderWhoseAppWritesAtTheStartKeepsFollowing,
  aDeletedDocumentEndsTheProviderAndIsNotWrittenAgain, everybodyHasEveryEditWhateverHappens,
], { eachMs: 60000 * rounds });
await cluster.stop();
