// SPDX-License-Identifier: MIT
// The document that is open in the page: its text, who is here, and everything else that lives as long as it is open.
import { openSearchPanel } from "@codemirror/search";
import { EditorView, keymap } from "@codemirror/view";
import { catchUp, shownAt, weft } from "../bindings/codemirror.js";
import { LineEnds, shown } from "../bindings/line_ends.js";
import { connect } from "../client/index.js";
import { readVersion } from "../client/versions.js";
import { mayWrite, showAccess } from "./access.js";
import { wordCount } from "./count.js";
import { $, element, speak } from "./dom.js";
import { download } from "./download.js";
import { caughtUp, endEarly } from "./early_text.js";
import { Foreign } from "./foreign.js";
import { Heading } from "./heading.js";
import { askName, me, postponeQuestion, takeFreeColor } from "./me.js";
import { showMerged } from "./merged.js";
import { Mode } from "./mode.js";
import { clearNotices, notice, unnotice } from "./notices.js";
import { Past } from "./past.js";
import { credentialsFor, dropInvalidPasses, onlyViews } from "./passes.js";
import { personOf, showPeople } from "./people.js";
import { restoreCopy } from "./restore_copy.js";
import { readable } from "./reading.js";
import { Recovery } from "./recovery.js";
import { Restored } from "./restored.js";
import { Saving } from "./saving.js";
import { toolbar } from "./toolbar.js";
import { setTrashed } from "./trash.js";
import { isUnsafe, letGo } from "./unsent.js";
import { editorView } from "./view.js";
import { Viewer } from "./viewer.js";
import { adviceOn, isDangerous, remedyFor } from "./words.js";

const ARRIVAL_MS = 3000; // after syncing; people who appear within this time were here first, and keep their colour

/** The state of a browser history entry that shows the document's history. */
export const PAST = "past";

export class Sheet {
  // urls: the nodes' URLs. count: the number of nodes. offline: start without connecting.
  constructor(name, { urls, count, offline }) {
    const doc = connect(urls, name,
      { replicas: count, author: me.author, connect: !offline, ...credentialsFor(name) });
    Object.assign(this, { name, doc, view: null, past: null, who: "", arrived: Infinity, looked: false,
      stranger: false, shut: false, viewer: null, views: null, expectsView: onlyViews(), caret: Infinity });
    this.saving = new Saving(doc, count);
    this.mode = new Mode(doc, () => this.view);
    this.heading = new Heading(doc, { changed: () => this.foreign.update(), done: () => this.focus() });
    this.foreign = new Foreign(doc, () => this.view, () => this.updateAccess(), () => this.heading.trashed);
    this.restored = new Restored(doc, () => this.past === null && this.switchPast());
    this.recovery = new Recovery(doc, {
      begin: () => this.begin(),
      end: () => this.end(),
      restore: (copy, caret) => this.restoreCopy(copy, caret),
      replaced: () => {
        for (const kind of ["restored", "gone_back", "merged", "there"]) unnotice(kind); // they refer to the old text
        this.showPast(false); // it shows the old document's history
      },
    });
    this.listening = [
      doc.on("change", () => { // runs before the view updates, so the caret is still where it was before a deletion
        if (doc.text.length === 0 && this.view !== null) this.caret = this.view.state.selection.main.head;
      }),
      doc.on("change", ({ origin }) => origin === "local" && this.askName()),
      doc.on("access", () => this.updateAccess()),
      doc.on("loading", () => this.updateKnown()),
      doc.on("status", () => {
        this.arrived = Infinity;
        this.updateKnown();
      }),
      doc.on("synced", (synced) => synced && (this.arrived = Math.min(this.arrived, Date.now()))),
      doc.on("synced", (synced) => {
        if (!synced || !this.expectsView) return;
        this.expectsView = false; // the node lets this user do more than their links say
        this.updateAccess();
      }),
      doc.on("presence", (others) => this.onPresence(others)),
      doc.on("error", (error) => this.onError(error)),
      doc.on("merged", async (merged) => {
        await this.opened;
        if (this.view !== null) showMerged(this.view, merged, (position) => this.select(position));
      }),
    ];
    this.opened = this.open();
  }

  async open() {
    const { doc } = this;
    this.updatePeople();
    this.updateAccess();
    await doc.ready;
    await caughtUp(doc);
    await this.recovery.lookBack();
    if (doc.destroyed) return;
    const place = endEarly();
    if (this.recovery.gone === null) this.begin(place);
    this.publishMe();
    this.updateAccess();
    this.recovery.showCopies();
    this.updateKnown();
    this.showPast(history.state === PAST); // after a reload
  }

  // Creates the editor.
  begin(place = null) {
    const { doc, name } = this;
    this.view = editorView($("paper"), doc.text.toString(), `Text of ${name}`, [
      weft(doc, { names: "beside", failed: () => notice("edit", "Something went wrong. Your change was undone.") }),
      this.foreign.extension, toolbar(doc), wordCount,
      keymap.of([{ key: "Mod-s", run: () => this.saving.speak() }]),
      EditorView.domEventObservers({ click: () => this.askName() }),
    ], place);
    this.foreign.update();
    if (matchMedia("(pointer: fine)").matches && !this.heading.hasFocus) this.view.focus();
    return this.view;
  }

  // Removes the editor. Returns where the caret was.
  end() {
    const { view, caret } = this;
    this.mode.read(false);
    this.view = null;
    queueMicrotask(() => view?.destroy()); // other listeners still update it
    return caret;
  }

  async close() {
    for (const part of [this.saving, this.heading, this.mode, this.foreign, this.restored, this.recovery]) part.close();
    for (const stop of this.listening) stop();
    endEarly();
    this.viewer?.close();
    const { past } = this;
    this.past = null; // the user did not close it, so keep its browser history entry
    past?.close();
    this.view?.destroy();
    clearNotices();
    await letGo(this.doc);
  }

  /** Whether closing the page now would lose something. Queued edits are written to the device as it closes. */
  get unsafe() {
    return isUnsafe(this.doc);
  }

  // --------------------------------------------------------------------------------------------------------- telling

  publishMe() {
    const { author, ...shared } = me;
    this.doc.author = author;
    this.doc.presence.set(shared);
    this.updatePeople();
  }

  // Readers are never asked. While the history is shown, there is no room for the question.
  askName() {
    if (mayWrite(this.doc.access) && this.foreign.reason === null && this.past === null) askName();
  }

  // Cursors move many times a second, so redraw only when the people change.
  updatePeople(others = this.doc.presence.others) {
    const who = JSON.stringify([me, others.map(({ id, name, color, device }) => [id, name, color, device])]);
    if (who === this.who) return;
    this.who = who;
    showPeople(me, others, (ids, name) => {
      const there = this.doc.presence.others.find(({ id, cursor }) => cursor && ids.includes(id))?.cursor;
      if (there) this.goTo(there.head);
      else notice("nowhere", `${name} has no cursor in the text right now.`);
    });
  }

  // Without a valid pass, the user can still work on what this device has saved.
  updateAccess() {
    const { doc, view, stranger, views } = this, { access } = doc;
    const isEmpty = view === null || doc.text.length === 0, shut = access === "none" || (stranger && isEmpty);
    if (shut !== this.shut) this.look(shut);
    this.shut = shut;
    if (shut) {
      unnotice("unseen");
      postponeQuestion();
      this.showPast(false);
      this.mode.end(); // the viewer has a page of its own
    }
    if (view !== null && this.past === null) view.dom.hidden = shut || this.mode.reading !== null;
    const isViewer = shut || (this.expectsView && isEmpty); // even before the node says so
    showAccess(isViewer ? "view" : access, shut && views === false, this.foreign.reason !== null);
    this.heading.update(shut);
    this.saving.refresh();
  }

  // Someone who may not open the document may still be allowed to view its text.
  look(way) {
    this.viewer?.close();
    this.views = null; // not known yet
    this.viewer = way ? new Viewer(this.doc, (views) => {
      this.views = views;
      this.updateAccess();
    }) : null;
  }

  // Without a node, a text that is empty here may have content that others wrote.
  updateKnown() {
    const { doc, looked, view } = this, { status } = doc;
    $("paper").classList.toggle("known", status !== "connecting" && !doc.loading); // an empty text is really empty
    if (status === "connected") unnotice("unseen");
    if (status === "connecting" || looked || view === null || this.shut) return;
    this.looked = true;
    if (status !== "connected" && readVersion(doc.version()).size === 0)
      notice("unseen", "This document's text isn't on this device yet. You'll see it once you're online.");
  }

  onPresence(others) {
    if (Date.now() - this.arrived < ARRIVAL_MS && takeFreeColor(others)) this.publishMe();
    else this.updatePeople(others);
  }

  onError(error) {
    const { reason } = error;
    if (reason === "not_saved") this.saving.refused(error);
    if (reason === "unauthorized") {
      dropInvalidPasses();
      this.stranger = true;
      this.updateAccess();
    }
    if (this.shut) return;
    const advice = adviceOn(error), remedy = remedyFor(error);
    const act = { Reload: () => location.reload(), Download: () => this.download() }[remedy];
    if (advice !== null)
      notice(reason, advice, { tone: isDangerous(error) ? "bad" : "", actions: act ? { [remedy]: act } : {} });
    this.saving.refresh();
  }

  // ------------------------------------------------------------------------------------------------------------ doing

  /** Moves the focus to the text, as soon as there is an editor. */
  async focus() {
    if (this.view === null) await this.opened;
    this.view?.focus();
  }

  /** Moves the caret to a position in the document. */
  goTo(position) {
    if (this.view === null) return;
    catchUp(this.view);
    this.select(shownAt(this.view, position));
  }

  // The same, for a position in the view.
  select(anchor) {
    this.mode.read(false);
    this.view.dispatch({ selection: { anchor }, scrollIntoView: true });
    this.view.focus();
  }

  // caret: its position when that text was last shown. Default: the end of the text.
  async restoreCopy(copy, caret = Infinity) {
    const place = Math.min(new LineEnds(copy.text).toDocument(caret), copy.text.length);
    const start = await restoreCopy(this.doc, copy);
    if (this.heading.trashed) setTrashed(this.doc, false); // it was deleted from the trash
    this.goTo(start + place);
  }

  /** The text on screen. In the history, that is the selected version. */
  get text() {
    return this.past?.shown?.text ?? this.recovery.gone?.text ?? this.viewer?.text ?? this.doc.text.toString();
  }

  download() {
    const { shown } = this.past ?? {};
    const { title } = this.heading;
    download(shown ? `${title}, ${shown.when}` : title, this.text);
  }

  search() {
    this.mode.read(false);
    const view = this.past?.view ?? this.view;
    if (view !== null) openSearchPanel(view);
  }

  /** Renders the whole text for printing, because the editor has only the lines near the screen. */
  layOut() {
    document.body.append(element("div", { id: "printed" }, readable(shown(this.text))));
  }

  setOffline(offline) {
    if (offline) this.doc.goOffline();
    else this.doc.goOnline();
  }

  switchPast() {
    if (this.view === null) return;
    if (this.past === null) history.pushState(PAST, ""); // so that Back closes it
    this.showPast(this.past === null);
  }

  showPast(wanted) {
    if (this.view === null || wanted === (this.past !== null)) return;
    if (!wanted) {
      this.past.close();
      return;
    }
    this.mode.read(false);
    this.view.dom.hidden = true;
    postponeQuestion();
    this.past = new Past(this.doc, {
      here: [me, ...this.doc.presence.others].map(personOf),
      closed: () => {
        if (this.past === null) return;
        this.past = null;
        this.view.dom.hidden = false;
        this.view.requestMeasure();
        if (matchMedia("(pointer: fine)").matches) this.view.focus(); // a phone would show its keyboard
        if (history.state === PAST) history.back();
      },
      restored: (when, changed) => this.restored.announce(when, changed),
    });
    this.past.open();
    for (const kind of ["restored", "gone_back"]) unnotice(kind); // they offer the history, which is open now
  }
}
