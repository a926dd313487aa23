// SPDX-License-Identifier: MIT
// Measures one library on one trace, in a separate process: measure.mjs PEER TRACE SECONDS. Prints a line of JSON after
// each task, so that earlier results survive if a later task takes too long. Memory is measured in a fresh process:
// measure.mjs PEER TRACE SECONDS BYTES.
//
//   local     apply each edit of a single-author trace to an empty document, as a separate transaction
//   encode    encode the whole document after a keystroke, with its history if the library keeps it
//   load      turn these bytes into a document, get its text, and apply a first key that another replica typed
//   first     the same once in a new process, before the compiler has warmed up
//   memory    the cost of each additional document loaded from them: JavaScript heap plus wasm memories
//   update    apply each transaction's encoded update to an empty document, in order
//
// Each task repeats for SECONDS, and runs at least once. After each run, the text must match the trace's.
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { performance } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import v8 from "node:v8";
import { deflateRawSync } from "node:zlib";

import { read, replay } from "./trace.mjs";

const COPIES = 8; // documents that memory is measured on
const REPETITIONS_MAX = 100;
const [name, file, seconds, kept] = process.argv.slice(2);

// The memories of all modules: they are not part of the heap.
const memories = new Set();
const notice = (instance) => {
  for (const value of Object.values(instance.exports)) if (value instanceof WebAssembly.Memory) memories.add(value);
  return instance;
};
const { Instance, instantiate } = WebAssembly;
WebAssembly.Instance = new Proxy(Instance, { construct: (target, given) => notice(new target(...given)) });
WebAssembly.instantiate = async (...given) => {
  const made = await instantiate(...given);
  notice(made.instance ?? made);
  return made;
};

const { default: peer } = await import(`./libraries/${name}.mjs`);
if (kept) {
  measureMemory(v8.deserialize(fs.readFileSync(kept)));
  process.exit(0);
}
const trace = read(file);
trace.clamp = trace.name === "git-makefile"; // see its README

function report(task, figures) {
  console.log(JSON.stringify({ task, ...figures }));
}

function bytesUsed() {
  globalThis.gc();
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers + [...memories].reduce((sum, { buffer }) => sum + buffer.byteLength, 0);
}

// Some libraries read the history only when they need it, so loading ends with the first key.
function load({ bytes, key }) {
  const opened = peer.open(bytes);
  peer.text(opened);
  peer.apply(opened, key);
  return opened;
}

// Measures the time to load the first document, and the memory of further ones.
function measureMemory(encoded) {
  const then = process.cpuUsage(), held = [load(encoded)];
  report("first", { ms: processorMs(then) });
  const before = bytesUsed();
  for (let i = 0; i < COPIES; i++) held.push(load(encoded));
  report("memory", { bytes: Math.round((bytesUsed() - before) / COPIES), documents: held.length });
}

// The same in another process, which prints it.
function measureMemoryApart(encoded) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "weft-compare-")), saved = path.join(folder, "bytes");
  try {
    fs.writeFileSync(saved, v8.serialize(encoded));
    const program = fileURLToPath(import.meta.url);
    execFileSync(process.execPath, ["--expose-gc", program, name, file, seconds, saved], { stdio: "inherit" });
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

// Processor time in ms since `then`, for all threads of the process.
function processorMs(then) {
  const { user, system } = process.cpuUsage(then);
  return (user + system) / 1000;
}

// Runs task() until the time is up; check(result) is not timed. We use processor time, because wall-clock time would
// include whatever else the machine is doing.
function repeat(task, check) {
  const times = [], clock = [], until = performance.now() + 1000 * Number(seconds);
  do {
    const then = process.cpuUsage(), start = performance.now(), result = task();
    clock.push(performance.now() - start);
    times.push(processorMs(then));
    check(result);
  } while (performance.now() < until && times.length < REPETITIONS_MAX);
  times.sort((a, b) => a - b);
  return {
    ms: times[0], median_ms: times[times.length >> 1], clock_ms: Math.min(...clock), repetitions: times.length,
  };
}

let expected = trace.clamp ? null : trace.end; // git-makefile's final text assumes a different order
function right(doc, typed = "") {
  expected ??= peer.text(doc);
  if (peer.text(doc) !== typed + expected) throw new Error(`${name}: ${trace.name}: another text`);
}
const rightAndFree = (doc, typed) => (right(doc, typed), peer.free(doc));

function build(message) {
  if (!trace.sequential) return replay(trace, peer, message);
  const doc = peer.create(1);
  trace.txns.forEach(({ edits }, index) => message(index, peer.transaction(doc, edits)));
  return doc;
}

report("about", { code: peer.code, notes: peer.notes });
let doc;
if (trace.sequential) {
  const edits = trace.txns.flatMap((txn) => txn.edits);
  const local = () => {
    const made = peer.create(1);
    for (const edit of edits) peer.edit(made, edit);
    return made;
  };
  report("local", repeat(local, (made) => {
    right(made);
    if (doc) peer.free(doc);
    doc = made;
  }));
} else {
  doc = build(() => {});
}
right(doc);

const type = () => peer.transaction(doc, [{ at: 0, at16: 0, deleted: 0, deleted16: 0, text: "x" }]);
const bytes = peer.encode(doc), key = type();
// Each run follows a keystroke, because Loro reuses its last result if nothing has changed.
const encode = repeat(() => peer.encode(doc), type);
report("encode", { ...encode, bytes: bytes.length, deflated_bytes: deflateRawSync(bytes).length });
peer.free(doc);
doc = null;

report("load", repeat(() => load({ bytes, key }), (opened) => rightAndFree(opened, "x")));
measureMemoryApart({ bytes, key });

const updates = [];
peer.free(build((_, update) => updates.push(update)));
const size = updates.reduce((sum, update) => sum + (update?.length ?? 0), 0);
report("update", {
  ...repeat(() => {
    const target = peer.create(trace.agents + 2);
    for (const update of updates) peer.apply(target, update);
    return target;
  }, rightAndFree), updates: updates.length, bytes: size,
});
