// SPDX-License-Identifier: MIT
// The subset of msgpack (github.com/msgpack/msgpack/blob/master/spec.md) that the wire protocol needs: nil, booleans,
// unsigned integers, strings, bytes, arrays, and maps with string keys. Any input yields either a value or a
// MalformedError, and no allocation is based on a size that the input declares.
//
//   JavaScript                     msgpack
//   null, true, false              nil, bool
//   Number, BigInt                 uint, in its shortest form   (read: BigInt from 64 bits, else Number)
//   string                         str
//   Uint8Array                     bin                          (read: a view into the bytes that were given)
//   Array, Map                     array, map

export class MalformedError extends Error {
  constructor(what) {
    super(`weft: malformed message: ${what}`);
    this.name = "MalformedError";
  }
}

const DEPTH_MAX = 32; // of nested arrays and maps
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

// ------------------------------------------------------------------------------------------------------------ writing

// Encodes a number in the smallest width that fits: a tag (`tag` is that of width `least`), then the big-endian number.
function sized(tag, value, least = 0) {
  let width = least;
  while (value >= 2 ** (8 << width)) width++;
  const bytes = [tag + width - least];
  for (let left = 1 << width; left-- > 0;) bytes.push(Number(BigInt.asUintN(8, BigInt(value) >> BigInt(8 * left))));
  return bytes;
}

// Encodes a value as a list of byte arrays.
function rowsOf(value) {
  if (value === null) return [[0xc0]];
  if (typeof value === "boolean") return [[value ? 0xc3 : 0xc2]];
  if (typeof value === "number" || typeof value === "bigint")
    return [value < 0x80 ? [Number(value)] : sized(0xcc, value)];
  if (typeof value === "string") {
    const text = encoder.encode(value);
    return [text.length < 32 ? [0xa0 | text.length] : sized(0xd9, text.length), text];
  }
  if (value instanceof Uint8Array) return [sized(0xc4, value.length), value];
  return [value.length < 16 ? [0x90 | value.length] : sized(0xdc, value.length, 1), ...value.flatMap(rowsOf)];
}

/** Encodes a value. */
export function encode(value) {
  const rows = rowsOf(value);
  const bytes = new Uint8Array(rows.reduce((size, { length }) => size + length, 0));
  let at = 0;
  for (const row of rows) {
    bytes.set(row, at);
    at += row.length;
  }
  return bytes;
}

// ------------------------------------------------------------------------------------------------------------ reading

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  // Consumes `count` bytes and returns their offset.
  take(count) {
    if (count > this.bytes.length - this.at) throw new MalformedError("it ends too early");
    this.at += count;
    return this.at - count;
  }

  uint(width) {
    const bytes = this.raw(width);
    if (width < 8) return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
    return bytes.reduce((sum, byte) => sum * 256n + BigInt(byte), 0n);
  }

  text(size) {
    return decoder.decode(this.raw(size));
  }

  raw(size) {
    const at = this.take(size);
    return this.bytes.subarray(at, at + size);
  }

  array(count, depth) {
    const items = [];
    for (let left = count; left > 0; left--) items.push(this.value(depth + 1));
    return items;
  }

  map(count, depth) {
    const map = new Map();
    for (let left = count; left > 0; left--) {
      const key = this.value(depth + 1);
      map.set(key, this.value(depth + 1));
    }
    return map;
  }

  value(depth) {
    if (depth > DEPTH_MAX) throw new MalformedError("too deep");
    const tag = this.bytes[this.take(1)];
    if (tag < 0x80) return tag;
    if (tag < 0x90) return this.map(tag & 0x0f, depth);
    if (tag < 0xa0) return this.array(tag & 0x0f, depth);
    if (tag < 0xc0) return this.text(tag & 0x1f);
    switch (tag) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return this.raw(this.uint(1 << (tag - 0xc4)));
      case 0xcc:
      case 0xcd:
      case 0xce:
      case 0xcf:
        return this.uint(1 << (tag - 0xcc));
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.text(this.uint(1 << (tag - 0xd9)));
      case 0xdc:
      case 0xdd:
        return this.array(this.uint(2 << (tag - 0xdc)), depth);
      case 0xde:
      case 0xdf:
        return this.map(this.uint(2 << (tag - 0xde)), depth);
      default:
        return this.skip(tag);
    }
  }

  // No field has a negative number, a float or an extension, but a later version may add one. They decode as undefined.
  skip(tag) {
    if (tag === 0xc1) throw new MalformedError("no value");
    if (tag < 0xca) this.take(this.uint(1 << (tag - 0xc7)) + 1);
    else if (tag < 0xd0) this.take(4 << (tag - 0xca));
    else if (tag < 0xd4) this.take(1 << (tag - 0xd0));
    else if (tag < 0xe0) this.take((1 << (tag - 0xd4)) + 1);
  }
}

/** Decodes the first value and ignores any bytes after it. Throws a MalformedError. */
export function decode(bytes) {
  return new Reader(bytes).value(0);
}
