// SPDX-License-Identifier: MIT
// Undo and redo of this person's own edits. Other people's text stays, and restored text has the same characters as
// before, with their ids (weft/undo.h). Text typed without a pause of half a second is one step.

import { hold, Unwrapped } from "./emitter.js";

const APART_MS = 3600000; // added to the clock to force a new step; longer than any pause that groups edits

export class UndoManager extends Unwrapped {
  /** @type {(name: "redo" | "undo") => boolean} */
  #step;
  /** @type {() => void} */
  #notify;
  #ahead = 0;
  #time = 0;
  /** @type {Event | null} the key that made the last edit */
  #key = null;
  #can = { undo: false, redo: false };
  /** @internal */
  ignoring = false;

  /**
   * @internal
   * @param {object} host
   * @param {(name: "undo" | "redo") => boolean} host.step does it, or returns false if it can't
   * @param {() => void} host.changed called when canUndo or canRedo may have changed
   */
  constructor({ step, changed }) {
    super();
    this.#step = step;
    this.#notify = changed;
  }

  /** false is certain. true only means that there may be something to undo; trying will tell. */
  get canUndo() {
    return this.#can.undo;
  }

  get canRedo() {
    return this.#can.redo;
  }

  /** Returns whether anything was undone. */
  undo() {
    return this.#do("undo", "redo");
  }

  redo() {
    return this.#do("redo", "undo");
  }

  /** Makes the next edit start a new step, however soon it comes. */
  stop() {
    this.#ahead += APART_MS;
    this.#key = null;
  }

  /**
   * Undo skips the edits that `call` makes.
   * @template T
   * @param {() => T} call
   * @returns {T}
   */
  ignore(call) {
    return hold(() => {
      const { ignoring } = this;
      this.ignoring = true;
      try {
        return call();
      } finally {
        this.ignoring = ignoring;
      }
    });
  }

  /**
   * Returns the time of an edit, in milliseconds. Edits with the same time are one step, so only those of one key get
   * it: in a list, Tiptap's Backspace makes two.
   * @internal
   */
  clock() {
    const key = globalThis.event?.type === "keydown" ? globalThis.event : null;
    if (key === null || key !== this.#key) this.#time = Math.floor(performance.now()) + ++this.#ahead;
    this.#key = key;
    return this.#time;
  }

  /**
   * Called after a local edit.
   * @internal
   */
  noted() {
    this.#set(true, false);
  }

  /**
   * Called when the replica is replaced.
   * @internal
   */
  clear() {
    this.#set(false, false);
  }

  #do(name, opposite) {
    return hold(() => {
      const done = this.#step(name);
      this.#can[done ? opposite : name] = done;
      this.stop();
      this.#notify();
      return done;
    });
  }

  #set(undo, redo) {
    if (this.canUndo === undo && this.canRedo === redo) return;
    this.#can = { undo, redo };
    this.#notify();
  }
}
