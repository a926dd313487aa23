// SPDX-License-Identifier: MIT
// Saves a text as a file.
import { element } from "./dom.js";

const fileName = (name) => `${name.replace(/[\\/:*?"<>|]+/g, "-").replace(/^\.+$/, "document")}.md`;

/** name: the document's name, which may contain characters that a file name cannot. */
export function download(name, text) {
  const url = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  element("a", { href: url, download: fileName(name) }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}
