// SPDX-License-Identifier: MIT
// Yjs documents on weft: people edit text and elements on several devices while nodes are killed, connections break,
// pages close and open again, lines are merged and the document is renewed. In the end all have every edit.
//
//     WEFT_SEED=N     repeats a run, as far as the machine's timing allows
//     WEFT_ROUNDS=N   how many random runs; one by default
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";

import { WeftProvider } from "../../src/web/bindings/yjs.js";
import * as Y from "../../src/web/node_modules/yjs/dist/yjs.mjs"; // the copy that the provider uses
import { Cluster, sleep, until } from "../browser/support/cluster.mjs";
import { gate, READ, WRITE } from "../browser/support/gate.mjs";
import { run, diagnostic } from "../browser/support/tap.mjs";
import { Device, next, seeded, synced, WebSocket } from "./support.mjs";

const STEPS = 250;
const LEAST = 3000; // merge often
const rounds = Number(process.env.WEFT_ROUNDS ?? 1);
const firstSeed = Number(process.env.WEFT_SEED ?? Math.floor(Math.random() * 2 ** 31));
const cluster = await Cluster.start(2), [node] = cluster.nodes;

// A device's visit to a page: { device, doc, ydoc, provider, sockets }.
async function open(device, name, options) {
  const sockets = new Set();
  const Tracked = class extends WebSocket {
    constructor(...args) {
      super(...args);
      sockets.add(this);
    }
  };
  const doc = await device.open(name, { WebSocket: Tracked }), ydoc = new Y.Doc();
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
    Object.assign(this, { random: seeded(seed), name: `yjs-${seed}`, pages: [], all: new Y.Doc() });
    this.counts = { edits: 0, merges: 0, renewals: 0, kills: 0 };
  }

  below(count) {
    return Math.floor(this.random() * count);
  }

  any(list) {
    return list[this.below(list.length)];
  }

  async open(device) {
    const page = await open(device, this.name, { least: LEAST });
    page.ydoc.on("update", (update, origin) => {
      if (origin === page.provider) return;
      this.counts.edits++;
      Y.applyUpdate(this.all, update);
    });
    page.provider.on("replaced", ({ reason }) => (this.replaced = reason));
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

  async settle() {
    await Promise.all([this.renewing, this.restarting]);
    for (const { doc } of this.pages) doc.connect();
    const expected = shown(this.all);
    await until("everybody has everything", () => this.pages.every(({ doc, ydoc }) =>
      doc.synced && Y.equalSnapshots(Y.snapshot(ydoc), Y.snapshot(this.all))), 40000);
    await this.open(new Device(cluster.nodes)); // somebody who was never here
    await synced(this.pages.at(-1).doc);
    for (const { ydoc } of this.pages) assert.deepEqual(shown(ydoc), expected);
    assert.equal(this.replaced, undefined);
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
      error.message = `seed ${seed}: ${error.message}`;
      throw error;
    } finally {
      await Promise.all([course.restarting, ...course.pages.map(close)]);
    }
  }
}

async function peopleSeeEachOtherAndDisappearWhenTheyLeave() {
  const [ada, eve] = await Promise.all([0, 1].map(() => open(new Device(node), "people")));
  const states = ({ provider }) => [...provider.awareness.getStates().values()];
  ada.provider.awareness.setLocalStateField("user", { name: "Ada", color: "#804000" });
  await until("Eve sees Ada", () => states(eve).some(({ user }) => user?.name === "Ada"));
  assert.deepEqual(eve.doc.presence.others.map(({ name }) => name), ["Ada"]);
  eve.doc.presence.set({ awareness: "no base64" }); // means nothing to Ada, and harms nobody
  await until("Ada hears it", () => ada.doc.presence.others.some(({ awareness }) => awareness === "no base64"));
  ada.doc.disconnect();
  await until("Ada is gone", () => states(eve).length === 1);
  ada.doc.connect();
  await until("Ada is back", () => states(eve).length === 2);
  await close(ada);
  await until("Ada is gone for good", () => states(eve).length === 1);
  await close(eve);
}

async function editsByAReaderAreSentOnceItGainsWriteAccess() {
  const at = await gate(node, { rightOf: () => READ }), writer = await open(new Device(node), "rights");
  writer.ydoc.getText("text").insert(0, "Hello");
  await writer.doc.flush();
  const reader = await open(new Device(at), "rights"), text = reader.ydoc.getText("text");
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
  const page = await open(new Device(node), "parts"), other = await new Device(node).open("parts"), ydoc = new Y.Doc();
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
  const page = await open(new Device(node), "unfinished"), other = await new Device(node).open("unfinished");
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

async function earlierVersionsAreReadableUntilARenewalAndADueRenewalIsReported() {
  const page = await open(new Device(node), "past"), text = page.ydoc.getText("text");
  text.insert(0, "before");
  await page.doc.flush();
  const before = page.doc.version(), due = next(page.provider, "renewal");
  while (!page.provider.renewalDue) {
    text.delete(0, text.length);
    text.insert(0, randomBytes(30000).toString("hex"));
    await page.doc.flush();
  }
  text.insert(0, "after ");
  await page.provider.merge();
  await due;
  assert.equal((await page.provider.at(before)).getText("text").toString(), "before");
  assert((await fetch(`${node.origin}/v1/docs/past/renew`, { method: "POST" })).ok);
  await until("it is not due any more", () => !page.provider.renewalDue && page.doc.synced);
  assert.equal(text.toString().slice(0, 6), "after ");
  await close(page);
}

async function aDeletedDocumentEndsTheProviderAndIsNotWrittenAgain() {
  const [page, away] = await Promise.all([0, 1].map(() => open(new Device(node), "deleted")));
  page.ydoc.getText("text").insert(0, "secret");
  await page.doc.flush();
  await until("both have it", () => away.ydoc.getText("text").length === 6);
  away.doc.disconnect();
  const replaced = [page, away].map(({ provider }) => next(provider, "replaced"));
  await fetch(`${node.origin}/v1/docs/deleted`, { method: "DELETE" });
  assert.equal((await replaced[0]).reason, "epoch");
  page.ydoc.getText("text").insert(0, "no ");
  await synced(page.doc);
  assert.equal(page.doc.text.length, 0);
  const another = await open(new Device(node), "deleted"), text = another.ydoc.getText("text");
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
  earlierVersionsAreReadableUntilARenewalAndADueRenewalIsReported,
  aDeletedDocumentEndsTheProviderAndIsNotWrittenAgain, everybodyHasEveryEditWhateverHappens,
], { eachMs: 60000 * rounds });
await cluster.stop();
