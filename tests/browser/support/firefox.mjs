// SPDX-License-Identifier: MIT
// Debian's Firefox, driven over its built-in WebDriver BiDi: https://w3c.github.io/webdriver-bidi/
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { RemotePage } from "./remote_page.mjs";

const { WebSocket } = createRequire(new URL("../../../src/web/package.json", import.meta.url))("ws");

// Starts it with a new profile; gives the process and the address where it listens.
async function start(profile) {
  const child = spawn(process.env.WEFT_FIREFOX ?? "firefox-esr",
    ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0", "--remote-allow-system-access"],
    { stdio: ["ignore", "ignore", "pipe"], env: { ...process.env, HOME: profile } });
  process.once("exit", () => child.kill());
  const address = await new Promise((done, fail) => {
    child.once("error", fail).once("exit", (code) => fail(new Error(`firefox ended with ${code}`)));
    createInterface(child.stderr).on("line", (line) => {
      const [, url] = line.match(/BiDi listening on (ws:\S+)/) ?? [];
      if (url) done(url);
    });
  });
  return { child, address };
}

// Commands over a socket, each answered by a message with its id.
async function connect(address) {
  const socket = new WebSocket(`${address}/session`), waiting = new Map();
  await new Promise((done, fail) => socket.once("open", done).once("error", fail));
  socket.on("message", (data) => {
    const { id, type, result, error, message } = JSON.parse(data);
    if (type === "success") waiting.get(id)?.done(result);
    else if (type === "error") waiting.get(id)?.fail(new Error(`${error}: ${message}`));
    waiting.delete(id);
  });
  let last = 0;
  return (method, params) => new Promise((done, fail) => {
    waiting.set(++last, { done, fail });
    socket.send(JSON.stringify({ id: last, method, params }));
  });
}

// Runs in the browser's own window, which may use its interface for input methods.
function input(text, done) {
  const window = Services.focus.activeWindow;
  const method = window.weftMethod ??=
    Cc["@mozilla.org/text-input-processor;1"].createInstance(Ci.nsITextInputProcessor);
  method.beginInputTransactionForTests(window);
  if (done) return method.commitCompositionWith(text);
  method.setPendingCompositionString(text);
  method.appendClauseToPendingComposition(text.length, method.ATTR_RAW_CLAUSE);
  method.setCaretInPendingComposition(text.length);
  return method.flushPendingComposition();
}

export async function open(url) {
  const profile = await mkdtemp(join(tmpdir(), "weft-firefox-"));
  const { child, address } = await start(profile), send = await connect(address);
  await send("session.new", { capabilities: {} });
  const { context } = await send("browsingContext.create", { type: "window" }); // the first has no focus
  await send("browsingContext.navigate", { context, url, wait: "complete" });
  const { contexts: [own] } = await send("browsingContext.getTree", { "moz:scope": "chrome" });
  const call = async (functionDeclaration, target = context) => {
    const { result, exceptionDetails } = await send("script.callFunction",
      { functionDeclaration, awaitPromise: true, target: { context: target } });
    if (exceptionDetails) throw new Error(exceptionDetails.text);
    return result.value;
  };
  const page = new RemotePage({
    call,
    act: (actions) => send("input.performActions", { context, actions }),
  });
  page.compose = (text) => call(`() => (${input})(${JSON.stringify(text)}, false)`, own.context);
  page.commit = (text) => call(`() => (${input})(${JSON.stringify(text)}, true)`, own.context);
  page.close = async () => {
    child.removeAllListeners("exit");
    const ended = new Promise((done) => child.once("exit", done));
    child.kill();
    await ended;
    await rm(profile, { recursive: true, force: true, maxRetries: 5 });
  };
  return page;
}
