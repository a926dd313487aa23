// SPDX-License-Identifier: MIT
// Starts a document. It gets a random name, and nothing is stored until the user types something.
import { go } from "./address.js";
import { remember, remembered } from "./dom.js";
import { isRefusal, requestAny } from "./nodes.js";
import { notice } from "./notices.js";
import { writablePattern } from "./passes.js";
import { randomName } from "./titles.js";

let started = null; // the name of the document that the user has just started

// The pattern under which the user may create documents, or null. Offline, the node's last answer counts.
async function findPattern() {
  const last = remembered("writable", "*"), linked = writablePattern();
  if (linked !== null || remembered("offline", false)) return linked ?? last;
  try {
    const { right, writable = null } = await requestAny("/v1/access/*");
    const pattern = right === "write" || right === "manage" ? "*" : writable;
    remember("writable", pattern);
    return pattern;
  } catch (error) {
    return isRefusal(error) ? null : last;
  }
}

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

/** Whether newDocument() is opening this document. It is true only once. */
export function takeStarted(name) {
  const isStarted = name === started;
  started = null;
  return isStarted;
}
