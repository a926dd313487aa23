// SPDX-License-Identifier: MIT
// The text of a document. Positions and lengths count UTF-16 units, as in every JavaScript string. A position inside a
// surrogate pair, or a text with half a pair, throws a RangeError and changes nothing.

import { Unwrapped } from "./emitter.js";

/** @import { Document } from "../core/core.js" */
/** @import { Change, ChangeEvent } from "./types.js" */

const LONE_SURROGATE = /[\ud800-\udfff]/u; // with the u flag, a whole pair does not match

function checkText(text) {
  if (typeof text !== "string") throw new TypeError(`weft: text must be a string, not ${typeof text}`);
  if (LONE_SURROGATE.test(text)) throw new RangeError("weft: the text has half of a surrogate pair");
}

// Calls the core; a position that it refuses is the caller's mistake.
function inRange(call, index, count) {
  try {
    return call();
  } catch (error) {
    if (error.status !== "RANGE") throw error;
    const place = count > 0 ? `${index} to ${index + count}` : index;
    throw new RangeError(`weft: ${place} is outside the text or inside a surrogate pair`, { cause: error });
  }
}

export class Text extends Unwrapped {
  /** @type {ConstructorParameters<typeof Text>[0]} */
  #host;
  /** @type {string | null} */
  #cached = null;

  /**
   * @internal
   * @param {object} host
   * @param {() => Document} host.doc returns the core's document, or throws
   * @param {(call: (doc: Document) => Change) => void} host.edit makes `call` an edit
   * @param {(listener: (event: ChangeEvent) => void) => () => void} host.on listens for changes
   */
  constructor(host) {
    super();
    this.#host = host;
  }

  get length() {
    return this.#host.doc().length;
  }

  toString() {
    this.#cached ??= this.#host.doc().text();
    return this.#cached;
  }

  /**
   * @param {number} index
   * @param {string} text
   */
  insert(index, text) {
    this.replace(index, 0, text);
  }

  /**
   * @param {number} index
   * @param {number} length
   */
  delete(index, length) {
    this.replace(index, length, "");
  }

  /**
   * Replaces `deleted` units at `index` with `text`.
   * @param {number} index
   * @param {number} deleted
   * @param {string} text
   */
  replace(index, deleted, text) {
    checkText(text);
    this.#host.edit((doc) => {
      if (deleted !== 0) inRange(() => doc.delete(index, deleted), index, deleted);
      if (text.length > 0) inRange(() => doc.insert(index, text), index, 0);
      return { index, deleted, text };
    });
  }

  /**
   * Listens for changes. Returns a function that removes the listener.
   * @param {"change"} event
   * @param {(event: ChangeEvent) => void} listener
   */
  on(event, listener) {
    if (event !== "change") throw new RangeError(`weft: text has no event ${event}; use "change"`);
    return this.#host.on(listener);
  }

  /**
   * Drops the cached text after a change.
   * @internal
   */
  forget() {
    this.#cached = null;
  }
}
