// SPDX-License-Identifier: MIT
// Find and replace in a rich text: one row above it, and a second one for replacing.
import { Extension } from "@tiptap/core";
import { TextSelection } from "@tiptap/pm/state";
import chevronDown from "lucide-static/icons/chevron-down.svg";
import chevronUp from "lucide-static/icons/chevron-up.svg";
import x from "lucide-static/icons/x.svg";
import { findNext, findPrev, getMatchHighlights, search, SearchQuery, setSearchState } from "prosemirror-search";
import { $, button, element, iconButton } from "../shell/dom.js";

/** @import { Editor } from "@tiptap/core" */
/** @import { Properties } from "../shell/dom.js" */

export const Search = Extension.create({ name: "search", addProseMirrorPlugins: () => [search()] });

/**
 * @param {string} label
 * @param {Properties<HTMLInputElement>} properties
 */
const field = (label, properties) =>
  element("input", { placeholder: label, "aria-label": label, autocomplete: "off", dir: "auto", ...properties });
const onEnter = (run) => (event) => {
  if (event.key === "Enter" && !event.isComposing) run(event);
};

export class Find {
  /** @param {Editor} editor with the extension Search */
  constructor(editor) {
    this.editor = editor;
    this.wanted = field("Find", {
      enterKeyHint: "search",
      oninput: () => this.#search(),
      onkeydown: onEnter(({ shiftKey }) => this.#run(shiftKey ? findPrev : findNext)),
    });
    this.replacement = field("Replace with", { onkeydown: onEnter(() => this.#replaceCurrent()) });
    this.count = element("span", { role: "status", className: "small quiet" });
    this.more = button("Replace", () => this.#showReplace(this.second.hidden));
    this.second = element(
      "div",
      {},
      this.replacement,
      button("Replace this", () => this.#replaceCurrent()),
      button("Replace all", () => this.#replace(this.#matches)),
    );
    this.element = element(
      "div",
      { className: "finder", role: "search", onkeydown: (event) => this.#onKey(event) },
      element(
        "div",
        {},
        this.wanted,
        this.count,
        iconButton("Previous", () => this.#run(findPrev), chevronUp),
        iconButton("Next", () => this.#run(findNext), chevronDown),
        this.more,
        iconButton("Close", () => this.#leave(), x),
      ),
      this.second,
    );
    editor.on("transaction", () => this.element.isConnected && this.#update());
  }

  /**
   * Shows the row, and goes to the first match of `text`. Default: the selected text, or the last search.
   * @param {string} [text]
   */
  open(text) {
    const {
      doc,
      selection: { $from, $to, from, to },
    } = this.editor.state;
    this.wanted.value = text ?? (($from.sameParent($to) && doc.textBetween(from, to)) || this.wanted.value);
    if (!this.element.isConnected) this.#showReplace(false);
    $("paper").before(this.element);
    this.wanted.focus();
    this.wanted.select();
    this.#search();
  }

  close() {
    if (!this.element.isConnected) return;
    this.element.remove();
    this.#setQuery("");
  }

  #leave() {
    this.close();
    this.editor.view.focus();
  }

  #onKey(event) {
    if (event.key !== "Escape") return;
    event.preventDefault(); // it does not close the history, too
    this.#leave();
  }

  #showReplace(shown) {
    this.second.hidden = !shown;
    this.more.setAttribute("aria-expanded", String(shown));
    if (shown) this.replacement.focus();
  }

  #setQuery(search = this.wanted.value) {
    this.editor.view.dispatch(setSearchState(this.editor.state.tr, new SearchQuery({ search, literal: true })));
  }

  get #matches() {
    return getMatchHighlights(this.editor.state)
      .find()
      .sort((a, b) => a.from - b.from);
  }

  get #current() {
    const { from, to } = this.editor.state.selection;
    return this.#matches.filter((match) => match.from === from && match.to === to);
  }

  // The library's own commands would take "$1" in a replacement for a part of the match.
  #replace(matches) {
    const { tr } = this.editor.state;
    const { undo } = this.editor.rich.doc;
    for (const { from, to } of matches.reverse()) tr.insertText(this.replacement.value, from, to);
    undo.stop();
    this.editor.view.dispatch(tr);
    undo.stop();
  }

  #replaceCurrent() {
    this.#replace(this.#current);
    this.#run(findNext);
  }

  // Selects the first match from where the current one begins, so that typing on stays with it.
  #search() {
    this.#setQuery();
    const { state, view } = this.editor;
    const matches = this.#matches;
    const match = matches.find(({ from }) => from >= state.selection.from) ?? matches[0];
    if (match) view.dispatch(state.tr.setSelection(TextSelection.create(state.doc, match.from, match.to)));
    this.#reveal();
  }

  #run(command) {
    command(this.editor.state, this.editor.view.dispatch);
    this.#reveal();
  }

  // ProseMirror scrolls to its selection only while it has the focus.
  #reveal() {
    this.editor.view.dom.querySelector(".ProseMirror-active-search-match")?.scrollIntoView({ block: "nearest" });
  }

  #update() {
    const { state, isEditable } = this.editor;
    const matches = this.#matches;
    const isAt = this.#current.length > 0;
    const number = matches.filter(({ from }) => from <= state.selection.from).length;
    const count = isAt ? `${number} of ${matches.length}` : `${matches.length} found`;
    const result = matches.length === 0 ? "No results" : count;
    const text = this.wanted.value === "" ? "" : result;
    if (this.count.textContent !== text) this.count.textContent = text;
    this.more.hidden = !isEditable;
    this.second.hidden ||= !isEditable;
  }
}
