// SPDX-License-Identifier: MIT
// What this browser may open. Each link's key is exchanged for a pass, which is renewed as long as it is in use. The
// first pass identifies the user.
import { storageName } from "../shell/address.js";
import { fitsHeader } from "../../client/credentials.js";
import { remember, remembered } from "../shell/dom.js";
import { idToken, returned, whoIsIn } from "./login.js";

const REQUEST_MS = 5000;
const RENEW_MS = 86400000; // a pass older than this is renewed
const PASSES_MAX = 500; // passes in this browser
const SENT = 8; // for one document; a node accepts 16 for all documents of a connection
const RIGHTS = ["view", "read", "comment", "write", "manage"];

// [{ pass, at, expires, name, person, can }]. A link's key that has not been exchanged yet has only `pass`.
const known = () => remembered("passes", []).filter(({ expires }) => !(expires * 1000 < Date.now()));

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

const renewAll = (which) =>
  Promise.all(
    known()
      .filter(which)
      .map((entry) => exchange(entry).catch(() => {})),
  );

/** Resolves when the keys of links have been exchanged, or that has failed for now. */
export const entered = returned.then(() => renewAll(({ at }) => !at));
entered.then(() => renewAll(({ at }) => at < Date.now() - RENEW_MS));

/** Drops the passes that the node no longer accepts. They would keep this browser out of public documents too. */
export const dropInvalidPasses = () => renewAll(() => true);

const rightIn = ({ can = {} }, name) =>
  Math.max(
    -1,
    ...Object.entries(can).map(([pattern, right]) =>
      pattern === name || (pattern.endsWith("*") && name.startsWith(pattern.slice(0, -1))) ? RIGHTS.indexOf(right) : -1,
    ),
  );

/** The options for connect() that identify the user. Call this when `entered` has settled. */
export function credentialsFor(name) {
  const [first] = [whoIsIn(), ...known()].filter(Boolean);
  const best = (a, b) => rightIn(a, name) - rightIn(b, name);
  return {
    database: storageName(),
    user: whoIsIn() || first?.name ? first.person : "", // guests use what was saved before anyone signed in
    sendClosed: false, // unsent.js does that, with the right link for each document
    token: async () => {
      const id = await idToken();
      const all = known();
      const sorted = [...all.slice(0, 1), ...all.slice(1).sort(best).slice(-SENT), ...all.sort(best).slice(-1)];
      const short = id && !fitsHeader(id) && whoIsIn()?.pass; // with many groups
      return [id, short, ...sorted.map(({ pass }) => pass)].filter(Boolean);
    },
  };
}

/** The header that identifies the user: their account, or else their first link, or with `best` the most powerful. */
export async function authorization(best = false) {
  await entered;
  const all = (await credentialsFor("*").token()).filter(fitsHeader);
  const pass = best && !whoIsIn() ? all.at(-1) : all[0];
  return pass ? { Authorization: `Bearer ${pass}` } : {};
}

/** Whether the user is a guest who has only links for viewing. */
export function onlyViews() {
  const rights = known().flatMap(({ can = {} }) => Object.values(can));
  return !whoIsIn() && myName() === null && rights.length > 0 && rights.every((right) => right === "view");
}

/** The widest pattern ending in `*` under which this browser's links allow writing, or null. */
export const writablePattern = () =>
  known()
    .flatMap(({ can = {} }) => Object.entries(can))
    .filter(([pattern, right]) => pattern.endsWith("*") && RIGHTS.indexOf(right) >= RIGHTS.indexOf("write"))
    .map(([pattern]) => pattern)
    .sort((a, b) => a.length - b.length)[0] ?? null;

/** Whether the user came to this document with a link. It may have ended since. */
export const hadLinkTo = (name) => remembered("linked", []).includes(name);

/** Whether this browser has opened any links. */
export const hasPasses = () => known().length > 0;

/** The signed-in user's name; null for guests. */
export const myName = () => [whoIsIn(), ...known()].find((each) => each?.name)?.name ?? null;

/** The name of the database in which this browser saves documents. */
export function database() {
  const { user } = credentialsFor("");
  return user ? `${storageName()} ${user}` : storageName();
}
