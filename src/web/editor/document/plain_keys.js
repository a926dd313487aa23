// SPDX-License-Identifier: MIT
// The keys of the plain editor. CodeMirror's own commands count indentation in columns, and write it again with tabs.
// These keep the characters that are there, because YAML and Makefiles depend on them.
import { defaultKeymap, deleteCharBackwardStrict, insertTab } from "@codemirror/commands";
import { indentUnit } from "@codemirror/language";
import { EditorSelection } from "@codemirror/state";
import { keymap } from "@codemirror/view";

/** @import { StateCommand } from "@codemirror/state" */

const INDENTATION = /^[ \t]*/;
const ONE_LEVEL = /^(\t| {1,4})?/;

/** @type {(atLineEnd: boolean) => StateCommand} */
const insertLine =
  (atLineEnd) =>
  ({ state, dispatch }) => {
    if (state.readOnly) return false;
    const change = state.changeByRange((range) => {
      const line = state.doc.lineAt(range.from);
      const { from, to } = atLineEnd ? { from: line.to, to: line.to } : range;
      const before = state.sliceDoc(line.from, from);
      const [indentation] = INDENTATION.exec(before) ?? [""];
      const insert = `\n${indentation}`;
      const start = indentation === before ? line.from : from; // an empty line keeps no indentation
      return { changes: { from: start, to, insert }, range: EditorSelection.cursor(start + insert.length) };
    });
    dispatch(state.update(change, { scrollIntoView: true, userEvent: "input" }));
    return true;
  };

/** @type {StateCommand} */
function outdent({ state, dispatch }) {
  if (state.readOnly) return false;
  const { doc } = state;
  const changes = [];
  for (const { from, to, empty } of state.selection.ranges) {
    for (let number = doc.lineAt(from).number; number <= doc.lineAt(empty ? to : to - 1).number; number++) {
      const line = doc.line(number);
      const [level] = ONE_LEVEL.exec(line.text) ?? [""];
      changes.push({ from: line.from, to: line.from + level.length });
    }
  }
  dispatch(state.update({ changes, userEvent: "delete.dedent" }));
  return true;
}

export const plainKeys = [
  indentUnit.of("\t"),
  keymap.of([
    { key: "Enter", run: insertLine(false), shift: insertLine(false) },
    { key: "Mod-Enter", run: insertLine(true) },
    { key: "Backspace", run: deleteCharBackwardStrict, shift: deleteCharBackwardStrict, preventDefault: true },
    { key: "Tab", run: insertTab, shift: outdent },
    { key: "Mod-[", run: outdent },
    ...defaultKeymap,
  ]),
];
