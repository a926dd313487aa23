// SPDX-License-Identifier: MIT
// Divides a document's history into meaningful moments: a few dozen to a few hundred, however long the history is. A
// moment ends at a pause in the writing. Otherwise it ends with a sentence, line or word, once it has enough text;
// older moments need more. Text that arrived all at once (a paste, or offline work) counts as only a few keys, so it
// does not crowd out what was typed before it. Such text has moments of its own. No moment ends inside an edit.
import { CUT, isReserved, LATER, MUCH, pauseOf, phrasesOf, TYPED_ATOMS, WORD } from "./split_log.js";
import { WordLives } from "./word_lifetimes.js";

/** @import { Phrase } from "./split_log.js" */

const MOMENTS = 200; // the maximum, not counting pauses and large deletions
const LATEST = 20; // a moment is at most 1/LATEST of what was written since
const PHRASES = 64; // roughly per moment: enough places to split at
const PAUSES = 100; // this many of the longest pauses end a moment, however little was written
const PAUSE_S = 5; // if they last at least this long
const LEAST_ATOMS = 5; // minimum size of a moment that does not end at a pause
const WORDS_ATOMS = 100; // the same, if it ends at a mere word boundary
const ARRIVED_ATOMS = 200; // the same, if it ends inside text that arrived at once
const AWAY_S = 10; // someone who has not received others' edits for so long was not connected
const SLIPS = 4; // nobody corrects this many typos in one second
const STEPS = 4096; // above this, nodes merge old time steps (docs/reference/storage-format.md, Times)

// Returns how long a pause must be to end a moment.
function longPause(pauses) {
  const longest = pauses.filter((seconds) => seconds >= PAUSE_S).sort((a, b) => b - a);
  return longest.length > PAUSES ? longest[PAUSES] + 1 : PAUSE_S;
}

// Sums up what each agent did in each second. Returns a function that finds a phrase's sum. `weight` is per atom.
function arrivalsOf(phrases) {
  const arrivals = new Map();
  const keyOf = ({ agent, second }) => `${agent} ${second}`;
  for (const phrase of phrases) {
    const arrival = arrivals.get(keyOf(phrase)) ?? { first: phrase, atoms: 0, deleted: 0, weight: 1 };
    arrival.atoms += phrase.atoms;
    arrival.deleted += phrase.deleted;
    arrival.weight = Math.min(TYPED_ATOMS / arrival.atoms, 1);
    arrivals.set(keyOf(phrase), arrival);
  }
  return (phrase) => arrivals.get(keyOf(phrase));
}

// Whether the time steps still have a resolution of one second.
function areSeconds(marks, atoms) {
  const sizes = [...marks.values()].flatMap((steps) =>
    steps.map(([next], index) => next - (steps[index - 1]?.[0] ?? 0)),
  );
  return atoms <= STEPS || sizes.sort((a, b) => a - b)[sizes.length >> 1] <= TYPED_ATOMS;
}

// Marks phrases that were sent later than they were written. Either the author had not seen much older edits by others,
// or the text has corrected typos but arrived all at once. phrases: in time order.
function markLate(phrases, arrivalOf) {
  const timed = phrases.filter(({ second }) => second !== 0 && second !== LATER);
  let seen = 0;
  let at = 0;
  for (const phrase of [...timed].sort((a, b) => a.began.second - b.began.second)) {
    const { began, slips } = phrase;
    for (; timed[at].second <= began.second - AWAY_S; at++) seen = Math.max(seen, timed[at].began.lamport);
    if (began.lamport <= seen || slips >= SLIPS) arrivalOf(phrase).late = true;
  }
  for (const phrase of phrases) phrase.late = arrivalOf(phrase).late === true;
}

// Whether a moment ends between two phrases. `since` describes the writing since the last moment: that moment's
// `second`, the atoms `written` and `deleted`, and their `weight`. share: the target weight of a moment. part: the
// target number of atoms.
function endsBetween(phrase, next, since, { share, part }, arrivalOf) {
  if (phrase.end === CUT) return false;
  const isWord = phrase.end === WORD;
  const least = isWord ? WORDS_ATOMS : LEAST_ATOMS;
  const times = isWord ? 4 : 1;
  const isSame = phrase.agent === next.agent;
  const isTogether = phrase.second === next.second;
  const coming = arrivalOf(next);
  if (isSame && isTogether && arrivalOf(phrase).atoms > TYPED_ATOMS)
    // unless it is being replaced
    return since.written >= Math.max(3 * times * part, 3 * least, ARRIVED_ATOMS, 2 * since.deleted);
  if (coming.first === next && coming.deleted > Math.max(share, MUCH) && !(isSame && phrase.deleted > 0)) return true;
  if (coming.first === next && coming.atoms >= ARRIVED_ATOMS) return since.weight >= Math.max(share, LEAST_ATOMS);
  if (isTogether) return since.second !== phrase.second && since.weight >= Math.max(times * part, times * share, least);
  return since.weight >= Math.max(times * share, least);
}

// Splits phrases, in time order, into moments. part: the target number of atoms per moment. ends: phrases that always
// end a moment.
function split(phrases, part, ends, arrivalOf) {
  const pauses = phrases.slice(1).map(({ second, atoms }, index) => pauseOf(second - phrases[index].second, atoms));
  const long = longPause(pauses);
  /** @type {Phrase[][]} */
  const moments = [];
  const weightOf = (phrase) => phrase.atoms * arrivalOf(phrase).weight;
  const weight = phrases.reduce((sum, phrase) => sum + weightOf(phrase), 0);
  let left = weight;
  /** @type {{ second: number, written: number, deleted: number, weight: number, of: Phrase[] }} */
  let since = { second: -1, written: 0, deleted: 0, weight: 0, of: [] };
  /** @type {Set<bigint>} the agents that are in the middle of an edit */
  const editing = new Set();
  for (const [index, phrase] of phrases.entries()) {
    const next = phrases[index + 1];
    const share = Math.min(weight / MOMENTS, left / LATEST);
    left -= weightOf(phrase);
    since.written += phrase.atoms;
    since.deleted += phrase.deleted;
    since.weight += weightOf(phrase);
    since.of.push(phrase);
    if (phrase.torn) editing.add(phrase.agent);
    else editing.delete(phrase.agent);
    const isInside = editing.size > 0 || (isReserved(phrase.agent) && isReserved(next?.agent ?? 0n));
    if (isInside && !ends.has(phrase)) continue;
    if (
      next !== undefined &&
      pauses[index] < long &&
      !ends.has(phrase) &&
      phrase.late === next.late &&
      !endsBetween(phrase, next, since, { share, part }, arrivalOf)
    )
      continue;
    const last = moments.at(-1);
    const isRest = since.written < LEAST_ATOMS && last?.at(-1)?.second === phrase.second;
    if (last && isRest && !ends.has(last.at(-1)) && last[0].late === phrase.late) last.push(...since.of);
    else moments.push(since.of);
    since = { second: phrase.second, written: 0, deleted: 0, weight: 0, of: [] };
  }
  return moments;
}

export class Moments {
  /** @type {Map<bigint, bigint>} */
  now;
  /**
   * Oldest first, ending with the present. Each has its time, whether it was sent late, and who wrote how much.
   * @type {{ second: number, late: boolean, formatting: boolean, news: Map<bigint, bigint> }[]}
   */
  all;
  /**
   * How many words were added and removed.
   * @type {WordLives}
   */
  words;
  /** @type {{ index: number, agent: bigint, from: bigint }[]} where each agent continues in each moment */
  #steps = [];

  /**
   * @param {Uint8Array} log from doc_runs in the complete core
   * @param {Record<string, [next: number, second: number][]>} times for all agents, as a node reports them
   * @param {Map<bigint, bigint>} now the log's version: maps each agent to its next seq
   * @param {Map<bigint, bigint>[]} named versions that must each be a moment
   */
  constructor(log, times, now, named = []) {
    const marks = new Map(Object.entries(times).map(([agent, ofAgent]) => [BigInt(`0x${agent}`), ofAgent]));
    const atoms = Number([...now.values()].reduce((sum, next) => sum + next, 0n));
    const share = atoms / MOMENTS;

    // An agent's last phrase ends anyway, and most agents of a named version have written nothing since.
    const cuts = new Map();
    for (const version of named)
      for (const [agent, next] of version)
        if (next !== now.get(agent)) cuts.set(agent, [...(cuts.get(agent) ?? []), Number(next)]);
    const { all, authors } = phrasesOf(log, marks, cuts, share / PHRASES);
    const phrases = all.filter((phrase) => phrase.atoms > 0).sort((a, b) => a.second - b.second);
    const arrivalOf = arrivalsOf(phrases);
    if (areSeconds(marks, atoms)) markLate(phrases, arrivalOf);
    const ends = new Set(
      named.map((version) => phrases.findLast(({ agent, next }) => next <= Number(version.get(agent) ?? 0))),
    );
    const moments = split(phrases, share, ends, arrivalOf);

    this.now = now;
    this.all = moments.map((of) => ({
      second: of[of.length - 1].second,
      late: of[0].late === true,
      formatting: of.every(({ atoms, formats }) => atoms === formats),
      news: new Map(of.map(({ agent, next }) => [agent, BigInt(next)])),
    }));
    const reached = new Map();
    for (const [index, { news }] of this.all.entries())
      for (const [agent, next] of news) {
        this.#steps.push({ index, agent, from: reached.get(agent) ?? 0n });
        reached.set(agent, next);
      }
    this.words = new WordLives(log, authors, moments);
  }

  /** The document's version at a moment. It can be shown, since it includes everything that its edits depend on. */
  versionAt(index) {
    if (index === this.all.length - 1) return this.now;
    return new Map(this.all.slice(0, index + 1).flatMap(({ news }) => [...news]));
  }

  /** Finds the first moment that includes a version, ignoring operations that change no text, such as labels. */
  near(version) {
    return this.#steps.findLast(({ agent, from }) => from < (version.get(agent) ?? 0n))?.index ?? 0;
  }
}
