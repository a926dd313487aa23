// SPDX-License-Identifier: MIT
// The list of documents on a node with access control: search, the menu of a row, the trash, and People.
import { expect } from "./support/tap.mjs";
import { becomes, colleague, inspect, leave, PHONE, request, runWithTeam, TEXT, visit, weft } from "./support/team.mjs";

const FILLER = "We talked about the budget for next year.\n\n".repeat(40);

const send = (name, path, method, fields) => request(name, path, { method, body: JSON.stringify(fields) });
const titles = (page) => page.locator("#documents .name").allTextContents();
const marks = (page) => page.locator("#documents mark").allTextContents();

async function write(name, title, markdown) {
  await request(name, "?rich=1", { method: "PUT", body: markdown, headers: { "Content-Type": "text/markdown" } });
  await send(name, "/data", "PATCH", { title });
}

async function choose(page, title, action) {
  await page.getByRole("button", { name: `Menu for ${title}`, exact: true }).click();
  await page.getByRole("button", { name: action }).click();
}

async function twoWordsOfTheLastParagraphFindADocumentAmong300() {
  await Promise.all(Array.from({ length: 297 }, (_, i) => request(`old/${i}`, "", { method: "PUT", body: FILLER })));
  await write("shortlist", "Caterer shortlist",
    `${FILLER}On Monday we tasted three menus. Müller & Söhne was the only one with a good vegan option.`);
  await write("board", "Board meeting, February", `${FILLER}We approved €2,400 for the caterer (Müller & Söhne).`);
  await write("party", "Summer party", `${FILLER}Dana confirms the **caterer** by Friday. Mrs Müller needs 会议室.`);
  await send("party", "/comments", "POST", { from: 1, to: 3, body: "Who?" });
  const page = await colleague("Anna", "manage"), search = page.getByRole("searchbox");
  await page.waitForSelector("#list_count >> text=More than 50 documents", { state: "attached" }); // hidden on phones
  await search.fill("CATERER mull");
  await becomes(() => titles(page), ["Caterer shortlist", "Board meeting, February", "Summer party"]);
  await becomes(() => page.textContent("#list_note"), "");
  await page.waitForSelector("#documents li:has-text('Summer party') >> text=1 open comment");
  await inspect(page, "search");
  await search.fill("会议");
  await becomes(() => marks(page), ["会议"]);
  await search.fill("?! €");
  await page.waitForSelector("#none >> text=no punctuation");
  await search.fill("sohne short");
  await becomes(() => marks(page), ["shortlist", "Söhne"]);
  await page.keyboard.press("Enter");
  await page.waitForSelector(`${TEXT} >> text=Söhne`);
  await becomes(() => page.locator(`${TEXT} >> text=Söhne`).evaluate((found) =>
    found.getBoundingClientRect().bottom <= innerHeight), true);

  const guest = await visit(weft("link", "board", "view").replace("?doc=board", ""), PHONE);
  await guest.getByRole("searchbox").fill("caterer muller");
  await becomes(() => marks(guest), ["caterer", "Müller"]);
  expect(await guest.textContent("#list_count") === "1 document", "a guest found more than what was shared");
  expect(!await guest.isVisible("#invite"), "a guest is offered People");
  await inspect(guest, "search-phone");
  await guest.tap("#documents a");
  await becomes(() => guest.$eval(".ProseMirror-active-search-match", (found) =>
    [found.textContent, found.getBoundingClientRect().bottom <= innerHeight + 1]), ["caterer", true]);
  await leave(page, guest);
}

async function aRowIsRenamedCopiedAndMovedToTheTrashEvenOffline() {
  await write("rent", "Rent", "It is **900**");
  await send("rent", "/comments", "POST", { from: 1, to: 3, body: "Sure?" });
  const page = await colleague("Berta", "write"), search = page.getByRole("searchbox");
  await search.fill("900");
  await becomes(() => titles(page), ["Rent"]);
  await choose(page, "Rent", "Rename");
  await page.getByRole("dialog").getByLabel("Title").fill("Büro");
  await inspect(page, "rename");
  await page.keyboard.press("Enter");
  await choose(page, "Büro", "Make a copy");
  await page.waitForSelector(".notice >> text=Comments stay with the original.");
  await becomes(async () => (await titles(page)).sort(), ["Büro", "Copy of Büro"]);
  const copy = await page.getAttribute("#documents li:has-text('Copy of')", "data-name");
  const headers = { Accept: "text/markdown" };
  await becomes(async () => (await request(copy, "", { headers })).text(), "It is **900**\n");
  await choose(page, "Copy of Büro", "Move to trash");
  await becomes(() => titles(page), ["Büro"]);
  await page.getByRole("button", { name: "Undo" }).click();
  await becomes(async () => (await titles(page)).length, 2);

  await page.context().setOffline(true);
  await search.fill("buro copy");
  await page.waitForSelector("#list_note >> text=You're offline. Only titles on this device are searched.");
  await becomes(() => titles(page), ["Copy of Büro"]);
  await choose(page, "Copy of Büro", "Move to trash");
  await becomes(() => titles(page), []);
  await page.getByRole("tab", { name: "Trash" }).click();
  await becomes(() => titles(page), ["Copy of Büro"]);
  const isTrashed = async () => (await (await request(copy, "/data")).json()).trashed ?? false;
  await page.context().setOffline(false);
  await becomes(isTrashed, true);

  // A list overtakes an edit, and is answered only after that edit has arrived.
  await page.context().setOffline(true);
  await page.getByRole("tab", { name: "Trash" }).click();
  await page.waitForSelector("#list_note >> text=You're offline.");
  let release;
  const restored = new Promise((done) => (release = done));
  await page.route("**/v1/docs?*", async (route) => {
    const isStale = await isTrashed();
    const json = { documents: [{ name: copy, title: "Copy of Büro", trashed: true }], next: null };
    await restored;
    await (isStale ? route.fulfill({ json }) : route.continue()).catch(() => {}); // the page may have given up
  });
  await choose(page, "Copy of Büro", "Restore");
  await becomes(() => titles(page), []);
  await page.context().setOffline(false);
  await becomes(isTrashed, false);
  await page.waitForFunction(() => !document.cookie.includes("weft_unsent"));
  release();
  await becomes(() => page.textContent("#list_note"), "");
  expect((await titles(page)).length === 0, "the restored document is back in the trash");
  await leave(page);
}

async function aManagerInvitesAndRemovesPeople() {
  const page = await colleague("Anna", "manage"), people = page.getByRole("dialog", { name: "People" });
  const rowOf = (name) => people.getByRole("listitem").filter({ hasText: name });
  weft("link", "handbook/*", "read", "--name", "Emil", "--for", "30d");
  weft("access revoke", "--link", weft("link", "*", "write", "--name", "Fay"));
  await page.getByRole("button", { name: "People" }).click();
  await rowOf("Emil").getByText("Can read handbook/*, until").waitFor();
  expect(await rowOf("Fay").count() === 0, "a link that has ended is listed");
  await people.getByLabel("Name").fill("anyone");
  await page.keyboard.press("Enter");
  await people.getByText("cannot be named anyone").waitFor();
  await people.getByLabel("Name").fill("Dana Lee");
  await people.getByLabel("Right").selectOption("Can comment");
  await people.getByRole("button", { name: "Invite someone" }).click();
  await rowOf("Dana Lee").getByText("Can comment").waitFor();
  await inspect(page, "people");
  const link = await page.inputValue("#invited_link"), dana = await visit(link);
  await dana.waitForSelector("#documents a");
  await choose(dana, (await titles(dana))[0], "Move to trash");
  await dana.waitForSelector("text=You can't edit this document.");
  expect(!await dana.isVisible("#invite"), "somebody who manages nothing is offered People");
  for (const button of ["#create", "#import"]) await dana.waitForSelector(button, { state: "hidden" });
  const headers = { Authorization: `Bearer ${link.split("#k=")[1]}` };
  expect((await fetch(new URL("v1/people", link), { headers })).status === 403, "she can read the list of people");

  await rowOf("Dana Lee").getByRole("button", { name: "Remove…" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await rowOf("Dana Lee").waitFor({ state: "detached" });
  await dana.reload();
  await dana.waitForSelector("text=Nothing has been shared with you yet");
  await leave(page, dana);
}

await runWithTeam([twoWordsOfTheLastParagraphFindADocumentAmong300, aRowIsRenamedCopiedAndMovedToTheTrashEvenOffline,
  aManagerInvitesAndRemovesPeople]);
