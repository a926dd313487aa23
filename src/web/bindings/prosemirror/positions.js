// SPDX-License-Identifier: MIT
// Converts between positions in the editor and indexes in the document's text. An inline node counts as one element.
import { startOf } from "./outline.js";

/** The shadow of the ancestor of a resolved position at a depth; undefined inside an inline node. */
export function shadowAt(shadow, $pos, depth) {
  for (let level = 0; level < depth; level++) shadow = shadow?.children?.[$pos.index(level)];
  return shadow;
}

/** The index of a resolved position in a stored line; null if it is in none. */
export function indexAt(notes, root, $pos) {
  let depth = $pos.depth;
  while (depth > 0 && $pos.node(depth).isInline) depth--;
  const node = $pos.node(depth);
  const line = node.inlineContent && shadowAt(root, $pos, depth).source;
  if (!line) return null;
  let index = startOf(notes, line);
  let rest = $pos.pos - $pos.start(depth);
  for (let i = 0; rest > 0; rest -= node.child(i++).nodeSize) {
    const { isText, text } = node.child(i);
    index += !isText ? 1 : Math.min(text.length, /[\udc00-\udfff]/.test(text[rest] ?? "") ? rest + 1 : rest);
  }
  return index;
}

/** Like indexAt(), but a position between blocks counts as the nearest edge of a line in a direction, 1 or -1. */
export function indexNear(notes, root, pos, direction) {
  const doc = root.node;
  const own = indexAt(notes, root, doc.resolve(pos));
  if (own !== null) return own;
  const search = (shadow, start) => {
    const { source, children, node } = shadow;
    const end = start + node.nodeSize;
    if (direction > 0 ? end <= pos : start >= pos) return null;
    if (source && !source.children) {
      const first = node.inlineContent ? 0 : -1; // the element of a leaf is its "\n"
      return startOf(notes, source) + (direction < 0 ? source.length : first);
    }
    let at = direction > 0 ? start + 1 : end - 1;
    for (const child of direction > 0 ? (children ?? []) : [...(children ?? [])].reverse()) {
      const found = search(child, direction > 0 ? at : at - child.node.nodeSize);
      if (found !== null) return found;
      at += direction * child.node.nodeSize;
    }
    return null;
  };
  return search(root, -1);
}

// The position before a shadow's node; null if it is not shown.
function positionBefore(root, shadow) {
  let pos = -1;
  for (; shadow !== root; shadow = shadow.parent) {
    const siblings = shadow?.parent?.children;
    const index = siblings?.indexOf(shadow) ?? -1;
    if (index < 0) return null;
    for (let i = 0; i < index; i++) pos += siblings[i].node.nodeSize;
    pos++;
  }
  return pos;
}

/** The position in the editor of an index; null if its line is not shown. */
export function positionAt(notes, outline, root, index) {
  const line = outline.lineAt(index) ?? outline.lineAt(Math.min(index + 1, notes.length));
  const before = line?.shadow ? positionBefore(root, line.shadow) : null;
  if (before === null) return null;
  const { node } = line.shadow;
  if (!node.inlineContent) return before + node.nodeSize;
  let pos = before + 1;
  let rest = index - startOf(notes, line);
  for (let i = 0; rest > 0 && i < node.childCount; i++) {
    const { isText, nodeSize } = node.child(i);
    pos += isText ? Math.min(rest, nodeSize) : nodeSize;
    rest -= isText ? nodeSize : 1;
  }
  return pos;
}
