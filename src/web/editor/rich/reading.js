// SPDX-License-Identifier: MIT
// Prepares the JSON of a Markdown file for the reading view. What an editor keeps as source is drawn or left out, and
// addresses lead to the document's files and to other documents. HTML only ever becomes nodes of the schema, so
// nothing in it can run. This module is loaded on first use.
import { Extension } from "@tiptap/core";
import { addressOfLink, pathOfLink } from "../shell/file_links.js";
import { decodeAddress } from "../shell/page_url.js";
import { Reader } from "./editor.js";
import { documentsUrl } from "./image_view.js";
import { convertHtml } from "./import_html.js";
import { withLinks } from "./markdown.js";

/** @import { RichNode, WeftDocument } from "../../client/index.js" */

/** @typedef {NonNullable<RichNode["marks"]>[number]} Mark */
/** @typedef {{ name: string, path: string, data: Record<string, unknown> }} File `data` is that of its document */

const ABSOLUTE = /^([a-z][\w+.-]*:|[/\\]{2}|[?#]|$)/i;
// In inline source: a comment, a tag, a reference to a footnote, and a wiki's image.
const TOKEN = /(<!--[^]*?-->|<\/?[a-z][a-z\d]*(?:[\s/][^<>]*)?>|\[\^[^\]]+\]|!\[\[[^\]]+\]\])/i;
const EMBEDDED_PAGE = /<(iframe|video|audio)\b[^<>]*?\ssrc=["']([^"'<>]+)[^<>]*>(?:[^<>]*<\/\1>)?/gi;
const WIKI_IMAGE = /^!\[\[([^|\\]+\.(?:png|jpe?g|gif|webp|avif))(?:\\?\|(\d+)?.*)?\]\]$/i;
const HEADING_ID = /\s*\{:? *#([^\s{}]+) *\}$/;
// The icons and CSS classes of site generators, which mean nothing without the site's styles.
const DECORATION = /:(?:fontawesome|material|octicons)-[a-z\d-]+: ?|\{:?(?: *\.[a-z][\w-]*)+ *\} ?/g;
const TEXT_BLOCKS = ["paragraph", "heading", "codeBlock"];

/** @type {Record<string, string>} by the names of tags */
const MARKS = {
  a: "link",
  b: "bold",
  code: "code",
  del: "strike",
  em: "italic",
  i: "italic",
  ins: "underline",
  kbd: "code",
  s: "strike",
  strong: "bold",
  tt: "code",
};

/** @type {(text: string, ...marks: Mark[]) => RichNode} */
const textOf = (text, ...marks) => ({ type: "text", text, marks });

/** @type {(node: RichNode) => boolean} */
const isSource = ({ marks = [] }) => marks.some(({ type }) => type === "verbatim");

/** @type {(block: RichNode) => string} "" unless the block is HTML that shows something */
const htmlOf = ({ attrs, content }) =>
  attrs?.verbatim && !attrs.hidden && /^\s*</.test(content?.[0].text ?? "") ? (content?.[0].text ?? "") : "";

// ------------------------------------------------------------------------------------------------------ inline source

/**
 * Splits inline source so that each TOKEN is a node. The converter joins neighbours, and splits at line ends.
 * @param {RichNode[]} nodes
 */
function tokenize(nodes) {
  /** @type {RichNode[]} */
  const joined = [];
  for (const node of nodes) {
    const last = joined.at(-1);
    if (last && isSource(last) && isSource(node) && /<[^>]*$/.test(last.text ?? "")) last.text += node.text ?? "";
    else joined.push({ ...node });
  }
  return joined.flatMap((node) =>
    isSource(node) && node.text ? node.text.split(TOKEN).flatMap((text) => (text ? { ...node, text } : [])) : node,
  );
}

/**
 * Returns what a tag adds to the text; null if it is no HTML, as in "ssh <user>".
 * @param {string} tag
 * @param {Map<string, Mark>} open the marks of the tags that have not ended yet; it is updated
 * @param {string[]} anchors gets the tag's id
 * @returns {RichNode[] | null}
 */
function readTag(tag, open, anchors) {
  const [, slash, name] = /^<(\/?)([a-z][a-z\d]*)(?:[\s/][^<>]*)?>$/.exec(tag.toLowerCase()) ?? [];
  if (!name || document.createElement(name) instanceof HTMLUnknownElement) return null;
  open.delete(name);
  if (slash) return [];

  const parsed = new DOMParser().parseFromString(tag, "text/html").body.firstElementChild;
  const attrs = Object.fromEntries([...(parsed?.attributes ?? [])].map((each) => [each.name, each.value]));
  const { id = attrs.name, href, src, alt, width } = attrs;
  if (id) anchors.push(id);
  if (name in MARKS && (name !== "a" || href)) open.set(name, { type: MARKS[name], attrs: { href } });
  if (name === "img") return [{ type: "image", attrs: { src, alt, width } }];
  return ["br", "li", "p"].includes(name) ? [{ type: "hardBreak" }] : [];
}

/**
 * @param {RichNode[]} nodes
 * @param {string[]} anchors gets the ids in them
 */
function readInline(nodes, anchors) {
  /** @type {Map<string, Mark>} */
  const open = new Map();
  /** @type {(source: string) => RichNode[] | null} */
  const read = (source) => {
    const [, note] = /^\[\^([^\]]+)\]$/.exec(source) ?? [];
    const [, src, width] = WIKI_IMAGE.exec(source) ?? [];
    if (note) return [textOf(`[${note}]`, { type: "superscript" }, { type: "link", attrs: { href: `#fn:${note}` } })];
    if (src) return [{ type: "image", attrs: { src, width } }];
    return /^<!--[^]*-->$/.test(source) ? [] : readTag(source, open, anchors);
  };
  return tokenize(nodes).flatMap((node) => {
    const drawn = isSource(node) ? read(node.text ?? "") : null;
    const around = drawn ? (node.marks ?? []).filter(({ type }) => type !== "verbatim") : [];
    const isProse = node.text && !node.marks?.some(({ type }) => type === "code" || type === "verbatim");
    return (drawn ?? [isProse ? { ...node, text: node.text?.replace(DECORATION, "") } : node]).map((each) => {
      const marks = [...around, ...open.values(), ...(each.marks ?? [])];
      return { ...each, marks: [...new Map(marks.map((mark) => [mark.type, mark])).values()] };
    });
  });
}

// -------------------------------------------------------------------------------------------------------------- blocks

/** @type {(label: string) => RichNode} */
const captionOf = (label) => ({
  type: "paragraph",
  content: [textOf(label.charAt(0).toUpperCase() + label.slice(1), { type: "bold" })],
});

/**
 * Draws a quote that is a footnote, an admonition or an alert.
 * @param {RichNode} quote
 * @param {string[]} anchors
 * @returns {RichNode[]}
 */
function readQuote({ attrs, content = [] }, anchors) {
  const opening = String(attrs?.opening ?? "");
  const [first, ...others] = content;
  const [start, ...rest] = first?.type === "paragraph" ? (first.content ?? []) : [];
  const [, note] = /^\[\^(.*)\]:$/.exec(opening) ?? [];
  if (note !== undefined) {
    const blocks = content.filter((block) => !block.attrs?.hidden);
    const words = blocks[0]?.type === "paragraph" ? (blocks.shift()?.content ?? []) : [];
    anchors.push(`fn:${note}`);
    return readBlocks([{ type: "paragraph", content: [textOf(`[${note}] `), ...words] }, ...blocks], anchors);
  }

  const [, alert] = (start && isSource(start) && /^\[!(\w+)\]$/.exec(start.text ?? "")) || [];
  const title = /"(.+)"/.exec(opening)?.[1] ?? opening.split(/\s+/)[1];
  let blocks = title ? [captionOf(title), ...content] : content;
  if (alert) {
    const words = rest[0]?.text ? [{ ...rest[0], text: rest[0].text.trimStart() }, ...rest.slice(1)] : rest;
    blocks = [
      captionOf(alert.toLowerCase()),
      { ...first, content: words.filter(({ text }) => text !== "") },
      ...others,
    ];
  }
  return [{ type: "blockquote", content: readBlocks(blocks, anchors) }];
}

/**
 * @param {RichNode} block a paragraph, a heading or code
 * @param {string[]} anchors
 * @returns {RichNode[]}
 */
function readTextBlock(block, anchors) {
  const content = block.type === "codeBlock" ? (block.content ?? []) : readInline(block.content ?? [], anchors);
  const last = content.at(-1);
  const [, id] = (block.type === "heading" && HEADING_ID.exec(last?.text ?? "")) || [];
  if (id && last?.text) {
    anchors.push(id);
    last.text = last.text.replace(HEADING_ID, "");
  }
  const isEmpty = block.type === "paragraph" && content.every(({ text }) => text?.trim() === "");
  const kept = content.filter(({ text }) => text !== "");
  return isEmpty ? [] : [{ ...block, attrs: { ...block.attrs, anchors: anchors.splice(0) }, content: kept }];
}

/**
 * @param {RichNode[]} blocks
 * @param {string[]} anchors the ids that the next block with text will get
 * @returns {RichNode[]}
 */
function readBlocks(blocks, anchors) {
  let html = "";
  return blocks.flatMap((block, index) => {
    html += htmlOf(block) && `${htmlOf(block)}\n`;
    if (block.attrs?.hidden && html === "") return [];
    if (html !== "") {
      const next = blocks[index + 1];
      if (next && (htmlOf(next) || next.attrs?.hidden)) return []; // an empty line may be in the middle of a table
      const page = convertHtml(html.replace(EMBEDDED_PAGE, '<p><a href="$2">$2</a></p>'));
      html = "";
      anchors.push(...[...page.anchors.keys()].filter(Boolean));
      return readBlocks(page.json.content ?? [], anchors);
    }
    if (block.type === "blockquote") return readQuote(block, anchors);
    if (TEXT_BLOCKS.includes(block.type)) return readTextBlock(block, anchors);
    if (!block.content) return block;
    const content = readBlocks(block.content, anchors);
    return { ...block, content: content.length > 0 ? content : [{ type: "paragraph" }] };
  });
}

/**
 * Site generators take a page's heading from its front matter.
 * @param {RichNode[]} blocks
 * @returns {RichNode[]}
 */
function titleOf(blocks) {
  const matter = blocks[0]?.attrs?.hidden ? (blocks[0].content?.[0].text ?? "") : "";
  const [, , title] = (/^(---|\+\+\+)/.test(matter) && /^title *[:=] *(["']?)([^>|\s].*?)\1 *$/m.exec(matter)) || [];
  const hasHeading = blocks.some(({ type, attrs }) => type === "heading" && attrs?.level === 1);
  return title && !hasHeading ? [{ type: "heading", attrs: { level: 1 }, content: [textOf(title)] }] : [];
}

// ----------------------------------------------------------------------------------------------------------- addresses

/**
 * Points images and links at the files that `weft sync` has uploaded, and other links at documents.
 * @param {RichNode} json
 * @param {File} file
 */
function resolveAddresses(json, { name, path, data }) {
  const plain = (/** @type {string} */ address) => decodeAddress(address.replaceAll("\\", ""));
  const images = new Map(
    Object.entries(data).flatMap(([key, hash]) =>
      key.startsWith("image/") && /^[0-9a-f]{64}$/.test(String(hash)) ? [[plain(key.slice(6)), `files/${hash}`]] : [],
    ),
  );
  /** @type {(address: string) => string | undefined} a wiki names an image by the end of its path */
  const findFile = (address) =>
    images.get(plain(address)) ?? [...images].find(([key]) => key[0] === "/" && key.endsWith(`/${address}`))?.[1];

  /** @type {(mark: Mark) => Mark} */
  const resolveMark = (mark) => {
    const href = String(mark.attrs?.href ?? "");
    if (mark.type !== "link" || ABSOLUTE.test(href)) return mark;
    const [, address, hash] = /^([^?#]*)[^#]*(.*)/s.exec(href) ?? [];
    const image = findFile(href);
    const isOwn = hash !== "" && pathOfLink(address, path) === path;
    const page = (isOwn ? "" : addressOfLink(address, path)) + hash;
    return {
      ...mark,
      attrs: { ...mark.attrs, href: image ? `${documentsUrl()}${encodeURIComponent(name)}/${image}` : page },
    };
  };
  /** @type {(node: RichNode) => RichNode} */
  const resolve = (node) => {
    const src = String(node.attrs?.src ?? "");
    const isLocal = node.type === "image" && !ABSOLUTE.test(src) && !/^files\/[0-9a-f]{64}$/.test(src);
    const attrs = isLocal ? { ...node.attrs, src: findFile(src) ?? "" } : node.attrs;
    return { ...node, attrs, marks: node.marks?.map(resolveMark), content: node.content?.map(resolve) };
  };
  return resolve(json);
}

/**
 * @param {RichNode} json from GET /v1/docs/NAME/reading
 * @param {File} file
 */
export function toReadable({ content = [] }, file) {
  const [linked] = withLinks({ type: "doc", content: [...titleOf(content), ...readBlocks(content, [])] });
  return resolveAddresses(linked, file);
}

// The ids that HTML, a footnote or {#id} has given to a block. heading_anchors.js finds them.
const Anchors = Extension.create({
  name: "anchors",
  addGlobalAttributes: () => [{ types: TEXT_BLOCKS, attributes: { anchors: { default: null, rendered: false } } }],
});

/** @param {WeftDocument} doc which has the images */
export const createReader = (doc) => new Reader("Text", doc, [Anchors]);
