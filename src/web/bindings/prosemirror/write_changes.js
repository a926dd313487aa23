// SPDX-License-Identifier: MIT
// Writes any change in the editor to the document. write_steps.js has a shorter way for the most common ones.
//
//   1. Pair what the transaction kept (match_blocks.js), and delete the rest of the old text.
//   2. Walk the new blocks: find or create each box, insert the new text, and set the values that differ.
//   3. Add marks wherever the text does not have those that the editor shows (write_marks.js).
//
// Blocks that did not change are skipped unless they get another parent, so the work depends on the size of the change.
// A type or parent is written only if the user changed what they saw, because they may have seen a stand-in
// (fit_schema.js).
import { Mark } from "prosemirror-model";
import { sameValue } from "./diff.js";
import { recordDecisions } from "./suggestion_decisions.js";
import { markKey, markValue, writeMarks } from "./write_marks.js";
import { EMBED, END_TYPE, NO_VALUES, startOf } from "./doc_tree.js";
import { attrNames } from "./fit_schema.js";
import { END, LINE, open, pair, rangesOf, withoutRuns } from "./match_blocks.js";
import { hideTable, isGrid, writeTable } from "./write_tables.js";

/** @import { Node, Schema } from "prosemirror-model" */
/** @import { Mapping } from "prosemirror-transform" */
/** @import { Notes } from "../../client/rich/binding_api.js" */
/** @import { Shadow } from "./fit_schema.js" */

/**
 * A range of the text and the marks that the editor shows there; null for a "\n".
 * @typedef {{ from: number, to: number, marks: readonly Mark[] | null }} Span
 */
/** @typedef {{ spans: Span[], isKey: boolean }} Written what writeMarks() needs once everything else is written */

const FILLER = "filler"; // stands for the id of a wrapper that is not stored
const LONE_SURROGATE = /[\ud800-\udfff]/gu; // with the u flag, a whole pair does not match

/** @type {(text: string) => string} */
export const wellFormed = (text) => text.replace(LONE_SURROGATE, "\ufffd");
const CHARACTERS = new Map([
  [LINE, "\n"],
  [END, EMBED],
]);

/**
 * Writes the change from the document of `shadow` to `doc`.
 * @param {Notes} notes
 * @param {Shadow} shadow
 * @param {Node} doc
 * @param {Mapping} mapping of the steps between them
 */
export function write(notes, shadow, doc, mapping) {
  writeWithMarks(notes, doc.type.schema, () => writeContent(notes, shadow, doc, mapping));
}

/**
 * Calls a function that writes everything but the marks, and then writes those. Returns the result of writeMarks().
 * @param {Notes} notes
 * @param {Schema} schema
 * @param {() => Written} call
 */
export function writeWithMarks(notes, schema, call) {
  /** @type {Written} */
  let written = { spans: [], isKey: false };
  let stretches;
  try {
    notes.edit(() => (written = call()));
  } finally {
    // How far the stored marks reach depends on the lines, so their notes come first. One may have been refused.
    stretches = writeMarks(notes, schema, written.spans, written.isKey);
  }
  return stretches;
}

function writeContent(notes, shadow, doc, mapping) {
  const { root, olds, boxes } = pair(notes, shadow, doc, mapping);
  const writer = new Writer(notes, shadow);
  writer.prepare(root);
  recordDecisions(notes, olds);
  for (const { index, size } of rangesOf(olds.filter(({ partner }) => !partner)).reverse()) notes.delete(index, size);
  if (root.tokens) writer.writeField(root);
  else writer.writeChildren(root, []);
  writer.flush();
  for (const {
    shadow: { source },
  } of boxes)
    if (source?.values.$shape === "table" && !writer.used.has(source.id)) hideTable(notes, source.id);
  if (!doc.sameMarkup(shadow.node)) notes.set("root", attrChanges(notes.values("root"), doc, shadow.node));
  return writer.finish();
}

const storedAttr = ({ attrs, type }, name) =>
  attrs[name] === null && (type.attrs[name].default ?? null) === null ? undefined : attrs[name];

// The attributes to store. Defaults are stored too, because nodes have no schema, but null is not unless it has to be.
// Attributes that this schema doesn't know stay as they are. shown: what the user saw, if it had the same type.
function attrChanges(stored, node, shown) {
  /** @type {Record<string, unknown>} */
  const values = {};
  for (const name in node.attrs) {
    const value = node.attrs[name];
    const fallback = node.type.attrs[name].default ?? null;
    if (name.startsWith("$")) continue;
    if (shown && sameValue(shown.attrs[name], value) && name !== "colspan" && name !== "rowspan") continue;
    if (shown && !(name in stored) && sameValue(fallback, value)) continue;
    values[name] = storedAttr(node, name);
  }
  return values;
}

// The values to set so that a line, box or embed becomes `node`. shown: what the user saw, if anything.
function changes(stored, node, shown, reserved) {
  const retyped = shown?.type !== node.type || stored.$type === undefined;
  const values = { ...reserved };
  if (retyped) {
    for (const name in shown?.attrs) if (!(name in node.attrs)) values[name] = undefined;
    values.$type = node.type.name;
  } else if (stored.$type !== node.type.name) delete values.$shape;
  if (node.isBlock && !Mark.sameSet(shown?.marks ?? Mark.none, node.marks)) {
    const marks = node.marks.map((mark) => [markKey(mark), markValue(mark)]);
    values.$marks = marks.length > 0 ? Object.fromEntries(marks) : undefined;
  }
  Object.assign(values, attrChanges(stored, node, retyped ? null : shown));
  /** @type {Record<string, unknown>} */
  const differing = {};
  for (const key in values) if (!sameValue(values[key], stored[key])) differing[key] = values[key];
  return differing;
}

/** The values of a new line or box. */
export function newValues(node, reserved) {
  if (node.marks.length > 0) return changes(NO_VALUES, node, null, reserved);
  /** @type {Record<string, unknown>} */
  const values = { $type: node.type.name };
  for (const key in reserved) if (reserved[key] !== undefined) values[key] = reserved[key];
  const names = attrNames(node.type);
  for (let i = 0; i < names.length; i++) {
    const value = storedAttr(node, names[i]);
    if (value !== undefined && !names[i].startsWith("$")) values[names[i]] = value;
  }
  return values;
}

// The id of the box around an old item, as the editor showed it.
const shownParent = ({ parent }) => (parent.parent ? (parent.shadow.source?.id ?? FILLER) : undefined);

// The parent to store. If the editor shows the same parent as before, boxes in between that it does not show are kept.
function parentFor(old, path) {
  if (!old?.shadow.source || shownParent(old) !== path.at(-1)) return path.at(-1);
  const { source } = old.shadow;
  return source.children ? source.values.$parent : source.path.at(-1);
}

// The first or last stored line in a shadow, or a table on the way to it if `tables` is true. Null if there is none.
function edgeOf({ source, children }, direction, tables = false) {
  if (source && (!source.children || (tables && source.values.$shape === "table"))) return source;
  for (let i = 0; i < children?.length; i++) {
    const found = edgeOf(children[direction > 0 ? i : children.length - 1 - i], direction, tables);
    if (found) return found;
  }
  return null;
}

export class Writer {
  /** @type {Notes} */
  notes;
  used = new Set(); // the boxes that have been given to a node
  inserted = 0; // the number of new characters
  /** @type {Shadow} */
  #shadow;
  #added = []; // whole new lines that wait to be inserted at once: { item, values }
  #lines = []; // the tokens that were written, for each kept line and each run of new ones
  #at = 0; // where the next line goes, unless it has a place of its own
  #passed = []; // the closed items and the written tables since #at was set
  /** @type {Map<string, number> | null} */
  #counts = null; // how often each box is shown

  /**
   * @param {Notes} notes
   * @param {Shadow} shadow
   */
  constructor(notes, shadow) {
    this.notes = notes;
    this.#shadow = shadow;
  }

  /**
   * Runs before the text changes. It opens the unchanged blocks that depend on a changed neighbour: fillers, and lines
   * without a type. It also gives each line an anchor, the id of its first kept element.
   */
  prepare(item) {
    if (item.tokens) return this.#anchor(item);
    const { children } = item;
    const olds = item.partner?.children;
    const follows = (before, after) =>
      before.closed &&
      after.closed &&
      before.partner.parent === after.partner.parent &&
      before.partner.pos + before.node.nodeSize === after.partner.pos;
    const opened = children.filter(({ closed, run, partner }, i) => {
      if (!closed || run) return false;
      const { source } = partner.shadow;
      if (source && (source.children || (source.id !== null && !source.bare))) return false;
      if (i === 0 ? olds?.[0] !== partner : !follows(children[i - 1], children[i])) return true;
      return !source && (i + 1 === children.length ? olds?.at(-1) !== partner : !follows(children[i], children[i + 1]));
    });
    for (const child of opened) open(this.notes, child);
    for (const child of children) if (!child.closed && !child.isNew) this.prepare(child);
  }

  #anchor(item) {
    const kept = item.tokens.find(({ partner }) => partner)?.partner;
    item.anchor = kept ? this.notes.idAt(kept.index) : null;
  }

  /** Opens an item if it is closed. */
  open(item) {
    if (!item.closed) return;
    this.flush();
    open(this.notes, item);
    if (item.tokens) this.#anchor(item);
  }

  /** Passes over a closed item. */
  skip(item) {
    this.#passed.push(item);
  }

  /** The first old line or closed block that is kept in an item. */
  firstKept(item) {
    if (item.isNew) return null;
    if (item.closed) return edgeOf(item.partner.shadow, 1) && item.partner;
    if (item.tokens) return item.tokens.find(({ partner }) => partner)?.partner.item;
    for (const child of item.children) {
      const found = this.firstKept(child);
      if (found) return found;
    }
    return null;
  }

  // ----------------------------------------------------------------------------------------------------------- boxes

  writeChildren(box, path) {
    const moves = ({ run, partner }) => run && shownParent(partner) !== path.at(-1);
    const children = (box.children = box.children.some(moves) ? withoutRuns(box.children) : box.children);
    children.forEach((item, i) => {
      const previous = children[i - 1];
      if (item.closed) {
        const { source } = item.partner.shadow;
        const id = source?.children ? source.id : null;
        const merges = id !== null && id === previous?.id;
        if (shownParent(item.partner) === path.at(-1) && !merges) {
          item.id = id;
          return this.skip(item);
        }
        this.open(item);
      }
      if (item.tokens) this.#writeLine(item, this.#parentOfLine(item, path, previous, children[i + 1]));
      else this.#writeBox(item, path, isGrid(item.node) ? "table" : undefined, {}, previous?.id);
    });
  }

  writeCell(cell, path, $column) {
    const start = this.#startOfKept(cell);
    if (start !== null) this.#moveTo(start);
    this.#writeBox(cell, path, "cell", { $column });
  }

  #writeBox(item, path, shape, reserved, previous = null) {
    const old = item.isNew ? null : this.reuseBox(item, path, shape, reserved, previous);
    item.id = old ?? this.createBox(item, path, shape, reserved);
    if (shape !== "table") return this.writeChildren(item, [...path, item.id]);
    writeTable(this, item, [...path, item.id]);
    this.#passed.push(item);
  }

  /** Gives a node the box that it had, or one of its type that its first line was in. Returns the id, or null. */
  reuseBox(item, path, shape, reserved = {}, previous = null) {
    const olds = item.partner ? [item.partner] : [];
    for (let old = this.firstKept(item)?.parent; old?.parent; old = old.parent)
      if (old.node.type === item.node.type) olds.push(old);
    for (const old of olds) {
      const id = old.shadow.source?.id;
      if (!id || id === previous || path.includes(id)) continue;
      const stored = this.notes.values(id);
      if (stored.$shape !== shape) continue;
      const values = changes(stored, item.node, old.node, { $parent: parentFor(old, path), ...reserved });
      const taken = this.used.has(id) || (old.partner !== null && old.partner !== item);
      if (
        shape
          ? taken || (shape !== "table" && "$parent" in values)
          : Object.keys(values).length > 0 && (taken || this.#isShownTwice(id))
      )
        continue;
      this.notes.set(id, values);
      this.used.add(id);
      return id;
    }
    return null;
  }

  createBox({ node }, path, $shape, reserved) {
    return this.notes.create(newValues(node, { $shape, $parent: path.at(-1), ...reserved }));
  }

  #isShownTwice(id) {
    if (this.#counts === null) {
      const counts = (this.#counts = new Map());
      const count = (box) => {
        counts.set(box.id, (counts.get(box.id) ?? 0) + 1);
        for (const child of box.children) if (child.children) count(child);
      };
      count(this.#shadow.source);
    }
    return (this.#counts.get(id) ?? 0) > 1;
  }

  // ----------------------------------------------------------------------------------------------------------- lines

  // A new line stays in a box that the editor cannot show, if it was split off a line in there or lies between two.
  #parentOfLine(item, path, previous, next) {
    if (item.isNew && (!next || next.isNew)) return path.at(-1);
    const own = item.tokens[0].partner?.item ?? this.firstKept(item);
    if (own?.shadow.source.id === null || item.tokens[0].partner) return parentFor(own, path);
    const parentOf = (other) => parentFor(other && !other.children ? this.firstKept(other) : null, path);
    if (own) return parentOf(previous) === parentFor(own, path) ? parentFor(own, path) : path.at(-1);
    return parentOf(next) === path.at(-1) ? path.at(-1) : parentOf(previous);
  }

  #startOfKept(item) {
    if (item.isNew) return null;
    if (item.closed || item.anchor) this.flush();
    if (item.closed) {
      const line = edgeOf(item.partner.shadow, 1);
      return line && startOf(this.notes, line) - (line.lead ?? (line.id === null ? 0 : 1));
    }
    if (item.tokens) return item.anchor && this.notes.indexOf(item.anchor);
    for (const child of item.children) {
      const start = this.#startOfKept(child);
      if (start !== null) return start;
    }
    return null;
  }

  #moveTo(index) {
    this.#at = index;
    this.#passed.length = 0;
  }

  // The ranges of the text that the lines take up in a written item, or in a source of the outline.
  #extents(block) {
    if (block.closed) {
      const inShadow = ({ source, children }) => (source ? this.#extents(source) : (children?.flatMap(inShadow) ?? []));
      return inShadow(block.partner.shadow);
    }
    if (block.children) return block.children.flatMap((child) => this.#extents(child));
    const line = block.written ?? block;
    const start = startOf(this.notes, line);
    return [{ from: line.id === null ? start : start - 1, to: start + line.length }];
  }

  // Where a new line goes: after the last stored line, or after the first unbroken run of a table's lines.
  #nextIndex() {
    const { notes } = this;
    if (this.#passed.length > 0) this.flush();
    for (let passed; (passed = this.#passed.pop()) !== undefined;) {
      const last = passed.closed ? edgeOf(passed.partner.shadow, -1, true) : passed;
      if (last === null) continue;
      if (!last.children) return startOf(notes, last) + last.length;
      const [first, ...others] = this.#extents(last).sort((a, b) => a.from - b.from);
      if (first) return others.reduce((end, { from, to }) => (from === end ? to : end), first.to);
    }
    return this.#at;
  }

  /** Writes the new lines that have been collected. */
  flush() {
    const { notes } = this;
    const added = this.#added.splice(0);
    if (added.length === 0) return;
    const tokens = [];
    added.forEach(({ item }) => item.tokens.forEach((token) => tokens.push(token)));
    this.#writeTokens(tokens);
    added.forEach(({ item, values }, i) => {
      const { index } = item.tokens[0];
      item.written = { id: notes.idAt(index), length: (added[i + 1]?.item.tokens[0].index ?? this.#at) - index - 1 };
      notes.set(item.written.id, values);
    });
    this.#lines.push({ tokens, type: null, start: () => notes.indexOf(added[0].item.written.id) });
  }

  // Inserts the new tokens at #at, and sets the values of embeds.
  #writeTokens(tokens) {
    const { notes } = this;
    const areFillers = tokens.every(({ text, item }) => text === LINE && item.partner); // the user saw them before
    tokens.forEach((token, i) => {
      if (!token.partner && (i === 0 || tokens[i - 1].partner)) {
        let text = "";
        for (let end = i; end < tokens.length && !tokens[end].partner; end++)
          text += tokens[end].node ? wellFormed(tokens[end].text) : CHARACTERS.get(tokens[end].text);
        notes.insert(this.#at, text, !areFillers);
        this.inserted += text.length > 2 ? text.length : [...text].length;
      }
      token.index = this.#at;
      this.#at += token.size;
    });
    for (let i = 0; i < tokens.length; i++) {
      const { text, node, index, partner, opens } = tokens[i];
      if (text === END && !partner) notes.set(notes.idAt(index), { $type: END_TYPE });
      if (node === null || node.isText || node === partner?.node) continue;
      const id = notes.idAt(index);
      const isSame = partner && opens === partner.opens && (opens || partner.node.content.eq(node.content));
      const reserved = isSame ? {} : { $content: opens ?? node.content.toJSON() ?? undefined };
      notes.set(id, changes(notes.values(id), node, partner?.node, reserved));
    }
  }

  #writeLine(item, $parent) {
    const { notes } = this;
    const { node, tokens } = item;
    const isPre = node.type.whitespace === "pre" || tokens.some(({ text }) => text.includes("\n"));
    const textShape = isPre ? "pre" : undefined;
    const $shape = node.isTextblock ? textShape : "leaf";
    if (item.anchor) this.flush();
    this.#moveTo(item.anchor ? notes.indexOf(item.anchor) : this.#nextIndex());
    const lead = tokens[0].partner?.item.shadow.source.lead;
    if (lead) {
      // It stands in for an embed, which cannot have a place of its own among the blocks.
      notes.delete(this.#at, lead);
      tokens[0].partner = null;
    }
    if (lead || !item.anchor) {
      this.#added.push({ item, values: newValues(node, { $shape, $parent, $gone: false }) });
      return;
    }
    this.#writeTokens(tokens);
    const id = notes.idAt(tokens[0].index);
    const stored = tokens[0].partner ? notes.values(id) : NO_VALUES;
    notes.set(id, changes(stored, node, tokens[0].partner?.item.node, { $shape, $parent }));
    item.written = { id, length: this.#at - tokens[0].index - 1 };
    this.#lines.push({ tokens, type: node.type, start: () => notes.indexOf(id) });
  }

  /** Writes a top node that holds text. Its line has no "\n", so people who start it at once don't get two. */
  writeField({ node, tokens }) {
    const start = startOf(this.notes, this.#shadow.source ?? { id: null });
    this.#moveTo(start);
    this.#writeTokens(tokens.slice(1));
    this.#lines.push({ tokens: tokens.slice(1), type: node.type, start: () => start });
  }

  /**
   * Writes what is left. Returns the spans of the written lines whose marks may differ from the editor's.
   * @returns {Written}
   */
  finish() {
    this.flush();
    const spans = [];
    for (const { tokens, type, start } of this.#lines) {
      let index = start();
      for (let i = 0; i < tokens.length; i++) {
        const { node, size, partner } = tokens[i];
        const from = index;
        const marks = node?.marks ?? null;
        const last = spans.at(-1);
        index += size;
        // A mark grows only within a line, so text that is split off or joined may have other marks now.
        const isInPlace = tokens[0].text !== LINE || partner?.item === tokens[0].partner?.item;
        if (node && isInPlace && partner?.item.node.type === type && Mark.sameSet(partner.node.marks, marks)) continue;
        if (last && last.to === from && last.marks === marks) last.to = index;
        else spans.push({ from, to: index, marks });
      }
    }
    return { spans, isKey: this.inserted === 1 };
  }
}
