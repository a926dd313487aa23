// SPDX-License-Identifier: MIT
// JavaScript wrapper for the parts of libweft that the client uses. It instantiates weft_core.wasm, or
// weft_core_full.wasm, which is needed for a document's history (history.js) and for rich text (rich.js).
// Positions and lengths are UTF-16 units, as in every JavaScript string; agents and seqs are BigInt; bytes are
// Uint8Arrays, copied out of the module's memory. All documents of a Core share that memory, so destroy() them.
//
//     const core = await Core.load(fetch("weft_core.wasm"))      // or bytes, or a WebAssembly.Module
//     const doc = core.create()
//     doc.setAgent(17n); doc.insert(0, "hello")
//     other.apply(doc.deltaSince(other.version())).patches       // [{ index, deleted, text }], in order
//
// A failed call throws a CoreError with the name of the status. A WebAssembly.RuntimeError means that an assert in the
// core failed; after that, none of the Core's documents can be trusted.

/**
 * The module's functions take integers, and nearly all return a status or an address.
 * @typedef {{ memory: WebAssembly.Memory, doc_next_seq(doc: number, agent: bigint): bigint }
 *   & Record<string, (...args: (number | bigint | boolean)[]) => number>} Exports
 */
/** @typedef {{ index: number, deleted: number, text: string }} Patch */
/** @typedef {{ agent: bigint, seq: bigint, side: "before" | "after" }} Cursor */
/** @typedef {{ all: Uint8Array, done: number }} Steps */
/** @typedef {BufferSource | WebAssembly.Module | Response} Source */

const STATUS = [
  "OK",
  "NO_MEMORY",
  "MALFORMED",
  "INVALID",
  "LIMIT",
  "RANGE",
  "UNSUPPORTED",
  "NOT_FOUND",
  "CONFLICT",
  "STORAGE",
  "BEHIND",
];
const SIDES = ["before", "after"];
const SCRATCH_SIZE = 4096; // bytes for arguments; longer ones are allocated for the call
const FORGET_SIZE = 65536; // up to this size, an answer's memory is kept for the next one
const LONE_SURROGATE = /[\ud800-\udfff]/u; // with the u flag, a whole pair does not match
const DESTROYED = Object.create(null); // replaces what a destroyed object used, so that any further call throws
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export class CoreError extends Error {
  name = "CoreError";
  /** @type {string} */
  status;

  /**
   * @param {number} status
   * @param {string} what
   */
  constructor(status, what) {
    super(`weft: ${what}: ${STATUS[status] ?? status}`);
    this.status = STATUS[status] ?? status;
  }
}

/**
 * @param {number} status
 * @param {string} what
 */
export function check(status, what) {
  if (status !== 0) throw new CoreError(status, what);
}

/** @param {number} value */
export function position(value) {
  if (value >>> 0 !== value) throw new CoreError(STATUS.indexOf("RANGE"), `${value} is no position`);
  return value;
}

function side(value) {
  const index = SIDES.indexOf(value);
  if (index < 0) throw new CoreError(STATUS.indexOf("INVALID"), `a side is before or after, not ${value}`);
  return index;
}

export class Core {
  /** @type {Exports} */
  exports;
  /** @type {number} */
  #answer; // the address of the last call's results
  /** @type {number} */
  #scratch;
  /** @type {{ buffer: ArrayBuffer, data: DataView, bytes: Uint8Array } | null} */
  #views = null;

  /**
   * From an instance of one of the modules, which import nothing.
   * @param {WebAssembly.Instance} instance
   */
  constructor(instance) {
    this.exports = /** @type {Exports} */ ({ ...instance.exports }); // lookups in a plain object are faster
    this.#answer = this.exports.answer();
    this.#scratch = this.allocate(SCRATCH_SIZE);
  }

  /**
   * From bytes, a WebAssembly.Module, or a Response or a promise of one.
   * @param {Source | Promise<Source>} source
   */
  static async load(source) {
    const given = await source;
    const loaded = await (typeof Response === "function" && given instanceof Response
      ? WebAssembly.instantiateStreaming(given)
      : WebAssembly.instantiate(given));
    return new this("instance" in loaded ? loaded.instance : loaded); // a compiled module gives just the instance
  }

  /**
   * The ids of the initial() text derive from name and epoch. epoch: 24 bytes, as on the wire.
   * @param {{ name?: string, epoch?: Uint8Array | null }} [options]
   */
  create({ name = "", epoch = null } = {}) {
    const status = this.with([encoder.encode(name), epoch ?? new Uint8Array()], (at, lengths) =>
      this.exports.doc_create(at[0], lengths[0], epoch === null ? 0 : at[1]),
    );
    check(status, "create");
    return this.document();
  }

  document() {
    return new Document(this, this.handle());
  }

  // ------------------------------------------------------------------------------------- into and out of the memory

  /** @param {number} size */
  allocate(size) {
    const at = this.exports.resize(0, size);
    if (at === 0) check(STATUS.indexOf("NO_MEMORY"), "allocate");
    return at;
  }

  // Views of the memory, whose buffer is replaced whenever it grows.
  view() {
    const buffer = this.exports.memory.buffer;
    if (this.#views?.buffer !== buffer)
      this.#views = { buffer, data: new DataView(buffer), bytes: new Uint8Array(buffer) };
    return this.#views;
  }

  /**
   * Copies bytes into the module's memory for one call. Release them with release().
   * @param {Uint8Array} bytes
   */
  copyIn(bytes) {
    const at = bytes.length <= SCRATCH_SIZE ? this.#scratch : this.allocate(bytes.length);
    this.view().bytes.set(bytes, at);
    return at;
  }

  /** @param {number} at */
  release(at) {
    if (at !== this.#scratch) this.exports.resize(at, 0);
  }

  /**
   * Copies byte strings into memory, one after the other, and calls `call` with their offsets and lengths.
   * @template T
   * @param {Uint8Array[]} strings
   * @param {(offsets: number[], lengths: number[]) => T} call
   */
  with(strings, call) {
    const lengths = strings.map((bytes) => bytes.length);
    const size = lengths.reduce((sum, length) => sum + length, 0);
    const at = size <= SCRATCH_SIZE ? this.#scratch : this.allocate(size);
    try {
      const { bytes } = this.view();
      let end = at;
      const offsets = strings.map((string) => (bytes.set(string, end), (end += string.length) - string.length));
      return call(offsets, lengths);
    } finally {
      this.release(at);
    }
  }

  /**
   * Calls `call` with a string as UTF-8. Rejects lone surrogates.
   * @template T
   * @param {string} text
   * @param {(at: number, size: number) => T} call
   */
  withText(text, call) {
    if (LONE_SURROGATE.test(text)) check(STATUS.indexOf("MALFORMED"), "text with half of a surrogate pair");
    if (text.length * 3 > SCRATCH_SIZE)
      return this.with([encoder.encode(text)], (at, lengths) => call(at[0], lengths[0]));
    const room = this.view().bytes.subarray(this.#scratch, this.#scratch + SCRATCH_SIZE);
    return call(this.#scratch, encoder.encodeInto(text, room).written);
  }

  handle() {
    return this.view().data.getUint32(this.#answer + 36, true);
  }

  number(index) {
    return this.view().data.getBigUint64(this.#answer + 40 + 8 * index, true);
  }

  // A number that is known to fit 32 bits.
  count(index) {
    return this.view().data.getUint32(this.#answer + 40 + 8 * index, true);
  }

  span(index) {
    const { data, bytes } = this.view();
    const at = data.getUint32(this.#answer + 8 * index, true);
    return bytes.subarray(at, at + data.getUint32(this.#answer + 8 * index + 4, true));
  }

  // A part of the answer, copied.
  part(index) {
    const bytes = this.span(index).slice();
    if (bytes.length > FORGET_SIZE) this.exports.forget();
    return bytes;
  }

  text(index) {
    const text = decoder.decode(this.span(index));
    if (text.length > FORGET_SIZE) this.exports.forget();
    return text;
  }

  /**
   * The changes to the text, in order; null if there was no memory for them, so reread the text.
   * @returns {Patch[] | null}
   */
  patches() {
    const { data } = this.view();
    const patches = [];
    if (data.getUint32(this.#answer + 32, true) !== 0) return null;
    const end = data.getUint32(this.#answer + 28, true);
    const start = data.getUint32(this.#answer + 24, true);
    for (let at = start; at < start + end;) {
      const size = data.getUint32(at + 8, true);
      patches.push({
        index: data.getUint32(at, true),
        deleted: data.getUint32(at + 4, true),
        text: this.string(at + 12, size),
      });
      at += 12 + size + (-size & 3);
    }
    if (end > FORGET_SIZE) this.exports.forget();
    return patches;
  }

  // Decodes UTF-8 in memory. A single key bypasses the decoder, which is slow to start.
  string(at, size) {
    const { bytes } = this.view();
    if (size <= 1) return size === 0 ? "" : String.fromCharCode(bytes[at]);
    return decoder.decode(bytes.subarray(at, at + size));
  }
}

export class Document {
  /** @type {Core} */
  core;
  /** @type {number} */
  handle;
  /** @type {Exports} */
  exports;

  /**
   * @param {Core} core
   * @param {number} handle
   */
  constructor(core, handle) {
    this.core = core;
    this.handle = handle;
    this.exports = core.exports;
  }

  destroy() {
    this.exports.doc_destroy(this.handle);
    this.handle = 0;
    this.exports = DESTROYED;
  }

  /**
   * Sets the agent for the edits that follow.
   * @param {bigint} agent
   */
  setAgent(agent) {
    check(this.exports.doc_set_agent(this.handle, agent), "set agent");
  }

  /**
   * @param {number} index
   * @param {string} text
   */
  insert(index, text) {
    const unit = text.length === 1 ? text.charCodeAt(0) : 0xd800;
    if ((unit & 0xf800) !== 0xd800) check(this.exports.doc_insert_key(this.handle, position(index), unit), "insert");
    else this.insertText(position(index), text);
  }

  insertText(index, text) {
    check(
      this.core.withText(text, (at, size) => this.exports.doc_insert(this.handle, index, at, size)),
      "insert",
    );
  }

  /**
   * @param {number} index
   * @param {number} length
   */
  delete(index, length) {
    check(this.exports.doc_delete(this.handle, position(index), position(length)), "delete");
  }

  get length() {
    return this.exports.doc_length(this.handle);
  }

  /** Whether it has operations of a later format level. */
  get isNewer() {
    return this.exports.doc_is_newer(this.handle) > 0;
  }

  text() {
    check(this.exports.doc_text(this.handle), "text");
    return this.core.text(0);
  }

  /**
   * A stable position, "after" the preceding character or "before" the following one.
   * @param {number} index
   * @param {Cursor["side"]} at
   * @returns {Cursor}
   */
  cursorAt(index, at = "after") {
    check(this.exports.doc_cursor_at(this.handle, position(index), side(at)), "cursor");
    return { agent: this.core.number(0), seq: this.core.number(1), side: at };
  }

  /** @param {Cursor} cursor */
  indexOfCursor(cursor) {
    check(this.exports.doc_cursor_index(this.handle, cursor.agent, cursor.seq, side(cursor.side)), "cursor");
    return Number(this.core.number(0));
  }

  /**
   * Returns { atoms, duplicate, parked, missing, invalid, reason, patches }. strict: don't park operations with missing
   * dependencies. patches: whether to compute them, which doubles the time.
   *
   * @param {Uint8Array} delta
   */
  apply(delta, { strict = false, patches = true } = {}) {
    const { core } = this;
    const at = core.copyIn(delta);
    const status = this.exports.doc_apply(this.handle, (strict ? 1 : 0) | (patches ? 2 : 0), at, delta.length);
    core.release(at);
    check(status, "apply");
    return {
      atoms: core.count(0),
      duplicate: core.count(1),
      parked: core.count(2),
      missing: core.count(3),
      invalid: core.count(4),
      reason: STATUS[core.count(5)],
      patches: patches ? core.patches() : [],
    };
  }

  version() {
    return this.bytes("doc_version");
  }

  /** @param {bigint} agent */
  nextSeq(agent) {
    return BigInt.asUintN(64, this.exports.doc_next_seq(this.handle, agent));
  }

  /**
   * Everything that a version lacks; empty if it lacks nothing.
   * @param {Uint8Array} version
   */
  deltaSince(version = new Uint8Array()) {
    this.withVersion("doc_delta_since", version);
    return this.core.part(0);
  }

  /** The number of atoms in the log. */
  get atoms() {
    return BigInt(this.exports.doc_atoms(this.handle));
  }

  /**
   * The agent's first seq that others cannot have seen when they made what follows the first `since` atoms.
   * @param {bigint} since
   * @param {bigint} agent
   */
  firstUnseen(since, agent) {
    return BigInt(this.exports.doc_first_unseen(this.handle, since, agent));
  }

  /**
   * The two versions for a result of firstUnseen(); null if the edits are too far apart for a conflict.
   * @param {{ since: bigint, agent: bigint, seq: bigint }} crossing
   * @returns {[ours: Uint8Array, theirs: Uint8Array] | null}
   */
  crossedVersions({ since, agent, seq }) {
    const { core } = this;
    check(this.exports.doc_crossed_versions(this.handle, since, agent, seq), "versions");
    return core.span(0).length === 0 ? null : [core.span(0).slice(), core.part(1)];
  }

  /**
   * The places that two versions have both changed, in document order. It reads the whole document.
   * @param {Uint8Array} ours
   * @param {Uint8Array} theirs
   */
  conflicts(ours, theirs) {
    check(
      this.core.with([ours, theirs], ([at], sizes) => this.exports.doc_conflicts(this.handle, at, ...sizes)),
      "conflicts",
    );
    return readRecords(this.core, 0, readConflict);
  }

  /**
   * An agent's atoms, starting at a seq.
   * @param {bigint} agent
   * @param {bigint} from
   */
  deltaOwn(agent, from) {
    return this.bytes("doc_delta_own", agent, from);
  }

  /**
   * Yields everything that a version lacks, in deltas of at most `size` bytes. `size` must be at least 32 KiB.
   * @param {Uint8Array} version
   * @param {number} size
   */
  *deltas(version, size) {
    check(
      this.core.with([version], (at, lengths) => this.exports.reader_create(this.handle, at[0], lengths[0])),
      "reader",
    );
    const reader = this.core.handle();
    try {
      for (;;) {
        check(this.exports.reader_next(reader, position(size)), "reader");
        const delta = this.core.part(0);
        if (delta.length === 0) return;
        yield delta;
      }
    } finally {
      if (this.handle !== 0) this.exports.reader_destroy(reader);
    }
  }

  digest() {
    return this.bytes("doc_digest");
  }

  /**
   * Creates an Undo for an agent's future edits. It can take over the steps of another Undo, from any core.
   * @param {bigint} agent
   * @param {{ pause?: number, steps?: Steps }} [options]
   */
  undo(agent, { pause = 0, steps = { all: new Uint8Array(), done: 0 } } = {}) {
    check(
      this.core.with([steps.all], (at, lengths) =>
        this.exports.undo_create(this.handle, agent, position(pause), at[0], lengths[0], steps.done),
      ),
      "undo",
    );
    return new Undo(this, this.core.handle());
  }

  // ---------------------------------------------------------------------------------------------------------- inside

  /**
   * Calls an export, and returns the first part of its answer.
   * @param {string} name
   * @param {...bigint} rest
   */
  bytes(name, ...rest) {
    check(this.exports[name](this.handle, ...rest), name);
    return this.core.part(0);
  }

  /**
   * @param {string} name
   * @param {Uint8Array} version
   */
  withVersion(name, version) {
    const at = this.core.copyIn(version);
    const status = this.exports[name](this.handle, at, version.length);
    this.core.release(at);
    check(status, name);
  }
}

/**
 * Reads the last answer as a list of records.
 * @template T
 * @param {Core} core
 * @param {number} size of a record, without the bytes that follow it
 * @param {(data: DataView, at: number, bytes: Uint8Array) => [record: T, following: number]} read
 * @returns {T[]}
 */
export function readRecords(core, size, read) {
  const bytes = core.part(0);
  const data = new DataView(bytes.buffer);
  const records = [];
  for (let at = 0; at < bytes.length;) {
    const [record, more] = read(data, at, bytes);
    records.push(record);
    at += size + more;
  }
  return records;
}

/**
 * Reads a record of put_conflict() in core_conflicts.c.
 * @type {(data: DataView, start: number, bytes: Uint8Array) => [import("../client/types.js").Conflict, number]}
 */
function readConflict(data, start, bytes) {
  let at = start;
  const read = (size) => data.getUint32((at += size) - size, true);
  const count = read(4);
  const sides = [0, 1].map(() => ({ moved: read(4) !== 0, size: read(4) }));
  const ranges = Array.from({ length: count }, () => {
    const index = read(8);
    return { index, length: read(8) - index };
  });
  const [ours, theirs] = sides.map(({ moved, size }) => ({
    text: decoder.decode(bytes.subarray(at, (at += size))),
    moved,
  }));
  return [{ ranges, ours, theirs }, at - start];
}

export class Undo {
  /** @type {Document} */
  #document;
  /** @type {number} */
  #handle;

  /**
   * @param {Document} document
   * @param {number} handle
   */
  constructor(document, handle) {
    this.#document = document;
    this.#handle = handle;
  }

  destroy() {
    this.#document.core.exports.undo_destroy(this.#handle);
    this.#document = DESTROYED;
  }

  /** @returns {Steps} */
  steps() {
    const { core, exports } = this.#document;
    exports.undo_steps(this.#handle);
    return { all: core.span(0).slice(), done: core.count(0) };
  }

  /**
   * Call after each of the agent's edits. Quick edits at the same place form one step. now: a clock time in ms.
   * @param {number} now
   */
  note(now) {
    check(this.#document.exports.undo_note(this.#handle, this.#document.handle, now), "undo");
  }

  // { delta, patches }, or null when there is nothing to undo.
  undo() {
    return this.#step(0);
  }

  redo() {
    return this.#step(1);
  }

  #step(redo) {
    const { core, exports, handle } = this.#document;
    const status = exports.undo_step(this.#handle, handle, redo);
    if (STATUS[status] === "NOT_FOUND") return null;
    check(status, "undo");
    const delta = core.span(0).slice();
    return { delta, patches: core.patches() };
  }
}
