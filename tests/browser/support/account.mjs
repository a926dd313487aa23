// SPDX-License-Identifier: MIT
// What the tests of signing in and out share.
import assert from "node:assert/strict";
import { until } from "./cluster.mjs";

export const EDITOR = "#paper [contenteditable=true]";

/** Opens another tab in a page's browser. */
export async function openTab(page, url) {
  const tab = await page.context().newPage();
  tab.on("pageerror", (error) => page.errors?.push(error.stack));
  await tab.goto(url, { waitUntil: "commit" });
  return tab;
}

/** Types at the end of the document. */
export async function append(page, text) {
  await page.focus(EDITOR);
  await page.keyboard.press("Control+End");
  await page.keyboard.insertText(text);
}

/** Runs act(), and gives the question that follows an answer: "accept" or "dismiss". Resolves to the question. */
export async function answer(page, choice, act) {
  const answered = page.context().waitForEvent("dialog").then(async (dialog) => {
    await dialog[choice]();
    return dialog.message();
  });
  return (await Promise.all([answered, act()]))[0];
}

/** Clicks Sign out in a document's menu. Any question outside answer() is cancelled. */
export async function clickSignOut(page) {
  await page.waitForSelector(EDITOR);
  if (!await page.isVisible("#sign_out")) await page.click("#menu");
  await page.click("#sign_out", { noWaitAfter: true });
}

export const seesNotice = (page, text) => page.waitForSelector(`.notice >> text=${text}`);

/** Waits until the page can load without a node. A worker that starts while a page loads controls only the next. */
export const isCached = (page) => until("the page is cached", () =>
  page.evaluate(async () => (await navigator.serviceWorker.getRegistration())?.active?.state === "activated"));

/** Resolves to the status of a request for a document that has only the browser's cookie. */
export const statusWithCookie = (page, name) =>
  page.evaluate(async (path) => (await fetch(path)).status, `v1/docs/${name}`);

/** Checks that a browser has no cookie, credential or document, and nothing else that matches `traces`. */
export async function expectNothingSaved(page, traces) {
  assert.deepEqual((await page.context().cookies()).filter(({ name }) => name === "weft_pass"), []);
  assert.deepEqual(await page.evaluate(() => indexedDB.databases()), []);
  const saved = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.body.innerText]));
  for (const pattern of [traces, /weft\.(passes|login)/]) assert.doesNotMatch(saved, pattern);
}
