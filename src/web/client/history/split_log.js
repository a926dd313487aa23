// SPDX-License-Identifier: MIT
// Splits a document's log into phrases: what one person wrote and deleted in one go, up to the end of a word. No phrase
// depends on a later one, so the state after any phrase is a valid version that shows whole words. This also records
// where each word starts, for word_lifetimes.js.
//
//     log       "The tide" by Ada   " is out." by Ada   3 deleted by Ben   "far" by Ben
//     phrases    The| tide|          is| out.|          ooofar|
//
// The log does not say where one edit ends and the next begins. So a phrase is `torn` unless an edit is known to have
// ended with it: it was typed, or nothing more arrived in that second, or the next run cannot belong to the same edit.

/**
 * @typedef {{ agent: bigint, next: number, second: number, atoms: number, deleted: number, end: number,
 *   began: { second: number, lamport: number }, slips: number, formats: number, late?: boolean,
 *   torn?: boolean }} Phrase
 */

/** Where a phrase ends: anywhere, after a word, or after a sentence (also a line, or a jump to another place). */
export const CUT = 0;
export const WORD = 1;
export const SENTENCE = 2;
/** The time of edits for which no node has reported one. */
export const LATER = 2 ** 50;

const PAUSE_S = 60; // a pause this long ends a phrase, even inside a word
const TYPED_S = 5; // typical typing speed, in characters per second
const LONG = 1000; // a phrase ends after this many characters without a word boundary
const WORDS = 4; // a phrase that ends at a mere word boundary must be this many times longer
/** Before a deletion of more characters than this, a phrase ends, so that the earlier text can be seen. */
export const MUCH = 12;
/** More atoms than this in one second were not typed: they arrived at once. */
export const TYPED_ATOMS = 40;
const RUN_BYTES = 4096; // a shorter run was not split for its size
const ROOT = 0n;

/**
 * Whether an agent is one of those that write a document's first content, all in one edit.
 * @param {bigint} agent
 */
export const isReserved = (agent) => agent >> 63n === 1n;

/** Kinds of runs. */
export const INSERT = 0;
export const DELETE = 1;
export const UNDELETE = 2;
export const NOTES = 3;

/**
 * Yields the runs of a log as { agent, seq, other, from, to, kind, backward, atoms, lamport, at, size }. A run refers
 * to the atoms `from` to `to` of the agent `other`, and its text is `size` bytes at `at`. The same object is reused for
 * every run.
 * @param {Uint8Array} log of the complete core: doc_runs
 */
export function* runsOf(log) {
  const data = new DataView(log.buffer, log.byteOffset, log.byteLength);
  const run = {
    agent: 0n,
    seq: 0,
    other: 0n,
    from: 0,
    to: 0,
    kind: 0,
    backward: false,
    atoms: 0,
    lamport: 0,
    at: 0,
    size: 0,
  };
  // Seqs are below 2^32, as Lamport times are.
  const u32 = (index) => data.getUint32(index, true);
  for (let start = 0; start < log.length; start = run.at + run.size) {
    const target = u32(start + 24);
    run.agent = data.getBigUint64(start, true);
    run.seq = u32(start + 8);
    run.other = data.getBigUint64(start + 16, true);
    run.kind = u32(start + 32);
    run.backward = u32(start + 36) !== 0;
    run.atoms = u32(start + 40);
    run.size = u32(start + 44);
    run.lamport = u32(start + 48);
    run.at = start + 56;
    const more = run.kind === INSERT ? 0 : run.atoms - 1;
    run.from = run.backward ? target - more : target; // backspacing
    run.to = run.backward ? target : target + more;
    yield run;
  }
}

/** The length of a pause: the `seconds` between two arrivals, minus the time that it took to type `atoms`. */
export const pauseOf = (seconds, atoms) => seconds - atoms / TYPED_S;

// Kinds of characters. ALONE is for scripts that put no spaces between words.
const LETTER = 0;
const SIGN = 1;
const STOP = 2;
const FULL_STOP = 3;
const SPACE = 4;
const LINE = 5;
const ALONE = 6;
/** @type {[kind: number, pattern: RegExp][]} */
const KINDS = [
  [LINE, /[\n\r\u2028\u2029]/],
  [SPACE, /\s/],
  [STOP, /[.!?…]/],
  [FULL_STOP, /[。！？｡]/],
  [LETTER, /\p{M}/u],
  [ALONE, /[\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmr}\p{sc=Mymr}]/u],
  [SIGN, /[\p{P}\p{S}]/u],
];
const lookUp = (point) => KINDS.find(([, fits]) => fits.test(String.fromCodePoint(point)))?.[0] ?? LETTER;
const ascii = Uint8Array.from({ length: 128 }, (_, point) => lookUp(point));
const others = new Map();

function kindOf(point) {
  if (point < 128) return ascii[point];
  if (!others.has(point)) others.set(point, lookUp(point));
  return others.get(point);
}

// Rates the gap between two consecutively typed characters as a place to end a phrase.
function endBetween(last, next) {
  if (next === LINE) return last === LINE ? CUT : SENTENCE;
  if (next === SPACE && last === STOP) return SENTENCE;
  if (next === SPACE) return last === SPACE || last === LINE ? CUT : WORD;
  if (last === FULL_STOP) return next === LETTER || next === ALONE ? SENTENCE : CUT;
  return next === ALONE ? WORD : CUT;
}

// One agent, and the state of the phrase that is being built for it.
class Author {
  /** @type {bigint} */
  id;
  /** @type {[next: number, second: number][]} */
  marks; // [next, second] for each arrival, as a node reports them
  mark = 0;
  /** @type {number[]} */
  cuts;
  cut = 0;
  /** @type {Phrase[]} */
  phrases = [];
  second = 0; // of the last phrase; the next cannot be earlier
  begin = 0; // seqs of the current phrase
  next = 0;
  deleted = 0; // atoms that it deleted
  silent = 0; // its atoms that change neither text nor formatting
  formats = 0; // its atoms that change formatting
  run = { seq: 0, lamport: 0, silent: false, formats: false }; // the run being read
  began = { second: 0, lamport: 0 }; // of the phrase's first atom that changes the text
  slips = { second: 0, count: 0, most: 0 }; // typos that were deleted right away; most: in any one second
  /** @type {number[]} */
  words = []; // seqs at which words start
  inWord = false;
  last = LINE; // the kind of character that was written last
  place = { agent: ROOT, from: 0, to: 0 }; // the atoms last written or referred to
  previous = { lamport: 0, written: 0 }; // of the run before: the Lamport time after it, and the bytes it inserted
  /** @type {Set<number>} seqs at which an edit is known to begin */
  edits = new Set();
  /** @type {Set<number>} seqs that look like a press of Enter or Backspace after typing */
  keys = new Set();
  /** @type {number[]} seqs at which a run of formatting begins */
  formatted = [];

  /**
   * @param {bigint} id
   * @param {[next: number, second: number][]} marks
   * @param {number[]} cuts seqs at which a phrase must end
   */
  constructor(id, marks, cuts) {
    this.id = id;
    this.marks = marks;
    const pauses = marks
      .filter(([next, second], index) => {
        if (index + 1 === marks.length) return false;
        const [following, later] = marks[index + 1];
        const atoms = Math.max(following - next, next - (marks[index - 1]?.[0] ?? 0));
        return atoms > TYPED_ATOMS || pauseOf(later - second, following - next) > PAUSE_S;
      })
      .map(([next]) => next);
    this.cuts = [...pauses, ...cuts].sort((a, b) => a - b);
    this.edits = new Set(cuts);
  }

  // Records whether a run begins a new edit. It does if its author has received something since the last one. A name,
  // a label or a comment is an edit by itself.
  noteEdit({ seq, lamport, kind, atoms, other, to, size }, firstByte) {
    const { previous } = this;
    const follows = previous.written > 0 && previous.written < RUN_BYTES && other === this.id && to === seq - 1;
    if (follows && (kind === DELETE || firstByte === 10)) this.keys.add(seq);
    if (lamport > previous.lamport || kind > NOTES) this.edits.add(seq);
    if (kind > NOTES) this.edits.add(seq + atoms);
    if (this.run.formats) this.formatted.push(seq);
    this.previous = { lamport: lamport + atoms, written: kind === INSERT ? size : 0 };
  }

  // Marks the phrases that may end inside an edit. An edit of rich text inserts line by line, and formats last.
  markTorn() {
    const { marks, formatted } = this;
    let mark = 0;
    let format = 0;
    for (const phrase of this.phrases.filter(({ atoms }) => atoms > 0).slice(0, -1)) {
      while (mark < marks.length && marks[mark][0] < phrase.next) mark++;
      while (formatted[format] < phrase.next) format++;
      const begin = marks[mark - 1]?.[0] ?? 0;
      const end = marks[mark]?.[0] ?? this.next;
      const looksTyped = (end - begin <= TYPED_ATOMS && !isReserved(this.id)) || this.keys.has(phrase.next);
      const isTyped = looksTyped && !(formatted[format] < end);
      phrase.torn = phrase.next < end && !isTyped && !this.edits.has(phrase.next);
    }
  }

  secondOf(seq) {
    while (this.mark < this.marks.length && this.marks[this.mark][0] <= seq) this.mark++;
    return this.marks[this.mark]?.[1] ?? LATER;
  }

  // Whether an operation on these atoms continues at the place of the previous one.
  stays(agent, from, to) {
    const { place } = this;
    return agent === place.agent && from <= place.to + 1 && to >= place.from - 1;
  }
}

class Phrases {
  times;
  cuts;
  least;
  authors = new Map();
  /** @type {Phrase[]} */
  all = [];

  constructor(times, cuts, least) {
    this.times = times;
    this.cuts = cuts;
    this.least = least;
  }

  author(id) {
    if (!this.authors.has(id)) this.authors.set(id, new Author(id, this.times.get(id) ?? [], this.cuts.get(id) ?? []));
    return this.authors.get(id);
  }

  // Extends an author's phrase up to a seq, and ends it at any cuts on the way.
  reach(author, next) {
    for (; author.cuts[author.cut] < next; author.cut++) {
      this.extend(author, author.cuts[author.cut]);
      this.end(author, SENTENCE);
    }
    this.extend(author, next);
  }

  extend(author, next) {
    const { run, begin } = author;
    if (author.next === begin + author.silent)
      author.began = { second: author.secondOf(author.next), lamport: run.lamport + author.next - run.seq };
    if (run.silent) author.silent += next - author.next;
    if (run.formats) author.formats += next - author.next;
    author.next = next;
  }

  // If the phrase has already ended because another author's edit depends on it, this only updates how it ends.
  end(author, end) {
    const { next, begin, deleted, silent, began, slips } = author;
    if (next === begin) {
      if (author.phrases.length > 0) author.phrases.at(-1).end = Math.max(author.phrases.at(-1).end, end);
      return;
    }
    author.second = Math.max(author.second, author.secondOf(next - 1));
    const phrase = {
      agent: author.id,
      next,
      second: author.second,
      atoms: next - begin - silent,
      deleted,
      end,
      began,
      slips: slips.most,
      formats: author.formats,
    };
    author.phrases.push(phrase);
    this.all.push(phrase);
    author.begin = next;
    author.deleted = author.silent = author.formats = slips.most = 0;
  }

  // Whether the phrase would be long enough if it ended before `seq`.
  isEnough(author, seq, end) {
    const atoms = seq - author.begin;
    return (
      atoms === 0 || atoms >= LONG + this.least || (end !== CUT && atoms >= (end === WORD ? WORDS : 1) * this.least)
    );
  }

  // Records that an author's next operation refers to these atoms.
  name(author, agent, from, to) {
    const stays = author.stays(agent, from, to);
    const ended = author.next === author.begin;
    if ((ended && from !== author.place.to) || (!stays && this.isEnough(author, author.next, SENTENCE)))
      this.end(author, SENTENCE);
    if (!stays) {
      author.last = LINE;
      author.inWord = false;
    }
    author.place = { agent, from, to };
    if (agent !== ROOT && agent !== author.id) this.dependOn(author, this.author(agent), to);
  }

  // An edit that depends on another author's atom cannot be earlier than that atom.
  dependOn(author, other, seq) {
    if (seq >= other.begin) this.end(other, CUT);
    if (other.second <= author.second) return;
    let from = 0;
    let to = other.phrases.length - 1;
    while (from < to) {
      const middle = (from + to) >> 1;
      if (other.phrases[middle].next > seq) to = middle;
      else from = middle + 1;
    }
    author.second = Math.max(author.second, other.phrases[from].second);
  }

  slip(author, seq) {
    const { slips } = author;
    const second = author.secondOf(seq);
    slips.count = second === slips.second ? slips.count + 1 : 1;
    slips.second = second;
    slips.most = Math.max(slips.most, slips.count);
  }

  write(author, seq, bytes, from, to) {
    let at = seq;
    let { last } = author;
    for (let index = from; index < to; at++) {
      let point = bytes[index++];
      if (point >= 0xc0) {
        point &= 0xff >> Math.clz32(~point << 24); // without the leading ones, which give the length
        while (index < to && (bytes[index] & 0xc0) === 0x80) point = (point << 6) | (bytes[index++] & 0x3f);
      }
      const next = kindOf(point);
      const end = endBetween(last, next);
      if (this.isEnough(author, at, end)) {
        this.reach(author, at);
        this.end(author, end);
      }
      if (next === ALONE || (next === LETTER && !author.inWord)) author.words.push(at);
      if (next === LETTER) author.inWord = true;
      else if (next === SPACE || next === LINE || next === ALONE) author.inWord = false;
      last = next;
    }
    author.last = last;
  }

  // A phrase always ends before a large deletion.
  delete(author, { other, from, atoms }) {
    if (atoms > MUCH) this.end(author, SENTENCE);
    author.deleted += atoms;
    if (other === author.id && author.words.at(-1) >= from) author.inWord = false;
  }
}

/**
 * @param {Uint8Array} log of the complete core: doc_runs
 * @param {Map<bigint, [next: number, second: number][]>} times when operations arrived
 * @param {Map<bigint, number[]>} cuts seqs of agents before which a phrase ends
 * @param {number} least the preferred minimum number of atoms in a phrase
 * @returns {{ all: Phrase[], authors: Map<bigint, { words: number[] }> }}
 */
export function phrasesOf(log, times, cuts, least) {
  const phrases = new Phrases(times, cuts, least);
  for (const run of runsOf(log)) {
    const author = phrases.author(run.agent);
    const { seq, kind, atoms, other, from, to, at, size } = run;
    // Notes begin with the list of what they refer to. If that is only the root, they set data such as the title.
    const formats = kind === NOTES && !(log[at] === 1 && log[at + 1] === 0);
    author.run = { seq, lamport: run.lamport, silent: kind > UNDELETE && !formats, formats };
    author.noteEdit(run, log[at]);
    if (kind <= UNDELETE) {
      const { place } = author;
      const slips = other === author.id && to === place.to && (run.backward || atoms === 1);
      phrases.name(author, other, from, to);
      if (kind === INSERT) {
        phrases.write(author, seq, log, at, at + size);
        author.place = { agent: author.id, from: seq, to: seq + atoms - 1 };
      }
      if (kind === DELETE) {
        phrases.delete(author, run);
        if (slips) phrases.slip(author, seq);
      }
    }
    phrases.reach(author, seq + atoms);
    if (isReserved(run.agent)) phrases.end(author, SENTENCE); // it has no other run
  }
  for (const author of phrases.authors.values()) {
    phrases.end(author, SENTENCE);
    author.markTorn();
  }
  return phrases;
}
