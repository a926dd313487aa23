// SPDX-License-Identifier: MIT
// A first program: the one for Node.js in docs/guides/client.md, and the API key of docs/guides/access.md.
import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { Cluster, env, slow } from "../browser/support/cluster.mjs";
import { startWithSecret } from "../browser/support/signed_tokens.mjs";
import { run } from "../browser/support/tap.mjs";
import { wsPath } from "./support.mjs";

const LINE = "A line from a program\n";
const guide = (name) => readFileSync(new URL(`../../docs/guides/${name}`, import.meta.url), "utf8");
const weft = (...args) => execFileSync(process.env.WEFT_BINARY, args, { env, encoding: "utf8", stdio: "pipe" });

const folder = mkdtempSync(join(tmpdir(), "weft-guides-"));
mkdirSync(join(folder, "node_modules"));
symlinkSync(join(dirname(process.env.WEFT_CORE), "../weft-client"), join(folder, "node_modules/weft-client"));
symlinkSync(dirname(wsPath), join(folder, "node_modules/ws"));
const guarded = await startWithSecret(), [node] = guarded.nodes;

/** Runs the guide's program. Resolves to its exit code, which is null if it hangs, and to what it has printed. */
function runProgram(url, { token, ...variables } = {}) {
  const [, program] = /## In Node\.js\s+```js\n(.*?)```/s.exec(guide("client.md")), file = join(folder, "main.mjs");
  writeFileSync(file, program.replace("http://127.0.0.1:9338", url)
    .replace("{ WebSocket }", `{ WebSocket, token: ${JSON.stringify(token)} }`));
  return new Promise((done) => execFile(process.execPath, [file],
    { env: { ...env, ...variables }, timeout: 60000 * slow },
    (error, _, printed) => done({ code: error ? error.code : 0, printed })));
}

async function theProgramSaysWhyItWasRefused() {
  const keyFor = (name, right) => weft("link", node.data, name, right).trim().split("#k=")[1];
  for (const [token, reason] of [[undefined, /unauthorized/], [keyFor("other", "write"), /forbidden/],
    [keyFor("notes", "read"), /forbidden/]]) {
    const { code, printed } = await runProgram(node.origin, { token });
    assert.match(printed, reason);
    assert.equal(code, 1);
  }
}

async function theProgramNamesAnUnknownCertificateAndWorksOnceItIsTrusted() {
  const key = join(folder, "tls.key"), certificate = join(folder, "tls.pem"), { hostname } = new URL(node.origin);
  execFileSync("openssl", ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
    "-subj", "/CN=weft", "-addext", `subjectAltName=IP:${hostname}`, "-keyout", key, "-out", certificate],
  { stdio: "pipe" });
  const cluster = await Cluster.start(1, { options: ["--tls-cert", certificate, "--tls-key", key] });
  try {
    const [{ origin, data }] = cluster.nodes, url = origin.replace("http:", "https:");
    const { code, printed } = await runProgram(url);
    assert.match(printed, /unreachable: wss:.*self.signed certificate/);
    assert.equal(code, 1);
    assert.deepEqual(await runProgram(url, { NODE_EXTRA_CA_CERTS: certificate }), { code: 0, printed: "" });
    assert.equal(weft("cat", data, "notes"), LINE);
  } finally {
    await cluster.stop();
  }
}

async function anApiKeyWorksInTheClientAndOverHttp() {
  const marker = /API key[^.]*the part after `(.*?)`/.exec(guide("access.md"))?.[1];
  const link = weft("link", node.data, "notes", "write").trim(), token = marker ? link.split(marker)[1] : link;
  assert.deepEqual(await runProgram(node.origin, { token }), { code: 0, printed: "" });
  const response = await fetch(`${node.origin}/v1/docs/notes`, { headers: { Authorization: `Bearer ${token}` } });
  assert.equal(await response.text(), LINE);
}

await run([
  theProgramSaysWhyItWasRefused, theProgramNamesAnUnknownCertificateAndWorksOnceItIsTrusted,
  anApiKeyWorksInTheClientAndOverHttp,
]);
await guarded.stop();
rmSync(folder, { recursive: true });
