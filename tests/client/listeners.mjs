// SPDX-License-Identifier: MIT
// Programs that edit, undo, reconnect or destroy a document inside its listeners, against real nodes.
import assert from "node:assert/strict";

import { nextTurn, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { connect } from "../../src/web/client/index.js";
import { modules, next, sameText, synced, twoNodes, WebSocket } from "./support.mjs";

const { first, second, device, stop } = await twoNodes();

// A listener's own copy of the text, made from events alone. behind: how often it was not the text of the document.
function mirror(doc) {
  const copy = { text: doc.text.toString(), events: [], behind: 0 };
  doc.on("change", ({ changes, origin }) => {
    copy.events.push(origin);
    for (const { index, deleted, text } of changes)
      copy.text = copy.text.slice(0, index) + text + copy.text.slice(index + deleted);
    if (copy.text !== doc.text.toString()) copy.behind++;
  });
  return copy;
}

const append = (doc, text) => doc.text.insert(doc.text.length, text);

async function anEditMadeInAListenerReachesEveryone() {
  const ada = await device(first).open("formatter"), at = device(second), formatter = await at.open("formatter");
  const { agent } = formatter, before = mirror(formatter);
  formatter.on("change", ({ origin }) => origin === "remote" && append(formatter, "!"));
  const after = mirror(formatter);
  for (let i = 0; i < 20; i++) {
    ada.text.insert(0, "a");
    await (i % 4 === 0 ? ada.flush() : nextTurn());
  }
  await Promise.all([synced(ada), synced(formatter)]);
  const text = formatter.text.toString(), answers = before.events.filter((origin) => origin === "remote").length;
  assert.equal(text, "a".repeat(20) + "!".repeat(answers));
  assert.deepEqual([ada.text.toString(), formatter.agent, await formatter.copies()], [text, agent, []]);
  assert.deepEqual([before.text, after.text, before.behind, at.errors], [text, text, 0, []]);
  assert.deepEqual(before.events, after.events, "everybody hears them in the same order");
}

// Whatever a listener does, to whichever event, all of it gets to the node, and events make the text.
async function listenersOfAllEventsMayEditUndoAndReconnect() {
  const at = device(first), one = await at.open("all events"), other = await device(second).open("all events");
  const copies = [mirror(one)], received = new Set();
  const acts = [
    () => append(one, "x"),
    () => one.transact(() => {
      one.undo.stop(); // or it takes back what was written just before
      append(one, "y");
      one.undo.undo();
      append(one, "z");
    }),
    () => one.undo.undo() && one.undo.redo(),
    () => one.presence.set({ name: `${received.size}` }),
    () => {
      one.disconnect();
      one.connect();
    },
  ];
  let act = 0, left = 60, lost = null;
  one.on("epoch", ({ recovery }) => (lost = recovery));
  for (const event of ["change", "synced", "pending", "epoch", "presence", "status", "merged", "undo"])
    one.on(event, () => {
      received.add(event);
      if (left > 0 && left--) acts[act++ % acts.length]();
    });
  copies.push(mirror(one));
  const meet = async () => {
    other.presence.set({ name: "Bob" });
    append(one, "mine ");
    append(other, "theirs ");
    await until("all was done", () => left === 0);
    await Promise.all([synced(one), synced(other)]);
  };
  await meet();
  left = 20;
  assert((await fetch(`${first.origin}/v1/docs/all%20events/renew`, { method: "POST" })).ok);
  await until("the end of the epoch is heard of", () => received.has("epoch"));
  await meet();
  one.disconnect();
  append(one, "offline ");
  append(other, "meanwhile ");
  await other.flush();
  left = 20;
  one.connect();
  await meet();
  assert.equal(received.size, 8, `${[...received]}`);
  assert.equal(one.text.toString(), other.text.toString());
  assert.match(one.text.toString(), /offline /);
  for (const { text } of copies) assert.equal(text, one.text.toString());
  assert.deepEqual([at.errors, lost], [[], null]);
}

async function aListenerCanRespondToAnotherPageWhileOffline() {
  const at = device(), options = { tabs: true, connect: false };
  const one = await at.open("tabs answer", options), two = await at.open("tabs answer", options);
  two.on("change", ({ origin }) => origin === "remote" && append(two, "!"));
  const copy = mirror(two);
  one.text.insert(0, "hello");
  await sameText([one, two], "hello!");
  assert.equal(copy.text, "hello!");
}

async function aTransactionShowsItsTextAndMayUndo() {
  const one = await device().open("transaction", { connect: false }), copy = mirror(one), notified = [];
  one.on("undo", () => notified.push(one.text.toString()));
  one.text.insert(0, "one ");
  one.undo.stop();
  const seen = one.transact(() => {
    const texts = [one.text.toString()];
    append(one, "two ");
    texts.push(one.text.toString());
    one.undo.undo();
    append(one, "three ");
    texts.push(one.text.toString());
    return texts;
  }, "here");
  assert.deepEqual(seen, ["one ", "one two ", "one three "]);
  assert.deepEqual([copy.text, copy.events], ["one three ", ["local", "local", "undo", "local"]]);
  assert(notified.every((text) => text === "one " || text === "one three "), "no listener is called in the middle");
  one.undo.undo();
  assert.deepEqual([one.text.toString(), copy.text], ["one ", "one "]);
}

async function aListenerAddedDuringAnEventGetsOnlyLaterChanges() {
  const one = await device().open("late", { connect: false }), copies = [];
  one.on("change", () => {
    if (copies.length > 1) return;
    append(one, "b");
    copies.push(mirror(one)); // has what was just written
  });
  append(one, "a");
  append(one, "c");
  assert.deepEqual(copies.map(({ text }) => text), Array(2).fill(one.text.toString()));
}

// As a page that offers the old text when the new one is whole.
async function aListenerCanWaitForSynced() {
  const one = await device().open("waits");
  one.text.insert(0, "old");
  await synced(one);
  const notified = new Promise((done) => one.on("epoch", () => one.on("synced", (isSo) => isSo && done())));
  assert((await fetch(`${first.origin}/v1/docs/waits`, { method: "DELETE" })).ok);
  await notified;
}

async function aDocumentDestroyedInAListenerEmitsNoMoreEvents() {
  const at = device(), one = await at.open("let go"), notified = [];
  one.on("change", () => {
    append(one, ", and more");
    at.close(one);
  });
  one.on("change", () => notified.push(one.text.toString()));
  one.text.insert(0, "kept");
  await nextTurn();
  assert.deepEqual(notified, []);
  const again = await at.open("let go");
  await synced(again);
  assert.equal(again.text.toString(), "kept, and more");
}

// Which random numbers make as good as impossible, and a copied machine that goes on from its memory does not.
async function twoClientsThatShareAnIdNoticeAndLoseNothing() {
  const { getRandomValues } = crypto, oneId = 123456789n;
  const open = async (node) => {
    crypto.getRandomValues = (numbers) => (numbers instanceof BigUint64Array ? numbers.fill(oneId)
      : getRandomValues.call(crypto, numbers));
    try {
      return await device(node).open("one id");
    } finally {
      delete crypto.getRandomValues;
    }
  };
  const one = await open(first), two = await open(first);
  assert.equal(one.agent, two.agent);
  await Promise.all([synced(one), synced(two)]);
  const over = next(two, "epoch");
  append(one, "one ");
  assert.equal((await over).reason, "agent_conflict");
  assert.notEqual(two.agent, one.agent);
  await sameText([two], "one ");
  append(two, "two ");
  append(one, "three ");
  await Promise.all([synced(one), synced(two)]);
  assert.equal(one.text.toString(), two.text.toString());
  assert.deepEqual(one.text.toString().split(" ").sort(), ["", "one", "three", "two"]);
}

async function aPlaceInTheTextCanBeStoredAsJson() {
  const doc = await device(first).open("places");
  doc.text.insert(0, "hello world");
  const stored = JSON.stringify([doc.cursor(6), doc.cursor(11, "before"), doc.cursor(0)]);
  doc.text.insert(0, "Oh, ");
  assert.deepEqual(JSON.parse(stored).map((cursor) => doc.position(cursor)), [10, 15, 0]);
  assert.equal(doc.position("nowhere"), null);
}

// As a component does that is unmounted at once and mounted again: React's StrictMode.
async function aDocumentDestroyedEarlyNeverBecomesReady() {
  const happened = [], brief = connect(first.origin, "brief", { storage: false, WebSocket, modules });
  brief.ready.then(() => happened.push(brief.text.toString())).catch((error) => happened.push(error.message));
  await brief.destroy();
  await nextTurn();
  assert.deepEqual(happened, []);
  await assert.rejects(brief.flush(), { reason: "destroyed" });
}

await run([
  anEditMadeInAListenerReachesEveryone,
  listenersOfAllEventsMayEditUndoAndReconnect,
  aListenerCanRespondToAnotherPageWhileOffline,
  aTransactionShowsItsTextAndMayUndo,
  aListenerAddedDuringAnEventGetsOnlyLaterChanges,
  aListenerCanWaitForSynced,
  aDocumentDestroyedInAListenerEmitsNoMoreEvents,
  twoClientsThatShareAnIdNoticeAndLoseNothing,
  aPlaceInTheTextCanBeStoredAsJson,
  aDocumentDestroyedEarlyNeverBecomesReady,
], { eachMs: 40000 });
await stop();
