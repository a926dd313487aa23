// SPDX-License-Identifier: MIT
// Implements doc.rich, doc.data and doc.comments. It is loaded on demand, like the complete core that it needs.
// docs/guides/rich-text.md is the reference.
import { canonicalJson } from "../../core/canonical_json.js";
import { RichDocument, ROOT } from "../../core/rich.js";
import { Unwrapped } from "../emitter.js";
import { Notes } from "./binding_api.js";
import * as copyText from "./copy_text.js";
import { LateNotes } from "./rebase_formatting.js";

/** @import { Core } from "../../core/core.js" */
/** @import { RichHost } from "./binding_api.js" */
/** @import { Copy, Json, RichNode, Thread, WeftDocument } from "../types.js" */

/**
 * Calls `use` with an empty document that is thrown away afterwards.
 * @template T
 * @param {Core} core
 * @param {{ name: string, epoch: Uint8Array }} options
 * @param {(scratch: RichDocument) => T} use
 */
function withScratch(core, options, use) {
  const doc = core.create(options);
  try {
    return use(new RichDocument(doc));
  } finally {
    doc.destroy();
  }
}

export class Rich extends Unwrapped {
  /**
   * For bindings.
   * @internal
   * @type {Notes}
   */
  notes;
  /** @type {WeftDocument} */
  #document;
  /** @type {RichHost} */
  #host;

  /**
   * @internal
   * @param {WeftDocument} document
   * @param {RichHost} host
   * @param {Notes} notes
   */
  constructor(document, host, notes) {
    super();
    this.#document = document;
    this.#host = host;
    this.notes = notes;
  }

  /** Whether the document has formatting or structure. Data and comments don't count. */
  get isRich() {
    return this.notes.core.isRich();
  }

  /**
   * The document as ProseMirror's JSON.
   * @returns {RichNode}
   */
  toJSON() {
    return JSON.parse(this.notes.core.json());
  }

  /**
   * The same for a recovery copy.
   * @param {Copy} copy
   * @returns {RichNode}
   */
  jsonOf(copy) {
    return JSON.parse(this.#readCopy(copy, (read) => read.json()));
  }

  /**
   * Like isRich, for a recovery copy.
   * @internal
   * @param {Copy} copy
   * @returns {boolean}
   */
  isRichCopy(copy) {
    return this.#readCopy(copy, (read) => read.isRich());
  }

  #readCopy({ epoch, delta }, use) {
    return withScratch(this.notes.core.core, { name: this.#document.name, epoch }, (copy) => {
      copy.doc.apply(delta, { patches: false });
      return use(copy);
    });
  }

  /**
   * Makes the document equal to ProseMirror's JSON. What does not change keeps its authors and comments.
   * @param {RichNode} json
   */
  replace(json) {
    this.#host.edit(() => this.notes.core.replace(JSON.stringify(json)));
  }

  /**
   * Gives a document without text its first content. Replicas that use the same JSON don't double it.
   * @param {RichNode} json
   */
  initialize(json) {
    if (this.notes.length > 0) return;
    const { name, epoch } = this.#document;
    this.#host.addInitial(
      withScratch(this.notes.core.core, { name, epoch }, (scratch) => {
        scratch.replace(JSON.stringify(json), { initial: true });
        return scratch.doc.deltaSince();
      }),
    );
  }
}

/** A flat map of small values, such as a title. If two people set the same key at once, one of them wins. */
export class Data extends Unwrapped {
  /** @type {Notes} */
  #notes;

  /**
   * @internal
   * @param {Notes} notes
   */
  constructor(notes) {
    super();
    this.#notes = notes;
  }

  /**
   * @param {string} key
   * @returns {Json | undefined}
   */
  get(key) {
    const json = this.#notes.dataJson(key);
    return json === undefined ? undefined : JSON.parse(json);
  }

  /**
   * `undefined` removes the key. A key with its value may have about 15,000 bytes.
   * @param {string} key
   * @param {Json | undefined} value
   */
  set(key, value) {
    if (typeof key !== "string" || key === "" || key.startsWith("$"))
      throw new TypeError('weft: a key is a string that does not start with "$"');
    this.#notes.setData(key, value === undefined ? value : canonicalJson(value));
  }

  /** @returns {Record<string, Json>} */
  toJSON() {
    const values = /** @type {Record<string, Json>} */ (this.#notes.values(ROOT)); // parsed from JSON
    return Object.fromEntries(Object.entries(values).filter(([key]) => !key.startsWith("$")));
  }
}

export class Comments extends Unwrapped {
  /** @type {WeftDocument} */
  #document;
  /** @type {RichHost} */
  #host;
  /** @type {Notes} */
  #notes;

  /**
   * @internal
   * @param {WeftDocument} document
   * @param {RichHost} host
   * @param {Notes} notes
   */
  constructor(document, host, notes) {
    super();
    this.#document = document;
    this.#host = host;
    this.#notes = notes;
  }

  /**
   * The threads, oldest first.
   * @returns {Thread[]}
   */
  list() {
    /** @type {Thread[]} */
    const threads = [];
    for (const { id, thread, from, to, resolved, body, author, by, time, data } of this.#notes.core.comments()) {
      const comment = { id, ...contentOf(body, data), author, by, time };
      if (thread === null) threads.push({ ...comment, from, to, resolved, replies: [] });
      else threads.at(-1)?.replies.push(comment);
    }
    return threads;
  }

  /**
   * Starts a thread about a range of the text. Returns its id. `data` is any small JSON value.
   * @param {{ from: number, to: number, body: string, data?: unknown }} comment
   * @returns {string}
   */
  add({ from, to, body, data }) {
    if (!(from >= 0 && from < to && to <= this.#notes.length))
      throw new RangeError(`weft: ${from} to ${to} is empty or outside the text`);
    return this.#write((core) => core.addComment(from, to, { ...contentOf(body, data), time: Date.now() }));
  }

  /**
   * Returns the id of the reply.
   * @param {string} id
   * @param {string} body
   * @param {unknown} [data]
   * @returns {string}
   */
  reply(id, body, data) {
    return this.#write((core) =>
      core.addReply(this.#find(id).thread ?? id, { ...contentOf(body, data), time: Date.now() }),
    );
  }

  /**
   * Only a comment's author can edit it. Without `data`, it keeps the data that it has.
   * @param {string} id
   * @param {string} body
   * @param {unknown} [data]
   */
  edit(id, body, data) {
    this.#set(id, contentOf(body, data), (comment) => comment?.body === body);
  }

  /** @param {string} id */
  resolve(id, resolved = true) {
    this.#set(this.#find(id).thread ?? id, { resolved: Boolean(resolved) }, () => true);
  }

  /**
   * A comment's author can remove it, and so can a manager.
   * @param {string} id
   */
  remove(id) {
    this.#set(id, { removed: true }, (comment) => comment === undefined || this.#document.access === "manage");
    // Nodes would refuse this from somebody who has just lost that right, so authors don't use it.
    if (this.#lookUp(id)) this.#set(id, { $shown: false }, () => true);
  }

  #lookUp(id) {
    return this.#notes.core.comments().find((comment) => comment.id === id);
  }

  #find(id) {
    const comment = this.#lookUp(id);
    if (comment === undefined) throw new RangeError(`weft: there is no comment ${id}`);
    return comment;
  }

  // The core alone knows whose changes count, so worked(comment) looks at the result.
  #set(id, values, worked) {
    this.#find(id);
    this.#write((core) => core.write((writer) => writer.set(id, values), { comments: true }));
    if (!worked(this.#lookUp(id))) throw new Error("weft: only the author of a comment can edit or remove it");
  }

  // Returns the id that `call` returns, if it writes a comment.
  #write(call) {
    let id = "";
    this.#document.undo.ignore(() =>
      this.#host.edit(() => {
        id = call(this.#notes.core);
        return [];
      }, "comment"),
    );
    return id;
  }
}

const contentOf = (body, data) => ({ body: checked(body), ...(data === undefined ? {} : { data }) });

function checked(body) {
  if (typeof body !== "string") throw new TypeError(`weft: the body of a comment is a string, not ${typeof body}`);
  return body;
}

/**
 * Creates the rich parts of a document.
 * @internal
 * @param {WeftDocument} document
 * @param {RichHost} host
 */
export function createRich(document, host) {
  const notes = new Notes(document, host);
  return {
    notes,
    rich: new Rich(document, host, notes),
    data: new Data(notes),
    comments: new Comments(document, host, notes),
    LateNotes,
    copyText,
  };
}
