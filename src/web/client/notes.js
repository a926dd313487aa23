// SPDX-License-Identifier: MIT
// What an editor binding needs of a rich document: it reads parts of it, writes edits and notes, and follows changes.
// This is the interface between the client and bindings/prosemirror; applications use rich.js instead.
import { canonicalJson } from "../core/json.js";
import { REFERENCES, RichDocument, ROOT } from "../core/rich.js";

/** @import { Cursor, Document, Patch } from "../core/core.js" */
/** @import { Values } from "../core/rich.js" */
/** @import { Change, WeftDocument } from "./types.js" */

/**
 * What the rich parts need from their document.
 * @typedef {object} RichHost
 * @property {() => Document} doc returns the core's document
 * @property {(call: () => Patch[] | null, kind?: "comment") => void} edit makes `call` an edit
 * @property {(delta: Uint8Array) => void} addInitial adds initial content
 */

/**
 * What has changed in a document. Ranges are in the current text.
 * @typedef {object} Changes
 * @property {boolean} all whether everything has to be read again
 * @property {boolean} root
 * @property {Set<string>} boxes
 * @property {{ from: number, to: number }[]} ranges
 */
/** @typedef {{ id: string, ends?: undefined, values: Values } | { ends: [Cursor, Cursor], values: Values }} Note */

const RANGES_MAX = 64; // changed ranges that a watcher keeps apart; beyond that, the closest two become one
const VALUES_BYTES_MAX = 15000; // of one note, which leaves room for the rest of WEFT_RICH_NOTE_BYTES_MAX
const VALUE_OVERHEAD_BYTES = 24;
const encoder = new TextEncoder();

/** @type {(all: boolean) => Changes} */
const makeChanges = (all) => ({ all, root: false, boxes: new Set(), ranges: [] });

// Collects what has changed since take() was last called.
class Watcher {
  /** @type {Changes | null} */
  #changes = makeChanges(true);

  /** Returns null if nothing has changed. */
  take() {
    const changes = this.#changes;
    this.#changes = null;
    return changes;
  }

  reset() {
    this.#changes = makeChanges(true);
  }

  /**
   * @param {Change[]} edits in order
   * @param {ReturnType<RichDocument["changes"]>} notes what changed with them
   */
  add(edits, notes) {
    const changes = (this.#changes ??= makeChanges(false));
    if (changes.all) return;
    for (const { index, deleted, text } of edits) {
      const move = (at) => (at <= index ? at : Math.max(index, at - deleted) + text.length);
      for (const range of changes.ranges) Object.assign(range, { from: move(range.from), to: move(range.to) });
      this.#addRange(changes, index, index + text.length);
    }
    for (const { kind, id, from, to } of notes) {
      if (kind === "root") changes.root = true;
      else if (kind === "box") changes.boxes.add(id);
      else if (kind !== "comment") this.#addRange(changes, from, to);
    }
  }

  #addRange({ ranges }, from, to) {
    let first = 0;
    while (first < ranges.length && ranges[first].to < from) first++;
    let end = first;
    for (; end < ranges.length && ranges[end].from <= to; end++)
      [from, to] = [Math.min(from, ranges[end].from), Math.max(to, ranges[end].to)];
    ranges.splice(first, end - first, { from, to });
    if (ranges.length <= RANGES_MAX) return;
    const gap = (i) => ranges[i + 1].from - ranges[i].to;
    let closest = 0;
    for (let i = 1; i < ranges.length - 1; i++) if (gap(i) < gap(closest)) closest = i;
    ranges[closest].to = ranges.splice(closest + 1, 1)[0].to;
  }
}

// Splits values into groups that each fit a note. refuse(error) is called for a value that fits none.
function groupsOf(values, refuse) {
  const groups = [Object.create(null)];
  let free = VALUES_BYTES_MAX;
  for (const [key, value] of Object.entries(values)) {
    const size = encoder.encode(key + canonicalJson(value)).length + VALUE_OVERHEAD_BYTES;
    if (size > VALUES_BYTES_MAX) {
      refuse(new RangeError(`weft: the value of "${key}" has ${size} bytes, but at most ${VALUES_BYTES_MAX} fit`));
      continue;
    }
    if (size > free) [groups[groups.length], free] = [Object.create(null), VALUES_BYTES_MAX];
    groups.at(-1)[key] = value;
    free -= size;
  }
  return groups;
}

export class Notes {
  #document;
  #host;
  /** @type {RichDocument | null} */
  #core = null; // for the document's current replica
  #reported; // the one that the last events were about
  /** @type {Map<string, string>} */
  #data = new Map(); // the JSON of doc.data's values; as text, so that no caller can change it
  /** @type {Set<string>} */
  #changedKeys = new Set(); // of #data, since the last event
  /** @type {Set<Watcher>} */
  #watchers = new Set();
  /** @type {Map<string, boolean>} */
  #isBox = new Map(); // by id, for certified()
  /** @type {{ notes: Note[], values: Map<string, Values> } | null} */
  #pending = null; // during edit(): what the core gets after all edits of the text

  /**
   * @param {WeftDocument} document
   * @param {RichHost} host
   */
  constructor(document, host) {
    this.#document = document;
    this.#host = host;
    this.#reported = this.core;
    this.#changedKeys.clear();
  }

  get core() {
    const doc = this.#host.doc();
    if (this.#core?.doc !== doc) {
      this.#core = new RichDocument(doc);
      this.#core.changes(true);
      const values = this.#core.values(ROOT);
      for (const key of this.#data.keys()) if (!(key in values)) values[key] = undefined;
      this.#updateData(values);
      this.#isBox.clear();
      this.reset();
    }
    return this.#core;
  }

  // ------------------------------------------------------------------------------------- reading, see core/rich.js

  get length() {
    return this.core.doc.length;
  }

  /** @type {RichDocument["read"]} */
  read = (from, to) => this.core.read(from, to);
  /** @type {RichDocument["idAt"]} */
  idAt = (index) => this.core.idAt(index);
  /** @type {RichDocument["indexOf"]} */
  indexOf = (id) => this.core.indexOf(id);
  /** @type {RichDocument["marks"]} */
  marks = (from, to) => this.core.marks(from, to);
  /** @type {RichDocument["lines"]} */
  lines = (from, to) => this.core.lines(from, to);
  structure = () => this.core.structure();
  /** @type {RichDocument["axis"]} */
  axis = (table, shape) => (this.#isNew(table) ? [] : this.core.axis(table, shape));

  /**
   * During edit(), this is the only method that sees the pending notes.
   * @param {string} id
   * @returns {Values}
   */
  values(id) {
    const stored = this.#isNew(id) ? Object.create(null) : this.core.values(id);
    return Object.assign(stored, this.#pending?.values.get(id));
  }

  /**
   * Returns one value of doc.data as JSON text, without reading the others.
   * @param {string} key
   */
  dataJson(key) {
    return this.core && this.#data.get(key);
  }

  /** @param {Values} values of the root */
  #updateData(values) {
    for (const [key, value] of Object.entries(values)) {
      const json = JSON.stringify(value);
      if (key.startsWith("$") || json === this.#data.get(key)) continue;
      if (value === undefined) this.#data.delete(key);
      else this.#data.set(key, json);
      this.#changedKeys.add(key);
    }
  }

  // ------------------------------------------------------------------------------------------------------- writing

  /**
   * Makes the edits and notes of `call` one transaction. If a note is refused, the others are still written, and then
   * its error is thrown.
   *
   * @param {() => void} call
   * @param {unknown} source
   */
  edit(call, source = null) {
    this.#document.transact(() => {
      const pending = (this.#pending = { notes: [], values: new Map() });
      try {
        call();
      } finally {
        this.#pending = null;
        if (pending.notes.length > 0) this.#commit(pending.notes);
      }
    }, source);
  }

  /** @type {(index: number, text: string) => void} */
  insert = (index, text) => this.#document.text.insert(index, text);
  /** @type {(index: number, length: number) => void} */
  delete = (index, length) => this.#document.text.delete(index, length);

  /**
   * Creates a box. The id that it returns is valid only until the end of edit().
   * @param {Values} values
   */
  create(values) {
    const id = `new ${this.#editing.notes.length}`;
    this.#add({ id, values });
    return id;
  }

  /**
   * @param {string} id
   * @param {Values} values
   */
  set(id, values) {
    if (Object.keys(values).length > 0) this.#add({ id, values });
  }

  /**
   * Sets or, without a value, removes a mark.
   * @param {string} key
   * @param {unknown} value
   * @param {number} from
   * @param {Cursor["side"]} fromSide
   * @param {number} to
   * @param {Cursor["side"]} toSide
   */
  mark(key, value, from, fromSide, to, toSide) {
    const { doc } = this.core;
    this.#editing.notes.push({
      ends: [doc.cursorAt(from, fromSide), doc.cursorAt(to, toSide)],
      values: { [key]: value },
    });
  }

  /**
   * Calls `call`, and returns the operations that it made, as JSON for revert().
   * @param {() => void} call
   */
  track(call) {
    const nextSeq = () => Number(this.core.doc.nextSeq(this.#agent));
    const before = this.#agent;
    const first = nextSeq();
    call();
    return { agent: this.#agent.toString(16), first: this.#agent === before ? first : 0, end: nextSeq() };
  }

  /**
   * Attaches a JSON value to the comment that this agent writes next. The value is in a box without lines, so someone
   * who may only comment can neither write it nor change it.
   *
   * @param {unknown} value
   */
  certify(value) {
    this.edit(() => this.create({ $certified: value }));
  }

  /**
   * Returns the value that certify() attached to a comment, or undefined. None survives a renewal.
   * @param {string} comment its id
   */
  certified(comment) {
    const [agent, next] = comment.split(".");
    const seq = BigInt(next) - 1n;
    const id = `${agent}.${seq}`;
    const value = seq < 0n ? undefined : this.values(id).$certified;
    if (value === undefined) return undefined;
    if (!this.#isBox.has(id)) {
      // a comment can have any values, too
      this.#isBox.set(
        id,
        this.core.noteRuns().some((run) => run.agent === BigInt(`0x${agent}`) && run.seq <= seq && seq < run.end),
      );
    }
    return this.#isBox.get(id) ? value : undefined;
  }

  /**
   * Undoes the operations from track(), on any replica. Returns whether that changed the text.
   * @param {{ agent: string, first: number, end: number }} step
   * @param {string} witness the id of a later note by the same agent. No id survives a renewal, and nobody can forge
   *   another's.
   */
  revert(step, witness) {
    const [agent, seq] = witness.split(".");
    const { first, end } = step ?? {};
    if (
      step?.agent !== agent ||
      ![first, end].every(Number.isInteger) ||
      !(first >= 0 && first < end && end <= Number(seq))
    )
      return false;
    const all = new Uint8Array(BigUint64Array.of(BigInt(`0x${agent}`), BigInt(first), BigInt(end)).buffer);
    const { length } = this;
    this.#document.undo.ignore(() =>
      this.#host.edit(() => {
        const steps = this.core.doc.undo(this.#agent, { steps: { all, done: 1 } });
        const undone = steps.undo();
        steps.destroy();
        return undone === null ? [] : undone.patches;
      }),
    );
    return this.length !== length;
  }

  get #agent() {
    return BigInt(`0x${this.#document.agent}`);
  }

  get #editing() {
    if (this.#pending === null) throw new Error("weft: notes can be written only during edit()");
    return this.#pending;
  }

  #isNew(id) {
    return id.startsWith("new ");
  }

  #add(note) {
    const { notes, values } = this.#editing;
    notes.push(note);
    values.set(note.id, Object.assign(values.get(note.id) ?? Object.create(null), note.values));
  }

  #commit(notes) {
    const created = new Map();
    const errors = [];
    const writeNote = (writer, { id, ends, values }) => {
      for (const key of REFERENCES) if (created.has(values[key])) values[key] = created.get(values[key]);
      for (const group of groupsOf(values, (error) => errors.push(error))) {
        if (!ends && this.#isNew(id) && !created.has(id)) created.set(id, writer.create(group));
        else if (Object.keys(group).length === 0) continue;
        else if (ends) writer.mark(...ends, group);
        else writer.set(created.get(id) ?? id, group);
      }
    };
    this.#host.edit(() => {
      this.core.write((writer) => {
        for (const note of notes) {
          try {
            writeNote(writer, note);
          } catch (error) {
            errors.push(error);
          }
        }
      });
      return [];
    });
    if (errors.length > 0) throw errors[0];
  }

  // ------------------------------------------------------------------------------------------------------- changes

  /** Collects changes until close(). The document's "rich" event says when to call take(). */
  watch() {
    const watcher = new Watcher();
    this.#watchers.add(watcher);
    return { take: () => this.core && watcher.take(), close: () => this.#watchers.delete(watcher) };
  }

  /** Makes the watchers read everything again, because the next changes will not say exactly what happened. */
  reset() {
    for (const watcher of this.#watchers) watcher.reset();
  }

  /**
   * The document calls this right after any operations were applied.
   * @param {Change[]} edits the changes of the text, in order
   */
  changed(edits) {
    const { core } = this;
    const replaced = core !== this.#reported;
    const notes = core.changes();
    this.#reported = core;
    for (const { kind, values } of notes) if (kind === "root") this.#updateData(values);
    const keys = [...this.#changedKeys];
    this.#changedKeys.clear();
    const has = (wanted) => replaced || notes.some(({ kind }) => kind === wanted);
    if (replaced || edits.length > 0 || notes.some(({ kind }) => kind !== "comment")) {
      for (const watcher of this.#watchers) watcher.add(edits, notes);
      this.#document.emit("rich");
    }
    if (has("root")) this.#document.emit("data", { keys });
    if (has("comment")) this.#document.emit("comments");
  }
}
