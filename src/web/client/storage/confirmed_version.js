// SPDX-License-Identifier: MIT
// The meta has the version that a node last confirmed, and is written after almost every key. The version of an old
// document is long, so rows hold most of it, each what is new since the rows before. The meta then has only the rest.
import { beyond, covers, readVersion, sharedVersion, writeVersion } from "../version_vectors.js";

/** @import { Meta, Row } from "../types.js" */
/** @import { Vector } from "../version_vectors.js" */

const WHOLE_BYTES_MAX = 128; // a shorter version stays in the meta
const REST_AGENTS_MAX = 2; // more of them move to a row

/** @param {(Uint8Array | null | undefined)[]} versions */
function unionOf(versions) {
  /** @type {Vector} */
  const union = new Map();
  try {
    for (const version of versions)
      for (const [agent, next] of version ? readVersion(version) : [])
        if (next > (union.get(agent) ?? 0n)) union.set(agent, next);
  } catch {
    // A row is damaged. With a smaller version, more is sent to the node than it needs.
  }
  return union;
}

/**
 * Returns a saved meta with its whole version.
 * @type {(meta: Meta | null, rows: Row[]) => Meta | null}
 */
export const wholeMeta = (meta, rows) =>
  meta?.partial
    ? { ...meta, version: writeVersion(unionOf([meta.version, ...rows.map((row) => row.confirmed)])) }
    : meta;

/** The part of the version that the saved rows have. */
export class Confirmed {
  /** @type {Vector} */
  #inRows;
  /** @type {{ version: Uint8Array, rest: Vector | null } | null} */
  #last = null; // rest is null if the rows have more, because the node is behind an earlier one

  /** @param {Row[]} rows */
  constructor(rows) {
    this.#inRows = unionOf(rows.map((row) => row.confirmed));
  }

  /**
   * Returns the meta to save together with new rows. May add a part of its version to the last of them.
   * @param {Meta} meta
   * @param {Row[]} rows
   * @returns {Meta}
   */
  split(meta, rows) {
    const version = meta?.version;
    if (!version || version.length <= WHOLE_BYTES_MAX) return meta;
    const vector = sharedVersion(version);
    if (this.#last?.version !== version)
      this.#last = { version, rest: covers(vector, this.#inRows) ? beyond(vector, this.#inRows) : null };
    const { rest } = this.#last;
    if (rest === null) return meta;
    if (rest.size > REST_AGENTS_MAX && rows.length > 0) {
      rows[rows.length - 1].confirmed = writeVersion(rest);
      this.#inRows = vector;
      rest.clear();
    }
    return { ...meta, version: writeVersion(rest), partial: true };
  }
}
