// SPDX-License-Identifier: MIT
// Tracks how far this device's edits got, from when they are made until they are on as many disks as wanted.
import { beyond } from "./versions.js";
import { DURABLE, RECEIVED } from "./wire.js";

const APART_MAX = 256; // entries that are tracked separately; further edits share one entry
const NOWHERE = -1;

export class Ledger {
  // level: the goal for each edit; 1 is durable, n >= 2 is on n disks.
  constructor(level) {
    this.level = level;
    this.entries = []; // { id, agent, end, at, edits, level }, oldest first; id and at are of its first edit
    this.ids = 0;
    this.reached = 0; // the level that all edits have reached
    this.acked = new Map(); // agent -> the seq up to which a node has its edits on disk
  }

  /** Records a batch of `edits` edits by an agent, which end just before the seq `end`. */
  add({ agent, end, at, edits }) {
    if (this.entries.length >= APART_MAX) this.join();
    const last = this.entries.at(-1);
    if (this.entries.length >= APART_MAX && last.agent === agent && last.level === NOWHERE) {
      last.end = end;
      last.edits += edits;
      this.ids++;
    } else this.entries.push({ id: ++this.ids, agent, end, at, edits, level: NOWHERE });
  }

  // Merges adjacent entries at the same level. If a node is down for days, every edit waits for its disk.
  join() {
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

  /** Records that an agent's atoms below `seq` reached a level. Returns whether more of them are now durable. */
  reach(level, agent, seq) {
    const news = level >= DURABLE && seq > (this.acked.get(agent) ?? 0n);
    if (news) this.acked.set(agent, seq);
    for (const entry of this.entries)
      if (entry.agent === agent && entry.end <= seq && entry.level < level) entry.level = level;
    this.drop();
    return news;
  }

  /** Records that a node has all of a version on disk. disks: how many disks are known to have it. */
  settle(version, disks = 0) {
    for (const entry of this.entries)
      if ((version.get(entry.agent) ?? 0n) >= entry.end) entry.level = Math.max(entry.level, DURABLE, disks);
    this.reached = Math.max(this.reached, disks);
    this.drop();
  }

  /** Finds agents of earlier pages whose edits have not reached the goal. Returns a Map of agent to end seq. */
  earlier(own) {
    return new Map(this.entries.filter(({ agent }) => agent !== own).map(({ agent, end }) => [agent, end]));
  }

  /** Returns the part of `acked` that a version (also a Map) does not cover. */
  beyond(version) {
    return beyond(this.acked, version);
  }

  drop() {
    const before = this.entries.length;
    this.entries = this.entries.filter((entry) => entry.level < this.level);
    if (before > 0 && this.entries.length === 0) this.reached = this.level;
  }

  /** Whether all edits up to the one with this id have reached a level. */
  hasReached(level, id) {
    return this.entries.every((entry) => entry.id > id || entry.level >= level);
  }

  /** The entries that no node has on disk. They are saved, so that they still count as pending after a restart. */
  waiting() {
    return this.entries
      .filter((entry) => entry.level < DURABLE)
      .map(({ agent, end, at, edits }) => ({ agent, end, at, edits }));
  }

  /**
   * Returns { count, oldestMs, received, durable, replicated }, as described for Pending in index.d.ts: edits that no
   * node has on disk; when the oldest was made; how many of them a node has in memory; edits that are on disk, but on
   * too few disks; and the number of disks known to have all edits (0 if unknown).
   */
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
