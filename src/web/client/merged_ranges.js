// SPDX-License-Identifier: MIT
// Tracks where others wrote while this device was away. The ranges are adjusted for every later change.

const RANGES_MAX = 1000; // above this, neighbouring ranges are merged

export class Merged {
  /** @type {number} */
  since;
  /** @type {number[][]} */
  ranges = []; // [from, to), in order; they may touch
  deleted = 0; // UTF-16 units that others deleted

  /** @param {number} since in ms since 1970 */
  constructor(since) {
    this.since = since;
  }

  /**
   * Records changes to the text.
   * @param {import("./types.js").Change[]} changes
   * @param {boolean} theirs whether others made them
   */
  note(changes, theirs) {
    for (const { index, deleted, text } of changes) {
      if (theirs) this.deleted += deleted;
      this.#cut(index, index + deleted, text.length - deleted);
      if (theirs && text.length > 0) this.#add(index, index + text.length);
    }
  }

  /** { since, ranges: [{ index, length }], deleted }, or null when nothing was merged. */
  summary() {
    const { since, deleted } = this;
    const ranges = [];
    for (const [from, to] of this.ranges) {
      const last = ranges.at(-1);
      if (last !== undefined && last.index + last.length === from) last.length += to - from;
      else ranges.push({ index: from, length: to - from });
    }
    return ranges.length > 0 || deleted > 0 ? { since, ranges, deleted } : null;
  }

  // Finds the first range that ends after an index.
  #find(index) {
    let low = 0;
    let high = this.ranges.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.ranges[middle][1] <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  // Removes [from, to) from the ranges, and moves everything after it by `shift`.
  #cut(from, to, shift) {
    const first = this.#find(from);
    const kept = [];
    let behind = first;
    for (; behind < this.ranges.length && this.ranges[behind][0] < to; behind++) {
      const [start, end] = this.ranges[behind];
      if (start < from) kept.push([start, Math.min(end, from)]);
      if (end > to) kept.push([Math.max(start, to) + shift, end + shift]);
    }
    for (const range of shift === 0 ? [] : this.ranges.slice(behind)) {
      range[0] += shift;
      range[1] += shift;
    }
    this.ranges.splice(first, behind - first, ...kept);
  }

  #add(from, to) {
    const first = this.#find(from - 1);
    const whole = [from, to];
    let behind = first;
    for (; behind < this.ranges.length && this.ranges[behind][0] <= to; behind++) {
      whole[0] = Math.min(whole[0], this.ranges[behind][0]);
      whole[1] = Math.max(whole[1], this.ranges[behind][1]);
    }
    this.ranges.splice(first, behind - first, whole);
    if (this.ranges.length <= RANGES_MAX) return;
    const pairs = this.ranges.filter((_, index) => index % 2 === 0);
    this.ranges = pairs.map(([start, end], index) => [start, this.ranges[2 * index + 1]?.[1] ?? end]);
  }
}
