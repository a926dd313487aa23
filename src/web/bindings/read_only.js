// SPDX-License-Identifier: MIT
// Editors are read-only while their user may not write in the document.

/** @import { WeftDocument } from "../client/index.js" */

/**
 * Whether a document's user may write in it.
 * @param {WeftDocument} doc
 */
export const mayWrite = ({ access }) => !["none", "view", "read", "comment"].includes(access);

/**
 * Calls lock() whenever the user may not write; lock() returns a function that unlocks. Returns a function that stops
 * watching.
 *
 * @param {WeftDocument} doc
 * @param {() => () => void} lock
 */
export function lockWhileForbidden(doc, lock) {
  /** @type {(() => void) | null} */
  let unlock = null;
  const look = () => {
    if (mayWrite(doc) === (unlock === null)) return;
    if (unlock === null) unlock = lock();
    else {
      unlock();
      unlock = null;
    }
  };
  const stop = doc.on("access", look);
  look();
  return () => {
    stop();
    unlock?.();
  };
}

/**
 * Whether a document's user may write comments.
 * @param {WeftDocument} doc
 */
export const mayComment = (doc) => doc.access === "comment" || mayWrite(doc);
