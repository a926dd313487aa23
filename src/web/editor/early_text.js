// SPDX-License-Identifier: MIT
// The text that the node put into the page. It is shown while the document's replica loads.
import { $ } from "./dom.js";
import { placeIn } from "./place.js";

const SAVED_MS = 1000; // how long to wait for the node if this device has a copy
const EMPTY_MS = 10000; // and if it has none

// Whether this device's copy begins with the text on screen, so that the editor can take over unnoticed.
function isShown(doc) {
  const { source } = $("early");
  return doc.text.toString().slice(0, 2 * source.length).replace(/\r\n?/g, "\n").startsWith(source);
}

/** Resolves when the replica has caught up with the text on screen, or no node is sending what it lacks. */
export function caughtUp(doc) {
  if ($("early") === null || doc.synced || doc.offline || isShown(doc)) return null;
  return new Promise((done) => {
    const wait = () => setTimeout(() => (doc.loading ? wait() : done()), doc.text.length > 0 ? SAVED_MS : EMPTY_MS);
    doc.on("synced", done);
    doc.on("status", (status) => status === "disconnected" && done());
    doc.on("access", (access) => access === "none" && done());
    wait();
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
