// SPDX-License-Identifier: MIT
// Pages and their cluster: which hosts a page may reach, and what the cluster page shows.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { launch, there } from "./support/browser.mjs";
import { Cluster, sleep, until } from "./support/cluster.mjs";
import { expect, run } from "./support/tap.mjs";

const skip = there() ? null : "no chromium";
const browser = skip === null ? await launch() : null;
const screenshots = process.env.WEFT_SCREENSHOTS;

// What a page gets of a node: the text of a document, how an edit is answered, and whether a WebSocket opens.
const reach = (page, url) => page.evaluate(async (node) => {
  const path = `${node}/v1/docs/reached`;
  const ask = (options) => fetch(path, options).then((response) => response.headers.get("etag") !== null, () => false);
  const edited = await ask({ method: "PATCH", headers: { "content-type": "text/plain" }, body: "text" });
  const read = await ask();
  const opened = await new Promise((done) => {
    const socket = new WebSocket(node.replace("http", "ws"), "weft.v1");
    socket.onopen = () => done(true);
    socket.onerror = () => done(false);
  });
  return [edited, read, opened].join();
}, url);

async function aPageMayReachAllNodesOfItsClusterAndNothingElse() {
  const cluster = await Cluster.start(3, { named: true });
  const stranger = await Cluster.start(1, { named: true });
  const page = await browser.newPage();
  try {
    const [first, second, third] = cluster.nodes;
    await page.goto(`${first.url}/?doc=paper`);
    await page.click("#paper .cm-content");
    await page.keyboard.type("written before, ");
    await until("it is on all nodes", async () => /on 3 of 3 servers/.test(await page.textContent("#saved_text")));
    await first.kill();
    await page.keyboard.type("and after its node died");
    for (const node of [second, third])
      await until(`all is on ${node.name}`, async () =>
        await node.text("paper") === "written before, and after its node died");
    for (const node of [second, third]) {
      const reached = await reach(page, node.url);
      expect(reached === "true,true,true", `edited, read, opened at ${node.name}: ${reached}`);
    }
    const reached = await reach(page, stranger.nodes[0].url);
    expect(reached === "false,false,false", `edited, read, opened at a stranger: ${reached}`);
  } finally {
    await page.close();
    await Promise.all([cluster.stop(), stranger.stop()]);
  }
}

async function picture(page, name) {
  if (!screenshots) return;
  await mkdir(screenshots, { recursive: true });
  const looks = { light: ["light", 1200, 900], dark: ["dark", 1200, 900], phone: ["light", 390, 844] };
  for (const [look, [colorScheme, width, height]] of Object.entries(looks)) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    expect(wide <= 0, `${look}: ${wide} pixels are beyond the edge`);
    await page.screenshot({ path: join(screenshots, `${name}-${look}.png`), fullPage: look === "phone" });
  }
}

// Waits for a row of a table that says what fits.
const row = (page, name, words) => until(`${name}: ${words}`, async () => {
  const found = page.getByRole("row").filter({ has: page.getByRole("rowheader", { name }) });
  const said = await found.innerText({ timeout: 1000 });
  if (!words.test(said)) throw new Error(said);
  return true;
});

async function theClusterPageShowsDeadNodesAndWhetherDocumentsMatch() {
  const cluster = await Cluster.start(3, { named: true });
  const page = await browser.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  try {
    const [first, second, third] = cluster.nodes;
    const names = ["Minutes of May", "budget", "a/b", "Übersicht", "notes"];
    for (const [i, name] of names.entries()) await cluster.nodes[i % 3].put(name, "text ".repeat(7 * (i + 1) ** 3));
    await page.goto(`${first.url}/cluster`);
    for (const node of cluster.nodes) await row(page, node.name, /Up since/);
    const verdict = page.getByRole("status");
    await until("the verdict", async () => await verdict.innerText() === "All 3 nodes are up and connected.");
    for (const name of names) await row(page, name, /Identical on 3 of 3/);
    for (let i = 0; i < (screenshots ? 60 : 5); i++) {
      await cluster.nodes[i % 3].put("notes", `line ${i}\n`.repeat(i));
      if (screenshots) await sleep(60); // real time: it spreads the edits over the charts
    }
    await row(page, "notes", /Identical on 3 of 3/);
    await picture(page, "cluster");

    await third.kill();
    await row(page, third.name, /Down/);
    await row(page, "budget", /Identical on 2 of 3/);
    await picture(page, "cluster-down");

    await first.kill(); // the one that the page came from
    await row(page, first.name, /Down/);
    await row(page, second.name, /Up since/);
    await row(page, "budget", /Not compared/);
    const documents = page.getByRole("link", { name: "Documents" });
    await until("the way to the documents leads to a node that is up", async () =>
      await documents.getAttribute("href") === `${second.url}/`);
    expect(errors.length === 0, errors.join("\n"));
  } finally {
    await page.close();
    await cluster.stop();
  }
}

await run([
  aPageMayReachAllNodesOfItsClusterAndNothingElse,
  theClusterPageShowsDeadNodesAndWhetherDocumentsMatch,
], { skip });
await browser?.close();
