// SPDX-License-Identifier: MIT
// Formatting buttons. They appear next to the selection or, on a touch screen, above the keyboard, where they include
// undo and redo. They are part of the view, so it keeps the focus and a phone keeps its keyboard open.
import { Prec } from "@codemirror/state";
import { EditorView, ViewPlugin, keymap } from "@codemirror/view";
import { element } from "./dom.js";
import { bold, heading, italic, link, list, task } from "./format.js";
import { named } from "./keys_help.js";

const GAP_PX = 8;
const BELOW_CARET_PX = 40;

const touch = matchMedia("(pointer: coarse)");

// The first line is usually the title.
const title = (view) => heading(view.state.selection.main.from <= view.state.doc.line(1).to ? 1 : 2)(view);

const SVG = "http://www.w3.org/2000/svg";

function drawn(path) {
  const svg = document.createElementNS(SVG, "svg"), line = svg.appendChild(document.createElementNS(SVG, "path"));
  svg.setAttribute("viewBox", "0 0 20 20");
  svg.setAttribute("aria-hidden", "true");
  line.setAttribute("d", path);
  return svg;
}

const pictures = {
  Bold: () => element("b", {}, "B"), Italic: () => element("i", {}, "I"), Heading: () => element("span", {}, "H"),
  Link: () => drawn("M8.5 11.5a3 3 0 0 0 4.2 0l2.8-2.8a3 3 0 0 0-4.2-4.2l-1 1" +
    "M11.5 8.5a3 3 0 0 0-4.2 0l-2.8 2.8a3 3 0 0 0 4.2 4.2l1-1"),
  List: () => drawn("M8 5.5h8.5M8 10h8.5M8 14.5h8.5M4 5.5h.1M4 10h.1M4 14.5h.1"),
  Task: () => drawn("M4 4h12v12H4zM7 10l2.2 2.3L13 8"),
  Undo: () => drawn("M7 4 3.5 7.5 7 11M4 7.5h7.5a4.5 4.5 0 0 1 0 9H8"),
  Redo: () => drawn("m13 4 3.5 3.5L13 11m3-3.5H8.5a4.5 4.5 0 0 0 0 9H12"),
};

const COMMANDS = [
  ["Bold", bold, "Mod-b"], ["Italic", italic, "Mod-i"], ["Link", link, "Mod-k"], ["Heading", title], ["List", list],
  ["Task", task],
];

class Toolbar {
  constructor(view, doc) {
    Object.assign(this, { view, down: false, height: 0, ended: false });
    const button = (name, act, key) => element("button", { type: "button", className: "icon", name, "aria-label": name,
      title: key ? `${name} (${named(key)})` : name, tabIndex: -1, onclick: act }, pictures[name]());
    this.undo = button("Undo", () => doc.undo.undo());
    this.redo = button("Redo", () => doc.undo.redo());
    this.element = element("div", { className: "tools", hidden: true, onkeydown: (event) => this.move(event),
      onmousedown: (event) => event.preventDefault() },
    ...COMMANDS.map(([name, act, key]) => button(name, () => act(view), key)), this.undo, this.redo);
    this.element.setAttribute("role", "toolbar");
    this.element.setAttribute("aria-label", "Format");
    this.placing = { key: this, read: () => this.read(), write: (place) => this.place(place) };
    this.sizes = new ResizeObserver(([{ contentRect }]) => this.fit(contentRect.height));
    this.sizes.observe(view.scrollDOM);
    this.listening = new AbortController();
    const { signal } = this.listening, look = () => this.ended || this.look();
    addEventListener("mouseup", () => {
      this.down = false;
      setTimeout(look); // once the view knows the selection
    }, { signal });
    view.scrollDOM.addEventListener("scroll", () => this.element.hidden || look(), { signal, passive: true });
    this.element.addEventListener("focusout", () => setTimeout(look), { signal });
    this.stop = doc.on("undo", () => this.updateUndo(doc.undo));
    this.updateUndo(doc.undo);
  }

  update({ focusChanged, selectionSet, docChanged, geometryChanged }) {
    if (focusChanged || selectionSet || docChanged || geometryChanged) this.look();
  }

  updateUndo({ canUndo, canRedo }) {
    this.undo.disabled = !canUndo;
    this.redo.disabled = !canRedo;
  }

  get wanted() {
    const { state, hasFocus } = this.view;
    if (state.readOnly) return false;
    if (touch.matches) return hasFocus;
    return !state.selection.main.empty && !this.down && (hasFocus || this.element.contains(document.activeElement));
  }

  look() {
    const { view, wanted } = this, parent = touch.matches ? view.dom : view.scrollDOM;
    if (this.element.parentNode !== parent) parent.append(this.element);
    this.element.classList.toggle("floating", !touch.matches);
    this.element.hidden = !wanted;
    if (wanted && !touch.matches) view.requestMeasure(this.placing);
  }

  // The keyboard and these buttons take up room, so keep the caret visible.
  fit(height) {
    const { view } = this, smaller = height < this.height && touch.matches && view.hasFocus;
    this.height = height;
    if (smaller) setTimeout(() => this.ended || view.dispatch({ effects:
      EditorView.scrollIntoView(view.state.selection.main.head, { yMargin: BELOW_CARET_PX }) }));
  }

  // Finds a spot above the selection or else below it, in px relative to the text. Undefined if there is no room.
  read() {
    const { view } = this, { from, to } = view.state.selection.main, { scrollTop, clientWidth } = view.scrollDOM;
    const { offsetWidth, offsetHeight } = this.element, screen = view.scrollDOM.getBoundingClientRect();
    const first = view.coordsAtPos(from, 1), last = view.coordsAtPos(to, -1);
    const place = [
      first && { left: first.left, top: first.top - GAP_PX - offsetHeight },
      last && { left: last.left, top: last.bottom + GAP_PX },
    ].find((each) => each && each.top >= screen.top && each.top + offsetHeight <= screen.bottom);
    return place && {
      left: Math.min(place.left - screen.left, clientWidth - offsetWidth - GAP_PX),
      top: place.top - screen.top + scrollTop,
    };
  }

  place(place) {
    const { style } = this.element;
    style.visibility = place ? "" : "hidden";
    if (!place) return;
    style.left = `${place.left}px`;
    style.top = `${place.top}px`;
  }

  enter() {
    if (this.element.hidden || this.element.style.visibility) return false;
    this.element.querySelector("button").focus();
    return true;
  }

  move(event) {
    const buttons = [...this.element.querySelectorAll("button")].filter(({ offsetWidth }) => offsetWidth > 0);
    const at = buttons.indexOf(document.activeElement), { length } = buttons;
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Escape") this.view.focus();
    else if (to !== undefined) buttons.at(to % length).focus();
    else return;
    event.preventDefault();
  }

  destroy() {
    this.ended = true;
    this.listening.abort();
    this.sizes.disconnect();
    this.stop();
    this.element.remove();
  }
}

/** An extension: the buttons for a view of a document. */
export function toolbar(doc) {
  const plugin = ViewPlugin.define((view) => new Toolbar(view, doc), {
    eventObservers: {
      mousedown({ button }) {
        this.down = button === 0;
        this.look();
      },
    },
  });
  return [plugin, Prec.high(keymap.of([{ key: "Alt-F10", run: (view) => view.plugin(plugin).enter() }]))];
}
