// SPDX-License-Identifier: MIT
// Implements doc.history with the complete core. A version is an encoded version vector (docs/internals/crdt.md), as
// bytes or as the string that nodes use; a time or a label also works. Getting the text of a version needs no replay.
import { blameAt, diff, labelsOf, people, restore, textAt } from "../../core/history.js";
import { authorName } from "../author.js";
import { bytesOfHex } from "../bytes.js";
import { Moments } from "./group_edits.js";
import { describeMoments } from "./moment_descriptions.js";
import { LATER, runsOf, UNDELETE } from "./split_log.js";
import { readVersion, sharedVersion, writeVersion } from "../version_vectors.js";
import { whoWrote } from "./agent_names.js";
import { hex } from "../connection/wire.js";
import { inTime } from "../storage/persistence.js";

/** @import { Core, Document } from "../../core/core.js" */
/** @import { Label, Times } from "./history.js" */
/** @import { At, WeftDocument } from "../types.js" */

const RESPONSE_MS = 15000; // on a silent network, versions are listed without times and names after this long
const OFFLINE_MS = 2000; // or after this, if the connection is known to be lost

// Parses a node's version string. Returns null if it is not one, in which case it may be a label.
function parseVersion(text) {
  const bytes = bytesOfHex(text.split("@")[0]);
  try {
    return bytes.length > 0 && hex(writeVersion(readVersion(bytes))) === hex(bytes) ? bytes : null;
  } catch {
    return null;
  }
}

// The version that had arrived by a given second. Nodes' clocks differ, so edits that depend on later ones are omitted.
function versionAt(second, log, times) {
  const came = new Map(
    Object.entries(times).map(([agent, steps]) => {
      const later = steps.findIndex((step) => step[1] > second);
      return [BigInt(`0x${agent}`), later === 0 ? 0 : steps.at(later < 0 ? -1 : later - 1)[0]];
    }),
  );
  const version = new Map();
  const stopped = new Set();
  for (const { agent, seq, other, from, to, kind, atoms, backward } of runsOf(log)) {
    if (stopped.has(agent)) continue;
    let count = Math.min((came.get(agent) ?? 0) - seq, atoms);
    if (kind <= UNDELETE && other !== 0n && other !== agent) {
      const held = Number(version.get(other) ?? 0n);
      if (from === to || backward) count = to < held ? count : 0;
      else count = Math.min(count, held - from);
    }
    if (count > 0) version.set(agent, BigInt(seq + count));
    if (count < atoms) stopped.add(agent);
  }
  return writeVersion(version);
}

export class HistoryImpl {
  /** @type {WeftDocument} */
  #document;
  /** @type {() => Promise<Core>} */
  #loadCore;
  /** @type {Core} */
  #core; // set by open()
  /** @type {{ doc: Document, epoch: Uint8Array, log?: Uint8Array, who?: Map<bigint, string> } | null} */
  #copy = null; // the document in the complete core, and what has been read from it

  /**
   * @param {WeftDocument} document
   * @param {() => Promise<Core>} loadCore loads the complete core
   */
  constructor(document, loadCore) {
    this.#document = document;
    this.#loadCore = loadCore;
  }

  /**  */
  async open() {
    this.#core ??= await this.#loadCore();
    this.#follow();
  }

  /** @param {At} at */
  async textAt(at) {
    const version = await this.#find(at);
    return textAt(this.#current.doc, version);
  }

  /** @param {At} at */
  async jsonAt(at) {
    const version = await this.#find(at);
    this.#current.doc.withVersion("rich_json_at", version);
    return JSON.parse(this.#core.text(0));
  }

  /** @param {At} at */
  async blame(at = this.#document.version()) {
    const version = await this.#find(at);
    return blameAt(this.#current.doc, version).map(({ agent, index, length }) => ({ agent, index, length }));
  }

  /**  */
  async authors() {
    await this.open();
    return this.#authors();
  }

  /**
   * @param {At} before
   * @param {At} after
   */
  async diff(before, after = this.#document.version()) {
    const from = await this.#find(before);
    const to = await this.#find(after);
    return diff(this.#current.doc, from, to);
  }

  /** @param {At} at */
  async restore(at) {
    const version = await this.#find(at);
    this.#document.editElsewhere((agent) => {
      const doc = this.#follow();
      doc.setAgent(agent);
      const from = doc.nextSeq(agent);
      restore(doc, version);
      this.#copy = { doc, epoch: this.#current.epoch };
      return doc.nextSeq(agent) === from ? null : doc.deltaOwn(agent, from);
    });
  }

  /**  */
  async moments({ pauseMs = 0 } = {}) {
    const waitMs = this.#document.status === "connected" ? RESPONSE_MS : OFFLINE_MS;
    const [times, labels] = await Promise.all([
      inTime(this.times(), waitMs).then(
        (response) => response.times,
        () => null,
      ),
      inTime(this.#labels(), waitMs).catch(() => []),
      this.open(),
    ]);
    this.#follow();
    const now = readVersion(this.#current.doc.version());
    const moments = new Moments(
      this.#runs(),
      times ?? {},
      now,
      labels.map(({ version }) => sharedVersion(version)),
    );
    // Edits without a time from a node are from this device, or have only just arrived.
    const sent = this.#document.pending.oldestMs || Date.now();
    const timeOf = ({ second }) =>
      times === null || second === 0 ? null : new Date(second === LATER ? sent : second * 1000);
    return describeMoments(moments, { who: this.#authors(), labels, timeOf, pauseMs });
  }

  /** @returns {Promise<{ versions: Label[] }>} */
  versions() {
    return this.#request("versions");
  }

  /**
   * @param {string} name
   * @param {At} at
   */
  async label(name, at = this.#document.version()) {
    await this.#document.flush({ level: "durable" });
    const version =
      typeof at === "string" && parseVersion(at) !== null
        ? at
        : `${hex(await this.#find(at))}@${hex(this.#document.epoch)}`;
    await this.#name(name, "POST", version);
  }

  /** @param {string} name */
  unlabel(name) {
    return this.#name(name, "DELETE");
  }

  /** @returns {Promise<{ times: Times }>} */
  times() {
    return this.#request("times");
  }

  close() {
    this.#copy?.doc.destroy();
    this.#copy = null;
  }

  get #current() {
    if (this.#copy === null) throw new Error("weft: the document was destroyed");
    return this.#copy;
  }

  #runs() {
    return (this.#current.log ??= this.#current.doc.bytes("doc_runs"));
  }

  #authors() {
    const copy = this.#current;
    return (copy.who ??= whoWrote(this.#runs(), new Map(people(copy.doc).map(({ agent, name }) => [agent, name]))));
  }

  async #name(name, method, body) {
    const author = encodeURIComponent(authorName(this.#document.author ?? ""));
    await this.#request("versions", `?label=${encodeURIComponent(name)}`, {
      method,
      body,
      headers: author ? { "X-Weft-Author": author } : {},
    });
  }

  async #request(what, query = "", options = {}) {
    const response = await this.#document.http(what + query, options);
    if (response.ok) return response.json();
    const { url, status } = response;
    const { detail } = await response.json().catch(() => ({}));
    throw Object.assign(new Error(`weft: ${url} answered ${status}${detail ? `: ${detail}` : ""}`), { status });
  }

  /**
   * Resolves a version, time or label to the bytes of a version. Also loads the core.
   * @param {At} at
   * @returns {Promise<Uint8Array>}
   */
  async #find(at) {
    await this.open();
    if (at instanceof Date) {
      const { times } = await this.times();
      this.#follow();
      return versionAt(at.getTime() / 1000, this.#runs(), times);
    }
    if (typeof at !== "string") return at;
    const version = parseVersion(at);
    if (version !== null) return version;
    const found = (await this.#labels()).find(({ label }) => label === at);
    if (found === undefined) throw new TypeError(`weft: no version is named “${at}”`);
    this.#follow();
    return found.version;
  }

  // A node also knows labels that were set just now. The document has the versions that a node leaves out.
  async #labels() {
    const [response] = await Promise.all([this.versions().catch(() => null), this.open()]);
    const own = response?.versions.every(({ version }) => version) ? [] : labelsOf(this.#follow());
    return (
      response?.versions.flatMap(({ label, version }) =>
        version ? { label, version: bytesOfHex(version.split("@")[0]) } : own.filter((each) => each.label === label),
      ) ?? own
    );
  }

  // Brings the copy up to date with the document, and returns it.
  #follow() {
    const { name, epoch } = this.#document;
    if (String(epoch) !== String(this.#copy?.epoch)) this.close();
    const { doc } = (this.#copy ??= { doc: this.#core.create({ name, epoch }), epoch });
    const delta = this.#document.deltaSince(doc.version());
    if (delta.length === 0) return doc;
    doc.apply(delta, { patches: false });
    this.#copy = { doc, epoch };
    return doc;
  }
}
