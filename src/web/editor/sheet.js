// SPDX-License-Identifier: MIT
// One document open in the page: its text, who is here, and what belongs to it while it is open.
import { openSearchPanel } from "@codemirror/search";
import { EditorView, keymap } from "@codemirror/view";
import { catchUp, shownAt, weft } from "../bindings/codemirror.js";
import { LineEnds, shown } from "../bindings/line_ends.js";
import { connect } from "../client/index.js";
import { read_version } from "../client/versions.js";
import { mayWrite, showAccess } from "./access.js";
import { wordCount } from "./count.js";
import { $, element, speak } from "./dom.js";
import { download } from "./download.js";
import { caughtUp, endEarly } from "./early_text.js";
import { askName, me, postponeQuestion, takeFreeColor } from "./me.js";
import { tellMerged } from "./merged.js";
import { Mode } from "./mode.js";
import { clearNotices, notice, unnotice } from "./notices.js";
import { Past } from "./past.js";
import { credentialsFor } from "./passes.js";
import { personOf, showPeople } from "./people.js";
import { putBack } from "./putting_back.js";
import { readable } from "./reading.js";
import { Recovery } from "./recovery.js";
import { Restored } from "./restored.js";
import { Saving } from "./saving.js";
import { toolbar } from "./toolbar.js";
import { isUnsafe, letGo } from "./unsent.js";
import { editorView } from "./view.js";
import { Viewer } from "./viewer.js";
import { adviceOn, isDangerous, remedyFor } from "./words.js";

const ARRIVAL_MS = 3000; // after all of the text came: who is there by then was there before, and keeps their colour

/** What the browser's history says of an entry in which the past is shown. */
export const PAST = "past";

export class Sheet {
  // urls: of nodes. count: how many there are. offline: begins without them.
  constructor(name, { urls, count, offline }) {
    const doc = connect(urls, name,
      { replicas: count, author: me.author, connect: !offline, ...credentialsFor(name) });
    Object.assign(this, { name, doc, view: null, past: null, who: "", arrived: Infinity, looked: false,
      stranger: false, shut: false, viewer: null, views: null, caret: Infinity });
    this.saving = new Saving(doc, count);
    this.mode = new Mode(doc, () => this.view);
    this.restored = new Restored(doc, () => this.past === null && this.switchPast());
    this.recovery = new Recovery(doc, {
      begin: () => this.begin(),
      end: () => this.end(),
      restore: (copy, caret) => this.putBack(copy, caret),
      replaced: () => {
        for (const kind of ["restored", "gone_back", "merged", "there"]) unnotice(kind); // they speak of another text
        this.showPast(false); // its moments are of a document that is over
      },
    });
    this.listening = [
      doc.on("change", () => { // the view is told after this: it still has the caret where one was before a deletion
        if (doc.text.length === 0 && this.view !== null) this.caret = this.view.state.selection.main.head;
      }),
      doc.on("change", ({ origin }) => origin === "local" && this.askName()),
      doc.on("access", () => this.tellAccess()),
      doc.on("status", () => {
        this.arrived = Infinity;
        this.tellKnown();
      }),
      doc.on("synced", (synced) => synced && (this.arrived = Math.min(this.arrived, Date.now()))),
      doc.on("presence", (others) => this.onPresence(others)),
      doc.on("error", (error) => this.onError(error)),
      doc.on("merged", async (merged) => {
        await this.opened;
        if (this.view !== null) tellMerged(this.view, merged, (position) => this.select(position));
      }),
    ];
    this.opened = this.open();
  }

  async open() {
    const { doc, name } = this;
    $("name").textContent = $("name").title = name;
    document.title = `${name} · weft`;
    this.tellPeople();
    this.tellAccess();
    await doc.ready;
    await caughtUp(doc);
    await this.recovery.lookBack();
    if (doc.destroyed) return;
    const place = endEarly();
    if (this.recovery.gone === null) this.begin(place);
    this.tellMe();
    this.tellAccess();
    this.recovery.tellCopies();
    this.tellKnown();
    this.showPast(history.state === PAST); // the page was loaded again
  }

  // From now on there is something to write in.
  begin(place = null) {
    const { doc, name } = this;
    this.view = editorView($("paper"), doc.text.toString(), `Text of ${name}`, [
      weft(doc, { names: "beside", failed: () => notice("edit", "That change couldn't be made and was undone.") }),
      toolbar(doc), wordCount,
      keymap.of([{ key: "Mod-s", run: () => this.saving.speak() }]),
      EditorView.domEventObservers({ click: () => this.askName() }),
    ], place);
    if (matchMedia("(pointer: fine)").matches) this.view.focus();
    return this.view;
  }

  // Returns where the caret was.
  end() {
    const { view, caret } = this;
    this.mode.read(false);
    this.view = null;
    queueMicrotask(() => view?.destroy()); // others still tell it of what happened
    return caret;
  }

  async close() {
    for (const part of [this.saving, this.mode, this.restored, this.recovery]) part.close();
    for (const stop of this.listening) stop();
    endEarly();
    this.viewer?.close();
    const { past } = this;
    this.past = null; // who closed it is not the person, whose entry stays
    past?.close();
    this.view?.destroy();
    clearNotices();
    await letGo(this.doc);
  }

  /** Whether closing the page now would lose something. What is still to be kept is written as it closes. */
  get unsafe() {
    return isUnsafe(this.doc);
  }

  // --------------------------------------------------------------------------------------------------------- telling

  tellMe() {
    const { author, ...told } = me;
    this.doc.author = author;
    this.doc.presence.set(told);
    this.tellPeople();
  }

  // Those who only read are never asked. While the past is shown, there is no place for a question.
  askName() {
    if (mayWrite(this.doc.access) && this.past === null) askName();
  }

  // Cursors move many times a second, people come and go.
  tellPeople(others = this.doc.presence.others) {
    const who = JSON.stringify([me, others.map(({ id, name, color, device }) => [id, name, color, device])]);
    if (who === this.who) return;
    this.who = who;
    showPeople(me, others, (ids, name) => {
      const there = this.doc.presence.others.find(({ id, cursor }) => cursor && ids.includes(id))?.cursor;
      if (there) this.goTo(there.head);
      else notice("nowhere", `${name} has no cursor in the text right now.`);
    });
  }

  // Without a pass, or when it has ended, one can still work on what this device has saved.
  tellAccess() {
    const { doc, view, stranger, views } = this, { access } = doc;
    const shut = access === "none" || (stranger && (view === null || doc.text.length === 0));
    if (shut !== this.shut) this.look(shut);
    this.shut = shut;
    if (shut) {
      unnotice("unseen");
      postponeQuestion();
      this.showPast(false);
      this.mode.end(); // the viewer has a page of its own
    }
    if (view !== null && this.past === null) view.dom.hidden = shut || this.mode.reading !== null;
    showAccess(shut ? "view" : access, shut && views === false);
    this.saving.tell();
  }

  // Who may not open the document may still view its text.
  look(way) {
    this.viewer?.close();
    this.views = null; // not known yet
    this.viewer = way ? new Viewer(this.doc, (views) => {
      this.views = views;
      this.tellAccess();
    }) : null;
  }

  // Without a node an empty text may be one in which others wrote.
  tellKnown() {
    const { doc, looked, view } = this, { status } = doc;
    $("paper").classList.toggle("known", status !== "connecting"); // whether an empty text may be called empty
    if (status === "connected") unnotice("unseen");
    if (status === "connecting" || looked || view === null || this.shut) return;
    this.looked = true;
    if (status !== "connected" && read_version(doc.version()).size === 0)
      notice("unseen", "This document isn't on this device yet. You'll see what others wrote when you're online.");
  }

  onPresence(others) {
    if (Date.now() - this.arrived < ARRIVAL_MS && takeFreeColor(others)) this.tellMe();
    else this.tellPeople(others);
  }

  onError(error) {
    const { reason } = error;
    if (reason === "not_kept") this.saving.refused(error);
    if (reason === "unauthorized") {
      this.stranger = true;
      this.tellAccess();
    }
    if (this.shut) return;
    const advice = adviceOn(error), remedy = remedyFor(error);
    const act = { Reload: () => location.reload(), Download: () => this.download() }[remedy];
    if (advice !== null)
      notice(reason, advice, { tone: isDangerous(error) ? "bad" : "", actions: act ? { [remedy]: act } : {} });
    this.saving.tell();
  }

  // ------------------------------------------------------------------------------------------------------------ doing

  /** Brings one to a position of the document. */
  goTo(position) {
    if (this.view === null) return;
    catchUp(this.view);
    this.select(shownAt(this.view, position));
  }

  // Likewise, to one of the view.
  select(anchor) {
    this.mode.read(false);
    this.view.dispatch({ selection: { anchor }, scrollIntoView: true });
    this.view.focus();
  }

  // caret: where one was when that text was shown; else one goes on at its end.
  async putBack(copy, caret = Infinity) {
    const place = Math.min(new LineEnds(copy.text).toDocument(caret), copy.text.length);
    this.goTo(await putBack(this.doc, copy) + place);
  }

  /** What one sees: the text of a moment, while the past is shown. */
  get text() {
    return this.past?.shown?.text ?? this.recovery.gone?.text ?? this.viewer?.text ?? this.doc.text.toString();
  }

  download() {
    const { shown } = this.past ?? {};
    download(shown ? `${this.name}, ${shown.when}` : this.name, this.text);
  }

  search() {
    this.mode.read(false);
    const view = this.past?.view ?? this.view;
    if (view !== null) openSearchPanel(view);
  }

  /** Puts all of the text that is shown into the page, for a printer: an editor has only the lines near the screen. */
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
      restored: (when, changed) => this.restored.tell(when, changed),
    });
    this.past.open();
    for (const kind of ["restored", "gone_back"]) unnotice(kind); // which offer what is open now
  }
}
