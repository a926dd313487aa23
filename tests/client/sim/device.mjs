// SPDX-License-Identifier: MIT
// A browser profile. Its storage behaves like IndexedDB: the transactions of all its tabs run one after the other, each
// takes time, and each is all or nothing.
const EMPTY = { meta: null, rows: [], copies: [] };
const COPIES_MAX = 32;

export class Device {
  #world;
  #queue = []; // transactions; the first one is running
  #keys = 0;
  records = new Map(); // name -> { meta, rows, copies }; a record is replaced, never changed
  offlineUntil = 0;
  failsUntil = 0; // writes are aborted
  hangsUntil = 0; // no transaction starts

  constructor(world, name) {
    this.#world = world;
    this.name = name;
  }

  /** Returns the `storage` option for a page. */
  storageFor(page) {
    const read = (name, get) => this.#transact(page, "read", name, (record) => ({ result: get(record) }));
    const write = (kind, name, change) => this.#transact(page, kind, name, change);
    return {
      persistent: true,
      load: (name) => read(name, ({ meta, rows }) => ({ meta, rows: [...rows] })),
      copies: (name) => read(name, ({ copies }) => [...copies]),
      names: () => read("", () => [...this.records.keys()]),
      append: (name, rows, meta = null) =>
        write("append", name, (old) => ({
          record: { ...old, meta: meta ?? old.meta, rows: [...old.rows, ...rows] },
          result: old.rows.length > 0,
        })),
      replace: (name, make) =>
        write("replace", name, (old) => {
          const { meta, rows, copy } = make({ meta: old.meta, rows: [...old.rows] });
          const copies = copy ? [...old.copies, { key: ++this.#keys, ...copy }].slice(-COPIES_MAX) : old.copies;
          return { record: { meta, rows, copies } };
        }),
      forgetCopy: (name, key) =>
        write("forgetCopy", name, (old) => ({
          record: { ...old, copies: old.copies.filter((copy) => copy.key !== key) },
        })),
      close() {},
    };
  }

  #transact(page, kind, name, run) {
    return new Promise((resolve, reject) => {
      if (page.gone) reject(new Error("the page is gone"));
      else if (this.#queue.push({ page, kind, name, run, resolve, reject }) === 1) this.#start();
    });
  }

  #start() {
    const world = this.#world;
    const { page, kind, name, run, resolve, reject } = this.#queue[0];
    // Only an append is complete when it is requested. Any other transaction needs its page until it commits.
    const isAborted = () => page.gone && (kind !== "append" || page.crashed);
    const finish = (error, { record, result } = {}) => {
      if (kind !== "read") world.log(`${page.name}: ${kind} of ${name} ${error ? "fails" : "is stored"}`);
      if (!error && record) this.records.set(name, record);
      if (!error && record?.rows.at(-1)?.epoch) page.datedRecords.add(name);
      if (error) reject(error);
      else resolve(result);
      this.#queue.shift();
      if (this.#queue.length > 0) this.#start();
    };
    world.after(Math.max(this.hangsUntil - Date.now(), world.delay("storage")), () => {
      if (isAborted()) return finish(new Error("aborted"));
      let outcome;
      try {
        outcome = run(this.records.get(name) ?? EMPTY);
      } catch (error) {
        return finish(error);
      }
      return world.after(world.delay("storage"), () => {
        const isFull = outcome.record && Date.now() < this.failsUntil;
        const error = isFull ? new DOMException("no space", world.pick(["QuotaExceededError", "UnknownError"])) : null;
        finish(isAborted() ? new Error("aborted") : error, outcome);
      });
    });
  }
}
