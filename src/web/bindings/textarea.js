// SPDX-License-Identifier: MIT
// A weft document in a plain <textarea>: const stop = bindTextarea(area, doc), after `await doc.ready`.
//
//     somebody types, pastes, composes a word   -> "input"  -\
//     a script sets the text, a form is reset   -------------+-> send -> the document -> everybody
//     somebody else writes -> the document      -> "change" ---> receive -> show -> the area
//
// We find an edit by comparing the area's text before and after it. If that is ambiguous, as among identical lines, the
// caret decides: it is after the typed text, or where something was deleted. (An area's events give the kind of input,
// but not its position.) A script that sets a range tells us the position. One that sets a shorter text most likely
// deleted at the caret, which the browser then moves to the end.
//
// While someone composes a word, the browser needs the text to stay untouched, or the word breaks apart. Others see the
// word grow, but their edits are shown only when it is done. Meanwhile, an alignment keeps both in place.
import { difference } from "../client/text_diff.js";
import { lockWhileForbidden } from "./read_only.js";
import { Alignment } from "./ime_alignment.js";
import { batchOf, positionAfter } from "./batch.js";
import { deletesDragged, ensureDragEnd } from "./drag_end.js";
import { LineEnds, shown } from "./line_ends.js";

/** @import { WeftDocument } from "../client/index.js" */

const BINDING = Symbol.for("weft.textarea"); // on an area: its binding, whichever copy of this module made it
// A word counts as done this long after the last key. Android keyboards keep composing a word until the next starts.
const PAUSE_MS = /Android/.test(globalThis.navigator?.userAgent) ? 1000 : 10000;
// Whether #afterDrop() works. Otherwise a drop only copies text that has changed.
const CORRECTS_DROPS = !/Gecko\//.test(globalThis.navigator?.userAgent);
const HALF = /[\ud800-\udfff]/gu; // of a surrogate pair; a document has none

const property = (object, name) =>
  Object.getOwnPropertyDescriptor(object, name) ?? property(Object.getPrototypeOf(object), name);

const undoOfInput = ({ inputType }) => ({ historyUndo: "undo", historyRedo: "redo" })[inputType];

function undoOfKey({ key, code, ctrlKey, metaKey, altKey, shiftKey }) {
  if (key?.length !== 1 || altKey || !(ctrlKey || metaKey)) return undefined; // autofill has no key
  const letter = (/[ -~]/.test(key) ? key : code.replace("Key", "")).toLowerCase(); // on a Cyrillic keyboard
  return letter === "y" || (letter === "z" && shiftKey) ? "redo" : { z: "undo" }[letter];
}

class Binding {
  #area;
  /** @type {WeftDocument} */
  #doc;
  /** @type {LineEnds} */
  #lines; // the document's text, as of the changes that it has reported
  /** @type {string} */
  #seen; // the area's text at the last comparison
  /** @type {Alignment} */
  #alignment; // between #seen and the text to show
  #composing = false;
  #putting = false; // we are setting the area's text
  /** @type {number | null} */
  #scripted = null; // where a script changed the text since it was last compared
  /** @type {string | null} */
  #dragged = null; // the selected text when a drag began
  /** @type {string | null} */
  #dropped = null; // the selected text at the drop, if it has changed since
  /** @type {number | undefined} */
  #pause;
  /** @type {number | undefined} */
  #timer;
  /** @type {{ undone: boolean, top: number, height: number, text: string } | null} */
  #scroll = null; // the scroll state before this turn's changes
  #stopped = false;
  /** @type {(() => void)[]} */
  #stops = [];

  constructor(area, doc) {
    area[BINDING]?.stop();
    area[BINDING] = this;
    this.#stops.push(() => delete area[BINDING]);
    this.#area = area;
    this.#doc = doc;
    this.#seen = area.value;
    this.#align();
    this.#listen();
    this.#show(null);
    this.#watchScripts();
    this.#stops.push(
      lockWhileForbidden(doc, () => {
        const { readOnly } = area;
        area.readOnly = true;
        return () => (area.readOnly = readOnly);
      }),
    );
  }

  stop() {
    try {
      this.#send();
    } finally {
      this.#stopped = true;
      clearTimeout(this.#timer);
      for (const stop of this.#stops.splice(0)) stop();
    }
  }

  // ------------------------------------------------------------------------------------------------------- listening

  #listen() {
    const area = this.#area;
    const on = (target, type, listener) => {
      const capture = target !== area;
      target.addEventListener(type, listener, capture);
      this.#stops.push(() => target.removeEventListener(type, listener, capture));
    };
    const undo = (event, name) => name !== undefined && this.#undo(event, name);
    const settle = () => {
      this.#composing = false;
      if (this.#putting) return; // Firefox ends a composition while the text is set
      this.#edited();
    };
    on(area, "compositionupdate", () => {
      this.#composing = true;
      clearTimeout(this.#pause);
      this.#pause = setTimeout(settle, PAUSE_MS);
    });
    on(area, "compositionend", settle);
    on(area, "blur", settle); // the only event if the area is removed during a composition
    on(area, "beforeinput", (event) => undo(event, undoOfInput(event)));
    on(area, "keydown", (event) => undo(event, undoOfKey(event)));
    on(area, "dragstart", (event) => this.#startDrag(event));
    on(area, "dragend", () => (this.#dragged = this.#dropped = null));
    on(area, "beforeinput", (event) => deletesDragged(event) && this.#losesByDrop && event.preventDefault());
    on(area, "drop", (event) => this.#beforeDrop(event));
    on(area, "input", ({ inputType }) => inputType === "insertFromDrop" && this.#afterDrop());
    on(area, "input", (event) => undo(event, undoOfInput(event)) || this.#edited());
    for (const root of new Set([area.ownerDocument, area.getRootNode()]))
      // a shadow root keeps the event to itself
      on(root, "reset", ({ target }) => target === area.form && settle()); // the reset happens right after this
    this.#stops.push(this.#doc.on("change", (event) => this.#receive(event)));
  }

  // Scripts set the text without an event. React overrides the property on each area for the same reason.
  #watchScripts() {
    const area = this.#area;
    const { setRangeText } = area;
    const { get, set } = property(area, "value");
    const find = () => Object.getOwnPropertyDescriptor(area, "value");
    const before = find();
    const watch = (change, place) => {
      const text = area.value;
      change();
      if (area.value === text) return;
      this.#scripted = place(area.value.length - text.length);
      this.#composing = false; // the browser gives up a composition without an event
      queueMicrotask(() => this.#edited());
    };
    const setValue = (text) => {
      const { selectionStart } = area;
      watch(
        () => set.call(area, text),
        (growth) => (growth < 0 ? selectionStart : null),
      );
    };
    const value = { get, set: setValue, configurable: true, enumerable: true };
    Object.defineProperty(area, "value", value);
    area.setRangeText = (...range) => {
      const [, start = area.selectionStart] = range;
      watch(
        () => setRangeText.apply(area, range),
        () => start,
      );
    };
    this.#stops.push(() => {
      delete area.setRangeText;
      if (find()?.set !== value.set) return; // someone else has wrapped our setter
      delete area.value;
      if (before) Object.defineProperty(area, "value", before);
    });
  }

  get #writable() {
    return this.#area.matches(":read-write"); // neither readonly nor disabled, nor in a disabled fieldset
  }

  // The browser's own undo would undo other people's edits too.
  #undo(event, name) {
    if (event.defaultPrevented || this.#ended) return false;
    event.preventDefault();
    if (event.type === "input") this.#put(this.#seen); // it could not be prevented
    if (this.#writable) this.#doc.undo[name]();
    return true;
  }

  get #selected() {
    const { value, selectionStart, selectionEnd } = this.#area;
    return value.slice(selectionStart, selectionEnd);
  }

  #startDrag(event) {
    this.#dragged = this.#selected;
    event.dataTransfer?.setData("text/plain", this.#dragged); // a browser may leave it out once a script sets any data
    ensureDragEnd(event, this.#area);
  }

  // The browser inserts what it captured when the drag began, and deletes what is selected at the drop. That would
  // delete whatever others have typed in it meanwhile.
  #beforeDrop(event) {
    if (this.#dragged === null || this.#selected === this.#dragged) return;
    if (this.#selected === "") event.preventDefault();
    else if (CORRECTS_DROPS) this.#dropped = this.#selected;
  }

  get #losesByDrop() {
    return this.#dragged !== null && this.#selected !== this.#dragged && this.#dropped === null;
  }

  // Only the browser knows where the text lands. It leaves that text selected.
  #afterDrop() {
    const area = this.#area;
    if (this.#dropped !== null && this.#selected === this.#dragged)
      area.setRangeText(this.#dropped, area.selectionStart, area.selectionEnd, "select");
  }

  // ---------------------------------------------------------------------------------------- from the area to everybody

  #edited() {
    this.#later();
    this.#send();
  }

  #send() {
    if (this.#ended || !this.#notified) return;
    const area = this.#area;
    const before = this.#seen;
    const after = area.value;
    const scripted = this.#scripted;
    this.#scripted = null;
    if (after === before || !this.#writable) return;
    const place = scripted ?? area.selectionEnd - Math.max(after.length - before.length, 0);
    const [change] = difference(before, after, place);
    change.text = change.text.replace(HALF, "\ufffd");
    const edits = this.#alignment.editedHere(change).map((edit) => this.#lines.typed(edit));
    this.#seen = after;
    try {
      this.#doc.transact(() => {
        for (const { index, deleted, text } of edits) this.#doc.text.replace(index, deleted, text);
      }, area);
    } catch (error) {
      this.#align(); // the document refused it, so the area will show the document's text
      throw error;
    }
  }

  // ----------------------------------------------------------------------------------------- from others to the area

  #receive({ changes, origin, source }) {
    if (source === this.#area) return; // #send() has done it
    const { text } = this.#lines;
    const batch = this.#lines.receivedBatch(
      batchOf(changes).flatMap((change) => {
        // trim what is unchanged
        const [part] = difference(text.slice(change.index, change.index + change.deleted), change.text);
        return part === undefined ? [] : [{ ...part, index: change.index + part.index }];
      }),
    );
    const last = batch.at(-1);
    const undone = origin === "undo" && last !== undefined;
    for (const change of [...batch].reverse()) this.#alignment.editedThere(change);
    if (this.#notified) this.#synchronize(undone ? positionAfter(batch, last.index + last.deleted, true) : null);
    else this.#later();
  }

  // Waits a moment, because the browser may still be changing the text when it reports an input.
  #later() {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#ended) return;
      if (!this.#notified) this.#align(); // edits of this area were a part of somebody else's transact()
      const half = /[\ud800-\udbff]/.test(this.#area.value[this.#area.selectionEnd - 1]); // the other half will follow
      if (!half) this.#synchronize();
    });
  }

  /**
   * @param {number | null} undone where an undo ended, which is where the caret goes. null leaves the caret in place.
   */
  #synchronize(undone = null) {
    this.#send();
    if (!this.#composing || undone !== null) this.#show(undone);
  }

  #show(undone) {
    const area = this.#area;
    const text = this.#visible;
    const changes = area.value !== text;
    if (changes) {
      const [start, end, direction] = undone === null ? this.#selection() : [undone, undone];
      this.#keepInSight(undone !== null);
      this.#put(text);
      const stays = area.selectionStart === start && area.selectionEnd === end;
      if (!stays || (start < end && area.selectionDirection !== direction))
        // Firefox scrolls to it
        area.setSelectionRange(start, end, direction);
    }
    this.#seen = text;
    this.#alignment = new Alignment();
    // React and other frameworks keep their own copy of the text, and would restore the old one.
    if (changes && this.#writable) area.dispatchEvent(new InputEvent("input", { bubbles: true, composed: true }));
  }

  // The selection, excluding what others wrote at its ends.
  #selection() {
    const { selectionStart, selectionEnd, selectionDirection } = this.#area;
    const end = this.#alignment.after(selectionEnd);
    const start = selectionStart === selectionEnd ? end : Math.min(this.#alignment.before(selectionStart), end);
    return [start, end, selectionDirection];
  }

  // Keeps lines in place on screen while others write above them, and scrolls an undone change into view. This needs a
  // layout, so it runs once for all edits that arrive together.
  #keepInSight(undone) {
    const area = this.#area;
    if (this.#scroll !== null) {
      this.#scroll.undone ||= undone;
      return;
    }
    const scroll = (this.#scroll = { undone, top: area.scrollTop, height: area.scrollHeight, text: area.value });
    queueMicrotask(() => {
      const top = this.#scrollTop(scroll);
      this.#scroll = null;
      if (area.scrollTop !== top) area.scrollTo({ top, behavior: "instant" });
    });
  }

  // Computes the area's new scroll position from its earlier state.
  #scrollTop({ undone, top, height, text }) {
    const { value, selectionEnd, clientHeight } = this.#area;
    if (undone) {
      const [lineTop, lineHeight] = this.#measure(value.slice(0, selectionEnd));
      return lineTop >= top && lineTop + lineHeight <= top + clientHeight ? top : lineTop - clientHeight / 2;
    }
    const grown = top === 0 ? 0 : this.#area.scrollHeight - height;
    const [change] = difference(text, value);
    if (grown === 0 || change === undefined) return top;
    const [lineTop] = this.#measure(value.slice(0, change.index + change.text.length));
    return lineTop - grown < top ? top + grown : top;
  }

  // Measures where a text's last line starts in the area, and roughly how high a line is. This uses a copy of the area,
  // which reports a text's height only if it overflows, so lines are added.
  #measure(text) {
    const copy = this.#area.cloneNode();
    const width = `${this.#area.offsetWidth}px`;
    copy.autofocus = false;
    Object.assign(copy.style, { position: "absolute", visibility: "hidden", boxSizing: "border-box", width });
    this.#area.after(copy);
    const lines = "\n".repeat(copy.clientHeight);
    const [high, low] = [text + lines, lines].map((each) => {
      copy.value = each;
      return copy.scrollHeight;
    });
    copy.remove();
    return [high - low, low / lines.length];
  }

  // ---------------------------------------------------------------------------------------------------------- inside

  // Once the document is destroyed, the area behaves like any other.
  get #ended() {
    return this.#stopped || this.#doc.destroyed;
  }

  // Whether the document has reported all changes. It may be edited while it is still reporting an earlier one.
  get #notified() {
    return this.#lines.text.length === this.#doc.text.length;
  }

  // The text to show. An <input> has only one line.
  get #visible() {
    const text = shown(this.#lines.text);
    return this.#area.type === "textarea" ? text : text.replaceAll("\n", " ");
  }

  // Sets the area's text. The selection stays where it can.
  #put(text) {
    const area = this.#area;
    const set = property(Object.getPrototypeOf(area), "setRangeText").value;
    this.#putting = true;
    for (const { index, deleted, text: inserted } of difference(area.value, text))
      set.call(area, inserted, index, index + deleted, "preserve");
    this.#putting = false;
  }

  #align() {
    const text = this.#doc.text.toString();
    this.#lines = new LineEnds(text);
    this.#lines.begin(text);
    this.#alignment = new Alignment();
    for (const change of difference(this.#seen, this.#visible)) this.#alignment.editedThere(change);
  }
}

/**
 * Fills the area with the document's text, and sends its edits to everyone. Returns a function that unbinds them. An
 * area has at most one binding; a new one replaces the old.
 *
 * @param {HTMLTextAreaElement | HTMLInputElement} area
 * @param {WeftDocument} doc
 * @returns {() => void}
 */
export function bindTextarea(area, doc) {
  if (doc.destroyed) return () => {}; // in React, an effect may have ended before its document was ready
  const binding = new Binding(area, doc);
  return () => binding.stop();
}
