// SPDX-License-Identifier: MIT
// Writes the steps that say exactly what has happened, without matching blocks:
//
//     text and marks that change inside lines    any number of steps of any kind, as in typing or replacing everywhere
//     a split                                    of a line, and of the boxes that end with it, such as a list item
//     a new row                                  below a row without spans
//
// Each is first checked without writing anything. Whatever is unusual, such as a line that is not stored, is left to
// write() in write_changes.js. Both give the same operations, with three exceptions. write() also stores the fillers
// and types the lines that it passes. It keeps a deleted row only if a whole cell is emptied, not just one line of it.
// And if a colleague's cell is in the way of an edited cell's span, it stores the smaller span.
import { Mark } from "prosemirror-model";
import { ReplaceStep } from "prosemirror-transform";
import { sameHead, sameTail } from "./diff.js";
import { startOf } from "./doc_tree.js";
import { keptRanges } from "./match_blocks.js";
import { indexAt, isInsidePair, shadowAt } from "./positions.js";
import { isSuggestion } from "./suggestion_decisions.js";
import { newValues, wellFormed, Writer, writeWithMarks } from "./write_changes.js";
import { keepShown, planRow } from "./write_tables.js";

/** @import { Node } from "prosemirror-model" */
/** @import { Step } from "prosemirror-transform" */
/** @import { Notes } from "../../client/rich/binding_api.js" */
/** @import { Values } from "../../core/rich.js" */
/** @import { Line } from "./doc_tree.js" */
/** @import { Shadow } from "./fit_schema.js" */
/** @import { Span, Written } from "./write_changes.js" */

/**
 * A range that steps have replaced: [from, to) before them, and [newFrom, newTo) after them.
 * @typedef {{ from: number, to: number, newFrom: number, newTo: number, text: string }} Gap
 */
/**
 * A line that has changed. Its gaps and spans count from its start.
 * @typedef {{ line: Line, gaps: Gap[], spans: Span[] }} LineEdit
 */
/**
 * Text that was inserted into a line, with the marks that are stored for it.
 * @typedef {{ line: Line, offset: number, text: string, marks: Values }} Typed
 */

const HALF_A_PAIR = /^[\udc00-\udfff]|[\ud800-\udbff]$/;

/**
 * Writes the steps from the document of `shadow` to `doc`. Returns false if they have to be matched instead. If one
 * step only inserts text, and that needs no marks of its own, it returns that text. Otherwise it returns true.
 *
 * @param {Notes} notes
 * @param {Shadow} shadow
 * @param {readonly Step[]} steps
 * @param {Node} doc
 * @param {boolean} mayAddBlocks
 * @returns {boolean | Typed}
 */
export function writeSteps(notes, shadow, steps, doc, mayAddBlocks) {
  const step = steps[0];
  const isInsertion = steps.length === 1 && step instanceof ReplaceStep && step.from === step.to;
  if (isInsertion && step.slice.content.firstChild?.isBlock) {
    const plan = step.slice.openStart > 0 ? planSplit : planNewRow;
    const write = mayAddBlocks && plan(notes, shadow, step, doc);
    if (write) writeWithMarks(notes, doc.type.schema, write);
    return Boolean(write);
  }

  const edits =
    steps.length === 1 && step instanceof ReplaceStep ? findTyping(shadow, step) : findLineEdits(shadow, steps, doc);
  if (edits === null) return false;
  const stretches = writeWithMarks(notes, doc.type.schema, () => writeLineEdits(notes, edits));
  if (!isInsertion || edits[0]?.spans.length !== 1 || stretches?.length !== 1) return true;
  const gap = edits[0].gaps[0];
  if (gap.text !== step.slice.content.firstChild?.text) return true; // it was not well-formed
  return { line: edits[0].line, offset: gap.from, text: gap.text, marks: stretches[0].marks };
}

// ------------------------------------------------------------------------------------------------------- inside lines

/**
 * The line of a shadow, if its positions are indexes and it can take text as it is; otherwise null.
 * @param {Shadow | undefined} shadow
 */
function editableLine(shadow) {
  const line = /** @type {Line | null | undefined} */ (shadow?.source);
  return line?.id && !line.gone && line.values.$shape !== "leaf" && !line.atoms?.length ? line : null;
}

/** @type {(line: Line, text: string) => boolean} */
const wouldSplit = (line, text) => line.values.$shape !== "pre" && text.includes("\n");

/**
 * Like findLineEdits(), for one step such as a key. It has its range and its text, so nothing needs to be compared.
 * @param {Shadow} root
 * @param {ReplaceStep} step
 * @returns {LineEdit[] | null}
 */
function findTyping(root, step) {
  const $from = root.node.resolve(step.from);
  const $to = root.node.resolve(step.to);
  const line = $from.parent.inlineContent && $from.sameParent($to) && editableLine(shadowAt(root, $from, $from.depth));
  if (!line || isInsidePair($from) || isInsidePair($to)) return null;
  const from = $from.parentOffset;
  const gap = { from, to: $to.parentOffset, newFrom: from, newTo: from, text: "" };
  /** @type {Span[]} */
  const spans = [];
  for (const { text, marks } of step.slice.content.content) {
    if (text === undefined || wouldSplit(line, text)) return null;
    gap.text += wellFormed(text);
    spans.push({ from: gap.newTo, to: (gap.newTo += text.length), marks });
  }
  return [{ line, gaps: [gap], spans }];
}

/**
 * Returns the lines that have changed, in the editor's order; null if anything else has.
 * @param {Shadow} root
 * @param {readonly Step[]} steps
 * @param {Node} doc
 */
function findLineEdits(root, steps, doc) {
  const kept = keptRanges(steps.map((step) => step.getMap()));
  /** @type {LineEdit[]} */
  const edits = [];
  let next = 0; // the range that the next gap follows

  /** @type {(shadow: Shadow, node: Node, start: number) => boolean} */
  const visitLine = (shadow, node, start) => {
    const old = shadow.node;
    const line = editableLine(shadow);
    if (line === null) return false;
    const end = start + old.content.size;
    const newStart = start + kept[next].shift;
    /** @type {Gap[]} */
    const gaps = [];
    for (; kept[next].to <= end; next++) {
      const { to: from, shift } = kept[next];
      const { from: to, shift: newShift } = kept[next + 1];
      if (from < start || to > end) return false;
      const [newFrom, newTo] = [from + shift - newStart, to + newShift - newStart];
      gaps.push({ from: from - start, to: to - start, newFrom, newTo, text: "" });
    }
    const spans = newStart + node.content.size === end + kept[next].shift && compareLine(old, node, gaps);
    if (!spans || gaps.some(({ text }) => wouldSplit(line, text))) return false;
    edits.push({ line, gaps, spans });
    return true;
  };

  /** @type {(shadow: Shadow, node: Node, start: number) => boolean} start: of the old node's content */
  const visit = (shadow, node, start) => {
    const { node: old, children } = shadow;
    if (!old.sameMarkup(node)) return false;
    if (children === null) return visitLine(shadow, node, start);
    const olds = old.content.content;
    const news = node.content.content;
    if (olds.length !== news.length) return false;
    const head = sameHead(olds, news);
    const end = olds.length - sameTail(olds, news, head);
    // Positions serve only to find the gaps, so the blocks before are measured only if there are any.
    for (let i = kept.length > 1 ? 0 : head, pos = start; i < end; pos += olds[i++].nodeSize)
      if (olds[i] !== news[i] && !visit(children[i], news[i], pos + 1)) return false;
    return true;
  };

  return visit(root, doc, 0) && next === kept.length - 1 ? edits : null;
}

/**
 * Gives the gaps of a line their new text. Returns the spans that are new or have other marks; null if an embed is new
 * or has changed, if a surrogate pair is cut, or if a suggestion may have been accepted or rejected.
 * @param {Node} old
 * @param {Node} node
 * @param {Gap[]} gaps
 */
function compareLine(old, node, gaps) {
  /** @type {Span[]} */
  const spans = [];
  const olds = old.content.content;
  let oldIndex = -1;
  let oldEnd = 0; // of olds[oldIndex]
  let next = 0; // the first gap that has not ended
  let shift = 0; // from the new line to the old one
  let start = 0;
  for (const child of node.content.content) {
    const { text, marks, nodeSize } = child;
    for (let from = start, to; from < start + nodeSize; from = to) {
      for (; next < gaps.length && gaps[next].newTo <= from; next++) shift = gaps[next].to - gaps[next].newTo;
      const gap = gaps.at(next);
      if (gap && gap.newFrom <= from) {
        if (text === undefined) return null;
        to = Math.min(start + nodeSize, gap.newTo);
        gap.text += wellFormed(text.slice(from - start, to - start));
        spans.push({ from, to, marks });
        continue;
      }

      while (oldEnd <= from + shift) oldEnd += olds[++oldIndex].nodeSize;
      const before = olds[oldIndex];
      to = Math.min(start + nodeSize, oldEnd - shift, gap?.newFrom ?? Infinity);
      if (child === before) continue;
      if (text === undefined) {
        if (!child.isLeaf || !child.hasMarkup(before.type, before.attrs, marks)) return null;
      } else {
        const part = text.slice(from - start, to - start);
        const offset = from + shift - (oldEnd - before.nodeSize);
        if (part !== before.text?.slice(offset, offset + part.length) || HALF_A_PAIR.test(part)) return null;
      }
      if (Mark.sameSet(before.marks, marks)) continue;
      if (before.marks.some(isSuggestion)) return null;
      spans.push({ from, to, marks });
    }
    start += nodeSize;
  }
  return spans;
}

/**
 * @param {Notes} notes
 * @param {LineEdit[]} edits
 * @returns {Written}
 */
function writeLineEdits(notes, edits) {
  // In and around tables, the text can have another order than the editor shows. So each pass looks the lines up again.
  const findStarts = () => edits.map(({ line }) => startOf(notes, line));
  let starts = findStarts();
  const cuts = [];
  let inserted = "";
  for (let i = 0; i < edits.length; i++) {
    const { line, gaps } = edits[i];
    for (let j = 0; j < gaps.length; j++) {
      const { from, to, text } = gaps[j];
      if (from < to) cuts.push({ index: starts[i] + from, length: to - from, isAll: to - from === line.length });
      inserted += text;
    }
  }
  if (cuts.length > 0)
    for (const { index, length, isAll } of cuts.sort((a, b) => b.index - a.index))
      notes.deleteInLine(index, length, isAll);

  const isShifted = edits.length > 1 && (cuts.length > 0 || inserted !== "");
  for (let i = 0; i < edits.length; i++) {
    const { line, gaps } = edits[i];
    const start = isShifted ? startOf(notes, line) : starts[i];
    for (let j = 0; j < gaps.length; j++) if (gaps[j].text !== "") notes.insert(start + gaps[j].newFrom, gaps[j].text);
    const last = gaps.at(-1);
    if (last?.newTo === 0 && last.to === line.length) keepShown(notes, line);
  }

  if (isShifted) starts = findStarts();
  /** @type {Span[]} */
  const spans = [];
  for (let i = 0; i < edits.length; i++) {
    if (i > 0) spans.push({ from: starts[i] - 1, to: starts[i], marks: null });
    for (const { from, to, marks } of edits[i].spans) spans.push({ from: starts[i] + from, to: starts[i] + to, marks });
  }
  return { spans, isKey: inserted.length === 1 || (inserted.length === 2 && [...inserted].length === 1) };
}

// --------------------------------------------------------------------------------------------------------- new blocks

/**
 * Returns a function that writes a split; null if the step is none, or has to be matched.
 * @param {Notes} notes
 * @param {Shadow} root
 * @param {ReplaceStep} step
 * @param {Node} doc
 * @returns {(() => Written) | null}
 */
function planSplit(notes, root, { from, slice }, doc) {
  const levels = slice.openStart;
  if (slice.openEnd !== levels || slice.size !== 2 * levels || slice.content.childCount !== 2) return null;
  const $old = root.node.resolve(from);
  const $new = doc.resolve(from + slice.size);
  const { depth } = $old;
  const shadow = $old.parent.isTextblock && $new.parent.isTextblock && shadowAt(root, $old, depth);
  const line = shadow && /** @type {Line | null} */ (shadow.source);

  // A line without a type has the parent of the one before it, so the next line must have its own.
  const isTyped = (/** @type {Line} */ { id, bare }) => id !== null && !bare;
  if (!line || !isTyped(line) || (line.next && !isTyped(line.next)) || line.path.length !== depth - 1) return null;
  const rest = $new.parent.content.content;
  if (line.values.$shape !== undefined || $new.parent.type.whitespace === "pre" || isInsidePair($old)) return null;
  if (rest.some(({ isLeaf, text }) => !isLeaf || text?.includes("\n"))) return null;
  for (let box = shadow.parent, level = depth - 1; level >= depth - levels; box = box.parent, level--) {
    if (!box.source?.fitted || (level > 0 && box.source.id !== line.path[level - 1])) return null;
    const isPlain = box.source.values.$shape === undefined && !box.node.type.spec.tableRole;
    if (level > depth - levels && !(isPlain && $old.indexAfter(level) === box.node.childCount)) return null;
  }

  return () => {
    let cell = shadow;
    while (cell && cell.source?.values.$shape !== "cell") cell = cell.parent;
    if (line.length === 0 && cell?.node.textContent === "") keepShown(notes, line);
    let $parent = line.path[depth - levels - 1];
    for (let level = depth - levels + 1; level < depth; level++)
      $parent = notes.create(newValues($new.node(level), { $parent }));
    const index = /** @type {number} */ (indexAt(notes, root, $old));
    notes.insert(index, "\n");
    notes.set(notes.idAt(index), newValues($new.parent, rest.length > 0 ? { $parent } : { $parent, $gone: false }));

    // A mark grows only within a line, so the text that is split off may have other marks now.
    let end = index + 1;
    return { spans: rest.map(({ nodeSize, marks }) => ({ from: end, to: (end += nodeSize), marks })), isKey: true };
  };
}

/**
 * Returns a function that writes a new row; null if the step inserts anything else, or has to be matched.
 * @param {Notes} notes
 * @param {Shadow} root
 * @param {ReplaceStep} step
 * @returns {(() => Written) | null}
 */
function planNewRow(notes, root, { from, slice: { content, openEnd } }) {
  if (openEnd > 0 || content.childCount !== 1) return null;
  const $pos = root.node.resolve(from);
  const write = planRow(notes, shadowAt(root, $pos, $pos.depth), $pos.index(), content.child(0));
  if (write === null) return null;
  return () => {
    const writer = new Writer(notes, root);
    write(writer);
    return writer.finish();
  };
}
