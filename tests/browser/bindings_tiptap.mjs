// SPDX-License-Identifier: MIT
// Tiptap in a real browser, on real nodes: keys, an outage, an input method, pasting and dragging.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { there } from "./support/browser.mjs";
import { Cluster, until } from "./support/cluster.mjs";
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
  otherwiseKeysActAtTheCaret, selectionsHaveColorsWithoutInlineStylesEvenUnderAStrictPolicy], { skip });
await page?.close();
await cluster?.stop();
