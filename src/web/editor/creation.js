// SPDX-License-Identifier: MIT
// The dialog that asks for a new document's name. If the name is taken, it offers to open that document.
import { go } from "./address.js";
import { hide, show } from "./dialogs.js";
import { $ } from "./dom.js";
import { isThere } from "./documents.js";
import { wrongWithName } from "./words.js";

const PATIENCE_MS = 1000; // to learn whether the name is taken; after that, just open it

function showProblem(wrong, taken = false) {
  $("creation_wrong").textContent = wrong;
  $("creation_do").textContent = taken ? "Open it" : "Create";
}

async function submit(event) {
  event.preventDefault();
  const name = $("creation_name").value.trim(), wrong = wrongWithName(name);
  const isKnown = $("creation_do").textContent !== "Create"; // the user has seen that it exists
  showProblem(wrong, isKnown);
  if (wrong !== "") return;
  const patience = new Promise((done) => setTimeout(done, PATIENCE_MS, false));
  if (!isKnown && await Promise.race([isThere(name), patience])) {
    if ($("creation").open && $("creation_name").value.trim() === name) showProblem(`“${name}” already exists.`, true);
    return;
  }
  if (!$("creation").open) return;
  hide($("creation"), { elsewhere: true });
  go(name);
}

/** Asks for the name of a new document. */
export function askForName() {
  $("creation_name").value = "";
  showProblem("");
  show($("creation"));
}

export function offerCreation() {
  $("creation_form").addEventListener("submit", submit);
  $("creation_name").addEventListener("input", () => showProblem(""));
  $("creation_cancel").addEventListener("click", () => hide($("creation")));
}
