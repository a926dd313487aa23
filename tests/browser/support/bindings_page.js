// SPDX-License-Identifier: MIT
// Runs in the page of a binding test. The test's module calls serve() with the kinds of editors it provides.
import { difference } from "../../../src/web/client/text_diff.js";
import { documents, exchange } from "./offline_document.js";

let state = 1;
const random = (below) => { // a linear congruence: the same each time
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return Math.floor((state / 2 ** 32) * below);
};
const PIECES = ["a", "bc", " ", "\n", "\u{1f600}", "e\u0301", "\u05e9\u05dc", "longer words",
  "\u{1f468}\u200d\u{1f469}\u200d\u{1f467}"];
const WINDOWS = [...PIECES, "\r\n", "\r\n\r\n", "\r", "x\r\ny"];
const splits = (text, at) => /[\ud800-\udbff][\udc00-\udfff]/.test(text.slice(Math.max(at - 1, 0), at + 1));
const place = (text) => {
  const at = random(text.length + 1);
  return splits(text, at) ? at - 1 : at;
};

// A document that no editor shows, for somebody elsewhere.
const plain = (doc) => ({
  shown: () => doc.text.toString(), edit: (from, to, text) => doc.text.replace(from, to - from, text),
});

/**
 * Each kind is a function that makes an editor in document.body, binds it to a document and returns
 * { shown(), edit(from, to, text), focus(), select(anchor, head), stop() }. Positions are those of the shown text.
 * point(position) gives [x, y] on the screen, for the mouse.
 * `late: true` says that the editor may show others' edits a moment later. written: what random edits insert.
 */
export function serve(kinds, written = PIECES) {
  const all = { plain, ...kinds };
  Object.assign(globalThis, {
    difference,
    exchange,
    make: async (names) => {
      for (const { stop } of globalThis.editors ?? []) stop?.();
      document.body.replaceChildren();
      const docs = await documents("/weft_core.wasm", names.length);
      globalThis.docs = docs;
      globalThis.editors = names.map((name, index) => all[name](docs[index]));
      return docs.length;
    },
    // Whether an editor shows the text of its document, in which lines may end as on Windows.
    isEqual: (editor, index) => {
      const [shown, text] = [editor.shown(), docs[index].text.toString()].map((each) => each.replace(/\r\n?/g, "\n"));
      return shown === text;
    },
    // Random edits in all editors, with exchanges in between; answers what is wrong.
    churn: (rounds, seed, windows) => {
      const pieces = windows ? WINDOWS : written;
      state = seed;
      for (let round = 0; round < rounds; round++) {
        const editor = editors[random(editors.length)], text = editor.shown();
        const [from, to] = [place(text), random(3) === 0 ? place(text) : -1].sort((a, b) => a - b);
        const start = Math.max(from === -1 ? to : from, 0), end = Math.max(to, start);
        const last = start + 8 < end && !splits(text, start + 8) ? start + 8 : end;
        editor.edit(start, last, pieces[random(pieces.length)]);
        if (random(4) === 0) exchange(docs);
        if (random(9) === 0) docs[random(docs.length)].undo[random(3) === 0 ? "redo" : "undo"]();
        for (let i = 0; i < editors.length; i++) {
          if (!editors[i].late && !isEqual(editors[i], i))
            return `round ${round}: editor ${i} shows ${JSON.stringify(editors[i].shown())}, the document is ${
              JSON.stringify(docs[i].text.toString())}`;
        }
      }
      exchange(docs);
      const texts = docs.map((doc) => doc.text.toString());
      return texts.every((text) => text === texts[0]) ? "" : `they differ: ${JSON.stringify(texts)}`;
    },
    ready: true,
  });
}
