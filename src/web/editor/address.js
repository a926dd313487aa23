// SPDX-License-Identifier: MIT
// The page's address: `/?doc=NAME` is a document, whatever its name, and `/` is the list. The node reads the address
// too, and puts the beginning of the text into the page.

export const addressOf = (name) => (name === "" ? "/" : `/?doc=${encodeURIComponent(name)}`);

/** The name in an address, or "" for the list. */
export function nameOf({ search }) {
  const [, name] = /(?:^\?|&)doc=([^&]*)/.exec(search) ?? ["", ""];
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** Opens a document, or the list, in this page. */
export function go(name) {
  history.pushState(null, "", addressOf(name));
  dispatchEvent(new PopStateEvent("popstate"));
}

/** Opens links to documents in this page, unless the user asks for a new window or tab. */
export function followLinks() {
  addEventListener("click", (event) => {
    const link = event.target.closest("a"), { button, altKey, ctrlKey, metaKey, shiftKey } = event;
    if (link?.origin !== location.origin || link.pathname !== "/" || link.target !== "") return;
    if (button !== 0 || altKey || ctrlKey || metaKey || shiftKey) return;
    event.preventDefault();
    go(nameOf(link));
  });
}
