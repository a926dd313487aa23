// SPDX-License-Identifier: MIT
// Shared by the binding tests: the page, and the checks that every binding must pass. The page has `docs` (documents
// without a connection) and `editors` (one per document); see bindings_page.js.
import { BROWSER, openPage } from "./fixture.mjs";
import { expect, run } from "./tap.mjs";

/**
 * Opens a page with a module of tests/browser that calls serve(), and runs the tests, which get the page. An error that
 * nobody catches in the page fails the test.
 */
export async function testBinding(source, tests) {
  const page = await openPage(source);
  try {
    await run(tests.map((test) => ({
      async [test.name]() {
        const missing = await test(page), errors = await page.evaluate(() => globalThis.errors.splice(0));
        expect(errors.length === 0, errors.join("\n"));
        return missing;
      },
    })[test.name]));
  } finally {
    await page.close();
  }
}

/** What the editors show, and the texts of their documents. */
export const texts = (page) => page.evaluate(() =>
  [editors.map((editor) => editor.shown()), docs.map((doc) => doc.text.toString())]);

/** Random edits in all editors, with a new set of them for each seed. windows: some lines end in "\r\n" or "\r". */
export async function randomEdits(page, kinds, seeds, windows = false) {
  for (const seed of seeds) {
    await page.evaluate((list) => make(list), kinds);
    const wrong = await page.evaluate(([number, way]) => churn(250, number, way), [seed, windows]);
    expect(wrong === "", `seed ${seed}: ${wrong}`);
    await page.waitForFunction(() => editors.every(isEqual));
  }
}

/** A composition stays open while another person writes before, in and behind its line. */
export async function composition(page, kind) {
  if (!page.compose) return `${BROWSER} has no input method that a test can use`;
  await page.evaluate((name) => make([name, "plain"]), kind);
  await page.evaluate(() => {
    docs[1].text.replace(0, 0, "first line\nsecond line\nthird line");
    exchange(docs);
    globalThis.ended = 0;
    document.body.firstChild.addEventListener("compositionend", () => ended++, true);
    editors[0].focus();
    editors[0].select(17);
  });
  await page.compose("に");
  await page.evaluate(() => {
    docs[1].text.replace(13, 0, "<in the line>");
    docs[1].text.replace(0, 0, "<another line> ");
    exchange(docs);
  });
  await page.compose("にほ");
  await page.evaluate(() => {
    docs[1].text.replace(docs[1].text.toString().indexOf("third"), 0, "<behind> ");
    exchange(docs);
  });
  await page.compose("日本");
  expect(await page.evaluate(() => ended) === 0, "the composition was ended by others' edits");
  await page.commit("日本");
  await page.waitForFunction(() =>
    editors[0].shown() === docs[0].text.toString() && editors[0].shown().includes("<in the"));
  await page.evaluate(() => exchange(docs));
  const [[shown], both] = await texts(page);
  const wanted = "<another line> first line\nse<in the line>cond日本 line\n<behind> third line";
  expect(shown === wanted && both.every((text) => text === wanted), JSON.stringify([shown, both]));
  return undefined;
}

/** Undo takes back one's own edits and leaves those of others. */
export async function undoKeys(page, kind) {
  await page.evaluate((name) => make([name, "plain"]), kind);
  await page.evaluate(() => editors[0].focus());
  await page.keyboard.type("mine ");
  await page.evaluate(() => {
    exchange(docs);
    docs[1].text.replace(5, 0, "theirs ");
    exchange(docs);
  });
  await page.keyboard.press("Control+z");
  expect((await texts(page))[0][0] === "theirs ", `undo left ${JSON.stringify(await texts(page))}`);
  await page.keyboard.press("Control+Shift+Z");
  expect((await texts(page))[0][0] === "mine theirs ", `redo left ${JSON.stringify(await texts(page))}`);
}

/** Line ends stay as others wrote them, and edits behind them land where they are made. */
export async function lineEnds(page, kind) {
  await page.evaluate((name) => make([name, "plain"]), kind);
  await page.evaluate(() => {
    docs[1].text.replace(0, 0, "one\r\ntwo\r\nthree\rfour");
    exchange(docs);
    const at = editors[0].shown().indexOf("three");
    editors[0].edit(at, at, "2½ ");
    exchange(docs);
  });
  const [, both] = await texts(page);
  expect(both.every((text) => text === "one\r\ntwo\r\n2½ three\rfour"), JSON.stringify(both));
}

/** The caret stays between the same letters when others write before it. */
export async function caret(page, kind) {
  await page.evaluate((name) => make([name, "plain"]), kind);
  await page.evaluate(() => editors[0].focus());
  await page.keyboard.type("ab");
  await page.keyboard.press("ArrowLeft");
  await page.evaluate(() => {
    exchange(docs);
    docs[1].text.replace(0, 0, "\u{1f600}>");
    exchange(docs);
  });
  await page.keyboard.type("x");
  const [[shown]] = await texts(page);
  expect(shown === "\u{1f600}>axb", JSON.stringify(shown));
}

/** Half a character does not keep what is typed next from the document. */
export async function halfACharacter(page, kind) {
  await page.evaluate((name) => make([name]), kind);
  await page.evaluate(() => editors[0].edit(0, 0, "a\ud83d"));
  await page.evaluate(() => editors[0].edit(2, 2, "b"));
  const said = await texts(page);
  expect(said.every(([text]) => text === "a\ufffdb"), JSON.stringify(said));
}
