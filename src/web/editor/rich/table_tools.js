// SPDX-License-Identifier: MIT
// The tools for tables, and the handles at the caret's row and column that offer them.
import { Extension } from "@tiptap/core";
import { Plugin } from "@tiptap/pm/state";
import { cellAround, columnResizingPluginKey, isInTable, selectedRect, selectionCell } from "@tiptap/pm/tables";
import { Decoration, DecorationSet } from "@tiptap/pm/view";
import arrowDownToLine from "lucide-static/icons/arrow-down-to-line.svg";
import arrowLeftToLine from "lucide-static/icons/arrow-left-to-line.svg";
import arrowRightToLine from "lucide-static/icons/arrow-right-to-line.svg";
import arrowUpToLine from "lucide-static/icons/arrow-up-to-line.svg";
import ellipsis from "lucide-static/icons/ellipsis.svg";
import panelTop from "lucide-static/icons/panel-top.svg";
import tableCellsMerge from "lucide-static/icons/table-cells-merge.svg";
import tableCellsSplit from "lucide-static/icons/table-cells-split.svg";
import textAlignEnd from "lucide-static/icons/text-align-end.svg";
import trash2 from "lucide-static/icons/trash-2.svg";
import { closest, element, icon, required } from "../shell/dom.js";
import { command, openTools } from "./popup.js";
import { elementAt } from "./schema.js";

const tool = (label, icon, name) => ({ label, icon, ...command(name) });

const cellElement = ({ view, state }) => elementAt(view, selectionCell(state).pos);

// In a table that is written from right to left, the column before is on the right.
const addColumn = (isLeft) => (editor) =>
  command(
    isLeft === (getComputedStyle(cellElement(editor)).direction === "ltr") ? "addColumnBefore" : "addColumnAfter",
  ).run(editor);

const isAlignedRight = ({ state }) => selectionCell(state).nodeAfter?.attrs.align === "right";

// Aligns whole columns, as Markdown does.
function alignRight(editor) {
  const { map, tableStart, left, right } = selectedRect(editor.state);
  const { tr } = editor.state;
  for (const pos of map.cellsInRect({ left, right, top: 0, bottom: map.height }))
    tr.setNodeAttribute(tableStart + pos, "align", isAlignedRight(editor) ? null : "right");
  editor.view.dispatch(tr);
}

const ROW_TOOLS = [
  tool("Insert row above", arrowUpToLine, "addRowBefore"),
  tool("Insert row below", arrowDownToLine, "addRowAfter"),
  tool("Delete row", trash2, "deleteRow"),
];
const COLUMN_TOOLS = [
  { label: "Insert column left", icon: arrowLeftToLine, run: addColumn(true) },
  { label: "Insert column right", icon: arrowRightToLine, run: addColumn(false) },
  { label: "Align right", icon: textAlignEnd, run: alignRight, active: isAlignedRight },
  tool("Delete column", trash2, "deleteColumn"),
];
export const TABLE_TOOLS = [
  ...ROW_TOOLS,
  ...COLUMN_TOOLS,
  tool("Header row", panelTop, "toggleHeaderRow"),
  tool("Merge cells", tableCellsMerge, "mergeCells"),
  tool("Split cell", tableCellsSplit, "splitCell"),
  tool("Delete table", trash2, "deleteTable"),
];

// The handles are outside the table, which would clip them. Keyboards use the toolbar instead.
function handlesOf(editor) {
  const page = editor.options.element.closest(".page");
  const handle = (label, className, tools) =>
    page.appendChild(
      element(
        "button",
        {
          type: "button",
          className: `handle ${className}`,
          "aria-label": label,
          "aria-hidden": "true", // or Orca reads it instead of an empty row
          title: label,
          tabIndex: -1,
          hidden: true,
          onmousedown: (event) => event.preventDefault(),
          onclick: (event) => openTools(required(closest(event, "button")), editor, tools),
        },
        icon(ellipsis),
      ),
    );
  const row = handle("Row", "of-row", ROW_TOOLS);
  const column = handle("Column", "of-column", COLUMN_TOOLS);
  let frame = 0;
  const place = () => {
    frame = 0;
    row.hidden = column.hidden = !editor.isEditable || !isInTable(editor.state);
    if (row.hidden) return;
    const own = cellElement(editor);
    const [origin, cell, table] = [page, own, own.closest(".tableWrapper")].map((each) => each.getBoundingClientRect());
    const move = ({ style }, x, y) => Object.assign(style, { left: `${x - origin.x}px`, top: `${y - origin.y}px` });
    const middle = cell.x + cell.width / 2;
    move(row, getComputedStyle(own).direction === "ltr" ? table.left : table.right, cell.y + cell.height / 2);
    move(column, middle, table.y);
    column.hidden = middle < table.left || middle > table.right; // scrolled out of sight
  };
  const update = () => (frame ||= requestAnimationFrame(place));
  const sizes = new ResizeObserver(update);
  page.addEventListener("scroll", update, { capture: true, passive: true });
  sizes.observe(page);
  return {
    update,
    destroy() {
      cancelAnimationFrame(frame);
      sizes.disconnect();
      page.removeEventListener("scroll", update, { capture: true });
      row.remove();
      column.remove();
    },
  };
}

function outlineCell({ doc, selection }) {
  const $cell = cellAround(selection.$head);
  return (
    $cell?.nodeAfter &&
    DecorationSet.create(doc, [Decoration.node($cell.pos, $cell.pos + $cell.nodeAfter.nodeSize, { class: "current" })])
  );
}

// If somebody deletes the cell whose border is being dragged, prosemirror-tables never ends that drag.
function endOrphanedResize(transactions, before, state) {
  const { activeHandle, dragging } = columnResizingPluginKey.getState(state) ?? {};
  return dragging && activeHandle === -1 ? state.tr.setMeta(columnResizingPluginKey, { setDragging: null }) : null;
}

export const TableHandles = Extension.create({
  name: "tableHandles",
  addProseMirrorPlugins() {
    return [
      new Plugin({
        view: () => handlesOf(this.editor),
        props: { decorations: outlineCell },
        appendTransaction: endOrphanedResize,
      }),
    ];
  },
});
