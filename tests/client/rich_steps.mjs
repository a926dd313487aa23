// SPDX-License-Identifier: MIT
// Writing steps directly gives the same operations, byte for byte, as matching the blocks before and after them. So
// they also merge alike. Twins with one agent write each random transaction, one in each way, while a colleague edits
// the same document. WEFT_ROUNDS sets the number of rounds, and WEFT_SEED the first seed.
import assert from "node:assert/strict";
import { mock } from "node:test";

import { DocTree } from "../../src/web/bindings/prosemirror/doc_tree.js";
import { adopt, Fitter } from "../../src/web/bindings/prosemirror/fit_schema.js";
import { keptRanges } from "../../src/web/bindings/prosemirror/match_blocks.js";
import { write } from "../../src/web/bindings/prosemirror/write_changes.js";
import { writeSteps } from "../../src/web/bindings/prosemirror/write_steps.js";
import { connect } from "../../src/web/client/index.js";
import { diagnostic, run } from "../browser/support/tap.mjs";
import { modules, seeded } from "./support.mjs";

const load = (name) => import(`../../src/web/node_modules/${name}/dist/index.js`);
const { Fragment, Schema, Slice } = await load("prosemirror-model");
const { EditorState, TextSelection } = await load("prosemirror-state");
const { Mapping, StepMap } = await load("prosemirror-transform");
const { joinBackward, splitBlock } = await load("prosemirror-commands");
const { addListNodes, splitListItem } = await load("prosemirror-schema-list");
const { addRowAfter, addRowBefore, deleteRow, tableNodes } = await load("prosemirror-tables");

const ROUNDS = Number(process.env.WEFT_ROUNDS ?? 30);
const SEED = Number(process.env.WEFT_SEED ?? 1);
const STEPS = 60;

const base = new Schema({
  nodes: {
    doc: { content: "block+" },
    paragraph: { content: "inline*", group: "block" },
    text: { group: "inline" },
    heading: { content: "inline*", group: "block", attrs: { level: { default: 1 } } },
    code: { content: "text*", group: "block", marks: "", code: true },
    image: { group: "inline", inline: true, attrs: { src: {} } },
  },
});
const schema = new Schema({
  marks: { bold: {}, link: { inclusive: false, attrs: { href: {} } }, tag: { excludes: "", attrs: { title: {} } } },
  nodes: addListNodes(base.spec.nodes, "paragraph block*", "block").append(
    tableNodes({ tableGroup: "block", cellContent: "block+" }),
  ),
});

class Dice {
  #next = 0x4e00;

  constructor(seed) {
    this.random = seeded(seed);
  }

  below = (count) => Math.floor(this.random() * count);
  pick = (choices) => choices[this.below(choices.length)];
  text = (length = 4) => String.fromCharCode(...Array.from({ length }, () => this.#next++));
  mark = () =>
    this.pick([
      schema.mark("bold"),
      schema.mark("link", { href: this.pick(["a", "b"]) }),
      schema.mark("tag", { title: "a" }),
    ]);

  // A position in a line, often at one of its ends, and never inside a surrogate pair.
  place(doc) {
    const places = [];
    doc.descendants(({ isTextblock, content: { size } }, pos) => {
      if (isTextblock) places.push(pos + 1 + this.pick([0, size, this.below(size + 1), this.below(size + 1)]));
    });
    return wholeAt(doc, this.pick(places));
  }

  // A range within one line.
  range(doc) {
    const from = this.place(doc);
    return [from, wholeAt(doc, Math.min(from + this.below(5), doc.resolve(from).end()))];
  }
}

const wholeAt = (doc, pos) => (/^[\udc00-\udfff]/.test(doc.resolve(pos).nodeAfter?.text ?? "") ? pos + 1 : pos);
const hasFillers = ({ source, children }) => !source || Boolean(children?.some(hasFillers));
const hasDeletedRows = ({ source: { values }, children }) =>
  (values.$shape === "row" && values.$shown !== true) || Boolean(children?.some(hasDeletedRows));
const hasCutSpans = (notes, { source: { id, values }, children }) =>
  ["colspan", "rowspan"].some((span) => id && values[span] && values[span] !== notes.values(id)[span]) ||
  Boolean(children?.some((child) => hasCutSpans(notes, child)));
const lettersOf = (doc) => doc.textContent.match(/[\u4e00-\u9fff]/g) ?? [];

function firstContent({ text }) {
  const node = (type, ...content) => schema.node(type, null, content);
  const line = (type = "paragraph") => node(type, schema.text(text()));
  const cell = (spans = null) => schema.node("table_cell", spans, line());
  const row = (...cells) => node("table_row", ...cells);
  const item = (...rest) => node("list_item", line(), ...rest);
  return [
    line("heading"),
    node("paragraph", schema.text(`${text()}😀`), schema.node("image", { src: "x" })),
    node("bullet_list", item(node("ordered_list", item())), item()),
    node("table", row(cell(), cell()), row(cell(), cell())),
    node("table", row(cell({ colspan: 2 }), cell({ rowspan: 2 })), row(cell(), cell()), row(cell(), cell(), cell())),
    line("code"),
    line(),
  ];
}

const times = (dice, change) => (state) => {
  const { tr } = state;
  for (let count = 1 + dice.below(5); count > 0; count--) change(tr);
  return tr;
};
const command = (dice, call) => (state) => {
  let made = state.tr;
  call(state.apply(made.setSelection(TextSelection.create(state.doc, dice.place(state.doc)))), (tr) => (made = tr));
  return made;
};

// Each returns a function from a state to a transaction.
const MOVES = {
  key:
    (dice) =>
    ({ tr }) =>
      tr.insertText(dice.pick([dice.text(1), "😀"]), dice.place(tr.doc)),
  replace: (dice) => times(dice, (tr) => tr.insertText(dice.text(1 + dice.below(3)), ...dice.range(tr.doc))),
  delete: (dice) => times(dice, (tr) => tr.delete(...dice.range(tr.doc))),
  move:
    (dice) =>
    ({ tr }) => {
      const [from, to] = dice.range(tr.doc);
      const text = tr.doc.textBetween(from, to);
      return text ? tr.delete(from, to).insertText(text, dice.place(tr.doc)) : tr;
    },
  format: (dice) =>
    times(dice, (tr) => {
      const ends = dice.pick([dice.range(tr.doc), [dice.place(tr.doc), dice.place(tr.doc)].sort((a, b) => a - b)]);
      tr[dice.pick(["addMark", "addMark", "removeMark"])](...ends, dice.mark());
      if (dice.below(4) === 0) tr.insertText(dice.text(2), ...dice.range(tr.doc));
    }),
  split: (dice) => command(dice, (...args) => splitListItem(schema.nodes.list_item)(...args) || splitBlock(...args)),
  row: (dice) => command(dice, dice.pick([addRowAfter, addRowBefore])),
  paste:
    (dice) =>
    ({ tr }) => {
      const blocks = Fragment.from(firstContent(dice).filter(() => dice.below(3) === 0));
      const from = dice.place(tr.doc);
      return tr.replace(from, from, dice.pick([new Slice(blocks, 0, 0), Slice.maxOpen(blocks, false)]));
    },
  other: (dice) => command(dice, dice.pick([joinBackward, joinBackward, deleteRow])),
};

class Replica {
  static async open(agent) {
    const drawing = mock.method(crypto, "getRandomValues", (array) =>
      array.fill(array instanceof BigUint64Array ? 0x1111111111111111n * BigInt(agent) : agent),
    );
    const options = { rich: true, connect: false, storage: false, tabs: false, WebSocket: class {}, modules };
    const doc = connect("http://localhost", "steps", options);
    await doc.ready;
    drawing.mock.restore();
    const { notes } = doc.rich;
    return Object.assign(new Replica(), {
      doc,
      notes,
      watcher: notes.watch(),
      tree: new DocTree(notes, false),
      fitter: new Fitter(schema),
    });
  }

  get shadow() {
    const changes = this.watcher.take();
    if (changes) this.tree.update(changes);
    return this.fitter.fit(this.tree.root);
  }

  // The state of an editor that is about to edit.
  get state() {
    this.notes.mend();
    return EditorState.create({ doc: this.shadow.node });
  }

  // Returns whether the steps were written directly.
  write({ before, steps, doc, mapping }, isDirect) {
    const { notes } = this;
    notes.mend();
    const { shadow } = this;
    assert(adopt(shadow, before));
    const wasDirect = this.doc.transact(
      () => (isDirect && writeSteps(notes, shadow, steps, doc, true)) || write(notes, shadow, doc, mapping),
    );
    return Boolean(wasDirect);
  }

  receive({ doc }) {
    const delta = doc.deltaSince(this.doc.version());
    if (delta.length > 0) this.doc.undo.ignore(() => this.doc.editElsewhere(() => delta));
  }
}

async function play(seed, counts) {
  const dice = new Dice(seed);
  const replicas = [];
  for (const agent of [2, 2, dice.pick([1, 3])]) replicas.push(await Replica.open(agent));
  const [direct, matching, colleague] = replicas;
  const alive = new Set();
  const deleted = new Set();
  const exchange = () => {
    direct.receive(colleague);
    matching.receive(colleague);
    colleague.receive(direct);
  };
  const record = ({ before, doc }) => {
    const after = new Set(lettersOf(doc));
    for (const letter of after) alive.add(letter);
    for (const letter of lettersOf(before)) if (!after.has(letter)) deleted.add(letter);
  };
  const { tr: first } = direct.state;
  record(first.replaceWith(0, first.doc.content.size, firstContent(dice)));
  for (const twin of [direct, matching]) twin.write(first, false);
  exchange();

  for (let step = 0; step < STEPS; step++) {
    const author = dice.pick([direct, direct, colleague]);
    const name = dice.pick(Object.keys(MOVES));
    const tr = MOVES[name](dice)(author.state);
    if (author === direct) matching.notes.mend();
    if (!tr.docChanged) continue;
    record(tr);
    // These are the exceptions that write_steps.js names.
    const mayEmpty = name === "delete" || name === "move";
    const { notes, shadow } = author;
    const isComparable = !hasFillers(shadow) && !(mayEmpty && hasDeletedRows(shadow)) && !hasCutSpans(notes, shadow);
    const wasDirect = author.write(tr, true);
    if (author === direct) {
      matching.write(tr, !isComparable);
      assert.deepEqual(direct.doc.deltaSince(), matching.doc.deltaSince(), `${name}: other operations`);
      counts[name] += Number(wasDirect && isComparable);
    }
    assert.deepEqual(author.shadow.node.toJSON(), tr.doc.toJSON(), `${name}: another document`);
    if (dice.below(6) === 0) exchange();
  }

  exchange();
  assert.deepEqual(colleague.shadow.node.toJSON(), direct.shadow.node.toJSON());
  const shown = new Set(lettersOf(direct.shadow.node));
  assert.deepEqual(
    [...alive].filter((letter) => !deleted.has(letter) && !shown.has(letter)),
    [],
    "text was lost",
  );
  for (const { doc } of replicas) await doc.destroy();
}

async function stepsAreWrittenAsIfTheirBlocksWereMatched() {
  const counts = Object.fromEntries(Object.keys(MOVES).map((name) => [name, 0]));
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    await play(seed, counts).catch((error) => {
      throw new Error(`seed ${seed}: ${error.stack}`);
    });
  }
  diagnostic(`written directly: ${JSON.stringify(counts)}`);
  for (const name of ["key", "replace", "delete", "move", "format", "split", "row"])
    assert(counts[name] > 0, `${name} was only matched`);
}

function keptRangesAgreeWithTheMapping() {
  for (let seed = SEED; seed < SEED + 20 * ROUNDS; seed++) {
    const { below } = new Dice(seed);
    const maps = Array.from(
      { length: below(12) },
      () => new StepMap([below(20), below(4), below(4), 24 + below(20), below(4), below(4)].slice(0, 3 * below(3))),
    );
    const ranges = keptRanges(maps);
    for (let pos = 0; pos < 80; pos++) {
      const range = ranges.find(({ from, to }) => from <= pos && pos < to);
      const survives = maps.every((map, i) => {
        const at = new Mapping(maps.slice(0, i)).map(pos);
        return map.map(at + 1, -1) - map.map(at, 1) === 1 && !map.mapResult(at, 1).deletedAfter;
      });
      assert.equal(range && pos + range.shift, survives ? new Mapping(maps).map(pos) : undefined, `seed ${seed}`);
    }
  }
}

await run([stepsAreWrittenAsIfTheirBlocksWereMatched, keptRangesAgreeWithTheMapping]);
