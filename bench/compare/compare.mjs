// SPDX-License-Identifier: MIT
// Compares weft with other replicated text libraries: compare.mjs [options] [TRACE...]; --help lists the options.
//
// Each library runs each trace in a separate process (measure.mjs), one at a time. weft is measured twice: as
// WebAssembly by the same code as the others, and natively by `weft bench core`.
import { execFileSync, spawn } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { find, nameOf, read } from "./trace.mjs";

const PEERS = ["weft", "diamond_types", "json_joy", "yjs", "ywasm", "loro", "automerge"];
const PACKAGES = { yjs: "yjs", ywasm: "ywasm", loro: "loro-crdt", automerge: "@automerge/automerge",
  json_joy: "json-joy", diamond_types: "diamond-types-node" };
const DEFAULT_TRACES = ["automerge-paper", "rustcode", "friendsforever", "node_nodecc"];
const WEFT = process.env.WEFT ?? fileURLToPath(new URL("../../build/weft", import.meta.url));
const TASKS = ["local", "update", "encode", "load"];
const USAGE = `usage: compare [options] [TRACE...]

Measures weft and other libraries on the same editing traces. TRACE is a part of a trace's name in $WEFT_TRACES;
without one: automerge-paper, rustcode, friendsforever, node_nodecc. Without $WEFT_TRACES, it makes one up.
  -o FORMAT      table (the default, Markdown), or ndjson: one object a library and trace
  -s SECONDS     for each task of each library, once at least; default 2
  -l SECONDS     limit of one library on one trace, after which its other tasks are left out; default 300
  -p NAME,...    some of ${PEERS.join(", ")}
  --editors      only measures rich text in ProseMirror, which otherwise follows the traces when all is measured
  --merges       only shows how weft and Yjs merge concurrent edits, and writes that into docs/reference/merges.md
`;

function fail(message) {
  process.stderr.write(`compare: ${message}\n`);
  process.exit(2);
}

function argumentsOf(settings) {
  try {
    return parseArgs(settings);
  } catch (error) {
    return fail(`${error.message}\n${USAGE}`);
  }
}

const { values: options, positionals } = argumentsOf({
  allowPositionals: true,
  options: {
    output: { type: "string", short: "o", default: "table" }, seconds: { type: "string", short: "s", default: "2" },
    limit: { type: "string", short: "l", default: "300" }, peers: { type: "string", short: "p", default: PEERS.join() },
    help: { type: "boolean", short: "h" }, editors: { type: "boolean" }, merges: { type: "boolean" },
  },
});

const peers = options.peers.split(",");
if (!["table", "ndjson"].includes(options.output)) fail(`-o takes table or ndjson, not ${options.output}`);
if (!(options.seconds >= 0) || !(options.limit > 0)) fail("-s and -l take seconds");
for (const peer of peers) if (!PEERS.includes(peer)) fail(`-p takes some of ${PEERS.join(", ")}, not ${peer}`);
const all = positionals.length === 0 && options.peers === PEERS.join();

const versionOf = (peer) => peer in PACKAGES
  ? JSON.parse(fs.readFileSync(new URL("package.json", import.meta.url))).dependencies[PACKAGES[peer]] : "";

// One library on one trace: { trace, peer, tasks... }.
async function measure(peer, file) {
  const program = fileURLToPath(new URL("measure.mjs", import.meta.url));
  const child = spawn(process.execPath, ["--expose-gc", program, peer, file, options.seconds],
    { stdio: ["ignore", "pipe", "pipe"] });
  const timer = setTimeout(() => child.kill("SIGKILL"), 1000 * Number(options.limit));
  let out = "", error = "";
  child.stdout.on("data", (text) => { out += text; });
  child.stderr.on("data", (text) => { error = (error + text).slice(-2000); });
  const [status, signal] = await new Promise((done) => child.on("close", (...ended) => done(ended)));
  clearTimeout(timer);
  const result = { trace: nameOf(file), peer, version: versionOf(peer) };
  for (const line of out.split("\n").slice(0, -1)) {
    if (!line.startsWith("{")) continue; // the library's own output
    const { task, ...figures } = JSON.parse(line);
    if (task === "about") Object.assign(result, figures);
    else result[task] = figures;
  }
  if (signal === "SIGKILL") result.stopped_after_s = Number(options.limit);
  else if (status !== 0) result.failed = error.split("\n").find((line) => /Error/.test(line)) ?? `exit ${status}`;
  return result;
}

// Measures the same trace with `weft bench core`, which names its figures differently.
function measureNative(file) {
  const line = execFileSync(WEFT, ["bench", "core", "-o", "ndjson", "--seconds", options.seconds, file],
    { stdio: ["ignore", "pipe", "ignore"] }).toString();
  const figures = JSON.parse(line);
  const task = (name) => {
    const times = figures[`${name}_ms`];
    return times ? { ms: times.min, median_ms: times.median } : undefined;
  };
  const result = (peer, notes, tasks) => ({ trace: nameOf(file), peer, version: "", code: "native", notes, ...tasks,
    failed: figures.text_ok ? undefined : "another text" });
  return [
    result("weft_native", "all deleted text kept", {
      local: task("local"), encode: { ...task("encode"), bytes: figures.history_bytes }, load: task("delta"),
      update: { ...task("remote_message"), bytes: figures.message_bytes, updates: read(file).txns.length },
      memory: { bytes: figures.memory_bytes },
    }),
    result("weft_native_snapshot", "snapshot: order and text apart", {
      encode: { ...task("snapshot"), bytes: figures.snapshot_bytes }, load: task("load"),
      memory: { bytes: figures.memory_loaded_bytes },
    }),
  ];
}

// ------------------------------------------------------------------------------------------------------------ showing

const LABELS = { weft_native: "weft, native", weft_native_snapshot: "weft, native, snapshot", weft: "weft",
  json_joy: "json-joy", diamond_types: "diamond-types", loro: "Loro", yjs: "Yjs",
  ywasm: "Yrs (ywasm)", automerge: "Automerge" };
const label = (result) => LABELS[result.peer] + (result.version ? ` ${result.version}` : "");
const figure = (value) => value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);

function cell(result, task) {
  const figures = result[task];
  if (figures?.ms === undefined) return result.stopped_after_s ? "-" : "";
  return `${figure(figures.ms)} / ${figure(figures.median_ms)}`;
}

function table(results) {
  const lines = [];
  for (const trace of new Set(results.map((result) => result.trace))) {
    lines.push(`### ${trace}`, "",
      `| library | code | ${TASKS.join(" | ")} | size, bytes | mean update, bytes | memory, KB |`,
      `| --- | --- | ${TASKS.map(() => "---:").join(" | ")} | ---: | ---: | ---: |`);
    for (const result of results.filter((one) => one.trace === trace)) {
      const { update } = result;
      const cells = TASKS.map((task) => cell(result, task)).join(" | ");
      lines.push(`| ${label(result)} | ${result.code ?? ""} | ${cells} | ` +
        `${result.encode?.bytes ?? ""} | ${update?.updates ? figure(update.bytes / update.updates) : ""} | ` +
        `${result.memory ? Math.round(result.memory.bytes / 1000) : ""} |${result.failed ? ` ${result.failed}` : ""}`);
    }
    lines.push("");
  }
  return lines.join("\n");
}

// Measures and prints the rows of editors.mjs.
function compareEditors() {
  const program = fileURLToPath(new URL("editors.mjs", import.meta.url));
  const rows = ["paragraphs", "list", "table"].flatMap((shape) => ["none", "weft", "yjs"].map((peer) =>
    JSON.parse(execFileSync(process.execPath, [program, peer, shape]))));
  if (options.output === "ndjson") return rows.forEach((row) => console.log(JSON.stringify(row)));
  console.log("### Rich text in ProseMirror\n");
  console.log("p50 CPU time in ms, at the author / at a reader; bytes added to the history.\n");
  console.log("| | 1,000 paragraphs | keystroke | Enter | formatting | open | Enter, bytes | formatting, bytes |");
  console.log(`| --- | --- |${" ---: |".repeat(6)}`);
  for (const { peer, shape, key, enter, mark, open_ms: openMs } of rows) {
    const cells = [{ none: "ProseMirror alone", weft: "weft", yjs: "y-prosemirror" }[peer],
      shape === "paragraphs" ? "alone" : `in one ${shape}`,
      ...[key, enter, mark].map((task) => `${figure(task.author_ms)} / ${figure(task.reader_ms)}`),
      ...[openMs, enter.bytes, mark.bytes].map(figure)];
    console.log(`| ${cells.join(" | ")} |`);
  }
}

// Measures and prints the rows of long_document.mjs.
function compareBindings() {
  const program = fileURLToPath(new URL("long_document.mjs", import.meta.url));
  const rows = ["1000", "10000"].flatMap((size) => ["weft", "yjs"].map((peer) =>
    JSON.parse(execFileSync(process.execPath, [program, peer, size]))));
  if (options.output === "ndjson") return rows.forEach((row) => console.log(JSON.stringify(row)));
  console.log("\np50 CPU time in ms, in a long document that ends with a table of 200 rows.\n");
  console.log("| | paragraphs | keystroke | Enter | open | add a row | paste all | bold all | replace all |");
  console.log(`| --- |${" ---: |".repeat(8)}`);
  for (const { peer, size, key, enter, open, addRow, paste, boldAll, replaceAll } of rows) {
    const times = [key, enter, open, addRow, paste, boldAll, replaceAll].map((ms) => (ms ? figure(ms) : ""));
    const cells = [peer === "yjs" ? "y-prosemirror" : peer, size, ...times];
    console.log(`| ${cells.join(" | ")} |`);
  }
}

// Prints the table of merges.mjs, and puts it in the place of the one in the docs.
function compareMerges() {
  const page = new URL("../../docs/reference/merges.md", import.meta.url);
  const rows = String(execFileSync(process.execPath, [fileURLToPath(new URL("merges.mjs", import.meta.url))]));
  process.stdout.write(rows);
  fs.writeFileSync(page, fs.readFileSync(page, "utf8").replace(/^\| what people do .*\n(\|.*\n)+/m, () => rows));
}

function generateTrace() {
  const folder = fs.mkdtempSync(`${os.tmpdir()}/weft-compare-`), file = `${folder}/made-up.json.gz`;
  process.on("exit", () => fs.rmSync(folder, { recursive: true }));
  process.stderr.write("compare: no traces in $WEFT_TRACES, so this uses a made-up one\n");
  execFileSync(WEFT, ["trace", "generate", file]);
  return file;
}

function filesOf(words) {
  try {
    if (words.length > 0) return find(words);
    return fs.existsSync(process.env.WEFT_TRACES ?? "") ? find(DEFAULT_TRACES) : [generateTrace()];
  } catch (error) {
    return fail(error.message);
  }
}

if (options.help) {
  process.stdout.write(USAGE);
} else if (options.merges) {
  compareMerges();
} else if (options.editors) {
  compareEditors();
  compareBindings();
} else {
  const results = [];
  const report = (result) => {
    results.push(result);
    if (options.output === "ndjson") console.log(JSON.stringify(result));
    else process.stderr.write(`${result.trace} ${result.peer}${result.failed ? `: ${result.failed}` : ""}\n`);
  };
  for (const file of filesOf(positionals)) {
    measureNative(file).forEach(report);
    for (const peer of peers) report(await measure(peer, file));
  }
  if (options.output === "table") {
    const [{ model }, { length }] = [os.cpus()[0], os.cpus()];
    console.log(`${model}, ${length} cores, node ${process.version}; CPU time per trace in ms, min / median\n`);
    console.log(table(results));
  }
  if (all) for (const compare of [compareEditors, compareBindings]) compare();
  if (results.some((result) => result.failed)) process.exitCode = 1;
}
