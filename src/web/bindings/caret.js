// SPDX-License-Identifier: MIT
// Another person's caret: a thin bar with a name, positioned by an editor. The name covers the text above it, so it is
// shown only briefly when the person joins, moves or resumes typing, and while the mouse is over the caret. Clicks go
// through to the text.
//
//     .weft-selection          what somebody selected, or a part of it
//     .weft-caret > span       a caret > its name
//     .weft-caret.weft-top     has no room above it
//     .weft-caret.weft-named   shows its name; a page may show it at other times, too

const NAMED_MS = 2000;
const REST_MS = 5000; // typing after a pause this long shows the name again

/** Other clients can send anything as their color. */
export const paint = ({ style }, color) =>
  style.setProperty("--weft-color", globalThis.CSS?.supports("color", color) === false ? "gray" : color);

/** The styles, as style-mod rules for CodeMirror. */
export const styles = {
  ".weft-caret": {
    position: "absolute",
    width: "2px",
    marginLeft: "-1px",
    backgroundColor: "var(--weft-color)",
    pointerEvents: "none",
  },
  ".weft-caret > span": {
    position: "absolute",
    bottom: "100%",
    left: "0",
    padding: "0 .3em",
    font: "600 .6875rem/1.4 system-ui, sans-serif",
    whiteSpace: "nowrap",
    color: "#fff",
    backgroundColor: "var(--weft-color)",
    borderRadius: ".2em .2em .2em 0",
    opacity: "0",
  },
  ".weft-caret.weft-named > span": { opacity: "1" },
  "@media (prefers-reduced-motion: no-preference)": { ".weft-caret > span": { transition: "opacity .3s" } },
  ".weft-caret.weft-top > span": { bottom: "auto", top: "100%", borderRadius: "0 .2em .2em .2em" },
  ".weft-selection": { position: "absolute", backgroundColor: "var(--weft-color)", opacity: "0.22" },
};

export class Caret {
  constructor() {
    this.element = document.createElement("div");
    this.element.className = "weft-caret";
    this.label = this.element.appendChild(document.createElement("span"));
    Object.assign(this, { name: null, color: null, timer: null, pointed: false });
    Object.assign(this, { head: -1, wrote: false, active: -Infinity });
  }

  /** An edit moved the caret along to `head`. wrote: the edit was made right there. */
  follow(head, wrote) {
    this.wrote ||= wrote;
    this.head = head;
  }

  /** Shows the person's current position. If edits don't account for it, the person moved the caret. */
  show({ name, color, head }) {
    const now = performance.now();
    const went = head !== this.head;
    if (went || (this.wrote && now - this.active > REST_MS)) this.introduce();
    if (went || this.wrote) this.active = now;
    this.head = head;
    this.wrote = false;
    if (this.name !== name) this.label.textContent = this.name = name;
    if (this.color !== color) paint(this.element, (this.color = color));
  }

  introduce() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      this.timer = null;
      this.publish();
    }, NAMED_MS);
    this.publish();
  }

  /** Sets whether the mouse is over the caret. */
  point(pointed) {
    this.pointed = pointed;
    this.publish();
  }

  publish() {
    this.element.classList.toggle("weft-named", this.pointed || this.timer !== null);
  }

  remove() {
    clearTimeout(this.timer);
    this.element.remove();
  }
}
