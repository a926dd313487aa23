// SPDX-License-Identifier: MIT
// Titles, random names, the trash and the Share dialog, on a node with access control.
import { expect } from "./support/tap.mjs";
import { becomes, colleague, inspect, leave, node, openFromBar, PHONE, request, runWithTeam, TEXT, visit, weft }
  from "./support/team.mjs";

const EDITABLE = "#paper [contenteditable=true]";
const dataOf = async (name) => (await request(name, "/data")).json();
const nameOf = (page) => new URL(page.url()).searchParams.get("doc");

async function startDocument(page) {
  await page.waitForSelector("#documents a, #none_title:has-text('No documents')");
  await page.getByRole("button", { name: "New document" }).first().click();
  await page.waitForSelector("#headline_field:focus");
  await page.waitForSelector(EDITABLE);
  return nameOf(page);
}

async function aNewDocumentHasARandomNameAndIsStoredOnceSomethingIsTyped() {
  weft("access grant", "Berta", "write", "handbook/*");
  const page = await colleague("Berta", "read"), name = await startDocument(page);
  expect(/^handbook\/d-\w{20}$/.test(name), name);
  expect(await page.title() === "Untitled · weft", await page.title());
  expect(await page.isVisible("#headline_field:focus"), "the editor took the caret");
  await page.click("#sheet header a");
  const second = await startDocument(page);
  await page.keyboard.type("Notes");
  await inspect(page, "title");
  await page.keyboard.press("Enter");
  await page.waitForSelector(`${EDITABLE}:focus`);
  await page.keyboard.type("Text");
  await page.keyboard.press("Control+Z");
  await page.keyboard.press("Control+Z");
  await becomes(() => dataOf(second), { title: "Notes" });
  expect(await page.title() === "Notes · weft", "undoing in the text changed the title");
  expect(second !== name && (await request(name)).status === 404, "the untouched document was stored");
  await leave(page);
}

async function aLinkSurvivesRenamingAndTheTrashButNotDeletion() {
  await request("budget", "", { method: "PUT", body: "*Rent* is 900" });
  const anna = await colleague("Anna", "manage", "budget"), phone = await colleague("Chen", "write", "budget", PHONE);
  await anna.waitForSelector(`${TEXT} >> text=is 900`);
  await openFromBar(anna, "share");
  await anna.waitForSelector("#link_view:enabled");
  await inspect(anna, "share");
  await anna.selectOption("#share_for", "Until I stop sharing");
  await anna.waitForSelector("#link_view:enabled");
  const rights = await Promise.all(["write", "comment", "view"].map(async (right) => {
    const [, body] = (await anna.inputValue(`#link_${right}`)).split("#k=");
    return (await (await fetch(`${node.origin}/v1/pass`, { method: "POST", body })).json()).can.budget;
  }));
  expect(String(rights) === "write,comment,view", rights);
  const link = await anna.inputValue("#link_view");
  await anna.keyboard.press("Escape");

  await anna.fill("#title_field", "Budget 2027");
  await becomes(() => phone.title(), "Budget 2027 · weft");
  const markdown = await request("budget", "", { headers: { Accept: "text/markdown" } });
  expect(await markdown.text() === "*Rent* is 900", "a title made the document rich");
  const guest = await visit(link);
  await guest.waitForSelector("#paper >> text=is 900");
  await becomes(() => guest.title(), "Budget 2027 · weft");
  expect(await guest.isHidden("#title_field"), "a viewer can rename it");

  const trash = async () => {
    await anna.click("#menu");
    await anna.click("#trash");
    for (const page of [anna, phone, guest]) await page.waitForSelector("#trashed >> text=in the trash.");
  };
  await trash();
  await inspect(anna, "trash");
  await inspect(phone, "trash-phone");
  expect(await phone.locator(EDITABLE).count() === 0 && await phone.isHidden("#delete"), "Chen may do too much");
  expect(!/900|Restore/.test(await guest.innerText("body")), "a viewer sees more than the sentence");
  const headers = { Authorization: `Bearer ${link.split("#k=")[1]}` };
  expect((await fetch(`${node.origin}/v1/docs/budget`, { headers })).status === 404, "a viewer gets the text");
  await phone.tap("#untrash");
  await anna.waitForSelector(EDITABLE);
  await guest.waitForSelector("#paper >> text=is 900");
  await trash();
  await anna.click(".notice:has-text('“Budget 2027” was moved to the trash.') >> text=Undo");
  await guest.waitForSelector("#paper >> text=is 900");

  await trash();
  await anna.click("text=Delete forever…");
  await anna.click("#deletion_do");
  await anna.waitForSelector("#list:not([hidden])");
  await request("budget", "", { method: "PUT", body: "Salaries" });
  await guest.waitForSelector("text=This link no longer works.");
  await guest.reload();
  await guest.waitForSelector("text=Ask the person who shared it for a new one.");
  expect(!/Salaries/.test(await guest.content()), "the old link opened the new document");
  await leave(anna, phone, guest);
}

async function aTitleThatIsCutOffGetsANotice() {
  const page = await colleague("Dana", "write");
  await startDocument(page);
  const notice = page.locator(".notice >> text=A title can have up to 200 characters");
  await page.keyboard.insertText("A whole paragraph. ".repeat(11));
  await notice.waitFor();
  await page.fill("#headline_field", "Short");
  await notice.waitFor({ state: "detached" });
  await leave(page);
}

await runWithTeam([
  aNewDocumentHasARandomNameAndIsStoredOnceSomethingIsTyped,
  aLinkSurvivesRenamingAndTheTrashButNotDeletion,
  aTitleThatIsCutOffGetsANotice,
]);
