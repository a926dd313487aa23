// SPDX-License-Identifier: MIT
// A test's own page: a module from tests/browser and its npm imports, bundled the same way as in the build.
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { BROWSER, launch, withInputMethod } from "./browser.mjs";
import { HOST } from "./cluster.mjs";

export { BROWSER };

const require = createRequire(new URL("../../../src/web/package.json", import.meta.url));
export const esbuild = require("esbuild");
const here = fileURLToPath(new URL("..", import.meta.url));
const web = fileURLToPath(new URL("../../../src/web", import.meta.url));

// Gives a page of playwright, or a RemotePage.
async function open(url) {
  if (BROWSER === "webkit") return (await import("./webkit.mjs")).open(url);
  const browser = await launch(), page = await (await browser.newContext()).newPage();
  await page.goto(url);
  return Object.assign(await withInputMethod(page), { close: () => browser.close() });
}

// Errors that nobody catches are in the page's `errors`.
const HTML = `<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">
<link rel="stylesheet" href="/test.css">
<script>
  var errors = [];
  addEventListener("error", (event) => errors.push(String(event.error?.stack ?? event.message)));
  addEventListener("unhandledrejection", ({ reason }) => {
    if (reason?.name !== "Canceled") errors.push(String(reason?.stack ?? reason)); // what Monaco stops when it ends
  });
</script>
<body><script type="module" src="/test.js"></script>`;

async function bundle(source) {
  const { outputFiles: [script, style] } = await esbuild.build({
    entryPoints: { test: join(here, source) }, bundle: true, format: "esm", write: false, outdir: "/", charset: "utf8",
    nodePaths: [join(web, "node_modules")], loader: { ".ttf": "dataurl" }, logLevel: "warning",
  });
  return {
    "/": ["text/html", HTML],
    "/test.js": ["text/javascript", script.contents],
    "/test.css": ["text/css", style?.contents ?? ""],
    "/weft_core.wasm": ["application/wasm", await readFile(process.env.WEFT_CORE)],
    "/weft_core_full.wasm": ["application/wasm", await readFile(process.env.WEFT_CORE.replace(".wasm", "_full.wasm"))],
  };
}

/**
 * Opens the page in the browser that WEFT_BROWSER names and waits until its module has set `ready`. The page has these
 * methods of playwright's: evaluate(function, argument), waitForFunction(function, argument), click(selector),
 * keyboard.type(text), keyboard.press("Control+z"), mouse.move(x, y), mouse.click(x, y), close(). But in WebKitGTK it
 * has an input method: compose(text) shows what is composed so far, commit(text) ends the composition with a text.
 */
export async function openPage(source) {
  const files = await bundle(source);
  const server = createServer(({ url }, response) => {
    const [type, content] = files[url] ?? [];
    response.writeHead(type ? 200 : 404, { "Content-Type": type ?? "text/plain" }).end(content);
  }).listen(0, HOST);
  await once(server, "listening");
  server.unref();
  const page = await open(`http://${HOST}:${server.address().port}/`);
  await page.waitForFunction(() => globalThis.ready);
  return page;
}
