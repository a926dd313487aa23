// SPDX-License-Identifier: MIT
// Runs the client in Node.js, with npm's ws for sockets, fake-indexeddb for storage, and the core from the build.
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

import { connect, IndexedDBStore } from "../../src/web/client/index.js";
import { Cluster, until } from "../browser/support/cluster.mjs";
export { seeded } from "../browser/support/random.js";

const require = createRequire(new URL("../../src/web/package.json", import.meta.url));
export const wsPath = require.resolve("ws");
export const { WebSocket, WebSocketServer } = require("ws");
export const { IDBFactory } = require("fake-indexeddb");
export const timers = require("@sinonjs/fake-timers");
export const modules = pathToFileURL(process.env.WEFT_CORE);

// A device of a user: what it keeps outlives its pages. open() is a visit to a page.
export class Device {
  constructor(nodes) {
    this.origins = [nodes].flat().map((node) => node.origin ?? node);
    this.factory = new IDBFactory();
    this.documents = new Set();
    this.errors = [];
  }

  async open(name, options = {}) {
    const storage = await IndexedDBStore.open({ factory: this.factory });
    const draw = Math.random;
    Math.random = () => 0.5; // the client begins at the first node of the list, not at any
    const document = connect(this.origins, name, { WebSocket, storage, modules, tabs: false, ...options });
    Math.random = draw;
    document.storage = storage;
    document.on("error", (error) => this.errors.push(error));
    this.documents.add(document);
    await document.ready;
    return document;
  }

  // As a closed tab: nothing is waited for.
  async close(document) {
    this.documents.delete(document);
    await document.destroy();
    document.storage.close();
  }

  // The browser goes on with a copy of what it kept, which others may use as well.
  async copyProfile() {
    const [from, factory] = [await IndexedDBStore.open({ factory: this.factory }), new IDBFactory()];
    const to = await IndexedDBStore.open({ factory });
    for (const name of await from.names()) {
      const kept = await from.load(name);
      await to.replace(name, () => kept);
    }
    from.close();
    to.close();
    this.factory = factory;
  }

  async stop() {
    for (const document of this.documents) await this.close(document);
  }
}

export const synced = (document, ms) => until(`${document.name} is synced`, () => document.synced, ms);

// The promise of an event's next value.
export const next = (emitter, event) => new Promise((done) => {
  const off = emitter.on(event, (value) => {
    off();
    done(value);
  });
});

export const sameText = (documents, text) => until(`all show ${JSON.stringify(text).slice(0, 60)}`, () =>
  documents.every((each) => each.text.toString() === text));

// Two nodes, and devices that end with them: { pair, first, second, device(nodes), stop() }.
export async function twoNodes() {
  const pair = await Cluster.start(2), [first, second] = pair.nodes, devices = [];
  const device = (nodes = [first]) => {
    devices.push(new Device(nodes));
    return devices.at(-1);
  };
  const stop = async () => {
    for (const each of devices) await each.stop();
    await pair.stop();
  };
  return { pair, first, second, device, stop };
}
