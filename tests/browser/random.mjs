// SPDX-License-Identifier: MIT
// People type in textareas and CodeMirror on real nodes while editors come and go, connections drop, and programs
// respond to events with their own edits. tests/client/random.mjs stresses the client harder, but without a page.
//
//     WEFT_SEED=N     repeats an earlier run, as far as the machine's timing allows
//     WEFT_ROUNDS=N   how long to run: one history per 20 rounds, and at least one
import assert from "node:assert/strict";

import { Cluster } from "./support/cluster.mjs";
import { openPage } from "./support/fixture.mjs";
import { run, diagnostic } from "./support/tap.mjs";

const STEPS = 400;
const rounds = Math.ceil(Number(process.env.WEFT_ROUNDS ?? 1) / 20);
const firstSeed = Number(process.env.WEFT_SEED ?? 1);

const [cluster, page] = await Promise.all([Cluster.start(2), openPage("random_page.js")]);
const [near, far] = cluster.nodes.map(({ origin }) => origin);

async function course(seed) {
  diagnostic(`seed ${seed}`);
  await page.evaluate(([...all]) => globalThis.course(...all), [[near, near, far], seed, STEPS]);
  await page.waitForFunction(() => settled());
  const { text, written, mounted, ...wrong } = await page.evaluate(() => verdict());
  const errors = await page.evaluate(() => globalThis.errors.splice(0));
  assert.deepEqual([wrong, errors], [{ lost: 0, doubled: 0 }, []]);
  assert.equal(text, await cluster.equal(`random-${seed}`));
  diagnostic(`${written} letters written, ${text.length} left, ${mounted} editors`);
}

await run([
  async function nothingIsLostOrDuplicatedWhileEditorsComeAndGo() {
    for (let round = 0; round < rounds; round++) await course(firstSeed + round);
  },
], { eachMs: 90000 * rounds });
await Promise.all([page.close(), cluster.stop()]);
