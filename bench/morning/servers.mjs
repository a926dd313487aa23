// SPDX-License-Identifier: MIT
// Starts servers on loopback addresses, fills them, and reads what they use. They end with this process.
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Browser, PORT } from "./browser.mjs";
import { documentsOf, grantsOf, Login, times } from "./company.mjs";

const PATIENCE_MS = 600000;
const HOCUSPOCUS = fileURLToPath(new URL("../serve/peers/hocuspocus_morning.mjs", import.meta.url));

/** Returns one of this process's own loopback addresses. */
export const addressOf = (number) => `127.${64 + ((process.pid >> 8) & 31)}.${process.pid & 255}.${number}`;
export const login = new Login(`http://${addressOf(9)}:${PORT}`);

const folder = fs.mkdtempSync(`${tmpdir()}/weft-morning-`);
// A node refuses variables that it does not know.
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("WEFT_")));
const execute = (program, line) => String(execFileSync(program, line.split(" "), { cwd: folder, env, stdio: "pipe" }));
const children = [];

process.on("exit", () => {
  for (const child of children) child.kill("SIGKILL");
  fs.rmSync(folder, { recursive: true, maxRetries: 5 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
execute("openssl", "req -x509 -newkey rsa:2048 -nodes -subj /CN=docs -keyout tls.key -out tls.crt");
fs.writeFileSync(`${folder}/cluster.key`, randomBytes(32).toString("hex"), { mode: 0o600 });
fs.writeFileSync(`${folder}/jwks.json`, JSON.stringify(login.jwks));

class Server {
  host;
  #command;
  #child;
  #log = "";

  constructor(host, command) {
    this.host = host;
    this.#command = command;
  }

  async start() {
    const [program, ...words] = this.#command;
    this.#child = spawn(program, words, { cwd: folder, env, stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr.on("data", (text) => (this.#log = (this.#log + text).slice(-2000)));
    children.push(this.#child);
    await this.waitFor("GET /readyz");
    return this;
  }

  /** Repeats a request until it gets a complete answer. */
  async waitFor(line, token) {
    const browser = new Browser(this.host);
    for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(100)) {
      this.#checkRunning();
      const response = await browser.request(line, { token });
      if (response?.status === 200 && !response.text().includes('"incomplete"')) return browser.close();
    }
    throw new Error(`${line} got no answer in time:\n${this.#log}`);
  }

  #checkRunning() {
    if (this.#child.exitCode !== null || this.#child.signalCode) throw new Error(`a server has ended:\n${this.#log}`);
  }

  async stop(signal = "SIGTERM") {
    this.#checkRunning();
    this.#child.kill(signal);
    await once(this.#child, "exit");
  }

  /** Returns the processor time of all threads and of the main one, the memory without files, and the descriptors. */
  usage() {
    this.#checkRunning();
    const { pid } = this.#child;
    const read = (path) => fs.readFileSync(`/proc/${pid}/${path}`, "utf8");
    const cpuMs = (path) =>
      read(path).split(") ")[1].split(" ", 13).slice(11).reduce((ms, ticks) => ms + 10 * ticks, 0);
    return {
      cpuMs: cpuMs("stat"),
      mainMs: cpuMs(`task/${pid}/stat`),
      bytes: 1024 * /RssAnon:\s+(\d+)/.exec(read("status"))[1],
      descriptors: fs.readdirSync(`/proc/${pid}/fd`).length,
      descriptorsMax: Number(/open files\s+(\d+)/.exec(read("limits"))[1]),
    };
  }
}

export class WeftNode extends Server {
  #binary;
  #data;

  /** Nodes with the same number have the same address and data. */
  constructor(binary, number, options = []) {
    const host = addressOf(number);
    super(host, [binary, "serve", "--data", host, "--node", `node-${number}`, "--listen", `${host}:${PORT}`,
      "--gossip", `tcp://${host}:9339`, "--admin", `${host}:9340`, "--cluster-key", "cluster.key",
      "--tls-cert", "tls.crt", "--tls-key", "tls.key",
      "--auth-issuer", login.issuer, "--auth-client", "weft", "--auth-jwks", "jwks.json", ...options]);
    this.#binary = binary;
    this.#data = `./${host}`;
  }

  /** Stores the grants and documents of a company with so many people. */
  async fill(people) {
    const [, manager] = execute(this.#binary, `link ${this.#data} * manage`).trim().split("#k=");
    await this.#sendAll(grantsOf(people), (grant) =>
      ["POST /v1/access/grant", { token: manager, body: JSON.stringify(grant) }]);
    await this.#sendAll(documentsOf(people), ({ name, author, content, ...attrs }) =>
      [`PUT /v1/docs/${encodeURIComponent(name)}`, { token: login.tokenOf(author),
        headers: "Content-Type: application/vnd.weft.rich+json\r\n",
        body: JSON.stringify({ type: "doc", attrs, content }) }]);
    await this.waitForIndex();
  }

  waitForIndex() {
    return this.waitFor("GET /v1/folders", login.tokenOf(0));
  }

  async #sendAll(items, requestOf) {
    const browser = new Browser(this.host);
    await Promise.all(times(32, async () => {
      while (items.length > 0) {
        const [line, options] = requestOf(items.pop());
        const response = await browser.request(line, options);
        if (!(response?.status < 300)) throw new Error(`${line} failed: ${response?.text()}`);
      }
    }));
    browser.close();
  }
}

/** Starts Hocuspocus with the documents of a company with so many people. */
export function startHocuspocus(people) {
  execFileSync(process.execPath, [HOCUSPOCUS, "fill", people], { cwd: folder });
  return new Server(addressOf(8), [process.execPath, HOCUSPOCUS, addressOf(8), PORT]).start();
}
