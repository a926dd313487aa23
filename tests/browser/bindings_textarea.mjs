// SPDX-License-Identifier: MIT
// The textarea binding, tested on documents without a connection.
import {
  caret, composition, halfACharacter, lineEnds, randomEdits, testBinding, texts, undoKeys,
} from "./support/bindings.mjs";
import { dropsCurrentText, forgetsACancelledDrag, keepsChangedTextAtADropInAField } from "./support/drag.mjs";
import { BROWSER } from "./support/fixture.mjs";
import { expect } from "./support/tap.mjs";

const equal = (came, wanted, what = "") =>
  expect(JSON.stringify(came) === JSON.stringify(wanted), `${what} wanted ${JSON.stringify(wanted)}, came ${
    JSON.stringify(came)}`);

// A textarea that has the focus, as `area`, and somebody else's document, as docs[1].
async function begin(page, text, start = text.length, end = start) {
  await page.evaluate(async ([whole, ...selection]) => {
    await make(["textarea", "plain"]);
    globalThis.area = editors[0].area;
    docs[1].text.replace(0, 0, whole);
    exchange(docs);
    area.focus();
    area.setSelectionRange(...selection);
  }, [text, start, end]);
}

// What the area shows in the end, when that is what both documents have.
async function agreed(page) {
  await page.evaluate(() => new Promise((done) => setTimeout(done)));
  await page.evaluate(() => exchange(docs));
  const [[shown], [ours, theirs]] = await texts(page);
  expect(shown === ours && ours === theirs, JSON.stringify({ shown, ours, theirs }));
  return shown;
}

// In each, another person writes in the second and the third line before they hear of the edit.
async function anEditLandsInTheRightPlaceEvenAmongIdenticalLines(page) {
  for (const [keys, start, end, wanted] of [
    [["Delete"], 0, 3, "abA\nabB\n"],
    [["Backspace"], 3, 6, "ab\nAabB\n"], // A is left of its line
    [["Backspace", "Backspace", "Backspace"], 3, 3, "abA\nabB\n"],
    [["Delete"], 6, 6, "ab\nabA\nbB\n"],
    [["Control+Backspace"], 8, 8, "ab\nabA\nB\n"],
    [["Control+c", "ArrowRight", "Control+v"], 0, 3, "ab\nab\nabA\nabB\n"],
  ]) {
    await begin(page, "ab\nab\nab\n", start, end);
    for (const key of keys) await page.keyboard.press(key);
    await page.evaluate(() => {
      docs[1].text.replace(8, 0, "B");
      docs[1].text.replace(5, 0, "A");
    });
    equal(await agreed(page), wanted, `${keys} at ${start} to ${end}:`);
  }
}

// The same, by buttons of the page.
async function aScriptedEditLandsInTheRightPlaceEvenAmongIdenticalLines(page) {
  for (const [script, caret, wanted] of [
    ["area.setRangeText('', 0, 3)", 9, "abA\nabB\n"],
    ["area.setRangeText('ab\\n', 3, 3)", 0, "ab\nab\nabA\nabB\n"],
    ["area.value = area.value.slice(3)", 0, "abA\nabB\n"],
    ["area.value += 'ab\\n'", 0, "ab\nabA\nabB\nab\n"],
  ]) {
    await begin(page, "ab\nab\nab\n", caret);
    await page.evaluate(script);
    await page.evaluate(() => {
      docs[1].text.replace(8, 0, "B");
      docs[1].text.replace(5, 0, "A");
    });
    equal(await agreed(page), wanted, script);
  }
}

// A formatter that listens to the document must not move the caret of who types.
async function theCaretStaysAfterLettersThatAListenerReplaces(page) {
  await begin(page, "");
  await page.evaluate(() => docs[0].on("change", ({ changes }) => {
    for (const { index, text } of changes)
      if (text !== text.toUpperCase()) docs[0].text.replace(index, text.length, text.toUpperCase());
  }));
  await page.keyboard.type("hello");
  equal(await agreed(page), "HELLO");
}

async function textThatIsDraggedMovesToWhereItIsDropped(page) {
  if (BROWSER !== "chromium") return `a test cannot drag text in ${BROWSER}`;
  await begin(page, "- \n- \n- \n", 0, 3);
  await page.evaluate(() => (area.rows = 5));
  const [x, y] = await page.evaluate(() => [area.offsetLeft, area.offsetTop]), line = 15;
  await page.mouse.move(x + 5, y + line / 2);
  await page.mouse.down();
  await page.mouse.move(x + 8, y + line, { steps: 3 });
  await page.mouse.move(x + 5, y + 3.5 * line, { steps: 3 });
  await page.mouse.up();
  await page.evaluate(() => docs[1].text.replace(2, 0, "A"));
  equal(await agreed(page), "A- \n- \n- \n"); // A is left of its line
  return undefined;
}

async function remoteEditsAppearWhenTheInputMethodGoesIdle(page) {
  if (BROWSER !== "chromium") return `in ${BROWSER} the input method would keep the keys of later tests`;
  await begin(page, "");
  await page.evaluate(() => {
    globalThis.patient = setTimeout;
    globalThis.setTimeout = (call, ms = 0) => patient(call, ms / 50);
  });
  await page.compose("word");
  await page.evaluate(() => {
    docs[1].text.replace(0, 0, "theirs ");
    exchange(docs);
  });
  equal((await texts(page))[0][0], "word");
  await page.waitForFunction(() => area.value !== "word");
  await page.keyboard.type("s");
  equal(await agreed(page), "theirs words");
  await page.evaluate(() => (globalThis.setTimeout = patient));
  return undefined;
}

async function aTextareaHasOneBindingThatAnyOwnerCanEnd(page) {
  await begin(page, "");
  await page.evaluate(() => {
    globalThis.stops = [editors[0].stop, bindTextarea(area, docs[0])];
  });
  await page.keyboard.type("ab");
  equal(await agreed(page), "ab");
  await page.evaluate(() => stops[0]());
  await page.keyboard.type("c");
  equal(await agreed(page), "abc");
  const said = await page.evaluate(() => {
    stops[1]();
    stops[1]();
    area.value = "my own";
    area.setRangeText("!", 6, 6);
    docs[0].destroyed = true;
    bindTextarea(area, docs[0])();
    return [area.value, docs[0].text.toString(), Object.keys(area)];
  });
  equal(said, ["my own!", "abc", []]);
}

// And what another person writes meanwhile is not lost.
async function textSetByAScriptReachesTheDocument(page) {
  for (const [set, wanted] of [
    ["area.value = '**note**'", "!**note**"],
    ["area.setRangeText('s', 4, 4)", "!notes"],
    ["area.value = ''; area.value = 'note'", "!note"],
    ["area.form.reset()", "!"],
    ["area.form.elements[1].click()", "!"],
  ]) {
    await begin(page, "note");
    await page.evaluate(() => {
      document.body.append(document.createElement("form"));
      document.forms[0].append(area, document.createElement("button"));
      area.form.elements[1].type = "reset";
    });
    await page.evaluate(set);
    await page.evaluate(() => new Promise((done) => setTimeout(done)));
    equal(await page.evaluate(() => docs[0].text.toString()), wanted.slice(1), set);
    await page.evaluate(() => {
      docs[1].text.replace(0, 0, "!");
      area.value = `${area.value}?`;
      exchange(docs);
    });
    equal([...await agreed(page)].sort(), [...wanted, "?"].sort(), set);
  }
}

// Events of a form do not leave the web component that it is in.
async function aFormInAWebComponentIsResetForEverybody(page) {
  await begin(page, "note");
  await page.evaluate(async () => {
    const root = document.body.appendChild(document.createElement("div")).attachShadow({ mode: "open" });
    root.appendChild(document.createElement("form")).append(area);
    bindTextarea(area, docs[0]);
    await new Promise((done) => setTimeout(done)); // after any comparison that the binding has scheduled
    area.form.reset();
  });
  equal(await agreed(page), "");
}

// As React does, which keeps the text of an area by itself.
async function aScriptIsNotifiedOfRemoteEdits(page) {
  await begin(page, "");
  const received = await page.evaluate(() => {
    const said = [];
    document.body.addEventListener("input", () => said.push(area.value), { once: true });
    docs[1].text.replace(0, 0, "news");
    exchange(docs);
    return said;
  });
  equal(received, ["news"]);
}

async function aReadOnlyAreaChangesNothingAndShowsWhatOthersWrite(page) {
  for (const property of ["readOnly", "disabled", "access"]) {
    await begin(page, "");
    await page.keyboard.type("mine");
    await page.evaluate((name) => (name === "access" ? docs[0].allow("read") : area[name] = true), property);
    await page.keyboard.press("Control+z");
    await page.evaluate(() => {
      area.dispatchEvent(new InputEvent("beforeinput", { inputType: "historyUndo", cancelable: true }));
      area.value = "an old text";
    });
    equal(await agreed(page), "mine", property);
    await page.evaluate(() => docs[1].text.replace(0, 0, "theirs, "));
    equal(await agreed(page), "theirs, mine", property);
  }
}

async function aSelectionStaysAsItIsWhileOthersWriteAtItsEnds(page) {
  await begin(page, "one two");
  for (let letters = 0; letters < 3; letters++) await page.keyboard.press("Shift+ArrowLeft");
  await page.evaluate(() => {
    docs[1].text.replace(7, 0, ">");
    docs[1].text.replace(4, 0, "<");
    exchange(docs);
  });
  const selected = () => page.evaluate(() => area.value.slice(area.selectionStart, area.selectionEnd));
  equal(await selected(), "two");
  await page.keyboard.press("Shift+ArrowLeft");
  equal(await selected(), "<two");
}

async function linesStayOnTheScreenWhileOthersWriteAboveAndBelow(page) {
  await begin(page, "a line\n".repeat(100), 0);
  const scrolled = (code) => page.evaluate(async (call) => {
    await eval(call);
    await new Promise(requestAnimationFrame);
    return area.scrollTop;
  }, code);
  const line = await page.evaluate(() => area.scrollHeight / 101);
  const write = (index, text) => scrolled(`docs[1].text.replace(${index}, 0, ${JSON.stringify(text)}); exchange(docs)`);
  const top = await scrolled("area.scrollTop = 300");
  equal(await write(700, "\nbelow\n"), top);
  const below = await write(0, "above\nabove\n") - top;
  expect(Math.abs(below - 2 * line) < 2, `two lines above moved it by ${below} of ${2 * line} pixels`);
  await page.keyboard.press("Control+End");
  await page.keyboard.type("the end");
  await scrolled("area.scrollTop = 0");
  await page.keyboard.press("Control+z");
  const left = await scrolled("area.scrollHeight - area.clientHeight") - await scrolled("0");
  expect(left < 2, `what was undone is ${left} pixels below`);
}

async function aRefusedEditIsReverted(page) {
  await begin(page, "good");
  await page.evaluate(() => {
    const { transact } = docs[0];
    docs[0].transact = () => {
      docs[0].transact = transact;
      throw new Error("refused");
    };
  });
  await page.keyboard.type("!");
  equal(await agreed(page), "good");
  await page.keyboard.type("?");
  equal(await agreed(page), "good?");
  equal(await page.evaluate(() => errors.splice(0).length), 1, "errors that the page hears of:");
}

async function aSurrogatePairMayArriveInTwoHalves(page) {
  await begin(page, "ab", 1);
  for (const half of "\u{1f600}".split("")) {
    await page.evaluate((code) => {
      area.setRangeText(String.fromCharCode(code), area.selectionEnd, area.selectionEnd, "end");
      area.dispatchEvent(new InputEvent("input"));
    }, half.charCodeAt());
  }
  equal(await agreed(page), "a\u{1f600}b");
}

async function aSingleLineFieldPreservesRemoteLineEndings(page) {
  await begin(page, "");
  const said = await page.evaluate(() => {
    area.replaceWith(globalThis.area = document.createElement("input"));
    editors[0].stop();
    bindTextarea(area, docs[0]);
    docs[1].text.replace(0, 0, "one\r\ntwo");
    exchange(docs);
    area.setSelectionRange(5, 5);
    area.focus();
    return area.value;
  });
  equal(said, "one two");
  await page.keyboard.type("-");
  equal((await texts(page))[1][0], "one\r\nt-wo");
}

// What one person does at a keyboard, given random(below) and letters(count), which are never the same. ime: how to
// compose, if that is possible.
function person(page, ime, random, letters) {
  let word = ""; // that is being composed
  const compose = () => ime.send("Input.imeSetComposition",
    { text: word, selectionStart: word.length, selectionEnd: word.length });
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const actions = [
    () => page.keyboard.type(letters(1 + random(3))),
    () => press("Enter"),
    () => press(["Backspace", "Delete", "Control+Backspace", "Control+z", "Control+Shift+Z"][random(5)]),
    () => press(...Array(random(8)).fill(["ArrowLeft", "ArrowRight", "Shift+ArrowLeft", "ArrowUp"][random(4)])),
    async () => await page.evaluate(() => area.selectionStart > 1) &&
      press("Shift+ArrowLeft", "Shift+ArrowLeft", "Control+x", "ArrowLeft", "ArrowLeft", "Control+v"),
    () => page.evaluate(([text, at]) => {
      const start = Math.floor(at * area.value.length);
      area.value = area.value.slice(0, start) + text + area.value.slice(start + 2);
    }, [letters(2), random(100) / 100]),
  ];
  return {
    get composing() {
      return word !== "";
    },
    async act() {
      if (word === "" && (ime === null || random(3) > 0)) return actions[random(actions.length)]();
      if (random(4) === 0) {
        const done = word;
        word = "";
        return ime.send("Input.insertText", { text: done });
      }
      word = random(3) === 0 ? letters(2) : word + letters(1);
      return compose();
    },
  };
}

async function noCharacterIsLostOrDuplicatedWhateverTwoPeopleDo(page) {
  const ime = BROWSER === "chromium" ? await page.context().newCDPSession(page) : null;
  for (let seed = 1; seed <= 2; seed++) {
    await begin(page, "");
    let state = seed, next = 0x4e00;
    const random = (below) => {
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      return Math.floor((state / 2 ** 32) * below);
    };
    const letters = (count) => String.fromCharCode(...Array.from({ length: count }, () => next++));
    const look = async () => {
      const [[shown], [ours, theirs]] = await texts(page);
      return { shown, ours, theirs };
    };
    // What changed from one text to another is to change in a third one.
    const changed = (text, before, after) =>
      [...text].filter((one) => !before.includes(one) || after.includes(one))
        .concat([...after].filter((one) => !before.includes(one) && !text.includes(one)));
    const same = (text, wanted, what) => equal([...text.replaceAll("\n", "")].sort(),
      [...wanted].filter((one) => one !== "\n").sort(), `seed ${seed}, ${what}:`);
    const me = person(page, ime, random, letters);
    for (let step = 0; step < 60; step++) {
      let before = await look();
      await me.act();
      await page.evaluate(() => new Promise((done) => setTimeout(done)));
      const after = await look();
      same(after.ours, changed(before.ours, before.shown, after.shown), "what one did");
      if (!me.composing) equal(after.shown, after.ours, `seed ${seed}, what is shown:`);
      if (random(2) === 0) continue;
      await page.evaluate(() => exchange(docs));
      before = await look();
      const written = await page.evaluate(([text, at, deleted]) => {
        const [, { text: theirs }] = docs, start = Math.floor(at * theirs.length);
        theirs.replace(start, Math.min(deleted, theirs.length - start), text);
        const now = theirs.toString();
        exchange(docs);
        docs[0].undo.stop();
        return now;
      }, [letters(2), random(100) / 100, random(3)]);
      const now = await look();
      same(now.ours, changed(before.ours, before.theirs, written), "what another one did");
      equal(now.shown, me.composing ? before.shown : now.ours, `seed ${seed}, the area:`);
    }
  }
}

await testBinding("bindings_textarea_page.js", [
  function editorsMatchTheirDocumentsAfterRandomEdits(page) {
    return randomEdits(page, ["textarea", "textarea", "plain"], [5, 6]);
  },
  function randomEditsOfAWindowsTextAreThoseOfTheDocuments(page) {
    return randomEdits(page, ["textarea", "textarea", "plain"], [7, 8], true);
  },
  function aCompositionContinuesWhileOthersEdit(page) {
    return composition(page, "textarea");
  },
  function undoKeysRevertOnlyLocalEdits(page) {
    return undoKeys(page, "textarea");
  },
  function remoteLineEndingsArePreservedAndCounted(page) {
    return lineEnds(page, "textarea");
  },
  function aCaretStaysWhereItIsWhenOthersWriteBeforeIt(page) {
    return caret(page, "textarea");
  },
  function aLoneSurrogateDoesNotBlockLaterTyping(page) {
    return halfACharacter(page, "textarea");
  },
  anEditLandsInTheRightPlaceEvenAmongIdenticalLines,
  aScriptedEditLandsInTheRightPlaceEvenAmongIdenticalLines,
  theCaretStaysAfterLettersThatAListenerReplaces,
  textThatIsDraggedMovesToWhereItIsDropped,
  function aCancelledDragHasNoEffectOnALaterDrop(page) {
    return forgetsACancelledDrag(page, "textarea");
  },
  function aDropInAnotherFieldKeepsWhatOthersTyped(page) {
    return keepsChangedTextAtADropInAField(page, "textarea");
  },
  function aDropMovesTheTextAsItIsThen(page) {
    return dropsCurrentText(page, "textarea", 2); // the browser deletes and inserts separately
  },
  remoteEditsAppearWhenTheInputMethodGoesIdle,
  aTextareaHasOneBindingThatAnyOwnerCanEnd,
  textSetByAScriptReachesTheDocument,
  aFormInAWebComponentIsResetForEverybody,
  aScriptIsNotifiedOfRemoteEdits,
  aReadOnlyAreaChangesNothingAndShowsWhatOthersWrite,
  aSelectionStaysAsItIsWhileOthersWriteAtItsEnds,
  linesStayOnTheScreenWhileOthersWriteAboveAndBelow,
  aRefusedEditIsReverted,
  aSurrogatePairMayArriveInTwoHalves,
  aSingleLineFieldPreservesRemoteLineEndings,
  noCharacterIsLostOrDuplicatedWhateverTwoPeopleDo,
]);
