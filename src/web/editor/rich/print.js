// SPDX-License-Identifier: MIT
// In print, open suggestions count as rejected. Styles can hide suggested text, but they cannot join paragraphs.

const LINES = "p, h1, h2, h3, h4, h5, h6";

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
