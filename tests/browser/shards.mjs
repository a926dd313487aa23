// SPDX-License-Identifier: MIT
// The pages of a cluster with shards and access control: behind a proxy with one origin, and with one origin per shard.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { launch, there } from "./support/browser.mjs";
import { Cluster, env, HOST, nameIn, until } from "./support/cluster.mjs";
import { run } from "./support/tap.mjs";
import { becomes, inspect } from "./support/team.mjs";

const TEXT = "#paper .text[contenteditable=true]";
const PNG = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";
const browser = there() ? await launch() : null;
const folder = mkdtempSync(join(tmpdir(), "weft-shards-"));
const ACCESS = ["auth-secret", "cluster-key"].flatMap((option) => {
  writeFileSync(join(folder, option), randomBytes(32).toString("hex"), { mode: 0o600 });
  return [`--${option}`, join(folder, option)];
});

// Like an Ingress without a map: a path below /shard/NAME/ goes to that shard, and any other to each node in turn.
async function startProxy(nodes) {
  let turn = 0;
  const portOf = ({ url }) => {
    const running = nodes().filter(({ process }) => process);
    const named = nodes().find(({ shard }) => url.startsWith(`/shard/${shard}/`));
    return (named ?? running[turn++ % running.length]).ports[0];
  };
  const server = createServer((incoming, response) => {
    const { method, url: path, headers } = incoming;
    const onward = request({ host: HOST, port: portOf(incoming), method, path, headers, agent: false }, (answer) =>
      answer.on("error", () => response.destroy()).pipe(response.writeHead(answer.statusCode, answer.headers)));
    incoming.pipe(onward.on("error", () => (response.headersSent ? response : response.writeHead(502)).end()));
    response.on("close", () => onward.destroy());
  }).on("upgrade", (incoming, near) => {
    const far = connect(portOf(incoming), HOST);
    const fields = Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    far.write(`GET ${incoming.url} HTTP/1.1\r\n${fields.join("")}\r\n`);
    for (const [from, to] of [[near, far], [far, near]]) from.on("error", () => to.destroy()).pipe(to);
  }).listen(0, HOST).unref();
  await once(server, "listening");
  return `http://${HOST}:${server.address().port}`;
}

async function switchOffline(page) {
  await page.click("#menu");
  await page.click("#offline");
  await page.keyboard.press("Escape");
  await page.waitForSelector("#menu_card", { state: "hidden" });
}

const type = (page, text) =>
  page.$eval(TEXT, ({ editor }, typed) => editor.chain().focus("end").insertContent(typed).run(), text);
const pasteImage = (page) => page.$eval(TEXT, (text, png) => {
  const clipboardData = new DataTransfer(), bytes = Uint8Array.from(atob(png), (byte) => byte.charCodeAt(0));
  clipboardData.items.add(new File([bytes], "a.png", { type: "image/png" }));
  text.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
}, PNG);
const showsImage = (page) =>
  becomes(() => page.$$eval("#paper .image img", (all) => all.map((image) => image.naturalWidth)), [1]);
const listed = (page) => page.locator("#documents .name").allTextContents();

// origin: where people go. At first, shard a has all documents.
async function useShards(cluster, origin) {
  const [a] = cluster.nodes, contexts = [], errors = [];
  const link = (...words) =>
    execFileSync(process.env.WEFT_BINARY, ["link", a.data, ...words], { env }).toString().trim();
  const keyOf = (...words) => link(...words).split("#k=")[1];
  const visit = async (url, script = "") => {
    contexts.push(await browser.newContext({ locale: "en-GB" }));
    await contexts.at(-1).addInitScript(script);
    const page = await contexts.at(-1).newPage();
    page.on("pageerror", (error) => errors.push(error.stack));
    page.on("console", (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
    await page.goto(url);
    return page;
  };
  const headers = { Authorization: `Bearer ${keyOf("*", "manage")}`, "Content-Type": "text/markdown" };
  const moves = nameIn("512-1023", "moves"), stays = nameIn("0-511", "stays");
  for (const name of [stays, moves])
    assert((await fetch(`${a.origin}/v1/docs/${name}?rich=1`, { method: "PUT", headers, body: "A pear" })).ok);
  const viewLink = link(moves, "view");
  await cluster.addShard("b");
  const c = await cluster.addShard("c");
  try {
    const berta = await visit(`${origin}/?doc=${moves}#k=${keyOf("*", "write", "--name", "Berta")}`);
    await berta.waitForSelector(`${TEXT} >> text=A pear`);
    await berta.waitForSelector("#state:text-is('Saved')");
    await switchOffline(berta);
    await type(berta, ", written offline");
    await cluster.move("512-1023", "b");
    await pasteImage(berta);
    await showsImage(berta);
    await cluster.move("512-1023", "c");
    await switchOffline(berta);
    await berta.waitForSelector("#state:text-is('Saved')");
    assert.match(await (await fetch(`${c.origin}/v1/docs/${moves}`, { headers })).text(), /A pear, written offline/);

    const blocked = await visit(`${origin}/?doc=${moves}#k=${keyOf(moves, "write")}`,
      "globalThis.WebSocket = class extends WebSocket { constructor(url) { super(new URL('/shard/none/', url)); } }");
    await blocked.waitForSelector("text=blocks WebSockets >> visible=true");
    for (const page of [await visit(viewLink), blocked]) {
      await page.waitForSelector("#paper >> text=written offline >> visible=true");
      await showsImage(page);
      await page.context().close();
    }

    const guest = await visit(`${origin}/#k=${keyOf(stays, "view")}`);
    await becomes(() => listed(guest), [stays]);
    await guest.goto(`${origin}/?search=pear#k=${keyOf(moves, "view")}`);
    await becomes(async () => (await listed(guest)).sort(), [moves, stays]);
    await guest.context().close();

    await berta.goto(`${origin}/`);
    await becomes(() => listed(berta), [moves, stays]);
    await berta.getByRole("searchbox").fill("offline");
    await becomes(() => listed(berta), [moves]);
    await berta.getByRole("searchbox").fill("");
    for (const [name, left] of [[moves, [stays]], [stays, []]]) {
      await berta.getByRole("button", { name: `Menu for ${name}`, exact: true }).click();
      await berta.getByRole("button", { name: "Move to trash" }).click();
      await becomes(() => listed(berta), left);
    }
    await berta.click("#tab_trash");
    await becomes(async () => (await listed(berta)).sort(), [moves, stays]);

    const operator = await visit(`${origin}/#k=${keyOf()}`), cells = (id) => operator.locator(id).allTextContents();
    await becomes(() => cells("#none_title"), ["No documents yet"]);
    await operator.goto(`${origin}/cluster?shard=c`);
    await becomes(() => cells("#shards tbody tr"), ["a0-511Up", "bNoneUp", "c512-1023Up"]);
    await becomes(() => cells("#nodes tbody a, #documents tbody a:not(:text('.weft/'))"), [c.name, moves]);

    await c.kill();
    await until("the list names the gap", async () => /missing.*“c”/.test(await berta.textContent("#list_note")));
    await berta.mouse.move(0, 0);
    await becomes(() => listed(berta), [stays]);
    await operator.waitForSelector("#shards tr:has-text('512') >> text=Not responding");
    await inspect(operator, "shards");
    assert.deepEqual(errors, []);
  } finally {
    for (const context of contexts) await context.close();
  }
}

async function withCluster(options, use) {
  const cluster = await Cluster.start(1, { shard: "a", options: [...ACCESS, ...options] });
  await use(cluster).finally(() => cluster.stop());
}

async function pagesWorkAcrossShardsWithAnOriginEach() {
  await withCluster([], (cluster) => useShards(cluster, cluster.nodes[0].origin));
}

async function pagesWorkAcrossShardsBehindAProxy() {
  let nodes;
  const origin = await startProxy(() => nodes);
  await withCluster(["--public-url", origin], (cluster) => {
    ({ nodes } = cluster);
    return useShards(cluster, origin);
  });
}

try {
  await run([pagesWorkAcrossShardsWithAnOriginEach, pagesWorkAcrossShardsBehindAProxy],
    { skip: browser ? null : "no chromium", eachMs: 600000 });
} finally {
  await browser?.close();
  rmSync(folder, { recursive: true });
}
