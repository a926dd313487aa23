// SPDX-License-Identifier: MIT
// Recovery copies: what this device keeps of a document whose epoch or branch has ended, or whose edits were refused.
import { FIRST_EPOCH, sameEpoch } from "../epochs.js";
import { Merged } from "../merged_ranges.js";
import { writeVersion } from "../version_vectors.js";
import { faultOf } from "./damaged_rows.js";

/** @import { Vector } from "../version_vectors.js" */

export const LOST = "lost"; // a replica starts over without a copy: it has only shown edits that no node has
export const REFUSED = "refused"; // the reason of a copy with edits that the user may not make

/**
 * Returns a recovery copy of a replica that ends, or null if it has nothing to keep. After a refusal, the copy has only
 * the refused edits, because the user may no longer be allowed to read the rest. The second argument says why the
 * replica ends. rich: rich/copy_text.js, if that is loaded.
 */
export function copyOfReplica(replica, { reason, version }, rich) {
  const { doc, ledger } = replica;
  const epoch = replica.epoch ?? FIRST_EPOCH;
  const at = Date.now();
  if (reason === LOST) return null;
  if (reason === REFUSED) {
    const delta = doc.deltaSince(writeVersion(version));
    const agents = replica.waiting([], version).map(({ agent }) => agent);
    const comments = rich?.commentsSince(doc, agents, version).map(({ body }) => body) ?? [];
    const text = [textOf(doc, agents, version, rich), ...comments].filter(Boolean).join("\n");
    const hasEdits = agents.some((agent) => doc.nextSeq(agent) > (version.get(agent) ?? 0n)); // deletions have no text
    return hasEdits ? { epoch, text, delta, at, reason } : null;
  }
  if (doc.length === 0 && ledger.waiting().length === 0) return null;
  const known = version ?? new Map();
  const agents = replica.waiting([], known).map(({ agent }) => agent);
  return { epoch, ...contentOf(doc, rich), ...notesOf(doc, agents, known, rich), at, reason };
}

/** Returns the fields of a copy for what some agents wrote after a version, and its text does not show. */
export function notesOf(doc, agents, version, rich) {
  if (!rich || agents.length === 0) return {};
  const comments = rich.commentsSince(doc, agents, version);
  const suggestions = rich.suggestionsSince(doc, agents, version);
  return { ...(comments.length > 0 && { comments }), ...(suggestions.length > 0 && { suggestions }) };
}

function contentOf(doc, rich) {
  const whole = doc.text();
  const text = rich?.acceptedText(doc) ?? whole;
  return { text, ...(text !== whole && { withSuggestions: whole }), delta: doc.deltaSince() };
}

/**
 * Finds this device's agents whose edits a renewal has left out, and the seq at which those begin. The second argument
 * says why the replica ends.
 * @returns {Vector}
 */
export function leftOutOf(replica, { left, kept }) {
  const leftOut = new Map();
  for (const [agent, end] of replica.written()) {
    const seq = kept ? (kept.get(agent) ?? 0n) : (left?.get(agent) ?? end);
    if (seq < end) leftOut.set(agent, seq);
  }
  return leftOut;
}

/**
 * Like leftOutOf(), for edits that are likely to be missing if no node says what the renewal has kept.
 * @returns {Vector}
 */
export function unsentOf(replica, { version, left }) {
  const known = new Map([...version, ...replica.ledger.beyond(version)]);
  const unsent = new Map(replica.waiting([], version).map(({ agent }) => [agent, known.get(agent) ?? 0n]));
  // A page that was in the room has seen all of the new text. If that differs, its acked edits may be what is missing.
  return left && replica.doc.nextSeq(replica.agent) > 0n ? unsent.set(replica.agent, 0n) : unsent;
}

/**
 * Returns a recovery copy of one epoch's saved rows, plus what a replica held of that epoch. If they refer to missing
 * text, another tab has moved that text to an earlier copy. doc: an empty one.
 */
export function copyOfRows(
  doc,
  rows,
  { epoch, delta = null, at = Date.now(), reason, unsent, comments, suggestions },
  copies,
  rich,
) {
  const isMissing = (each) => {
    let parked = 0;
    faultOf(() => ({ parked } = doc.apply(each.delta, { patches: false })));
    return parked > 0;
  };
  if ((delta === null ? rows : [{ delta }, ...rows]).filter(isMissing).length > 0)
    copies.filter((each) => sameEpoch(each.epoch, epoch)).forEach(isMissing);
  return {
    epoch: epoch ?? FIRST_EPOCH,
    ...contentOf(doc, rich),
    at,
    reason,
    ...(unsent !== undefined && { unsent }),
    ...(comments && { comments }),
    ...(suggestions && { suggestions }),
  };
}

/**
 * Returns the text that some agents wrote after a version, one piece per line, or the whole text if that cannot be
 * determined. Modifies the document, which must not be used afterwards.
 * @returns {string}
 */
export function textOf(doc, agents, version, rich) {
  const whole = doc.text();
  const seams = rich?.seamsOf(doc) ?? [];
  const wrote = new Merged(0);
  try {
    const undos = [...new Set(agents)].map((agent) => {
      const all = new Uint8Array(BigUint64Array.of(agent, version.get(agent) ?? 0n, doc.nextSeq(agent)).buffer);
      return doc.undo(agent, { steps: { all, done: 1 } });
    });
    for (const undo of undos) undo.undo();
    for (const undo of undos.reverse()) wrote.note(undo.redo()?.patches ?? [], true);
    for (const undo of undos) undo.destroy();
    const pieces = (wrote.summary()?.ranges ?? []).flatMap(({ index, length }) => {
      const starts = [index, ...seams.filter((seam) => index < seam && seam < index + length)];
      return starts.map((start, at) => whole.slice(start, starts[at + 1] ?? index + length));
    });
    return pieces.map((piece, at) => (at === 0 || piece.startsWith("\n") ? piece : `\n${piece}`)).join("");
  } catch {
    return whole;
  }
}
