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
// no other replica uses (docs/decisions/0012-each-page-is-an-agent.md).
import { authorDelta } from "./author.js";
import { Ledger } from "./ledger.js";
import { unlessUnsupported } from "./recovery.js";

const NOTHING_BYTES = 1; // of a version vector without agents

export class Replica {
  // epoch: null until a node reports it. clusters: ids of the document's cluster, its own first; empty until then.
  constructor(core, epoch, clusters, { name, drawAgent, level }) {
    Object.assign(this, { name, epoch, clusters, drawAgent });
    this.signed = null; // the name that the agent gave as its author
    this.takenSeq = 0n; // the storage, the tabs and the room have the agent's atoms below this seq
    this.edits = 0; // the number of edits that they do not have yet
    this.ledger = new Ledger(level);
    this.tabEdits = []; // edits from other tabs that a node may lack: { agent, end, at, edits }
    this.#take(core.create({ name, epoch }), drawAgent());
  }

  // An agent enters the version vector with its first edit, not here.
  #take(doc, agent, steps = undefined) {
    doc.setAgent(agent);
    Object.assign(this, { doc, agent, undo: doc.undo(agent, { steps }) });
  }

  get empty() {
    return this.doc.version().length <= NOTHING_BYTES;
  }

  /**
   * Applies saved rows, see store_memory.js. Returns { first, skipped }: the version after the first row, or null if
   * there are none, and whether any row could not be read.
   */
  load(rows) {
    const seen = new Map(); // where each agent's edits end: two tabs may have saved the same ones
    let first = null;
    let skipped = false;
    for (const { delta, own } of rows) {
      if (!unlessUnsupported(() => this.doc.apply(delta, { patches: false }))) {
        skipped = true;
        continue;
      }
      for (const edits of own) {
        if ((seen.get(edits.agent) ?? 0n) >= edits.end) continue;
        this.ledger.add(edits);
        seen.set(edits.agent, edits.end);
      }
      first ??= this.doc.version();
    }
    return { first, skipped };
  }

  /** Moves all operations to a new document, in another epoch. */
  move(core, epoch) {
    const { doc, agent, undo } = this;
    const steps = undo.steps();
    const whole = doc.deltaSince();
    this.free();
    const moved = core.create({ name: this.name, epoch });
    if (whole.length > 0) moved.apply(whole, { patches: false });
    this.epoch = epoch;
    this.#take(moved, agent, steps);
  }

  /** Replaces the agent. Call takeEdits() first, or the old agent's last edits are lost. */
  changeAgent() {
    this.takenSeq = 0n;
    this.skipUndo(this.drawAgent());
  }

  /** Starts the next undo step here, so that it leaves out the edits since the last one. */
  skipUndo(agent = this.agent) {
    const steps = this.undo.steps();
    this.undo.destroy();
    this.#take(this.doc, agent, steps);
  }

  /** Records the author's name as the agent's first operation; null or "" records nothing. */
  sign(name) {
    this.signed = name;
    const delta = name ? authorDelta(this.agent, name) : null;
    if (delta !== null) this.doc.apply(delta, { strict: true, patches: false });
  }

  /** Counts an edit that the agent has just made. */
  edited() {
    this.edits++;
    this.ledger.add({ agent: this.agent, end: this.doc.nextSeq(this.agent), at: Date.now(), edits: 1 });
  }

  /** Returns the edits since the last call as { delta, own }, see store_memory.js; null if there are none. */
  takeEdits() {
    const { doc, agent, takenSeq, edits } = this;
    const end = doc.nextSeq(agent);
    this.takenSeq = end;
    if (end <= takenSeq) return null;
    this.edits = 0;
    return { delta: doc.deltaOwn(agent, takenSeq), own: [{ agent, end, at: Date.now(), edits }] };
  }

  /** Turns the core's patches into changes. Without patches, the whole text of the old length was replaced. */
  changes(patches, length) {
    return patches ?? [{ index: 0, deleted: length, text: this.doc.text() }];
  }

  /** Lists the edits that no node has, from this page, other tabs and saved rows. version: what a node has. */
  waiting(rows, version) {
    const there = new Map([...version, ...this.ledger.beyond(version)]);
    const waiting = this.ledger.waiting();
    const isMissing = ({ agent, end }) => agent !== this.agent && (there.get(agent) ?? 0n) < end;
    this.tabEdits = this.tabEdits.filter(isMissing);
    for (const { agent, end } of waiting) there.set(agent, end); // so that none is listed twice
    for (const own of [...rows.flatMap((row) => row.own), ...this.tabEdits]) {
      if (!isMissing(own)) continue;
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
