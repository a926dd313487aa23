// SPDX-License-Identifier: MIT
// The dialog that restores text without its marks: refused edits, and rich copies that cannot keep their formatting.
// Comments and suggestions then look like any other text, so the user must choose what every reader will see.
import { showQuestion } from "../shell/dialogs.js";
import { element, required } from "../shell/dom.js";
import { kindOf } from "./editor_loader.js";
import { appendLines } from "./restore_recovery_copy.js";

/** @import { Copy, WeftDocument } from "../../client/index.js" */

const WARNING =
  "This text will be added at the end of the document, where every reader sees it. " +
  "Any comments and suggestions in it become ordinary text, so delete what others should not read.";

const withoutImages = (text) => text.replaceAll("\ufffc", "");

// Each block of a rich text begins with a line end. Other lines stay as they are, even empty ones: they may be code.
function draftOf(doc, copies) {
  const texts = copies.map((copy) => withoutImages(copy.text).replace(/^[\r\n]+/, ""));
  if (kindOf(doc) !== "rich") return texts.join("\n\n");
  return texts.map((text) => text.replaceAll("\r\n", "\n").replace(/\n+$/, "")).join("\n");
}

/**
 * Shows the text of some copies for editing, and adds it to the document if the user confirms. Resolves to whether
 * they did.
 * @param {WeftDocument} doc
 * @param {Copy[]} copies
 * @param {() => boolean} canRestore its answer may change while the dialog is open
 */
export function askToRestore(doc, copies, canRestore) {
  const wrong = element("p", { className: "bad small", role: "alert" });
  const field = element("textarea", {
    id: "refused_text",
    defaultValue: draftOf(doc, copies),
    rows: 3,
    dir: "auto",
    "aria-describedby": "refused_warning",
    oninput: () => {
      box.dataset.text = field.value;
      wrong.replaceChildren();
    },
  });
  const box = element("div", { id: "refused_box", "data-text": field.value }, field);
  const children = [
    element("p", { id: "refused_warning" }, WARNING),
    element("label", { htmlFor: field.id }, "Text to add"),
    box,
    wrong,
  ];
  const answer = showQuestion("Restore your edits", children, "Add to document");

  // On a phone, the button appears where "Restore my copy" was, so a double tap would press both.
  required(field.form).onclick = (event) => {
    if (event.detail > 1) event.preventDefault();
  };

  // If the text cannot be added, the dialog stays open, so that the user's corrections are not lost.
  required(field.form).onsubmit = (event) => {
    event.preventDefault();
    const text = withoutImages(field.value);
    if (!canRestore()) wrong.textContent = "You can't edit this document right now. Your copy is still saved.";
    else if (text.trim() === "") wrong.textContent = "There is no text to add.";
    else {
      appendLines(doc, text.split("\n"), doc.text.toString().includes("\r\n") ? "\r\n" : "\n");
      field.closest("dialog")?.close("yes");
    }
  };
  return answer;
}

/** Closes the dialog, if it is open. */
export const cancelRestore = () => document.getElementById("refused_text")?.closest("dialog")?.close();
