// SPDX-License-Identifier: MIT
// The dialog that moves a document to a folder. It is loaded on first use.
import folderIcon from "lucide-static/icons/folder.svg";
import { showQuestion } from "../shell/dialogs.js";
import { button, element, icon, speak } from "../shell/dom.js";
import { findFolders } from "./fetch_documents.js";
import { hasWords } from "./search_highlights.js";
import { folderFrom } from "./list_filter.js";

/** @import { WeftDocument } from "../../client/index.js" */

const FOLDER_BYTES_MAX = 256; // nodes ignore a longer one
const OFFERED = 100;

/**
 * Asks for a folder, which may be a new one, and moves a document there.
 * @param {WeftDocument} doc
 */
export async function moveToFolder(doc) {
  const field = element("input", {
    id: "new_folder",
    value: folderFrom(doc.data.get("folder")),
    placeholder: "No folder",
    dir: "auto",
    autocomplete: "off",
    "aria-describedby": "folder_note",
    oninput() {
      const isLong = new TextEncoder().encode(folderFrom(field.value)).length > FOLDER_BYTES_MAX;
      field.setCustomValidity(isLong ? "That name is too long. Choose a shorter one." : "");
      offer(field.value);
    },
  });
  const note = "Choose a folder, or type a new one, such as Projects/Roof. This doesn't change who can open it.";
  const list = element("div", { id: "known_folders", className: "menu" });
  const known = findFolders();
  const choose = (path) => {
    field.value = path;
    field.setCustomValidity("");
    field.focus();
  };
  const offer = async (typed) => {
    const paths = (await known).filter((path) => hasWords(path, typed)).slice(0, OFFERED);
    list.replaceChildren(...paths.map((path) => button([icon(folderIcon), path], () => choose(path))));
  };
  const children = [
    element("label", { htmlFor: field.id }, "Folder"),
    field,
    element("p", { id: "folder_note", className: "small quiet" }, note),
    list,
  ];
  const step = (/** @type {KeyboardEvent} */ event) => {
    const stops = [field, ...list.querySelectorAll("button")];
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    stops.at((stops.findIndex((each) => each === event.target) + by) % stops.length)?.focus();
  };
  field.onkeydown = list.onkeydown = step;
  const answer = showQuestion("Move to folder", children, "Move");
  field.select();
  offer("");
  if (!(await answer) || doc.destroyed) return;
  const folder = folderFrom(field.value);
  doc.undo.ignore(() => doc.data.set("folder", folder || undefined));
  speak(folder ? `Moved to ${folder}.` : "Moved out of its folder.");
}
