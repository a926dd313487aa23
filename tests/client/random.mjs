// SPDX-License-Identifier: MIT
// People type, delete, undo and change their names on several devices while pages crash, storage fails, profiles are
// copied, sockets break, nodes are killed, and the document is deleted or restarted. Programs respond to events with
// their own edits. Every piece of typed text is unique, so the texts and recovery copies show what was lost or
// duplicated.
//
//     WEFT_SEED=N     repeats an earlier run, as far as the machine's timing allows
//     WEFT_ROUNDS=N   how long to run: one history per 20 rounds, and at least one
import assert from "node:assert/strict";

import { Cluster, sleep, until } from "../browser/support/cluster.mjs";
import { run, diagnostic } from "../browser/support/tap.mjs";
import { IndexedDBStore } from "../../src/web/client/index.js";
import { Device, seeded, WebSocket } from "./support.mjs";

const STEPS = 500;
const rounds = Math.ceil(Number(process.env.WEFT_ROUNDS ?? 1) / 20);
const firstSeed = Number(process.env.WEFT_SEED ?? 1);
const EVENTS = ["change", "synced", "pending", "epoch", "presence", "status", "merged", "undo", "error"];
const ANSWERS = 0.06; // of events are answered by an edit, which causes some six events itself
const pieces = (text) => text.match(/<\d+>/g) ?? [];

// One course of things.
class Course {
  constructor(seed, cluster) {
    Object.assign(this, { random: seeded(seed), cluster, name: `random-${seed}`, written: 0 });
    this.pages = []; // { device, document, sockets, unkept: pieces that may not be on the disk yet }
    this.doubtful = new Set(); // pieces that may be there or not: unkept in a crash, deleted or undone by anybody
    this.deleted = new Set(); // and never undone: gone for good
    this.undone = false;
    this.refuses = false; // all storages
    this.answers = seeded(~seed); // of their own: how many events there are depends on the machine
    this.epochs = 1;
    this.reasons = new Set(); // for which replicas were given up
    this.copies = []; // recovery copies of profiles that were left, as text
  }

  below(count) {
    return Math.floor(this.random() * count);
  }

  any(list) {
    return list[this.below(list.length)];
  }

  async open(device) {
    const sockets = new Set();
    const Tracked = class extends WebSocket {
      constructor(...args) {
        super(...args);
        sockets.add(this);
      }
    };
    const document = await device.open(this.name, { WebSocket: Tracked, tabs: true });
    const { storage } = document, { begin } = storage;
    storage.begin = async (mode, ...stores) => {
      if (this.refuses && mode === "readwrite") throw new Error("full");
      return begin.call(storage, mode, ...stores);
    };
    const page = { device, document, sockets, unkept: new Set() };
    document.on("pending", () => document.pending.kept && page.unkept.clear());
    document.on("epoch", ({ reason }) => this.reasons.add(reason));
    for (const event of EVENTS) document.on(event, () => {
      if (this.pages.includes(page) && !this.settling && this.answers() < ANSWERS) this.write(page);
    });
    this.pages.push(page);
  }

  write({ document, unkept }) {
    const piece = `<${++this.written}>`, text = document.text.toString();
    const places = [0, text.length, ...[...text.matchAll(/>/g)].map(({ index }) => index + 1)];
    unkept.add(piece);
    if (this.random() < 0.05) document.author = this.any([null, "Ada", "Eve"]);
    document.text.insert(this.any(places), piece);
  }

  takeOut({ document, unkept }) {
    const text = document.text.toString(), piece = this.any(pieces(text));
    if (piece === undefined) return;
    document.text.delete(text.indexOf(piece), piece.length);
    this.doubtful.add(piece);
    if (!this.deleted.has(piece)) unkept.add(piece);
    this.deleted.add(piece);
  }

  undo({ document }) {
    const before = new Set(pieces(document.text.toString()));
    document.undo[this.random() < 0.6 ? "undo" : "redo"]();
    const after = new Set(pieces(document.text.toString()));
    for (const piece of [...before, ...after]) {
      if (before.has(piece) && after.has(piece)) continue;
      this.doubtful.add(piece);
      this.undone = true;
    }
  }

  async leave(page, crash) {
    this.pages.splice(this.pages.indexOf(page), 1);
    if (crash && !this.refuses && page.document.persisted && this.random() < 0.5) { // a browser that has a moment left
      this.write(page);
      page.document.saveNow();
    } else if (crash || this.refuses) for (const piece of page.unkept) this.doubtful.add(piece);
    if (crash) {
      const { storage } = page.document;
      storage.close(); // what is under way is finished, as in a browser; nothing begins any more
      for (const socket of page.sockets) socket.terminate();
    }
    await page.device.close(page.document);
  }

  async copyProfile(device) {
    const storage = await IndexedDBStore.open({ factory: device.factory });
    this.copies.push(...(await storage.copies(this.name)).map(({ text }) => text));
    storage.close();
    await device.copyProfile();
  }

  async endEpoch() {
    const url = `${this.any(this.cluster.nodes).origin}/v1/docs/${this.name}`;
    const answer = this.random() < 0.5 ? await fetch(url, { method: "DELETE" })
      : await fetch(`${url}/renew`, { method: "POST" });
    this.epochs += answer.ok ? 1 : 0; // there may be none now
  }

  async step() {
    if (this.random() < 0.02) this.refuses = !this.refuses;
    const page = this.any(this.pages), chance = this.random();
    if (chance < 0.72) this.write(page);
    else if (chance < 0.80) this.takeOut(page);
    else if (chance < 0.86) this.undo(page);
    else if (chance < 0.90) page.document.disconnect();
    else if (chance < 0.95) page.document.connect();
    else if (chance < 0.965) for (const socket of page.sockets) socket.terminate();
    else if (chance < 0.985) {
      const { device } = page;
      await this.leave(page, this.random() < 0.5);
      const alone = this.pages.every((other) => other.device !== device); // others write into the old one still
      if (this.random() < 0.2 && alone) await this.copyProfile(device);
      await this.open(device);
    } else if (chance < 0.995) this.ending = this.endEpoch().catch(() => {}); // all write on meanwhile
    else {
      const node = this.any(this.cluster.nodes);
      await node.kill();
      await node.start();
    }
    await sleep(this.random() < 0.3 ? this.below(12) : 0); // real time: steps race with the nodes
  }

  synced() {
    return until("all pages are synced", () => this.pages.every(({ document }) => document.synced &&
      document.text.toString() === this.pages[0].document.text.toString()), 30000);
  }

  // All that is in recovery copies, of devices and nodes.
  async aside() {
    const texts = [...this.copies];
    for (const { document } of this.pages) texts.push(...(await document.copies()).map(({ text }) => text));
    for (const node of this.cluster.nodes) {
      const { recovery } = await (await node.get("/v1/recovery?limit=1000")).json();
      for (const { document, epoch } of recovery.filter((copy) => copy.document === this.name))
        texts.push(await (await node.get(`/v1/recovery/${document}?epoch=${epoch}`)).text());
    }
    return texts.flatMap(pieces);
  }

  async settle() {
    await this.ending;
    this.refuses = false;
    this.settling = true;
    for (const { document } of this.pages) document.connect();
    await this.synced();
    this.write(this.pages[0]); // or there may be no document
    await this.synced();
    const text = await this.cluster.equal(this.name), there = pieces(text);
    assert.equal(this.pages[0].document.text.toString(), text);
    assert.equal(there.join(""), text, "pieces are whole");
    assert.equal(new Set(there).size, there.length, "nothing is there twice");
    const anywhere = new Set([...there, ...await this.aside()]);
    const lost = Array.from({ length: this.written }, (_, index) => `<${index + 1}>`)
      .filter((piece) => !this.doubtful.has(piece) && !anywhere.has(piece));
    assert.deepEqual(lost, [], "nothing is lost");
    assert(!this.reasons.has("agent_conflict"), "a page took its own edits for those of somebody else");
    for (const { device, document } of this.pages) {
      const passing = this.epochs > 1 ? ["not_saved", "behind", "epoch_mismatch"] : ["not_saved"];
      assert.deepEqual(device.errors.filter(({ reason }) => !passing.includes(reason)), []);
      assert.equal(document.pending.count, 0);
    }
    return there.length;
  }
}

const cluster = await Cluster.start(2);

async function history(seed) {
  const course = new Course(seed, cluster);
  const devices = [0, 1, 2].map((number) => new Device([...cluster.nodes.slice(number % 2), ...cluster.nodes]));
  for (const device of [...devices, devices[0]]) await course.open(device);
  try {
    for (let step = 0; step < STEPS; step++) await course.step();
    const left = await course.settle();
    diagnostic(`seed ${seed}: ${course.written} pieces, ${left} left, ${course.epochs} epochs`);
  } catch (error) {
    error.message = `seed ${seed}: ${error.message}`;
    throw error;
  } finally {
    for (const device of devices) await device.stop();
  }
}

await run([
  async function nothingIsLostOrDuplicatedWhateverHappens() {
    for (let round = 0; round < rounds; round++) await history(firstSeed + round);
  },
], { eachMs: 60000 * rounds });
await cluster.stop();
