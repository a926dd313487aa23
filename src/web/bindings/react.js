// SPDX-License-Identifier: MIT
// A weft document in a React component.
import { useEffect, useState } from "react";
import { connect } from "weft-client";

import { isCutOff, Patience, savedWord, STEADY_MS } from "../client/saved.js";

const EVENTS = ["change", "access", "presence", "status", "pending"];
const LOADING = { doc: null, text: "", saved: "connecting", others: [], access: "manage" };

/** Calls show(state) now and whenever the state changes. Returns a function that stops this. */
function follow(doc, show) {
  const patience = new Patience();
  let saved = "";
  let timer = 0;
  const look = (steady = false) => {
    const { pending, status, persisted, access } = doc;
    const before = saved;
    patience.note(pending.oldestMs);
    saved = savedWord({ pending, status, persisted, cutOff: isCutOff(), patienceMs: patience.ms });
    clearTimeout(timer);
    if (saved === "saving") timer = setTimeout(look, pending.oldestMs + patience.ms - Date.now());
    if (saved === "saved" && before === "saving" && steady !== true) {
      saved = before;
      timer = setTimeout(look, STEADY_MS, true);
    }
    show({ doc, text: doc.text.toString(), saved, others: doc.presence.others, access });
  };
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
 * Keeps a document open while the component is mounted. options: those of connect(), plus `url` and `onError`. See
 * react.d.ts.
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
