// SPDX-License-Identifier: MIT
// What the page shows of the open document's data: its title, and whether it is in the trash. The title is in the bar
// and in the window, and above a rich text.
import { mayWrite } from "../account/permissions_view.js";
import { isRefused } from "../account/login.js";
import { hide } from "../shell/dialogs.js";
import { findRow, rememberedRows, rememberHeading } from "../list/fetch_documents.js";
import { $, element, query, speak } from "../shell/dom.js";
import { takeStarted } from "../list/new_document.js";
import { notice, removeNotice } from "../shell/notices.js";
import { isRandomName, titleOf, UNTITLED } from "../shell/titles.js";
import { announceTrashed, setTrashed } from "../shell/trash.js";
import { isUnwritten } from "./editor_loader.js";
import { findEarly } from "../shell/server_rendered_text.js";

/** @import { WeftDocument } from "../../client/index.js" */
/** @import { Row } from "../list/fetch_documents.js" */

const POLL_MS = 2000; // for viewers, who have no replica
const PATH_KEY = "weft/path";

const fields = () => [$("title_field"), $("headline_field")];

// Browsers silently cut off what doesn't fit. They stop one short rather than split an emoji.
function warnIfFull({ value, maxLength }) {
  if (value.length < maxLength - 1) removeNotice("title");
  else notice("title", `A title can have up to ${maxLength} characters. Anything longer is cut off.`, { tone: "bad" });
}

export class TitleAndTrash {
  isLocked = false; // whatever the user's right is
  /** @type {Record<string, unknown>} */
  #data = {};
  /** @type {string | null} a title that was typed before the document was ready for it */
  #typed = null;
  /** @type {Row | null} has the title during a preview */
  #row = null;
  /** @type {string} of the document's file; its name, unless that was renamed */
  path;
  #before = ""; // the title when the field got the focus
  #timer = 0; // while polling
  #closed = new AbortController();

  /**
   * @param {WeftDocument} doc
   * @param {object} events
   * @param {() => void} events.changed the document was moved to the trash, or restored
   * @param {() => void} events.moved its path has changed
   * @param {() => void} events.done the user wants to go on in the text
   */
  constructor(doc, { changed, moved, done }) {
    this.doc = doc;
    this.changed = changed;
    this.moved = moved;
    this.done = done;
    this.path = rememberedRows([doc.name])[0].path ?? doc.name;
    const { signal } = this.#closed;
    const listen = (target, event, listener) => target.addEventListener(event, listener, { signal });
    signal.addEventListener(
      "abort",
      doc.on("data", () => this.#read()),
    );
    for (const field of fields()) {
      listen(field, "focus", () => (this.#before = field.value));
      listen(field, "input", () => this.#rename(field.value.replaceAll("\n", " ")));
      listen(field, "input", () => warnIfFull(field));
      listen(field, "blur", () => this.#show());
      listen(field, "keydown", (event) => this.#onKey(event));
      field.blur();
    }
    listen($("trash"), "click", () => this.#trash());
    listen($("untrash"), "click", () => this.#restore());
    this.#show();
    const started = takeStarted(doc.name);
    if (started) $("headline_field").focus();
    if (started?.folder) this.#fileLater(started.folder);
    this.#load();
    if (doc.name.includes(".")) this.#findPath(); // other names are rarely those of files
  }

  /** What people call the document. */
  get title() {
    return titleOf(this.doc.name, this.#typed ?? this.#data.title ?? this.#row?.title, this.path);
  }

  get trashed() {
    return this.#data.trashed === true;
  }

  /** Whether the caret is in the title. */
  get hasFocus() {
    return fields().some((field) => field === document.activeElement);
  }

  /**
   * Call this when the user's right changes. isViewer: they cannot open the document, but may be able to view it.
   * @param {boolean} isViewer
   * @param {Row | null} row the document's row in the list, during a preview
   */
  update(isViewer, row) {
    this.#row = row;
    if (isViewer && this.#timer === 0) this.#poll();
    if (!isViewer) this.#stopPolling();
    this.#show();
  }

  close() {
    this.#closed.abort();
    this.#stopPolling();
  }

  // Puts a new document into its folder with the first edit, because nothing is stored before that.
  #fileLater(folder) {
    const { doc } = this;
    const stop = doc.on("pending", async ({ count }) => {
      if (count === 0) return;
      stop();
      await doc.loadRich();
      if (!doc.destroyed && doc.data.get("folder") === undefined) doc.undo.ignore(() => doc.data.set("folder", folder));
    });
  }

  async #load() {
    const isLoaded = await this.doc.loadRich().then(
      () => true,
      () => false,
    );
    if (this.#closed.signal.aborted) return;
    if (!isLoaded) addEventListener("online", () => this.#load(), { once: true, signal: this.#closed.signal });
    else if (this.#typed !== null) this.#rename(this.#typed);
    else this.#read();
  }

  #read() {
    if (this.#timer !== 0) return;
    this.#setData(this.doc.data.toJSON());
    if (this.doc.synced || !isUnwritten(this.doc)) rememberHeading(this.doc); // or the list would forget the title
  }

  async #poll() {
    this.#timer = setTimeout(() => this.#poll(), POLL_MS);
    if (document.hidden) return;
    const data = await this.doc
      .http("data")
      .then((response) => {
        if (response.ok) return response.json();
        return isRefused(response) ? {} : null;
      })
      .catch(() => null);
    if (data !== null && this.#timer !== 0) this.#setData(data);
  }

  #stopPolling() {
    clearTimeout(this.#timer);
    this.#timer = 0;
  }

  // A move changes PATH_KEY in the data. But any writer can set that, so only the node's answer counts.
  async #findPath() {
    const row = await findRow(this.doc.name);
    const path = row?.path ?? this.doc.name;
    if (row === null || path === this.path || this.#closed.signal.aborted) return;
    this.path = path;
    this.#show();
    this.moved();
  }

  #setData(data) {
    const { trashed } = this;
    if (data[PATH_KEY] !== this.#data[PATH_KEY]) this.#findPath();
    this.#data = data;
    this.#show();
    if (trashed === this.trashed) return;
    if (this.trashed) speak($("trashed_text").textContent);
    else removeNotice("trashed");
    this.changed();
  }

  #show() {
    // The first frame has a title, which stays until the document is loaded.
    if (findEarly() !== null && !("title" in this.#data) && query($("headline"), "p").textContent) return;
    const { doc, title, trashed } = this;
    const writes = mayWrite(doc.access) && !this.isLocked && this.#timer === 0 && this.#row === null;
    const isUntitled = title === UNTITLED && isRandomName(doc.name) && !(this.#typed ?? this.#data.title);
    for (const field of fields()) {
      if (field !== document.activeElement || !writes) field.value = isUntitled ? "" : title;
      field.hidden = !writes || trashed;
    }
    Object.assign($("title_field"), { title, placeholder: titleOf(doc.name, undefined, this.path) });
    query($("headline"), "p").textContent = $("headline_field").value;
    query($("headline"), "p").setAttribute("aria-hidden", String(writes && !trashed)); // the field has it, too
    const isPath = title === this.path && title.includes("/");
    $("name").replaceChildren(isPath ? element("bdi", { className: "path" }, title) : title);
    document.title = `${title} · weft`;
    $("trashed").hidden = !trashed;
    $("untrash").hidden = !writes;
    $("trash").hidden = !writes || trashed;
    $("delete").hidden = !trashed || doc.access !== "manage";
  }

  #rename(title) {
    const { doc } = this;
    this.#typed = doc.richLoaded ? null : title;
    if (doc.richLoaded && mayWrite(doc.access))
      doc.undo.ignore(() => doc.data.set("title", title.trim() === this.path ? undefined : title.trim() || undefined));
    this.#show();
  }

  #onKey(event) {
    const {
      key,
      target: { selectionStart, value },
    } = event;
    const goesDown = key === "ArrowDown" && selectionStart === value.length;
    if (!(goesDown || key === "Enter" || key === "Escape")) return;
    event.preventDefault();
    if (key === "Escape") this.#rename((event.target.value = this.#before));
    this.done();
  }

  async #trash() {
    hide($("menu_card"), { elsewhere: true });
    await this.doc.loadRich();
    setTrashed(this.doc, true);
    announceTrashed(this.title, () => this.#restore());
    $("untrash").focus();
  }

  #restore() {
    setTrashed(this.doc, false);
    speak("Restored.");
    if (matchMedia("(pointer: fine)").matches) this.done(); // a phone would show its keyboard
  }
}
