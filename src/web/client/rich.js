// SPDX-License-Identifier: MIT
// Implements doc.rich, doc.data and doc.comments. It is loaded on demand, like the complete core that it needs.
// docs/guides/rich-text.md is the reference, and index.d.ts has the types.
import { canonicalJson } from "../core/json.js";
import { RichDocument, ROOT } from "../core/rich.js";
import { Unwrapped } from "./emitter.js";
import { Notes } from "./notes.js";
import { LateNotes } from "./rich_renewal.js";

// Calls use(RichDocument) with an empty document that is thrown away afterwards.
function withScratch(core, options, use) {
  const doc = core.create(options);
  try {
    return use(new RichDocument(doc));
  } finally {
    doc.destroy();
  }
}

class Rich extends Unwrapped {
  #document;
  #host;

  constructor(document, host, notes) {
    super();
    this.#document = document;
    this.#host = host;
    this.notes = notes; // for bindings
  }

  /** Whether the document has formatting or structure. Data and comments don't count. */
  get isRich() {
    return this.notes.core.isRich();
  }

  /** The document as ProseMirror's JSON. */
  toJSON() {
    return JSON.parse(this.notes.core.json());
  }

  /** The same for a recovery copy. */
  jsonOf({ epoch, delta }) {
    return withScratch(this.notes.core.core, { name: this.#document.name, epoch }, (copy) => {
      copy.doc.apply(delta, { patches: false });
      return JSON.parse(copy.json());
    });
  }

  /** Makes the document equal to ProseMirror's JSON. What does not change keeps its authors and comments. */
  replace(json) {
    this.#host.edit(() => this.notes.core.replace(JSON.stringify(json)));
  }

  /** Gives a document without text its first content. Replicas that use the same JSON don't double it. */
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

class Data extends Unwrapped {
  #notes;

  constructor(notes) {
    super();
    this.#notes = notes;
  }

  get(key) {
    return this.#notes.values(ROOT)[key];
  }

  /** `undefined` removes the key. */
  set(key, value) {
    if (typeof key !== "string" || key === "" || key.startsWith("$"))
      throw new TypeError('weft: a key is a string that does not start with "$"');
    const text = (each) => (each === undefined ? "" : canonicalJson(each));
    if (text(value) !== text(this.get(key))) this.#notes.edit(() => this.#notes.set(ROOT, { [key]: value }));
  }

  toJSON() {
    return Object.fromEntries(Object.entries(this.#notes.values(ROOT)).filter(([key]) => !key.startsWith("$")));
  }
}

class Comments extends Unwrapped {
  #document;
  #host;
  #notes;

  constructor(document, host, notes) {
    super();
    this.#document = document;
    this.#host = host;
    this.#notes = notes;
  }

  /** The threads, oldest first: [{ id, body, author, from, to, resolved, replies: [{ id, body, author }] }]. */
  list() {
    const threads = [];
    for (const { id, thread, from, to, resolved, body, author, data } of this.#notes.core.comments()) {
      const comment = { id, ...contentOf(body, data), author };
      if (thread === null) threads.push({ ...comment, from, to, resolved, replies: [] });
      else threads.at(-1).replies.push(comment);
    }
    return threads;
  }

  /** Starts a thread about a range of the text. Returns its id. `data` is any small JSON value, for list(). */
  add({ from, to, body, data }) {
    if (!(from >= 0 && from < to && to <= this.#notes.length))
      throw new RangeError(`weft: ${from} to ${to} is empty or outside the text`);
    return this.#write((core) => core.addComment(from, to, contentOf(body, data)));
  }

  /** Returns the id of the reply. */
  reply(id, body, data) {
    return this.#write((core) => core.addReply(this.#find(id).thread ?? id, contentOf(body, data)));
  }

  edit(id, body) {
    this.#set(id, { body: checked(body) }, (comment) => comment?.body === body);
  }

  resolve(id, resolved = true) {
    this.#set(this.#find(id).thread ?? id, { resolved: Boolean(resolved) }, () => true);
  }

  remove(id) {
    this.#set(id, { removed: true }, (comment) => comment === undefined);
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

  #write(call) {
    let result;
    this.#document.undo.ignore(() =>
      this.#host.edit(() => {
        result = call(this.#notes.core);
        return [];
      }, "comment"),
    );
    return result;
  }
}

const contentOf = (body, data) => ({ body: checked(body), ...(data === undefined ? {} : { data }) });

function checked(body) {
  if (typeof body !== "string") throw new TypeError(`weft: the body of a comment is a string, not ${typeof body}`);
  return body;
}

/**
 * Creates the rich parts of a WeftDocument.
 *
 * @param host doc(): the core's document. edit(call, kind): makes `call` an edit; it returns the core's patches.
 * addInitial(delta): adds initial content.
 */
export function createRich(document, host) {
  const notes = new Notes(document, host);
  return {
    notes,
    rich: new Rich(document, host, notes),
    data: new Data(notes),
    comments: new Comments(document, host, notes),
    lateNotes: (...args) => new LateNotes(...args),
  };
}
