// SPDX-License-Identifier: MIT
// Checks that programs compile against src/web/client/index.d.ts, and that it matches the real exports.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

import * as client from "../../src/web/client/index.js";
import { run } from "../browser/support/tap.mjs";
import { IDBFactory, modules, WebSocket } from "./support.mjs";

const ts = createRequire(new URL("../../src/web/package.json", import.meta.url))("typescript");
const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const types = path("../../src/web/client/index.d.ts"), user = path("types.ts");
const listTypes = path("../../src/web/client/list.d.ts");

// As `tsc --noEmit --strict`.
const program = ts.createProgram([user, types, listTypes], { noEmit: true, strict: true, noUnusedLocals: true,
  types: [], target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.NodeNext,
  lib: ["lib.es2022.d.ts", "lib.dom.d.ts"],
  skipDefaultLibCheck: true });
const checker = program.getTypeChecker();
const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(types)));
const typeOf = (name) => checker.getDeclaredTypeOfSymbol(exported.find((symbol) => symbol.name === name));

function aProgramThatUsesAllNamesCompiles() {
  const errors = ts.getPreEmitDiagnostics(program);
  assert.equal(errors.length, 0, ts.formatDiagnostics(errors,
    { getCanonicalFileName: (name) => name, getCurrentDirectory: () => path("../.."), getNewLine: () => "\n" }));
  const used = program.getSourceFile(user).statements.find(ts.isImportDeclaration).importClause.namedBindings.elements;
  assert.deepEqual(used.map(({ name }) => name.text).sort(), exported.map(({ name }) => name).sort());
}

function theTypesMatchTheExportsExactly() {
  const values = exported.filter(({ flags }) => flags & ts.SymbolFlags.Value).map(({ name }) => name);
  assert.deepEqual(values.sort(), Object.keys(client).sort());
}

// What a value lacks of the members that its type names, and theirs.
function missing(type, value, at) {
  return type.getProperties().flatMap((member) => {
    const where = `${at}.${member.name}`;
    if (!(member.name in value)) return member.flags & ts.SymbolFlags.Optional ? [] : [where];
    const inner = checker.getTypeOfSymbol(member);
    const ours = inner.symbol?.declarations?.[0].getSourceFile().fileName === types;
    return ours && inner.getCallSignatures().length === 0 ? missing(inner, value[member.name], where) : [];
  });
}

async function theBindingTypesCompileAndMatchTheirExports() {
  const names = ["codemirror", "monaco", "textarea", "prosemirror", "tiptap", "react"]
    .map((name) => path(`../../src/web/bindings/${name}.d.ts`));
  const bindings = ts.createProgram(names, { noEmit: true, strict: true, types: [], target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler, skipDefaultLibCheck: true,
    lib: ["lib.es2022.d.ts", "lib.dom.d.ts"], paths: { "weft-client": [types] } });
  const errors = names.flatMap((name) => ts.getPreEmitDiagnostics(bindings, bindings.getSourceFile(name)));
  assert.deepEqual(errors.map(({ messageText }) => messageText), []);
  const ofBindings = bindings.getTypeChecker();
  for (const name of names.filter((each) => !each.endsWith("react.d.ts"))) { // React is not here
    const values = ofBindings.getExportsOfModule(ofBindings.getSymbolAtLocation(bindings.getSourceFile(name)))
      .filter(({ flags }) => flags & ts.SymbolFlags.Value).map((symbol) => symbol.name);
    assert.deepEqual(values.sort(), Object.keys(await import(name.replace(".d.ts", ".js"))), name);
  }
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

await run([
  aProgramThatUsesAllNamesCompiles, theTypesMatchTheExportsExactly,
  theBindingTypesCompileAndMatchTheirExports, declaredMembersOfDocumentsAndStoragesExist,
]);
