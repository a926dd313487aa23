// SPDX-License-Identifier: MIT
// One connection to one document, for weft and for Hocuspocus. Editors keep no replica: they get the whole document,
// and append to their own text. Both emit "ready", "edit" with the message, "refused" with the reason, and "close".
import { randomBytes } from "node:crypto";
import { EventEmitter } from "node:events";
import { decode, encode } from "../../src/web/client/connection/msgpack.js";

const varint = (number) => (number < 128 ? [number] : [128 + (number % 128), ...varint(Math.floor(number / 128))]);
const readVarint = (bytes, at) => (bytes[at] < 128 ? bytes[at] : bytes[at] - 128 + 128 * readVarint(bytes, at + 1));
const sized = (content) => [...varint(Buffer.from(content).length), ...Buffer.from(content)];

function presenceAt(position) {
  const anchor = `1f2e3d4c5b6a7988.${position}.b`;
  return JSON.stringify({ name: "Person", color: "#3366cc", cursor: { anchor, head: anchor } });
}

// See docs/reference/wire-protocol.md and delta-format.md.
const SEND = { HELLO: 1, JOIN: 2, DELTA: 4, PRESENCE: 8 };
const RECEIVE = { JOINED: 66, DELTA: 67, ACK: 68, SYNC_POINT: 69, ERROR: 71 };
const JOIN_FLAGS = 5; // reads compressed deltas, and knows about unsaved edits
const INSERT = 0x80;
const INSERT_AT_ROOT = 0x90;

export class WeftEditor extends EventEmitter {
  agent = Buffer.concat([randomBytes(7), Buffer.of(1)]);
  typed = 0;
  durable = 0; // keys that were acked as on the node's disk
  replicated = 0; // and as on at least two disks
  document;
  #socket;
  #room;
  #version;
  #moves = 0;

  constructor(browser, { document, token, replicas = 1 }) {
    super();
    this.document = document;
    this.#socket = browser.openSocket("weft.v1")
      .on("open", () => {
        this.#send(SEND.HELLO, 0, "morning", replicas, randomBytes(16), 1, [token], 1);
        this.#send(SEND.JOIN, 1, document, null, new Uint8Array(), null, JOIN_FLAGS);
      })
      .on("message", (message) => this.#receive(message))
      .on("close", () => this.emit("close"));
  }

  #send(...fields) {
    this.#socket.send(encode(fields));
  }

  #receive(message) {
    const type = message[message[0] === 0xdc ? 3 : 1]; // after the head of a long or a short array
    if (type === RECEIVE.DELTA) this.emit("edit", message);
    else if (type === RECEIVE.JOINED) [, , this.#room, , this.#version] = decode(message);
    else if (type === RECEIVE.SYNC_POINT) this.emit("ready");
    else if (type === RECEIVE.ERROR) this.emit("refused", decode(message)[5]);
    else if (type === RECEIVE.ACK) {
      const [, , level, number] = decode(message);
      if (level >= 1) this.durable = Math.max(this.durable, number);
      if (level >= 2) this.replicated = Math.max(this.replicated, number);
    }
  }

  type(key) {
    const delta = [this.typed > 0 ? INSERT : INSERT_AT_ROOT, ...this.agent, ...varint(this.typed), ...Buffer.from(key)];
    this.#send(SEND.DELTA, this.#room, ++this.typed, Buffer.from(delta));
  }

  moveCaret() {
    this.#send(SEND.PRESENCE, this.#room, Buffer.from(presenceAt(this.#moves++)));
  }

  /** Returns how many keys of an agent the node had when this editor joined. */
  countKeysOf(agent) {
    const at = Buffer.from(this.#version).indexOf(agent);
    return at < 0 ? 0 : readVarint(this.#version, at + agent.length);
  }
}

// See y-protocols, and the update format of Yjs.
const [SYNC, AWARENESS, AUTH] = [0, 1, 2];
const [STEP_1, STEP_2, UPDATE] = [0, 1, 2];
const DENIED = 1;
const STRING = 4;
const HAS_ORIGIN = 0x80;

export class HocuspocusEditor extends EventEmitter {
  #socket;
  #head;
  #client = varint(randomBytes(4).readUInt32LE());
  #clock = 0;
  #moves = 0;

  constructor(browser, { document, token }) {
    super();
    this.#head = sized(document);
    this.#socket = browser.openSocket([])
      .on("open", () => {
        this.#send(AUTH, 0, ...sized(token), ...sized("4.7.0"));
        this.#send(SYNC, STEP_1, ...sized([0]));
      })
      .on("message", (message) => this.#receive(message))
      .on("close", () => this.emit("close"));
  }

  #send(...bytes) {
    this.#socket.send(Buffer.from([...this.#head, ...bytes]));
  }

  #receive(message) {
    const [type, step] = message.subarray(this.#head.length);
    if (type === AUTH && step === DENIED) this.emit("refused", "forbidden");
    else if (type === SYNC && step === STEP_1) this.#send(SYNC, STEP_2, ...sized([0, 0]));
    else if (type === SYNC) this.emit(step === STEP_2 ? "ready" : "edit", message);
  }

  type(key) {
    const place = this.#clock > 0
      ? [STRING | HAS_ORIGIN, ...this.#client, ...varint(this.#clock - 1)]
      : [STRING, 1, ...sized("typed")];
    this.#send(SYNC, UPDATE, ...sized([1, 1, ...this.#client, ...varint(this.#clock), ...place, ...sized(key), 0]));
    this.#clock += key.length;
  }

  moveCaret() {
    this.#send(AWARENESS, ...sized([1, ...this.#client, ...varint(++this.#moves), ...sized(presenceAt(this.#moves))]));
  }
}
