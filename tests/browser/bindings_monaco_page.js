// SPDX-License-Identifier: MIT
// The page for bindings_monaco.mjs. It loads all of Monaco except its workers.
import "monaco-editor/features/register.all.js";
import * as monaco from "monaco-editor/editor.js";
import { bindMonaco } from "../../src/web/bindings/monaco.js";
import { serve } from "./support/bindings_page.js";

globalThis.MonacoEnvironment = { getWorker: () => new Worker("data:text/javascript,") }; // never answers

// What somebody may do next. Each person writes a letter of their own.
const key = (text) => (editor) => editor.trigger("keyboard", "type", { text });
const DEEDS = [
  (editor, random, letter) => key(letter)(editor), (editor, random, letter) => key(letter.repeat(3))(editor),
  key("("), key("\n"), key("\u{1f600}"),
  (editor, random, letter) => editor.trigger("keyboard", "paste", { text: `${letter}\r\n  ${letter}\r` }),
  (editor) => editor.trigger("keyboard", "deleteLeft"),
  (editor) => editor.trigger("keyboard", "deleteWordRight"),
  (editor, random) => editor.getModel()[random(2) === 0 ? "setEOL" : "pushEOL"](random(2)),
  (editor, random) => { // up to three cursors, some with a selection
    const model = editor.getModel(), place = () => model.getPositionAt(random(model.getValueLength() + 1));
    editor.setSelections(Array.from({ length: 1 + random(3) }, () => {
      const from = place();
      return monaco.Selection.fromPositions(from, random(3) === 0 ? place() : from);
    }));
  },
];

/** Two people edit, and undo what they did. Answers what is wrong. */
async function workTogether(rounds, seed) {
  let state = seed;
  const random = (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
  const texts = () => docs.map(({ text }) => text.toString());
  for (let round = 0; round < rounds; round++) {
    const who = random(2), { editor } = editors[who], others = (text) => text.split("ab"[1 - who]).length;
    if (random(6) === 0) {
      const before = texts()[who];
      editor.trigger("toolbar", "undo");
      if (others(texts()[who]) < others(before)) return `round ${round}: undo took what somebody else wrote`;
    } else DEEDS[random(DEEDS.length)](editor, random, "ab"[who]);
    await null; // what listeners did is found a moment later
    if (random(3) === 0) exchange(docs);
    const wrong = editors.findIndex((editor, index) => !isEqual(editor, index));
    if (wrong >= 0) return `round ${round}: ${JSON.stringify([editors[wrong].shown(), texts()[wrong]])}`;
  }
  exchange(docs);
  return texts()[0] === texts()[1] ? "" : `they differ: ${JSON.stringify(texts())}`;
}

Object.assign(globalThis, { monaco, bindMonaco, workTogether });

serve({
  monaco(doc) {
    const parent = document.body.appendChild(document.createElement("div"));
    parent.style.height = "200px";
    const editor = monaco.editor.create(parent, { language: "plaintext" });
    const unbind = bindMonaco(monaco, editor, doc);
    const range = (anchor, head) => {
      const [from, to] = [anchor, head].map((at) => editor.getModel().getPositionAt(at));
      return monaco.Selection.fromPositions(from, to);
    };
    const stop = () => {
      unbind();
      editor.dispose();
    };
    return {
      editor, unbind, stop, shown: () => editor.getValue(), focus: () => editor.focus(),
      select: (anchor, head = anchor) => editor.setSelection(range(anchor, head)),
      point(at) {
        editor.render();
        const { left, top, height } = editor.getScrolledVisiblePosition(editor.getModel().getPositionAt(at));
        const { x, y } = parent.getBoundingClientRect();
        return [x + left, y + top + height / 2];
      },
      edit: (from, to, text) => editor.executeEdits("test", [{ range: range(from, to), text, forceMoveMarkers: true }]),
    };
  },
});
