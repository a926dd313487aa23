// SPDX-License-Identifier: MIT
// The addresses of headings. They are those that GitHub uses, so links in imported files work. The
// page does not make them ids of its elements, because they could collide with its own.
import { decodeAddress } from "../shell/page_url.js";

/** @import { Node } from "@tiptap/pm/model" */

const ANCHOR = /<\w[^<>]*\s(?:id|name)=["']?([^"'\s>]+)/g; // in verbatim HTML

/** Returns a function that gives each heading's text its id: "What's new?" is "whats-new", and then "whats-new-1". */
export function createIds() {
  const counts = new Map();
  const countTries = (/** @type {string} */ id) => {
    const count = counts.get(id) ?? 0;
    counts.set(id, count + 1);
    return count;
  };
  return (/** @type {string} */ text) => {
    const id = text
      .toLowerCase()
      .replace(/[^\p{L}\p{M}\p{Nd} _-]/gu, "")
      .replaceAll(" ", "-");
    for (let count; (count = countTries(id)) > 0;) if (countTries(`${id}-${count}`) === 0) return `${id}-${count}`;
    return id;
  };
}

/** The ids that the verbatim HTML in a text gives to places. */
export const anchorsIn = (/** @type {string} */ text) => [...text.matchAll(ANCHOR)].map(([, id]) => id);

const isTag = ({ marks, text }) => text?.startsWith("<") && marks.some(({ type }) => type.name === "verbatim");

/**
 * The text of a heading, as if all suggestions were rejected. A heading that is only suggested has that text.
 * @param {Node} heading
 */
export function labelOf({ children }) {
  const kept = children.filter(({ marks }) => marks.every(({ type }) => type.name !== "insertion"));
  return (kept.length > 0 ? kept : children).map((child) => (isTag(child) ? "" : (child.text ?? ""))).join("");
}

/**
 * Lists the places that a link can lead to. Only headings have a label.
 * @param {Node} doc
 */
export function targetsIn(doc) {
  const idOf = createIds();
  /** @type {{ id: string, pos: number, label?: string }[]} */
  const targets = [];
  doc.descendants((node, pos) => {
    if (!node.isTextblock) return true;
    const label = labelOf(node);
    if (node.type.name === "heading") targets.push({ id: idOf(label), pos, label });
    for (const id of anchorsIn(node.textContent)) targets.push({ id, pos });
    for (const id of node.attrs.anchors ?? []) targets.push({ id, pos }); // in the reading view
    return false;
  });
  return targets;
}

/**
 * Returns the position of the block that the end of a URL names, such as "#prices"; undefined if there is none.
 * @param {ReturnType<typeof targetsIn>} targets
 * @param {string} hash
 */
export function findTarget(targets, hash) {
  const wanted = decodeAddress(hash.slice(1)).toLowerCase();
  const find = (text) => targets.find(({ id }) => id.toLowerCase() === text);
  // Wikis name a heading by its text, and the node's HTML gives it a prefix.
  return (find(wanted) ?? find(createIds()(wanted.replace(/^user-content-/, ""))))?.pos;
}
