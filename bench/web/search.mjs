#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Measures searching: what the index costs while people type, and queries among many documents. Times are the node's
// processor time, so that a busy machine changes little. It prints one JSON object.
//
//     search.mjs [DOCUMENTS [SECONDS]]        default: 100000 documents, and 61 seconds of typing
import { readFileSync, readdirSync, statSync } from "node:fs";
import { Agent, request } from "node:http";
import { Cluster, sleep, until } from "../../tests/browser/support/cluster.mjs";
import { Device, seeded } from "../../tests/client/support.mjs";

const DOCUMENTS = Number(process.argv[2] ?? 100000);
const STORED_BYTES = 2000;
const TYPED_BYTES = [10000, 100000];
const TYPISTS = 20;
const KEY_MS = 200;
const TYPING_MS = 1000 * Number(process.argv[3] ?? 61);

// Word number n is about 1/n times as common as the first, as in real texts.
const random = seeded(1), LETTERS = "eeeetttaaooiinnsshhrrdlcumwfgypbvk";
const vocabulary = Array.from({ length: 50000 }, (_, rank) =>
  Array.from({ length: 2 + Math.log(rank + 3) / 1.8 }, () => LETTERS[Math.floor(random() * LETTERS.length)]).join(""));
const word = () => vocabulary[Math.floor(vocabulary.length ** random()) - 1];

function prose(bytes) {
  let text = "";
  while (text.length < bytes) text += `${word()} `;
  return text;
}

const agent = new Agent({ keepAlive: true });
const put = (node, name, text) => new Promise((done, fail) => request(`${node.origin}/v1/docs/${name}`,
  { method: "PUT", agent }, (response) => response.resume().on("end", done)).on("error", fail).end(text));
const search = async (node, words, more = "") =>
  (await fetch(`${node.origin}/v1/docs?limit=50&search=${encodeURIComponent(words)}${more}`)).json();
const indexed = (node) => until("the index is complete", async () => !(await search(node, "x")).incomplete, 900000);

const processorMs = ({ process: { pid } }) => readdirSync(`/proc/${pid}/task`).reduce((sum, thread) =>
  sum + readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "ascii").split(" ")[0] / 1e6, 0);

const writtenBytes = ({ process: { pid } }) => Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, "ascii"))[1]);

async function measure(node, work) {
  const before = processorMs(node);
  await work();
  return processorMs(node) - before;
}

/** Returns the processor time and the bytes written for TYPING_MS of typing, and how soon a new word was found. */
async function type(bytes, options, isSearching) {
  const cluster = await Cluster.start(1, { options }), [node] = cluster.nodes, device = new Device(node);
  const documents = [];
  for (let i = 0; i < TYPISTS; i++) {
    await put(node, `typed-${i}`, prose(bytes));
    documents.push(await device.open(`typed-${i}`));
  }
  const timers = [];
  for (const document of documents) {
    const keys = [...prose(10000)];
    timers.push(setInterval(() => document.text.insert(document.text.length, keys.shift()), KEY_MS));
    await sleep(KEY_MS / TYPISTS);
  }
  if (isSearching) timers.push(setInterval(() => search(node, "nothing"), 10000));
  await search(node, isSearching ? "nothing" : "");
  const before = writtenBytes(node), ms = await measure(node, () => sleep(TYPING_MS));
  const written = writtenBytes(node) - before;
  let foundMs = 0;
  for (const marker of isSearching ? ["xylophone", "zither"] : []) { // the second comes at the worst moment
    const began = Date.now();
    documents[0].text.insert(0, `${marker} `);
    await until("the word is found", async () => (await search(node, marker)).documents.length > 0, 600000);
    foundMs = Date.now() - began;
  }
  timers.forEach(clearInterval);
  await device.stop();
  await cluster.stop();
  return { ms, written, foundMs };
}

// The three nodes run side by side, so whatever disturbs one disturbs all.
async function measureTyping(bytes) {
  const [off, idle, used] = await Promise.all([
    type(bytes, ["--search", "off"], false), type(bytes, [], false), type(bytes, [], true)]);
  const size = `${bytes / 1000} KB`;
  return { [`${size}, nobody searches: CPU beyond \`--search off\`, %`]: 100 * (idle.ms / off.ms - 1),
    [`${size}, a search every 10 s: CPU beyond \`--search off\`, %`]: 100 * (used.ms / off.ms - 1),
    [`${size}, a search every 10 s: bytes written beyond \`--search off\`, %`]: 100 * (used.written / off.written - 1),
    [`${size}: a new word is found after, s`]: used.foundMs / 1000 };
}

async function measureQueries() {
  const cluster = await Cluster.start(1), [node] = cluster.nodes;
  let next = 0;
  const filling = await measure(node, async () => {
    await Promise.all(Array.from({ length: 128 }, async () => {
      while (next < DOCUMENTS) await put(node, `stored-${next++}`, prose(STORED_BYTES));
    }));
    await indexed(node);
  });
  const figures = { documents: DOCUMENTS, "storing and indexing them, s": filling / 1000,
    "the index, MB": statSync(`${node.data}/search.db`).size / 1e6 };
  for (const [what, words, more] of [
    ["two rare words", `${vocabulary[2000]} ${vocabulary[3000]}`], ["one letter", "e"], ["three letters", "eet"],
    ["a word that all documents have", vocabulary[0]], ["five common words", vocabulary.slice(0, 5).join(" ")],
    ["that word, if only one document may be shown", vocabulary[0], "&prefix=stored-0"]])
    figures[`a query: ${what}, ms`] = await measure(node, () => search(node, words, more));
  await cluster.stop();
  return figures;
}

const typing = Object.assign(...await Promise.all(TYPED_BYTES.map(measureTyping)));
console.log(JSON.stringify({ ...typing, ...(DOCUMENTS > 0 && await measureQueries()) }));
process.exit();
