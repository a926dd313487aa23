// SPDX-License-Identifier: MIT
// One editor's style sheet for carets and selections. A strict Content-Security-Policy allows it.
//
// Selections get their colors from its rules too. Extensions such as Dark Reader add to inline styles, ProseMirror then
// draws the text again, and so on for ever. These rules are built through the DOM, never from other people's text.
import { paint } from "./remote_caret.js";

const hyphenated = (name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
const cssOf = (rules) =>
  Object.entries(rules)
    .map(([name, value]) => (typeof value === "object" ? `${name}{${cssOf(value)}}` : `${hyphenated(name)}:${value};`))
    .join("");

// This sheet comes before the page's own styles. Returns null if a policy refuses it.
function prepend(root, css) {
  const style = Object.assign(document.createElement("style"), { textContent: css });
  (root.head ?? root).prepend(style);
  if (style.sheet) return style;
  style.remove();
  return null;
}

// This sheet comes after them. Returns null in Safari before 16.4.
function adopt(root, css) {
  if (!root.adoptedStyleSheets) return null;
  const sheet = new ((root.ownerDocument ?? root).defaultView ?? globalThis).CSSStyleSheet(); // it may be in a frame
  sheet.replaceSync(css);
  root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
  return { sheet, remove: () => (root.adoptedStyleSheets = root.adoptedStyleSheets.filter((each) => each !== sheet)) };
}

export class CaretSheet {
  /** @type {{ sheet: CSSStyleSheet | null, remove: () => unknown } | null} */
  #owner;
  /** @type {number} */
  #fixed; // the number of rules before those of the colors
  #prefix = `weft-color-${Math.random().toString(36).slice(2)}-`; // a page may have several copies of this module
  #colors = ""; // those that have rules

  /**
   * @param {Document | ShadowRoot} root
   * @param {object} styles
   * @param {{ isFirst?: boolean }} [options] isFirst: if the policy allows it, the page's own styles win a tie
   */
  constructor(root, styles, { isFirst = false } = {}) {
    const [preferred, other] = isFirst ? [prepend, adopt] : [adopt, prepend];
    this.#owner = preferred(root, cssOf(styles)) ?? other(root, cssOf(styles));
    this.#fixed = this.#owner?.sheet?.cssRules.length ?? 0;
  }

  /**
   * Returns a class for each color, which sets --weft-color until the next call.
   * @param {(string | undefined)[]} colors
   */
  classesFor(colors) {
    const names = colors.map((color, index) => this.#prefix + index);
    const sheet = this.#owner?.sheet;
    if (!sheet || (colors.join() === this.#colors && sheet.cssRules.length === this.#fixed + names.length))
      return names;
    this.#colors = colors.join();
    while (sheet.cssRules.length > this.#fixed) sheet.deleteRule(this.#fixed);
    for (const [index, name] of names.entries()) {
      const at = sheet.insertRule(`.${name} {}`, sheet.cssRules.length);
      paint(/** @type {CSSStyleRule} */ (sheet.cssRules[at]), colors[index]);
    }
    return names;
  }

  remove() {
    this.#owner?.remove();
  }
}
