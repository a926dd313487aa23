// SPDX-License-Identifier: MIT
// Replicas can agree on a document that nobody wrote. This checks merges against what people meant.
//
// Three people edit in ProseMirror and hear from each other only now and then, and a program edits over HTTP. Each word
// has a unique name, and so has each block, in its attribute `key`. A Record remembers who did what to them.
// WEFT_ROUNDS sets the number of rounds of each test, and WEFT_SEED the first seed. WEFT_TRACE=1 prints each step.
import assert from "node:assert/strict";

import { SECOND_LOOK_MS } from "../../src/web/client/merges.js";
import { Cluster } from "../browser/support/cluster.mjs";
import { diagnostic, run } from "../browser/support/tap.mjs";
import { binding, load } from "./editors.mjs";
import { schema, View, Writer } from "./plain_editors.mjs";
import { seeded } from "./support.mjs";

const { EditorState, TextSelection } = await load("prosemirror-state");
const lists = await load("prosemirror-schema-list"), tables = await load("prosemirror-tables");
const { joinBackward } = await load("prosemirror-commands");

const ROUNDS = Number(process.env.WEFT_ROUNDS ?? 8), SEED = Number(process.env.WEFT_SEED ?? 1), STEPS = 30;
const JSON_TYPE = "application/vnd.weft.rich+json";
const cluster = await Cluster.start(1), [node] = cluster.nodes, { nodes, marks } = schema;

// A mover looks again after a while (client/merges.js). Here that happens at the end of a round, without waiting.
const secondLooks = [], { setTimeout: realTimeout } = globalThis;
globalThis.setTimeout = (call, ms, ...rest) =>
  (ms === SECOND_LOOK_MS ? void secondLooks.push(call) : realTimeout(call, ms, ...rest));

const cellOf = ($pos) => tables.cellAround($pos)?.nodeAfter.attrs.key ?? null;

// The words of a document: [{ name, from, to, marks, block, cell }].
function wordsOf(doc) {
  const words = [];
  doc.descendants((block, pos) => {
    if (!block.isTextblock) return true;
    for (const { 0: name, index } of block.textContent.matchAll(/\S+/g)) {
      const from = pos + 1 + index, to = from + name.length, found = [];
      doc.nodesBetween(from, to, (text) => void (text.isText && found.push(...text.marks)));
      words.push({ name, from, to, marks: found, block: block.attrs.key, cell: cellOf(doc.resolve(from)) });
    }
    return false;
  });
  return words;
}

// What people have done, and so what the document may look like.
class Record {
  words = new Map(); // name -> { block, cell, deleted, unsure, insertion, deletion }
  formatted = []; // the blocks in which somebody has made text bold
  comments = new Map(); // body -> the names of its words
  replacements = new Map(); // the id of a suggestion -> { old, made, accepted, rejected }
  emptyDuringPut = new Set(); // of blocks
  typists = new Map(); // block -> who has typed at its end
  #groups = new Map(); // blocks that were split or joined count as one
  #count = 0;

  constructor(seed) {
    this.random = seeded(seed);
  }

  below = (count) => Math.floor(this.random() * count);
  pick = (choices) => choices[this.below(choices.length)];
  key = () => `k${this.#count++}`;
  groupOf = (key) => (this.#groups.has(key) ? this.groupOf(this.#groups.get(key)) : key);

  word() {
    const letters = Array.from({ length: 4 }, () => String.fromCharCode(97 + this.below(26)));
    return `${letters.join("")}${this.#count++}`;
  }

  unite(a, b) {
    if (this.groupOf(a) !== this.groupOf(b)) this.#groups.set(this.groupOf(a), this.groupOf(b));
  }

  /** Notes the words that an edit has added and removed. Returns the names of the latter. */
  compare(before, after) {
    const old = new Set(wordsOf(before).map(({ name }) => name));
    for (const { name, block, cell, marks: own } of wordsOf(after)) {
      if (old.delete(name)) continue;
      if (this.words.has(name)) this.words.get(name).unsure = true; // undo has brought it back
      else this.words.set(name, { block, cell, insertion: Boolean(marks.insertion.isInSet(own)) });
    }
    for (const name of old) if (this.words.has(name)) this.words.get(name).deleted = true;
    return [...old];
  }
}

// ------------------------------------------------------------------------------------------------------------- actions
// Each gets a state whose caret is between two words, and returns a transaction, or nothing if it does not apply.

const spaced = (record, count = 1) => Array.from({ length: count }, () => ` ${record.word()} `).join("");
const paragraph = (record, count = 2) =>
  nodes.paragraph.create({ key: record.key() }, count > 0 ? schema.text(spaced(record, count)) : null);
const item = (record) => nodes.listItem.create(null, paragraph(record));
const list = (record) => nodes.bulletList.create(null, [item(record), item(record), item(record)]);
const row = (record) => nodes.tableRow.create(null,
  [0, 1].map(() => nodes.tableCell.create({ key: record.key() }, paragraph(record, record.below(2)))));
const table = (record) => nodes.table.create(null, [row(record), row(record), row(record)]);
const wordsAround = ({ doc, selection: { $from } }) =>
  wordsOf(doc).filter(({ from }) => from >= $from.start() && from < $from.end());
const isOrdinary = ({ marks: own }) => own.every(({ type }) => type === marks.bold);

function command(call, state) {
  let result;
  call(state, (tr) => (result = tr));
  return result;
}

// The innermost block around the caret that has siblings and is no cell: [from, to, its depth].
function blockAround({ selection: { $from } }, record) {
  let depth = record.below(4) === 0 ? 1 : $from.depth;
  while (depth > 0 && ($from.node(depth - 1).childCount === 1 || $from.node(depth).type.spec.tableRole)) depth--;
  return depth > 0 ? [$from.before(depth), $from.after(depth), depth] : [];
}

function type(state, record) {
  const { $from } = state.selection, bold = marks.bold.isInSet($from.marks());
  return state.tr.insert($from.pos, schema.text(spaced(record), bold ? [bold] : []));
}

function erase(state, record) {
  const word = record.pick(wordsAround(state));
  return word && state.tr.delete(word.from, word.to);
}

function add(state, record) {
  const { $from } = state.selection, { type: parent } = $from.node(-1);
  if (parent === nodes.listItem) return state.tr.insert($from.after(-1), item(record));
  const make = parent === nodes.doc ? record.pick([paragraph, paragraph, list, table]) : paragraph;
  return state.tr.insert($from.after(), make(record));
}

function remove(state, record) {
  const [from, to] = blockAround(state, record);
  return to && state.tr.delete(from, to);
}

function enter(state, record) {
  const { $from } = state.selection, key = record.key();
  if ($from.pos < $from.end()) record.unite(key, $from.parent.attrs.key);
  return state.tr.split($from.pos, 1, [{ type: nodes.paragraph, attrs: { key } }]);
}

function join(state, record) {
  const { $from } = state.selection, before = state.doc.resolve($from.before()).nodeBefore;
  if (!before?.isTextblock || !before.attrs.key || before.content.size === 0 || $from.parent.content.size === 0) return;
  record.unite(before.attrs.key, $from.parent.attrs.key);
  return command(joinBackward, state.apply(state.tr.setSelection(TextSelection.create(state.doc, $from.start()))));
}

const indent = (state, record) => command(record.pick([lists.sinkListItem, lists.liftListItem])(nodes.listItem), state);

const changeTable = (state, record) => command(record.pick([tables.addRowAfter, tables.addColumnAfter,
  tables.deleteRow, tables.deleteRow, tables.deleteColumn]), state);

function embolden(state, record) {
  const word = record.pick(wordsAround(state)), { $from } = state.selection;
  if (!word) return;
  record.formatted.push($from.parent.attrs.key);
  return state.tr.addMark(word.from, record.pick([word.to, $from.end()]), marks.bold.create());
}

function suggest(state, record) {
  const word = record.pick(wordsAround(state).filter(isOrdinary)), id = record.key(), made = record.word();
  if (!word || record.words.get(word.name).deletion || record.words.get(word.name).insertion) return;
  record.words.get(word.name).deletion = true;
  record.replacements.set(id, { old: word.name, made });
  return state.tr.addMark(word.from, word.to, marks.deletion.create({ id }))
    .insert(word.to, [schema.text(" "), schema.text(made, [marks.insertion.create({ id })]), schema.text(" ")]);
}

function decide(state, record) {
  const idOf = (word) => word.marks.find(({ attrs }) => attrs.id)?.attrs.id;
  const words = wordsOf(state.doc).filter(idOf).reverse(), accept = record.below(2) === 0, { tr } = state;
  if (words.length === 0) return;
  const id = idOf(words[0]), [kept, dropped] = accept ? ["insertion", "deletion"] : ["deletion", "insertion"];
  const parts = words.filter((word) => idOf(word) === id);
  if (parts.length !== 2) return;
  for (const { from, to, marks: own } of parts) {
    if (marks[dropped].isInSet(own)) tr.delete(from, to);
    else tr.removeMark(from, to, marks[kept]);
  }
  record.replacements.get(id)[accept ? "accepted" : "rejected"] = true;
  return tr.setMeta("decision", true);
}

function dragBlock(state, record) {
  const [from, to, depth] = blockAround(state, record), { $from } = state.selection;
  if (!to) return;
  const target = $from.posAtIndex(record.below($from.node(depth - 1).childCount + 1), depth - 1);
  const tr = state.tr.delete(from, to);
  return (target < from || target > to) && tr.insert(tr.mapping.map(target), $from.node(depth));
}

function dragRow(state, record) {
  if (!tables.isInTable(state)) return;
  const { top, left, map } = tables.selectedRect(state), isRow = record.below(3) > 0;
  const from = isRow ? top : left, to = record.below(isRow ? map.height : map.width);
  return from !== to && command((isRow ? tables.moveTableRow : tables.moveTableColumn)({ from, to }), state);
}

// ------------------------------------------------------------------------------------------------------------ playing

// Puts the caret between two words. A cell that nobody has written in yet gets its names first.
function placeCaret(view, record) {
  const places = [];
  view.state.doc.descendants((block, pos) => {
    if (!block.isTextblock) return true;
    const { size } = block.content, text = block.textContent;
    const gaps = [...text.matchAll(/(?<= ) /g)].map(({ index }) => index);
    if (block.attrs.key || size === 0) places.push(pos + 1 + record.pick([0, size, size, ...gaps]));
    return false;
  });
  if (places.length === 0) return false;
  const { tr } = view.state;
  view.dispatch(tr.setSelection(TextSelection.create(tr.doc, record.pick(places))));
  return true;
}

const isRectangular = (doc) =>
  doc.children.every((block) => block.type !== nodes.table || !tables.TableMap.get(block).problems);

// Makes one edit in a view. Returns the names of the words that it has deleted.
function edit(view, action, record) {
  if (!placeCaret(view, record)) return [];
  const { state } = view, { $from } = state.selection;
  if (!$from.parent.attrs.key && action !== type && action !== changeTable) return [];
  const tr = action(state, record);
  const isAtEnd = wordsAround(state).every(({ name, to }) => to <= $from.pos || record.words.get(name)?.isAtEnd);
  if (!tr || !isRectangular(tr.doc)) return [];
  try {
    tr.doc.check();
  } catch {
    return []; // ProseMirror's commands fail in odd places
  }
  view.dispatch(tr);
  const deleted = record.compare(state.doc, tr.doc);
  if (action === type && isAtEnd) {
    const { key } = $from.parent.attrs, word = wordsOf(tr.doc).find(({ from }) => from > $from.pos);
    record.typists.set(key, new Set(record.typists.get(key)).add(view));
    record.words.get(word.name).isAtEnd = true;
  }
  if (tr.getMeta("decision"))
    for (const name of deleted) record.words.get(name).deleted = record.words.get(name).erased;
  else for (const name of deleted) if (record.words.has(name)) record.words.get(name).erased = true;
  return deleted;
}

function comment(writer, record) {
  const { view } = writer, words = placeCaret(view, record) ? wordsAround(view.state) : [];
  const chosen = words.slice(record.below(words.length)).slice(0, 1 + record.below(2)), body = record.key();
  if (chosen.length === 0) return;
  view.dispatch(view.state.tr.setSelection(TextSelection.create(view.state.doc, chosen[0].from, chosen.at(-1).to)));
  binding.addComment(body)(view.state, view.dispatch);
  record.comments.set(body, chosen.map(({ name }) => name));
}

function undo(writer, record) {
  const { doc } = writer.view.state;
  binding[record.pick(["undo", "undo", "redo"])](writer.view.state, writer.view.dispatch);
  writer.deleted.push(...record.compare(doc, writer.view.state.doc));
  // If somebody else has deleted a word too, it comes back only when both have undone that.
  for (const name of writer.deleted) if (record.words.has(name)) record.words.get(name).unsure = true;
  for (const replacement of record.replacements.values()) replacement.unsure = true;
}

async function readJson(name) {
  const response = await fetch(`${node.origin}/v1/docs/${name}`, { headers: { Accept: JSON_TYPE } });
  const doc = schema.nodeFromJSON(await response.json());
  try {
    doc.check();
  } catch (error) {
    assert.fail(`valid JSON: ${error.message} in ${doc}`);
  }
  return doc;
}

async function editOverHttp(name, action, record) {
  const view = new View(EditorState.create({ doc: await readJson(name) }));
  if (action !== type && action !== erase) {
    // A whole document does not say which of several empty blocks is new or gone.
    view.state.doc.descendants(({ isTextblock, textContent, attrs }) => {
      if (isTextblock && textContent.trim() === "") record.emptyDuringPut.add(attrs.key);
    });
  }
  edit(view, action, record);
  const body = JSON.stringify(view.state.doc);
  const response = await fetch(`${node.origin}/v1/docs/${name}`,
    { method: "PUT", headers: { "Content-Type": JSON_TYPE }, body });
  assert(response.ok, await response.text());
}

// -------------------------------------------------------------------------------------------------------------- rules

function checkWords(words, record) {
  const names = words.map(({ name }) => name), decided = new Map();
  for (const name of names) assert(record.words.has(name), `whole words: nobody wrote ${name}`);
  for (const { old, made, accepted, rejected, unsure } of record.replacements.values()) {
    if (accepted || rejected) decided.set(old, unsure ? null : !accepted).set(made, unsure ? null : Boolean(accepted));
  }
  for (const [name, { deleted, unsure }] of record.words) {
    const count = names.filter((other) => other === name).length;
    assert(count <= 1, `each word once: ${name} is there ${count} times`);
    if (unsure || decided.get(name) === null) continue;
    if (deleted) assert(count === 0, `deleted words stay deleted: ${name}`);
    else if (decided.has(name)) assert.equal(count === 1, decided.get(name),
      `one text of a replacement stays: ${name}`);
    else assert(count === 1, `no word is lost: ${name}`);
  }
}

function checkPlaces(words, record) {
  for (const { name, block, cell } of words) {
    const meant = record.words.get(name);
    // Two people typed at the end of this block. One of them may have gone on to a new block in front of the other.
    if (meant.isAtEnd && record.typists.get(meant.block).size > 1) continue;
    if (record.emptyDuringPut.has(meant.block)) continue;
    assert(!meant.block || record.groupOf(block) === record.groupOf(meant.block), `words keep their block: ${name}`);
    assert(!meant.cell || cell === meant.cell, `words keep their cell: ${name}`);
  }
}

function checkMarks(words, record) {
  const formatted = new Set(record.formatted.map(record.groupOf));
  for (const { name, marks: own } of words) {
    const meant = record.words.get(name);
    for (const { type: { name: mark } } of own) {
      const isMeant = mark === "bold" ? formatted.has(record.groupOf(meant.block)) : meant[mark];
      assert(isMeant, `marks stay with their text: ${name} has ${mark}`);
    }
  }
}

function checkComments({ state }, words, record) {
  for (const { body, from, to } of binding.comments(state)) {
    const meant = words.filter(({ name }) => record.comments.get(body).includes(name));
    for (const word of meant) assert(from <= word.from && word.to <= to, `comments keep their words: ${word.name}`);
    assert(meant.length > 0 || from === to || record.comments.get(body).length > 1,
      `comments keep their words: ${body} has others`);
  }
}

// Lets people sync one after the other, so that a seed can be repeated, until none of them has anything to add.
async function takeTurns(writers) {
  const isDone = ({ doc }) => String(doc.version()) === String(writers[0].doc.version()) && doc.pending.count === 0;
  do for (const each of writers) await Writer.sync([each]);
  while (!writers.every(isDone));
}

async function play(name, record, writers, { actions, overHttp }) {
  const [first] = writers, { doc: empty, tr } = first.view.state;
  const blocks = [paragraph(record, 3), list(record), paragraph(record), table(record), paragraph(record)];
  first.view.dispatch(tr.replaceWith(0, empty.content.size, blocks));
  record.compare(empty, first.view.state.doc);
  await Writer.sync(writers);
  for (let step = 0; step < STEPS; step++) {
    const writer = record.pick(writers), isHttp = record.below(8) === 0;
    const action = record.pick(isHttp ? overHttp : actions);
    writer.doc.undo.stop();
    if (isHttp) await editOverHttp(name, action, record);
    else if (action === comment || action === undo) action(writer, record);
    else writer.deleted.push(...edit(writer.view, action, record));
    const online = record.below(4) === 0 ? [...new Set([writer, record.pick(writers)])] : [];
    if (process.env.WEFT_TRACE) {
      const doc = isHttp ? await readJson(name) : writer.view.state.doc;
      diagnostic(`${isHttp ? "HTTP" : writers.indexOf(writer)} ${action.name} ${doc}`);
      if (online.length > 0) diagnostic(`sync ${online.map((each) => writers.indexOf(each))}`);
    }
    await takeTurns(online);
  }
  await takeTurns(writers);
}

async function check(name, record, writers) {
  await Writer.sync(writers);
  const { view } = writers[0], { doc } = view.state, words = wordsOf(doc);
  for (const { view: other, errors } of writers)
    assert(other.state.doc.eq(doc) && errors.length === 0, `equal editors: ${errors}`);
  for (const rule of [checkWords, checkPlaces, checkMarks]) rule(words, record);
  checkComments(view, words, record);
  const stored = await readJson(name);
  assert(stored.eq(doc), `the node has what editors show: ${stored}`);
}

async function rounds(kind, options) {
  const failures = [];
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    const name = `${kind}-${seed}`, record = new Record(seed), writers = await Writer.openAll(node, name, 3);
    try {
      for (const writer of writers) writer.deleted = [];
      await play(name, record, writers, options);
      // What a program did to text that somebody had moved offline is settled when the mover looks again.
      for (const look of secondLooks) {
        look();
        await takeTurns(writers);
      }
      await check(name, record, writers);
    } catch (error) {
      failures.push(`seed ${seed}: ${error instanceof assert.AssertionError ? error.message : error.stack}`);
      if (process.env.WEFT_TRACE) diagnostic(`end ${writers[0].view.state.doc}`);
    } finally {
      for (const writer of writers) await writer.close();
      secondLooks.length = 0;
    }
  }
  assert(failures.length === 0, `${failures.length} of ${ROUNDS} rounds failed\n${failures.join("\n")}`);
}

const TYPING = [type, type, type, type, erase, add, remove, remove, enter, changeTable, changeTable, comment];

const textKeepsItsBlock = () => rounds("blocks", {
  actions: [...TYPING, join, indent, undo, undo],
  overHttp: [type, erase, add, remove, changeTable],
});

const marksAndSuggestionsStayWithTheirText = () => rounds("marks", {
  actions: [...TYPING, join, embolden, embolden, suggest, suggest, decide, decide, decide],
  overHttp: [type, add, embolden],
});

const editsAndCommentsFollowWhatIsMoved = () => rounds("moves", {
  actions: [...TYPING, dragBlock, dragBlock, dragRow, comment],
  overHttp: [type, erase, dragBlock],
});

await run([textKeepsItsBlock, marksAndSuggestionsStayWithTheirText, editsAndCommentsFollowWhatIsMoved],
  { eachMs: ROUNDS * 60000 });
await cluster.stop();
