// SPDX-License-Identifier: MIT
// Creates rich documents from files: Markdown, web pages, plain text, and ZIP files of these with their images. It is
// loaded on first use, and needs no node.
import { generateJSON } from "@tiptap/core";
import { go } from "../shell/address.js";
import { fileNameOf } from "../shell/download.js";
import { adoptImages, Refusal } from "../document/images.js";
import { createDocument } from "../list/new_document.js";
import { notice, removeNotice } from "../shell/notices.js";
import { plural } from "../shell/words.js";
import { repairHtml } from "./paste.js";
import { extensions } from "./schema.js";

/** @import { RichNode } from "../../client/index.js" */

const BYTES_MAX = 200 << 20; // of a web page or an unpacked ZIP file, with the images
const TEXT_BYTES_MAX = 5 << 20;
const IMAGE = /\.(png|jpe?g|gif|webp)$/i;
const TEXT = /\.(md|markdown|html?|txt)$/i;

async function textOf(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder("windows-1252").decode(bytes); // as Word and Notepad used to write
  }
}

const paragraphOf = (text) => ({ type: "paragraph", content: text ? [{ type: "text", text }] : [] });
const wordsOf = (json) => json.text ?? (json.content ?? []).map(wordsOf).join("");

/** @returns {Promise<RichNode>} */
async function toJson(path, text) {
  if (/\.html?$/i.test(path)) return { type: "doc", ...generateJSON(repairHtml(text), extensions) };
  if (/\.txt$/i.test(path)) return { type: "doc", content: text.replace(/\n$/, "").split("\n").map(paragraphOf) };
  return (await import("./markdown.js")).parseMarkdown(text);
}

// Returns { title, json }. A first heading that only repeats the title is left out.
async function parse(path, blob) {
  const isHtml = /\.html?$/i.test(path);
  if (blob.size > (isHtml ? BYTES_MAX : TEXT_BYTES_MAX)) throw new Refusal("It is too large.");
  const text = (await textOf(blob)).replace(/\r\n?/g, "\n");
  if (text.includes("\0")) throw new Refusal("It doesn't contain text.");
  const json = { content: [], ...(await toJson(path, text)) };
  const named = isHtml && new DOMParser().parseFromString(text, "text/html").title;
  let title =
    named ||
    path
      .split("/")
      .pop()
      .replace(/( ?\(\d+\))?\.\w+$/, ""); // browsers number repeated downloads
  const [first] = json.content;
  if (first?.type === "heading" && fileNameOf(wordsOf(first)) === fileNameOf(title))
    title = wordsOf(json.content.shift());
  if (json.content.length === 0) json.content.push(paragraphOf(""));
  return { title: title.slice(0, 200), json };
}

// Returns the files in a ZIP file as a map from paths to blobs.
async function unpack(file) {
  const { unzipSync } = await import("./zip.js");
  let size = file.size;
  const filter = ({ name, originalSize }) => {
    if ((size += originalSize) > BYTES_MAX) throw new Refusal("It is too large.");
    return !name.startsWith("__MACOSX/") && (TEXT.test(name) || IMAGE.test(name));
  };
  const entries = Object.entries(unzipSync(new Uint8Array(await file.arrayBuffer()), { filter }));
  return new Map(entries.map(([path, bytes]) => [path, new Blob([bytes.slice()])]));
}

// folder: a map from paths to blobs, which may have the images. Returns false if the user may not create documents.
async function importOne(path, folder, result) {
  const { title, json } = await parse(path, folder.get(path));
  const find = (src) => {
    const wanted = decodeURIComponent(new URL(src, `file:///${encodeURI(path)}`).pathname.slice(1));
    return folder.get(wanted) ?? folder.get(wanted.split("/").pop());
  };
  const name = await createDocument(title, json, async (doc) => (result.lost += await adoptImages(doc, json, find)));
  if (name !== null) result.names.push(name);
  return name !== null;
}

/**
 * Imports files, and says how that went. If there was one document, it is opened.
 * @param {File[]} files
 */
export async function importFiles(files) {
  /** @type {{ names: string[], lost: number }} */
  const result = { names: [], lost: 0 };
  const problems = [];
  const chosen = new Map(files.map((file) => [file.name, file]));
  const hasText = files.some(({ name }) => TEXT.test(name));
  notice("import", "Importing…");
  for (const file of files.filter(({ name }) => !(hasText && IMAGE.test(name)))) {
    try {
      const isZip = /\.zip$/i.test(file.name);
      const folder = isZip ? await unpack(file) : chosen.set(file.name, file);
      const paths = (isZip ? [...folder.keys()] : [file.name]).filter((path) => TEXT.test(path));
      if (paths.length === 0) throw new Refusal("Choose .md, .html or .txt files.");
      for (const path of paths) if (!(await importOne(path, folder, result))) return removeNotice("import");
    } catch (error) {
      problems.push(`“${file.name}” couldn't be imported. ${error instanceof Refusal ? error.message : ""}`.trim());
    }
  }
  const { names, lost } = result;
  if (lost > 0) problems.push(`${plural(lost, "image")} couldn't be imported.`);
  if (names.length === 1 && location.search === "") go(names[0]);
  const done = names.length > 0 ? [`Imported ${plural(names.length, "document")}.`] : [];
  notice("import", [...done, ...problems].join(" "), { tone: problems.length > 0 ? "bad" : "" });
}
