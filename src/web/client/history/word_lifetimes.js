// SPDX-License-Identifier: MIT
// Records the moment in which each word was written and, if it was, deleted. This makes it quick to count the words
// that any period added and removed. Words that were both written and deleted within the period are not counted.
import { DELETE, runsOf, UNDELETE } from "./split_log.js";

const NEVER = 0x7fffffff;

// The first index of an ascending list at which `get` gives `value` or more.
function firstFrom(list, value, get = (each) => each) {
  let from = 0;
  let to = list.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    if (get(list[middle]) < value) from = middle + 1;
    else to = middle;
  }
  return from;
}

class Author {
  /** @type {number[]} */
  words; // the seqs at which they start
  /** @type {number[]} */
  nexts = []; // the author's next seq after each moment in which they edited,
  /** @type {number[]} */
  moments = []; // and the index of that moment
  /** @type {{ seq: number, atoms: number, author: Author, from: number, to: number, backward: boolean }[]} */
  deletes = [];
  /** @type {Int32Array} */
  born; // for each word, the moment in which it was written,
  /** @type {Int32Array} */
  gone; // the one in which it was deleted,
  /** @type {Uint16Array} */
  deaths; // and by how many people

  /** @param {number[]} words */
  constructor(words) {
    this.words = words;
    this.born = new Int32Array(words.length);
    this.gone = new Int32Array(words.length).fill(NEVER);
    this.deaths = new Uint16Array(words.length);
  }

  momentOf(seq) {
    return this.moments[firstFrom(this.nexts, seq + 1)];
  }

  begin() {
    this.words.forEach((seq, index) => (this.born[index] = this.momentOf(seq)));
  }
}

export class WordLives {
  size;
  /** @type {Map<number, number>} */
  lives = new Map(); // (birth, death), packed into one number -> how many words
  /** @type {Map<bigint, Author>} */
  authors;

  // authors: from phrasesOf(). moments: each is a list of phrases.
  constructor(log, authors, moments) {
    this.size = moments.length;
    this.authors = new Map([...authors].map(([agent, { words }]) => [agent, new Author(words)]));
    for (const [index, phrases] of moments.entries()) {
      for (const { agent, next } of phrases) {
        const { nexts, moments: of } = this.#author(agent);
        if (of.at(-1) === index) nexts[nexts.length - 1] = next;
        else {
          nexts.push(next);
          of.push(index);
        }
      }
    }
    for (const author of this.authors.values()) author.begin();
    for (const run of runsOf(log)) {
      if (run.kind === DELETE) this.#delete(run);
      if (run.kind === UNDELETE) this.#undelete(run);
    }
    for (const { born, gone } of this.authors.values())
      for (let index = 0; index < born.length; index++) this.#lived(born[index], gone[index]);
  }

  /** Counts the words that each group of moments added and removed. groupOf: each moment's group, ascending from 0. */
  count(groupOf) {
    const counts = Array.from({ length: groupOf.at(-1) + 1 }, () => ({ added: 0, removed: 0 }));
    for (const [life, words] of this.lives) {
      const from = groupOf[Math.floor(life / (this.size + 1))];
      const to = groupOf[life % (this.size + 1)];
      if (from === to) continue;
      counts[from].added += words;
      if (to !== undefined) counts[to].removed += words;
    }
    return counts;
  }

  #author(agent) {
    const author = this.authors.get(agent);
    if (author === undefined) throw new Error("weft: the log refers to an agent that it lacks");
    return author;
  }

  #lived(born, gone) {
    if (gone <= born) return;
    const life = born * (this.size + 1) + Math.min(gone, this.size);
    this.lives.set(life, (this.lives.get(life) ?? 0) + 1);
  }

  // Calls `call` for each word of an author that starts within [from, to].
  #each(author, from, to, call) {
    const { words } = author;
    for (let index = firstFrom(words, from); index < words.length && words[index] <= to; index++)
      call(index, words[index]);
  }

  #delete({ agent, seq, atoms, other, from, to, backward }) {
    const by = this.#author(agent);
    const author = this.#author(other);
    by.deletes.push({ seq, atoms, author, from, to, backward });
    this.#each(author, from, to, (index, word) => {
      const moment = by.momentOf(seq + (backward ? to - word : word - from));
      author.gone[index] = Math.min(author.gone[index], moment);
      author.deaths[index]++;
    });
  }

  // An undelete refers to the atoms of deletes.
  #undelete({ agent, seq, other, from, to, backward }) {
    const by = this.#author(agent);
    const { deletes } = this.#author(other);
    let at = Math.max(firstFrom(deletes, from + 1, (each) => each.seq) - 1, 0);
    for (; at < deletes.length && deletes[at].seq <= to; at++) {
      const one = deletes[at];
      const first = Math.max(from, one.seq);
      const last = Math.min(to, one.seq + one.atoms - 1);
      if (last < first) continue;
      const [begin, end] = one.backward
        ? [one.to - (last - one.seq), one.to - (first - one.seq)]
        : [one.from + first - one.seq, one.from + last - one.seq];
      this.#each(one.author, begin, end, (index, word) => {
        const { born, gone, deaths } = one.author;
        const atom = one.seq + (one.backward ? one.to - word : word - one.from);
        const moment = by.momentOf(seq + (backward ? to - atom : atom - from));
        if (deaths[index] === 0 || --deaths[index] > 0) return;
        if (gone[index] < moment) {
          this.#lived(born[index], gone[index]);
          born[index] = moment;
        }
        gone[index] = NEVER;
      });
    }
  }
}
