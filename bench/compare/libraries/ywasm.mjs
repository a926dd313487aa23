// SPDX-License-Identifier: MIT
// Yrs, the Rust port of Yjs, as WebAssembly; encodings as for yjs.
import * as Y from "ywasm";

const editIn = (doc, transaction, { at16, deleted16, text }) => {
  if (deleted16 > 0) doc.shared.delete(at16, deleted16, transaction);
  if (text !== "") doc.shared.insert(at16, text, undefined, transaction);
};

const ywasm = {
  code: "wasm",
  notes: "deleted text dropped",
  create(agent) {
    const doc = new Y.YDoc({ clientID: agent });
    doc.shared = doc.getText("text");
    return doc;
  },
  edit(doc, edit) {
    const transaction = doc.beginTransaction();
    editIn(doc, transaction, edit);
    transaction.commit();
    transaction.free();
  },
  transaction(doc, edits) {
    const transaction = doc.beginTransaction();
    for (const edit of edits) editIn(doc, transaction, edit);
    transaction.commit();
    const update = transaction.encodeUpdate();
    transaction.free();
    return update;
  },
  apply: (doc, update) => Y.applyUpdate(doc, update),
  encode: (doc) => Y.encodeStateAsUpdateV2(doc),
  open(bytes) {
    const doc = ywasm.create(1);
    Y.applyUpdateV2(doc, bytes);
    return doc;
  },
  text: (doc) => doc.shared.toString(),
  free(doc) {
    doc.shared.free();
    doc.free();
  },
};
export default ywasm;
