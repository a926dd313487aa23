// SPDX-License-Identifier: MIT
// How editors show documents with Windows line endings: node test_line_ends.mjs
import assert from "node:assert/strict";
import { run } from "../../browser/support/tap.mjs";
import { applyBatch, batchOf } from "../../../src/web/bindings/batch.js";
import { LineEnds, shown } from "../../../src/web/bindings/line_ends.js";

const apply = (text, { index, deleted, text: inserted }) =>
  text.slice(0, index) + inserted + text.slice(index + deleted);

const SEED = Number(process.env.WEFT_SEED ?? 1);
function randomOf(seed) {
  return (count) => {
    seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
    return Math.floor((seed / 2 ** 32) * count);
  };
}

const PIECES = ["", "", "a", "bc", "\n", "\r\n", "\r\n\r\n", "\r", "x\r\ny", "\ny", "z\r"];
const textOf = (random) => Array.from({ length: random(6) }, () => PIECES[random(PIECES.length)]).join("");

function anyDocumentChangeIsMirroredInTheDisplayedText() {
  for (let seed = SEED; seed < SEED + 1000; seed++) {
    const random = randomOf(seed);
    let document = textOf(random), view = shown(document), ends = new LineEnds(document);
    for (let step = 0; step < 12; step++) {
      const index = random(document.length + 1), deleted = random(Math.min(4, document.length - index + 1));
      const change = { index, deleted, text: PIECES[random(PIECES.length)] };
      const seen = ends.received(change);
      document = apply(document, change);
      view = seen === null ? shown(document) : apply(view, seen);
      if (seen === null) ends = new LineEnds(document);
      assert.equal(view, shown(document), `seed ${seed}, ${JSON.stringify(change)}`);
    }
  }
}

function anyEditToTheDisplayedTextIsMirroredInTheDocument() {
  for (let seed = SEED; seed < SEED + 1000; seed++) {
    const random = randomOf(seed);
    let document = textOf(random), view = shown(document);
    const ends = new LineEnds(document);
    for (let step = 0; step < 12; step++) {
      const index = random(view.length + 1), deleted = random(Math.min(4, view.length - index + 1));
      const edit = { index, deleted, text: shown(PIECES[random(PIECES.length)]) };
      view = apply(view, edit);
      document = apply(document, ends.typed(edit));
      assert.equal(shown(document), view, `seed ${seed}, ${JSON.stringify(edit)}`);
    }
  }
}

function aBatchOfChangesEqualsApplyingThemOneByOne() {
  for (let seed = SEED; seed < SEED + 2000; seed++) {
    const random = randomOf(seed), ends = new LineEnds("");
    ends.begin("");
    let document = "", view = "";
    for (let step = 0; step < 8; step++) {
      const typed = random(2) === 0, changes = [];
      let text = typed ? view : document;
      for (let count = random(4); count >= 0; count--) {
        const index = random(text.length + 1), deleted = random(Math.min(4, text.length - index + 1));
        const piece = PIECES[random(PIECES.length)];
        changes.push({ index, deleted, text: typed ? shown(piece) : piece });
        text = apply(text, changes.at(-1));
      }
      const batch = batchOf(changes);
      [document, view] = typed ? [applyBatch(document, ends.typedBatch(batch)), applyBatch(view, batch)]
        : [applyBatch(document, batch), applyBatch(view, ends.receivedBatch(batch))];
      assert.equal(shown(document), view, `seed ${seed}, ${JSON.stringify(changes)}`);
    }
  }
}

function aNewLineEndsLikeTheOthers() {
  const ends = new LineEnds("one\r\ntwo\r\n");
  assert.deepEqual(ends.typed({ index: 3, deleted: 0, text: "\n" }), { index: 3, deleted: 0, text: "\r\n" });
  assert.deepEqual(ends.typed({ index: 4, deleted: 1, text: "" }), { index: 5, deleted: 2, text: "" });
  const pasted = new LineEnds("one\n").typed({ index: 3, deleted: 0, text: "\r\n" });
  assert.equal(pasted.text, "\n");
}

function positionsConvertBothWays() {
  const document = "one\r\n\r\ntwo\nthree\r\n", ends = new LineEnds(document), view = shown(document);
  for (let at = 0; at <= view.length; at++) {
    assert.equal(shown(document.slice(0, ends.toDocument(at))), view.slice(0, at));
    assert.equal(ends.toShown(ends.toDocument(at)), at);
  }
  assert.equal(ends.toShown(4), 3); // between "\r" and "\n"
}

await run([anyDocumentChangeIsMirroredInTheDisplayedText,
  anyEditToTheDisplayedTextIsMirroredInTheDocument, aBatchOfChangesEqualsApplyingThemOneByOne,
  aNewLineEndsLikeTheOthers, positionsConvertBothWays]);
