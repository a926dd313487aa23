// SPDX-License-Identifier: MIT
// Whether edits are saved, in one word that a person understands. The editor page and weft-client/react show it.
const LEAST_MS = 1500;
const TIMES = 2; // a save that takes about the usual time is not worth mentioning
const OUTAGE_MS = 10000; // an outage says nothing about what is usual
const FORGETS = 0.9; // factor by which the usual time decays with each edit

/** How long "saving" stays after typing pauses, so that the word doesn't flicker with each key. */
export const STEADY_MS = 700;

/**
 * How long an edit may be in flight before the page shows it as waiting. A lost connection is silent, and the client
 * needs seconds to be sure of it. What counts as long depends on the connection and on the nodes' disks.
 */
export class Patience {
  usual = 0;
  since = 0;

  /**
   * Call this whenever the oldest edit in flight may have changed.
   * @param {number} oldestMs when that was made, or 0 if there is none
   * @param {number} [now]
   */
  note(oldestMs, now = Date.now()) {
    const took = now - this.since;
    if (this.since > 0 && oldestMs !== this.since && took < OUTAGE_MS)
      this.usual = Math.max(took, FORGETS * this.usual);
    this.since = oldestMs;
  }

  get ms() {
    return LEAST_MS + TIMES * this.usual;
  }
}

/** Whether the browser says that there is no network. A node on this machine can be reached without one. */
export const isCutOff = () => !navigator.onLine && !/^(localhost|127\..*|\[::1\])$/.test(location.hostname);

/**
 * "saved": a node has everything on disk. "saving": edits are on their way. "connecting". "offline": edits stay on this
 * device until a node can be reached. "unsaved": edits will be lost when the page closes.
 *
 * @param {Pick<import("./types.js").WeftDocument, "status" | "pending" | "persisted"> & { cutOff: boolean, patienceMs:
 *   number }} state cutOff: isCutOff(), patienceMs: Patience.ms
 */
export function savedWord({ status, pending: { count, oldestMs }, persisted, cutOff, patienceMs }, now = Date.now()) {
  const connected = status === "connected" && !cutOff;
  if (count === 0 && connected) return "saved";
  if (count === 0) return status === "connecting" ? status : "offline";
  if (connected && now - oldestMs < patienceMs) return "saving";
  return persisted === false ? "unsaved" : "offline";
}
