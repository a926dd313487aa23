// SPDX-License-Identifier: MIT
// The client in Chromium: network outages, killed nodes, tabs, profiles and backups. Every piece of typed text is
// unique, so the text itself shows what was lost or duplicated.
import assert from "node:assert/strict";
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

import { launch, launchProfile, there } from "./support/browser.mjs";
import { Cluster, copyData, until } from "./support/cluster.mjs";
import { esbuild } from "./support/fixture.mjs";
import { TcpProxy } from "./support/tcp_proxy.mjs";
import { run } from "./support/tap.mjs";

const skip = there() ? null : "no chromium";
const browser = skip === null ? await launch() : null;
const PIECE = /<\w+>/g;

// What runs in the page: the client as nodes serve it, and someone who writes.
const SCRIPT = `
  import { connect } from "/client.js";
  globalThis.open = async (origins, name, options) => {
    globalThis.doc = connect(origins, name, options);
    globalThis.events = [];
    for (const event of ["merged", "error", "epoch"]) doc.on(event, (value) => events.push({ event, ...value }));
    await doc.ready;
    return doc.text.toString();
  };
  // Pieces behind each other, a few ms apart, as fast as nobody types.
  globalThis.write = async (who, from, to, pause = 3) => {
    let cursor = doc.cursor(doc.text.length);
    for (let i = from; i < to; i++) {
      const at = doc.position(cursor);
      doc.text.insert(at, "<" + who + i + ">");
      cursor = doc.cursor(at + who.length + String(i).length + 2);
      if (pause > 0) await new Promise((done) => setTimeout(done, pause));
    }
  };
  globalThis.ready = true;`;

// The page comes from the test itself, so that it is there when no node is, as an installed one.
async function serve(node) {
  return serveFiles({
    "/": ["text/html", `<!doctype html><meta charset="utf-8"><script type="module">${SCRIPT}</script>`],
    "/client.js": ["text/javascript", await (await node.get("/client.js")).text()],
    "/weft_core.wasm": ["application/wasm", Buffer.from(await (await node.get("/weft_core.wasm")).arrayBuffer())],
  });
}

async function serveFiles(files) {
  const server = createServer(({ url }, response) => {
    const [type, body] = files[url] ?? [];
    response.writeHead(body === undefined ? 404 : 200, { "content-type": type ?? "text/plain" }).end(body);
  });
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  return server.unref(); // one that a failed test left does not keep the others' result back
}

// A visit of a page to a document.
async function visit(context, ways, name, options = {}) {
  const page = await context.newPage();
  page.errors = [];
  page.on("pageerror", (error) => page.errors.push(error.stack));
  await page.goto(`http://127.0.0.1:${server.address().port}/`);
  await page.waitForFunction(() => globalThis.ready);
  page.first = await page.evaluate(([...all]) => open(...all), [ways.map(({ origin }) => origin), name, options]);
  return page;
}

const cluster = skip === null ? await Cluster.start(2) : null;
const server = skip === null ? await serve(cluster.nodes[0]) : null;

// The cluster's nodes; a test that failed may have left them dead.
async function nodes() {
  for (const node of cluster.nodes) if (node.process === null) await node.start();
  return cluster.nodes;
}

const textOf = (page) => page.evaluate(() => doc.text.toString());
const pieces = (who, count, from = 0) => Array.from({ length: count }, (_, index) => `<${who}${from + index}>`);

// All pages and nodes come to hold the same, with just these pieces, each once.
async function agree(name, pages, expected, among = cluster) {
  for (const page of pages) await page.waitForFunction(() => doc.synced);
  const text = await among.equal(name);
  for (const page of pages) {
    assert.equal(await textOf(page), text);
    assert.deepEqual(page.errors, []);
  }
  assert.deepEqual(text.match(PIECE).sort(), [...expected].sort());
  assert.equal(text.match(PIECE).join(""), text);
  return text;
}

async function editsMadeByTwoPeopleWhileOfflineAreMergedAndReported() {
  const [near, far] = await nodes(), way = await TcpProxy.to(near);
  const mine = await browser.newContext(), theirs = await browser.newContext();
  try {
    const other = await visit(theirs, [far], "cut");
    let page = await visit(mine, [way], "cut");
    await page.evaluate(() => write("a", 0, 10));
    await agree("cut", [page, other], pieces("a", 10));
    way.cut();
    const cut = Date.now();
    await Promise.all([page.evaluate(() => write("a", 10, 210)), other.evaluate(() => write("b", 0, 200))]);
    assert.equal(await page.evaluate(() => doc.synced), false);
    const before = await textOf(page);
    await page.close();

    page = await visit(mine, [way], "cut");
    assert.equal(page.first, before, "its edits are there without a network");
    const { count, oldestMs } = await page.evaluate(() => doc.pending);
    assert(count === 200 && oldestMs >= cut, `${count} edits wait since ${oldestMs}`);
    await other.waitForFunction(() => doc.synced);
    await cluster.equal("cut"); // or some of it comes later, when the page is equal to its node already
    way.heal();
    const text = await agree("cut", [page, other], [...pieces("a", 210), ...pieces("b", 200)]);
    const [{ event, ranges }, ...more] = await page.evaluate(() => events.filter((each) => each.event !== "error"));
    assert.deepEqual([event, more.length], ["merged", 0]);
    const others = ranges.map(({ index, length }) => text.slice(index, index + length));
    assert.equal(others.join(""), pieces("b", 200).join(""));
  } finally {
    await Promise.all([mine.close(), theirs.close(), way.stop()]);
  }
}

async function killingANodeDuringFastTypingLosesNothing() {
  const [node, second] = await nodes();
  const context = await browser.newContext(), other = await browser.newContext();
  try {
    const page = await visit(context, [node, second], "killed"), reader = await visit(other, [second], "killed");
    const typing = page.evaluate(() => write("a", 0, 600, 1));
    await page.waitForFunction(() => doc.text.length > 1500);
    await node.kill();
    await typing;
    await until("all of it is there", async () => await textOf(reader) === pieces("a", 600).join(""));
    await node.start();
    const text = await agree("killed", [page, reader], pieces("a", 600));
    assert.equal(text, pieces("a", 600).join(""), "in order");
  } finally {
    await Promise.all([context.close(), other.close()]);
  }
}

// All processes of a browser that has its profile in a folder, as when the machine takes them.
async function killBrowser(folder) {
  for (const pid of (await readdir("/proc")).filter((name) => /^\d+$/.test(name))) {
    const words = await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "");
    try {
      if (words.includes(`--user-data-dir=${folder}`)) process.kill(Number(pid), "SIGKILL");
    } catch (error) {
      if (error.code !== "ESRCH") throw error; // it may have ended with its parent
    }
  }
}

async function killedTabsCopiedOrClearedProfilesAndAnOldBackupAllConverge() {
  const alone = await Cluster.start(1), [node] = alone.nodes, folder = await mkdtemp(join(tmpdir(), "weft-profile-"));
  const open = (profile) => launchProfile(join(folder, profile));
  let contexts = [await open("one")];
  try {
    let tabs = [await visit(contexts[0], [node], "profiles"), await visit(contexts[0], [node], "profiles")];
    await Promise.all(tabs.map((tab, index) => tab.evaluate((who) => write(who, 0, 60), `t${index}x`)));
    const expected = [...pieces("t0x", 60), ...pieces("t1x", 60)];
    await agree("profiles", tabs, expected, alone);
    await node.kill();
    await copyData(node.data, `${node.data}-backup`);

    await Promise.all(tabs.map((tab, index) => tab.evaluate((who) => write(who, 60, 90), `t${index}x`)));
    expected.push(...pieces("t0x", 30, 60), ...pieces("t1x", 30, 60));
    await until("tabs tell each other without a node", async () =>
      await textOf(tabs[0]) === await textOf(tabs[1]) && (await textOf(tabs[0])).match(PIECE).length === 180);
    await node.start();
    await agree("profiles", tabs, expected, alone);
    await node.kill();
    let kept = 0; // pieces that were said to be
    tabs[0].on("console", (message) => (kept = Number(message.text()) || kept)); // or what the browser says
    await tabs[0].evaluate(() => doc.on("pending", (pending) => pending.kept && console.log(doc.text.length)));
    tabs[0].evaluate(async () => { // in bursts: on a slow disk, steady typing always leaves something unsaved
      for (let from = 0; ; from += 25) {
        await write("k", from, from + 25, 15);
        while (!doc.pending.kept) await new Promise((done) => setTimeout(done, 5));
      }
    }).catch(() => {}); // it ends with the browser
    const before = expected.join("").length;
    await until("some are kept", () => kept > before + 200);
    await killBrowser(join(folder, "one"));
    const said = kept;
    await contexts[0].close().catch(() => {}); // fails if playwright notices the kill meanwhile
    const unlocked = (path) => !path.includes("Singleton"); // whom it belonged to is gone
    await cp(join(folder, "one"), join(folder, "copy"), { recursive: true, filter: unlocked });

    await rm(node.data, { recursive: true });
    await copyData(`${node.data}-backup`, node.data);
    await node.start(); // it lacks what the browsers hold
    contexts = await Promise.all([open("one"), open("copy"), browser.newContext()]); // the last one was cleared
    tabs = await Promise.all(contexts.map((context) => visit(context, [node], "profiles")));
    assert.deepEqual(tabs.slice(1).map(({ first }) => first), [tabs[0].first, ""]);
    assert(tabs[0].first.length >= said, `${said} were said to be kept, ${tabs[0].first.length} were`);
    expected.push(...pieces("k", tabs[0].first.match(/<k/g).length));
    await Promise.all(tabs.map((tab, index) => tab.evaluate((who) => write(who, 0, 40), `p${index}x`)));
    expected.push(...pieces("p0x", 40), ...pieces("p1x", 40), ...pieces("p2x", 40));
    await agree("profiles", tabs, expected, alone);
  } finally {
    await Promise.all(contexts.map((context) => context.close()));
    await alone.stop();
    await rm(folder, { recursive: true, force: true, maxRetries: 9 }); // a browser may write a little longer
  }
}

async function undoKeepsRemoteTextEvenAfterAReconnect() {
  const [node] = await nodes(), way = await TcpProxy.to(node);
  const context = await browser.newContext(), theirs = await browser.newContext();
  try {
    const page = await visit(context, [way], "undo"), other = await visit(theirs, [node], "undo");
    const shows = (text) => until(`both show ${text}`, async () =>
      await textOf(page) === text && await textOf(other) === text);
    await page.evaluate(() => doc.text.insert(0, "one two"));
    await shows("one two");
    await other.evaluate(() => doc.text.insert(4, "THEIRS "));
    await shows("one THEIRS two");
    await page.evaluate(() => {
      doc.undo.stop();
      doc.text.delete(0, 11); // theirs as well
    });
    await shows("two");
    way.heal(); // the socket breaks
    await page.evaluate(() => doc.undo.undo());
    await shows("one THEIRS two");
    await page.evaluate(() => doc.undo.undo());
    await shows("THEIRS ");
    await node.kill();
    await page.evaluate(() => doc.undo.redo());
    await node.start();
    await shows("one THEIRS two");
    await Promise.all([page, other].map((each) => each.waitForFunction(() => doc.synced)));
    assert.equal(await other.evaluate(() => doc.undo.undo()), true);
    await shows("one two");
  } finally {
    await Promise.all([context.close(), theirs.close(), way.stop()]);
  }
}

// Runs in a page: sets when each kept document was used, and gives what is known of them, by name.
async function savedDocuments(used) {
  const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
  const database = await done(indexedDB.open("weft")), known = {};
  const store = database.transaction("documents", "readwrite").objectStore("documents");
  for (const name of await done(store.getAllKeys())) {
    known[name] = await done(store.get(name));
    if (used[name]) store.put({ ...known[name], used: used[name] }, name);
  }
  database.close();
  return known;
}

async function aFullBrowserFreesSpaceByEvictingLongUnusedDocuments() {
  const [node] = await nodes(), context = await browser.newContext(), month = 30 * 86400000;
  const guard = await context.newPage(), storage = await context.newCDPSession(guard); // for as long as it is there
  await storage.send("Storage.overrideQuotaForOrigin", { quotaSize: 8000000,
    origin: `http://127.0.0.1:${server.address().port}` });
  const writeMuch = (page, words) => page.evaluate((count) => {
    const random = () => Math.random().toString(36).slice(2, 10).padEnd(8);
    doc.text.insert(0, Array.from({ length: count }, random).join(""));
  }, words);
  // What is written anew is there twice for a while: that has to fit, too.
  for (const [name, words] of [["older", 200000], ["old", 200000], ["recent", 1000]]) {
    const page = await visit(context, [node], name);
    await writeMuch(page, words);
    await until("it is known to be on the node", async () =>
      (await page.evaluate(savedDocuments, {}))[name]?.version?.length > 1);
    await page.close();
  }
  const page = await visit(context, [node], "new", { connect: false });
  await page.evaluate(savedDocuments, { older: Date.now() - 2 * month, old: Date.now() - month });
  await writeMuch(page, 700000);
  // That makes room, as soon as the browser has counted what there is.
  await until("the oldest went", async () => {
    await writeMuch(page, 1);
    return (await page.evaluate(savedDocuments, {})).older === undefined;
  });
  assert((await page.evaluate(savedDocuments, {})).recent?.version.length > 1, "others stay");
  await context.close();
}

// Pages of sites that have nothing to do with the node: site.test was not named to it, as this machine need not be.
async function theDocsExampleRunsInAPageAndARefusedSiteGetsAnError() {
  const [node] = await nodes(), context = await browser.newContext();
  const docs = await readFile(new URL("../../docs/guides/client.md", import.meta.url), "utf8");
  const [, example] = /```html\n(.*?)```/s.exec(docs);
  const body = example.replaceAll("http://127.0.0.1:9338", node.origin);
  const site = createServer((_, response) => response.writeHead(200, { "content-type": "text/html" }).end(body));
  await new Promise((done) => site.listen(0, "127.0.0.1", done));
  const visitPage = async (url) => {
    const page = await context.newPage();
    const told = new Promise((done) => page.on("console", (message) => /weft:/.test(message.text()) &&
      done(message.text())));
    await page.goto(`${url}`);
    return { page, told };
  };
  const [one, two, stranger] = await Promise.all(["localhost", "127.0.0.1", "site.test"].map((host) =>
    visitPage(`http://${host}:${site.address().port}`)));
  const shown = ({ page }) => page.inputValue("textarea");
  await until("the other page shows it", async () => { // once both are ready
    await one.page.fill("textarea", "Written together");
    return await shown(two) === "Written together";
  });
  await one.page.reload();
  await until("nothing was added", async () => await shown(one) === "Written together");
  assert.match(await stranger.told, /unreachable: ws:.* refuses pages of http:\/\/site\.test:\d+ .*--allow-origin/);
  const folder = await mkdtemp(join(tmpdir(), "weft-file-"));
  await writeFile(join(folder, "notes.html"), body);
  const file = await visitPage(pathToFileURL(join(folder, "notes.html")));
  assert.match(await file.told, /unreachable: ws:.* refuses files as pages: serve them over http$/);
  await until("the file's refusal is logged", async () => /origin="null".*\n/.test(await cluster.log(node)));
  const logged = (await cluster.log(node)).match(/origin_refused.*/g);
  assert.equal(logged.length, 2);
  assert.match(logged[0], /origin="http:\/\/site\.test:\d+" see=--allow-origin/);
  assert.match(logged[1], /origin="null" help="serve that page over http"/);
  await context.close();
  await rm(folder, { recursive: true });
  site.close();
}

async function theDocsEditorCanBeBundledAndShowsRemoteEdits() {
  const [node] = await nodes(), context = await browser.newContext();
  const docs = await readFile(new URL("../../docs/guides/client.md", import.meta.url), "utf8");
  const [, example] = /`notes.js`.*?```js\n(.*?)```/s.exec(docs), [, html] = /`notes.html` is `(.*?)`/.exec(docs);
  const folder = await mkdtemp(join(tmpdir(), "weft-bundle-")), built = dirname(process.env.WEFT_CORE);
  await cp(join(built, "../weft-client"), join(folder, "node_modules/weft-client"), { recursive: true });
  const { outputFiles: [{ text }] } = await esbuild.build({ bundle: true, minify: true, format: "esm", write: false,
    stdin: { contents: example.replace("http://127.0.0.1:9338", node.origin), resolveDir: folder },
    nodePaths: [fileURLToPath(new URL("../../src/web/node_modules", import.meta.url))] });
  const site = await serveFiles({ "/": ["text/html", html], "/notes.js": ["text/javascript", text] });
  const pages = await Promise.all([1, 2].map(() => context.newPage()));
  for (const page of pages) await page.goto(`http://127.0.0.1:${site.address().port}`);
  for (const page of pages) await page.waitForSelector(".cm-content");
  await pages[0].click(".cm-content");
  await pages[0].keyboard.type("Bundled");
  await pages[1].waitForSelector(".cm-line >> text=Bundled");
  await pages[1].waitForSelector(".weft-caret >> text=Ada");
  await context.close();
  site.close();
  await rm(folder, { recursive: true });
}

await run([
  editsMadeByTwoPeopleWhileOfflineAreMergedAndReported,
  killingANodeDuringFastTypingLosesNothing,
  killedTabsCopiedOrClearedProfilesAndAnOldBackupAllConverge,
  undoKeepsRemoteTextEvenAfterAReconnect,
  aFullBrowserFreesSpaceByEvictingLongUnusedDocuments,
  theDocsExampleRunsInAPageAndARefusedSiteGetsAnError,
  theDocsEditorCanBeBundledAndShowsRemoteEdits,
], { skip });
await Promise.all([browser?.close(), cluster?.stop()]);
server?.close();
