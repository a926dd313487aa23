// SPDX-License-Identifier: MIT
// Writes the rows, columns and cells of a table that follows the conventions of prosemirror-tables.
import { differences, forEachCommon } from "./diff.js";
import { widthOf } from "./doc_tree.js";
import { newItem, withoutRuns } from "./match_blocks.js";
import { shadowAt } from "./positions.js";

const MOVES_MAX = 64; // of rows or columns, that are told apart from those that stay
const NEIGHBOUR_STEP = 2 ** -16; // the part of a gap that a row takes next to another row of the same person

const roleOf = (node) => node.type.spec.tableRole;
const isCell = (node) => (roleOf(node) === "cell" || roleOf(node) === "header_cell") && !node.inlineContent;
const hasNoSpan = ({ attrs: { colspan = 1, rowspan = 1 } }) => colspan === 1 && rowspan === 1;

/** Whether a node is stored as a grid. Other tables, such as those whose cells hold text directly, are plain boxes. */
export const isGrid = (node) =>
  roleOf(node) === "table" &&
  node.content.content.every((row) => roleOf(row) === "row" && row.content.content.every(isCell));

/** Removes all rows and columns of a table that was deleted, so that only cells with new content can bring it back. */
export function hideTable(notes, table) {
  for (const shape of ["row", "column"]) hide(notes, notes.axis(table, shape));
}

function hide(notes, ids) {
  for (const id of ids) if (notes.values(id).$shown) notes.set(id, { $shown: false });
}

/**
 * Keeps the rows and columns around a line or cell of the outline. One that somebody has deleted is shown only for its
 * content, and would vanish when it is emptied.
 */
export function keepShown(notes, source) {
  for (let box = source; box; box = box.parent) {
    if (box.parent?.values.$shape !== "row") continue;
    for (const id of [box.parent.id, box.values.$column])
      if (id && notes.values(id).$shown !== true) notes.set(id, { $shown: true });
  }
}

// Returns a number between two others. Each person starts at another place in the gap, and then stays close to their
// own rows. So the rows that two people add at one place do not interleave.
function orderBetween(notes, before, after) {
  const low = before?.order ?? 0;
  const high = after?.order ?? low + 1;
  const isOwn = (lane) => lane && (lane.id === null || notes.isOwn(lane.id));
  let share = 0.25 + parseInt(notes.agent.slice(-6), 16) / 2 ** 25;
  if (isOwn(before) && isOwn(after)) share = 0.5;
  else if (isOwn(before)) share = NEIGHBOUR_STEP;
  else if (isOwn(after)) share = 1 - NEIGHBOUR_STEP;
  return [low + (high - low) * share, (low + high) / 2, low + 1].find((order) => order > low);
}

// Makes `ids` the rows or columns of a table, in this order. create(index, order) replaces each null.
// valuesOf: the values of some of them.
function writeAxis(notes, table, shape, ids, create, valuesOf = new Map()) {
  const axis = notes.axis(table, shape);
  const wanted = new Set(ids);
  const lanes = ids.map((id) => ({
    id,
    order: null,
    stored: id === null ? {} : (valuesOf.get(id) ?? notes.values(id)),
  }));
  const known = lanes.filter(({ id }) => id !== null);
  const before = axis.filter((id) => wanted.has(id));
  hide(
    notes,
    axis.filter((id) => !wanted.has(id)),
  );
  // As few as possible get a new place.
  const found = differences(before, known, (id, lane) => id === lane.id, MOVES_MAX);
  forEachCommon(found, before.length, (i, j) => (known[j].order = known[j].stored.$order));
  let ahead = 0;
  return lanes.map((lane, index) => {
    const { id, stored } = lane;
    const fits = ({ order }) => typeof order === "number" && order > (lanes[index - 1]?.order ?? 0);
    for (ahead = Math.max(ahead, index); ahead < lanes.length && !fits(lanes[ahead]);) ahead++;
    if (ahead > index) lane.order = orderBetween(notes, lanes[index - 1], lanes[ahead]);
    const box = id ?? create(index, lane.order);
    notes.set(box, {
      ...(id !== null && lane.order !== stored.$order && { $order: lane.order }),
      ...(stored.$shown !== true && { $shown: true }),
    });
    return box;
  });
}

// Returns, for each of `news`, the index of one of `olds` with the same content; null if they differ in other ways, or
// not at all. Each is an array of cells. Equal ones are told apart by the identity of their content.
function findPermutation(olds, news) {
  const tests = [(a, b) => a.content === b.content, (a, b) => a.content.eq(b.content)];
  const free = new Set(olds.keys());
  const found = news.map(() => -1);
  for (const isSame of tests) {
    const matches = (i, j) =>
      free.has(j) && olds[j].length === news[i].length && news[i].every((cell, k) => isSame(cell, olds[j][k]));
    for (const i of found.keys()) if (found[i] < 0 && matches(i, i)) free.delete((found[i] = i));
    for (const i of found.keys()) {
      if (found[i] >= 0) continue;
      for (const j of free) {
        if (!matches(i, j)) continue;
        free.delete((found[i] = j));
        break;
      }
      if (found[i] < 0 && isSame === tests[1]) return null;
    }
  }
  return found.some((j, i) => j !== i) ? found : null;
}

const rowsOf = (table) => table.content.content.map((row) => row.content.content);
const columnsOf = (rows) => rows[0].map((_, x) => rows.map((row) => row[x]));

/**
 * If a change reorders the rows or columns of a stored table, gives them their new places, so that their text stays
 * what it is. Returns whether it did. Other differences are left to the caller.
 */
export function writeOrder(notes, shadow, doc) {
  const start = shadow.node.content.findDiffStart(doc.content);
  if (start === null) return false;
  const [$old, $new] = [shadow.node, doc].map((each) => each.resolve(start));
  for (let depth = $old.depth; depth > 0; depth--) {
    const { source, children } = shadowAt(shadow, $old, depth) ?? {};
    const table = $new.node(depth);
    if (source?.values.$shape !== "table" || table.childCount !== children?.length || !isGrid(table)) continue;
    if (shadow.node.content.size - doc.content.size !== $old.node(depth).nodeSize - table.nodeSize) continue;
    const [olds, news] = [$old.node(depth), table].map(rowsOf);
    const rows = findPermutation(olds, news);
    const isPlain = [...olds, ...news].every(
      (row) => row.length === olds[0].length && row.every(({ attrs }) => !(attrs.colspan > 1)),
    );
    const columns = !rows && isPlain && findPermutation(columnsOf(olds), columnsOf(news));
    const ids = rows
      ? rows.map((y) => children[y].source?.id)
      : columns && columns.map((x) => children[0].children[x].source?.values.$column);
    if (!ids || !ids.every(Boolean)) continue;
    writeAxis(notes, source.id, rows ? "row" : "column", ids, null);
    return true;
  }
  return false;
}

// Whether a change stayed inside stored cells.
function sameGrid(table) {
  const sameChildren = ({ children, partner }, same) =>
    partner.children.length === children.length &&
    children.every((child, i) => child.partner === partner.children[i] && (child.closed || same(child)));
  const sameCell = ({ node: { attrs }, partner }) =>
    partner.shadow.source?.id && ["colspan", "rowspan"].every((span) => attrs[span] === partner.node.attrs[span]);
  return table.partner?.shadow.source?.id === table.id && sameChildren(table, (row) => sameChildren(row, sameCell));
}

// Gives each cell `x`, the index of its first column. Returns the number of columns.
function layOut(rows) {
  const ends = []; // for each column, the first row that no cell covers yet
  rows.forEach((row, y) => {
    let x = 0;
    for (const cell of row.children) {
      const { colspan = 1, rowspan = 1 } = cell.node.attrs;
      while (ends[x] > y) x++;
      cell.x = x;
      for (const end = x + Math.max(1, colspan); x < end; x++) ends[x] = y + rowspan;
    }
  });
  return ends.length;
}

// A column is the one that its cells had before. Returns their ids, with null for new ones.
function findColumns(writer, table) {
  const { notes } = writer;
  const columns = new Array(layOut(table.children)).fill(null);
  const axis = notes.axis(table.id, "column");
  const known = new Set(axis);
  const starts = new Set();
  const claims = [];
  for (const cell of table.children.flatMap((row) => row.children)) {
    let old = cell.partner ?? writer.firstKept(cell);
    while (old && !known.has(old.shadow.source?.values.$column)) old = old.parent;
    if (old) claims.push({ ...old.shadow.source.values, x: cell.x });
    starts.add(cell.x);
  }
  for (const { x, $column } of claims.sort((a, b) => (a.colspan ?? 1) - (b.colspan ?? 1)))
    if (columns[x] === null && !columns.includes($column)) columns[x] = $column;
  for (let x = 0; x < columns.length; x++) {
    // a column in which no cell begins follows the same neighbour as before
    if (starts.has(x)) continue;
    const next = axis.slice(axis.indexOf(columns[x - 1]) + 1).find((id) => notes.values(id).$shown);
    if (next && !columns.includes(next)) columns[x] = next;
  }
  return columns;
}

// If a change only adds and deletes whole rows of a stored table without spans, returns its columns; otherwise null.
function unchangedColumns(writer, table) {
  const rows = table.children;
  const isStored = ({ closed, partner }) => closed && partner.parent === table.partner;
  const isNew = (row) => !row.closed && !row.partner && !writer.firstKept(row);
  const model = rows.find(isStored)?.partner.shadow;
  if (!model || table.partner.shadow.source?.id !== table.id || !rows.every((row) => isStored(row) || isNew(row)))
    return null;
  const isFull = ({ node }) => node.childCount === model.node.childCount && node.content.content.every(hasNoSpan);
  const columns = model.children.map(({ source }) => source?.values.$column);
  const isShown = (id) => id && writer.notes.values(id).$shown === true;
  return rows.every(isFull) &&
    rows.every((row) => !row.closed || row.partner.shadow.source?.id) &&
    columns.every(isShown)
    ? columns
    : null;
}

/**
 * Returns a function that adds a row at an index of a table's shadow, with the Writer that it is given. Returns null
 * unless the row above has a cell of its own in each column, and no other row needs a note.
 */
export function planRow(notes, table, y, node) {
  const { id, values, fitted, showsDeleted, children: rows } = table?.source ?? {};
  if (values?.$shape !== "table" || !fitted || showsDeleted || y === 0 || roleOf(node) !== "row") return null;
  for (let i = 0, previous = 0; i < rows.length; i++) {
    const { $order } = rows[i].values;
    if (typeof $order !== "number" || $order <= previous) return null;
    previous = $order;
  }
  const above = table.children[y - 1];
  const columns = above.children.map(({ source }) => source?.id && source.values.$column);
  const isFull = ({ content: { content: cells } }) =>
    cells.length === columns.length && cells.every((cell) => isCell(cell) && hasNoSpan(cell));
  if (widthOf(table.source) !== columns.length || !columns.every(Boolean)) return null;
  if (!isFull(node) || !isFull(above.node)) return null;

  return (writer) => {
    const row = newItem(node);
    const laneOf = (box) => box && { id: box.id, order: box.values.$order };
    row.id = writer.createBox(row, [id], "row", { $order: orderBetween(notes, laneOf(rows[y - 1]), laneOf(rows[y])) });
    notes.set(row.id, { $shown: true });
    writer.skip({ closed: true, partner: { shadow: above } });
    row.children.forEach((cell, x) => writer.writeCell(cell, [id, row.id], columns[x]));
  };
}

/** Writes the content of a table whose own box has been written. path: the boxes down to the table. */
export function writeTable(writer, table, path) {
  const { notes } = writer;
  const same = sameGrid(table);
  const rows = (table.children = same ? table.children : withoutRuns(table.children));
  let columnOf = (cell) => cell.partner.shadow.source.values.$column;
  const kept = same ? null : unchangedColumns(writer, table);
  const createRow = (index, $order) => (rows[index].id = writer.createBox(rows[index], path, "row", { $order }));
  if (kept) {
    const stored = rows.map(({ partner }) => partner?.shadow.source);
    const valuesOf = new Map(stored.map((row) => [row?.id, row?.values]));
    writeAxis(
      notes,
      table.id,
      "row",
      stored.map((row) => row?.id ?? null),
      createRow,
      valuesOf,
    );
    columnOf = (cell) => kept[cell.parent.children.indexOf(cell)];
  } else if (same) {
    for (const row of rows) if (!row.closed) row.id = writer.reuseBox(row, path, "row") ?? row.partner.shadow.source.id;
  } else {
    for (const row of rows) {
      writer.open(row);
      row.children = withoutRuns(row.children);
      for (const cell of row.children) writer.open(cell);
    }
    const columns = writeAxis(notes, table.id, "column", findColumns(writer, table), (index, $order) =>
      notes.create({ $shape: "column", $parent: table.id, $order }),
    );
    writeAxis(
      notes,
      table.id,
      "row",
      rows.map((row) => writer.reuseBox(row, path, "row")),
      createRow,
    ).forEach((id, index) => (rows[index].id = id));
    columnOf = (cell) => columns[cell.x];
  }
  for (const row of rows) {
    for (const cell of row.closed ? [row] : row.children) {
      if (same && !cell.closed && cell.node.textContent === "") keepShown(notes, cell.partner.shadow.source);
      if (cell.closed) writer.skip(cell);
      else writer.writeCell(cell, [...path, row.id], columnOf(cell));
    }
  }
}
