// SPDX-License-Identifier: MIT
// doc.rich, doc.data and doc.comments, without an editor: they sync, are saved, and survive a renewal.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";

import { Cluster, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, next, synced, WebSocket } from "./support.mjs";

const cluster = await Cluster.start(1), [node] = cluster.nodes;
const devices = [];
const device = () => devices[devices.push(new Device(node)) - 1];
const open = (name, author, at = device()) => at.open(name, { rich: true, author });

const text = (words, ...marks) => ({ type: "text", text: words,
  ...marks.length > 0 && { marks: marks.map((type) => ({ type })) } });
const block = (type, ...content) => ({ type, content });
const PLAIN = [block("paragraph", text("Buy milk")), block("blockquote", block("paragraph", text("Today")))];
const BOLD = [block("paragraph", text("Buy "), text("milk", "bold")), PLAIN[1]];

const contentOf = (doc) => doc.rich.toJSON().content;
const threadsOf = (doc) => doc.comments.list().map(({ body, author, from, to, resolved, replies }) =>
  [doc.text.toString().slice(from, to), body, author, resolved,
    ...replies.map((reply) => `${reply.author}: ${reply.body}`)]);

async function inSync(...docs) {
  await until("all have the same operations", () =>
    docs.every((doc) => doc.synced && String(doc.version()) === String(docs[0].version())));
}

async function renew(name) {
  assert((await fetch(`${node.origin}/v1/docs/${name}/renew`, { method: "POST" })).ok);
}

async function theRichPartsLoadOnDemandAndKeepTheEditsSoFar() {
  const doc = await device().open("on-demand");
  assert.throws(() => doc.data, /loadRich/);
  doc.text.insert(0, "plain");
  await doc.loadRich();
  doc.data.set("title", "Still plain");
  await doc.flush();
  assert.deepEqual([doc.rich.isRich, await node.text("on-demand")], [false, "plain"]);
  assert(doc.undo.undo() && doc.undo.undo());
  assert.deepEqual([doc.data.toJSON(), doc.text.length], [{}, 0]);
}

// Loading them moves the document to another core, while the old one is still being read for the node.
async function theRichPartsCanLoadWhileOfflineEditsAreSent() {
  let held = []; // the large frames, so that the node confirms none of the edits
  class Holding extends WebSocket {
    send = (frame) => (held !== null && (held.length > 0 || frame.length > 10000) ?
      held.push(super.send.bind(this, frame.slice())) : super.send(frame));
  }
  const at = device(), doc = await at.open("backlog", { WebSocket: Holding, connect: false });
  const written = randomBytes(400000).toString("hex");
  doc.text.insert(0, written);
  doc.connect();
  await until("the first edits are on their way", () => held.length > 0);
  await doc.loadRich();
  for (const send of held) send();
  held = null;
  await until("all are sent", () => at.errors.length > 0 || doc.synced);
  assert.deepEqual(at.errors, []);
  await doc.flush();
  assert(await node.text("backlog") === written);
}

async function dataMergesKeyByKey() {
  const [ada, ben] = [await open("data", "Ada"), await open("data", "Ben")], event = next(ben, "data");
  ada.data.set("title", "Plan");
  await event;
  ada.data.set("title", undefined);
  ben.data.set("tags/urgent", { by: ["Ben", 1.5, null] });
  await inSync(ada, ben);
  assert.deepEqual(ada.data.toJSON(), { "tags/urgent": { by: ["Ben", 1.5, null] } });
  ada.data.set("card", { z: [undefined, new Date(0)], gone: undefined, a: { toJSON: 1, 10: 0, 9: 0 } });
  const version = ada.version();
  ada.data.set("card", { a: { 9: 0, toJSON: 1, 10: 0 }, z: [null, "1970-01-01T00:00:00.000Z"] });
  ada.data.set("missing", undefined);
  assert.deepEqual(ada.version(), version, "the same value is no edit");
  assert.throws(() => ada.data.set("$type", 1), TypeError);
  assert.throws(() => ada.data.set("large", "x".repeat(20000)), RangeError);
}

async function dataEventsAndTheFeedNameTheKeysThatChanged() {
  const [ada, ben] = [await open("keys", "Ada"), await open("keys", "Ben")], own = [];
  ada.undo.ignore(() => ada.data.set("old", { n: 1 }));
  await inSync(ada, ben);
  const feed = (await fetch(`${node.origin}/v1/docs/keys/changes`)).body.getReader(), event = next(ben, "data");
  ada.on("data", ({ keys }) => own.push(...keys));
  const value = ada.data.get("old");
  value.n = 2; // changes only the copy
  assert.deepEqual(ada.data.get("old"), { n: 1 });
  ada.data.set("__proto__", value);
  assert.deepEqual([await event, ben.data.get("__proto__")], [{ keys: ["__proto__"] }, { n: 2 }]);
  let streamed = "";
  while (!streamed.includes('"keys":[')) streamed += Buffer.from((await feed.read()).value);
  assert.match(streamed, /"patches":\[\],"keys":\["__proto__"\]}/);
  await feed.cancel();
  ada.undo.undo();
  assert.deepEqual([own, ada.data.get("__proto__")], [["__proto__", "__proto__"], undefined]);
  await inSync(ada, ben);
  const cleared = next(ben, "data");
  await fetch(`${node.origin}/v1/docs/keys`, { method: "DELETE" });
  assert.deepEqual([await cleared, ben.data.get("old")], [{ keys: ["old"] }, undefined]);
}

async function oneValueIsReadAndSetWithoutDecodingTheOthers() {
  const doc = await open("many", "Ada"), { parse } = JSON;
  let decoded = 0;
  for (let i = 0; i < 200; i++) doc.data.set(`card/${i}`, i);
  JSON.parse = (...all) => (decoded++, parse(...all));
  doc.data.set("card/7", doc.data.get("card/8"));
  JSON.parse = parse;
  assert(decoded < 10 && doc.data.get("card/7") === 8, `${decoded} values were decoded`);
}

async function renewingADocumentWithoutTextDoesNotDeleteIt() {
  const ada = await open("board", "Ada");
  ada.data.set("card/1", "Buy rope");
  await synced(ada);
  ada.disconnect();
  ada.data.set("card/2", "Book the hut");
  await renew("board");
  const ended = next(ada, "epoch");
  ada.connect();
  const { deleted, recovery } = await ended, ben = await open("board", "Ben");
  await inSync(ada, ben);
  assert.deepEqual([deleted, recovery, ben.data.toJSON()],
    [false, null, { "card/1": "Buy rope", "card/2": "Book the hut" }]);
}

async function commentsWorkOnPlainTextAndBelongToTheirAuthors() {
  const [ada, ben] = [await open("comments", "Ada"), await open("comments", "Ben")], event = next(ben, "comments");
  ada.text.insert(0, "😀 one two");
  const id = ada.comments.add({ from: 3, to: 6, body: "Which one?" });
  await event;
  const reply = ben.comments.reply(id, "Thsi one");
  ben.comments.edit(reply, "This one");
  ben.comments.resolve(id);
  await inSync(ada, ben);
  assert.deepEqual(threadsOf(ada), [["one", "Which one?", "Ada", true, "Ben: This one"]]);
  ada.undo.undo();
  assert.deepEqual(threadsOf(ada), [["", "Which one?", "Ada", true, "Ben: This one"]]);
  ada.comments.remove(id);
  assert.deepEqual(threadsOf(ada), []);
  assert.throws(() => ada.comments.add({ from: 0, to: 1, body: "" }), RangeError);
}

async function theHistoryShowsAndRestoresFormatting() {
  const doc = await open("history", "Ada");
  doc.rich.replace(block("doc", ...BOLD));
  const version = doc.version();
  doc.rich.replace(block("doc", ...PLAIN));
  assert.deepEqual([(await doc.history.jsonAt(version)).content, contentOf(doc)], [BOLD, PLAIN]);
  await doc.history.restore(version);
  assert.deepEqual(contentOf(doc), BOLD);
  assert.throws(() => doc.rich.replace({ type: "doc", content: 1 }), { status: "MALFORMED" });
}

async function notesWrittenOfflineSurviveAReload() {
  const at = device(), first = await at.open("reload", { rich: true, author: "Ada", connect: false });
  first.rich.initialize(block("doc", ...PLAIN));
  first.rich.replace(block("doc", ...BOLD));
  first.data.set("title", "List");
  first.comments.add({ from: 1, to: 4, body: "Where?" });
  await at.close(first);
  const second = await at.open("reload"), other = await open("reload", "Ben"); // the small core passes them on
  await synced(second);
  await inSync(second, other);
  assert.deepEqual([contentOf(other), other.data.get("title"), threadsOf(other)],
    [BOLD, "List", [["Buy", "Where?", "Ada", false]]]);
}

async function notesThatCameTooLateForARenewalAreWrittenAgain() {
  const ada = await open("renewed", "Ada");
  ada.rich.replace(block("doc", ...PLAIN));
  const id = ada.comments.add({ from: 1, to: 4, body: "Where?" });
  await synced(ada);
  ada.disconnect();
  const late = [...BOLD, block("heading", text("More"))];
  ada.rich.replace(block("doc", ...late));
  ada.data.set("title", "List");
  ada.comments.reply(id, "Anywhere");
  ada.comments.resolve(id);
  ada.comments.add({ from: 5, to: 9, body: "Oat?" });
  await renew("renewed");
  const ended = next(ada, "epoch");
  ada.connect();
  assert.equal((await ended).recovery, null);
  const ben = await open("renewed", "Ben");
  await inSync(ada, ben);
  assert.deepEqual([contentOf(ben), ben.data.get("title"), threadsOf(ben)],
    [late, "List", [["Buy", "Where?", "Ada", true, "Ada: Anywhere"], ["milk", "Oat?", "Ada", false]]]);
}

async function aBlockThatWasMovedTooLateForARenewalKeepsItsComment() {
  const ada = await open("moved", "Ada");
  const [milk, tea, rest] = ["Buy milk", "Buy tea", "That is all for today"].map((line) =>
    block("paragraph", text(line)));
  ada.rich.replace(block("doc", milk, tea, rest));
  ada.comments.add({ from: 5, to: 9, body: "Oat?" });
  await synced(ada);
  ada.disconnect();
  ada.rich.replace(block("doc", tea, rest, milk));
  await renew("moved");
  const ended = next(ada, "epoch");
  ada.connect();
  assert.equal((await ended).recovery, null);
  assert.deepEqual([contentOf(ada), threadsOf(ada)], [[tea, rest, milk], [["milk", "Oat?", "Ada", false]]]);
}

async function formattingThatCannotBeWrittenAgainIsInTheRecoveryCopy() {
  const [ada, ben] = [await open("overtaken", "Ada"), await open("overtaken", "Ben")];
  ada.rich.replace(block("doc", ...PLAIN));
  await inSync(ada, ben);
  ada.disconnect();
  ada.rich.replace(block("doc", ...BOLD));
  const italic = [PLAIN[0], block("blockquote", block("paragraph", text("Today", "italic")))];
  ben.rich.replace(block("doc", ...italic));
  await ben.flush();
  await renew("overtaken");
  const ended = next(ada, "epoch");
  ada.connect();
  const { recovery } = await ended;
  assert.deepEqual([contentOf(ada), ada.rich.jsonOf(recovery).content], [italic, BOLD]);
}
async function valuesAreReadBackWhateverTheirKeysAndInheritNone() {
  const { notes } = (await open("odd-keys", "Ada")).rich;
  const odd = Object.fromEntries(['"', "\\", "\n\0", "é😀", "__proto__", "a,"].map((key) => [key, { [key]: [key] }]));
  notes.edit(() => {
    notes.insert(0, "\nx");
    notes.set(notes.idAt(0), { ...odd, $type: "paragraph", $parent: notes.create({ $type: 7, $order: 1 }) });
  });
  const [box, line] = notes.structure();
  for (const values of [line.values, notes.values(line.id)]) {
    assert.deepEqual({ ...values }, { ...odd, $type: "paragraph", $parent: box.id });
    assert.equal(values.toString, undefined);
  }
  assert.deepEqual({ ...box.values }, { $order: 1 }); // a type that is no string is left out
}

async function aRefusedNoteLeavesTheOthersOfItsEdit() {
  const [ada, ben] = await Promise.all([open("refused-note", "Ada"), open("refused-note", "Ben")]);
  const { notes } = ada.rich, write = () => notes.edit(() => {
    notes.insert(0, "\nBuy milk\nToday");
    const refused = notes.create({ $type: "aside", $parent: "1.1" });
    notes.set(notes.idAt(0), { $type: "paragraph" });
    notes.set(notes.idAt(0), { $type: "heading", $parent: refused });
    const quote = notes.create({ $type: "figure" });
    notes.set(quote, { $type: "blockquote" });
    notes.set(notes.idAt(9), { $type: "paragraph", $parent: quote });
    notes.mark("bold", {}, 5, "before", 9, "after");
  });
  assert.throws(write, { status: "NOT_FOUND" });
  await inSync(ada, ben);
  assert.deepEqual([contentOf(ada), contentOf(ben)], [BOLD, BOLD]);
}

await run([
  theRichPartsLoadOnDemandAndKeepTheEditsSoFar, theRichPartsCanLoadWhileOfflineEditsAreSent,
  dataMergesKeyByKey, commentsWorkOnPlainTextAndBelongToTheirAuthors,
  dataEventsAndTheFeedNameTheKeysThatChanged, oneValueIsReadAndSetWithoutDecodingTheOthers,
  renewingADocumentWithoutTextDoesNotDeleteIt,
  theHistoryShowsAndRestoresFormatting, notesWrittenOfflineSurviveAReload,
  notesThatCameTooLateForARenewalAreWrittenAgain, formattingThatCannotBeWrittenAgainIsInTheRecoveryCopy,
  aBlockThatWasMovedTooLateForARenewalKeepsItsComment, valuesAreReadBackWhateverTheirKeysAndInheritNone,
  aRefusedNoteLeavesTheOthersOfItsEdit,
], { eachMs: 60000 });
for (const each of devices) await each.stop();
await cluster.stop();
