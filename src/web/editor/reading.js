// SPDX-License-Identifier: MIT
// Renders a text for reading and printing: real headings, lists and tables, and checkboxes that still work. It builds
// elements with the editor's grammar, so nothing in a text can become HTML.
import { Tree, TreeFragment } from "@lezer/common";
import { difference } from "../client/difference.js";
import { cellsOf, checkbox, picture, sidesOf, urlOf } from "./drawn.js";
import { element } from "./dom.js";
import { parser } from "./grammar.js";
import { placeIn } from "./place.js";

const BLOCKS = { Blockquote: "blockquote", BulletList: "ul", OrderedList: "ol", ListItem: "li", HorizontalRule: "hr" };
const PHRASES = { StrongEmphasis: "strong", Emphasis: "em", Strikethrough: "s" };

const BEGINS = /^(Quote|Header|Task)Mark/; // spaces after these marks are dropped

const childrenOf = (node) => {
  const children = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) children.push(child);
  return children;
};

class Page {
  // tick(element): called when the checkbox in it is clicked; null disables checkboxes.
  constructor(text, tick) {
    Object.assign(this, { text, tick, from: 0 });
  }

  textOf = ({ from, to }) => this.text.slice(from, to);

  /** Renders a top-level block. Its `source` is its Markdown; line numbers inside it are relative to its first line. */
  top(node) {
    this.from = node.from;
    return Object.assign(this.block(node), { source: this.textOf(node) });
  }

  /** Records an element's first line within the block, and its number of lines. */
  lined(made, { from, to }) {
    const count = (begin, end) => this.text.slice(begin, end).split("\n").length - 1;
    return Object.assign(made, { line: count(this.from, from), lines: count(from, to) + 1 });
  }

  block(node) {
    const { name } = node;
    if (name.startsWith("ATXHeading")) return this.lined(element(`h${name.at(-1)}`, {}, ...this.inside(node)), node);
    if (name === "FencedCode")
      return this.lined(element("pre", {}, node.getChildren("CodeText").map(this.textOf).join("")), node);
    if (name === "Table") return this.table(node);
    if (name === "Task") return this.task(node);
    if (!(name in BLOCKS)) return this.lined(element("p", {}, ...this.inside(node)), node);
    const blocks = childrenOf(node).filter((child) => !child.name.endsWith("Mark"));
    const made = element(BLOCKS[name], {}, ...blocks.map((child) => this.block(child)));
    if (name === "OrderedList") made.start = parseInt(this.textOf(node.firstChild), 10);
    if (name === "ListItem" && node.getChild("Task")) made.className = "task";
    return name === "HorizontalRule" ? this.lined(made, node) : made;
  }

  task(node) {
    const [mark] = childrenOf(node), done = this.text[mark.from + 1] !== " ";
    const box = checkbox(done, this.text.slice(mark.to, node.to));
    Object.assign(box, { tabIndex: 0, disabled: this.tick === null });
    box.addEventListener("click", (event) => {
      event.preventDefault(); // the tick follows the text
      this.tick?.(box.parentNode);
    });
    return this.lined(element("p", { className: done ? "done" : "" }, box, ...this.inside(node, mark.to)), node);
  }

  table(node) {
    const sides = sidesOf(this.textOf(node.getChild("TableDelimiter"))), rows = [];
    for (const row of childrenOf(node)) {
      if (row.name === "TableDelimiter") continue;
      const made = element("tr"), filled = row.getChildren("TableCell");
      let column = 0;
      for (const [from, to] of cellsOf(this.textOf(row))) {
        const cell = filled.find((each) => each.from >= row.from + from && each.to <= row.from + to);
        made.append(element(row.name === "TableHeader" ? "th" : "td", {}, ...(cell ? this.inside(cell) : [])));
      }
      for (const cell of made.cells) cell.style.textAlign = sides[column++] ?? "";
      rows.push(this.lined(made, row));
    }
    return element("div", { className: "table" }, element("table", {}, ...rows));
  }

  // ------------------------------------------------------------------------------------------------------- in a block

  /** Renders the content of a node, or part of it. Line breaks are kept, but indentation is dropped. */
  inside(node, from = node.from, to = node.to, begins = true) {
    const made = [];
    let at = from;
    const put = (end) => {
      const text = this.text.slice(at, end).replace(/\n[^\S\n]+/g, "\n");
      made.push(begins ? text.trimStart() : text);
    };
    for (const child of childrenOf(node).filter((each) => each.from >= from && each.to <= to)) {
      put(child.from);
      made.push(...this.phrase(child));
      begins = BEGINS.test(child.name);
      at = child.to;
    }
    put(to);
    return made.filter((each) => each !== "");
  }

  phrase(node) {
    const { name } = node, text = this.textOf(node);
    if (name in PHRASES) return [element(PHRASES[name], {}, ...this.inside(node, node.from, node.to, false))];
    if (name === "InlineCode") return [element("code", {}, text.replace(/^(`+)([^]*)\1$/, "$2"))];
    if (name === "Escape") return [text.slice(1)];
    if (name === "HardBreak") return ["\n"];
    if (name === "Link" || name === "Image") return this.link(node);
    if (name === "URL") return [this.anchor(text, [text])];
    return name.endsWith("Mark") ? [] : [text];
  }

  link(node) {
    const [open, close] = node.getChildren("LinkMark"), url = node.getChild("URL");
    if (!close || !url) return [this.textOf(node)];
    if (node.name === "Image") return [picture(this.textOf(url), this.text.slice(open.to, close.from))];
    return [this.anchor(this.textOf(url), this.inside(node, open.to, close.from, false))];
  }

  anchor(address, label) {
    const url = urlOf(address);
    return url === null ? element("span", {}, ...label)
      : element("a", { href: url.href, target: "_blank", rel: "noopener noreferrer" }, ...label);
  }
}

/** Renders a text once, for printing. */
export function readable(text) {
  const page = new Page(text, null);
  return element("article", {}, ...childrenOf(parser.parse(text).topNode).map((node) => page.top(node)));
}

/** The number of the line in which an element begins. */
const lineOf = (made) => {
  let top = made;
  while (top.begin === undefined) top = top.parentNode;
  return top.begin + made.line;
};

export class Reading {
  // tick(line): called when the checkbox on a line is clicked; null disables checkboxes.
  constructor(parent, label, tick = null) {
    Object.assign(this, { text: "", tree: Tree.empty, tick: tick && ((made) => tick(lineOf(made))) });
    this.article = element("article", { tabIndex: 0, "aria-label": label });
    this.element = parent.appendChild(element("div", { className: "reading" }, this.article));
  }

  // Returns a text's top-level blocks as { node, source, begin }; begin is the first line's number.
  blocksOf(text) {
    const changes = difference(this.text, text).map(({ index, deleted, text: { length } }) =>
      ({ fromA: index, toA: index + deleted, fromB: index, toB: index + length }));
    this.tree = parser.parse(text, TreeFragment.applyChanges(TreeFragment.addTree(this.tree), changes));
    this.text = text;
    let begin = 0, at = 0;
    return childrenOf(this.tree.topNode).map((node) => {
      begin += text.slice(at, node.from).split("\n").length - 1;
      at = node.from;
      return { node, source: text.slice(node.from, node.to), begin };
    });
  }

  /** Shows a text. Unchanged blocks stay in place, along with any selection in them. */
  show(text) {
    const { children } = this.article, next = this.blocksOf(text), page = new Page(text, this.tick);
    const isSame = (one, other) => one.source === other.source;
    let from = 0, end = 0;
    const least = Math.min(children.length, next.length);
    while (from < least && isSame(children[from], next[from])) from++;
    while (end < least - from && isSame(children[children.length - 1 - end], next[next.length - 1 - end])) end++;
    const changed = next.slice(from, next.length - end).map(({ node }) => page.top(node));
    for (let gone = children.length - end - from; gone > 0; gone--) children[from].remove();
    if (children.length > from) children[from].before(...changed);
    else this.article.append(...changed);
    for (const [index, { begin }] of next.entries()) children[index].begin = begin;
  }

  // The elements that have line numbers, in order.
  get #lined() {
    return [...this.article.querySelectorAll("*")].filter(({ line }) => line !== undefined);
  }

  /** See place.js. Assumes that all lines of a block have the same height. */
  get place() {
    const lined = this.#lined, found = placeIn(this.element, lined);
    if (found === null) return null;
    const made = lined[found.line], height = made.offsetHeight / made.lines;
    const above = Math.max(Math.floor(-found.below / height), 0);
    return { line: lineOf(made) + above, below: found.below + above * height };
  }

  set place({ line, below }) {
    const made = this.#lined.filter((each) => lineOf(each) <= line).at(-1);
    if (made === undefined) return;
    const above = Math.min(line - lineOf(made), made.lines) * made.offsetHeight / made.lines;
    const [now, edge] = [made, this.element].map((each) => each.getBoundingClientRect().top);
    this.element.scrollTop += now + above - edge - below;
  }

  close() {
    this.element.remove();
  }
}
