// SPDX-License-Identifier: MIT
// People write in tabs on a few devices while a script breaks things. Then everything works again, and all must agree.
// Each typed character is different, so the texts show what was lost or doubled. Whenever a document says that edits
// are saved, the scenario looks at the disk in question.
import { modules } from "../support.mjs";
import { connect, MemoryStore } from "../../../src/web/client/index.js";
import { Device } from "./device.mjs";
import { Node } from "./node.mjs";

const URL = "http://node.test";
const SETTLE_MS = 150000; // the longest that the client waits before it tries again, twice, and some more
const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"; // typed first, then Chinese
const EXPECTED_ERRORS = /not_saved: .*(no space|does not answer)|no_token: .*login is down|unreachable/;

/** Opens a document without a network, on a storage in memory. */
export function openOffline(name, storage) {
  return connect(URL, name, { storage, modules, WebSocket: class {}, connect: false, sendClosed: false });
}

const missing = (characters, texts) => [...characters].filter((each) => !texts.some((text) => text.includes(each)));

// One document in one tab, and the person who writes in it.
class Editor {
  #scenario;
  #world;
  #shown = ""; // the text according to the change events
  undated = ""; // the text when a node first answered, unless it was loaded with an epoch
  notKept = new Set(); // typed characters that the document has not called kept yet
  notDurable = new Set(); // the same for the node's disk

  constructor(scenario, page, name) {
    this.#scenario = scenario;
    this.#world = scenario.world;
    this.page = page;
    this.name = name;
    this.document = connect(URL, name, {
      ...page.options,
      token: () => scenario.fetchToken(page, name),
    });
    this.document.ready.then(() => this.#listen());
  }

  get label() {
    return `${this.page.name}/${this.name}`;
  }

  #listen() {
    const { document, label } = this;
    const world = this.#world;
    const on = (event, listener) => document.on(event, (value) => this.page.gone || listener(value));
    this.isReady = true;
    this.#shown = document.text.toString();
    world.log(`${label} is ready: ${this.#shown}`);
    this.#checkDoubles();
    const hasEpoch = this.#shown !== "" && this.page.device.records.get(this.name)?.rows.at(-1)?.epoch;
    const off = document.on("loading", () => {
      if (!hasEpoch) this.undated = document.text.toString();
      off();
    });
    on("change", ({ changes }) => {
      for (const { index, deleted, text } of changes)
        this.#shown = this.#shown.slice(0, index) + text + this.#shown.slice(index + deleted);
      // The node may be faster than the tab that typed a character. It then looks like anybody else's.
      if (this.page.isReceiving)
        for (const character of changes.flatMap(({ text }) => [...text]))
          if (!this.notDurable.has(character)) this.#scenario.typedOn.delete(character);
      world.log(`${label} shows ${this.#shown}`);
      this.#checkDoubles();
    });
    on("epoch", ({ reason, recovery }) => {
      world.log(`${label} starts over: ${reason}, ${recovery ? `copy ${recovery.text}` : "no copy"}`);
      world.check(reason === "epoch" && this.#scenario.ended.has(this.name), `${label} starts over: ${reason}`);
      // The user was told that these are in a copy instead.
      for (const character of recovery?.text ?? "") this.notDurable.delete(character);
    });
    on("error", ({ message }) => {
      world.log(`${label}: ${message}`);
      world.check(EXPECTED_ERRORS.test(message), `${label}: ${message}`);
    });
    on("access", (access) => world.check(access === "write", `${label} has the right "${access}"`));
    for (const event of ["change", "synced", "pending", "status", "epoch"])
      on(event, () => this.#scenario.typesInListener() && this.type());
  }

  #checkDoubles() {
    const { ended, mayDouble } = this.#scenario;
    const doubled = [...this.#shown]
      .filter((character, index) => this.#shown.indexOf(character) < index)
      .filter((character) => !(ended.has(this.name) && mayDouble.has(character)));
    this.#world.check(doubled.length === 0, `${this.label} shows ${doubled.join("")} twice`);
  }

  type(index = this.#world.below(this.document.text.length + 1)) {
    const character = this.#scenario.nextCharacter();
    this.#scenario.typedOn.set(character, this.page.device);
    this.#world.log(`${this.label} types ${character}`);
    for (const set of [this.notKept, this.notDurable]) set.add(character);
    this.document.text.insert(index, character);
  }

  delete() {
    const { text } = this.document;
    if (text.length === 0) return;
    const index = this.#world.below(text.length);
    this.#world.log(`${this.label} deletes ${text.toString()[index]}`);
    this.#scenario.deleted.add(text.toString()[index]);
    text.delete(index, 1);
  }

  flush(level) {
    const characters = [...(level === "kept" ? this.notKept : this.notDurable)];
    this.document.flush({ level }).then(
      () => this.page.gone || this.#scenario.claim(this, level, characters, "flush()"),
      () => {}, // a refusal promises nothing
    );
  }

  /** Checks what the document says now. */
  check() {
    const { pending, synced, text } = this.document;
    this.#world.check(text.toString() === this.#shown, `the events of ${this.label} do not add up to its text`);
    if (pending.kept) this.#scenario.claim(this, "kept", this.notKept, "pending.kept");
    if (synced || pending.count === 0)
      this.#scenario.claim(this, "durable", this.notDurable, synced ? "synced" : "pending.count");
  }

  get isSettled() {
    const { synced, status, pending } = this.document;
    return this.isReady && synced && status === "connected" && pending.kept && pending.count === 0;
  }
}

export class Scenario {
  #devices = [];
  #tokenMs;
  #listenerShare;
  typedOn = new Map(); // the device of each character
  #typed = 0;
  #promised = new Map(); // name -> characters that must never get lost
  #keptClaims = []; // not verified yet
  editors = [];
  loginDownUntil = new Map(); // by the document's name
  mayDouble = new Set(); // characters; see #close()
  deleted = new Set(); // characters
  ended = new Set(); // names of documents that were renewed or deleted

  // tokenMs: the lifetime of each document's tokens, by its name. listenerShare: of events that cause an edit.
  constructor(world, program, { tokenMs = { notes: 3600000 }, listenerShare = 0 } = {}) {
    this.world = world;
    this.node = new Node(world, program);
    this.#tokenMs = tokenMs;
    this.#listenerShare = listenerShare;
    for (const name of Object.keys(tokenMs)) this.#promised.set(name, new Set());
  }

  // ----------------------------------------------------------------------------------------------------- for scripts

  addDevice(name) {
    this.#devices.push(new Device(this.world, name));
    return this.#devices.at(-1);
  }

  /** Lets time pass. */
  async wait(ms) {
    let isDue = false;
    this.world.after(ms, () => (isDue = true));
    await this.#runUntil(() => isDue, Infinity);
  }

  /** verb: "renew" or "delete". */
  endEpoch(verb, name) {
    this.ended.add(name);
    this.node.command(`${verb} ${name}`);
  }

  /** Ends all harm, and checks that everything settles and nothing was lost. */
  async finish() {
    const { world } = this;
    world.log("* everything works again");
    world.calm = true;
    this.loginDownUntil.clear();
    for (const device of this.#devices) device.offlineUntil = device.failsUntil = device.hangsUntil = 0;
    await this.#settle();
    world.log("* all tabs crash, and each device opens one");
    for (const { page } of this.editors) this.leave(page, { crashed: true });
    for (const device of this.#devices) this.open(device);
    await this.#settle();
    await this.#closeAll();
  }

  /** Opens a tab with all documents. Returns their editors. */
  open(device) {
    const page = {
      name: `page${this.world.pages.size + 1}`,
      device,
      gone: false,
      crashed: false,
      datedRecords: new Set(),
    };
    const WebSocket = this.node.socketClass(page);
    page.options = { WebSocket, modules, storage: device.storageFor(page), tabs: true, user: page.name };
    this.world.pages.set(page.name, page);
    this.world.log(`${page.name} opens on the ${device.name}`);
    const editors = [...this.#promised.keys()].map((name) => new Editor(this, page, name));
    this.editors.push(...editors);
    return editors;
  }

  /** Closes a tab. It reaches no network, storage or other tab from then on, so destroy() only frees its memory. */
  leave(page, { crashed }) {
    if (!crashed) this.world.dispatch("pagehide");
    Object.assign(page, { gone: true, crashed });
    for (const editor of this.editors.filter((each) => each.page === page)) this.#close(editor);
  }

  /** As an application does whose user leaves a document and comes back. */
  reopen(editor) {
    this.#close(editor);
    this.editors.push(new Editor(this, editor.page, editor.name));
  }

  // Edits from before the first connection are saved without an epoch. If the storage fails, and they are sent before
  // it has saved the epoch, nothing says that a renewal has included them (docs/reference/limits.md).
  #close(editor) {
    const { name, page, undated } = editor;
    if (!page.datedRecords.delete(name)) for (const character of undated) this.mayDouble.add(character);
    this.editors = this.editors.filter((each) => each !== editor);
    return editor.document.destroy();
  }

  // ---------------------------------------------------------------------------------------------------- for editors

  nextCharacter() {
    return LETTERS[this.#typed++] ?? String.fromCharCode(0x4e00 + this.#typed);
  }

  typesInListener() {
    return !this.world.calm && this.world.chance(this.#listenerShare);
  }

  /** A credential for tests/support/guard.h. Its last word has what the client reads of a JSON Web Token. */
  async fetchToken({ device }, name) {
    await new Promise((done) => this.world.after(this.world.delay("token"), done));
    if (Date.now() < this.loginDownUntil.get(name)) throw new Error("the login is down");
    const expires = Date.now() + this.#tokenMs[name];
    const times = btoa(JSON.stringify({ iat: Date.now() / 1000, exp: expires / 1000 }));
    return `${device.name} write:${name} expires:${expires} group:.${times}.`;
  }

  /** An editor's document says that these characters are "kept" on its device, or "durable" at the node. */
  claim(editor, level, given, by) {
    const open = level === "kept" ? editor.notKept : editor.notDurable;
    const characters = [...given].filter((each) => open.delete(each) && !this.deleted.has(each));
    if (characters.length === 0) return;
    const what = `${by} of ${editor.label} calls ${characters.join("")} ${level}`;
    const { name, page } = editor;
    this.world.log(what);
    for (const character of characters) this.#promised.get(name).add(character);
    const { device } = page;
    if (level === "kept") this.#keptClaims.push({ name, characters, what, device, record: device.records.get(name) });
    else this.#expect(characters, this.node.command(`disk ${name}`), `${what}, but the node's disk lacks`);
  }

  // --------------------------------------------------------------------------------------------------------- checks

  #expect(characters, texts, what) {
    const lacking = missing(characters, texts).filter((character) => !this.deleted.has(character));
    this.world.check(lacking.length === 0, `${what} ${lacking.join("")}`);
  }

  // Opens what a device had stored, as the next visit would after a power cut and without a network.
  async #verifyKept({ name, characters, what, device, record = { meta: null, rows: [], copies: [] } }) {
    const storage = new MemoryStore();
    await storage.append(name, record.rows, record.meta);
    for (const copy of record.copies) await storage.replace(name, (saved) => ({ ...saved, copy }));
    const document = openOffline(name, storage);
    await document.ready;
    const text = document.text.toString();
    const copies = (await document.copies()).map((copy) => copy.text);
    this.#expect(characters, [text, ...copies], `${what}, but the device lacks`);
    if (document.pending.count === 0)
      this.#expect(
        [...text].filter((character) => this.typedOn.get(character) === device), // others' are shown before the disk
        this.node.command(`disk ${name}`),
        `${what}; the next visit waits for nothing, but the node lacks`,
      );
    await document.destroy();
  }

  #runUntil(condition, ms) {
    return this.world.runUntil(async () => {
      for (const editor of this.editors) if (editor.isReady) editor.check();
      for (const claim of this.#keptClaims.splice(0)) await this.#verifyKept(claim);
      return condition();
    }, ms);
  }

  async #settle() {
    for (const { document } of this.editors) document.connect();
    const agrees = ({ name, document }) => document.text.toString() === this.node.command(`disk ${name}`)[0];
    let nextLook = 0;
    const isSettled = () => {
      if (Date.now() < nextLook || !this.editors.every((editor) => editor.isSettled)) return false;
      nextLook = Date.now() + 1000;
      return this.editors.every(agrees);
    };
    if (!(await this.#runUntil(isSettled, SETTLE_MS))) {
      const { label, document } = this.editors.find((editor) => !editor.isSettled || !agrees(editor));
      const { status, synced, pending } = document;
      throw new Error(`${label} never settles: ${JSON.stringify({ status, synced, pending })}`);
    }
  }

  // In the end, each promised character is in the text. Only if an epoch has ended, a recovery copy will do.
  async #closeAll() {
    const { world } = this;
    let open = this.editors.length;
    for (const editor of this.editors) this.#close(editor).then(() => open--);
    world.check(await this.#runUntil(() => open === 0, SETTLE_MS), "destroy() never ends");
    for (const [name, characters] of this.#promised) {
      const [text, ...copies] = this.node.command(`disk ${name}`);
      for (const { records } of this.#devices)
        copies.push(...(records.get(name)?.copies ?? []).map((copy) => copy.text));
      this.#expect(characters, this.ended.has(name) ? [text, ...copies] : [text], `in the end, ${name} has lost`);
    }
    this.node.stopped = true;
    await this.#runUntil(() => false, 2 * SETTLE_MS);
    world.check(world.timerCount === 0, "timers still run after all documents were destroyed");
    if (world.failure) throw world.failure;
  }

  /** Frees the documents of a run that has failed. */
  abandon() {
    for (const page of this.world.pages.values()) page.gone = true;
    for (const editor of this.editors) this.#close(editor);
  }
}
