// SPDX-License-Identifier: MIT
// Elements that replace Markdown in the text: checkboxes, arrows that open links, and pictures. The first frame, the
// editor and the reading view all use these, so nothing moves when one view replaces another.
import { nameOf } from "./address.js";
import { element, remember, remembered } from "./dom.js";

// A URL includes brackets only in pairs, and never the punctuation that ends a sentence.
export const ADDRESS =
  /https?:\/\/(?:[^\s<>"”()]|\([^\s<>"”()]*\))*(?:[^\s<>"”().,:;!?\]'*~`|]|\([^\s<>"”()]*\))/y;

const PICTURES_MAX = 200; // that this browser remembers
const CELL_MAX = 32; // characters; a longer cell, such as a URL, does not widen its column further

/** A link's URL, or null if it should not be opened. */
export function urlOf(text) {
  try {
    const url = new URL(text, location.href);
    return /^(https?|mailto):$/.test(url.protocol) ? url : null;
  } catch {
    return null;
  }
}

/** The small arrow after a link. */
export const opener = ({ href }) => element("a", { className: "md-open", href, target: "_blank", tabIndex: -1,
  rel: "noopener noreferrer", title: href, "aria-label": `Open ${href}` }, "↗");

export const checkbox = (done, label) =>
  element("input", { type: "checkbox", checked: done, tabIndex: -1, "aria-label": label.trim() || "Task" });

// The pictures that the user chose to see, each as [document, address, width, height], so that space can be reserved.
const seen = () => remembered("pictures", []);

/**
 * Creates a picture. One from another server loads only when the reader asks for it, because that server learns about
 * the reader. From then on, this document's other pictures from that server load too when they are redrawn.
 */
export function picture(address, label) {
  const made = element("span", { className: "md-picture" }), url = urlOf(address), name = nameOf(location);
  const show = (width, height) => {
    const image = element("img", { alt: label, src: url?.href ?? address, referrerPolicy: "no-referrer" });
    if (width > 0) Object.assign(image, { width, height });
    else image.addEventListener("load", () => remember("pictures",
      [...seen().filter(([by, of]) => by !== name || of !== address),
        [name, address, image.naturalWidth, image.naturalHeight]].slice(-PICTURES_MAX)));
    made.classList.remove("away");
    made.replaceChildren(image);
  };
  if (url?.origin === location.origin || address.startsWith("data:image/")) {
    show();
    return made;
  }
  if (url === null || !url.host) {
    made.append(label);
    return made;
  }
  url.protocol = "https:"; // the page allows no other pictures
  const known = seen().filter(([by, of]) => by === name && urlOf(of)?.host === url.host);
  if (known.length > 0) {
    const [, , width, height] = known.find(([, of]) => of === address) ?? [];
    show(width, height);
    return made;
  }
  made.classList.add("away");
  made.append(element("span", {}, `Image from ${url.host}`),
    element("button", { type: "button", onclick: () => show() }, "Show"));
  return made;
}

/** Finds the cells in a table row, each as [from, to] between two bars. */
export function cellsOf(text) {
  const cells = [];
  let from = /^\s*\|?/.exec(text)[0].length;
  for (let at = from; at <= text.length; at++) {
    if (text[at] === "\\") at++;
    else if (text[at] === "|" || at >= text.length && text.slice(from).trim() !== "") {
      cells.push([from, at]);
      from = at + 1;
    }
  }
  return cells;
}

/** Each column's alignment, from the row of dashes below the header. */
export const sidesOf = (rule) => cellsOf(rule).map(([from, to]) => rule.slice(from, to).trim())
  .map((cell) => (!cell.endsWith(":") ? "" : cell.startsWith(":") ? "center" : "right"));

/**
 * Returns a style for each column of a table, given all of its lines. Columns are wide enough for the rows to line up,
 * however they were typed.
 */
export function columnsOf(lines) {
  const widths = [];
  for (const [index, line] of lines.entries()) {
    if (index === 1) continue;
    for (const [column, [from, to]] of cellsOf(line).entries())
      widths[column] = Math.max(widths[column] ?? 0, line.slice(from, to).trim().length);
  }
  return sidesOf(lines[1]).map((side, column) =>
    `--ch:${Math.min(widths[column] ?? 0, CELL_MAX) + 2}${side && `;text-align:${side}`}`);
}
