// SPDX-License-Identifier: MIT
// Recognizes that a change accepts or rejects a suggested replacement. Each of the two deletes one of its texts, so the
// client has to know about them (client/rich/suggestion_conflicts.js). Suggestions are the marks `insertion` and
// `deletion`, or attributes with these names for the break before a block.
import { LINE, rangesOf } from "./match_blocks.js";

/** @type {(mark: import("prosemirror-model").Mark) => boolean} */
export const isSuggestion = ({ type }) => type.name === "insertion" || type.name === "deletion";

// The attributes of the suggestion of one kind that a token belongs to; undefined if there is none.
const suggestionOf = ({ text, node, item }, kind) =>
  (text === LINE ? item.node.attrs[kind] : node?.marks.find(({ type }) => type.name === kind)?.attrs) ?? undefined;

/** Call this before the text changes. olds: the old tokens from pair(). */
export function recordDecisions(notes, olds) {
  const stored = olds.filter(({ index }) => index !== undefined);
  const loses = (token, kind) => token.partner && suggestionOf(token, kind) && !suggestionOf(token.partner, kind);
  const keepsOldText = stored.some((token) => loses(token, "deletion"));
  const decisions = new Map();
  for (const token of stored) {
    const suggestion = suggestionOf(token, "insertion");
    const accepted = Boolean(token.partner);
    if (!suggestion || !(accepted ? loses(token, "insertion") : keepsOldText)) continue;
    const key = JSON.stringify([suggestion.id ?? suggestion, accepted]);
    if (!decisions.has(key)) decisions.set(key, { accepted, tokens: [] });
    decisions.get(key).tokens.push(token);
  }
  for (const { accepted, tokens } of decisions.values()) notes.decide(rangesOf(tokens), accepted);
}
