// SPDX-License-Identifier: MIT
// Plays concurrent edits in two ProseMirror editors, with weft and with y-prosemirror, and prints what comes out as a
// Markdown table. Both orders of the two people's ids are tried, and differing results are both shown.
import { editor, load, PEERS } from "./editor_peers.mjs";

const { Schema } = await load("prosemirror-model"), { TextSelection } = await load("prosemirror-state");
const { addRowAfter, deleteRow, moveTableRow, tableNodes } = await load("prosemirror-tables");

const suggestion = { attrs: { id: { default: 1 } }, inclusive: false };
const schema = new Schema({
  nodes: {
    doc: { content: "block+" }, paragraph: { content: "inline*", group: "block" }, text: { group: "inline" },
    footnote: { content: "text*", group: "inline", inline: true },
    ...tableNodes({ tableGroup: "block", cellContent: "block+" }),
  },
  marks: { bold: {}, insertion: suggestion, deletion: suggestion },
});
const { marks } = schema;
const make = (type) => (...content) =>
  schema.node(type, null, content.map((each) => (typeof each === "string" ? schema.text(each) : each)));
const p = make("paragraph"), marked = (text, name) => schema.text(text, [marks[name].create()]);
const table = (...rows) => make("table")(...rows.map((row) =>
  make("table_row")(...row.split(",").map((text) => make("table_cell")(text ? p(text) : p())))));

const TAGS = { bold: "b", insertion: "ins", deletion: "del" };

function print(node) {
  if (node.isText)
    return node.marks.reduce((text, { type }) => `<${TAGS[type.name]}>${text}</${TAGS[type.name]}>`, node.text);
  const inner = node.content.content.map(print);
  if (node.inlineContent) return node.isInline ? `(${inner.join("")})` : inner.join("");
  if (node.type.name === "table_row") return `[${inner.join(", ")}]`;
  return inner.join(node.type.name === "table" ? " " : " ¶ ");
}

class Person {
  constructor(view) {
    this.view = view;
  }

  change = (make) => (this.view.dispatch(make(this.view.state.tr)), this);
  run = (command) => (command(this.view.state, this.view.dispatch), this);
  select = (from, to = from) => this.change((tr) => tr.setSelection(TextSelection.create(tr.doc, from, to)));
  type = (text) => [...text].reduce((self, key) => self.change((tr) => tr.insertText(key)), this);
  enter = () => this.change((tr) => tr.split(tr.selection.from));
  step = (count) => this.select(this.view.state.selection.from + count);

  // Puts the caret after some text.
  after(text) {
    this.view.state.doc.descendants((node, pos) => {
      if (node.text?.includes(text)) this.select(pos + node.text.indexOf(text) + text.length);
    });
    return this;
  }

  dragFirstToEnd = () => this.change((tr) => {
    const block = tr.doc.firstChild;
    return tr.delete(0, block.nodeSize).insert(tr.doc.content.size, block);
  });

  append = (...names) => names.reduce((self, name) =>
    self.run(addRowAfter).change((tr) => tr.setSelection(TextSelection.atEnd(tr.doc))).type(name), this);
}

const REPLACEMENT = [p("a ", marked("big", "deletion"), marked("small", "insertion"), " dog")];

// Each is [what happens, the first content, a function that plays it].
const SCENARIOS = [
  ["Ada deletes a row while Ben types 250 in it", [table("rent,900", "food,")], (ada, ben) => {
    ada.after("food").run(deleteRow);
    ben.after("food").step(4).type("250");
  }],
  ["Ada deletes a paragraph while Ben adds to it", [p("Plan"), p("Call Eve")], (ada, ben) => {
    ada.change((tr) => tr.delete(6, 16));
    ben.after("Eve").type(" and Tom");
  }],
  ["Ada presses Enter after *today* while Ben adds *!* at the end", [p("today or never")], (ada, ben) => {
    ada.after("today").enter();
    ben.after("never").type("!");
  }],
  ["Ada makes *Friday* bold while Ben adds a paragraph below", [p("Due Friday")], (ada, ben) => {
    ada.change((tr) => tr.addMark(5, 11, marks.bold.create()));
    ben.after("Friday").enter().type("Notes");
  }],
  ["Ada suggests deleting two words while Ben types between them", [p("a big dog")], (ada, ben) => {
    ada.change((tr) => tr.addMark(3, 10, marks.deletion.create()));
    ben.after("big").type(" red");
  }],
  ["Ada accepts a replacement while Ben rejects it", REPLACEMENT, (ada, ben) => {
    ada.change((tr) => tr.removeMark(6, 11, marks.insertion).delete(3, 6));
    ben.change((tr) => tr.delete(6, 11).removeMark(3, 6, marks.deletion));
  }],
  ["Ada drags a paragraph down while Ben types *up* in it", [p("Call the bank"), p("Buy stamps")], (ada, ben) => {
    ada.dragFirstToEnd();
    ben.after("Call").type(" up");
  }],
  ["Both drag the first paragraph down", [p("one"), p("two"), p("three")], (ada, ben) => {
    ada.dragFirstToEnd();
    ben.dragFirstToEnd();
  }],
  ["Ada moves the last row up while Ben adds a 0 in it", [table("rent,900", "bus,30")], (ada, ben) => {
    ada.after("bus").run(moveTableRow({ from: 1, to: 0 }));
    ben.after("30").type("0");
  }],
  ["Both append two rows", [table("top")], (ada, ben) => {
    ada.after("top").append("a1", "a2");
    ben.after("top").append("b1", "b2");
  }],
  ["Both type in one footnote", [p("See", make("footnote")("Smith, page"))], (ada, ben) => {
    ada.after("Smith").type(" 2019");
    ben.after("page").type(" 12");
  }],
];

async function outcome(peer, [, content, play], reversed) {
  const { plugins, exchange } = await PEERS[peer](reversed), views = plugins.map((plugin) => editor(schema, plugin));
  await new Promise((done) => setTimeout(done));
  views[0].dispatch(views[0].state.tr.replaceWith(0, views[0].state.doc.content.size, content));
  exchange();
  play(...views.map((view) => new Person(view)));
  for (let i = 0; i < 3; i++) exchange();
  if (!views[0].state.doc.eq(views[1].state.doc)) throw new Error(`the editors of ${peer} differ`);
  return print(views[0].state.doc);
}

console.log("| what people do | before | weft | Yjs |\n| --- | --- | --- | --- |");
for (const scenario of SCENARIOS) {
  const cells = [scenario[0], print(schema.node("doc", null, scenario[1]))];
  for (const peer of ["weft", "yjs"]) {
    const results = new Set([await outcome(peer, scenario, false), await outcome(peer, scenario, true)]);
    cells.push([...results].sort().join("<br>or "));
  }
  console.log(`| ${cells.join(" | ")} |`);
}
process.exit(0);
