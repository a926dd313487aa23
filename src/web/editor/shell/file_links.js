// SPDX-License-Identifier: MIT
// Links from one Markdown file to another. Only the node knows which document has a path, and whether the user may view
// it. So such a link leads to /?link=ADDRESS&from=PATH, and the page looks for the document when it is followed.
import { findDocuments, findRow } from "../list/fetch_documents.js";
import { addressOfView } from "../list/list_filter.js";
import { addressOf, decodeAddress } from "./page_url.js";
import { isRandomName, prefixOf, titleOf } from "./titles.js";

/** @import { Row } from "../list/fetch_documents.js" */

const ROWS_MAX = 10000; // of a folder, in which to look for a file that was renamed

/** @type {(address: string, from: string) => string} */
export const addressOfLink = (address, from) => `?${new URLSearchParams({ link: address, from })}`;

/**
 * The path that a relative address names.
 * @param {string} address
 * @param {string} from the path of the file that has it
 */
export function pathOfLink(address, from) {
  const parts = address.startsWith("/") ? [] : from.split("/").slice(0, -1);
  for (const part of address.split("/").map(decodeAddress)) {
    if (part === "..") parts.pop();
    else if (part !== "." && part !== "") parts.push(part);
  }
  return parts.join("/");
}

/** @type {(path: string) => string} */
const directoryOf = (path) => path.slice(0, Math.max(path.lastIndexOf("/"), 0));

/** @type {(row: Row) => string} where `weft sync` puts a document's file */
const fileOf = ({ name, path, title, folder }) =>
  path ?? (isRandomName(name) ? `${prefixOf(name)}${folder ? `${folder}/` : ""}${titleOf(name, title)}.md` : name);

/** @type {(folder: string, search?: string) => Promise<Row[]>} */
const rowsIn = async (folder, search = "") => (await findDocuments({ tab: "all", folder, search }, ROWS_MAX)).rows;

/**
 * Resolves to the page's address for a file or a directory; null if the user may view nothing there.
 * @param {string} path
 */
async function findAddress(path) {
  const inside = ["README.md", "index.md", "readme.md"].map((name) => (path ? `${path}/${name}` : name));
  const files = /\.(md|markdown)$/i.test(path) ? [path] : [path, `${path.replace(/\.html$/, "")}.md`, ...inside];
  /** @type {(rows: (Row | null)[]) => Row | null | undefined} */
  const pick = (rows) => files.map((file) => rows.find((row) => row && fileOf(row) === file)).find(Boolean);
  const named = await Promise.all(files.filter(Boolean).map(findRow));
  const near = pick(named) ? [] : await rowsIn(directoryOf(path));
  const title = path.slice(path.lastIndexOf("/") + 1).replace(/\.md$/, "");
  // The last choice is a file that had this path before it was renamed.
  const row = pick(named) ?? pick(near) ?? pick(title ? await rowsIn("", title) : []) ?? named.find(Boolean);
  if (row) return addressOf(row.name);
  return near.some((each) => path === "" || fileOf(each).startsWith(`${path}/`))
    ? addressOfView({ folder: path })
    : null;
}

/**
 * Resolves to where the link in the page's address leads, or to null. No document knows the top of its synced folder,
 * so an address that begins with a slash is tried from each directory around its file, the outermost first.
 * @param {string} address
 * @param {string} from
 */
export async function followLink(address, from) {
  const directories = from.split("/").slice(0, -1);
  const tops = [
    "",
    ...directories.map(
      (_, index) =>
        `/${directories
          .slice(0, index + 1)
          .map(encodeURIComponent)
          .join("/")}`,
    ),
  ];
  for (const top of address.startsWith("/") ? tops : [""]) {
    const found = await findAddress(pathOfLink(top + address, from));
    if (found !== null) return found;
  }
  return null;
}
