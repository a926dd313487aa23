// SPDX-License-Identifier: MIT
// Tracks how far this device's edits got, from when they are made until they are on as many disks as wanted.
import { beyond } from "../version_vectors.js";
import { DURABLE, RECEIVED } from "../connection/wire.js";

/** @import { Vector } from "../version_vectors.js" */

/**
 * A batch of `edits` edits by an agent. They end just before the seq `end`, and the first was made at `at`, in ms.
 * @typedef {{ agent: bigint, end: bigint, at: number, edits: number }} Edits
 */

const APART_MAX = 256; // entries that are tracked separately; further edits share one entry
const NOWHERE = -1;

export class Ledger {
  /** @type {number} */
  level;
  /** @type {(Edits & { id: number, level: number })[]} */
  entries = []; // oldest first; the id is that of an entry's first edit
  /** @type {Set<bigint>} */
  agents = new Set(); // all that have ever had an entry
  ids = 0;
  reached = 0; // the level that all edits have reached
  /** @type {Vector} */
  #acked = new Map(); // how far a node has each agent's edits on disk

  /** @param {number} level the goal for each edit; 1 is durable, n >= 2 is on n disks */
  constructor(level) {
    this.level = level;
  }

  /** @param {Edits} edits */
  add({ agent, end, at, edits }) {
    const last = this.entries.at(-1);
    const isFull = this.entries.length >= APART_MAX;
    this.agents.add(agent);
    this.ids++;
    if (isFull && last?.agent === agent && last.level === NOWHERE) {
      last.end = end;
      last.edits += edits;
      return;
    }
    if (isFull) this.#join();
    this.entries.push({ id: this.ids, agent, end, at, edits, level: NOWHERE });
  }

  // Merges adjacent entries at the same level. If a node is down for days, every edit waits for its disk.
  #join() {
    const joined = [];
    for (const entry of this.entries) {
      const last = joined.at(-1);
      if (last?.agent === entry.agent && last.level === entry.level && entry.level !== NOWHERE) {
        last.end = entry.end;
        last.edits += entry.edits;
      } else joined.push(entry);
    }
    this.entries = joined;
  }

  /**
   * Records that an agent's atoms below `seq` reached a level. Returns whether more of them are now durable.
   * @param {number} level
   * @param {bigint} agent
   * @param {bigint} seq
   */
  reach(level, agent, seq) {
    const news = level >= DURABLE && seq > (this.#acked.get(agent) ?? 0n);
    if (news) this.#acked.set(agent, seq);
    for (const entry of this.entries)
      if (entry.agent === agent && entry.end <= seq && entry.level < level) entry.level = level;
    this.#drop();
    return news;
  }

  /**
   * Records that a node has all of a version on disk. disks: how many disks are known to have it.
   * @param {Vector} version
   */
  settle(version, disks = 0) {
    for (const entry of this.entries)
      if ((version.get(entry.agent) ?? 0n) >= entry.end) entry.level = Math.max(entry.level, DURABLE, disks);
    this.reached = Math.max(this.reached, disks);
    this.#drop();
  }

  /**
   * Finds agents of earlier pages whose edits have not reached the goal, and where those edits end.
   * @param {bigint} own
   */
  earlier(own) {
    return new Map(this.entries.filter(({ agent }) => agent !== own).map(({ agent, end }) => [agent, end]));
  }

  /**
   * Returns what nodes have acked beyond a version.
   * @param {Vector} version
   */
  beyond(version) {
    return beyond(this.#acked, version);
  }

  #drop() {
    const before = this.entries.length;
    this.entries = this.entries.filter((entry) => entry.level < this.level);
    if (before > 0 && this.entries.length === 0) this.reached = this.level;
  }

  /**
   * Whether all edits up to the one with this id have reached a level.
   * @param {number} level
   * @param {number} id
   */
  hasReached(level, id) {
    return this.entries.every((entry) => entry.id > id || entry.level >= level);
  }

  /**
   * Whether a node has acked an agent's edits below a seq, at any level.
   * @param {bigint} agent
   * @param {bigint} end
   */
  isReceived(agent, end) {
    const entry = this.entries.find((each) => each.agent === agent && each.level === NOWHERE);
    return entry === undefined || entry.end > end;
  }

  /** The entries that no node has on disk. They are saved, so that they still count as pending after a restart. */
  waiting() {
    return this.entries
      .filter((entry) => entry.level < DURABLE)
      .map(({ agent, end, at, edits }) => ({ agent, end, at, edits }));
  }

  /** @returns {Omit<import("../types.js").Pending, "kept">} */
  summary() {
    const summary = {
      count: 0,
      oldestMs: 0,
      received: 0,
      durable: 0,
      replicated: this.entries.length > 0 ? this.level : this.reached,
    };
    for (const { level, edits, at } of this.entries) {
      if (level >= DURABLE) summary.durable += edits;
      else {
        summary.count += edits;
        if (summary.oldestMs === 0 || at < summary.oldestMs) summary.oldestMs = at;
        if (level === RECEIVED) summary.received += edits;
      }
      summary.replicated = Math.min(summary.replicated, Math.max(level, 0));
    }
    return summary;
  }
}
