// SPDX-License-Identifier: MIT
// The history of a document: a list of its versions beside the text, which shows what each of them changed.
import { changesOf } from "./inline_diff.js";
import { colorsOf } from "../shell/user_colors.js";
import { $, closest, element, query, required } from "../shell/dom.js";
import { isLoadFailure } from "../shell/load_failure.js";
import { loadKind } from "../document/editor_loader.js";
import { openNamingDialog } from "./version_name_dialog.js";
import { VersionList } from "./version_list.js";
import { clock, day, moment } from "../shell/messages.js";

/** @import { Moment, RichNode, WeftDocument } from "../../client/index.js" */
/** @import { AnyReader, Kind } from "../document/editor_loader.js" */
/** @import { Person } from "../document/avatars.js" */

/**
 * @typedef {object} Content what a Reader shows
 * @property {string} text
 * @property {RichNode | null} json of a rich text
 * @property {RichNode | null} [before] an earlier version, to compare the formatting
 */

/** @typedef {{ index: number, length: number, kind: string, attributes: Record<string, string> }} Piece of a text */

const PAUSE_MS = 30 * 60 * 1000; // edits by the same people with shorter pauses form one version
const AUTHORS_SHOWN = 8;
const LOADING_MS = 300; // before "Loading" is shown
const NOTHING = Uint8Array.of(0); // the version before the first

// Whether this is an Escape that no search panel or dialog has used.
const leaves = (event) => event.key === "Escape" && !event.defaultPrevented && !closest(event, "dialog");

const whenOf = ({ time, label }) => (time === null ? (label ?? "earlier") : moment(time));

const dateOf = ({ time }) => (time === null ? "Date unknown" : `${day(time)}, ${clock(time)}`);

function noteOn(versions) {
  if (versions.length === 0) return "No history yet. Versions appear here as people write.";
  return versions.every(({ time }) => time === null) ? "Without the server, versions have no dates." : "";
}

export class HistoryView {
  /** @type {{ when: string, text: string, version: Uint8Array } | null} the version on screen */
  shown = null;
  /** @type {ReturnType<typeof changesOf>["pieces"]} of its text */
  pieces = [];
  wanted = 0; // counts calls of show()
  /** @type {AnyReader | null} */
  reader = null;
  /** @type {Map<Moment, Moment | null>} the version before each */
  before = new Map();
  /** @type {Map<Moment, string>} each part's position within its version, in words */
  place = new Map();
  /** @type {Moment | null} */
  latest = null;
  /** @type {Map<bigint, string>} the authors of agents */
  who = new Map();
  /** @type {Map<string, string>} by author */
  colors = new Map();
  stop = new AbortController();

  /**
   * @param {WeftDocument} doc
   * @param {object} options
   * @param {Kind} options.kind
   * @param {Person[]} options.here the people present
   * @param {(when: string, changed: boolean) => void} options.restored changed: whether the text is different now
   * @param {() => void} options.closed
   */
  constructor(doc, { kind, here, restored, closed }) {
    this.doc = doc;
    this.kind = kind;
    this.here = here;
    this.restored = restored;
    this.closed = closed;
    const { signal } = this.stop;
    // Listen on the window, since the history has no focus until its list has loaded.
    addEventListener("keydown", (event) => leaves(event) && this.close(), { signal });
    const listen = (id, call) => $(id).addEventListener("click", call, { signal });
    listen("past_close", () => this.close());
    listen("past_restore", () => this.restore());
    listen("past_label", () => openNamingDialog(doc, required(this.list.chosen), (name) => this.load(name)));
    this.list = new VersionList((version) => this.show(version), signal);
  }

  async open() {
    const { doc } = this;
    const loading = setTimeout(() => this.showNote("Loading history…"), LOADING_MS);
    this.list.show([]);
    this.setVisible(true);
    this.showTitle(null);
    this.showNote("");
    try {
      const { Reader } = await loadKind(this.kind);
      if (this.stop.signal.aborted) return;
      this.reader = new Reader("Text of this version", doc);
      this.reader.show({ text: doc.text.toString(), json: this.kind === "rich" ? doc.rich.toJSON() : null });
      await this.load();
    } catch (error) {
      if (doc.status === "connected" && !isLoadFailure(error)) throw error;
      this.showNote("Couldn't load the history.");
    } finally {
      clearTimeout(loading);
    }
  }

  /** @param {string | null} [name] the label of the version to show. Default: the latest version */
  async load(name = null) {
    const { history } = this.doc;
    const versions = await history.moments({ pauseMs: PAUSE_MS });
    this.who = await history.authors();
    if (this.reader === null) return;
    this.colors = colorsOf(this.who.values(), this.here);
    this.showNote(noteOn(versions));
    /** @type {Moment | null} */
    let last = null;
    for (const version of versions) {
      const { parts = [version] } = version;
      this.before.set(version, last);
      for (const [index, part] of parts.entries()) {
        this.before.set(part, last);
        if (parts.length > 1) this.place.set(part, `, part ${index + 1} of ${parts.length}`);
        last = part;
      }
    }
    this.latest = last;
    if (versions.length === 1) this.list.opened.add(versions[0]); // there is no other version to choose
    this.list.show(versions);
    if (versions.length === 0) return;
    const chosen = versions.find(({ label }) => name !== null && label === name) ?? versions[versions.length - 1];
    this.list.select(chosen);
    this.list.rows.get(chosen)?.focus();
  }

  close() {
    if (this.stop.signal.aborted) return;
    this.stop.abort();
    this.reader?.destroy();
    this.reader = null;
    this.setVisible(false);
    this.closed();
  }

  setVisible(visible) {
    for (const id of ["past", "past_bar"]) $(id).hidden = !visible;
    $("sheet").classList.toggle("past", visible);
    $("history").setAttribute("aria-pressed", String(visible));
  }

  showNote(text) {
    $("past_note").textContent = text;
  }

  isLatest(version) {
    return version === this.latest || version.parts?.at(-1) === this.latest;
  }

  /**
   * Shows a version's details in the bar.
   * @param {Moment | null} version
   */
  showTitle(version) {
    const isLatest = version === null || this.isLatest(version);
    const label = version?.label ?? null;
    $("past_when").textContent = label ?? (version ? dateOf(version) + (this.place.get(version) ?? "") : "History");
    query($("past_by"), "span").textContent = isLatest && version !== null ? "Latest version" : "";
    this.showAuthors(isLatest ? [] : version.people);
    $("past_restore").hidden = isLatest;
    $("past_label").hidden = version === null;
    query($("past_label"), "span").textContent = label === null ? "Name this version" : "Rename";
  }

  // Hovering over an author highlights their text.
  showAuthors(names) {
    const more = names.length - AUTHORS_SHOWN;
    $("past_authors").replaceChildren(
      ...names.slice(0, AUTHORS_SHOWN).map((name) =>
        element(
          "li",
          {
            style: `--color: ${this.colors.get(name)}`,
            onpointerenter: () => this.mark(name),
            onpointerleave: () => this.mark(),
          },
          name,
        ),
      ),
      ...(more > 0 ? [element("li", {}, `and ${more} more`)] : []),
    );
  }

  // The authors of the text on screen, sorted by how much they wrote.
  get authors() {
    const wrote = new Map();
    for (const { kind, agent, length } of this.pieces) {
      const name = this.who.get(agent);
      if (kind !== "deleted" && name !== undefined) wrote.set(name, (wrote.get(name) ?? 0) + length);
    }
    return [...wrote].sort((a, b) => b[1] - a[1]).map(([name]) => name);
  }

  /**
   * Shows a version. If calls come in quick succession, the last one wins.
   * @param {Moment} version
   */
  async show(version) {
    const mine = ++this.wanted;
    const { history } = this.doc;
    this.showTitle(version);
    await new Promise((done) => setTimeout(done)); // a held key repeats faster than a long text is drawn
    if (mine !== this.wanted) return;
    const before = this.before.get(version)?.version;
    const spans = await history.diff(before ?? NOTHING, version.version);
    const jsonAt = (at) => (this.kind === "rich" && at ? history.jsonAt(at) : null);
    const [json, jsonBefore] = await Promise.all([version.version, before].map(jsonAt));
    if (mine !== this.wanted || this.reader === null) return;
    const { text, pieces } = changesOf(spans);
    const kept = spans
      .filter(({ kind }) => kind !== "deleted")
      .map((span) => span.text)
      .join("");
    this.shown = { when: whenOf(version), text: kept, version: version.version };
    this.pieces = pieces;
    this.reader.show({ text, json, before: jsonBefore });
    this.mark();
    if (this.isLatest(version)) this.showAuthors(this.authors);
    this.reader.reveal();
  }

  /**
   * Marks inserted and deleted text, and everything by the named author.
   * @param {string | null} [name]
   */
  mark(name = null) {
    // With an inline style in the text, an extension such as Dark Reader would make the editor draw it for ever.
    if (name !== null) $("sheet").style.setProperty("--color", this.colors.get(name) ?? null);
    const isFirst = this.pieces.every(({ kind }) => kind === "inserted");
    this.reader?.mark(
      this.pieces
        .map(({ index, length, kind, agent }) => {
          const isTheirs = kind !== "deleted" && name !== null && this.who.get(agent) === name;
          const changed = isFirst || kind === "kept" ? "" : kind; // the first version would be all marked
          /** @type {Record<string, string>} */
          const attributes = isTheirs ? { class: `${changed} written`, title: name } : { class: changed };
          return { index, length, kind, attributes };
        })
        .filter(({ attributes }) => attributes.class !== ""),
    );
  }

  async restore() {
    const chosen = required(this.list.chosen);
    const { doc } = this;
    const contentOf = () => JSON.stringify(doc.rich.toJSON());
    const before = contentOf();
    const data = doc.data.toJSON();
    // The history doesn't show the data, such as the title and the folder, so that stays as it is.
    // A listener runs before the restore is sent, so nobody else sees the old values.
    const stop = doc.on("data", ({ keys }) => {
      stop();
      for (const key of keys) doc.undo.ignore(() => doc.data.set(key, data[key]));
    });
    await doc.history.restore(chosen.version).finally(stop);
    const changed = contentOf() !== before;
    this.close();
    this.restored(whenOf(chosen), changed);
  }
}
