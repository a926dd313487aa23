// SPDX-License-Identifier: MIT
// The core compares values as bytes, so all of its users write JSON in the same form.

/**
 * A value as JSON, without spaces and with sorted keys.
 * @param {unknown} value
 * @returns {string}
 */
export function canonicalJson(value) {
  const write = (each) => {
    if (typeof each !== "object" || each === null) return JSON.stringify(each);
    if (Array.isArray(each)) return `[${each.map(write)}]`;
    return `{${Object.keys(each)
      .sort()
      .map((key) => `${JSON.stringify(key)}:${write(each[key])}`)}}`;
  };
  const text = JSON.stringify(value) ?? "null";
  return text.includes("{") ? write(JSON.parse(text)) : text;
}
