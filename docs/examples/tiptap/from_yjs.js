// SPDX-License-Identifier: MIT
// Moves a Tiptap document from Yjs to weft. docs/guides/rich-text.md explains when to run it.
import { getSchema } from "@tiptap/core";
import { yXmlFragmentToProseMirrorRootNode } from "y-prosemirror";
import { applyUpdate, applyUpdateV2, Doc, encodeStateAsUpdate } from "yjs";

// weft 0.10 kept a Yjs document as lines of text: (BASE64) is an update, and [BASE64] is one in Yjs's second encoding.
// Their order does not matter, and neither do repeats.
const LINE = /\([\w+/=]+\)|\[[\w+/=]+\]/g;

/**
 * Reads a `.yjs` document of weft 0.10 from a node, and resolves to a Y.Doc. It includes the edits that are only in the
 * document's recovery copies.
 *
 * @param url the node's, such as "http://127.0.0.1:9338"
 * @param name the document's
 * @param headers for each request, such as { Authorization: "Bearer ..." }
 */
export async function readYjsLog(url, name, headers = {}) {
  const get = async (path) => {
    const response = await fetch(`${url}/v1/${path}`, { headers });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response;
  };
  const encoded = encodeURIComponent(name);
  const current = await get(`docs/${encoded}`);
  const texts = [await current.text()];
  // The last four bytes of an epoch changed when a log was deleted. Copies from before that are of another document.
  const lineage = current.headers.get("X-Weft-Epoch").slice(-8);
  for (let after = ""; after !== null; ) {
    const query = `prefix=${encoded}${after && `&after=${encodeURIComponent(after)}`}`;
    const page = await (await get(`recovery?${query}`)).json();
    for (const { document, epoch } of page.recovery)
      if (document === name && epoch.endsWith(lineage))
        texts.push(await (await get(`recovery/${encoded}?epoch=${epoch}`)).text());
    after = page.next;
  }
  const ydoc = new Doc();
  for (const line of texts.flatMap((text) => text.match(LINE) ?? [])) {
    try {
      const update = Uint8Array.from(atob(line.slice(1, -1)), (character) => character.charCodeAt(0));
      (line.startsWith("(") ? applyUpdate : applyUpdateV2)(ydoc, update);
    } catch {
      console.warn(`${name}: skipped a line that is no Yjs update, as weft 0.10 did: ${line.slice(0, 40)}`);
    }
  }
  return ydoc;
}

/**
 * Writes the content of a Y.Doc into an empty weft document, and resolves when a node has it on disk. Writes nothing,
 * and rejects, if the field is empty or the extensions cannot hold all of its content.
 *
 * @param ydoc the Y.Doc
 * @param doc the result of connect()
 * @param extensions those of your editor
 * @param field the `field` of Tiptap's Collaboration extension
 */
export async function moveFromYjs(ydoc, doc, extensions, field = "default") {
  const fields = [...ydoc.share.keys()].join(", ") || "none";
  // y-prosemirror deletes from the Y.Doc what the schema lacks. So it gets a copy, and any change to that is a loss.
  const copy = new Doc();
  applyUpdate(copy, encodeStateAsUpdate(ydoc));
  const fragment = copy.getXmlFragment(field);
  if (!fragment.toString().startsWith("<")) throw new Error(`no Tiptap document in "${field}" (fields: ${fields})`);
  let lost = false;
  copy.on("update", () => (lost = true));
  const content = yXmlFragmentToProseMirrorRootNode(fragment, getSchema(extensions));
  if (lost) throw new Error("the document has nodes or marks that the extensions do not define");
  await doc.loadRich();
  while (!doc.synced) await new Promise((resolve) => setTimeout(resolve, 50));
  if (doc.text.length > 0) throw new Error(`${doc.name} is not empty`);
  doc.rich.replace(content.toJSON());
  await doc.flush();
}
