// SPDX-License-Identifier: MIT
// Suggested changes of a ProseMirror document. Nothing here needs a browser.
//
// Suggested text has the mark `insertion` or `deletion`. A paragraph or heading has an attribute with one of these
// names if the break before it is suggested. Both say which suggestion they belong to: { id, author, time }.
// Text that one person suggested and another wants to delete has both.
import { Selection, TextSelection } from "@tiptap/pm/state";

/** @import { Node, Slice } from "@tiptap/pm/model" */
/** @import { Transform } from "@tiptap/pm/transform" */

/** @typedef {{ id: string, author: string | null, time: number }} Origin which suggestion something belongs to */

/**
 * @typedef {object} Changes what a suggestion does
 * @property {number} from
 * @property {number} to
 * @property {string} insertion the text that it adds
 * @property {string} deletion and the text that it deletes
 * @property {{ pos: number, kind: string }[]} breaks
 * @property {{ kind: string, from: number, to: number, isBreak: boolean }[]} pieces
 */

/** @typedef {Origin & Changes} Suggestion */

export const KINDS = ["insertion", "deletion"];
const ITEMS = ["listItem", "taskItem"];

/**
 * Where the caret is; null if something is selected.
 * @param {Selection | null} selection
 */
export const cursorOf = (selection) => (selection instanceof TextSelection ? selection.$cursor : null);

// The start of the table cell around a position; 0 outside of tables.
function cellOf($pos) {
  let { depth } = $pos;
  while (depth > 0 && !$pos.node(depth).type.spec.isolating) depth--;
  return $pos.start(depth);
}

/**
 * Where the text before a block's text ends; null if the two cannot be joined. start: that of the block's text.
 * @param {Node} doc
 * @param {number} start
 */
export function endBefore(doc, start) {
  const $start = doc.resolve(start);
  const $end = cursorOf(Selection.findFrom(doc.resolve(start - 1), -1));
  const joins = $end && [$start, $end].every(({ parent }) => "insertion" in parent.attrs);
  return joins && cellOf($end) === cellOf($start) ? $end.pos : null;
}

// Lists the text and the breaks in a range: { from, to, node, insertion, deletion }. The node of a break is the block
// after it, and its range is empty if nothing can be joined there any more.
function piecesOf(doc, from = 0, to = doc.content.size) {
  const pieces = [];
  doc.nodesBetween(from, to, (node, pos) => {
    if (node.isInline && from < to) {
      const marks = Object.fromEntries(node.marks.map(({ type, attrs }) => [type.name, attrs]));
      pieces.push({ ...marks, node, from: Math.max(pos, from), to: Math.min(pos + node.nodeSize, to) });
    } else if (node.isTextblock && pos >= from) {
      pieces.push({ ...node.attrs, node, from: endBefore(doc, pos + 1) ?? pos + 1, to: pos + 1 });
    }
  });
  return pieces;
}

// Marks a piece as part of a suggestion. null removes the mark.
function setKind(tr, { node, from, to }, kind, suggestion) {
  const type = tr.doc.type.schema.marks[kind];
  if (node.isTextblock) tr.setNodeAttribute(to - 1, kind, suggestion);
  else if (suggestion) tr.addMark(from, to, type.create(suggestion));
  else tr.removeMark(from, to, type);
}

// ---------------------------------------------------------------------------------------------------------- suggesting

/**
 * The suggestion that a change of a range belongs to: the author's own one beside it, or else `fresh`.
 * @param {Node} doc
 * @param {number} from
 * @param {number} to
 * @param {Origin} fresh
 * @returns {Origin}
 */
export function suggestionAt(doc, from, to, fresh) {
  const before = doc.resolve(from);
  const after = doc.resolve(to);
  const next = after.nodeAfter ? null : cursorOf(Selection.findFrom(doc.resolve(after.after()), 1));
  const beside = [
    ...(before.nodeBefore ? piecesOf(doc, from - 1, from) : [before.parent.attrs]),
    ...(after.nodeAfter ? piecesOf(doc, to, to + 1) : [next?.parent.attrs ?? {}]),
  ];
  return (
    beside.flatMap((piece) => KINDS.map((kind) => piece[kind])).find((each) => each?.author === fresh.author) ?? fresh
  );
}

// Inserts a suggested break, and returns the position after it.
function split(tr, pos, suggestion) {
  const $pos = tr.doc.resolve(pos);
  const { parent } = $pos;
  const { schema } = parent.type;
  const type = $pos.nodeAfter ? parent.type : schema.nodes.paragraph;
  const item = $pos.node(-1).type;
  /** @type {{ type: import("@tiptap/pm/model").NodeType, attrs?: object }[]} */
  const types = [{ type, attrs: { ...parent.attrs, insertion: suggestion, deletion: null } }];
  if (ITEMS.includes(item.name) && $pos.index(-1) === 0) types.unshift({ type: item });
  tr.split(pos, types.length, types);
  return pos + 2 * types.length;
}

/**
 * Suggests replacing a range of the text. What the author has only suggested is really deleted.
 *
 * @param {Transform} tr
 * @param {number} from
 * @param {number} to
 * @param {Node[][]} lines of inline nodes, with a break between each two; empty to insert nothing
 * @param {Origin} fresh in case this starts a new suggestion
 * @param {boolean} [inPlace] the new text stays before text that is struck through, instead of following it
 * @returns {number} the position after the change
 */
export function suggest(tr, from, to, lines, fresh, inPlace = false) {
  const suggestion = suggestionAt(tr.doc, from, to, fresh);
  const { schema } = tr.doc.type;
  const first = tr.steps.length;
  for (const piece of piecesOf(tr.doc, from, to).reverse()) {
    if (piece.from === piece.to) continue;
    if (piece.insertion?.author === fresh.author) tr.delete(piece.from, piece.to);
    else if (!piece.deletion) setKind(tr, piece, "deletion", suggestion);
  }
  let pos = tr.mapping.slice(first).map(to);
  if (lines.length === 0) return pos;
  // New text follows old text.
  for (let next; !inPlace && (next = tr.doc.nodeAt(pos)) && schema.marks.deletion.isInSet(next.marks);)
    pos += next.nodeSize - tr.doc.resolve(pos).textOffset;
  const { type } = tr.doc.resolve(pos).parent;
  const mark = schema.marks.insertion.create(suggestion);
  const insert = (node) => {
    if (type.spec.code && !node.isText) node = schema.text("\n");
    const marks = type.allowedMarks(node.marks.filter((each) => !KINDS.includes(each.type.name)));
    tr.insert(pos, node.mark(mark.addToSet(marks)));
    pos += node.nodeSize;
  };
  lines.forEach((line, index) => {
    if (index > 0 && type.spec.code) insert(schema.text("\n"));
    else if (index > 0) pos = split(tr, pos, suggestion);
    line.forEach(insert);
  });
  return pos;
}

/**
 * Whether a node is a suggested "insertion" or "deletion".
 * @param {Node} node
 * @param {string} kind
 */
export const isSuggested = ({ marks }, kind) => marks.some(({ type }) => type.name === kind);

/**
 * The text of a range, in one line. It leaves out suggested deletions, which would run into their replacements.
 * @param {Node} parent
 * @param {string} [leaf] stands for an image, or anything else that is not text
 */
export const unstruckText = (parent, from = 0, to = parent.content.size, leaf = " ") =>
  textWithout("deletion", parent, from, to, leaf);

/**
 * The same without one kind of suggested text.
 * @param {"insertion" | "deletion"} kind
 * @param {Node} parent
 * @param {number} from
 * @param {number} to
 * @param {string} leaf
 */
export function textWithout(kind, parent, from, to, leaf) {
  let text = "";
  parent.nodesBetween(from, to, (node, pos) => {
    if (node.isTextblock && text !== "") text += " ";
    if (node.isLeaf && !isSuggested(node, kind)) text += node.text?.slice(Math.max(from - pos, 0), to - pos) ?? leaf;
  });
  return text;
}

/**
 * The lines of a slice, for suggest(). Only text and line breaks can be suggested.
 * @param {Slice} slice
 * @returns {Node[][]}
 */
export function linesOf({ content }) {
  const lines = [];
  content.descendants((node) => {
    if (node.isTextblock || (node.isInline && lines.length === 0)) lines.push([]);
    if (isSuggested(node, "deletion")) return;
    if (node.type.name === "hardBreak") lines.at(-1).push(node);
    // The text of a code block has line breaks of its own.
    node.text?.split("\n").forEach((text, index) => {
      if (index > 0) lines.push([]);
      if (text !== "") lines.at(-1).push(node.type.schema.text(text, node.marks));
    });
  });
  return lines;
}

/**
 * The part of a range that is text: { from, to }, or null if it has none.
 * @param {Node} doc
 * @param {number} from
 * @param {number} to
 */
export function textRange(doc, from, to) {
  const range = TextSelection.between(doc.resolve(from), doc.resolve(to));
  return range instanceof TextSelection && range.from >= from && range.to <= to ? range : null;
}

// ------------------------------------------------------------------------------------------------------------ deciding

const marked = new WeakMap(); // blocks don't change, so each is searched only once

function hasSuggestions(node) {
  if (node.isInline) return node.marks.some(({ type }) => KINDS.includes(type.name));
  if (!marked.has(node)) marked.set(node, KINDS.some((kind) => node.attrs[kind]) || node.children.some(hasSuggestions));
  return marked.get(node);
}

function suggestedPieces(doc) {
  const pieces = [];
  doc.forEach((block, pos) => hasSuggestions(block) && pieces.push(piecesOf(doc, pos, pos + block.nodeSize)));
  return pieces.flat().filter((piece) => piece.insertion || piece.deletion);
}

/**
 * Lists the suggestions in the order of the text.
 * @param {Node} doc
 * @returns {Suggestion[]}
 */
export function listSuggestions(doc) {
  const found = new Map();
  for (const { node, from, to, ...piece } of suggestedPieces(doc)) {
    for (const kind of KINDS.filter((each) => piece[each])) {
      const { author, time } = piece[kind];
      const id = String(piece[kind].id);
      if (!found.has(id))
        found.set(id, { id, author, time, from, insertion: "", deletion: "", breaks: [], pieces: [] });
      const suggestion = Object.assign(found.get(id), { to });
      suggestion[kind] += node.text ?? (node.type.name === "image" ? "(image)" : "¶");
      suggestion.pieces.push({ kind, from, to, isBreak: node.isTextblock });
      if (node.isTextblock) suggestion.breaks.push({ pos: from, kind });
    }
  }
  return [...found.values()];
}

/**
 * Accepts or rejects the suggestion with an id, or all of them. Returns the transform.
 * @template {Transform} T
 * @param {T} tr
 * @param {boolean} accept
 * @param {string | null} [id]
 */
export function decide(tr, accept, id = null) {
  const [kept, dropped] = accept ? KINDS : [...KINDS].reverse();
  for (const piece of suggestedPieces(tr.doc).reverse()) {
    const has = (kind) => piece[kind] && (id === null || String(piece[kind].id) === id);
    if (has(dropped) && piece.from < piece.to) tr.delete(piece.from, piece.to);
    else for (const kind of [kept, dropped].filter(has)) setKind(tr, piece, kind, null);
  }
  return tr;
}
