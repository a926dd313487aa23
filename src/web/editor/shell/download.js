// SPDX-License-Identifier: MIT
// Saves a file on the user's device.
import { element } from "./dom.js";

/**
 * Replaces the characters of a title that a file's name cannot contain.
 * @param {string} title
 */
export const fileNameOf = (title) => title.replace(/[\\/:*?"<>|]+/g, "-").replace(/^\.+$/, "document");

/**
 * The ending of an image file's name, without the dot.
 * @param {Blob} image
 */
export const extensionOf = ({ type }) => /^image\/(\w+)$/.exec(type)?.[1].replace("jpeg", "jpg") ?? "bin";

/**
 * @param {string} title
 * @param {string} extension without the dot
 * @param {Blob} blob
 */
export function saveFile(title, extension, blob) {
  const url = URL.createObjectURL(blob);
  element("a", { href: url, download: `${fileNameOf(title)}.${extension}` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}

/**
 * Saves a plain text. A title such as notes.txt keeps its ending.
 * @param {string} title
 * @param {string} text
 * @param {string} [suffix] goes before the ending
 */
export function download(title, text, suffix = "") {
  const [, stem = title, extension = "md"] = /^(.*)\.([a-z][a-z0-9]*)$/i.exec(title) ?? [];
  saveFile(stem + suffix, extension, new Blob([text], { type: "text/plain" }));
}

/**
 * Saves a recovery copy. What only this device has, and the text does not show, follows at the end.
 * @param {string} title
 * @param {import("../../client/index.js").Copy} copy
 */
export function downloadCopy(title, { text, suggestions = [], comments = [] }) {
  const section = (heading, lines) => (lines.length > 0 ? `\n\n${heading}\n\n${lines.join("\n")}\n` : "");
  const bodies = comments.map(({ body }) => body);
  download(title, text + section("Your unsent suggestions:", suggestions) + section("Your unsent comments:", bodies));
}
