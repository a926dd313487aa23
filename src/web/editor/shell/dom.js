// SPDX-License-Identifier: MIT
// Helpers to find and create elements.
import { storageName } from "./address.js";

export const $ = (id) => document.getElementById(id);

/** Creates an element with properties (`data-` and `aria-` ones as attributes) and children, which may be strings. */
export function element(name, properties = {}, ...children) {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (key.includes("-")) made.setAttribute(key, value);
    else made[key] = value;
  }
  made.append(...children);
  return made;
}

/** Creates an icon from the source of one of Lucide's files. */
export function icon(svg) {
  const made = element("template", { innerHTML: svg }).content.firstElementChild;
  made.setAttribute("aria-hidden", "true");
  return made;
}

/** Creates a button that submits no form. */
export const button = (label, onclick, properties = {}) =>
  element("button", { type: "button", onclick, ...properties }, ...[label].flat());

/** Creates a button that shows only an icon. */
export const iconButton = (label, onclick, svg) =>
  button(icon(svg), onclick, { className: "icon", "aria-label": label, title: label });

/** Describes both editors to screen readers. */
export const LEAVING = "To leave the text, press Escape, then Tab.";

/** Says something to screen readers, once. */
export function speak(text) {
  $("spoken").textContent = text;
}

/** The key of a value in localStorage. */
export const storageKey = (key) => `${storageName()}.${key}`;

/** Reads a value from localStorage; returns the default if it cannot be read. */
export function remembered(key, otherwise) {
  try {
    return JSON.parse(localStorage.getItem(storageKey(key))) ?? otherwise;
  } catch {
    return otherwise;
  }
}

export function remember(key, value) {
  try {
    localStorage.setItem(storageKey(key), JSON.stringify(value));
  } catch {
    // the page will ask again next time
  }
}

/** Copies a text to the clipboard, and returns whether that worked. Pages on plain http have no navigator.clipboard. */
export function copyText(text) {
  const fill = (event) => {
    event.clipboardData.setData("text/plain", text);
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener("copy", fill, true);
  const isCopied = document.execCommand("copy");
  removeEventListener("copy", fill, true);
  return isCopied;
}
