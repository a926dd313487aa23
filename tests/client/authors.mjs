// SPDX-License-Identifier: MIT
// Commenters and authors, at a real node with access control.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Cluster, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device, sameText, synced } from "./support.mjs";

const SECRET = "5e".repeat(32), folder = mkdtempSync(join(tmpdir(), "weft-authors-")), devices = [];
writeFileSync(join(folder, "secret"), SECRET, { mode: 0o600 });
const cluster = await Cluster.start(1, { options: ["--auth-secret", join(folder, "secret")] });

function token(name, document, right) {
  const now = Math.floor(Date.now() / 1000), part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = { aud: "weft", sub: name, name, iat: now, exp: now + 600, weft: { [document]: right } };
  const signed = `${part({ alg: "HS256" })}.${part(claims)}`;
  return `${signed}.${createHmac("sha256", SECRET).update(signed).digest("base64url")}`;
}

function device() {
  devices.push(new Device(cluster.nodes));
  return devices.at(-1);
}

async function open(name, document, right, { at = device(), ...options } = {}) {
  const doc = await at.open(document,
    { rich: true, user: name, author: name, token: token(name, document, right), ...options });
  if (options.connect !== false) await synced(doc);
  return doc;
}

async function write(name, document, text, options) {
  const doc = await open(name, document, "write", options);
  doc.text.insert(doc.text.length, text);
  await synced(doc);
  return doc;
}

const commentsOf = (doc) => doc.comments.list().map(({ author, body }) => `${author}: ${body}`).join("; ");
const shows = (doc, comments) => until(comments, () => commentsOf(doc) === comments);

async function aCommenterSendsCommentsEvenThoseOfAnOfflineVisit() {
  const ada = await write("Ada", "review", "Price: 100"), at = device();
  const cleo = await open("Cleo", "review", "comment", { at });
  assert.equal(cleo.access, "comment");
  assert.throws(() => cleo.text.insert(0, "x"), { reason: "forbidden" });
  cleo.comments.add({ from: 0, to: 5, body: "Net?" });
  await shows(ada, "Cleo: Net?");
  await synced(cleo);
  await at.close(cleo);
  const offline = await open("Cleo", "review", "comment", { at, connect: false });
  offline.comments.add({ from: 7, to: 10, body: "Euros?" });
  await at.close(offline);
  await open("Cleo", "review", "comment", { at });
  await shows(ada, "Cleo: Net?; Cleo: Euros?");
}

async function offlineEditsOfSomebodyWhoMayNowOnlyCommentAreRefusedButKept() {
  const at = device(), first = await write("Ben", "demoted", "Before", { at });
  first.disconnect();
  first.text.insert(6, " and after");
  await at.close(first);
  const ben = await open("Ben", "demoted", "comment", { at });
  await sameText([ben], "Before");
  assert.deepEqual(ben.refused.map(({ text }) => text), [" and after"]);
}

async function theCredentialNamesTheAuthorAndOnlySheEditsHerComments() {
  const ada = await write("Ada", "contract", "Price: 100"), id = ada.comments.add({ from: 0, to: 5, body: "Net?" });
  await synced(ada);
  const eve = await write("Eve", "contract", "0", { author: "Ada" });
  assert.throws(() => eve.comments.edit(id, "Gross?"), /only the author/);
  assert.throws(() => eve.comments.remove(id), /only the author/);
  eve.comments.add({ from: 0, to: 5, body: "Agreed" });
  const later = await open("Ada", "contract", "comment");
  later.comments.edit(id, "Net, right?");
  for (const doc of [ada, eve, later]) await shows(doc, "Ada: Net, right?; Eve: Agreed");
}

async function anotherNameInOfflineEditsIsMarked() {
  const ada = await write("Ada", "offline", "Mine");
  const mallory = await open("Mallory", "offline", "write", { author: "Ada", connect: false });
  assert.equal(mallory.access, "unknown");
  mallory.text.insert(0, "Forged");
  mallory.comments.add({ from: 0, to: 6, body: "I agree" });
  mallory.connect();
  await shows(ada, "Ada, passed on by Mallory: I agree");
}

async function aManagerRemovesAnyCommentAndAuthorsAreStructures() {
  const name = "สมชาย ".repeat(10).trim(), before = Date.now();
  const writer = await write(name, "moderated", "Price"), anna = await open("Anna", "moderated", "manage");
  const id = writer.comments.add({ from: 0, to: 5, body: "Spam" });
  await shows(anna, `${name}: Spam`);
  const [{ by, time }] = anna.comments.list();
  assert.deepEqual([by.name, by.status, by.id.length, time >= before], [name, "verified", 32, true]);
  assert.throws(() => anna.comments.edit(id, "Ham"), /only the author/);
  anna.comments.remove(id);
  await shows(writer, "");
}

async function aSuggestionNamesWhoMadeItAlsoAfterARenewal() {
  const bob = await open("Bob", "suggested", "write"), anna = await open("Anna", "suggested", "manage");
  const marks = [{ type: "insertion", attrs: { id: "s1", author: "Ada" } }];
  const content = [{ type: "text", text: "New", marks }];
  bob.rich.replace({ type: "doc", content: [{ type: "paragraph", content }] });
  await synced(bob);
  await sameText([anna], "\nNew");
  anna.text.insert(2, "e");
  await synced(anna);
  const names = () => anna.rich.notes.suggesters([{ kind: "insertion", from: 1, to: 5, isBreak: false }])
    .map(({ name }) => name).join();
  await until("both are named", () => names() === "Bob,Anna");
  await fetch(`${cluster.nodes[0].origin}/v1/docs/suggested/renew`,
    { method: "POST", headers: { Authorization: `Bearer ${token("Anna", "suggested", "manage")}` } });
  await until("the copy names Bob", () => JSON.stringify(anna.rich.toJSON()).includes(`"author":"Bob"`));
}

await run([
  aCommenterSendsCommentsEvenThoseOfAnOfflineVisit,
  offlineEditsOfSomebodyWhoMayNowOnlyCommentAreRefusedButKept,
  theCredentialNamesTheAuthorAndOnlySheEditsHerComments,
  anotherNameInOfflineEditsIsMarked,
  aManagerRemovesAnyCommentAndAuthorsAreStructures,
  aSuggestionNamesWhoMadeItAlsoAfterARenewal,
], { eachMs: 60000 });
for (const each of devices) await each.stop();
await cluster.stop();
rmSync(folder, { recursive: true });
