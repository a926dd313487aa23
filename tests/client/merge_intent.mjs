// SPDX-License-Identifier: MIT
// Replicas can agree on a document that nobody wrote. This checks merges against what people meant.
//
// Three people edit in ProseMirror and hear from each other only now and then, and programs edit over HTTP. Each word
// has a unique name, and so has each block, in its attribute `key`. A Record remembers who did what to them.
// WEFT_ROUNDS sets the number of rounds of each test, and WEFT_SEED the first seed. With WEFT_TRACE=1, a round that
// fails is reduced to the steps that it needs, and those are printed.
import assert from "node:assert/strict";

import { Cluster } from "../browser/support/cluster.mjs";
import { diagnostic, run } from "../browser/support/tap.mjs";
import { binding, load } from "./tiptap_editors.mjs";
import { schema, View, Writer } from "./headless_editors.mjs";
import { seeded } from "./support.mjs";

const { EditorState, TextSelection } = await load("prosemirror-state");
const lists = await load("prosemirror-schema-list"), tables = await load("prosemirror-tables");
const { joinBackward, lift, wrapIn } = await load("prosemirror-commands");

const ROUNDS = Number(process.env.WEFT_ROUNDS ?? 6), SEED = Number(process.env.WEFT_SEED ?? 1), STEPS = 30;
const JSON_TYPE = "application/vnd.weft.rich+json";
const cluster = await Cluster.start(1), [node] = cluster.nodes, { nodes, marks } = schema;

// The key of a cell; null outside of tables. New rows and columns, and holes that somebody has filled, have "".
function cellOf($pos) {
  const $cell = tables.cellAround($pos);
  return $cell && ($cell.nodeAfter.attrs.key ?? "");
}

function itemOf($pos) {
  let { depth } = $pos;
  while (depth > 0 && $pos.node(depth).type !== nodes.listItem) depth--;
  return $pos.node(depth).attrs.key ?? null;
}

// The words of a document: [{ name, from, to, marks, block, item, cell }].
function wordsOf(doc) {
  const words = [];
  doc.descendants((block, pos) => {
    if (!block.isTextblock) return true;
    for (const { 0: name, index } of block.textContent.matchAll(/\S+/g)) {
      const from = pos + 1 + index, to = from + name.length, found = [];
      doc.nodesBetween(from, to, (text) => void (text.isText && found.push(...text.marks)));
      const $from = doc.resolve(from);
      words.push({ name, from, to, marks: found, block: block.attrs.key, item: itemOf($from), cell: cellOf($from) });
    }
    return false;
  });
  return words;
}

// What people have done, and so what the document may look like.
class Record {
  words = new Map(); // name -> { block, item, cell, moves, deleted, unsure, insertion, deletion, ... }
  formatted = []; // the blocks in which somebody has made text bold
  comments = new Map(); // body -> the names of its words
  beside = new Map(); // body -> the other words that its author saw, if it is about a single word
  replacements = new Map(); // the id of a suggestion -> { old, made, accepted, rejected }
  reshaped = new Set(); // the items that somebody has indented or lifted, or whose blocks have left them
  keys = [];
  moves = []; // { taken, left }: the names of the words that a move took, and of the others that its author saw
  mistakable = new Set(); // the blocks that were empty or hidden when a program sent an empty block without a key
  trace = [];
  told = new Set(); // the words in the conflicts that somebody was told of
  joined = new Set(); // the blocks that somebody has joined to the one before, and their words
  #groups = new Map(); // blocks that were split or joined count as one
  #count = 0;

  constructor(seed) {
    this.seed = seed;
    this.beginStep(0);
  }

  /** Each step has its own random numbers and names, so that leaving out one changes the others little. */
  beginStep(step) {
    this.random = seeded(Math.imul(this.seed, 0x9e3779b1) ^ Math.imul(step + 1, 0x85ebca6b));
    this.#count = 100 * step;
  }

  below = (count) => Math.floor(this.random() * count);
  pick = (choices) => choices[this.below(choices.length)];
  key = () => this.keys[this.keys.push(`k${this.#count++}`) - 1];
  groupOf = (key) => (this.#groups.has(key) ? this.groupOf(this.#groups.get(key)) : key);

  word() {
    const letters = Array.from({ length: 4 }, () => String.fromCharCode(97 + this.below(26)));
    return `${letters.join("")}${this.#count++}`;
  }

  /** Notes that a program sends a document. */
  send(doc) {
    const written = new Set(wordsOf(doc).map(({ block }) => block));
    doc.descendants(({ isTextblock, attrs, childCount }) => {
      if (!isTextblock || attrs.key || childCount > 0) return;
      for (const key of this.keys) if (!written.has(key)) this.mistakable.add(key);
    });
  }

  unite(a, b) {
    if (this.groupOf(a) !== this.groupOf(b)) this.#groups.set(this.groupOf(a), this.groupOf(b));
  }

  /** Notes the words that an edit has added and removed. Returns the names of the latter. */
  compare(before, after) {
    const old = new Set(wordsOf(before).map(({ name }) => name));
    for (const { name, block, item, cell, marks: own } of wordsOf(after)) {
      if (old.delete(name)) continue;
      if (this.words.has(name)) this.words.get(name).unsure = true; // undo has brought it back
      else this.words.set(name, { block, item, cell, moves: 0, insertion: Boolean(marks.insertion.isInSet(own)) });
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
const item = (record) => nodes.listItem.create({ key: record.key() }, paragraph(record));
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

// The innermost block around the caret that its parent can do without, and that is no cell: [from, to, its depth].
function blockAround({ selection: { $from } }, record) {
  let depth = record.below(4) === 0 ? 1 : $from.depth;
  const isNeeded = () => !$from.node(depth - 1).canReplace($from.index(depth - 1), $from.indexAfter(depth - 1));
  while (depth > 0 && (isNeeded() || $from.node(depth).type.spec.tableRole)) depth--;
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
  if ($from.pos < $from.end() || $from.parent.content.size === 0) record.unite(key, $from.parent.attrs.key);
  return state.tr.split($from.pos, 1, [{ type: nodes.paragraph, attrs: { key } }]);
}

function join(state, record) {
  const { $from } = state.selection, before = state.doc.resolve($from.before()).nodeBefore;
  if (!before?.isTextblock || !before.attrs.key || before.content.size === 0 || $from.parent.content.size === 0) return;
  record.unite(before.attrs.key, $from.parent.attrs.key);
  record.joined.add($from.parent.attrs.key);
  for (const { name } of wordsAround(state)) record.joined.add(name);
  return command(joinBackward, state.apply(state.tr.setSelection(TextSelection.create(state.doc, $from.start()))));
}

function indent(state, record) {
  record.reshaped.add(itemOf(state.selection.$from));
  return command(record.pick([lists.sinkListItem, lists.liftListItem])(nodes.listItem), state);
}

function quote(state) {
  const isQuoted = state.selection.$from.node(-1).type === nodes.blockquote;
  return command(isQuoted ? lift : wrapIn(nodes.blockquote), state);
}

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

// Returns two transactions: one cuts a paragraph, and one pastes it between the top-level blocks.
function cutAndPaste(state, record) {
  const { $from } = state.selection;
  if ($from.depth > 1 || state.doc.childCount === 1 || wordsAround(state).length === 0) return;
  const cut = state.tr.delete($from.before(), $from.after());
  const target = cut.doc.resolve(0).posAtIndex(record.below(cut.doc.childCount + 1));
  return [cut, state.apply(cut).tr.insert(target, $from.parent)];
}

function dragRow(state, record) {
  if (!tables.isInTable(state)) return;
  const { top, left, map } = tables.selectedRect(state), isRow = record.below(3) > 0;
  const from = isRow ? top : left, to = record.below(isRow ? map.height : map.width);
  return from !== to && command((isRow ? tables.moveTableRow : tables.moveTableColumn)({ from, to }), state);
}

// ------------------------------------------------------------------------------------------------------------ playing

// Puts the caret between two words, in a block that has a key or is empty.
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
  const { state } = view, { $from } = state.selection, { key } = $from.parent.attrs;
  if (!key && action !== type && action !== changeTable) return [];
  const all = [action(state, record)].flat(), tr = all.at(-1);
  if (!tr || !isRectangular(tr.doc)) return [];
  try {
    tr.doc.check();
  } catch {
    return []; // ProseMirror's commands fail in odd places
  }
  for (const each of all) view.dispatch(each);
  const deleted = record.compare(state.doc, tr.doc);
  for (const { slice } of action === dragBlock || action === cutAndPaste ? tr.steps : []) {
    const taken = wordsOf(nodes.doc.create(null, slice.content)).map(({ name }) => name);
    for (const name of taken) record.words.get(name).moves++;
    record.moves.push({ taken, left: wordsOf(tr.doc).map(({ name }) => name).filter((name) => !taken.includes(name)) });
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
  assert(binding.addComment(body)(view.state, view.dispatch));
  record.comments.set(body, chosen.map(({ name }) => name));
  const beside = wordsOf(view.state.doc).filter(({ name }) => !record.comments.get(body).includes(name));
  record.beside.set(body, new Set(chosen.length > 1 ? [] : beside.map(({ name }) => name)));
}

function undo(writer, record) {
  const { doc } = writer.view.state;
  binding[record.pick(["undo", "undo", "redo"])](writer.view.state, writer.view.dispatch);
  writer.deleted.push(...record.compare(doc, writer.view.state.doc));
  // Undoing a split joins two blocks.
  const blocks = new Map(wordsOf(doc).map(({ name, block }) => [name, block]));
  for (const { name, block } of wordsOf(writer.view.state.doc))
    if (blocks.has(name) && blocks.get(name) !== block && record.groupOf(blocks.get(name)) === record.groupOf(block))
      record.joined.add(name);
  // If somebody else has deleted a word too, it comes back only when both have undone that.
  for (const name of writer.deleted) if (record.words.has(name)) record.words.get(name).unsure = true;
  for (const replacement of record.replacements.values()) replacement.unsure = true;
}

async function request(name, query, method, type, body) {
  const headers = { [body === undefined ? "Accept" : "Content-Type"]: type };
  const response = await fetch(`${node.origin}/v1/docs/${name}${query}`, { method, headers, body });
  const text = await response.text();
  assert(response.ok, `${method}: ${text}`);
  return { text, base: response.headers.get("X-Weft-Version") };
}

async function readJson(name) {
  const { text, base } = await request(name, "", "GET", JSON_TYPE), doc = schema.nodeFromJSON(JSON.parse(text));
  try {
    doc.check();
  } catch (error) {
    assert.fail(`valid JSON: ${error.message} in ${doc}`);
  }
  return { doc, base };
}

// A program edits the JSON that it reads now, or the one that it read the last time.
async function editOverHttp(program, action, record) {
  const isStale = program.read && record.below(2) === 0;
  const { doc, base } = isStale ? program.read : await readJson(program.name);
  const view = new View(EditorState.create({ doc }));
  const known = new Set(record.words.keys());
  edit(view, action, record);
  for (const [name, word] of record.words) word.byProgram ||= !known.has(name);
  record.send(view.state.doc);
  await request(program.name, isStale ? `?base=${base}` : "", "PUT", JSON_TYPE, JSON.stringify(view.state.doc));
  program.read = await readJson(program.name);
}

// Another one adds a word to the Markdown, which has no keys and no suggestions.
async function editMarkdown({ name }, record) {
  const { doc } = await readJson(name), { text } = await request(name, "", "GET", "text/markdown");
  const isInside = ({ marks: own, to }) => own.length === 0 && /^ +\S/.test(doc.textBetween(to, doc.resolve(to).end()));
  const word = record.pick(wordsOf(doc).filter(isInside)), made = record.word();
  if (!word) return;
  await request(name, "", "PUT", "text/markdown", text.replace(RegExp(`${word.name}\\b`), `$& ${made}`));
  record.words.set(made, { block: word.block, item: word.item, cell: word.cell, moves: 0, byProgram: true });
}

// -------------------------------------------------------------------------------------------------------------- rules

// Each exception to these rules has its row in docs/reference/merges.md.

// A program does not say between which two spaces it has put a word. A deleted word may come back right beside it.
function separate(word, record) {
  const [, ...names] = /^([a-z]{4}\d+)([a-z]{4}\d+)$/.exec(word.name) ?? [];
  const hasReturned = (name) => record.words.get(name)?.unsure ||
    [...record.replacements.values()].some(({ made, accepted, rejected }) => made === name && accepted && rejected);
  if (!names.some((name, i) => record.words.get(name)?.byProgram && hasReturned(names[1 - i]))) return [word];
  const at = word.from + names[0].length;
  return [{ ...word, name: names[0], to: at, marks: [] }, { ...word, name: names[1], from: at, marks: [] }];
}

function checkWords(words, record) {
  const names = words.map(({ name }) => name), decided = new Map();
  for (const name of names) assert(record.words.has(name), `whole words: nobody wrote ${name}`);
  for (const { old, made, accepted, rejected, unsure } of record.replacements.values()) {
    if (accepted || rejected) decided.set(old, unsure ? null : !accepted).set(made, unsure ? null : Boolean(accepted));
  }
  for (const [name, { deleted, unsure, erased, moves }] of record.words) {
    const count = names.filter((other) => other === name).length;
    if (count > 0 && record.moves.length > 0 && record.told.has(name)) continue; // a copy that lacks another edit
    // Undoing a move and undoing the deletion of its copy each bring back a word.
    assert(count <= 1 || (unsure && erased && moves > 0), `each word once: ${name} is there ${count} times`);
    if (unsure || decided.get(name) === null) continue;
    if (deleted) assert(count === 0, `deleted words stay deleted: ${name}`);
    else if (decided.has(name)) assert.equal(count === 1, decided.get(name),
      `one text of a replacement stays: ${name}`);
    else assert(count === 1, `no word is lost: ${name}`);
  }
}

function checkPlaces(words, record) {
  for (const { name, block, item, cell } of words) {
    const meant = record.words.get(name);
    // It may be joined to a block that somebody has put in between.
    if (record.joined.has(meant.block) || record.joined.has(name)) continue;
    if (block === null && record.mistakable.has(meant.block)) continue;
    assert(!meant.block || record.groupOf(block) === record.groupOf(meant.block), `words keep their block: ${name}`);
    assert(!meant.item || record.reshaped.has(meant.item) || item === meant.item, `words keep their item: ${name}`);
    assert(cell === meant.cell || (cell !== null && meant.cell !== null && !(cell && meant.cell)),
      `words keep their cell: ${name}`);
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

// A client writes only the words that its user has typed or moved.
async function checkAuthors(writers) {
  const [{ doc }] = writers, text = doc.text.toString();
  for (const { agent, index, length } of await doc.history.blame()) {
    const writer = writers.find((each) => BigInt(`0x${each.doc.agent}`) === agent);
    for (const name of writer ? text.slice(index, index + length).match(/\S+/g) ?? [] : [])
      assert(writer.written.includes(name), `true authors: ${name}`);
  }
}

function checkComments({ state }, words, record) {
  const threads = binding.comments(state);
  assert.equal(threads.length, record.comments.size, "no comment is lost");
  for (const { body, from, to } of threads) {
    const meant = words.filter(({ name }) => record.comments.get(body).includes(name));
    const covered = meant.filter((word) => from <= word.from && word.to <= to).map(({ name }) => name);
    const missed = meant.filter(({ name }) => !covered.includes(name) && !record.told.has(name));
    const hasSome = (names) => meant.some(({ name }) => names.includes(name));
    const isTorn = record.moves.some(({ taken, left }) => hasSome(taken) && hasSome(left)); // it stays on one half
    assert(missed.length <= (isTorn ? 1 : 0), `comments keep their words: ${missed.map(({ name }) => name)}`);
    const others = words.filter((word) => from < word.to && word.from < to && record.beside.get(body).has(word.name));
    assert(others.length === 0, `comments keep their words: ${body} has others`);
  }
}

// Lets people sync one after the other, so that a seed can be repeated, until none of them has anything to add.
async function takeTurns(writers) {
  const isDone = ({ doc }) => String(doc.version()) === String(writers[0].doc.version()) && doc.pending.count === 0;
  do for (const each of writers) await Writer.sync([each]);
  while (!writers.every(isDone));
}

async function playStep(record, writers, program, { actions, overHttp }) {
  const writer = record.pick(writers), isHttp = record.below(8) === 0, before = writer.view.state.doc;
  const action = record.pick(isHttp ? overHttp : actions), isOnline = record.below(4) === 0;
  const online = new Set([writer, record.pick(writers)]);
  const note = (what, doc) => process.env.WEFT_TRACE && record.trace.push(`${what}: ${doc}`);
  writer.doc.undo.stop();
  if (action === editMarkdown) await editMarkdown(program, record);
  else if (isHttp) await editOverHttp(program, action, record);
  else if (action === comment || action === undo) action(writer, record);
  else writer.deleted.push(...edit(writer.view, action, record));
  if (isHttp) note(`HTTP ${action.name}`, process.env.WEFT_TRACE && (await readJson(program.name)).doc);
  else if (action === comment) note(`${writers.indexOf(writer)} comment`, [...record.comments.values()].at(-1));
  else if (writer.view.state.doc !== before) note(`${writers.indexOf(writer)} ${action.name}`, writer.view.state.doc);
  if (!isOnline) return;
  await takeTurns([...online]);
  note(`sync ${[...online].map((each) => writers.indexOf(each))}`, writer.view.state.doc);
}

async function check(name, record, writers) {
  const { view } = writers[0], { doc } = view.state, words = wordsOf(doc).flatMap((word) => separate(word, record));
  record.trace.push(`end: ${doc}`);
  for (const { view: other, errors } of writers)
    assert(other.state.doc.eq(doc) && errors.length === 0, `equal editors: ${errors}`);
  record.told = new Set(writers.flatMap(({ told }) => [...told]).join(" ").split(/\s/));
  await checkAuthors(writers);
  for (const rule of [checkWords, checkPlaces, checkMarks]) rule(words, record);
  checkComments(view, words, record);
  const { doc: stored } = await readJson(name);
  assert(stored.eq(doc), `the node has what editors show: ${stored}`);
}

let documents = 0;

// Plays some steps of a seed. Returns { failure, trace } if a rule is broken.
async function play(seed, steps, options) {
  const name = `meaning-${documents++}`, record = new Record(seed), writers = await Writer.openAll(node, name, 3);
  const program = { name }, [{ view }] = writers, { doc: empty, tr } = view.state;
  try {
    for (const writer of writers) {
      writer.written = "";
      writer.doc.on("change", ({ changes, source }) => {
        if (source === writer.view) writer.written += changes.map(({ text }) => text).join("");
      });
    }
    const blocks = [paragraph(record, 3), list(record), paragraph(record), table(record), paragraph(record)];
    view.dispatch(tr.replaceWith(0, empty.content.size, blocks));
    record.compare(empty, view.state.doc);
    record.trace.push(`start: ${view.state.doc}`);
    for (const writer of writers) writer.deleted = [];
    await Writer.sync(writers);
    for (const step of steps) {
      record.beginStep(step);
      await playStep(record, writers, program, options);
    }
    await takeTurns(writers);
    await check(name, record, writers);
  } catch (error) {
    return { failure: error instanceof assert.AssertionError ? error.message : error.stack, trace: record.trace };
  } finally {
    for (const writer of writers) await writer.close();
  }
}

async function printReduced(seed, steps, options, result) {
  const ruleOf = (found) => found?.failure.split(":")[0];
  for (const step of [...steps].reverse()) {
    const fewer = steps.filter((other) => other !== step), found = await play(seed, fewer, options);
    if (ruleOf(found) === ruleOf(result)) [steps, result] = [fewer, found];
  }
  diagnostic([`seed ${seed}`, ...result.trace, result.failure].join("\n"));
}

async function rounds(options, first = SEED, count = ROUNDS) {
  const failures = [], steps = Array.from({ length: STEPS }, (_, i) => i + 1);
  for (let seed = first; seed < first + count; seed++) {
    const result = await play(seed, steps, options);
    if (result) failures.push(`seed ${seed}: ${result.failure}`);
    if (result && process.env.WEFT_TRACE) await printReduced(seed, steps, options, result);
  }
  assert(failures.length === 0, `${failures.length} of ${count} rounds failed\n${failures.join("\n")}`);
}

const TYPING = [type, type, type, type, erase, add, remove, remove, enter, changeTable, changeTable, comment];
const SHAPING = [join, indent, quote, undo, undo], MOVING = [dragBlock, dragBlock, cutAndPaste, dragRow, comment];
const MARKING = [embolden, embolden, suggest, suggest, decide, decide, decide];

const WITH_SHAPES = {
  actions: [...TYPING, ...SHAPING],
  overHttp: [type, erase, add, remove, changeTable, editMarkdown],
};
const textKeepsItsBlock = () => rounds(WITH_SHAPES);
const aSplitThatIsUndoneAndRemovedLeavesNoLine = () => rounds(WITH_SHAPES, 81879, 1);
const aProgramsNewBlockIsNotAHiddenCell = () => rounds(WITH_SHAPES, 90068, 1);

const marksAndSuggestionsStayWithTheirText = () =>
  rounds({ actions: [...TYPING, ...MARKING, join], overHttp: [type, add, embolden, editMarkdown] });

const WITH_MOVES = { actions: [...TYPING, ...MOVING], overHttp: [type, erase, dragBlock] };
const movesLoseNothingAndReportConflicts = () => rounds(WITH_MOVES);
const threeMoversAreTold = () => rounds(WITH_MOVES, 20190, 1);
const aMovedLineBreakComesBack = () => rounds(WITH_MOVES, 30370, 1);
const aProgramMovesTextPastAnEmptyBlock = () => rounds(WITH_MOVES, 50196, 1);
const aCopyThatIsMovedOnDuringAMergeIsNotLost = () => rounds(WITH_MOVES, 80375, 1);
const aProgramSwapsTwoLinesOfAListThatHasMoved = () => rounds(WITH_MOVES, 81797, 1);

const WITH_EVERYTHING = {
  actions: [...TYPING, ...TYPING, ...SHAPING, ...MARKING, ...MOVING],
  overHttp: [type, erase, add, remove, changeTable, embolden, dragBlock, editMarkdown],
};
const allOfThatTogether = () => rounds(WITH_EVERYTHING);
const textInALateBlockStaysInIt = () => rounds(WITH_EVERYTHING, 61231, 1);
const aProgramsTextStaysOutOfAHiddenCell = () => rounds(WITH_EVERYTHING, 81815, 1);
const aMoveBehindLateTextIsNoDeletion = () => rounds(WITH_EVERYTHING, 90632, 1);

await run([
  textKeepsItsBlock, marksAndSuggestionsStayWithTheirText, movesLoseNothingAndReportConflicts, allOfThatTogether,
  threeMoversAreTold, aMovedLineBreakComesBack, aProgramMovesTextPastAnEmptyBlock,
  textInALateBlockStaysInIt, aSplitThatIsUndoneAndRemovedLeavesNoLine, aCopyThatIsMovedOnDuringAMergeIsNotLost,
  aProgramSwapsTwoLinesOfAListThatHasMoved, aProgramsTextStaysOutOfAHiddenCell, aProgramsNewBlockIsNotAHiddenCell,
  aMoveBehindLateTextIsNoDeletion,
], { eachMs: ROUNDS * 60000 });
await cluster.stop();
