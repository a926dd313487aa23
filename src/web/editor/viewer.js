// SPDX-License-Identifier: MIT
// For people who may view a document but not read its history: shows the latest text from the node's HTTP API. A
// replica would contain everything that was ever deleted.
import { shown } from "../bindings/line_ends.js";
import { $ } from "./dom.js";
import { endEarly } from "./early_text.js";
import { Reading } from "./reading.js";

const LOOK_MS = 2000; // poll interval; without changes, the node answers "not modified"

export class Viewer {
  // doc: the client's document. seen(may): reports whether the user may view it, once known and on each change.
  constructor(doc, seen) {
    Object.assign(this, { doc, seen, reading: null, text: null, tag: null, timer: 0, ended: false });
    this.look();
  }

  async look() {
    if (!document.hidden) await this.request().catch(() => this.reading === null && this.seen(false)); // offline
    if (!this.ended) this.timer = setTimeout(() => this.look(), LOOK_MS);
  }

  async request() {
    const response = await this.doc.http("", { headers: this.tag ? { "If-None-Match": this.tag } : {} });
    const text = response.ok ? await response.text() : "", { status } = response;
    if (this.ended || status === 304) return;
    if (response.ok || status === 404) this.show(text, response.headers.get("ETag")); // 404: nobody wrote in it yet
    else if (status === 401 || status === 403) {
      this.close();
      this.seen(false);
    }
  }

  show(text, tag) {
    const isFirst = this.reading === null, place = isFirst ? endEarly() : null;
    this.reading ??= new Reading($("paper"), `Text of ${this.doc.name}`);
    Object.assign(this, { text, tag });
    this.reading.show(shown(text));
    if (place !== null) this.reading.place = place;
    if (isFirst) this.seen(true);
  }

  close() {
    this.ended = true;
    clearTimeout(this.timer);
    this.reading?.close();
    this.reading = null;
  }
}
