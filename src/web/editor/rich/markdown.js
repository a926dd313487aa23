// SPDX-License-Identifier: MIT
// Converts Markdown. The node does that, so that the page and programs have the same dialect. This module is loaded on
// first use.
import { Refusal } from "../document/attach_images.js";
import { remembered } from "../shell/dom.js";

/** @import { RichNode, WeftDocument } from "../../client/index.js" */

const CONVERT_MS = 30000;
const DATA_URL = /data:image\/[\w+.-]+;base64,[\w+/=]{1000,}/g;
const PLACEHOLDER = /data:image\/placeholder,(\d+);/g;
const BARE_URL = /(\bhttps?:\/\/[^\s<>]*[^\s<>.,:;!?"')\]])/;

const offline = () => new Refusal("Markdown needs a connection. Try again when you're online.");

async function request(doc, what, options) {
  if (remembered("offline", false)) throw offline();
  const response = await doc.http(what, { ...options, signal: AbortSignal.timeout?.(CONVERT_MS) }).catch(() => null);
  if (response === null || response.status >= 500) throw offline();
  if (response.status === 413) throw new Refusal("It is too large or too complex.");
  if (!response.ok) throw new Refusal("The server refused it.");
  return response.text();
}

/**
 * Makes links of addresses in the text, as typing them does.
 * @param {RichNode} json
 * @returns {RichNode[]}
 */
export function withLinks(json) {
  const { type, text, marks = [], content } = json;
  if (type === "codeBlock" || marks.some((mark) => ["link", "code", "verbatim"].includes(mark.type))) return [json];
  if (text === undefined) return [content ? { ...json, content: content.flatMap(withLinks) } : json];
  const linked = (href) => ({ type, text: href, marks: [...marks, { type: "link", attrs: { href } }] });
  return text
    .split(BARE_URL)
    .map((part, index) => (index % 2 === 1 ? linked(part) : { ...json, text: part }))
    .filter((part) => part.text !== "");
}

/**
 * Returns Markdown as ProseMirror's JSON, which may have marks that the editor doesn't know. Throws a Refusal.
 * @param {WeftDocument} doc any document that the user may write; it is not changed
 * @param {string} text
 * @returns {Promise<RichNode>}
 */
export async function parseMarkdown(doc, text) {
  const images = []; // those within the text are too large for the node, and will become files
  const body = text.replace(DATA_URL, (url) => `data:image/placeholder,${images.push(url) - 1};`);
  const json = await request(doc, "convert", { method: "POST", body });
  return withLinks(JSON.parse(json.replace(PLACEHOLDER, (all, index) => images[index] ?? all)))[0];
}

/**
 * Returns a document as Markdown, with this device's edits. Throws a Refusal.
 * @param {WeftDocument} doc
 * @param {Uint8Array} [version] an earlier one
 */
export async function fetchMarkdown(doc, version) {
  if (doc.pending.count > 0) {
    if (doc.status !== "connected") throw offline();
    await Promise.race([doc.flush(), new Promise((_, fail) => setTimeout(fail, CONVERT_MS, offline()))]);
  }
  const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  const query = version ? `?at=${hex(version)}@${hex(doc.epoch)}` : "";
  const path = `/v1/docs/${encodeURIComponent(doc.name)}${query}`;
  return request(doc, path, { headers: { Accept: "text/markdown" } });
}
