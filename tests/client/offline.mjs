// SPDX-License-Identifier: MIT
// What the client saves while offline, when a document's epoch has ended, and when storage fails.
import assert from "node:assert/strict";

import { connect, IndexedDBStore } from "../../src/web/client/index.js";
import { nextTurn, sleep, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { modules, next, sameText, synced, twoNodes, WebSocket } from "./support.mjs";

const { pair, first, second, device, stop } = await twoNodes();

// ------------------------------------------------------------------------------------------------------------- offline

async function offlineEditsSurviveARestartAndMerge() {
  const at = device(), other = await device().open("offline");
  let one = await at.open("offline");
  other.text.insert(0, "[]");
  await sameText([one], "[]");
  one.disconnect();
  for (let i = 0; i < 900; i++) { // past the rows that become one
    one.text.insert(one.text.length - 1, `${i} `);
    if (i % 2 === 0) await one.flush({ level: "kept" });
  }
  const mine = one.text.toString();
  await at.close(one);
  other.text.insert(0, "theirs ");
  other.text.insert(other.text.length, " end");
  await other.flush();

  one = await at.open("offline", { connect: false });
  assert.deepEqual([one.text.toString(), one.pending.count, one.status], [mine, 900, "disconnected"]);
  const merged = next(one, "merged"), notified = next(other, "change");
  one.connect();
  const { ranges, deleted } = await merged, text = one.text.toString();
  assert.equal(text, `theirs ${mine} end`);
  const others = ranges.map(({ index, length }) => text.slice(index, index + length));
  assert.deepEqual([others, deleted], [["theirs ", " end"], 0]);
  assert.equal((await notified).origin, "remote");
  await Promise.all([synced(one), synced(other)]);
  assert.deepEqual([other.text.toString(), one.pending.count], [text, 0]);
}

async function theLastEditsBeforeClosingAreSavedEvenDuringCompaction() {
  const here = device();
  let one = await here.open("last words", { connect: false });
  for (let i = 0; i < 401; i++) {
    one.text.insert(i, "x");
    await one.flush({ level: "kept" });
  }
  one.text.insert(0, "last ");
  await here.close(one);
  one = await here.open("last words", { connect: false });
  assert.equal(one.text.toString(), `last ${"x".repeat(401)}`);
  await here.close(one);
  const storage = await IndexedDBStore.open({ factory: here.factory });
  const left = connect(first.origin, "last words", { WebSocket, storage, modules, tabs: false, connect: false });
  left.on("error", (error) => here.errors.push(error));
  await left.destroy(); // before it was loaded
  storage.close();
  assert.deepEqual(here.errors, []);
}

async function editsMadeBeforeConnectingJoinTheCurrentEpoch() {
  const old = await device().open("reborn");
  old.text.insert(0, "old life");
  await old.flush();
  const over = next(old, "epoch");
  await fetch(`${first.origin}/v1/docs/reborn`, { method: "DELETE" });
  const { reason, recovery } = await over;
  assert.deepEqual([reason, recovery.text, old.text.toString()], ["epoch", "old life", ""]);
  old.text.insert(0, "new life");
  await old.flush();

  const at = device(), hasty = await at.open("reborn", { connect: false });
  hasty.text.insert(0, "typed at once, ");
  await hasty.flush({ level: "kept" });
  await at.close(hasty);
  const again = await at.open("reborn", { connect: false });
  again.connect(); // only now, or the node's text might arrive before the next edit
  again.text.insert(0, "and again, ");
  await until("both have all", () => old.text.length === 34 && again.text.length === 34);
  await Promise.all([synced(old), synced(again)]);
  const text = again.text.toString();
  assert(["and again, typed at once, ", "new life"].every((part) => text.includes(part)), text);
  assert.deepEqual([old.text.toString(), (await again.copies()).length], [text, 0]);
}

async function typingContinuesThroughARenewal() {
  const at = device(), one = await at.open("typed-on", { author: "Ada" }), lost = [], flushed = [];
  let typed = "The text. ", least = typed.length;
  one.text.insert(0, typed);
  await synced(one);
  one.on("epoch", ({ recovery }) => recovery !== null && lost.push(recovery.text));
  one.on("change", () => (least = Math.min(least, one.text.length)));
  for (let round = 0; round < 12; round++) {
    const renewed = fetch(`${first.origin}/v1/docs/typed-on/renew`, { method: "POST" });
    for (let key = 0; key < 12; key++) {
      const letter = "aaabcde"[(round + key) % 7];
      one.text.insert(one.text.length, letter);
      typed += letter;
      if (key % 4 === round % 4) await sleep(round % 3); // real time: keys race with the node's renewal
    }
    flushed.push(one.flush());
    assert((await renewed).ok);
    if (round % 4 === 3) await synced(one);
  }
  await Promise.all(flushed);
  await synced(one);
  one.disconnect(); // so that this edit is certain to be reapplied, and stays in the history that undo needs
  one.text.insert(one.text.length, "!");
  typed += "!";
  assert((await fetch(`${first.origin}/v1/docs/typed-on/renew`, { method: "POST" })).ok);
  one.connect();
  await synced(one);
  assert.deepEqual([one.text.toString(), await first.text("typed-on"), lost, least], [typed, typed, [], 10]);
  one.undo.undo();
  await synced(one);
  assert(typed.startsWith(one.text.toString()) && one.text.length < typed.length);
  assert.deepEqual(at.errors, []);
}

const ROUNDS = 6;
const AT_ONCE_MS = 150; // nodes wait 250 ms for a rival renewal before they notify their clients

// Renews a document at each of the nodes. Returns whether these were renewals of the same epoch, at the same moment.
async function renewAt(nodes, name) {
  const start = performance.now();
  const responses = await Promise.all(nodes.map(({ origin }) =>
    fetch(`${origin}/v1/docs/${name}/renew`, { method: "POST" })));
  const inTime = performance.now() - start < AT_ONCE_MS;
  assert(responses.every(({ ok }) => ok));
  const generations = await Promise.all(responses.map(async (each) => (await each.json()).epoch.slice(0, 16)));
  return nodes.length === 1 || inTime && new Set(generations).size === 1;
}

// Each writes on into a line of its own, letters that nobody else writes.
// Plays rounds from `firstRound` to the last. If several nodes were to renew at once, but the machine was too busy for
// that, it stops and returns that round. Otherwise it returns ROUNDS.
async function typeWhileNodesRenew(name, renewing, firstRound = 0) {
  const pages = [], notified = [], typed = ["", "", "", ""];
  for (const nodes of [first, first, second, second]) pages.push(await device(nodes).open(name));
  const text = () => typed.map((letters, index) => `${index}${letters}\n`).join("");
  pages[0].text.insert(0, text());
  await sameText(pages, text());
  await Promise.all(pages.map((page) => synced(page)));
  for (const page of pages) page.on("epoch", ({ recovery }) => notified.push(recovery?.text ?? null));
  for (let round = firstRound, letter = 0x4e00; round < ROUNDS; round++) {
    let renewed = null;
    for (let key = 0; key < 25; key++) {
      if (key === 2 * round + 5) renewed = renewAt(renewing(round), name);
      for (const [index, page] of pages.entries()) {
        const written = String.fromCharCode(letter++);
        page.text.insert(page.text.toString().indexOf("\n", page.text.toString().indexOf(index)), written);
        typed[index] += written;
        if ((key + index) % 3 === 0) await sleep(round % 3); // real time: keys race with the nodes' renewal
      }
    }
    if (!await renewed) return round;
    await until("all heard of it", () => notified.length === 4 * (round - firstRound + 1));
    await sameText(pages, text());
    await Promise.all(pages.map((page) => synced(page)));
    assert.deepEqual(notified, Array(4 * (round - firstRound + 1)).fill(null));
  }
  return ROUNDS;
}

async function severalPeopleKeepTypingThroughARenewal() {
  await typeWhileNodesRenew("typed-by-all", (round) => [pair.nodes[round % 2]]);
}

async function typingContinuesWhenTwoNodesRenewAtOnce() {
  let round = 0;
  for (let attempt = 0; attempt < 8 && round < ROUNDS; attempt++)
    round = await typeWhileNodesRenew(`renewed-twice-${attempt}`, () => pair.nodes, round);
  if (round === 0) return "this machine is too busy for two nodes to renew at once";
}

async function offlineEditsCarryOverWhenALongDocumentIsRenewed() {
  const one = await device().open("long-renewed"), text = "a line of a long text\n".repeat(200000);
  await first.put("long-renewed", text);
  await until("it has the text", () => one.text.length === text.length);
  await synced(one);
  one.disconnect();
  one.text.insert(0, "> ");
  assert((await fetch(`${first.origin}/v1/docs/long-renewed/renew`, { method: "POST" })).ok);
  const over = next(one, "epoch");
  one.connect();
  assert((await over).recovery === null);
  await synced(one);
  assert(one.text.toString() === `> ${text}`);
}

async function deletedTextStaysDeletedWhenTheNewDocumentStartsTheSameWay() {
  const one = await device().open("template"), url = `${first.origin}/v1/docs/template`;
  one.text.insert(0, "A template. ");
  one.text.insert(12, "Filled in.");
  await synced(one);
  one.disconnect();
  await fetch(url, { method: "DELETE" });
  await fetch(url, { method: "PUT", headers: { "If-None-Match": "*" }, body: "A template. " });
  const over = next(one, "epoch");
  one.connect();
  assert.equal((await over).recovery.text, "A template. Filled in.");
  await synced(one);
  assert.deepEqual([one.text.toString(), one.pending.replicated], ["A template. ", 0]);
}

async function anEpochThatEndedWhileOfflineBecomesARecoveryCopy() {
  const at = device(), gone = await at.open("ended");
  gone.text.insert(0, "kept by all");
  await synced(gone);
  gone.disconnect();
  gone.text.insert(0, "written offline, ");
  await fetch(`${first.origin}/v1/docs/ended`, { method: "DELETE" });
  await first.put("ended", "another text");
  const notified = next(gone, "epoch");
  gone.connect();
  assert.equal((await notified).recovery.text, "written offline, kept by all");
  await sameText([gone], "another text");
  await synced(gone);
  const [copy, ...more] = await gone.copies();
  assert.deepEqual([copy.text, copy.reason, more.length], ["written offline, kept by all", "epoch", 0]);
  await at.close(gone);
  const again = await at.open("ended", { connect: false });
  assert.equal(again.text.toString(), "another text");
  assert.equal((await again.copies()).length, 1);
  await again.forgetCopy(copy.key);
  assert.equal((await again.copies()).length, 0);
}

async function editsByAnotherPageInAnEndedEpochGoToACopy() {
  const at = device(), open = () => at.open("two-lives", { tabs: true }), one = await open(), two = await open();
  one.text.insert(0, "shared");
  await sameText([two], "shared");
  await Promise.all([synced(one), synced(two)]);
  two.disconnect();
  const over = next(one, "epoch");
  await fetch(`${first.origin}/v1/docs/two-lives`, { method: "DELETE" });
  await over;
  assert.equal((await one.copies()).length, 1);
  two.text.insert(6, ", and more");
  await two.flush({ level: "kept" });
  two.text.insert(16, " and more");
  await at.close(two);
  await at.close(one);
  const again = await at.open("two-lives");
  await synced(again);
  assert.deepEqual((await again.copies()).map(({ text }) => text), ["shared", "shared, and more and more"]);
}

async function aPageKeepsSavingAfterItFindsEditsFromAnEndedEpoch(tabs = true) {
  const name = `three-lives-${tabs}`, at = device(), open = () => at.open(name, { tabs });
  const one = await open(), two = await open();
  one.text.insert(0, "shared");
  await sameText([two], "shared");
  await Promise.all([synced(one), synced(two)]);
  two.disconnect();
  const over = next(one, "epoch");
  await fetch(`${first.origin}/v1/docs/${name}`, { method: "DELETE" });
  await over;
  one.text.insert(0, "another life");
  await synced(one);
  for (const text of [", and more", " and more"]) { // a row each
    two.text.insert(two.text.length, text);
    await two.flush({ level: "kept" });
  }
  await Promise.all([at.close(one), at.close(two)]);
  const again = await at.open(name, { connect: false });
  again.text.insert(0, "still ");
  await again.flush({ level: "kept" });
  assert.deepEqual((await again.copies()).map(({ text }) => text), ["shared", "shared, and more and more"]);
  await at.close(again);
  assert.equal((await at.open(name, { connect: false })).text.toString(), "still another life");
  assert.deepEqual(at.errors, []);
}

async function aPageThatMissedTheEndOfAnEpochHasAllItsEditsInACopy() {
  await aPageKeepsSavingAfterItFindsEditsFromAnEndedEpoch(false);
}

async function editsSavedByAnotherPageStayInTheirOwnEpoch() {
  const at = device(), early = await at.open("of-its-epoch", { connect: false }), one = await at.open("of-its-epoch");
  one.text.insert(0, "once");
  await synced(one);
  await one.flush({ level: "kept" });
  early.storage.append = () => Promise.reject(new Error("full")); // then all is put together, with what others kept
  early.text.insert(0, "early, ");
  await until("it has what the other one kept", () => early.text.toString().includes("once"));
  const text = early.text.toString();
  await at.close(one);
  await fetch(`${first.origin}/v1/docs/of-its-epoch/renew`, { method: "POST" });
  early.connect();
  await synced(early);
  assert.deepEqual([early.text.toString(), await first.text("of-its-epoch")], [text, text]);
  assert((await early.copies())[0].text.includes("early, "));
}

// ------------------------------------------------------------------------------------------------------------- storage

async function failingStorageIsReportedAndCatchesUpWhenItRecovers() {
  const at = device(), one = await at.open("quota");
  one.text.insert(0, "kept ");
  await one.flush({ level: "kept" });
  const { storage } = one, { append, replace } = storage;
  storage.append = storage.replace = async () => {
    throw new DOMException("The quota has been exceeded.", "QuotaExceededError");
  };
  one.disconnect();
  one.text.insert(5, "refused ");
  await assert.rejects(() => one.flush({ level: "kept" }), /not_saved/);
  one.text.insert(13, "as well ");
  assert.deepEqual([at.errors[0].reason, one.pending.kept, one.persisted], ["not_saved", false, false]);
  Object.assign(storage, { append, replace });
  await until("it is tried again by itself", () => one.pending.kept);
  one.text.insert(21, "and on");
  await at.close(one);
  const again = await at.open("quota", { connect: false });
  assert.equal(again.text.toString(), "kept refused as well and on");
}

async function fullStorageFreesSpaceByEvictingAnOldDocument() {
  const at = device(), old = await at.open("long-ago");
  old.text.insert(0, "on the node");
  const meta = async () => (await old.storage.load("long-ago")).meta;
  await until("it is known to be on the node", async () => (await meta())?.version?.length > 1);
  await old.storage.append("long-ago", [], { ...await meta(), used: 0 });
  await at.close(old);
  const one = await at.open("full", { connect: false }), { storage } = one;
  for (const method of ["append", "replace"]) {
    const call = storage[method].bind(storage);
    storage[method] = async (name, ...others) => {
      if (name === "full" && (await storage.names()).includes("long-ago"))
        throw new DOMException("The quota has been exceeded.", "QuotaExceededError");
      return call(name, ...others);
    };
  }
  one.text.insert(0, "kept");
  await one.flush({ level: "kept" });
  assert.deepEqual([at.errors, await storage.names()], [[], ["full"]]);
  assert.equal((await at.open("long-ago")).name, "long-ago");
  await until("the node still has it", () => [...at.documents].at(-1).text.toString() === "on the node");
}

async function anEvictedOpenDocumentIsSavedAgainOnTheNextEdit() {
  const at = device(), one = await at.open("asleep", { connect: false });
  one.text.insert(0, "before ");
  await one.flush({ level: "kept" });
  await one.storage.replace("asleep", () => ({ meta: null, rows: [] })); // by another page, as makeRoom() does
  one.text.insert(7, "and after");
  await one.flush({ level: "kept" });
  await at.close(one);
  assert.equal((await at.open("asleep", { connect: false })).text.toString(), "before and after");
}

async function everythingIsSavedAgainAfterTheUserClearsStorage() {
  const at = device(), one = await at.open("cleared", { connect: false });
  one.text.insert(0, "written before ");
  await one.flush({ level: "kept" });
  await new Promise((done) => (at.factory.deleteDatabase("weft").onsuccess = done));
  one.text.insert(15, "and after");
  await until("it is kept", () => one.pending.kept);
  await at.close(one);
  assert.equal((await at.open("cleared", { connect: false })).text.toString(), "written before and after");
}

async function pagesOnOneDeviceStayInSyncWithoutANode() {
  const at = device(), options = { tabs: true, connect: false };
  const one = await at.open("tabs", options), two = await at.open("tabs", options);
  for (const letter of "eno") one.text.insert(0, letter);
  await sameText([two], "one");
  two.text.insert(3, " two");
  await sameText([one, two], "one two");
  const late = await at.open("tabs", options);
  await sameText([late], "one two");
  await Promise.all([one, two, late].map((page) => page.flush({ level: "kept" }))); // each saves its own edits
  assert.equal((await at.open("tabs", { connect: false })).pending.count, 4);
  for (let i = 0; i < 450; i++) {
    [one, two, late][i % 3].text.insert(0, `${i} `);
    if (i % 10 === 0) await nextTurn();
  }
  await until("all are equal", () => one.text.toString() === two.text.toString() &&
    one.text.toString() === late.text.toString() && one.text.toString().match(/\d+ /g).length === 450);
  const text = one.text.toString();
  for (const each of [one, two, late]) await at.close(each);
  const again = await at.open("tabs", options);
  assert.equal(again.text.toString(), text);
  assert.equal(again.pending.count, 454);
  again.connect();
  await synced(again);
  assert.deepEqual([await first.text("tabs"), again.pending.count], [text, 0]);
}

async function editsThatOnePageFailedToSaveStayPendingInAnother() {
  const at = device(), [one, two] = [await at.open("heard", { tabs: true }), await at.open("heard", { tabs: true })];
  const meta = async () => (await two.storage.load("heard")).meta;
  one.text.insert(0, "on the node");
  await until("it is known to be on the node", async () => two.synced && (await meta())?.version?.length > 1);
  for (const each of [one, two]) each.disconnect();
  one.storage.append = one.storage.replace = () => Promise.reject(new Error("gone"));
  one.text.insert(0, "not ");
  await sameText([two], "not on the node");
  await at.close(one);
  for (let time = 0; time < 2; time++) { // all is kept anew
    const { append } = two.storage;
    two.storage.append = () => Promise.reject(new Error("refused"));
    two.text.insert(0, "!");
    await two.flush({ level: "kept" }).catch(() => {});
    two.storage.append = append;
    await two.flush({ level: "kept" });
  }
  await two.storage.append("heard", [], { ...await meta(), used: 0 });
  await two.storage.makeRoom("another", 1);
  await at.close(two);
  const again = await at.open("heard", { connect: false });
  assert.deepEqual([again.text.toString(), again.pending.count], ["!!not on the node", 3]);
}

async function editsUnderTwoNamesStayPendingInThePageThatReceivesThem() {
  const at = device(), options = { tabs: true, connect: false }, one = await at.open("two-names", options);
  one.storage.append = one.storage.replace = () => Promise.reject(new Error("gone"));
  for (const name of ["Ada", "Eve"]) {
    one.author = name;
    one.text.insert(0, `${name} `);
  }
  const two = await at.open("two-names", options);
  await sameText([two], "Eve Ada ");
  await two.flush({ level: "kept" });
  for (const each of [one, two]) await at.close(each);
  const again = await at.open("two-names", options);
  assert.deepEqual([again.text.toString(), again.pending.count], ["Eve Ada ", 2]);
}

async function aDestroyedDocumentSaysSoAndClosesItsConnection() {
  const at = device(), one = await at.open("destroyed"), notified = [];
  await synced(one);
  for (const event of ["synced", "pending", "presence", "status"])
    one.on(event, () => one.destroyed && notified.push(event)); // who listens asks for a text that is gone
  one.disconnect();
  one.text.insert(0, "x");
  const waiting = assert.rejects(one.flush(), /destroyed/);
  await nextTurn();
  one.connect();
  await at.close(one);
  await waiting;
  await one.destroy();
  assert.deepEqual(notified, []);
  assert.throws(() => one.text.insert(0, "y"), /destroyed/);
  await assert.rejects(() => one.flush(), /destroyed/);
  assert.equal(one.status, "disconnected");
  const nowhere = connect(first.origin, "nowhere", { WebSocket, storage: false, modules: "file:///nowhere/" });
  await assert.rejects(nowhere.ready);
  await nowhere.destroy();
}

await run([
  offlineEditsSurviveARestartAndMerge,
  theLastEditsBeforeClosingAreSavedEvenDuringCompaction,
  editsMadeBeforeConnectingJoinTheCurrentEpoch,
  typingContinuesThroughARenewal,
  severalPeopleKeepTypingThroughARenewal,
  typingContinuesWhenTwoNodesRenewAtOnce,
  offlineEditsCarryOverWhenALongDocumentIsRenewed,
  deletedTextStaysDeletedWhenTheNewDocumentStartsTheSameWay,
  anEpochThatEndedWhileOfflineBecomesARecoveryCopy,
  editsByAnotherPageInAnEndedEpochGoToACopy,
  aPageKeepsSavingAfterItFindsEditsFromAnEndedEpoch,
  aPageThatMissedTheEndOfAnEpochHasAllItsEditsInACopy,
  editsSavedByAnotherPageStayInTheirOwnEpoch,
  failingStorageIsReportedAndCatchesUpWhenItRecovers,
  fullStorageFreesSpaceByEvictingAnOldDocument,
  anEvictedOpenDocumentIsSavedAgainOnTheNextEdit,
  everythingIsSavedAgainAfterTheUserClearsStorage,
  pagesOnOneDeviceStayInSyncWithoutANode,
  editsThatOnePageFailedToSaveStayPendingInAnother,
  editsUnderTwoNamesStayPendingInThePageThatReceivesThem,
  aDestroyedDocumentSaysSoAndClosesItsConnection,
], { eachMs: 120000 });
await stop();
