// SPDX-License-Identifier: MIT
// The history of a document: a list of its versions beside the text, which shows what each of them changed.
import { changesOf } from "./changes.js";
import { colorsOf } from "../shell/colors.js";
import { $, element } from "../shell/dom.js";
import { loadKind } from "../document/kinds.js";
import { openNamingDialog } from "./naming.js";
import { PastList } from "./past_list.js";
import { clock, day, moment } from "../shell/words.js";

const PAUSE_MS = 30 * 60 * 1000; // edits by the same people with shorter pauses form one version
const AUTHORS_SHOWN = 8;
const LOADING_MS = 300; // before "Loading" is shown
const NOTHING = Uint8Array.of(0); // the version before the first

// Whether this is an Escape that no search panel or dialog has used.
const leaves = ({ key, target, defaultPrevented }) =>
  key === "Escape" && !defaultPrevented && !target.closest?.("dialog");

const whenOf = ({ time, label }) => (time === null ? (label ?? "earlier") : moment(time));

export class Past {
  // doc: the client's document. kind: see kinds.js. here: the people present, { name, color }. restored(when, changed):
  // called after a version was restored; changed says whether the text is different now.
  constructor(doc, { kind, here, restored, closed }) {
    Object.assign(this, { doc, kind, here, closed, restored, shown: null, pieces: [], wanted: 0, reader: null });
    this.before = new Map(); // version -> the one before it
    this.place = new Map(); // part -> its position within its version
    this.latest = null;
    this.stop = new AbortController();
    const { signal } = this.stop;
    // Listen on the window, since the history has no focus until its list has loaded.
    addEventListener("keydown", (event) => leaves(event) && this.close(), { signal });
    const listen = (id, call) => $(id).addEventListener("click", call, { signal });
    listen("past_close", () => this.close());
    listen("past_restore", () => this.restore());
    listen("past_label", () => openNamingDialog(doc, this.list.chosen, (name) => this.load(name)));
    this.list = new PastList((version) => this.show(version), signal);
  }

  async open() {
    const { doc } = this;
    const loading = setTimeout(() => this.showNote("Loading history…"), LOADING_MS);
    this.list.show([]);
    this.appear(true);
    this.showTitle(null);
    this.showNote("");
    try {
      const { Reader } = await loadKind(this.kind);
      if (this.stop.signal.aborted) return;
      this.reader = new Reader("Text of this version", doc);
      this.reader.show({ text: doc.text.toString(), json: this.kind === "rich" ? doc.rich.toJSON() : null });
      await this.load();
    } catch (error) {
      if (doc.status === "connected") throw error;
      this.showNote("Couldn't load the history. Try again when you're online."); // its code is not cached
    } finally {
      clearTimeout(loading);
    }
  }

  // name: the label of the version to show. Default: the latest version.
  async load(name = null) {
    const { history } = this.doc;
    const versions = await history.moments({ pauseMs: PAUSE_MS });
    this.who = await history.authors();
    if (this.reader === null) return;
    this.colors = colorsOf(this.who.values(), this.here);
    this.showNote(
      versions.length === 0
        ? "No history yet. Versions appear here as people write."
        : versions.every(({ time }) => time === null)
          ? "You're offline, so versions are shown without dates."
          : "",
    );
    let last = null;
    for (const version of versions) {
      this.before.set(version, last);
      for (const [index, part] of version.parts.entries()) {
        this.before.set(part, last);
        if (version.parts.length > 1) this.place.set(part, `, part ${index + 1} of ${version.parts.length}`);
        last = part;
      }
    }
    this.latest = last;
    if (versions.length === 1) this.list.opened.add(versions[0]); // there is no other version to choose
    this.list.show(versions);
    if (versions.length === 0) return;
    const chosen = versions.find(({ label }) => name !== null && label === name) ?? versions.at(-1);
    this.list.take(chosen);
    this.list.rows.get(chosen)?.focus();
  }

  close() {
    if (this.stop.signal.aborted) return;
    this.stop.abort();
    this.reader?.destroy();
    this.reader = null;
    this.appear(false);
    this.closed();
  }

  appear(way) {
    for (const id of ["past", "past_bar"]) $(id).hidden = !way;
    $("sheet").classList.toggle("past", way);
    $("history").setAttribute("aria-pressed", way);
  }

  showNote(text) {
    $("past_note").textContent = text;
  }

  isLatest(version) {
    return version === this.latest || version.parts?.at(-1) === this.latest;
  }

  // Shows a version's details in the bar.
  showTitle(version) {
    const isLatest = version === null || this.isLatest(version);
    const { time = null, label = null } = version ?? {};
    $("past_when").textContent =
      label ??
      (version === null ? "History" : time === null ? "Date unknown" : `${day(time)}, ${clock(time)}`) +
        (this.place.get(version) ?? "");
    $("past_by").firstElementChild.textContent = isLatest && version !== null ? "Latest version" : "";
    this.showAuthors(isLatest ? [] : version.people);
    $("past_restore").hidden = isLatest;
    $("past_label").hidden = version === null;
    $("past_label").lastElementChild.textContent = label === null ? "Name this version" : "Rename";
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

  // Shows a version. If calls come in quick succession, the last one wins.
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
    this.shown = { when: whenOf(version), text: kept, json };
    this.pieces = pieces;
    this.reader.show({ text, json, before: jsonBefore });
    this.mark();
    if (this.isLatest(version)) this.showAuthors(this.authors);
    this.reader.reveal();
  }

  // Marks inserted and deleted text, and everything by the named author.
  mark(name = null) {
    const color = this.colors.get(name);
    const isFirst = this.pieces.every(({ kind }) => kind === "inserted");
    this.reader.mark(
      this.pieces
        .map(({ index, length, kind, agent }) => {
          const isTheirs = kind !== "deleted" && name !== null && this.who.get(agent) === name;
          const changed = isFirst || kind === "kept" ? "" : kind; // the first version would be all marked
          const attributes = isTheirs
            ? { class: `${changed} written`, title: name, style: `--color: ${color}` }
            : { class: changed };
          return { index, length, kind, attributes };
        })
        .filter(({ attributes }) => attributes.class !== ""),
    );
  }

  async restore() {
    const { chosen } = this.list;
    const { doc } = this;
    const contentOf = () => JSON.stringify(doc.rich.toJSON());
    const before = contentOf();
    await doc.history.restore(chosen.version);
    const changed = contentOf() !== before;
    this.close();
    this.restored(whenOf(chosen), changed);
  }
}
