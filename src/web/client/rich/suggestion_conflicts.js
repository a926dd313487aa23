// SPDX-License-Identifier: MIT
// If one person accepts a suggested replacement while another rejects it, each deletes one of its two texts. Accepting
// wins, so the new text is undeleted. Only the clients of those two people do that, and the text keeps its author.
// docs/reference/rich-text-model.md has the notes.
import { idAfter } from "./moved_text.js";

/** @import { RichDocument, Run } from "../../core/rich.js" */
/** @import { Notes, RichHost } from "./binding_api.js" */
/** @import { WeftDocument } from "../types.js" */

const REJECTED = "$rejected/";
const REJECTED_RUNS_MAX = 400; // so that they fit into one value

const agentOf = (id) => id.slice(0, id.indexOf("."));
const seqOf = (id) => Number(id.slice(id.indexOf(".") + 1));
const isRun = (run) => /^[0-9a-f]{1,16}\.\d{1,9}$/.test(run?.first) && Number.isInteger(run.length) && run.length > 0;

export class Decisions {
  /** @type {WeftDocument} */
  #document;
  /** @type {RichHost} */
  #host;
  /** @type {Notes} */
  #notes;
  /** @type {Set<string>} */
  #subjects = new Set(); // deleted elements whose values have changed

  /**
   * @param {WeftDocument} document
   * @param {RichHost} host
   * @param {Notes} notes
   */
  constructor(document, host, notes) {
    this.#document = document;
    this.#host = host;
    this.#notes = notes;
    document.on("rich", () => this.#settleAll()); // before any editor shows the change
  }

  /**
   * Records, during Notes.edit(), that the new text of a replacement is accepted, or is about to be deleted.
   * @param {Run[]} runs that text
   * @param {boolean} accepted
   */
  record(runs, accepted) {
    const rejection = { [REJECTED + this.#notes.agent]: runs.slice(0, REJECTED_RUNS_MAX) };
    this.#notes.set(runs[0].first, accepted ? { $accepted: true } : rejection);
  }

  /** @param {ReturnType<RichDocument["changes"]>} changes what notes have just changed; may be none */
  changed(changes) {
    for (const { kind, id, from, to } of changes) if (kind === "element" && from === to) this.#subjects.add(id);
  }

  /** Forgets everything, because ids mean something else after a renewal. */
  reset() {
    this.#subjects.clear();
  }

  #settleAll() {
    const subjects = [...this.#subjects];
    this.#subjects.clear();
    if (this.#host.mayWrite()) for (const subject of subjects) this.#settle(subject);
  }

  // A rejection counts only for the agent that wrote it.
  #settle(subject) {
    const notes = this.#notes;
    const current = notes.values(subject);
    if (current.$accepted !== true || !Object.keys(current).some((key) => key.startsWith(REJECTED))) return;
    const all = notes.core.notesOf(subject);
    const hasAccepted = all.some(({ id, values }) => values.$accepted === true && notes.isOwn(id));
    for (const { id, values } of all) {
      const key = REJECTED + agentOf(id);
      const runs = values[key];
      if (!current[key] || !Array.isArray(runs) || !(hasAccepted || notes.isOwn(id))) continue;
      this.#document.undo.ignore(() =>
        notes.edit(() => {
          this.#undelete(runs.filter(isRun), agentOf(id));
          notes.set(subject, { [key]: undefined });
        }),
      );
    }
  }

  /**
   * Cancels one agent's deletes of some elements.
   * @param {Run[]} runs
   * @param {string} deleter
   */
  #undelete(runs, deleter) {
    const { core, agent } = this.#notes;
    for (const { atom, first, length, backward } of core.deletes(runs)) {
      if (agentOf(atom) !== deleter) continue;
      for (const run of runs.filter((each) => agentOf(each.first) === agentOf(first))) {
        const shift = seqOf(run.first) - seqOf(first);
        const from = Math.max(0, shift);
        const to = Math.min(length, shift + run.length);
        const start = idAfter(atom, backward ? length - to : from);
        if (from < to) this.#host.edit(() => core.undelete(BigInt(`0x${agent}`), start, to - from));
      }
    }
  }
}
