// SPDX-License-Identifier: MIT
// The page for markdown.mjs. It renders text in three ways: before the editor loads, in the editor, and for reading.
import { ensureSyntaxTree, forceParsing } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { weft } from "../../src/web/bindings/codemirror.js";
import "../../src/web/editor/early.css";
import "../../src/web/editor/text.css";
import { drawLines } from "../../src/web/editor/early_lines.js";
import * as format from "../../src/web/editor/format.js";
import { language } from "../../src/web/editor/grammar.js";
import { readable, Reading } from "../../src/web/editor/reading.js";
import { editorView } from "../../src/web/editor/view.js";
import { serve } from "./support/bindings_page.js";
import { seeded } from "./support/random.js";

const PIECES = ["a", "word ", " ", "\n", "\n\n", "**", "*", "_", "~~", "`", "```\n", "# ", "## ", "- ", "  - ", "1. ",
  "- [ ] ", "- [x] ", "> ", "|", "| a | b |\n|---|--:|\n| 1 | 2 |\n", "---\n", "[text](https://example.org/a_(b))",
  "[", "](", ")", "https://example.org ", "![boat](https://example.org/boat.png)", "\\", "<b>", "&amp;", "\u{1f600}",
  "\u05e9\u05dc", "\t", "**two\nlines**", "[more\nthan](/one\n\"line\")"];

const PARSE_MS = 10000;

function paper() {
  const made = document.createElement("main");
  made.id = "paper";
  document.body.append(made);
  return made;
}

// What people usually write, of which the first frame draws each line as the editor does.
function usual(random) {
  const one = (...all) => all[Math.floor(random() * all.length)];
  const phrase = () => one("some words", "more of them, so that lines break", "**bold words**", "*slant*", "`code`",
    "~~gone~~", "snake_case_word", "[a **link**](https://example.org/x?y=1)", "https://example.org/a_(b)", "2 * 3 * 4",
    "__so__ and _so_", "(https://example.org).", "a_b", "**https://example.org**", "[ ] no box", "1 < 2 & 3", "語");
  const words = () => Array.from({ length: 1 + random() * 9 }, phrase).join(" ");
  const items = (mark, indent = "") => Array.from({ length: 1 + random() * 4 }, () =>
    `${indent}${mark()} ${words()}\n${random() < 0.2 && indent.length < 6 ? items(mark, `${indent}  `) : ""}`).join("");
  const block = () => one(
    () => `${words()}\n`, () => `${words()}\n${words()}\n`, () => `${"#".repeat(1 + random() * 6)} ${words()}\n`,
    () => items(() => "-"), () => items(() => one("- [ ]", "- [x]", "-", "*")), () => items(() => "1."),
    () => `> ${words()}\n> ${words()}\n`, () => `> - ${words()}\n`, () => "---\n", () => "#tag\n", () => "\n\n",
    () => `\`\`\`js\n${words()}\n\n# ${words()}\n\`\`\`\n`, () => `![boat](https://example.org/boat.png)\n`,
    () => `| ${phrase()} | b |\n|:-:|--:|\n|${phrase()}|2|\n| | 3 |\n\n`,
  )();
  return Array.from({ length: 8 }, block).join(random() < 0.7 ? "\n" : "");
}

const linesIn = (parent) => [...parent.querySelectorAll(".cm-line")].map((line) => {
  const { top, height } = line.getBoundingClientRect();
  return `${Math.round(top)}+${Math.round(height)} ${[...line.classList].sort().join(" ")}`;
});

Object.assign(globalThis, {
  // Where the first frame and the editor differ, for as many texts.
  differences(seed, count) {
    const random = seeded(seed), found = [];
    for (let round = 0; round < count; round++) {
      const text = usual(random), parent = paper(), early = document.createElement("div");
      early.id = "early";
      early.append(document.createElement("div"));
      early.firstChild.append(...drawLines(text));
      parent.append(early);
      const before = linesIn(parent), lines = text.split("\n");
      early.remove();
      const view = editorView(parent, text, "Text", []), after = linesIn(parent);
      const at = after.findIndex((line, index) => line !== before[index]);
      if (at >= 0) found.push({ line: lines[at], before: before[at], after: after[at], above: lines.slice(0, at) });
      view.destroy();
      parent.remove();
    }
    return found;
  },
  // Where a text that was edited is drawn in another way than a new one, in the editor or to be read, for as many edits
  // in each of ten texts.
  stale(seed, count) {
    const random = seeded(seed), below = (end) => Math.floor(random() * end), found = [];
    for (let round = 0; round < 10; round++) {
      const parent = paper(), view = editorView(parent, usual(random) + usual(random), "Text", []);
      const reading = new Reading(document.createElement("div"), "Text"); // nobody lays it out
      for (let edit = 0; edit < count; edit++) {
        const from = below(view.state.doc.length), to = Math.min(from + below(3) * below(9), view.state.doc.length);
        view.dispatch({ changes: { from, to, insert: PIECES[below(PIECES.length)] } });
        if (edit % 3 === 0) reading.show(view.state.sliceDoc());
      }
      reading.show(view.state.sliceDoc());
      const read = reading.article.innerHTML, anew = readable(view.state.sliceDoc()).innerHTML;
      if (read !== anew) found.push({ read, anew, text: view.state.sliceDoc() });
      forceParsing(view, view.state.doc.length, PARSE_MS); // a slow machine does so later
      const edited = linesIn(parent), text = view.state.sliceDoc();
      view.destroy();
      const again = editorView(parent, text, "Text", []), wanted = linesIn(parent);
      const at = edited.findIndex((line, index) => line !== (wanted[index] ?? line)); // or off the screen
      if (at >= 0) found.push({ line: edited[at], wanted: wanted[at], text });
      again.destroy();
      parent.remove();
    }
    return found;
  },
  // The words of a text that are not there to be read. Markdown hides the address in [text](address): the link has it.
  unread(seed, count) {
    const random = seeded(seed), found = [];
    for (let round = 0; round < count; round++) {
      const text = Array.from({ length: 60 }, (_, word) =>
        `w${word}${PIECES[Math.floor(random() * PIECES.length)]}${random() < 0.3 ? "\n" : ""}`).join("");
      const made = readable(text), links = Array.from(made.querySelectorAll("a"), ({ href }) => href);
      const seen = new Set([made.textContent, ...links].join(" ").match(/w\d+/g));
      const missing = text.match(/w\d+/g).filter((word) => !seen.has(word));
      if (missing.length > 0) found.push({ text, missing });
    }
    return found;
  },
  // The time for a key in a long text, at its end or beginning, as a part of the time for parsing all of it.
  costOfKeys(text) {
    const times = [], note = (work) => {
      const begin = performance.now();
      work();
      times.push(performance.now() - begin);
    };
    let state = EditorState.create({ extensions: language });
    const edit = (from, insert) => note(() => {
      state = state.update({ changes: { from, insert } }).state;
      ensureSyntaxTree(state, state.doc.length, PARSE_MS);
    });
    edit(0, text);
    for (let key = 0; key < 10; key++) edit(key % 2 * state.doc.length, "x");
    const [all, ...keys] = times;
    return keys.sort((a, b) => a - b)[5] / all;
  },
  // How many elements are in each other when a text is read.
  depthOf(text) {
    let depth = 0;
    for (let at = readable(text); at; at = at.firstElementChild) depth++;
    return depth;
  },
  drawLines, editorView, format,
});

serve({
  markdown(doc) {
    const parent = paper();
    parent.style.height = "400px";
    const view = editorView(parent, doc.text.toString(), "Text", [weft(doc, { apart: 0 })]);
    return {
      view, stop: () => view.destroy(), shown: () => view.state.sliceDoc(), focus: () => view.focus(),
      select: (anchor, head) => view.dispatch({ selection: { anchor, head } }),
      edit(from, to, insert) { // and the caret goes there, so that marks are shown as typed
        const selection = { anchor: from + insert.length };
        view.dispatch({ changes: { from, to, insert }, selection, userEvent: "input" });
      },
    };
  },
}, PIECES);
