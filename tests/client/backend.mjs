// SPDX-License-Identifier: MIT
// weft in a backend: a client generated from /v1/openapi.json, weft hook, and the examples in Python and for MCP.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import { createRequire } from "node:module";
import { createServer as createTcpServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { Cluster, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";
import { Device } from "./support.mjs";

const source = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const require = createRequire(source("src/web/package.json")), folder = mkdtempSync(join(tmpdir(), "weft-backend-"));
const SECRET = "5e".repeat(32), HOOK_KEY = Buffer.alloc(32, 7), children = [];
const put = (name, text) => writeFileSync(join(folder, name), text, { mode: 0o600 });
put("jwt.secret", SECRET);
put("hook.secret", `whsec_${HOOK_KEY.toString("base64")}\n`);
symlinkSync(source("src/web/node_modules"), join(folder, "node_modules"));
const cluster = await Cluster.start(1, { options: ["--auth-secret", join(folder, "jwt.secret")] });
const [node] = cluster.nodes;

function token(seconds = 3600, sub = "ada") {
  const now = Math.floor(Date.now() / 1000), part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const claims = { aud: "weft", sub, name: sub, iat: now - 60, exp: now + seconds, weft: { "*": "manage" } };
  const signed = `${part({ alg: "HS256" })}.${part(claims)}`;
  return `${signed}.${createHmac("sha256", SECRET).update(signed).digest("base64url")}`;
}

async function request(method, name, body, { credential = token(), query = "", ...headers } = {}) {
  const response = await fetch(`${node.origin}/v1/docs/${encodeURIComponent(name)}${query}`,
    { method, body, headers: { Authorization: `Bearer ${credential}`, ...headers } });
  assert(response.ok, `${method} ${name}: ${response.status}`);
  return response.text();
}

function start(program, ...args) {
  const child = spawn(program, args, { cwd: folder, env: { ...process.env, no_proxy: "*" } });
  children.push(child);
  Object.assign(child, { output: "", exited: once(child, "close") });
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes) => (child.output += bytes));
  return child;
}

const startHook = (...args) => start(process.env.WEFT_BINARY, "hook", node.origin, ...args);
const readState = (name) => JSON.parse(readFileSync(join(folder, name), "utf8"));

// ------------------------------------------------------------------------------------------------------------- OpenAPI

async function theDescriptionIsValidAndHasEveryEndpoint() {
  const api = await require("@apidevtools/swagger-parser").validate(await (await node.get("/v1/openapi.json")).json());
  const table = readFileSync(source("src/node/endpoints.def"), "utf8");
  const rows = [...table.matchAll(/^ENDPOINT\(\w+, \w+, (\w+), "(.*?)"/gm)];
  assert(api.openapi === "3.1.0" && rows.length > 40);
  for (const [, method, path] of rows)
    assert(api.paths[path.replace("*", "{id}").replace("#", "{hash}")][method.toLowerCase()], `${method} ${path}`);
  const described = JSON.stringify(api.components.schemas.Members);
  const handler = readFileSync(source("src/node/requests/handlers/request_members.c"), "utf8");
  for (const [, field] of handler.matchAll(/json_(?:add_\w+|name)\(json, ("\w+")/g))
    assert(described.includes(`${field}:`), `the status has ${field}`);
}

// openapi-python-client skips an operation unless it takes JSON, a form or bytes.
async function everyBodyCanBeSentAsJsonOrAsBytes() {
  const { paths } = await (await node.get("/v1/openapi.json")).json();
  for (const { operationId, requestBody } of Object.values(paths).flatMap(Object.values))
    if (requestBody) assert(/application\/(json|octet-stream)/.test(Object.keys(requestBody.content)), operationId);
  const post = (method, body, query) =>
    request(method, "bytes", body, { query, "Content-Type": "application/octet-stream" });
  const { version } = JSON.parse(await post("PUT", "Grüße"));
  await post("PUT", "later");
  await post("POST", version, "/versions?label=first");
  await post("POST", version, "/restore");
  assert.deepEqual([await request("GET", "bytes"), await request("GET", "bytes", undefined, { query: "?at=first" })],
    ["Grüße", "Grüße"]);
  assert.match(await post("POST", "# Plan", "/convert"), /"heading"/);
}

// A fetch() that checks each response against the description.
function checkedFetch(api) {
  const ajv = new (require("ajv/dist/2020"))({ strict: false, validateFormats: false });
  return async (url, options) => {
    const response = await fetch(url, options), { pathname } = new URL(url), method = options.method ?? "GET";
    const path = [pathname, pathname.replace(/^(\/v1\/\w+\/)[^/]+/, "$1{id}")].find((each) => each in api.paths);
    const { responses } = api.paths[path][method.toLowerCase()], type = response.headers.get("Content-Type");
    const { content } = response.ok ? responses[response.status] : api.components.responses.Problem;
    const schema = { ...content[type.split(";")[0]].schema, components: api.components };
    if (type.includes("json"))
      assert(ajv.validate(schema, await response.clone().json()), `${method} ${path}: ${ajv.errorsText()}`);
    return response;
  };
}

async function aGeneratedClientDrivesANode() {
  const api = await (await node.get("/v1/openapi.json")).json(), outfile = join(folder, "generated.cjs");
  put("openapi.json", JSON.stringify(api));
  put("generated.ts", await require("oazapfts").generateSource(join(folder, "openapi.json"), { optimistic: true }));
  require("esbuild").buildSync({ entryPoints: [join(folder, "generated.ts")], format: "cjs", outfile });
  const client = require(outfile), id = "generated/plan";
  Object.assign(client.defaults,
    { baseUrl: node.origin, headers: { Authorization: `Bearer ${token()}` }, fetch: checkedFetch(api) });

  const { version } = await client.putText(id, "Monday: cake");
  await client.patchText(id, [{ find: "cake", replace: "tea" }, { append: "!" }, [0, 6, "Friday"]]);
  assert.equal(await client.getText(id), "Friday: tea!");
  await client.setLabel(id, "first", version);
  assert.equal((await client.listLabels(id)).versions[0].label, "first");
  assert.equal(await client.getText(id, { at: "first" }), "Monday: cake");
  await client.patchData(id, { title: "Plan" });
  const comment = await client.addComment(id, { from: 0, to: 6, body: "Which one?" });
  await client.addComment(id, { thread: comment.id, body: "The next" });
  assert.equal((await client.listComments(id)).comments[0].quote, "Friday");
  assert.equal((await client.listDocuments({ prefix: "generated/", limit: 5 })).documents[0].title, "Plan");
  await client.restoreVersion(id, version);
  assert.equal((await client.getDigest(id)).length, 12);
  await client.grant({ who: "bo", right: "read", pattern: id });
  assert.match((await client.createLink({ document: id, right: "read" })).url, /#k=/);
  await Promise.all([client.getTimes(id), client.getData(id), client.getRight(id), client.listAccess(),
    client.listMembers(), client.listFiles(), client.getLogin(), client.createPass(token())]);
  await client.deleteDocument(id);
  await assert.rejects(client.getText(id), { status: 404 });
  const [{ epoch }] = (await client.listCopies()).recovery;
  assert.equal(await client.getCopy(id, epoch), "Monday: cake");
}

// ----------------------------------------------------------------------------------------------------------- weft hook

// A server that records webhooks, and responds with its statusOf(event) or `status`, and `body`. 0: it never responds.
async function startTarget() {
  const target = { status: 200, received: [] };
  target.server = createServer(async (incoming, response) => {
    let body = "";
    for await (const bytes of incoming) body += bytes;
    const event = JSON.parse(body), status = target.statusOf?.(event) ?? target.status;
    target.received.push({ ...event, body, url: incoming.url, headers: incoming.headers, status });
    if (status !== 0) response.writeHead(status).end(target.body);
  }).unref();
  await once(target.server.listen(0, "127.0.0.1"), "listening");
  target.url = `http://127.0.0.1:${target.server.address().port}/hook/?key=1`;
  target.of = (name) => target.received.filter(({ data }) => data.document === name);
  return target;
}

async function webhooksAreSignedRetriedAndResumedAfterAKill() {
  const target = await startTarget();
  const options = ["--to", target.url, "--token", "resumes.token", "--state", "resumes.json", "--prefix", "hook/"];
  put("resumes.token", token());
  await request("PUT", "hook/before", "old");
  const first = startHook(...options);
  await until("it has a position", () => readState("resumes.json").since);
  target.status = 500;
  await request("PUT", "other", "not reported");
  await request("PUT", "hook/ä", "one");
  await until("it retries", () => target.of("hook/ä").length >= 2);
  const key = Buffer.from(readState("resumes.json").secret.replace("whsec_", ""), "base64");
  for (const { headers, body, url, type } of target.received) {
    const signed = `${target.received[0].headers["webhook-id"]}.${headers["webhook-timestamp"]}.${body}`;
    assert.equal(headers["webhook-signature"], `v1,${createHmac("sha256", key).update(signed).digest("base64")}`);
    assert.deepEqual([headers.authorization, url, type], [undefined, "/hook/?key=1", "document.changed"]);
  }
  first.kill("SIGKILL");
  await first.exited;
  await request("PUT", "hook/meanwhile", "two");
  target.status = 204;
  const second = startHook(...options);
  await until("both arrive", () =>
    ["hook/ä", "hook/meanwhile"].every((name) => target.of(name).some(({ status }) => status === 204)));
  assert.equal(new Set(target.of("hook/ä").map(({ headers }) => headers["webhook-id"])).size, 1);
  assert.deepEqual([...target.of("hook/before"), ...target.of("other")], []);
  second.kill("SIGTERM");
  assert.deepEqual(await second.exited, [0, null]);
  assert.equal((await startHook(...options, "--to", "http://127.0.0.1:1").exited)[0], 2, "the state is another's");
}

async function aTargetMayRespondWithABody() {
  const target = Object.assign(await startTarget(), { body: "Thank you! ".repeat(100000) });
  target.statusOf = () => (target.received.length === 0 ? 500 : 200);
  put("body.token", token());
  const hook = startHook("--to", target.url, "--token", "body.token", "--state", "body.json", "--prefix", "body/");
  await until("it has a position", () => readState("body.json").since);
  await request("PUT", "body/a", "one");
  await until("it retries", () => target.received.length >= 2);
  await request("PUT", "body/a", "two");
  await until("the next event arrives", () => target.received.length >= 3);
  hook.kill("SIGTERM");
  assert.deepEqual(await hook.exited, [0, null]);
  const ids = target.received.map(({ headers }) => headers["webhook-id"]);
  assert.deepEqual(ids.map((id) => id === ids[0]), [true, true, false]);
  assert.deepEqual(hook.output.match(/status \d+|Thank you/g), ["status 500"]);
}

async function webhooksHaveKindsAndAuthorsAndNoDocumentHoldsUpAnother() {
  const target = await startTarget(), name = "kinds/plan", bo = { credential: token(3600, "bo") };
  const comment = async (body, options) =>
    JSON.parse(await request("POST", name, JSON.stringify(body), { query: "/comments", ...options })).id;
  const names = (authors) => authors?.map((author) => `${author.name} ${author.status}`).join();
  let seen = 0;
  async function expect(...wanted) {
    await until(`${wanted.length} more arrive`, () => target.of(name).length >= seen + wanted.length);
    assert.deepEqual(target.of(name).slice(seen).map(({ type, data }) =>
      [type, names(data.authors), data.comment?.body, names(data.participants)].filter(Boolean).join(" / ")), wanted);
    seen += wanted.length;
  }
  target.statusOf = ({ data }) => ({ "kinds/refused": 500, "kinds/silent": 0 })[data.document];
  await request("PUT", name, "Monday");
  const thread = await comment({ from: 0, to: 6, body: "Old" }), second = Math.floor(Date.now() / 1000);
  await until("that is in the past", () => Date.now() / 1000 > second + 1.1);
  put("kinds.token", token());
  const hook = startHook("--to", target.url, "--token", "kinds.token", "--state", "kinds.json", "--prefix", "kinds/");
  await until("it has a position", () => readState("kinds.json").since);
  for (const bad of ["kinds/refused", "kinds/silent"]) await request("PUT", bad, "x");
  await until("both were tried", () => target.of("kinds/refused").length * target.of("kinds/silent").length > 0);
  await comment({ thread, body: "New" }, bo);
  await expect("document.commented / bo verified / New / ada verified");
  await request("PUT", name, "Monday: cake", bo);
  await expect("document.changed / bo verified");
  await request("POST", name, undefined, { query: "/renew" });
  await expect("document.changed");
  const { comments: [{ id }] } = JSON.parse(await request("GET", name, undefined, { query: "/comments" }));
  await comment({ thread: id, body: "Renewed" });
  await expect("document.commented / ada verified / Renewed / ada verified,bo verified");
  hook.kill("SIGSTOP");
  await request("DELETE", name);
  await request("PUT", name, "Another");
  hook.kill("SIGCONT");
  await expect("document.deleted", "document.changed / ada verified");
  await request("DELETE", name);
  await expect("document.deleted");
  assert.equal(new Set(target.of(name).map(({ headers }) => headers["webhook-id"])).size, seen);
  hook.kill("SIGTERM");
  assert.deepEqual(await hook.exited, [0, null]);
  assert(["kinds/refused", "kinds/silent"].every((bad) => bad in readState("kinds.json").pending));
}

async function mentionsAreReportedOnceAndCannotFloodTheTarget() {
  const target = await startTarget(), name = "mentions/plan", device = new Device(node);
  const mentioned = () => target.of(name).flatMap(({ data }) => data.person?.id ?? []);
  const changes = () => target.of(name).filter(({ type }) => type === "document.changed").length;
  put("mentions.token", token());
  const hook = startHook("--to", target.url, "--token", "mentions.token", "--state", "mentions.json",
    "--prefix", "mentions/");
  await until("it has a position", () => readState("mentions.json").since);
  const doc = await device.open(name, { rich: true, token: token() });
  const content = Array.from({ length: 300 }, (_, id) => ({ type: "mention", attrs: { id: `${id}` } }));
  doc.rich.replace({ type: "doc", content: [{ type: "paragraph", content }] });
  await until("the change follows its mentions", () => mentioned().length > 0 && changes() > 0 &&
    target.of(name).at(-1).type === "document.changed");
  assert.equal(mentioned().length, 200);
  const id = doc.comments.add({ from: 1, to: 2, body: "@Bo", data: { mentions: { bo: "Bo" } } });
  await until("Bo is mentioned", () => mentioned().includes("bo"));
  doc.comments.edit(id, "@Bo @Cem", { mentions: { bo: "Bo", cem: "Cem" } });
  await until("Cem is mentioned", () => mentioned().includes("cem"));
  assert.deepEqual(mentioned().slice(200), ["bo", "cem"]);
  await device.stop();
  hook.kill("SIGTERM");
  await hook.exited;
}

async function aCommentCannotNameItsOwnAuthor() {
  const target = await startTarget(), name = "forged/plan";
  put("forged.token", token());
  const hook = startHook("--to", target.url, "--token", "forged.token", "--state", "forged.json",
    "--prefix", "forged/");
  await until("it has a position", () => readState("forged.json").since);
  // Bo makes a document in which Ada's comment was renewed, and so names its author. Then he imports that.
  await request("PUT", "draft", "Monday");
  await request("POST", "draft", '{"from":0,"to":6,"body":"I agree"}', { query: "/comments" });
  await request("POST", "draft", undefined, { query: "/renew" });
  put("bo.token", token(3600, "bo"));
  const copy = start(process.env.WEFT_BINARY, "copy", node.origin, "draft", node.origin, name, "--token", "bo.token");
  assert.equal((await copy.exited)[0], 0, copy.output);
  const { comments: [{ id }] } = JSON.parse(await request("GET", name, undefined, { query: "/comments" }));
  await request("POST", name, JSON.stringify({ thread: id, body: "Really?" }), { query: "/comments" });
  const { data } = await until("the reply arrives", () => target.of(name).find((hook) => hook.data.comment));
  assert.deepEqual(data.participants.map(({ status, via }) => [status, via]), [["passed_on", "bo"]]);
  hook.kill("SIGTERM");
  await hook.exited;
}

async function aNodeThatLacksADocumentNeitherDeletesNorHidesIt() {
  const target = await startTarget();
  let reads = 0;
  // The proxy sends the first read to a node that has never seen the document: the same one, under another name.
  const proxy = createServer((incoming, response) => {
    const isFirst = incoming.url.startsWith("/v1/docs/late") && reads++ === 0;
    const url = node.origin + (isFirst ? "/v1/docs/never-written" : incoming.url);
    forward(url, { headers: incoming.headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers))).on("error", () => response.destroy()).end();
  }).unref();
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  put("late.token", token());
  const hook = start(process.env.WEFT_BINARY, "hook", `http://127.0.0.1:${proxy.address().port}`, "--to", target.url,
    "--token", "late.token", "--state", "late.json", "--prefix", "late/");
  await until("it has a position", () => readState("late.json").since);
  await request("PUT", "late/new", "text");
  await until("a webhook arrives", () => target.of("late/new").length > 0);
  assert.deepEqual([target.of("late/new").map(({ type }) => type), reads > 1], [["document.changed"], true]);
  hook.kill("SIGTERM");
  await hook.exited;
}

async function aLongHistoryIsReadOnce() {
  const target = await startTarget(), name = "long/plan", sizes = [];
  const proxy = createServer(({ url, headers }, response) => {
    forward(node.origin + url, { headers }, (answer) => {
      if (answer.headers["content-type"] === "application/octet-stream") sizes.push(answer.headers["content-length"]);
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }).on("error", () => response.destroy()).end();
  }).unref();
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  put("long.token", token());
  const hook = start(process.env.WEFT_BINARY, "hook", `http://127.0.0.1:${proxy.address().port}`, "--to", target.url,
    "--token", "long.token", "--state", "long.json", "--prefix", "long/");
  await until("it has a position", () => readState("long.json").since);
  const text = Array.from({ length: 50000 }, (_, number) => number).join(" "), bo = { credential: token(3600, "bo") };
  const steps = [["PUT", text], ["PUT", `${text} more`, bo],
    ["POST", JSON.stringify({ from: 0, to: 1, body: "Zero" }), { query: "/comments" }], ["DELETE"]];
  for (const [index, [method, ...rest]] of steps.entries()) {
    await request(method, name, ...rest);
    await until("a webhook arrives", () => target.of(name).length > index);
  }
  assert.deepEqual(target.of(name).map(({ type, data }) => `${type} ${data.authors?.map((each) => each.name) ?? ""}`),
    ["document.changed ada", "document.changed bo", "document.commented ada", "document.deleted "]);
  assert(sizes.length >= 3 && sizes.filter((size) => size > 1000).length === 1, `it read ${sizes} bytes`);
  hook.kill("SIGTERM");
  await hook.exited;
}

async function theHookFailsAloudWhenItsTokenExpiresUnlessTheFileHasANewOne() {
  const target = await startTarget();
  const [expires, replaced] = [["expires", 2], ["replaced", 3600]].map(([name, seconds]) => {
    put(`${name}.token`, token(seconds, name));
    return startHook("--to", target.url, "--token", `${name}.token`, "--state", `${name}.json`);
  });
  await until("it follows", () => readState("replaced.json").since);
  put("replaced.token", token());
  assert((await fetch(`${node.origin}/v1/access/revoke`, // ends the old token at a moment of our choice
    { method: "POST", body: '{"who": "replaced"}', headers: { Authorization: `Bearer ${token()}` } })).ok);
  assert.equal((await expires.exited)[0], 4);
  assert.match(expires.output, /401 unauthorized/);
  await request("PUT", "later", "text");
  await until("the other one goes on", () => target.of("later").length > 0 || assert.fail(replaced.output));
  target.status = 410;
  await request("PUT", "unwanted", "text");
  assert.equal((await replaced.exited)[0], 4);
}

// ------------------------------------------------------------------------------------------------------------ examples

async function thePythonBackendSignsTokensAndEditsWhenAWebhookComes() {
  const backend = start("python3", source("docs/examples/backend.py"), node.origin, "0");
  const url = await until("it listens", () => /^http\S+(?=\n)/.exec(backend.output)?.[0]);
  const credential = await (await fetch(`${url}/token?user=Bo`)).text();
  await request("PUT", "notes/team", "Due @today.", { credential });
  const body = JSON.stringify({ type: "document.changed", data: { document: "notes/team" } });
  for (const [signedBody, ageS] of [[`${body} `, 0], [body, 301]]) {
    const time = `${Math.floor(Date.now() / 1000) - ageS}`;
    const headers = { "webhook-id": "1", "webhook-timestamp": time,
      "webhook-signature": `v1,${createHmac("sha256", HOOK_KEY).update(`1.${time}.${signedBody}`).digest("base64")}` };
    assert.equal((await fetch(`${url}/webhook`, { method: "POST", headers, body })).status, 401);
  }
  put("python.token", credential);
  startHook("--to", `${url}/webhook`, "--token", "python.token", "--secret", "hook.secret", "--all");
  await until("the date is there", async () => /^Due \d{4}-\d\d-\d\d\.$/.test(await request("GET", "notes/team")));
}

async function theMailExampleWritesAboutMentionsAndReplies() {
  let mail = "";
  const smtp = createTcpServer((socket) => {
    socket.write("220 test\r\n");
    socket.on("data", (bytes) => {
      const inMessage = /data\r\n(?![^]*\r\n\.\r\n)/i.test(mail);
      mail += bytes;
      if (!inMessage || mail.endsWith("\r\n.\r\n"))
        socket.write(/^data/i.test(bytes) ? "354 go\r\n" : /^quit/i.test(bytes) ? "221 bye\r\n" : "250 ok\r\n");
    });
  }).unref();
  await once(smtp.listen(0, "127.0.0.1"), "listening");
  const [ada, bo] = await Promise.all(["ada", "bo"].map(async (name) =>
    (await (await fetch(`${node.origin}/v1/pass`, { method: "POST", body: token(3600, name) })).json()).person));
  put("people.json", JSON.stringify({ [ada]: "ada@example.org", [bo]: "bo@example.org" }));
  put("mail.token", token());
  const mailer = start("python3", source("docs/examples/mail.py"), node.origin, "0",
    `127.0.0.1:${smtp.address().port}`);
  const url = await until("it listens", () => /^http\S+(?=\n)/.exec(mailer.output)?.[0]);
  startHook("--to", url, "--token", "mail.token", "--secret", "hook.secret", "--state", "mail.json",
    "--prefix", "mail/");
  await until("it has a position", () => readState("mail.json").since);
  await request("PUT", "mail/plan", "Monday");
  const { id } = JSON.parse(await request("POST", "mail/plan", '{"from":0,"to":6,"body":"Why?"}',
    { query: "/comments" }));
  await request("POST", "mail/plan", JSON.stringify({ thread: id, body: "Because" }),
    { query: "/comments", credential: token(3600, "bo") });
  const sent = (count) => until(`mail ${count} is sent`, () => mail.match(/^quit/gim)?.length >= count);
  await sent(1);
  const device = new Device(node), doc = await device.open("mail/rich", { rich: true, token: token() });
  const mention = { type: "mention", attrs: { id: bo, label: "Bo" } };
  doc.rich.replace({ type: "doc", content: [{ type: "paragraph", content: [mention, mention] }] });
  await sent(2);
  doc.text.insert(1, "Ask "); // the mentions in the text are no longer new
  doc.comments.add({ from: 1, to: 2, body: "@Bo", data: { mentions: { [bo]: "Bo" } } });
  await sent(3);
  await request("POST", "mail/plan", JSON.stringify({ thread: id, body: "Thanks" }), { query: "/comments" });
  await sent(4);
  await device.stop();
  const mentioned = ["To: bo@example.org", "Subject: ada mentioned you in mail/rich"];
  assert.deepEqual(mail.match(/^(To|Subject): .*/gm), ["To: ada@example.org", "Subject: bo replied in mail/plan",
    ...mentioned, ...mentioned, "To: bo@example.org", "Subject: ada replied in mail/plan"]);
}

async function aModelListsSearchesReadsAndEditsThroughMcp() {
  const { Client } = require("@modelcontextprotocol/sdk/client/index.js");
  const { StdioClientTransport } = require("@modelcontextprotocol/sdk/client/stdio.js");
  const client = new Client({ name: "test", version: "1" }), name = "mcp/plan", script = join(folder, "server.mjs");
  const markdown = { "Content-Type": "text/markdown", Accept: "text/markdown" };
  const call = async (tool, input) => {
    const { isError, content: [{ text }] } = await client.callTool({ name: tool, arguments: input });
    if (isError) throw new Error(text);
    return JSON.parse(text);
  };
  copyFileSync(source("docs/examples/mcp/server.mjs"), script);
  await request("PUT", name, "# Zeppelin\n\nCall **Ada**\n\nBuy tea", { ...markdown, query: "?rich=1" });
  await client.connect(new StdioClientTransport({ command: process.execPath, args: [script, node.origin],
    env: { WEFT_TOKEN: token() } }));
  try {
    assert.deepEqual((await call("list_documents", { prefix: "mcp/" })).documents.map((row) => row.name), [name]);
    await until("it is found", async () =>
      (await call("search_documents", { search: "zeppelin" })).documents[0].name === name);
    await call("edit_document", { name, find: "**Ada**", replace: "*Bo*" });
    await assert.rejects(call("edit_document", { name, find: "l", replace: "" }), /occurs 3 times/);
    const { text, version } = await call("read_document", { name });
    await request("PATCH", name, '{"append": " and milk"}', { "Content-Type": "application/json" }); // a person types
    await call("write_document", { name, text: text.replace("Call", "Invite"), version });
    assert.equal((await request("GET", name, undefined, markdown)).trim(),
      "# Zeppelin\n\nInvite *Bo*\n\nBuy tea and milk");
    await assert.rejects(call("write_document", { name, text: "without reading it" }), /412/);
  } finally {
    await client.close();
  }
}

await run([
  theDescriptionIsValidAndHasEveryEndpoint, aGeneratedClientDrivesANode, webhooksAreSignedRetriedAndResumedAfterAKill,
  theHookFailsAloudWhenItsTokenExpiresUnlessTheFileHasANewOne, thePythonBackendSignsTokensAndEditsWhenAWebhookComes,
  aModelListsSearchesReadsAndEditsThroughMcp, everyBodyCanBeSentAsJsonOrAsBytes,
  webhooksHaveKindsAndAuthorsAndNoDocumentHoldsUpAnother, theMailExampleWritesAboutMentionsAndReplies,
  aLongHistoryIsReadOnce, aNodeThatLacksADocumentNeitherDeletesNorHidesIt,
  mentionsAreReportedOnceAndCannotFloodTheTarget, aCommentCannotNameItsOwnAuthor, aTargetMayRespondWithABody,
]);
for (const child of children) child.kill();
await Promise.all(children.map(({ exited }) => exited));
await cluster.stop();
rmSync(folder, { recursive: true });
