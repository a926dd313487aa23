// SPDX-License-Identifier: MIT
// Who is here: each person's own state, sent to the others and never stored. It travels as JSON. The cursor in it
// consists of stable ids, so it keeps its place while people edit around it.
//
//     state      { name, color, cursor: { anchor, head }, ... any other fields }             positions are UTF-16
//     in bytes   {"name":..,"color":..,"cursor":{"anchor":"AGENT.SEQ.SIDE","head":..},...}   AGENT in hex, SIDE b or a

import { Unwrapped } from "./emitter.js";

/** @import { Cursor, Other, PresenceState, Selection, WeftDocument } from "./types.js" */

const PUBLISH_MS = 80; // updates within this time are sent as one
const encoder = new TextEncoder();
const decoder = new TextDecoder();

const ROOT = { agent: 0n, seq: 0xffffffffffffffffn };

/**
 * A stable cursor as text.
 * @param {Cursor} cursor
 */
export function formatCursor({ agent, seq, side }) {
  return `${agent.toString(16)}.${seq === ROOT.seq ? "" : seq}.${side === "before" ? "b" : "a"}`;
}

const isText = (value) => typeof value === "string";

/**
 * Parses a cursor; null if the string is not one.
 * @param {unknown} text
 * @returns {Cursor | null}
 */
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
  /**
   * Our own state, as it is sent.
   * @internal
   * @type {Record<string, unknown> | null}
   */
  state = null;
  /**
   * Runs while a change of the state waits to be sent.
   * @internal
   * @type {number | null}
   */
  timer = null;
  /** @type {ConstructorParameters<typeof Presence>[0]} */
  #host;
  /** @type {Map<string, { name?: string, color?: string, cursor?: { anchor: Cursor, head: Cursor } }>} */
  #states = new Map(); // of other people, by id
  /** @type {Map<string, { anchor: Cursor, head: Cursor }>} */
  #lastCursors = new Map(); // by id, the last one that could be resolved here

  /**
   * @internal
   * @param {object} host
   * @param {WeftDocument} host.document
   * @param {(state: Uint8Array | null) => void} host.send sends our state to the node
   * @param {() => void} host.changed called when `others` has changed
   */
  constructor(host) {
    super();
    this.#host = host;
  }

  /**
   * Updates the given fields of our own state. null removes us from the list.
   * @param {PresenceState | null} state
   */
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

  /**
   * The other people, in order of arrival.
   * @returns {Other[]}
   */
  get others() {
    return [...this.#states].map(([id, state]) => ({ ...state, id, cursor: this.#place(id, state.cursor) }));
  }

  /**
   * Listens to "change", which fires with the list of others whenever someone joins, leaves or updates.
   * @param {"change"} event
   * @param {(others: Other[]) => void} listener
   */
  on(event, listener) {
    if (event !== "change") throw new RangeError(`weft: presence has no event ${event}; use "change"`);
    return this.#host.document.on("presence", listener);
  }

  /**
   * After joining a room, we know nobody in it, and nobody knows us.
   * @internal
   */
  begin() {
    this.clear();
    if (this.state !== null) this.publish();
  }

  /** @internal */
  publish() {
    clearTimeout(this.timer ?? undefined);
    this.timer = null;
    this.#host.send(this.state === null ? null : encoder.encode(JSON.stringify(this.state)));
  }

  /**
   * Applies what a node has sent.
   * @internal
   * @param {{ who: bigint, state: Uint8Array | null }[]} entries
   * @param {bigint | null} own our own number
   * @param {boolean} all whether the list is complete
   */
  receive(entries, own, all) {
    let changed = all && this.#states.size > 0;
    if (all) this.#forget();
    for (const { who, state } of entries) {
      const id = who.toString(16);
      if (who === own) continue;
      const read = state === null ? null : parseState(state);
      if (read === null) {
        this.#lastCursors.delete(id);
        changed = this.#states.delete(id) || changed;
      } else {
        this.#states.set(id, read);
        changed = true;
      }
    }
    if (changed) this.#host.changed();
  }

  /**
   * Without a connection, we don't know who is here.
   * @internal
   */
  clear() {
    if (this.#states.size === 0) return;
    this.#forget();
    this.#host.changed();
  }

  /** @internal */
  close() {
    clearTimeout(this.timer ?? undefined);
    this.#forget();
  }

  #forget() {
    this.#states.clear();
    this.#lastCursors.clear();
  }

  // Resolves someone's cursor. While they type, it refers to characters that arrive a moment later, because edits go to
  // disk first. Until then, use their previous position.
  #place(id, cursor) {
    const now = this.#positions(cursor);
    if (now !== null) this.#lastCursors.set(id, cursor);
    return now ?? (cursor ? this.#positions(this.#lastCursors.get(id)) : null);
  }

  /**
   * A caret sticks to the character after it, so it moves along with typing and need not be sent again. The ends of a
   * selection stick to the selected text.
   *
   * @param {Selection} selection
   */
  #stable({ anchor, head = anchor }) {
    const stable = (index, other) =>
      formatCursor(this.#host.document.cursor(index, index > other ? "after" : "before"));
    return { anchor: stable(anchor, head), head: stable(head, anchor) };
  }

  #positions(cursor) {
    if (!cursor) return null;
    const anchor = this.#host.document.position(cursor.anchor);
    const head = cursor.head === cursor.anchor ? anchor : this.#host.document.position(cursor.head);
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
