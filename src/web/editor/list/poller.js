// SPDX-License-Identifier: MIT
// Decides when the list is refreshed: every 5 s while somebody uses it, otherwise after 5, 10, 20 and then every 30 s,
// and at once when they return. See docs/decisions/search.md#polling.

/** @typedef {{ folders?: boolean, news?: boolean }} Extras what to load besides the rows; news: the dot on "For me" */

const TICK_MS = 5000;
const PAUSE_MS_MAX = 30000;
const EXTRAS_MS = 30000; // between two polls with extras
// Not the start of a touch, or rows would move under the finger. Not "scroll", which new rows can cause.
const INPUTS = ["mousemove", "wheel", "touchend", "click", "keydown", "input", "focus"];

export class Poller {
  /** @type {(extras: Extras) => void} */
  #poll;
  /** @type {() => boolean} */
  #isUrgent;
  #timer = 0; // 0: stopped
  #pauseMs = TICK_MS;
  #sincePollMs = 0;
  #sinceExtrasMs = 0;
  #hadInput = false; // since the last poll

  /**
   * @param {(extras: Extras) => void} poll
   * @param {() => boolean} isUrgent whether to keep polling often even without input
   */
  constructor(poll, isUrgent) {
    this.#poll = poll;
    this.#isUrgent = isUrgent;
    for (const type of INPUTS) addEventListener(type, () => this.#noteInput(), { passive: true });
    document.addEventListener("visibilitychange", () => this.#wake());
  }

  /** Starts over with the shortest pause. */
  start() {
    this.stop();
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
    this.#pauseMs = TICK_MS;
    this.#sincePollMs = this.#sinceExtrasMs = 0;
    this.#hadInput = false;
  }

  stop() {
    clearInterval(this.#timer);
    this.#timer = 0;
  }

  #noteInput() {
    if (this.#pauseMs > TICK_MS) this.#wake();
    else this.#hadInput = true;
  }

  #wake() {
    if (this.#timer === 0) return;
    this.start();
    this.#poll({ folders: true, news: true });
  }

  #tick() {
    const isActive = this.#hadInput || this.#isUrgent();
    this.#sincePollMs += TICK_MS;
    this.#sinceExtrasMs += TICK_MS;
    if (!isActive && this.#sincePollMs < this.#pauseMs) return;

    const news = this.#sinceExtrasMs >= EXTRAS_MS;
    if (news) this.#sinceExtrasMs = 0;
    this.#sincePollMs = 0;
    this.#pauseMs = isActive ? TICK_MS : Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    this.#hadInput = false;
    this.#poll({ folders: news && isActive, news });
  }
}
