// SPDX-License-Identifier: MIT
// For people who may view a document but not read its history: shows the latest text from the node's HTTP API. A
// replica would contain everything that was ever deleted.
import { findRow } from "../list/fetch_documents.js";
import { isNodeError } from "../shell/page_url.js";
import { $ } from "../shell/dom.js";
import { removeEarly } from "../shell/server_rendered_text.js";
import { isLoadFailure } from "../shell/load_failure.js";
import { loadKind } from "./editor_loader.js";

/** @import { WeftDocument } from "../../client/index.js" */
/** @import { Content } from "../history/history_view.js" */
/** @import { AnyReader } from "./editor_loader.js" */

const POLL_MS = 2000; // poll interval; without changes, the node answers "not modified"
export const RICH_JSON = "application/vnd.weft.rich+json";

export class Viewer {
  /** @type {AnyReader | null} */
  reader = null;
  /** @type {string | null} */
  text = null;
  /** @type {string | null} the ETag of the text */
  tag = null;
  timer = 0;
  ended = false;

  /**
   * @param {WeftDocument} doc
   * @param {(may: boolean) => void} seen reports whether the user may view it, once known and on each change
   * @param {() => void} [changed] called whenever the reader has a newer text
   */
  constructor(doc, seen, changed = () => {}) {
    this.changed = changed;
    this.doc = doc;
    this.seen = seen;
  }

  /** Shows the text, and checks it regularly until close(). */
  async poll() {
    const onFailed = (error) => this.reader === null && !isLoadFailure(error) && this.seen(false); // offline
    if (!document.hidden) await this.request().catch(onFailed);
    if (!this.ended) this.timer = setTimeout(() => this.poll(), POLL_MS);
  }

  async request() {
    const response = await this.doc.http("", { headers: this.tag ? { "If-None-Match": this.tag } : {} });
    const text = response.ok ? await response.text() : "";
    const { status } = response;
    if (this.ended || status === 304) return;
    if (response.ok || (status === 404 && isNodeError(response)))
      await this.#update(text, response.headers.get("ETag")); // 404: it is empty
    else if (status === 401 || status === 403) {
      if (isNodeError(response)) this.close();
      if (this.reader === null) this.seen(false);
    }
  }

  // A rich text begins with a line end. A plain one that does so, too, is shown as paragraphs, unless it is a file.
  async #update(text, tag) {
    const isPlainFile = async () => this.doc.name.includes(".") && (await findRow(this.doc.name))?.kind === "plain";
    const rich =
      text.startsWith("\n") && !(await isPlainFile())
        ? await this.doc.http("", { headers: { Accept: RICH_JSON } })
        : null;
    if (rich && !rich.ok && !isNodeError(rich)) return;
    await this.show({ text, json: rich?.ok ? await rich.json() : null });
    this.tag = tag;
  }

  /** @param {Content} content */
  async show({ text, json }) {
    const kind = json === null ? "plain" : "rich";
    const { Reader } = await loadKind(kind);
    if (this.ended) return;
    const isFirst = this.reader === null;
    const place = removeEarly();
    if (this.reader?.kind !== kind) {
      this.reader?.destroy();
      this.reader = new Reader("Text", this.doc);
    }
    $("sheet").dataset.kind = text || json ? kind : ""; // an empty or trashed document may be of either kind
    this.text = text;
    this.reader.show({ text, json });
    if (place !== null) this.reader.scrollTo(place);
    this.changed();
    if (isFirst) this.seen(true);
  }

  close() {
    this.ended = true;
    clearTimeout(this.timer);
    this.reader?.destroy();
    this.reader = null;
  }
}
