// SPDX-License-Identifier: MIT
// A move is a copy, so it drops what a colleague changes at the same time. Both must be told.
import assert from "node:assert/strict";

import { Cluster } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { createEditor, gestures, select } from "./gestures.mjs";
import { Writer } from "./headless_editors.mjs";

const { Weft } = await import("../../src/web/bindings/tiptap.js");
const cluster = await Cluster.start(1);
const [node] = cluster.nodes;
const TASKS = "- [ ] Buy milk\n- [ ] Call Ben\n- [ ] Pay rent\n\nThe end\n";
const LINK = "First\n\nSee [the plan](https://a.example/) soon\n\nThe end\n";
const IMAGE = "First\n\nLook ![old](https://a.example/a.png) here\n\nThe end\n";
let count = 0;

// The range of the first text with these words, or of the first node of that type.
function rangeOf({ state }, wanted) {
  let range = null;
  state.doc.descendants((each, pos) => {
    const index = each.text?.indexOf(wanted) ?? -1;
    if (index >= 0) range ??= [pos + index, pos + index + wanted.length];
    if (each.type.name === wanted) range ??= [pos, pos + each.nodeSize];
  });
  return range;
}

const pick = (editor, wanted, last = wanted) =>
  select(editor, ["text", rangeOf(editor, wanted)[0], rangeOf(editor, last)[1]]);
const endOf = (editor) => rangeOf(editor, "The end")[1];

const drags = (...words) => (editor) => {
  pick(editor, ...words);
  gestures.drag(editor, endOf(editor));
};
const cutsAndPastes = (...words) => (editor) => {
  pick(editor, ...words);
  gestures.cut(editor);
  select(editor, ["text", endOf(editor)]);
  gestures.key(editor, "Enter");
  gestures.paste(editor);
};
const dragsTask = (words) => (editor) => {
  select(editor, ["node", editor.state.doc.resolve(rangeOf(editor, words)[0]).before(2)]);
  gestures.drag(editor, rangeOf(editor, "Pay rent")[1]);
};
const cutsTask = (words) => (editor) => {
  pick(editor, words);
  gestures.cut(editor);
  gestures.key(editor, "Backspace");
  gestures.key(editor, "Backspace");
  select(editor, ["text", rangeOf(editor, "Pay rent")[1]]);
  gestures.key(editor, "Enter");
  gestures.paste(editor);
};
const sets = (words, type, attributes) => (editor) => {
  if (words === type) select(editor, ["node", rangeOf(editor, type)[0]]);
  else pick(editor, words);
  editor.commands.updateAttributes(type, attributes);
};
const ticks = (words) => sets(words, "taskItem", { checked: true });
const relinks = sets("the plan", "link", { href: "https://b.example/" });

// Resolves to how many of the two are told of a conflict.
async function countTold(markdown, ...edits) {
  const name = `dropped-${count++}`;
  await fetch(`${node.origin}/v1/docs/${name}?rich=1`,
    { method: "PUT", body: markdown, headers: { "Content-Type": "text/markdown" } });
  const writers = await Writer.openAll(node, name, 2);
  for (const writer of writers) writer.view.destroy();
  const editors = writers.map(({ doc }) => createEditor(Weft.configure({ document: doc })));
  await Writer.sync(writers);
  editors.forEach((editor, index) => edits[index](editor));
  await Writer.sync(writers);
  for (const editor of editors) editor.destroy();
  for (const writer of writers) await writer.close();
  return writers.filter(({ told }) => told.size > 0).length;
}

async function check(markdown, moves, changes, wanted) {
  const came = [];
  for (const move of moves) for (const change of changes) came.push(await countTold(markdown, move, change));
  assert.deepEqual(came, came.map(() => wanted));
}

const TASK_MOVES = ["Buy milk", "Call Ben"].map((words) =>
  [words, [dragsTask(words), cutsTask(words), cutsAndPastes(words), drags(words)]]);
const LINK_MOVES = [drags("the plan"), cutsAndPastes("the plan"), drags("See", "soon"), cutsAndPastes("See", "soon")];
const IMAGE_MOVES = [drags("image"), cutsAndPastes("image"), drags("Look", "here"), cutsAndPastes("Look", "here")];

async function aTickOnAMovedTaskIsReported() {
  for (const [words, moves] of TASK_MOVES) await check(TASKS, moves, [ticks(words)], 2);
}

const aTickBesideAMovedTaskIsNot = () => check(TASKS, TASK_MOVES[0][1], [ticks("Call Ben")], 0);
const aTickOnATaskThatLosesAWordIsNot = () => check(TASKS, [drags("milk"), drags("Buy")], [ticks("Buy milk")], 0);
const aNewAddressOfAMovedLinkIsReported = () => check(LINK, LINK_MOVES, [relinks], 2);
const aNewAddressBesideMovedWordsIsNot = () => check(LINK, [drags("soon"), drags("First")], [relinks], 0);
const aNewAddressOrDescriptionOfAMovedImageIsReported = () => check(IMAGE, IMAGE_MOVES,
  [{ src: "https://b.example/b.png" }, { alt: "new" }].map((attributes) => sets("image", "image", attributes)), 2);
const aMovedImageBesideAnEditIsNot = () =>
  check(IMAGE, IMAGE_MOVES.slice(0, 2), [(editor) => (pick(editor, "First"), gestures.type(editor, "Top"))], 0);

await run([aTickOnAMovedTaskIsReported, aTickBesideAMovedTaskIsNot, aTickOnATaskThatLosesAWordIsNot,
  aNewAddressOfAMovedLinkIsReported, aNewAddressBesideMovedWordsIsNot,
  aNewAddressOrDescriptionOfAMovedImageIsReported, aMovedImageBesideAnEditIsNot]);
await cluster.stop();
