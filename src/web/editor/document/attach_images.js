// SPDX-License-Identifier: MIT
// Turns images into files of a document. It is loaded on first use.
import { FILE_BYTES_MAX, imageType, mayWrite } from "../../bindings/kit.js";
import { isAtGoogle } from "../shell/page_url.js";
import { element, required } from "../shell/dom.js";
import { extensionOf, saveFile } from "../shell/download.js";
import { notice } from "../shell/notices.js";
import { plural } from "../shell/messages.js";

/** @import { RichNode, WeftDocument } from "../../client/index.js" */

const SIDE_MAX_PX = 2560;
const QUALITY = 0.9;
const DOWNLOAD_MS = 10000;
const METADATA = /exif|xmp|Raw profile type|Photoshop 3\.0/i; // where a place can be recorded
const NODE_FILE = /^(?:.*(\/v1\/docs\/[^/]+)\/|[^/]+\/)?files\/([0-9a-f]{64})$/;

/** Says why an image cannot be added, in a sentence for the user. */
export class Refusal extends Error {}

const notAnImage = () => new Refusal("Only images can be added here.");
const tooLarge = () => new Refusal("This image is too large. The limit is 10 MB.");

// Drawing an image again leaves out everything but its pixels, already turned the right way up.
function redraw(bitmap, width, height, type) {
  const canvas = element("canvas", { width, height });
  Object.assign(required(canvas.getContext("2d")), { imageSmoothingQuality: "high" }).drawImage(
    bitmap,
    0,
    0,
    width,
    height,
  );
  return new Promise((done) => canvas.toBlob(done, type, QUALITY));
}

/**
 * Scales an image, removes its location, and adds it to a document. Resolves to the attributes of its node.
 * @param {WeftDocument} doc
 * @param {Blob} file
 */
export async function addImage(doc, file) {
  const type = await imageType(file).catch(() => null); // a folder cannot be read
  if (type === null) throw notAnImage();
  const isLarge = file.size > FILE_BYTES_MAX;
  if (isLarge && type !== "image/jpeg") throw tooLarge();
  const bitmap = await createImageBitmap(file.slice(0, file.size, type)).catch(() => null);
  if (bitmap === null) throw isLarge ? tooLarge() : notAnImage();
  try {
    const isStill = type !== "image/gif";
    const scale = isStill ? Math.min(1, SIDE_MAX_PX / Math.max(bitmap.width, bitmap.height)) : 1;
    const [width, height] = [bitmap.width, bitmap.height].map((side) => Math.max(1, Math.round(side * scale)));
    const mayHavePlace = async () => METADATA.test(new TextDecoder("latin1").decode(await file.arrayBuffer()));
    const isRedrawn = scale < 1 || (isStill && !isLarge && (await mayHavePlace()));
    const blob = isRedrawn ? await redraw(bitmap, width, height, type) : file;
    if (blob === null || blob.size > FILE_BYTES_MAX) throw tooLarge();
    return { src: `files/${await doc.files.add(blob)}`, width, height };
  } finally {
    bitmap.close();
  }
}

/**
 * All image nodes in ProseMirror's JSON.
 * @param {RichNode} json
 * @returns {RichNode[]}
 */
export const imagesIn = (json) => (json.type === "image" ? [json] : (json.content ?? []).flatMap(imagesIn));

/**
 * An image node for each file that Markdown source shows, as a footnote may.
 * @param {RichNode} json
 * @returns {RichNode[]}
 */
export const sourceImagesIn = ({ attrs, content = [] }) =>
  attrs?.verbatim
    ? content
        .flatMap(({ text = "" }) => [...text.matchAll(/\](?:\(|:\s*)[\w%.-]+\/(files\/[0-9a-f]{64})/g)])
        .map(([, src]) => ({ type: "image", attrs: { src } }))
    : content.flatMap(sourceImagesIn);

/**
 * The address of an image node; "" if it has none.
 * @param {RichNode} image
 */
export const sourceOf = ({ attrs }) => String(attrs?.src ?? "");

function remove(json, unwanted) {
  if (json.content) json.content = json.content.filter((child) => !unwanted.has(child));
  for (const child of json.content ?? []) remove(child, unwanted);
}

// Resolves to a copy of an image on another server, or to null. The page may not fetch() from there, but it may draw.
function download(src) {
  const image = element("img", { crossOrigin: "anonymous", referrerPolicy: "no-referrer", src });
  const drawn = image.decode().then(() => redraw(image, image.naturalWidth, image.naturalHeight, "image/webp"));
  return Promise.race([drawn.catch(() => null), new Promise((done) => setTimeout(done, DOWNLOAD_MS, null))]);
}

// An SVG file could run scripts if somebody opened it by itself, so a document gets a picture of it.
// From an object URL, Chromium won't hand out one that contains HTML, as the diagrams of draw.io do.
async function drawVectors(blob) {
  const reader = new FileReader();
  await new Promise((onloadend) => Object.assign(reader, { onloadend }).readAsDataURL(blob));
  return download(reader.result);
}

function decodeDataUrl(url) {
  const bytes = Uint8Array.from(atob(url.split(",")[1]), (byte) => byte.charCodeAt(0));
  return new Blob([bytes], { type: url.split(/[:;]/, 2)[1] });
}

// Resolves to new attributes for an image, which are empty if it stays on its server. copy: from download().
async function adopt(doc, image, find, copy) {
  const src = sourceOf(image);
  const { width, height } = image.attrs ?? {};
  const [, path, hash] = NODE_FILE.exec(src) ?? [];
  const isHere = path && src.startsWith(location.origin);
  if (isHere && path.endsWith(`/${encodeURIComponent(doc.name)}`)) return { src: `files/${hash}` };
  if (!isHere && !copy && /^https?:\/\//i.test(src)) return {};
  const findLocal = () => (src.startsWith("data:") ? decodeDataUrl(src) : (copy ?? find?.(src)));
  const blob = isHere ? await (await doc.http(`${path}/files/${hash}`)).blob() : findLocal();
  const added = await addImage(doc, blob?.type === "image/svg+xml" ? await drawVectors(blob) : blob);
  return width ? { ...added, width, height: height ?? Math.round((width * added.height) / added.width) } : added;
}

/**
 * Changes ProseMirror's JSON so that its images are files of a document, unless they are on other servers than
 * Google's. It resolves to the addresses of those that cannot be read. find(src) returns the blob for a relative
 * address. With it, such an image keeps its place and its address; any other is removed.
 * @param {WeftDocument} doc
 * @param {RichNode} json
 * @param {(src: string) => Blob | null | undefined} [find]
 */
export async function adoptImages(doc, json, find) {
  /** @type {Set<RichNode>} */
  const lost = new Set();
  const images = imagesIn(json);
  const copies = await Promise.all(images.map(sourceOf).map((src) => (isAtGoogle(src) ? download(src) : null)));
  for (const [index, image] of images.entries()) {
    const attrs = await adopt(doc, image, find, copies[index]).catch(() => void lost.add(image));
    image.attrs = { ...image.attrs, alt: image.attrs?.alt || null, ...attrs };
  }
  remove(json, new Set([...lost].filter((image) => !find || /^(\w+:|$)/.test(sourceOf(image)))));
  const { length } = imagesIn(json).map(sourceOf).filter(isAtGoogle);
  if (length > 0) {
    notice(
      "google",
      `${plural(length, "image")} couldn't be copied from Google, and may disappear. ` +
        "Save images to your device, then add them here.",
    );
  }
  return [...lost].map(sourceOf);
}

/**
 * Takes an image that the server has refused out of the text, since nobody else would ever see it.
 * @param {WeftDocument} doc
 * @param {string} hash
 */
export function removeRefused(doc, hash) {
  if (doc.destroyed || !mayWrite(doc)) return;
  const json = doc.rich.toJSON();
  const refused = imagesIn(json).filter(({ attrs }) => attrs?.src === `files/${hash}`);
  if (refused.length === 0) return;
  remove(json, new Set(refused));
  doc.undo.ignore(() => doc.rich.replace(json));
  const Download = () => doc.files.get(hash).then((blob) => saveFile("Image", extensionOf(blob), blob));
  notice(`refused ${hash}`, "The server refused an image, so it was removed from the text. Try a smaller one.", {
    tone: "bad",
    actions: { Download },
  });
}

/**
 * The hashes of the files that a document shows.
 * @param {WeftDocument} doc
 */
export function filesIn({ rich }) {
  const json = rich.isRich ? rich.toJSON() : null;
  const images = json ? [...imagesIn(json), ...sourceImagesIn(json)] : [];
  return new Set(images.flatMap((image) => NODE_FILE.exec(sourceOf(image))?.[2] ?? []));
}

/**
 * Adds the files that a document shows to its copy. Resolves to the number of those that could not be read.
 * @param {WeftDocument} from
 * @param {WeftDocument} to
 */
export async function copyFiles(from, to) {
  let lost = 0;
  for (const hash of filesIn(from))
    await from.files
      .get(hash)
      .then((blob) => to.files.add(blob))
      .catch(() => lost++);
  return lost;
}
