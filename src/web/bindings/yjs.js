// SPDX-License-Identifier: MIT
// Yjs documents on weft, for Tiptap, BlockNote, Quill, Lexical and Slate. The weft document is a log: its text consists
// of Yjs updates, and each page merges them with Yjs.
//
//     (BASE64)    an update, as Yjs made it
//     [BASE64]    its writer's whole state; it replaces older lines
//
// Lines never change, and new ones go between whole lines. A page deletes a line only after it has applied that line,
// and after a node has stored a line with that page's whole state. So nothing is lost when two pages merge lines at
// once: each has rewritten everything that it deletes.
import { Awareness, applyAwarenessUpdate, encodeAwarenessUpdate, modifyAwarenessUpdate, removeAwarenessStates }
  from "y-protocols/awareness";
import * as Y from "yjs";

import { Emitter } from "../client/emitter.js";
import { mayWrite } from "./access.js";

const LINE = /\([\w+/=]+\)|\[[\w+/=]+\]/g;
const LEAST_LENGTH = 16384; // of updates that are worth merging
const HISTORY_BYTES = 1 << 20; // of history that a new reader may have to load on top of the text

function encode(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(text);
}

// Uint8Array.from() takes 15 times as long.
function decode(text) {
  const units = atob(text), bytes = new Uint8Array(units.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = units.charCodeAt(at);
  return bytes;
}

const linesOf = (text) => text.match(LINE) ?? [];
const isEmpty = (ydoc) => Y.encodeStateVector(ydoc).length === 1;

export class WeftProvider extends Emitter {
  #least;
  #known = new Set(); // the lines that were there when the whole text was last read
  #grown = 0; // length of the updates since the last merged line
  #merged = 0; // length of that line
  #torn = true; // whether the text may end with a part of a line
  #merging = false;
  #unread = new Set(); // lines that this version of Yjs cannot read; they are kept
  #check = null; // a timer
  #made = []; // updates that are not in the log yet
  #people = new Set(); // the others' Awareness.clientID
  #stops = [];
  #ended = false;

  constructor(ydoc, doc, { awareness = new Awareness(ydoc), least = LEAST_LENGTH } = {}) {
    super();
    Object.assign(this, { ydoc, doc, awareness });
    this.#least = least;
    this.ready = doc.ready.then(() => this.#ended || this.#begin());
    this.ready.catch(() => {}); // the document reports it
  }

  #begin() {
    const { ydoc, doc, awareness } = this, hadText = !isEmpty(ydoc);
    this.#readAll();
    if (hadText) this.#writeMissing();
    const edited = (update, origin) => origin !== this && this.#add(update);
    const onAwareness = (_, origin) => origin !== this && this.#sendPresence();
    ydoc.on("update", edited);
    awareness.on("update", onAwareness);
    this.#stops.push(() => ydoc.off("update", edited), () => awareness.off("update", onAwareness),
      doc.on("change", ({ changes, source }) => source !== this && this.#receive(changes)),
      doc.on("access", () => this.#writeMissing()), doc.on("epoch", (event) => this.#beginAgain(event)),
      doc.on("presence", (others) => this.#meet(others)), doc.on("status", (status) => this.emit("status", { status })),
      doc.on("synced", (synced) => ["sync", "synced"].forEach((event) => this.emit(event, synced))));
    this.#sendPresence();
    this.#meet(doc.presence.others);
  }

  // A renewed log may lack the latest updates. In all other cases, the text now belongs to a different Y.Doc.
  #beginAgain(event) {
    if (!event.deleted && !["cluster", "refused"].includes(event.reason)) return this.#writeMissing();
    this.#end();
    this.emit("replaced", event);
  }

  #end() {
    this.#ended = true;
    clearTimeout(this.#check);
    for (const stop of this.#stops.splice(0)) stop();
  }

  connect() {
    this.doc.connect();
  }

  disconnect() {
    this.doc.disconnect();
  }

  /** Stops syncing the two documents. Both stay open. */
  destroy() {
    if (!this.#ended && !this.doc.destroyed) this.#flush();
    this.#end();
    if (!this.doc.destroyed) this.doc.presence.set(null);
    this.awareness.destroy();
  }

  /** The Y.Doc as it was at a version of the weft document. */
  async at(version) {
    return this.#read(linesOf(await this.doc.history.textAt(version)), new Y.Doc({ gc: false }));
  }

  /** Whether the history has become so long that it is time to renew the document. */
  get renewalDue() {
    return this.doc.deltaSince().length > this.doc.text.length * 2 + HISTORY_BYTES;
  }

  // -------------------------------------------------------------------------------------------------------- the log

  #read(lines, into = this.ydoc) {
    into.transact(() => {
      for (const line of lines) {
        try {
          (line[0] === "(" ? Y.applyUpdate : Y.applyUpdateV2)(into, decode(line.slice(1, -1)), this);
        } catch {
          this.#unread.add(line);
        }
      }
    }, this);
    return into;
  }

  #readAll() {
    const lines = linesOf(this.doc.text.toString()), before = this.#known;
    this.#known = new Set(lines);
    this.#read(lines.filter((line) => !before.has(line)));
    this.#grown = this.#merged = 0;
    lines.forEach((line) => this.#count(line));
  }

  #count(line) {
    if (line[0] === "(") this.#grown += line.length;
    else [this.#grown, this.#merged] = [0, line.length];
  }

  // A change may contain any part of a line, or leave only a part of one: a document may be renewed while a line
  // arrives. If lines were deleted, perhaps by a program that knows nothing of Yjs, this page writes the missing ones
  // again.
  #receive(changes) {
    if (changes.some(({ deleted }) => deleted > 0)) {
      this.#torn = true;
      this.#check ??= setTimeout(() => this.#writeMissing(), 1000 + 4000 * Math.random()); // one page is enough
    }
    if (changes.some(({ text }) => text.replace(LINE, "") !== "")) {
      this.#torn = true;
      return this.#readAll();
    }
    const lines = changes.flatMap(({ text }) => linesOf(text));
    this.#read(lines);
    lines.forEach((line) => this.#count(line));
  }

  #add(update) {
    if (this.#made.push(update) === 1) queueMicrotask(() => this.#ended || this.#flush());
  }

  // A reader's local changes are written to the log once they have the right to write.
  #flush() {
    const made = this.#made.splice(0);
    if (made.length > 0 && mayWrite(this.doc)) this.#write(`(${encode(Y.mergeUpdates(made))})`);
  }

  #write(line) {
    const { text } = this.doc;
    let end = text.length;
    if (this.#torn) {
      end = 1 + Math.max(...[")", "]"].map((mark) => text.toString().lastIndexOf(mark)));
      this.#torn = end < text.length;
    }
    this.doc.transact(() => text.insert(end, line), this);
    this.#count(line);
    if (this.#grown > this.#merged + this.#least) this.merge();
  }

  #writeMissing() {
    clearTimeout(this.#check);
    this.#check = null;
    if (this.doc.destroyed || !mayWrite(this.doc)) return;
    this.#readAll();
    const log = this.#read(this.#known, new Y.Doc());
    log.on("update", (update) => this.#add(update));
    Y.applyUpdate(log, Y.encodeStateAsUpdate(this.ydoc, Y.encodeStateVector(log)));
    log.destroy();
  }

  /** Merges all lines into one. The provider also does this automatically. */
  async merge() {
    if (this.#merging) return;
    this.#merging = true;
    try {
      await null; // in a listener, the text may be ahead of what was read
      await this.#merge();
    } catch {} // the document was closed or changed its epoch: the lines stay until the next time
    this.#merging = false;
  }

  async #merge() {
    const { doc, doc: { text } } = this, covered = new Set(linesOf(text.toString()));
    for (const line of this.#unread) covered.delete(line);
    const whole = `[${encode(Y.encodeStateAsUpdateV2(this.ydoc))}]`;
    covered.delete(whole);
    this.#write(whole);
    await doc.flush();
    if (this.#ended || !text.toString().includes(whole)) return;
    doc.undo.stop(); // if the document is renewed now, the client reapplies these edits one by one
    const ranges = [];
    for (const { index, 0: line } of text.toString().matchAll(LINE)) {
      if (!covered.has(line)) continue;
      if (ranges.at(-1)?.end === index) ranges.at(-1).end += line.length;
      else ranges.push({ index, end: index + line.length });
    }
    doc.transact(() => ranges.reverse().forEach(({ index, end }) => text.delete(index, end - index)), this);
    if (this.renewalDue) this.emit("renewal");
  }

  // --------------------------------------------------------------------------------------------------- who is here

  #sendPresence() {
    const { awareness, doc } = this, client = awareness.clientID, state = awareness.getLocalState();
    if (state === null) return doc.presence.set(null);
    const { name, color } = state.user ?? {};
    const update = encode(encodeAwarenessUpdate(awareness, [client]));
    doc.presence.set({ ...(name && { name, color }), client, awareness: update });
  }

  #meet(others) {
    const { awareness } = this, here = new Set(others.map(({ client }) => client));
    const gone = [...this.#people].filter((client) => !here.has(client));
    removeAwarenessStates(awareness, gone, this);
    for (const client of gone) awareness.meta.delete(client); // people who return resend the same state
    for (const other of others) {
      // A node with access control has put the verified name into `other`.
      const named = (state) =>
        (state?.user && other.name ? { ...state, user: { ...state.user, name: other.name } } : state);
      try {
        if (other.awareness)
          applyAwarenessUpdate(awareness, modifyAwarenessUpdate(decode(other.awareness), named), this);
      } catch {} // other clients can send anything
    }
    this.#people = here;
  }
}
