// SPDX-License-Identifier: MIT
// The ways to import files on the list: a button, and dropping them. rich/import.js does the work.
import { $ } from "../shell/dom.js";
import { notice } from "../shell/notices.js";

function begin(files) {
  import("../rich/import.js").then(
    ({ importFiles }) => importFiles(files),
    () => notice("import", "Couldn't start the import. Try again when you're online."),
  );
}

export function offerImport() {
  $("import").addEventListener("click", () => $("import_files").click());
  $("import_files").addEventListener("change", ({ target }) => {
    if (target.files.length > 0) begin([...target.files]);
    target.value = ""; // so that the same file can be chosen again
  });
  for (const type of ["dragover", "dragleave", "drop"]) {
    addEventListener(type, (event) => {
      if ($("list").hidden || !event.dataTransfer.types.includes("Files")) return;
      event.preventDefault();
      $("list").classList.toggle("dropping", type === "dragover");
      if (type === "drop") begin([...event.dataTransfer.files]);
    });
  }
}
