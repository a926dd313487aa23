// SPDX-License-Identifier: MIT
// The editor with a real mouse: what it selects, which links it opens, and what it drags.
import assert from "node:assert/strict";
import { cannotDrag, drag } from "./support/drag.mjs";
import {
  becomes, colleague, create, leave, openFromBar, ready, request, runWithTeam, select, TEXT, visit, weft,
} from "./support/team.mjs";

const ROW = "| Roof over the east wing leaks | We ask two firms for an offer | Ada calls them on Monday " +
  "| Report at the next meeting | Somebody has to pay for all that | end of March |";
const WIDE = `Repairs first\n\n| a | b | c | d | e | f |\n| --- | --- | --- | --- | --- | --- |\n${ROW}\n`;
const DESKTOP = { viewport: { width: 1280, height: 820 }, isMobile: false, hasTouch: false }; // even with WEFT_PHONE

const open = (person, name) => colleague(person, "write", name, DESKTOP);
const markdownOf = async (name) => (await request(name, "", { headers: { Accept: "text/markdown" } })).text();

// Where some words are drawn, in the text that is on screen.
const placeOf = (page, words) => page.locator("#paper :is(.text, .cm-content):visible").evaluate((text, wanted) => {
  const walker = document.createTreeWalker(text, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (walker.nextNode() && !walker.currentNode.data.includes(wanted));
  const node = walker.currentNode;
  const at = node.data.indexOf(wanted);
  range.setStart(node, at);
  range.setEnd(node, at + wanted.length);
  const { left, right, top, bottom } = range.getBoundingClientRect();
  return { left: Math.round(left), right: Math.round(right), y: Math.round((top + bottom) / 2) };
}, words);

async function sweep(page, fromX, toX, y) {
  await page.mouse.move(fromX, y);
  await page.mouse.down();
  await page.mouse.move(toX, y, { steps: 4 });
  await page.mouse.up();
}

async function selectWithMouse(page, words) {
  const { left, right, y } = await placeOf(page, words);
  await sweep(page, left + 1, right - 1, y);
  await becomes(() => page.evaluate(() => String(getSelection())), words);
}

async function theMouseSelectsWordsInBothMarginsOfAWideTable() {
  await create("wide", WIDE);
  const page = await ready(await open("Ada", "wide"));
  const column = await placeOf(page, "Repairs");
  assert((await placeOf(page, "Roof")).right < column.left, "the table does not reach into the left margin");
  let wanted = WIDE;
  for (const [old, word] of [["March", "April"], ["Roof", "Wall"], ["calls", "asks"], ["first", "later"]]) {
    await selectWithMouse(page, old);
    await page.keyboard.type(word);
    await becomes(() => markdownOf("wide"), wanted = wanted.replace(old, word));
  }
  const { right, y } = await placeOf(page, "April");
  await sweep(page, right + 1, right + 2, y); // a click with an unsteady hand
  await page.keyboard.type("s");
  await becomes(() => markdownOf("wide"), wanted.replace("April", "Aprils"));
  assert.equal((await placeOf(page, "Repairs")).left, column.left);
  await leave(page);
}

async function theMouseSelectsWordsInAPlainDocument() {
  await request("plain", "", { method: "PUT", body: "one two three\n" });
  const page = await open("Ben", "plain");
  await page.waitForSelector(".cm-content[contenteditable=true] >> text=three");
  await selectWithMouse(page, "two");
  await page.keyboard.type("2");
  await becomes(() => markdownOf("plain"), "one 2 three\n");
  await leave(page);
}

async function linksOpenOnAViewLinkAndInTheHistory() {
  const site = weft("link", "nothing", "view").replace(/\/[^/]*$/, "/v1/login");
  await create("linked", "See [[Budget]] now\n");
  const writer = await ready(await open("Cem", "linked"));
  await writer.$eval(TEXT, async ({ editor }, href) => {
    const { doc } = editor.rich;
    const canvas = new OffscreenCanvas(80, 80);
    canvas.getContext("2d").fillRect(0, 0, 80, 80);
    const src = `files/${await doc.files.add(await canvas.convertToBlob())}`;
    const image = { type: "image", attrs: { src }, marks: [{ type: "link", attrs: { href } }] };
    editor.commands.insertContentAt(editor.state.doc.content.size, { type: "paragraph", content: [image] });
    await doc.flush();
  }, site);

  const viewer = await visit(weft("link", "linked", "view"), DESKTOP);
  await openFromBar(writer, "history");
  for (const page of [viewer, writer]) {
    const picture = page.locator("#paper .text[contenteditable=false] a img:visible").first();
    const [tab] = await Promise.all([page.context().waitForEvent("page"), picture.click()]);
    await tab.close();
    await selectWithMouse(page, "Budget"); // selecting opens nothing
    const { left, y } = await placeOf(page, "See");
    await page.mouse.click(left, y);
    await page.mouse.click((await placeOf(page, "dget")).left, y);
    await becomes(() => page.evaluate(() => /Budget/.test(location.search)), true);
  }
  await leave(viewer, writer);
}

async function aDropInFindMovesTheTextUnlessAColleagueHasChangedIt() {
  if (cannotDrag) return cannotDrag;
  const base = "One\n\nTwo\n\nThree\n\nBring boots and a map.\n";
  const changed = base.replace("boots", "boots, tents");
  const scenes = [["moved", base, base.replace(" boots and a map", "")], ["copied", changed, changed]];
  for (const [name, meanwhile, wanted] of scenes) {
    await create(name, base);
    const page = await ready(await open("Dora", name));
    await page.press(TEXT, "Control+f");
    await select(page, meanwhile === base ? " boots and a map" : "boots and a map");
    const { left, y } = await placeOf(page, "and");
    const field = page.getByLabel("Find", { exact: true });
    const box = await field.boundingBox();
    await drag(page, [left, y], async () => {
      await create(name, meanwhile);
      await page.waitForSelector(`${TEXT} >> text=${meanwhile.trim().split("\n").at(-1)}`);
    }, () => [box.x + 20, box.y + box.height / 2]);
    await becomes(async () => (await field.inputValue()).trim(), "boots and a map");
    await page.$eval(TEXT, ({ editor }) => editor.rich.doc.flush());
    await becomes(() => markdownOf(name), wanted);
    await leave(page);
  }
  return undefined;
}

async function columnsCanBeResizedAfterAColleagueHasDeletedTheDraggedRow() {
  const head = "| a | b |\n| --- | --- |\n| one | two |\n";
  await create("resized", `${head}| three | four |\n`);
  const page = await ready(await open("Emil", "resized"));
  const resize = async (word, meanwhile) => {
    const { x, y, width, height } = await page.locator(`${TEXT} td:has-text("${word}")`).boundingBox();
    const [edge, middle] = [x + width - 2, y + height / 2].map(Math.round);
    await page.mouse.move(edge, middle);
    await page.waitForSelector(".column-resize-handle", { state: "attached" });
    await page.mouse.down();
    await meanwhile?.();
    await page.mouse.move(edge - 50, middle, { steps: 3 });
    await page.mouse.up();
  };
  await resize("three", async () => {
    await create("resized", head);
    await page.waitForSelector(`${TEXT} >> text=three`, { state: "detached" });
  });
  await resize("one");
  await page.waitForSelector(`${TEXT} td[colwidth]`);
  await leave(page);
}

await runWithTeam([
  theMouseSelectsWordsInBothMarginsOfAWideTable,
  theMouseSelectsWordsInAPlainDocument,
  linksOpenOnAViewLinkAndInTheHistory,
  aDropInFindMovesTheTextUnlessAColleagueHasChangedIt,
  columnsCanBeResizedAfterAColleagueHasDeletedTheDraggedRow,
]);
