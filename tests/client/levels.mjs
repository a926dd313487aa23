// SPDX-License-Identifier: MIT
// The client at a node that pretends to be the next version (tests/integration/next_level.c).
import assert from "node:assert/strict";
import { once } from "node:events";

import { decodeMessage, encodeMessage, PROTOCOL } from "../../src/web/client/connection/wire.js";
import { Cluster, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, synced, WebSocket } from "./support.mjs";

const KIND_9 = Uint8Array.of(0, 1, 1, 7, 0, 0, 0, 0, 0, 0, 0, 0x29, 1, 0); // one operation by agent 7

const cluster = await Cluster.start(1), [node] = cluster.nodes;
await node.kill();
node.binary = process.env.WEFT_NEXT;
await node.start();
await until("the level is raised", async () => /format_level_changed/.test(await cluster.log(node)));

// Adds an operation of the new kind to a document, as a client of the next version would.
async function editAsNext(document) {
  const socket = new WebSocket(node.origin.replace("http", "ws"), PROTOCOL), heard = [];
  const send = (message) => socket.send(encodeMessage(message));
  const hear = (wanted) => until(wanted, () => heard.find(({ type }) => type === wanted));
  socket.on("message", (bytes) => heard.push(decodeMessage(new Uint8Array(bytes))));
  await once(socket, "open");
  const hello = { version: 0, client: "next", replicas: 0, secret: null, connection: 1, credentials: [] };
  send({ type: "HELLO", ...hello, level: 2 });
  send({ type: "JOIN", ref: 1, document, epoch: null, version: new Uint8Array(), token: null });
  send({ type: "DELTA", room: (await hear("JOINED")).room, number: 1, delta: KIND_9 });
  await hear("ACK");
  socket.close();
}

async function aDocumentWithANewKindIsReadOnlyUntilItIsRenewed() {
  const device = new Device(node), doc = await device.open("open");
  doc.text.insert(0, "text");
  await synced(doc);
  await editAsNext("open");
  await until("it is read-only", () => doc.access === "read");
  assert.throws(() => doc.text.insert(0, "more "));
  await synced(doc);
  await device.close(doc);
  const again = await device.open("open", { connect: false });
  assert.deepEqual([again.text.toString(), again.access], ["text", "read"]);
  assert.equal(device.errors[0].reason, "newer_format");
  again.connect();
  await synced(again);
  await fetch(`${node.origin}/v1/docs/open/renew`, { method: "POST" });
  await until("it can be edited", () => again.access === "manage");
  await device.stop();
}

async function editsFromBeforeTheNewKindStayOnTheDevice() {
  await node.put("offline", "text");
  const device = new Device(node), doc = await device.open("offline");
  await synced(doc);
  doc.disconnect();
  doc.text.insert(0, "my ");
  await editAsNext("offline");
  doc.connect();
  await assert.rejects(doc.flush(), { reason: "newer_format" });
  await device.close(doc);
  const again = await device.open("offline", { connect: false });
  assert.deepEqual([again.text.toString(), again.pending.count, await node.text("offline")], ["my text", 1, "text"]);
  await device.stop();
}

await run([
  aDocumentWithANewKindIsReadOnlyUntilItIsRenewed,
  editsFromBeforeTheNewKindStayOnTheDevice,
], { eachMs: 60000 });
await cluster.stop();
