// SPDX-License-Identifier: MIT
// What this browser may open. Each link's key is exchanged for a pass, which is renewed as long as it is in use. The
// first pass identifies the user.
import { storageName } from "../shell/address.js";
import { remember, remembered } from "../shell/dom.js";
import { idToken, returned, signedIn } from "./login.js";

const REQUEST_MS = 5000;
const RENEW_MS = 86400000; // a pass older than this is renewed
const PASSES_MAX = 500; // passes in this browser
const SENT = 8; // for one document; a node accepts 16 for all documents of a connection
const RIGHTS = ["view", "read", "comment", "write", "manage"];

/**
 * @typedef {object} Pass A link's key that has not been exchanged yet has only `pass`.
 * @property {string} pass
 * @property {number} [at] when it was issued, in ms since 1970
 * @property {number} [expires] in seconds since 1970
 * @property {string} [name]
 * @property {string} [person]
 * @property {Record<string, string>} [can] rights, by the patterns of names that they apply to
 */

/** @returns {Pass[]} */
const known = () => remembered("passes", []).filter(({ expires }) => !(expires * 1000 < Date.now()));

// Many proxies accept 8 KiB for all header fields together.
const fitsHeader = (credential) => credential.length <= 4096;

// Another tab may have changed the other passes meanwhile. Passes with a name come before those of guests.
// Any website can make this browser open links, so new passes never push out old ones.
function replace(old, now) {
  const all = known()
    .flatMap((each) => (each.pass === old.pass ? now : each))
    .slice(0, PASSES_MAX);
  remember("passes", [...all.filter(({ name }) => name), ...all.filter(({ name }) => !name)]);
}

async function exchange(entry) {
  const response = await fetch("v1/pass", {
    method: "POST",
    body: entry.pass,
    headers: { "Content-Type": "text/plain" },
    signal: AbortSignal.timeout?.(REQUEST_MS),
  });
  if (response.ok) {
    const { pass, ...rest } = await response.json();
    replace(entry, pass ? [{ pass, at: Date.now(), ...rest }] : []); // no pass is needed on an open server
  } else if (response.status < 500) replace(entry, []);
}

/** @param {(pass: Pass) => boolean} which */
const renewAll = (which) =>
  Promise.all(
    known()
      .filter(which)
      .map((entry) => exchange(entry).catch(() => {})),
  );

/** Resolves when the keys of links have been exchanged, or that has failed for now. */
export const entered = returned.then(() => renewAll(({ at }) => !at));
entered.then(() => renewAll(({ at = Infinity }) => at < Date.now() - RENEW_MS));

/** Drops the passes that the node no longer accepts. They would keep this browser out of public documents too. */
export const dropInvalidPasses = () => renewAll(() => true);

const rightIn = ({ can = {} }, name) =>
  Math.max(
    -1,
    ...Object.entries(can).map(([pattern, right]) =>
      pattern === name || (pattern.endsWith("*") && name.startsWith(pattern.slice(0, -1))) ? RIGHTS.indexOf(right) : -1,
    ),
  );

/** The id of the person who is signed in, or "". Guests use what was saved before anyone signed in. */
export function currentUser() {
  const first = signedIn() ?? known().at(0);
  return (signedIn() || first?.name ? first?.person : null) ?? "";
}

async function tokensFor(name) {
  const best = (a, b) => rightIn(a, name) - rightIn(b, name);
  const id = await idToken();
  const all = known();
  const sorted = [...all.slice(0, 1), ...all.slice(1).sort(best).slice(-SENT), ...all.sort(best).slice(-1)];
  const short = id && !fitsHeader(id) && signedIn()?.pass; // with many groups
  return [id, short, ...sorted.map(({ pass }) => pass)].flatMap((each) => each || []);
}

/**
 * The options for connect() that identify the user. Call this when `entered` has settled.
 * @param {string} name of the document
 */
export function credentialsFor(name) {
  const user = currentUser();
  return {
    database: storageName(),
    user,
    sendClosed: false, // background.js does that, with the right link for each document
    token: async () => {
      const tokens = await tokensFor(name);
      // The edits wait for their author. A node would refuse them from a guest, or record them for somebody else.
      if (user !== "" && user !== currentUser()) throw new Error("the sign-in has ended");
      return tokens;
    },
  };
}

/**
 * The header that identifies the user: their account, or else their first link, or with `best` the most powerful.
 * @param {boolean} [best]
 * @returns {Promise<{ Authorization?: string }>}
 */
export async function authorization(best = false) {
  await entered;
  const all = (await tokensFor("*")).filter(fitsHeader);
  const pass = best && !signedIn() ? all.at(-1) : all[0];
  return pass ? { Authorization: `Bearer ${pass}` } : {};
}

/** Whether the user is a guest who has only links for viewing. */
export function onlyViews() {
  const rights = known().flatMap(({ can = {} }) => Object.values(can));
  return !signedIn() && myName() === null && rights.length > 0 && rights.every((right) => right === "view");
}

/** The widest pattern ending in `*` under which this browser's links allow writing, or null. */
export const writablePattern = () =>
  known()
    .flatMap(({ can = {} }) => Object.entries(can))
    .filter(([pattern, right]) => pattern.endsWith("*") && RIGHTS.indexOf(right) >= RIGHTS.indexOf("write"))
    .map(([pattern]) => pattern)
    .sort((a, b) => a.length - b.length)[0] ?? null;

/**
 * Whether the user came to this document with a link. It may have ended since.
 * @param {string} name
 */
export const hadLinkTo = (name) => remembered("linked", []).some((each) => each === name);

/** Whether this browser has opened any links. */
export const hasPasses = () => known().length > 0;

/** The signed-in user's name; null for guests. */
export const myName = () => [signedIn(), ...known()].find((each) => each?.name)?.name ?? null;

/**
 * The name of the database in which this browser saves a user's documents.
 * @param {string} user
 */
export const databaseOf = (user) => (user ? `${storageName()} ${user}` : storageName());
