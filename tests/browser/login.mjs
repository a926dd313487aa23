// SPDX-License-Identifier: MIT
// The editor with a company login. The test runs its own OpenID issuer in place of Keycloak.
import { createHash, generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { createServer } from "node:http";
import { launch, there } from "./support/browser.mjs";
import { Cluster, HOST, sleep, until } from "./support/cluster.mjs";
import { expect, run } from "./support/tap.mjs";

const LIFE_S = 6; // of a token, until the test has seen one renewed

// Signs in whoever comes, as the person of `who`.
class Issuer {
  constructor() {
    Object.assign(this, { codes: new Map(), asked: 0, renewed: 0, who: { sub: "17", name: "Ada" } });
    this.keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
    this.server = createServer((request, response) => this.respond(request, response).catch((error) => {
      response.writeHead(500).end(String(error));
    }));
  }

  start() {
    return new Promise((done) => this.server.listen(0, HOST, () => {
      this.url = `http://${HOST}:${this.server.address().port}/realms/acme`;
      done();
    }));
  }

  token() {
    const now = Math.floor(Date.now() / 1000), life = this.renewed > 0 ? 3600 : LIFE_S;
    const encode = (part) => Buffer.from(JSON.stringify(part)).toString("base64url");
    const text = [{ alg: "RS256", kid: "one" }, { iss: this.url, aud: "weft", iat: now, exp: now + life,
      weft: { "*": "manage" }, ...this.who }].map(encode).join(".");
    return `${text}.${sign("sha256", Buffer.from(text), this.keys.privateKey).toString("base64url")}`;
  }

  async respond(request, response) {
    const { pathname, searchParams: query } = new URL(request.url, this.url);
    const sendJson = (status, body) => response.writeHead(status, { "Content-Type": "application/json",
      "Access-Control-Allow-Origin": request.headers.origin ?? "*" }).end(JSON.stringify(body));
    if (pathname.endsWith("/openid-configuration"))
      sendJson(200, { issuer: this.url, jwks_uri: `${this.url}/keys`,
        authorization_endpoint: `${this.url}/auth?theme=acme`,
        token_endpoint: `${this.url}/token`, end_session_endpoint: `${this.url}/logout` });
    else if (pathname.endsWith("/keys"))
      sendJson(200, { keys: [{ ...this.keys.publicKey.export({ format: "jwk" }), kid: "one", use: "sig" }] });
    else if (pathname.endsWith("/logout")) sendJson(200, "Goodbye");
    else if (pathname.endsWith("/auth")) {
      const back = new URL(query.get("redirect_uri")), code = randomUUID();
      this.asked++;
      this.codes.set(code, query.get("code_challenge"));
      back.search = new URLSearchParams(this.who ? { code, state: query.get("state") }
        : { error: "access_denied", error_description: "Your account is locked.", state: query.get("state") });
      response.writeHead(302, { Location: back.href }).end();
    } else {
      const fields = new URLSearchParams(Buffer.concat(await request.toArray()).toString());
      const hash = createHash("sha256").update(fields.get("code_verifier") ?? "").digest("base64url");
      const first = this.codes.get(fields.get("code")) === hash && this.codes.delete(fields.get("code"));
      if (!first && fields.get("refresh_token") !== "again") return void sendJson(400, { error: "invalid_grant" });
      this.renewed += !first;
      sendJson(200, { id_token: this.token(), refresh_token: "again" });
    }
  }
}

async function peopleSignInWithTheirAccountAndStaySignedIn() {
  const issuer = new Issuer();
  await issuer.start();
  const cluster = await Cluster.start(1, { options: ["--auth-issuer", issuer.url, "--auth-client", "weft"] });
  const browser = await launch(), [node] = cluster.nodes, address = `${node.origin}/?doc=plan`;
  const put = (text) => fetch(`${node.origin}/v1/docs/plan`, { method: "PUT", body: text,
    headers: { Authorization: `Bearer ${issuer.token()}` } });
  try {
    await until("the node has the keys", async () => (await put("Ship it")).ok);
    const page = await browser.newPage();
    await page.goto(address);
    await page.waitForSelector("text=Ship it");
    expect(page.url() === address, `she is at ${page.url()}`);
    await page.locator("[contenteditable=true]").click();
    await page.keyboard.press("Control+End");
    await page.keyboard.type(" today");
    const read = async () => (await fetch(`${node.origin}/v1/docs/plan`,
      { headers: { Authorization: `Bearer ${issuer.token()}` } })).text();
    await until("it is saved", async () => await read() === "Ship it today");
    await until("her token is renewed", () => issuer.renewed > 0);
    await page.keyboard.type("!");
    await until("she is still signed in", async () => await read() === "Ship it today!");
    expect(issuer.asked === 1, `the login was opened ${issuer.asked} times`);

    expect(await page.getAttribute("#people .you", "aria-label") === "You: Ada", "she has another name in the text");
    const linked = page.waitForResponse(/links$/);
    await page.click("#share");
    const [, key] = (await (await linked).json()).url.split("#k=");
    const { pass } = await (await fetch(`${node.origin}/v1/pass`, { method: "POST", body: key })).json();
    const comesIn = async () => (await fetch(`${node.origin}/v1/docs/plan`,
      { headers: { Authorization: `Bearer ${pass}` } })).ok;
    expect(await comesIn(), "her link is of no use");
    const guest = await browser.newPage();
    await guest.route("**/v1/pass", (route) => sleep(500).then(() => route.continue())); // after what is preloaded
    await guest.goto(`${address}#k=${key}`);
    await guest.waitForSelector("[contenteditable=true]");
    expect(issuer.asked === 1, "a guest was sent to the login");
    await guest.close();
    await page.click("#share_stop");
    await page.click("#unsharing_do");
    await page.waitForSelector("text=Sharing is off");
    expect(!await comesIn(), "her link still works");

    await page.goto(`${node.origin}/?doc=*`);
    await page.waitForSelector("[contenteditable=true]");
    await page.click("#share");
    await page.waitForSelector("#share_wrong:has-text('ends in an asterisk'), #share_view:enabled");
    expect(await page.isDisabled("#share_view"), "she would share all documents");

    const followed = page.waitForResponse(/v1\/changes/);
    await page.goto(node.origin);
    expect(!(await followed).url().includes("pass="), "proxies would log her token");
    expect((await followed).ok(), "the list does not follow changes");
    await page.goto(address);
    await page.waitForSelector("[contenteditable=true]");

    await page.click("#menu");
    expect(await page.textContent("#signed_in span") === "Signed in as Ada", "the menu says who she is");
    await page.click("#sign_out");
    await page.waitForSelector("text=Goodbye");
    issuer.who = { sub: "18" }; // some logins give no name
    await page.goto(address);
    await page.waitForSelector("[contenteditable=true]");
    await page.click("#menu");
    expect(await page.isVisible("#sign_out"), "somebody without a name can't sign out");
    await page.click("#sign_out");
    await page.waitForSelector("text=Goodbye");
    issuer.who = null;
    await page.goto(address);
    await page.waitForSelector("text=Your account is locked.");
    expect(issuer.asked === 3, `the login was opened ${issuer.asked} times instead of 3`);
    expect(!/Ship it/.test(await page.textContent("body")), "the text is still there");
  } finally {
    await browser.close();
    await cluster.stop();
    issuer.server.close();
  }
}

await run([peopleSignInWithTheirAccountAndStaySignedIn], { skip: there() ? null : "no chromium" });
