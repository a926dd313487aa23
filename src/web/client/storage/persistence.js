// SPDX-License-Identifier: MIT
// Saves one document on this device. Rows are written in order, one transaction at a time, and new rows queue up
// meanwhile. A transaction costs the page as much as a key press, and costs the device a disk sync. So during typing,
// Persistence writes only now and then, between keys. Other people's edits are also saved elsewhere, so they can wait
// longer. The queued rows are merged into one, because the overhead of a row outweighs its contents.
//
//     add(row) -> rows ---append---> storage          now and then, and after a failure: one row instead of all
//                  '---- stay until they are saved; Persistence retries by itself
//
// The host (replication.js) provides:
//     ours(rows, replica)  the rows that belong to the document in its cluster, or in that of a replica { clusters }
//     epoch(rows)          the epoch of the replica; if it has none, it takes the one of these rows
//     row(since)           a row with everything here that a version lacks
//     version()            the current version
//     take(rows)           applies rows that another tab may have saved; returns those that must stay as they are
//     waiting(rows)        own edits, also those in rows, that no node is known to have: [{ agent, end, at, edits }]
//     written()            the entries of this device's agents in the version, oldest first
//     meta()               the document's Meta
//     copy(rows, lost, copies)  a recovery copy of one epoch's rows and the lost text; copies: the existing ones
//     changed()            a write succeeded or failed
//     failed(error)        the storage refused, or does not answer
//     gone(replica)        everything saved of a replica, by other tabs too, is now a recovery copy
//
// A replica of a document is one epoch of it in one cluster: { epoch, clusters }, as in replica.js.
import { hold } from "../emitter.js";
import { rowsIn, sameEpoch } from "../epochs.js";
import { Confirmed } from "./confirmed_version.js";
import { checkedSaved } from "./damaged_rows.js";

/** @import { Replication } from "../replication.js" */
/** @import { Row, Storage } from "../types.js" */

const ROWS_MAX = 400; // above this many stored rows, they are merged into one
const AGENTS_MAX = 64; // of this device that merged rows remember: a renewal leaves out only recent edits
const SINCE_BYTES_MAX = 4096; // above this version size, rows are stored unmerged: the delta is slow to compute
const TAIL_BYTES_MAX = 65536; // also merge when the rows after the first exceed this, and half the size of the first
const OWN_MS = 250; // between transactions with own edits
const BEHIND_EDIT_MS = 40; // nothing is written for this long after an edit
const OWN_MAX_MS = 500; // the longest that own edits wait, however fast the user types
const OTHERS_MS = 500;
const META_MS = { meta: 2000, acked: 500 }; // acks that a crash loses show as unsent on the next visit
const USED_MS = 86400000; // how often to record that the document is in use
const RESPONSE_MS = 10000; // a storage that doesn't answer within this time has failed
const RETRY_MS = 1000; // after a failure; doubles
const RETRY_MAX_MS = 60000; // up to this

/** @type {(row: Row, replica: { epoch: Uint8Array | null, clusters: string[] }) => boolean} */
const isOf = ({ epoch, cluster }, replica) =>
  sameEpoch(epoch, replica.epoch) && (!cluster || replica.clusters.includes(cluster));

/**
 * Waits for a storage's answer, with a timeout: in a damaged browser profile, the answer may never come.
 * @template T
 * @param {T} response
 * @returns {Promise<Awaited<T>>}
 */
export function inTime(response, ms = RESPONSE_MS) {
  let timer = 0;
  /** @type {Promise<never>} */
  const late = new Promise((_, fail) => (timer = setTimeout(fail, ms, new Error("the storage does not answer"))));
  timer.unref?.();
  return Promise.race([response, late]).finally(() => clearTimeout(timer));
}

export class Persistence {
  /** @type {Storage} */
  #store;
  /** @type {string} */
  #name;
  /** @type {Replication} */
  #document;
  /** @type {Row[]} */
  #rows = []; // waiting to be saved
  /** @type {Uint8Array | null} */
  #since = null; // a version that the storage has; null if the storage may be missing something
  /** @type {{ epoch: Uint8Array | null, clusters: string[], copy: object, saved: boolean }[]} */
  #lost = []; // replicas to turn into recovery copies
  /** @type {Promise<void> | null} */
  #writing = null;
  /** @type {Promise<void> | null} */
  #urgentWrite = null; // the extra write that saveNow() started
  #broken = false; // the last write failed, so the storage may be incomplete
  #reported = false; // the failure has been reported
  #stale = false; // another tab removed rows that future rows depend on
  #lacksEpoch = false; // the epoch is known, but saved rows may not have it yet
  #due = false; // a write is due now
  #written = -OWN_MS; // when own edits were last written
  #edited = 0; // when the latest own edit was made
  #firstEdited = 0; // when the oldest unsaved one was made
  #metaDue = false;
  #unsent = false; // the saved meta is known to say that there are unsent edits
  /** @type {Record<string, number | undefined>} */
  #timers = {};
  #retryMs = RETRY_MS;
  #madeRoom = false; // since the last successful write
  #count = 0; // rows in the storage
  /** @type {{ by: bigint, bytes: number, version: Uint8Array } | null} */
  #first = null; // the first stored row; by and bytes identify it
  #tailBytes = 0; // size of the other rows
  #confirmed = new Confirmed([]);
  #closed = false;

  /**
   * @param {Storage} store
   * @param {string} name
   * @param {Replication} document the host, see above
   */
  constructor(store, name, document) {
    this.#store = store;
    this.#name = name;
    this.#document = document;
  }

  /** Whether all own edits are saved. */
  get idle() {
    return (
      !this.#broken &&
      this.#writing === null &&
      this.#urgentWrite === null &&
      this.#rows.every(({ own }) => own.length === 0)
    );
  }

  /** Whether the last write failed. */
  get broken() {
    return this.#broken;
  }

  /** Whether saveEpoch() has neither finished nor failed. */
  get isSavingEpoch() {
    return this.#lacksEpoch && !this.#broken;
  }

  /** The epoch has become known. Saves the whole document again with it. */
  saveEpoch() {
    this.#lacksEpoch = true;
    this.invalidate(true);
  }

  /** Records the rows that were loaded. version: the document's version after the first of them. */
  note(rows, version) {
    this.#confirmed = new Confirmed(rows);
    for (const row of rows) this.#counted(row);
    this.#since = this.#document.version();
    if (rows.length === 0) return;
    this.#startsWith(rows[0], version);
    this.touch();
  }

  /** @param {Row} row */
  add(row) {
    this.#rows.push(row);
    if (row.own.length === 0) {
      this.#schedule("others", OTHERS_MS);
      return;
    }
    this.#edited = performance.now();
    if (!this.#timers.own) this.#firstEdited = this.#edited;
    this.#schedule("own", this.#ownMs);
  }

  /** The added row depends on edits that have not arrived, so no version covers it. Store it unmerged. */
  saveUnmerged() {
    this.#since = null;
  }

  /** The meta has changed; schedules a write. what: "acked" if the change is that a node acked edits. */
  touch(what = "meta") {
    this.#schedule(what, META_MS[what]);
  }

  /** Another tab removed the saved rows. Saves the whole document again, either now or with the next row. */
  invalidate(now) {
    this.#stale = true;
    if (now && !this.#broken) this.#start();
  }

  /** A replica has ended: turns its saved and unsaved rows into a recovery copy. copy: the content in memory. */
  archive({ epoch, clusters }, copy) {
    // If everything is saved, another tab may have made the copy already.
    const lost = { epoch, clusters, copy, saved: this.idle && this.#rows.length === 0 };
    this.#rows = this.#rows.filter((row) => !isOf(row, lost));
    this.#since = null;
    this.#confirmed = new Confirmed([]);
    this.#lost.push(lost);
    this.#start();
  }

  /** The page may close at any moment, so write now, without waiting for a write in progress. */
  saveNow() {
    const isLost = (row) => this.#lost.some((lost) => isOf(row, lost)); // even if it was saved
    this.#makeMetaDue();
    if ((this.#rows.length === 0 && !this.#metaDue) || this.#broken || this.#rows.some(isLost)) return;
    const append = this.#append().catch((error) => this.refused(error));
    const write = Promise.all([this.#urgentWrite, append]).then(() => {
      if (this.#urgentWrite !== write) return;
      this.#urgentWrite = null;
      this.#document.changed();
    });
    this.#urgentWrite = write;
  }

  /** Settles when everything is saved, or saving has failed. */
  async settled() {
    if (this.#broken || this.#rows.length > 0 || this.#metaDue) this.#start();
    while (this.#writing ?? this.#urgentWrite) await (this.#writing ?? this.#urgentWrite);
  }

  /** Makes one last attempt to save, then stops. */
  async close() {
    this.#makeMetaDue();
    await this.settled();
    this.#closed = true;
    for (const timer of Object.values(this.#timers)) clearTimeout(timer);
  }

  // --------------------------------------------------------------------------------------------------------- inside

  // Otherwise, edits that a node already has would show as unsent on the next visit.
  #makeMetaDue() {
    this.#metaDue ||= Boolean(this.#timers.meta || this.#timers.acked);
  }

  #counted({ delta }) {
    if (this.#count++ > 0) this.#tailBytes += delta.length;
  }

  #startsWith({ by, delta }, version) {
    this.#first = { by, bytes: delta.length, version };
  }

  // Takes the queued rows, merged into one if that is cheap.
  #take() {
    const rows = this.#rows;
    this.#rows = [];
    if (this.#since === null || this.#since.length > SINCE_BYTES_MAX) return rows;
    const row = this.#document.row(this.#since);
    if (row.delta.length === 0) return rows; // the previous write included them
    this.#since = this.#document.version();
    return [{ ...row, own: rows.flatMap(({ own }) => own) }];
  }

  // Time until own edits should be written.
  get #ownMs() {
    const wished = Math.max(this.#edited + BEHIND_EDIT_MS, this.#written + OWN_MS);
    return Math.min(wished, this.#firstEdited + OWN_MAX_MS) - performance.now();
  }

  // Starts the named timer, unless it is already running.
  #schedule(name, ms) {
    this.#timers[name] ??= setTimeout(() => {
      this.#timers[name] = undefined;
      this.#metaDue ||= name !== "own" && name !== "others";
      if (name === "own" && this.#ownMs > 1) this.#schedule(name, this.#ownMs);
      else if (!this.#timers.own && !this.#broken) this.#start(); // else it is written with the next own edits
    }, ms);
  }

  #start() {
    if (this.#closed) return;
    this.#due = true;
    clearTimeout(this.#timers.retry);
    this.#writing ??= this.#write().finally(() => {
      this.#writing = null;
      this.#document.changed();
    });
  }

  async #write() {
    try {
      while (this.#due) {
        this.#due = false;
        while (this.#lost.length > 0) await this.#writeCopy(this.#lost[0]);
        if (this.#broken || this.#stale || this.#count > ROWS_MAX || this.#hasLongTail) await this.#rewrite();
        else if (this.#rows.length > 0 || this.#metaDue) await this.#append();
      }
      this.#retryMs = RETRY_MS;
      this.#madeRoom = this.#reported = false;
    } catch (error) {
      // Browsers may take a while to free space, so evict more only after the longest retry delay.
      if (/^Quota/.test(error) && (!this.#madeRoom || this.#retryMs === RETRY_MAX_MS)) {
        this.#madeRoom = this.#broken = this.#due = true;
        this.#retryMs = RETRY_MS;
        await inTime(this.#store.makeRoom?.(this.#name, this.#document.row().delta.length)).catch(() => {});
        return this.#write();
      }
      this.refused(error);
    }
  }

  /** The storage failed. Keeps everything in memory and retries. Reports the error once, until the storage recovers. */
  refused(error) {
    this.#broken = true;
    clearTimeout(this.#timers.retry);
    if (!this.#closed) {
      this.#timers.retry = setTimeout(() => this.#start(), this.#retryMs);
      this.#timers.retry.unref?.();
      this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MAX_MS);
    }
    if (!this.#reported) this.#document.failed(error);
    this.#reported = true;
  }

  get #hasLongTail() {
    return this.#tailBytes > Math.max(TAIL_BYTES_MAX, (this.#first?.bytes ?? 0) / 2);
  }

  // Writes the queued rows, and the meta if due, in one transaction. After a failure, the next write saves everything.
  async #append() {
    const rows = this.#take();
    const isEdited = rows.some(({ own }) => own.length > 0);
    this.#metaDue ||= (rows.length > 0 && Boolean(this.#timers.acked)) || (isEdited && !this.#unsent);
    this.#metaDue ||= this.#count === 0 && Boolean(this.#timers.meta); // a long version belongs in the first row
    const meta = this.#metaDue && this.#lost.length === 0 ? this.#metaWith(rows) : null;
    if (isEdited) this.#written = performance.now();
    if (meta !== null) this.#noted(meta);
    const hadRows = await inTime(this.#store.append(this.#name, rows, meta));
    if (hadRows === false && this.#count > 0) this.invalidate(true); // the document was evicted to make room
    for (const row of rows) this.#counted(row);
  }

  #metaWith(newRows) {
    return this.#confirmed.split(this.#document.meta(), newRows);
  }

  // Called when the meta is being written.
  #noted({ unsent = false }) {
    this.#unsent = unsent;
    this.#metaDue = false;
    for (const name of Object.keys(META_MS)) {
      clearTimeout(this.#timers[name]);
      this.#timers[name] = undefined;
    }
    this.#schedule("used", USED_MS);
    this.#timers.used?.unref?.();
  }

  // Replaces the stored rows with one row, or with two if the first still holds most of the data. Rows that another tab
  // saved and this tab has not seen are applied first.
  async #rewrite() {
    /** @type {Row[]} */
    let made = [];
    let hasEpoch = false;
    await inTime(
      this.#store.replace(this.#name, (saved) =>
        hold(() => {
          const { meta, rows } = checkedSaved(saved);
          if (this.#lost.length > 0) return { meta, rows }; // a replica has ended meanwhile, so its copy comes first
          const ours = this.#document.ours(rows);
          const epoch = this.#document.epoch(ours);
          const mine = rowsIn(ours, epoch);
          const first = this.#broken || this.#stale || this.#hasLongTail || !this.#isFirst(mine[0]) ? null : mine[0];
          const unread = this.#document.take(first === null ? mine : mine.slice(1));
          const own = this.#document.waiting(mine);
          const row = this.#document.row(first && this.#first?.version);
          made = (first ? [{ ...first, own: [] }, row] : [row]).filter(({ delta }) => delta.length > 0);
          const agents = [...this.#document.written().keys()].slice(-AGENTS_MAX);
          if (made.length > 0) Object.assign(made[made.length - 1], { own }, agents.length > 0 && { agents });
          hasEpoch = epoch !== null;
          this.#since = this.#document.version();
          if (first === null) this.#startsWith(row, this.#since);
          this.#rows = []; // the new row includes them
          this.#metaDue = this.#unsent = false;
          this.#confirmed = new Confirmed(made);
          return {
            meta: this.#metaWith(made.slice(first ? 1 : 0)),
            rows: [...made, ...unread, ...rows.filter((each) => !mine.includes(each))],
          };
        }),
      ),
    );
    if (this.#lost.length > 0) return;
    this.#broken = false;
    this.#lacksEpoch &&= !hasEpoch;
    this.#stale = this.#lacksEpoch;
    this.#count = 0;
    this.#tailBytes = 0;
    for (const row of made) this.#counted(row);
  }

  #isFirst(row) {
    return (
      this.#first !== null && row !== undefined && row.by === this.#first.by && row.delta.length === this.#first.bytes
    );
  }

  async #writeCopy(lost) {
    const { epoch, copy, saved } = lost;
    const copies = await inTime(this.#store.copies(this.#name));
    await inTime(
      this.#store.replace(this.#name, (stored) => {
        const { meta, rows } = checkedSaved(stored);
        const over = this.#document.ours(rows, lost).filter((row) => sameEpoch(row.epoch, epoch));
        const known = over.length === 0 && saved; // another tab made the copy
        const none = known || (over.length === 0 && copy.delta === undefined); // nothing in memory either
        return {
          meta: known ? meta : null,
          rows: rows.filter((row) => !over.includes(row)),
          copy: none ? null : this.#document.copy(over, copy, copies),
        };
      }),
    );
    this.#lost.shift();
    this.#document.gone(lost);
    this.#first = null;
    this.#count = 0;
    this.#tailBytes = 0;
  }
}
