// SPDX-License-Identifier: MIT
// Finds the links and images in Markdown that is kept as source: footnotes, admonitions, tabs, ragged tables and
// definitions of links.
import { imagesIn, sourceOf } from "../document/attach_images.js";

/** @import { RichNode } from "../../client/index.js" */

const HOLDS_MARKDOWN = /^\s*(\[\^|[!?]{3}|=== "|\|)/;
// Code and escaped signs, which hide brackets; an opening bracket; a closing one, with the address after it.
const TOKEN = /(`+|~{3,})[^]*?\1|\\.|(!?\[)|(\])(?:(\(\s*)(<[^<>\n]*>|(?:[^\s()]|\([^\s()]*\))+))?/g;
const EMBED = /`[^`\n]*`|!\[\[([^[\]|]+\.(?:png|jpe?g|gif|webp|svg))(?:\|[^[\]]*)?\]\]/gi; // a wiki's image
const REFERENCE = /(!?)\[([^[\]]*)\](?:\[([^[\]]*)\])?(?![(:])/g;
const DEFINITION = /^( {0,3}\[([^^\]][^\]]*)\]:\s*)(<[^<>\n]*>|\S+)/gm;

/** @type {(json: RichNode) => RichNode[]} their text nodes */
const sourcesIn = ({ attrs, content = [] }) => (attrs?.verbatim ? content : content.flatMap(sourcesIn));

/**
 * Replaces the address of each link and image in the source blocks of a text.
 * @param {RichNode} json
 * @param {(address: string, isImage?: boolean) => string} replace `isImage` is undefined for an unused definition
 */
function replaceAddresses(json, replace) {
  /** @type {(written: string, isImage?: boolean) => string} */
  const rewrite = (written, isImage) => {
    const address = written.replace(/^<(.*)>$/, "$1").replace(/\\([^\w\s])/g, "$1");
    const next = replace(address, isImage);
    return next === address ? written : next.replace(/[ ()]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  };
  const sources = sourcesIn(json);
  /** @type {Map<string, boolean>} the labels in use, and whether each is that of an image */
  const labels = new Map();
  for (const source of sources) {
    if (!source.text || !HOLDS_MARKDOWN.test(source.text)) continue;
    for (const [, sign, text, label] of source.text.matchAll(REFERENCE))
      labels.set((label || text).toLowerCase(), sign === "!");
    /** @type {string[]} */
    const open = [];
    source.text = source.text
      .replace(TOKEN, (all, _, opening, closing, parenthesis, written) => {
        if (opening) open.push(opening);
        const opened = closing && open.pop();
        return opened && written ? `]${parenthesis}${rewrite(written, opened === "![")}` : all;
      })
      .replace(EMBED, (all, name) => {
        const next = name && rewrite(name, true);
        return next === name ? all : `![](${next})`;
      });
  }
  for (const source of sources)
    source.text = source.text?.replace(
      DEFINITION,
      (_, start, label, written) => start + rewrite(written, labels.get(label.toLowerCase())),
    );
}

/**
 * Returns an ordinary node for each link and image in a text's source blocks, to be treated like the text's own.
 * writeBack(name) then puts their new addresses into the source of the document with that name.
 * @param {RichNode} json
 * @param {(address: string) => boolean} isWanted
 * @param {(address: string) => boolean} isDocument whether it leads to a file that is imported too
 * @returns {{ nodes: RichNode[], writeBack: (name: string) => void }}
 */
export function standInsFor(json, isWanted, isDocument) {
  const shown = new Set(imagesIn(json).map(sourceOf));
  /** @type {Map<string, RichNode>} */
  const nodes = new Map();
  replaceAddresses(json, (address, use) => {
    // People write comments as definitions, so one that leads nowhere is no dead link.
    if (use === undefined && !shown.has(address) && !(isWanted(address) && isDocument(address))) return address;
    const isImage = use ?? shown.has(address);
    const link = { type: "text", marks: [{ type: "link", attrs: { href: address } }] };
    if (isWanted(address))
      nodes.set(`${isImage} ${address}`, isImage ? { type: "image", attrs: { src: address } } : link);
    return address;
  });
  const writeBack = (/** @type {string} */ name) =>
    replaceAddresses(json, (address, isImage = shown.has(address)) => {
      const { attrs, marks } = nodes.get(`${isImage} ${address}`) ?? {};
      const next = String(attrs?.src ?? marks?.[0].attrs?.href ?? address);
      return isImage && next !== address ? `${encodeURIComponent(name)}/${next}` : next; // as nodes write images
    });
  return { nodes: [...nodes.values()], writeBack };
}
