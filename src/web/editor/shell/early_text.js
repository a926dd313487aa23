// SPDX-License-Identifier: MIT
// The text that the node put into the page. It is shown while the document's replica loads.
import { $ } from "./dom.js";
import { isRandomName } from "./titles.js";

const SAVED_MS = 1000; // how long to wait for the node if this device has a copy
const EMPTY_MS = 10000; // and if it has none

// Whether this device's copy begins with the text on screen, so that the editor can take over unnoticed.
function isShown(doc) {
  const { source, textContent } = $("early");
  const lettersOf = (text) => text.replace(/[\s\ufffc]/g, "");
  if (source === undefined)
    // it is rich
    return doc.text.length > 0 && lettersOf(doc.text.toString()).startsWith(lettersOf(textContent));
  return doc.text
    .toString()
    .slice(0, 2 * source.length)
    .replace(/\r\n?/g, "\n")
    .startsWith(source);
}

/**
 * Resolves when the replica has caught up with the text on screen, or no node is sending what it lacks. Without such a
 * text, it waits briefly if that decides which editor the document needs.
 */
export function caughtUp(doc) {
  const hasEarly = $("early") !== null;
  const isEmpty = doc.text.length === 0;
  if (doc.synced || doc.offline || (hasEarly ? isShown(doc) : !isEmpty || isRandomName(doc.name))) return null;
  return new Promise((done) => {
    const wait = () => setTimeout(() => (doc.loading ? wait() : done()), hasEarly && isEmpty ? EMPTY_MS : SAVED_MS);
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

/**
 * Removes the text. Returns the reader's place in it, or null if they were at the top: { top, line, below }. `top` is
 * the scroll position. `line` is the first visible line of a plain text, and `below` its distance from the upper edge.
 */
export function endEarly() {
  const early = $("early");
  const { scrollTop: top } = $("paper");
  if (early === null) return null;
  const edge = $("paper").getBoundingClientRect().top;
  const lines = top > 0 ? [...early.firstChild.children] : [];
  const line = lines.findIndex((each) => each.getBoundingClientRect().bottom > edge);
  const place = line < 0 ? null : { top, line, below: lines[line].getBoundingClientRect().top - edge };
  early.remove();
  return place;
}
