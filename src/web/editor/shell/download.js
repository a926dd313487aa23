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
 * Saves a plain text.
 * @param {string} title
 * @param {string} text
 */
export const download = (title, text) => saveFile(title, "md", new Blob([text], { type: "text/plain" }));
