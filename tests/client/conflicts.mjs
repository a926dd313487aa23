// SPDX-License-Identifier: MIT
// The event `conflict` in plain text: who gets it, and when. rich_merges.mjs has the conflicts of moves.
import assert from "node:assert/strict";

import { until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { twoNodes } from "./support.mjs";

const { first, second, device, stop } = await twoNodes();
let count = 0;

// Collects a document's conflicts as [ours, theirs, merged].
function listen(doc) {
  const textOf = ({ index, length }) => doc.text.toString().slice(index, index + length);
  doc.told = [];
  doc.on("conflict", ({ conflicts }) =>
    doc.told.push(...conflicts.map(({ ours, theirs, ranges }) => [ours.text, theirs.text, textOf(ranges[0])])));
  return doc;
}

const settle = (...docs) => until("all have the same edits", () => docs.every((doc) =>
  doc.status === "connected" && !doc.loading && String(doc.version()) === String(docs[0].version())));
const replace = (doc, old, text) => doc.text.replace(doc.text.toString().indexOf(old), old.length, text);

async function meet(text, devices = [device(), device()]) {
  const name = `conflict-${count++}`;
  const docs = await Promise.all(devices.map((each, i) => each.open(name, { author: `Person ${i}` }).then(listen)));
  docs[0].text.insert(0, text);
  await settle(...docs);
  return docs;
}

async function bothAreToldAfterOneWasOffline() {
  const [ada, ben] = await meet("😀 Pay 120 euros on Friday.");
  ben.disconnect();
  replace(ben, "Friday", "Monday");
  replace(ben, "0", "5");
  replace(ada, "2", "5");
  replace(ada, "Pay", "Send");
  await ada.flush();
  ben.connect();
  await settle(ada, ben);
  assert.deepEqual([ada.told, ben.told], [[["150", "125", "155"]], [["125", "150", "155"]]]);
  replace(ada, "155", "150");
  await settle(ada, ben);
  assert.equal(ada.told.length + ben.told.length, 2);
}

async function editsThatCrossBetweenTwoNodesAreReported() {
  const [ada, ben] = await meet("Pay 120 euros.", [device([first]), device([second])]);
  replace(ada, "2", "5");
  replace(ben, "0", "5");
  await settle(ada, ben);
  assert.deepEqual([ada.told, ben.told], [[["150", "125", "155"]], [["125", "150", "155"]]]);
}

async function reopenAfter(meanwhile) {
  const laptop = device(), [ada, ben] = await meet("Pay 120 euros.", [device(), laptop]);
  ben.disconnect();
  replace(ben, "0", "5");
  await laptop.close(ben);
  replace(ada, "2", "5");
  await ada.flush();
  await meanwhile(laptop, ada);
  const again = listen(await laptop.open(ada.name));
  await settle(ada, again);
  assert.deepEqual(again.told, [["125", "150", "155"]]);
}

const theEditsOfAnEarlierVisitCountToo = () => reopenAfter(() => {});

const soDoThoseThatWereSentWhileTheDocumentWasClosed = () => reopenAfter(async (laptop, { name }) => {
  const { storage } = await laptop.open("another", { user: "ben" });
  await until("the edit is sent", async () => !(await storage.unsentNames()).includes(name));
});

async function anAnswerThatArrivesBeforeTheAckIsNoConflict() {
  const docs = await meet("a");
  for (const doc of docs)
    doc.on("change", ({ origin }) => origin === "remote" && doc.text.length < 60 && doc.text.insert(0, "b"));
  docs[0].text.insert(1, "c");
  await until("they have finished", () => docs.every(({ text }) => text.length === 60));
  assert.deepEqual(docs.flatMap(({ told }) => told), []);
}

async function anEditWhoseAckWasLostStillCounts() {
  const [ada, ben] = await meet("Pay 120 euros.");
  replace(ada, "2", "5");
  replace(ben, "0", "5");
  await null; // both edits are sent
  ben.disconnect();
  await until("the node has both", () => ada.text.toString().includes("155"));
  ben.connect();
  await settle(ada, ben);
  assert.deepEqual(ben.told, [["125", "150", "155"]]);
}

async function aBystanderIsNotTold() {
  const [cem, ada, ben] = await meet("Pay 120 euros.", [device(), device(), device()]);
  replace(ada, "2", "5");
  replace(ben, "0", "5");
  replace(cem, "euros", "pounds");
  await settle(ada, ben, cem);
  assert.deepEqual([ada, ben, cem].map(({ told }) => told.length), [1, 1, 0]);
}

async function aDeletionInTextThatIsCutAndPastedIsReported() {
  const line = "You müst not share the key.\n";
  for (const isOffline of [true, false]) {
    const [ada, ben] = await meet(`${line}😀 Middle.\nEnd.\n`), copies = [];
    ada.on("conflict", ({ conflicts: [{ ranges: [, { index, length }], theirs }] }) =>
      copies.push([theirs.moved, ada.text.toString().slice(index, index + length)]));
    if (isOffline) ben.disconnect();
    replace(ada, "not ", "");
    replace(ben, line, "");
    replace(ben, "End", `${line}End`);
    if (isOffline) await ada.flush();
    ben.connect();
    await settle(ada, ben);
    assert.deepEqual([copies, ben.told.length], [[[true, line.trim()]], 1]);
  }
}

await run([aDeletionInTextThatIsCutAndPastedIsReported,
  bothAreToldAfterOneWasOffline, editsThatCrossBetweenTwoNodesAreReported, theEditsOfAnEarlierVisitCountToo,
  soDoThoseThatWereSentWhileTheDocumentWasClosed, anAnswerThatArrivesBeforeTheAckIsNoConflict,
  anEditWhoseAckWasLostStillCounts, aBystanderIsNotTold]);
await stop();
