// SPDX-License-Identifier: MIT
// Starts a document. It gets a random name, and nothing is stored until the user types something.
import { connect } from "../../client/index.js";
import { go } from "../shell/address.js";
import { remember, remembered } from "../shell/dom.js";
import { me } from "../account/me.js";
import { isRefusal, nodes, requestAny } from "../shell/nodes.js";
import { notice } from "../shell/notices.js";
import { credentialsFor, writablePattern } from "../account/passes.js";
import { randomName } from "../shell/titles.js";
import { closeWhenSent } from "../shell/unsent.js";

/** @import { RichNode, WeftDocument } from "../../client/index.js" */

/** @type {string | null} the name of the document that the user has just started */
let started = null;

// The pattern under which the user may create documents, or null. Offline, the node's last answer counts.
async function findPattern() {
  const last = remembered("writable", "*");
  const linked = writablePattern();
  if (linked !== null || remembered("offline", false)) return linked ?? last;
  try {
    const { right, writable = null } = await requestAny("v1/access/*");
    const pattern = right === "write" || right === "manage" ? "*" : writable;
    remember("writable", pattern);
    return pattern;
  } catch (error) {
    return isRefusal(error) ? null : last;
  }
}

/** Resolves to whether the user may create documents. */
export const mayCreate = async () => (await findPattern()) !== null;

/** Resolves to an unused name that the user may write to. If there is none, it says so and resolves to null. */
export async function newName() {
  const pattern = await findPattern();
  if (pattern !== null) return randomName(pattern.slice(0, -1));
  notice("create", "You can't create documents here. Ask the person who invited you.");
  return null;
}

/** Opens an empty document, with the caret in its title. */
export async function newDocument() {
  started = await newName();
  if (started !== null) go(started);
}

/**
 * Creates a rich document, even offline. Resolves to its name, or to null like newName().
 * @param {string} title
 * @param {RichNode} json
 * @param {(doc: WeftDocument) => unknown} [addFiles] is awaited first, and may change the JSON
 */
export async function createDocument(title, json, addFiles = () => {}) {
  const name = await newName();
  if (name === null) return null;
  const doc = connect((await nodes()).urls, name, {
    author: me.author,
    connect: !remembered("offline", false),
    ...credentialsFor(name),
  });
  try {
    await doc.ready;
    await addFiles(doc);
    doc.rich.replace({ ...json, attrs: { title } });
    await doc.flush({ level: "kept" }).catch(() => {}); // without storage, it is only on its way to a node
  } finally {
    closeWhenSent(doc);
  }
  return name;
}

/**
 * Whether newDocument() is opening this document. It is true only once.
 * @param {string} name
 */
export function takeStarted(name) {
  const isStarted = name === started;
  started = null;
  return isStarted;
}
