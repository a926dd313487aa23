// SPDX-License-Identifier: MIT
// Unpacks ZIP files as other programs write them, within limits. It is loaded on first use.
import { Refusal } from "../document/images.js";
import { unzipSync } from "./zip.js";

const BYTES_MAX = 200 << 20; // unpacked
const ENTRY_BYTES_MIN = 4096; // what the smallest file counts as, which limits their number
const CODE_PAGE_437 =
  "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐" +
  "└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00a0";

// The format says that a name without a flag is in code page 437. macOS and Info-ZIP write UTF-8 there.
function filenameDecoder(bytes) {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return Array.from(bytes, (byte) => CODE_PAGE_437[byte - 128] ?? String.fromCharCode(byte)).join("");
  }
}

// Some programs on Windows write backslashes, and bsdtar begins names with "./".
const pathOf = (name) =>
  name
    .split(/[/\\]/)
    .filter((part) => !/^\.{0,2}$/.test(part))
    .join("/");

/**
 * Resolves to the files in a ZIP file, by their paths. If they are too large, it unpacks none, and throws a Refusal.
 * @param {Blob} blob
 * @param {(path: string) => boolean} [isWanted]
 * @param {{ bytes: number }} [unpacked] so far; ZIP files that share this share one limit
 */
export async function unzip(blob, isWanted = () => true, unpacked = { bytes: 0 }) {
  if (blob.size > BYTES_MAX) throw new Refusal("It is too large.");
  const bytes = new Uint8Array(await blob.arrayBuffer());
  const filter = ({ name }) => !/[/\\]$/.test(name) && isWanted(pathOf(name));
  let total = unpacked.bytes;
  const count = (entry) => {
    if (filter(entry)) total += Math.max(entry.originalSize, entry.size, ENTRY_BYTES_MIN); // either size may be a lie
    if (total > BYTES_MAX) throw new Refusal("It is too large.");
    return false;
  };
  unzipSync(bytes, { filter: count, filenameDecoder });
  unpacked.bytes = total;
  const entries = Object.entries(unzipSync(bytes, { filter, filenameDecoder }));
  return new Map(entries.map(([name, content]) => [pathOf(name), content]));
}
