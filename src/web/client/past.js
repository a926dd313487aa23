// SPDX-License-Identifier: MIT
// Implements doc.history with the complete core. A version is an encoded version vector (docs/internals/crdt.md), as
// bytes or as the string that nodes use; a time or a label also works. Getting the text of a version needs no replay.
import { blameAt, diff, people, restore, textAt } from "../core/history.js";
import { authorName } from "./author.js";
import { bytesOfHex } from "./bytes.js";
import { labelsOf } from "./labels.js";
import { Moments } from "./moments.js";
import { describeMoments } from "./moment_descriptions.js";
import { LATER, runsOf, UNDELETE } from "./phrases.js";
import { readVersion, writeVersion } from "./versions.js";
import { whoWrote } from "./who.js";
import { hex } from "./wire.js";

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
      return [BigInt(`0x${agent}`), steps.at(later < 0 ? -1 : later - 1)[0] * (later !== 0)];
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

export class Past {
  // document: the WeftDocument. loadCore() resolves to a Core for the complete module.
  constructor(document, loadCore) {
    Object.assign(this, { document, loadCore });
    this.core = null;
    this.copy = null; // the document in the complete core
    this.log = this.who = null; // cached for the copy on first use
  }

  /** Preloads what the other methods need. Calling it is optional. */
  async open() {
    this.core ??= await this.loadCore();
    this.#follow();
  }

  /** The text at a version. */
  async textAt(at) {
    const version = await this.#find(at);
    return textAt(this.copy, version);
  }

  /** ProseMirror's JSON at a version. */
  async jsonAt(at) {
    const version = await this.#find(at);
    this.copy.withVersion("rich_json_at", version);
    return JSON.parse(this.core.text(0));
  }

  /** Who wrote the text at a version: [{ agent, index, length }], agents as BigInt. */
  async blame(at = this.document.version()) {
    const version = await this.#find(at);
    return blameAt(this.copy, version).map(({ agent, index, length }) => ({ agent, index, length }));
  }

  /** Who wrote: a Map from agents, as BigInt, to names. */
  async authors() {
    await this.open();
    return this.#authors();
  }

  /** What differs between two versions: [{ kind: kept, inserted or deleted, text, agent, ... }]. */
  async diff(before, after = this.document.version()) {
    const versions = [await this.#find(before), await this.#find(after)];
    return diff(this.copy, ...versions);
  }

  /** Restores the text of a version. This counts as the user's own edit, and can be undone. */
  async restore(at) {
    const version = await this.#find(at);
    this.document.editElsewhere((agent) => {
      this.#follow();
      this.copy.setAgent(agent);
      const from = this.copy.nextSeq(agent);
      restore(this.copy, version);
      this.log = this.who = null;
      return this.copy.nextSeq(agent) === from ? null : this.copy.deltaOwn(agent, from);
    });
  }

  /** The moments in which the text was written, newest last. See index.d.ts. */
  async moments({ pauseMs = 0 } = {}) {
    const [times, labels] = await Promise.all([
      this.times().then(
        (response) => response.times,
        () => null,
      ),
      this.#labels(),
      this.open(),
    ]);
    this.#follow();
    const now = readVersion(this.copy.version());
    const moments = new Moments(
      this.#runs(),
      times ?? {},
      now,
      labels.map(({ version }) => readVersion(version)),
    );
    // Edits without a time from a node are from this device, or have only just arrived.
    const sent = this.document.pending.oldestMs || Date.now();
    const timeOf = ({ second }) =>
      times === null || second === 0 ? null : new Date(second === LATER ? sent : second * 1000);
    return describeMoments(moments, { who: this.#authors(), labels, timeOf, pauseMs });
  }

  /** The labelled versions, as the node's HTTP API returns them: [{ label, version (text), ... }]. */
  versions() {
    return this.#request("versions");
  }

  /** Labels a version, in the name of the current author. If the label exists, it moves to this version. */
  async label(name, at = this.document.version()) {
    await this.document.flush({ level: "durable" });
    const version =
      typeof at === "string" && parseVersion(at) !== null
        ? at
        : `${hex(await this.#find(at))}@${hex(this.document.epoch)}`;
    await this.#name(name, "POST", version);
  }

  /** Removes a label. */
  unlabel(name) {
    return this.#name(name, "DELETE");
  }

  /** When edits arrived, as the node's HTTP API reports it. */
  times() {
    return this.#request("times");
  }

  close() {
    this.copy?.destroy();
    this.copy = this.log = this.who = null;
  }

  #runs() {
    return (this.log ??= this.copy.bytes("doc_runs"));
  }

  #authors() {
    return (this.who ??= whoWrote(this.#runs(), new Map(people(this.copy).map(({ agent, name }) => [agent, name]))));
  }

  async #name(name, method, body) {
    const author = encodeURIComponent(authorName(this.document.author ?? ""));
    await this.#request("versions", `?label=${encodeURIComponent(name)}`, {
      method,
      body,
      headers: author ? { "X-Weft-Author": author } : {},
    });
  }

  async #request(what, query = "", options = {}) {
    const response = await this.document.http(what + query, options);
    if (!response.ok) throw new Error(`weft: ${response.url} answered ${response.status}`);
    return response.json();
  }

  // Resolves a version, time or label to the bytes of a version. Also loads the core.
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

  // A node also knows labels that were set just now. Offline, read the labels from the document.
  async #labels() {
    try {
      const { versions } = await this.versions();
      return versions.map(({ label, version }) => ({ label, version: parseVersion(version) }));
    } catch {
      await this.open();
      return labelsOf(this.#runs());
    }
  }

  // Brings the copy up to date with the document.
  #follow() {
    const { epoch } = this.document;
    if (this.copy !== null && String(epoch) !== String(this.epoch)) this.close();
    if (this.copy === null) {
      this.copy = this.core.create({ name: this.document.name, epoch });
      this.epoch = epoch;
    }
    const delta = this.document.deltaSince(this.copy.version());
    if (delta.length === 0) return;
    this.copy.apply(delta, { patches: false });
    this.log = this.who = null;
  }
}
