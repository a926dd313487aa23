// SPDX-License-Identifier: MIT
// Counts the words in the text and in the selection. Counting starts after a short pause in typing, and a long text is
// counted in pieces, so that it never delays a key.
import { ViewPlugin } from "@codemirror/view";
import { $, element } from "./dom.js";

const REST_MS = 300;
const PIECE = 16384; // characters: a millisecond of work

// Chinese and Japanese have no spaces between words, so each character counts as one.
const WORD = /[\u3040-\u30ff\u3400-\u9fff]|[\p{L}\p{N}](?:(?![\u3040-\u30ff\u3400-\u9fff])[\p{L}\p{N}\p{M}'’.,-])*/gu;
const TICK = /^([> \t]*(?:[-*+]|\d+[.)]) )\[x\]/gim; // of a task that is done

// Counts the words in a range of a CodeMirror text, and yields after each piece.
function* countWords(text, from = 0, to = text.length) {
  let words = 0;
  while (from < to) {
    const end = Math.min(to, text.lineAt(Math.min(from + PIECE, to)).to);
    words += text.sliceString(from, end).replace(TICK, "$1").match(WORD)?.length ?? 0;
    from = end + 1;
    yield;
  }
  return words;
}

const inDigits = (count) => count.toLocaleString("en");

class Count {
  constructor(view) {
    Object.assign(this, { view, timer: 0, text: null, words: 0 });
    this.element = view.dom.appendChild(element("p", { className: "count", hidden: true }));
    this.begin();
  }

  update({ docChanged, selectionSet }) {
    if (docChanged || selectionSet) this.begin();
  }

  // Starts over, because the text or the selection has changed.
  begin() {
    const work = this.count();
    const go = () => {
      if (!work.next().done) this.timer = setTimeout(go);
    };
    clearTimeout(this.timer);
    this.timer = setTimeout(go, REST_MS);
  }

  * count() {
    const { doc, selection: { main } } = this.view.state;
    if (doc !== this.text) this.words = yield* countWords(doc);
    this.text = doc;
    const chosen = main.empty ? 0 : yield* countWords(doc, main.from, main.to);
    this.element.hidden = this.words === 0;
    this.element.textContent = $("menu_count").textContent =
      `${chosen > 0 ? `${inDigits(chosen)} of ` : ""}${inDigits(this.words)} ${this.words === 1 ? "word" : "words"}`;
  }

  destroy() {
    clearTimeout(this.timer);
    this.element.remove();
  }
}

/** An extension: the count at the bottom right, or on a narrow screen in the menu. */
export const wordCount = ViewPlugin.define((view) => new Count(view));
