// SPDX-License-Identifier: MIT
// The editors write what was typed, and find what somebody wrote.
import assert from "node:assert/strict";
import { append, EDITOR } from "./support/account.mjs";
import { becomes, colleague, create, leave, node, ready, request, runWithTeam, select } from "./support/team.mjs";

const textOf = async (name) => (await request(name)).text();
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

async function openPlain(name, body) {
  await request(name, "", { method: "PUT", body });
  const page = await colleague("Ada", "write", name);
  await page.waitForSelector(`${EDITOR} .cm-line`);
  await page.waitForSelector("#state:text-is('Saved')", { state: "attached" });
  await page.focus(EDITOR);
  return page;
}

async function keysKeepTheIndentationOfAPlainDocument() {
  const page = await openPlain("indented", "x");
  for (const [before, keys, wanted] of [
    ["a:\n    b", ["Enter", "c"], "a:\n    b\n    c"],
    ["a:\n\tb", ["Shift+Enter", "c"], "a:\n\tb\n\tc"],
    ["    b", ["ArrowLeft", "Control+Enter", "c"], "    b\n    c"],
    ["    b", ["Enter", "Enter", "c"], "    b\n\n    c"],
    ["    b", ["Enter", "Backspace", "Backspace", "c"], "    b\n  c"],
    ["    b", ["Control+Home", "Enter"], "\n    b"],
    ["        b", ["Shift+Tab"], "    b"],
    ["\t\tb", ["Shift+Tab"], "\tb"],
    ["{}", ["ArrowLeft", "Enter"], "{\n}"],
  ]) {
    await page.keyboard.press("Control+a");
    await page.keyboard.insertText(before);
    for (const key of keys) await page.keyboard.press(key);
    await becomes(() => textOf("indented"), wanted);
  }
  await leave(page);
}

async function aRestoredDocumentLeavesTheFocusWhereItIs() {
  const page = await openPlain("restored", "text");
  await request("restored", "", { method: "DELETE" });
  await page.waitForSelector("#gone");
  await page.focus("#menu");
  await request("restored", "", { method: "PUT", body: "back" });
  await page.waitForSelector(`${EDITOR} >> text=back`);
  assert.equal(await page.evaluate(() => document.activeElement.id), "menu");
  await leave(page);
}

async function replaceTakesBackslashesAsTheyAreAndCanBeUndone() {
  const page = await openPlain("paths", "C:\\new C:\\new");
  await page.keyboard.press("Control+f");
  await page.locator("[name=search]").pressSequentially("C:\\new");
  await page.locator("input[name=replace]").pressSequentially("D:\\notes\\temp");
  await press(page, "Replace all");
  await becomes(() => textOf("paths"), "D:\\notes\\temp D:\\notes\\temp");
  await page.keyboard.press("Control+z");
  await becomes(() => textOf("paths"), "C:\\new C:\\new");
  await leave(page);
}

async function undoInFindConcernsWhatWasChangedLast() {
  await create("undone", "red and red\n");
  const page = await ready(await colleague("Ben", "write", "undone"));
  const field = page.getByLabel("Replace with");
  await page.press(EDITOR, "Control+f");
  await page.keyboard.type("red");
  await press(page, "Replace");
  await field.pressSequentially("blue");
  await press(page, "Replace all");
  for (const [key, color] of [["Shift", "blue"], ["Control+z", "red"], ["Control+Shift+Z", "blue"]]) {
    await page.keyboard.press(key);
    await becomes(async () => (await textOf("undone")).trim(), `${color} and ${color}`);
  }
  await field.pressSequentially("!");
  await page.keyboard.press("Control+z");
  assert.doesNotMatch(await field.inputValue(), /!/);
  assert.equal(await page.innerText(EDITOR), "blue and blue");
  await leave(page);
}

async function aDownloadKeepsTheEndingOfItsName() {
  for (const [name, wanted] of [["notes.txt", "notes.txt"], ["notes.md", "notes.md"], ["v1.2", "v1.2.md"]]) {
    const page = await openPlain(name, "x");
    await page.click("#menu");
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
    assert.equal(file.suggestedFilename(), wanted);
    await leave(page);
  }
}

async function findJoinsNoSuggestionToWhatItReplaces() {
  await create("price", "We pay 100 euros\n");
  const page = await ready(await colleague("Cem", "write", "price"));
  await page.$eval(EDITOR, ({ editor }) => void (editor.rich.mode = "suggesting"));
  await select(page, "100");
  await page.keyboard.type("250");
  await page.keyboard.press("Control+f");
  for (const [words, count] of [["100250", 0], ["pay 100", 1], ["02", 0], ["250 euros", 1]]) {
    await page.getByLabel("Find", { exact: true }).fill(words);
    await becomes(() => page.textContent(".finder [role=status]"), count ? "1 of 1" : "No results");
  }
  await leave(page);
}

async function aSearchUnderStarredReadsTheText() {
  for (const [name, word] of [["Garden", "tulips"], ["Shop", "tulips"], ["Kitchen", "onions"]])
    await create(name, `Buy ${word}\n`);
  const page = await colleague("Dora", "write");
  const names = () => page.$$eval("#documents [data-name]",
    (rows) => rows.map(({ dataset }) => dataset.name).sort());
  await page.evaluate(() => localStorage.setItem("weft.documents",
    JSON.stringify(["Garden", "Kitchen"].map((name) => [name, { starred: true }]))));
  await page.waitForSelector("#documents [data-name]");
  await page.goto(`${node.origin}/?tab=starred`);
  for (const [words, wanted] of [["tulips", ["Garden"]], ["kitch", ["Kitchen"]], ["", ["Garden", "Kitchen"]]]) {
    await page.getByRole("searchbox").fill(words);
    await becomes(names, wanted);
  }
  await leave(page);
}

async function onlyStartingOverReusesAnErasedName() {
  const page = await openPlain("patient", "Jane Doe");
  await request("patient", "/erase", { method: "POST" });
  for (const visit of [() => {}, () => page.reload()]) {
    await visit();
    await page.waitForSelector("#gone >> text=was erased");
    await page.keyboard.type("has diabetes\n");
    assert.equal(await page.locator(EDITOR).count(), 0);
    assert(!await page.isVisible("#gone_back"));
  }
  assert.equal((await request("patient")).status, 404);
  await press(page, "Start over");
  await append(page, "New");
  await becomes(() => textOf("patient"), "New");
  await leave(page);
}

await runWithTeam([
  keysKeepTheIndentationOfAPlainDocument,
  replaceTakesBackslashesAsTheyAreAndCanBeUndone,
  undoInFindConcernsWhatWasChangedLast,
  aRestoredDocumentLeavesTheFocusWhereItIs,
  aDownloadKeepsTheEndingOfItsName,
  findJoinsNoSuggestionToWhatItReplaces,
  aSearchUnderStarredReadsTheText,
  onlyStartingOverReusesAnErasedName,
]);
