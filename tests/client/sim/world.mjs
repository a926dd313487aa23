// SPDX-License-Identifier: MIT
// Virtual time and seeded chance. While a World exists, it replaces everything in the global scope that would make two
// runs differ: timers, clocks, random numbers and channels between tabs.
import { createHash } from "node:crypto";

import { seeded, timers } from "../support.mjs";
import { windowEvents } from "./window.mjs";

const START_MS = 1800000000000;
// For each kind of delay: the usual maximum, and that of a slow moment, in ms.
const DELAYS = { network: [40, 3000], disk: [20, 1500], storage: [30, 2500], channel: [5, 600], token: [100, 8000] };

export class World {
  #clock = timers.install({ now: START_MS, toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
  #hash = createHash("sha256");
  #verbose;
  #slowShares = {};
  #channels = new Set();
  pages = new Map(); // by name
  calm = false; // nothing is slow any more
  failure = null;

  constructor(seed, verbose) {
    this.seed = seed;
    this.#verbose = verbose;
    this.random = seeded(seed);
    for (const kind of Object.keys(DELAYS)) this.#slowShares[kind] = this.pick([0, 0.03, 0.3]);
    Math.random = this.random;
    crypto.getRandomValues = (array) => {
      const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
      for (let i = 0; i < bytes.length; i++) bytes[i] = this.below(256);
      return array;
    };
    globalThis.BroadcastChannel = this.#channelClass();
  }

  /** Restores real time. */
  end() {
    this.#clock.uninstall();
  }

  /** Of everything that was logged. */
  get hash() {
    return this.#hash.copy().digest("hex");
  }

  below(count) {
    return Math.floor(this.random() * count);
  }

  chance(share) {
    return this.random() < share;
  }

  pick(list) {
    return list[this.below(list.length)];
  }

  delay(kind) {
    const [usual, slow] = DELAYS[kind];
    return this.below(!this.calm && this.chance(this.#slowShares[kind]) ? slow : usual);
  }

  after(ms, call) {
    setTimeout(call, ms + 1); // a fake timer of 0 ms takes 0 or 1, depending on the caller, which would reorder streams
  }

  /** Sends an event of the window to all pages. */
  dispatch(type) {
    windowEvents.dispatchEvent(new Event(type));
  }

  log(text) {
    const line = `${((Date.now() - START_MS) / 1000).toFixed(3)} ${text}`;
    this.#hash.update(line);
    if (this.#verbose) console.log(`# ${line}`);
  }

  /** Ends the run after the current event. Throwing would not do: the caller may be a listener of the client. */
  check(condition, what) {
    if (condition) return;
    this.log(`FAILED: ${what}`);
    this.failure ??= new Error(what);
  }

  get timerCount() {
    return this.#clock.countTimers();
  }

  /** Runs one timer after the other, each with its microtasks. Returns whether the condition held within `ms`. */
  async runUntil(condition, ms) {
    const end = Date.now() + ms;
    for (;;) {
      await new Promise(setImmediate);
      if (this.failure) throw this.failure;
      if (await condition()) return true;
      if (Date.now() >= end || this.timerCount === 0) return false;
      this.#clock.next();
    }
  }

  // Each page has its name as its `user`, so that pages share nothing in the client's modules. That also puts the name
  // into the names of its channels.
  #channelClass() {
    const world = this;
    return class {
      #arrivalMs = 0;

      constructor(name) {
        const [user] = /page\d+/.exec(name) ?? [];
        this.page = world.pages.get(user);
        this.name = name.replace(user, this.page?.device.name);
        world.#channels.add(this);
      }

      postMessage(message) {
        if (this.page.gone) return;
        for (const other of world.#channels) {
          if (other === this || other.name !== this.name) continue;
          const data = structuredClone(message);
          other.#arrivalMs = Math.max(other.#arrivalMs, Date.now() + world.delay("channel"));
          world.after(other.#arrivalMs - Date.now(), () => {
            if (other.page.gone || !world.#channels.has(other)) return;
            world.log(`${other.page.name} hears "${data.kind}" from ${this.page.name}`);
            other.onmessage?.({ data });
          });
        }
      }

      close() {
        world.#channels.delete(this);
      }
    };
  }
}
