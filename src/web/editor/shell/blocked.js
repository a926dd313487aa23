// SPDX-License-Identifier: MIT
// Finds out whether a proxy or a firewall drops WebSockets. Browsers don't say why a connection failed, so this tries
// one between two HTTP requests that succeed.
import { ownNode } from "./address.js";

/** @import { WeftDocument } from "../../client/index.js" */

const PROTOCOL = "weft.v1"; // docs/reference/wire-protocol.md
const FIRST_MS = 1500; // without a connection, before the first check
const AGAIN_MS = 15000;
const TIMEOUT_MS = 10000;

const nodeAnswers = () =>
  fetch("readyz", { cache: "no-store", signal: AbortSignal.timeout?.(TIMEOUT_MS) }).then(
    ({ ok }) => ok,
    () => false,
  );

const socketOpens = () =>
  new Promise((done) => {
    const socket = new WebSocket(`${ownNode().replace("http", "ws")}/`, PROTOCOL);
    const timer = setTimeout(() => socket.close(), TIMEOUT_MS);
    socket.onopen = socket.onclose = (/** @type {Event} */ { type }) => {
      clearTimeout(timer);
      socket.close();
      done(type === "open");
    };
  });

/**
 * Calls changed(blocked) whenever the finding changes. Returns a function that stops this.
 * @param {WeftDocument} doc
 * @param {(blocked: boolean) => void} changed
 */
export function watchSockets(doc, changed) {
  let blocked = false;
  let timer = 0;
  let stopped = false;
  const report = (now) => !stopped && now !== blocked && changed((blocked = now));
  const check = async () => {
    const found =
      doc.status === "reconnecting" && (await nodeAnswers()) && !(await socketOpens()) && (await nodeAnswers());
    if (stopped) return;
    timer = 0;
    if (doc.status !== "reconnecting") return;
    report(found);
    timer = setTimeout(check, AGAIN_MS);
  };
  const stop = doc.on("status", () => {
    if (doc.status === "reconnecting") timer ||= setTimeout(check, FIRST_MS);
    else report(false);
  });
  return () => {
    stopped = true;
    clearTimeout(timer);
    stop();
  };
}
