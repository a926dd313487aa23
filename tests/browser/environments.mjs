// SPDX-License-Identifier: MIT
// A company's surroundings, all at once: nginx serves the node below /weft/, over IPv6 only, with a certificate from a
// private authority, and people must sign in. The program runs itself again in a network namespace of its own.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { connect } from "../../src/web/client/index.js";
import { modules, WebSocket } from "../client/support.mjs";
import { answer, clickSignOut, expectNothingSaved, isCached, seesNotice } from "./support/account.mjs";
import { launch, there } from "./support/browser.mjs";
import { env, until } from "./support/cluster.mjs";
import { run } from "./support/tap.mjs";

const ADDRESS = "2001:db8::1", NODE = `[${ADDRESS}]:9338`;
const WEFT = `https://[${ADDRESS}]:8443/weft`;
const WITHOUT_SOCKETS = `https://[${ADDRESS}]:8444/weft`; // the same node, by way of nginx's default settings
const TEXT = "#paper .cm-content";
const PATH = `${process.env.PATH}:/usr/sbin`;

const succeeds = (program, ...args) => spawnSync(program, args, { env: { PATH } }).status === 0;

function makeCertificates(folder) {
  const make = (name, ...more) => execFileSync("openssl", ["req", "-x509", "-newkey", "ec", "-pkeyopt",
    "ec_paramgen_curve:prime256v1", "-nodes", "-subj", `/CN=${name}`, "-out", `${name}.pem`, "-keyout", `${name}.key`,
    ...more], { cwd: folder, stdio: "ignore" });
  make("authority");
  make("site", "-CA", "authority.pem", "-CAkey", "authority.key", "-addext", `subjectAltName=IP:${ADDRESS}`,
    "-addext", "basicConstraints=CA:FALSE");
}

// Node.js reads its extra authorities only when it starts, so the certificates are made first.
async function enterNamespace() {
  const flags = [["--net"], ["--user", "--map-root-user", "--net"]].find((each) =>
    succeeds("unshare", ...each, "ip", "address", "add", `${ADDRESS}/128`, "dev", "lo"));
  const skip = !there() ? "no chromium" : !succeeds("nginx", "-v") ? "no nginx"
    : flags === undefined ? "no network namespaces with IPv6" : null;
  if (skip !== null) return run([], { skip });
  const folder = mkdtempSync(join(tmpdir(), "weft-surroundings-"));
  makeCertificates(folder);
  const { status } = spawnSync("unshare", [...flags, process.execPath, process.argv[1], folder],
    { stdio: "inherit", env: { ...process.env, PATH, NODE_EXTRA_CA_CERTS: join(folder, "authority.pem") } });
  rmSync(folder, { recursive: true });
  process.exitCode = status ?? 1;
  return undefined;
}

const [, , folder] = process.argv, children = [];
let browser, link, log = "";

const weft = (args, options = {}) => execFileSync(process.env.WEFT_BINARY, args, {
  encoding: "utf8", stdio: "pipe", ...options,
  env: { ...env, SSL_CERT_FILE: join(folder, "authority.pem"), ...(link && { WEFT_TOKEN: link }) },
});

function nginxConfig() {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  return `daemon off; master_process off; user root; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${temporary.join(" ")}
      ssl_certificate site.pem; ssl_certificate_key site.key;
      server {
        listen [${ADDRESS}]:8443 ssl;
        location / { return 404; }
        location /weft/ {
          proxy_pass http://${NODE};
          proxy_http_version 1.1;
          proxy_set_header Host $http_host;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection $http_connection;
          proxy_buffering off;
        }
      }
      server {
        listen [${ADDRESS}]:8444 ssl;
        location /weft/ { proxy_pass http://${NODE}/; proxy_set_header Host $http_host; }
      }
    }`;
}

async function start() {
  execFileSync("ip", ["link", "set", "lo", "up"]);
  execFileSync("ip", ["address", "add", `${ADDRESS}/128`, "dev", "lo", "nodad"]);
  writeFileSync(join(folder, "nginx.conf"), nginxConfig());
  const node = spawn(process.env.WEFT_BINARY, ["serve", "--data", join(folder, "data"), "--listen", NODE,
    "--public-url", WEFT, "--trust-proxy", ADDRESS], { stdio: ["ignore", "ignore", "pipe"], env });
  node.stderr.on("data", (bytes) => (log += bytes));
  children.push(node, spawn("nginx", ["-p", folder, "-e", "stderr", "-c", "nginx.conf"], { stdio: "ignore" }));
  await until("the node is ready", async () => (await fetch(`${WEFT}/readyz`)).ok);
  link = weft(["link", join(folder, "data")]).trim();
  const { publicKey } = new X509Certificate(readFileSync(join(folder, "site.pem")));
  const pin = createHash("sha256").update(publicKey.export({ type: "spki", format: "der" })).digest("base64");
  browser = await launch(`--ignore-certificate-errors-spki-list=${pin}`);
}

const keyOf = (url) => new URL(url).hash.slice("#k=".length);
const stored = (name, text) => until(`the node has ${text}`, () => weft(["cat", WEFT, name]) === text);

function commandsWorkAndLinksHaveThePath() {
  assert.ok(link.startsWith(`${WEFT}/#k=`), link);
  weft(["put", WEFT, "team/plan", "-"], { input: "Plan" });
  assert.equal(weft(["cat", `${WEFT}/`, "team/plan"]), "Plan");
  assert.match(weft(["ls", WEFT]), /team\/plan/);
  assert.ok(weft(["link", WEFT, "team/plan", "read"]).startsWith(`${WEFT}/?doc=team/plan#k=`));
}

async function theClientEditsAndReadsTheHistory() {
  const doc = connect(WEFT, "team/client", { WebSocket, modules, token: keyOf(link) });
  try {
    await doc.ready;
    doc.text.insert(0, "Client");
    await stored("team/client", "Client");
    weft(["label", WEFT, "team/client", "first"]);
    assert.deepEqual((await doc.history.versions()).versions.map(({ label }) => label), ["first"]);
  } finally {
    doc.destroy();
  }
}

async function thePageStaysBelowItsPathAndWorksOffline() {
  const context = await browser.newContext(), page = await context.newPage(), requested = [];
  context.on("request", (request) => requested.push(request.url()));
  weft(["put", WEFT, "team/page", "-"], { input: "Page" });
  await page.goto(link);
  await page.click(`a[href="/weft/?doc=team%2Fpage"]`);
  await page.click(TEXT);
  await page.keyboard.press("End");
  await page.keyboard.type("s");
  await stored("team/page", "Pages");
  assert.deepEqual((await context.cookies()).filter(({ path }) => !path.startsWith("/weft")), []);
  assert.equal(await page.evaluate(async () => (await navigator.serviceWorker.ready).scope), `${WEFT}/`);
  await isCached(page);
  await page.goto(`${WEFT}/cluster`);
  await page.waitForSelector(`a[href="./?doc=team%2Fpage"]`);
  await context.setOffline(true);
  await page.goto(`${WEFT}/?doc=team%2Fpage`);
  await page.waitForSelector(`${TEXT}[contenteditable=true]:has-text("Pages")`);
  await answer(page, "accept", () => clickSignOut(page));
  await seesNotice(page, "You've signed out.");
  await expectNothingSaved(page, /team|passes/);
  assert.deepEqual(requested.filter((url) => url.startsWith("http") && !url.startsWith(`${WEFT}/`)), []);
  await context.close();
}

async function withoutWebSocketsThePageShowsTheTextAndNamesTheCause() {
  const context = await browser.newContext(), page = await context.newPage();
  weft(["put", WEFT, "agenda", "-"], { input: "First" });
  await page.goto(`${WITHOUT_SOCKETS}/?doc=agenda#k=${keyOf(link)}`);
  await page.waitForSelector("text=blocks WebSockets >> visible=true");
  await page.waitForSelector("#paper >> text=First >> visible=true");
  weft(["put", WEFT, "agenda", "-"], { input: "Second" });
  await page.waitForSelector("#paper >> text=Second >> visible=true");
  await until("the page does not claim to be offline", async () => !/offline/i.test(await page.innerText("body")));
  await until("the node logs it", () => log.includes("websocket_blocked"));
  await context.close();
}

if (folder === undefined) await enterNamespace();
else {
  try {
    await start();
    await run([commandsWorkAndLinksHaveThePath, theClientEditsAndReadsTheHistory,
      thePageStaysBelowItsPathAndWorksOffline, withoutWebSocketsThePageShowsTheTextAndNamesTheCause]);
  } finally {
    await browser?.close();
    await Promise.all(children.map((child) => child.kill() && once(child, "exit")));
  }
}
