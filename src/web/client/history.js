// SPDX-License-Identifier: MIT
// A document's history. The methods are in past.js, which is loaded on first use, like the complete core.
import { Unwrapped } from "./emitter.js";

const CALLS = [
  "open",
  "textAt",
  "jsonAt",
  "blame",
  "authors",
  "diff",
  "restore",
  "moments",
  "versions",
  "label",
  "unlabel",
  "times",
];

export class History extends Unwrapped {
  #document;
  #past = null; // a promise of a Past

  // document: the WeftDocument. loadCore() resolves to a Core for the complete module.
  constructor(document, loadCore) {
    super();
    this.#document = document;
    const load = () => import("./past.js").then(({ Past }) => new Past(document, loadCore));
    for (const name of CALLS) {
      this[name] = async (...rest) => {
        const loading = (this.#past ??= load());
        loading.catch(() => (this.#past = null)); // the next call tries again
        return (await loading)[name](...rest);
      };
    }
  }

  /** The current version. */
  get now() {
    return this.#document.version();
  }

  close() {
    this.#past?.then(
      (past) => past.close(),
      () => {},
    );
  }
}
