// SPDX-License-Identifier: MIT
// The list of somebody who has opened several links, and the requests that it takes.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { launch, there } from "./support/browser.mjs";
import { Cluster, env, slow, until } from "./support/cluster.mjs";
import { Issuer } from "./support/oidc_provider.mjs";
import { run } from "./support/tap.mjs";
import { becomes, leave } from "./support/team.mjs";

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
    assert.deepEqual(await load(page, [contract, plan, plan]), [...LOAD, ...asked].sort(), `${who} with links`);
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
  const choose = async (name, action) => {
    await page.click(`[data-name=${name}] button`);
    await page.click(`dialog[open] >> text=${action}`);
  };
  for (const name of ["draft", "plan"]) await choose(name, "Add star");
  weft("access revoke", "--links draft");
  await page.reload();
  await lists(page, ["contract", "plan"]);
  await page.click("#tab_me");
  await page.waitForSelector("text=Nothing for you right now");
  await page.click("#tab_starred");
  await lists(page, ["plan"]);
  await page.click("#tab_all");
  await choose("contract", "Move to trash");
  await lists(page, ["plan"]);
  await page.click("#tab_trash");
  await choose("contract", "Restore");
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

try {
  if (there()) await start();
  await run([everybodyFindsTheDocumentsOfAllLinksAndAsksForNoMore,
    searchStarsTrashAndLinkingWorkAfterTheFirstLinkHasEnded, aSlowOrFailingLinkHidesNoOtherRow,
    furtherLinksTakeNothingAwayFromTheFirst,
    theListSaysWhenOlderLinksAreLeftOut], { skip: there() ? null : "no chromium" });
} finally {
  await browser?.close();
  await cluster?.stop();
  issuer.close();
}
