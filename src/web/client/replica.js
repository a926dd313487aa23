// SPDX-License-Identifier: MIT
// One replica of a document: what this page has of one epoch. It holds the text and its history in the core, the agent
// that edits here, the undo steps, and how far the agent's edits have got.
//
//                         it has all that            its epoch or branch               the next replica
//                         the node has               has ended                         is filled
//     filling (hidden) ------------------> current ---------------------> ended -------------------> recovery copy
//                                          shown and edited               still shown and edited
//
// The first replica is current from the start: it holds what this device saved. Each replica picks a new agent, which
// no other replica uses (docs/decisions/crdt.md#agents).
import { authorDelta } from "./author.js";
import { Ledger } from "./storage/durability_ledger.js";
import { faultOf } from "./storage/damaged_rows.js";

/** @import { Core, Document, Patch, Steps, Undo } from "../core/core.js" */
/** @import { Edits } from "./storage/durability_ledger.js" */
/** @import { Row } from "./types.js" */
/** @import { Vector } from "./version_vectors.js" */

const NOTHING_BYTES = 1; // of a version vector without agents

export class Replica {
  /** @type {Uint8Array | null} */
  epoch;
  /** @type {string[]} */
  clusters;
  /** @type {Ledger} */
  ledger;
  /** @type {Document} */
  doc;
  /** @type {bigint} */
  agent;
  /** @type {Undo} */
  undo;
  /** @type {string | null} */
  signed = null; // the name that the agent gave as its author
  /** @type {Edits[]} */
  tabEdits = []; // edits from other tabs that a node may lack
  /** @type {"waiting" | "due" | null} */
  repair = null; // saved rows are damaged: they wait until a node has sent what it has, and are then due to be replaced
  /** @type {Set<bigint>} */
  #agents = new Set(); // of this device that have written here, oldest first
  /** @type {ConstructorParameters<typeof Replica>[3]} */
  #options;
  #takenSeq = 0n; // the storage, the tabs and the room have the agent's atoms below this seq
  #edits = 0; // the number of edits that they do not have yet

  /**
   * @param {Core} core
   * @param {Uint8Array | null} epoch null until a node reports it
   * @param {string[]} clusters ids of the document's cluster, its own first; empty until then
   * @param {{ name: string, drawAgent(): bigint, level: number }} options
   */
  constructor(core, epoch, clusters, options) {
    this.epoch = epoch;
    this.clusters = clusters;
    this.#options = options;
    this.ledger = new Ledger(options.level);
    this.#take(core.create({ name: options.name, epoch }), options.drawAgent());
  }

  /**
   * An agent enters the version vector with its first edit, not here.
   * @param {Document} doc
   * @param {bigint} agent
   * @param {Steps} [steps]
   */
  #take(doc, agent, steps) {
    doc.setAgent(agent);
    this.doc = doc;
    this.agent = agent;
    this.undo = doc.undo(agent, { steps });
  }

  get empty() {
    return this.doc.version().length <= NOTHING_BYTES;
  }

  /**
   * Applies saved rows. Returns the version after the first row, or null if there are none, and why some rows could not
   * be read.
   *
   * @param {Row[]} rows
   */
  load(rows) {
    const seen = new Map(); // where each agent's edits end: two tabs may have saved the same ones
    /** @type {Uint8Array | null} */
    let first = null;
    const faults = new Set();
    for (const { delta, damaged } of rows) {
      const fault = !damaged && faultOf(() => this.doc.apply(delta, { patches: false }));
      if (fault) faults.add(fault);
      else first ??= this.doc.version();
    }
    this.noteAgents(rows);
    if (faults.has("damaged")) this.repair = "waiting";
    for (const edits of rows.flatMap(({ own }) => own)) {
      if ((seen.get(edits.agent) ?? 0n) >= edits.end || !this.#holds(edits)) continue;
      this.ledger.add(edits);
      seen.set(edits.agent, edits.end);
    }
    return { first, faults };
  }

  /**
   * Notes which agents of this device have written in some rows.
   * @param {Pick<Row, "agents" | "own">[]} rows
   */
  noteAgents(rows) {
    for (const { agents = [], own } of rows)
      for (const agent of [...agents, ...own.map((edits) => edits.agent)]) this.#agents.add(agent);
  }

  /**
   * The entries of this device's agents in the version, oldest first.
   * @returns {Vector}
   */
  written() {
    const agents = [...this.#agents].filter((agent) => this.doc.nextSeq(agent) > 0n);
    return new Map(agents.map((agent) => [agent, this.doc.nextSeq(agent)]));
  }

  /**
   * Whether a saved row has edits of this device that are missing here.
   * @param {Row} row
   */
  lacks({ own }) {
    return !own.every((edits) => this.#holds(edits));
  }

  // Another tab's edits may refer to ones that never arrived. Then they can't be sent, so nobody waits for them.
  #holds({ agent, end }) {
    return this.doc.nextSeq(agent) >= end;
  }

  /**
   * Moves all operations to a new document, in another epoch.
   * @param {Core} core
   * @param {Uint8Array | null} epoch
   */
  move(core, epoch) {
    const { doc, agent, undo } = this;
    const steps = undo.steps();
    const whole = doc.deltaSince();
    this.free();
    const moved = core.create({ name: this.#options.name, epoch });
    if (whole.length > 0) moved.apply(whole, { patches: false });
    this.epoch = epoch;
    this.#take(moved, agent, steps);
  }

  /** Replaces the agent. Call takeEdits() first, or the old agent's last edits are lost. */
  changeAgent() {
    this.#takenSeq = 0n;
    this.skipUndo(this.#options.drawAgent());
  }

  /** Starts the next undo step here, so that it leaves out the edits since the last one. */
  skipUndo(agent = this.agent) {
    const steps = this.undo.steps();
    this.undo.destroy();
    this.#take(this.doc, agent, steps);
  }

  /**
   * Records the author's name as the agent's first operation; null or "" records nothing.
   * @param {string | null} name
   */
  sign(name) {
    this.signed = name;
    const delta = name ? authorDelta(this.agent, name) : null;
    if (delta !== null) this.doc.apply(delta, { strict: true, patches: false });
  }

  /** Counts an edit that the agent has just made. */
  edited() {
    this.#edits++;
    this.#agents.add(this.agent);
    this.ledger.add({ agent: this.agent, end: this.doc.nextSeq(this.agent), at: Date.now(), edits: 1 });
  }

  /** Returns the edits since the last call, as in a saved row; null if there are none. */
  takeEdits() {
    const { doc, agent } = this;
    const takenSeq = this.#takenSeq;
    const edits = this.#edits;
    const end = doc.nextSeq(agent);
    this.#takenSeq = end;
    if (end <= takenSeq) return null;
    this.#edits = 0;
    return { delta: doc.deltaOwn(agent, takenSeq), own: [{ agent, end, at: Date.now(), edits }] };
  }

  /**
   * Turns the core's patches into changes. Without patches, the whole text of the old length was replaced.
   * @param {Patch[] | null} patches
   * @param {number} length
   */
  changes(patches, length) {
    return patches ?? [{ index: 0, deleted: length, text: this.doc.text() }];
  }

  /**
   * Lists the edits that no node has, from this page, other tabs and saved rows.
   * @param {Row[]} rows
   * @param {Vector} version what a node has
   */
  waiting(rows, version) {
    const there = this.ledger.beyond(version);
    const waiting = this.ledger.waiting();
    const isMissing = ({ agent, end }) => agent !== this.agent && (there.get(agent) ?? version.get(agent) ?? 0n) < end;
    this.tabEdits = this.tabEdits.filter(isMissing);
    for (const { agent, end } of waiting) there.set(agent, end); // so that none is listed twice
    for (const own of [...rows.flatMap((row) => row.own), ...this.tabEdits]) {
      if (!isMissing(own) || !this.#holds(own)) continue;
      there.set(own.agent, own.end);
      waiting.push(own);
    }
    return waiting;
  }

  free() {
    this.undo.destroy();
    this.doc.destroy();
  }
}
