// SPDX-License-Identifier: MIT
// What is drawn over the text: other people's carets and selections, and the ranges of comments. These are decorations,
// so they need nothing in the schema. Steps move them along, and they are placed exactly again a moment later.
//
//     .weft-caret, .weft-selected    see remote_caret.js; --weft-color is the person's color
//     .weft-comment[data-comment]    the text of a thread that is not resolved
import { Decoration, DecorationSet } from "prosemirror-view";
import { Caret, peopleOf, styles } from "../remote_caret.js";
import { CaretSheet } from "../caret_styles.js";
import { key } from "./plugin_keys.js";

/** @import { Selection } from "prosemirror-state" */
/** @import { Binding } from "./binding.js" */

const SETTLE_MS = 100; // the delay between a change of the text and placing the decorations again
const OVERLAP_MAX = 64; // comments that are drawn on one character; drawing takes time for each pair of them

const STYLES = {
  ...styles,
  // WebKit knows only the prefixed name. Without it, keys beside a caret on an empty line of code go to the line above.
  ".weft-place": { position: "relative", userSelect: "none", WebkitUserSelect: "none" },
  ".weft-place > .weft-caret": { top: "0", bottom: "0", left: "0" },
  ".weft-selected": { backgroundColor: "color-mix(in srgb, var(--weft-color) 22%, transparent)" },
  ":where(.weft-comment)": { backgroundColor: "rgba(255, 200, 0, .3)" },
};

export class Overlay {
  /** @type {Binding} */
  #binding;
  #carets = new Map(); // by the person's id
  /** @type {{ id: string, from: number, to: number }[]} */
  #comments = []; // the ranges of comments, as of the last time that they were placed
  /** @type {string | null} */
  #drawn = "[]"; // what the view shows, as JSON; null if steps have moved it since
  /** @type {Selection | null} */
  #shared = null; // the selection that was last sent to the others
  /** @type {CaretSheet | null} */
  #sheet = null;
  /** @type {number | undefined} */
  #timer;

  /** @param {Binding} binding */
  constructor(binding) {
    this.#binding = binding;
  }

  /** Returns functions that stop listening. */
  listen() {
    const { doc, view } = this.#binding;
    this.#shared = view.state.selection;
    const reshare = () => (this.#shared = null); // after a renewal, the same text has new ids
    return [doc.on("presence", () => this.draw()), doc.on("comments", () => this.draw(true)), doc.on("epoch", reshare)];
  }

  /** Call this after each update of the view. changed: whether its text changed. */
  follow(changed) {
    const {
      doc,
      settings,
      view: { state },
    } = this.#binding;
    const { selection } = state;
    if (changed && this.#drawn !== "[]") {
      this.#drawn = null;
      this.#drawLater();
    }
    if (!settings.cursors || !key.getState(state)?.touched || selection === this.#shared) return;
    const range = this.#binding.toIndexes(state.doc, selection.from, selection.to);
    const [anchor, head] = selection.anchor <= selection.head ? ["from", "to"] : ["to", "from"];
    this.#shared = selection;
    doc.presence.set({ cursor: range && { anchor: range[anchor], head: range[head] } });
  }

  #drawLater() {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.draw(true);
    }, SETTLE_MS);
  }

  /** Places the decorations. force: dispatch even if there are none, so that the view updates. */
  draw(commentsChanged = false, force = false) {
    const binding = this.#binding;
    const { doc, settings, view } = binding;
    binding.catchUp();
    if (!binding.ready || !binding.attached) return;
    if (!binding.current || view.composing) return this.#drawLater();
    const positionOf = binding.positionsIn(view.state.doc);
    if (settings.highlightComments && (commentsChanged || this.#drawn === null))
      this.#comments = binding
        .threads()
        .filter(({ resolved }) => !resolved)
        .flatMap((thread) => {
          const [from, to] = [positionOf(thread.from), positionOf(thread.to, true)];
          return from === null || to === null ? [] : { id: thread.id, from, to };
        });
    const people = settings.cursors
      ? peopleOf(doc, positionOf).map((each) => ({ ...each, color: each.color ?? "gray" }))
      : [];
    const drawn = JSON.stringify([...this.#comments, ...people]);
    if (drawn === this.#drawn && !force) return;
    this.#drawn = drawn;
    if (drawn !== "[]" && view.root) this.#sheet ??= new CaretSheet(view.root, STYLES, { isFirst: true });
    const decorations = [...this.#commentDecorations(), ...this.#caretDecorations(people)];
    binding.dispatch(view.state.tr.setMeta(key, { decorations: DecorationSet.create(view.state.doc, decorations) }));
  }

  #commentDecorations() {
    const decorations = [];
    let ends = [];
    for (const { id, from, to } of [...this.#comments].sort((a, b) => a.from - b.from)) {
      ends = ends.filter((end) => end > from);
      if (from >= to || ends.length === OVERLAP_MAX) continue;
      ends.push(to);
      decorations.push(Decoration.inline(from, to, { class: "weft-comment", "data-comment": id }));
    }
    return decorations;
  }

  #caretDecorations(people) {
    for (const [id, caret] of this.#carets) {
      if (people.some((person) => person.id === id)) continue;
      caret.remove();
      this.#carets.delete(id);
    }
    const classes = this.#sheet?.classesFor(people.map(({ color }) => color)) ?? [];
    return people.flatMap((person, index) => {
      const { id, anchor, head } = person;
      const { nodeBefore, nodeAfter } = this.#binding.view.state.doc.resolve(head);
      // In Chromium, End does nothing at the start of a line that begins with a widget without text.
      const filler = !nodeBefore && nodeAfter ? "\u2060" : "";
      const place = () => {
        const element = document.createElement("span");
        element.className = "weft-place";
        element.setAttribute("aria-hidden", "true");
        if (!this.#carets.has(id)) this.#carets.set(id, new Caret());
        this.#carets.get(id).show(person);
        element.append(filler, this.#carets.get(id).element);
        return element;
      };
      this.#carets.get(id)?.show(person);
      const caret = Decoration.widget(head, place, { key: `weft ${id}${filler}`, side: 1, ignoreSelection: true });
      if (anchor === head) return [caret];
      const [from, to] = [Math.min(anchor, head), Math.max(anchor, head)];
      return [caret, Decoration.inline(from, to, { class: `weft-selected ${classes[index]}` })];
    });
  }

  close() {
    const { doc, settings } = this.#binding;
    clearTimeout(this.#timer);
    for (const caret of this.#carets.values()) caret.remove();
    this.#sheet?.remove();
    if (settings.cursors && !doc.destroyed && doc.presence.state?.cursor) doc.presence.set({ cursor: null });
  }
}
