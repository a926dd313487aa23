// SPDX-License-Identifier: MIT
// What make.mjs and open.mjs share: a node with fixed keys, and a browser's IndexedDB as JSON.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Cluster, env } from "../browser/support/cluster.mjs";

const STORES = ["documents", "rows", "copies"];
const ADDRESS = "NODE"; // stands for the node's host and port, which differ from run to run

/** Starts a node with access control. weft() runs the program, and stop() removes everything. */
export async function startNode() {
  const keys = mkdtempSync(join(tmpdir(), "weft-releases-"));
  const options = Object.entries({ "auth-secret": "5e", "cluster-key": "c1" }).flatMap(([name, byte]) => {
    writeFileSync(join(keys, name), byte.repeat(32), { mode: 0o600 });
    return [`--${name}`, join(keys, name)];
  });
  const cluster = await Cluster.start(1, { options }), [node] = cluster.nodes;
  return Object.assign(node, {
    weft: (args, input) => execFileSync(node.binary, args, { env, input, encoding: "utf8", stdio: "pipe" }).trim(),
    request: (path, token, more) => fetch(node.origin + path,
      { ...more, headers: { authorization: `Bearer ${token}`, ...more?.headers } }),
    // question: a path below /v1/docs, and optionally a space and the type to accept.
    async ask(question, token) {
      const [path, accept = "*/*"] = question.split(" ");
      const response = await node.request(`/v1/docs/${path}`, token, { headers: { accept } });
      if (!response.ok) throw new Error(`${question}: ${response.status} ${await response.text()}`);
      return /json/.test(response.headers.get("content-type")) ? response.json() : response.text();
    },
    async stop() {
      await cluster.stop();
      rmSync(keys, { recursive: true });
    },
  });
}

const result = (request) => new Promise((done, fail) => {
  request.onsuccess = () => done(request.result);
  request.onerror = () => fail(request.error);
});

/** Returns all records of the client's database as JSON. It does not use the client, which may change. */
export async function dumpStorage(factory, node) {
  const database = await result(factory.open("weft")), lines = [];
  for (const name of STORES) {
    const store = database.transaction(name).objectStore(name);
    const [keys, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
    for (const row of values.filter(({ blob }) => blob))
      row.blob = { $blob: new Uint8Array(await row.blob.arrayBuffer()), type: row.blob.type };
    keys.forEach((key, index) => lines.push(JSON.stringify([name, key, values[index]], (_, value) => {
      if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString("hex") };
      return typeof value === "bigint" ? { $bigint: String(value) } : value;
    })));
  }
  database.close();
  return `[\n${lines.join(",\n")}\n]\n`.replaceAll(new URL(node.origin).host, ADDRESS);
}

/** Creates version 1 of the client's database from what dumpStorage() returned. */
export async function loadStorage(factory, node, json) {
  const records = JSON.parse(json.replaceAll(ADDRESS, new URL(node.origin).host), (_, value) => {
    if (value?.$bytes !== undefined) return new Uint8Array(Buffer.from(value.$bytes, "hex"));
    if (value?.$blob) return new Blob([value.$blob], { type: value.type });
    return value?.$bigint ? BigInt(value.$bigint) : value;
  });
  const request = factory.open("weft", 1);
  request.onupgradeneeded = () => {
    request.result.createObjectStore("documents");
    for (const name of ["rows", "copies"])
      request.result.createObjectStore(name, { autoIncrement: true }).createIndex("name", "name");
    for (const [name, key, value] of records) request.transaction.objectStore(name).put(value, key);
  };
  (await result(request)).close();
}
