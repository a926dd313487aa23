#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Generates the type declarations of the npm package from the JSDoc in the source:
//
//     declarations.mjs OUTPUT.tar OUTPUT.d
//
// The archive has a declaration file for each module of the package, and below types/ the files that those refer to.
// Whatever is marked @internal is left out, and so are the files that only such parts need. ./dev lint reports type
// errors; this does not.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { API } from "typescript/sync";

const web = dirname(fileURLToPath(import.meta.url));
const [archivePath, depfilePath] = process.argv.slice(2);
const folder = archivePath.replace(/\.tar$/, "");
const configPath = join(web, "tsconfig.json");

// The package's modules, each with the sources of its types.
const MODULES = {
  index: ["client/index.js"],
  list: ["client/list.js"],
  saved: ["client/saved.js"],
  "bindings/codemirror": ["bindings/codemirror.js"],
  "bindings/kit": ["bindings/kit.js"],
  "bindings/monaco": ["bindings/monaco.js"],
  "bindings/prosemirror": ["bindings/prosemirror.js"],
  "bindings/react": ["bindings/react.js"],
  "bindings/textarea": ["bindings/textarea.js"],
  "bindings/tiptap": ["bindings/tiptap.js", "bindings/tiptap_commands.d.ts"],
};

const ts = new API({ cwd: web });
const { options } = ts.parseConfigFile(configPath);
const roots = [...Object.values(MODULES).flat(), "environment.d.ts"].map((source) => join(web, source));
const program = ts.createProgram(roots, { ...options, noEmit: false, declaration: true, emitDeclarationOnly: true });

/**
 * tsc leaves the sentences above a typedef in their comment. This copies them to the type that it has become.
 * @param {string} text
 */
function describeTypes(text) {
  for (const comment of text.match(/\/\*\*.*?\*\//gs) ?? []) {
    const [, sentences, name] = /^\/\*\*\n([^@]+\n) \* @typedef \{.*?\} (\w+)[^{}\n]*\n/s.exec(comment) ?? [];
    if (name)
      text = text.replace(new RegExp(`^export type ${name}\\b`, "m"), (type) => `/**\n${sentences} */\n${type}`);
  }
  return text;
}

// Returns the public declarations of a source. tsc strips internal parts only from TypeScript, hence two passes.
function declare(source) {
  if (source.endsWith(".d.ts")) return readFileSync(join(web, source), "utf8");
  const { diagnostics, outputFiles } = program.getDeclarationEmit([join(web, source)]);
  const [{ text: all = "" } = {}] = outputFiles.values();
  if (all === "") throw new Error(`${source}: ${diagnostics.map(({ text }) => text).join("\n")}`);
  // Each @typedef has become a type with the same documentation, and #private would make classes impossible to fake.
  const plain = describeTypes(all)
    .replace(/\/\*\*((?!\*\/).)*@(typedef|import)\b.*?\*\//gs, "")
    .replaceAll("#private;", "");
  const { outputText } = ts.transpileDeclaration(plain, { compilerOptions: { stripInternal: true } });
  return outputText.replaceAll("<ArrayBufferLike>", ""); // it is the default, and TypeScript before 5.7 rejects it
}

function write(path, text) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

rmSync(folder, { recursive: true, force: true });
const sources = new Set(Object.values(MODULES).flat());
for (const source of sources) {
  const text = declare(source);
  write(join("types", source.replace(/\.js$/, ".d.ts")), text);
  for (const [, path] of text.matchAll(/\b(?:from |import ?\(?)["'](\.[^"']+)/g))
    sources.add(join(dirname(source), path));
}
for (const [name, ofModule] of Object.entries(MODULES)) {
  const paths = ofModule.map((source) => relative(dirname(name), join("types", source.replace(/\.d\.ts$/, ".js"))));
  write(`${name}.d.ts`, paths.map((path) => `export * from "${path.replace(/^(?!\.)/, "./")}";\n`).join(""));
}
execFileSync("tar", ["-C", folder, "-cf", resolve(archivePath), "."]);

/** @type {string[]} */
const inputs = program.getSourceFileNames().filter((path) => path.startsWith(web) && !path.includes("/node_modules/"));
ts.close();
inputs.push(configPath, join(web, "package-lock.json"));
writeFileSync(depfilePath, `${archivePath}: ${inputs.map((path) => path.replaceAll(" ", "\\ ")).join(" ")}\n`);
