// SPDX-License-Identifier: MIT
// A company's morning, as weft is deployed: with TLS, logins, grants, search, and the requests of the real page.
// docs/internals/measurements.md describes the load.
import { once } from "node:events";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Browser } from "./browser.mjs";
import { Crowd } from "./crowd.mjs";
import { HocuspocusEditor, WeftEditor } from "./editors.mjs";
import { addressOf, startHocuspocus, WeftNode } from "./servers.mjs";

const USAGE = `usage: ./dev bench morning [options] [RUN...]

Prints a line of JSON for each run and server. Without RUN, it does all of these:
  third      a third of the company arrives at one node
  sockets    at that rate for a third of the time, but only the WebSockets; also with Hocuspocus
  kill       at that rate for a third of the time, at three nodes, one of which is killed
  everybody  the whole company arrives at one node; it may fail

  --binary PATH  the weft to measure; default build/weft
  --people N     in the company; default 12000
  --seconds S    in which they arrive; default 90
  --patience S   after which somebody who waits has failed; default 10`;

const RUNS = { third, sockets, kill, everybody };

function readArguments() {
  const text = (value) => ({ type: "string", default: value });
  try {
    const { values, positionals } = parseArgs({ allowPositionals: true, options: { binary: text("build/weft"),
      people: text("12000"), seconds: text("90"), patience: text("10"), help: { type: "boolean", short: "h" } } });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    for (const run of positionals) if (!Object.hasOwn(RUNS, run)) throw new Error(`there is no run "${run}"`);
    if (!(values.people >= 180)) throw new Error("--people must be at least 180");
    if (!(values.seconds > 0 && values.patience > 0)) throw new Error("--seconds and --patience must be above 0");
    return { binary: resolve(values.binary), company: Number(values.people), morningSeconds: Number(values.seconds),
      patienceMs: 1000 * values.patience, runs: positionals.length > 0 ? positionals : Object.keys(RUNS) };
  } catch (error) {
    console.error(`morning: ${error.message}\n\n${USAGE}`);
    return process.exit(2);
  }
}

const { binary, company, morningSeconds, patienceMs, runs } = readArguments();
const brief = { people: Math.round(company / 9), seconds: morningSeconds / 3 };

const crowdAt = (servers, options) =>
  new Crowd({ hosts: servers.map(({ host }) => host), Editor: WeftEditor, withPage: true, patienceMs, ...options });

function quantiles(waits) {
  const sorted = Float64Array.from(waits).sort();
  const at = (share) => sorted[Math.floor(share * sorted.length)];
  return waits.length > 0 ? { count: waits.length, p50: at(0.5), p99: at(0.99) } : undefined;
}

const figuresOf = ({ arrived, counts, failures, readyAtFailure, waits }) => ({
  arrived: arrived.length,
  failed: counts.failed,
  failures,
  ready_at_failure: readyAtFailure,
  ...Object.fromEntries(Object.entries(waits).map(([name, all]) => [`${name}_ms`, quantiles(all)])),
  for_me: { complete: counts.complete, incomplete: counts.incomplete },
});

// Lets people arrive at one server and then work for a while. Stops the server.
async function measure(server, { people, seconds, ...options }) {
  const crowd = crowdAt([server], { people, ...options });
  const sample = () => ({ ...server.usage(), ms: performance.now() });
  const percent = (from, to, key) => (100 * (to[key] - from[key])) / (to.ms - from.ms);
  const before = sample();
  const ownBefore = performance.eventLoopUtilization();
  await crowd.arrive(seconds);
  const own = performance.eventLoopUtilization(ownBefore);
  const arrived = sample();
  await sleep((1000 * seconds) / 9);
  const after = sample();
  await crowd.leave();
  await server.stop();
  return {
    people,
    seconds,
    ...figuresOf(crowd),
    cpu_ms: (arrived.cpuMs - before.cpuMs) / crowd.arrived.length,
    memory_kb: (after.bytes - before.bytes) / 1000 / crowd.arrived.length,
    arriving_percent: { all: percent(before, arrived, "cpuMs"), main: percent(before, arrived, "mainMs") },
    working_percent: { all: percent(arrived, after, "cpuMs"), main: percent(arrived, after, "mainMs") },
    benchmark_percent: 100 * own.utilization,
    descriptors: arrived.descriptors,
    descriptors_max: arrived.descriptorsMax,
  };
}

let isFilled = false;

// Starts the node that has the whole company's documents, none of them in memory.
async function startColdNode() {
  const node = await new WeftNode(binary, 1).start();
  if (!isFilled) {
    await node.fill(company);
    await node.stop();
    await node.start();
    isFilled = true;
  }
  await node.waitForIndex();
  return node;
}

async function* third() {
  yield measure(await startColdNode(), { people: Math.round(company / 3), seconds: morningSeconds });
}

async function* everybody() {
  yield measure(await startColdNode(), { people: company, seconds: morningSeconds });
}

async function* sockets() {
  yield measure(await startColdNode(), { ...brief, withPage: false });
  const peer = await startHocuspocus(company);
  yield { server: "hocuspocus", ...await measure(peer, { ...brief, withPage: false, Editor: HocuspocusEditor }) };
}

// Counts the keys that were acked at a level, but that a node lacks even after it has had time to catch up.
async function countLost({ host }, typists, level) {
  const lostOf = async ({ editor, token }) => {
    const browser = new Browser(host);
    const reader = new WeftEditor(browser, { document: editor.document, token });
    const signal = AbortSignal.timeout(patienceMs);
    await once(reader, "ready", { signal });
    browser.close();
    return Math.max(0, editor[level] - reader.countKeysOf(editor.agent));
  };
  for (const end = Date.now() + patienceMs; ; await sleep(500)) {
    const lost = sum(await Promise.all(typists.map(lostOf)));
    if (lost === 0 || Date.now() > end) return lost;
  }
}

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

// Unlike the real page, these editors never send a key twice, because that would hide a loss.
async function* kill() {
  const nodes = [2, 3, 4].map((number) =>
    new WeftNode(binary, number, number > 2 ? ["--join", `tcp://${addressOf(2)}:9339`] : []));
  await nodes[0].start();
  await nodes[0].fill(brief.people);
  await Promise.all(nodes.slice(1).map((node) => node.start().then(() => node.waitForIndex())));
  const crowd = crowdAt(nodes, brief);
  const arriving = crowd.arrive(brief.seconds);
  await sleep((1000 * brief.seconds * 2) / 3);
  crowd.hosts.pop();
  await nodes[2].stop("SIGKILL");
  await arriving;
  await crowd.leave();
  const lostAt = (some, level) => Promise.all(some.map((node) => countLost(node, crowd.typists, level)));
  const lost = await lostAt(nodes.slice(0, 2), "replicated");
  await nodes[2].start();
  lost.push(...await lostAt(nodes, "durable"));
  await Promise.all(nodes.map((node) => node.stop()));
  const acked = sum(crowd.typists.map(({ editor }) => editor.durable));
  yield { ...brief, ...figuresOf(crowd), acked, lost: Math.max(...lost) };
}

const rounded = (_, value) => (typeof value === "number" ? Math.round(100 * value) / 100 : value);
let hasFailed = false;
for (const run of runs) {
  for await (const { server = "weft", ...figures } of RUNS[run]()) {
    console.log(JSON.stringify({ run, server, ...figures }, rounded));
    hasFailed ||= server === "weft" && run !== "everybody" && (figures.failed > 0 || figures.lost > 0);
  }
}
process.exit(hasFailed ? 1 : 0);
