// SPDX-License-Identifier: MIT
// A search over all documents, with or without shards. It follows which ones change, and indexes their words.
//
//   node search.mjs http://127.0.0.1:9338 8080        (Node.js 26 or newer)
//   curl 'http://127.0.0.1:8080/?q=shopping'          ["notes","todo"]
import { createServer } from "node:http";
import { followChanges } from "../../src/web/client/list.js"; // in your own program: "weft-client/list"

const [weft = "http://127.0.0.1:9338", port = "8080"] = process.argv.slice(2);
const token = process.env.WEFT_TOKEN, headers = token ? { Authorization: `Bearer ${token}` } : {};
const words = new Map(); // a document's name -> the words in it

// Follows a redirect to the document's shard. fetch() would drop the token if the shard has another origin.
async function read(url) {
  const response = await fetch(url, { headers, redirect: "manual" });
  if (response.status !== 307) return response;
  await response.body?.cancel();
  const target = new URL(response.headers.get("Location"), url);
  if (url.startsWith("https:") && target.protocol !== "https:") throw new Error(`insecure redirect to ${target}`);
  return fetch(target, { headers, redirect: "error" });
}

async function update(name) {
  const response = await read(`${weft}/v1/docs/${encodeURIComponent(name)}`);
  if (response.status === 404) words.delete(name);
  else if (response.ok) words.set(name, new Set((await response.text()).toLowerCase().match(/[\p{L}\p{N}]+/gu)));
  else throw new Error(`${name}: ${response.status}`);
}

createServer((request, response) => {
  const query = new URL(request.url, "http://search").searchParams.get("q")?.toLowerCase();
  const found = [...words].filter(([, all]) => all.has(query)).map(([name]) => name);
  response.setHeader("Content-Type", "application/json");
  response.end(`${JSON.stringify(found.sort())}\n`);
}).listen(Number(port), "127.0.0.1", function () {
  console.log(`searching ${weft} at http://127.0.0.1:${this.address().port}/?q=WORD`);
});

// This starts with all documents of all shards, and retries after an error. If you keep the index on disk, save each
// event's `since` with it, and pass that as an option. After a reset, documents in the index may no longer exist.
await followChanges(weft, async ({ documents, reset }) => {
  for (const name of new Set([...(reset ? words.keys() : []), ...documents])) await update(name);
}, { token, onError: (error) => console.error(error.message) });
