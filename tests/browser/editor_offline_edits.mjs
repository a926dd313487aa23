// SPDX-License-Identifier: MIT
// Work away from the network is never forgotten, and the page says what this device has.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { openTab } from "./support/account.mjs";
import { TcpProxy } from "./support/tcp_proxy.mjs";
import {
  becomes, colleague, create, inspectBoth, leave, node, ready, request, runWithTeam, select, setOffline, TEXT, weft,
} from "./support/team.mjs";

const PICTURE = readFileSync(new URL("../../docs/images/editor-phone.png", import.meta.url));

const textAtNode = async (name) => (await (await request(name)).text()).trim();
const titles = (page) => page.locator("#documents .name").allTextContents();
const row = (page, title) => page.locator(`#documents a:has(.name:text-is('${title}'))`);
const linkFor = (name) => `${node.origin}/#k=${weft("link", "*", "write", "--name", name).split("#k=")[1]}`;
const hasImage = (page) => page.waitForFunction(() => document.querySelector("#paper .image img")?.naturalWidth > 0);
const endSignIn = (page) => page.evaluate(() => localStorage.setItem("weft.passes", "[]"));

// Waits until the storage says that a document has unsent edits.
const isSaved = (page, name) => becomes(() => page.evaluate(async (key) => {
  const result = (asked) => new Promise((done) => (asked.onsuccess = () => done(asked.result)));
  const found = (await indexedDB.databases()).map(async (each) => {
    const database = await result(indexedDB.open(each.name));
    const meta = await result(database.transaction("documents").objectStore("documents").get(key));
    database.close();
    return meta?.unsent;
  });
  return (await Promise.all(found)).includes(true);
}, name), true);

async function write(page, text) {
  await page.focus(TEXT);
  await page.keyboard.insertText(text);
  const name = new URL(page.url()).searchParams.get("doc");
  await isSaved(page, name);
  return name;
}

async function anOpenTabSendsTheEditsOfAClosedOneOrSaysWhyNot() {
  for (const name of ["Plan", "Draft"]) await create(name, "Monday\n");
  const list = await colleague("Ben", "write");
  await row(list, "Plan").waitFor();
  const tabs = [];
  for (const name of ["Plan", "Draft"]) tabs.push(await ready(await openTab(list, `${node.origin}/?doc=${name}`)));
  await setOffline(tabs[1], true);
  for (const tab of tabs) {
    await tab.waitForSelector("#state:text-is('Working offline')");
    await write(tab, "Not ");
    await tab.close();
  }
  await request("Draft", "", { method: "DELETE" });
  await row(list, "Plan").getByText("Not sent yet").waitFor();
  await list.click("#list_online");
  await list.mouse.move(0, 0); // rows under the pointer stay
  await becomes(() => textAtNode("Plan"), "Not Monday");
  await list.waitForSelector(".notice >> text=Your edits to “Draft” couldn't be sent. A copy is saved");
  await becomes(() => list.locator(".unsent").count(), 0);
  await inspectBoth(list, "not-sent");
  await list.click(".notice >> text=Open");
  await list.click("#gone_back");
  await becomes(() => textAtNode("Draft"), "Not Monday");
  await leave(list);
}

// With a public document, a node lets people in without credentials, and would refuse their edits for good.
async function editsWaitForTheNextSignIn() {
  weft("access grant", "anyone", "read", "public");
  await create("Birds", "nests\n");
  const page = await ready(await colleague("Cem", "write", "Birds"));
  await setOffline(page, true);
  await write(page, "Forty ");
  await endSignIn(page);
  const guest = await openTab(page, node.origin);
  await guest.click("#create");
  const name = await write(guest, "Written while signed out");
  await guest.close();
  await setOffline(page, false);
  await page.waitForSelector(".notice >> text=sign in again");
  assert.equal(await page.innerText(TEXT), "Forty nests");
  await page.close();
  await openTab(page, linkFor("Cem"));
  await becomes(() => Promise.all(["Birds", name].map(textAtNode)), ["Forty nests", "Written while signed out"]);
  await leave(page);
}

async function anotherPersonIsAskedBeforeEditsGetTheirName() {
  const page = await colleague("Finn", "write");
  await page.click("#create");
  await setOffline(page, true);
  await endSignIn(page);
  await page.goto(node.origin);
  await page.click("#create");
  const name = await write(page, "I resign");
  await page.close();
  const next = await openTab(page, linkFor("Gita"));
  await next.click("#list_online");
  await next.waitForSelector(".notice >> text=while signed out");
  assert.equal((await request(name)).status, 404);
  await next.click(".notice >> text=Send as mine");
  await becomes(() => textAtNode(name), "I resign");
  await leave(page);
}

async function imagesAndTheHistoryWorkOfflineWithoutAServiceWorker() {
  await create("Harbour", "The harbour\n");
  const page = await ready(await colleague("Dana", "write", "Harbour", { serviceWorkers: "block" }));
  const parts = (await (await fetch(`${node.origin}/sw.js`)).text()).match(/\/editor\/[\w-]+\.js/g);
  await page.waitForFunction((paths) =>
    paths.every((path) => performance.getEntriesByName(location.origin + path).length > 0), parts);
  await page.context().setOffline(true);
  await page.$eval(TEXT, (text, base64) => {
    const clipboardData = new DataTransfer(), bytes = Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0));
    clipboardData.items.add(new File([bytes], "a.png", { type: "image/png" }));
    text.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, PICTURE.toString("base64"));
  await hasImage(page);
  await page.click("#history");
  await page.waitForSelector("#past_list button");
  await leave(page);
}

async function onASilentNetworkStarredDocumentsOpenAndOthersSayThatTheyAreMissing() {
  await create("Ferry", "Nine\n");
  const [hash] = execFileSync("b2sum", ["-l", "256"], { input: PICTURE }).toString().split(" ");
  assert((await request("Ferry", `/files/${hash}`, { method: "PUT", body: PICTURE })).ok);
  await create("Ferry", `Nine\n\n![](files/${hash})\n`);
  await create("Fares", "Six euros\n");
  const way = await TcpProxy.to(node), page = await colleague("Emil", "write", "", { at: way });
  try {
    await page.getByRole("button", { name: "Menu for Ferry" }).click();
    await page.getByRole("button", { name: "Add star" }).click();
    await page.waitForFunction(() => localStorage.getItem("weft.documents").includes("kept"));
    await page.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
    await page.addInitScript(() => delete AbortSignal.timeout); // so nothing below depends on a request that fails
    way.cut();
    await page.reload();
    await becomes(() => titles(page), ["Ferry"]);
    await inspectBoth(page, "list-waiting");
    await row(page, "Ferry").click();
    await hasImage(page);
    await page.click("#history");
    await page.waitForSelector("#past_list button");
    await page.goto(`${way.origin}/?doc=Fares`);
    await page.waitForSelector("#absent");
    assert.equal(await page.locator(TEXT).count(), 0);
    await inspectBoth(page, "absent");
    way.heal();
    await page.waitForSelector(`${TEXT} >> text=Six euros`);
    await leave(page);
  } finally {
    await page.context().close();
    await way.stop();
  }
}

// Somebody selects a word and changes something offline. Then they lose their access.
async function editBeforeRevocation(person, edit) {
  await create("Offer", "Our price\n");
  const page = await ready(await colleague(person, "write", "Offer", { serviceWorkers: "block" }));
  await setOffline(page, true);
  await select(page, "price");
  await edit(page);
  await isSaved(page, "Offer");
  weft("access revoke", person);
  return page;
}

async function refusedDeletionsAndFormattingGetANotice() {
  for (const [person, key] of [["Hana", "Backspace"], ["Ivo", "Control+b"]]) {
    const page = await editBeforeRevocation(person, ({ keyboard }) => keyboard.press(key));
    await setOffline(page, false);
    await page.waitForSelector(".notice >> text=Your latest changes were not saved.");
    assert.equal(await page.locator(".notice >> text=Download").count(), 0);
    await leave(page);
  }
}

async function refusedCommentsCanBeDownloadedFromTheDocumentOrTheList() {
  for (const [person, path] of [["Jan", "/?doc=Offer"], ["Kim", "/"]]) {
    const page = await editBeforeRevocation(person, async (writer) => {
      await writer.keyboard.press("Control+Alt+m");
      await writer.getByLabel("Add a comment").fill("Too high");
      await writer.keyboard.press("Control+Enter");
    });
    await page.evaluate(() => localStorage.removeItem("weft.offline"));
    await page.close();
    const tab = await openTab(page, node.origin + path);
    const [file] = await Promise.all([tab.waitForEvent("download"), tab.click(".notice >> text=Download")]);
    assert.equal(readFileSync(await file.path(), "utf8"), "Too high");
    await leave(page);
  }
}

async function theStorageWarningEndsWhenTheStorageWorksAgain() {
  await create("Shopping", "Milk\n");
  const page = await ready(await colleague("Lea", "write", "Shopping"));
  const warning = page.locator(".notice >> text=can't store your changes");
  await page.evaluate(() => {
    const { transaction } = IDBDatabase.prototype;
    window.repairStorage = () => void (IDBDatabase.prototype.transaction = transaction);
    IDBDatabase.prototype.transaction = () => {
      throw new DOMException("closed", "InvalidStateError");
    };
  });
  await select(page, "Milk", true);
  await page.keyboard.type(" and eggs");
  await becomes(() => textAtNode("Shopping"), "Milk and eggs");
  await warning.waitFor();
  await page.evaluate(() => window.repairStorage());
  await warning.waitFor({ state: "detached" });
  await leave(page);
}

await runWithTeam([
  anOpenTabSendsTheEditsOfAClosedOneOrSaysWhyNot,
  editsWaitForTheNextSignIn,
  anotherPersonIsAskedBeforeEditsGetTheirName,
  imagesAndTheHistoryWorkOfflineWithoutAServiceWorker,
  onASilentNetworkStarredDocumentsOpenAndOthersSayThatTheyAreMissing,
  refusedDeletionsAndFormattingGetANotice,
  refusedCommentsCanBeDownloadedFromTheDocumentOrTheList,
  theStorageWarningEndsWhenTheStorageWorksAgain,
]);
