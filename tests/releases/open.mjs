// SPDX-License-Identifier: MIT
// The compatibility promise (docs/reference/specification.md): this build opens what each release wrote. make.mjs
// describes the files. Three folders are special:
//
//     before-1.0     a directory and a backup of weft 0.10, which are refused
//     1.0-upgraded   that directory after 1.0.0-rc.2 has served it, and Berta has edited her old comment there
//     1.0-rc.1       recorded shortly before that release, at commit 7cdf3344
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { run } from "../browser/support/tap.mjs";
import { Device, synced } from "../client/support.mjs";
import { loadStorage, startNode } from "./support.mjs";

const here = fileURLToPath(new URL(".", import.meta.url));
const fileOf = (version, name) => join(here, version, name);

// Drops the members of `now` that `then` lacks, because a later release may add some.
function alike(now, then) {
  if (Array.isArray(now)) return now.map((item, index) => alike(item, then?.[index]));
  if (now?.constructor !== Object || then?.constructor !== Object) return now;
  return Object.fromEntries(Object.keys(then).map((key) => [key, alike(now[key], then[key])]));
}

// Runs `test` with a node whose data directory `fill` has made.
async function withNode(version, fill, test) {
  const node = await startNode();
  try {
    await node.kill();
    rmSync(node.data, { recursive: true });
    mkdirSync(node.data, { mode: 0o700 });
    fill(node, version);
    await node.start();
    await test(node, JSON.parse(readFileSync(fileOf(version, "expected.json"))));
    node.weft(["check", node.data]);
  } finally {
    await node.stop();
  }
}

const unpack = (node, version) =>
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", fileOf(version, "data.tar.gz"), "-C", node.data]);
const restore = (node, version) => node.weft(["backup", "restore", fileOf(version, "backup.gz"), node.data]);

async function hasDocuments(node, { links, answers }) {
  for (const [question, then] of Object.entries(answers))
    assert.deepEqual(alike(await node.ask(question, links.manage), then), then, question);
}

async function hasEverything(node, { links, grants, answers }) {
  await hasDocuments(node, { links, answers });
  assert.deepEqual(alike(JSON.parse(node.weft(["access", "ls", node.data, "--output", "json"])), grants), grants);
  const status = async (name, link, more) => (await node.request(`/v1/docs/${name}`, link, more)).status;
  const put = { method: "PUT", body: "changed" };
  assert.equal(await status("deleted", links.manage), 404);
  assert.deepEqual([await status("notes", links.read), await status("notes", links.read, put)], [200, 403]);
  assert([401, 403].includes(await status("notes", links.revoked)));
  assert.equal(await status("notes", links.manage, put), 200);
}

async function readsArchive(version, node, expected) {
  node.weft(["copy", fileOf(version, "archive.weft"), "--prefix", "", node.data]);
  delete expected.answers["renewed/digest"]; // a copy has the epoch of its target
  await hasDocuments(node, expected);
}

async function sendsOfflineEdits(version, node, { links, browser }) {
  const device = new Device(node);
  await loadStorage(device.factory, node, readFileSync(fileOf(version, "storage.json"), "utf8"));
  try {
    for (const name of ["notes", "plan"]) {
      const doc = await device.open(name, { token: links.manage, rich: name === "plan", connect: false });
      assert.equal(doc.text.toString(), browser[name]);
      doc.connect();
      await synced(doc);
    }
    assert.equal(await node.ask("notes", links.manage), browser.notes);
    assert.match(JSON.stringify(await node.ask("plan/comments", links.manage)), /Whose\?.*Written offline/);
    assert.equal(await node.ask(`plan/files/${browser.file}`, links.manage), "GIF89a offline");
    assert.deepEqual(device.errors, []);
  } finally {
    await device.stop();
  }
}

async function olderDataIsRefusedWithAdvice() {
  const node = await startNode(), version = "before-1.0";
  const refusal = { stderr: /serve it once with weft 1\.0\.0-rc\.2/ };
  try {
    await node.kill();
    rmSync(node.data, { recursive: true });
    assert.throws(() => restore(node, version), refusal);
    assert.throws(() => node.weft(["cat", fileOf(version, "backup.gz"), "notes"]), refusal);

    mkdirSync(node.data, { mode: 0o700, recursive: true });
    assert.deepEqual(readdirSync(node.data), []);
    unpack(node, version);
    const before = readFileSync(join(node.data, "data.mdb"));
    for (const command of [["check"], ["ls"], ["serve", "--data"]])
      assert.throws(() => node.weft([...command, node.data]), refusal, command[0]);
    assert(before.equals(readFileSync(join(node.data, "data.mdb"))), "the data has changed");
  } finally {
    await node.stop();
  }
}

const versions = readdirSync(here).filter((name) => /^\d/.test(name));
await run([olderDataIsRefusedWithAdvice, ...versions.flatMap((version) => Object.values({
  [`a directory and links of ${version} work`]: () => withNode(version, unpack, hasEverything),
  [`a backup of ${version} can be restored`]: () => withNode(version, restore, hasEverything),
  [`a browser of ${version} shows and sends its offline edits`]: () =>
    withNode(version, unpack, (...args) => sendsOfflineEdits(version, ...args)),
  ...(existsSync(fileOf(version, "archive.weft")) && {
    [`an archive of ${version} can be read`]: () =>
      withNode(version, () => {}, (...args) => readsArchive(version, ...args)),
  }),
}))]);
