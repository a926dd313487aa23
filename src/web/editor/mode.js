// SPDX-License-Identifier: MIT
// The Write | Read switch: shows the text in the editor or as a page to read, and keeps the scroll position.
import { catchUp } from "../bindings/codemirror.js";
import { shown } from "../bindings/line_ends.js";
import { mayWrite } from "./access.js";
import { $ } from "./dom.js";
import { toggleTask } from "./format.js";
import { goToPlace, placeOf } from "./place.js";
import { Reading } from "./reading.js";

export class Mode {
  // view() returns the document's editor, or null while there is none.
  constructor(doc, view) {
    Object.assign(this, { doc, view, reading: null, frame: 0, stop: new AbortController() });
    $("mode").addEventListener("click", ({ target: { value } }) => value && this.read(value === "read"),
      { signal: this.stop.signal });
    this.unlisten = doc.on("change", () => {
      if (this.reading !== null) this.frame ||= requestAnimationFrame(() => this.show());
    });
    this.updateButtons();
  }

  updateButtons() {
    for (const button of $("mode").children)
      button.setAttribute("aria-pressed", (button.value === "read") === (this.reading !== null));
    $("menu_read").lastElementChild.textContent = this.reading === null ? "Read" : "Write";
  }

  /** Switches to reading (true) or writing (false). Without an argument, it toggles. */
  read(wanted = this.reading === null) {
    const view = this.view();
    if (view === null || view.dom.hidden === wanted || wanted === (this.reading !== null)) return;
    if (wanted) {
      const place = placeOf(view), tick = (line) => {
        catchUp(view);
        toggleTask(view, view.state.doc.line(Math.min(line + 1, view.state.doc.lines)).from);
      };
      this.reading = new Reading($("paper"), view.contentDOM.ariaLabel, mayWrite(this.doc.access) ? tick : null);
      this.updateButtons();
      this.show();
      view.dom.hidden = true;
      this.reading.place = place;
      this.reading.article.focus({ preventScroll: true });
    } else {
      const { place } = this.reading;
      this.end();
      if (place !== null) goToPlace(view, place);
      if (matchMedia("(pointer: fine)").matches) view.focus();
    }
  }

  show() {
    this.frame = 0;
    this.reading?.show(shown(this.doc.text.toString()));
  }

  /** Shows the text in the editor again, if there is one. */
  end() {
    const view = this.view();
    this.reading?.close();
    if (this.reading !== null && view !== null) view.dom.hidden = false;
    this.reading = null;
    this.updateButtons();
  }

  close() {
    this.end();
    this.stop.abort();
    this.unlisten();
  }
}
