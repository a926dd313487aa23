// SPDX-License-Identifier: MIT
// The message that replaces the text when an open document is deleted. Typing on would recreate the document by
// accident, so there is nothing to type into until the user has chosen what to do.
import { $, speak } from "./dom.js";

function change(gone) {
  $("gone").hidden = !gone;
  $("paper").hidden = $("history").disabled = gone;
}

/** Shows who deleted the document; "" if that is unknown. */
export function tellWhoDeleted(who) {
  $("gone_title").textContent = who === "" ? "This document was deleted" : `${who} deleted this document`;
}

/** Explains what restoring brings back. Offline, that is only the text. */
export function tellWhatComesBack(connected) {
  $("gone_way").textContent = connected ? "Restoring it brings it back for everyone, with its history."
    : "You're offline. You can restore the text now, or wait until you're online to restore it with its history and " +
      "authors.";
}

/** Shows the choice. Calls putBack() for "Restore" and awaits it, or beginAnew() for "Start over". */
export function showGone(who, { putBack, beginAnew }) {
  const writing = document.querySelector("dialog[open]:not(.beside)") === null;
  tellWhoDeleted(who);
  const disable = (way) => ($("gone_back").disabled = $("gone_anew").disabled = way);
  disable(false);
  $("gone_back").onclick = async () => {
    disable(true);
    await putBack();
    disable(false);
  };
  $("gone_anew").onclick = beginAnew;
  change(true);
  if (writing) $("gone_title").focus(); // not a button: the user may still be typing
  else speak($("gone_title").textContent);
}

/** Shows the text again. */
export const hideGone = () => change(false);
