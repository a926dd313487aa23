// SPDX-License-Identifier: MIT
// Moves a Tiptap document from Yjs to weft. docs/guides/rich-text.md explains when to run it.
import { getSchema } from "@tiptap/core";
import { yXmlFragmentToProseMirrorRootNode } from "y-prosemirror";

/**
 * Writes the content of a Y.Doc into an empty weft document, and resolves when a node has it on disk.
 *
 * @param ydoc the Y.Doc
 * @param doc the result of connect()
 * @param extensions those of your editor. Yjs drops what they don't define.
 * @param field the `field` of Tiptap's Collaboration extension
 */
export async function moveFromYjs(ydoc, doc, extensions, field = "default") {
  const content = yXmlFragmentToProseMirrorRootNode(ydoc.getXmlFragment(field), getSchema(extensions));
  await doc.loadRich();
  while (!doc.synced) await new Promise((resolve) => setTimeout(resolve, 50));
  if (doc.text.length > 0) throw new Error(`${doc.name} is not empty`);
  doc.rich.replace(content.toJSON());
  await doc.flush();
}
