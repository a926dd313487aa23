// SPDX-License-Identifier: MIT
// The CodeMirror binding, tested on documents without a connection.
import { caret, composition, lineEnds, randomEdits, testBinding, texts, undoKeys } from "./support/bindings.mjs";
import { until } from "./support/cluster.mjs";
import { dropsCurrentText, forgetsACancelledDrag, keepsChangedTextAtADropInAField } from "./support/drag.mjs";
import { expect } from "./support/tap.mjs";

// Who types at one place with another does not have their letters in between, whatever is shown when.
async function typedTextStaysTogetherWhileOthersTypeAtTheCursor(page) {
  await page.evaluate(() => make(["patient", "plain"]));
  const text = await page.evaluate(async () => {
    for (const letter of "brightly") {
      const [{ view }] = editors, { head } = view.state.selection.main;
      const changes = { from: head, insert: letter };
      view.dispatch({ changes, selection: { anchor: head + 1 }, userEvent: "input.type" });
      exchange(docs);
      const at = docs[1].text.toString().indexOf(letter) + 1;
      docs[1].text.replace(at, 0, "-");
      exchange(docs);
      await new Promise((done) => setTimeout(done, 15)); // real time: the view is redrawn between some keys
    }
    return docs[0].text.toString();
  });
  expect(text === "brightly--------", text);
  await page.waitForFunction(() => editors[0].shown() === docs[0].text.toString());
}

async function enterActsAtTheEndOfALineWhileSomebodyTypesThere(page) {
  const scenes = [[2, 0, "We post\n"], [2, 3000, "We\npost"], [1, 0, "W\ne post"], [2, 0, "We\npost", "own app"]];
  for (const [caret, pauseMs, wanted, writer] of scenes) {
    await page.evaluate(() => make(["codemirror", "plain"]));
    await page.evaluate(() => editors[0].focus());
    await page.keyboard.type("We");
    await page.evaluate(([at, laterMs, who]) => {
      let nowMs = Date.now();
      Date.now = () => nowMs;
      editors[0].select(at, at);
      exchange(docs);
      docs[who === "own app" ? 0 : 1].text.replace(2, 0, " post");
      exchange(docs);
      nowMs += laterMs;
    }, [caret, pauseMs, writer]);
    await page.keyboard.press("Enter");
    await page.evaluate(() => void (Date.now = () => new Date().getTime()));
    const text = await page.evaluate(() => editors[0].shown());
    expect(text === wanted, JSON.stringify(text));
  }
}

// Ben presses Enter at the end of Ada's line, while some of her keys are still on their way, and she types on.
async function enterTakesNoKeyOfAColleagueIntoTheNewLine(page) {
  const keys = "  We post it", wrong = [];
  for (const trims of [false, true]) {
    for (let seen = 1; seen < keys.length - 2; seen++) {
      for (const late of [0, 2]) {
        await page.evaluate(() => make(["patient", "patient"]));
        await page.evaluate(async ([early, unseen, isMarkdown]) => {
          const [{ view: ben }, { view: ada }] = editors;
          globalThis.type = (text) => [...text].forEach((key) => ada.dispatch(ada.state.replaceSelection(key)));
          globalThis.isShown = () => editors.every(({ shown }, i) => shown() === docs[i].text.toString());
          if (isMarkdown) editors[0].extend(trimmingEnter);
          ben.focus();
          type(early);
          exchange(docs);
          while (!isShown()) await new Promise(requestAnimationFrame);
          editors[0].select(early.length, early.length);
          type(unseen);
        }, [keys.slice(0, seen), keys.slice(seen, seen + late), trims]);
        await page.keyboard.type("\nAsk");
        await page.evaluate(() => exchange(docs));
        await page.waitForFunction(() => isShown());
        const text = await page.evaluate((rest) => (type(rest), docs[1].text.toString()), keys.slice(seen + late));
        if (!/^ {2}We post it\n *Ask$/.test(text)) wrong.push(text);
      }
    }
  }
  expect(wrong.length === 0, JSON.stringify(wrong));
}

async function enterRemovesTheUsersOwnIndentationFromAnEmptyLine(page) {
  await page.evaluate(() => make(["codemirror", "plain"]));
  await page.evaluate(() => editors[0].focus());
  await page.keyboard.type("  \nb");
  const text = await page.evaluate(() => editors[0].shown());
  expect(text === "\n  b", JSON.stringify(text));
}

// The view measures itself after each.
async function aBurstOfRemoteEditsIsShownInFewUpdates(page) {
  await page.evaluate(() => make(["patient", "plain"]));
  await page.evaluate(() => {
    const { view } = editors[0], { dispatch } = view;
    globalThis.updates = 0;
    view.dispatch = (...said) => {
      updates++;
      dispatch.apply(view, said);
    };
    for (let letters = 0; letters < 20; letters++) {
      docs[1].text.replace(letters, 0, "x");
      exchange(docs);
    }
  });
  await page.waitForFunction(() => editors[0].shown() === "x".repeat(20));
  const updates = await page.evaluate(() => globalThis.updates);
  expect(updates > 0 && updates < 10, `${updates} for 20 letters`);
}

// An edit that comes while a cursor waits to be shown waits for itself: else it would be shown right behind a key.
async function remoteEditsWaitAfterAKeystrokeEvenIfACursorUpdateIsPending(page) {
  await page.evaluate(() => make(["patient", "plain"]));
  const shown = await page.evaluate(() => {
    const { setTimeout } = globalThis, { view } = editors[0], timers = [], texts = [];
    let now = performance.now() + 1000;
    const at = (ms, call) => {
      now += ms;
      call();
      texts.push(editors[0].shown());
    };
    const key = () => view.dispatch({ changes: { from: view.state.doc.length, insert: "k" }, userEvent: "input.type" });
    performance.now = () => now;
    globalThis.setTimeout = (call) => timers.push(call);
    try {
      at(0, key);
      at(1, () => docs[0].emit("presence", []));
      at(29, () => {
        docs[1].text.replace(0, 0, "o");
        exchange(docs);
      });
      at(55, key);
      at(17, () => timers.at(-1)()); // when the cursor was to be shown
      at(24, () => timers.at(-1)());
    } finally {
      delete performance.now;
      globalThis.setTimeout = setTimeout;
    }
    return texts.join();
  });
  expect(/^k,k,k,kk,kk,\w*o\w*$/.test(shown), shown);
}

async function remoteCaretsAreDrawnWithNamesAndTheLocalCaretIsShared(page) {
  await page.evaluate(() => make(["codemirror"]));
  await page.evaluate(() => editors[0].view.focus());
  await page.keyboard.type("hello world");
  await page.evaluate(() => {
    docs[0].presence.others = [
      { id: "1", name: "Döra", color: "rgb(10, 20, 30)", cursor: { anchor: 6, head: 11 } },
      { id: "2", name: "<b>x</b>", color: "url(http://localhost:1/leak)", cursor: { anchor: 2, head: 2 } },
      { id: "3", name: "nowhere", color: "red", cursor: null },
    ];
    docs[0].emit("presence");
  });
  await page.waitForFunction(() => document.querySelectorAll(".weft-caret").length === 2);
  const [names, colors, selections] = await page.evaluate(() => [
    [...document.querySelectorAll(".weft-caret > span")].map((label) => label.textContent),
    [...document.querySelectorAll(".weft-caret")].map((caret) => getComputedStyle(caret).backgroundColor),
    document.querySelectorAll(".weft-selection").length]);
  expect(names.join() === "Döra,<b>x</b>" && colors[0] === "rgb(10, 20, 30)" && selections === 1,
    JSON.stringify([names, colors]));
  const told = await page.evaluate(() => docs[0].presence.own.cursor);
  expect(told?.anchor === 11 && told.head === 11, JSON.stringify(told));
}

async function aNameCoversTheTextOnlyOnArrivalOrHover(page) {
  await page.evaluate(() => make(["codemirror", "plain"]));
  await page.evaluate(() => editors[0].edit(0, 0, "hello world\nhello world"));
  const write = () => page.evaluate(() => {
    exchange(docs);
    const head = docs[1].text.length;
    docs[1].text.replace(head, 0, "!");
    exchange(docs);
    docs[0].presence.others = [{ id: "1", name: "Ada", color: "red", cursor: { anchor: head + 1, head: head + 1 } }];
    docs[0].emit("presence");
  });
  const named = () => page.evaluate(() => document.querySelectorAll(".weft-caret.weft-named").length === 1);
  await write();
  await until("her name is shown", named);
  await until("it is gone though she writes on", async () => {
    await write();
    return !await named();
  });
  const corner = (selector) => page.evaluate((sought) => {
    const { x, y } = document.querySelector(sought).getBoundingClientRect();
    return [x, y];
  }, selector);
  await until("her name is shown to who points at her caret", async () => {
    const [x, y] = await corner(".weft-caret"); // which may still be on its way
    await page.mouse.move(x + 2, y + 3);
    return named();
  });
  const [x, y] = await corner(".weft-caret > span");
  await page.mouse.click(x + 2, y + 2);
  const line = await page.evaluate(() => editors[0].view.state.doc.lineAt(editors[0].view.state.selection.main.head));
  expect(line.number === 1, "it keeps a click from the text under it");
  await until("it is gone again", async () => !await named());
}

async function namesBesideTheTextAreLevelWithTheirCarets(page) {
  await page.evaluate(() => make(["beside"]));
  await page.evaluate(() => {
    const [{ view, edit }] = editors, at = { Ada: 1, Ben: 15, Bea: 17, Cleo: 19, Dan: 21, Eve: 22 };
    view.dom.style.setProperty("--weft-margin", "300px");
    view.contentDOM.style.paddingLeft = "300px";
    edit(0, 0, "first line\nsecond line");
    docs[0].presence.others = Object.entries(at).map(([name, head]) =>
      ({ id: name, name, color: "teal", cursor: { anchor: head, head } }));
    docs[0].emit("presence");
  });
  const lines = () => page.evaluate(() => {
    const text = document.querySelector(".cm-line").getBoundingClientRect(), { height } = text;
    return [...document.querySelectorAll(".weft-names > div")].map((line) => {
      const names = [...line.children].map((name) => name.getBoundingClientRect());
      const seen = names.every(({ left, right, width }) => left >= 0 && width >= 18 && right <= text.left);
      return [...line.children].map(({ textContent }) => textContent).join() +
        ` in line ${Math.floor((names[0].top + names[0].height / 2 - text.top) / height)}${seen ? "" : ", covered"}`;
    }).join("; ");
  });
  await until("names are beside the text", async () => await lines() === "Ada in line 0; Bea,Ben,Cleo,+2 in line 1");
  await page.evaluate(() => {
    editors[0].view.dom.style.setProperty("--weft-margin", "20px");
    editors[0].view.contentDOM.style.paddingLeft = "20px";
    editors[0].edit(0, 0, "the ");
  });
  await until("a narrow margin has discs", async () => await lines() === "A in line 0; 5 in line 1");
}

// Their text comes behind the caret, whose place was in front of something else.
async function aCaretIsResentWhenOthersTypeAtIt(page) {
  await page.evaluate(() => make(["codemirror", "plain"]));
  await page.evaluate(() => editors[0].view.focus());
  await page.keyboard.type("ab");
  const told = await page.evaluate(() => [1, 3].map((at) => {
    docs[0].presence.own = {};
    exchange(docs);
    docs[1].text.replace(at, 0, "<");
    exchange(docs);
    return docs[0].presence.own.cursor?.head ?? "nothing";
  }));
  expect(told.join() === "nothing,3", JSON.stringify(told));
}

async function pastedTextHasUniformLineEndingsAndNoLoneSurrogates(page) {
  await page.evaluate(() => make(["codemirror"]));
  await page.evaluate(() => {
    editors[0].focus();
    const clipboardData = new DataTransfer();
    const paste = new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true });
    paste.clipboardData.setData("text/plain", "a\r\nb\rc\ud83d"); // Firefox takes an object of its own
    editors[0].view.contentDOM.dispatchEvent(paste);
  });
  const [[shown], [text]] = await texts(page);
  expect(shown === "a\nb\nc\ufffd" && text === shown, JSON.stringify([shown, text]));
}

async function aRefusedEditIsRevertedInTheView(page) {
  await page.evaluate(() => make(["codemirror"]));
  await page.evaluate(() => {
    editors[0].edit(0, 0, "good");
    editors[0].edit(2, 2, "\udc00");
  });
  await page.waitForFunction(() => editors[0].shown() === docs[0].text.toString());
  expect((await texts(page))[0][0] === "good", JSON.stringify(await texts(page)));
  await page.evaluate(() => { // at the end, with the cursor behind it
    const { view } = editors[0];
    view.focus();
    view.dispatch({ changes: { from: 4, insert: "much\udc00" }, selection: { anchor: 9 } });
  });
  await page.waitForFunction(() => editors[0].shown() === "good");
  await page.evaluate(() => editors[0].edit(4, 4, " still"));
  expect((await texts(page))[1][0] === "good still", JSON.stringify(await texts(page)));
}

// An app's filters protect text from those who type here. What others wrote is in the document already.
async function appFiltersApplyOnlyToLocalTyping(page) {
  await page.evaluate(() => make(["codemirror", "plain"]));
  await page.evaluate(() => editors[0].focus());
  await page.keyboard.type("HEADER");
  await page.keyboard.press("Enter");
  const filters = [
    () => EditorState.changeFilter.of(({ startState }) => [0, startState.doc.line(1).to]),
    () => EditorState.changeFilter.of(() => false),
    () => EditorState.transactionFilter.of((transaction) => (transaction.newDoc.length > 8 ? [] : transaction)),
    () => EditorState.transactionFilter.of((transaction) => [transaction, { selection: { anchor: 0 } }]),
  ];
  for (const [index, filter] of filters.entries()) {
    await page.evaluate(`editors[0].extend((${filter})())`);
    const wrong = await page.evaluate((many) => {
      exchange(docs);
      docs[1].text.replace(3, 0, "_NEW_");
      exchange(docs);
      if (!isEqual(editors[0], 0)) return `of others: ${editors[0].shown()}`;
      for (let at = 0; at < many; at++) docs[1].text.replace(at % 2, 0, "x"); // more than are shown one by one
      exchange(docs);
      if (!isEqual(editors[0], 0)) return "of very many";
      docs[0].undo.undo();
      return isEqual(editors[0], 0) ? "" : `undo: ${editors[0].shown()}`;
    }, index === 0 ? 5000 : 0);
    expect(wrong === "", `${filter}: ${wrong}`);
    await page.evaluate(() => docs[0].undo.redo());
  }
  await page.evaluate(() => editors[0].edit(0, 0, "no"));
  expect(!(await texts(page))[1][0].startsWith("no"), "typing was not filtered");
}

async function aReadOnlyUserCannotUndo(page) {
  const locks = [() => EditorState.readOnly.of(true), () => EditorView.editable.of(false), () => {
    docs[0].allow("read");
    return [];
  }];
  for (const lock of locks) {
    await page.evaluate(() => make(["codemirror", "plain"]));
    await page.evaluate(() => editors[0].focus());
    await page.keyboard.type("one");
    await page.keyboard.press("ArrowLeft");
    await page.keyboard.type("two");
    await page.keyboard.press("Control+z");
    await page.evaluate(`editors[0].extend([(${lock})(), EditorView.contentAttributes.of({ tabindex: "0" })])`);
    await page.evaluate(() => editors[0].focus());
    for (const key of ["Control+z", "Control+Shift+Z", "Control+y"]) await page.keyboard.press(key);
    await page.evaluate(() => ["historyUndo", "historyRedo"].forEach((inputType) => editors[0].view.contentDOM
      .dispatchEvent(new InputEvent("beforeinput", { inputType, bubbles: true, cancelable: true }))));
    await page.evaluate(() => {
      exchange(docs);
      docs[1].text.replace(0, 0, "others: ");
      exchange(docs);
    });
    const [[shown], [text]] = await texts(page);
    expect(shown === "others: one" && text === shown, `${lock}: ${JSON.stringify([shown, text])}`);
  }
  await page.keyboard.type("no");
  await page.evaluate(() => docs[0].allow("write"));
  await page.keyboard.type("yes");
  const [[shown]] = await texts(page);
  expect(shown.replace("yes", "") === "others: one", `after the right came back: ${shown}`);
}

// CodeMirror refuses changes while it tells its listeners of one.
async function listenersMayEditAndUndo(page) {
  const ways = {
    document: (answer) => docs[0].on("change", ({ origin }) => origin === "local" && answer()),
    view: (answer) => editors[0].extend(EditorView.updateListener.of(({ docChanged }) => docChanged && answer())),
    plugin: (answer) => editors[0].extend(ViewPlugin.define(() =>
      ({ update: ({ docChanged }) => docChanged && answer() }))),
  };
  const answers = {
    undo: [() => docs[0].undo.undo(), "code: 7"],
    edit: [() => docs[0].text.replace(0, 0, "<"), "<<code: x7"],
  };
  for (const [way, listen] of Object.entries(ways)) for (const [name, [answer, wanted]] of Object.entries(answers)) {
    await page.evaluate(() => make(["codemirror"]));
    await page.evaluate(() => {
      docs[0].text.replace(0, 0, "code: ");
      docs[0].undo.stop();
      editors[0].focus();
      editors[0].select(6);
    });
    await page.evaluate(`{
      let answered = 0;
      const answer = ${answer}, most = ${name === "undo" ? 1 : 2};
      (${listen})(() => answered < most && (answered++, answer()));
    }`);
    for (const key of "x7") {
      await page.keyboard.type(key);
      await page.waitForFunction(() => isEqual(editors[0], 0));
    }
    const [[shown]] = await texts(page);
    expect(shown === wanted, `${name} in a listener of the ${way}: ${JSON.stringify(shown)}`);
  }
}

// The listener hears of an edit before the binding does.
async function aListenerMayWriteInTheView(page) {
  await page.evaluate(() => make(["heard", "plain"]));
  await page.evaluate(() => {
    editors[0].edit(0, 0, "one two");
    exchange(docs);
    docs[0].heard = () => editors[0].edit(3, 3, "!");
    docs[1].text.replace(0, 0, "others: ");
    exchange(docs);
  });
  await page.waitForFunction(() => isEqual(editors[0], 0));
  expect((await texts(page))[1][0] === "others: one! two", JSON.stringify(await texts(page)));
}

// Such an edit is told of as the program's.
async function theViewMayBeEditedInATransactionOfTheDocument(page) {
  await page.evaluate(() => make(["codemirror"]));
  await page.evaluate(() => editors[0].edit(0, 0, "one two"));
  for (const change of [[0, 3, ""], [0, 0, "three"], [0, 9, ""]]) {
    await page.evaluate((edit) => docs[0].transact(() => editors[0].edit(...edit)), change);
    await page.evaluate((edit) => docs[0].transact(() => {
      docs[0].text.replace(0, 0, "> ");
      editors[0].edit(0, 0, "!");
    }), change);
    const [[shown], [text]] = await texts(page);
    expect(shown === text, JSON.stringify([shown, text]));
  }
}

const WINDOWS = "one\r\ntwo\r\n\r\nthree\r\n";

async function keysInAWindowsDocumentDoWhatTheyDoInAny(page) {
  const keys = {
    "End Enter": "one\r\n\r\ntwo\r\n\r\nthree\r\n",
    "ArrowDown Home Backspace": "onetwo\r\n\r\nthree\r\n",
    "End Delete": "onetwo\r\n\r\nthree\r\n",
    "End ArrowRight x": "one\r\nxtwo\r\n\r\nthree\r\n",
    "ArrowDown ArrowDown x": "one\r\ntwo\r\nx\r\nthree\r\n",
    "Control+End x Backspace Backspace y": "one\r\ntwo\r\n\r\nthreey",
    "Control+a Backspace a Enter b": "a\nb",
    "End Enter x Control+z": WINDOWS,
  };
  for (const [pressed, wanted] of Object.entries(keys)) {
    await page.evaluate(async (text) => {
      await make(["codemirror", "plain"]);
      docs[1].text.replace(0, 0, text);
      exchange(docs);
      editors[0].focus();
      editors[0].select(0);
    }, WINDOWS);
    for (const key of pressed.split(" ")) await page.keyboard.press(key);
    await page.waitForFunction(() => isEqual(editors[0], 0));
    const [[shown], [text]] = await texts(page);
    expect(text === wanted && !shown.includes("\r"), `${pressed}: ${JSON.stringify([shown, text])}`);
  }
}

// The text of a document may be given to a view as it is.
async function aViewMadeWithAWindowsTextShowsItsLinesAndEditsNothing(page) {
  const [lines, text, edits] = await page.evaluate(async (windows) => {
    await make(["plain"]);
    const [doc] = docs;
    doc.text.replace(0, 0, windows);
    let count = 0;
    doc.on("change", () => count++);
    const seen = [[], EditorState.lineSeparator.of("\n"), EditorState.lineSeparator.of("\r\n")].map((separator) => {
      const extensions = [weft(doc), separator];
      const view = new EditorView({ doc: doc.text.toString(), extensions, parent: document.body });
      return Promise.resolve().then(() => [...view.contentDOM.querySelectorAll(".cm-line")]
        .map((line) => line.textContent).join());
    });
    return [await Promise.all(seen), doc.text.toString(), count];
  }, WINDOWS);
  expect(lines.every((line) => line === "one,two,,three,"), JSON.stringify(lines));
  expect(text === WINDOWS && edits === 0, `${edits} edits: ${JSON.stringify(text)}`);
}

async function caretsInAWindowsDocumentAreWhereTheirPeopleAre(page) {
  await page.evaluate(async (text) => {
    await make(["codemirror", "plain"]);
    docs[1].text.replace(0, 0, text);
    exchange(docs);
    editors[0].focus();
    editors[0].select(4, 7);
    const head = text.indexOf("hree");
    docs[0].presence.others = [{ id: "1", name: "Ada", color: "red", cursor: { anchor: head, head } }];
    docs[0].emit("presence");
  }, WINDOWS);
  await page.waitForFunction(() => document.querySelector(".weft-caret"));
  const away = await page.evaluate(() => {
    const line = [...document.querySelectorAll(".cm-line")].find((each) => each.textContent.includes("three"));
    const { y, height } = line.getBoundingClientRect();
    return Math.abs(document.querySelector(".weft-caret").getBoundingClientRect().y - y) / height;
  });
  expect(away < 0.5, "a caret is in another line");
  const { anchor, head } = await page.evaluate(() => docs[0].presence.own.cursor);
  expect(anchor === 5 && head === 8, `what is told of the selection: ${anchor} to ${head}`);
}

await testBinding("bindings_codemirror_page.js", [
  function twoViewsMatchTheirDocumentsAfterRandomEdits(page) {
    return randomEdits(page, ["codemirror", "codemirror", "plain"], [1, 2, 3, 4]);
  },
  function viewsMatchTheirDocumentsWhileRemoteEditsAreDelayed(page) {
    return randomEdits(page, ["patient", "patient", "codemirror"], [13, 14, 15, 16, 17, 18]);
  },
  typedTextStaysTogetherWhileOthersTypeAtTheCursor,
  aBurstOfRemoteEditsIsShownInFewUpdates,
  remoteEditsWaitAfterAKeystrokeEvenIfACursorUpdateIsPending,
  function aCompositionContinuesWhileOthersEditItsLine(page) {
    return composition(page, "codemirror");
  },
  function undoKeysRevertOnlyLocalEdits(page) {
    return undoKeys(page, "codemirror");
  },
  function remoteLineEndingsArePreservedAndCounted(page) {
    return lineEnds(page, "codemirror");
  },
  function aCaretStaysWhereItIsWhenOthersWriteBeforeIt(page) {
    return caret(page, "codemirror");
  },
  remoteCaretsAreDrawnWithNamesAndTheLocalCaretIsShared,
  aNameCoversTheTextOnlyOnArrivalOrHover,
  namesBesideTheTextAreLevelWithTheirCarets,
  aCaretIsResentWhenOthersTypeAtIt,
  enterActsAtTheEndOfALineWhileSomebodyTypesThere,
  enterTakesNoKeyOfAColleagueIntoTheNewLine, enterRemovesTheUsersOwnIndentationFromAnEmptyLine,
  pastedTextHasUniformLineEndingsAndNoLoneSurrogates,
  function aCancelledDragHasNoEffectOnALaterDrop(page) {
    return forgetsACancelledDrag(page, "codemirror");
  },
  function aDropInAnotherFieldKeepsWhatOthersTyped(page) {
    return keepsChangedTextAtADropInAField(page, "codemirror");
  },
  function aDropMovesTheTextAsItIsThen(page) {
    return dropsCurrentText(page, "codemirror");
  },
  aRefusedEditIsRevertedInTheView,
  appFiltersApplyOnlyToLocalTyping,
  aReadOnlyUserCannotUndo,
  listenersMayEditAndUndo,
  aListenerMayWriteInTheView,
  theViewMayBeEditedInATransactionOfTheDocument,
  function randomEditsInWindowsDocumentsAreThoseOfTheirDocuments(page) {
    return randomEdits(page, ["codemirror", "patient", "plain"], [21, 22, 23, 24], true);
  },
  keysInAWindowsDocumentDoWhatTheyDoInAny,
  aViewMadeWithAWindowsTextShowsItsLinesAndEditsNothing,
  caretsInAWindowsDocumentAreWhereTheirPeopleAre,
]);
