// SPDX-License-Identifier: MIT
// Restores a recovery copy from this device. A node restores the original operations, with authors and history, and
// only once however many people ask. Without a node, the text is inserted as a new edit. Rich text is never added
// without its marks here: a suggestion would become accepted text, so the user has to see it first.
import { kindOf } from "./editor_loader.js";
import { wholeTextOf } from "./restore_comments.js";

/** @import { Copy, WeftDocument } from "../../client/index.js" */

const RENEWED = "renewed";
const REQUEST_MS = 20000;
const ARRIVAL_MS = 5000; // for the restored text to arrive from the node

const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");

// The node may lack what was typed just as the document was deleted, so send it the whole copy. If that is too large,
// or from another branch, ask the node to restore only what it has. Returns whether the copy was restored, or null if
// it may still be on its way, or RENEWED if old operations no longer apply.
async function requestRestore(doc, { epoch, delta }) {
  const path = `/v1/recovery/${encodeURIComponent(doc.name)}?epoch=${hex(epoch)}`;
  try {
    for (const body of [delta, null]) {
      const { ok, status } = await doc.http(path, { method: "POST", body, signal: AbortSignal.timeout?.(REQUEST_MS) });
      if (ok) return true;
      if (status === 412) return doc.synced ? RENEWED : null;
    }
  } catch {
    return null;
  }
  return false;
}

/**
 * Waits until isThere() is true, but only until the promise `over` resolves or, without one, until a timeout.
 * @param {WeftDocument} doc
 * @param {() => boolean} isThere
 * @param {Promise<unknown> | null} [over]
 * @returns {Promise<void>}
 */
function arrival(doc, isThere, over = null) {
  return new Promise((done) => {
    const end = () => {
      stop();
      clearTimeout(timer);
      done();
    };
    const check = () => isThere() && end();
    const stop = doc.on("change", check);
    const timer = over === null ? setTimeout(end, ARRIVAL_MS) : 0;
    over?.then(end);
    check();
  });
}

const gapIn = (text) => (text.includes("\r\n") ? "\r\n\r\n" : "\n\n");

// Keeps newer text on separate lines from the restored text.
function setApart(text, at, length) {
  const all = text.toString();
  const end = at + length;
  const isEnd = (index) => /[\r\n]/.test(all[index]);
  if (end < all.length && !isEnd(end - 1) && !isEnd(end)) text.insert(end, gapIn(all));
  if (at > 0 && !isEnd(at - 1)) text.insert(at, gapIn(all));
}

// Adds plain text at the end, on a line of its own.
function appendText({ text }, added) {
  const isLine = ["", "\n"].includes(text.toString().slice(-1));
  text.insert(text.length, isLine ? added : gapIn(added) + added);
}

// Adds a copy at the end, as a separate undo step. Returns false if it is rich, and would lose its marks.
function append(doc, copy) {
  const json = doc.rich.isRichCopy(copy) ? doc.rich.jsonOf(copy) : null;
  doc.undo.stop();
  if (json === null) appendText(doc, copy.text);
  else if (doc.text.length === 0) doc.rich.replace(json);
  else if (!doc.rich.isRich) return false;
  else doc.rich.replace({ type: "doc", content: [...doc.rich.toJSON().content, ...json.content] });
  return true;
}

/**
 * Adds lines at the end, as a separate undo step. In a rich document, each becomes a paragraph.
 * @param {WeftDocument} doc
 * @param {string[]} lines
 * @param {string} [lineEnd] for a plain document
 */
export function appendLines(doc, lines, lineEnd = "\n") {
  doc.undo.stop();
  if (kindOf(doc) !== "rich") return appendText(doc, lines.join(lineEnd));
  const added = lines.map((text) => ({ type: "paragraph", content: text ? [{ type: "text", text }] : [] }));
  doc.rich.replace({ type: "doc", content: [...(doc.rich.toJSON().content ?? []), ...added] });
}

// A renewed document has most of the copy already. This adds the rest at the end. See restoreCopy() for the result.
function appendMissing(doc, copy) {
  if (!copy.unsent) return null;
  const present = doc.text.toString();
  const lines = copy.unsent.replaceAll("\ufffc", "").split("\n");
  const count = (text, piece) => text.split(piece).length - 1;
  // An unsent word may also occur in the older text.
  const isMissing = (line) => {
    const piece = line.trim();
    return piece !== "" && count(present, piece) < Math.max(count(wholeTextOf(copy), piece), 1);
  };
  const missing = lines
    .slice(lines.findIndex(isMissing), lines.findLastIndex(isMissing) + 1)
    .filter((line) => line.trim() === "" || isMissing(line));
  if (missing.length === 0 || present.endsWith(`\n${missing.join("\n")}`)) return 0;
  if (doc.rich.isRichCopy(copy)) return missing.join("\n");
  appendLines(doc, missing);
  return present.length;
}

/**
 * Restores a copy, unless someone else already has. Returns the index at which its text starts, or null if
 * nothing has changed because the document may have that text in another form. If rich text would lose its marks,
 * nothing changes either, and the result is that text.
 * @param {WeftDocument} doc
 * @param {Copy} copy
 * @returns {Promise<number | string | null>}
 */
export async function restoreCopy(doc, copy) {
  const place = () => doc.text.toString().indexOf(wholeTextOf(copy));
  if (place() >= 0) return place();
  if (doc.continues(copy)) return appendMissing(doc, copy);
  const isThere = () => doc.destroyed || place() >= 0;
  // The text may arrive before the answer. Don't wait then, or the caret would jump after the user has resumed typing.
  const requested = doc.status === "connected" && requestRestore(doc, copy);
  const done = requested && (await Promise.race([requested, arrival(doc, isThere, requested).then(() => null)]));
  if (done === RENEWED && !doc.destroyed) return appendMissing(doc, copy);
  if (done !== false) await arrival(doc, isThere);
  if (doc.destroyed) return 0;
  if (place() < 0 && !done) {
    if (!append(doc, copy)) return [copy.text, ...(copy.suggestions ?? [])].join("\n");
  } else if (place() >= 0 && !doc.rich.isRich) setApart(doc.text, place(), copy.text.length);
  return Math.max(place(), 0); // others may have changed it already
}
