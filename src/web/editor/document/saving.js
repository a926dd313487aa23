// SPDX-License-Identifier: MIT
// Shows whether the open document's edits are saved: a word in the bar, which opens a card that explains it.
import { isCutOff, Patience, STEADY_MS } from "../../client/saved.js";
import { readVersion } from "../../client/versions.js";
import { $, speak } from "../shell/dom.js";
import { noteUnsent } from "../shell/unsent.js";
import { whereEdits } from "../shell/words.js";

const LOOK_MS = 5000; // times in words go stale
const REFRESH_MS = 200; // an edit passes several stages within a few ms; report them as one

const alarming = ({ tone }) => tone === "away" || tone === "bad";
const isNew = (doc) => doc.text.length === 0 && readVersion(doc.version()).size === 0;

export class Saving {
  // doc: the client's document. count: the number of nodes.
  constructor(doc, count) {
    Object.assign(this, {
      doc,
      count,
      full: false,
      shown: {},
      announced: "good",
      timer: 0,
      refreshTimer: null,
      waits: null,
      changedMs: 0,
      loaded: false,
      blocked: false,
    });
    doc.ready.then(
      () => (this.loaded = true),
      () => {},
    );
    $("state").hidden = true;
    $("state").textContent = "";
    this.patience = new Patience();
    const soon = () => (this.refreshTimer ??= setTimeout(() => this.refresh(), REFRESH_MS));
    this.listening = [
      ...["status", "synced", "loading", "pending"].map((event) => doc.on(event, soon)),
      ...["online", "offline"].map((event) => {
        addEventListener(event, soon);
        return () => removeEventListener(event, soon);
      }),
      doc.on("pending", ({ oldestMs }) => this.patience.note(oldestMs)),
      doc.on("change", ({ origin }) => origin !== "remote" && (this.changedMs = Date.now())),
    ];
    this.looking = setInterval(soon, LOOK_MS);
  }

  close() {
    clearInterval(this.looking);
    clearTimeout(this.timer);
    clearTimeout(this.refreshTimer);
    for (const stop of this.listening) stop();
  }

  // Good news waits until typing pauses, so that the status doesn't flicker. Everything else is shown at once.
  refresh(settled = false) {
    const { doc, count: nodes, full, shown } = this;
    const { status, offline, synced, loading, pending, persisted } = doc;
    const patienceMs = this.patience.ms;
    const left = pending.oldestMs + patienceMs - Date.now();
    const now = whereEdits({
      status,
      offline,
      synced,
      pending,
      persisted,
      nodes,
      full,
      cutOff: isCutOff(),
      patienceMs,
      loading,
      changedMs: this.changedMs,
      blocked: this.blocked,
    });
    now.isHidden = now.tone === "good" && (!this.loaded || isNew(doc)); // there was nothing to save yet
    clearTimeout(this.timer);
    if (pending.count > 0 && left > 0) this.timer = setTimeout(() => this.refresh(), left);
    clearTimeout(this.refreshTimer);
    this.refreshTimer = null;
    const waits = pending.count > 0 && (alarming(now) || this.waits);
    if (persisted !== null && waits !== this.waits) noteUnsent(doc.name, (this.waits = waits));
    if (["text", "detail", "isHidden"].every((part) => now[part] === shown[part])) return;
    // While a document is opening, there is usually nothing to report.
    const waitsFor = now.tone === "good" ? shown.tone === "busy" : now.tone === "busy" && shown.tone === undefined;
    if (waitsFor && !settled) {
      this.timer = setTimeout(() => this.refresh(true), STEADY_MS);
      return;
    }
    this.shown = now;
    this.show();
  }

  show() {
    const { text, tone, title, detail, action, isHidden } = this.shown;
    $("state").dataset.tone = tone;
    $("state").textContent = text;
    $("state").title = $("saved_text").textContent = detail;
    $("state").hidden = isHidden;
    $("saved_title").textContent = title;
    for (const each of ["download", "connect"]) $(`saved_${each}`).hidden = each !== action;
    const trouble = this.blocked ? "blocked" : "bad";
    const announced = tone === "busy" ? this.announced : alarming(this.shown) ? trouble : "good";
    if (announced !== this.announced) speak(`${title}. ${detail}`); // announce only changes that the user should act on
    this.announced = announced;
  }

  /** Announces the status, for people who press Ctrl+S out of habit. */
  speak() {
    speak("");
    setTimeout(() => speak(`${this.shown.title}. ${this.shown.detail}`));
    return true;
  }

  /** The browser could not save an edit on this device. */
  refused({ detail }) {
    this.full = /quota/i.test(detail);
    this.refresh();
  }

  /** Records whether there are unsent edits, since the page may be about to close. */
  noteUnsent() {
    noteUnsent(this.doc.name, (this.waits = this.doc.pending.count > 0));
  }
}
