// SPDX-License-Identifier: MIT
// All of the page's dialogs work alike. They open below their button, in the middle if they ask a question (class
// "centered"), and from the bottom on phones. A click outside closes a dialog, unless it has a textarea, whose text
// would be lost. When a dialog closes, the caret returns to where it was.
import { button, element, queryAll } from "./dom.js";

/** @import { Properties } from "./dom.js" */

const GAP = 4; // pixels between a button and its dialog
const EDGE = 8; // and between a dialog and the edge of the page

const known = new WeakSet();
/** @type {WeakMap<Element, () => void>} the element of a text -> what gives it the focus, with its selection */
const editors = new WeakMap();
/** @type {HTMLElement | null} the text that had the focus when the first of these dialogs was opened */
let writing = null;

/**
 * Makes dialogs return the focus to an editor's element by calling refocus().
 * @param {HTMLElement} text
 * @param {() => void} refocus
 */
export const returnFocusWith = (text, refocus) => editors.set(text, refocus);

// The text that has the focus.
function focused() {
  const { activeElement } = document;
  return activeElement instanceof HTMLElement && editors.has(activeElement) ? activeElement : null;
}

// When a browser restores the focus itself, it moves the caret to the start of the text.
function leaveText() {
  const text = focused();
  if (text === null) return;
  writing = text;
  text.blur();
}

// Called when dialogs were opened or closed. The "close" event comes too late: a key typed before it would be lost.
const changed = new MutationObserver(([{ target }]) => {
  if (!(target instanceof HTMLDialogElement)) return;
  if (target.open || document.querySelector("dialog[open]:not(.beside)") !== null) return; // one opened the next
  if (writing?.isConnected && target.returnValue !== "elsewhere") editors.get(writing)?.();
  writing = null;
});

const isBeside = (dialog, { clientX: x, clientY: y }) => {
  const { left, right, top, bottom } = dialog.getBoundingClientRect();
  return x < left || x > right || y < top || y > bottom;
};

/** Positions an open dialog below a button, and aligns their outer edges. */
function place(dialog, anchor) {
  const { left, right, bottom } = anchor.getBoundingClientRect();
  const isLeft = left + right < innerWidth;
  const beside = isLeft ? innerWidth - left - dialog.offsetWidth : innerWidth - right;
  dialog.style.setProperty("--top", `${Math.round(bottom + GAP)}px`);
  dialog.style.setProperty("--right", `${Math.max(Math.round(beside), EDGE)}px`);
}

function listenTo(dialog) {
  if (known.has(dialog)) return;
  known.add(dialog);
  changed.observe(dialog, { attributeFilter: ["open"] });
  if (dialog.querySelector("textarea")) return;
  let isOutside = false; // where the mouse went down: a drag that selects a name may end outside
  dialog.addEventListener("pointerdown", (event) => (isOutside = isBeside(dialog, event)));
  dialog.addEventListener("click", ({ target }) => isOutside && target === dialog && dialog.close());
}

/**
 * Opens a dialog, which is below `anchor` if there is one.
 * @param {HTMLDialogElement} dialog
 * @param {Element | null} [anchor]
 */
export function show(dialog, anchor = null) {
  listenTo(dialog);
  if (dialog.open) dialog.close(); // it was open beside the text
  leaveText();
  dialog.returnValue = "";
  dialog.showModal();
  if (anchor !== null) place(dialog, anchor);
}

/**
 * Creates a dialog in the middle of the page, and opens it. It is removed when it closes.
 * @param {string} title
 * @param {Properties<HTMLDialogElement>} properties
 * @param {...(Node | string)} children
 */
export function showOnce(title, properties, ...children) {
  const dialog = element(
    "dialog",
    { className: "centered", "aria-label": title, ...properties },
    element("h2", {}, title),
    ...children,
  );
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  show(dialog);
  return dialog;
}

/**
 * Shows a form with Cancel and one more button. Resolves to whether the user chose that button.
 * @param {string} title
 * @param {Node[]} children
 * @param {string} label of that button
 * @param {{ isDangerous?: boolean }} [options]
 * @returns {Promise<boolean>}
 */
export function showQuestion(title, children, label, { isDangerous = false } = {}) {
  const buttons = element(
    "div",
    { className: "row" },
    button("Cancel", () => dialog.close()),
    element("button", { className: isDangerous ? "bad" : "main", value: "yes" }, label),
  );
  const dialog = showOnce(title, {}, element("form", { method: "dialog" }, ...children, buttons));
  return new Promise((done) => dialog.addEventListener("close", () => done(dialog.returnValue === "yes")));
}

/**
 * Opens a dialog that does not take the focus, so people can keep typing. Closing it returns to the text.
 * @param {HTMLDialogElement} dialog
 * @param {Element} anchor
 */
export function showBeside(dialog, anchor) {
  listenTo(dialog);
  writing = focused();
  dialog.returnValue = "";
  dialog.open = true;
  place(dialog, anchor);
}

/**
 * Closes a dialog. elsewhere: the focus goes to something other than the text.
 * @param {HTMLDialogElement} dialog
 * @param {{ elsewhere?: boolean }} [options]
 */
export const hide = (dialog, { elsewhere = false } = {}) => dialog.close(elsewhere ? "elsewhere" : "");

export function closeDialogs() {
  for (const dialog of queryAll(document, "dialog")) dialog.close();
}
