// SPDX-License-Identifier: MIT
// A weft document in a React component.
import { useEffect, useState } from "react";
import { connect } from "weft-client";

import { isCutOff, Patience, savedWord, STEADY_MS } from "../client/saved.js";

/** @import { Access, Options, Other, WeftDocument, WeftError } from "../client/index.js" */

/**
 * "saved": a node has everything on disk. "saving": edits are on their way. "connecting": the page has just opened.
 * "offline": edits stay on this device until a node can be reached. "unsaved": edits will be lost when the page closes.
 * @typedef {"saved" | "saving" | "connecting" | "offline" | "unsaved"} Saved
 */

/**
 * @typedef {object} HookOptions
 * @property {string | string[]} [url] URL of one node or several. Default: the server that the page came from.
 * @property {(error: WeftError) => void} [onError] Called on errors. By default they are logged to the console.
 */
/** @typedef {Options & HookOptions} WeftOptions */

/**
 * @typedef {object} WeftState
 * @property {WeftDocument | null} doc null until the copy on this device has loaded. After that, it can be edited.
 * @property {string} text
 * @property {Saved} saved
 * @property {Other[]} others
 * @property {Access} access
 */

const EVENTS = /** @type {const} */ (["change", "access", "presence", "status", "pending"]);
/** @type {WeftState} */
const LOADING = { doc: null, text: "", saved: "connecting", others: [], access: "unknown" };

/**
 * Calls show(state) now and whenever the state changes. Returns a function that stops this.
 * @param {WeftDocument} doc
 * @param {(state: WeftState) => void} show
 */
function follow(doc, show) {
  const patience = new Patience();
  /** @type {Saved} */
  let saved = "connecting";
  let timer = 0;
  const update = (steady = false) => {
    const { pending, status, persisted, access } = doc;
    const before = saved;
    patience.note(pending.oldestMs);
    saved = savedWord({ pending, status, persisted, cutOff: isCutOff(), patienceMs: patience.ms });
    clearTimeout(timer);
    if (saved === "saving") timer = setTimeout(update, pending.oldestMs + patience.ms - Date.now());
    if (saved === "saved" && before === "saving" && !steady) {
      saved = before;
      timer = setTimeout(update, STEADY_MS, true);
    }
    show({ doc, text: doc.text.toString(), saved, others: doc.presence.others, access });
  };
  const look = () => update();
  const stops = EVENTS.map((event) => doc.on(event, look));
  for (const event of ["online", "offline"]) {
    addEventListener(event, look);
    stops.push(() => removeEventListener(event, look));
  }
  look();
  return () => {
    clearTimeout(timer);
    for (const stop of stops) stop();
  };
}

/**
 * Keeps a document open while the component is mounted, and re-renders whenever its state changes. Changing `id`, `url`
 * or `user` opens another document. A new `token` or `author` is passed on to the open one, and a token function may be
 * written inline. Other options apply only to the next document.
 *
 * @param {string} id
 * @param {WeftOptions} [options]
 * @returns {WeftState}
 */
export function useWeft(id, { url = globalThis.location?.origin, onError, ...options } = {}) {
  const [state, setState] = useState(LOADING);
  const { user, token = null, author = null } = options;
  const urls = [url].flat().join(" ");
  const shown = state.doc?.name === id ? state : LOADING;
  useEffect(() => {
    const doc = connect(urls.split(" "), id, options);
    let stop = () => {};
    doc.on("error", onError ?? ((error) => console.warn(error.message)));
    doc.ready.then(
      () => (stop = follow(doc, setState)),
      () => {},
    ); // an error event reports what went wrong
    return () => {
      stop();
      doc.destroy();
      setState(LOADING);
    };
  }, [id, urls, user]);
  useEffect(() => {
    if (shown.doc !== null) Object.assign(shown.doc, { token, author });
  });
  return shown;
}
