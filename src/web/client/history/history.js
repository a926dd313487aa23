// SPDX-License-Identifier: MIT
// A document's history. The methods are in history_impl.js, which is loaded on first use, like the complete core.
import { Unwrapped } from "../emitter.js";

/** @import { Core } from "../../core/core.js" */
/** @import { HistoryImpl } from "./history_impl.js" */
/** @import { At, Moment, RichNode, WeftDocument } from "../types.js" */

/**
 * A stretch of text that is in one version, in the other, or in both. `before` and `after` are its indexes in them.
 * @typedef {{ kind: "kept" | "inserted" | "deleted", text: string, agent: bigint, before: number, after: number }} Span
 */
/** @typedef {{ label: string, version: string | null, wall_ms: number, agent: string, author: string }} Label */
/** @typedef {Record<string, [next: number, second: number][]>} Times */

export class History extends Unwrapped {
  /** @type {WeftDocument} */
  #document;
  /** @type {() => Promise<Core>} */
  #loadCore;
  /** @type {Promise<HistoryImpl> | null} */
  #past = null;

  /**
   * @internal
   * @param {WeftDocument} document
   * @param {() => Promise<Core>} loadCore loads the complete core
   */
  constructor(document, loadCore) {
    super();
    this.#document = document;
    this.#loadCore = loadCore;
  }

  /**
   * Preloads what the other methods need. Calling it is optional.
   * @type {() => Promise<void>}
   */
  open = async () => (await this.#load()).open();

  /**
   * The moments in which the text was written, newest last. pauseMs: combines moments by the same people that are at
   * most this far apart.
   * @type {(options?: { pauseMs?: number }) => Promise<Moment[]>}
   */
  moments = async (options) => (await this.#load()).moments(options);

  /** @type {(at: At) => Promise<string>} */
  textAt = async (at) => (await this.#load()).textAt(at);

  /** @type {(at: At) => Promise<RichNode>} */
  jsonAt = async (at) => (await this.#load()).jsonAt(at);

  /**
   * Which agent wrote each part of the text.
   * @type {(at?: At) => Promise<{ agent: bigint, index: number, length: number }[]>}
   */
  blame = async (at) => (await this.#load()).blame(at);

  /**
   * The name of each agent.
   * @type {() => Promise<Map<bigint, string>>}
   */
  authors = async () => (await this.#load()).authors();

  /** @type {(before: At, after?: At) => Promise<Span[]>} */
  diff = async (before, after) => (await this.#load()).diff(before, after);

  /**
   * Restores the text of a version. This counts as the user's own edit, and can be undone.
   * @type {(at: At) => Promise<void>}
   */
  restore = async (at) => (await this.#load()).restore(at);

  /**
   * Labels a version, in the name of the current author. If the label exists, it moves to this version.
   * @type {(name: string, at?: At) => Promise<void>}
   */
  label = async (name, at) => (await this.#load()).label(name, at);

  /** @type {(name: string) => Promise<void>} */
  unlabel = async (name) => (await this.#load()).unlabel(name);

  /**
   * The labelled versions, as the HTTP API returns them.
   * @type {() => Promise<{ versions: Label[] }>}
   */
  versions = async () => (await this.#load()).versions();

  /**
   * When each agent's edits arrived, as the HTTP API returns it.
   * @type {() => Promise<{ times: Times }>}
   */
  times = async () => (await this.#load()).times();

  #load() {
    this.#past ??= import("./history_impl.js").then(
      ({ HistoryImpl }) => new HistoryImpl(this.#document, this.#loadCore),
    );
    this.#past.catch(() => (this.#past = null)); // the next call tries again
    return this.#past;
  }

  /** The current version. */
  get now() {
    return this.#document.version();
  }

  /** @internal */
  close() {
    this.#past?.then(
      (past) => past.close(),
      () => {},
    );
  }
}
