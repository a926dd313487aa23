// SPDX-License-Identifier: MIT
// The list of somebody who has opened several links, and the requests that it takes.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { launch, there } from "./support/browser.mjs";
import { Cluster, env, slow, until } from "./support/cluster.mjs";
import { Issuer } from "./support/oidc_provider.mjs";
import { run } from "./support/tap.mjs";
import { becomes, inspectBoth, leave } from "./support/team.mjs";

const ALL = ["all/menu", "contract", "offer", "plan"];
const POLL = ["docs", "docs for me", "folders"];
const LOAD = ["cluster/members", ...POLL];

const issuer = new Issuer();
let browser, cluster, node, manager;

const weft = (command, words) => execFileSync(process.env.WEFT_BINARY,
  [...command.split(" "), node.data, ...words.split(" ")], { stdio: "pipe", env }).toString().trim();
const keyOf = (words) => weft("link", words).split("#k=")[1];
const request = (path, method, body, type = "application/json") =>
  fetch(`${node.origin}/v1/${path}`, { method, body, headers: { Authorization: manager, "Content-Type": type } });
const put = (name) => request(`docs/${encodeURIComponent(name)}?rich=1`, "PUT", `Pear ${name}`, "text/markdown");
const linkTo = async (document) =>
  (await (await request("links", "POST", JSON.stringify({ document, right: "write" }))).json()).url.split("#k=")[1];

async function start() {
  await issuer.listen();
  issuer.renewals = 1; // so that tokens last for an hour
  cluster = await Cluster.start(1, { options: ["--auth-issuer", issuer.url, "--auth-client", "weft",
    "--auth-scopes", "openid profile roles", "--auth-groups-claim", "roles"] });
  [node] = cluster.nodes;
  await issuer.serve(node.origin);
  await node.kill(); // if it has asked the login too early, it would wait for half a minute
  await node.start();
  manager = `Bearer ${keyOf("* manage")}`;
  weft("access grant", "group:staff write all/*");
  for (const name of ALL) await put(name);
  await until("the node knows the login's endpoints", async () =>
    (await fetch(node.origin)).headers.get("Content-Security-Policy").includes(issuer.tokenOrigin));
  browser = await launch();
}

// Signs in with a link or, without one, with the login. page.sent has its requests for lists, by what they ask for.
async function enter(key) {
  const page = await (await browser.newContext({ serviceWorkers: "block" })).newPage();
  Object.assign(page, { errors: [], sent: [] });
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.on("request", (each) => {
    const { pathname, searchParams } = new URL(each.url());
    if (!/^\/v1\/(docs|folders|colleagues|shards|cluster)/.test(pathname)) return;
    const detail = searchParams.has("for_me") ? " for me" : ` ${searchParams.get("prefix") ?? ""}`;
    page.sent.push((pathname.slice("/v1/".length) + detail).trim());
  });
  await page.addInitScript("setInterval = () => 1; delete AbortSignal.timeout"); // no polls and no timeouts
  page.setDefaultTimeout(60000 * slow);
  issuer.who = { sub: "anna", name: "Anna", roles: ["staff"] };
  await page.goto(node.origin + (key ? `/#k=${key}` : ""), { waitUntil: "commit" });
  await page.waitForSelector("#list .sign_out");
  await page.waitForSelector("#documents li[data-name]");
  await page.waitForFunction(() => localStorage.getItem("weft.nodes"));
  return page;
}

const listed = (page) => page.$$eval("#documents li", (all) => all.map((each) => each.dataset.name).sort());
const lists = (page, names) => becomes(() => listed(page), [...names].sort());
const takeSent = (page) => page.sent.splice(0).sort();

async function choose(page, name, action) {
  await page.click(`[data-name="${name}"] button`);
  await page.click(`dialog.menu[open] >> text=${action}`);
}

const answer = (page, label) => page.click(`dialog.centered[open] button:text-is("${label}")`);

// Loads the list, as if the user had opened some links before. Resolves to its requests; the last is for the members.
async function load(page, keys = []) {
  await page.goto(`${node.origin}/v1/login`); // the same storage, without the page
  await page.evaluate((passes) => {
    localStorage["weft.passes"] = JSON.stringify([...JSON.parse(localStorage["weft.passes"] ?? "[]"), ...passes]);
  }, keys.map((pass) => ({ pass })));
  takeSent(page);
  await page.goto(node.origin);
  await until("the list has loaded", () => page.sent.includes("cluster/members") && page.sent.includes("docs for me"));
  return takeSent(page);
}

// Resolves to the requests of a poll at a certain time.
async function poll(page, time) {
  await page.clock.setFixedTime(time);
  await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await until("the poll has ended", () => page.sent.includes("docs for me"));
  return takeSent(page);
}

async function everybodyFindsTheDocumentsOfAllLinksAndAsksForNoMore() {
  const further = ["docs contract", "docs plan"];
  for (const [who, key, own, asked] of [
    ["a guest", await linkTo("offer"), ["offer"], further],
    ["a member", null, ["all/menu"], further],
    ["a teammate", keyOf("* write --name Berta"), ALL, []],
    ["a manager", keyOf("* manage"), ALL, []],
  ]) {
    const page = await enter(key), now = Date.now();
    await page.clock.setFixedTime(now);
    assert.deepEqual(await load(page, key ? [key] : []), LOAD, `${who}, who has opened no other link`);
    await lists(page, own);
    assert.deepEqual(await poll(page, now), POLL, `${who} polls`);
    const [contract, plan] = [await linkTo("contract"), await linkTo("plan")];
    const check = who === "a teammate" ? ["docs"] : []; // once, whether her own link still works
    assert.deepEqual(await load(page, [contract, plan, plan]), [...LOAD, ...asked, ...check].sort(),
      `${who} with links`);
    await lists(page, new Set([...own, "contract", "plan"]));

    weft("access revoke", "--links plan");
    assert.deepEqual(await poll(page, now + 29000), POLL, `${who} with links polls`);
    await lists(page, new Set([...own, "contract", "plan"]));
    assert.deepEqual(await poll(page, now + 30000), [...POLL, ...asked].sort(), `${who} polls after 30 s`);
    await lists(page, new Set([...own, "contract"]));
    await leave(page);
  }
}

async function searchStarsTrashAndLinkingWorkAfterTheFirstLinkHasEnded() {
  await put("draft");
  const page = await enter(await linkTo("draft"));
  await load(page, [await linkTo("contract"), await linkTo("plan")]);
  for (const name of ["draft", "plan"]) await choose(page, name, "Add star");
  weft("access revoke", "--links draft");
  await page.reload();
  await lists(page, ["contract", "plan"]);
  await page.click("#tab_me");
  await page.waitForSelector("text=Nothing for you right now");
  await page.click("#tab_starred");
  await lists(page, ["plan"]);
  await page.click("#tab_all");
  await choose(page, "contract", "Move to trash");
  await answer(page, "Move to trash");
  await lists(page, ["plan"]);
  await page.click("#tab_trash");
  await choose(page, "contract", "Restore");
  await lists(page, []);
  await page.click("#tab_all");
  await page.fill("#wanted", "pear contract");
  await lists(page, ["contract"]);
  await page.click("#documents a");
  await page.press("#paper .text[contenteditable=true]", "Control+k");
  await becomes(() => page.locator("#choices [role=option]").allInnerTexts(), ["plan"]);
  await leave(page);
}

async function aSlowOrFailingLinkHidesNoOtherRow() {
  const page = await enter(await linkTo("offer"));
  await load(page, [await linkTo("contract"), await linkTo("plan")]);
  for (const [name, query] of [["plan", /docs\?prefix=plan/], ["offer", /docs\?(?!prefix)/]]) {
    const held = [], others = ["contract", "offer", "plan"].filter((each) => each !== name);
    await page.route(query, (route) => held.push(route));
    await page.fill("#wanted", name === "plan" ? "pear" : "pea"); // no title has this, so only a node finds it
    await until("the request is held", () => held.length > 0);
    await lists(page, others);
    await held[0].fulfill({ status: 500 });
    await page.unroute(query);
    await page.waitForSelector("#list_note >> text=some documents may be missing");
    await lists(page, others);
  }
  await leave(page);
}

async function furtherLinksTakeNothingAwayFromTheFirst() {
  for (const name of ["team/budget", "team/old", "other"]) {
    await put(name);
    await request(`docs/${encodeURIComponent(name)}/data`, "PATCH", JSON.stringify({ title: name.slice(-6) }));
  }
  await request("docs/other/data", "PATCH", JSON.stringify({ title: "budget" }));
  const page = await enter(keyOf("team/* view")), now = Date.now();
  await page.clock.setFixedTime(now);
  await load(page, [await linkTo("other"), await linkTo("team/old")]);
  await lists(page, ["other", "team/budget", "team/old"]);
  await request("docs/team%2Fold/data", "PATCH", JSON.stringify({ trashed: true }));
  await poll(page, now + 1000);
  await lists(page, ["other", "team/budget"]);

  await page.goto(`${node.origin}/?title=budget`);
  await page.waitForURL(/doc=team/);
  let release; // a click while the list loads does not stop a wiki link
  const clicked = new Promise((done) => (release = done));
  await page.route(/v1\/docs\?/, (route) => clicked.then(() => route.continue()));
  await page.goto(`${node.origin}/?title=budget`);
  await page.click("#wanted");
  await page.waitForURL(/search=budget/);
  release();
  await page.waitForURL(/doc=team/);
  await page.unrouteAll();
  await page.route(/docs\?(?!prefix)/, (route) => route.fulfill({ status: 503 }));
  await page.goto(node.origin);
  await page.waitForSelector("#list_note >> text=some documents may be missing");
  await page.waitForSelector("[data-name='team/budget']");
  await page.unrouteAll();

  await page.route(/docs\?prefix=other/, () => {}); // it never answers
  await page.fill("#wanted", "pear budget");
  await page.press("#wanted", "Enter");
  await page.waitForURL(/doc=team/);
  await leave(page);
}

async function theListSaysWhenOlderLinksAreLeftOut() {
  const names = Array.from({ length: 51 }, (_, index) => `part-${100 + index}`);
  await Promise.all(names.map(put));
  const keys = await Promise.all(names.map(linkTo)), page = await enter(await linkTo("offer"));
  await load(page, keys.slice(0, 50));
  await page.click("#more");
  await lists(page, ["offer", ...names.slice(0, 50)]);
  await becomes(() => page.textContent("#list_note"), "");
  await load(page, keys.slice(50));
  await page.waitForSelector("#list_note >> text=older links are left out");
  await page.fill("#wanted", "part");
  await lists(page, names.slice(1));
  await leave(page);
}

const MARK = "From a shared link", REMOVE = "Remove from my list", TEXT = "#paper .text[contenteditable=true]";

// The rows in their order. A star follows the name of each that is marked.
const shows = (page, rows) => becomes(() => page.$$eval("#documents li", (all, mark) =>
  all.map((each) => each.dataset.name + (each.innerText.includes(mark) ? "*" : "")), MARK), rows);
const read = async (name, part) => (await request(`docs/${encodeURIComponent(name)}${part}`, "GET")).text();
const isTrashed = async (name) => (await read(name, "/data")).includes("trashed");
const hasLinkTo = (page, pattern) =>
  page.evaluate((key) => Object.values(localStorage).some((value) => value.includes(key)), `"can":{"${pattern}"`);

async function create(name, title) {
  await put(name);
  await request(`docs/${encodeURIComponent(name)}/data`, "PATCH", JSON.stringify({ title }));
}

// Opens a document, and waits until this device has it.
async function open(page, name, key) {
  await page.goto(`${node.origin}/v1/login`); // or only the fragment might change
  await page.goto(`${node.origin}/?doc=${name}${key ? `#k=${key}` : ""}`);
  await page.waitForSelector(`${TEXT} >> text=Pear ${name}`);
  await page.waitForFunction((wanted) => localStorage["weft.listed"]?.includes(`"${wanted}"`), name);
  await until("the device has the document", () => page.evaluate(async (wanted) => {
    const done = (asked) => new Promise((resolve) => (asked.onsuccess = () => resolve(asked.result)));
    let count = 0;
    for (const each of await indexedDB.databases()) {
      const database = await done(indexedDB.open(each.name));
      if (database.objectStoreNames.contains("rows"))
        count += await done(database.transaction("rows").objectStore("rows").index("name").count(wanted));
      database.close();
    }
    return count > 0;
  }, name));
}

async function search(page, words, { isOffline = false } = {}) {
  await page.evaluate((value) => (localStorage["weft.offline"] = value), isOffline);
  await page.goto(`${node.origin}/?search=${words}`);
}

// These pages have no timers, so this starts the rounds of the background sync.
const syncUntil = (page, what, condition) =>
  until(what, () => page.evaluate(() => dispatchEvent(new Event("online"))).then(condition));

async function aSharedDocumentIsMarkedAndComesAfterYourOwn() {
  await create("all/fig", "Fig");
  await create("their-fig", "Fig");
  for (const key of [null, keyOf("all/* write --name Cem")]) {
    const page = await enter(key);
    await open(page, "all/fig", await linkTo("all/fig")); // a link to their own document changes nothing
    await open(page, "their-fig", await linkTo("their-fig"));
    for (const isOffline of [true, false, true]) { // at first, no node has listed theirs
      await search(page, "fig", { isOffline });
      await shows(page, ["all/fig", "their-fig*"]);
    }
    await search(page, "fig");
    for (const name of ["all/fig", "their-fig"]) await choose(page, name, "Add star");
    await page.goto(`${node.origin}/?tab=starred`);
    await shows(page, ["their-fig*", "all/fig"]);
    await inspectBoth(page, "shared-rows");
    await open(page, "all/menu");
    await page.press(TEXT, "Control+k");
    await becomes(() => page.locator("#choices [role=option]").allInnerTexts(), ["Fig", `Fig\n${MARK}`]);
    await leave(page);
  }

  const guest = await enter(await linkTo("all/fig"));
  await load(guest, [await linkTo("their-fig")]);
  await shows(guest, ["their-fig", "all/fig"]);
  await leave(guest);
}

async function anExpiredLinksDocumentStaysMarkedOffline() {
  for (const name of ["all/sloe", "their-sloe"]) await create(name, "Sloe");
  const page = await enter(null);
  await open(page, "all/sloe");
  await open(page, "their-sloe", await linkTo("their-sloe"));
  await search(page, "sloe");
  await shows(page, ["all/sloe", "their-sloe*"]);
  await page.evaluate(() => (localStorage["weft.passes"] = JSON.stringify(
    JSON.parse(localStorage["weft.passes"]).map((pass) => ({ ...pass, expires: 1 })))));
  await search(page, "sloe", { isOffline: true });
  await shows(page, ["all/sloe", "their-sloe*"]);
  await leave(page);
}

async function linksTakeNeitherEnterNorThePage() {
  await create("all/notes", "Kiwi");
  await Promise.all(Array.from({ length: 52 }, (_, index) => create(`kiwi/${index}`, "Kiwi")));
  const page = await enter(null);
  await load(page, [keyOf("kiwi/* write")]);
  await search(page, "kiwi");
  await becomes(() => page.locator("#documents li[data-name]").count(), 50);
  await page.press("#wanted", "Enter");
  await page.waitForURL(/doc=/);
  assert.equal(new URL(page.url()).searchParams.get("doc"), "all/notes");
  await leave(page);
}

async function removingForgetsAllLinksToADocument() {
  for (const name of ["lime", "limes/1", "limes/2"]) await create(name, "Lime");
  for (const first of [null, await linkTo("offer")]) {
    const page = await enter(first), key = await linkTo("lime");
    await open(page, "limes/2", keyOf("limes/* write"));
    await open(page, "lime", key);
    await load(page, [keyOf("lime view")]);
    await search(page, "lime");
    await choose(page, "lime", REMOVE);
    await lists(page, ["limes/1", "limes/2"]);
    await page.click("#notices >> text=Undo");
    await lists(page, ["lime", "limes/1", "limes/2"]);

    await choose(page, "limes/1", REMOVE);
    await page.waitForSelector("dialog[open] >> text=also covers other documents");
    await answer(page, "Cancel");
    await choose(page, "limes/1", REMOVE);
    await answer(page, "Remove");
    await lists(page, ["lime"]);

    await search(page, "lime", { isOffline: true });
    await lists(page, ["lime"]);
    await choose(page, "lime", REMOVE);
    await page.waitForSelector("text=Nothing found for");
    await syncUntil(page, "the links are forgotten",
      async () => !(await hasLinkTo(page, "lime")) && !(await hasLinkTo(page, "limes/*")));
    await page.goto(`${node.origin}/?doc=lime`);
    await page.waitForSelector("#paper [contenteditable=false] >> text=Pear lime"); // an edit could never be sent
    await search(page, "lime");
    await page.waitForSelector("text=Nothing found for");
    await open(page, "lime", key);
    await search(page, "lime");
    await lists(page, ["lime"]);
    assert.equal(await isTrashed("lime"), false);
    await leave(page);
  }
}

async function removingStrandsNoEdits() {
  await create("date", "Date");
  const page = await enter(null), other = await page.context().newPage();
  const write = async (tab, words) => {
    await tab.click(TEXT);
    await tab.keyboard.insertText(words);
  };
  await open(page, "date", await linkTo("date"));
  await search(page, "date", { isOffline: true });
  await page.click("#documents a");
  await write(page, "unsent");
  await page.click(".bar > a");
  await page.waitForSelector("[data-name=date] >> text=Not sent yet");
  await choose(page, "date", REMOVE);
  await page.waitForSelector("#notices >> text=Your changes will still be sent");
  await search(page, "date");
  await syncUntil(page, "the edit has arrived", async () => (await read("date", "")).includes("unsent"));
  await syncUntil(page, "the link is forgotten", async () => !(await hasLinkTo(page, "date")));

  // Another tab has the document open, and writes only after the removal.
  await open(other, "date", await linkTo("date"));
  await search(page, "date", { isOffline: true });
  await choose(page, "date", REMOVE);
  await page.waitForSelector("#notices >> text=was removed");
  await write(other, "later");
  await page.click("#list_online");
  await until("the later edit has arrived", async () => (await read("date", "")).includes("later"));
  await other.close();
  await syncUntil(page, "the link is forgotten again", async () => !(await hasLinkTo(page, "date")));
  await leave(page);
}

async function aBusyTabKeepsItsLink() {
  await create("fig", "Fig");
  const page = await enter(null), other = await page.context().newPage();
  await open(other, "fig", await linkTo("fig"));
  await search(page, "fig", { isOffline: true });
  const debug = await page.context().newCDPSession(other);
  await debug.send("Debugger.enable");
  await Promise.all([new Promise((done) => debug.once("Debugger.paused", done)),
    debug.send("Runtime.evaluate", { expression: "setTimeout(() => { debugger; })" })]);
  await choose(page, "fig", REMOVE);
  await until("the link is forgotten", async () => !(await hasLinkTo(page, "fig")));
  await debug.send("Debugger.disable");
  await other.click(TEXT);
  await other.keyboard.insertText("later");
  await page.click("#list_online");
  await until("the later edit has arrived", async () => (await read("fig", "")).includes("later"));
  await other.close();
  await syncUntil(page, "the link is forgotten again", async () => !(await hasLinkTo(page, "fig")));
  await leave(page);
}

async function trashingAsksOnlyForASharedDocument() {
  for (const name of ["plum", "all/plum"]) await create(name, "Plum");
  const member = await enter(null), guest = await enter(await linkTo("plum"));
  await load(member, [await linkTo("plum"), await linkTo("all/plum")]);
  for (const page of [guest, member]) {
    await choose(page, "plum", "Move to trash");
    await page.waitForSelector("dialog[open] >> text=for everybody");
    await answer(page, "Cancel");
  }
  await choose(member, "all/plum", "Move to trash");
  await until("their own is in the trash", () => isTrashed("all/plum"));
  assert.equal(await isTrashed("plum"), false);
  await choose(guest, "plum", "Move to trash");
  await answer(guest, "Move to trash");
  await until("the shared one is in the trash", () => isTrashed("plum"));
  await member.click("#tab_trash");
  await shows(member, ["plum*", "all/plum"]);
  await choose(member, "plum", REMOVE);
  await shows(member, ["all/plum"]);
  await leave(guest, member);
}

try {
  if (there()) await start();
  await run([everybodyFindsTheDocumentsOfAllLinksAndAsksForNoMore,
    searchStarsTrashAndLinkingWorkAfterTheFirstLinkHasEnded, aSlowOrFailingLinkHidesNoOtherRow,
    furtherLinksTakeNothingAwayFromTheFirst,
    theListSaysWhenOlderLinksAreLeftOut, aSharedDocumentIsMarkedAndComesAfterYourOwn, linksTakeNeitherEnterNorThePage,
    anExpiredLinksDocumentStaysMarkedOffline, removingForgetsAllLinksToADocument, removingStrandsNoEdits,
    aBusyTabKeepsItsLink, trashingAsksOnlyForASharedDocument], { skip: there() ? null : "no chromium" });
} finally {
  await browser?.close();
  await cluster?.stop();
  issuer.close();
}
