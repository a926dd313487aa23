// SPDX-License-Identifier: MIT
// Changes applied in order and as a batch: node test_batch.mjs
import assert from "node:assert/strict";
import { run } from "../../browser/support/tap.mjs";
import { apply_batch, batch_of, position_after } from "../../../src/web/bindings/batch.js";

const SEED = Number(process.env.WEFT_SEED ?? 1);
function random_of(seed) {
  return (count) => {
    seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
    return Math.floor((seed / 2 ** 32) * count);
  };
}

// No character occurs twice, so that each can be found again.
function a_batch_gives_the_same_text_as_its_changes_in_order() {
  for (let seed = SEED; seed < SEED + 5000; seed++) {
    const random = random_of(seed), before = "0123456789".slice(random(11)), changes = [];
    let text = before, next = 0x4000;
    for (let count = random(8); count >= 0; count--) {
      const index = random(text.length + 1), deleted = random(2) * random(Math.min(5, text.length - index + 1));
      const inserted = String.fromCharCode(...Array.from({ length: random(4) }, () => next++));
      changes.push({ index, deleted, text: inserted });
      text = text.slice(0, index) + inserted + text.slice(index + deleted);
    }
    const batch = batch_of(changes);
    assert.equal(apply_batch(before, batch), text, `seed ${seed}`);
    for (const [number, { index }] of batch.entries())
      assert(number === 0 || batch[number - 1].index + batch[number - 1].deleted < index, `seed ${seed}: they touch`);
    for (const [at, character] of [...before].entries()) {
      if (!text.includes(character)) continue;
      assert.equal(position_after(batch, at, true), text.indexOf(character), `seed ${seed}`);
      assert.equal(position_after(batch, at + 1), text.indexOf(character) + 1, `seed ${seed}`);
    }
  }
}

await run([a_batch_gives_the_same_text_as_its_changes_in_order]);
