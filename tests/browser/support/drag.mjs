// SPDX-License-Identifier: MIT
// Dragging with the real mouse, which tests can do only in Chromium.
import assert from "node:assert/strict";
import { BROWSER } from "./browser.mjs";

/** Why tests cannot drag here, or undefined. */
export const cannotDrag = BROWSER === "chromium" ? undefined : `a test cannot drag text in ${BROWSER}`;

/**
 * Presses the button at a point [x, y], and starts to drag. Then it runs meanwhile(), and drops at the point that
 * target() resolves to afterwards, because the layout may have changed. key: held down during the drop.
 */
export async function drag(page, [x, y], meanwhile, target, key = null) {
  await page.mouse.move(x, y);
  await page.mouse.down();
  try {
    await page.mouse.move(x + 1, y);
    await page.mouse.move(x + 7, y);
    await page.mouse.move(...await target(), { steps: 3 });
    await meanwhile();
    if (key) await page.keyboard.down(key);
    await page.mouse.move(...await target(), { steps: 3 });
  } finally {
    await page.mouse.up();
    if (key) await page.keyboard.up(key);
  }
}

/** Starts to drag at a point, runs meanwhile(), and cancels with Escape. The page sees no mouse event after that. */
export async function cancelDrag(page, [x, y], meanwhile) {
  await page.mouse.move(x, y);
  await page.mouse.down();
  for (const by of [1, 7, 14]) await page.mouse.move(x + by, y);
  await meanwhile();
  await page.keyboard.press("Escape");
}

/** Drops a text from another program at a point. */
export async function dropFromOutside(page, [x, y], text) {
  const devtools = await page.context().newCDPSession(page);
  const data = { items: [{ mimeType: "text/plain", data: text }], dragOperationsMask: 1 };
  await page.evaluate(() => {
    globalThis.hasDropped = false;
    addEventListener("drop", () => (globalThis.hasDropped = true), { capture: true, once: true });
  });
  for (const type of ["dragEnter", "dragOver", "drop"])
    await devtools.send("Input.dispatchDragEvent", { type, x, y, data });
  await page.waitForFunction(() => hasDropped);
  await devtools.detach();
}

// "two words" is dragged behind "end". Each scene has what somebody else replaces meanwhile, and the result.
const TEXT = "top\none two words.\nend";
const SCENES = [
  [[], "top\none .\nendtwo words"],
  [[["wo w", "wo new w"], ["two ", "t "]], "top\none .\nendt new words"],
  [[["top", "new\nlines on top"], ["one", "number one"]], "new\nlines on top\nnumber one .\nendtwo words"],
  [[["two ", "two\n"]], "top\none .\nendtwo\nwords"],
  [[["one ", "one <"], ["words", "words>"]], "top\none <>.\nendtwo words"],
  [[["two words", ""]], "top\none .\nend"],
  [[["one two words.", "ALL"]], "top\nALL\nend"],
  [[], "top\none two words.\nendtwo words", "Control"],
  [[["two ", "two new "]], "top\none two new words.\nendtwo new words", "Control"],
];

function replaceElsewhere(edits) {
  for (const [before, after] of edits) {
    const text = docs[1].text.toString();
    const [{ index, deleted, text: inserted }] = difference(text, text.replace(before, after));
    docs[1].text.replace(index, deleted, inserted);
    exchange(docs);
  }
}

// Selects "two words" in a new editor, and resolves to a point in them.
async function beforeADrag(page, kind) {
  await page.evaluate(async ([name, text]) => {
    await make([name, "plain"]);
    docs[1].text.replace(0, 0, text);
    exchange(docs);
  }, [kind, TEXT]);
  await page.waitForFunction(() => editors.every(isEqual));
  return page.evaluate((from) => {
    editors[0].focus();
    editors[0].select(from, from + "two words".length);
    return editors[0].point(from + 2);
  }, TEXT.indexOf("two"));
}

async function editElsewhere(page, edits) {
  await page.evaluate(replaceElsewhere, edits);
  await page.waitForFunction(() => editors.every(isEqual));
}

const endOfText = (page) => page.evaluate(() => editors[0].point(editors[0].shown().length));

/** A drop in an editor of plain text moves the text as it is then, and so many undo steps revert it. */
export async function dropsCurrentText(page, kind, undoStepCount = 1) {
  if (cannotDrag) return cannotDrag;
  const came = [];
  for (const [edits, , key] of SCENES) {
    await drag(page, await beforeADrag(page, kind), () => editElsewhere(page, edits), () => endOfText(page), key);
    await page.waitForFunction(() => editors.every(isEqual));
    came.push(await page.evaluate((count) => {
      const dropped = docs[0].text.toString();
      for (let i = 0; i < count; i++) docs[0].undo.undo();
      return [dropped, docs[0].text.toString() === docs[1].text.toString()];
    }, undoStepCount));
  }
  assert.deepEqual(came, SCENES.map(([, wanted]) => [wanted, true]));
  return undefined;
}

/** A drop in another field moves the text, unless others have changed it meanwhile. Then it only copies. */
export async function keepsChangedTextAtADropInAField(page, kind) {
  if (cannotDrag) return cannotDrag;
  const scenes = [
    [[], "top\none .\nend"],
    [[["top", "the top"]], "the top\none .\nend"],
    [[["two ", "two new "]], "top\none two new words.\nend"],
  ];
  for (const [edits, wanted] of scenes) {
    const start = await beforeADrag(page, kind);
    await drag(page, start, () => editElsewhere(page, edits), await addField(page));
    await page.waitForFunction(() => document.querySelector("#field").value === "two words");
    await page.waitForFunction(() => editors.every(isEqual));
    assert.equal(await page.evaluate(() => docs[0].text.toString()), wanted);
  }
  return undefined;
}

// Adds an empty field to the page, and resolves to a function that returns a point in it.
async function addField(page) {
  await page.evaluate(() => document.body.insertAdjacentHTML("beforeend",
    "<input id=field style='position: fixed; left: 400px; top: 400px; width: 200px; height: 40px'>"));
  return () => [450, 420];
}

/** After a cancelled drag, a drop from another program only adds its text, even if that is the same text. */
export async function forgetsACancelledDrag(page, kind) {
  if (cannotDrag) return cannotDrag;
  const scenes = [
    [[], "Bye", "top\none two words.\nendBye"],
    [[["two ", "two\n"]], "Bye", "top\none two\nwords.\nendBye"],
    [[["\none two words.", ""]], "Bye", "top\nendBye"],
    [[["\none two words.", ""]], "two words", "top\nendtwo words"],
    [[["top\none two", "ALL"]], "two words", "ALL words.\nendtwo words"],
  ];
  const came = [];
  for (const [edits, dropped] of scenes) {
    await cancelDrag(page, await beforeADrag(page, kind), () => editElsewhere(page, edits));
    await dropFromOutside(page, await endOfText(page), dropped);
    await page.mouse.up();
    await page.waitForFunction(() => editors.every(isEqual));
    came.push(await page.evaluate(() => docs[0].text.toString()));
  }
  assert.deepEqual(came, scenes.map(([, , wanted]) => wanted));
  return undefined;
}
