// SPDX-License-Identifier: MIT
// The text of a document. Positions and lengths count UTF-16 units, as in every JavaScript string. A position inside a
// surrogate pair, or a text with half a pair, throws a RangeError and changes nothing.

import { Unwrapped } from "./emitter.js";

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
    throw new RangeError(`weft: ${place} is outside the text or inside a surrogate pair`);
  }
}

export class Text extends Unwrapped {
  // doc(): returns the core's document, or throws. edit(call): call(doc) changes it and returns { index, deleted, text
  // }. on(listener): listens for changes.
  constructor({ doc, edit, on }) {
    super();
    Object.assign(this, { docOf: doc, edit, listen: on });
    this.cached = null;
  }

  get length() {
    return this.docOf().length;
  }

  toString() {
    this.cached ??= this.docOf().text();
    return this.cached;
  }

  insert(index, text) {
    this.replace(index, 0, text);
  }

  delete(index, length) {
    this.replace(index, length, "");
  }

  /** Replaces `deleted` units at `index` with `text`. */
  replace(index, deleted, text) {
    checkText(text);
    this.edit((doc) => {
      if (deleted !== 0) inRange(() => doc.delete(index, deleted), index, deleted);
      if (text.length > 0) inRange(() => doc.insert(index, text), index, 0);
      return { index, deleted, text };
    });
  }

  /** Listens to "change": { changes: [{ index, deleted, text }], origin, source }. Apply the changes in order. */
  on(event, listener) {
    if (event !== "change") throw new RangeError(`weft: text has no event ${event}; use "change"`);
    return this.listen(listener);
  }

  // Drops the cached text after a change.
  forget() {
    this.cached = null;
  }
}
