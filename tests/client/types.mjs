// SPDX-License-Identifier: MIT
// Checks that programs compile against the npm package's generated types, and that these are complete and public.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import * as client from "../../src/web/client/index.js";
import { run } from "../browser/support/tap.mjs";
import { IDBFactory, modules, WebSocket } from "./support.mjs";

const require = createRequire(new URL("../../src/web/package.json", import.meta.url));
const { API, SignatureKind, SymbolFlags } = require("typescript/sync"), { SyntaxKind } = require("typescript/ast");
const ts = new API();
const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const folder = join(dirname(process.env.WEFT_CORE), "../weft-client");
const types = join(folder, "index.d.ts"), listTypes = join(folder, "list.d.ts"), user = path("types.ts");
// A package that is found through `paths` loses its `exports`, and only they name Monaco's types.
const paths = { "weft-client": [types], "*": [path("../../src/web/node_modules/*")],
  "monaco-editor": [path("../../src/web/node_modules/monaco-editor/esm/vs/index.d.ts")] };

// As `tsc --noEmit --strict`.
function compile(files, more) {
  const compilerOptions = { noEmit: true, strict: true, types: [], target: "es2022", lib: ["es2022", "dom"], paths };
  const { options, errors } = ts.parseJsonConfigFileContent({ files, compilerOptions: { ...compilerOptions, ...more } },
    { configDirectory: path(".") });
  assert.deepEqual(errors, []);
  return ts.createProgram(files, options);
}

const describe = (errors) => errors.map(({ fileName, text }) => `${fileName}: ${text}`);
const program = compile([user, types, listTypes],
  { noUnusedLocals: true, module: "nodenext", skipDefaultLibCheck: true });
const { checker } = program.getProject();
const index = checker.getSymbolAtLocation(program.getSourceFile(types)), exported = checker.getExportsOfModule(index);
const typeOf = (name) => checker.getDeclaredTypeOfSymbol(exported.find((symbol) => symbol.name === name));

function aProgramThatUsesAllNamesCompiles() {
  assert.deepEqual(describe([...program.getProgramDiagnostics(), ...program.getSyntacticDiagnostics(),
    ...program.getGlobalDiagnostics(), ...program.getSemanticDiagnostics()]), []);
  const { importClause } = program.getSourceFile(user).statements.find((statement) => statement.importClause);
  const used = [...importClause.namedBindings.elements];
  assert.deepEqual(used.map(({ name }) => name.text).sort(), exported.map(({ name }) => name).sort());
}

function theTypesMatchTheExportsExactly() {
  const values = checker.getPropertiesOfType(checker.getTypeOfSymbol(index)).map(({ name }) => name);
  assert.deepEqual(values.sort(), Object.keys(client).sort());
}

// What a value lacks of the members that its type names, and theirs.
function missing(type, value, at) {
  return type.getProperties().flatMap((member) => {
    const where = `${at}.${member.name}`;
    if (!(member.name in value)) return member.flags & SymbolFlags.Optional ? [] : [where];
    const inner = checker.getTypeOfSymbol(member);
    const ours = inner.getSymbol()?.declarations[0]?.resolve().getSourceFile().fileName.startsWith(folder);
    const isCallable = checker.getSignaturesOfType(inner, SignatureKind.Call).length > 0;
    return ours && !isCallable ? missing(inner, value[member.name], where) : [];
  });
}

const BINDINGS = ["codemirror", "kit", "monaco", "textarea", "prosemirror", "tiptap", "react"];
const OTHERS = ["list", "saved", ...BINDINGS.map((name) => `bindings/${name}`)];
const whole = compile(OTHERS.map((name) => join(folder, `${name}.d.ts`)),
  { module: "esnext", moduleResolution: "bundler" });
const ourFiles = whole.getSourceFileNames()
  .flatMap((name) => (name.startsWith(folder) ? whole.getSourceFile(name) : []));
assert(ourFiles.length > OTHERS.length);

async function theBindingTypesCompileAndMatchTheirExports() {
  assert.deepEqual(describe(whole.getSemanticDiagnostics(ourFiles.map(({ fileName }) => fileName))), []);
  const ofBindings = whole.getProject().checker;
  for (const name of BINDINGS.filter((each) => each !== "react")) { // React is not here
    const module = ofBindings.getSymbolAtLocation(whole.getSourceFile(join(folder, `bindings/${name}.d.ts`)));
    const values = ofBindings.getPropertiesOfType(ofBindings.getTypeOfSymbol(module)).map((symbol) => symbol.name);
    assert.deepEqual(values.sort(), Object.keys(await import(`../../src/web/bindings/${name}.js`)), name);
  }
}

// A copy of the client would have its own sockets and its own core, which it could not find.
function noBindingContainsTheClient() {
  const source = (name) => readFileSync(join(folder, `${name}.js`), "utf8");
  assert.match(source("client"), /function connect\(/);
  assert.deepEqual(BINDINGS.filter((name) => /function connect\(/.test(source(`bindings/${name}`))), []);
}

function nothingIsOfTypeAny() {
  const found = [];
  const visit = (node) => {
    if (node.kind === SyntaxKind.AnyKeyword)
      found.push(`${node.getSourceFile().fileName}: ${node.parent.getText()}`);
    node.forEachChild(visit);
  };
  ourFiles.forEach(visit);
  assert.deepEqual(found, []);
}

function internalsAreLeftOut() {
  const inner = ourFiles.filter(({ fileName }) => /\/(replication|session|room|notes|binding)\.d\.ts$/.test(fileName));
  assert.deepEqual(inner.map(({ fileName }) => fileName), []);
  for (const name of ["emit", "editElsewhere", "sessionFailed"])
    assert(!typeOf("WeftDocument").getProperty(name), name);
}

async function declaredMembersOfDocumentsAndStoragesExist() {
  const memory = new client.MemoryStore(), indexed = await client.IndexedDBStore.open({ factory: new IDBFactory() });
  const document = client.connect("http://localhost:1", "a", { WebSocket, modules, storage: memory, connect: false,
    rich: true });
  await document.ready;
  assert.deepEqual([...missing(typeOf("WeftDocument"), document, "document"),
    ...missing(typeOf("Storage"), memory, "memory"), ...missing(typeOf("Storage"), indexed, "indexed"),
    ...missing(typeOf("WeftError"), new client.WeftError({ reason: "none" }), "error")], []);
  await document.destroy();
  indexed.close();
}

function typesKeepTheirDescriptions() {
  const text = readFileSync(join(folder, "types/client/types.d.ts"), "utf8");
  assert.match(text, /around it\.\s+\*\/\nexport type Cursor /);
}

function thePackageHasItsLicence() {
  assert.deepEqual(readFileSync(join(folder, "LICENSE")), readFileSync(path("../../LICENSE")));
}

await run([
  aProgramThatUsesAllNamesCompiles, theTypesMatchTheExportsExactly,
  theBindingTypesCompileAndMatchTheirExports, noBindingContainsTheClient, nothingIsOfTypeAny, internalsAreLeftOut,
  declaredMembersOfDocumentsAndStoragesExist, typesKeepTheirDescriptions, thePackageHasItsLicence,
]);
ts.close();
