// SPDX-License-Identifier: MIT
// The reading view of a plain Markdown document, and the button that switches between it and the source. The node
// converts the text, and the rich Reader shows it. The source stays in the page meanwhile, hidden.
import { mayWrite } from "../account/permissions_view.js";
import { $, remember, remembered } from "../shell/dom.js";
import { notice, removeNotice } from "../shell/notices.js";
import { savedPlace, savePlace } from "./local_state.js";

/** @import { RichNode } from "../../client/index.js" */
/** @import { Reader } from "../rich/editor.js" */
/** @import { DocumentView } from "./document_view.js" */

const MARKDOWN = /\.(md|markdown)$/i;
const PAUSE_MS = 1000; // between two conversions
const PATIENCE_MS = 10000; // for a conversion, and for the user's edits to reach the node before it
const TOO_LARGE = "This text is too large or too complex for the reading view, so you see its source.";
const UNAVAILABLE = "The reading view needs the server, so you see the source.";

/** @type {(ms: number) => Promise<void>} */
const wait = (ms) => new Promise((done) => setTimeout(done, ms));

export class ReadingView {
  /** @type {Reader | null} */
  reader = null;
  /** @type {DocumentView} */
  #sheet;
  /** @type {boolean | null} whether this document shall be formatted; null: that depends on the user's right */
  #choice = remembered("reading_view", false) ? true : null;
  /** @type {{ isStale: boolean, isBusy: boolean } | null} while the source is hidden */
  #session = null;

  /** @param {DocumentView} sheet */
  constructor(sheet) {
    this.#sheet = sheet;
    $("reading_switch").onclick = () => {
      this.#choice = this.#session === null;
      remember("reading_view", this.#choice && mayWrite(sheet.doc.access));
      removeNotice("reading_view");
      this.update(true);
      if (!this.#choice && matchMedia("(pointer: fine)").matches) sheet.source?.focus();
    };
  }

  /**
   * Call this when the source, its path or the user's right may have changed.
   * @param {boolean} [isAsked] the user has pressed the button
   */
  update(isAsked = false) {
    const { doc, source, past, preview, viewer, heading, isClosed } = this.#sheet;
    const isOffered = !isClosed && source?.kind === "plain" && !past && !preview && MARKDOWN.test(heading.path);
    const writes = viewer === null && mayWrite(doc.access);
    if (isOffered && writes && !isAsked && this.#session === null && doc.text.length === 0) this.#choice = null;
    const isWanted = isOffered && (this.#choice ?? !writes);

    $("reading_switch").hidden = !isOffered;
    $("reading_switch").textContent = isWanted ? "Source" : "Reading view";
    $("sheet").classList.toggle("formatted", isWanted);
    if (isWanted === (this.#session !== null)) return;
    this.#session = isWanted ? { isStale: true, isBusy: false } : null;
    this.reader?.destroy();
    this.reader = null;
    this.refresh();
  }

  /** Shows the source of this document, until the user switches again. */
  showSource() {
    this.#choice = false;
    this.update();
  }

  /** Records where the user is reading, for Back and for a reload. */
  notePlace() {
    if (this.reader !== null) savePlace(this.#placeKey, this.reader.place);
  }

  /** Call this when the text or its images have changed. */
  async refresh() {
    const session = this.#session;
    if (session === null) return;
    session.isStale = true;
    if (session.isBusy) return;

    session.isBusy = true;
    while (session === this.#session && session.isStale) {
      if (document.hidden && this.reader !== null) {
        await wait(PAUSE_MS);
        continue;
      }
      session.isStale = false;
      const [content, page] = await Promise.all([this.#fetch(), import("../rich/reading.js")]).catch(() => []);
      if (session !== this.#session) return;
      if (typeof content === "object" && page) this.#show(page, content);
      else if (this.reader !== null && content !== TOO_LARGE) session.isStale = true;
      else this.#giveUp(content === TOO_LARGE ? TOO_LARGE : UNAVAILABLE);
      await wait(PAUSE_MS);
    }
    session.isBusy = false;
  }

  get #placeKey() {
    return `${this.#sheet.name}\nformatted`;
  }

  /** @returns {Promise<{ json: RichNode, data: Record<string, unknown> } | string>} a string says why not */
  async #fetch() {
    const { doc, viewer } = this.#sheet;
    const isUnsent = () => viewer === null && doc.pending.count > 0;
    if (isUnsent() && doc.status === "connected") await Promise.race([doc.flush(), wait(PATIENCE_MS)]);
    if (remembered("offline", false) || (isUnsent() && doc.status !== "connected")) return UNAVAILABLE;

    const signal = AbortSignal.timeout(PATIENCE_MS);
    const [text, data] = await Promise.all([doc.http("reading", { signal }), doc.http("data", { signal })]);
    if (text.status === 404 && this.#sheet.text === "") return { json: { type: "doc" }, data: {} };
    if (!text.ok || !data.ok) return text.status === 413 ? TOO_LARGE : UNAVAILABLE;
    return { json: await text.json(), data: await data.json() };
  }

  /**
   * @param {typeof import("../rich/reading.js")} page
   * @param {{ json: RichNode, data: Record<string, unknown> }} content
   */
  #show({ createReader, toReadable }, { json, data }) {
    const { doc, name, heading, text } = this.#sheet;
    const isFirst = this.reader === null;
    const reader = (this.reader ??= createReader(doc));
    reader.show({ text, json: toReadable(json, { name, path: heading.path, data }) });
    if (!isFirst) return;

    reader.scrollTo({ top: savedPlace(this.#placeKey)?.top ?? 0 });
    if (matchMedia("(pointer: fine)").matches && document.activeElement === document.body) reader.focus();
    this.#sheet.showMatch();
  }

  /** Whether the source is hidden, but the formatted text has not arrived yet. */
  get isLoading() {
    return this.#session !== null && this.reader === null;
  }

  /** @param {string} why */
  #giveUp(why) {
    this.showSource();
    notice("reading_view", why);
    this.#sheet.showMatch();
  }
}
