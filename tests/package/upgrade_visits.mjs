// SPDX-License-Identifier: MIT
// The visitors of upgrade.py. The arguments are the URL of a proxy and a number of people. For each line of input, that
// many people open the editor for the first time, those of the last line return, and this program prints a line.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { isCached } from "../browser/support/account.mjs";
import { launch } from "../browser/support/browser.mjs";
import { until } from "../browser/support/cluster.mjs";
import { expect } from "../browser/support/tap.mjs";

const [url, count] = process.argv.slice(2);
const browser = await launch("--ignore-certificate-errors");
let people = 0;

// Chromium cannot choose its source address, so each person gets a forward proxy that does.
async function newPerson() {
  const { hostname: host, port } = new URL(url);
  const localAddress = `127.63.0.${++people}`;
  const relay = createServer().on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect({ host, port, localAddress }), socket, () => {});
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  return browser.newContext({ proxy: { server: `127.0.0.1:${relay.address().port}`, bypass: "<-loopback>" } });
}

// Rejects if a file is missing or from another version. Only the right file is marked as immutable.
const wrongFile = (page) => new Promise((_, reject) => page.on("response", (response) => {
  if (/\/editor\/|\?v=/.test(response.url()) && !/immutable/.test(response.headers()["cache-control"]))
    reject(new Error(`${response.url()} is missing or from another version (${response.status()})`));
}));

// Returns the URL of the main script, which differs between versions.
async function edit(page) {
  const line = `Visit at ${performance.now()}.`;
  await page.goto(`${url}/?doc=shared`);
  await page.focus("#paper .cm-content[contenteditable=true]");
  await page.keyboard.insertText(`${line}\n`);
  await until("a node has the edit", async () =>
    (await page.evaluate(async () => (await fetch("v1/docs/shared")).text())).includes(line));
  await page.click("#history"); // its module loads on first use
  await page.waitForSelector("#past_list button");
  await isCached(page);
  return page.getAttribute("link[rel=modulepreload]", "href");
}

async function visit(person) {
  const page = await person.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  const script = await Promise.race([wrongFile(page), edit(page)]);
  expect(errors.length === 0, errors.join("\n"));
  await page.close();
  return script;
}

try {
  let returning = [];
  for await (const step of createInterface(process.stdin)) {
    const newcomers = await Promise.all(Array.from({ length: Number(count) }, newPerson));
    const scripts = new Set();
    for (const person of [...newcomers, ...returning]) scripts.add(await visit(person));
    console.log(`${step}: ${count} first and ${returning.length} returning visits; versions seen: ${scripts.size}`);
    for (const person of returning) await person.close();
    returning = newcomers;
  }
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await browser.close();
  process.exit(); // also ends the forward proxies
}
