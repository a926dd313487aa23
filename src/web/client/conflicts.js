// SPDX-License-Identifier: MIT
// Reports where this device's edits have collided with other people's. It only reads.
//
// The core finds the conflicts between two versions. This file decides which two versions have met:
//
//     after joining      the node's version says which own edits it lacks, so nobody in its history has seen those;
//                        for those that it has, but whose ack was lost, Lamport times decide
//     while connected    the Lamport time of an edit proves that its author had not seen some own edits; further edits
//                        count as well until the node has acked those
//
// So people who take turns never get a conflict. See docs/decisions/merging.md#conflicts.
import { readVersion, writeVersion } from "./version_vectors.js";

/** @import { Document } from "../core/core.js" */
/** @import { Replica } from "./replica.js" */
/** @import { WeftDocument } from "./types.js" */
/** @import { Vector } from "./version_vectors.js" */

/**
 * Edits that have crossed on the way: the agent's atoms [seq, end), and what has followed the first `since` atoms.
 * @typedef {{ doc: Document, agent: bigint, seq: bigint, end: bigint, since: bigint }} Crossing
 */

/** @typedef {[ours: Uint8Array, theirs: Uint8Array]} Merge the two versions that have met */

/** Watches one replica. */
export class Conflicts {
  /** @type {WeftDocument} */
  #document;
  /** @type {Replica} */
  #replica;
  /** @type {Vector} */
  #unacked = new Map(); // where the own edits begin that had no ack when this device reconnected
  /** @type {Vector | null} */
  #nodeVersion = null; // from JOINED until the node's history is here
  /** @type {Merge | null} */
  lastMerge = null;
  /** @type {Merge[]} */
  due = []; // made while the document was closed (closed.js); they are searched when their edits are here
  /** @type {Crossing | null} */
  #crossing = null;
  /** @type {Set<string>} */
  #reported = new Set(); // the conflicts of the last merge, as JSON; it is searched again as more edits arrive

  /**
   * @param {WeftDocument} document
   * @param {Replica} replica
   */
  constructor(document, replica) {
    this.#document = document;
    this.#replica = replica;
  }

  /** Call this before joining. Edits without an ack may have reached a node, while its answers were lost. */
  connecting() {
    const { agent, ledger, tabEdits } = this.#replica;
    const acked = ledger.beyond(new Map());
    for (const each of [agent, ...[...ledger.waiting(), ...tabEdits].map((edits) => edits.agent)])
      if (!this.#unacked.has(each)) this.#unacked.set(each, acked.get(each) ?? 0n);
  }

  /** @param {Vector} version the node's */
  joined(version) {
    this.connecting();
    this.#crossing = null;
    this.#nodeVersion = version;
  }

  /** The node's history is complete. */
  synced() {
    this.#nodeVersion = null;
    this.#unacked.clear();
    for (const merge of this.due.splice(0)) {
      try {
        this.#search(merge);
      } catch {
        // the saved versions are damaged, or the node has lost those edits
      }
    }
  }

  /** @param {() => void} apply applies edits from a node */
  watch(apply) {
    const { doc } = this.#replica;
    const nodeVersion = this.#nodeVersion;
    const ours = nodeVersion && doc.version();
    const since = doc.atoms;
    apply();
    if (doc.atoms === since) return;
    if (nodeVersion && ours) this.#checkHistory(since, ours, nodeVersion);
    else this.#checkCrossing(since);
  }

  /** The replica has moved to the complete core, which also finds the conflicts of moves. */
  searchAgain() {
    if (this.lastMerge !== null) this.#search(this.lastMerge);
  }

  #checkHistory(since, ours, nodeVersion) {
    const { doc } = this.#replica;
    const unseen = new Map();
    for (const [agent, acked] of this.#unacked) {
      const proven = Math.max(Number(acked), Number(doc.firstUnseen(since, agent)));
      const seq = BigInt(Math.min(proven, Number(nodeVersion.get(agent) ?? 0n)));
      if (seq < doc.nextSeq(agent)) unseen.set(agent, seq);
    }
    if (unseen.size > 0) this.#search([ours, writeVersion(new Map([...readVersion(doc.version()), ...unseen]))]);
  }

  #checkCrossing(since) {
    const { doc, agent, ledger } = this.#replica;
    const end = doc.nextSeq(agent);
    if (end === 0n) return;
    const seq = doc.firstUnseen(since, agent);
    const last = this.#crossing;
    const continues =
      last?.doc === doc &&
      last.agent === agent &&
      ((seq < end && end === last.end) || !ledger.isReceived(agent, last.end));
    if (!continues) this.#crossing = seq < end ? { doc, agent, seq, end, since } : null;
    const versions = this.#crossing && doc.crossedVersions(this.#crossing);
    if (versions) this.#search(versions);
  }

  /** @param {Merge} versions */
  #search(versions) {
    const document = this.#document;
    const cursorsOf = ({ index, length }) => [
      document.cursor(index, length > 0 ? "before" : "after"),
      document.cursor(index + length, "after"),
    ];
    const found = this.#replica.doc
      .conflicts(...versions)
      .map((conflict) => ({ ...conflict, ranges: conflict.ranges.map(cursorsOf) }));
    const keys = found.map((conflict) => JSON.stringify(conflict));
    const fresh = found.filter((_, i) => !this.#reported.has(keys[i]));
    this.lastMerge = versions;
    this.#reported = new Set(keys);
    if (fresh.length > 0) queueMicrotask(() => this.#report(fresh)); // editors show the change first
  }

  #report(found) {
    const document = this.#document;
    const rangeOf = (cursors) => {
      const [index, end] = cursors.map((cursor) => document.position(cursor));
      return index === null || end === null ? [] : [{ index, length: end - index }];
    };
    const conflicts = found
      .map((conflict) => ({ ...conflict, ranges: conflict.ranges.flatMap(rangeOf) }))
      .filter(({ ranges }) => ranges.length > 0);
    const ranges = conflicts.flatMap((conflict) => conflict.ranges).sort((a, b) => a.index - b.index);
    if (conflicts.length > 0) document.emit("conflict", { ranges, conflicts });
  }
}
