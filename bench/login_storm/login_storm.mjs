// SPDX-License-Identifier: MIT
// The login storm, as weft is deployed: with TLS, logins, grants, search, and the requests of the real page.
// docs/benchmarks.md describes the load.
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { runLoad } from "./load.mjs";
import { addressOf, cpuMsOf, startHocuspocus, sum, WeftNode } from "./servers.mjs";

const USAGE = `usage: ./dev bench morning [options] [RUN...]

Simulates a login storm, and prints a line of JSON for each run and server. Without RUN, it does all of these:
  baseline     a third of the users arrive at one node
  baseline_ws  at that rate for a third of the time, WebSockets only; also with Hocuspocus
  failover     at that rate for a third of the time, at three nodes, one of which is killed
  overload     all users arrive at one node with three edges
  overload_ws  the same, WebSockets only; also with Hocuspocus

Failed users are a result. The exit code is 1 only if a run aborts, or if an acknowledged keystroke is lost.

  --binary PATH  the weft to measure; default build/weft
  --load PATH    the load generator; default build/bench/bench_morning
  --people N     number of users; default 12000
  --seconds S    ramp-up time, in which they arrive; default 90
  --patience S   a user who waits longer counts as failed; default 10
  --nice N       lowers the servers' priority, so that the load generator is on time; default 10`;

const EDGES = 3;
const RUNS = { baseline, baseline_ws: baselineWs, failover, overload, overload_ws: overloadWs };

function readArguments() {
  const text = (value) => ({ type: "string", default: value });
  try {
    const { values, positionals } = parseArgs({ allowPositionals: true, options: { binary: text("build/weft"),
      load: text("build/bench/bench_morning"), people: text("12000"), seconds: text("90"), patience: text("10"),
      nice: text("10"), help: { type: "boolean", short: "h" } } });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    for (const run of positionals)
      if (!Object.hasOwn(RUNS, run))
        throw new Error(`there is no run "${run}"; the runs are ${Object.keys(RUNS).join(", ")}`);
    if (!(values.people >= 180)) throw new Error("--people must be at least 180");
    if (!(values.seconds > 0 && values.patience > 0)) throw new Error("--seconds and --patience must be above 0");
    if (!/^\d+$/.test(values.nice)) throw new Error("--nice must be a whole number");
    return { binary: resolve(values.binary), load: resolve(values.load), company: Number(values.people),
      morningSeconds: Number(values.seconds), patienceMs: 1000 * values.patience, nice: Number(values.nice),
      runs: positionals.length > 0 ? positionals : Object.keys(RUNS) };
  } catch (error) {
    console.error(`morning: ${error.message}\n\n${USAGE}`);
    return process.exit(2);
  }
}

const { binary, load, company, morningSeconds, patienceMs, nice, runs } = readArguments();
const whole = { people: company, seconds: morningSeconds };
const brief = { people: Math.round(company / 9), seconds: morningSeconds / 3 };

// Returns how much of a core each kind of thread used between two samples.
const percentBetween = (from, to) => Object.fromEntries(Object.keys(to.cpuMs).map((key) =>
  [key, (100 * (to.cpuMs[key] - from.cpuMs[key])) / (to.ms - from.ms)]));

// Lets people arrive at one server and then work for a while. Stops the server.
async function measure(server, options) {
  const samples = {};
  let descriptors;
  server.lowerPriority(nice);
  const { figures } = await runLoad(load, { hosts: [server.host], patienceMs, ...options }, (phase, pid) => {
    const { cpuMs, bytes } = server.usage();
    samples[phase] = { cpuMs: { ...cpuMs, load: cpuMsOf(pid) }, bytes, ms: performance.now() };
    if (phase === "leaving") descriptors = server.countDescriptors();
  });
  await server.stop();

  const { arriving, peak, working, leaving } = samples;
  return {
    people: options.people,
    seconds: options.seconds,
    processes: server.processCount,
    ...figures,
    cpu_ms: (working.cpuMs.all - arriving.cpuMs.all) / figures.arrived,
    load_cpu_ms: (working.cpuMs.load - arriving.cpuMs.load) / figures.arrived,
    memory_kb: (leaving.bytes - arriving.bytes) / 1000 / figures.arrived,
    arriving_percent: percentBetween(arriving, working),
    peak_percent: peak && percentBetween(peak, working),
    working_percent: percentBetween(working, leaving),
    ...descriptors,
  };
}

let isFilled = false;

// Starts the node that has the whole company's documents, none of them in memory.
async function startColdNode(edges = 0) {
  if (!isFilled) {
    const empty = await new WeftNode(binary, 1).start();
    await empty.fill(company);
    await empty.stop();
    isFilled = true;
  }
  const node = await new WeftNode(binary, 1, [], edges).start();
  await node.waitForIndex();
  return node;
}

async function* baseline() {
  yield measure(await startColdNode(), { people: Math.round(company / 3), seconds: morningSeconds });
}

async function* overload() {
  yield { edges: EDGES, ...await measure(await startColdNode(EDGES), whole) };
}

async function* compareSockets(size, edges) {
  yield measure(await startColdNode(edges), { ...size, withPage: false });
  const peer = await startHocuspocus(company);
  yield { server: "hocuspocus", ...await measure(peer, { ...size, withPage: false, server: "hocuspocus" }) };
}

function baselineWs() {
  return compareSockets(brief, 0);
}

function overloadWs() {
  return compareSockets(whole, EDGES);
}

const readVarint = (bytes, at) => (bytes[at] < 128 ? bytes[at] : bytes[at] - 128 + 128 * readVarint(bytes, at + 1));

// Reads from the document's version vector how many of a typist's keys a node has.
async function countKeys(node, { document, token, agent }) {
  const state = await node.request(`GET /v1/docs/${encodeURIComponent(document)}/digest`, { token });
  const version = Buffer.from(JSON.parse(state).version, "hex");
  const id = Buffer.alloc(8);
  id.writeBigUInt64LE(BigInt(agent));
  return version.includes(id) ? readVarint(version, version.indexOf(id) + id.length) : 0;
}

// Counts the keys that were acked at a level, but that a node lacks even after it has had time to catch up.
async function countLost(node, typists, level) {
  const lostOf = async (typist) => Math.max(0, typist[level] - await countKeys(node, typist));
  for (const end = Date.now() + patienceMs; ; await sleep(500)) {
    const lost = sum(await Promise.all(typists.map(lostOf)));
    if (lost === 0 || Date.now() > end) return lost;
  }
}

async function* failover() {
  const nodes = [2, 3, 4].map((number) =>
    new WeftNode(binary, number, number > 2 ? ["--join", `tcp://${addressOf(2)}:9339`] : []));
  await nodes[0].start();
  await nodes[0].fill(brief.people);
  await Promise.all(nodes.slice(1).map((node) => node.start().then(() => node.waitForIndex())));

  for (const node of nodes) node.lowerPriority(nice);
  const options = { ...brief, hosts: nodes.map(({ host }) => host), patienceMs, kills: true };
  const { figures, typists } = await runLoad(load, options, (phase) => phase === "kill" && nodes[2].stop("SIGKILL"));

  const lostAt = (some, level) => Promise.all(some.map((node) => countLost(node, typists, level)));
  const lost = await lostAt(nodes.slice(0, 2), "replicated");
  await nodes[2].start();
  lost.push(...await lostAt(nodes, "durable"));
  await Promise.all(nodes.map((node) => node.stop()));
  const acked = sum(typists.map(({ durable }) => durable));
  yield { ...brief, ...figures, acked, lost: Math.max(...lost) };
}

const rounded = (_, value) => (typeof value === "number" ? Math.round(100 * value) / 100 : value);
let hasLost = false;
for (const run of runs) {
  for await (const { server = "weft", ...figures } of RUNS[run]()) {
    console.log(JSON.stringify({ run, server, ...figures }, rounded));
    hasLost ||= figures.lost > 0;
  }
}
process.exit(hasLost ? 1 : 0);
