// SPDX-License-Identifier: MIT
// The page's Markdown dialect: GitHub's, minus the parts that surprise people who write notes. Dashes below a paragraph
// make a rule, not a heading. Indented text stays text, and HTML is shown as typed.
import { markdownLanguage } from "@codemirror/lang-markdown";
import { Language } from "@codemirror/language";
import { TreeFragment } from "@lezer/common";
import { ADDRESS } from "./drawn.js";

const LEFT_OUT = ["SetextHeading", "IndentedCode", "HTMLBlock", "HTMLTag", "Subscript", "Superscript", "Emoji",
  "Autolink"];
const PARAGRAPH = 2000; // characters; a paragraph is at most twice this long
const LINES = 4000; // characters to search for three line ends
const LINE_MAX = 10000; // characters
const DEPTH_MAX = 50; // of nested quotes and lists
const FAR = 2 ** 31 - 1; // a position far from the start
const H = "h".charCodeAt(0);

// Produces the library's URL node, but detects URLs the same way as the first frame.
const address = { name: "Address", parse(context, next, at) {
  ADDRESS.lastIndex = at - context.offset;
  if (next !== H || /\w/.test(context.text[ADDRESS.lastIndex - 1] ?? "")) return -1;
  const found = ADDRESS.exec(context.text);
  return found === null ? -1 : context.addElement(context.elt("URL", at, at + found[0].length));
} };

// A line this long is data, and a line nested this deep is a mistake, so both are shown as typed. Browsers would take
// minutes to render some of them.
const data = { name: "Data", before: "Blockquote", parse(context, line) {
  if (line.text.length < LINE_MAX && context.depth < DEPTH_MAX) return false;
  const from = context.lineStart + line.pos;
  context.addElement(context.elt("Paragraph", from, context.lineStart + line.text.length));
  context.nextLine();
  return true;
}, endLeaf: (context, line) => line.text.length >= LINE_MAX };

// The editor reparses a whole paragraph on each key, so a long one is split into several. The splits are at fixed
// offsets, so the others stay in place when one part grows. `rows` is set by the library's table parser.
const short = { name: "Short", endLeaf: ({ lineStart }, line, { start, parsers }) =>
  lineStart > PARAGRAPH * (Math.trunc(start / PARAGRAPH) + 2) && !parsers.some(({ rows }) => rows) };

// The library reparses from the last empty line before a change, which is far away in a long list. Blocks that end two
// whole lines before the change can be reused, since no block looks further ahead.
function nearer(fragment, input) {
  const { from, to, tree, offset, openStart, openEnd } = fragment;
  const before = input.read(Math.max(from, to - LINES), to);
  let end = before.length;
  for (let lines = 0; lines < 3 && end > 0; lines++) end = before.lastIndexOf("\n", end - 1);
  return !openEnd || end <= 0 ? fragment
    : new TreeFragment(from, to - before.length + end, tree, offset, openStart, false);
}

// Makes a parser reuse unchanged blocks in whole groups. Otherwise it visits nearly every block of a long text on each
// key.
const quick = (slow) => Object.assign(Object.create(slow), { createParse(input, fragments, ranges) {
  const parse = slow.createParse(input, fragments.map((each) => nearer(each, input)), ranges);
  const { fragments: kept } = parse, take = kept?.takeNodes;
  if (take) kept.takeNodes = (context) => take.call(kept, Object.create(context, { lineStart: { value: FAR } }));
  return parse;
} });

const whole = markdownLanguage.parser.configure({ remove: LEFT_OUT, parseInline: [address], parseBlock: [data] });
export const parser = quick(whole);
export const language =
  new Language(markdownLanguage.data, quick(whole.configure({ parseBlock: [short] })), [], "markdown");
