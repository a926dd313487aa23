// SPDX-License-Identifier: MIT
// People who arrive at a steady rate, sign in, and then work. Times count from when something was due, so a busy
// benchmark makes them worse, never better.
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.mjs";
import { planOf, randomFrom, shuffled, times } from "./company.mjs";
import { OPEN_DOCUMENT, POLL_MS, POLLS, SHOW_LIST, SIGN_IN } from "./page.mjs";
import { addressOf, login } from "./servers.mjs";

const OFFICES = 4;
const KEY_MS = 200;
const CARET_MS = 15000; // between two moves of a reader's caret; a typist's moves ten times as often
const RECONNECT_MS = 200;
const GIVE_UP_SHARE = 0.1; // once so many have failed, nobody else comes

// People type the 52 bold letters of mathematics in turn. Readers can find these in a message without decoding it.
const LETTERS = 52;
const FIRST_LETTER = 0x1d400;
const LETTER_START = Buffer.from(String.fromCodePoint(FIRST_LETTER)).subarray(0, 3);
const WORD_KEYS = 6; // with the space

const now = () => performance.now();

class Person {
  #crowd;
  #plan;
  #token;
  #browser;
  #editor = null; // while it is ready
  #letters; // when each letter of the document was due
  #received = 0; // of those
  isReady = false;
  failure = null;

  constructor(crowd, number) {
    this.#crowd = crowd;
    this.#plan = planOf(number);
    this.#token = login.tokenOf(number);
    this.#browser = new Browser(crowd.hosts[number % crowd.hosts.length],
      addressOf(101 + Math.floor(OFFICES * crowd.random())));
    this.#letters = crowd.letters[this.#plan.document] ??= [];
  }

  get opensDocument() {
    return this.#plan.document !== null;
  }

  /** Whether they still wait for their document, for a key, or for an ack. */
  get isWaiting() {
    if (!this.isReady || !this.opensDocument) return !this.isReady;
    if (this.#editor === null) return true;
    return this.#plan.types ? this.#editor.durable < this.#editor.typed : this.#received < this.#letters.length;
  }

  fail(why) {
    if (this.failure !== null) return;
    this.failure = why;
    this.#crowd.noteFailure(why);
  }

  async arrive(dueMs) {
    const crowd = this.#crowd;
    const timer = setTimeout(() => this.fail("not ready in time"), crowd.patienceMs);
    if (crowd.withPage) {
      await this.#request(SIGN_IN, null);
      await this.#request([...SHOW_LIST, ...(this.opensDocument ? OPEN_DOCUMENT : [])], this.#token);
    }
    if (this.opensDocument) await new Promise((resolve) => this.#connect(resolve));
    clearTimeout(timer);
    this.isReady = true;
    crowd.waits.ready.push(now() - dueMs);
    if (this.#plan.types) crowd.repeat(KEY_MS, (count, keyMs) => this.#type(count, keyMs));
    if (this.opensDocument) crowd.repeat(CARET_MS / (this.#plan.types ? 10 : 1), () => this.#editor?.moveCaret());
    else crowd.repeat(POLL_MS, (count, pollMs) => this.#poll(count, pollMs));
  }

  async #request(lines, token) {
    const { etags, counts } = this.#crowd;
    for (const line of lines) {
      const options = { token, headers: etags[line], body: line === "POST /v1/pass" ? this.#token : "" };
      let response;
      while (!(response = await this.#browser.request(line, options))) await this.#recover(this.#browser.host);
      if (response.status >= 400 && (token || response.status !== 401)) this.fail(`status ${response.status}`);
      if (line.includes("for_me")) counts[response.text().includes('"incomplete"') ? "incomplete" : "complete"]++;
      if (line === "GET /" || line === "GET /sw.js")
        etags[line] ??= `If-None-Match: ${/^etag: (.*)/im.exec(response.head)?.[1]}\r\n`;
    }
  }

  async #poll(count, dueMs) {
    await this.#request(POLLS[count % POLLS.length], this.#token);
    this.#crowd.waits.list.push(now() - dueMs);
  }

  // Losing a connection is a failure, unless its node was killed.
  async #recover(host) {
    const { hosts, random } = this.#crowd;
    if (hosts.includes(host)) this.fail("disconnected");
    this.#browser.host = hosts[Math.floor(random() * hosts.length)];
    if (this.failure === null) await sleep(RECONNECT_MS * (1 + random()) / 2);
    else await new Promise(() => {}); // they give up
  }

  #connect(onReady) {
    const crowd = this.#crowd;
    const { host } = this.#browser;
    const { document, types } = this.#plan;
    const editor = new crowd.Editor(this.#browser, { document, token: this.#token, replicas: crowd.hosts.length });
    if (types) crowd.typists.push({ editor, token: this.#token });
    editor.on("refused", (reason) => this.fail(reason));
    editor.once("ready", () => {
      this.#editor = editor;
      this.#received = this.#letters.length;
      if (!types) editor.on("edit", (message) => this.#read(message));
      editor.moveCaret();
      onReady();
    });
    editor.on("close", async () => {
      const lostMs = now();
      const next = this.#editor === null ? onReady : () => crowd.waits.reconnect.push(now() - lostMs);
      this.#editor = null;
      await this.#recover(host);
      this.#connect(next);
    });
  }

  #type(count, dueMs) {
    if (this.#editor === null) return;
    const isLetter = (count + 1) % WORD_KEYS > 0;
    this.#editor.type(isLetter ? String.fromCodePoint(FIRST_LETTER + (this.#letters.length % LETTERS)) : " ");
    if (isLetter) this.#letters.push(dueMs);
  }

  #read(message) {
    const last = this.#letters.length - 1;
    for (let at = -1; last >= 0 && (at = message.indexOf(LETTER_START, at + 1)) >= 0;) {
      const index = last - ((last - (message[at + 3] - 0x80)) % LETTERS); // the latest use of that letter
      if (index >= this.#received) this.#crowd.waits.key.push(now() - this.#letters[index]);
      this.#received = Math.max(this.#received, index + 1);
    }
  }

  leave() {
    this.failure ??= "left";
    this.#browser.close();
  }
}

export class Crowd {
  hosts; // of the servers that are running
  Editor;
  withPage;
  patienceMs;
  random = randomFrom(3);
  waits = { ready: [], key: [], list: [], reconnect: [] }; // in ms
  counts = { failed: 0, complete: 0, incomplete: 0 }; // the last two are answers to "For me"
  failures = {}; // counts by reason
  readyAtFailure; // how many were ready when the first one failed
  letters = {}; // by document
  etags = {}; // by request
  typists = []; // one for each of their connections
  arrived = [];
  #people;
  #isWorking = true;

  /** Without the page, those who would stay on the list do not come. */
  constructor({ people, hosts, Editor, withPage, patienceMs }) {
    Object.assign(this, { hosts, Editor, withPage, patienceMs });
    this.#people = shuffled(times(people, (number) => new Person(this, number)))
      .filter((person) => withPage || person.opensDocument);
  }

  noteFailure(why) {
    this.counts.failed++;
    this.failures[why] = (this.failures[why] ?? 0) + 1;
    this.readyAtFailure ??= this.waits.ready.length;
  }

  /** Calls work(count, dueMs) at a fixed pace. */
  async repeat(everyMs, work) {
    for (let count = 0, dueMs = now() + everyMs; ; count++, dueMs += everyMs) {
      await sleep(dueMs - now());
      if (!this.#isWorking) return;
      await work(count, Math.min(dueMs, now())); // timers may fire a little early
    }
  }

  /** Resolves when everybody is ready or has failed. */
  async arrive(seconds) {
    const startMs = now();
    for (const [index, person] of this.#people.entries()) {
      const dueMs = startMs + (1000 * seconds * index) / this.#people.length;
      if (dueMs > now()) await sleep(dueMs - now());
      if (this.counts.failed >= GIVE_UP_SHARE * this.#people.length) break;
      this.arrived.push(person);
      person.arrive(Math.min(dueMs, now()));
    }
    while (this.arrived.some(({ isReady, failure }) => !isReady && failure === null)) await sleep(20);
  }

  /** Stops the typing, checks that the last keys arrive, and disconnects. */
  async leave() {
    const waiting = () => this.arrived.filter(({ isWaiting, failure }) => isWaiting && failure === null);
    this.#isWorking = false;
    for (const end = now() + this.patienceMs; waiting().length > 0 && now() < end;) await sleep(20);
    for (const person of waiting()) person.fail("missed a key or an ack");
    for (const person of this.arrived) person.leave();
  }
}
