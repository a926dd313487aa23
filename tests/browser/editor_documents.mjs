// SPDX-License-Identifier: MIT
// Finding, deleting and restoring documents in the editor, and viewing their history.
import { readFile } from "node:fs/promises";
import { nextSecond, sleep, until } from "./support/cluster.mjs";
import { gate, HELLO, NONE, READ, VIEW, WRITE } from "./support/auth_proxy.mjs";
import {
  cluster, come, CONTENT, follow, FOX, leave, meet, offline, open, rename, runWithPeople, saying, showing, somebody,
  textOf,
} from "./support/two_users.mjs";
import { expect } from "./support/tap.mjs";

async function anOpenDocumentOffersARestoreOnlyWhenTextIsMissing() {
  const page = await come(0), [node] = cluster.nodes, notices = () => page.textContent("#notices");
  await node.put("anew", "The text");
  await open(page, node, "anew");
  await page.keyboard.press("Control+End");
  const typing = page.keyboard.type(" and all that is typed at that moment", { delay: 15 });
  await until("she types", async () => (await textOf(page)).includes("all"));
  await fetch(`${node.origin}/v1/docs/anew/renew`, { method: "POST" });
  await typing;
  await until("there is a copy", async () => await page.locator("#copies_card li").count() === 1);
  await page.keyboard.type("!");
  const text = "The text and all that is typed at that moment!";
  await showing(page, text);
  await until("it goes on in the next epoch", async () => await node.text("anew") === text);
  expect(!/deleted or replaced/.test(await notices()), "all of it is there");
  await fetch(`${node.origin}/v1/docs/anew`, { method: "DELETE" });
  await node.put("anew", "Another text");
  await until("it is told", async () => /deleted or replaced/.test(await notices()));
  await page.click("text=Restore my copy");
  await until("both are there", async () =>
    ["Another text", text].sort().join("\n\n") === (await textOf(page)).split("\n\n").sort().join("\n\n"));
  await leave(page);
}

const rows = (page) => page.$$eval("#documents li", (items) => items.map((item) =>
  [...item.querySelectorAll(".name, .line, .when")].map(({ textContent }) => textContent).join("|")));

async function documentsAreFoundByNameOrTextAndOpenUnderAnyName() {
  const page = await come(0), [node, other] = cluster.nodes;
  for (const name of ["Plan", "Minutes of May", "Minutes of June"])
    await node.put(name, `# ${name}\n\n- [ ] Of ${name}`);
  await page.route("**/v1/docs?*", async (route) => { // who types is quicker than the answer
    await sleep(200); // real time
    await route.continue();
  });
  await page.goto(node.origin);
  await page.waitForSelector("#documents >> text=Plan");
  await page.fill("#wanted", "of ju");
  const june = "Minutes of June|# Minutes of June - [ ] Of Minutes of June|Just now";
  await until("one is left", async () => String(await rows(page)) === june);
  await page.fill("#wanted", "OF PLAN");
  await until("its text is searched", async () => String(await rows(page)) === "Plan|# Plan - [ ] Of Plan|Just now");
  await page.unrouteAll({ behavior: "wait" });
  await page.click("#documents a");
  await page.waitForSelector(CONTENT);
  expect(await page.textContent("#name") === "Plan", "another one is open");
  for (const name of ["..", "50 % of #1?", "Übersicht"]) {
    await page.goto(`${node.origin}/?doc=${encodeURIComponent(name)}`);
    await page.waitForSelector(CONTENT);
    expect(await page.textContent("#name") === name, name);
    await page.click(CONTENT);
    await page.keyboard.type(name);
    await until("it has arrived", async () => { // the status lags, and a late edit would reorder the list
      const { documents } = await (await node.get("/v1/docs")).json();
      return documents.some((row) => row.name === name && row.length === name.length);
    });
    await saying(page, /on 2 of 2 servers/);
  }
  const ben = await come(1);
  await ben.goto(other.origin);
  await ben.waitForSelector("#documents li:first-child .here >> text=Ada");
  await until("it says by whom", async () => (await rows(ben))[0] === "Übersicht||Ada, just now");
  await ben.hover("#documents li:first-child"); // where nothing moves
  await node.put("Latest", "x");
  await page.click("#sheet header a");
  await until("the latest comes first", async () => {
    const shown = await rows(page);
    if (!shown[0]?.startsWith("Latest|")) throw new Error(`${page.url()} lists ${shown.join("; ")}`);
    return true;
  });
  await until("she left", async () => await ben.locator("#documents li:first-child .disc").count() === 0);
  expect(/^Übersicht/.test((await rows(ben))[0]), "a row moved under the pointer");
  await ben.hover("#list h1");
  await ben.waitForSelector("#documents li:first-child >> text=Latest");
  await leave(ben);
  await page.goto(`${node.origin}/?doc=${"long".repeat(65)}`);
  await page.waitForSelector("#list_wrong >> text=too long");
  await leave(page);
}

async function aDocumentIsDeletedForEveryoneAfterConfirmation() {
  const [ada, ben] = await meet("to go"), [node] = cluster.nodes;
  await ada.keyboard.type("Not wanted");
  await showing(ben, "Not wanted");
  const ask = async () => {
    await ada.click("#delete");
    await ada.waitForSelector("#deletion >> text=Delete “to go” forever?");
  };
  await ada.click("#menu");
  await ada.click("#trash");
  await ask();
  const versions = `${node.origin}/v1/docs/to%20go/versions`;
  expect((await fetch(`${versions}?label=first`, { method: "POST" })).ok, "its version has no name");
  const height = await ada.$eval("#deletion", ({ clientHeight }) => clientHeight);
  expect(height < 400, `${height} pixels for a question`);
  await ada.keyboard.press("Enter"); // which keeps it
  expect(await node.text("to go") === "Not wanted", "it was deleted");
  await ask();
  await ada.keyboard.press("Tab");
  await ada.keyboard.press("Enter");
  await ada.waitForSelector("#list:not([hidden])");
  expect((await fetch(`${node.origin}/v1/docs/to%20go`)).status === 404, "it is there");
  expect(await ada.locator("dialog[open]").count() === 0, "a dialog is left");
  await until("Ada's list lacks it", async () => !/to go/.test(await ada.textContent("#list")));
  await ben.waitForSelector("#gone >> text=Ada deleted this document");
  expect(await ben.locator(CONTENT).count() === 0, "there is something to type in");
  await ada.click(".notice:has-text('“to go” was deleted') >> text=Restore…");
  await ada.waitForSelector("#gone >> text=This document was deleted");
  expect(await ada.locator(".notice").count() === 0, "it is said twice");
  const putBack = async (page) => {
    await page.click("#menu");
    await page.click("#copies");
    await page.click("#copies_card >> text=Restore");
  };
  await putBack(ada);
  await showing(ben, "Not wanted");
  expect(/"first"/.test(await (await fetch(versions)).text()), "it came back without its past");
  expect(await ben.locator("#gone:visible, .notice").count() === 0, "he is still asked");
  await putBack(ben);
  await ben.waitForSelector(".notice >> text=already in the document");
  expect(await textOf(ben) === "Not wanted", "it is there twice");
  await leave(ada, ben);
}

async function typingDuringADeletionDoesNotRecreateTheDocument() {
  const page = await come(1), [, node] = cluster.nodes, url = `${node.origin}/v1/docs/under-hand`;
  await open(page, node, "under-hand");
  await page.keyboard.type("All that was there");
  await saying(page, /on 2 of 2 servers/);
  const remove = async () => expect((await fetch(url, { method: "DELETE" })).ok, "it is not deleted");
  const typing = page.keyboard.type(", and what is typed at that moment by somebody quick", { delay: 10 });
  await until("she types", async () => (await textOf(page)).includes("what"));
  await remove();
  await page.waitForSelector("#gone >> text=This document was deleted");
  await typing;
  await page.keyboard.type(" \n");
  await page.keyboard.press("Control+Z");
  await sleep(300); // real time, in which a fragment would get there
  expect((await fetch(url)).status === 404, "a fragment began it anew");

  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter"); // puts it back
  const text = await until("it is back", async () => await node.text("under-hand") || false);
  expect(/^All that was there, and what/.test(text), `it is back as ${text}`);
  await showing(page, text);
  await page.keyboard.press("Control+End");
  await page.keyboard.type("!");
  await until("one writes on", async () => await node.text("under-hand") === `${text}!`);

  await remove();
  await page.waitForSelector("#gone >> text=Start over");
  await node.put("under-hand", "By somebody else");
  await showing(page, "By somebody else");
  expect(!await page.isVisible("#gone"), "the choice is there still");
  await page.waitForSelector(".notice >> text=/deleted or replaced/");

  await remove();
  await page.click("#gone >> text=Start over");
  await page.keyboard.type("Anew");
  await until("it begins anew", async () => await node.text("under-hand") === "Anew");
  expect(await page.locator(".notice").count() === 0, "one is asked again");

  await remove();
  await page.click("#gone >> text=All documents");
  await page.waitForSelector("#list:not([hidden])");
  await open(page, node, "another");
  expect(!await page.isVisible("#gone"), "another document is not there either");
  await leave(page);
}

async function reopeningADeletedDocumentAsksWhatToDoWithIt() {
  const page = await come(0), [node] = cluster.nodes, url = `${node.origin}/v1/docs/came-back`;
  const isAsked = () => page.waitForSelector("#gone >> text=This document was deleted");
  await node.put("came-back", "Some text");
  await open(page, node, "came-back");
  expect((await fetch(url, { method: "DELETE" })).ok, "it is not deleted");
  await isAsked();
  await page.reload();
  await isAsked();
  await page.keyboard.type("x");
  await sleep(300); // real time, in which it would get there
  expect((await fetch(url)).status === 404, "a letter began it anew");
  await page.click("#gone_back");
  await showing(page, "Some text");

  expect((await fetch(url, { method: "DELETE" })).ok, "it is not deleted");
  await isAsked();
  await page.reload();
  await page.click("#gone >> text=Start over");
  await offline(page, true);
  await offline(page, false);
  await saying(page, /latest version/);
  expect(!await page.isVisible("#gone"), "one is asked again");
  await page.click(CONTENT);
  await page.keyboard.type("Anew");
  await saying(page, /^Saved. Your changes/);
  await page.keyboard.press("Control+A");
  await page.keyboard.press("Delete");
  await saying(page, /^Saved. Your changes/);
  await open(page, node, "came-back");
  await sleep(300); // real time, in which the page would ask
  expect(!await page.isVisible("#gone"), "an empty text is taken for none");
  await leave(page);
}

async function typingResumesAtTheSamePlaceAfterARestore() {
  const page = await come(0), [node] = cluster.nodes, url = `${node.origin}/v1/docs/written-on`;
  const putBack = async () => {
    expect((await fetch(url, { method: "DELETE" })).ok, "it is not deleted");
    await page.click("#gone_back");
    await page.waitForSelector(`${CONTENT}:focus`);
  };
  await open(page, node, "written-on");
  await page.keyboard.type("One three");
  await saying(page, /^Saved. Your changes/);
  await putBack();
  await page.keyboard.type(" four");
  await showing(page, "One three four");
  await saying(page, /^Saved. Your changes/);
  for (let i = 0; i < "three four".length; i++) await page.keyboard.press("ArrowLeft");
  await putBack();
  await page.keyboard.type("two ");
  await showing(page, "One two three four");
  await leave(page);
}

async function undoRevertsAWholeOfflineRestore() {
  const page = await come(0), [node] = cluster.nodes;
  await node.put("apart", "Old.");
  await open(page, node, "apart");
  expect((await fetch(`${node.origin}/v1/docs/apart`, { method: "DELETE" })).ok, "it is not deleted");
  await page.click("#gone_start");
  await page.keyboard.type("New.");
  await saying(page, /^Saved. Your changes/);
  await offline(page, true);
  await page.click("#menu");
  await page.click("#copies");
  await page.click("#copies_card li:last-child >> text=Restore");
  await showing(page, "New.\n\nOld.");
  await page.keyboard.press("Control+Z");
  await showing(page, "New.");
  await offline(page, false);
  await leave(page);
}

async function aPhoneCanTypeImmediatelyAfterStartingOver() {
  const page = await somebody(FOX, { hasTouch: true, isMobile: true, viewport: { width: 390, height: 700 } });
  const [node] = cluster.nodes;
  await node.put("by-thumb", "Some text");
  await open(page, node, "by-thumb");
  expect((await fetch(`${node.origin}/v1/docs/by-thumb`, { method: "DELETE" })).ok, "it is not deleted");
  await page.tap("#gone_start");
  await page.keyboard.type("Anew");
  await until("it begins anew", async () => await node.text("by-thumb") === "Anew");
  await leave(page);
}

async function theOfflineEditorPromisesOnlyWhatItCanDo() {
  const page = await come(0), [node] = cluster.nodes;
  await node.put("far-away", "Some text");
  await open(page, node, "far-away");
  await page.click("#menu");
  await page.click("#trash");
  await until("the node knows", async () => (await (await node.get("/v1/docs/far-away/data")).json()).trashed);
  const ask = () => page.click("#delete");
  const keep = async () => {
    await page.keyboard.press("Enter");
    await page.waitForSelector("#deletion", { state: "hidden" });
  };
  await offline(page, true);
  await ask();
  await page.waitForSelector("#deletion_wrong >> text=You need to be online");
  expect(await page.isDisabled("#deletion_do"), "it can be confirmed");
  await keep();
  await offline(page, false);
  await saying(page, /^Saved/);
  await ask();
  expect(await page.isEnabled("#deletion_do") && await page.textContent("#deletion_wrong") === "", "it is refused");
  await keep();

  expect((await fetch(`${node.origin}/v1/docs/far-away`, { method: "DELETE" })).ok, "it is not deleted");
  await page.waitForSelector("#gone_text >> text=its history back for everyone");
  await offline(page, true);
  await page.waitForSelector("#gone_text >> text=you get only the text");
  await page.click("#gone_back");
  await showing(page, "Some text");
  await offline(page, false);
  await until("a node has it", async () => await node.text("far-away") === "Some text");
  await leave(page);
}

// The history's list, its rows as texts, and the text beside it.
const CHOSEN = "#past_list [aria-current]", BESIDE = "#paper .cm-editor:last-child .cm-content";
const versionsOf = (page) => page.$$eval("#past_list button", (rows) => rows.map((row) =>
  [...row.querySelectorAll("strong, .names, i, b")].map(({ textContent }) => textContent).join(" ")));
const marked = (page, kind) => page.$$eval(`${BESIDE} .${kind}`, (pieces) =>
  pieces.map(({ textContent }) => textContent).join("|"));

async function theVisibleTextCanBeDownloaded() {
  const page = await come(0), [node] = cluster.nodes;
  const download = async () => {
    const [file] = await Promise.all([page.waitForEvent("download"), (async () => {
      await page.click("#menu");
      await page.click("#download");
    })()]);
    return [file.suggestedFilename(), await readFile(await file.path(), "utf8")];
  };
  await node.put("a/b: notes", "first\r\nsecond\n");
  await open(page, node, "a/b: notes");
  expect(String(await download()) === "a-b- notes.md,first\r\nsecond\n", "another file");
  await leave(page);
}

async function editsAfterARenameUseTheNewName() {
  const page = await somebody(FOX), [node] = cluster.nodes;
  await open(page, node, "renamed");
  await offline(page, true); // so that this device alone has what she wrote before
  await page.click(CONTENT);
  await page.keyboard.insertText("By Ada. Hers");
  for (let i = 0; i < 5; i++) await page.keyboard.press("ArrowLeft");
  for (const name of ["E", "Ev", "Eve", "Eva", "Ada", "Eve"]) {
    await rename(page, name);
    await until("the caret is where it was", () => page.evaluate((content) =>
      document.activeElement.matches(content) && getSelection().focusOffset === 7, CONTENT));
  }
  await page.keyboard.insertText(" By Eve.");
  await page.keyboard.press("Control+Z");
  await showing(page, "By Ada. Hers");
  await page.keyboard.press("Control+Z");
  await page.waitForSelector("#paper .cm-placeholder");
  for (const text of ["By Ada. Hers", "By Ada. By Eve. Hers"]) {
    await page.keyboard.press("Control+Shift+Z");
    await showing(page, text);
  }
  await offline(page, false);
  await until("a node has all", async () => await node.text("renamed") === "By Ada. By Eve. Hers");
  await page.click("#history");
  await page.waitForSelector(CHOSEN);
  expect(String(await versionsOf(page)) === "Eve +2,Ada +3", String(await versionsOf(page)));
  await leave(page);
}

async function openHistory(page) {
  await page.click("#history");
  await page.waitForSelector(`${CHOSEN}:focus`);
}

async function theHistoryShowsWhatEachVersionChangedAndRestoresIt() {
  const page = await come(0), [node] = cluster.nodes;
  await open(page, node, "past");
  await page.click("#history");
  await page.waitForSelector("#past_note >> text=/No history yet/");
  await page.click("#past_close");
  await page.keyboard.insertText("First of all."); // at one moment
  await saying(page, /on 2 of 2 servers/);
  await nextSecond();
  await node.put("past", "First. Second, by another hand.");
  await showing(page, "First. Second, by another hand.");
  await openHistory(page);
  expect(String(await versionsOf(page)) === "HTTP via node-1 +4 −2,Ada +3", String(await versionsOf(page)));
  await until("the changes are marked", async () => await marked(page, "deleted") === " of all");
  expect(await marked(page, "inserted") === ". Second, by another hand", "another text is marked as new");
  expect(!await page.isVisible("#past_restore"), "the latest version can be restored");
  await page.keyboard.press("ArrowDown");
  await until("the first version is shown", async () => await page.textContent(BESIDE) === "First of all.");
  await page.hover("#past_authors >> text=Ada");
  await page.waitForSelector(`${BESIDE} .written[title=Ada]:not([style])`);
  const named = async (name, response) => {
    await page.fill("#naming_name", name);
    await page.keyboard.press("Enter");
    await page.waitForSelector(response);
  };
  await page.click("#past_label");
  await named("", "#naming_note >> text=Enter a name");
  await named("ü".repeat(129), "#naming_note >> text=That name is too long");
  await named("2026-12-30", "#naming_note >> text=could be mistaken for a date");
  await named("the beginning", "#past_list strong >> text=the beginning");
  await page.click("#past_label");
  await named("a start", "#past_list strong >> text=a start");
  const { versions } = await (await node.get("/v1/docs/past/versions")).json();
  expect(versions.map(({ label, author }) => `${label} by ${author}`).join() === "a start by Ada", "by whom?");
  await page.click("#past_named");
  expect(String(await versionsOf(page)) === "a start Ada +3", "another version is listed as named");
  await page.click("#past_restore");
  await showing(page, "First of all.");
  await page.click(".notice >> text=Undo");
  await showing(page, "First. Second, by another hand.");
  await openHistory(page);
  await page.keyboard.press("End");
  await page.click("#past_restore");
  await page.waitForSelector(".notice >> text=Undo");
  await page.keyboard.type("!");
  await until("what it would undo is the typing", async () => await page.locator(".notice").count() === 0);
  await leave(page);
}

async function historyWorksWithoutTimestampsFromANode() {
  const page = await come(0), [node] = cluster.nodes;
  const lines = Array.from({ length: 40 }, (_, i) => `Boat ${i} has to wait.`);
  for (let edits = 1; edits <= 4; edits++) { // at both nodes in turn, so that the log shows where each edit ends
    await cluster.nodes[edits % 2].put("far-past", lines.slice(0, 10 * edits).join("\n"));
    await cluster.equal("far-past");
  }
  await open(page, node, "far-past");
  await page.route(/\/times$/, (route) => route.abort());
  await openHistory(page);
  await page.waitForSelector("#past_note >> text=Without the server, versions have no dates");
  await page.waitForSelector("#past_list h3 >> text=Date unknown");
  await page.keyboard.press("ArrowRight"); // opens it: each edit is a part
  await page.waitForSelector("#past_list li li");
  await page.keyboard.press("ArrowDown");
  const isSeen = async () => {
    const { y, height } = await page.locator(`${BESIDE} .inserted`).first().boundingBox();
    const paper = await page.locator("#paper").boundingBox();
    return y > paper.y && y + height < paper.y + paper.height;
  };
  await until("what is new is on the screen", isSeen);
  await page.keyboard.press("End");
  const last = page.locator(`${BESIDE} .cm-line`).last();
  await until("it shows whole lines", async () => /wait\.$/.test(await last.textContent()));
  await page.keyboard.press("Escape");
  await page.unroute(/\/times$/);
  await leave(page);
}

async function othersSeeWhoRestoredAnEarlierVersion() {
  const [ada, ben] = await meet("gone-back");
  await ada.keyboard.insertText("First.");
  await saying(ada, /on 2 of 2 servers/);
  await showing(ben, "First.");
  await nextSecond();
  await ben.keyboard.press("Control+End");
  const his = " And ten words more, so many that they are missed by all.";
  await ben.keyboard.insertText(his);
  await showing(ada, `First.${his}`);
  await saying(ben, /on 2 of 2 servers/);
  await nextSecond(); // or he wrote and deleted it in one second, which is no change
  await openHistory(ben);
  await ben.keyboard.press("End");
  await ben.click("#past_restore");
  await showing(ada, "First.");
  await ada.waitForSelector(".notice >> text=Ben restored the version from");
  await ada.click(".notice >> text=Open history"); // it is there still
  await ada.waitForSelector(`${CHOSEN}:focus`);
  await until("his is there", async () => await marked(ada, "deleted") === his);
  await ada.keyboard.press("Escape");
  expect(await ben.locator(".notice >> text=Ben restored").count() === 0, "Ben is told of himself");
  await leave(ada, ben);
}

async function backClosesTheHistoryBeforeLeavingTheDocument() {
  const page = await come(0), [node] = cluster.nodes;
  await node.put("returned", "Some text");
  await page.goto(node.origin);
  await page.waitForSelector("#list:not([hidden])");
  await page.evaluate(follow, "/?doc=returned");
  await showing(page, "Some text");
  const isShown = (way) => page.waitForSelector("#past", { state: way ? "visible" : "hidden" });
  await page.click("#history");
  await isShown(true);
  await page.goBack();
  await isShown(false);
  await showing(page, "Some text");
  await page.goForward();
  await isShown(true);
  await page.reload();
  await isShown(true);
  await page.click("#past_close");
  await isShown(false);
  await until("its entry is left", () => page.evaluate(() => history.state === null));
  await page.goBack();
  await page.waitForSelector("#list:not([hidden])");
  await leave(page);
}

async function renewingADocumentClosesItsHistory() {
  const page = await come(0), [node] = cluster.nodes;
  await open(page, node, "renewed-past");
  await page.keyboard.type("First. ");
  await until("the node has it", async () => await node.text("renewed-past") === "First. ");
  await node.put("renewed-past", "First. Second, by another hand.");
  await showing(page, "First. Second, by another hand.");
  await page.click("#history");
  await page.waitForSelector(CHOSEN);
  expect((await fetch(`${node.origin}/v1/docs/renewed-past/renew`, { method: "POST" })).ok, "it is not renewed");
  await page.waitForSelector("#past", { state: "hidden" });
  await showing(page, "First. Second, by another hand.");
  await leave(page);
}

async function escapeClosesTheHistoryWhereverTheFocusIs() {
  const page = await come(0), [node] = cluster.nodes;
  await node.put("one-moment", "Written at once");
  await open(page, node, "one-moment");
  await page.click("#history");
  await page.waitForSelector(CHOSEN);
  await page.click("#past_label");
  await page.keyboard.press("Escape");
  await page.click(BESIDE);
  await page.keyboard.press("Control+f");
  await page.waitForSelector("#paper .cm-search");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#paper .cm-search", { state: "detached" });
  expect(await page.isVisible("#past"), "Escape closed more than the dialog and the search");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#past", { state: "hidden" });
  await page.keyboard.type(", and on");
  await showing(page, "Written at once, and on");
  await leave(page);
}

// What a node answers to who has these passes, of which each is its key with a P before it.
const aboutLinks = (rights) => (method, path, body, { host, authorization }) => {
  if (path === "/v1/docs/shared" && !rights[authorization?.slice(7)]) return { status: 403 };
  if (path === "/v1/links") return { json: { url: `http://${host}/?doc=shared#k=${JSON.parse(body).right}` } };
  if (path !== "/v1/pass") return null;
  const expires = Date.now() / 1000 + 3600;
  return { json: { pass: `P${body}`, expires, name: null, person: "", can: { shared: body } } };
};

async function aLinkGrantsItsRightsAndIsRemovedFromTheAddressBar() {
  const rights = { Pwrite: WRITE, Pread: READ, Pview: VIEW }, [node] = cluster.nodes, page = await somebody(FOX);
  const rightOf = (passes) => Math.max(...passes.map((pass) => rights[pass])) || null;
  const at = await gate(node, { rightOf, respond: aboutLinks(rights) });
  await node.put("shared", "We meet on Tuesday.");
  await page.goto(`${at.origin}/?doc=shared`);
  await page.waitForSelector("text=You need a link to open this document");
  expect(await page.isHidden("#paper") && await page.isHidden("#share"), "there is nothing to write in, or to share");
  await page.evaluate(() => (location.hash = "k=write")); // as when one pastes the link into the address bar
  await showing(page, "We meet on Tuesday.");
  expect(page.url() === `${at.origin}/?doc=shared`, page.url());
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"], { origin: at.origin });
  await page.click("#share");
  await page.click("#share_view");
  await until("it is copied", async () => await page.textContent("#share_view") === "Copied");
  const link = await page.evaluate(() => navigator.clipboard.readText());
  expect(link === `${at.origin}/?doc=shared#k=view`, link);
  await page.keyboard.press("Escape");
  await page.click(CONTENT);
  await page.keyboard.press("Control+End");
  await page.keyboard.type(" At nine.");
  await until("it is there", async () => await node.text("shared") === "We meet on Tuesday. At nine.");

  const reader = await somebody(FOX);
  await reader.addInitScript(() => new MutationObserver(() => {
    globalThis.couldShare ||= document.querySelector("#share")?.hidden === false;
  }).observe(document, { subtree: true, attributeFilter: ["hidden"] }));
  await reader.goto(link);
  await reader.waitForSelector("text=We meet on Tuesday. At nine.");
  await page.keyboard.type(" Sharp.");
  await reader.waitForSelector("text=We meet on Tuesday. At nine. Sharp.");
  expect(await reader.isDisabled("#history"), "the past is not for viewers");
  expect(!await reader.evaluate(() => globalThis.couldShare), "a viewer first saw the bar of a writer");
  const hasText = async () => (await (await reader.request.get(reader.url())).text()).includes("We meet on Tuesday");
  expect(!await hasText(), "a viewer's next visit starts with the text as writers see it");
  for (let letters = 0; letters < 7; letters++) await page.keyboard.press("Backspace");
  await reader.goto(`${at.origin}/?doc=shared#k=read`);
  await showing(reader, "We meet on Tuesday. At nine.");
  await until("the page starts with the text again", hasText);
  await reader.waitForSelector("text=Read only");
  await reader.click(CONTENT);
  await reader.keyboard.type("no");
  expect(reader.url() === `${at.origin}/?doc=shared`, reader.url());
  await reader.reload(); // the pass is kept
  await showing(reader, "We meet on Tuesday. At nine.");
  const [, ...hello] = at.received.findLast(([type]) => type === HELLO);
  expect(hello[5].includes("Pread"), "another pass");

  at.allow(READ);
  await page.waitForSelector("text=Read only");
  expect(await page.getAttribute(CONTENT, "contenteditable") === "false", "it can still be edited");
  await reader.click("#history");
  await reader.waitForSelector(CHOSEN);
  for (const pass of Object.keys(rights)) delete rights[pass];
  at.allow(NONE);
  for (const each of [page, reader]) await each.waitForSelector("text=This link no longer works.");
  for (const each of [page, reader])
    await until("the text is gone from the page", async () => !/Tuesday/.test(await textOf(each)));
  await leave(page, reader);
  at.stop();
}

await runWithPeople([
  aLinkGrantsItsRightsAndIsRemovedFromTheAddressBar,
  anOpenDocumentOffersARestoreOnlyWhenTextIsMissing,
  documentsAreFoundByNameOrTextAndOpenUnderAnyName,
  aDocumentIsDeletedForEveryoneAfterConfirmation,
  typingDuringADeletionDoesNotRecreateTheDocument,
  reopeningADeletedDocumentAsksWhatToDoWithIt,
  typingResumesAtTheSamePlaceAfterARestore,
  undoRevertsAWholeOfflineRestore,
  aPhoneCanTypeImmediatelyAfterStartingOver,
  theOfflineEditorPromisesOnlyWhatItCanDo,
  theVisibleTextCanBeDownloaded,
  editsAfterARenameUseTheNewName,
  theHistoryShowsWhatEachVersionChangedAndRestoresIt,
  backClosesTheHistoryBeforeLeavingTheDocument,
  renewingADocumentClosesItsHistory,
  escapeClosesTheHistoryWhereverTheFocusIs,
  historyWorksWithoutTimestampsFromANode,
  othersSeeWhoRestoredAnEarlierVersion,
]);
