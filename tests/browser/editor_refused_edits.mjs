// SPDX-License-Identifier: MIT
// A document points to the edits that a node has refused, until their author has dealt with them. Their
// dialog also restores any other rich copy that would lose its marks.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { EDITOR, openTab } from "./support/account.mjs";
import { until } from "./support/cluster.mjs";
import {
  becomes, colleague, create, inspectBoth, leave, node, ready, request, runWithTeam, select, setOffline, TEXT, visit,
  weft,
} from "./support/team.mjs";

const NOTICE = "[data-notice=refused_copies]", OFFER = "[data-notice=epoch]";
const DIALOG = "dialog[aria-label='Restore your edits']", FIELD = `${DIALOG} textarea`;
const READER = ["Download", "✕"], WRITER = ["Download", "Restore my copy", "✕"];

const keyOf = (...words) => weft("link", ...words).split("#k=")[1];
const addressOf = (name) => `${node.origin}/?doc=${name}`;
const linkTo = (name, right = "write", ...more) => `${addressOf(name)}#k=${keyOf(name, right, ...more)}`;
const textAtNode = async (name) => (await request(name)).text();
const markdownOf = async (name) => (await request(name, "", { headers: { Accept: "text/markdown" } })).text();
const offers = (page, labels) => becomes(() => page.locator(`${NOTICE} button`).allTextContents(), labels);
const press = (page, name, within = NOTICE) => page.locator(within).getByRole("button", { name, exact: true }).click();
const confirm = (page) => press(page, "Add to document", DIALOG);
const hasFocus = (page, selector) => page.$eval(selector, (element) => element === document.activeElement);
const linesOf = (page) => page.$eval(TEXT, ({ editor }) => editor.state.doc.children.map((line) => line.textContent));

async function stopSharing(pattern) {
  const headers = { Authorization: `Bearer ${node.key}`, "Content-Type": "application/json" };
  const body = JSON.stringify({ pattern });
  assert((await fetch(`${node.origin}/v1/access/revoke`, { method: "POST", headers, body })).ok);
}

// A revocation also ends the links that were made within the same second.
async function followNewLink(page, name, make) {
  const link = await until("a new link works", async () => {
    const made = make(), headers = { Authorization: `Bearer ${made.split("#k=")[1]}` };
    return (await fetch(`${node.origin}/v1/docs/${name}`, { headers })).ok && made;
  });
  await page.goto(`${node.origin}/v1/login`); // otherwise the page would reload by itself, at some time
  await page.goto(link);
}

const follow = (page, name, ...rights) => followNewLink(page, name, () => linkTo(name, ...rights));

// Types after the first line. "\n" is the Enter key.
async function writeOffline(page, words) {
  await page.waitForSelector(`${EDITOR} >> text=price`);
  await page.waitForSelector("#state:text-is('Saved')");
  await setOffline(page, true);
  if (await page.isVisible(".cm-content")) {
    await page.focus(EDITOR);
    for (const key of ["Control+Home", "End"]) await page.keyboard.press(key);
  } else await select(await ready(page), "is open", true);
  await page.keyboard.type(words);
  await page.waitForSelector(`${EDITOR} >> text=${words.trim().split("\n").at(-1)}`);
  await becomes(async () => /(is|are) saved on this device/.test(await page.textContent("#saved_text")), true);
}

const hasCopies = (page, count) => becomes(() => page.locator("#copies_card li").count(), count);

async function loseAccess(page, words, revoke, copies = 1) {
  await writeOffline(page, words);
  await revoke();
  await setOffline(page, false);
  await page.waitForSelector(`${NOTICE} >> text=You can't edit this document any more.`);
  await hasCopies(page, copies);
}

// A guest whose words were refused, and who has got a new link.
async function returningGuest(name, words = " until May", right = "write") {
  const page = await visit(linkTo(name));
  await loseAccess(page, words, () => stopSharing(name));
  await follow(page, name, right);
  await offers(page, right === "write" ? WRITER : READER);
  return page;
}

// The same for somebody with a right to all documents, which outlasts a deletion. They have the document's name.
async function returningColleague(name) {
  const page = await colleague(name, "write", name);
  await loseAccess(page, " until May", () => weft("access revoke", name));
  await followNewLink(page, name, () => `${addressOf(name)}#k=${keyOf("*", "write", "--name", name)}`);
  return page;
}

// The page lists the copies and decides about the notice in one step.
async function staysQuiet(page, copies = 1) {
  await offers(page, []);
  await page.reload();
  await page.waitForSelector(`${TEXT} >> text=price`);
  await page.waitForSelector("#state:text-is('Saved')");
  await hasCopies(page, copies);
  await offers(page, []);
}

async function downloaded(page, click) {
  const [file] = await Promise.all([page.waitForEvent("download"), click()]);
  return readFileSync(await file.path(), "utf8");
}

async function chooseInDialog(page, name) {
  await page.click("#menu");
  await page.click("#copies");
  await press(page, name, "#copies_card");
}

async function restoringAddsTheWordsAndKeepsWhatOthersWrote() {
  await create("offer", "The price is open\n", { title: "Our offer", folder: "Sales" });
  const page = await returningGuest("offer", "\nAsk Eve\nopen");
  await page.reload();
  await offers(page, WRITER);
  await inspectBoth(page, "refused-edits");
  assert.doesNotMatch(await textAtNode("offer"), /Eve/);

  await create("offer", "The price is open\n\n- [x] **Call** Ben\n\n```\nlast\n```\n", { title: "Our offer" });
  const comment = await request("offer", "/comments", { method: "POST", headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ from: 5, to: 10, body: "Too high" }) });
  assert(comment.ok, await comment.text());
  const notesOf = () => Promise.all(["/data", "/comments"].map(async (part) => (await request("offer", part)).json()));
  const [before, notes] = [await markdownOf("offer"), await notesOf()];
  await page.waitForSelector(`${TEXT} [aria-details]`);
  await press(page, "Restore my copy");
  await confirm(page);
  await becomes(() => markdownOf("offer"), `${before}\nAsk Eve\n\nopen\n`);
  assert.deepEqual(await notesOf(), notes);
  await staysQuiet(page);

  await chooseInDialog(page, "Restore"); // a second time asks again
  await press(page, "Cancel", DIALOG);
  await select(await ready(page), "is open", true);
  await page.keyboard.type("!");
  await becomes(() => markdownOf("offer"), `${before.replace("is open", "is open!")}\nAsk Eve\n\nopen\n`);
  await leave(page);
}

async function oneNoticeRestoresSeveralCopiesOfAPlainDocument() {
  await request("plain", "", { method: "PUT", body: "The price is open\nend\n" });
  const page = await returningGuest("plain", "\nopen"); // the document has this word already
  await loseAccess(page, " until May", () => stopSharing("plain"), 2);
  await request("plain", "", { method: "PUT", body: "The price is open\nBen was here\n" });
  await follow(page, "plain");
  await press(page, "Restore my copy");
  await confirm(page);
  await becomes(() => textAtNode("plain"), "The price is open\nBen was here\nopen\n\n until May");
  await staysQuiet(page, 2);
  await leave(page);
}

async function onlyTheConfirmedTextIsPublished() {
  await create("secret", "The price is open\n\nMilk\n");
  const page = await visit(linkTo("secret"));
  await loseAccess(page, " until May", async () => {
    await page.$eval(TEXT, ({ editor }) => void editor.rich.doc.comments.add({ from: 1, to: 4, body: "We take 900" }));
    await stopSharing("secret");
  });
  await follow(page, "secret");
  await ready(page);
  for (const cancel of [() => page.keyboard.press("Escape"), () => press(page, "Cancel", DIALOG)]) {
    await page.locator(NOTICE).getByText("Restore my copy").press("Enter");
    assert.equal(await page.inputValue(FIELD), " until May\nWe take 900");
    await cancel();
    await page.waitForSelector(DIALOG, { state: "detached" });
    assert(await hasFocus(page, `${NOTICE} >> text=Restore my copy`));
  }
  await page.reload();
  await offers(page, WRITER);
  await chooseInDialog(page, "Restore");
  assert.match(await page.textContent(DIALOG), /at the end of the document, where every reader sees it/);
  await inspectBoth(page, "restore-refused-edits");

  await page.keyboard.press("Control+a");
  await page.keyboard.type("Milk\n\n");
  await create("secret", "The price is high\n\nMilk\n");
  await page.waitForSelector(`${TEXT} >> text=high`);
  await page.keyboard.type("  # *May* ");
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await offers(page, []);
  await page.keyboard.type("!");
  await becomes(() => linesOf(page), ["The price is high", "Milk", "Milk", "", "  # *May* !"]);
  await becomes(async () => (await textAtNode("secret")).trim(), "The price is high\nMilk\nMilk\n\n  # *May* !");
  await leave(page);
}

async function aPlainDocumentGetsExactlyTheConfirmedTextWithItsOwnLineEnds() {
  for (const [name, end] of [["unix", "\n"], ["windows", "\r\n"]]) {
    await request(name, "", { method: "PUT", body: `The price is open${end}Milk${end}` });
    const page = await returningGuest(name);
    await press(page, "Restore my copy");
    await page.fill(FIELD, " \n");
    await confirm(page);
    await page.waitForSelector(`${DIALOG} >> text=There is no text to add.`);
    await page.fill(FIELD, "\nMilk\n\n  ");
    await request(name, "", { method: "PUT", body: `The price is high${end}Milk${end}` });
    await page.waitForSelector(`${EDITOR} >> text=high`);
    await page.keyboard.type("tea");
    await confirm(page);
    await becomes(() => textAtNode(name), "The price is high\nMilk\n\nMilk\n\n  tea".replaceAll("\n", end));
    await leave(page);
  }
}

async function theDialogKeepsItsTextWhileTheDocumentCannotBeEdited() {
  await create("locked", "The price is open\n");
  const page = await returningGuest("locked");
  const setTrashed = async (isTrashed) => {
    await request("locked", "/data", { method: "PATCH", body: JSON.stringify({ trashed: isTrashed || null }) });
    await offers(page, isTrashed ? READER : WRITER);
  };
  await press(page, "Restore my copy");
  await page.fill(FIELD, "Until");
  await setTrashed(true);
  await page.keyboard.type(" June");
  await confirm(page);
  await page.waitForSelector(`${DIALOG} >> text=You can't edit this document right now.`);
  await setTrashed(false);
  await confirm(page);
  await becomes(() => markdownOf("locked"), "The price is open\n\nUntil June\n");
  await leave(page);
}

async function theDialogAddsNothingAfterAccessHasEndedOrTheDocumentWasDeleted() {
  const ways = {
    ended: () => weft("access revoke", "ended"),
    gone: () => request("gone", "", { method: "DELETE" }),
  };
  for (const [name, end] of Object.entries(ways)) {
    await create(name, "The price is open\n");
    const page = await returningColleague(name);
    await press(page, "Restore my copy");
    await end();
    await offers(page, READER);
    await confirm(page);
    await page.waitForSelector(`${DIALOG} >> text=You can't edit this document right now.`);
    await press(page, "Cancel", DIALOG);
    await offers(page, READER);
    assert.doesNotMatch(await textAtNode(name), /May/);
    await leave(page);
  }
}

async function erasingTheDocumentClosesTheDialog() {
  await create("erased", "The price is open\n");
  const page = await returningColleague("erased");
  await press(page, "Restore my copy");
  await page.waitForSelector(DIALOG);
  assert((await request("erased", "/erase", { method: "POST" })).ok);
  await page.waitForSelector(DIALOG, { state: "detached" });
  await leave(page);
}

async function eachWayToEndTheNoticeEndsItInAllTabsForGood() {
  const hasWords = async (page, click) => assert.equal(await downloaded(page, click), " until May");
  const ways = {
    dismiss: (page) => press(page, "Dismiss"),
    download: (page) => hasWords(page, () => press(page, "Download")),
    fetch: (page) => hasWords(page, () => chooseInDialog(page, "Download")),
    restore: async (page) => {
      await chooseInDialog(page, "Restore");
      await confirm(page);
      await becomes(() => markdownOf("restore"), "The price is open\n\n&#32;until May\n");
    },
    delete: (page) => chooseInDialog(page, "Delete copy").then(() => hasCopies(page, 0)),
  };
  for (const [name, end] of Object.entries(ways)) {
    await create(name, "The price is open\n");
    const page = await returningGuest(name), tab = await openTab(page, addressOf(name));
    await offers(tab, WRITER);
    await page.bringToFront();
    await end(page);
    await offers(tab, []);
    await staysQuiet(page, name === "delete" ? 0 : 1);
    await leave(page);
  }
}

async function aLaterRefusalBringsTheNoticeBack() {
  await create("twice", "The price is open\n");
  const page = await returningGuest("twice");
  await press(page, "Dismiss");
  await loseAccess(page, " until June", () => stopSharing("twice"), 2);
  await page.reload(); // without a link that works
  await page.waitForSelector("#shut");
  await offers(page, READER);
  assert.equal(await downloaded(page, () => press(page, "Download")), " until June");
  await leave(page);
}

async function aReaderKeepsTheNoticeUntilTheyMayWrite() {
  await create("read", "The price is open\n");
  const page = await returningGuest("read", " until May", "read");
  await page.waitForSelector(`${TEXT} >> text=price`);
  await chooseInDialog(page, "Restore");
  await page.waitForSelector(".notice >> text=You can't edit this document.");
  await page.click(".bar > a");
  await page.waitForSelector("#documents [data-name=read]");
  await offers(page, []);
  await follow(page, "read");
  await offers(page, WRITER);
  await leave(page);
}

async function removingTheDocumentFromTheListKeepsTheNotice() {
  for (const name of ["first", "further"]) await create(name, "The price is open\n");
  const page = await ready(await visit(linkTo("first")));
  await follow(page, "further");
  await loseAccess(page, " until May", () => stopSharing("further"));
  await follow(page, "further");
  await offers(page, WRITER);
  await page.goto(node.origin);
  await page.click("[data-name=further] button");
  await page.click("dialog.menu[open] >> text=Remove from my list");
  await page.waitForSelector(".notice >> text=was removed");
  await follow(page, "further");
  await offers(page, WRITER);
  await leave(page);
}

async function aPersonWhoIsLetBackInSeesTheNotice() {
  await create("team", "The price is open\n");
  const page = await colleague("Hana", "write", "team");
  await loseAccess(page, " until May", () => weft("access revoke", "Hana"));
  await follow(page, "team", "write", "--name", "Hana");
  await press(page, "Restore my copy");
  await confirm(page);
  await becomes(async () => (await textAtNode("team")).includes("until May"), true);
  await leave(page);
}

async function theNextPersonInThatBrowserSeesNothing() {
  await create("shared", "The price is open\n");
  const page = await returningGuest("shared");
  await follow(page, "shared", "write", "--name", "Ivo");
  await ready(page);
  await staysQuiet(page, 0);
  await leave(page);
}

// Nobody is looking at the document when its edits are refused.
async function refusedInTheList(name) {
  await create(name, "The price is open\n");
  const page = await visit(linkTo(name));
  await writeOffline(page, " until May");
  await page.click(".bar > a");
  await page.waitForSelector(`[data-name=${name}] >> text=Not sent yet`);
  await stopSharing(name);
  await page.click("#list_online");
  await page.waitForSelector(".notice >> text=couldn't be sent");
  await becomes(() => page.evaluate(async () => {
    const result = (asked) => new Promise((done) => (asked.onsuccess = () => done(asked.result)));
    return result((await result(indexedDB.open("weft"))).transaction("copies").objectStore("copies").count());
  }), 1);
  return page;
}

async function editsThatWereRefusedInTheBackgroundGetTheNoticeUnlessTheyWereDownloaded() {
  const page = await refusedInTheList("behind");
  await follow(page, "behind");
  await offers(page, WRITER);

  const other = await refusedInTheList("fetched");
  await downloaded(other, () => press(other, "Download", ".notice"));
  await follow(other, "fetched");
  await staysQuiet(other);
  await leave(page, other);
}

async function theCopyOfADeletedDocumentGetsNoSuchNotice() {
  await create("deleted", "The price is open\n");
  const page = await ready(await colleague("Jan", "write", "deleted"));
  await page.waitForSelector("#state:text-is('Saved')");
  await request("deleted", "", { method: "DELETE" });
  await hasCopies(page, 1);
  await create("deleted", "A new price\n");
  await staysQuiet(page);
  await leave(page);
}

async function suggestOffline(page, words) {
  await ready(page);
  await page.getByRole("button", { name: /Editing/ }).click();
  await page.getByRole("button", { name: "Suggesting" }).click();
  await writeOffline(page, words);
}

// An open page would repeat its edits after a renewal, so this one is reloaded first.
async function returnAfter(page, word, meanwhile) {
  await page.reload();
  await page.waitForSelector(`${EDITOR} >> text=${word}`);
  await meanwhile();
  await setOffline(page, false);
  await page.waitForSelector(OFFER);
  await page.waitForSelector("#state:text-is('Saved')");
}

async function replace(name, make) {
  assert((await request(name, "", { method: "DELETE" })).ok);
  await make(name, "Another text\n");
}

const createPlain = (name, body) => request(name, "", { method: "PUT", body });

async function aSuggestionThatARenewalLeftOutIsAddedOnlyIfConfirmed() {
  await create("renewed", "The price is open\n");
  const page = await colleague("Kim", "write", "renewed");
  await suggestOffline(page, " and delivery is free");
  await returnAfter(page, "delivery", () => weft("renew", "renewed"));
  await page.locator(OFFER).getByText("Restore my copy").press("Enter");
  assert.equal(await page.inputValue(FIELD), " and delivery is free");
  await page.keyboard.press("Escape");
  await page.waitForSelector(DIALOG, { state: "detached" });
  assert(await hasFocus(page, `${OFFER} >> text=Restore my copy`));
  await chooseInDialog(page, "Restore");
  await press(page, "Cancel", DIALOG);
  assert.deepEqual(await linesOf(page), ["The price is open"]);

  await press(page, "Restore my copy", OFFER);
  await page.fill(FIELD, "Delivery is extra");
  await confirm(page);
  await becomes(() => markdownOf("renewed"), "The price is open\n\nDelivery is extra\n");
  await page.waitForSelector(OFFER, { state: "detached" });
  await leave(page);
}

async function codeThatARenewalLeftOutKeepsItsIndentation() {
  const code = ["    if late:", "", "\t\tcall(Eve)  ", "", "", "  done "];
  await create("indented", "The price is open\n");
  const page = await colleague("Ola", "write", "indented");
  await writeOffline(page, "\n```");
  await page.keyboard.press("Enter");
  await page.waitForSelector(`${TEXT} pre`);
  await page.$eval(TEXT, ({ editor }, text) => editor.view.dispatch(editor.state.tr.insertText(text)),
    code.join("\n"));
  await page.$eval(TEXT, ({ editor }) => editor.rich.doc.flush({ level: "kept" }));
  await returnAfter(page, "Eve", () => weft("renew", "indented"));
  await press(page, "Restore my copy", OFFER);
  assert.equal(await page.inputValue(FIELD), code.join("\n"));
  await confirm(page);
  await becomes(() => linesOf(page), ["The price is open", ...code]);
  await leave(page);
}

async function aRichCopyIsAddedToAPlainDocumentOnlyIfConfirmed() {
  await create("flattened", "The price is open\n");
  const page = await colleague("Lea", "write", "flattened");
  await suggestOffline(page, " or 900");
  await returnAfter(page, "900", () => replace("flattened", createPlain));
  await page.route("**/v1/recovery/**", (route) => route.fulfill({ status: 403 })); // no node restores the operations
  await press(page, "Restore my copy", OFFER);
  assert.equal(await page.inputValue(FIELD), "The price is open\n or 900");
  await page.fill(FIELD, "The price is open");
  await confirm(page);
  await becomes(() => textAtNode("flattened"), "Another text\nThe price is open");
  await leave(page);
}

async function aCopyThatLosesNoMarksIsRestoredWithOneClick() {
  const ways = {
    "to-rich": ["write", create], // with its formatting
    "with-operations": ["manage", createPlain],
    "by-a-writer": ["write", createPlain],
  };
  for (const [name, [right, make]] of Object.entries(ways)) {
    await create(name, "The price is open\n");
    const page = await colleague("Max", right, name);
    await suggestOffline(page, " or 900");
    await returnAfter(page, "900", () => replace(name, make));
    await press(page, "Restore my copy", OFFER);
    await page.waitForSelector(`${TEXT} ins >> text=or 900`);
    await page.waitForSelector(OFFER, { state: "detached" });
    await leave(page);
  }
}

async function aPlainCopyIsRestoredWithOneClick() {
  const ways = {
    "plain-renewed": (name) => weft("renew", name),
    "plain-to-plain": (name) => replace(name, createPlain),
    "plain-to-rich": (name) => replace(name, create),
  };
  for (const [name, meanwhile] of Object.entries(ways)) {
    await createPlain(name, "\nThe price is open\n"); // a rich text begins with a line break too
    const page = await colleague("Nia", "write", name);
    await writeOffline(page, "Until May");
    await returnAfter(page, "May", () => meanwhile(name));
    await press(page, "Restore my copy", OFFER);
    await becomes(async () => (await textAtNode(name)).includes("Until May"), true);
    await leave(page);
  }
}

async function theButtonsComeAfterTheLastLineOfTheText() {
  await create("long", "The price is open\n");
  const page = await returningGuest("long", "\nMilk".repeat(12));
  const showsAll = () => page.$eval(FIELD, (field) => field.scrollHeight <= field.clientHeight &&
    field.getBoundingClientRect().bottom <= field.form.querySelector("button").getBoundingClientRect().top);
  await press(page, "Restore my copy");
  assert(await showsAll());
  await page.fill(FIELD, `${"A line that is too long for a phone. ".repeat(3)}\n`.repeat(40));
  assert(await showsAll());
  await page.setViewportSize({ width: 360, height: 640 });
  assert(await showsAll());
  await confirm(page);
  await becomes(async () => (await linesOf(page)).length, 42);
  await leave(page);
}

async function aClickBesideTheDialogKeepsTheCorrectionsButClosesAMenu() {
  await create("beside", "The price is open\n");
  const page = await returningGuest("beside");
  await page.click("#menu");
  await page.mouse.click(5, 5);
  await page.waitForSelector("#menu_card", { state: "hidden" });
  await press(page, "Restore my copy");
  await page.fill(FIELD, "Until June");
  await page.mouse.click(5, 5);
  assert(await page.isVisible(FIELD));
  await confirm(page);
  await becomes(() => markdownOf("beside"), "The price is open\n\nUntil June\n");
  await leave(page);
}

// On a phone, the dialog's button appears where that of the notice was.
async function theSecondHalfOfADoubleClickConfirmsNothing() {
  await create("double", "The price is open\n");
  const page = await returningGuest("double");
  await press(page, "Restore my copy");
  const { x, y } = await page.locator(`${DIALOG} >> text=Add to document`).boundingBox();
  await page.mouse.move(x + 20, y + 20);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  assert.deepEqual(await linesOf(page), ["The price is open"]);
  await confirm(page);
  await becomes(() => linesOf(page), ["The price is open", " until May"]);
  await leave(page);
}

await runWithTeam([
  restoringAddsTheWordsAndKeepsWhatOthersWrote,
  oneNoticeRestoresSeveralCopiesOfAPlainDocument,
  onlyTheConfirmedTextIsPublished,
  aPlainDocumentGetsExactlyTheConfirmedTextWithItsOwnLineEnds,
  theDialogKeepsItsTextWhileTheDocumentCannotBeEdited,
  theDialogAddsNothingAfterAccessHasEndedOrTheDocumentWasDeleted,
  erasingTheDocumentClosesTheDialog,
  eachWayToEndTheNoticeEndsItInAllTabsForGood,
  aLaterRefusalBringsTheNoticeBack,
  aReaderKeepsTheNoticeUntilTheyMayWrite,
  removingTheDocumentFromTheListKeepsTheNotice,
  aPersonWhoIsLetBackInSeesTheNotice,
  theNextPersonInThatBrowserSeesNothing,
  editsThatWereRefusedInTheBackgroundGetTheNoticeUnlessTheyWereDownloaded,
  theCopyOfADeletedDocumentGetsNoSuchNotice,
  aSuggestionThatARenewalLeftOutIsAddedOnlyIfConfirmed,
  codeThatARenewalLeftOutKeepsItsIndentation,
  aRichCopyIsAddedToAPlainDocumentOnlyIfConfirmed,
  aCopyThatLosesNoMarksIsRestoredWithOneClick,
  aPlainCopyIsRestoredWithOneClick,
  theButtonsComeAfterTheLastLineOfTheText,
  aClickBesideTheDialogKeepsTheCorrectionsButClosesAMenu,
  theSecondHalfOfADoubleClickConfirmsNothing,
]);
