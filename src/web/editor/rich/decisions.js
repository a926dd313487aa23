// SPDX-License-Identifier: MIT
// Of two people who accept and reject a replacement at the same time, each deletes one of its texts. So a decision is
// recorded as a resolved comment on the text that it keeps. Decisions with the same `round` did not know of each other.
//
// Anyone who may comment can write such a comment, so its data only serves for warnings. A repair changes the text, and
// relies on what an editor has certified (client/notes.js).

/** @import { WeftDocument } from "../../client/index.js" */
/** @import { Item } from "./review.js" */

/** @typedef {ReturnType<WeftDocument["rich"]["notes"]["track"]>} Step */

/** @returns {data is { suggestion: unknown, accepted: unknown, round: number, step?: Step }} */
const isDecision = (data) => data?.round >= 0;

/**
 * Makes a decision by calling apply(). Returns the data for its comment, which must be the next operation.
 * @param {WeftDocument} doc
 * @param {string} suggestion its id
 * @param {boolean} accepted
 * @param {() => void} apply
 */
export function recordDecision({ comments, rich: { notes } }, suggestion, accepted, apply) {
  const earlier = comments.list().filter(({ data }) => isDecision(data) && data.suggestion === suggestion);
  const round = earlier.filter(({ id }) => notes.certified(id)).length;
  const step = notes.track(apply);
  notes.certify({ suggestion, accepted, round, step });
  return { suggestion, accepted, round: earlier.length };
}

/**
 * Returns the pairs { acceptance, rejection } of comments that contradict each other, if the new text is gone.
 * @param {Item[]} items
 */
export function conflictsOf(items) {
  const decisions = items.filter(({ data }) => isDecision(data));
  return decisions
    .filter(({ isOrphan, data }) => isOrphan && data.accepted)
    .flatMap((acceptance) =>
      decisions
        .filter(({ data }) => contradicts(acceptance.data, data))
        .map((rejection) => ({ acceptance, rejection })),
    );
}

const contradicts = (acceptance, rejection) =>
  acceptance?.accepted &&
  rejection &&
  !rejection.accepted &&
  acceptance.suggestion === rejection.suggestion &&
  acceptance.round === rejection.round;

/**
 * If both texts of a conflict are gone, undoes the acceptance. That revives the same characters, so any number of pages
 * may do it. Returns whether the text has changed.
 * @param {WeftDocument} doc
 * @param {{ acceptance: Item, rejection: Item }} conflict
 */
export function repair({ rich: { notes } }, { acceptance, rejection }) {
  if (!rejection.isOrphan) return false;
  const accepted = notes.certified(acceptance.id);
  if (!isDecision(accepted) || !accepted.step || !contradicts(accepted, notes.certified(rejection.id))) return false;
  return notes.revert(accepted.step, acceptance.id);
}
