// SPDX-License-Identifier: MIT
// A link's key in the page's address: `/?doc=NAME#k=KEY`. Anyone who sees it could open the document.
import { remember, remembered } from "./dom.js";

/** Removes the key from the address right away, and saves it for passes.js. Returns whether there was one. */
export function takeKey() {
  const [, pass] = /^#k=([\w-]+)/.exec(location.hash) ?? [];
  if (pass === undefined) return false;
  remember("passes", [...remembered("passes", []), { pass }]);
  history.replaceState(history.state, "", location.pathname + location.search);
  return true;
}
