// SPDX-License-Identifier: MIT
// Enter behind a colleague who is typing acts at the end of her line. prosemirror/enter_key.js explains why.
import { EditorState, StateField, Text, Transaction } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { TYPING_MS } from "./remote_caret.js";

/** @import { TransactionSpec } from "@codemirror/state" */

const TYPISTS_MAX = 32;

/** @type {(state: EditorState) => string} */
const restOfLine = ({ doc, selection: { main } }) => doc.sliceString(main.head, doc.lineAt(main.head).to);

// If the user left the caret at the end of a line: when others last typed behind it.
const passed = StateField.define({
  create: /** @returns {number | null} */ () => null,
  update(passedMs, tr) {
    const { startState, newSelection, newDoc } = tr;
    const { head, empty } = newSelection.main;
    if (!tr.docChanged) return tr.selection ? null : passedMs;
    if (!tr.annotation(Transaction.remote) || tr.selection || !empty || newSelection.ranges.length > 1) return null;

    const [oldRest, rest] = [restOfLine(startState), newDoc.sliceString(head, newDoc.lineAt(head).to)];
    if (rest === oldRest) return passedMs;
    const wasAtEnd = oldRest === "" || passedMs !== null;
    const isJoined = newDoc.lines < startState.doc.lines;
    const isLoaded = startState.doc.length === 0 && newDoc.length > 1;
    return wasAtEnd && !isJoined && !isLoaded ? Date.now() : null;
  },
});

// Where the latest edits of others have ended, which is where their next keys will arrive.
const typists = StateField.define({
  create: /** @returns {number[]} */ () => [],
  update(places, tr) {
    if (!tr.docChanged) return places;
    const { changes } = tr;
    const isRemote = tr.annotation(Transaction.remote) && !tr.selection; // only the user's undo selects
    const next = places.filter((at) => !isRemote || !changes.touchesRange(at)).map((at) => changes.mapPos(at));
    if (isRemote) changes.iterChangedRanges((fromA, toA, fromB, toB) => next.push(toB));
    return next.slice(-TYPISTS_MAX);
  },
});

/**
 * Commands for Enter replace the blanks before the caret: the indentation of an empty line, or a trailing space in
 * Markdown. If a colleague has typed those, her next key belongs behind them, and so would land in the new line.
 * @param {Transaction} tr
 * @returns {Transaction | TransactionSpec}
 */
function keepBlanksOfTypist(tr) {
  const { startState, changes, newSelection } = tr;
  const { head, empty } = startState.selection.main;
  if (!tr.isUserEvent("input") || !empty || !startState.field(typists, false)?.includes(head)) return tr;

  /** @type {{ from: number, to: number, insert: string }[]} */
  const all = [];
  changes.iterChanges((from, to, fromB, toB, text) => all.push({ from, to, insert: text.toString() }));
  const enter = all.find(({ from, to, insert }) => from < head && to === head && insert.startsWith("\n"));
  if (!enter || newSelection.ranges.length > 1 || !/^[ \t]+$/.test(startState.sliceDoc(enter.from, head))) return tr;

  const anchor = newSelection.main.head + head - enter.from;
  enter.from = head;
  return {
    changes: all.map((each) => ({ ...each, insert: Text.of(each.insert.split("\n")) })),
    selection: { anchor },
    effects: tr.effects,
    scrollIntoView: tr.scrollIntoView,
    userEvent: tr.annotation(Transaction.userEvent),
  };
}

/**
 * Returns the extension. It runs before all keymaps, and leaves the key itself to them.
 * @param {(view: EditorView) => void} catchUp shows the edits that are held back
 * @param {(view: EditorView) => boolean} isLastEditRemote
 */
export const enterBehindTypist = (catchUp, isLastEditRemote) => [
  passed,
  typists,
  EditorState.transactionFilter.of(keepBlanksOfTypist),
  EditorView.domEventObservers({
    keydown({ key, altKey }, view) {
      if (key !== "Enter" || altKey || view.composing || !isLastEditRemote(view)) return;
      catchUp(view);
      const { state } = view;
      if (Date.now() - (state.field(passed) ?? -Infinity) <= TYPING_MS)
        view.dispatch({ selection: { anchor: state.selection.main.head + restOfLine(state).length } });
    },
  }),
];
