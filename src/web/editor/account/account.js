// SPDX-License-Identifier: MIT
// Shows who is signed in, and lets people sign in and out. After signing out, this browser forgets the user and
// everything that it saved for them.
import { forget } from "../../client/index.js";
import { nameOf } from "../shell/address.js";
import { $, query, queryAll, remember } from "../shell/dom.js";
import { hasLogin, signIn, signOut, signedIn } from "./login.js";
import { notice } from "../shell/notices.js";
import { credentialsFor, entered, hadLinkTo, hasPasses, myName } from "./passes.js";
import { plural } from "../shell/words.js";

const GROUPS_SHOWN = 20;

let login = false; // whether the node is known to have a login provider

async function leave() {
  const { user, database } = credentialsFor("");
  const unsent = await forget(user, { database });
  if (unsent > 0) {
    if (!confirm(`Sign out and lose ${plural(unsent, "unsent change")}?`)) return;
    await forget(user, { database, anyway: true });
  }
  await fetch("v1/pass", { method: "DELETE" }).catch(() => {}); // if this fails, the cookie expires anyway
  for (const key of ["passes", "listed", "linked", "documents", "colleagues"]) remember(key, []);
  remember("writable", null);
  remember("owner", "");
  signOut();
}

const enter = () => signIn(true).catch(() => notice("login", "Can't reach the sign-in page. Try again in a moment."));

/** For someone who is signed in but has no access: what to do, and what a manager needs to know. Otherwise null. */
export function explainAccount() {
  const user = signedIn();
  if (user === null) return null;
  const { name, groups = [] } = user;
  const more = groups.length - GROUPS_SHOWN;
  const list = groups.slice(0, GROUPS_SHOWN).join(", ") + (more > 0 ? `, and ${more} more` : "");
  return (
    `You're signed in${name ? ` as ${name}` : ""}. Ask your administrator for access. ` +
    (groups.length > 0 ? `Your groups: ${list}.` : "Your account isn't in any groups.")
  );
}

/**
 * Updates the account's controls in the menu, the list of documents, and the message that replaces a document.
 * @param {Promise<void>} [urgent] requests that go first
 */
export async function showAccount(urgent) {
  const show = () => {
    const name = myName();
    const isKnown = name !== null || signedIn() !== null;
    const isGuest = login && !isKnown && hasPasses();
    $("signed_in").hidden = !isKnown && !isGuest;
    query($("signed_in"), "span").textContent = isGuest ? "Guest" : `Signed in${name ? ` as ${name}` : ""}`;
    for (const button of queryAll(document, ".sign_in")) button.hidden = !login || signedIn() !== null;
    for (const button of queryAll(document, ".sign_out")) button.hidden = $("signed_in").hidden;
    const needed = login ? "Sign in to open this document" : "You need a link to open this document";
    $("shut_title").textContent = signedIn() ? "You don't have access to this document" : needed;
    $("shut_text").textContent =
      explainAccount() ??
      (login ? "If you have no account, ask for a link." : "Ask the person who shared it with you.");
    if (!hadLinkTo(nameOf(location))) return;
    $("shut_title").textContent = "This link no longer works.";
    $("shut_text").textContent = "Ask the person who shared it for a new one.";
  };
  show(); // at once, because the node may be down
  await entered;
  show();
  await urgent;
  login = signedIn() !== null || (await hasLogin());
  show();
}

export function initAccount() {
  $("menu").addEventListener("click", () => showAccount());
  for (const button of queryAll(document, ".sign_in")) button.addEventListener("click", enter);
  for (const button of queryAll(document, ".sign_out")) button.addEventListener("click", leave);
}
