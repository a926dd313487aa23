// SPDX-License-Identifier: MIT
// A team on one or two nodes with access control. Each person has a browser of their own, and signs in with a link.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { launch, there } from "./browser.mjs";
import { Cluster, env, slow, until } from "./cluster.mjs";
import { expect, run } from "./tap.mjs";

const { source: AXE } = createRequire(new URL("../../../src/web/package.json", import.meta.url))("axe-core");

export const TEXT = "#paper [contenteditable]";
export const PHONE = { viewport: { width: 390, height: 800 }, isMobile: true, hasTouch: true };
export const IS_PHONE = Boolean(process.env.WEFT_PHONE); // everybody has one
export let node, otherNode;
let browser;

/** Runs a command on the node's data directory. */
export const weft = (command, ...words) =>
  execFileSync(process.env.WEFT_BINARY, [...command.split(" "), node.data, ...words], { env }).toString().trim();

/** Sends a request about a document, as a manager. */
export function request(name, path = "", { headers, ...options } = {}) {
  node.key ??= weft("link", "*", "manage").split("#k=")[1];
  return fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}${path}`,
    { ...options, headers: { ...headers, Authorization: `Bearer ${node.key}` } });
}

/** Opens a link in a new browser. */
export async function visit(link, options = {}) {
  const device = IS_PHONE ? PHONE : { viewport: { width: 1280, height: 820 } };
  const context = await browser.newContext({ locale: "en-GB", ...device, ...options });
  const page = Object.assign(await context.newPage(), { errors: [] });
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.setDefaultTimeout(60000 * slow);
  await page.goto(link);
  return page;
}

/** Someone with a right to all documents, who has opened one of them, or the list. */
export function colleague(name, right, document = "", { at = node, ...options } = {}) {
  const [, key] = weft("link", "*", right, "--name", name).split("#k=");
  return visit(`${at.origin}/${document && `?doc=${encodeURIComponent(document)}`}#k=${key}`, options);
}

/** Creates a rich document from Markdown. */
export async function create(name, body, data = {}) {
  await request(name, "?rich=1", { method: "PUT", body, headers: { "Content-Type": "text/markdown" } });
  await request(name, "/data", { method: "PATCH", body: JSON.stringify({ title: name, ...data }) });
}

/** Waits until a page shows a rich text. */
export async function ready(page) {
  await page.waitForSelector(`${TEXT} > :not(.is-editor-empty)`);
  await page.waitForSelector("#comments[aria-label]");
  return page;
}

/** Selects the first occurrence of some words, or puts the caret after them. */
export const select = (page, words, after = false) => page.$eval(TEXT, ({ editor }, [wanted, isAfter]) => {
  let from = null;
  editor.state.doc.descendants((block, pos) => {
    if (block.isTextblock && block.textContent.includes(wanted)) from ??= pos + 1 + block.textContent.indexOf(wanted);
  });
  editor.view.dom.focus();
  editor.commands.setTextSelection({ from: isAfter ? from + wanted.length : from, to: from + wanted.length });
  editor.view.focus();
}, [words, after]);

/** Opens "history" or "share", whose button is in the menu on a phone. */
export async function openFromBar(page, name) {
  for (const button of page.viewportSize().width === PHONE.viewport.width ? ["#menu", `#menu_${name}`] : [`#${name}`])
    await page.click(button);
}

export async function setOffline(page, offline) {
  await page.click("#menu");
  await page.setChecked("#offline", offline);
  await page.keyboard.press("Escape");
  await page.waitForSelector("#menu_card", { state: "hidden" });
}

export async function leave(...pages) {
  for (const page of pages) {
    expect(page.errors.length === 0, page.errors.join("\n"));
    await page.context().close();
  }
}

/** Waits until read() returns the wanted value. */
export const becomes = (read, wanted) => until(`it is ${JSON.stringify(wanted)}`, async () => {
  const now = JSON.stringify(await read());
  if (now !== JSON.stringify(wanted)) throw new Error(now);
  return true;
});

/** Checks the page with axe-core, in light and dark. With WEFT_SCREENSHOTS, it saves pictures in that folder. */
export async function inspect(page, view) {
  await page.evaluate(AXE);
  for (const [colorScheme, options] of [["dark", { runOnly: "color-contrast" }], ["light", {}]]) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    const { violations } = await page.evaluate((rules) =>
      axe.run(document.querySelector("dialog:modal") ?? document, rules), options);
    const folder = process.env.WEFT_SCREENSHOTS;
    if (folder) await page.screenshot({ path: join(folder, `${view}-${colorScheme}.png`) });
    const faults = violations.flatMap(({ help, nodes }) =>
      nodes.map(({ target, any }) => `${view}, ${colorScheme}: ${help}: ${target} ${any[0]?.message ?? ""}`));
    expect(faults.length === 0, faults.join("\n"));
  }
}

/** Does the same in a wide window and in a narrow one. */
export async function inspectBoth(page, view) {
  const size = page.viewportSize();
  await inspect(page, view);
  await page.setViewportSize(PHONE.viewport);
  await inspect(page, `${view}-narrow`);
  await page.setViewportSize(size);
}

export async function runWithTeam(tests, { nodes = 1, ...options } = {}) {
  if (!there()) return run(tests, { skip: "no chromium" });
  const folder = mkdtempSync(join(tmpdir(), "weft-team-")), secret = join(folder, "secret"), key = join(folder, "key");
  for (const file of [secret, key]) writeFileSync(file, randomBytes(32).toString("hex"), { mode: 0o600 });
  const cluster = await Cluster.start(nodes, { options: ["--auth-secret", secret, "--cluster-key", key] });
  try {
    [node, otherNode] = cluster.nodes;
    browser = await launch();
    await run(tests, options);
  } finally {
    await Promise.all([browser?.close(), cluster.stop()]);
    rmSync(folder, { recursive: true });
  }
}
