// SPDX-License-Identifier: MIT
// A document is rich or plain, and each kind has an editor of its own, which is loaded when it is needed.
import { isRandomName } from "../shell/titles.js";

/** A document with plain text is never edited as a rich one, because a program may depend on every byte. */
export const kindOf = (doc) =>
  doc.rich.isRich || (doc.text.length === 0 && isRandomName(doc.name)) ? "rich" : "plain";

/** The modules that have been loaded, by kind. Each has an Editor and a Reader, as plain.js describes them. */
export const loaded = {};

export const loadKind = async (kind) =>
  (loaded[kind] ??= await (kind === "rich" ? import("../rich/editor.js") : import("./plain.js")));
