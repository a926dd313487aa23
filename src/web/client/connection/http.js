// SPDX-License-Identifier: MIT
// HTTP requests about a document. This module is loaded on first use.
//
// A node of the wrong shard answers 307. fetch() would follow that to another origin without the credential, and
// browsers hide the target from a program that wants to follow it itself. So the target is looked up in the map.
import { fitsHeader } from "./credentials.js";

export const SLOT_COUNT = 1024;
const REDIRECTS_AT_ONCE = 2; // later ones wait, because the shards' maps may disagree for a moment
const REDIRECTS_MAX = 5;
const RETRY_MS = 500;

/**
 * The slot of a document: zlib's CRC-32 of its name, modulo 1,024.
 * @param {string} name
 */
export function slotOf(name) {
  let crc = ~0;
  for (const byte of new TextEncoder().encode(name)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc & (SLOT_COUNT - 1);
}

/**
 * Turns a set of slots such as "0-99,512" into a list of numbers.
 * @param {string} text
 * @returns {number[]}
 */
export const parseSlots = (text) =>
  text
    .split(",")
    .filter(Boolean)
    .flatMap((range) => {
      const [first, last = first] = range.split("-").map((slot) => Math.min(Number(slot), SLOT_COUNT - 1));
      return Array.from({ length: last - first + 1 }, (_, index) => first + index);
    });

/** Returns the URL of a shard that the node at `from` has named. Throws if going there would give up TLS. */
export function shardUrl({ url }, from) {
  if (/^https/.test(from) && !/^https/.test(url)) throw new TypeError(`weft: ${from} redirects to insecure ${url}`);
  return url;
}

/** Whether a response to a request with `redirect: "manual"` is a redirect. */
export const isRedirect = ({ type, status }) => type === "opaqueredirect" || [301, 302, 303, 307, 308].includes(status);

// Like fetch(), for a path below the URL of a node. It goes to the shard of the document that the path names.
async function fetchAtShard(base, path, options) {
  const [, name] = /^\/v1\/(?:docs|recovery)\/([^/?]+)/.exec(path) ?? [];
  const { headers, signal } = options;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const url = new URL(`.${path}`, base);
    const response = await fetch(url, { ...options, redirect: "manual" });
    if (!isRedirect(response)) return response;
    if (redirects >= REDIRECTS_AT_ONCE) await new Promise((done) => setTimeout(done, RETRY_MS));
    const map = await fetch(new URL("v1/shards", base), {
      headers: headers.Authorization ? { Authorization: headers.Authorization } : {},
      signal,
    });
    const { shards = [] } = await map.json().catch(() => ({}));
    const shard = name && shards.find(({ slots }) => parseSlots(slots).includes(slotOf(decodeURIComponent(name))));
    if (!shard) return fetch(url, options); // the redirect is a proxy's own, or the user may view nothing
    base = shardUrl(shard, base);
  }
  throw new TypeError(`weft: too many redirects for ${path}`);
}

/**
 * Implements doc.http(). In a list of tokens, the last one is the document's, and the first one the user's.
 * @param {import("../types.js").WeftDocument} document
 * @param {import("./session.js").Session} session
 * @param {string} what
 * @param {Omit<RequestInit, "headers"> & { headers?: Record<string, string> }} options
 * @returns {Promise<Response>}
 */
export async function requestAs(document, { address, credentials }, what, options) {
  const path = what.startsWith("/") ? what : `/v1/docs/${encodeURIComponent(document.name)}${what && `/${what}`}`;
  const given = await credentials.textsOf(document);
  const all = given.some(fitsHeader) ? given.filter(fitsHeader) : given;
  const send = (text) =>
    fetchAtShard(
      address.replace("ws", "http"),
      path, // wss becomes https
      { ...options, headers: { ...options.headers, ...(text && { Authorization: `Bearer ${text}` }) } },
    );
  const response = await send(all.at(-1));
  return all[0] !== all.at(-1) && [401, 403].includes(response.status) ? send(all[0]) : response; // it may do more
}
