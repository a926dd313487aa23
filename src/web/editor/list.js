// SPDX-License-Identifier: MIT
// The list of documents, most recently changed first. Search matches any part of a name or first line.
import { explainAccount, showAccount } from "./account.js";
import { addressOf, go } from "./address.js";
import { findDocuments, followDocuments, isStranger } from "./documents.js";
import { $, element, remembered } from "./dom.js";
import { newDocument } from "./new_document.js";
import { disc, personOf } from "./people.js";
import { ago, wrongWithName } from "./words.js";

const SHOWN = 50; // rows at first, and with each "Show more"
const DISCS = 3;
const RENEW_MS = 5000; // people come and go even when no document changes
const PATIENCE_MS = 300; // before the loading state is shown
const UNSENT = "Not sent yet";

let limit = SHOWN;
let found = null; // what is shown: { search, rows, more, offline }; null: nothing was loaded yet
let requests = 0; // counts requests, so that only the latest answer is shown
let loading = Promise.resolve(); // the latest request
let underWay = 0;
let unfollow = null;

// -------------------------------------------------------------------------------------------------------------- rows

function putHere(here) {
  const all = here.map(personOf);
  const people = all.filter((one, at) => all.findIndex(({ name, color }) =>
    name === one.name && color === one.color) === at); // once per person, not per tab
  if (people.length === 0) return [];
  return [...people.slice(0, DISCS).map((one) => disc(one, people)),
    element("span", { className: "spoken" }, people.map(({ name }) => name).join(", ")), "here now"];
}

// Programs that give no name are named after their node, which is no help here. Neither are guests' numbers.
function whenOf({ name, damaged, changed_ms: changed = 0, changed_by: by = "" }) {
  if (remembered("unsent", []).includes(name)) return UNSENT;
  if (damaged) return "Damaged on this server";
  if (changed === 0) return "";
  const time = ago(changed);
  if (by === "" || by.startsWith("HTTP via ")) return time[0].toUpperCase() + time.slice(1);
  return `${by.replace(/^Guest \d+$/, "Guest")}, ${time}`;
}

// Strips Markdown marks, which are only noise here.
const plain = (line) => line.replace(/^(#{1,6}|>|[-*+]( \[[ xX]\])?|\d+[.)]) +/, "")
  .replace(/(\*\*|~~|`)(.+?)\1/g, "$2");

// Updates only what has changed, so that selections and screen readers are not disturbed.
function fill(item, { name, here = [], first_line: line = "", ...row }) {
  const faces = JSON.stringify(here), when = whenOf({ name, ...row });
  if (item.firstChild === null)
    item.append(element("a", { href: addressOf(name) }, element("bdi", { className: "name" }, name),
      element("span", { className: "here" }), element("bdi", { className: "line" }), element("span")));
  const [, people, text, time] = item.firstChild.children;
  if (people.dataset.people !== faces) people.replaceChildren(...putHere(here));
  people.dataset.people = faces;
  if (text.textContent !== plain(line)) text.textContent = plain(line);
  if (time.textContent !== when) time.textContent = when;
  time.className = when === UNSENT ? "when unsent" : "when";
}

// Reuses the elements of documents that stay in the list, which preserves focus and selection.
function putRows(rows) {
  const before = new Map([...$("documents").children].map((item) => [item.dataset.name, item]));
  const items = rows.map((row) => {
    const item = before.get(row.name) ?? element("li", { "data-name": row.name });
    fill(item, row);
    return item;
  });
  for (const item of [...$("documents").children]) if (!items.includes(item)) item.remove();
  items.forEach((item, at) => {
    const there = $("documents").children[at];
    if (there !== item) $("documents").insertBefore(item, there ?? null);
  });
}

// Updates rows without reordering them, so that nothing moves under the pointer.
function renewRows(rows) {
  const fresh = new Map(rows.map((row) => [row.name, row]));
  for (const item of $("documents").children)
    if (fresh.has(item.dataset.name)) fill(item, fresh.get(item.dataset.name));
}

// ---------------------------------------------------------------------------------------------------------- the list

function showNote(offline, isEmpty) {
  const isChosen = remembered("offline", false);
  const here = isEmpty ? "" : " These documents are saved on this device.";
  const note = offline ? `${isChosen ? "You're working offline." : "You're offline."}${here}` : "";
  if ($("list_note").textContent !== note) $("list_note").textContent = note; // or it would be read out again
  $("list_online").hidden = !isChosen;
}

function showNone(search, offline) {
  const isNew = search === "" && !offline;
  $("none_title").textContent = isNew ? "No documents yet" : search === "" ? "No documents on this device"
    : `Nothing found for “${search}”`;
  $("none_text").textContent = isNew ? "Write notes and plans with other people. Your documents will appear here."
    : search === "" ? "You can start one now. It will be sent when you're back online."
      : "Check the spelling, or start a new document.";
  $("none_do").textContent = search === "" ? "New document" : `Create “${search}”`;
  $("none_do").className = search === "" ? "main" : "";
  $("none_do").hidden = found.stranger;
  if (!found.stranger) return;
  $("none_title").textContent = "Nothing has been shared with you yet";
  $("none_text").textContent = explainAccount() ?? "You need a link to open a document. Ask someone to send you one.";
}

// Documents with unsent edits were edited here most recently, so they come first.
function withUnsent({ search, rows }) {
  const part = search.toLowerCase(), unsent = remembered("unsent", []);
  const first = unsent.map((name) => rows.find((row) => row.name === name) ?? { name })
    .filter((row) => rows.includes(row) || row.name.toLowerCase().includes(part));
  return [...first, ...rows.filter((row) => !first.includes(row))];
}

/** Shows what was found. `still`: the rows keep their places. */
function show(still) {
  const { search, more, offline } = found, rows = withUnsent(found), isEmpty = rows.length === 0;
  if (still) renewRows(rows);
  else putRows(rows);
  const isShown = $("documents").childElementCount > 0;
  $("documents").hidden = !isShown;
  $("documents").removeAttribute("aria-busy");
  $("none").hidden = isShown;
  $("more").hidden = !more;
  // An empty list has its own button for the first document, and nothing to search.
  $("create").hidden = $("find").hidden = isEmpty && search === "";
  showNote(offline, isEmpty);
  if (isEmpty) showNone(search, offline);
}

function showLoading() {
  $("documents").replaceChildren(...[0, 1, 2].map(() => element("li", { className: "gray", "aria-hidden": "true" })));
  $("documents").setAttribute("aria-busy", "true");
  $("documents").hidden = false;
}

const isPointedAt = () => $("documents").matches(":hover, :focus-within");

/** `asks`: the user asked for different rows, as opposed to a background refresh. */
async function load(byUser) {
  const mine = ++requests, search = $("wanted").value.trim();
  const patience = found === null ? setTimeout(showLoading, PATIENCE_MS) : 0;
  underWay++;
  const now = await findDocuments(search, limit);
  underWay--;
  clearTimeout(patience);
  const stranger = now.rows.length === 0 && search === "" && !now.offline && await isStranger();
  if (mine !== requests) return;
  found = { search, stranger, ...now };
  show(!byUser && isPointedAt());
}

function renew() {
  if (!$("list").hidden && !document.hidden && underWay === 0) load(false);
}

// Follow changes only while the list is visible, because a browser allows few connections to one host.
function follow() {
  const isSeen = !$("list").hidden && !document.hidden;
  if (isSeen === (unfollow !== null)) return;
  unfollow?.();
  unfollow = isSeen ? followDocuments(renew) : null;
  if (isSeen) renew();
}

// Enter opens the first match, or creates the document if there is none.
async function open(event) {
  event.preventDefault();
  await loading;
  const name = $("wanted").value.trim();
  if (name === "") return;
  const [first] = withUnsent(found);
  create(first?.name ?? name);
}

function create(name) {
  const wrong = wrongWithName(name);
  $("list_wrong").textContent = wrong;
  if (wrong !== "") return;
  $("wanted").value = "";
  go(name);
}

/** `wrong`: why the requested document cannot be opened, or "". */
export function showList(wrong) {
  showAccount();
  found = null;
  limit = SHOWN;
  document.title = "Documents";
  $("list_wrong").textContent = wrong;
  $("documents").replaceChildren();
  $("documents").hidden = $("none").hidden = true;
  $("wanted").value = "";
  if (matchMedia("(pointer: fine)").matches) $("wanted").focus(); // a phone would show its keyboard
  loading = load(true);
  follow();
}

export function hideList() {
  $("list").hidden = true;
  follow();
}

export function beginList() {
  $("wanted").addEventListener("input", () => {
    limit = SHOWN;
    $("list_wrong").textContent = "";
    loading = load(true);
  });
  $("find").addEventListener("submit", open);
  $("create").addEventListener("click", newDocument);
  $("none_do").addEventListener("click", () => (found.search === "" ? newDocument() : create(found.search)));
  $("list_online").addEventListener("click", () => $("offline").click());
  $("offline").addEventListener("change", () => renew());
  $("more").addEventListener("click", () => {
    limit += SHOWN;
    loading = load(true);
  });
  for (const leaving of ["mouseleave", "focusout"])
    $("documents").addEventListener(leaving, () => setTimeout(() => found && !isPointedAt() && show(false)));
  document.addEventListener("visibilitychange", follow);
  setInterval(renew, RENEW_MS);
}
