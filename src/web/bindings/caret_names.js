// SPDX-License-Identifier: MIT
// Shows other people's names in the margin, each level with its caret, so that no name covers text. People on the same
// line appear side by side. A narrow margin shows only a disc, with an initial or the number of people on the line.
//
//     .weft-names                 the margin; its width is --weft-margin
//     .weft-names > div > span    a line > a name
//     .weft-names.weft-narrow     has room for a disc only
import { paint } from "./remote_caret.js";

const DISC_BELOW_PX = 80;
const SHOWN = 4; // per line; if there are more, the last label shows how many

/** The styles, as style-mod rules for CodeMirror. */
export const nameStyles = {
  ".weft-names": { width: "var(--weft-margin, 1.25rem)", pointerEvents: "none" },
  ".weft-names > div": {
    right: "0",
    maxWidth: "100%",
    display: "flex",
    justifyContent: "flex-end",
    gap: ".25rem",
    paddingRight: "1.25rem",
    transform: "translateY(-50%)",
  },
  ".weft-names span": {
    flex: "0 1 auto",
    minWidth: "1.25rem",
    padding: "0 .5rem",
    overflow: "hidden",
    textOverflow: "ellipsis",
    whiteSpace: "nowrap",
    font: "600 .75rem/1.25rem system-ui, sans-serif",
    color: "#fff",
    borderRadius: "1rem",
    backgroundColor: "var(--weft-color)",
  },
  ".weft-names.weft-narrow > div": { paddingRight: "1px" },
  ".weft-names.weft-narrow span": {
    minWidth: "1.125rem",
    padding: "0",
    font: "600 .625rem/1.125rem system-ui, sans-serif",
    textAlign: "center",
  },
};

// Groups carets by line: { middle, people }. With mixed font sizes, carets on one line differ slightly in height.
function linesOf(carets) {
  const lines = [];
  for (const {
    who,
    caret: { top, height },
  } of [...carets].sort((a, b) => a.caret.top - b.caret.top)) {
    const line = lines.at(-1);
    const middle = top + height / 2;
    if (line !== undefined && middle - line.middle < height / 2) line.people.push(who);
    else lines.push({ middle, people: [who] });
  }
  return lines;
}

// The labels for a line's margin, each [text, color]. A person with two tabs appears once.
function labelsOf(people, narrow) {
  const all = [...new Map(people.map(({ name, color }) => [`${name} ${color}`, [name, color]])).values()].sort();
  if (narrow) return all.length > 1 ? [[String(all.length)]] : all.map(([name, color]) => [[...name][0] ?? "?", color]);
  return all.length > SHOWN ? [...all.slice(0, SHOWN - 1), [`+${all.length - SHOWN + 1}`]] : all;
}

export class Names {
  /** @type {HTMLElement} */
  element;
  shown = "[]";

  /** @param {HTMLElement} element */
  constructor(element) {
    this.element = element;
  }

  /** Read this before drawing anything. */
  get room() {
    return this.element.clientWidth;
  }

  /**
   * @param {{ who: { name: string, color: string }, caret: { top: number, height: number } }[]} carets in px
   * @param {number} room
   */
  draw(carets, room) {
    const narrow = room < DISC_BELOW_PX;
    const lines = linesOf(carets).map(({ middle, people }) => [middle, labelsOf(people, narrow)]);
    const now = JSON.stringify([narrow, lines]);
    if (now === this.shown) return;
    this.shown = now;
    this.element.classList.toggle("weft-narrow", narrow);
    this.element.replaceChildren(
      ...lines.map(([middle, labels]) => {
        const line = document.createElement("div");
        line.style.top = `${middle}px`;
        line.append(
          ...labels.map(([text, color = "dimgray"]) => {
            const label = document.createElement("span");
            label.textContent = text;
            paint(label, color);
            return label;
          }),
        );
        return line;
      }),
    );
  }
}
