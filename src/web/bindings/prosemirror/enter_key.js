// SPDX-License-Identifier: MIT
// Enter behind a colleague who is typing. A caret stays with the character before it, so one that was put at the end of
// her line is in the middle of a word a moment later. Enter then acts at the end of the line; all other keys act at the
// caret. See docs/decisions/rich-text.md#enter.
import { TextSelection } from "prosemirror-state";
import { TYPING_MS } from "../remote_caret.js";
import { fromDocument, key } from "./plugin_keys.js";

/** @import { EditorState, Selection, Transaction } from "prosemirror-state" */
/** @import { EditorView } from "prosemirror-view" */

// How Tiptap and BlockNote mark the text of an open menu, such as "@al". Enter picks from it; a move would close it.
const MENU_QUERY = "[data-decoration-id]";

/**
 * The text from the caret to the end of its line, with one UTF-16 unit for each position.
 * @param {Selection} selection
 */
function restOfLine({ $head: { parent, parentOffset } }) {
  let rest = "";
  parent.content.cut(parentOffset).forEach(({ text, type, nodeSize }) => {
    const isBreak = type.spec.linebreakReplacement || /^hard_?break$/i.test(type.name);
    rest += text ?? (isBreak ? "\n" : "\ufffc".repeat(nodeSize));
  });
  return rest.split("\n", 1)[0];
}

const isCaret = (/** @type {Selection} */ { empty, $head }) => empty && $head.parent.inlineContent;

/**
 * Returns the plugin's `passedMs` after a transaction.
 * @param {number | null} passedMs
 * @param {Transaction} tr
 * @param {EditorState} before
 */
export function trackTypist(passedMs, tr, { selection, doc }) {
  if (!tr.docChanged) return tr.selectionSet ? null : passedMs;
  const isOwn = !tr.getMeta(fromDocument) || tr.scrolledIntoView; // only the user's undo scrolls
  if (isOwn || !isCaret(selection) || !isCaret(tr.selection)) return null;
  if (tr.selection.$head.parent === selection.$head.parent) return passedMs;

  const [oldRest, rest] = [selection, tr.selection].map(restOfLine);
  if (rest === oldRest) return passedMs;
  const wasAtEnd = oldRest === "" || passedMs !== null;
  const isJoined = rest.length > oldRest.length && tr.doc.content.size < doc.content.size;
  return wasAtEnd && !isJoined ? tr.time : null;
}

/**
 * Moves the caret to the end of its line, if somebody else's keys have just passed it there.
 * @param {EditorView} view
 */
export function moveBehindTypist(view) {
  const { selection, tr } = view.state;
  const passedMs = key.getState(view.state)?.passedMs ?? -Infinity;
  if (tr.time - passedMs > TYPING_MS || view.dom.querySelector(MENU_QUERY)) return;
  view.dispatch(tr.setSelection(TextSelection.create(tr.doc, selection.head + restOfLine(selection).length)));
}
