// SPDX-License-Identifier: MIT
// Measures rich text through each library's own ProseMirror binding, without drawing: editors.mjs PEER SHAPE.
// It prints one JSON object. The document has 1,000 paragraphs of 100 characters, alone, in one list or in one table.
//
// The packages are those of src/web, so that both bindings use the same copy of ProseMirror.
import { pathToFileURL } from "node:url";

const web = (path) => import(new URL(`../../src/web/${path}`, import.meta.url));
const load = (name) => web(`node_modules/${name}/dist/index.js`);
const [{ Schema }, { EditorState, TextSelection }, { splitBlock }, { addListNodes, splitListItem }, { tableNodes }] =
  await Promise.all(["model", "state", "commands", "schema-list", "tables"].map((name) => load(`prosemirror-${name}`)));

const PARAGRAPHS = 1000, COLUMNS = 4, WARM_UP = 100, REPEATS = 200;
const LINE = "Lorem ipsum dolor sit amet, consectetur adipiscing elit, sed do eiusmod tempor incididunt ut labore.";

const base = new Schema({
  nodes: { doc: { content: "block+" }, paragraph: { content: "text*", group: "block" }, text: {} } });
const schema = new Schema({ marks: { bold: {} }, nodes: addListNodes(base.spec.nodes, "paragraph block*", "block")
  .append(tableNodes({ tableGroup: "block", cellContent: "block+" })) });

const times = (count, make) => Array.from({ length: count }, make);
const node = (type, content) => schema.node(type, null, content);
const paragraph = () => node("paragraph", schema.text(LINE));
const SHAPES = {
  paragraphs: () => times(PARAGRAPHS, paragraph),
  list: () => node("bullet_list", times(PARAGRAPHS, () => node("list_item", paragraph()))),
  table: () => node("table", times(PARAGRAPHS / COLUMNS, () =>
    node("table_row", times(COLUMNS, () => node("table_cell", paragraph()))))),
};

// Runs the plugins of an editor, but draws nothing.
function editor(plugin) {
  const parts = [], view = { state: EditorState.create({ schema, plugins: [plugin] }), hasFocus: () => false };
  view.dispatch = (tr) => {
    const before = view.state;
    view.state = before.apply(tr);
    for (const part of parts) part.update(view, before);
  };
  parts.push(plugin.spec.view(view));
  return view;
}

// Each resolves to { plugins, take(), give(update), history() }: what the author has written since the last take() is
// given to the reader.
const PEERS = {
  async weft() {
    const { connect } = await web("client/index.js"), { weft } = await web("bindings/prosemirror.js");
    const modules = process.env.WEFT_CORE ? pathToFileURL(`${process.env.WEFT_CORE}/`)
      : new URL("../../build/src/web/core/", import.meta.url);
    const options = { rich: true, connect: false, storage: false, WebSocket: class {}, modules };
    const [author, reader] = [0, 1].map(() => connect("http://localhost", "bench", options));
    await Promise.all([author.ready, reader.ready]);
    return { plugins: [author, reader].map((doc) => weft(doc, { cursors: false })),
      take: () => author.deltaSince(reader.version()), give: (delta) => reader.editElsewhere(() => delta),
      history: () => author.deltaSince().length };
  },

  async yjs() {
    const Y = await web("node_modules/yjs/dist/yjs.mjs");
    const { ySyncPlugin } = await web("node_modules/y-prosemirror/src/y-prosemirror.js");
    const [author, reader] = [new Y.Doc(), new Y.Doc()], updates = [];
    author.on("update", (update) => updates.push(update));
    return { plugins: [author, reader].map((doc) => ySyncPlugin(doc.getXmlFragment("text"))),
      take: () => Y.mergeUpdates(updates.splice(0)), give: (update) => Y.applyUpdate(reader, update),
      history: () => Y.encodeStateAsUpdateV2(author).length };
  },
};

const split = (state, dispatch) =>
  splitListItem(schema.nodes.list_item)(state, dispatch) || splitBlock(state, dispatch);
const TASKS = {
  key: (state, dispatch) => dispatch(state.tr.insertText("x")),
  enter: split,
  mark: ({ tr, selection: { from } }, dispatch) => dispatch(tr.addMark(from, from + 5, schema.mark("bold"))),
};

function processorMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

// Returns the result of `call`, and adds its processor time to `spent`.
function timed(spent, call) {
  const start = processorMs(), result = call();
  spent.push(processorMs() - start);
  return result;
}

const median = (values) => values.slice(WARM_UP).sort((a, b) => a - b)[REPEATS / 2];

const [peer, shape] = process.argv.slice(2), { plugins, take, give, history } = await PEERS[peer]();
const [author, reader] = plugins.map(editor), settle = () => new Promise((done) => setTimeout(done));
await settle();
author.dispatch(author.state.tr.replaceWith(0, author.state.doc.content.size, SHAPES[shape]()));
const whole = take(), opening = [], result = { peer, shape };
timed(opening, () => give(whole));
result.open_ms = opening[0];
for (const [name, task] of Object.entries(TASKS)) {
  const writing = [], reading = [], starts = [], before = history();
  author.state.doc.descendants((child, pos) =>
    void (child.isTextblock && child.content.size >= 20 && starts.push(pos)));
  for (let i = WARM_UP + REPEATS; i > 0; i--) { // from the end, so that the positions stay valid
    author.dispatch(author.state.tr.setSelection(TextSelection.create(author.state.doc, starts[3 * i] + 11)));
    const update = timed(writing, () => (task(author.state, author.dispatch), take()));
    timed(reading, () => give(update));
    await null; // clients store and send in a microtask
  }
  result[name] = { author_ms: median(writing), reader_ms: median(reading),
    bytes: (history() - before) / (WARM_UP + REPEATS) };
}
if (!reader.state.doc.eq(author.state.doc)) throw new Error("the reader shows another document");
console.log(JSON.stringify(result));
process.exit(0);
