// SPDX-License-Identifier: MIT
// The text that the node put into the page. It is shown while the document's replica loads.
import { $ } from "./dom.js";
import { placeIn } from "./place.js";

const KEPT_MS = 1000; // how long to wait for the node if this device has a copy
const EMPTY_MS = 10000; // and if it has none

/** Resolves when the replica has caught up with the text on screen, or is unlikely to soon. */
export function caughtUp(doc) {
  if ($("early") === null || doc.synced || doc.offline) return null;
  return new Promise((done) => {
    doc.on("synced", done);
    doc.on("status", (status) => status === "disconnected" && done());
    doc.on("access", (access) => access === "none" && done());
    setTimeout(done, doc.text.length > 0 ? KEPT_MS : EMPTY_MS);
  });
}

/** Removes the text, unless it belongs to the document being opened. */
export function saveEarly(name) {
  if ($("early")?.dataset.name !== name) endEarly();
}

/** Removes the text. Returns the reader's place in it, or null if they were at the top. */
export function endEarly() {
  const early = $("early"), place = early?.scrollTop > 0 ? placeIn(early, [...early.firstChild.children]) : null;
  early?.remove();
  return place;
}
