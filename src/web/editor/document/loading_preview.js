// SPDX-License-Identifier: MIT
// Shows the text of an old document while its history arrives (docs/decisions/editor.md#preview).
import { findRow, rememberedRows } from "../list/fetch_documents.js";
import { isNodeError } from "../shell/page_url.js";
import { findEarly, removeEarly } from "../shell/server_rendered_text.js";
import { notice, removeNotice } from "../shell/notices.js";
import { isUnwritten, loadKind } from "./editor_loader.js";
import { RICH_JSON, Viewer } from "./text_only_viewer.js";

/** @import { WeftDocument } from "../../client/index.js" */
/** @import { Row } from "../list/fetch_documents.js" */

// A history's weight estimates its download, in characters of text.
const AGENT_WEIGHT = 40; // its id does not compress, and is sent several times
const WEIGHT_MIN = 100000; // a lighter history arrives as soon as a preview would
const WEIGHT_PER_CHARACTER_MIN = 8; // so that a preview adds little to the download
const OLD_AGENTS = 500; // no young document has had so many visits
const UNLISTED = { agents: 7000, atoms: 720000 }; // assumed if the version does not fit into a frame

/**
 * Resolves to the document's row in the list, if the history that is arriving is much larger than its text.
 * @param {WeftDocument} doc
 * @returns {Promise<Row | null>}
 */
export async function findRowToPreview({ name, loadingSize }) {
  if (loadingSize === null) return null;
  const { agents, atoms } = loadingSize === "unlisted" ? UNLISTED : loadingSize;
  const weight = atoms + AGENT_WEIGHT * agents;
  const isShort = (length) => weight >= Math.max(WEIGHT_MIN, WEIGHT_PER_CHARACTER_MIN * length);
  const isOld = agents >= OLD_AGENTS;

  const [known] = rememberedRows([name]);
  if (!isShort(known.length ?? 0)) return null;
  if (isOld && known.length !== undefined) return known;

  // It may be a young document that has grown since it was listed. Only a blank page is worth a request to find out.
  const row = isOld || findEarly() === null ? await findRow(name) : null;
  return row !== null && (row.length === undefined ? isOld : isShort(row.length)) ? row : null;
}

/** A viewer that fetches the text once. It does not follow edits, which would slow down the history. */
export class Preview extends Viewer {
  /** @type {string | null} of the text that is shown */
  #epoch = null;

  /**
   * @param {WeftDocument} doc
   * @param {Row} row
   * @param {(isShown: boolean) => void} seen
   */
  constructor(doc, row, seen) {
    super(doc, seen);
    this.row = row;
  }

  /** Where the user is reading; null at the top, unless Find is open. */
  get place() {
    const place = this.reader?.place;
    return place && (place.top > 0 || place.query) ? { ...place, caret: undefined } : null;
  }

  /** Whether Find has the focus. */
  get isFinding() {
    return Boolean(document.activeElement?.closest(".finder, .cm-search"));
  }

  // On the WebSocket, the news of a deletion or of a lost right waits behind the history. So this asks over HTTP.
  async request() {
    if (this.reader === null) return this.#load();
    const response = await this.doc.http("data", { method: "HEAD" });
    if (!response.ok) this.#onRefused(response);
    else if (response.headers.get("X-Weft-Epoch") !== this.#epoch) await this.#load();
  }

  async #load() {
    const isRich = this.row.kind === "rich";
    const [response] = await Promise.all([
      this.doc.http("", { headers: isRich ? { Accept: RICH_JSON } : {} }),
      loadKind(isRich ? "rich" : "plain"),
    ]);
    if (!response.ok) return this.#onRefused(response);

    const body = await response.text();
    if (this.ended || !isUnwritten(this.doc)) return; // the history was faster
    this.#epoch = response.headers.get("X-Weft-Epoch");
    await this.show(isRich ? { text: "", json: JSON.parse(body) } : { text: body, json: null });
    if (this.reader?.kind === "rich") this.text = this.reader.editor.getText({ blockSeparator: "\n" });
  }

  #onRefused(response) {
    const { status } = response;
    if (this.ended || !isNodeError(response) || ![401, 403, 404].includes(status)) return;
    this.close();
    removeEarly();
    notice("preview", status === 404 ? "This document was deleted." : "You no longer have access to this document.", {
      tone: "bad",
    });
  }

  close() {
    super.close();
    this.text = null;
    removeNotice("preview");
  }
}
