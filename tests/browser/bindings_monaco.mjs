// SPDX-License-Identifier: MIT
// The Monaco binding, tested on documents without a connection.
import { caret, composition, halfACharacter, lineEnds, randomEdits, testBinding, undoKeys } from
  "./support/bindings.mjs";
import { dropsCurrentText } from "./support/drag.mjs";
import { expect } from "./support/tap.mjs";

const equal = (came, wanted) =>
  expect(JSON.stringify(came) === JSON.stringify(wanted), `${JSON.stringify(came)}, not ${JSON.stringify(wanted)}`);

// ---------------------------------------------------------------------------------------------------------------- text

async function twoPeopleConvergeAfterTypingPastingUndoingAndSwitchingLineEndings(page) {
  const first = Number(process.env.WEFT_SEED ?? 1);
  for (let seed = first; seed < first + 4; seed++) {
    await page.evaluate(() => make(["monaco", "monaco"]));
    const wrong = await page.evaluate((number) => workTogether(150, number), seed);
    expect(wrong === "", `WEFT_SEED=${seed}: ${wrong}`);
  }
}

async function keysLandAtTheCaretWhateverLineEndsTheModelHas(page) {
  for (const change of ["setEOL(1)", "pushEOL(1)", "setValue('one\\r\\ntwo\\r\\n')", "setEOL(0)"]) {
    await page.evaluate(() => make(["monaco", "plain"]));
    const came = await page.evaluate((call) => {
      docs[1].text.replace(0, 0, "one\r\ntwo\r\n");
      exchange(docs);
      const { editor } = editors[0];
      new Function("model", `model.${call}`)(editor.getModel());
      editor.setPosition({ lineNumber: 2, column: 1 });
      editor.trigger("keyboard", "type", { text: "X\n" });
      exchange(docs);
      docs[1].text.replace(0, 3, "1");
      exchange(docs);
      return [editor.getValue().split(/\r?\n/), docs[1].text.toString()];
    }, change);
    equal(came, [["1", "X", "two", ""], "1\r\nX\r\ntwo\r\n"]);
  }
}

async function anotherModelShowsTheDocumentToo(page) {
  await page.evaluate(() => make(["monaco", "plain"]));
  const came = await page.evaluate(() => {
    const { editor } = editors[0], before = monaco.editor.createModel("");
    editor.setModel(before);
    editors[0].edit(0, 0, "one\ntwo");
    editor.setModel(monaco.editor.createModel("one\r\ntwo"));
    editor.setPosition({ lineNumber: 2, column: 1 });
    editor.trigger("keyboard", "type", { text: "X" });
    before.setValue("no editor shows this");
    return [editor.getValue(), docs[0].text.toString()];
  });
  equal(came, ["one\nXtwo", "one\nXtwo"]);
}

// An app may react to each edit, before or after the binding hears of it.
async function editsInListenersReachEverybody(page) {
  for (const of of ["editor", "model", "document"]) {
    await page.evaluate(() => make(["monaco", "plain"]));
    const came = await page.evaluate(async (kind) => {
      const { editor } = editors[0], model = editor.getModel();
      const capitals = () => { // one at a time
        const text = editor.getValue(), at = text.search(/[a-z]/);
        if (at < 0) return;
        if (kind === "document") docs[0].text.replace(at, 1, text[at].toUpperCase());
        else editors[0].edit(at, at + 1, text[at].toUpperCase());
      };
      if (kind === "document") docs[0].on("change", capitals);
      else if (kind === "editor") editor.onDidChangeModelContent(capitals);
      else model.onDidChangeContent(capitals);
      editor.trigger("keyboard", "type", { text: "ab" });
      await null;
      exchange(docs);
      docs[1].text.replace(0, 0, "theirs ");
      exchange(docs);
      await null;
      exchange(docs);
      return [editor.getValue(), docs[1].text.toString()];
    }, of);
    equal(came, ["THEIRS AB", "THEIRS AB"]);
  }
}

async function aRefusedEditIsReverted(page) {
  await page.evaluate(() => make(["monaco"]));
  equal(await page.evaluate(async () => {
    editors[0].edit(0, 0, "good");
    const { replace } = docs[0].text;
    docs[0].text.replace = () => {
      throw new RangeError("no");
    };
    editors[0].edit(4, 4, " bad");
    docs[0].text.replace = replace;
    await null;
    editors[0].edit(4, 4, " still");
    return [editors[0].shown(), docs[0].text.toString()];
  }), ["good still", "good still"]);
}

// ---------------------------------------------------------------------------------------------------------------- undo

async function everyWayToUndoRevertsOnlyLocalEditsInTheRightEditor(page) {
  const ways = ["editor.trigger('toolbar', 'undo')", "editor.getAction('undo').run()", "editor.getModel().undo()"];
  for (const way of ways) {
    await page.evaluate(() => make(["monaco", "monaco"]));
    const came = await page.evaluate((call) => {
      const [{ editor }, other] = editors;
      editors[0].edit(0, 0, "mine ");
      exchange(docs);
      other.edit(0, 0, "theirs ");
      exchange(docs);
      other.focus();
      new Function("editor", call)(editor);
      const undone = editor.getValue();
      new Function("editor", call.replace("undo", "redo"))(editor);
      return [undone, editor.getValue(), docs[0].text.toString()];
    }, way);
    equal(came, ["theirs ", "theirs mine ", "theirs mine "]);
  }
}

async function aReadOnlyEditorShowsWhatOthersWriteAndChangesNothing(page) {
  for (const lock of [() => editors[0].editor.updateOptions({ readOnly: true }), () => docs[0].allow("read")]) {
    await page.evaluate(() => make(["monaco", "plain"]));
    await page.evaluate(() => {
      editors[0].focus();
      editors[0].edit(0, 0, "mine");
      exchange(docs);
    });
    await page.evaluate(lock);
    await page.keyboard.press("Control+z");
    equal(await page.evaluate(async () => {
      const { editor } = editors[0];
      editor.trigger("toolbar", "undo");
      editor.getModel().undo();
      editor.setValue("old");
      docs[1].text.replace(0, 0, "theirs ");
      exchange(docs);
      await null;
      return [editor.getValue(), docs[0].text.toString()];
    }), ["theirs mine", "theirs mine"]);
  }
}

// ------------------------------------------------------------------------------------------------------------- others

async function aBatchOfChangesIsOneEditAndDoesNotScrollTheView(page) {
  await page.evaluate(() => make(["monaco", "plain"]));
  const came = await page.evaluate(() => {
    const { editor } = editors[0], model = editor.getModel();
    docs[1].text.replace(0, 0, "a foo\r\n".repeat(300));
    exchange(docs);
    editor.setSelection(new monaco.Selection(200, 6, 200, 3));
    editor.setScrollTop(editor.getTopForLineNumber(199) + 5);
    let edits = 0;
    model.onDidChangeContent(() => edits++);
    const line = () => editor.getScrollTop() - editor.getTopForLineNumber(editor.getPosition().lineNumber);
    const before = line();
    docs[1].transact(() => {
      for (let at = 299; at >= 0; at--) docs[1].text.replace(at * 7, 1, at % 2 === 0 ? "one\r\nmore" : "1");
    });
    exchange(docs);
    const { startLineNumber, startColumn, positionColumn } = editor.getSelection();
    return [edits, line() - before, startLineNumber, startColumn, positionColumn, model.canUndo() ?? false];
  });
  equal(came, [1, 0, 300, 3, 3, false]);
}

// Else the next letter would stand behind what they wrote, and Delete would delete it.
async function remoteTextAtACaretOrSelectionStaysOutsideIt(page) {
  await page.evaluate(() => make(["monaco", "plain"]));
  equal(await page.evaluate(() => {
    const { editor } = editors[0], type = (text) => editor.trigger("keyboard", "type", { text });
    type("ab");
    exchange(docs);
    docs[1].text.replace(2, 0, "<");
    exchange(docs);
    type("c");
    editors[0].select(0, 3);
    exchange(docs);
    docs[1].text.replace(3, 0, "-");
    docs[1].text.replace(0, 0, ">");
    exchange(docs);
    type("x");
    return editor.getValue();
  }), ">x-<");
}

// An input method finds the line as it left it; others see each step.
async function remoteTextNextToACompositionAppearsWhenItEnds(page) {
  await page.evaluate(() => make(["monaco", "plain"]));
  const seen = await page.evaluate(async () => {
    const { editor } = editors[0], seen = [];
    const compose = async (what, text, replacePrevCharCnt) => {
      editor.trigger("keyboard", what, { text, replacePrevCharCnt, replaceNextCharCnt: 0, positionDelta: 0 });
      await null;
      exchange(docs);
      seen.push([editor.getValue(), docs[1].text.toString()]);
    };
    await compose("compositionStart");
    await compose("compositionType", "k", 0);
    docs[1].text.replace(0, 0, "> ");
    await compose("compositionType", "\u304b", 1);
    await compose("compositionEnd");
    return seen;
  });
  const both = seen.at(-1)[1]; // the composed letter replaced "k" while the other was written: either may come first
  expect(["> \u304b", "\u304b> "].includes(both), both);
  equal(seen, [["", ""], ["k", "k"], ["\u304b", both], [both, both]]);
}

async function remoteCaretsHaveNamesAndColorsAndTheLocalCaretIsShared(page) {
  await page.evaluate(() => make(["monaco"]));
  await page.evaluate(() => editors[0].focus());
  await page.keyboard.type("hello\nworld");
  await page.evaluate(() => {
    const policy = document.createElement("meta"); // Monaco places lines by attributes
    const content = "style-src 'self'; style-src-attr 'unsafe-inline'; img-src 'self'";
    Object.assign(policy, { httpEquiv: "Content-Security-Policy", content });
    document.head.append(policy);
    docs[0].presence.others = [
      { id: "1", name: "Döra", color: "rgb(10, 20, 30)", cursor: { anchor: 6, head: 11 } },
      { id: "2", name: "![a](//b.c/d) <img src=x>", color: "url(//b.c/d)", cursor: { anchor: 2, head: 2 } },
      { id: "3", name: "nowhere", color: "red", cursor: null },
    ];
    docs[0].emit("presence");
  });
  const seen = () => page.evaluate(() => {
    const all = [...document.querySelectorAll(".weft-caret, .weft-selection")].map((element) => {
      const { width, height } = element.getBoundingClientRect(), { backgroundColor } = getComputedStyle(element);
      return [element.textContent, backgroundColor, width > 0 && height > 10];
    });
    return all.sort();
  });
  await page.waitForFunction(() => document.querySelector(".weft-selection")?.getBoundingClientRect().width > 0);
  equal(await seen(), [["![a](//b.c/d) <img src=x>", "rgb(128, 128, 128)", true], ["", "rgb(10, 20, 30)", true],
    ["Döra", "rgb(10, 20, 30)", true]]);
  equal(await page.evaluate(() => docs[0].presence.own.cursor), { anchor: 11, head: 11 });
  await page.evaluate(() => editors[0].unbind());
  await page.waitForFunction(() => document.querySelector(".weft-caret, .weft-selection") === null);
}

// ------------------------------------------------------------------------------------------------------------ the end

async function bindingsCanEndInAnyOrderAndTheLatestOneWins(page) {
  await page.evaluate(() => make(["monaco", "monaco"]));
  equal(await page.evaluate(async () => {
    const [{ editor, unbind }, { editor: other, unbind: unbindOther }] = editors, said = [];
    const type = (text) => editor.trigger("keyboard", "type", { text });
    const stop = bindMonaco(monaco, editor, docs[0]);
    type("a");
    said.push(docs[0].text.toString()); // once
    unbind();
    type("b");
    said.push(docs[0].text.toString()); // the former binding's end is not that of the new one
    const stopSecond = bindMonaco(monaco, editor, docs[1]);
    stop();
    type("c");
    said.push(docs[0].text.toString(), docs[1].text.toString());
    docs[1].destroyed = true;
    type("d");
    stopSecond();
    bindMonaco(monaco, editor, docs[1])();
    type("e");
    await null;
    said.push(editor.getValue(), docs[1].text.toString());
    other.getModel().dispose();
    other.dispose();
    unbindOther();
    unbindOther();
    return said;
  }), ["a", "ab", "ab", "c", "cde", "c"]);
  equal(await page.evaluate(() => new Promise((done) => setTimeout(() => done(errors.splice(0))))), []);
}

// Two views of one file.
async function twoEditorsOfOneModelWriteEachLetterOnce(page) {
  await page.evaluate(() => make(["monaco"]));
  equal(await page.evaluate(() => {
    const [{ editor, unbind }] = editors;
    const second = monaco.editor.create(document.body.appendChild(document.createElement("div")),
      { model: editor.getModel() });
    const stop = bindMonaco(monaco, second, docs[0]);
    editor.trigger("keyboard", "type", { text: "a" });
    unbind();
    second.trigger("keyboard", "type", { text: "b" });
    stop();
    second.trigger("keyboard", "type", { text: "c" });
    second.dispose();
    return docs[0].text.toString();
  }), "ab");
}

await testBinding("bindings_monaco_page.js", [
  function editorsMatchTheirDocumentsAfterRandomEdits(page) {
    return randomEdits(page, ["monaco", "monaco", "plain"], [9, 10], true);
  },
  twoPeopleConvergeAfterTypingPastingUndoingAndSwitchingLineEndings,
  keysLandAtTheCaretWhateverLineEndsTheModelHas,
  anotherModelShowsTheDocumentToo,
  editsInListenersReachEverybody,
  aRefusedEditIsReverted,
  function undoKeysRevertOnlyLocalEdits(page) {
    return undoKeys(page, "monaco");
  },
  everyWayToUndoRevertsOnlyLocalEditsInTheRightEditor,
  aReadOnlyEditorShowsWhatOthersWriteAndChangesNothing,
  function compositionContinuesWhileOthersEditItsLine(page) {
    return composition(page, "monaco");
  },
  remoteTextNextToACompositionAppearsWhenItEnds,
  aBatchOfChangesIsOneEditAndDoesNotScrollTheView,
  function aCaretStaysWhereItIsWhenOthersWriteBeforeIt(page) {
    return caret(page, "monaco");
  },
  remoteTextAtACaretOrSelectionStaysOutsideIt,
  function aDropMovesTheTextAsItIsThen(page) {
    return dropsCurrentText(page, "monaco");
  },
  function remoteLineEndingsArePreservedAndCounted(page) {
    return lineEnds(page, "monaco");
  },
  function aLoneSurrogateDoesNotBlockLaterTyping(page) {
    return halfACharacter(page, "monaco");
  },
  bindingsCanEndInAnyOrderAndTheLatestOneWins,
  twoEditorsOfOneModelWriteEachLetterOnce,
  remoteCaretsHaveNamesAndColorsAndTheLocalCaretIsShared, // with a policy that stays
]);
