// SPDX-License-Identifier: MIT
// Shows whether the open document's edits are saved: a word in the bar, which opens a card that explains it.
import { isCutOff, Patience, STEADY_MS } from "../../client/saved.js";
import { $, speak } from "../shell/dom.js";
import { describeSaving } from "../shell/messages.js";
import { removeNotice } from "../shell/notices.js";
import { isUnwritten } from "./editor_loader.js";

/** @import { WeftDocument } from "../../client/index.js" */
/** @import { Problem, SaveStatus } from "../shell/messages.js" */

const POLL_MS = 5000; // times in words go stale
const REFRESH_MS = 200; // an edit passes several stages within a few ms; report them as one

const alarming = ({ tone }) => tone === "away" || tone === "bad";
const isNew = (doc) => doc.text.length === 0 && isUnwritten(doc);

export class SaveStatusView {
  full = false; // the browser's storage
  /** @type {Partial<SaveStatus> & { isHidden?: boolean }} */
  shown = {};
  announced = "good"; // what screen readers were told last
  timer = 0;
  refreshTimer = 0;
  changedMs = 0;
  loaded = false;
  blocked = false;
  expired = false;
  arriving = false; // there is no editor until the document has arrived

  /**
   * @param {WeftDocument} doc
   * @param {number} count the number of nodes
   */
  constructor(doc, count) {
    this.doc = doc;
    this.count = count;
    doc.ready.then(
      () => (this.loaded = true),
      () => {},
    );
    $("state").hidden = true;
    $("state").textContent = "";
    this.patience = new Patience();
    const soon = () => (this.refreshTimer ||= setTimeout(() => this.refresh(), REFRESH_MS));
    this.listening = [
      doc.on("status", soon),
      doc.on("synced", soon),
      doc.on("loading", soon),
      doc.on("pending", soon),
      ...["online", "offline"].map((event) => {
        addEventListener(event, soon);
        return () => removeEventListener(event, soon);
      }),
      doc.on("pending", ({ oldestMs }) => this.patience.note(oldestMs)),
      doc.on("change", ({ origin }) => origin !== "remote" && (this.changedMs = Date.now())),
    ];
    this.looking = setInterval(soon, POLL_MS);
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
    if (persisted) removeNotice("not_saved"); // the storage works again
    const patienceMs = this.patience.ms;
    const left = pending.oldestMs + patienceMs - Date.now();
    const described = describeSaving({
      status,
      offline,
      synced,
      pending,
      persisted,
      nodes,
      full,
      cutOff: isCutOff(),
      online: navigator.onLine && !offline,
      patienceMs,
      loading,
      changedMs: this.changedMs,
      blocked: this.blocked,
      expired: this.expired,
      arriving: this.arriving,
    });
    const isHidden = described.tone === "good" && (!this.loaded || isNew(doc)); // there was nothing to save yet
    const now = { ...described, isHidden };
    clearTimeout(this.timer);
    if (pending.count > 0 && left > 0) this.timer = setTimeout(() => this.refresh(), left);
    clearTimeout(this.refreshTimer);
    this.refreshTimer = 0;
    if (["text", "detail", "isHidden"].every((part) => now[part] === shown[part])) return;
    // While a document is opening, there is usually nothing to report.
    const waitsFor = now.tone === "good" ? shown.tone === "busy" : now.tone === "busy" && shown.tone === undefined;
    if (waitsFor && !settled) {
      this.timer = setTimeout(() => this.refresh(true), STEADY_MS);
      return;
    }
    this.show(now);
  }

  /** @param {SaveStatus & { isHidden: boolean }} status */
  show(status) {
    const { text, tone, title, detail, action, isHidden } = status;
    this.shown = status;
    $("state").dataset.tone = tone;
    $("state").textContent = text;
    $("state").title = $("saved_text").textContent = detail;
    $("state").hidden = isHidden;
    $("saved_title").textContent = title;
    for (const each of ["download", "connect"]) $(`saved_${each}`).hidden = each !== action;
    if (tone === "busy") return;
    const trouble = this.blocked ? "blocked" : "bad";
    const announced = alarming(status) ? trouble : "good";
    if (announced !== this.announced) speak(`${title}. ${detail}`); // announce only changes that the user should act on
    this.announced = announced;
  }

  /** Announces the status, for people who press Ctrl+S out of habit. */
  speak() {
    speak(`${this.shown.title}. ${this.shown.detail}`);
    return true;
  }

  /**
   * The browser could not save an edit on this device.
   * @param {Problem} error
   */
  refused({ detail = "" }) {
    this.full = /quota/i.test(detail);
    this.refresh();
  }
}
