// SPDX-License-Identifier: MIT
// How the editor shows Markdown, on documents without a connection.
import { composition, randomEdits, testBinding, undoKeys } from "./support/bindings.mjs";
import { expect } from "./support/tap.mjs";

const SEED = Number(process.env.WEFT_SEED ?? Math.floor(Math.random() * 2 ** 31));
const SPLIT_CELL_SEED = 70390492; // an edit in a bold link split the table cell around it
const TEXTS = 40;

// Editors draw what others wrote in the line in which the caret is.
async function renderingNeverChangesTheTextWhoeverEditsIt(page) {
  await randomEdits(page, ["markdown", "markdown", "plain"], [SEED, SEED + 1, SEED + 2]);
}

async function linesInTheFirstFrameMatchTheirPositionsInTheEditor(page) {
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    const found = await page.evaluate(([seed, count]) => differences(seed, count), [SEED + width, TEXTS]);
    expect(found.length === 0, `seed ${SEED}, ${width} px: ${found.length} differ, as ${JSON.stringify(found[0])}`);
  }
}

async function editedTextRendersTheSameAsFreshlyLoadedText(page) {
  for (const seed of [SEED, SPLIT_CELL_SEED]) {
    const found = await page.evaluate((each) => stale(each, 30), seed);
    expect(found.length === 0, `seed ${seed}: ${found.length} differ, as ${JSON.stringify(found[0])}`);
  }
}

async function everyWordCanBeRead(page) {
  const found = await page.evaluate(([seed, count]) => unread(seed, count), [SEED, TEXTS]);
  expect(found.length === 0, `seed ${SEED}: ${found.length} of ${TEXTS}, as ${JSON.stringify(found[0], null, 2)}`);
}

async function aKeystrokeCostsNoMoreInALongTextThanInAShortOne(page) {
  const cost = await page.evaluate(() => costOfKeys("# A title\n\nA paragraph with **some** words.\n\n".repeat(10000)));
  expect(cost < 0.02, `${100 * cost} % of the time for all of the text`);
}

// Each of these took minutes, or ended the browser.
async function noTextCanFreezeTheBrowser(page) {
  for (const piece of ["[a](", ">", "- ", "`a", "> ".repeat(4000) + "\n"]) {
    const begin = Date.now(), depth = await page.evaluate((text) => depthOf(text), piece.repeat(100000 / piece.length));
    expect(depth < 200 && Date.now() - begin < 5000, `${piece.slice(0, 5)}: ${depth} deep, ${Date.now() - begin} ms`);
  }
}

// An editor with a text in which | is the caret, or two of them what is selected, as `view`.
const begin = (page, marked) => page.evaluate(async (text) => {
  await make(["markdown", "plain"]);
  const [before, between, after] = text.split("|"), [editor] = editors;
  docs[1].text.replace(0, 0, before + between + (after ?? ""));
  exchange(docs);
  editor.focus();
  editor.select(before.length, after === undefined ? before.length : before.length + between.length);
  globalThis.view = editor.view;
}, marked);

// The text of the editor in the same way.
const marked = (page) => page.evaluate(() => {
  const { from, to } = view.state.selection.main, text = view.state.sliceDoc();
  return `${text.slice(0, from)}|${from < to ? `${text.slice(from, to)}|` : ""}${text.slice(to)}`;
});

const seen = (page) => page.evaluate(() => view.contentDOM.innerText.replace(/\n+$/, ""));

const equal = (came, wanted, what) =>
  expect(came === wanted, `${what}: wanted ${JSON.stringify(wanted)}, came ${JSON.stringify(came)}`);

async function markupShowsOnlyAtTheCaretAndNotWhileAButtonIsDown(page) {
  await begin(page, "Some **bold** and *slanted* words|");
  equal(await seen(page), "Some bold and slanted words", "elsewhere");
  const [x, y] = await page.evaluate(() => {
    const { left, top, bottom } = view.coordsAtPos(8);
    return [left, (top + bottom) / 2];
  });
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.evaluate(() => new Promise((done) => setTimeout(done, 50)));
  equal(await seen(page), "Some bold and slanted words", "with a button down");
  await page.mouse.up();
  await page.waitForFunction(() => view.contentDOM.innerText.startsWith("Some **bold** and slanted words"));
  equal(await marked(page), "Some **b|old** and *slanted* words", "a click is no selection");
}

// Others write in the line at the same time.
async function anInputMethodWorksInsideAndNextToAPhrase(page) {
  for (const place of ["Some **bo|ld** words", "Some **bold**| x", "- [ ] |a task", "# |Title", "[li|nk](/x) `y`"]) {
    await begin(page, place);
    await page.evaluate(() => {
      globalThis.ended = 0;
      view.contentDOM.addEventListener("compositionend", () => ended++);
    });
    for (const text of ["に", "にほ"]) {
      await page.compose(text);
      await page.evaluate(() => {
        docs[1].text.replace(docs[1].text.length, 0, "!");
        exchange(docs);
      });
    }
    equal(await page.evaluate(() => ended), 0, `${place}: compositions that were ended`);
    await page.commit("日本");
    await page.waitForFunction(() => editors.every(isEqual) && view.state.sliceDoc().endsWith("!!"));
    equal(await marked(page), `${place.replace("|", "日本|")}!!`, "in the end");
  }
}

async function keysWriteMarkdown(page) {
  for (const [before, keys, after] of [
    ["[]|", [" "], "- [ ] |"], ["- a|", ["Enter"], "- a\n- |"], ["- [x] a|", ["Enter"], "- [x] a\n- [ ] |"],
    ["- a\n- |", ["Enter"], "- a\n\n|"], ["- [ ] a\n- [ ] |", ["Enter"], "- [ ] a\n\n|"], ["- |", ["Enter"], "|"],
    ["a\n\n- |", ["Enter"], "a\n\n|"], ["- a\n  - b\n  - |", ["Enter"], "- a\n  - b\n- |"],
    ["- a\n- [ ] |b", ["Backspace"], "- a\n|b"], ["## |a", ["Backspace"], "|a"],
    ["- [ ] a|", ["Home", "x"], "- [ ] x|a"], ["- [ ] a|", ["Control+Enter"], "- [x] a|"],
    ["a |word| b", ["Control+b"], "a **|word|** b"], ["a **|word|** b", ["Control+b"], "a |word| b"],
    ["a wo|rd b", ["Control+b"], "a **wo|rd** b"], ["a |", ["Control+b", "Control+i"], "a ***|***"],
    ["|a **b** c|", ["Control+b"], "**|a b c|**"], ["**|b|**", ["Control+i"], "***|b|***"],
    ["|- a\n\n- b|", ["Control+b"], "|- **a**\n\n- **b|**"], ["see |this|", ["Control+k"], "see [this](|https://|)"],
    ["see |https://a.b/c|", ["Control+k"], "see [|](https://a.b/c)"], ["```\n[]|", [" "], "```\n[] |"], ["# ab|c", ["Control+Alt+2"], "## ab|c"],
  ]) {
    await begin(page, before);
    for (const key of keys) await page.keyboard.press(key);
    equal(await marked(page), after, `${before}, ${keys}`);
  }
}

async function buttonsToggleLinePrefixes(page) {
  for (const [before, name, after] of [
    ["|a\n\nb|", "list", "- |a\n\n- b|"], ["- |a\n\n- b|", "list", "|a\n\nb|"],
    ["- |a\nb|", "task", "- [ ] |a\n- [ ] b|"],
    ["  - [ ] |a", "list", "  - |a"], ["> - [x] |a", "task", "> |a"],
  ]) {
    await begin(page, before);
    await page.evaluate((command) => format[command](view), name);
    equal(await marked(page), after, `${name} in ${before}`);
  }
}

async function clickingTicksACheckbox(page) {
  await begin(page, "|Tasks\n- [ ] one\n- [x] two");
  for (const box of await page.$$(".md-box")) await box.click();
  equal(await marked(page), "|Tasks\n- [x] one\n- [ ] two", "clicked");
}

const remoteEditsDoNotEndAComposition = (page) => composition(page, "markdown");
const undoRevertsLocalEdits = (page) => undoKeys(page, "markdown");

await testBinding("markdown_page.js", [
  renderingNeverChangesTheTextWhoeverEditsIt,
  linesInTheFirstFrameMatchTheirPositionsInTheEditor,
  editedTextRendersTheSameAsFreshlyLoadedText,
  everyWordCanBeRead,
  aKeystrokeCostsNoMoreInALongTextThanInAShortOne,
  noTextCanFreezeTheBrowser,
  markupShowsOnlyAtTheCaretAndNotWhileAButtonIsDown,
  anInputMethodWorksInsideAndNextToAPhrase,
  keysWriteMarkdown,
  buttonsToggleLinePrefixes,
  clickingTicksACheckbox,
  remoteEditsDoNotEndAComposition,
  undoRevertsLocalEdits,
]);
