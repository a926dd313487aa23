// SPDX-License-Identifier: MIT
// Applies the style sheets of pasted or imported HTML, as far as they change what its text says. The browser parses the
// sheets and matches their selectors, but neither they nor the HTML join the page, so nothing is loaded or run.
import { queryAll } from "../shell/dom.js";

// The properties that matter, each with the elements whose look it only describes: a heading needs no bold mark.
const PROPERTIES = {
  "font-weight": ":is(h1, h2, h3, h4, h5, h6), :is(h1, h2, h3, h4, h5, h6) *, th",
  "font-style": "h1, h2, h3, h4, h5, h6, blockquote",
  "text-decoration-line": "abbr",
  "vertical-align": "",
  "font-variant-position": "",
  "margin-right": ":not(span)",
  display: "",
  visibility: "",
};

/** @type {(media: string) => boolean} */
const applies = (media) => !media || matchMedia(media).matches;

/**
 * @param {CSSRuleList} rules
 * @returns {CSSStyleRule[]}
 */
const flatten = (rules) =>
  [...rules].flatMap((rule) => {
    if (rule instanceof CSSStyleRule) return [rule];
    const isOff = rule instanceof CSSMediaRule && !applies(rule.media.mediaText);
    return rule instanceof CSSGroupingRule && !isOff ? flatten(rule.cssRules) : [];
  });

/** @param {Element} style */
function rulesOf(style) {
  if (!applies(style.getAttribute("media") ?? "")) return [];
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(style.textContent); // this ignores @import
  return flatten(sheet.cssRules);
}

/**
 * Browsers don't expose this number. It is too high for a list in :is() or :not(), whose entries all count.
 * @param {string} selector
 */
function specificityOf(selector) {
  const plain = selector.replace(/\\.|:where\([^()]*\)|:(is|not|has)\b/g, "").replace(/\[.*?\]/g, ".a");
  const count = (/** @type {RegExp} */ sign) => plain.match(sign)?.length ?? 0;
  return count(/#/g) * 1e6 + count(/[.:]/g) * 1e3 + count(/(^|[\s>+~(])[a-z]/gi);
}

/**
 * @param {HTMLElement} body
 * @param {string} selector
 */
function select(body, selector) {
  try {
    return queryAll(body, selector);
  } catch {
    return []; // it needs its sheet, as one with a namespace does
  }
}

/**
 * Copies what the style sheets say about each element into its `style` attribute, and removes the sheets.
 * @param {HTMLElement} body
 */
export function inlineStyles(body) {
  const sheets = [...body.ownerDocument.querySelectorAll("style")];
  const declarations = sheets.flatMap(rulesOf).flatMap(({ selectorText, style }) =>
    Object.keys(PROPERTIES)
      .filter((name) => style.getPropertyValue(name))
      .flatMap((name) =>
        selectorText.split(/,(?![^([]*[)\]])/).map((selector) => ({
          selector,
          name,
          value: style.getPropertyValue(name),
          rank: specificityOf(selector) + (style.getPropertyPriority(name) ? 1e9 : 0),
        })),
      ),
  );
  /** @type {Map<HTMLElement, Record<string, string>>} */
  const winners = new Map();
  for (const { selector, name, value } of declarations.sort((a, b) => a.rank - b.rank))
    for (const part of select(body, selector)) winners.set(part, { ...winners.get(part), [name]: value });

  for (const [part, values] of winners) {
    const added = Object.entries(values)
      .filter(([name]) => !part.style.getPropertyValue(name) && !(PROPERTIES[name] && part.matches(PROPERTIES[name])))
      .filter(([, value]) => value !== "500") // the schema would take a medium weight for bold
      .map(([name, value]) => `${name.replace(/-line$/, "")}: ${value};`);
    // Writing to part.style would discard Word's own properties.
    part.setAttribute("style", added.join("") + (part.getAttribute("style") ?? ""));
  }
  for (const sheet of sheets) sheet.remove();
}

/** @param {HTMLElement} part */
function isHidden(part) {
  const { display, visibility } = part.style ?? {};
  if (visibility === "hidden") return !queryAll(part, "[style]").some(({ style }) => style?.visibility === "visible");
  return display === "none" || (!display && part.hidden === true);
}

/**
 * Removes what a browser would not show. Returns whether that had any words or images.
 * @param {HTMLElement} body
 */
export function removeHidden(body) {
  // A checkbox is hidden so that a picture can stand for it, and weft hides source that only Markdown needs.
  const hidden = queryAll(
    body,
    ":is([style], [hidden]):not(input, script, [data-type=verbatim], [data-verbatim])",
  ).filter(isHidden);
  const wordsIn = (/** @type {Element} */ part) =>
    [part, ...part.querySelectorAll("script, noscript")]
      .map(({ textContent }) => textContent.replace(/\s/g, "").length)
      .reduce((all, length) => all - length);
  // A page that hides all of its text was waiting for a script to show it.
  const all = wordsIn(body);
  const unwanted = hidden.filter((part) => all === 0 || wordsIn(part) < all);
  for (const part of unwanted) part.remove();
  return unwanted.some((part) => /[\p{L}\p{N}]/u.test(part.textContent) || part.querySelector("img"));
}
