// SPDX-License-Identifier: MIT
// Draws other people's selections under the text of a CodeMirror view, and their named carets over it. They are
// measured and placed when the view measures itself, so they cause no extra layout, and the text's DOM is left alone.
import { EditorSelection } from "@codemirror/state";
import { EditorView, RectangleMarker } from "@codemirror/view";
import { Caret, paint, styles } from "./remote_caret.js";
import { Names, nameStyles } from "./caret_names.js";

/** @import { ChangeSet } from "@codemirror/state" */
/** @import { Person } from "./remote_caret.js" */

const NEAR = 6; // px beside a caret that count as pointing at it

function rectangles(view, from, to) {
  const range = from === to ? EditorSelection.cursor(to) : EditorSelection.range(from, to);
  return RectangleMarker.forRange(view, "", range);
}

function element(name, parent) {
  const made = document.createElement("div");
  made.className = name;
  return parent.appendChild(made);
}

function layer(view, name, order) {
  const made = element(`cm-layer ${name}`, view.scrollDOM);
  made.setAttribute("aria-hidden", "true");
  made.style.zIndex = order;
  return made;
}

function place({ style }, { left, top, width, height }) {
  style.left = `${left}px`;
  style.top = `${top}px`;
  style.height = `${height}px`;
  if (width !== null) style.width = `${width}px`;
}

class PlacedCaret extends Caret {
  place = { left: NaN, top: NaN, height: NaN };
  introduced;

  constructor(parent, introduced) {
    super();
    this.introduced = introduced;
    parent.append(this.element);
  }

  introduce() {
    if (this.introduced) super.introduce();
  }

  /** @param {ChangeSet} changes */
  map(changes) {
    this.follow(changes.mapPos(this.head, 1), changes.touchesRange(this.head) !== false);
  }

  showAt(who, to) {
    this.show(who);
    if (["left", "top", "height"].every((key) => this.place[key] === to[key])) return;
    this.place = to;
    place(this.element, to);
    this.element.classList.toggle("weft-top", to.top < to.height);
  }

  // The pointer's position, in the same coordinates as `place`.
  pointAt(x, y) {
    const { left, top, height } = this.place;
    this.point(Math.abs(x - left) <= NEAR && y >= top && y <= top + height);
  }
}

export class Carets {
  /** @type {EditorView} */
  view;
  /** @type {() => Person[]} */
  others;
  /** @type {Map<string, PlacedCaret>} */
  carets = new Map();
  selected = "[]"; // the selections that are drawn, as JSON
  /** @type {HTMLElement} */
  under;
  /** @type {HTMLElement} */
  over;
  /** @type {Names | null} */
  names;
  request = { key: this, read: () => this.measure(), write: (read) => this.draw(read) };
  pointing = new AbortController();

  /**
   * @param {EditorView} view
   * @param {() => Person[]} others
   * @param {boolean} beside whether to put names in the margin
   */
  constructor(view, others, beside) {
    this.view = view;
    this.others = others;
    this.under = layer(view, "weft-selections", -1);
    this.over = layer(view, "weft-carets", 150);
    this.names = beside ? new Names(layer(view, "weft-names", 150)) : null;
    for (const event of /** @type {const} */ (["mousemove", "mouseleave"]))
      view.scrollDOM.addEventListener(event, (at) => this.point(at), { signal: this.pointing.signal });
    this.touch();
  }

  point({ type, clientX, clientY }) {
    if (this.carets.size === 0) return;
    const read = () => this.over.getBoundingClientRect();
    this.view.requestMeasure({
      key: this.over,
      read,
      write: ({ left, top }) => {
        const x = type === "mouseleave" ? -Infinity : clientX - left;
        for (const caret of this.carets.values()) caret.pointAt(x, clientY - top);
      },
    });
  }

  /** Maps the carets through a change to the text. Call touch() afterwards. */
  follow(changes) {
    for (const caret of this.carets.values()) caret.map(changes);
  }

  /** Schedules a redraw, because the carets or the text under them may have moved. */
  touch() {
    this.view.requestMeasure(this.request);
  }

  measure() {
    const all = this.others().map((who) => ({
      who,
      caret: rectangles(this.view, who.head, who.head)[0],
      selected: who.anchor === who.head ? [] : rectangles(this.view, who.anchor, who.head),
    }));
    return { all, room: this.names?.room };
  }

  draw({ all, room }) {
    const seen = all.filter(({ caret }) => caret !== undefined);
    const ids = new Set(seen.map(({ who }) => who.id));
    for (const [id, caret] of this.carets) {
      if (ids.has(id)) continue;
      caret.remove();
      this.carets.delete(id);
    }
    for (const { who, caret } of seen) {
      const placed = this.carets.get(who.id) ?? new PlacedCaret(this.over, this.names === null);
      this.carets.set(who.id, placed);
      placed.showAt(who, caret);
    }
    this.names?.draw(seen, room);
    const selected = all.flatMap((each) => each.selected.map((mark) => [each.who.color, mark]));
    const now = JSON.stringify(selected);
    if (now !== this.selected) this.select(selected);
    this.selected = now;
  }

  select(selected) {
    this.under.replaceChildren();
    for (const [color, mark] of selected) {
      const made = element("weft-selection", this.under);
      paint(made, color);
      place(made, mark);
    }
  }

  destroy() {
    this.pointing.abort();
    for (const caret of this.carets.values()) caret.remove();
    this.under.remove();
    this.over.remove();
    this.names?.element.remove();
  }
}

export const theme = EditorView.baseTheme({ ...styles, ...nameStyles });
