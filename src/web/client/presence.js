// SPDX-License-Identifier: MIT
// Who is here: each person's own state, sent to the others and never stored. It travels as JSON. The cursor in it
// consists of stable ids, so it keeps its place while people edit around it.
//
//     state      { name, color, cursor: { anchor, head }, ... any other fields }             positions are UTF-16
//     in bytes   {"name":..,"color":..,"cursor":{"anchor":"AGENT.SEQ.SIDE","head":..},...}   AGENT in hex, SIDE b or a

import { Unwrapped } from "./emitter.js";

const PUBLISH_MS = 80; // updates within this time are sent as one
const encoder = new TextEncoder();
const decoder = new TextDecoder();

const ROOT = { agent: 0n, seq: 0xffffffffffffffffn };

/** A stable cursor as text. */
export function formatCursor({ agent, seq, side }) {
  return `${agent.toString(16)}.${seq === ROOT.seq ? "" : seq}.${side === "before" ? "b" : "a"}`;
}

const isText = (value) => typeof value === "string";

/** Parses a cursor; null if the string is not one. */
export function parseCursor(text) {
  const found = isText(text) && /^([0-9a-f]{1,16})\.(\d{0,15})\.([ab])$/.exec(text);
  if (!found) return null;
  const [, agent, seq, side] = found;
  return {
    agent: BigInt(`0x${agent}`),
    seq: seq === "" ? ROOT.seq : BigInt(seq),
    side: side === "b" ? "before" : "after",
  };
}

export class Presence extends Unwrapped {
  // document: has cursor(index, side), position(cursor) and on(). send(bytes or null): to the node. changed(others).
  constructor({ document, send, changed }) {
    super();
    Object.assign(this, { document, send, changed });
    this.state = null; // our own, with cursors as strings
    this.there = new Map(); // number -> another person's state, with stable cursors
    this.before = new Map(); // number -> the last cursor that could be resolved here
    this.timer = null;
  }

  /** Updates the given fields of our own state. null removes us from the list. */
  set(state) {
    const before = JSON.stringify(this.state);
    if (state === null) this.state = null;
    else {
      const { cursor, ...rest } = state;
      this.state = { ...this.state, ...rest };
      if (cursor === null) delete this.state.cursor;
      else if (cursor !== undefined) this.state.cursor = this.#stable(cursor);
    }
    if (JSON.stringify(this.state) !== before) this.timer ??= setTimeout(() => this.publish(), PUBLISH_MS);
  }

  /** The other people, in order of arrival: [{ id, name, color, cursor: { anchor, head } or null, ... }]. */
  get others() {
    return [...this.there].map(([id, state]) => ({ ...state, id, cursor: this.#place(id, state.cursor) }));
  }

  /** Listens to "change", which fires with the list of others whenever someone joins, leaves or updates. */
  on(event, listener) {
    if (event !== "change") throw new RangeError(`weft: presence has no event ${event}; use "change"`);
    return this.document.on("presence", listener);
  }

  // After joining a room, we know nobody in it, and nobody knows us.
  begin() {
    this.clear();
    if (this.state !== null) this.publish();
  }

  publish() {
    clearTimeout(this.timer);
    this.timer = null;
    this.send(this.state === null ? null : encoder.encode(JSON.stringify(this.state)));
  }

  // Applies entries { who, state } from a node. all: the list is complete.
  receive(entries, own, all) {
    let changed = all && this.there.size > 0;
    if (all) this.#forget();
    for (const { who, state } of entries) {
      const id = who.toString(16);
      if (who === own) continue;
      const read = state === null ? null : parseState(state);
      if (read === null) {
        this.before.delete(id);
        changed = this.there.delete(id) || changed;
      } else {
        this.there.set(id, read);
        changed = true;
      }
    }
    if (changed) this.changed();
  }

  // Without a connection, we don't know who is here.
  clear() {
    if (this.there.size === 0) return;
    this.#forget();
    this.changed();
  }

  close() {
    clearTimeout(this.timer);
    this.#forget();
  }

  #forget() {
    this.there.clear();
    this.before.clear();
  }

  // Resolves someone's cursor. While they type, it refers to characters that arrive a moment later, because edits go to
  // disk first. Until then, use their previous position.
  #place(id, cursor) {
    const now = this.#positions(cursor);
    if (now !== null) this.before.set(id, cursor);
    return now ?? (cursor ? this.#positions(this.before.get(id)) : null);
  }

  // A caret sticks to the character after it, so it moves along with typing and need not be sent again. The ends of a
  // selection stick to the selected text.
  #stable({ anchor, head = anchor }) {
    const stable = (index, other) => formatCursor(this.document.cursor(index, index > other ? "after" : "before"));
    return { anchor: stable(anchor, head), head: stable(head, anchor) };
  }

  #positions(cursor) {
    if (!cursor) return null;
    const anchor = this.document.position(cursor.anchor);
    const head = cursor.head === cursor.anchor ? anchor : this.document.position(cursor.head);
    return anchor === null || head === null ? null : { anchor, head };
  }
}

const COLOR = /^(#[\da-f]{3,8}|[a-z]+|(rgba?|hsla?|hwb|(ok)?l(ab|ch))\([^()]*\))$/i;

// Validates the fields that pages rely on; undefined means invalid. A colour must not use a CSS variable, because its
// fallback could be any URL, which the page would then fetch.
const FIELDS = {
  name: (value) => (isText(value) ? value : undefined),
  color: (value) => (isText(value) && COLOR.test(value) ? value : undefined),
  cursor(value) {
    const anchor = parseCursor(value?.anchor);
    const head = anchor && (value.head === value.anchor ? anchor : parseCursor(value.head));
    return head ? { anchor, head } : undefined;
  },
};

// Other clients can send anything. Ignore a state that is not an object, and drop invalid fields.
function parseState(bytes) {
  let state;
  try {
    state = JSON.parse(decoder.decode(bytes));
  } catch {
    return null;
  }
  if (typeof state !== "object" || state === null || Array.isArray(state)) return null;
  for (const [field, read] of Object.entries(FIELDS)) {
    const value = read(state[field]);
    if (value === undefined) delete state[field];
    else state[field] = value;
  }
  return state;
}
