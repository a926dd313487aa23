// SPDX-License-Identifier: MIT
// The trash. A document is in it while `trashed` is true in its data. It keeps its text, its history and its links.
import { notice } from "./notices.js";

/** @import { WeftDocument } from "../../client/index.js" */

/**
 * Moves an open document to the trash, or restores it. Undoing in the text does not revert this.
 * @param {WeftDocument} doc
 * @param {boolean} trashed
 */
export const setTrashed = (doc, trashed) => doc.undo.ignore(() => doc.data.set("trashed", trashed || undefined));

/**
 * Says that a document was moved to the trash. undo() brings it back.
 * @param {string} title
 * @param {() => unknown} undo
 */
export function announceTrashed(title, undo) {
  const Undo = (close) => {
    close();
    undo();
  };
  notice("trashed", `“${title}” was moved to the trash.`, { actions: { Undo } });
}
