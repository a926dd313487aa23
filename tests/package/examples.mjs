// SPDX-License-Identifier: MIT
// The pages in docs/examples, installed and built as their first lines say, and used by two people.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

import { launch } from "../browser/support/browser.mjs";
import { Cluster, HOST } from "../browser/support/cluster.mjs";
import { diagnostic, run } from "../browser/support/tap.mjs";

const archive = join(dirname(process.env.WEFT_CORE), "../weft-client.tgz");
const cluster = await Cluster.start(1), [node] = cluster.nodes;
const browser = await launch();
const folder = await mkdtemp(join(tmpdir(), "weft-examples-"));
const servers = []; // closed at the end, so that a test which fails leaves none running

// Builds an example and serves it. Answers people's pages, by name, and what ends them.
async function start(name, people) {
  const root = join(folder, name), described = join(root, "package.json");
  await cp(fileURLToPath(new URL(`../../docs/examples/${name}`, import.meta.url)), root, { recursive: true,
    filter: (path) => !/node_modules|package-lock|dist$/.test(path) });
  const text = await readFile(described, "utf8");
  await writeFile(described, text.replace(/file:.*weft-client\.tgz/, `file:${archive}`));
  const npm = (...words) => execFileSync("npm", [...words, "--loglevel=error"], { cwd: root, stdio: "pipe" });
  npm("install", "--no-audit", "--no-fund", "--include=dev"); // Vite has set NODE_ENV to production here
  npm("run", "build");
  const { preview } = await import(pathToFileURL(join(root, "node_modules/vite/dist/node/index.js")));
  const server = await preview({ root, logLevel: "warn", preview: { host: HOST } }), errors = [];
  servers.push(server);
  const report = (error) => { errors.push(error); diagnostic(`${name}: ${error}`); };
  const [url] = [...server.resolvedUrls.local, ...server.resolvedUrls.network];
  const pages = await Promise.all(people.map(async (person) => {
    const page = await (await browser.newContext()).newPage();
    page.on("pageerror", (error) => report(error.message));
    page.on("console", (message) => ["error", "warning"].includes(message.type()) && report(message.text()));
    await page.goto(`${url}?node=${node.origin}&doc=${name}&name=${person}`);
    return page;
  }));
  return { pages, stop: async () => {
    for (const page of pages) await page.context().close();
    assert.deepEqual(errors, []);
  } };
}

async function peopleWriteRichTextWithTiptapAndSeeEachOther() {
  const { pages: [ada, eve], stop } = await start("tiptap", ["Ada", "Eve"]);
  await ada.waitForSelector(".tiptap h1");
  await ada.click(".tiptap p");
  await ada.keyboard.type("Hello ");
  await ada.keyboard.press("Control+b");
  await ada.keyboard.type("Eve");
  await eve.waitForFunction(() => document.querySelector(".tiptap strong")?.textContent === "Eve");
  await eve.waitForFunction(() => document.querySelector(".weft-caret")?.textContent === "Ada");
  await ada.keyboard.press("Shift+Home");
  await ada.fill("aside input", "Too friendly?");
  await ada.click("aside form button");
  await eve.waitForSelector(".weft-comment");
  await eve.click("aside li:has-text('Ada: Too friendly?') button");
  await ada.waitForSelector(".weft-comment", { state: "detached" });
  await stop();
}

async function peopleShareNotesInAReactApp() {
  const { pages: [ada, eve], stop } = await start("react", ["Ada", "Eve"]);
  const says = (page, selector, text) => page.waitForFunction(([selector, text]) =>
    document.querySelector(selector)?.textContent === text, [selector, text]);
  await ada.click(".cm-content");
  await ada.keyboard.type("Buy milk");
  await says(eve, ".cm-line", "Buy milk");
  await eve.waitForSelector(".person:text('Ada')");
  await eve.waitForSelector(".cm-editor .weft-caret");
  await says(ada, "output", "saved");
  await ada.click("summary");
  await ada.fill("form input", "monday");
  await ada.click("form button");
  await ada.check("input[type=checkbox]");
  await ada.click(".cm-content");
  await ada.keyboard.press("Control+End");
  await ada.keyboard.type(" and bread");
  await says(ada, "output", "offline");
  await ada.uncheck("input[type=checkbox]");
  await says(eve, ".cm-line", "Buy milk and bread");
  await ada.click("li button");
  await ada.click("button:text('Restore')");
  await says(eve, ".cm-line", "Buy milk");
  await ada.click("button:text('Undo')");
  await says(eve, ".cm-line", "Buy milk and bread");
  await stop();
}

await run([peopleWriteRichTextWithTiptapAndSeeEachOther, peopleShareNotesInAReactApp]);
await browser.close();
for (const server of servers) await server.close();
await cluster.stop();
await rm(folder, { recursive: true });
