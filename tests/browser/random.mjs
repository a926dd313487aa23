// SPDX-License-Identifier: MIT
// People write in textareas and CodeMirror while these come and go, connections end, and programs answer events with
// edits of their own, on real nodes. tests/client/random.mjs does more to the client, but has no page.
//
//     WEFT_SEED=N     the course of a run before, as far as the machine's timing allows
//     WEFT_ROUNDS=N   how long: a course for each 20, of which there is one at least
import assert from "node:assert/strict";

import { Cluster } from "./support/cluster.mjs";
import { open_page } from "./support/fixture.mjs";
import { run, say } from "./support/tap.mjs";

const STEPS = 400;
const rounds = Math.ceil(Number(process.env.WEFT_ROUNDS ?? 1) / 20);
const first_seed = Number(process.env.WEFT_SEED ?? Math.floor(Math.random() * 2 ** 31));

const [cluster, page] = await Promise.all([Cluster.start(2), open_page("random_page.js")]);
const [near, far] = cluster.nodes.map(({ origin }) => origin);

async function course(seed) {
  say(`seed ${seed}`);
  await page.evaluate(([...all]) => globalThis.course(...all), [[near, near, far], seed, STEPS]);
  await page.waitForFunction(() => settled());
  const { text, written, mounted, ...wrong } = await page.evaluate(() => verdict());
  const errors = await page.evaluate(() => globalThis.errors.splice(0));
  assert.deepEqual([wrong, errors], [{ lost: 0, doubled: 0 }, []]);
  assert.equal(text, await cluster.equal(`random-${seed}`));
  say(`${written} letters written, ${text.length} left, ${mounted} editors`);
}

await run([
  async function nothing_is_lost_or_duplicated_while_editors_come_and_go() {
    for (let round = 0; round < rounds; round++) await course(first_seed + round);
  },
], { each_ms: 90000 * rounds });
await Promise.all([page.close(), cluster.stop()]);
