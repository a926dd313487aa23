// SPDX-License-Identifier: MIT
// The folders above the list. A folder is only a value in the data of its documents, or the directory of their files.
// So it exists while one is in it.
import folderIcon from "lucide-static/icons/folder.svg";
import { $, element, icon } from "../shell/dom.js";
import { addressOfView, isWithin } from "./list_filter.js";

let drawn = "";

const linkTo = (folder, ...label) => element("a", { href: addressOfView({ folder }) }, ...label);

/**
 * Shows the way to a folder, and the folders in it.
 * @param {string} folder "" for the top
 * @param {string[]} paths of all folders
 */
export function showFolders(folder, paths) {
  const names = folder === "" ? [] : folder.split("/");
  const below = paths.filter((path) => path !== folder && isWithin(path, folder));
  const inner = [...new Set(below.map((path) => path.split("/")[names.length]))];
  inner.sort(new Intl.Collator([], { numeric: true }).compare);
  const now = JSON.stringify([names, inner]);
  if (now === drawn) return; // the focus stays where it is
  drawn = now;
  const way = names.map((name, index) =>
    index === names.length - 1
      ? element("b", { dir: "auto", "aria-current": "page" }, name)
      : linkTo(names.slice(0, index + 1).join("/"), element("bdi", {}, name)),
  );
  const items = inner.map((name) =>
    element("li", { title: name }, linkTo([...names, name].join("/"), icon(folderIcon), element("bdi", {}, name))),
  );
  $("folders").hidden = way.length + items.length === 0;
  $("folders").replaceChildren(
    element("p", { hidden: way.length === 0 }, linkTo("", "All"), ...way.flatMap((step) => [" / ", step])),
    element("ul", { hidden: items.length === 0 }, ...items),
  );
}
