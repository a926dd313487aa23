// SPDX-License-Identifier: MIT
// Undo and redo of this person's own edits. Other people's text stays, and restored text has the same characters as
// before, with their ids (weft/undo.h). Text typed without a pause of half a second is one step.

import { hold, Unwrapped } from "./emitter.js";

const APART_MS = 3600000; // added to the clock to force a new step; longer than any pause that groups edits

export class UndoManager extends Unwrapped {
  #step;
  #notify;
  #ahead = 0;

  // step("undo" or "redo"): does it, or returns false if it can't. changed(): canUndo or canRedo may have changed.
  constructor({ step, changed }) {
    super();
    this.#step = step;
    this.#notify = changed;
    this.clear();
  }

  /** false is certain. true only means that there may be something to undo; trying will tell. */
  canUndo = false;
  canRedo = false;
  ignoring = false;

  /** Returns whether anything was undone. */
  undo() {
    return this.#do("undo", "canUndo", "canRedo");
  }

  redo() {
    return this.#do("redo", "canRedo", "canUndo");
  }

  /** Makes the next edit start a new step, however soon it comes. */
  stop() {
    this.#ahead += APART_MS;
  }

  /** Undo skips the edits that `call` makes. */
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

  // Milliseconds for grouping.
  clock() {
    return Math.floor(performance.now()) + this.#ahead;
  }

  // Called after a local edit.
  noted() {
    this.#set(true, false);
  }

  // Called when the replica is replaced.
  clear() {
    this.#set(false, false);
  }

  #do(name, way, back) {
    return hold(() => {
      const done = this.#step(name);
      this[done ? back : way] = done;
      this.stop();
      this.#notify();
      return done;
    });
  }

  #set(undo, redo) {
    if (this.canUndo === undo && this.canRedo === redo) return;
    this.canUndo = undo;
    this.canRedo = redo;
    this.#notify();
  }
}
