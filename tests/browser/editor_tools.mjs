// SPDX-License-Identifier: MIT
// The editor's writing aids, with a mouse and on a touch screen: Markdown buttons, shortcuts and the word count.
import { until } from "./support/cluster.mjs";
import {
  cluster, come, CONTENT, FOX, leave, open, paste, runWithPeople, showing, somebody,
} from "./support/people.mjs";
import { expect } from "./support/tap.mjs";

const DAY_MS = 24 * 60 * 60 * 1000;
const PHONE = { viewport: { width: 390, height: 664 }, isMobile: true, hasTouch: true };
const TOOLS = "#paper .tools", COUNT = "#paper .count";

const tool = (name) => `${TOOLS} [aria-label="${name}"]`;
const writing = (page) => page.$eval(CONTENT, (content) => document.activeElement === content);

async function buttonsBesideASelectionFormatIt() {
  const page = await come(0);
  await cluster.nodes[0].put("formatted", "Title\n\nOne word here\nand more\n");
  await open(page, cluster.nodes[0], "formatted");
  await page.keyboard.press("Control+Home");
  expect(!await page.isVisible(TOOLS), "there are buttons without a selection");
  const word = await page.evaluate(() => {
    const range = document.createRange(), [,, line] = document.querySelectorAll("#paper .cm-line");
    range.setStart(line.firstChild, "One ".length);
    range.setEnd(line.firstChild, "One word".length);
    const { left, right, top, bottom } = range.getBoundingClientRect();
    return { left, right, top, bottom, middle: (top + bottom) / 2 };
  });
  await page.mouse.move(word.left + 1, word.middle);
  await page.mouse.down();
  await page.mouse.move(word.right, word.middle, { steps: 3 });
  await until("the word is selected", () => page.evaluate(() => String(getSelection()) === "word"));
  expect(!await page.isVisible(TOOLS), "buttons are in the way while the mouse button is down");
  await page.mouse.up();
  await page.waitForSelector(TOOLS);
  const { y, height } = await page.locator(TOOLS).boundingBox();
  expect(y + height <= word.top || y >= word.bottom, `the buttons cover the selection: ${y} to ${y + height}`);
  await page.click(tool("Bold"));
  await showing(page, "Title\n\nOne **word** here\nand more\n");
  await page.keyboard.press("Alt+F10"); // and now without the mouse
  await page.keyboard.press("ArrowRight");
  expect(await page.evaluate(() => document.activeElement.ariaLabel) === "Italic", "arrow keys lead nowhere");
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("Enter");
  await showing(page, "Title\n\n## One **word** here\nand more\n");
  await until("the text has the focus again", () => writing(page));
  await page.keyboard.type("thing");
  await page.waitForSelector(TOOLS, { state: "hidden" });
  await showing(page, "Title\n\n## One **thing** here\nand more\n");
  await leave(page);
}

async function aTouchScreenHasButtonsAboveItsKeyboard() {
  const page = await somebody(FOX, PHONE), [node] = cluster.nodes;
  await node.put("tapped", `Shopping\n\n${"A line.\n".repeat(40)}milk`);
  await open(page, node, "tapped");
  await page.keyboard.press("Control+End");
  const shown = await page.$$eval(`${TOOLS} button`, (all) =>
    all.filter(({ offsetWidth, offsetHeight }) => Math.min(offsetWidth, offsetHeight) >= 44).length);
  expect(shown === 7, `${shown} buttons are there for a thumb`);
  const end = async () => (await node.text("tapped")).split("\n").at(-1);
  for (const [name, line] of [["Task", "- [ ] milk"], ["Undo", "milk"], ["Redo", "- [ ] milk"]]) {
    await page.tap(tool(name));
    await until(`${name} gives ${line}`, async () => await end() === line);
    expect(await writing(page), `${name} closes the keyboard`);
  }
  // Safari's keyboard covers the page, and Safari moves it up.
  await page.evaluate(() => {
    for (const [key, value] of Object.entries({ height: 300, offsetTop: 120 }))
      Object.defineProperty(visualViewport, key, { configurable: true, value });
    visualViewport.dispatchEvent(new Event("resize"));
  });
  await until("caret and buttons are in what can be seen", () => page.evaluate(([tools, content]) => {
    const { top, bottom } = document.querySelector(tools).getBoundingClientRect();
    const caret = document.querySelector(content).lastElementChild.getBoundingClientRect();
    return bottom === 420 && caret.bottom <= top && caret.top > 120;
  }, [TOOLS, CONTENT]));
  await leave(page);
}

async function wordsAreCountedWhenTypingPauses() {
  const page = await come(0);
  await open(page, cluster.nodes[0], "counted");
  await paste(page, "- [x] Don't *mark* 3.50 # a[x] 日本\n".repeat(1000));
  await until("all are counted", async () => await page.textContent(COUNT) === "7,000 words");
  await page.keyboard.press("Control+Home");
  await page.keyboard.press("Shift+End");
  await until("a selection is", async () => await page.textContent(COUNT) === "7 of 7,000 words");
  await page.setViewportSize({ width: 390, height: 640 });
  await page.click("#menu");
  await page.waitForSelector("#menu_card >> text=7 of 7,000 words");
  await page.keyboard.press("Escape");
  await page.setViewportSize({ width: 1120, height: 640 });
  await leave(page);
}

async function keyboardHelpReturnsFocusToTheText() {
  const page = await come(0);
  await open(page, cluster.nodes[0], "helped");
  await page.keyboard.type("one two");
  await page.keyboard.press("ArrowLeft");
  await page.keyboard.press("Control+/");
  await page.waitForSelector("dialog[open] >> text=Ctrl+Shift+Z");
  await page.evaluate((content) => addEventListener("close", () => {
    globalThis.wasWriting = document.activeElement.matches(content);
  }, { capture: true, once: true }), CONTENT);
  await page.keyboard.press("Escape");
  await page.waitForSelector("dialog[open]", { state: "hidden" });
  await page.keyboard.type("!");
  await showing(page, "one tw!o");
  expect(await page.evaluate(() => wasWriting), "a key typed right after Escape can be lost");
  await leave(page);
}

// In a page: its clock is so much ahead.
function goAhead(ms) {
  const { Date: Real } = globalThis;
  globalThis.Date = class extends Real {
    static now = () => Real.now() + ms;

    constructor(...at) {
      super(...(at.length > 0 ? at : [Real.now() + ms]));
    }
  };
}

// Somebody who was told nothing writes a list, ticks a task, invites a colleague and restores yesterday's text.
async function visit(name, options = {}) {
  const [node, other] = cluster.nodes, yesterday = "# Party\n\nBring **cake**.\n";
  const has = (text) => until(`the text is ${text}`, async () => {
    const stored = await node.text(name);
    if (stored !== text) throw new Error(JSON.stringify(stored));
    return true;
  });
  await fetch(`${node.origin}/v1/docs/${name}`,
    { method: "PUT", headers: { "X-Weft-Author": "Cleo" }, body: yesterday });
  // Nodes record times in seconds, and the history joins what different people wrote within one.
  const nextSecond = (Math.floor(Date.now() / 1000) + 1) * 1000;
  await until("the next second begins", () => Date.now() >= nextSecond);
  const page = await somebody(null, options), press = (selector) => page[options.hasTouch ? "tap" : "click"](selector);
  await page.addInitScript(goAhead, DAY_MS);
  await page.addInitScript(() => (navigator.clipboard.writeText = async (text) => (globalThis.copied = text)));
  await open(page, node, name);
  await page.fill("#me_name", "Maya");
  await page.press("#me_name", "Enter");
  await page.keyboard.press("Control+End");
  await page.keyboard.type("- plates\ncups\n\n[] call Ben"); // Enter continues the list, and ends it
  await has(`${yesterday}- plates\n- cups\n\n- [ ] call Ben`);
  await press("#paper input[type=checkbox]");
  await has(`${yesterday}- plates\n- cups\n\n- [x] call Ben`);

  await press("#share");
  await press("#share_write");
  const link = await until("the link is copied", () => page.evaluate(() => globalThis.copied));
  await page.keyboard.press("Escape");
  const colleague = await come(1);
  await colleague.goto(link);
  await colleague.waitForSelector(`${CONTENT} >> text=call Ben`);
  await open(colleague, other, name);
  await colleague.keyboard.press("Control+A");
  await colleague.keyboard.press("Delete");
  await has("");

  for (const button of options.hasTouch ? ["#menu", "#menu_history"] : ["#history"]) await press(button);
  await press("#past_list button:has-text('Cleo')");
  await page.waitForSelector("#past_when >> text=Yesterday");
  await press("#past_restore");
  await has(yesterday);
  await showing(colleague, "# Party\n\nBring cake.\n");
  await leave(page, colleague);
}

async function documentsOfOtherEditorsOpenReadOnly() {
  const page = await come(0), [node] = cluster.nodes;
  await fetch(`${node.origin}/v1/docs/rich?rich=1`,
    { method: "PUT", headers: { "Content-Type": "text/markdown" }, body: "# Plan" });
  await node.put("log.yjs", "AAAA");
  await node.put("blank-first-line", "\nplain");
  for (const [name, words] of [["rich", "formatting"], ["log.yjs", "Yjs"]]) {
    await page.goto(`${node.origin}/?doc=${name}`);
    await page.waitForSelector(`.notice:has-text("${words}")`);
    expect(await page.getAttribute(CONTENT, "contenteditable") === "false", `${name} can be edited`);
    expect(await page.getAttribute("#reading", "hidden") === null, `the bar does not say that ${name} is read-only`);
  }
  await open(page, node, "blank-first-line");
  await page.keyboard.press("Control+End");
  await page.keyboard.type(" text");
  await until("the plain document is edited", async () => await node.text("blank-first-line") === "\nplain text");
  await leave(page);
}

const aFirstVisitSucceeds = () => visit("first-visit");
const aFirstVisitSucceedsOnAPhone = () => visit("first-visit-by-phone", PHONE);

await runWithPeople([
  buttonsBesideASelectionFormatIt,
  aTouchScreenHasButtonsAboveItsKeyboard,
  wordsAreCountedWhenTypingPauses,
  keyboardHelpReturnsFocusToTheText,
  documentsOfOtherEditorsOpenReadOnly,
  aFirstVisitSucceeds,
  aFirstVisitSucceedsOnAPhone,
]);
