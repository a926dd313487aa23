// SPDX-License-Identifier: MIT
// Undo and redo while the focus is in Find, as it is after "Replace all". The editors get only their own keys.

const FIND = ".finder, .cm-search";
const KEY_CODES = [89, 90]; // Y and Z, in any keyboard layout

/**
 * Passes the undo keys on to the text, unless the user has typed in a field since they last changed the text.
 * Returns a function that stops this.
 * @param {import("../../client/index.js").WeftDocument} doc
 * @param {() => Element | null | undefined} findText returns the editable element, if it is on screen
 */
export function forwardUndoKeys(doc, findText) {
  const listening = new AbortController();
  const { signal } = listening;
  let isFieldNewer = false;
  const stop = doc.on("change", ({ origin }) => (isFieldNewer &&= origin === "remote"));
  const isInFind = (/** @type {Event} */ { target }) => target instanceof Element && target.closest(FIND) !== null;

  /** @param {KeyboardEvent} event */
  function onKey(event) {
    const { target, ctrlKey, metaKey, altKey, keyCode } = event;
    if (!(ctrlKey || metaKey) || altKey || !KEY_CODES.includes(keyCode)) return;
    if (isFieldNewer && target instanceof HTMLInputElement) return;
    if (!isInFind(event) && target !== document.body) return; // in Safari, a button does not take the focus
    if (findText()?.dispatchEvent(new KeyboardEvent("keydown", event)) === false) event.preventDefault();
  }

  addEventListener("input", (event) => (isFieldNewer ||= isInFind(event)), { signal });
  addEventListener("keydown", onKey, { signal });
  return () => {
    stop();
    listening.abort();
  };
}
