// SPDX-License-Identifier: MIT
// Signs in to the page with Debian's Glewlwyd. It refuses a request without a nonce, and its refresh has no ID token.
// The packages are unpacked into a temporary folder, because installing them would start a service.
import { execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { gunzipSync } from "node:zlib";
import { launch } from "../browser/support/browser.mjs";
import { Cluster, env, HOST, until } from "../browser/support/cluster.mjs";
import { expect, run } from "../browser/support/tap.mjs";

const EDITOR = "#paper [contenteditable=true]";
const ORIGIN = `http://${HOST}:4593`;
const root = mkdtempSync(`${tmpdir()}/weft-glewlwyd-`);
const command = (program, words, input) => execFileSync(program, words, { cwd: root, input, env, stdio: "pipe" });
let browser, cluster, server;

function unpack() {
  const plan = command("apt-get", ["install", "-s", "--reinstall", "--no-install-recommends", "glewlwyd"]).toString();
  const libraries = [...plan.matchAll(/^Inst (lib\S+)/gm)].map(([, name]) => name);
  command("apt-get", ["download", "glewlwyd", "glewlwyd-common", ...libraries]);
  for (const file of readdirSync(root)) command("dpkg", ["-x", file, "."]);
}

async function serve() {
  const documentation = (name) => gunzipSync(readFileSync(`${root}/usr/share/doc/glewlwyd/${name}.gz`)).toString();
  command("python3", ["-c", "import sqlite3, sys; sqlite3.connect('db').executescript(sys.stdin.read())"],
    documentation("database/init.sqlite3.sql"));
  writeFileSync(`${root}/conf`, documentation("glewlwyd.conf.sample")
    .replaceAll('"/usr/', `"${root}/usr/`).replace("/var/cache/glewlwyd/glewlwyd.db", `${root}/db`)
    .replaceAll("localhost", HOST).replace("cookie_secure=1", `cookie_secure=0\nbind_address="${HOST}"`));
  const libraries = readdirSync(`${root}/usr/lib`).map((name) => `${root}/usr/lib/${name}`).join(":");
  server = spawn(`${root}/usr/bin/glewlwyd`, [`--config-file=${root}/conf`],
    { env: { LD_LIBRARY_PATH: libraries }, stdio: "ignore" });
  await until("Glewlwyd answers", () => fetch(`${ORIGIN}/config`).then(({ ok }) => ok, () => false));
}

// Calls Glewlwyd's API with the cookies of a page.
async function call(page, method, path, data) {
  const response = await page.request.fetch(`${ORIGIN}/api/${path}`, { method, data });
  expect(response.ok(), `${path}: ${response.status()} ${await response.text()}`);
}

async function configure() {
  const page = await browser.newPage(), encoding = (type) => ({ type, format: "pem" });
  const keys = generateKeyPairSync("rsa",
    { modulusLength: 2048, publicKeyEncoding: encoding("spki"), privateKeyEncoding: encoding("pkcs8") });
  await call(page, "POST", "auth", { username: "admin", password: "password" });
  await call(page, "POST", "mod/plugin", { module: "oidc", name: "oidc", display_name: "OIDC", parameters: {
    "iss": `${ORIGIN}/api/oidc`, "jwt-type": "rsa", "jwt-key-size": "256", "key": keys.privateKey,
    "cert": keys.publicKey, "jwks-show": true, "access-token-duration": 3600, "refresh-token-duration": 3600,
    "code-duration": 600, "refresh-token-rolling": true, "allow-non-oidc": false, "auth-type-code-enabled": true,
    "auth-type-refresh-enabled": true, "auth-type-id-token-enabled": true, "auth-type-token-enabled": false,
    "auth-type-none-enabled": false, "auth-type-password-enabled": false, "auth-type-client-enabled": false,
    "pkce-allowed": true, "name-claim": "mandatory", "subject-type": "public", "allowed-scope": ["openid"] } });
  await call(page, "POST", "user", { username: "ada", name: "Ada", password: "a password", scope: ["openid"] });
  return async (origin) => {
    await call(page, "POST", "client", { client_id: "weft", name: "weft", confidential: false, scope: [],
      redirect_uri: [`${origin}/`], authorization_type: ["code", "refresh_token"] });
    await page.close();
  };
}

async function someoneSignsInAndSignsInAgainWhenHerTokenExpires() {
  unpack();
  await serve();
  browser = await launch();
  const addClient = await configure();
  cluster = await Cluster.start(1,
    { options: ["--auth-issuer", `${ORIGIN}/api/oidc`, "--auth-client", "weft", "--auth-scopes", "openid"] });
  const [node] = cluster.nodes, weft = (words, input) => command(process.env.WEFT_BINARY, words, input).toString();
  await addClient(node.origin);
  weft(["put", node.data, "plan"], "Ship it");
  const page = await browser.newPage();
  const login = () => page.evaluate(() =>
    JSON.parse(Object.entries(localStorage).find(([key]) => key.endsWith("login"))?.[1] ?? "null")).catch(() => null);
  // Ada has a session at Glewlwyd, and has allowed weft. So its own page would only offer to continue.
  await call(page, "POST", "auth", { username: "ada", password: "a password" });
  await call(page, "PUT", "auth/grant/weft", { scope: "openid" });
  await page.route(/oidc\/auth\?(?!.*g_continue)/, (route) =>
    route.fulfill({ status: 302, headers: { Location: `${route.request().url()}&g_continue` } }));
  await page.goto(`${node.origin}/?doc=plan`);
  const { id } = await until("she is signed in", login, 60000);
  // The page that got the code loads itself again, which would interrupt the next visit.
  await page.waitForFunction(() => !performance.getEntriesByType("navigation")[0].name.includes("code="));
  weft(["access", "grant", node.data, JSON.parse(Buffer.from(id.split(".")[1], "base64url")).sub, "write", "plan"]);
  await page.goto(`${node.origin}/?doc=plan`);
  await page.waitForSelector("#people .you[aria-label='You: Ada']");

  await page.evaluate(() => {
    const key = Object.keys(localStorage).find((each) => each.endsWith("login"));
    localStorage.setItem(key, JSON.stringify({ ...JSON.parse(localStorage.getItem(key)), until: 0 }));
  });
  await page.context().clearCookies({ name: /^weft/ });
  await page.reload();
  await until("she has a new token", async () => (await login())?.until > 0, 60000);
  await page.click(EDITOR);
  await page.keyboard.press("Control+End");
  await page.keyboard.type("!");
  await until("her edit is saved", () => weft(["cat", node.data, "plan"]) === "Ship it!");
}

try {
  await run([someoneSignsInAndSignsInAgainWhenHerTokenExpires], { eachMs: 300000 });
} finally {
  await browser?.close();
  await cluster?.stop();
  if (server?.kill()) await once(server, "exit");
  rmSync(root, { recursive: true });
}
