// SPDX-License-Identifier: MIT
// The Share dialog: one link for editing, one for viewing the latest text, and a way to revoke all links.
import { addressOf } from "./address.js";
import { hide, show } from "./dialogs.js";
import { $ } from "./dom.js";
import { notice } from "./notices.js";

const COPIED_MS = 2000;
const LINK_S = 30 * 86400;
const RIGHTS = ["write", "view"];

const post = (doc, path, fields) =>
  doc.http(path, { method: "POST", body: JSON.stringify(fields), headers: { "Content-Type": "application/json" } });

// 400 means that this node has no access control, so the plain address is enough.
async function linkTo(doc, right) {
  const response = await post(doc, "/v1/links", { document: doc.name, right, for: LINK_S });
  if (response.status === 400) return null;
  if (!response.ok) throw new Error(String(response.status));
  return (await response.json()).url;
}

async function copy(link, button) {
  try {
    await navigator.clipboard.writeText(link);
    button.textContent = "Copied";
    setTimeout(() => (button.textContent = "Copy link"), COPIED_MS);
  } catch { // only https pages may use the clipboard
    prompt("Copy this link:", link);
  }
}

function offerEnd(current) {
  $("share_stop").addEventListener("click", () => {
    hide($("sharing"));
    $("unsharing_wrong").textContent = "";
    show($("unsharing"));
  });
  $("unsharing_do").addEventListener("click", async () => {
    const { ok } = await post(current(), "/v1/access/revoke", { pattern: current().name }).catch(() => ({}));
    if (ok) {
      hide($("unsharing"));
      notice("unshared", "Sharing is off. The old links no longer work.");
    } else $("unsharing_wrong").textContent = "That didn't work. Try again when you're online.";
  });
}

/** current() returns the open document. */
export function offerShare(current) {
  const links = {};
  const canSend = matchMedia("(pointer: coarse)").matches && navigator.share !== undefined;
  $("share").addEventListener("click", async () => {
    const doc = current();
    $("share_title").textContent = `Share “${doc.name}”`;
    $("share_wrong").textContent = "";
    $("share_stop").hidden = true;
    for (const right of RIGHTS) $(`share_${right}`).disabled = $(`send_${right}`).disabled = true;
    show($("sharing"));
    try {
      for (const right of RIGHTS) links[right] = await linkTo(doc, right);
      const open = links.write === null;
      if (!open && doc.name.endsWith("*")) { // in a link, that is a pattern
        $("share_wrong").textContent = "You can't share a document whose name ends in an asterisk (*). " +
          "In a link, * is a wildcard, so the link would also give access to other documents.";
        return;
      }
      if (open) links.write = location.origin + addressOf(doc.name);
      $("share_text").textContent = open ? "Anyone who can reach this server can open and edit this document."
        : "Anyone with a link can open this document. They don't need an account. Links work for 30 days.";
      $("share_viewing").hidden = open;
      $("share_stop").hidden = open || doc.access !== "manage";
      for (const right of RIGHTS) $(`share_${right}`).disabled = $(`send_${right}`).disabled = false;
    } catch {
      $("share_wrong").textContent = "Couldn't make a link. Try again when you're online.";
    }
  });
  for (const right of RIGHTS) {
    $(`send_${right}`).hidden = !canSend;
    $(`share_${right}`).addEventListener("click", ({ target }) => copy(links[right], target));
    $(`send_${right}`).addEventListener("click", () =>
      navigator.share({ title: current().name, url: links[right] }).catch(() => {})); // they changed their mind
  }
  offerEnd(current);
}
