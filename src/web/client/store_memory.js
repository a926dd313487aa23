// SPDX-License-Identifier: MIT
// In-memory storage, for tests and for pages that may not save anything. Every storage has these methods;
// tests/client/parts.mjs checks what they guarantee.
//
//     load(name)            { meta, rows } as saved; for an unknown name meta is null and rows is empty
//     append(name, rows, meta = null)
//                           adds rows, and replaces the meta unless it is null; settles when everything is saved, with
//                           false if there were no rows before
//     replace(name, make)   saves what make({ meta, rows }) returns instead: { meta, rows, copy }, all or nothing
//     copies(name)          recovery copies, oldest first: [{ key, ...copy }]
//     forgetCopy(name, key)
//     names()               of the saved documents; one that ends with U+0001 holds a document's files (files.js)
//     unsentNames()         optional: only the names whose meta does not say `unsent: false`
//     remove(name)          with its copies
//     close()
//     makeRoom(name, bytes)
//                           only where space may run out: removes documents until these bytes are free, those that were
//                           not opened for the longest time first. It keeps this document, recovery copies, documents
//                           opened within a week, and those with edits that no node has
//
// A row is { cluster, at, epoch, delta, own, by }, in the order in which they came:
//     cluster   id of the cluster whose document it is; undefined if no node has named one yet
//     at        URL of a node, the first that the page knew
//     epoch     null if none was known
//     own       this device's edits at the end of the delta, [{ agent, end, at, edits }]: their agent, the seq after
//               them, when they were made (ms) and how many they are
//     by        the agent of the replica that saved the row
// A meta is { cluster, token, version, acked, seen, used, disks, unsent }. acked has edits that a node has beyond the
// version; disks is how many are known to have the version. Storages keep rows and metas as they get them: do not
// change them afterwards.

const COPIES_MAX = 32; // per document; the oldest are deleted

export class MemoryStore {
  constructor() {
    this.documents = new Map();
    this.keys = 0;
    this.persistent = false;
  }

  of(name) {
    if (!this.documents.has(name)) this.documents.set(name, { meta: null, rows: [], copies: [] });
    return this.documents.get(name);
  }

  async load(name) {
    const { meta, rows } = this.of(name);
    return { meta, rows: [...rows] };
  }

  async append(name, rows, meta = null) {
    const saved = this.of(name);
    saved.meta = meta ?? saved.meta;
    return saved.rows.push(...rows) > rows.length;
  }

  async replace(name, make) {
    const saved = this.of(name);
    const { meta, rows, copy = null } = make({ meta: saved.meta, rows: [...saved.rows] });
    Object.assign(saved, { meta, rows });
    if (copy !== null) saved.copies = [...saved.copies, { key: ++this.keys, ...copy }].slice(-COPIES_MAX);
  }

  async copies(name) {
    return [...this.of(name).copies];
  }

  async forgetCopy(name, key) {
    const saved = this.of(name);
    saved.copies = saved.copies.filter((copy) => copy.key !== key);
  }

  async names() {
    return [...this.documents].filter(([, { rows }]) => rows.length > 0).map(([name]) => name);
  }

  async remove(name) {
    this.documents.delete(name);
  }

  close() {}
}
