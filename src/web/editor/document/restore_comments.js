// SPDX-License-Identifier: MIT
// Writes the comments of a recovery copy again, if a renewal has left them out. They stay comments: as text, people
// with a view link would see them.
import { relocate } from "./map_selection.js";

/** @import { Copy, UnsentComment, WeftDocument } from "../../client/index.js" */

/**
 * The text of a copy as doc.text had it, which includes suggestions.
 * @param {Copy} copy
 */
export const wholeTextOf = ({ text, withSuggestions = text }) => withSuggestions;

/**
 * Finds the range of a comment in the current text. If its words are gone, it is the line at their place.
 * @param {string} before
 * @param {string} text
 * @param {UnsentComment} comment
 */
function findRange(before, text, comment) {
  const from = relocate(before, text, comment.from, true);
  const to = relocate(before, text, comment.to, false);
  if (from < to) return { from, to };
  const lines = [...text.matchAll(/.+/g)].map(({ index, 0: line }) => ({ from: index, to: index + line.length }));
  return lines.find((line) => line.to >= from) ?? lines.at(-1);
}

// A comment has no id that outlasts a renewal, so it is known by when it was first written.
const isFrom = (comment, time) => comment.time === time || comment.data?.restored === time;

/** @type {(doc: WeftDocument, copy: Copy) => UnsentComment[]} */
export function missingComments(doc, { comments = [] }) {
  const present = comments.length > 0 ? doc.comments.list().flatMap((thread) => [thread, ...thread.replies]) : [];
  return comments.filter(({ body, time }) => !present.some((each) => each.body === body && isFrom(each, time)));
}

/**
 * Adds the comments that the document lacks. Returns how many that are.
 * @param {WeftDocument} doc
 * @param {Copy} copy
 */
export function restoreComments(doc, copy) {
  let count = 0;
  for (const comment of missingComments(doc, copy)) {
    const { body, time, threadTime } = comment;
    const data = { ...Object(comment.data), restored: time };
    const thread = doc.comments.list().find((each) => threadTime !== null && isFrom(each, threadTime));
    const range = findRange(wholeTextOf(copy), doc.text.toString(), comment);
    if (thread) doc.comments.reply(thread.id, body, data);
    else if (range) doc.comments.add({ ...range, body, data });
    count += Number(Boolean(thread ?? range));
  }
  return count;
}
