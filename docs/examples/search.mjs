// SPDX-License-Identifier: MIT
// A search over all documents. It follows which ones change, and keeps an index of their words.
//
//   node search.mjs http://127.0.0.1:9338 8080        (Node.js 18 or newer)
//   curl 'http://127.0.0.1:8080/?q=shopping'          ["notes","todo"]
import { createServer } from "node:http";

const [weft = "http://127.0.0.1:9338", port = "8080"] = process.argv.slice(2);
const headers = process.env.WEFT_TOKEN ? { Authorization: `Bearer ${process.env.WEFT_TOKEN}` } : {};
const words = new Map(); // a document's name -> the words in it
let since = ""; // Nothing yet: weft begins with all documents. Save it together with an index that you keep on disk.

async function update(name) {
  const response = await fetch(`${weft}/v1/docs/${encodeURIComponent(name)}`, { headers });
  if (response.status === 404) words.delete(name);
  else if (response.ok) words.set(name, new Set((await response.text()).toLowerCase().match(/[\p{L}\p{N}]+/gu)));
  else throw new Error(`${name}: ${response.status}`);
}

async function take(event) {
  const field = (name) => event.match(new RegExp(`^${name}: (.*)$`, "m"))?.[1];
  const { documents = [], reset } = JSON.parse(field("data") ?? "{}");
  if (reset) words.clear(); // all documents that still exist follow
  for (const name of documents) await update(name);
  since = field("id") ?? since;
}

async function follow() {
  const response = await fetch(`${weft}/v1/changes?since=${since}`, { headers });
  if (!response.ok) throw new Error(await response.text());
  let rest = "";
  for await (const piece of response.body.pipeThrough(new TextDecoderStream())) {
    const events = (rest + piece).split("\n\n");
    rest = events.pop();
    for (const event of events) await take(event);
  }
}

createServer((request, response) => {
  const query = new URL(request.url, "http://search").searchParams.get("q")?.toLowerCase();
  const found = [...words].filter(([, all]) => all.has(query)).map(([name]) => name);
  response.setHeader("Content-Type", "application/json");
  response.end(`${JSON.stringify(found.sort())}\n`);
}).listen(Number(port), "127.0.0.1", function () {
  console.log(`searching ${weft} at http://127.0.0.1:${this.address().port}/?q=WORD`);
});

// If the connection breaks, it goes on where it was.
for (;;) {
  await follow().catch((error) => console.error(error.message));
  await new Promise((wake) => setTimeout(wake, 1000));
}
