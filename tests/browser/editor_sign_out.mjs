// SPDX-License-Identifier: MIT
// A browser has one person, and signing out ends everything. These people have links; login_defaults.mjs has a login.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import {
  answer, append, clickSignOut, EDITOR, expectNothingSaved, isCached, openTab, seesNotice, statusWithCookie,
} from "./support/account.mjs";
import { until } from "./support/cluster.mjs";
import { TcpProxy } from "./support/tcp_proxy.mjs";
import {
  becomes, colleague, create, leave, node, ready, request, runWithTeam, select, setOffline, visit, weft,
} from "./support/team.mjs";

const addressOf = (name) => `${node.origin}/?doc=${name}`;
const linkTo = (name, ...words) => `${addressOf(name)}#k=${weft("link", ...words).split("#k=")[1]}`;
const put = (...names) => Promise.all(names.map((name) => request(name, "", { method: "PUT", body: "Notes\n" })));
const authorOf = (name, text) => weft("blame", name).split("\n").find((line) => line.includes(text))?.split("\t")[4];
const countDatabases = async (page) => (await page.evaluate(() => indexedDB.databases())).length;
const lastTab = (page) => page.context().pages().at(-1);

async function editing(opening) {
  const page = await opening;
  await page.waitForSelector(EDITOR);
  return page;
}

async function writesAs(page, author, text) {
  await append(page, `${text}\n`);
  await becomes(() => authorOf(new URL(page.url()).searchParams.get("doc"), text), author);
}

async function bothAreSignedOut(page, tab, traces) {
  await Promise.all([seesNotice(page, "You've signed out."), seesNotice(tab, "You signed out in another tab.")]);
  for (const each of [page, tab]) await expectNothingSaved(each, traces);
}

async function signingOutSendsEditsAndEndsAllTabs() {
  await put("budget", "salaries");
  const page = await editing(colleague("Anna", "write", "budget"));
  const tab = await openTab(page, addressOf("salaries"));
  await append(tab, "Just typed");
  await clickSignOut(page);

  await bothAreSignedOut(page, tab, /Anna|budget|salaries/);
  assert.equal(authorOf("salaries", "Just typed"), "Anna");
  await leave(page);
}

// As in a busy tab, whose events have queued up: it hears of the sign-out only after a write has failed.
function delayStorageEvents() {
  const { transaction } = IDBDatabase.prototype, hold = (event) => event.stopImmediatePropagation();
  addEventListener("storage", hold);
  IDBDatabase.prototype.transaction = function (...options) {
    try {
      return transaction.apply(this, options);
    } catch (error) {
      removeEventListener("storage", hold);
      setTimeout(() => dispatchEvent(new StorageEvent("storage")));
      throw error;
    }
  };
}

async function aBusyTabSavesNothingAfterTheSignOut() {
  await put("minutes", "payroll");
  const page = await editing(colleague("Anna", "write", "minutes", { serviceWorkers: "block" }));
  const tab = await openTab(page, "about:blank");
  await tab.addInitScript(delayStorageEvents);
  await tab.route(`${node.origin}/`, (route) => setTimeout(() => route.continue(), 1000)); // time for a last write
  await tab.goto(addressOf("payroll"));
  await writesAs(tab, "Anna", "Secret");
  await clickSignOut(page);
  await seesNotice(page, "You've signed out.");
  await request("payroll", "", { method: "PUT", body: "Notes\nA colleague's edit\n" });

  await bothAreSignedOut(page, tab, /Anna|minutes|payroll|Secret/);
  await leave(page);
}

async function signingOutOnASilentNetworkAsksOnceAboutTheEditsOfAllTabs() {
  await put("train", "tunnel");
  const way = await TcpProxy.to(node);
  try {
    const page = await editing(colleague("Anna", "write", "train", { at: way }));
    const tab = await editing(openTab(page, `${way.origin}/?doc=tunnel`));
    await isCached(page);
    way.cut();
    for (const each of [page, tab]) await append(each, "Unsent");

    assert.match(await answer(page, "accept", () => clickSignOut(page)), /unsent changes to 2 documents\./);
    await bothAreSignedOut(page, tab, /Anna|train|tunnel/);
    await leave(page);
  } finally {
    await way.stop();
  }
}

// As rc.2 has set it, and as some proxies do.
async function anHttpOnlyCookieEndsWithTheNextVisit() {
  await put("older");
  const page = await editing(colleague("Anna", "write", "older")), context = page.context();
  await context.addCookies((await context.cookies()).map((cookie) => ({ ...cookie, httpOnly: true })));
  await isCached(page);
  await node.kill();
  await clickSignOut(page).then(() => seesNotice(page, "You've signed out.")).finally(() => node.start());

  await page.reload();
  await page.waitForSelector("#none >> text=You need a link");
  assert.equal(await statusWithCookie(page, "older"), 401);
  await leave(page);
}

async function aGuestsTabSaysWhoHasSignedInAndCancelKeepsTheEditsOfBoth() {
  await put("visitors", "agenda");
  const guest = await editing(visit(linkTo("visitors", "visitors", "write")));
  await setOffline(guest, true);
  await append(guest, "From a guest");
  guest.on("dialog", (dialog) => dialog.accept()); // the reload may come before the edit is saved
  const anna = await openTab(guest, linkTo("agenda", "*", "write", "--name", "Anna"));
  await seesNotice(guest, "Anna has signed in on this browser.");
  await setOffline(anna, false);

  assert.match(await answer(anna, "dismiss", () => clickSignOut(anna)), /unsent changes to 1 document\./);
  await anna.keyboard.press("Escape");
  await writesAs(anna, "Anna", "Still here");

  assert.match(await answer(anna, "accept", () => clickSignOut(anna)), /unsent changes to 1 document\./);
  await bothAreSignedOut(anna, guest, /Anna|visitors|agenda/);
  assert.equal(authorOf("visitors", "From a guest"), undefined);
  await leave(guest);
}

async function aGuestSignsOutAndIsAskedAboutAnUnsentComment() {
  await create("offer", "The price\n");
  const page = await ready(await visit(linkTo("offer", "offer", "write")));
  const tab = await editing(openTab(page, addressOf("offer")));
  await page.evaluate(() => localStorage.setItem("weft.asked", "true")); // for a name
  await select(page, "price");
  await page.keyboard.press("Control+Alt+m");
  await page.fill("#cards textarea", "Too high");

  assert.match(await answer(page, "accept", () => clickSignOut(page)), /lose 1 unsent comment\./);
  await bothAreSignedOut(page, tab, /offer|price|Too high/);
  await leave(page);
}

async function signingOutAsksAboutARecoveryCopy() {
  await put("dropped");
  const page = await editing(colleague("Anna", "write", "dropped"));
  await setOffline(page, true);
  await append(page, "Only here");
  await request("dropped", "", { method: "DELETE" });
  await setOffline(page, false);
  await page.waitForSelector("#gone_back");
  await page.goto(node.origin);

  assert.match(await answer(page, "accept", () => page.click("#list .sign_out")), /recovery copies/);
  await seesNotice(page, "You've signed out.");
  await expectNothingSaved(page, /Anna|dropped/);
  await leave(page);
}

async function anotherPersonsLinkAsksFirst() {
  await put("annas", "bertas");
  const anna = await editing(visit(linkTo("annas", "annas", "write", "--name", "Anna")));
  const openLink = () => openTab(anna, linkTo("bertas", "bertas", "write", "--name", "Berta"));
  const statuses = (page) => Promise.all(["annas", "bertas"].map((name) => statusWithCookie(page, name)));

  assert.equal(await answer(anna, "dismiss", openLink), "Sign out Anna, and continue as Berta?");
  await lastTab(anna).waitForSelector("text=You need a link to open this document");
  assert.deepEqual(await statuses(anna), [200, 403]);
  await writesAs(anna, "Anna", "Still Anna");

  await Promise.all([answer(anna, "accept", openLink), seesNotice(anna, "You signed out in another tab.")]);
  await writesAs(lastTab(anna), "Berta", "I agree");
  assert.deepEqual(await statuses(anna), [403, 200]);
  await becomes(() => countDatabases(anna), 1); // a busy tab delays the deletion
  await leave(anna);
}

async function anotherPersonsLinkAsksEvenIfTheFirstHasEnded() {
  await put("handover");
  const page = await editing(visit(linkTo("handover", "*", "write", "--name", "Dora", "--for", "1h")));
  const openLink = () => openTab(page, linkTo("handover", "handover", "write", "--name", "Berta"));
  await setOffline(page, true);
  await append(page, "Unsent");
  await page.context().clock.setSystemTime(Date.now() + 2 * 3600 * 1000);

  assert.match(await answer(page, "dismiss", openLink),
    /^Sign out Dora, .* Berta\? Dora will lose unsent changes to 1 document/);
  await page.click("#menu");
  await page.waitForSelector("#signed_in >> text=Your link no longer works");

  await Promise.all([answer(page, "accept", openLink), seesNotice(page, "You signed out in another tab.")]);
  await writesAs(lastTab(page), "Berta", "Mine");
  assert.equal(authorOf("handover", "Unsent"), undefined);
  await becomes(() => countDatabases(page), 1);
  await leave(page);
}

async function aGuestsLinkAsksIfThePersonsLinkHasExpired() {
  await put("private", "leaflet");
  const page = await editing(visit(linkTo("leaflet", "leaflet", "write", "--name", "Dora", "--for", "1h")));
  const openLink = () => openTab(page, linkTo("leaflet", "leaflet", "write"));
  await page.goto(linkTo("private", "private", "write"));
  await setOffline(await editing(page), true);
  await append(page, "Unsent");
  await page.context().clock.setSystemTime(Date.now() + 2 * 3600 * 1000);

  for (const choice of ["dismiss", "accept"])
    assert.match(await answer(page, choice, openLink), /^Sign out Dora, .* a guest\?.* unsent changes to 1 document/);
  await seesNotice(page, "You signed out in another tab.");
  await editing(lastTab(page));
  assert.equal(await statusWithCookie(page, "leaflet"), 200);
  await page.goto(addressOf("private"));
  await page.waitForSelector("text=You need a link to open this document");
  await leave(page);
}

async function aGuestsLinkAsksIfThePersonWasRevoked() {
  await put("diary", "flyer");
  const page = await editing(visit(linkTo("diary", "diary", "write", "--name", "Rita")));
  await setOffline(page, true);
  await append(page, "Unsent");
  weft("access revoke", "Rita");
  await setOffline(page, false);
  await page.waitForSelector("[data-notice=refused_copies]");
  const openLink = () => openTab(page, linkTo("flyer", "flyer", "write"));
  assert.match(await answer(page, "accept", openLink), /^Sign out Rita, .* a guest\?.* recovery copies/);
  await editing(lastTab(page));
  await page.goto(addressOf("diary"));
  await page.waitForSelector("text=You need a link to open this document");
  assert.equal(await page.locator("[data-notice=refused_copies]").count(), 0);
  await leave(page);
}

async function aDocumentStartedAfterALinkHasExpiredOpensOnlyForItsAuthor() {
  await put("welcome-back");
  const page = await editing(visit(linkTo("welcome-back", "*", "write", "--name", "Sven", "--for", "1h")));
  await setOffline(page, true);
  await page.context().clock.setSystemTime(Date.now() + 2 * 3600 * 1000);
  await page.context().clearCookies(); // it expires by the real clock
  await page.goto(node.origin);
  await page.click("#create");
  await append(await editing(page), "I resign");
  await page.$eval(EDITOR, ({ editor }) => editor.rich.doc.flush({ level: "kept" }));
  const address = page.url(), name = new URL(address).searchParams.get("doc");
  await page.goto(node.origin);
  await page.click("#list_online");
  await page.goto(address);
  await page.waitForSelector("text=You need a link to open this document");
  assert.doesNotMatch(await page.innerText("body"), /resign/);

  await page.goto(linkTo("welcome-back", "*", "write", "--name", "Sven"));
  await becomes(async () => (await (await request(name)).text()).trim(), "I resign");
  await leave(page);
}

async function aGuestsLinkAndOnesOwnOnlyAddRights() {
  await put("first", "second", "shared");
  const anna = await editing(visit(linkTo("first", "first", "write", "--name", "Anna")));
  await writesAs(await openTab(anna, linkTo("shared", "shared", "write")), "Anna", "With a guest's link");
  assert.equal(await statusWithCookie(anna, "first"), 200);
  await writesAs(await openTab(anna, linkTo("second", "second", "write", "--name", "Anna")), "Anna", "With her own");
  await leave(anna);
}

async function someoneWhoIsInvitedAgainSeesTheList() {
  await put("welcome");
  const page = await editing(colleague("Emil", "write", "welcome"));
  weft("access revoke", "Emil");
  for (const pattern of ["*", "narrow"]) {
    const list = await openTab(page, linkTo("", pattern, "write", "--name", "Emil"));
    await list.waitForSelector("#documents >> text=welcome");
  }
  await leave(page);
}

async function someoneWhoIsInvitedAgainWithFewerRightsSeesTheList() {
  await put("handbook");
  const page = await editing(colleague("Fay", "write", "handbook"));
  await page.goto("about:blank");
  weft("access revoke", "Fay");
  await put("news");
  await page.goto(linkTo("", "*", "read", "--name", "Fay"));
  await page.waitForSelector("#documents >> text=news");
  await leave(page);
}

async function theFirstManagerIsAskedBeforeLosingTheOnlyWayIn() {
  await put("rules");
  const page = await editing(visit(linkTo("rules")));
  const invitation = `${node.origin}/#k=${weft("link", "*", "write", "--name", "Berta").split("#k=")[1]}`;
  assert.match(await answer(page, "dismiss", () => openTab(page, invitation)), /the manager.* Berta\?.* only way in/);
  assert.match(await answer(page, "dismiss", () => clickSignOut(page)), /^Sign out\?.* only way in/);
  assert.equal(await page.textContent("#signed_in span"), "Signed in as the manager");
  await lastTab(page).reload();
  await lastTab(page).waitForSelector("#invite");

  await answer(page, "accept", () => clickSignOut(page));
  await bothAreSignedOut(page, lastTab(page), /rules/);
  await leave(page);
}

async function aLinkIsTriedAgainUntilTheNodeIsReady() {
  await put("later");
  const page = await editing(colleague("Anna", "write", "later", { serviceWorkers: "block" }));
  await page.context().route("**/v1/pass", (route) => route.fulfill({ status: 503 }));
  const tab = await openTab(page, linkTo("later", "*", "write", "--name", "Berta"));
  await seesNotice(tab, "Until then, you're signed in as Anna.");

  assert.match(await answer(tab, "accept", () => page.context().unrouteAll()), /continue as Berta/);
  await tab.waitForSelector("#people .you[aria-label='You: Berta']");
  await writesAs(tab, "Berta", "At last");
  await leave(page);
}

async function signingOutAsksIfTheStorageCannotBeRead() {
  const page = await colleague("Anna", "write");
  await page.waitForSelector("#list .sign_out");
  await page.evaluate(() => localStorage.setItem("weft.offline", "true")); // or it would first try to send
  for (const open of ["() => ({})", "() => { throw new Error('broken'); }"]) { // the first one never answers
    await page.evaluate(`void (indexedDB.open = ${open})`);
    assert.match(await answer(page, "dismiss", () => page.click("#list .sign_out")), /lose any unsent changes/);
  }
  await leave(page);
}

async function anOpenTabRenewsItsPassAndKeepsItIfAProxyRefuses() {
  const page = await visit("about:blank", { serviceWorkers: "block" });
  const issuedAt = () => page.evaluate(() => JSON.parse(localStorage.getItem("weft.passes"))[0].at);
  await page.clock.install();
  await page.goto(linkTo("", "*", "write", "--name", "Anna"));
  await page.waitForSelector("#list .sign_out");
  const first = await until("she has a pass", issuedAt);

  let refusals = 0;
  await page.route("**/v1/pass", (route) => route.fulfill({ status: 403 }).then(() => refusals++), { times: 1 });
  await page.clock.fastForward(86400000);
  await until("it is renewed", async () => {
    await page.clock.fastForward(600000);
    return await issuedAt() > first;
  });
  assert.equal(refusals, 1);
  await leave(page);
}

async function aProxysErrorsTakeNothingFromAViewer() {
  await create("notice", "Closed on Monday\n", { title: "Opening hours" });
  const page = await colleague("Vera", "view", "notice", { serviceWorkers: "block" });
  await page.waitForSelector("#paper >> text=Closed on Monday");
  await until("it has its title", async () => /Opening hours/.test(await page.title()));
  for (const status of [404, 403]) {
    await page.route("**/v1/**", (route) => route.fulfill({ status, body: "No route" }));
    for (const path of ["/notice/data", "/notice", "/notice"])
      await page.waitForResponse((response) => response.url().endsWith(path) && response.status() === status);
    assert(await page.isVisible("#paper >> text=Closed on Monday"));
    assert.match(await page.title(), /Opening hours/);
  }
  await leave(page);
}

async function savedDocumentsOpenWhileAProxyAnswersForTheNode() {
  await put("timetable");
  const page = await editing(colleague("Anna", "write", "timetable")), { hostname, port } = new URL(node.origin);
  await writesAs(page, "Anna", "At nine");
  await isCached(page);
  await node.kill();
  const proxy = createServer(({ url }, response) => response.writeHead(url.startsWith("/v1") ? 403 : 404).end("No"));
  try {
    await new Promise((done) => proxy.listen(port, hostname, done));
    await page.goto(node.origin);
    await page.click("#documents >> text=timetable");
    await editing(page);
    await leave(page);
  } finally {
    proxy.close();
    proxy.closeAllConnections();
    await node.start();
  }
}

await runWithTeam([
  signingOutSendsEditsAndEndsAllTabs,
  aBusyTabSavesNothingAfterTheSignOut,
  signingOutOnASilentNetworkAsksOnceAboutTheEditsOfAllTabs,
  anHttpOnlyCookieEndsWithTheNextVisit,
  aGuestsTabSaysWhoHasSignedInAndCancelKeepsTheEditsOfBoth,
  aGuestSignsOutAndIsAskedAboutAnUnsentComment,
  anotherPersonsLinkAsksFirst,
  anotherPersonsLinkAsksEvenIfTheFirstHasEnded,
  aGuestsLinkAsksIfThePersonsLinkHasExpired,
  aGuestsLinkAsksIfThePersonWasRevoked,
  aDocumentStartedAfterALinkHasExpiredOpensOnlyForItsAuthor,
  aGuestsLinkAndOnesOwnOnlyAddRights,
  someoneWhoIsInvitedAgainSeesTheList,
  someoneWhoIsInvitedAgainWithFewerRightsSeesTheList,
  theFirstManagerIsAskedBeforeLosingTheOnlyWayIn,
  aLinkIsTriedAgainUntilTheNodeIsReady,
  signingOutAsksAboutARecoveryCopy,
  signingOutAsksIfTheStorageCannotBeRead,
  anOpenTabRenewsItsPassAndKeepsItIfAProxyRefuses,
  aProxysErrorsTakeNothingFromAViewer,
  savedDocumentsOpenWhileAProxyAnswersForTheNode,
]);
