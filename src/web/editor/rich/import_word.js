// SPDX-License-Identifier: MIT
// Converts a Word file to HTML. mammoth is large, so this is loaded only for such files, and not kept for offline use.
import mammoth from "mammoth";
import { unzip } from "./import_zip.js";
import { zipSync } from "./zip.js";
import { queryAll } from "../shell/dom.js";

const TEXT_PART = /^word\/(document\d*|footnotes|endnotes)\.xml$/;
const NUMBER = "weft-number"; // the name of a bookmark that carries a paragraph's number through mammoth
const STYLES = [
  "u => u",
  "highlight => mark",
  "p[style-name='Title'] => h1:fresh",
  "p[style-name='Quote'] => blockquote > p:fresh",
  "p[style-name='Intense Quote'] => blockquote > p:fresh",
  "p[style-name='Block Text'] => blockquote > p:fresh",
  "p[style-name='Source Code'] => pre:separator('\\n')",
  "p[style-name='HTML Preformatted'] => pre:separator('\\n')",
  "r[style-name='Verbatim Char'] => code",
  "r[style-name='Emphasis'] => em",
  // mammoth knows five of Word's nine levels.
  ...[6, 7, 8, 9].flatMap((level) => [
    `p:unordered-list(${level}) => ${"ul|ol > li > ".repeat(level - 1)}ul > li:fresh`,
    `p:ordered-list(${level}) => ${"ul|ol > li > ".repeat(level - 1)}ol > li:fresh`,
  ]),
];

const fieldChar = (type) => `<w:r><w:fldChar w:fldCharType="${type}"/></w:r>`;
const FIELD_START = `${fieldChar("begin")}<w:r><w:instrText>$1</w:instrText></w:r>${fieldChar("separate")}`;

// What mammoth would skip with all of its text, or would read as nothing between two words.
/** @type {[RegExp, string][]} */
const REWRITES = [
  [/<\/?w:(dir|bdo)\b[^>]*>|<w:fldSimple [^>]*\/>/g, ""],
  [/<w:fldSimple [^>]*?w:instr="([^"]*)"[^>]*>/g, FIELD_START],
  [/<\/w:fldSimple>/g, fieldChar("end")],
  [/<w:ruby>.*?<w:rt>(.*?)<\/w:rt>\s*<w:rubyBase>(.*?)<\/w:rubyBase>\s*<\/w:ruby>/gs, "$2<w:t>(</w:t>$1<w:t>)</w:t>"],
  [/<w:cr ?\/>/g, "<w:br/>"],
  [/<w:(ptab\b|br [^>]*"(page|column)")[^>]*\/>/g, "<w:tab/>"],
  [/(<w:strike [^>]*>)?<w:dstrike( w:val="(1|true)")? ?\/>/g, "<w:strike/>"],
];

// What mammoth leaves out: the part of the file, a sign of it there, and its name.
/** @type {[RegExp, RegExp, string][]} */
const LEFT_OUT = [
  [/comments/, /<w:comment /, "comments"],
  [/header|footer/, /<w:t[ >]|<w:drawing/, "headers and footers"],
  [/document/, /<w:(ins|del|moveFrom) /, "tracked changes (they were accepted)"],
  [/document/, /<w:vanish ?\/>(?:(?!<\/?w:[rp]>).)*<w:t[ >]/s, "hidden text"],
  [/document/, /<m:oMath/, "equations"],
  [/document/, /<(c:chart|dgm:relIds|wps:wsp|w:object)\b/, "charts and drawings"],
  [/document/, /<w:altChunk /, "embedded documents"],
  [/document/, /<w:color w:val="(?!auto|000000)/, "colours"],
];

const parse = (xml = "<none/>") => new DOMParser().parseFromString(xml, "application/xml");
const valueIn = (part, selector) => part?.querySelector(`:scope > ${selector}`)?.getAttribute("w:val");
const byAttribute = (parent, selector, name) =>
  new Map(queryAll(parent, selector).map((each) => [each.getAttribute(name), each]));

// Returns a function that takes each paragraph in turn, and returns the number that Word shows before it, if any.
function createCounter(numbering, styles) {
  const lists = byAttribute(numbering, "num", "w:numId");
  const formats = byAttribute(numbering, "abstractNum", "w:abstractNumId");
  const counts = new Map(); // for each level; lists with the same format share them
  const restarted = new Set();
  return (paragraph) => {
    const style = styles.get(valueIn(paragraph, "pPr > pStyle"));
    const find = (name) => valueIn(paragraph, `pPr > numPr > ${name}`) ?? valueIn(style, `pPr > numPr > ${name}`);
    const list = lists.get(find("numId"));
    const format = formats.get(valueIn(list, "abstractNumId"));
    const level = Number(/^\d$/.exec(find("ilvl")) ?? 0);
    const atLevel = (name) => `[*|ilvl="${level}"] > ${name}`;
    if (!format) return undefined;
    const restart = list.querySelector(atLevel("startOverride"));
    const numbers = counts.get(format) ?? [];
    const next = (numbers[level] ?? Number(valueIn(format, atLevel("start")) ?? 1) - 1) + 1;
    numbers.length = level + 1;
    numbers[level] = restart && !restarted.has(restart) ? Number(restart.getAttribute("w:val")) : next;
    restarted.add(restart);
    counts.set(format, numbers);
    return ["bullet", "none"].includes(valueIn(format, atLevel("numFmt"))) ? undefined : numbers[level];
  };
}

// mammoth knows no cross-references, and would take a link's tooltip or fragment for a part of its address.
const simplifyField = (code) =>
  code
    .replace(/^\s*(?:PAGE)?REF (\w+) .*\\h.*/, 'HYPERLINK \\l "$1"')
    .replace(/ \\[ot] "[^"]*"/g, "")
    .replace(/" +\\l "/, "#");

// mammoth ignores what a character style stands for, and shows hidden text.
function applyStyles(part, styles) {
  for (const format of queryAll(part, "r > rPr")) {
    let style = styles.get(valueIn(format, "rStyle"));
    for (const seen = new Set(); style && !seen.has(style); style = styles.get(valueIn(style, "basedOn"))) {
      seen.add(style);
      for (const each of queryAll(style, ":scope > rPr > :is(b, i, strike, vertAlign, vanish)"))
        if (!format.querySelector(`:scope > ${each.localName}`)) format.append(each.cloneNode());
    }
    if (format.querySelector(":scope > vanish") && !/^(0|false|off)$/.test(valueIn(format, "vanish")))
      for (const text of queryAll(format.parentElement ?? format, ":scope > t")) text.remove();
  }
}

// Returns a part of the file as mammoth should read it.
function prepare(xml, numberOf, styles) {
  const part = parse(REWRITES.reduce((text, [sign, replacement]) => text.replace(sign, replacement), xml));
  if (part.querySelector("parsererror")) return xml;
  applyStyles(part, styles);
  for (const code of queryAll(part, "instrText")) code.textContent = simplifyField(code.textContent);
  for (const paragraph of queryAll(part, "p:not(Choice *)")) {
    const number = numberOf(paragraph);
    if (number === undefined) continue;
    const bookmark = part.createElementNS(paragraph.namespaceURI, "w:bookmarkStart");
    bookmark.setAttributeNS(paragraph.namespaceURI, "w:name", `${NUMBER}${number}`);
    paragraph.prepend(bookmark);
  }
  return new XMLSerializer().serializeToString(part);
}

/**
 * Resolves to the HTML, with its images inside, and to the names of what it lacks.
 * @param {Blob} blob
 */
export async function convertWord(blob) {
  const files = Object.fromEntries(await unzip(blob));
  const names = Object.keys(files).filter((name) => /^word\/\w+\.xml$/.test(name));
  const parts = new Map(names.map((name) => [name, new TextDecoder().decode(files[name])]));
  const styles = byAttribute(parse(parts.get("word/styles.xml")), "style", "w:styleId");
  const numberOf = createCounter(parse(parts.get("word/numbering.xml")), styles);
  for (const [name, xml] of parts)
    if (TEXT_PART.test(name)) files[name] = new TextEncoder().encode(prepare(xml, numberOf, styles));
  const { buffer: arrayBuffer } = zipSync(files, { level: 0 });
  const { value } = await mammoth.convertToHtml({ arrayBuffer }, { styleMap: STYLES });
  const html = value
    .replace(new RegExp(`<li><a id="${NUMBER}(\\d+)"></a>`, "g"), '<li value="$1">')
    // Links between footnotes and their numbers would lead nowhere.
    .replace(/ ?<a href="#\w+-ref-\d+">↑<\/a>|<a href="#(?:foot|end)note-\d+"[^>]*>(.*?)<\/a>/g, "$1");
  const found = LEFT_OUT.filter(([part, sign]) => [...parts].some(([name, xml]) => part.test(name) && sign.test(xml)));
  const dropped = found.map(([, , name]) => name);
  return { html, dropped: html.includes(`<a id="${NUMBER}`) ? [...dropped, "numbers of headings"] : dropped };
}
