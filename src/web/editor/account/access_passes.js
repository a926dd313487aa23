// SPDX-License-Identifier: MIT
// What this browser may open. Each link's key is exchanged for a pass, which is renewed as long as it is in use. The
// first pass identifies the user. A link without a name only adds rights. Another person's link or account is set
// aside, and sign_out.js asks the user about it.
import { homePath, isNodeError, storageName, withoutShard } from "../shell/page_url.js";
import { countSignOuts, hasSignedOut, remember, remembered, storageKey } from "../shell/dom.js";
import {
  finishSignIn,
  hasExpired,
  idToken,
  isInDoubt,
  isRefused,
  lastLogin,
  noteExpired,
  noteGuest,
  resumeLogin,
  settleLogin,
  signedIn,
} from "./login.js";

const REQUEST_MS = 5000;
const RENEW_MS = 86400000; // a pass older than this is renewed
const PASSES_MAX = 500; // passes in this browser
const SENT = 8; // for one document; a node accepts 16 for all documents of a connection
const RIGHTS = ["view", "read", "comment", "write", "manage"];

/**
 * @typedef {object} Pass A link's key that has not been exchanged yet has only `pass` and `document`.
 * @property {string} pass
 * @property {string} [document] the one in the link's address
 * @property {number} [at] when it was issued, in ms since 1970
 * @property {number} [expires] in seconds since 1970
 * @property {string} [name]
 * @property {string} [person]
 * @property {Record<string, string>} [can] rights, by the patterns of names that they apply to
 */

/**
 * @typedef {object} Newcomer Someone who wants to sign in while another person is.
 * @property {string} person
 * @property {string} [name]
 * @property {{ passes?: Pass[], login?: import("./login.js").Login }} saved what to remember if they may
 */

/** @type {Newcomer | null} only in memory, so that closing the tab refuses them */
let newcomer = null;

/** @returns {Pass[]} */
const saved = () => remembered("passes", []);
const known = (passes = saved()) => passes.filter(({ expires = Infinity }) => expires * 1000 >= Date.now());

/** @returns {Pass[]} links that the user has removed, but that unsent edits or open documents may still need */
export const removedPasses = () => known(remembered("removed_passes", []));

const isKey = (/** @type {Pass} */ { at }) => !at;

/** Whether there are links that no node has checked yet. */
export const hasKeys = () => known().some(isKey);

/** @param {Pass} pass */
export const managesAll = ({ can }) => can?.["*"] === "manage";

const holderAmong = (/** @type {Pass[]} */ passes) => passes.find(({ name }) => name) ?? passes.find(managesAll);

/** The credential of the person whose browser this is; undefined for guests. The first manager has no name. */
export const holder = () => lastLogin() ?? holderAmong(known());

/** The same, even if their link has ended. The browser has their work until someone signs them out. */
export const lastHolder = () => holder() ?? holderAmong(saved());

/** Whether the browser has a holder whose link or sign-in has not ended. */
export const isHolderSignedIn = () => Boolean(holder()) && !hasExpired();

/** Whether the user manages everything only through a link without a name. The first one works for 15 minutes. */
export function holdsOnlyWayIn() {
  const passes = known().filter(managesAll);
  return passes.length > 0 && passes.every(({ name }) => !name);
}

const isNotHolder = (/** @type {Pass} */ { person }) => person !== (lastHolder()?.person ?? person);
const isOtherPerson = (/** @type {Pass} */ pass) => Boolean(pass.name) && isNotHolder(pass);

async function isRevoked(/** @type {Pass} */ { pass }) {
  const options = { headers: { Authorization: `Bearer ${pass}` }, signal: AbortSignal.timeout?.(REQUEST_MS) };
  const response = await fetch("v1/docs?limit=1", options).catch(() => null); // v1/pass accepts revoked passes
  return response !== null && isNodeError(response) && [401, 403].includes(response.status);
}

// Once a person's links have expired or were revoked, a link without a name has nobody to add its rights to.
async function isAbandoned() {
  if (lastLogin() || !lastHolder()?.name) return false;
  for (const pass of known().filter(isPersonal)) if (!(await isRevoked(pass))) return false;
  return true;
}

/** @type {Promise<boolean> | null} one answer serves all links that this page checks */
let abandoned = null;

/** Returns who wants to take over this browser, once; otherwise null. */
export function takeNewcomer() {
  const taken = newcomer;
  newcomer = null;
  return taken;
}

// Many proxies accept 8 KiB for all header fields together.
const fitsHeader = (credential) => credential.length <= 4096;

// Another tab may have changed the other passes meanwhile. Passes with a name come before those of guests.
// Any website can make this browser open links, so new passes never push out old ones.
function replace(old, now, isFirst = false) {
  const all = known()
    .flatMap((each) => (each.pass === old.pass ? now : each))
    .slice(0, PASSES_MAX);
  const last = holderAmong(saved());
  if (last && !holderAmong(all)) all.push({ ...last, pass: "", expires: 0 }); // for lastHolder()

  const leads = (pass) => Number(isFirst && now.includes(pass));
  const named = all.filter(({ name }) => name).sort((a, b) => leads(b) - leads(a));
  remember("passes", [...named, ...all.filter(({ name }) => !name)]);
}

const requestPass = (method, body) => fetch("v1/pass", { method, body, signal: AbortSignal.timeout?.(REQUEST_MS) });

/** Removes the cookie at once. Then it asks the node for that of the browser's holder, or of a guest's first link. */
export async function renewCookie() {
  try {
    document.cookie = `weft_pass=; path=${withoutShard(homePath().slice(0, -1))}/; max-age=0`;
  } catch {
    // a sandboxed page has no cookies
  }
  const { pass } = holder() ?? known().find((each) => !isKey(each)) ?? {};
  await requestPass(pass ? "POST" : "DELETE", pass).catch(() => {}); // only a node can remove one that is HttpOnly
}

// The first pass says who writes. A person's new link leads, unless the old one allows more and still works.
async function shouldLead(pass) {
  const first = known().find(({ name }) => name);
  if (!first || first.person !== pass.person) return false;
  return covers(pass, first) || isRevoked(first);
}

// Resolves to whether the response has replaced the holder's cookie with somebody else's.
async function exchange(entry) {
  const response = await requestPass("POST", entry.pass);
  if (!response.ok) {
    if (isRefused(response)) replace(entry, []);
    return false;
  }

  const pass = { ...(await response.json()), at: Date.now() };
  const isFirst = isKey(entry) && (await shouldLead(pass));
  const isOther =
    isOtherPerson(pass) ||
    (isKey(entry) && Boolean(pass.pass) && isNotHolder(pass) && (await (abandoned ??= isAbandoned())));
  const name = pass.name ?? (managesAll(pass) ? "the manager" : "a guest");
  if (isKey(entry) && !isOther) await noteGuest();
  if (isOther) newcomer = { person: pass.person, name, saved: { passes: [pass] } };
  replace(entry, pass.pass && !isOther ? [pass] : [], isFirst); // no pass is needed on an open server
  return isOther || (isNotHolder(pass) && isHolderSignedIn());
}

/** @param {(pass: Pass) => boolean} which */
async function renewAll(which) {
  const exchanges = known()
    .filter(which)
    .map((entry) => exchange(entry).catch(() => false));
  if ((await Promise.all(exchanges)).includes(true)) await renewCookie();
}

/** Asks the node whose the new links are. Earlier versions also saved the passes of other people. */
export const exchangeKeys = () => renewAll((pass) => isKey(pass) || isOtherPerson(pass));

async function acceptLogin() {
  const login = await finishSignIn();
  if (login === null) return resumeLogin();
  if (isNotHolder(login)) {
    newcomer = { person: login.person, name: login.name, saved: { login } };
    return renewCookie();
  }
  remember("login", login);
  location.replace(location.href);
  await new Promise(() => {}); // this page ends here
}

// A cookie outlives signing out if a response was on its way, or if it is HttpOnly and no node answered.
const mayHaveOldCookie = () => countSignOuts() > 0 && !holder() && !hasPasses();

/** Resolves once a redirect back from the login has been handled, or resumeLogin() has finished. */
export const returned = acceptLogin();

/** Resolves when the keys of links have been exchanged, or that has failed for now. */
export const entered = returned.then(() => (mayHaveOldCookie() ? renewCookie() : exchangeKeys()));

/** Resolves once it is known whether the last sign-in counts. No document may be shown for editing before that. */
export const loginSettled = hasExpired() ? entered : entered.then(() => settleLogin());

/** Exchanges the passes that are older than a day for new ones. */
export async function renewOldPasses() {
  if (!hasSignedOut()) await renewAll(({ at = Infinity }) => at < Date.now() - RENEW_MS);
}
entered.then(renewOldPasses);

/** Drops the passes that the node no longer accepts. They would keep this browser out of public documents too. */
export const dropInvalidPasses = () => renewAll(() => true);

const rightIn = ({ can = {} }, name) =>
  Math.max(
    -1,
    ...Object.entries(can).map(([pattern, right]) =>
      pattern === name || (pattern.endsWith("*") && name.startsWith(pattern.slice(0, -1))) ? RIGHTS.indexOf(right) : -1,
    ),
  );

const covers = (pass, { can = {} }) =>
  Object.entries(can).every(([pattern, right]) => rightIn(pass, pattern) >= RIGHTS.indexOf(right));

/** The id of the person who is signed in, or "". Guests use what was saved before anyone signed in. */
export function currentUser() {
  const first = signedIn() ?? known().at(0);
  return (signedIn() || first?.name ? first?.person : null) ?? "";
}

async function tokensFor(name) {
  const best = (a, b) => rightIn(a, name) - rightIn(b, name);
  const id = await idToken();
  if (hasSignedOut()) return []; // these are the next person's
  const all = holder() ? known().filter((pass) => !isKey(pass)) : known(); // a key may be another person's
  all.push(...removedPasses().filter((pass) => reaches(pass, name)));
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
    sendClosed: false, // background_sync.js does that, with the right link for each document
    token: async (/** @type {{ expired: string[] } | undefined} */ refusal) => {
      noteExpired(refusal?.expired ?? []);
      const tokens = await tokensFor(name);
      // The edits wait for their author. A node would refuse them from a guest, or record them for somebody else.
      if (user !== currentUser()) throw new Error("the sign-in has ended");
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

/** @type {(pass: Pass, name: string) => boolean} */
export const reaches = (pass, name) => rightIn(pass, name) >= 0 || pass.document === name;

/**
 * The passes besides the credential of authorization(), the latest first. A link that was opened twice counts once.
 * @param {boolean} [firstWorks] leaves out those that allow no more than the first link does
 */
export function furtherPasses(firstWorks = false) {
  const linkOf = (/** @type {Pass} */ { person, can }) => JSON.stringify([person, can]);
  const all = hasSignedOut() ? [] : known().filter((pass) => !isKey(pass));
  const first = signedIn() ? undefined : all[0];
  const adds = (pass) => !first || (linkOf(pass) !== linkOf(first) && !(firstWorks && covers(first, pass)));
  const latest = all.filter(adds).reverse();
  const links = latest.map(linkOf);
  return latest.filter((_, index) => links.indexOf(links[index]) === index);
}

const isPersonal = (/** @type {Pass} */ pass) => Boolean(pass.name) || managesAll(pass);

/** @type {(name: string) => Pass[]} the links to a document that sign nobody in, such as those from Share */
export const sharedLinksTo = (name) => known().filter((pass) => !isPersonal(pass) && reaches(pass, name));

/** Whether the user has a document without further shared links. If no node has said so, their own links tell. */
export function isOwn(/** @type {import("../list/fetch_documents.js").Row} */ { name, listedFor }) {
  if (listedFor === currentUser()) return true;
  const first = signedIn() || listedFor === null ? [] : known().slice(0, 1);
  return [...first, ...furtherPasses().filter(isPersonal)].some((pass) => reaches(pass, name));
}

/** Takes links out of use, and hides their documents among `names`. Returns a function that undoes this. */
export function removePasses(/** @type {Pass[]} */ links, /** @type {string[]} */ names) {
  const others = saved().filter(({ pass }) => !links.some((link) => link.pass === pass));
  const hidden = names.filter((name) => links.some((link) => reaches(link, name)));
  remember("removed_names", [...new Set([...hidden, ...remembered("removed_names", [])])].slice(0, PASSES_MAX));
  remember("removed_passes", [...removedPasses(), ...links]);
  remember("passes", others);
  return () => remember("passes", [...saved(), ...links]);
}

/** Forgets the removed links for good, except those to the documents in use. */
export function prunePasses(/** @type {string[]} */ inUse) {
  const needed = removedPasses().filter((pass) => inUse.some((name) => reaches(pass, name)));
  const latest = known().findLast((pass) => !isKey(pass)); // a guest's cookie may be that of a removed link
  if (!holder() && latest && needed.length < removedPasses().length) requestPass("POST", latest.pass).catch(() => {});
  remember("removed_passes", needed);
}

/**
 * Takes back the links that another tab has just forgotten, if documents in use need them. A tab that is frozen or busy
 * cannot say in time what it has open.
 * @param {StorageEvent} change
 * @param {string[]} inUse
 */
export function reclaimPasses({ key, oldValue }, inUse) {
  if (key !== storageKey("removed_passes")) return;
  const left = removedPasses();
  const isLost = (/** @type {Pass} */ old) =>
    inUse.some((name) => reaches(old, name)) && left.every(({ pass }) => pass !== old.pass);
  const lost = known(JSON.parse(oldValue ?? "[]")).filter(isLost);
  if (lost.length > 0) remember("removed_passes", [...left, ...lost]);
}

/** Whether the user is a guest who has only links for viewing. */
export function onlyViews() {
  const rights = known().flatMap(({ can = {} }) => Object.values(can));
  return !signedIn() && myName() === null && rights.length > 0 && rights.every((right) => right === "view");
}

/** The patterns ending in `*` under which this browser's links allow writing. */
export const writablePatterns = () =>
  known()
    .flatMap(({ can = {} }) => Object.entries(can))
    .filter(([pattern, right]) => pattern.endsWith("*") && RIGHTS.indexOf(right) >= RIGHTS.indexOf("write"))
    .map(([pattern]) => pattern);

/**
 * Whether the user came to this document with a link. It may have ended since.
 * @param {string} name
 */
export const hadLinkTo = (name) => remembered("linked", []).some((each) => each === name);

// Whether this page was opened with a link to several documents.
const isLinkedList = Boolean(globalThis.history?.state?.isLinked);

/**
 * Whether a document must stay closed until a node has checked its link. A guest would write as the last user.
 * @param {string} name
 */
export function awaitsLink(name) {
  const unchecked = remembered("linked", []).slice(0, known().filter(isKey).length);
  return isInDoubt() && unchecked.some((each) => each === name || isLinkedList);
}

/**
 * Call this if the user has declined a link.
 * @param {string} name of its document
 */
export const forgetLinkTo = (name) =>
  remember(
    "linked",
    remembered("linked", []).filter((each) => each !== name),
  );

/** Whether this browser has opened any links. */
export const hasPasses = () => known().length > 0;

/** The signed-in user's name; null for guests. */
export const myName = () => [signedIn(), ...known()].find((each) => each?.name)?.name ?? null;

/**
 * The name of the database in which this browser saves a user's documents.
 * @param {string} user
 */
export const databaseOf = (user) => (user ? `${storageName()} ${user}` : storageName());
