// SPDX-License-Identifier: MIT
// Who can read what people create in the page. A company has two groups, a public prefix, and a guest with a link.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { isCached } from "./support/account.mjs";
import { launch, there } from "./support/browser.mjs";
import { Cluster, env, slow, until } from "./support/cluster.mjs";
import { Issuer } from "./support/oidc_provider.mjs";
import { run } from "./support/tap.mjs";
import { inspectBoth, leave } from "./support/team.mjs";

const EDITOR = "#paper [contenteditable=true]";
const CHOICES = ["agency/", "all/", "hr/", "sandbox/ Public"];
const READERS = { "agency/": ["guest"], "all/": ["staff"], "hr/": ["hr"],
  "sandbox/": ["hr", "staff", "guest", "stranger"] };

const issuer = new Issuer();
const credentials = {}; // of everybody but the author
const seen = new Set(); // names of documents
let browser, cluster, node;

const weft = (command, words, input = "") => execFileSync(process.env.WEFT_BINARY,
  [...command.split(" "), node.data, ...words.split(" ")], { input, stdio: "pipe", env }).toString().trim();
const linkKey = (words) => weft("link", words).split("#k=")[1];
const names = () => weft("ls", "-o ndjson").split("\n").map((line) => JSON.parse(line).document);

async function newPage() {
  const page = Object.assign(await (await browser.newContext()).newPage(), { errors: [] });
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.setDefaultTimeout(60000 * slow);
  return page;
}

const savedValue = (page, key) => page.evaluate((wanted) =>
  JSON.parse(Object.entries(localStorage).find(([name]) => name.includes(wanted))?.[1] ?? "null"), key);

// Beside the sandbox, the page goes to the login only after a click.
async function signIn(page, roles, path = "") {
  issuer.who = { sub: roles.join("+"), name: "Anna", roles };
  await page.goto(`${node.origin}/${path}`, { waitUntil: "commit" });
  if ((await fetch(`${node.origin}/v1/cluster/members`)).ok) await page.click(".sign_in:visible");
  await page.waitForSelector(path ? EDITOR : "#list .sign_out");
  return page;
}

async function start() {
  await issuer.listen();
  issuer.renewals = 1; // so that tokens last for an hour
  cluster = await Cluster.start(1, { options: ["--auth-issuer", issuer.url, "--auth-client", "weft",
    "--auth-scopes", "openid profile roles", "--auth-groups-claim", "roles"] });
  [node] = cluster.nodes;
  await issuer.serve(node.origin);
  await node.kill(); // if it has asked the login too early, it would wait for half a minute
  await node.start();
  for (const grant of ["hr write hr/*", "staff write all/*", "sales write sales/*", "audit read hr/*", "it write *"])
    weft("access grant", `group:${grant}`);
  for (const name of ["hr/salaries", "all/menu"]) weft("put", name, "Secret");
  for (const name of names()) seen.add(name);
  await until("the node knows the login's endpoints", async () =>
    (await fetch(node.origin)).headers.get("Content-Security-Policy").includes(issuer.tokenOrigin));
  browser = await launch();
  for (const group of ["hr", "staff"]) {
    const page = await signIn(await newPage(), [group]);
    credentials[group] = (await savedValue(page, "login")).id;
    await leave(page);
  }
  Object.assign(credentials, { guest: linkKey("agency/* write"), stranger: null });
}

/** Waits for a new document under each prefix, and then requests it as everybody else. */
async function expectCreated(...prefixes) {
  const created = await until(`there are new documents in ${prefixes}`, () => {
    const fresh = names().filter((name) => !seen.has(name));
    return fresh.length >= prefixes.length && fresh.every((name) => weft("cat", name).includes("Secret")) && fresh;
  });
  for (const name of created) seen.add(name);
  const prefixOf = (name) => name.replace(/[^/]*$/, "");
  assert.deepEqual(created.map(prefixOf).sort(), prefixes.sort());
  for (const name of created) {
    for (const [who, token] of Object.entries(credentials)) {
      const headers = token ? { Authorization: `Bearer ${token}` } : {};
      const { status } = await fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}`, { headers });
      assert.equal(status, READERS[prefixOf(name)]?.includes(who) ? 200 : token ? 403 : 401, `${who} reads ${name}`);
    }
  }
}

async function expectChoices(page, choices) {
  await page.waitForSelector("dialog[open] #prefixes");
  assert.deepEqual((await page.locator("#prefixes label").allTextContents()).map((text) => text.trim()), choices);
}

async function choose(page, prefix, choices = CHOICES) {
  await expectChoices(page, choices);
  await page.check(`#prefixes [value="${prefix}"]`);
  await page.click("dialog[open] .main");
}

async function write(page, isPublic) {
  await page.waitForSelector(EDITOR);
  assert.equal(await page.isVisible("#public"), isPublic, "the label Public, before the first key");
  await page.click(EDITOR);
  await page.keyboard.insertText("Secret");
}

const showList = (page) => page.click(".bar [aria-label='All documents']");
const linkTo = (name) => `a:is([href$="=${name}"], [href$="=${encodeURIComponent(name)}"])`;

async function open(page, name) {
  await page.click(`#documents ${linkTo(name)}`);
  await page.waitForSelector(`${EDITOR} >> text=Secret`);
}

async function copySalaries(page) {
  await page.click(`#documents li:has(${linkTo("hr/salaries")}) button`);
  await page.click("text=Make a copy");
}

const importFile = (page) =>
  page.setInputFiles("#import_files", { name: "a.html", mimeType: "text/html", buffer: Buffer.from("<p>Secret") });

async function leaveCreated(page, prefix) {
  await page.waitForSelector(`${EDITOR}.text >> text=Secret`);
  assert.equal(await page.isVisible("#public"), prefix === "sandbox/");
  await showList(page);
}

// Each way to create a document begins and ends in the list.
const WAYS = {
  async button(page, prefix) {
    await page.click("#create");
    await choose(page, prefix);
    await write(page, prefix === "sandbox/");
    await leaveCreated(page, prefix);
  },
  async copy(page, prefix) {
    await copySalaries(page);
    assert.equal(await page.inputValue("#prefixes :checked:focus"), "hr/");
    await choose(page, prefix);
    await page.click(".notice:has-text('was created') >> text=Open");
    await showList(page);
  },
  async import(page, prefix) {
    await importFile(page);
    await choose(page, prefix);
    await leaveCreated(page, prefix);
  },
  async drop(page, prefix) {
    await page.locator("#list:visible").evaluate((list) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(["<p>Secret"], "b.html"));
      list.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    });
    await choose(page, prefix);
    await leaveCreated(page, prefix);
  },
  async formattedCopy(page, prefix) {
    await open(page, "hr/salaries");
    await page.click("#menu");
    await page.click("#format_copy");
    await choose(page, prefix);
    await leaveCreated(page, prefix);
  },
};

async function aNewGroupStartsItsFirstDocumentUnasked() {
  weft("access grant", "anyone none sandbox/*");
  const page = await signIn(await newPage(), ["sales"]);
  await page.waitForSelector("text=No documents yet");
  await page.click("#tab_trash");
  await page.waitForSelector("text=The trash is empty");
  await page.click("#create");
  await write(page, false);
  await expectCreated("sales/");

  const requests = [];
  page.on("request", (request) => requests.push(request.url()));
  await page.reload();
  await page.waitForSelector(EDITOR);
  await page.click("#share");
  await page.waitForSelector("#share_view:enabled");
  assert.equal(await page.innerText("#share_readers"), "Everybody with access to “sales/” can open it too.");
  assert.deepEqual(requests.filter((url) => url.includes("v1/access")), [], "nothing is public");
  await leave(page);
}

async function onePrefixNeedsConfirmingIfItMayBeTheWrongOne() {
  weft("access grant", "anyone none sandbox/*");
  const page = await signIn(await newPage(), ["staff", "audit"]);
  await copySalaries(page);
  await page.waitForSelector("text=The copy can't stay with the original.");
  await page.keyboard.press("Escape");
  await leave(page);
}

async function aSlowNodeStillLabelsAPrefixThatHasBecomePublic() {
  weft("access grant", "anyone none sandbox/*");
  const page = await signIn(await newPage(), ["sales"]);
  await until("the page knows the prefixes", () => savedValue(page, "writable"));
  weft("access grant", "anyone view sales/*");
  await page.route("**/v1/cluster/members", (route) => page.waitForURL(/doc=/).then(() => route.continue()));
  await page.click("#create");
  await page.waitForSelector("#public");
  weft("access grant", "anyone none sales/*");
  await leave(page);
}

async function nobodyCanReadWhatThePageDidNotAnnounce() {
  weft("access grant", "anyone write sandbox/*");
  const page = await signIn(await newPage(), ["hr", "staff"]);
  await page.goto(`${node.origin}/?doc=agency/offer#k=${credentials.guest}`);
  await write(page, false);
  await expectCreated("agency/");
  await showList(page);
  for (const create of Object.values(WAYS)) {
    for (const prefix of Object.keys(READERS)) {
      await create(page, prefix);
      await expectCreated(prefix);
    }
  }

  await isCached(page);
  for (const prefix of ["hr/", "sandbox/"]) {
    const ways = [WAYS.button, WAYS.copy, WAYS.import, WAYS.drop]; // a formatted copy needs a node
    await page.context().setOffline(true);
    await page.reload();
    for (const create of ways) {
      await page.waitForSelector("#list_note >> text=saved on this device");
      await create(page, prefix);
    }
    await page.context().setOffline(false);
    await expectCreated(...ways.map(() => prefix));
  }
  await leave(page);
}

async function theQuestionWorksByKeyboardAndOnAPhone() {
  weft("access grant", "anyone write sandbox/*");
  weft("access grant", "group:board write hr/board/*");
  const page = await signIn(await newPage(), ["hr", "board"]);
  await page.press("#create:visible", "Enter");
  await expectChoices(page, ["hr/", "hr/board/", "sandbox/ Public"]);
  await inspectBoth(page, "prefix-question");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#create:focus");
  await page.keyboard.press("Enter");
  await page.waitForSelector("#prefixes :focus");
  for (const key of ["Enter", "ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key); // one must be chosen
  await write(page, true);
  await expectCreated("sandbox/");
  await inspectBoth(page, "public");
  await page.click("#share");
  await page.waitForSelector("#share_readers >> text=It is public");
  await page.waitForSelector("#share_text >> text=you can't make links");
  await inspectBoth(page, "public-share");
  await leave(page);
}

async function aSinglePublicDocumentIsLabelledAndWritersOfEverythingAreNotAsked() {
  weft("access grant", "anyone none sandbox/*");
  const page = await signIn(await newPage(), ["it"]);
  weft("access grant", "anyone view all/menu");
  await page.reload();
  await open(page, "all/menu");
  await page.waitForSelector("#public");
  await showList(page);
  await page.click("#create");
  await write(page, false);
  await expectCreated("");

  await showList(page);
  await page.route("**/v1/access/all*", (route) => route.abort());
  await open(page, "all/menu");
  assert.ok(await page.isVisible("#public"), "the last answer counts");
  await page.unroute("**/v1/access/all*");
  weft("access grant", "anyone none all/menu");
  await showList(page);
  await open(page, "all/menu");
  await page.waitForSelector("#public", { state: "hidden" });
  await leave(page);
}

async function aVisitorsOnlyPrefixIsNotUsedUnaskedForImportsOrAMember() {
  weft("access grant", "anyone write sandbox/*");
  const page = await newPage();
  await page.goto(node.origin);
  await until("the page knows the prefixes", () => savedValue(page, "nodes"));
  await importFile(page);
  await expectChoices(page, ["sandbox/ Public"]);
  await page.keyboard.press("Escape");

  await page.route("**/v1/access/*", (route) => route.abort());
  await signIn(page, ["it"], "?doc=hr/salaries");
  await showList(page);
  await page.click("#create");
  await write(page, false);
  await expectCreated("");

  await page.unroute("**/v1/access/*");
  await page.evaluate(() => {
    const key = Object.keys(localStorage).find((name) => name.endsWith("login"));
    localStorage[key] = JSON.stringify({ ...JSON.parse(localStorage[key]), until: 0, isExpired: true });
  });
  await page.goto(node.origin);
  await page.click("#create");
  await expectChoices(page, ["sandbox/ Public"]);
  await leave(page);
}

async function aCopyKeepsItsFolderOnlyIfItGetsNoNewReaders() {
  const headers = { Authorization: `Bearer ${linkKey("* write")}` }, folder = "HR/Layoffs";
  const data = (name, options) =>
    fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}/data`, { headers, ...options });
  weft("access grant", "group:board write hr/board/*");
  weft("put", "hr/board/plan", "Secret");
  for (const name of ["hr/salaries", "hr/board/plan"])
    await data(name, { method: "PATCH", body: JSON.stringify({ folder }) });
  const page = await signIn(await newPage(), ["hr", "board", "staff"]);
  for (const [original, prefix, wanted] of [["hr/salaries", "hr/", folder], ["hr/salaries", "all/"],
    ["hr/salaries", "hr/board/"], ["hr/board/plan", "hr/", folder]]) {
    await page.click(`#documents li:has(${linkTo(original)}) button`);
    await page.click("text=Make a copy");
    await page.check(`#prefixes [value="${prefix}"]`);
    await page.click("dialog[open] .main");
    await page.click(".notice:has-text('was created') >> text=Open");
    await page.waitForSelector("#state:text-is('Saved')");
    const name = new URL(page.url()).searchParams.get("doc");
    assert.equal((await (await data(name)).json()).folder, wanted, `${original} to ${prefix}`);
    await showList(page);
  }
  await leave(page);
}

try {
  if (there()) await start();
  await run([aNewGroupStartsItsFirstDocumentUnasked, onePrefixNeedsConfirmingIfItMayBeTheWrongOne,
    aSlowNodeStillLabelsAPrefixThatHasBecomePublic,
    nobodyCanReadWhatThePageDidNotAnnounce, theQuestionWorksByKeyboardAndOnAPhone,
    aSinglePublicDocumentIsLabelledAndWritersOfEverythingAreNotAsked,
    aVisitorsOnlyPrefixIsNotUsedUnaskedForImportsOrAMember, aCopyKeepsItsFolderOnlyIfItGetsNoNewReaders],
  { skip: there() ? null : "no chromium" });
} finally {
  await browser?.close();
  await cluster?.stop();
  issuer.close();
}
