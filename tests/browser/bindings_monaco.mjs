// SPDX-License-Identifier: MIT
// The Monaco binding, tested on documents without a connection.
import { caret, composition, half_a_character, line_ends, random_edits, test_binding, undo_keys } from
  "./support/bindings.mjs";
import { expect } from "./support/tap.mjs";

const equal = (came, wanted) =>
  expect(JSON.stringify(came) === JSON.stringify(wanted), `${JSON.stringify(came)}, not ${JSON.stringify(wanted)}`);

// ---------------------------------------------------------------------------------------------------------------- text

async function two_people_converge_after_typing_pasting_undoing_and_switching_line_endings(page) {
  const first = Number(process.env.WEFT_SEED ?? 1);
  for (let seed = first; seed < first + 4; seed++) {
    await page.evaluate(() => make(["monaco", "monaco"]));
    const wrong = await page.evaluate((number) => work_together(150, number), seed);
    expect(wrong === "", `WEFT_SEED=${seed}: ${wrong}`);
  }
}

async function keys_land_at_the_caret_whatever_line_ends_the_model_has(page) {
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

async function another_model_shows_the_document_too(page) {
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
async function edits_in_listeners_reach_everybody(page) {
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

async function a_refused_edit_is_reverted(page) {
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

async function every_way_to_undo_reverts_only_local_edits_in_the_right_editor(page) {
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

async function a_read_only_editor_shows_what_others_write_and_changes_nothing(page) {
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

async function a_batch_of_changes_is_one_edit_and_does_not_scroll_the_view(page) {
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
async function remote_text_at_a_caret_or_selection_stays_outside_it(page) {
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
async function remote_text_next_to_a_composition_appears_when_it_ends(page) {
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

async function remote_carets_have_names_and_colors_and_the_local_caret_is_shared(page) {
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

async function bindings_can_end_in_any_order_and_the_latest_one_wins(page) {
  await page.evaluate(() => make(["monaco", "monaco"]));
  equal(await page.evaluate(async () => {
    const [{ editor, unbind }, { editor: other, unbind: unbind_other }] = editors, said = [];
    const type = (text) => editor.trigger("keyboard", "type", { text });
    const stop = bindMonaco(monaco, editor, docs[0]);
    type("a");
    said.push(docs[0].text.toString()); // once
    unbind();
    type("b");
    said.push(docs[0].text.toString()); // the former binding's end is not that of the new one
    const stop_second = bindMonaco(monaco, editor, docs[1]);
    stop();
    type("c");
    said.push(docs[0].text.toString(), docs[1].text.toString());
    docs[1].destroyed = true;
    type("d");
    stop_second();
    bindMonaco(monaco, editor, docs[1])();
    type("e");
    await null;
    said.push(editor.getValue(), docs[1].text.toString());
    other.getModel().dispose();
    other.dispose();
    unbind_other();
    unbind_other();
    return said;
  }), ["a", "ab", "ab", "c", "cde", "c"]);
  equal(await page.evaluate(() => new Promise((done) => setTimeout(() => done(errors.splice(0))))), []);
}

// Two views of one file.
async function two_editors_of_one_model_write_each_letter_once(page) {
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

await test_binding("bindings_monaco_page.js", [
  function editors_match_their_documents_after_random_edits(page) {
    return random_edits(page, ["monaco", "monaco", "plain"], [9, 10], true);
  },
  two_people_converge_after_typing_pasting_undoing_and_switching_line_endings,
  keys_land_at_the_caret_whatever_line_ends_the_model_has,
  another_model_shows_the_document_too,
  edits_in_listeners_reach_everybody,
  a_refused_edit_is_reverted,
  function undo_keys_revert_only_local_edits(page) {
    return undo_keys(page, "monaco");
  },
  every_way_to_undo_reverts_only_local_edits_in_the_right_editor,
  a_read_only_editor_shows_what_others_write_and_changes_nothing,
  function composition_continues_while_others_edit_its_line(page) {
    return composition(page, "monaco");
  },
  remote_text_next_to_a_composition_appears_when_it_ends,
  a_batch_of_changes_is_one_edit_and_does_not_scroll_the_view,
  function a_caret_stays_where_it_is_when_others_write_before_it(page) {
    return caret(page, "monaco");
  },
  remote_text_at_a_caret_or_selection_stays_outside_it,
  function remote_line_endings_are_preserved_and_counted(page) {
    return line_ends(page, "monaco");
  },
  function a_lone_surrogate_does_not_block_later_typing(page) {
    return half_a_character(page, "monaco");
  },
  bindings_can_end_in_any_order_and_the_latest_one_wins,
  two_editors_of_one_model_write_each_letter_once,
  remote_carets_have_names_and_colors_and_the_local_caret_is_shared, // with a policy that stays
]);
