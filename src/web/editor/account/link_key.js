// SPDX-License-Identifier: MIT
// A link's key in the page's address: `/?doc=NAME#k=KEY`. Anyone who sees it could open the document.
import { nameOf } from "../shell/page_url.js";
import { remember, remembered } from "../shell/dom.js";

const LINKED_MAX = 100; // documents for which the page can later say that their link has ended

/** Removes the key from the address right away, and saves it for access_passes.js. Returns whether there was one. */
export function takeKey() {
  const [, pass] = /^#k=([\w-]+)/.exec(location.hash) ?? [];
  if (pass === undefined) return false;
  remember("passes", [...remembered("passes", []), { pass, document: nameOf(location) }]);
  remember("linked", [nameOf(location), ...remembered("linked", [])].slice(0, LINKED_MAX));
  history.replaceState(
    nameOf(location) === "" ? { isLinked: true } : history.state,
    "",
    location.pathname + location.search,
  );
  return true;
}
