// SPDX-License-Identifier: MIT
// The browsers of upgrade.py. The arguments are the origins of three nodes that run the last release. Whenever this
// program prints a line, upgrade.py takes its next step and answers with a line: it upgrades the nodes, lets each
// person return, and then stops its writers.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { isCached } from "../browser/support/account.mjs";
import { launch, launchProfile } from "../browser/support/browser.mjs";
import { sleep, until } from "../browser/support/cluster.mjs";
import { expect } from "../browser/support/tap.mjs";

const CONTENT = "#paper .cm-content";
// Chromium's own emulation only holds back what a WebSocket sends, so use a proxy that refuses all connections.
const NO_NETWORK = { proxy: { server: "127.0.0.1:1", bypass: "<-loopback>" } };
const origins = process.argv.slice(2), answers = createInterface(process.stdin)[Symbol.asyncIterator]();
const typed = { shared: [], diary: [] }, errors = [];

async function nextStep(done) {
  console.log(done);
  expect(!(await answers.next()).done, "upgrade.py has given up");
}

const stored = async (origin, name) => (await fetch(`${origin}/v1/docs/${name}`)).text();
const shown = (page) => page.$eval(CONTENT, (content) => content.cmTile.view.state.doc.toString());

// The page's script names all other files by their hashes. It may be the same in two releases, so this compares it with
// the one that the node serves now. That request bypasses the browser and its caches.
async function runsWhatIsServed(page, origin, person) {
  const [, served] = /<script>(.+?)<\/script>/s.exec(await (await fetch(origin)).text());
  const running = await page.evaluate(() => [...document.scripts].map(({ src, text }) => src + text).join());
  expect(running === served, `${person} still has the old page`);
}

const saying = (page, words) => until(`the page says ${words}`, async () => {
  const said = `${await page.textContent("#state")}. ${await page.textContent("#saved_text")}`;
  expect(words.test(said), said);
  return true;
});

async function open(context, origin, name, state = /^Saved/) {
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(error.stack));
  await page.goto(`${origin}/?doc=${name}`);
  await page.waitForSelector(CONTENT);
  await saying(page, state);
  return page;
}

async function workOffline(page, offline) {
  await page.click("#menu");
  await page.setChecked("#offline", offline);
  await page.keyboard.press("Escape");
  await page.waitForSelector("#menu_card", { state: "hidden" });
}

// Types a line at the beginning, since the writers of upgrade.py append.
async function write(page, name, line) {
  await page.focus(CONTENT);
  await page.keyboard.press("Control+Home");
  await page.keyboard.insertText(`${line}\n`);
  await until(`the page shows ${line}`, async () => (await shown(page)).includes(line));
  typed[name].push(line);
}

async function writeOffline(page, name, line) {
  await write(page, name, line);
  await saying(page, /\d+ changes? .*(is|are) saved on this device/);
}

const arrives = (name, line) => Promise.all(origins.map((origin) =>
  until(`${origin} has "${line}" in ${name}`, async () => (await stored(origin, name)).includes(line))));

async function hasNotArrived(name, line) {
  for (const origin of origins) expect(!(await stored(origin, name)).includes(line), `"${line}" was sent too early`);
}

// Ada starts her browser without a network, edits two documents, and closes it. She returns after the upgrade,
// and opens only one of them.
async function closesHerBrowser(origin, profile) {
  const names = ["shared", "diary"], line = "Ada was in a tunnel.";
  let context = await launchProfile(profile), page;
  for (const name of names) page = await open(context, origin, name);
  await isCached(page);
  await context.close();
  context = await launchProfile(profile, NO_NETWORK);
  for (const name of names) await writeOffline(await open(context, origin, name, /^Offline/), name, line);
  await context.close();
  return async () => {
    for (const name of names) await hasNotArrived(name, line);
    page = await open(await launchProfile(profile), origin, "shared");
    await runsWhatIsServed(page, origin, "Ada");
    for (const name of names) await arrives(name, line);
    return page;
  };
}

// Ben and Cleo choose to work offline. Ben goes online in the old page. Cleo first loads the new one, and writes on.
async function worksOffline(browser, origin, person, { reloads }) {
  const page = await open(await browser.newContext(), origin, "shared");
  const line = `${person} was on a train.`;
  await workOffline(page, true);
  await writeOffline(page, "shared", line);
  return async () => {
    if (reloads) {
      await page.reload();
      await until("the edit is still there", async () => (await shown(page)).includes(line));
      await runsWhatIsServed(page, origin, person);
      await writeOffline(page, "shared", `${person} wrote on in the new page.`);
    }
    await hasNotArrived("shared", line);
    await workOffline(page, false);
    await arrives("shared", line);
    return page;
  };
}

// Dan stays online in the old page, and writes all the time. Returns a function that stops him.
async function keepsWriting(browser, origin) {
  const page = await open(await browser.newContext(), origin, "shared");
  let stopped = false;
  const writing = (async () => {
    for (let number = 0; !stopped; number++) {
      await write(page, "shared", `Dan's line ${number}.`);
      await sleep(300); // real time: the pace of a person
    }
  })().catch((error) => errors.push(error.stack));
  return async () => {
    stopped = true;
    await writing;
    return page;
  };
}

async function checkTexts(pages) {
  for (const page of pages) await saying(page, /on 3 of 3 servers/);
  await until("all nodes and pages have the same text", async () => new Set(await Promise.all(
    [...origins.map((origin) => stored(origin, "shared")), ...pages.map(shown)])).size === 1);
  for (const [name, lines] of Object.entries(typed)) {
    const text = await stored(origins[0], name);
    for (const line of lines) expect(text.split(line).length === 2, `"${line}" is lost or doubled in ${name}`);
  }
  expect(errors.length === 0, errors.join("\n"));
}

const profile = await mkdtemp(join(tmpdir(), "weft-profile-")), browser = await launch(), pages = [];
try {
  const returns = [
    await closesHerBrowser(origins[0], profile),
    await worksOffline(browser, origins[1], "Ben", { reloads: false }),
    await worksOffline(browser, origins[2], "Cleo", { reloads: true }),
  ];
  const stopWriting = await keepsWriting(browser, origins[0]);
  for (const comeBack of returns) {
    await nextStep(`people with offline edits: ${returns.length - pages.length}`);
    pages.push(await comeBack());
  }
  pages.push(await stopWriting());
  await nextStep(`everybody is back; ${typed.shared.length} lines were typed`);
  await checkTexts(pages);
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await Promise.all([pages[0]?.context().close(), browser.close()]);
  await rm(profile, { recursive: true, force: true, maxRetries: 3 });
  process.exit(); // also ends whoever is still waiting or writing after a failure
}
