// SPDX-License-Identifier: MIT
// Which documents the list shows. That is a part of its address, so a reload, Back and a bookmark all bring it back:
//
//     /?tab=trash&folder=Projects/Roof&search=budget
//
// A wiki link leads to /?title=Roof/Budget, which searches for "Budget".
import { homePath } from "../shell/page_url.js";

/** @typedef {"all" | "me" | "starred" | "trash"} Tab */
/** @typedef {{ tab: Tab, folder: string, search: string, isOwnFirst?: boolean }} View only the tab "all" has folders */

/** @type {Tab[]} */
export const TABS = ["all", "me", "starred", "trash"];

/**
 * Turns what somebody has typed, or what a program has stored, into the path of a folder; "" for none.
 * @param {unknown} text
 */
export const folderFrom = (text) =>
  (typeof text === "string" ? text.split("/") : [])
    .map((name) => name.replace(/\s+/g, " ").trim())
    .filter(Boolean)
    .join("/");

/**
 * Whether a path is a folder or is below it. Every path is below "".
 * @param {string} path
 * @param {string} folder
 */
export const isWithin = (path, folder) => folder === "" || `${path}/`.startsWith(`${folder}/`);

/** The title that a wiki link asks for, perhaps after its folders; otherwise "". */
export const wantedTitle = () => folderFrom(new URLSearchParams(location.search).get("title")).replace(/\.md$/, "");

/** @returns {View} */
export function currentView() {
  const query = new URLSearchParams(location.search);
  const tab = TABS.find((each) => each === query.get("tab")) ?? "all";
  const search = query.get("search") ?? wantedTitle().split("/").at(-1) ?? "";
  return { tab, folder: tab === "all" ? folderFrom(query.get("folder")) : "", search };
}

/** @param {Partial<View>} view */
export function addressOfView({ tab = "all", folder = "", search = "" }) {
  const query = Object.entries({ tab: tab === "all" ? "" : tab, folder, search }).filter(([, value]) => value !== "");
  return homePath() + (query.length > 0 ? `?${new URLSearchParams(query)}` : "");
}
