// SPDX-License-Identifier: MIT
// Carries an agent's last notes over a renewal, if they came too late to be part of it. rebase_edits.js does the same
// for text, and calls this. Ids don't survive a renewal, so formatting is compared as JSON, and comments by their
// place.
import { canonicalJson } from "../../core/canonical_json.js";
import { RichDocument, ROOT } from "../../core/rich.js";

/** @import { Document } from "../../core/core.js" */
/** @import { Values } from "../../core/rich.js" */

const COMPARISONS_MAX = 100; // each reads the whole document

// Gives each comment a key that is the same before and after a renewal.
function byKey(comments) {
  const keys = new Map();
  const counts = new Map();
  const found = new Map();
  for (const comment of comments) {
    const { id, thread, from, to, author } = comment;
    const place = JSON.stringify([keys.get(thread) ?? [from, to], author]);
    const count = counts.get(place) ?? 0;
    const key = place + count;
    counts.set(place, count + 1);
    keys.set(id, key);
    found.set(key, comment);
  }
  return found;
}

// A renewal corrects the authors that suggestions name.
const withoutAuthors = (rich) => rich.json().replace(/"author":"(\\.|[^"\\])*"/g, "");
const isAlike = (one, other) => withoutAuthors(one) === withoutAuthors(other);

export class LateNotes {
  // Whether reapply() edits the text too. Unlike plain edits, that records which blocks are moved or removed.
  replaces = false;
  /** @type {RichDocument} */
  #old;
  /** @type {RichDocument} */
  #begun;
  #isLate;
  /** @type {boolean} */
  #formatted; // whether any late notes are not comments
  #comparisons = 0;
  /** @type {{ json: string | null, data: Values, comments: ReturnType<RichDocument["comments"]> }} */
  #wanted; // set by prepare()

  /**
   * @param {Document} old the one that has ended
   * @param {Document} begun has the initial content of the renewed document
   * @param {bigint} agent
   * @param {bigint} known the seq from which the agent's operations may be missing
   */
  constructor(old, begun, agent, known) {
    this.#old = new RichDocument(old);
    this.#begun = new RichDocument(begun);
    this.#isLate = (id) => id?.startsWith(`${agent.toString(16)}.`) && BigInt(id.split(".")[1]) >= known;
    this.#formatted = this.#old.noteRuns().some((run) => run.agent === agent && run.seq >= known);
  }

  /** Whether the old document is now at the point where it was renewed. Its text is known to be. */
  isAtRenewal() {
    if (!this.#formatted) return true;
    if (++this.#comparisons > COMPARISONS_MAX) throw new Error("weft: the renewed document has other formatting");
    return isAlike(this.#old, this.#begun);
  }

  /** Reads what reapply() needs from the old document, which may then be freed. Returns whether anything is missing. */
  prepare() {
    const old = this.#old;
    const comments = old.comments();
    const renewed = byKey(this.#begun.comments());
    const json = this.#formatted && !isAlike(old, this.#begun) ? old.json() : null;
    this.replaces = json !== null && (old.isRich() || this.#begun.isRich());
    this.#wanted = { json, data: old.values(ROOT), comments };
    return (
      json !== null ||
      [...byKey(comments)].some(
        ([key, { body, resolved, bodyNote, resolvedNote }]) =>
          (this.#isLate(bodyNote) && renewed.get(key)?.body !== body) ||
          (this.#isLate(resolvedNote) && renewed.get(key)?.resolved !== resolved),
      )
    );
  }

  /** Writes the late notes into the renewed document. Unless `replaces` is set, it must have the old one's text. */
  reapply() {
    const { json } = this.#wanted;
    if (json !== null) {
      if (this.replaces) this.#begun.replace(json);
      this.#reapplyData();
    }
    this.#reapplyComments();
  }

  #reapplyData() {
    const wanted = this.#wanted.data;
    const stored = this.#begun.values(ROOT);
    for (const key of Object.keys({ ...stored, ...wanted })) {
      if (key in wanted && key in stored && canonicalJson(wanted[key]) === canonicalJson(stored[key])) continue;
      this.#begun.write((writer) => writer.set(ROOT, { [key]: wanted[key] }));
    }
  }

  #reapplyComments() {
    const begun = this.#begun;
    const renewed = byKey(begun.comments());
    const ids = new Map();
    const set = (id, values) => begun.write((writer) => writer.set(id, values), { comments: true });
    for (const [key, comment] of byKey(this.#wanted.comments)) {
      const { id, thread, from, to, body, data, time, resolved, bodyNote, resolvedNote } = comment;
      let same = renewed.get(key);
      if (this.#isLate(id) && !same && (thread === null ? from < to : ids.has(thread))) {
        const values = { body, time, ...(data === undefined ? {} : { data }) };
        const added = thread === null ? begun.addComment(from, to, values) : begun.addReply(ids.get(thread), values);
        same = { id: added, body, resolved: false };
      }
      if (!same) continue;
      ids.set(id, same.id);
      if (this.#isLate(bodyNote) && same.body !== body) set(same.id, { body });
      if (this.#isLate(resolvedNote) && same.resolved !== resolved) set(same.id, { resolved });
    }
  }
}
