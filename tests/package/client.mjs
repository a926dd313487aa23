// SPDX-License-Identifier: MIT
// weft-client as users get it: installed from its archive into an empty project, with React, Vite and webpack.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { launch } from "../browser/support/browser.mjs";
import { Cluster, HOST, until } from "../browser/support/cluster.mjs";
import { run } from "../browser/support/tap.mjs";

const archive = join(dirname(process.env.WEFT_CORE), "../weft-client.tgz");
const tsc = fileURLToPath(new URL("../../src/web/node_modules/typescript/bin/tsc", import.meta.url));
const cluster = await Cluster.start(1), [node] = cluster.nodes;
const browser = await launch();
const folder = await mkdtemp(join(tmpdir(), "weft-project-"));
const project = createRequire(join(folder, "package.json"));
const npm = (...words) =>
  execFileSync("npm", [...words, "--no-audit", "--no-fund", "--loglevel=error"], { cwd: folder });

// StrictMode mounts the component, unmounts it and mounts it again.
const APP = `import { createElement, StrictMode, useEffect, useRef } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "weft-client";
import { bindTextarea } from "weft-client/bindings/textarea";

function Notes({ name }) {
  const area = useRef(null);
  useEffect(() => {
    const doc = globalThis.doc = connect(${JSON.stringify(node.origin)}, name);
    let stop;
    doc.ready.then(() => { stop = bindTextarea(area.current, doc); });
    return () => { stop?.(); doc.destroy(); };
  }, [name]);
  return createElement("textarea", { ref: area });
}
const notes = createElement(Notes, { name: location.hash.slice(1) });
createRoot(document.getElementById("app")).render(createElement(StrictMode, null, notes));
`;
// React 19.2 shows nothing when webpack 5.114 has built it, even without the client.
const PLAIN = `import { connect } from "weft-client";
import { bindTextarea } from "weft-client/bindings/textarea";

const doc = globalThis.doc = connect(${JSON.stringify(node.origin)}, location.hash.slice(1));
const area = document.createElement("textarea");
document.getElementById("app").append(area);
doc.ready.then(() => bindTextarea(area, doc));
`;
const HTML = (script) => `<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">
<div id="app"></div><script type="module" src="${script}"></script>`;

async function thePackageSurvivesInstallingAnotherOne() {
  await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
  await writeFile(join(folder, "index.html"), HTML("/app.js"));
  await writeFile(join(folder, "app.js"), APP);
  npm("install", archive);
  npm("install", "vite@8", "webpack@5", "react@19", "react-dom@19");
}

async function typesCompileWithAnyModuleResolution() {
  await writeFile(join(folder, "types.ts"), `import { connect } from "weft-client";
import { bindTextarea } from "weft-client/bindings/textarea";
import { useWeft, type Saved } from "weft-client/react";
export const stop: () => void = bindTextarea(document.querySelector("textarea")!, connect("/", "notes"));
export const saved = (): Saved => useWeft("notes", { url: "/", author: "Ada" }).saved;\n`);
  for (const [module, moduleResolution] of [["esnext", "bundler"], ["nodenext", "nodenext"]]) {
    const compilerOptions =
      { strict: true, noEmit: true, skipDefaultLibCheck: true, types: [], target: "es2022", module, moduleResolution };
    await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ files: ["types.ts"], compilerOptions }));
    const { stdout } = spawnSync(process.execPath, [tsc], { cwd: folder, encoding: "utf8" });
    assert.equal(stdout, "", moduleResolution);
  }
}

// Somebody opens the page and types; the node has the text, and the past is there as well.
async function use(url, name) {
  const page = await browser.newPage(), errors = [];
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  await page.goto(`${url}#${name}`);
  await page.waitForFunction(() => globalThis.doc?.synced);
  await page.click("textarea");
  await page.keyboard.type(`Hello from ${name}`);
  await until("the node has the text", async () => await node.text(name) === `Hello from ${name}`);
  assert.equal(await page.evaluate(() => doc.history.textAt(doc.version())), `Hello from ${name}`);
  assert.deepEqual(errors, []);
  await page.close();
}

const vite = () => import(join(dirname(project.resolve("vite/package.json")), "dist/node/index.js"));
const quiet = { root: folder, logLevel: "warn", clearScreen: false };

async function aPageWorksOnVitesDevelopmentServer() {
  const server = await (await vite()).createServer({ ...quiet, server: { host: HOST } });
  await server.listen();
  await use(server.resolvedUrls.local[0] ?? server.resolvedUrls.network[0], "development");
  await server.close();
}

async function useBuilt(outDir, name) {
  const server = await (await vite()).preview({ ...quiet, build: { outDir }, preview: { host: HOST } });
  await use(server.resolvedUrls.local[0] ?? server.resolvedUrls.network[0], name);
  await server.close();
}

async function aPageThatViteBuiltWorks() {
  delete process.env.NODE_ENV; // which the development server has set
  await (await vite()).build(quiet);
  await useBuilt("dist", "vite");
}

async function aPageThatWebpackBuiltWorks() {
  await writeFile(join(folder, "plain.js"), PLAIN);
  const config = { mode: "production", context: folder, entry: "./plain.js", output: { path: join(folder, "packed") } };
  const stats = await new Promise((done, fail) =>
    project("webpack")(config, (error, result) => (error ? fail(error) : done(result))));
  assert(!stats.hasErrors(), stats.toString("errors-only"));
  await writeFile(join(folder, "packed/index.html"), HTML("/main.js"));
  await useBuilt("packed", "webpack");
}

await run([
  thePackageSurvivesInstallingAnotherOne,
  typesCompileWithAnyModuleResolution,
  aPageWorksOnVitesDevelopmentServer,
  aPageThatViteBuiltWorks,
  aPageThatWebpackBuiltWorks,
]);
await browser.close();
await cluster.stop();
await rm(folder, { recursive: true });
process.exit(); // Vite leaves esbuild running
