// SPDX-License-Identifier: MIT
// Tiptap in a real browser, on real nodes: keys, an outage, an input method, pasting and dragging.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { there } from "./support/browser.mjs";
import { Cluster, until } from "./support/cluster.mjs";
import { cancelDrag, cannotDrag, drag, dropFromOutside } from "./support/drag.mjs";
import { BROWSER, openPage } from "./support/fixture.mjs";
import { run } from "./support/tap.mjs";

// For 200 ms after it gets the focus, ProseMirror takes a move to the start of the text for a fault of the browser.
const AFTER_FOCUS_MS = 250;

const skip = BROWSER !== "chromium" || there() ? null : "no chromium";
const cluster = skip === null ? await Cluster.start(2) : null;
const page = skip === null ? await openPage("bindings_tiptap_page.js") : null;

const place = (...args) => page.evaluate((all) => globalThis.place(...all), args);
const shown = () => page.evaluate(() => globalThis.shown());

async function allShow(wanted) {
  await until(`all show ${wanted}`, async () => {
    for (const each of await shown()) assert.equal(each, wanted);
    return true;
  });
  assert.deepEqual(await page.evaluate(() => errors), []);
}

async function begin(name, origins, content) {
  await page.evaluate((all) => globalThis.begin(...all), [name, origins, content]);
  await page.waitForFunction(() => Object.values(people).every(({ doc, editor }) => doc.synced && !editor.isEmpty));
}

const twoPeople = (name, content) =>
  begin(name, { ada: cluster.nodes[0].origin, ben: cluster.nodes[0].origin }, content);

async function threePeopleWriteWhileOneIsOfflineAndANodeIsKilled() {
  const [first, second] = cluster.nodes, both = [first.origin, second.origin];
  await begin("outage", { ada: second.origin, ben: both, eve: both }, "<p>milk</p><p>end</p>");
  await allShow('doc(paragraph("milk"), paragraph("end"))');
  await page.evaluate(() => people.eve.doc.disconnect());
  await place("eve", "milk");
  await page.keyboard.press("Control+b");
  await page.keyboard.type(" now");
  await place("ada", "milk");
  await page.keyboard.press("Control+Shift+8");
  await second.kill();
  await sleep(AFTER_FOCUS_MS); // real time
  await page.keyboard.press("Home");
  await page.waitForFunction(() => people.ada.editor.state.selection.$head.parentOffset === 0);
  await page.keyboard.type("oat ");
  await place("ben", "end");
  await page.keyboard.press("Enter");
  await page.keyboard.type("## Next");
  await second.start();
  await page.evaluate(() => people.eve.doc.connect());
  const list = 'bulletList(listItem(paragraph("oat milk", bold(" now"))))';
  await allShow(`doc(${list}, paragraph("end"), heading("Next"), paragraph)`);
  await page.waitForFunction(() => document.querySelector("#ada h2 .weft-caret")?.textContent === "ben");
  await place("eve", "end");
  for (let i = 0; i < 4; i++) await page.keyboard.press("Control+z"); // at most one step for each key
  await allShow('doc(bulletList(listItem(paragraph("oat milk"))), paragraph("end"), heading("Next"), paragraph)');
  await cluster.equal("outage");
}

// The browser moves its caret at once, but reports that only in a later task.
async function aMoveOfTheCaretSurvivesAnEditThatArrivesBeforeItIsReported() {
  await twoPeople("moved", "<p>one</p><p>two three</p>");
  await place("ada", "three");
  await page.evaluate(() => {
    getSelection().collapse(document.querySelector("#ada p:last-child").firstChild, "two".length);
    people.ada.doc.text.insert(people.ada.doc.text.toString().indexOf("one"), "number ");
  });
  await page.keyboard.type(",");
  await allShow('doc(paragraph("number one"), paragraph("two, three"))');
}

async function aCompositionSurvivesEditsOnItsLine() {
  if (!page.compose) return `${BROWSER} has no input method here`;
  await twoPeople("composed", "<p>left right</p>");
  await place("ada", "left");
  await page.compose("に");
  await until("Ben sees what is composed", async () => (await shown())[1].includes("に"));
  await page.evaluate(() => people.ben.editor.view.dispatch(people.ben.editor.state.tr.insertText("The ", 1)));
  await page.waitForFunction(() => people.ada.doc.text.toString().includes("The"));
  await page.compose("にほん");
  await page.commit("日本");
  await allShow('doc(paragraph("The left日本 right"))');
}

async function pastedAndDraggedContentArrives() {
  await twoPeople("pasted", "<p>one <em>two</em></p><p>three</p>");
  await place("ada", "three");
  await page.evaluate(() =>
    people.ada.editor.view.pasteHTML("<p>!</p><table><tr><td><b>a</b></td><td>b</td></tr></table><p>z</p>"));
  const table = 'table(tableRow(tableCell(paragraph(bold("a"))), tableCell(paragraph("b"))))';
  await allShow(`doc(paragraph("one ", italic("two")), paragraph("three!"), ${table}, paragraph("z"))`);
  await place("ben", "two", true);
  await page.evaluate(() => {
    const { view } = people.ben.editor, dataTransfer = new DataTransfer();
    const send = (type, pos) => {
      const { left, top, bottom } = view.coordsAtPos(pos), clientY = (top + bottom) / 2;
      view.dom.dispatchEvent(
        new DragEvent(type, { dataTransfer, clientX: left, clientY, bubbles: true, cancelable: true }));
    };
    view.dom.scrollIntoView();
    send("dragstart", view.state.selection.from + 1);
    send("drop", view.state.doc.content.size - 1);
  });
  await allShow(`doc(paragraph("one "), paragraph("three!"), ${table}, paragraph("z", italic("two")))`);
}

// ------------------------------------------------------------------------------------------------------------ dragging

let dragCount = 0;

// Opens a new document, which ends with the paragraph "end".
const beforeADrag = (content) => twoPeople(`drag-${dragCount++}`, `<p>top</p>${content}<p>end</p>`);

// What both show, in short: paragraphs end with "|", and images are their descriptions.
const agreed = () => until("both show the same", () => page.evaluate(() => {
  const [ada, ben] = Object.values(people).map(({ editor }) => editor.getHTML());
  return ada === ben && ben.replace(/<img[^>]* alt="(\w+)"[^>]*>/g, "[$1]").replace(/<p>/g, "").replace(/<\/p>/g, "|");
}));

// Each edit is a word, a command of Tiptap that runs while the word is selected, and the command's arguments.
async function adaEdits(edits) {
  for (const edit of edits) {
    await page.evaluate(([word, command, ...args]) =>
      void people.ada.editor.chain().setTextSelection(rangeOf("ada", word))[command](...args).run(), edit);
    await agreed();
  }
}

const pointIn = (word) => page.evaluate((text) => {
  const [x, y] = pointAt(people.ben.editor, rangeOf("ben", text).from);
  return [x + 10, y];
}, word);
const behindTheEnd = () => page.evaluate(() => pointAt(people.ben.editor, rangeOf("ben", "end").to));

// Ben drags from a point, while Ada edits.
async function benDrags(start, edits, { target = behindTheEnd, key = null } = {}) {
  await drag(page, start, async () => {
    await page.waitForFunction(() => people.ben.editor.view.dragging);
    await adaEdits(edits);
  }, target, key);
  assert.deepEqual(await page.evaluate(() => errors), []);
  return agreed();
}

async function benDragsWords(words, edits, options) {
  await place("ben", words, true);
  return benDrags(await pointIn(words), edits, options);
}

const TYPES_INSIDE = ["wo w", "insertContent", "wo new w"];

async function aDropMovesTheTextAsItIsThen() {
  if (cannotDrag) return cannotDrag;
  const scenes = [
    [[], "top|one .|endtwo words|"],
    [[TYPES_INSIDE, ["wo ", "deleteSelection"], ["new", "setBold"]], "top|one .|endt<strong>new</strong> words|"],
    [[["op", "splitBlock"], ["one", "insertContent", "number one"]], "t||number one .|endtwo words|"],
    [[["o w", "splitBlock"]], "top|one .|endtw|ords|"],
    [[["one ", "insertContent", "one ("], [".", "insertContent", ")."]], "top|one ().|endtwo words|"],
    [[["two words", "deleteSelection"]], "top|one .|end|"],
    [[["two", "deleteNode", "paragraph"]], "top|end|"],
    [[], "top|one two words.|endtwo words|", "Control"],
    [[TYPES_INSIDE], "top|one two new words.|endtwo new words|", "Control"],
  ];
  const came = [];
  for (const [edits, , key] of scenes) {
    await beforeADrag("<p>one two words.</p>");
    came.push(await benDragsWords("two words", edits, { key }));
  }
  assert.deepEqual(came, scenes.map(([, wanted]) => wanted));
  await page.evaluate(() => void people.ben.editor.commands.undo());
  assert.equal(await agreed(), "top|one two new words.|end|");
}

const image = (alt) => `<img alt="${alt}" width="40" height="16" src="data:image/svg+xml,${
  encodeURIComponent(`<svg xmlns="http://www.w3.org/2000/svg" id="${alt}"/>`)}">`;

async function aDropMovesAnImageAsItIsThen() {
  if (cannotDrag) return cannotDrag;
  const scenes = [
    [[], "top|one [dog]|end[cat]|"],
    [[["cat", "updateAttributes", "image", { alt: "lion" }]], "top|one [dog]|end[lion]|"],
    [[["op", "splitBlock"], ["one", "insertContent", "number one"]], "t||number one [dog]|end[cat]|"],
    [[["ne", "splitBlock"]], "top|o| [dog]|end[cat]|"],
    [[["cat", "deleteSelection"]], "top|one [dog]|end|"],
  ];
  const came = [];
  for (const isSelected of [false, true])
    for (const [edits] of scenes) {
      await beforeADrag(`<p>one ${image("cat")}${image("dog")}</p>`);
      await place("ben", "top");
      if (isSelected)
        await page.evaluate(() => people.ben.editor.commands.setNodeSelection(rangeOf("ben", "cat").from));
      came.push(await benDrags(await pointIn("cat"), edits));
    }
  assert.deepEqual(came, [...scenes, ...scenes].map(([, wanted]) => wanted));
}

async function aDropInAnotherEditorMovesTheTextAsItIsThen() {
  if (cannotDrag) return cannotDrag;
  const scenes = [[[], "two words"], [[TYPES_INSIDE], "two new words"], [[["two words", "deleteSelection"]], ""]];
  for (const [edits, wanted] of scenes) {
    await beforeADrag("<p>one two words.</p>");
    await page.evaluate(() => void (globalThis.other = addEditor("<p>other:</p>")));
    await benDragsWords("two words", edits, { target: () => page.evaluate(() => pointAt(other, 7)) });
    await allShow('doc(paragraph("top"), paragraph("one ."), paragraph("end"))');
    assert.equal(await page.evaluate(() => other.getText()), `other:${wanted}`);
    await page.evaluate(() => other.destroy());
  }
}

async function aDropPassesThroughTheHooksOfTheApplication() {
  if (cannotDrag) return cannotDrag;
  await beforeADrag("<p>one two words.</p>");
  await page.evaluate(() => {
    const { view, schema } = people.ben.editor;
    const append = (text) => (slice) => {
      const line = slice.content.firstChild;
      const content = slice.content.replaceChild(0, line.copy(line.content.addToEnd(schema.text(text))));
      return new slice.constructor(content, slice.openStart, slice.openEnd);
    };
    const handleDrop = (_, event, { content }) => Boolean(globalThis.dropped = content.firstChild.textContent);
    view.setProps({ transformCopied: append(" copied"), transformPasted: append(" pasted"), handleDrop });
  });
  assert.equal(await benDragsWords("two words", [TYPES_INSIDE]), "top|one two new words.|end|");
  assert.equal(await page.evaluate(() => dropped), "two new words copied pasted");
}

// Both are outside the editor, and set `view.dragging` themselves.
async function aHandleMovesItsBlockAsItIsThenAndAPaletteKeepsItsContent() {
  if (cannotDrag) return cannotDrag;
  const scenes = [["handle", "top|end|one two new words.|"], ["palette", "top|one two new words.|end|top|"]];
  for (const [kind, wanted] of scenes) {
    await beforeADrag("<p>one two words.</p>");
    await place("ben", "two words", true);
    const start = await page.evaluate((isHandle) => {
      const { editor } = people.ben, handle = document.body.appendChild(document.createElement("div"));
      Object.assign(handle, { textContent: "Drag me", draggable: true, ondragstart() {
        if (isHandle) editor.commands.setNodeSelection(editor.state.doc.firstChild.nodeSize);
        const { selection, doc } = editor.state;
        editor.view.dragging = { slice: isHandle ? selection.content() : doc.slice(0, 5), move: isHandle };
      } });
      const { x, y } = handle.getBoundingClientRect();
      return [x + 5, y + 5];
    }, kind === "handle");
    assert.equal(await benDrags(start, [TYPES_INSIDE], { key: kind === "handle" ? null : "Control" }), wanted);
  }
}

// Ben starts to drag, and cancels. Ada's edit redraws what he drags, so his editor gets no "dragend".
async function benCancels(word, edit) {
  await beforeADrag(`<p>one two words.</p><p>${image("cat")}</p>`);
  await place("ben", "two words", true);
  await cancelDrag(page, await pointIn(word), async () => {
    await page.waitForFunction(() => people.ben.editor.view.dragging);
    await adaEdits([edit]);
  });
  await place("ben", "top", true);
}

const REDRAWS = ["one two words.", "setBold"], REDRAWN = "top|<strong>one two words.</strong>|[cat]|";

// Tiptap deletes the source of a drag in a timer of 10 ms. This one is due later.
const afterTiptapsTimer = () => page.evaluate(() => new Promise((done) => setTimeout(done, 11)));

async function aCancelledDragHasNoEffectOnALaterDrop() {
  if (cannotDrag) return cannotDrag;
  const scenes = [
    ["two words", REDRAWS, "Bye", `${REDRAWN}endBye|`],
    ["two words", REDRAWS, "two words", `${REDRAWN}endtwo words|`],
    ["two words", ["two", "deleteNode", "paragraph"], "Bye", "top|[cat]|endBye|"],
    ["cat", ["cat", "updateAttributes", "image", { alt: "lion" }], "Bye", "top|one two words.|[lion]|endBye|"],
  ];
  const came = [];
  for (const [word, edit, dropped] of scenes) {
    await benCancels(word, edit);
    await dropFromOutside(page, await behindTheEnd(), dropped);
    await page.mouse.up();
    await afterTiptapsTimer();
    came.push(await agreed());
  }
  assert.deepEqual(came, scenes.map((scene) => scene.at(-1)));
}

async function norOnADropInAnotherEditor() {
  if (cannotDrag) return cannotDrag;
  await benCancels("two words", REDRAWS);
  await dropFromOutside(page, await page.evaluate(() => pointAt(globalThis.other = addEditor("<p>a</p>"), 2)), "Bye");
  await page.mouse.up();
  await afterTiptapsTimer();
  assert.deepEqual([await agreed(), await page.evaluate(() => other.getText())], [`${REDRAWN}end|`, "aBye"]);
  await page.evaluate(() => other.destroy());
}

async function norOnTheNextDragInThePage() {
  if (cannotDrag) return cannotDrag;
  await benCancels("two words", REDRAWS);
  await page.mouse.up();
  const start = await page.evaluate(() => {
    const source = Object.assign(document.createElement("div"), { textContent: "Drag me", draggable: true });
    source.ondragstart = ({ dataTransfer }) => dataTransfer.setData("text/plain", "Bye");
    const { x, y } = document.body.appendChild(source).getBoundingClientRect();
    return [x + 5, y + 5];
  });
  await drag(page, start, () => {}, behindTheEnd);
  await afterTiptapsTimer();
  assert.equal(await agreed(), `${REDRAWN}endBye|`);

  await benCancels("two words", REDRAWS);
  await page.mouse.up();
  assert.equal(await benDragsWords("top", []), `${REDRAWN.replace("top", "")}endtop|`);
}

// --------------------------------------------------------------------------------------------------------------- Enter

// Ben puts his caret after "We", and Ada types on from there. The clock stands still meanwhile.
async function behindATypist(name, content, play) {
  await twoPeople(name, content);
  await page.evaluate(() => {
    globalThis.nowMs = Date.now();
    Date.now = () => nowMs;
  });
  try {
    await place("ada", "We");
    await place("ben", "We");
    await adaTypes(" post");
    await play();
  } finally {
    await page.evaluate(() => void (Date.now = () => new Date().getTime()));
  }
}

async function adaTypes(text) {
  await page.evaluate((keys) => {
    const { view } = people.ada.editor;
    for (const key of keys) view.dispatch(view.state.tr.insertText(key));
  }, text);
  await until("Ben sees it", async () => (await shown())[1].includes(text));
}

const allHaveLines = (wanted) => until(`all have ${wanted}`, async () => {
  const texts = await page.evaluate(() => Object.values(people).map(({ editor }) => editor.getText()));
  for (const text of texts) assert.equal(text.trim().replace(/\n+/g, "|"), wanted);
  return true;
});

async function enterBehindATypistLeavesHerSentenceWhole() {
  const blocks = { list: "<ul><li>We<li>end</ul>", cell: "<table><tr><td>We<td>end</table>",
    break: "<p>We<br>end</p>", code: "<pre>We\nend</pre>" };
  for (const [name, content] of Object.entries(blocks))
    await behindATypist(`typist-${name}`, content, async () => {
      await page.keyboard.press("Enter");
      await page.keyboard.type("Ask");
      await adaTypes("pone");
      await allHaveLines("We postpone|Ask|end");
    });
}

const soItDoesIfAKeymapComesBeforeThePlugin = () => behindATypist("typist-keymap", "<p>We</p>", async () => {
  await page.evaluate(() => prependKeymap("ben"));
  await page.keyboard.press("Enter");
  await allShow('doc(paragraph("We post"), paragraph)');
});

async function otherwiseKeysActAtTheCaret() {
  const joinLines = async () => {
    await page.evaluate(() => people.ada.editor.commands.joinForward());
    await allHaveLines("We postend");
  };
  const scenes = {
    paused: ["<p>We</p>", () => page.evaluate(() => (nowMs += 3000)), "We| post"],
    placed: ["<p>We</p>", () => place("ben", "po"), "We po|st"],
    erased: ["<p>We</p>", () => page.keyboard.press("Backspace"), "W| post"],
    inside: ["<p>We it</p>", () => {}, "We| post it"],
    joined: ["<p>We</p><p>end</p>", joinLines, "We| postend"],
  };
  for (const [name, [content, prepare, wanted]] of Object.entries(scenes))
    await behindATypist(`caret-${name}`, content, async () => {
      await prepare();
      await page.keyboard.press("Enter");
      await allHaveLines(wanted);
    });
}

// Ada selects a word, and comments on another. Resolves to how Ben's editor shows that.
async function drawnForBen(name) {
  await twoPeople(name, "<p>one two three</p>");
  await place("ada", "two", true);
  await page.evaluate(() => {
    const index = people.ada.doc.text.toString().indexOf("three");
    people.ada.doc.comments.add({ from: index, to: index + 5, body: "Why?" });
  });
  const selectors = ["#ben .weft-selected", "#ben .weft-comment", "#ben .weft-caret"];
  await page.waitForFunction((all) => all.every((selector) => document.querySelector(selector)), selectors);
  return page.evaluate((all) => all.map((selector) => {
    const part = document.querySelector(selector);
    const { backgroundColor, position } = getComputedStyle(part);
    return { hasColor: !/[,/] 0\)$/.test(backgroundColor), position, isInline: part.hasAttribute("style") };
  }), selectors);
}

// Extensions such as Dark Reader rewrite inline styles, which ProseMirror then draws again, without end.
async function selectionsHaveColorsWithoutInlineStylesEvenUnderAStrictPolicy() {
  const text = { hasColor: true, position: "static", isInline: false };
  const wanted = [text, text, { hasColor: true, position: "absolute", isInline: true }];
  assert.deepEqual(await drawnForBen("colored"), wanted);
  await page.evaluate(() => document.head.append(Object.assign(document.createElement("meta"),
    { httpEquiv: "Content-Security-Policy", content: "style-src 'self'" })));
  assert.deepEqual(await drawnForBen("strict"), wanted);
  await page.evaluate(() => people.ada.doc.presence.set({ color: "rgb(1, 2, 3)" }));
  await page.waitForFunction(() => getComputedStyle(document.querySelector("#ben .weft-selected"))
    .getPropertyValue("--weft-color") === "rgb(1, 2, 3)");
  await page.evaluate(() => Object.values(people).forEach(({ editor }) => editor.destroy()));
  assert.equal(await page.evaluate(() => document.adoptedStyleSheets.length), 0);
}

// The last test leaves its policy in the page.
await run([threePeopleWriteWhileOneIsOfflineAndANodeIsKilled,
  aMoveOfTheCaretSurvivesAnEditThatArrivesBeforeItIsReported, aCompositionSurvivesEditsOnItsLine,
  pastedAndDraggedContentArrives, enterBehindATypistLeavesHerSentenceWhole, soItDoesIfAKeymapComesBeforeThePlugin,
  aDropMovesTheTextAsItIsThen, aDropMovesAnImageAsItIsThen, aDropInAnotherEditorMovesTheTextAsItIsThen,
  aDropPassesThroughTheHooksOfTheApplication, aHandleMovesItsBlockAsItIsThenAndAPaletteKeepsItsContent,
  aCancelledDragHasNoEffectOnALaterDrop, norOnADropInAnotherEditor, norOnTheNextDragInThePage,
  otherwiseKeysActAtTheCaret, selectionsHaveColorsWithoutInlineStylesEvenUnderAStrictPolicy], { skip });
await page?.close();
await cluster?.stop();
