// SPDX-License-Identifier: MIT
// Converts a Word file to HTML. mammoth is large, so this is loaded only for such files, and not kept for offline use.
import mammoth from "mammoth";
import { unzipSync } from "./zip.js";
import { Refusal } from "../document/images.js";

const BYTES_MAX = 200 << 20; // unpacked
const STYLES = ["u => u", "highlight => mark", "p.Title => h1:fresh", "p.Quote => blockquote > p:fresh"];

// What mammoth leaves out: the part of the file, a sign of it there, and its name.
/** @type {[RegExp, RegExp, string][]} */
const LEFT_OUT = [
  [/comments/, /<w:comment /, "comments"],
  [/header|footer/, /<w:t[ >]|<w:drawing/, "headers and footers"],
  [/document/, /<w:(ins|del|moveFrom) /, "tracked changes (they were accepted)"],
  [/document/, /<m:oMath/, "equations"],
  [/document/, /<(c:chart|dgm:relIds|wps:wsp|w:object)\b/, "charts and drawings"],
  [/document/, /<w:color w:val="(?!auto|000000)/, "colours"],
];

/**
 * Resolves to the HTML, with its images inside, and to the names of what it lacks.
 * @param {Blob} blob
 */
export async function convertWord(blob) {
  const arrayBuffer = await blob.arrayBuffer();
  let size = 0;
  const filter = ({ name, originalSize }) => {
    if ((size += originalSize) > BYTES_MAX) throw new Refusal("It is too large.");
    return /^word\/\w+\.xml$/.test(name);
  };
  const parts = Object.entries(unzipSync(new Uint8Array(arrayBuffer), { filter })).map(([name, bytes]) => ({
    name,
    xml: new TextDecoder().decode(bytes),
  }));
  const { value } = await mammoth.convertToHtml({ arrayBuffer }, { styleMap: STYLES });
  // Links between footnotes and their numbers would lead nowhere.
  const html = value.replace(/ ?<a href="#\w+-ref-\d+">↑<\/a>|<a href="#(?:foot|end)note-\d+"[^>]*>(.*?)<\/a>/g, "$1");
  const found = LEFT_OUT.filter(([part, sign]) => parts.some(({ name, xml }) => part.test(name) && sign.test(xml)));
  return { html, dropped: found.map(([, , name]) => name) };
}
