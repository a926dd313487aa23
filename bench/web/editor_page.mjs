#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Measures the editor page in Chromium, with two local nodes and a recorded document, as plain and as rich text.
// docs/benchmarks.md explains the rows.
//
//     editor_page.mjs [--opened N] [--keys N] [-o ndjson] [TRACE]    a part of a trace's name; default: automerge-paper
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { cpus, loadavg } from "node:os";
import { parseArgs } from "node:util";
import { find, nameOf } from "../compare/trace.mjs";
import { launch } from "../../tests/browser/support/browser.mjs";
import { Cluster, sleep, until } from "../../tests/browser/support/cluster.mjs";
import { Device } from "../../tests/client/support.mjs";

const { values: options, positionals } = parseArgs({ allowPositionals: true, options: {
  opened: { type: "string", default: "12" }, keys: { type: "string", default: "1000" },
  output: { type: "string", short: "o" } } });
const OPENED = Number(options.opened), KEYS = Number(options.keys);
const LABELS = JSON.parse(readFileSync(new URL("editor_page_labels.json", import.meta.url))); // by a row's key
const EDITOR = "#paper [contenteditable=true]";
const SLOW_LINK = { offline: false, latency: 150, downloadThroughput: 200000, uploadThroughput: 200000 }; // 1.6 Mbit/s
const QUIET_MS = 700; // wait after a measurement before querying the page, which takes it 30 ms
const READ = 5000; // characters in the plain-text page
const WARM_KEYS = Math.min(50, KEYS); // typed first, and not counted
const BEHIND_MS = 25; // by then a key is done: shown, sent and acked
const KEY_MS = 70;
const OTHER_MS = 50;
const TEXT = "the quick brown fox jumps over the lazy dog ";
const FIXED_KEYS = 5; // between two runs of the fixed piece of script
// Chromium's event names; the last in SCRIPT covers promise callbacks. The page evaluates no script during typing, so
// anything evaluated is the fixed piece.
const SCRIPT = ["FunctionCall", "BlinkScheduler_PerformMicrotaskCheckpoint"];
const FIXED = "EvaluateScript";
const LAYOUT = ["Layout", "UpdateLayoutTree"];
// Only what we read, because recording an event also costs the page time.
const CATEGORIES = ["devtools.timeline", "disabled-by-default-devtools.timeline"];

const [trace] = find([positionals[0] ?? "automerge-paper"]);
const browser = await launch();
const cluster = await Cluster.start(2);

// Runs before the page's own scripts. Records when the text is on screen, and when it can be edited.
function watch(editor) {
  const noted = (globalThis.noted = {});
  new PerformanceObserver((list) => {
    const text = list.getEntries().find(({ size }) => size > 20000); // square pixels
    if (text) noted.read ??= text.startTime;
  }).observe({ type: "largest-contentful-paint", buffered: true });
  // Requests no extra frames, which would get in the way of the page's own.
  new MutationObserver((_, observer) => {
    if (!(document.querySelector(`${editor}, #plain`)?.textContent.length > 200)) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => console.log("there", (noted.edited = performance.now()))));
  }).observe(document, { childList: true, subtree: true, attributeFilter: ["contenteditable"] });
}

// Opens a page, and returns the ms from its first byte until it could be read and edited.
async function opened(context, url, link = null) {
  const page = await context.newPage();
  if (link) {
    const session = await context.newCDPSession(page);
    await session.send("Network.enable");
    await session.send("Network.emulateNetworkConditions", link);
  }
  const there = page.waitForEvent("console", (message) => message.text().startsWith("there"));
  await page.goto(url, { waitUntil: "commit" });
  await there;
  await sleep(QUIET_MS);
  const noted = await page.evaluate(() => {
    const [{ responseStart }] = performance.getEntriesByType("navigation");
    return { read: noted.read - responseStart, edited: noted.edited - responseStart };
  });
  return { page, ...noted };
}

// A page with only the beginning of the text, as a baseline for the browser's own cost.
async function servePlain(text) {
  const escaped = text.slice(0, READ).replace(/[<&]/g, " ");
  const body = `<!doctype html><meta charset="utf-8"><div id="plain" style="white-space: pre-wrap">${escaped}</div>`;
  const server = createServer((_, response) => response.setHeader("content-type", "text/html").end(body));
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  return server;
}

// Opens each page in a fresh browser context with no other page open, since that would affect the time.
async function measureOpening(name) {
  const rows = { plain: [], read: [], edited: [], again: [], slow: [] };
  const server = await servePlain(await cluster.nodes[0].text(name));
  const newcomer = async () => {
    await sleep(QUIET_MS); // the browser closes the last one
    const context = await browser.newContext();
    await context.addInitScript(watch, EDITOR);
    return context;
  };
  for (let round = 0; round < OPENED; round++) {
    const url = `${cluster.nodes[round % 2].origin}/?doc=${name}`, other = await newcomer();
    rows.plain.push((await opened(other, `http://127.0.0.1:${server.address().port}/`)).read);
    await other.close();
    const context = await newcomer(), first = await opened(context, url);
    rows.read.push(first.read);
    rows.edited.push(first.edited);
    await first.page.waitForFunction(async () => (await navigator.serviceWorker.ready).active?.state === "activated");
    await first.page.close();
    await sleep(QUIET_MS);
    rows.again.push((await opened(context, url)).edited);
    await context.close();
    if (round % 4 > 0) continue; // it is slow, and hardly varies
    const distant = await newcomer();
    rows.slow.push((await opened(distant, url, SLOW_LINK)).edited);
    await distant.close();
  }
  server.close();
  return rows;
}

// Traces Chromium's threads while call() runs. Events start at `ts`, last `dur`, and use `tdur` of processor time,
// which excludes other processes. All are in microseconds.
async function traced(call) {
  const session = await browser.newBrowserCDPSession(), events = [];
  session.on("Tracing.dataCollected", ({ value }) => events.push(...value));
  await session.send("Tracing.start", { traceConfig: { includedCategories: CATEGORIES } });
  await call();
  const complete = new Promise((done) => session.once("Tracing.tracingComplete", done));
  await session.send("Tracing.end");
  await complete;
  return events;
}

// The events with one of these names that are not nested in another such event.
function outermost(events, names) {
  let end = 0;
  return events.filter(({ name, ts, dur }) => {
    if (!names.includes(name) || ts < end) return false;
    end = ts + dur;
    return true;
  });
}

const spent = (events, from, to) => events.reduce((all, { ts, tdur }) => all + (from <= ts && ts < to ? tdur : 0), 0);

// Returns a function that finds the start of the task at a given time. Call it in time order; the last task may be
// open.
function taskOf(tasks) {
  let index = 0;
  return (at) => {
    while (index < tasks.length && tasks[index].ts + tasks[index].dur <= at) index++;
    return tasks[index]?.ts ?? at;
  };
}

// Processor time in ms of the tasks that start after each key: in total, and for script without the layouts it forces.
function perKey(events) {
  const keys = events.filter(({ name, args }) => name === "EventDispatch" && args.data.type === "keydown")
    .sort((a, b) => a.ts - b.ts);
  const page = events.filter(({ ph, pid, tid }) => ph === "X" && pid === keys[0].pid && tid === keys[0].tid)
    .sort((a, b) => a.ts - b.ts || b.dur - a.dur);
  const tasks = outermost(page, ["RunTask"]), layouts = outermost(page, LAYOUT);
  const ofScript = taskOf(tasks), ofKey = taskOf(tasks);
  const scripts = outermost(page, SCRIPT).map(({ ts, dur, tdur }) =>
    ({ ts: ofScript(ts), tdur: tdur - spent(layouts, ts, ts + dur) }));
  const begins = keys.map(({ ts }) => ofKey(ts));
  const ends = begins.map((begin) => begin + BEHIND_MS * 1000), nexts = [...begins.slice(1), Infinity];
  const behind = (pieces, until) => begins.map((begin, index) => spent(pieces, begin, until[index]) / 1000);
  return { script: behind(scripts, ends), scriptAll: behind(scripts, nexts), task: behind(tasks, ends),
    fixed: page.filter(({ name }) => name === FIXED).map(({ tdur }) => tdur / 1000) };
}

// A fixed piece of script. Its slowdown from its best time shows how much the keys were slowed down too. It leaves no
// garbage, which would be collected after a key.
function fixed() {
  let sum = 0;
  for (let i = 0; i < 60000; i++) sum = (sum * 31 + i) | 0;
  return sum;
}

// Simulates someone on another node who types at the page's cursor until stop(), and shares their caret like a page. It
// is a client without a page, because a second page would take processor time from the first.
async function typeBeside(node, name) {
  const device = new Device([node]), doc = await device.open(name);
  await until("the page's cursor is seen", () => doc.presence.others[0]?.cursor);
  let place = doc.cursor(doc.presence.others[0].cursor.head);
  let typed = 0;
  const timer = setInterval(() => {
    const at = doc.position(place);
    doc.text.insert(at, TEXT[typed++ % TEXT.length]);
    place = doc.cursor(at + 1);
    doc.presence.set({ cursor: { anchor: at + 1 } });
  }, OTHER_MS);
  return async function stop() {
    clearInterval(timer);
    await doc.flush();
    await device.stop();
  };
}

async function measureTyping(name) {
  const page = await browser.newPage();
  await page.goto(`${cluster.nodes[0].origin}/?doc=${name}`);
  await page.waitForFunction(() => document.querySelector("#state")?.dataset.tone === "good");
  await page.locator(`${EDITOR} > *`).nth(5).click();
  const session = await page.context().newCDPSession(page);
  const stop = await typeBeside(cluster.nodes[1], name);
  const type = async (count) => {
    for (let i = 0; i < count; i++) {
      await page.keyboard.type(TEXT[i % TEXT.length]);
      await page.waitForTimeout(KEY_MS);
      if (i % FIXED_KEYS === 0) await session.send("Runtime.evaluate", { expression: `(${fixed})()` });
    }
  };
  await type(WARM_KEYS);
  const events = await traced(() => type(KEYS));
  await stop();
  await until("all is merged", () => cluster.equal(name));
  await page.close();
  return perKey(events);
}

const share = (values, part) => [...values].sort((a, b) => a - b)[Math.max(Math.ceil(values.length * part), 1) - 1];
const print = (...columns) => console.log(columns.map((text, i) => (i ? text.padStart(9) : text.padEnd(44))).join(""));

// Turns each line into a paragraph whose first word is bold, and LaTeX's sections into headings. The history stays.
async function makeRich(node, name) {
  const block = (line) => {
    if (/^\\(sub)*section/.test(line))
      return { type: "heading", attrs: { level: 2 }, content: [{ type: "text", text: line }] };
    const [, first, rest] = /^(\S*)(.*)$/s.exec(line);
    return { type: "paragraph", content: [{ type: "text", text: first, marks: [{ type: "bold" }] },
      { type: "text", text: rest }].filter(({ text }) => text !== "") };
  };
  const body = JSON.stringify({ type: "doc", content: (await node.text(name)).split("\n").map(block) });
  const response = await fetch(`${node.origin}/v1/docs/${name}`,
    { method: "PUT", headers: { "Content-Type": "application/vnd.weft.rich+json" }, body });
  if (!response.ok) throw new Error(await response.text());
}

async function measure(kind) {
  execFileSync(process.env.WEFT_BINARY, ["replay", trace, "--doc", kind, "--to", cluster.nodes[0].origin],
    { stdio: ["ignore", "ignore", "inherit"] });
  if (kind === "rich") await makeRich(cluster.nodes[0], kind);
  await cluster.equal(kind);
  const { plain, read, edited, again, slow } = await measureOpening(kind), key = await measureTyping(kind);
  const rows = {
    "first byte to text": read, "a page of text alone": plain, "first byte to editor": edited,
    "editor, second visit": again, "editor, slow link": slow, "a key, script": key.script,
    "until the next key": key.scriptAll, "a key, all tasks": key.task, "a fixed piece of script": key.fixed,
  };
  if (options.output !== "ndjson") print(`${kind} text, ms`, "min", "p50", "p99", "max");
  for (const [row, values] of Object.entries(rows)) {
    const [min, p50, p99, max] = [0, 0.5, 0.99, 1].map((part) => share(values, part));
    if (options.output !== "ndjson") print(LABELS[row], ...[min, p50, p99, max].map((ms) => ms.toFixed(1)));
    else console.log(JSON.stringify({ kind, row, count: values.length, min, p50, p99, max }));
  }
}

try {
  console.error(`${nameOf(trace)}, Chromium ${browser.version()}, ${cpus().length} x ${cpus()[0].model}, load ${
    loadavg()[0].toFixed(1)}`);
  await measure("plain");
  await measure("rich");
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
