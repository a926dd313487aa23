// SPDX-License-Identifier: MIT
// A synced folder in the browser: the reading view of its Markdown files, their links and images, and its directories.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { env } from "./support/cluster.mjs";
import { becomes, colleague, create, inspectBoth, leave, node, request, runWithTeam, visit, weft }
  from "./support/team.mjs";

/** @import { Page } from "playwright-core" */

const READER = "#paper .text";
const FILLER = "Some words.\n\n".repeat(60);
const OVEN = `---
title: The oven
---
:material-broom:{ .lg } Keep it **clean**,<br>press <kbd>Off</kbd>, and ask <user> for \`{.lg}\`.[^1] <!-- no -->

![Dial](../pictures/the%20dial.png) <img src="/pictures/plan.png" alt="Plan" width="40"> ![Lost](lost.png)

[Tiles](../money/costs.md#tiles), [money](../money/), [top](/README.md), [bare](../money/costs), [kitchen](./),
[old](../money/costs.md#old-prices), [secret](../../board/pay.md), [missing](nothing.md), [below](oven.md#care).

> [!WARNING]
> It is *hot*.

!!! note "Gloves"
    They are in the [drawer](drawer.md).

<table><tr><td>Bread</td>

<td>220 °C</td></tr></table>
<script>document.title = "ran"</script><img src="x" onerror="document.title = 'ran'">

${FILLER}## Looking after it {#care}

[^1]: Or *Ben*.
[^2]: https://example.org/manual
`;

/** @type {(page: Page, selector: string) => Promise<string[]>} */
const textsOf = (page, selector) => page.locator(selector).allTextContents();

/** @type {(page: Page, text: string) => Promise<void>} */
const showsAtTop = (page, text) =>
  becomes(() => page.locator(`${READER} >> text=${text}`).evaluate((found) => {
    const { top } = found.getBoundingClientRect();
    return top > 0 && top < innerHeight / 2;
  }), true);

/**
 * Syncs a small handbook to the documents below a prefix.
 * @param {string} prefix
 */
function syncHandbook(prefix) {
  const folder = mkdtempSync(join(tmpdir(), "weft-reading-"));
  const files = {
    "README.md": "# Welcome\n",
    "kitchen/oven.md": OVEN,
    "kitchen/drawer.md": "\n# Drawer\n",
    "money/README.md": "# Money\n",
    "money/costs.md": `# Costs\n\n${FILLER}## Tiles\n\n${FILLER}<a name="old-prices"></a>\n\nUntil May\n\n${FILLER}`,
    "pictures/list.txt": "# not Markdown\n",
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  for (const name of ["the dial.png", "plan.png"])
    copyFileSync(new URL("../../docs/images/editor-phone.png", import.meta.url), join(folder, "pictures", name));
  const [, key] = weft("link", "*", "write", "--name", "Ada").split("#k=");
  execFileSync(process.env.WEFT_BINARY, ["sync", node.origin, folder, "--prefix", prefix],
    { env: { ...env, WEFT_TOKEN: key }, stdio: "pipe" });
  rmSync(folder, { recursive: true });
}

/** @type {(pattern: string, right: string, name: string) => Promise<Page>} */
const openAs = (pattern, right, name) =>
  visit(`${node.origin}/?doc=${encodeURIComponent(name)}#k=${weft("link", pattern, right).split("#k=")[1]}`);

async function aViewerReadsAFileWithItsImagesAndFollowsEdits() {
  syncHandbook("one");
  const name = "one/kitchen/oven.md";
  const page = await openAs(name, "view", name);
  await becomes(() => textsOf(page, `${READER} :is(h1, h2)`), ["The oven", "Looking after it"]);
  const paragraphs = await page.locator(`${READER} > p`).allInnerTexts();
  assert.equal(paragraphs[0].trim(), "Keep it clean,\npress Off, and ask <user> for {.lg}.[1]");
  assert.deepEqual(paragraphs.slice(-2), ["[1] Or Ben.", "[2] https://example.org/manual"]);
  assert.deepEqual(await textsOf(page, `${READER} blockquote p`),
    ["Warning", "It is hot.", "Gloves", "They are in the drawer."]);
  assert.deepEqual(await textsOf(page, `${READER} td`), ["Bread", "220 °C"]);
  await becomes(() => page.$$eval(`${READER} .image img`, (all) =>
    all.map(({ alt, naturalWidth }) => [alt, naturalWidth > 0])), [["Dial", true], ["Plan", true]]);
  assert.equal(await page.locator(`${READER} .missing`).count(), 2);
  assert.equal(await page.title(), `${name} · weft`);
  await inspectBoth(page, "reading");

  await request(name, "", { method: "PUT", body: OVEN.replace("**clean**", "**spotless**") });
  await page.waitForSelector(`${READER} strong >> text=spotless`);
  await page.getByRole("button", { name: "Source" }).click();
  await page.waitForSelector(".cm-content >> text=**spotless**");
  assert.equal(await page.locator(READER).count(), 0);
  await leave(page);
}

async function linksOpenWhatTheReaderMayView() {
  syncHandbook("two");
  await request("board/pay.md", "", { method: "PUT", body: "# Pay\n" });
  for (const right of ["view", "read"]) {
    const page = await openAs("two/*", right, "two/kitchen/oven.md");
    /** @type {(label: string, arrived: () => Promise<unknown>) => Promise<void>} */
    const follow = async (label, arrived) => {
      await page.locator(READER).getByRole("link", { name: label, exact: true }).click();
      await arrived();
      await page.goBack();
    };
    const heading = (/** @type {string} */ text) => () => page.waitForSelector(`${READER} h1 >> text=${text}`);
    await follow("Tiles", () => heading("Costs")().then(() => showsAtTop(page, "Tiles")));
    await follow("old", () => showsAtTop(page, "Until May"));
    await follow("money", heading("Money"));
    await follow("top", heading("Welcome"));
    await follow("bare", heading("Costs"));
    await follow("drawer", heading("Drawer"));
    await follow("kitchen", () =>
      becomes(async () => (await textsOf(page, "#documents .name")).sort(), ["drawer.md", "oven.md"]));
    for (const label of ["secret", "missing"])
      await follow(label, () => page.waitForSelector("#list_wrong >> text=leads to no document that you may view"));
    await follow("below", () => showsAtTop(page, "Looking after it"));
    await leave(page);
  }
}

async function aWriterGetsTheSourceAndReadingChangesNothing() {
  const name = "three/plan.md";
  await request(name, "", { method: "PUT", body: "Title\r\n=====\r\n\r\n* [ ] _task_ [next](next.md)\r\n" });
  await request("three/next.md", "", { method: "PUT", body: "# Next\n" });
  const digest = async () => (await (await request(name, "/digest")).json()).digest;
  const before = await digest();
  const page = await colleague("Anna", "write", name);
  await page.waitForSelector(".cm-content >> text=_task_");
  await page.getByRole("button", { name: "Reading view" }).click();
  await page.click(`${READER} [type=checkbox]`);
  await page.click(`${READER} h1`);
  await page.keyboard.type("x");
  await page.click(`${READER} a`);
  await page.waitForSelector(`${READER} h1 >> text=Next`);
  assert.equal(await digest(), before);

  await page.getByRole("button", { name: "Source" }).click();
  await page.keyboard.press("Control+End");
  await page.keyboard.type("*mine*");
  await page.getByRole("button", { name: "Reading view" }).click();
  await page.waitForSelector(`${READER} em >> text=mine`);
  await request("three/next.md", "", { method: "PUT", body: "# Later\n" });
  await page.waitForSelector(`${READER} h1 >> text=Later`);
  await page.click("#history");
  await page.waitForSelector(".cm-content >> visible=true");
  await page.click("#past_close");
  await page.waitForSelector(`${READER} h1 >> text=Later`);

  await page.goto(`${node.origin}/?doc=three/new.md`);
  await page.click(".cm-content");
  await page.keyboard.type("# New");
  await becomes(async () => (await request("three/new.md")).text(), "# New");
  await leave(page);
}

async function theSourceIsShownIfThereCanBeNoReadingView() {
  await request("four/list.txt", "", { method: "PUT", body: "# not Markdown\n" });
  await request("four/long.md", "", { method: "PUT", body: "Some words.\n".repeat(50000) });
  await request("four/short.md", "", { method: "PUT", body: "# Short\n" });
  const page = await openAs("four/*", "read", "four/list.txt");
  await page.waitForSelector(".cm-content >> text=# not Markdown");
  assert(!(await page.isVisible("#reading_switch")));
  await page.goto(`${node.origin}/?doc=four/long.md`);
  await page.waitForSelector(".notice >> text=too large");
  await page.waitForSelector(".cm-content >> text=Some words.");
  await page.route("**/reading", (route) => route.abort());
  await page.goto(`${node.origin}/?doc=four/short.md`);
  await page.waitForSelector(".notice >> text=needs the server");
  await page.waitForSelector(".cm-content >> text=# Short");
  await leave(page);
}

async function aViewerGetsNoReadingOfTheTrashOrOfARichDocument() {
  const headers = { Authorization: `Bearer ${weft("link", "five/*", "view").split("#k=")[1]}` };
  const statusOf = async (/** @type {string} */ name) =>
    (await fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}/reading`, { headers })).status;
  for (const name of ["five/kept.md", "five/old.md", "other.md"]) await request(name, "", { method: "PUT", body: "a" });
  await request("five/old.md", "/data", { method: "PATCH", body: '{"trashed": true}' });
  await request("five/rich.md", "?rich=1", { method: "PUT", body: "a", headers: { "Content-Type": "text/markdown" } });
  const statuses = await Promise.all(["five/kept.md", "five/old.md", "five/rich.md", "other.md"].map(statusOf));
  assert.deepEqual(statuses, [200, 404, 400, 403]);
}

async function theListShowsDirectoriesAsFolders() {
  syncHandbook("six");
  await request("six/tickets/17", "", { method: "PUT", body: "no file" });
  await request("six/kitchen/drawer.md", "/data", { method: "PATCH", body: '{"folder": "Archive"}' });
  const page = await openAs("six/*", "view", "");
  await becomes(() => textsOf(page, "#folders li bdi"), ["Archive", "six"]);
  await page.click("#folders li >> text=six");
  await becomes(() => textsOf(page, "#folders li bdi"), ["kitchen", "money", "pictures"]);
  await page.click("#folders li >> text=kitchen");
  await becomes(() => textsOf(page, "#documents .name"), ["oven.md"]);
  await leave(page);
}

async function aRenamedFileIsShownAndFoundAtItsPath() {
  /** @type {(name: string, to: string) => Promise<void>} */
  const rename = async (name, to) =>
    assert((await request(name, "/rename", { method: "POST", body: JSON.stringify({ to }) })).ok);
  const note = "seven/d-3v7k0c9qhx2m5t8w1b4e";
  await request("seven/old/a.md", "", { method: "PUT", body: "# First\n\n[next](b.md) [note](../notes/plan.md)\n" });
  await request("seven/old/b.md", "", { method: "PUT", body: "# Second\n" });
  await request("seven/fake.md", "", { method: "PUT", body: "# Fake\n" });
  await request("seven/fake.md", "/data", { method: "PATCH", body: '{"weft/path": "1 seven/new/b.md 00"}' });
  await create(note, "A plan", { title: "Plan", folder: "Drafts" });
  const page = await openAs("seven/*", "read", "seven/old/a.md");
  await page.waitForSelector(`${READER} h1 >> text=First`);
  await rename("seven/old/b.md", "seven/new/b.md");
  await rename(note, "seven/notes/plan.md");
  await rename("seven/old/a.md", "seven/new/first.md");
  await becomes(() => page.textContent("#name"), "seven/new/first.md");
  await page.click(`${READER} a[href*='first.md'] >> text=next`);
  await page.waitForSelector(`${READER} h1 >> text=Second`);
  await page.goBack();
  await page.click(`${READER} a >> text=note`);
  await page.waitForSelector(`${READER} >> text=A plan`);

  await page.goto(`${node.origin}/?folder=seven`);
  await becomes(() => textsOf(page, "#folders li bdi"), ["new", "notes"]);
  await becomes(async () => (await textsOf(page, "#documents .name")).sort(),
    ["Plan", "fake.md", "new/b.md", "new/first.md"]);
  await leave(page);
}

await runWithTeam([aViewerReadsAFileWithItsImagesAndFollowsEdits, linksOpenWhatTheReaderMayView,
  aWriterGetsTheSourceAndReadingChangesNothing, theSourceIsShownIfThereCanBeNoReadingView,
  aViewerGetsNoReadingOfTheTrashOrOfARichDocument, theListShowsDirectoriesAsFolders,
  aRenamedFileIsShownAndFoundAtItsPath]);
