// SPDX-License-Identifier: MIT
// Creates rich documents from files: Markdown, Word, web pages, plain text, and folders or ZIP files of these with
// their images. It reads and names all of them first, so that the links between them can be rewritten. It is loaded on
// first use.
import { adoptImages, Refusal } from "../document/images.js";
import { findPrefix, saveContent, withDocument } from "../list/new_document.js";
import { decodeAddress, go, nameOf } from "../shell/address.js";
import { showOnce } from "../shell/dialogs.js";
import { element } from "../shell/dom.js";
import { notice } from "../shell/notices.js";
import { randomName } from "../shell/titles.js";
import { plural } from "../shell/words.js";
import { convertHtml } from "./import_html.js";
import { takeTitle, TITLE_LENGTH_MAX } from "./import_title.js";
import { createIds } from "./headings.js";
import { parseMarkdown } from "./markdown.js";
import { currentView, folderFrom } from "../list/view.js";

/** @import { RichNode, WeftDocument } from "../../client/index.js" */

/**
 * A file that was chosen.
 * @typedef {object} Source
 * @property {string} path
 * @property {Blob} blob
 * @property {boolean} [isUsed] it is an image of a document
 * @property {{ name: string, json: RichNode, anchors?: Map<string, string>, renamed?: Map<string, string> }} [document]
 *   what it becomes
 */

/** @typedef {(from: Source, address: string, endings?: string[]) => Source | undefined} Finder */

const BYTES_MAX = 200 << 20; // of a web page, a Word file or an unpacked ZIP file, with the images
const TEXT_BYTES_MAX = 5 << 20;
const PROBLEMS_SHOWN = 3; // in the notice
const DOCUMENT = /\.(md|markdown|html?|txt|docx)$/i;
const IMAGE = /\.(png|jpe?g|gif|webp|svg)$/i;
const HIDDEN = /(^|\/)(\.[^./]|__MACOSX\/|node_modules\/)/; // in a folder
const ABSOLUTE = /^([a-z][\w+.-]*:|[/\\]{2}|\?)/i;
const ROOT = "/chosen/"; // before each path, so that an address that leads out of the folder finds nothing
const LINK_ENDINGS = ["", ".md", ".html", "/README.md", "/index.md", "/index.html"];

const quoted = (text) => `“${text}”`;
const failure = (path, error) =>
  `${quoted(path)} couldn't be imported. ${error instanceof Refusal ? error.message : ""}`.trim();

// --------------------------------------------------------------------------------------------------------------- files

/** @returns {Promise<Source[]>} */
async function unpack(blob) {
  const { unzipSync } = await import("./zip.js");
  let { size } = blob;
  const filter = ({ name, originalSize }) => {
    if ((size += originalSize) > BYTES_MAX) throw new Refusal("It is too large.");
    return !HIDDEN.test(name) && !name.endsWith("/");
  };
  const entries = Object.entries(unzipSync(new Uint8Array(await blob.arrayBuffer()), { filter }));
  if (entries.length === 0) throw new Refusal("It is empty.");
  return entries.map(([path, bytes]) => ({ path, blob: new Blob([bytes.slice()]) }));
}

/** @returns {Promise<Source[]>} */
async function readEntry(entry) {
  if (entry.isFile) return [{ path: entry.fullPath.slice(1), blob: await new Promise(entry.file.bind(entry)) }];
  const reader = entry.createReader();
  const sources = [];
  for (let batch; (batch = await new Promise(reader.readEntries.bind(reader))).length > 0;)
    for (const child of batch) if (!HIDDEN.test(`${child.name}/`)) sources.push(...(await readEntry(child)));
  return sources;
}

const keyOf = (path) => path.slice(path.lastIndexOf("/") + 1).toLowerCase();

/**
 * Returns a function that finds the file at an address, relative to another file. Files that were chosen one by one
 * have no folders, a site's root is not known, and wikis leave folders out. So in these cases, the end of a path is
 * enough if only one file has it.
 * @param {Source[]} sources
 * @returns {Finder}
 */
function createFinder(sources) {
  const isFlat = sources.every(({ path }) => !path.includes("/"));
  const byName = new Map();
  for (const source of sources) {
    const path = ROOT + source.path.normalize();
    byName.set(keyOf(path), [...(byName.get(keyOf(path)) ?? []), { path, source }]);
  }
  return (from, address, endings = [""]) => {
    const base = `https://files${ROOT}${from.path.split("/").map(encodeURIComponent).join("/")}`;
    const target = decodeAddress(new URL(address, base).pathname).replace(/\/$/, "").normalize();
    const wanted = [...endings.map((ending) => target + ending), target.replace(/\.html$/, ".md")];
    const tests = [
      (path, each) => path === each,
      (path, each) => path.toLowerCase() === each.toLowerCase(), // as on Windows and macOS
      (path, each) => (address.startsWith("/") ? path.endsWith(each) : isFlat || !address.includes("/")),
    ];
    return tests
      .flatMap((test) => wanted.map((each) => byName.get(keyOf(each))?.filter(({ path }) => test(path, each))))
      .find((found) => found?.length === 1)?.[0].source;
  };
}

// ------------------------------------------------------------------------------------------------------------- reading

// A web page may name its encoding. Word and Notepad used to write windows-1252.
function decodeOld(bytes) {
  const text = new TextDecoder("windows-1252").decode(bytes);
  try {
    return new TextDecoder(/<meta[^>]*charset=["']?([\w-]+)/i.exec(text)?.[1] ?? "windows-1252").decode(bytes);
  } catch {
    return text;
  }
}

async function textOf(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()] ?? "utf-8";
  let text;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    text = decodeOld(bytes);
  }
  if (text.includes("\0")) throw new Refusal("It doesn't contain text.");
  return text.replace(/\r\n?/g, "\n");
}

const paragraphOf = (text) => ({ type: "paragraph", content: text ? [{ type: "text", text }] : [] });

/**
 * @param {Source} source
 * @param {WeftDocument} converter
 * @returns {Promise<{ json: RichNode, title?: string, anchors?: Map<string, string>, dropped?: string[] }>}
 */
async function convert({ path, blob }, converter) {
  const isText = /\.txt$/i.test(path);
  if (blob.size > (isText ? TEXT_BYTES_MAX : BYTES_MAX)) throw new Refusal("It is too large.");
  if (/\.docx$/i.test(path)) {
    const word = await import("./import_word.js").catch(() => null);
    if (word === null) throw new Refusal("Word files need a connection. Try again when you're online.");
    const { html, dropped } = await word.convertWord(blob);
    const page = convertHtml(html);
    return { ...page, dropped: [...dropped, ...page.dropped] };
  }
  const text = await textOf(blob);
  if (isText) return { json: { type: "doc", content: text.replace(/\n$/, "").split("\n").map(paragraphOf) } };
  return /\.html?$/i.test(path) ? convertHtml(text) : { json: await parseMarkdown(converter, text) };
}

// Gives a text its title and folder. Downloads write the title as a heading, unless `fileTitle` says there was none.
function setTitle(json, path, named) {
  const folders = path.split("/");
  const title = (named || folders.at(-1).replace(/\.\w+$/, "")).slice(0, TITLE_LENGTH_MAX);
  json.attrs = named ? { title } : { title, fileTitle: title };
  if (folders.length > 1) json.attrs.folder = folderFrom(folders.slice(0, -1).join("/"));
  if (!json.content?.length) json.content = [paragraphOf("")];
}

// ------------------------------------------------------------------------------------------------------------- writing

/**
 * @param {RichNode} json
 * @returns {Record<string, unknown>[]} their attributes
 */
const linksIn = ({ marks = [], content = [] }) => [
  ...marks.flatMap(({ type, attrs }) => (type === "link" && attrs ? [attrs] : [])),
  ...content.flatMap(linksIn),
];

/**
 * Points links at the documents that their files become. Returns the addresses that lead to no document.
 * @param {RichNode} json
 * @param {Source} source
 * @param {Finder} findFile
 */
function rewriteLinks(json, source, findFile) {
  const dead = new Set();
  for (const link of new Set(linksIn(json))) {
    const href = String(link.href ?? "");
    const [, address, id] = /^([^#]*)#?(.*)/s.exec(href) ?? [];
    if (ABSOLUTE.test(href) || href === "") continue;
    const target = address === "" ? source : findFile(source, address, LINK_ENDINGS);
    if (!target?.document) {
      dead.add(address);
      continue;
    }
    const { name, anchors, renamed } = target.document;
    const original = anchors?.get(decodeAddress(id)) ?? id;
    const heading = renamed?.get(decodeAddress(original)) ?? original;
    const hash = heading && `#${heading}`;
    link.href = target === source ? hash || "#" : `?doc=${encodeURIComponent(name)}${hash}`;
  }
  return [...dead];
}

/**
 * Turns a wiki's ![[image.png]] and ![[image.png|width]] into an image, if that file was chosen. [[File]] becomes an
 * ordinary link if that document has another title, because the page looks wiki links up by their titles.
 * @param {RichNode} json
 * @param {(address: string, endings?: string[]) => Source | undefined} find
 * @returns {RichNode[]}
 */
function resolveWiki(json, find) {
  const { text, marks = [], content } = json;
  if (content) return [{ ...json, content: content.flatMap((child) => resolveWiki(child, find)) }];
  const others = marks.filter(({ type }) => type !== "verbatim");
  if (!text || others.length === marks.length) return [json];
  const addressOf = (name, endings) => {
    const path = name.split("/").filter(Boolean).map(encodeURIComponent).join("/");
    return path && [path, `/${path}`].find((each) => find(each, endings));
  };
  return text.split(/(?=!\[\[)|(?<!!)(?=\[\[)|(?<=\]\])/).map((part) => {
    const [, image = "", width, alt] = /^!\[\[([^|]+)(?:\|(?:(\d+)(?:x\d+)?|(.*)))?\]\]$/.exec(part) ?? [];
    const src = IMAGE.test(image) && addressOf(image);
    if (src) return { type: "image", attrs: { src, alt, width: Number(width) || undefined } };
    const [, name = "", heading, label] = /^\[\[([^|#]+)(?:#([^|]*))?(?:\|(.*))?\]\]$/.exec(part) ?? [];
    const address = addressOf(name, LINK_ENDINGS);
    const title = address && find(address, LINK_ENDINGS)?.document?.json.attrs?.title;
    if (!title || String(title).toLowerCase() === keyOf(name)) return { ...json, text: part };
    const href = heading ? `${address}#${createIds()(heading)}` : address;
    return { type: "text", text: label || name, marks: [{ type: "link", attrs: { href } }, ...others] };
  });
}

/**
 * @param {Source} source
 * @param {Finder} findFile
 * @param {string[]} problems
 */
async function create(source, findFile, problems) {
  if (!source.document) return;
  const { name } = source.document;
  const [json] = resolveWiki(source.document.json, (address, endings) => findFile(source, address, endings));
  const find = (src) => {
    const image = findFile(source, src);
    if (!image) return null;
    image.isUsed = true;
    return /\.svg$/i.test(image.path) ? new Blob([image.blob], { type: "image/svg+xml" }) : image.blob;
  };
  const report = (addresses, noun, what) => {
    const names = addresses.filter((address) => !address.startsWith("data:")).map(quoted);
    if (addresses.length > 0)
      problems.push(
        `In ${quoted(source.path)}, ${plural(addresses.length, noun)} ${what}${names.length > 0 ? ": " : ""}` +
          `${names.join(", ")}.`,
      );
  };
  report(rewriteLinks(json, source, findFile), "link", "won't open");
  await withDocument(name, async (doc) => {
    report(await adoptImages(doc, json, find), "image", "couldn't be imported");
    await saveContent(doc, json);
  });
}

function showResult(count, problems) {
  const showAll = () =>
    showOnce(
      "Not imported",
      {},
      element("ul", { className: "problems", tabIndex: 0 }, ...problems.map((text) => element("li", {}, text))),
      element("form", { method: "dialog", className: "row" }, element("button", { autofocus: true }, "Close")),
    );
  const isLong = problems.length > PROBLEMS_SHOWN || problems.join().length > 400;
  const done = count > 0 ? [`Imported ${plural(count, "document")}.`] : [];
  notice("import", [...done, ...(isLong ? ["Some things couldn't be imported."] : problems)].join(" "), {
    tone: problems.length > 0 ? "bad" : "",
    actions: isLong ? { "Show what is missing": showAll } : {},
  });
}

/**
 * Imports files into the folder that the list shows, and says what was left out. If there was one document, it is
 * opened.
 * @param {(File | FileSystemEntry)[]} chosen
 */
export async function importFiles(chosen) {
  const { folder } = currentView();
  const prefix = await findPrefix();
  if (prefix === null) return;
  /** @type {Source[]} */
  const sources = [];
  const problems = [];
  notice("import", "Importing…");
  for (const file of chosen) {
    try {
      if (!(file instanceof File)) sources.push(...(await readEntry(file)));
      else if (/\.zip$/i.test(file.name)) sources.push(...(await unpack(file)));
      else sources.push({ path: file.webkitRelativePath || file.name, blob: file });
    } catch (error) {
      problems.push(failure(file.name, error));
    }
  }
  const texts = sources.filter(({ path }) => DOCUMENT.test(path));
  const forEachText = async (verb, act) => {
    for (const [index, source] of texts.entries()) {
      if (index > 0) notice("import", `${verb} ${index + 1} of ${texts.length}…`);
      await act(source).catch((error) => {
        problems.push(failure(source.path, error));
        delete source.document;
      });
    }
  };
  await withDocument(randomName(prefix), (converter) =>
    forEachText("Reading", async (source) => {
      const { json, title, anchors, dropped = [] } = await convert(source, converter);
      const heading = takeTitle(json);
      setTitle(json, folder ? `${folder}/${source.path}` : source.path, heading?.title ?? title);
      source.document = { name: randomName(prefix), json, anchors, renamed: heading?.renamed };
      if (dropped.length > 0)
        problems.push(`${quoted(source.path)} lost its ${new Intl.ListFormat("en-GB").format(dropped)}.`);
    }),
  );
  const findFile = createFinder(sources);
  await forEachText("Importing", (source) => create(source, findFile, problems));
  for (const { path } of sources.filter(({ path, isUsed }) => !isUsed && !DOCUMENT.test(path))) {
    const why =
      IMAGE.test(path) && texts.length > 0 ? "No document shows it." : "Choose .md, .docx, .html or .txt files.";
    problems.push(failure(path, new Refusal(why)));
  }
  const names = texts.flatMap(({ document }) => document?.name ?? []);
  if (names.length === 1 && nameOf(location) === "") go(names[0]);
  else if (nameOf(location) === "") (await import("../list/list.js")).reloadAll();
  showResult(names.length, problems);
}
