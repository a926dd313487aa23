// SPDX-License-Identifier: MIT
// Yjs documents on weft, for Quill, Lexical, Slate and whiteboards. The weft document is a log: its text consists of
// lines with Yjs updates (docs/reference/yjs-format.md), and each page merges them with Yjs.
//
// Lines never change, and new ones go between whole lines. A page deletes a line only after it has applied that line,
// and after a node has stored a line behind it with that page's whole state. So nothing is lost when two pages merge
// lines at once: each has rewritten everything that it deletes, and they cannot both delete the other's new line.
import { Awareness, applyAwarenessUpdate, encodeAwarenessUpdate, removeAwarenessStates } from "y-protocols/awareness";
import * as Y from "yjs";

import { Emitter } from "../client/emitter.js";
import { isSameLog, isYjsLog, LINE, linesOf } from "../client/yjs_log.js";
import { mayWrite } from "./access.js";

const LEAST_LENGTH = 16384; // of updates that are worth merging
const MEASURE_MS = 2000; // after a deletion, until the page checks whether the state has become small
const ABSENT_MS = 1500; // people keep their caret this long, because a renewal makes everybody join again
const STATE_BYTES_MAX = 850; // of awareness as JSON. A node accepts 1,024 with our other fields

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

// Calls the app's observers. Their errors are reported as uncaught, and don't stop the provider.
function guarded(call) {
  try {
    call();
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}

// Returns an awareness state without its longest strings if it is too large, so that others at least see the caret.
function fitted(state) {
  let json = JSON.stringify(state);
  for (let most = STATE_BYTES_MAX; new Blob([json]).size > STATE_BYTES_MAX && most > 64; most /= 2)
    json = JSON.stringify(state, (_, value) => (typeof value === "string" && value.length > most ? undefined : value));
  return JSON.parse(json);
}

export class WeftProvider extends Emitter {
  #least;
  #known = new Set(); // the lines that were there when the whole text was last read
  #size = 0; // length of all readable lines
  #longest = 0; // length of the longest one, which usually has somebody's whole state
  #torn = true; // whether the text may end with a part of a line
  #merging = false;
  #unread = new Set(); // lines that this version of Yjs cannot read; they are kept
  #timers = {};
  #made = []; // updates that are not in the log yet
  #preloaded = false; // the Y.Doc came with content that has not been compared with the log yet
  #wasWriter = false; // a node has confirmed that the user may write
  #people = new Set(); // the others' Awareness.clientID
  #stops = [];
  #ended = false;

  constructor(ydoc, doc, { awareness = new Awareness(ydoc), least = LEAST_LENGTH } = {}) {
    super();
    if (!isYjsLog(doc.name))
      console.warn(`weft: the name "${doc.name}" should end in .yjs. Otherwise the document keeps growing.`);
    Object.assign(this, { ydoc, doc, awareness });
    this.#least = least;
    this.ready = doc.ready.then(() => this.#ended || this.#begin());
    this.ready.catch(() => {}); // the document reports it
  }

  async #begin() {
    const { ydoc, doc, awareness } = this;
    const edited = (update, origin, _, { deleteSet }) => origin !== this && this.#add(update, deleteSet.clients.size);
    const onAwareness = (_, origin) => origin !== this && this.#sendPresence();
    this.#preloaded = Y.encodeStateVector(ydoc).length > 1;
    this.#wasWriter = doc.text.length > 0 && mayWrite(doc);
    ydoc.on("update", edited);
    awareness.on("update", onAwareness);
    this.#stops.push(() => ydoc.off("update", edited), () => awareness.off("update", onAwareness),
      doc.on("change", ({ changes, source }) => source !== this && this.#receive(changes)),
      doc.on("access", () => this.#preloaded || this.#writeMissing()), doc.on("epoch", (event) => this.#onEpoch(event)),
      doc.on("renewed", () => this.#recover(true)), doc.on("flush", () => this.#flush()),
      doc.on("presence", () => this.#meet()), doc.on("status", (status) => this.emit("status", { status })),
      doc.on("synced", () => this.#onSynced()));
    this.#readAll();
    this.#sendPresence();
    this.#meet();
    if (doc.synced) this.#onSynced();
    await this.#recover(false);
  }

  // Content that the Y.Doc came with waits for the node, which usually has it already.
  #onSynced() {
    if (this.doc.synced) {
      this.#wasWriter = mayWrite(this.doc);
      if (this.#preloaded) this.#writeMissing();
    }
    for (const event of ["sync", "synced"]) this.emit(event, this.doc.synced);
  }

  // Apps write to the Y.Doc before they know that the user may only read. That must not stop the reader's page.
  #onEpoch(event) {
    const { deleted, erased, reason } = event, { name, access } = this.doc;
    const isRefusal = reason === "refused" && (this.#wasWriter || access === "none");
    if (!(deleted || erased || isRefusal || reason === "cluster" || (reason === "epoch" && isYjsLog(name))))
      return this.#writeMissing();
    this.#end();
    return this.emit("replaced", event);
  }

  // This device keeps a recovery copy when the log is renewed. It may have edits that the new log lacks, from this page
  // or from others.
  async #recover(renewed) {
    const { doc } = this, isOurs = ({ reason, epoch }) => reason === "epoch" && isSameLog(doc.name, epoch, doc.epoch);
    if (renewed) this.#writeMissing();
    const copies = await doc.copies().then((all) => all.filter(isOurs), () => []);
    if (this.#ended || doc.destroyed || copies.length === 0 || !mayWrite(doc)) return;
    this.#read(copies.flatMap(({ text }) => linesOf(text)).filter((line) => !this.#known.has(line)));
    this.#writeMissing();
    doc.flush().then(() => Promise.all(copies.map(({ key }) => doc.forgetCopy(key)))).catch(() => {}); // else next time
  }

  #later(name, ms, call) {
    this.#timers[name] ??= setTimeout(() => {
      this.#timers[name] = null;
      if (!this.doc.destroyed) call();
    }, ms);
  }

  #end() {
    this.#ended = true;
    Object.values(this.#timers).forEach(clearTimeout);
    for (const stop of this.#stops.splice(0)) stop();
  }

  /** Whether a node has exactly the same document. */
  get synced() {
    return !this.#ended && this.doc.synced;
  }

  connect() {
    this.doc.connect();
  }

  disconnect() {
    this.doc.disconnect();
  }

  /** Stops syncing the two documents. Both stay open. */
  destroy() {
    this.#flush();
    this.#end();
    if (!this.doc.destroyed) this.doc.presence.set(null);
    this.awareness.destroy();
  }

  /** The Y.Doc as it was at a version of the weft document. */
  async at(version) {
    return this.#read(linesOf(await this.doc.history.textAt(version)), new Y.Doc({ gc: false }));
  }

  // -------------------------------------------------------------------------------------------------------- the log

  #read(lines, into = this.ydoc) {
    guarded(() => into.transact(() => {
      for (const line of lines) {
        try {
          (line[0] === "(" ? Y.applyUpdate : Y.applyUpdateV2)(into, decode(line.slice(1, -1)), this);
        } catch {
          this.#unread.add(line);
        }
      }
    }, this));
    return into;
  }

  #readAll() {
    const lines = linesOf(this.doc.text.toString()), before = this.#known;
    this.#known = new Set(lines);
    this.#torn = true;
    this.#read(lines.filter((line) => !before.has(line)));
    this.#size = this.#longest = 0;
    lines.forEach((line) => this.#count(line));
  }

  #count(line) {
    if (this.#unread.has(line)) return;
    this.#size += line.length;
    this.#longest = Math.max(this.#longest, line.length);
  }

  // A change may contain any part of a line, or leave only a part of one: a document may be renewed while a line
  // arrives. If lines were deleted, perhaps by a program that knows nothing of Yjs, this page writes the missing ones
  // again, after a random delay, since one page is enough.
  #receive(changes) {
    const deletes = changes.some(({ deleted }) => deleted > 0);
    if (deletes) this.#later("missing", 1000 + 4000 * Math.random(), () => this.#writeMissing());
    if (deletes || changes.some(({ text }) => text.replace(LINE, "") !== "")) return this.#readAll();
    const lines = changes.flatMap(({ text }) => linesOf(text));
    this.#read(lines);
    return lines.forEach((line) => this.#count(line));
  }

  #add(update, deletions) {
    if (this.#made.push(update) === 1) queueMicrotask(() => this.#flush());
    if (deletions > 0)
      this.#later("measure", MEASURE_MS, () => this.#mergeAbove(Y.encodeStateAsUpdate(this.ydoc).length * 4 / 3));
  }

  // A reader's local changes are written to the log once they have the right to write.
  #flush() {
    if (this.#preloaded) return this.#writeMissing();
    const made = this.#made.splice(0);
    if (made.length === 0 || !this.#mayWrite) return undefined;
    this.#write(`(${encode(Y.mergeUpdates(made))})`);
    return this.#mergeAbove(this.#longest);
  }

  get #mayWrite() {
    return !this.#ended && !this.doc.destroyed && mayWrite(this.doc);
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
  }

  #writeMissing() {
    this.#preloaded = false;
    this.#made = [];
    if (!this.#mayWrite) return;
    this.#readAll();
    const log = this.#read(this.#known, new Y.Doc());
    log.on("update", (update) => this.#made.push(update));
    Y.applyUpdate(log, Y.encodeStateAsUpdate(this.ydoc, Y.encodeStateVector(log)));
    log.destroy();
    this.#flush();
  }

  // length: about that of a line with the whole state.
  #mergeAbove(length) {
    if (this.#size > 2 * length + this.#least) this.merge();
  }

  /** Merges all lines into one. The provider also does this automatically. */
  async merge() {
    if (this.#merging) return;
    this.#merging = true;
    try {
      await null; // in a listener, the text may be ahead of what was read
      if (this.#mayWrite) await this.#merge();
    } catch {} // the document was closed or replaced: the lines stay until the next time
    this.#merging = false;
  }

  async #merge() {
    const { doc, doc: { text } } = this, covered = new Set(linesOf(text.toString()));
    for (const line of this.#unread) covered.delete(line);
    const whole = `(${encode(Y.encodeStateAsUpdate(this.ydoc))})`;
    covered.delete(whole);
    this.#write(whole);
    await doc.flush();
    const end = text.toString().lastIndexOf(whole);
    if (this.#ended || end < 0) return;
    doc.undo.stop(); // if the document is renewed now, the client reapplies these edits one by one
    const ranges = [];
    for (const { index, 0: line } of text.toString().slice(0, end).matchAll(LINE)) {
      if (!covered.has(line)) continue;
      if (ranges.at(-1)?.end === index) ranges.at(-1).end += line.length;
      else ranges.push({ index, end: index + line.length });
    }
    doc.transact(() => ranges.reverse().forEach(({ index, end }) => text.delete(index, end - index)), this);
    this.#readAll();
  }

  // --------------------------------------------------------------------------------------------------- who is here

  #sendPresence() {
    const { awareness, doc } = this, client = awareness.clientID, state = awareness.getLocalState();
    if (state === null) return doc.presence.set(null);
    const { name, color } = state.user ?? {}, { clock } = awareness.meta.get(client);
    return doc.presence.set({ ...(name && { name, color }), client, clock, awareness: fitted(state) });
  }

  #meet() {
    const { awareness } = this, { others } = this.doc.presence;
    for (const { client, clock, name, awareness: given } of others) {
      if (![client, clock].every(Number.isSafeInteger) || client === awareness.clientID) continue;
      // A node with access control has verified `name`.
      const state = given?.user && name ? { ...given, user: { ...given.user, name } } : given;
      const source = { meta: new Map([[client, { clock }]]), states: new Map([[client, state]]) };
      this.#people.add(client);
      if (typeof state === "object")
        guarded(() => applyAwarenessUpdate(awareness, encodeAwarenessUpdate(source, [client]), this));
    }
    if (this.#absent().length > 0) this.#later("absent", ABSENT_MS, () => this.#forgetAbsent());
  }

  #absent() {
    const here = new Set(this.doc.presence.others.map(({ client }) => client));
    return [...this.#people].filter((client) => !here.has(client));
  }

  #forgetAbsent() {
    const absent = this.#absent();
    guarded(() => removeAwarenessStates(this.awareness, absent, this));
    for (const client of absent) {
      this.awareness.meta.delete(client); // people who return resend the same state
      this.#people.delete(client);
    }
  }
}
