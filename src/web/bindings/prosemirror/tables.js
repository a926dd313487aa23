// SPDX-License-Identifier: MIT
// Writes the rows, columns and cells of a table that follows the conventions of prosemirror-tables.
import { withoutRuns } from "./pair.js";

const roleOf = (node) => node.type.spec.tableRole;
const isCell = (node) => (roleOf(node) === "cell" || roleOf(node) === "header_cell") && !node.inlineContent;

/** Whether a node is stored as a grid. Other tables, such as those whose cells hold text directly, are plain boxes. */
export const isGrid = (node) =>
  roleOf(node) === "table" &&
  node.content.content.every((row) => roleOf(row) === "row" && row.content.content.every(isCell));

/** Removes all rows and columns of a table that was deleted, so that only cells with new content can bring it back. */
export function hideTable(notes, table) {
  for (const shape of ["row", "column"]) hideOthers(notes, table, shape, []);
}

function hideOthers(notes, table, shape, ids) {
  const kept = new Set(ids);
  for (const id of notes.axis(table, shape))
    if (!kept.has(id) && notes.values(id).$shown) notes.set(id, { $shown: false });
}

// Makes `ids` the rows or columns of a table, in this order. create(index, order) replaces each null.
function writeAxis(notes, table, shape, ids, create) {
  hideOthers(notes, table, shape, ids);
  const stored = ids.map((id) => (id === null ? {} : notes.values(id)));
  let last = 0;
  let ahead = 0;
  return ids.map((id, index) => {
    const { $order, $shown } = stored[index];
    const fits = (order) => typeof order === "number" && order > last;
    for (ahead = Math.max(ahead, index); ahead < ids.length && !fits(stored[ahead].$order);) ahead++;
    const between = ahead < ids.length ? (last + stored[ahead].$order) / 2 : last + 1;
    last = [$order, between].find(fits) ?? last + 1;
    const box = id ?? create(index, last);
    notes.set(box, {
      ...(id !== null && last !== $order && { $order: last }),
      ...($shown !== true && { $shown: true }),
    });
    return box;
  });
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

/** Writes the content of a table whose own box has been written. path: the boxes down to the table. */
export function writeTable(writer, table, path) {
  const { notes } = writer;
  const same = sameGrid(table);
  const rows = (table.children = same ? table.children : withoutRuns(table.children));
  let columnOf = (cell) => cell.partner.shadow.source.values.$column;
  if (same) {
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
      (index, $order) => writer.createBox(rows[index], path, "row", { $order }),
    ).forEach((id, index) => (rows[index].id = id));
    columnOf = (cell) => columns[cell.x];
  }
  for (const row of rows) {
    for (const cell of row.closed ? [row] : row.children) {
      if (cell.closed) writer.skip(cell);
      else writer.writeCell(cell, [...path, row.id], columnOf(cell));
    }
  }
}
