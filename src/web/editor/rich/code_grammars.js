// SPDX-License-Identifier: MIT
// Splits code into tokens, with highlight.js. It is loaded on first use.
import bash from "highlight.js/lib/languages/bash";
import c from "highlight.js/lib/languages/c";
import csharp from "highlight.js/lib/languages/csharp";
import stockCss from "highlight.js/lib/languages/css";
import diff from "highlight.js/lib/languages/diff";
import go from "highlight.js/lib/languages/go";
import ini from "highlight.js/lib/languages/ini";
import java from "highlight.js/lib/languages/java";
import javascript from "highlight.js/lib/languages/javascript";
import json from "highlight.js/lib/languages/json";
import kotlin from "highlight.js/lib/languages/kotlin";
import php from "highlight.js/lib/languages/php";
import python from "highlight.js/lib/languages/python";
import ruby from "highlight.js/lib/languages/ruby";
import rust from "highlight.js/lib/languages/rust";
import sql from "highlight.js/lib/languages/sql";
import swift from "highlight.js/lib/languages/swift";
import typescript from "highlight.js/lib/languages/typescript";
import xml from "highlight.js/lib/languages/xml";
import yaml from "highlight.js/lib/languages/yaml";
import { createLowlight } from "lowlight";

/** @import { Node } from "@tiptap/pm/model" */

/** @typedef {{ from: number, to: number, kind: string }} Token kind: a class of highlight.js */

const LENGTH_MAX = 20000; // longer code stays plain, because each edit colours all of it again
const GUESSED_FROM = 2000; // characters
const RELEVANCE_MIN = 4; // below this, a guess is mostly wrong

// highlight.js 11.13 counts each number as a sign of CSS, so it would take most JSON for that.
function css(hljs) {
  const grammar = stockCss(hljs);
  for (const mode of grammar.contains ?? []) if (mode.scope === "number") mode.relevance = 0;
  return grammar;
}

// Only the most common languages are guessed, because each further one makes a wrong guess more likely.
const COMMON = { bash, c, css, go, java, javascript, json, python, rust, sql, typescript, xml, yaml };
const lowlight = createLowlight({ ...COMMON, csharp, diff, ini, kotlin, php, ruby, swift });
lowlight.registerAlias({ c: ["cpp", "c++"], bash: ["shell", "console"] });

/** @type {WeakMap<Node, Token[]>} */
const known = new WeakMap();

function guessLanguage(code) {
  const { language, relevance = 0 } =
    lowlight.highlightAuto(code.slice(0, GUESSED_FROM), { subset: Object.keys(COMMON) }).data ?? {};
  return relevance >= RELEVANCE_MIN ? language : undefined;
}

function tokenize({ attrs, textContent: code }) {
  if (code.length > LENGTH_MAX) return [];
  const language =
    String(attrs.language ?? "")
      .toLowerCase()
      .split(/[\s,{]/)[0] || guessLanguage(code);
  if (!language || !lowlight.registered(language)) return [];
  const tokens = [];
  let at = 0;
  const visit = (node, outer) => {
    if (node.type !== "text") {
      for (const child of node.children) visit(child, node.properties?.className[0] ?? outer);
      return;
    }
    if (outer) tokens.push({ from: at, to: at + node.value.length, kind: outer });
    at += node.value.length;
  };
  visit(lowlight.highlight(language, code), "");
  return tokens;
}

/**
 * Returns the tokens of a code block. If it names no language, that is guessed.
 * @param {Node} block
 * @returns {Token[]}
 */
export function tokensOf(block) {
  const tokens = known.get(block) ?? tokenize(block);
  known.set(block, tokens);
  return tokens;
}
