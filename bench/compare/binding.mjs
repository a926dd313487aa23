// SPDX-License-Identifier: MIT
// Measures the processor time of an author's edits in a long document: binding.mjs PEER PARAGRAPHS.
// It prints one JSON object with medians in milliseconds. PEER is one of editor_peers.mjs.
import { editor, load, PEERS } from "./editor_peers.mjs";

const { Schema } = await load("prosemirror-model"), { TextSelection } = await load("prosemirror-state");
const { addRowAfter, tableNodes } = await load("prosemirror-tables");

const ROWS = 200, COLUMNS = 5, PASTED = 1000;
const schema = new Schema({ nodes: {
  doc: { content: "block+" }, paragraph: { content: "text*", group: "block" }, text: {},
  ...tableNodes({ tableGroup: "block", cellContent: "block+" }) } });
const times = (count, make) => Array.from({ length: count }, make);
const node = (type, content) => schema.node(type, null, content);
let count = 0;
const paragraph = () => node("paragraph", schema.text(`${count++} Lorem ipsum dolor sit amet, consectetur elit.`));
const row = () => node("table_row", times(COLUMNS, () => node("table_cell", paragraph())));

async function median(repeats, call) {
  const spent = [];
  for (let i = 0; i < repeats; i++) {
    const before = process.cpuUsage();
    call(i);
    const { user, system } = process.cpuUsage(before);
    spent.push((user + system) / 1000);
    await null; // clients store and send in a microtask
  }
  return spent.sort((a, b) => a - b)[repeats >> 1];
}

const [peer, size] = process.argv.slice(2), { plugins, take, give } = await PEERS[peer]();
const [author, reader] = plugins.map((plugin) => editor(schema, plugin));
const change = (make) => author.dispatch(make(author.state.tr));
const select = (pos) => change((tr) => tr.setSelection(TextSelection.near(tr.doc.resolve(pos))));
await new Promise((done) => setTimeout(done));
const blocks = [...times(Number(size), paragraph), node("table", times(ROWS, row))];
change((tr) => tr.replaceWith(0, tr.doc.content.size, blocks));

const whole = take(), open = await median(1, () => give(whole));
select(100);
const key = await median(300, () => change((tr) => tr.insertText("x")));
const enter = await median(60, (i) => change((tr) => tr.split(tr.doc.resolve(0).posAtIndex(10 + 5 * i) + 9)));
select(author.state.doc.content.size - 1000);
const addRow = await median(21, () => addRowAfter(author.state, author.dispatch));
const paste = await median(5, () => change((tr) => tr.insert(tr.doc.firstChild.nodeSize, times(PASTED, paragraph))));
give(take());
if (!reader.state.doc.eq(author.state.doc)) throw new Error("the reader shows another document");
console.log(JSON.stringify({ peer, size, open, key, enter, addRow, paste }));
process.exit(0);
