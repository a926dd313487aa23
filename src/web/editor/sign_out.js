// SPDX-License-Identifier: MIT
// Signing out: this browser forgets the user and everything that it saved for them.
import { forget } from "../client/index.js";
import { $, remember } from "./dom.js";
import { signOut, whoIsIn } from "./login.js";
import { credentialsFor, myName } from "./passes.js";
import { plural } from "./words.js";

async function leave() {
  const { user } = credentialsFor("");
  const unsent = await forget(user);
  if (unsent > 0) {
    if (!confirm(`Sign out and lose ${plural(unsent, "unsent change")}?`)) return;
    await forget(user, { anyway: true });
  }
  await fetch("/v1/pass", { method: "DELETE" }).catch(() => {}); // if this fails, the cookie expires anyway
  for (const key of ["passes", "listed"]) remember(key, []);
  signOut();
}

/** Shows in the menu who is signed in. */
export function offerSignOut() {
  $("menu").addEventListener("click", () => {
    const name = myName();
    $("signed_in").hidden = name === null && whoIsIn() === null;
    $("signed_in").firstElementChild.textContent = name === null ? "Signed in" : `Signed in as ${name}`;
  });
  $("sign_out").addEventListener("click", leave);
}
