// SPDX-License-Identifier: MIT
// Names and titles of documents. The page gives each new document a random name, and shows its title instead. So titles
// can change and repeat, and a link never opens a newer document with the same title.

const DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"; // Crockford's base 32
const RANDOM_LENGTH = 20; // 100 bits
const RANDOM = new RegExp(`d-[${DIGITS}]{${RANDOM_LENGTH}}$`);

export const UNTITLED = "Untitled";

/** Returns a name that no document has had, such as `handbook/d-3v7k0c9qhx2m5t8w1b4e`. */
export function randomName(prefix = "") {
  const bytes = crypto.getRandomValues(new Uint8Array(RANDOM_LENGTH));
  return `${prefix}d-${Array.from(bytes, (byte) => DIGITS[byte % DIGITS.length]).join("")}`;
}

/**
 * Whether randomName() made this name.
 * @param {string} name
 */
export const isRandomName = (name) => RANDOM.test(name);

/** What precedes the random part of a name. For other names, it is everything up to the last slash. */
export const prefixOf = (/** @type {string} */ name) => name.replace(isRandomName(name) ? RANDOM : /[^/]*$/, "");

/**
 * What people call a document. `title` is the value in its data, which any program may have set to anything.
 * @param {string} name
 * @param {unknown} [title]
 * @param {string} [path] of its file, if that was renamed
 */
export const titleOf = (name, title, path = name) =>
  (typeof title === "string" && title.trim()) || (isRandomName(path) ? UNTITLED : path);
