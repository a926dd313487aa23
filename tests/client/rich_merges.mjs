// SPDX-License-Identifier: MIT
// Merges of rich text, one situation at a time. merge_intent.mjs tries them at random.
import assert from "node:assert/strict";

import { Cluster } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { binding, load } from "./tiptap_editors.mjs";
import { schema, Writer } from "./headless_editors.mjs";

const { Schema } = await load("prosemirror-model"), { TextSelection } = await load("prosemirror-state");
const {
  addColumnAfter, addRowAfter, cellAround, CellSelection, deleteColumn, deleteRow, mergeCells, moveTableColumn,
  moveTableRow,
} = await load("prosemirror-tables");

const cluster = await Cluster.start(1), [node] = cluster.nodes, { marks } = schema;
const make = (type) => (...content) =>
  schema.node(type, null, content.map((each) => (typeof each === "string" ? schema.text(each) : each)));
const [p, footnote, list] = ["paragraph", "footnote", "bulletList"].map(make);
const item = (text) => make("listItem")(p(text));
const table = (...rows) => make("table")(...rows.map((row) =>
  make("tableRow")(...row.split("|").map((text) => make("tableCell")(text ? p(text) : p())))));
const JSON_TYPE = "application/vnd.weft.rich+json";
let count = 0;

class Scene {
  /** Calls play(scene, ada, ben) for two people who start with these blocks, in both orders of their agents. */
  static async play(blocks, play, of = schema) {
    for (const reversed of [false, true]) {
      const writers = await Writer.openAll(node, `merge-${count++}`, 2, of), scene = new Scene(writers);
      const [ada, ben] = reversed ? writers.reverse() : writers;
      if (blocks.length > 0) ada.change((tr) => tr.replaceWith(0, tr.doc.content.size, blocks));
      await Writer.sync(writers);
      try {
        await play(scene, ada, ben);
        assert.deepEqual(writers.flatMap(({ errors }) => errors), []);
      } finally {
        for (const writer of writers) await writer.close();
      }
    }
  }

  constructor(writers) {
    this.writers = writers;
    this.url = writers[0].url;
  }

  sync = () => Writer.sync(this.writers);

  async shows(...blocks) {
    await this.sync();
    for (const { view } of this.writers) assert.equal(String(view.state.doc), `doc(${blocks.join(", ")})`);
  }

  /** Checks the words that conflicts have pointed to. */
  reported(...texts) {
    const wordsOf = (all) => new Set(all.join(" ").match(/\S+/g));
    assert.deepEqual(wordsOf(this.writers.flatMap(({ told }) => [...told])), wordsOf(texts));
  }

  async put(type, body, query = "") {
    assert((await fetch(`${this.url}?rich=1${query}`, { method: "PUT", headers: { "Content-Type": type }, body })).ok);
  }

  read = async (type) => (await fetch(this.url, { headers: { Accept: type } })).text();
}

const quotesOf = ({ view: { state } }) =>
  binding.comments(state).map(({ from, to }) => state.doc.textBetween(from, to));
const comment = (writer, pattern) => binding.addComment("?")(writer.at(pattern).view.state, writer.view.dispatch);
const undo = ({ view }) => binding.undo(view.state, view.dispatch);

// Moves the block at a depth around the caret to the end of its parent.
const dragToEnd = (writer, depth = 1) => writer.change((tr) => {
  const { $from } = tr.selection;
  tr.delete($from.before(depth), $from.after(depth));
  return tr.insert(tr.mapping.map($from.end(depth - 1)), $from.node(depth));
});

const aTableThatIsUndoneStaysForThoseWhoFilledIt = () => Scene.play([p("Prices")], async (scene, ada, ben) => {
  ada.change((tr) => tr.insert(8, table("|", "|")));
  await scene.sync();
  for (const [pos, text] of [[26, "2"], [22, "milk"], [16, "4"], [12, "tea"]])
    ben.change((tr) => tr.insertText(text, pos));
  await scene.sync();
  undo(ada);
  await scene.shows(p("Prices"), table("tea|4", "milk|2"));
  assert.equal(await scene.read("text/plain"), "\nPrices\ntea\n4\nmilk\n2");
});

const boldThatWasTypedKeepsItsTextWhenItIsSplitAndJoined = () => Scene.play([p("a"), p("z")], async (scene, ada) => {
  const bold = (text) => schema.text(text, [marks.bold.create()]);
  for (const key of "bcd") ada.change((tr) => tr.insert(tr.doc.firstChild.nodeSize - 1, bold(key)));
  ada.change((tr) => tr.split(4));
  await scene.shows(p("a", bold("bc")), p(bold("d")), p("z"));
  undo(ada);
  ada.change((tr) => tr.join(6));
  await scene.shows(p("a", bold("bcd"), "z"));
});

const REPLACEMENT = p("a ", schema.text("big", [marks.deletion.create({ id: 1 })]),
  schema.text("small", [marks.insertion.create({ id: 1 })]), " dog");
const accept = (writer) => writer.change((tr) => tr.removeMark(6, 11, marks.insertion).delete(3, 6));
const reject = (writer) => writer.change((tr) => tr.delete(6, 11).removeMark(3, 6, marks.deletion));

const acceptingWinsOverRejectingEvenWithoutAnEditor = () => Scene.play([REPLACEMENT], async (scene, ada, ben) => {
  accept(ada);
  reject(ben);
  for (const { view } of [ada, ben]) view.destroy();
  await scene.sync();
  assert.equal(await scene.read("text/markdown"), "a small dog\n");
  ben.doc.text.delete(3, 6);
  await scene.sync();
  assert.equal(await scene.read("text/markdown"), "a dog\n");
});

const decisionAgainstAProgram = (decide, sent) => Scene.play([REPLACEMENT], async (scene, ada) => {
  decide(ada);
  await scene.put(JSON_TYPE, JSON.stringify(make("doc")(p(sent))));
  await scene.shows(p("a small dog"));
});
const acceptingWinsOverAProgramThatRejects = () => decisionAgainstAProgram(accept, "a big dog");
const aProgramThatAcceptsWinsOverRejecting = () => decisionAgainstAProgram(reject, "a small dog");

const aDecisionThatWasUndoneDoesNotCount = () => Scene.play([REPLACEMENT], async (scene, ada, ben) => {
  accept(ada);
  undo(ada);
  reject(ben);
  await scene.shows(p("a big dog"));
  undo(ben);
  await scene.shows(REPLACEMENT);
});

const rowsAndColumnsThatMoveKeepTheirText = () => Scene.play([table("a|1", "b|2", "c|3")], async (scene, ada, ben) => {
  const { length } = ada.doc.deltaSince();
  moveTableRow({ from: 2, to: 0 })(ada.at("c|").view.state, ada.view.dispatch);
  moveTableColumn({ from: 0, to: 1 })(ada.at("c|").view.state, ada.view.dispatch);
  assert(ada.doc.deltaSince().length < length + 120 && ada.doc.text.toString() === ben.doc.text.toString());
  moveTableRow({ from: 2, to: 0 })(ben.at("3|").type("0").view.state, ben.view.dispatch);
  await scene.shows(table("30|c", "1|a", "2|b"));
});

const mergedCellsKeepTheirOrderAfterAMove = () => Scene.play([table("a|1", "b|2")], async (scene, ada, ben) => {
  const cellAt = (pattern) => cellAround(ada.at(pattern).view.state.selection.$head);
  moveTableRow({ from: 1, to: 0 })(ada.at("b|").view.state, ada.view.dispatch);
  const cells = new CellSelection(cellAt("b|"), cellAt("1|"));
  mergeCells(ada.change((tr) => tr.setSelection(cells)).view.state, ada.view.dispatch);
  ben.at("2|").type("0"); // this cell is in order, so its text is not copied
  await scene.sync();
  for (const { view } of [ada, ben])
    assert.equal(view.state.doc.textBetween(0, view.state.doc.content.size, " "), "b 20 a 1");
});

const rowsThatTwoPeopleAppendDoNotInterleave = () => Scene.play([table("top")], async (scene, ...writers) => {
  for (const [writer, names] of [[writers[0], "abc"], [writers[1], "xyz"]]) {
    writer.at("top|");
    for (const name of names) {
      addRowAfter(writer.view.state, writer.view.dispatch);
      writer.change((tr) => tr.setSelection(TextSelection.atEnd(tr.doc))).type(name);
    }
  }
  await scene.sync();
  assert.match(writers[0].view.state.doc.textContent, /^top(abcxyz|xyzabc)$/);
});

const SHOPPING = [list(item("milk and tea"), item("eggs")), p("end")];

const commentsAndCaretsFollowAMovedItem = () => Scene.play(SHOPPING, async (scene, ada, ben) => {
  dragToEnd(ada.at("milk|"), 2);
  comment(ben, "|tea|");
  ben.at("end|").type("!").at("milk|");
  await scene.sync();
  ben.type("y");
  await scene.shows(list(item("eggs"), item("milky and tea")), p("end!"));
  assert.deepEqual(quotesOf(ada), ["tea"]);
  scene.reported();
});

const ERRANDS = [p("Plan"), p("Call the bank"), p("end")];

const aSavedCursorCanFollowAMove = () => Scene.play([p("one"), p("two"), p("three")], async (scene, ada, { doc }) => {
  const [start, moved, unmoved] = [0, 2, 6].map((index) => JSON.stringify(doc.cursor(index)));
  dragToEnd(ada.at("one|"));
  await scene.sync();
  assert.equal(doc.text.toString().slice(doc.position(doc.followMove(moved))), "ne");
  for (const cursor of [start, unmoved, "1.1.a", "nonsense"]) assert.equal(doc.followMove(cursor), null);
});

const lateTextStaysBehindAndBothAreTold = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  dragToEnd(ada.at("Call|"));
  ben.at("bank|").change((tr) => tr.insertText(" now"));
  await scene.shows(p("Plan"), p(" now"), p("end"), p("Call the bank"));
  for (const { told } of [ada, ben]) assert.deepEqual([...told], [" now", "\nCall the bank"]);
});

const editsBesideAMovedBlockAreNoConflict = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  dragToEnd(ada.at("Call|"));
  ben.at("Plan|").type("s").at("|end|").type("End");
  await scene.shows(p("Plans"), p("End"), p("Call the bank"));
  scene.reported();
});

const twoDragsLeaveTwoCopies = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  for (const writer of [ada, ben]) dragToEnd(writer.at("Call|"));
  await scene.shows(p("Plan"), p("end"), p("Call the bank"), p("Call the bank"));
  scene.reported("Call the bank");
  undo(ada);
  await scene.shows(p("Plan"), p("end"), p("Call the bank"));
});

async function aCopyThatLacksADeleteOrFormattingIsReported() {
  for (const change of [
    (tr) => tr.deleteSelection(),
    (tr) => tr.addMark(tr.selection.from, tr.selection.to, marks.bold.create()),
    (tr) => tr.setNodeAttribute(tr.selection.$from.before(), "key", "a line's"),
    (tr) => tr.setNodeAttribute(tr.selection.$from.before(-1), "key", "an item's"),
  ]) {
    await Scene.play(SHOPPING, async (scene, ada, ben) => {
      dragToEnd(ada.at("milk|"), 2);
      ben.at("| and|").change(change);
      await scene.shows(list(item("eggs"), item("milk and tea")), p("end"));
      scene.reported("milk and tea");
    });
  }
}

const aNumberThatIsMovedWhileItIsCorrectedStaysWhole = () => Scene.play([table("900|=")], async (scene, ada, ben) => {
  comment(ben, "|900|");
  await scene.sync();
  ada.at("|900|").change((tr) => tr.deleteSelection()).at("=|").change((tr) => tr.insertText("900"));
  ben.at("|9|00").type("8");
  await scene.shows(table("8|=900"));
  scene.reported("8", "900");
  assert.deepEqual(quotesOf(ben), ["900"]);
});

const theMoverIsToldOfTextBySomebodyWhoHasLeft = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  ben.at("bank|").type(" now");
  await Writer.sync([ben]);
  dragToEnd(ada.at("Call|"));
  await Writer.sync([ada]);
  scene.reported("now", "Call the bank");
});

const aCommentGoesBackWhenTheMoveIsUndone = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  dragToEnd(ada.at("Call|"));
  await scene.sync();
  comment(ben, "|bank|");
  await scene.sync();
  undo(ada);
  await scene.shows(...ERRANDS);
  assert.deepEqual(quotesOf(ben), ["bank"]);
  binding.redo(ada.view.state, ada.view.dispatch);
  await scene.shows(p("Plan"), p("end"), p("Call the bank"));
  assert.deepEqual(quotesOf(ben), ["bank"]);
  scene.reported();
});

const aCommentFollowsThroughPastesThatAreUndoneAndRedone = () => Scene.play(ERRANDS, async (scene, ada) => {
  const cut = () => ada.at("|bank|").change((tr) => tr.deleteSelection());
  const paste = (place) => ada.at(place).change((tr) => tr.insertText("bank"));
  comment(ada, "|bank|");
  cut();
  undo(paste("end|"));
  paste("Plan|");
  cut();
  paste("end|");
  for (const name of ["undo", "redo"]) {
    for (let i = 0; i < 4; i++) binding[name](ada.view.state, ada.view.dispatch);
    assert.deepEqual(quotesOf(ada), ["bank"]);
  }
});

const falseNotesMakeNobodyElseEdit = () => Scene.play([p("No deal at all")], async (scene, ada, guest) => {
  const { notes } = guest.doc.rich, [no, deal, all] = [1, 4, 12].map(notes.idAt);
  ada.at("|No |").change((tr) => tr.deleteSelection());
  await scene.sync();
  guest.at("|d|eal").change((tr) => tr.deleteSelection());
  notes.edit(() => {
    notes.move({ first: deal, length: 1, copy: all });
    notes.set(no, { $accepted: true, [`$rejected/${ada.doc.rich.notes.agent}`]: [{ first: no, length: 3 }] });
  });
  await scene.shows(p("eal at all"));
});

const addBlock = (writer, text) => writer.change((tr) => tr.insert(tr.selection.$from.after(), p(text)));

const textAtTheEndOfABlockStaysOutOfNewBlocks = () => Scene.play(ERRANDS, async (scene, ...writers) => {
  for (const [writer, name] of [[writers[0], "a"], [writers[1], "b"]]) addBlock(writer.at("Plan|"), name).type(name);
  await scene.sync();
  assert.match(writers[0].view.state.doc.children.map(({ textContent }) => textContent).join(),
    /^Plan(ab|ba),(a,b|b,a),Call/);
});

const theDeletedEndOfABlockComesBackInThatBlock = () => Scene.play(ERRANDS, async (scene, ada, ben) => {
  ada.at("Call| the bank|").change((tr) => tr.deleteSelection());
  await scene.sync();
  addBlock(ben.at("Call|"), "Shop");
  await scene.sync();
  undo(ada);
  await scene.shows(p("Plan"), p("Call the bank"), p("Shop"), p("end"));
});

const aProgramTypesIntoAnEmptyCellBesideANewOne = () => Scene.play([table("a|"), p("end")], async (scene, ada) => {
  const base = (await fetch(scene.url)).headers.get("X-Weft-Version");
  addColumnAfter(ada.change((tr) => tr.setSelection(TextSelection.create(tr.doc, 9))).view.state, ada.view.dispatch);
  await scene.sync();
  await scene.put(JSON_TYPE, JSON.stringify(make("doc")(table("a|b"), p("end"))), `&base=${base}`);
  await scene.shows(table("a|b|"), p("end"));
});

async function aProgramsTextStaysOutOfABlockThatWasAddedSinceItsBase() {
  for (let i = 0; i < 4; i++) { // the order of the two texts depends on the node's agent, which is random
    await Scene.play([p("Plan"), p(), p("end")], async (scene, ada) => {
      const base = (await fetch(scene.url)).headers.get("X-Weft-Version");
      addBlock(ada.change((tr) => tr.setSelection(TextSelection.create(tr.doc, 7))).type("a "), "new");
      await scene.sync();
      await scene.put(JSON_TYPE, JSON.stringify(make("doc")(p("Plan"), p("b "), p("end"))), `&base=${base}`);
      await scene.sync();
      assert.match(ada.view.state.doc.children.map(({ textContent }) => textContent).join(), /^Plan,(a b|b a) ,new,/);
    });
  }
}

async function aDeletedRowOrColumnThatComesBackIsReportedOnce() {
  const edits = [
    (ben) => ben.at("|300|"),
    (ben) => ben.at("300|").change((tr) => tr.split(tr.selection.from)),
    (ben) => ben.at("300|").change((tr) => tr.setSelection(TextSelection.create(tr.doc, tr.selection.from + 4))),
  ];
  const play = (remove, edit, ...rows) => Scene.play([table(...rows, "hall|70|")], async (scene, ada, ben) => {
    remove(ada.at("300|").view.state, ada.view.dispatch);
    edit(ben).type("475");
    await scene.sync();
    scene.reported("475");
  });
  for (const above of ["bus|900|", "bus|900|paid"])
    for (const edit of edits) await play(deleteRow, edit, above, "lunch|300|");
  for (const edit of edits.slice(0, 2)) await play(deleteColumn, edit, "|300|");
}

async function aRowOrColumnThatCameBackStaysWhenItIsEmptied() {
  const backspace = (tr) => tr.delete(tr.selection.from - 1, tr.selection.from);
  const clearCell = (tr) => tr.replaceWith(tr.selection.$from.before(), tr.selection.$from.after(), p());
  const play = (remove, tableWith, without, erase) =>
    Scene.play([table("bus|80", "hall|70")], async (scene, ada, ben) => {
      remove(ada.at("80|").view.state, ada.view.dispatch);
      ben.at("|80|").type("9");
      await scene.shows(tableWith("9"));

      ben.at("9|").change(erase);
      await scene.shows(tableWith(""));
      undo(ben);
      await scene.shows(tableWith("9"));

      ada.at("9|").change(backspace).type("96");
      await scene.shows(tableWith("96"));
      remove(ada.view.state, ada.view.dispatch);
      await scene.shows(without);
    });
  for (const erase of [backspace, clearCell]) {
    await play(deleteRow, (text) => table(`|${text}`, "hall|70"), table("hall|70"), erase);
    await play(deleteColumn, (text) => table(`bus|${text}`, "hall|"), table("bus", "hall"), erase);
  }
}

async function aRowOrColumnThatCameBackStaysAfterAnUndoOrAnEditOfThePlainText() {
  const erase = ({ doc: { text } }) => text.delete(text.toString().indexOf("9"), 1);
  for (const [remove, left] of [[deleteRow, table("|", "c|d")], [deleteColumn, table("a|", "c|")]]) {
    for (const empty of [(ada, ben) => undo(ben), erase]) {
      await Scene.play([table("a|b", "c|d")], async (scene, ada, ben) => {
        remove(ada.at("b|").view.state, ada.view.dispatch);
        ben.at("b|").type("9");
        await scene.sync();
        empty(ada, ben);
        await scene.shows(left);
      });
    }
  }
}

const aRowStaysDeletedIfTheTypingIsUndoneInTime = () => Scene.play([table("a", "b")], async (scene, ada, ben) => {
  deleteRow(ada.at("a|").view.state, ada.view.dispatch);
  undo(ben.at("a|").type("9"));
  await scene.shows(table("b"));
});

async function aRowThatCameBackStaysWhenAProgramEmptiesIt() {
  const put = (type) => async (scene) => {
    const body = (await scene.read(type)).replace(/,"content":\[{"type":"text","text":"9"}\]|9/, "");
    return fetch(scene.url, { method: "PUT", headers: { "Content-Type": type }, body });
  };
  const patch = ({ url }) =>
    fetch(url, { method: "PATCH", headers: { "Content-Type": "application/json" }, body: '{"find":"9","replace":""}' });
  for (const empty of [put("text/plain"), put("text/markdown"), put(JSON_TYPE), patch]) {
    await Scene.play([table("a|b", "c|d", "e|f")], async (scene, ada, ben) => {
      deleteRow(ada.at("d|").view.state, ada.view.dispatch);
      ben.at("|d|").type("9").view.destroy(); // or his editor would keep the row
      await scene.sync();
      assert((await empty(scene)).ok);
      await scene.sync();
      assert.equal(String(ada.view.state.doc), `doc(${table("a|b", "|", "e|f")})`);
    });
  }
}

const aDeletedItemThatComesBackIsReported = () => Scene.play([list(item("a"), item("b"))], async (scene, ada, ben) => {
  ada.change((tr) => tr.delete(1, 6));
  ben.at("|a|").type("tea");
  await scene.shows(list(item("tea"), item("b")));
  scene.reported("tea");
});

const writingAroundADeletedRowIsNoConflict = () => Scene.play([table("a", "b", "c")], async (scene, ada, ben) => {
  deleteRow(ada.at("b|").view.state, ada.view.dispatch);
  addRowAfter(ben.at("a|").type("1").at("|c").type("3").at("b|").view.state, ben.view.dispatch);
  ben.change((tr) => tr.insertText("new", tr.selection.from + 6));
  await scene.shows(table("a1", "new", "3c"));
  scene.reported();
});

const aProgramDeletesTheRowThatWasMoved = () => Scene.play([table("|a", "|b", "|c")], async (scene, ada) => {
  moveTableRow({ from: 1, to: 0 })(ada.at("b|").view.state, ada.view.dispatch);
  await scene.sync();
  ada.at("b|").type("!");
  await scene.put(JSON_TYPE, JSON.stringify(make("doc")(table("|a", "|c"))));
  await scene.shows(table("|!", "|a", "|c"));
});

const aDeletedEmptyCellIsNotMovedIntoAHole = () => Scene.play([table("|a", "b|c")], async (scene, ada, ben) => {
  deleteRow(ben.at("b|").view.state, ben.view.dispatch);
  ada.at("b|").type("!");
  await scene.sync();
  ben.change((tr) => tr.insertText("late", 4));
  deleteColumn(ada.at("!|").view.state, ada.view.dispatch);
  await scene.shows(table("late|a", "|"));
});

async function aLineThatAProgramDeletesFromThePlainTextKeepsLateText() {
  const heading = make("heading"), patchOf = (find) => JSON.stringify({ find, replace: "" });
  for (const [method, body] of [["PUT", "\nPlan\nend"], ["PATCH", patchOf("Call\n")], ["PATCH", patchOf("\nCall")]]) {
    await Scene.play([p("Plan"), heading("Call"), p("end")], async (scene, ada) => {
      ada.at("Call|").type(" Ben");
      const headers = { "Content-Type": method === "PUT" ? "text/plain" : "application/json" };
      assert((await fetch(scene.url, { method, headers, body })).ok);
      await scene.shows(p("Plan"), heading(" Ben"), p("end"));
    });
  }
}

const CITATION = p("See", footnote("Smith, page"), ".");

const twoPeopleTypeInOneFootnote = () => Scene.play([CITATION], async (scene, ada, ben) => {
  ada.change((tr) => tr.insertText(" 2019", 10));
  ben.change((tr) => tr.insertText(" 12", 16).insertText("!", 21));
  await scene.shows(p("See", footnote("Smith 2019, page 12"), ".!"));
  assert(schema.nodeFromJSON(JSON.parse(await scene.read(JSON_TYPE))).eq(ada.view.state.doc));
});

const aFootnoteOfVersion010StaysAsItIsUntilItIsEdited = () => Scene.play([p("ab")], async (scene, ada, ben) => {
  const { notes } = ada.doc.rich;
  notes.edit(() => {
    notes.insert(2, "\ufffc");
    notes.set(notes.idAt(2), { $type: "footnote", $content: [{ type: "text", text: "old" }] });
  });
  await scene.sync();
  ada.change((tr) => tr.insertText("!", 8));
  ben.change((tr) => tr.addMark(7, 8, marks.bold.create()).removeMark(7, 8).split(1));
  await scene.shows(p(), p("a", footnote("old"), "b!"));
  assert.equal(ada.doc.text.toString(), "\n\na\ufffcb!");
  ada.change((tr) => tr.insertText("er", 8));
  await scene.shows(p(), p("a", footnote("older"), "b!"));
});

const imagesInMarkdownAreShownByASchemaThatHasThemAsBlocks = () => Scene.play([p("x")], async (scene, ada) => {
  await scene.put("text/markdown", "Our ![a](a.png) boat\n\n![b](b.png)\n\nend\n");
  await scene.shows(p("Our "), "image", p(" boat"), "image", p("end"));
  ada.at("boat|").type("s").change((tr) => tr.setNodeAttribute(6, "alt", "A"));
  await scene.shows(p("Our "), "image", p(" boats"), "image", p("end"));
  ada.change((tr) => tr.delete(15, 16));
  await scene.shows(p("Our "), "image", p(" boats"), p("end"));
  assert.deepEqual({ ...ada.view.state.doc.child(1).attrs }, { src: "a.png", alt: "A" });
});

const BLOCK_EDITOR = new Schema({ nodes: {
  doc: { content: "group" }, group: { content: "block+" },
  block: { content: "paragraph group?", attrs: { id: { default: null } } },
  paragraph: { content: "text*" }, text: {},
} });

const aSchemaWithOneTopBoxShowsWhatIsBesideIt = () => Scene.play([], async (scene, ada, ben) => {
  for (const writer of [ada, ben]) writer.change((tr) => tr.insertText("Plan", 3));
  await scene.sync();
  await scene.put("text/markdown", `${await scene.read("text/markdown")}\nRisks\n`);
  await scene.sync();
  ben.at("Risks|").change((tr) => tr.split(tr.selection.from, 2)).type("More");
  await scene.shows(`group(${["Plan", "Plan", "Risks", "More"].map((text) => `block(${p(text)})`).join(", ")})`);
}, BLOCK_EDITOR);

const copiesOfABlockHaveDifferentIds = () => Scene.play([], async (scene, ada, ben) => {
  const { nodes } = BLOCK_EDITOR, line = (text) => nodes.paragraph.create(null, BLOCK_EDITOR.text(text));
  const blocks = ["one", "two"].map((id) => nodes.block.create({ id }, line(id)));
  const hasIds = async (...ids) => {
    await scene.sync();
    for (const { view } of [ada, ben])
      assert.deepEqual(view.state.doc.firstChild.children.map(({ attrs }) => attrs.id), ids);
  };
  ada.change((tr) => tr.replaceWith(0, tr.doc.content.size, nodes.group.create(null, blocks)));
  await hasIds("one", "two");
  for (const writer of [ada, ben]) dragToEnd(writer.at("one|"), 2);
  await hasIds("two", "one", "one-2");
  ben.change((tr) => tr.insertText("!", tr.doc.content.size - 3));
  await hasIds("two", "one", "one-2");
  assert.doesNotMatch(await scene.read(JSON_TYPE), /one-2/);

  dragToEnd(ada.at("one!|"), 2); // now that id is stored
  dragToEnd(ada.at("two|"), 2);
  for (const writer of [ada, ben]) dragToEnd(writer.at("|one"), 2);
  await scene.sync();
  const ids = ada.view.state.doc.firstChild.children.map(({ attrs }) => attrs.id);
  await hasIds(...new Set(ids));
}, BLOCK_EDITOR);

// An application sorts blocks by replacing all of them.
async function blocksThatAreReorderedLeaveOtherLinesAlone() {
  const linesOf = (text) => [...text].map((letter) => (letter === "_" ? p() : p(letter)));
  for (const [before, hers, his, merged] of [["ab_", "_ba", "b_a", "b_aa"], ["ab_", "ba_", "ba_", "baa_"]]) {
    await Scene.play(linesOf(before), async (scene, ada, ben) => {
      for (const [writer, text] of [[ada, hers], [ben, his]])
        writer.change((tr) => tr.replaceWith(0, tr.doc.content.size, linesOf(text)));
      await scene.sync();
      const texts = ada.view.state.doc.children.map(({ textContent }) => textContent || "_");
      assert.deepEqual(texts.sort(), [...merged].sort());
    });
  }
}

const aPluginThatNamesBlocksWritesNothingIntoAnEmptyDocument = () => Scene.play([], async (scene, ada) => {
  ada.change((tr) => tr.setNodeAttribute(0, "key", "id").setMeta("addToHistory", false));
  assert.equal(ada.doc.deltaSince().length, 0);
});

const theNodesJsonFitsTheSchemaAsTheEditorsDo = () =>
  Scene.play([list(make("listItem")(p("head"), list(item("sub")))), p("x = 1"), p("both")], async (scene, ada, ben) => {
    ada.at("|x = 1|").change((tr) => tr.addMark(tr.selection.from, tr.selection.from + 1, marks.bold.create()));
    ben.at("|x = 1|").change((tr) =>
      tr.setBlockType(tr.selection.from, tr.selection.to, schema.nodes.codeBlock));
    for (const [writer, mark] of [[ada, marks.bold], [ben, marks.code]])
      writer.at("|both|").change((tr) => tr.addMark(tr.selection.from, tr.selection.to, mark.create()));
    ada.change((tr) => tr.delete(0, tr.doc.firstChild.nodeSize));
    ben.at("sub|").type("!");
    await scene.sync();
    const fits = async () => {
      const stored = schema.nodeFromJSON(JSON.parse(await scene.read(JSON_TYPE)));
      stored.check();
      assert(stored.eq(ada.view.state.doc), `${stored} instead of ${ada.view.state.doc}`);
    };
    await fits();
    await scene.put("text/markdown", "- # a heading\n- - nested\n\nOur ![a](a.png) boat\n");
    await scene.sync();
    await fits();
    for (const $schema of [7, [[], [["doc", 0, 0, []]], [[0, 0, 0]]],
      [[[1]], [["doc", 0, 9], ["paragraph", 0, 1]], [[], [0, 1, 1]]]]) {
      ada.doc.rich.notes.edit(() => ada.doc.rich.notes.set("root", { $schema }));
      await scene.sync();
      assert.match(JSON.stringify(JSON.parse(await scene.read(JSON_TYPE))), /a heading.*nested.*boat/);
    }
  });

await run([
  theNodesJsonFitsTheSchemaAsTheEditorsDo,
  aTableThatIsUndoneStaysForThoseWhoFilledIt, boldThatWasTypedKeepsItsTextWhenItIsSplitAndJoined,
  acceptingWinsOverRejectingEvenWithoutAnEditor, aDecisionThatWasUndoneDoesNotCount,
  mergedCellsKeepTheirOrderAfterAMove,
  rowsAndColumnsThatMoveKeepTheirText, rowsThatTwoPeopleAppendDoNotInterleave, commentsAndCaretsFollowAMovedItem,
  lateTextStaysBehindAndBothAreTold, editsBesideAMovedBlockAreNoConflict, twoDragsLeaveTwoCopies,
  aCopyThatLacksADeleteOrFormattingIsReported, aNumberThatIsMovedWhileItIsCorrectedStaysWhole,
  aCommentFollowsThroughPastesThatAreUndoneAndRedone,
  theMoverIsToldOfTextBySomebodyWhoHasLeft, aCommentGoesBackWhenTheMoveIsUndone, twoPeopleTypeInOneFootnote,
  aFootnoteOfVersion010StaysAsItIsUntilItIsEdited, imagesInMarkdownAreShownByASchemaThatHasThemAsBlocks,
  aSchemaWithOneTopBoxShowsWhatIsBesideIt, aPluginThatNamesBlocksWritesNothingIntoAnEmptyDocument,
  acceptingWinsOverAProgramThatRejects, aProgramThatAcceptsWinsOverRejecting, falseNotesMakeNobodyElseEdit,
  textAtTheEndOfABlockStaysOutOfNewBlocks, theDeletedEndOfABlockComesBackInThatBlock,
  aProgramTypesIntoAnEmptyCellBesideANewOne, aLineThatAProgramDeletesFromThePlainTextKeepsLateText,
  aDeletedRowOrColumnThatComesBackIsReportedOnce, aDeletedItemThatComesBackIsReported,
  aRowOrColumnThatCameBackStaysWhenItIsEmptied, aRowOrColumnThatCameBackStaysAfterAnUndoOrAnEditOfThePlainText,
  aRowStaysDeletedIfTheTypingIsUndoneInTime, aRowThatCameBackStaysWhenAProgramEmptiesIt,
  copiesOfABlockHaveDifferentIds, blocksThatAreReorderedLeaveOtherLinesAlone,
  writingAroundADeletedRowIsNoConflict, aSavedCursorCanFollowAMove,
  aProgramDeletesTheRowThatWasMoved, aDeletedEmptyCellIsNotMovedIntoAHole,
  aProgramsTextStaysOutOfABlockThatWasAddedSinceItsBase,
], { eachMs: 60000 });
await cluster.stop();
