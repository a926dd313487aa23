// SPDX-License-Identifier: MIT
// A document is renewed or deleted while somebody is working on it. Their comments and suggestions are not lost.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import {
  becomes, colleague, create, leave, ready, request, runWithTeam, select, setOffline, TEXT, weft,
} from "./support/team.mjs";

const OFFER = "[data-notice=epoch]";

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const threadsOf = (page) => page.$eval(TEXT, ({ editor: { rich: { doc } } }) => doc.comments.list().map((thread) =>
  [doc.text.toString().slice(thread.from, thread.to), thread.body, ...thread.replies.map(({ body }) => body)]));
const saved = (page, level) =>
  page.$eval(TEXT, ({ editor }, wanted) => editor.rich.doc.flush({ level: wanted }), level);

async function comment(page, words, body) {
  await select(page, words);
  await page.keyboard.press("Control+Alt+m");
  await page.getByLabel("Add a comment").fill(body);
  await page.keyboard.press("Control+Enter");
}

async function openCommented(name, right = "write") {
  await create(name, "Our price is open\n");
  const page = await ready(await colleague("Gina", right, name));
  await comment(page, "open", "Until when?");
  await saved(page, "durable");
  return page;
}

async function returnAfterARenewal(page, name) {
  await saved(page, "kept");
  await page.reload();
  await ready(page);
  await create(name, "Hello. Our price is open\n");
  weft("renew", name);
  await setOffline(page, false);
}

async function download(page) {
  const [file] = await Promise.all([page.waitForEvent("download"), page.click(`${OFFER} >> text=Download`)]);
  return readFileSync(await file.path(), "utf8");
}

async function offlineCommentsComeBackAsCommentsOnce() {
  for (const right of ["write", "comment"]) {
    const page = await openCommented(right, right);
    await setOffline(page, true);
    await comment(page, "price", "Too high");
    await page.$eval(TEXT, ({ editor: { rich: { doc } } }) =>
      doc.comments.list().forEach(({ id, body }) => doc.comments.reply(id, `Re: ${body}`)));
    await returnAfterARenewal(page, right);
    assert.match(await download(page), /Too high/);
    await press(page, "Restore my copy");
    await page.click("#menu");
    await page.click("#copies");
    await press(page, "Restore");
    await saved(page, "durable");
    assert.deepEqual(await threadsOf(page),
      [["open", "Until when?", "Re: Until when?"], ["price", "Too high", "Re: Too high"]]);
    assert.equal(await page.innerText(TEXT), "Hello. Our price is open");
    await leave(page);
  }
}

async function aCommentThatWasSentGetsNoNotice() {
  const page = await openCommented("sent");
  await setOffline(page, true);
  await returnAfterARenewal(page, "sent");
  await page.waitForSelector(`${TEXT} >> text=Hello`);
  await becomes(() => page.locator("#copies_card li").count(), 1);
  assert.equal(await page.locator(OFFER).count(), 0);
  await leave(page);
}

async function aCopyKeepsASuggestionApartFromWhatItReplaces() {
  const page = await openCommented("suggested");
  await setOffline(page, true);
  await select(page, "open", true);
  await page.keyboard.type(" at 100");
  await page.$eval(TEXT, ({ editor }) => void (editor.rich.mode = "suggesting"));
  await select(page, "100");
  await page.keyboard.type("250");
  await returnAfterARenewal(page, "suggested");
  assert.equal((await download(page)).trim(), "Our price is open at 100\n\nYour unsent suggestions:\n\n250");
  await press(page, "Restore my copy");
  assert.equal(await page.inputValue("#refused_text"), " at 100\n250");
  await leave(page);
}

async function beginToEdit(page, text) {
  await page.click("#cards .card [aria-label=More]");
  await press(page, "Edit");
  await page.getByLabel("Edit comment").fill(text);
}

async function aChangeToACommentOutlastsARenewal() {
  const page = await openCommented("changed");
  await beginToEdit(page, "Until May?");
  weft("renew", "changed");
  await becomes(() => page.locator("#copies_card li").count(), 1);
  await page.getByLabel("Edit comment").press("Control+Enter");
  await becomes(() => threadsOf(page), [["open", "Until May?"]]);
  await becomes(() => page.locator("#cards .card").count(), 1);
  await page.reload();
  await ready(page);
  await becomes(() => page.locator("#cards .card").count(), 1);
  await leave(page);
}

async function aChangeToACommentOutlastsADeletion() {
  const page = await openCommented("deleted", "manage");
  await beginToEdit(page, "Until May?");
  await request("deleted", "", { method: "DELETE" });
  await page.click("#gone_back");
  await becomes(() => page.getByLabel("Add a comment").inputValue(), "Until May?");
  await leave(page);
}

async function theLinkDialogWorksAfterARenewalAndClosesAtADeletion() {
  const page = await openCommented("dialog");
  const field = page.getByLabel("Link or document");
  const open = async () => {
    await select(page, "price");
    await page.keyboard.press("Control+k");
    await field.fill("example.org");
  };
  await open();
  weft("renew", "dialog");
  await becomes(() => page.locator("#copies_card li").count(), 1);
  await field.press("Enter");
  await page.waitForSelector(`${TEXT} a:text-is("price")`);
  await open();
  await request("dialog", "", { method: "DELETE" });
  await field.waitFor({ state: "detached" });
  await leave(page);
}

await runWithTeam([
  offlineCommentsComeBackAsCommentsOnce,
  aCommentThatWasSentGetsNoNotice,
  aCopyKeepsASuggestionApartFromWhatItReplaces,
  aChangeToACommentOutlastsARenewal,
  aChangeToACommentOutlastsADeletion,
  theLinkDialogWorksAfterARenewalAndClosesAtADeletion,
]);
