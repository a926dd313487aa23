// SPDX-License-Identifier: MIT
// In-memory storage, for tests and for pages that may not save anything. Storage in types.js says what the methods of
// every storage guarantee, and tests/client/parts.mjs checks that. Don't change rows and metas after storing them.

/** @import { Copy, Meta, Row, Saved } from "../types.js" */

const COPIES_MAX = 32; // per document; the oldest are deleted

/** A Storage in memory. */
export class MemoryStore {
  persistent = false;
  /**
   * @internal
   * @type {Map<string, Saved & { copies: (Copy & { key: number })[] }>}
   */
  documents = new Map();
  /** @internal */
  keys = 0;

  /**
   * @internal
   * @param {string} name
   */
  of(name) {
    const saved = this.documents.get(name) ?? { meta: null, rows: [], copies: [] };
    this.documents.set(name, saved);
    return saved;
  }

  /**
   * @param {string} name
   * @returns {Promise<Saved>}
   */
  async load(name) {
    const { meta, rows } = this.of(name);
    return { meta, rows: [...rows] };
  }

  /**
   * @param {string} name
   * @param {Row[]} rows
   * @param {Meta | null} meta
   */
  async append(name, rows, meta = null) {
    const saved = this.of(name);
    saved.meta = meta ?? saved.meta;
    return saved.rows.push(...rows) > rows.length;
  }

  /**
   * @param {string} name
   * @param {(saved: Saved) => Saved & { copy?: Copy | null }} make
   */
  async replace(name, make) {
    const saved = this.of(name);
    const { meta, rows, copy = null } = make({ meta: saved.meta, rows: [...saved.rows] });
    Object.assign(saved, { meta, rows });
    if (copy !== null) saved.copies = [...saved.copies, { key: ++this.keys, ...copy }].slice(-COPIES_MAX);
  }

  /** @param {string} name */
  async copies(name) {
    return [...this.of(name).copies];
  }

  /**
   * @param {string} name
   * @param {number} key
   */
  async forgetCopy(name, key) {
    const saved = this.of(name);
    saved.copies = saved.copies.filter((copy) => copy.key !== key);
  }

  async names() {
    return [...this.documents].filter(([, { rows }]) => rows.length > 0).map(([name]) => name);
  }

  /** @param {string} name */
  async remove(name) {
    this.documents.delete(name);
  }

  close() {}
}
