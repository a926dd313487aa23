// SPDX-License-Identifier: MIT
// Shows where the user's edits have collided with somebody else's. The places are remembered on this device until the
// user dismisses the notice, because a document may be merged in the background, or just before a reload.
import { element, query } from "../shell/dom.js";
import { notice, removeNotice } from "../shell/notices.js";
import { plural } from "../shell/words.js";
import { memoryOf, updateMemory } from "./memory.js";

/** @import { Conflict, WeftDocument } from "../../client/index.js" */
/** @import { AnyEditor } from "./kinds.js" */

/** @typedef {Omit<Conflict, "ranges"> & { ends: string[][] }} SavedConflict it has two stable cursors for each range */

// These keep a document's conflicts well within the browser's localStorage.
const CONFLICTS_MAX = 500;
const RANGES_MAX = 8;
const TEXT_LENGTH_MAX = 300;

/** @type {(side: Conflict["ours"]) => Conflict["ours"]} */
function shorten({ text, moved }) {
  const characters = [...text.trim().slice(0, 2 * TEXT_LENGTH_MAX + 1)];
  return { text: characters.slice(0, TEXT_LENGTH_MAX).join("") + (characters[TEXT_LENGTH_MAX] ? "…" : ""), moved };
}

/** @type {(doc: WeftDocument, conflict: Conflict) => SavedConflict} */
function toSaved(doc, { ranges, ours, theirs }) {
  const endsOf = ({ index, length }) => [
    doc.cursor(index, length > 0 ? "before" : "after"),
    doc.cursor(index + length),
  ];
  const ends = ranges.slice(0, RANGES_MAX).map((range) => endsOf(range).map((cursor) => JSON.stringify(cursor)));
  return { ends, ours: shorten(ours), theirs: shorten(theirs) };
}

/** @type {(doc: WeftDocument, saved: SavedConflict) => Conflict["ranges"]} */
const rangesOf = (doc, { ends }) =>
  ends.flatMap((cursors) => {
    const [index, end] = cursors.map((cursor) => doc.position(cursor));
    return index === null || end === null ? [] : [{ index, length: end - index }];
  });

const savedOf = (/** @type {WeftDocument} */ doc) => memoryOf(doc.name).conflicts ?? [];
const forget = (/** @type {WeftDocument} */ doc) =>
  savedOf(doc).length > 0 && updateMemory(doc.name, { conflicts: undefined });
const touches = (a, b) => a !== undefined && a.index <= b.index + b.length && b.index <= a.index + a.length;

/**
 * Remembers a document's conflicts, whether or not it is on screen. A new one replaces an older one at its place.
 * @param {WeftDocument} doc
 */
export function recordConflicts(doc) {
  doc.on("conflict", ({ conflicts }) => {
    const older = savedOf(doc).filter((saved) => {
      const [place] = rangesOf(doc, saved);
      return !conflicts.some(({ ranges }) => touches(place, ranges[0]));
    });
    const newer = conflicts.slice(0, CONFLICTS_MAX).map((conflict) => toSaved(doc, conflict));
    updateMemory(doc.name, { conflicts: [...older, ...newer].slice(-CONFLICTS_MAX) });
  });
  doc.on("epoch", () => forget(doc));
  doc.on("access", (access) => access === "none" && forget(doc));
}

/** @type {(label: string, side: Conflict["ours"]) => HTMLElement[]} */
function describeSide(label, { text, moved }) {
  const shown = moved || text === "" ? element("i", {}, moved ? "Moved elsewhere" : "Deleted") : text;
  return [element("dt", {}, label), element("dd", { dir: "auto" }, shown)];
}

/** @type {(conflict: SavedConflict, isCopy: boolean) => string} */
function explain({ ours, theirs }, isCopy) {
  if (ours.moved && theirs.moved) return "You both moved this text, so it's here twice.";
  if (!ours.moved && !theirs.moved) return "You both changed these words.";
  const change = ours.moved ? "their change" : "your change";
  return isCopy ? `This text was moved here without ${change}.` : `The text was moved, but ${change} stayed here.`;
}

// Lists what the user should look at: each conflict's place, unless everything was moved away, and then its copies.
function placesOf(/** @type {WeftDocument} */ doc) {
  return savedOf(doc)
    .map((conflict) => rangesOf(doc, conflict).map((range, i) => ({ conflict, range, isCopy: i > 0 })))
    .filter((places) => places.length > 0)
    .sort(([a], [b]) => a.range.index - b.range.index)
    .flatMap((places) => (places.length > 1 && places[0].range.length === 0 ? places.slice(1) : places));
}

/**
 * Marks the remembered conflicts, and shows a notice that steps through them. It leaves the caret alone until then.
 * Returns false if some are in edits that the document does not have yet.
 * @param {WeftDocument} doc
 * @param {AnyEditor} editor
 */
export function showConflicts(doc, editor) {
  const places = placesOf(doc);
  if (places.length > 0) showNotice(doc, editor, places);
  else if (removeNotice("conflict")) editor.highlight([], "conflict");
  return savedOf(doc).every((saved) => rangesOf(doc, saved).length === saved.ends.length);
}

/** @type {(doc: WeftDocument, editor: AnyEditor, places: ReturnType<typeof placesOf>) => void} */
function showNotice(doc, editor, places) {
  const details = element("div", { className: "conflict-details" });
  let next = 0;
  const show = (all, at) => {
    const { conflict, isCopy } = all[at];
    const sides = element(
      "dl",
      {},
      ...describeSide("Yours", conflict.ours),
      ...describeSide("Theirs", conflict.theirs),
    );
    details.replaceChildren((all.length > 1 ? `${at + 1} of ${all.length}: ` : "") + explain(conflict, isCopy), sides);
    editor.highlight(
      all.map(({ range }, i) => ({ ...range, isCurrent: i === at })),
      "conflict",
    );
  };
  const step = (close) => {
    const all = placesOf(doc);
    if (all.length === 0) return close();
    const at = next++ % all.length;
    const { index, length } = all[at].range;
    show(all, at);
    query(card, "button").textContent = all.length > 1 ? "Show next" : "Show";
    editor.goTo(index + length);
    editor.dom.querySelector(".current-place")?.scrollIntoView({ block: "center" });
  };
  show(places, 0);
  const card = notice("conflict", `Your edits collided with someone else's. Check ${plural(places.length, "place")}.`, {
    details,
    actions: { Show: step },
    done() {
      forget(doc);
      editor.highlight([], "conflict");
    },
  });
}
