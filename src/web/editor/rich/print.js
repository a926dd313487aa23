// SPDX-License-Identifier: MIT
// What styles alone cannot do for print: fit wide tables on the page, and reject suggested breaks between paragraphs.
import { query, queryAll } from "../shell/dom.js";

const LINES = "p, h1, h2, h3, h4, h5, h6";
const PAGE_PX = 620; // A4 within its margins, less some room for borders, which don't shrink; Letter is wider
const SCALE_MIN = 0.5; // smaller text could not be read, so words have to break

/**
 * Scales each table so that it fits on the page without breaking words.
 * @param {HTMLElement} page
 */
export function fitTablesToPage(page) {
  const wrappers = queryAll(page, ".tableWrapper");
  page.classList.add("measured"); // see print.css
  const widths = wrappers.map((wrapper) => query(wrapper, "table").offsetWidth);
  page.classList.remove("measured");
  wrappers.forEach((wrapper, index) => {
    const scale = Math.min(1, PAGE_PX / widths[index]);
    wrapper.style.setProperty("--fit", String(Math.max(scale, SCALE_MIN)));
    wrapper.toggleAttribute("data-fits", scale >= SCALE_MIN);
  });
}

/**
 * Returns a copy of the editor's element without the suggested paragraph breaks; null if it has none.
 * @param {Element} text
 */
export function withoutSuggestedBreaks(text) {
  if (text.querySelector("ins.break") === null) return null;
  const copy = document.importNode(text, true);
  const lines = [...copy.querySelectorAll(LINES)];
  for (let index = lines.length - 2; index >= 0; index--) {
    const line = lines[index];
    const next = lines[index + 1];
    if (line.querySelector("ins.break") === null) continue;
    const item = next.closest("li");
    for (const filler of line.querySelectorAll(".ProseMirror-trailingBreak")) filler.remove();
    line.append(...next.childNodes);
    next.remove();
    if (item?.querySelector(LINES) === null) item.remove();
  }
  return copy;
}
