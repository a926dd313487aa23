// SPDX-License-Identifier: MIT
// Messages between a client and a node (docs/reference/wire-protocol.md), as plain objects with a `type` and its fields
// by name.
import { decode, encode, MalformedError } from "./msgpack.js";

export const VERSION = 0;
export const FORMAT_LEVEL = 1;
export const PROTOCOL = "weft.v1";
export const EPOCH_SIZE = 24;
export const DIGEST_SIZE = 16;
const ID_SIZE = 16; // of a cluster or person
export const RECEIVED = 0; // levels that an edit can reach
export const DURABLE = 1; // and n: on n disks
/**
 * The rights, by their numbers. Number 5 is about operating nodes, and allows nothing in a document.
 * @type {import("../types.js").Access[]}
 */
export const RIGHTS = ["none", "view", "read", "write", "manage", "none", "comment", "unknown"];
export const NONE = 0;
export const READ = 2;
const WRITE = 3;
export const MANAGE = 4;
export const COMMENT = 6; // between read and write
export const UNKNOWN = 7; // never sent: no node has answered yet, and people may write meanwhile
export const mayWrite = (right) => right === WRITE || right === MANAGE || right === UNKNOWN;
export const mayComment = (right) => right === COMMENT || mayWrite(right);
export const INFLATES = 1; // flags of JOIN
export const RELATIVE = 2;
export const KNOWS_UNSAVED = 4;
export const UNSAVED = 1; // flag of JOINED and SYNC_POINT

/** Bytes as text. */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

// Checks for incoming fields: [name, reader]. Readers throw a MalformedError.
const checked = (fits) => (value) => {
  if (fits(value)) return value;
  throw new MalformedError("a field");
};
const u32 = checked((value) => typeof value === "number");
const u64 = (value) => BigInt(typeof value === "bigint" ? value : u32(value));
const bool = checked((value) => typeof value === "boolean");
const str = checked((value) => typeof value === "string");
const bin = checked((value) => value instanceof Uint8Array);
const map = checked((value) => value instanceof Map);
const list = checked(Array.isArray);
const id = (value) => hex(sized(ID_SIZE)(value));
const orNil = (read) => (value) => (value === null || value === undefined ? null : read(value));
const sized = (size) => checked((value) => bin(value).length === size);

const people = (value) =>
  list(value).map((entry) => {
    const [who, state] = list(entry);
    return { who: u64(who), state: orNil(bin)(state) };
  });

// type: [number, [field, reader], ...]; a field with `rest` takes all that follows.
const OUTGOING = {
  HELLO: [1, "version", "client", "replicas", "secret", "connection", "credentials", "level"],
  JOIN: [2, "ref", "document", "epoch", "version", "token", "flags", "baseAtoms", "baseHash"],
  LEAVE: [3, "room"],
  DELTA: [4, "room", "number", "delta"],
  PING: [5, "n"],
  SYNC: [6, "room", "version"],
  ORPHANS: [7, "ref", "document", "epoch", "delta"],
  PRESENCE: [8, "room", "state"],
  AUTH: [10, "credentials"],
};
const INCOMING = {
  65: [
    "HELLO",
    ["version", u32],
    ["node", str],
    ["incarnation", u64],
    ["heartbeatMs", u32],
    ["limits", map],
    ["cluster", orNil(id)],
    ["aliases", (value) => (orNil(list)(value) ?? []).map(id)],
    ["person", orNil(id)],
    ["personName", orNil(str)],
  ],
  66: [
    "JOINED",
    ["ref", u32],
    ["room", u32],
    ["epoch", sized(EPOCH_SIZE)],
    ["version", bin],
    ["token", bin],
    ["presence", u64],
    ["right", orNil(u32)],
    ["flags", orNil(u32)],
  ],
  67: ["DELTA", ["room", u32], ["deltas", bin, "rest"]],
  68: ["ACK", ["room", u32], ["level", u32], ["number", u32]],
  69: [
    "SYNC_POINT",
    ["room", u32],
    ["version", bin],
    ["digest", sized(DIGEST_SIZE)],
    ["receipt", orNil(bin)],
    ["token", bin],
    ["flags", orNil(u32)],
  ],
  70: ["EPOCH", ["room", u32], ["epoch", sized(EPOCH_SIZE)], ["version", bin]],
  71: [
    "ERROR",
    ["room", orNil(u32)],
    ["ref", orNil(u32)],
    ["number", orNil(u32)],
    ["code", u32],
    ["reason", str],
    ["detail", str],
    ["version", (value) => (value instanceof Uint8Array && value.length > 0 ? value : null)],
  ],
  72: ["PONG", ["n", u64]],
  73: ["RESYNC", ["room", u32]],
  74: ["MOVE", ["retryAfterMs", u32]],
  75: ["PRESENCE", ["room", u32], ["all", bool], ["entries", people]],
  76: ["RIGHTS", ["room", u32], ["right", u32]],
  77: ["COMPRESSED_DELTA", ["room", u32], ["delta", bin]],
};

/**
 * Encodes a message to a node. Trailing fields may be omitted.
 * @param {{ type: string, [field: string]: unknown }} message
 */
export function encodeMessage(message) {
  const [number, ...fields] = OUTGOING[message.type];
  return encode([number, ...fields.map((field) => message[field]).filter((value) => value !== undefined)]);
}

/**
 * Decodes a message from a node; null if its type is unknown. Throws a MalformedError.
 * @param {Uint8Array} bytes
 */
export function decodeMessage(bytes) {
  const [number, ...values] = list(decode(bytes));
  const known = INCOMING[u32(number)];
  if (known === undefined) return null;
  const [type, ...fields] = known;
  const message = { type };
  fields.forEach(([field, read, rest], index) => {
    message[field] = rest ? values.slice(index).map(read) : read(values[index]);
  });
  return message;
}

/** Whether this browser can read a COMPRESSED_DELTA. */
export const canInflate = () => globalThis.DecompressionStream !== undefined;

/** Turns a COMPRESSED_DELTA into a DELTA. Rejects if it is damaged, or expands to more than `bytesMax`. */
export async function inflateMessage({ room, delta }, bytesMax) {
  const reader = new Blob([delta]).stream().pipeThrough(new DecompressionStream("deflate")).getReader();
  const bytes = new Uint8Array(bytesMax);
  for (let size = 0; ;) {
    const { value, done } = await reader.read();
    if (done) return { type: "DELTA", room, deltas: [bytes.subarray(0, size)] };
    bytes.set(value, size);
    size += value.length;
  }
}
