// SPDX-License-Identifier: MIT
// Small helpers for bytes and sequences.
export function equalBytes(a, b) {
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}

// Yields each value of a generator, paired with whether it is the last.
export function* withLast(values) {
  let { value, done } = values.next();
  try {
    while (!done) {
      const next = values.next();
      yield [value, next.done];
      ({ value, done } = next);
    }
  } finally {
    values.return();
  }
}

export function bytesOfHex(text) {
  const pairs = /^([0-9a-f]{2})+$/i.test(text) ? text.match(/../g) : [];
  return Uint8Array.from(pairs, (pair) => parseInt(pair, 16));
}
