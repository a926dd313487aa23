// SPDX-License-Identifier: MIT
// doc.files: files are saved on the device like edits, and count as pending until a node has them.
import assert from "node:assert/strict";

import { Cluster, nextTurn, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, next, synced } from "./support.mjs";

const cluster = await Cluster.start(1), [node] = cluster.nodes;
const devices = [];
const device = () => devices[devices.push(new Device(node)) - 1];
const GIF = new Blob(["GIF89a"]);
const statusOf = async (name, hash) => (await fetch(`${node.origin}/v1/docs/${name}/files/${hash}`)).status;

async function aFileAddedOfflineIsSentOnTheNextVisit() {
  const laptop = device(), first = await laptop.open("offline", { connect: false });
  first.text.insert(0, "Album");
  const hash = await first.files.add(GIF);
  await first.flush({ level: "kept" });
  assert.deepEqual([first.pending.count > 1, first.pending.kept, await statusOf("offline", hash)], [true, true, 404]);
  const { count } = first.pending;
  await laptop.close(first);
  const second = await laptop.open("offline", { connect: false });
  assert.deepEqual([second.pending.count, await (await second.files.get(hash)).text()], [count, "GIF89a"]);
  second.connect();
  await second.flush();
  assert.deepEqual([second.pending.count, await statusOf("offline", hash)], [0, 200]);

  const phone = device(), other = await phone.open("offline");
  assert.equal((await other.files.get(hash)).type, "image/gif");
  assert.match(await other.files.url(hash), /^blob:/);
  await assert.rejects(other.files.get("0".repeat(64)), { reason: "no_document" });
}

async function aDocumentIsNotSyncedUntilTheNodeHasItsFiles() {
  const doc = await device().open("refused"), { http } = doc;
  doc.text.insert(0, "Album");
  await synced(doc);
  doc.http = async () => new Response("{}", { status: 503 });
  const hash = await doc.files.add(GIF);
  assert.deepEqual([doc.synced, doc.pending.count], [false, 1]);
  doc.http = http;
  await synced(doc);
  assert.equal(await statusOf("refused", hash), 200);
}

async function onlyImagesKeepTheirTypeAndLargeFilesAreRefused() {
  const doc = await device().open("types");
  const hash = await doc.files.add(new Blob(["abc"], { type: "text/html" }));
  assert.equal(hash, "bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319");
  assert.equal((await doc.files.get(hash)).type, "application/octet-stream");
  await assert.rejects(doc.files.add(new Uint8Array((10 << 20) + 1)), { reason: "too_large" });
}

async function aFileOfAnErasedDocumentLeavesTheDeviceAndIsNotSent() {
  const doc = await device().open("erased");
  doc.text.insert(0, "text");
  await doc.flush();
  doc.disconnect();
  const hash = await doc.files.add(GIF), ended = next(doc, "epoch");
  await fetch(`${node.origin}/v1/docs/erased/erase`, { method: "POST" });
  doc.connect();
  await ended;
  await until("the device has no file", async () => (await doc.storage.load("erased\x01")).rows.length === 0);
  assert.deepEqual([doc.pending.count, await statusOf("erased", hash)], [0, 404]);
}

async function anUploadIsRetriedAfterAProxysError() {
  const doc = await device().open("proxied"), { http } = doc;
  doc.text.insert(0, "Album");
  await doc.flush();
  doc.http = async () => {
    doc.http = http;
    return new Response("Bad Request", { status: 400 });
  };
  const hash = await doc.files.add(GIF);
  await doc.flush();
  assert.equal(await statusOf("proxied", hash), 200);
}

async function twoFilesAreDownloadedAtOnceUntilTheDocumentCloses() {
  const laptop = device(), doc = await laptop.open("photos"), requests = [];
  doc.http = (_, { signal } = {}) => new Promise((resolve, reject) => {
    requests.push(resolve);
    signal?.addEventListener("abort", () => reject(signal.reason));
  });
  const results = Promise.allSettled([..."12345"].map((digit) => doc.files.get(digit.repeat(64))));
  await until("downloads begin", () => requests.length >= 2);
  await doc.storage.load("photos\x01"); // after all five have looked there
  await nextTurn();
  assert.equal(requests.length, 2);

  requests[0](new Response(GIF));
  await until("the next one begins", () => requests.length === 3);
  await laptop.close(doc);
  assert.deepEqual((await results).map(({ status }) => status), ["fulfilled", ...Array(4).fill("rejected")]);
  assert.equal(requests.length, 3);
}

await run([
  anUploadIsRetriedAfterAProxysError,
  twoFilesAreDownloadedAtOnceUntilTheDocumentCloses,
  aFileAddedOfflineIsSentOnTheNextVisit,
  aDocumentIsNotSyncedUntilTheNodeHasItsFiles,
  onlyImagesKeepTheirTypeAndLargeFilesAreRefused,
  aFileOfAnErasedDocumentLeavesTheDeviceAndIsNotSent,
]);
for (const each of devices) await each.stop();
await cluster.stop();
