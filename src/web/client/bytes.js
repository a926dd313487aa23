// SPDX-License-Identifier: MIT
// Small helpers for bytes and sequences.

/**
 * @param {Uint8Array} a
 * @param {Uint8Array} b
 */
export function equalBytes(a, b) {
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}

/**
 * Yields each value of a generator, paired with whether it is the last.
 * @template T
 * @param {Generator<T, void>} values
 * @returns {Generator<[value: T, isLast: boolean], void>}
 */
export function* withLast(values) {
  let current = values.next();
  try {
    while (!current.done) {
      const next = values.next();
      yield [current.value, next.done === true];
      current = next;
    }
  } finally {
    values.return();
  }
}

/** @param {string} text */
export function bytesOfHex(text) {
  const pairs = (/^([0-9a-f]{2})+$/i.test(text) && text.match(/../g)) || [];
  return Uint8Array.from(pairs, (pair) => parseInt(pair, 16));
}
