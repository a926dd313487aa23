// SPDX-License-Identifier: MIT
// The shipped client and the production node in virtual time. A seed determines everything that happens; see
// sim/scenario.mjs and sim/random_script.mjs.
//
//     WEFT_SEED=N     the first seed; alone, it runs only that seed and prints what happens
//     WEFT_ROUNDS=N   how many seeds
import "./sim/window.mjs";

import assert from "node:assert/strict";

import { run } from "../browser/support/tap.mjs";
import { startProgram } from "./sim/node.mjs";
import { drawOptions, randomScript } from "./sim/random_script.mjs";
import { openOffline, Scenario } from "./sim/scenario.mjs";
import { scripts } from "./sim/scripts.mjs";
import { World } from "./sim/world.mjs";
// The client imports these on demand, which must not wait for a real disk.
import "../../src/web/client/closed.js";
import "../../src/web/client/connection/http.js";

const { WEFT_ONLY, WEFT_SEED, WEFT_ROUNDS, WEFT_STEPPED_NODE } = process.env;
const firstSeed = Number(WEFT_SEED ?? 1);
const rounds = Number(WEFT_ROUNDS ?? (WEFT_SEED ? 1 : 200));
const seeds = Array.from({ length: rounds }, (_, index) => firstSeed + index);
const program = startProgram(WEFT_STEPPED_NODE);
const hashes = new Map(); // by seed

// Returns a hash of everything that happened.
async function play(script, seed, verbose = false) {
  const world = new World(seed, verbose);
  world.calm = script !== randomScript;
  const scenario = new Scenario(world, program, world.calm ? script.options : drawOptions(world));
  const onUncaught = (error) => world.check(false, `uncaught: ${error.stack}`);
  process.on("uncaughtException", onUncaught);
  try {
    await script(scenario);
    await scenario.finish();
    return world.hash;
  } catch (error) {
    scenario.abandon();
    await new Promise(setImmediate);
    throw error;
  } finally {
    process.off("uncaughtException", onUncaught);
    world.end();
  }
}

const first = openOffline("first", false); // loads the core, in real time
await first.ready;
await first.destroy();

// A test has the name of its function.
const written = scripts.map((script) => {
  const test = async () => void (await play(script, firstSeed, rounds === 1 && Boolean(WEFT_ONLY)));
  return Object.defineProperty(test, "name", { value: script.name });
});

await run(
  [
    ...written,

    async function nothingIsLostDoubledOrFalselyCalledSaved() {
      const failures = [];
      for (const seed of seeds) {
        try {
          hashes.set(seed, await play(randomScript, seed, rounds === 1));
        } catch (error) {
          failures.push(`WEFT_SEED=${seed}: ${rounds === 1 ? error.stack : error.message}`);
        }
      }
      assert(failures.length === 0, `${failures.length} of ${rounds} seeds fail\n${failures.join("\n")}`);
    },

    async function aSeedRepeatsExactly() {
      for (const [seed, hash] of hashes)
        if (seed % 10 === firstSeed % 10) assert.equal(await play(randomScript, seed), hash, `WEFT_SEED=${seed}`);
    },
  ],
  { eachMs: 240000 + 1000 * rounds },
);
