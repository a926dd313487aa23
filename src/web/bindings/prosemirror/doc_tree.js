// SPDX-License-Identifier: MIT
// A copy of a document's tree, kept up to date by reading only the lines that changed.
//
// The core decides what the tree is (weft/rich.h). This file splices changed lines into its copy, which is exact as
// long as they stay within one table cell, or outside all tables. For any other change it asks the core for the
// structure again, which reads no text. `shadow`, `refused` and `fitted` are caches of fit_schema.js; see invalidate().
import { sameHead, sameValue } from "./diff.js";

/** @import { Changes, Notes } from "../../client/rich/binding_api.js" */
/** @import { Values } from "../../core/rich.js" */

/**
 * @typedef {object} Line
 * @property {string | null} id of its "\n"; null if it has none
 * @property {string | null} after for a line without an id, the leaf before it
 * @property {boolean} bare
 * @property {boolean} gone its "\n" is deleted, but somebody has text in it
 * @property {string[]} path the boxes around it, outermost first
 * @property {Values} values
 * @property {{ text: string, marks: Values, embed: Values | null, id?: string }[]} pieces
 * @property {{ at: number, size: number }[]} [atoms] set by fit_schema.js: inline nodes larger than their element
 * @property {boolean} [isAdapted] set by fit_schema.js: some of its marks or embeds are not shown
 * @property {Line[] | null} [parts] set by fit_schema.js: what is shown instead, if the line has block embeds
 * @property {number} [lead] of such an embed as a part: the elements that it stands for
 * @property {number} length
 * @property {Line | null} previous lines are linked in the order of the text
 * @property {Line | null} next
 * @property {Box | null} parent
 * @property {undefined} [children]
 */
/**
 * @typedef {object} Box
 * @property {string | null} id null for a hole in a table
 * @property {Values} values
 * @property {Source[]} children
 * @property {boolean} showsDeleted of a table: a row or column is deleted, and shown only for its content
 * @property {Box | null} parent
 */
/** @typedef {Line | Box} Source */

export const EMBED = "\ufffc";
export const END_TYPE = "$end"; // of the embed that ends an inline node
export const NO_VALUES = Object.freeze(Object.create(null));

const SPLICED_LINES_MAX = 64; // a splice takes time for each sibling, so regrouping is faster beyond this
const UNCHECKED_MAX = 4096; // characters that are read before the core has confirmed that the tree is not too large
/** @type {Set<unknown>} */
const TABLE_SHAPES = new Set(["table", "row", "column", "cell"]);

/** @type {(piece: Line["pieces"][number]) => boolean} */
export const isEmbed = ({ embed }) => Boolean(embed);

/** Identifies a line. Text without a "\n" of its own is known by the leaf before it, or by nothing. */
export const keyOf = ({ id, after }) => id ?? `after ${after}`;

/**
 * Where the text of a line begins now.
 * @param {Notes} notes
 * @param {{ id: string | null, after?: string | null, offset?: number, gone?: boolean }} line
 */
export function startOf(notes, line) {
  const id = line.id ?? line.after;
  return id ? notes.indexOf(id) + (line.gone ? 0 : 1) : (line.offset ?? 0);
}

/**
 * The number of columns that a table shows. No cell spans into its first row from above.
 * @param {Box} table
 */
export const widthOf = ({ children: [first] }) =>
  first?.children?.reduce((sum, { values: { colspan = 1 } }) => sum + Number(colspan), 0);

const samePath = (a, b) => a.path.length === b.path.length && sameHead(a.path, b.path) === a.path.length;
const samePlace = (a, b) => keyOf(a) === keyOf(b) && a.gone === b.gone && samePath(a, b);
const hasContent = (line) => line.length > 0 || line.values.$shape === "leaf";

// Tells fit_schema.js that a node has changed, and so have the boxes around it.
function invalidate(node) {
  for (; node; node = node.parent) {
    node.shadow = node.refused = node.parts = null;
    if (node.parent?.fitted) (node.parent.fitted.changed ??= new Set()).add(node);
  }
}

function makeBox(id, values, children) {
  const box = { id, values, children, showsDeleted: false, parent: null, shadow: null, refused: null, fitted: null };
  for (const child of children) child.parent = box;
  return box;
}

// Merges the children on both sides of `index` if they are the same box, and so on inside.
function joinAt(parent, index) {
  const left = parent.children[index - 1];
  const right = parent.children[index];
  if (!left?.children || !right?.children || left.id !== right.id) return;
  const seam = left.children.length;
  for (const child of right.children) child.parent = left;
  left.children = left.children.concat(right.children);
  left.fitted = null; // it has not been told which of these children have changed
  parent.children.splice(index, 1);
  invalidate(left);
  joinAt(left, seam);
}

// Removes a line, and the boxes that it leaves empty.
function detach(line) {
  let node = line;
  while (node.parent.parent && node.parent.children.length === 1) node = node.parent;
  const { parent } = node;
  const index = parent.children.indexOf(node);
  parent.children.splice(index, 1);
  invalidate(parent);
  joinAt(parent, index);
}

// Reads the text, marks and embeds of consecutive lines. A piece is { text, marks, embed }, where `embed` has the
// values of a U+FFFC. If a typed line was found without its values, the caller has to set them.
function readContent(notes, found) {
  if (found.length === 0) return [];
  const first = found[0].start;
  const last = found.at(-1).end;
  const text = notes.read(first, last);
  const stretches = notes.marks(first, last);
  const hasEmbeds = text.includes(EMBED);
  let next = 0;
  return found.map(({ id, after, offset, bare, gone, path, values, start, end }) => {
    const pieces = [];
    for (let at = start; at < end;) {
      while (stretches[next].end <= at) next++;
      const { marks, end: stop } = stretches[next];
      let to = Math.min(stop, end);
      const offsetOfEmbed = hasEmbeds ? text.slice(at - first, to - first).indexOf(EMBED) : -1;
      if (offsetOfEmbed >= 0) to = at + Math.max(1, offsetOfEmbed);
      const element = offsetOfEmbed === 0 ? notes.idAt(at) : undefined;
      const embed = element ? notes.values(element) : null;
      pieces.push({ text: text.slice(at - first, to - first), marks, embed, id: element });
      at = to;
    }
    return {
      id,
      after,
      offset,
      bare,
      gone,
      path,
      values: id === null || bare ? NO_VALUES : values,
      pieces,
      length: end - start,
      previous: null,
      next: null,
      parent: null,
      shadow: null,
      refused: null,
      parts: null,
      atoms: undefined,
      isAdapted: false,
    };
  });
}

export class DocTree {
  /** @type {Box} */
  root; // set by the first update()
  /** @type {Set<string>} */
  gone = new Set(); // the ids of the lines that are gone
  /** @type {Line[]} */
  returned = []; // the lines of the rows and columns that are deleted, and shown only for their content
  /** @type {Notes} */
  #notes;
  /** @type {boolean} */
  #flat;
  /** @type {Pick<Line, "path" | "next">} */
  #head = { path: [], next: null }; // comes before the first line
  #lines = new Map(); // by key
  #boxes = new Map(); // id -> values, of the boxes on any path and of columns
  #fragile = new Set(); // tables whose grid depends on which cells are empty

  /**
   * @param {Notes} notes
   * @param {boolean} flat whether the whole text is one line, because the editor's top node holds text
   */
  constructor(notes, flat) {
    this.#notes = notes;
    this.#flat = flat;
  }

  /**
   * Catches up with the changes that a watcher of the notes has collected.
   * @param {Changes} changes
   */
  update({ all, root, boxes, ranges }) {
    if (all || this.#flat || !this.root) return this.#readAll();
    if (root) {
      this.root.values = this.#notes.values("root");
      invalidate(this.root);
    }
    const size = ranges.reduce((sum, { from, to }) => sum + to - from, 0);
    if (size > UNCHECKED_MAX && 2 * size > this.#notes.length) return this.#readAll();
    const work = { regroup: false, covered: -1, parts: new Set() };
    const moved = boxes.size > 0 ? this.#updateBoxes(boxes, work) : [];
    const structure = size > UNCHECKED_MAX ? this.#notes.structure() : undefined;
    for (const { from, to } of moved.length > 0 ? [...ranges, ...moved].sort((a, b) => a.from - b.from) : ranges)
      if (to > work.covered) this.#reread(Math.max(from, work.covered), to, work);
    if (work.regroup || work.parts.size > 0) this.#regroup(structure);
  }

  /**
   * Takes over the result of writeSteps() without reading it back, if it changes nothing but plain pieces of its line.
   * Returns whether it did.
   */
  takeOver({ line, offset, text, marks }) {
    const isPlain = !text.includes(EMBED) && !text.includes("\n") && !line.pieces.some(isEmbed);
    if (!isPlain || line.length === 0 || this.#lines.get(line.id) !== line) return false;
    const pieces = [];
    const add = (part, own) => {
      if (pieces.length > 0 && sameValue(pieces[pieces.length - 1].marks, own)) pieces[pieces.length - 1].text += part;
      else if (part !== "") pieces.push({ text: part, marks: own, embed: null });
    };
    const addOld = (from, to) => {
      let at = 0;
      for (const piece of line.pieces) {
        add(piece.text.slice(Math.max(0, from - at), Math.max(0, to - at)), piece.marks);
        at += piece.text.length;
      }
    };
    addOld(0, offset);
    add(text, marks);
    addOld(offset, line.length);
    line.pieces = pieces;
    line.length += text.length;
    return true;
  }

  /**
   * The line that contains an index of the text; undefined if there is none.
   * @param {number} index
   * @param {boolean} isEnd A line that is gone begins where the one before it ends. This chooses the latter.
   */
  lineAt(index, isEnd = false) {
    if (this.#flat) return this.#head.next;
    const lines = this.#notes.lines(index, index);
    const found = isEnd && lines.at(-1)?.gone ? lines[0] : lines.at(-1);
    return found && this.#lines.get(keyOf(found));
  }

  #readAll() {
    const notes = this.#notes;
    const { length } = notes;
    const structure = notes.structure(); // first, because it throws if the lines repeat too many large values
    const offset = this.#flat && length > 0 && notes.lines(0, 0).length === 0 ? 1 : 0; // skip a leading "\n"
    const found = this.#flat
      ? [{ id: null, after: null, offset, path: [], start: offset, end: length }]
      : notes.lines(0, length);
    const lines = readContent(notes, found);
    this.#lines.clear();
    this.gone.clear();
    this.#boxes.clear();
    structure.forEach(({ id, values, isLine }) => isLine || id === null || this.#boxes.set(id, values));
    this.#link(this.#head, lines, null);
    if (this.#flat) this.root = makeBox("root", notes.values("root"), lines);
    else this.#regroup(structure);
  }

  #valuesOf(id) {
    if (!this.#boxes.has(id)) this.#boxes.set(id, this.#notes.values(id));
    return this.#boxes.get(id);
  }

  #link(previous, lines, next) {
    for (const line of lines) {
      this.#lines.set(keyOf(line), line);
      if (line.gone) this.gone.add(line.id);
      line.previous = previous;
      previous = previous.next = line;
    }
    previous.next = next;
    if (next) next.previous = previous;
  }

  // Builds all boxes anew from the core's structure. The lines and their shadows stay.
  #regroup(structure = this.#notes.structure()) {
    const fragile = (this.#fragile = new Set());
    for (let line = this.#head.next; line; line = line.next) line.parent = null;
    const open = [makeBox("root", this.#notes.values("root"), [])];
    let next = this.#head.next; // outside of tables, lines are shown in the order of the text
    for (let i = 0; i < structure.length; i++) {
      const { depth, id, values, isLine } = structure[i];
      const parent = open[depth - 1];
      let node;
      if (isLine) {
        node = id !== null && id === next?.id ? next : this.#lines.get(keyOf(structure[i]));
        next = node.next;
      } else node = open[depth] = makeBox(id, values, []);
      node.values ??= values;
      node.parent = parent;
      parent.children.push(node);
      if (isLine) continue;
      const isCell = values.$shape === "cell";
      const axis = isCell ? this.#valuesOf(values.$column) : values.$shape === "row" && values;
      if (!axis || axis.$shown === true) continue;
      const table = (isCell && parent.parent) || parent;
      table.showsDeleted = true;
      fragile.add(table.id);
    }
    this.root = open[0];
    this.returned = [];
    for (let line = this.#head.next; line; line = line.next) {
      if (line.id !== null) line.values ??= this.#notes.values(line.id); // it is not shown
      if (fragile.size > 0 && line.parent && this.#isReturned(line)) this.returned.push(line);
      let node = line.parent;
      let depth = line.path.length;
      for (; depth > 0 && node?.id === line.path[depth - 1]; depth--) node = node.parent;
      if (node === this.root && depth === 0) continue;
      for (const id of line.path) if (TABLE_SHAPES.has(this.#valuesOf(id).$shape)) fragile.add(id);
    }
  }

  // Rereads the values of boxes. Returns the ranges of the lines whose paths may have changed.
  #updateBoxes(ids, work) {
    const changed = new Set();
    const moved = new Set();
    const ranges = [];
    for (const id of ids) {
      const before = this.#boxes.get(id);
      const values = this.#notes.values(id);
      if (before === undefined && (values.$shape === "row" || values.$shape === "cell")) work.parts.add(id);
      else if (TABLE_SHAPES.has(values.$shape) || TABLE_SHAPES.has(before?.$shape)) work.regroup = true;
      this.#boxes.set(id, values);
      if (before === undefined) continue;
      changed.add(id);
      if (before.$parent !== values.$parent) moved.add(id);
    }
    for (let line = changed.size > 0 ? this.#head.next : null, open = false; line; line = line.next) {
      const wasOpen = open;
      open = false;
      if (!line.path.some((id) => changed.has(id))) continue;
      for (let box = line.parent; box && !work.regroup; box = box.parent) {
        if (!changed.has(box.id)) continue;
        box.values = this.#boxes.get(box.id);
        invalidate(box);
      }
      if (!(open = line.path.some((id) => moved.has(id)))) continue;
      const to = Math.min(startOf(this.#notes, line), this.#notes.length);
      if (wasOpen) ranges[ranges.length - 1].to = to;
      else ranges.push({ from: Math.max(0, to - 1), to });
    }
    return ranges;
  }

  // Finds the lines from the one that contains `from` up to the first one after `to` that is still in its place.
  #window(from, to) {
    const notes = this.#notes;
    const { length } = notes;
    const isStable = (line) => {
      const known = line.id !== null && !line.gone && line.start > to && this.#lines.get(line.id);
      return known && !known.gone && known.bare === line.bare && samePath(known, line);
    };
    for (let reach = Math.min(to, length); ;) {
      const found = notes.lines(from, reach, true);
      const stable = found.findIndex(isStable);
      if (found[0]?.id === null && found[0].start > 0)
        from = found[0].start - 1; // include the leaf before it
      else if (stable >= 0) return { from, found: found.slice(0, stable), stable: found[stable] };
      else if (reach === length) return { from, found, stable: null };
      else reach = Math.min(length, Math.max((found.at(-1)?.end ?? 0) + 1, 2 * reach - from));
    }
  }

  #reread(start, end, work) {
    const { from, found, stable } = this.#window(start, end);
    const next = stable && this.#lines.get(stable.id);
    const first = from === 0 || found[0].id === null ? this.#head.next : this.#lines.get(found[0].id);
    let olds = [];
    let news = readContent(this.#notes, found);
    let previous = first?.previous ?? this.#head;
    let after = next;
    for (let line = first; line !== next; line = line.next) olds.push(line);
    work.covered = stable ? stable.start - 1 : Infinity;
    const flips = (old, line) => hasContent(old) !== hasContent(line) && this.#isFragile(old);
    const keep = (old, line) => {
      if (flips(old, line)) work.regroup = true;
      old.bare = line.bare;
      old.values = line.values;
      old.pieces = line.pieces;
      old.length = line.length;
      invalidate(old);
      return old;
    };
    const shorter = Math.min(olds.length, news.length);
    let left = 0;
    let right = 0;
    for (; left < shorter && samePlace(olds[left], news[left]); left++) previous = keep(olds[left], news[left]);
    for (; left + right < shorter && samePlace(olds.at(-1 - right), news.at(-1 - right)); right++)
      after = keep(olds.at(-1 - right), news.at(-1 - right));
    olds = olds.slice(left, olds.length - right);
    news = news.slice(left, news.length - right);
    if (olds.length + news.length === 0) return;
    for (const old of olds) {
      this.#lines.delete(keyOf(old));
      this.gone.delete(old.id);
    }
    for (const { path } of news) for (const id of path) this.#valuesOf(id);
    this.#link(previous, news, after);
    if (!work.regroup && olds.length === 0 && this.#addRow(previous, news, work.parts)) return;
    work.regroup ||= work.parts.size > 0 || !this.#canSplice(previous, olds, news, after);
    if (work.regroup) return;
    news.reduce((anchor, line) => this.#attach(anchor, line), olds.at(-1) ?? previous);
    olds.forEach(detach);
  }

  // If new lines are the cells of one new row of a table without spans or holes, adds that row. Returns whether it did.
  // parts: the new rows and cells; it takes out those that it has added.
  #addRow(previous, lines, parts) {
    const [{ path }] = lines;
    const rowId = path.at(-2);
    let table = previous.parent;
    while (table && table.id !== path.at(-3)) table = table.parent;
    if (!parts.has(rowId) || table?.values.$shape !== "table" || this.#fragile.size > 0) return false;
    const row = this.#valuesOf(rowId);
    const rows = table.children;
    let y = 0;
    for (let i = 0; i < rows.length; i++) {
      const order = rows[i].values.$order;
      if (typeof order !== "number") return false;
      if (!(order > row.$order)) y = i + 1;
    }
    const above = rows[y - 1];
    if (!(above?.values.$order < row.$order) || above.children.length !== widthOf(table)) return false;

    const columns = above.children.map(({ values }) => values.$column);
    const isPlain = ({ $shape, $column, colspan = 1, rowspan = 1 }, x) =>
      $shape === "cell" && $column === columns[x] && colspan === 1 && rowspan === 1;
    const isCell = (line, x) =>
      line.path.length === path.length &&
      line.path.at(-2) === rowId &&
      parts.has(line.path.at(-1)) &&
      isPlain(this.#valuesOf(line.path.at(-1)), x);
    if (row.$shape !== "row" || row.$shown !== true || typeof row.$order !== "number") return false;
    if (!above.children.every(({ values }, x) => isPlain(values, x))) return false;
    if (lines.length !== columns.length || !lines.every(isCell)) return false;
    const cells = lines.map((line) => makeBox(line.path.at(-1), this.#valuesOf(line.path.at(-1)), [line]));
    rows.splice(y, 0, Object.assign(makeBox(rowId, row, cells), { parent: table }));
    invalidate(table);
    for (const id of [rowId, ...cells.map((cell) => cell.id)]) parts.delete(id);
    return true;
  }

  /** @param {Line} line */
  #isReturned({ path }) {
    const isDeleted = (id) => id !== undefined && this.#valuesOf(id).$shown !== true;
    return path.some((id, depth) => {
      const { $shape, $column } = this.#valuesOf(id);
      return $shape === "cell" && (isDeleted(path[depth - 1]) || isDeleted($column));
    });
  }

  #isFragile(line) {
    return this.#fragile.size > 0 && line.path.some((id) => this.#fragile.has(id));
  }

  // The part of a line's path that ends with its table cell, as a string; "" outside of tables.
  #scopeOf({ path }) {
    let { length } = path;
    while (length > 0 && !TABLE_SHAPES.has(this.#valuesOf(path[length - 1]).$shape)) length--;
    return path.slice(0, length).join();
  }

  #canSplice(previous, olds, news, next) {
    const lines = [...olds, ...news];
    const scope = this.#scopeOf(lines[0]);
    const inScope = (line) => line !== null && this.#scopeOf(line) === scope;
    if (lines.length > SPLICED_LINES_MAX || !lines.every(inScope) || this.#isFragile(lines[0])) return false;
    if (this.#fragile.size > 0 && !(inScope(previous) && (next === null || inScope(next)))) return false;
    if (olds.length === 0) return inScope(previous);
    return news.length > 0 || scope === "" || inScope(previous) || inScope(next);
  }

  // Inserts a line after another, splitting the boxes that they don't share. Returns the line.
  #attach(anchor, line) {
    const shared = sameHead(anchor.path, line.path);
    let node = anchor;
    for (let depth = anchor.path.length; depth > shared; depth--) {
      const box = node.parent;
      const rest = box.children.splice(box.children.indexOf(node) + 1);
      if (rest.length > 0) {
        const half = Object.assign(makeBox(box.id, box.values, rest), { parent: box.parent });
        box.parent.children.splice(box.parent.children.indexOf(box) + 1, 0, half);
        invalidate(box);
      }
      node = box;
    }
    const parent = node.parent ?? this.root;
    const index = parent.children.indexOf(node) + 1;
    const child = line.path.slice(shared).reduceRight((inner, id) => makeBox(id, this.#valuesOf(id), [inner]), line);
    child.parent = parent;
    parent.children.splice(index, 0, child);
    invalidate(parent);
    joinAt(parent, index + 1);
    return line;
  }
}
