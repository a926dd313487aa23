// SPDX-License-Identifier: MIT
// Completes the merges that take an edit, because the text can only be where it was inserted.
//
//     two people moved the same text               the older copy is moved onto the newer one
//     text was deleted while it was moved          its copy is deleted; so is the second copy of two movers
//     text was typed into text that was moved      it is moved into the copy
//     text was formatted while it was moved        its copy is formatted, by the mover
//     a move was undone                            the copy counts as moved back
//     a replacement was accepted and rejected      the new text is undeleted
//
// Whoever made the late edit does this as soon as they learn of the move. They may have left by then, so the mover
// looks once more, a moment after a node has the move. If both do it, the first rule removes the double.
// docs/reference/rich-text-model.md has the notes.
import { holdLater } from "../emitter.js";
import { idAfter, joinMoves } from "./moves.js";

/** @import { Move, RecordedMove, RichDocument, Run } from "../../core/rich.js" */
/** @import { Notes, RichHost } from "./notes.js" */
/** @import { WeftDocument } from "../types.js" */

export const SECOND_LOOK_MS = 2100; // long enough for an author who is online to go first
const UNDOABLE_MOVES_MAX = 64;
const FORMAT_KEY = /^([^$]|\$(type|shape|marks)$)/;
const REJECTED = "$rejected/";
const REJECTED_RUNS_MAX = 400; // so that they fit into one value
/** @type {Set<unknown>} */
const TABLE_SHAPES = new Set(["table", "row", "cell"]);

const agentOf = (id) => id.slice(0, id.indexOf("."));
const seqOf = (id) => Number(id.slice(id.indexOf(".") + 1));
const isRun = (run) => /^[0-9a-f]{1,16}\.\d{1,9}$/.test(run?.first) && Number.isInteger(run.length) && run.length > 0;
const isNewer = (a, b) =>
  a.lamport === b.lamport ? BigInt(`0x${agentOf(a.note)}`) > BigInt(`0x${agentOf(b.note)}`) : a.lamport > b.lamport;

// The offsets in run `a` of the elements that run `b` has too.
function sharedOffsets(a, b) {
  if (agentOf(a.first) !== agentOf(b.first)) return [];
  const shift = seqOf(b.first) - seqOf(a.first);
  const from = Math.max(0, shift);
  return Array.from({ length: Math.max(0, Math.min(a.length, shift + b.length) - from) }, (_, i) => from + i);
}

const contains = (runs, id) => runs.some((run) => sharedOffsets(run, { first: id, length: 1 }).length > 0);

/**
 * Groups runs into moves. The notes of one move have consecutive ids. The newest move comes first, because it may have
 * taken late text out of an older one, and what was typed into that text must follow it.
 * @param {Map<string, RecordedMove>} runs by their notes
 */
function groupRuns(runs) {
  /** @type {RecordedMove[][]} */
  const moves = [];
  for (const { note } of runs.values()) {
    if (runs.has(idAfter(note, -1))) continue;
    const move = [];
    for (let run; (run = runs.get(idAfter(note, move.length)));) move.push(run);
    moves.push(move);
  }
  return moves.sort(([a], [b]) => (isNewer(a, b) ? -1 : 1));
}

export class Merges {
  #document;
  #host;
  #notes;
  /** @type {Set<string>} */
  #own = new Set(); // the agents that have edited on this device, as far as this page knows
  /** @type {Map<string, RecordedMove>} */
  #runs = new Map(); // those near the moves that have arrived, by their notes
  /** @type {Set<string>} */
  #subjects = new Set(); // deleted elements whose values have changed
  /** @type {Map<string, RecordedMove>} */
  #ownRuns = new Map(); // the user's own, near the formatting that has arrived
  /** @type {Map<string, number>} */
  #arrived = new Map(); // that formatting: how many notes have a mark's id, or an element as their subject
  /** @type {Move[][]} */
  #undoable = []; // the user's latest moves

  /**
   * @param {WeftDocument} document
   * @param {RichHost} host
   * @param {Notes} notes
   */
  constructor(document, host, notes) {
    this.#document = document;
    this.#host = host;
    this.#notes = notes;
    this.#addEditors();
    document.on("rich", () => this.#settle()); // before any editor shows the change
    document.on("change", ({ origin }) => {
      if (origin !== "remote") this.#own.add(notes.agent);
      if (origin === "undo") this.#reverseUndoneMoves();
    });
  }

  /**
   * Whether an element was written on this device.
   * @param {string} id
   */
  isOwn(id) {
    return this.#own.has(agentOf(id));
  }

  #addEditors() {
    for (const agent of this.#host.editors()) this.#own.add(agent.toString(16));
  }

  /** @param {ReturnType<RichDocument["changes"]>} changes what notes have just changed; may be none */
  changed(changes) {
    const matters = ({ kind, id, from, to }) =>
      kind === "move" || (kind === "element" && from === to) || (kind === "marks" && !this.isOwn(id));
    const found = changes.filter(matters);
    if (found.length > 0) this.#addEditors();
    if (this.#own.size === 0) return;
    const searched = new Set();
    for (const { kind, id, from, to } of found) {
      if (kind === "element") this.#subjects.add(id);
      if (kind !== "move") this.#arrived.set(id, (this.#arrived.get(id) ?? 0) + 1);
      const place = `${kind === "move"} ${from} ${to}`;
      for (const run of searched.has(place) ? [] : this.#notes.core.moves(from, to)) {
        if (kind === "move") this.#runs.set(run.note, run);
        else if (this.isOwn(run.note)) this.#ownRuns.set(run.note, run);
      }
      searched.add(place);
    }
  }

  /** Forgets everything, because ids mean something else after a renewal. */
  reset() {
    this.#clear();
    this.#undoable = [];
  }

  #clear() {
    for (const collected of [this.#runs, this.#subjects, this.#ownRuns, this.#arrived]) collected.clear();
  }

  // Makes `call` an edit that undo skips.
  #edit(call) {
    this.#document.undo.ignore(() => this.#notes.edit(call));
  }

  #settle() {
    if (this.#runs.size + this.#arrived.size === 0) return;
    const [moves, ownMoves] = [this.#runs, this.#ownRuns].map(groupRuns);
    const subjects = [...this.#subjects];
    const arrived = new Map(this.#arrived);
    this.#clear();
    if (!this.#host.mayWrite()) return;
    for (const subject of subjects) this.#settleDecision(subject);
    for (const move of ownMoves) if (move.every((run) => this.#isMoved(run))) this.#carryFormatting(move, arrived);
    for (const move of moves) this.#settleMove(move, moves, false);
  }

  // ------------------------------------------------------------------------------------------------------- decisions

  /**
   * Records, during Notes.edit(), that the new text of a replacement is accepted, or is about to be deleted.
   * @param {Run[]} runs that text
   * @param {boolean} accepted
   */
  decided(runs, accepted) {
    const rejection = { [REJECTED + this.#notes.agent]: runs.slice(0, REJECTED_RUNS_MAX) };
    this.#notes.set(runs[0].first, accepted ? { $accepted: true } : rejection);
  }

  #settleDecision(subject) {
    const values = this.#notes.values(subject);
    if (values.$accepted !== true) return;
    for (const [key, runs] of Object.entries(values)) {
      if (!key.startsWith(REJECTED) || !Array.isArray(runs)) continue;
      this.#edit(() => {
        this.#undelete(runs.filter(isRun), key.slice(REJECTED.length));
        this.#notes.set(subject, { [key]: undefined });
      });
    }
  }

  /**
   * Cancels one agent's deletes of some elements.
   * @param {Run[]} runs
   * @param {string} agent
   */
  #undelete(runs, agent) {
    for (const deleted of this.#notes.core.deletes(runs)) {
      if (agentOf(deleted.atom) !== agent) continue;
      for (const offsets of runs.map((run) => sharedOffsets(deleted, run)).filter(({ length }) => length > 0)) {
        const offset = deleted.backward ? deleted.length - offsets[0] - offsets.length : offsets[0];
        this.#host.edit(() =>
          this.#notes.core.undelete(BigInt(`0x${this.#notes.agent}`), idAfter(deleted.atom, offset), offsets.length),
        );
      }
    }
  }

  // ----------------------------------------------------------------------------------------------------------- moves

  /**
   * Call this when the user has moved something.
   * @param {Move[]} runs
   */
  moved(runs) {
    const { core } = this.#notes;
    const look = () => {
      const document = this.#document;
      if (document.destroyed || this.#notes.core !== core || !this.#host.mayWrite()) return;
      if (document.pending.count > 0 || document.loading) return void holdLater(SECOND_LOOK_MS, look);
      // Late text may have come between the ends of a run, and another move may have taken only what follows that.
      const ranges = new Map(
        runs.map((run) => [core.indexOf(run.first), core.indexOf(idAfter(run.first, run.length - 1))]),
      );
      const near = [...ranges].flatMap(([from, to]) => core.moves(from, to));
      const moves = groupRuns(new Map(near.map((run) => [run.note, run])));
      for (const move of moves) if (this.isOwn(move[0].note)) this.#settleMove(move, moves, true);
    };
    holdLater(SECOND_LOOK_MS, look);
    this.#undoable = [...this.#undoable.slice(1 - UNDOABLE_MOVES_MAX), runs];
  }

  // Undoing a move deletes the copy. What others have done to the copy must go back to the original.
  #reverseUndoneMoves() {
    for (const runs of this.#undoable) {
      const reverse = runs.map((run) => ({ ...run, first: run.copy, copy: run.first }));
      if (runs.every((run) => this.#isMoved(run)) || !reverse.every((run) => this.#isMoved(run))) continue;
      this.#undoable = this.#undoable.filter((other) => other !== runs);
      this.#edit(() => reverse.forEach((run) => this.#notes.move(run)));
      this.moved(reverse);
    }
  }

  // The index behind an element.
  #indexAfter(id) {
    const { core } = this.#notes;
    const index = core.indexOf(id);
    return core.isVisible(id) ? index + core.charAt(index).length : index;
  }

  /**
   * Repeats other people's notes on the copy. They have arrived after the move, so the copy lacks them.
   * @param {RecordedMove[]} move
   * @param {Map<string, number>} arrived see #arrived
   */
  #carryFormatting(move, arrived) {
    const notes = this.#notes;
    const { core } = notes;
    const take = (key) => {
      const count = arrived.get(key) ?? 0;
      arrived.set(key, count - 1);
      return count > 0;
    };
    const late = core
      .notesOn(move)
      .reverse()
      .filter(
        ({ id, first, last }) => [first, last ?? first].some((end) => contains(move, end)) && take(last ? id : first),
      )
      .filter(({ id, values }) => !this.isOwn(id) && Object.keys(values).some((key) => FORMAT_KEY.test(key)));
    const { copy, length } = move[move.length - 1];
    for (const { first, isAfter, last, values } of late.reverse()) {
      const entries = Object.entries(values).filter(([key]) => FORMAT_KEY.test(key));
      const start = core.follow(contains(move, first) ? first : move[0].copy);
      this.#edit(() => {
        if (!last) return notes.set(start, Object.fromEntries(entries));
        const from = isAfter && contains(move, first) ? this.#indexAfter(start) : notes.indexOf(start);
        const to = this.#indexAfter(core.follow(contains(move, last) ? last : idAfter(copy, length - 1)));
        if (from < to) for (const [key, value] of entries) notes.mark(key, value, from, "before", to, "after");
      });
    }
  }

  /**
   * @param {RecordedMove[]} move
   * @param {RecordedMove[][]} others those near it, newest first
   * @param {boolean} forAll whether to act for other people, too
   */
  #settleMove(move, others, forAll) {
    const { core } = this.#notes;
    if (!move.every((run) => this.#isMoved(run))) return;
    const rivals = others.filter((other) => other !== move && other.every((run) => this.#isMoved(run)));
    for (const rival of rivals) this.#mergeCopies(move, rival);
    if (forAll || !this.isOwn(move[0].note)) {
      const moved = (forAll ? rivals : rivals.filter(([{ note }]) => this.isOwn(note))).flat();
      const deletes = core.deletes(move).filter(({ atom }) => this.isOwn(atom) !== forAll);
      this.#deleteCopies(move, deletes, moved);
    }
    for (let i = 0; i < move.length; i++) this.#carryLateText(move, i, forAll);
  }

  // Whether the elements of a run exist and are still deleted. Mending may have given a "\n" back.
  #isMoved({ first, length, copy }) {
    const { core } = this.#notes;
    const ends = [first, copy].flatMap((id) => [id, idAfter(id, length - 1)]);
    if (!ends.every((id) => core.isElement(id))) return false;
    return ends.slice(0, 2).every((id) => !core.isVisible(id) || this.#isNewline(id));
  }

  #isNewline(id) {
    const index = this.#notes.indexOf(id);
    return this.#notes.core.charAt(index) === "\n";
  }

  // Deletes the visible ones among some elements. Whatever else is in their lines keeps its line.
  #remove(ids) {
    const notes = this.#notes;
    const found = ids.filter((id) => notes.core.isVisible(id)).map((id) => ({ id, index: notes.indexOf(id) }));
    const ranges = [];
    for (const { id, index } of found.sort((a, b) => b.index - a.index)) {
      const character = notes.core.charAt(index);
      if (character === "\n" && notes.values(id).$type) notes.set(id, { $gone: true });
      const last = ranges.at(-1);
      if (last && last.from === index + character.length) last.from = index;
      else ranges.push({ from: index, to: index + character.length });
    }
    for (const { from, to } of ranges) this.#document.text.delete(from, to - from);
  }

  // Compares two elements or notes.
  #isNewer(a, b) {
    const [x, y] = [a, b].map((note) => ({ note, lamport: this.#notes.core.lamportOf(note) }));
    return isNewer(x, y);
  }

  // Whether two copies of an element are one by now. follow() does not see that if mending has given a "\n" back.
  #isMerged(first, copy) {
    const { core } = this.#notes;
    if (first === copy || !core.isVisible(first) || !this.#isNewline(first)) return first === copy;
    const index = core.indexOf(first);
    const leadsToCopy = (run) =>
      sharedOffsets(run, { first, length: 1 }).some((offset) => idAfter(run.copy, offset) === copy);
    return core.moves(index, index).some(leadsToCopy);
  }

  /**
   * Moves the latest copy of one move onto that of another, if it is the older one. The age of the moves would not do:
   * two clients can come to the same copies through different moves, and would each keep what the other deletes.
   * @param {RecordedMove[]} loser
   * @param {RecordedMove[]} winner
   */
  #mergeCopies(loser, winner) {
    const { core } = this.#notes;
    const pairs = loser.flatMap((run) => {
      const found = winner.flatMap((other) =>
        sharedOffsets(run, other).map((offset) => {
          const own = idAfter(run.copy, offset);
          const at = seqOf(run.first) + offset - seqOf(other.first);
          const theirs = idAfter(other.copy, at);
          const endsLine = at + 1 === other.length && other.until === "line";
          const [first, copy] = [own, theirs].map((id) => core.follow(id));
          return { source: idAfter(run.first, offset), own, theirs, first, copy, offset, endsLine };
        }),
      );
      const untilOf = (offset) => (offset + 1 < run.length ? "next" : run.until);
      return found.sort((a, b) => a.offset - b.offset).map((pair) => ({ ...pair, until: untilOf(pair.offset) }));
    });
    let open = pairs.filter(({ first, copy }) => !this.#isMerged(first, copy));
    const deleted = ["first", "copy"].filter((side) => !open.some((pair) => core.isVisible(pair[side])));
    if (deleted.length === 2) return;
    if (this.#isNewer(open[0].first, open[0].copy)) return;
    for (const side of deleted) {
      // Only the user's own deletes count. A node may have dropped this copy because there is another one.
      const deletes = core.deletes(open.map((pair) => ({ first: pair[side], length: 1 })));
      const own = deletes.filter(({ atom }) => this.isOwn(atom));
      open = open.filter((pair) => contains(own, pair[side]));
    }
    const isOurs = deleted.length > 0 || this.isOwn(loser[0].note) || this.isOwn(winner[0].note);
    if (!isOurs || open.length === 0) return;
    // What only the loser has moved is late text, if it is between the winner's elements or at the end of their line.
    const moves = open.map(({ own, first, copy, until, endsLine }, i) => {
      if (until === "next" && open[i + 1]?.first !== idAfter(first, 1) && open[i + 1]?.copy !== idAfter(copy, 1))
        until = endsLine ? loser[loser.length - 1].until : null;
      return { first, length: 1, copy, until: first === own ? until : null };
    });
    const sources = open.map(({ source }) => ({ first: source, length: 1, copy: source, until: "next" }));
    this.#edit(() => {
      // The originals must come back if the winner undoes the move. The deletes of whoever copied them last stay.
      if (agentOf(loser[0].note) !== agentOf(winner[0].note) && this.#isNewer(open[0].theirs, open[0].own))
        this.#undelete(joinMoves(sources), agentOf(loser[0].note));
      this.#remove(open.map(({ first, copy }) => (core.isVisible(first) ? first : copy)));
      for (const move of joinMoves(moves)) this.#notes.move(move);
    });
  }

  // Deletes the copies of what some deletes name, unless those were part of moving it.
  #deleteCopies(move, deletes, moved) {
    const { core } = this.#notes;
    const copies = move.flatMap((run) => {
      const spared = new Set(moved.flatMap((other) => sharedOffsets(run, other)));
      const offsets = new Set(deletes.flatMap((deleted) => sharedOffsets(run, deleted)));
      return [...offsets].filter((offset) => !spared.has(offset)).map((offset) => idAfter(run.copy, offset));
    });
    if (copies.length > 0) this.#edit(() => this.#remove(copies.map((id) => core.follow(id))));
  }

  // Where the text ends that was typed into a run of a move, or at its end.
  #endOf(move, i) {
    const notes = this.#notes;
    const { first, length, until } = move[i];
    if (until === "next" && i + 1 < move.length) return notes.indexOf(move[i + 1].first);
    const last = idAfter(first, length - 1);
    const index = this.#indexAfter(last);
    const isAtEnd = index === notes.length || notes.core.charAt(index) === "\n";
    return until === "line" && !isAtEnd ? notes.core.lineEnd(last) : index;
  }

  // Moves the text that is visible in a run to the same place in its copy.
  #carryLateText(move, i, forAll) {
    const notes = this.#notes;
    const { first, length } = move[i];
    const indexAt = (offset) => (offset < length ? notes.indexOf(idAfter(first, offset)) : this.#endOf(move, i));
    for (let offset = 0; offset < length; offset++) {
      const start = indexAt(offset);
      for (let high = length; offset + 1 < high;) {
        const middle = (offset + high) >> 1;
        if (indexAt(middle) === start) offset = middle;
        else high = middle;
      }
      const anchor = idAfter(first, offset);
      const isMended = notes.core.isVisible(anchor);
      const from = isMended ? start + 1 : start;
      const to = indexAt(offset + 1);
      if (from < to && (forAll || notes.core.runs(from, to).some((run) => this.isOwn(run.first))))
        this.#edit(() => this.#carry(move, anchor, from, to));
      const place = this.#indexAfter(anchor);
      const [line] = from < to && start > 0 ? notes.lines(place, place) : [];
      if (line?.id && line.start === line.end && contains([move[i]], line.id))
        this.#edit(() => this.#remove([line.id]));
    }
  }

  // Returns the boxes around a line of a move's copy, by the ids of those around its original.
  #findBoxes(move, { id, path }) {
    const notes = this.#notes;
    const sources = move.flatMap(({ first, length }) => Array.from({ length }, (_, i) => idAfter(first, i)));
    const original = sources.find((source) => notes.core.follow(source) === id);
    const boxes = new Map();
    let depth = path.length;
    for (let box = original && notes.values(original).$parent; box && !boxes.has(box); box = notes.values(box).$parent)
      boxes.set(box, path[--depth]);
    return boxes.set(undefined, path[depth - 1]);
  }

  // Moves the text [from, to) behind the copy of the element before it, with its marks and values.
  #carry(move, anchor, from, to) {
    const notes = this.#notes;
    const { core } = notes;
    const copy = core.follow(anchor);
    const index = this.#indexAfter(copy);
    const target = notes.lines(index, index)[0];
    const lines = notes.lines(from, to);
    const home = lines.findLast(({ start }) => start <= from);
    // If the copy's line has been deleted since, the text stays in a line of its own.
    if (copy === anchor || !target || (!core.isVisible(copy) && (!home?.id || core.follow(home.id) !== target.id)))
      return;
    const added = lines.filter(({ start }) => start > from);
    const boxes = added.length > 0 ? this.#findBoxes(move, target) : new Map();
    if (added.some(({ path }) => path.some((id) => !boxes.has(id) && TABLE_SHAPES.has(notes.values(id).$shape))))
      return;
    const text = notes.read(from, to);
    const stretches = notes.marks(from, to);
    const typed = [...text.matchAll(/[\n\ufffc]/g)].map(({ index: at }) => ({
      at,
      values: notes.values(notes.idAt(from + at)),
    }));
    for (const { path } of added) {
      const depth = path.findIndex((id) => !boxes.has(id));
      if (depth >= 0) notes.set(path[depth], { $parent: boxes.get(path[depth - 1]) });
    }
    notes.delete(from, to - from, true);
    const start = index > from ? index - text.length : index;
    notes.insert(start, text);
    for (const { at, values } of typed) {
      const isLine = text[at] === "\n" && values.$type !== undefined;
      const $parent = boxes.has(values.$parent) ? boxes.get(values.$parent) : values.$parent;
      notes.set(notes.idAt(start + at), isLine ? { ...values, $parent } : values);
    }
    for (const stretch of stretches)
      notes.setMarks(start + stretch.start - from, start + stretch.end - from, stretch.marks);
  }
}
