// SPDX-License-Identifier: MIT
// Points to the recovery copies of edits that a node has refused. The document lacks that text, although the bar says
// "Saved". So the notice returns whenever the document opens, until the user has restored, downloaded or deleted the
// copies, or has dismissed it.
import { download } from "../shell/download.js";
import { notice, removeNotice } from "../shell/notices.js";
import { isUnwritten } from "./editor_loader.js";
import { markHandled, memoryOf, watchMemory } from "./local_state.js";
import { askToRestore, cancelRestore } from "./refused_edits_dialog.js";

/** @import { Copy, WeftDocument } from "../../client/index.js" */

const KIND = "refused_copies";
const REFUSED_NOW = "You can't edit this document any more. What you wrote offline is saved on this device.";
const REFUSED_EARLIER =
  "Some of your edits are missing from this document, because your access had ended. " +
  "What you wrote is saved on this device.";

export class RefusedEditsNotice {
  /** @type {WeftDocument} */
  #doc;
  /** @type {() => void} */
  #restored;
  /** @type {(() => void)[]} */
  #listening;
  /** @type {(Copy & { key?: number })[]} one without a key has not been read from the storage */
  #copies = [];
  #isEditable = false;
  #text = REFUSED_EARLIER;
  #shown = ""; // what the notice was made from
  #isClosed = false;

  /**
   * @param {WeftDocument} doc
   * @param {() => void} restored called when text has been added at the end of the document
   */
  constructor(doc, restored) {
    this.#doc = doc;
    this.#restored = restored;
    this.#listening = [
      doc.on("synced", () => this.#draw()),
      watchMemory(doc.name, "handledCopies", () => this.#draw()),
    ];
  }

  close() {
    this.#isClosed = true;
    cancelRestore();
    for (const stop of this.#listening) stop();
  }

  /** The replica is empty after a refusal. Until the text arrives, it has no end to add to, and no known kind. */
  get canRestore() {
    return this.#isEditable && (this.#doc.synced || !isUnwritten(this.#doc));
  }

  /** @param {boolean} isEditable */
  setEditable(isEditable) {
    this.#isEditable = isEditable;
    if (isEditable) this.#text = REFUSED_EARLIER;
    this.#draw();
  }

  /** @param {Copy} copy that was just made */
  add(copy) {
    this.#copies.push(copy);
    this.#text = REFUSED_NOW;
    this.#draw();
  }

  /** @param {Copy[]} stored all copies in the storage */
  setStored(stored) {
    const refused = stored.filter(({ reason }) => reason === "refused");
    // The storage may be full. Or it has another tab's copy of the same edits, with another time.
    const unstored = this.#copies.filter(({ key, text }) => !key && !refused.some((each) => each.text === text));
    this.#copies = [...refused, ...unstored];
    this.#draw();
  }

  /** Forgets the copies, because the document was erased. */
  clear() {
    cancelRestore();
    this.#copies = [];
    this.#draw();
  }

  /** @param {Copy[]} copies that the user has dealt with */
  handle(...copies) {
    for (const copy of copies) markHandled(this.#doc.name, copy);
    this.#draw();
  }

  /**
   * Lets the user see and correct the text of any copies. Resolves to whether they have added it.
   * @param {Copy[]} copies
   */
  async restore(...copies) {
    if (this.#isClosed) return false;
    if (!this.canRestore) notice("there", "You can't edit this document.");
    if (!this.canRestore || !(await askToRestore(this.#doc, copies, () => this.canRestore))) return false;
    this.handle(...copies);
    if (!this.#isClosed) this.#restored();
    return true;
  }

  #draw() {
    if (this.#isClosed || (this.#copies.length === 0 && this.#shown === "")) return;
    const { name } = this.#doc;
    const { handledCopies = [] } = memoryOf(name);
    const copies = this.#copies.filter(({ at }) => !handledCopies.includes(at));
    const state = copies.length > 0 ? [this.#text, this.canRestore, ...copies.map(({ at }) => at)].join() : "";
    if (state === this.#shown) return; // a new card would lose the focus, and be announced again
    this.#shown = state;
    if (copies.length === 0) return void removeNotice(KIND);

    const Download = (close) => {
      download(name, copies.map(({ text }) => text).join("\n\n"));
      close();
    };
    notice(KIND, this.#text, {
      tone: "bad",
      done: () => this.handle(...copies),
      actions: { Download, ...(this.canRestore && { "Restore my copy": () => this.restore(...copies) }) },
    });
  }
}
