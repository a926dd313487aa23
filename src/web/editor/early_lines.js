// SPDX-License-Identifier: MIT
// Draws the beginning of a text the way markdown.js will, so that no line moves when the editor takes over. It looks at
// one line at a time, which is fast and correct for ordinary writing; the editor handles the rest.
import { ADDRESS, cellsOf, checkbox, columnsOf, opener, picture, urlOf } from "./drawn.js";
import { element } from "./dom.js";

const FENCE = /^\s*(?:(?:[-*+]|\d+[.)])\s+)?(`{3,}|~{3,})([^`]*)$/;
const RULE = /^\s{0,3}([-*_])(?:\s*\1){2,}\s*$/;
const DASHES = /^\s*\|?(?:\s*:?-+:?\s*\|)+(?:\s*:?-+:?\s*)?$/; // below a table's header
const BREAKS = /^\s{0,3}(?:>|#{1,6}\s|[-*+]\s+\S|1[.)]\s+\S|`{3}|~{3}|([-*_])(?:\s*\1){2,}\s*$)/; // ends a table
const ITEM = /^(\s*)([-*+]|\d+[.)])( \[[ xX]\])?\s/;

// Matches inline markup. The first patterns consume text that only looks like markup.
const PHRASE = new RegExp([
  /\\[!-/:-@[-`{-~]/, /[A-Za-z\d\u00c0-\uffff]+(?:_+[A-Za-z\d\u00c0-\uffff]+)+/, new RegExp(ADDRESS.source),
  /(?<ticks>`+)(?<code>.*?[^`])\k<ticks>(?!`)/, /(?<image>!?)\[(?<label>[^\]]*)\]\((?<url>[^\s)]*)(?:\s+"[^"]*")?\)/,
  /(?<strong>(?<sign>[*_])\k<sign>)(?=\S)(?<bold>.*?\S)\k<strong>(?!\k<sign>)/, // in ***, the last two signs close it
  /(?<em>[*_])(?=[^\s*_])(?<italic>.*?[^\s*_])\k<em>/, /~~(?=\S)(?<struck>.*?\S)~~/,
].map(({ source }) => source).join("|"), "g");

const MARKED = /[\\*_`~[]|https?:/;

const span = (className, ...children) => element("span", { className }, ...children);
const fold = () => element("wbr"); // a line can wrap where the editor hides marks
const folded = (className, ...children) => [fold(), span(className, ...children), fold()];

function phrase(found) {
  const { code, image, label, url, bold, italic, struck } = found.groups, [text] = found;
  if (code !== undefined) return folded("md-code", code);
  if (bold !== undefined) return folded("md-strong", ...phrases(bold));
  if (italic !== undefined) return folded("md-em", ...phrases(italic));
  if (struck !== undefined) return folded("md-strike", ...phrases(struck));
  if (image === "!") return [picture(url, label)];
  const isAddress = url === undefined && /^https?:/.test(text), target = urlOf(url ?? text);
  if (!isAddress && !url) return [text];
  if (isAddress) return target === null ? [text] : [span("md-link", text), fold(), opener(target)];
  const link = folded("md-link", ...phrases(label));
  return target === null ? link : [...link, opener(target), fold()];
}

function phrases(text) {
  if (!MARKED.test(text)) return text === "" ? [] : [text]; // most lines; the pattern above is slow
  const made = [];
  let at = 0;
  for (const found of text.matchAll(PHRASE)) {
    made.push(text.slice(at, found.index), ...phrase(found));
    at = found.index + found[0].length;
  }
  made.push(text.slice(at));
  return made.filter((each) => each !== "");
}

// Reads a text from the start, because a fence or a list affects the lines after it.
class Lines {
  constructor(text) {
    Object.assign(this, { lines: text.split("\n"), fence: null, indents: [], open: false, table: null });
  }

  draw(line, index) {
    if (this.fence !== null) return this.code(line);
    const [, fence] = FENCE.exec(line) ?? [];
    if (fence) {
      Object.assign(this, { fence, table: null });
      return this.made("md-pre", line);
    }
    if (this.table !== null || line.includes("|") && DASHES.test(this.lines[index + 1] ?? "")) {
      const row = this.row(line, index);
      if (row !== null) return row;
    }
    return this.block(line);
  }

  made(className, ...children) {
    const line = element("div", { className: `cm-line ${className}`.trim() },
      ...(children.join("") === "" ? [element("br")] : children));
    line.normalize(); // a text's width depends slightly on how it is split into nodes
    return line;
  }

  code(line) {
    const end = line.trim();
    if (end.startsWith(this.fence) && end === this.fence[0].repeat(end.length)) this.fence = null;
    return this.made("md-pre", line);
  }

  row(line, index) {
    if (this.table === null) {
      const end = this.lines.findIndex((each, at) => at > index && (each.trim() === "" || BREAKS.test(each)));
      const rows = this.lines.slice(index, end < 0 ? undefined : end);
      if (cellsOf(rows[0]).length !== cellsOf(rows[1]).length) return null;
      this.table = { begin: index, columns: columnsOf(rows) };
    }
    const { begin, columns } = this.table, children = [];
    if (line.trim() === "" || index > begin && BREAKS.test(line)) {
      this.table = null;
      return null;
    }
    let at = 0;
    for (const [column, [from, to]] of cellsOf(line).entries()) {
      const text = line.slice(from, to), typed = text.trim() === "";
      const cell = span(typed ? "md-cell md-typed" : "md-cell", ...(typed ? [text] : phrases(text.trim())));
      cell.style.cssText = columns[column] ?? "";
      children.push(line.slice(at, from), cell);
      at = to;
    }
    const name = ["md-head", "md-rule"][index - begin] ?? "";
    return this.made(`md-table ${name}`, ...children, line.slice(at));
  }

  block(line) {
    const [marks] = /^(?:\s*>)* ?/.exec(line), quoted = marks.includes(">"), classes = quoted ? ["md-quote"] : [];
    let rest = quoted ? line.slice(marks.length) : line;
    if (RULE.test(rest)) return this.made([...classes, "md-line"].join(" "), rest);
    const [mark, indent, sign, task] = ITEM.exec(rest) ?? [], children = [];
    const depth = mark === undefined ? 0 : this.depthOf(indent, sign);
    this.open = rest.trim() !== "";
    if (depth > 0) {
      classes.push("md-item");
      rest = rest.slice(mark.length);
      if (task) classes.push("md-task");
      if (/x/i.test(task)) classes.push("md-done");
      children.push(task ? span("md-box", checkbox(/x/i.test(task), rest))
        : span(/\d/.test(sign) ? "md-number" : "md-bullet", mark));
    } else if (rest !== "" && !/^\s/.test(rest)) this.indents = [];
    const [heading, { length }] = /^\s{0,3}(#{1,6})\s/.exec(rest) ?? ["", ""];
    if (length > 0) classes.push("md-h", `md-h${length}`);
    const made = this.made(classes.join(" "), ...children, ...phrases(rest.slice(heading.length)));
    if (depth > 0) made.style.setProperty("--depth", depth);
    return made;
  }

  // An item is nested in an earlier one if it is indented as far as that one's text. 0: it continues the line above.
  depthOf(indent, sign) {
    const width = indent.replaceAll("\t", "    ").length, around = this.indents.filter((each) => each <= width);
    const isText = width >= (around.at(-1) ?? 0) + 4 || this.indents.length === 0 && /^(?!1\D)\d/.test(sign);
    if (this.open && isText) return 0;
    this.indents = around;
    return this.indents.push(width + sign.length + 1);
  }
}

/** Yields an element for each line of a text, on demand. */
export function* drawLines(text) {
  const lines = new Lines(text);
  for (const [index, line] of lines.lines.entries()) yield lines.draw(line, index);
}
