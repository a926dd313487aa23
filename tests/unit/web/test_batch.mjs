// SPDX-License-Identifier: MIT
// Changes applied in order and as a batch: node test_batch.mjs
import assert from "node:assert/strict";
import { run } from "../../browser/support/tap.mjs";
import { applyBatch, batchOf, positionAfter } from "../../../src/web/bindings/batch.js";

const SEED = Number(process.env.WEFT_SEED ?? 1);
function randomOf(seed) {
  return (count) => {
    seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
    return Math.floor((seed / 2 ** 32) * count);
  };
}

// No character occurs twice, so that each can be found again.
function aBatchGivesTheSameTextAsItsChangesInOrder() {
  for (let seed = SEED; seed < SEED + 5000; seed++) {
    const random = randomOf(seed), before = "0123456789".slice(random(11)), changes = [];
    let text = before, next = 0x4000;
    for (let count = random(8); count >= 0; count--) {
      const index = random(text.length + 1), deleted = random(2) * random(Math.min(5, text.length - index + 1));
      const inserted = String.fromCharCode(...Array.from({ length: random(4) }, () => next++));
      changes.push({ index, deleted, text: inserted });
      text = text.slice(0, index) + inserted + text.slice(index + deleted);
    }
    const batch = batchOf(changes);
    assert.equal(applyBatch(before, batch), text, `seed ${seed}`);
    for (const [number, { index }] of batch.entries())
      assert(number === 0 || batch[number - 1].index + batch[number - 1].deleted < index, `seed ${seed}: they touch`);
    for (const [at, character] of [...before].entries()) {
      if (!text.includes(character)) continue;
      assert.equal(positionAfter(batch, at, true), text.indexOf(character), `seed ${seed}`);
      assert.equal(positionAfter(batch, at + 1), text.indexOf(character) + 1, `seed ${seed}`);
    }
  }
}

await run([aBatchGivesTheSameTextAsItsChangesInOrder]);
