// SPDX-License-Identifier: MIT
// Binds a weft document to CodeMirror 6: two-way text sync, undo of the user's own edits only, other people's cursors.
//
//     const doc = connect(url, "notes");  await doc.ready;
//     new EditorView({ doc: doc.text.toString(), extensions: [weft(doc)], parent })
//
// The view and the document always hold the same text, except for remote edits that are held back:
//   - briefly after a key or an earlier remote edit, so that the key appears first. Everything that arrived meanwhile
//     is then shown at once, together with other people's cursors;
//   - on a line where an input method is composing, until it is done, since changing the DOM there would end it.
// Text typed meanwhile is mapped over the held edits, so that it lands in the right place.
//
//     view  -- held: edits not shown yet -->  the document as editors show it  -- ends: "\r\n" -->  the document
//
// Positions are UTF-16 units on both sides. An app's filters apply to typing only; the document's changes bypass them.
import { Annotation, ChangeSet, Compartment, EditorSelection, EditorState, Prec, Transaction } from "@codemirror/state";
import { EditorView, ViewPlugin, keymap } from "@codemirror/view";
import { mayWrite } from "./read_only.js";
import { batchOf } from "./batch.js";
import { peopleOf } from "./remote_caret.js";
import { Carets, theme } from "./codemirror_carets.js";
import { dropCurrentText } from "./codemirror_drag.js";
import { enterBehindTypist } from "./codemirror_enter_key.js";
import { LineEnds, shown } from "./line_ends.js";

/** @import { AnnotationType, Extension } from "@codemirror/state" */
/** @import { ViewUpdate } from "@codemirror/view" */
/** @import { Selection, WeftDocument } from "../client/index.js" */

/**
 * @typedef {object} WeftOptions
 * @property {boolean} [cursors] Whether others see your cursor and you see theirs. Default true.
 * @property {"above" | "beside"} [names] Where other people's names appear. "above" (the default): above their cursors,
 *   briefly, when they join, move or start typing. "beside": always visible in the margin, level with their cursors.
 *   The CSS variable `--weft-margin` sets the width of the margin.
 * @property {boolean} [undo] Whether the undo keys undo only your own edits. Default true.
 * @property {(error: unknown) => void} [failed] Called when the document rejected an edit, which was then reverted.
 * @property {number} [apart] How many ms to delay other people's edits after a key press, and between batches.
 *   Default 40.
 * @property {(doc: WeftDocument, cursor: Selection) => void} [tell] Called with your cursor whenever it moves. Default:
 *   `doc.presence.set({ cursor })`.
 */

const APART_MS = 40; // delay between a change to the view and remote edits
const HELD_MS = 100; // the longest that they wait, however fast the user types
const COMPOSED_MS = 80; // CodeMirror reads a composition up to 50 ms after it ends
const ANDROID_IDLE_MS = 1000; // Android keyboards compose whenever they are open, so hold only until typing pauses
const PATCHES_MAX = 4096; // above this, compare the texts instead
const READ_ONLY = [
  // still within reach of keys and screen readers
  EditorState.readOnly.of(true),
  EditorView.editable.of(false),
  EditorView.contentAttributes.of({ tabindex: "0" }),
];
const LONE_SURROGATE = /[\ud800-\udfff]/gu; // with the u flag, a whole pair does not match

/**
 * Marks transactions that come from the document: other people's edits, undo, and edits made elsewhere on the page.
 * @type {AnnotationType<boolean>}
 */
export const fromDocument = Annotation.define();

/** @type {WeakMap<EditorView, Binding>} */
const bindings = new WeakMap();

/**
 * Shows the edits that are held back, unless an input method is composing on their line.
 * @param {EditorView} view
 */
export function catchUp(view) {
  const binding = bindings.get(view);
  if (binding && binding.held !== null && !binding.mustHold()) binding.release(false);
}

/**
 * Where a position of the document is in the view.
 * @param {EditorView} view
 * @param {number} position
 * @returns {number}
 */
export const shownAt = (view, position) => bindings.get(view)?.places()(position) ?? position;

const lines = EditorState.create({ extensions: EditorState.lineSeparator.of("\n") });
const toText = (text) => lines.toText(text);

// The smallest change that turns one text into another, keeping their common prefix and suffix.
function difference(before, after) {
  let from = 0;
  let to = 0;
  const shorter = Math.min(before.length, after.length);
  const same = (a, b) => before.charCodeAt(a) === after.charCodeAt(b);
  while (from < shorter && same(from, from)) from++;
  while (to < shorter - from && same(before.length - 1 - to, after.length - 1 - to)) to++;
  return { from, to: before.length - to, insert: toText(after.slice(from, after.length - to)) };
}

class Binding {
  /** @type {EditorView} */
  view;
  /** @type {WeftDocument} */
  doc;
  /** @type {ConstructorParameters<typeof Binding>[2]} */
  options;
  /** @type {Carets | null} */
  carets;
  /** @type {(() => void)[]} */
  listening;
  destroyed = false;
  /** @type {EditorView["state"]["doc"]} */
  seen; // the view's text at its last update
  /** @type {ChangeSet | null} */
  held = null;
  ends = new LineEnds("");
  /** @type {number | undefined} */
  timer;
  kind = ""; // of the edits in the current undo step
  hadFocus = false;
  isLastEditRemote = false;
  refused = false; // the view has rejected the held edits, and they are retried in a moment
  comparing = true; // events are ignored: the whole text is about to be compared
  changed = -Infinity; // when the view last changed
  composed = -Infinity; // when the last composition ended
  since = 0; // when the oldest held edit arrived

  /**
   * @param {EditorView} view
   * @param {WeftDocument} doc
   * @param {Required<WeftOptions> & { android: boolean, access: Compartment }} options
   */
  constructor(view, doc, options) {
    this.view = view;
    this.doc = doc;
    this.options = options;
    this.seen = view.state.doc;
    bindings.set(view, this);
    const followAccess = () => view.dispatch({ effects: options.access.reconfigure(mayWrite(doc) ? [] : READ_ONLY) });
    this.listening = [doc.on("change", (event) => this.receive(event)), doc.on("access", followAccess)];
    this.carets = options.cursors ? new Carets(view, () => this.others(), options.names === "beside") : null;
    if (options.cursors) {
      const look = () => this.held === null && this.receive({ changes: [], origin: "remote", source: null });
      this.listening.push(
        doc.on("presence", look),
        doc.on("epoch", () => {
          this.sendCursor(); // the text may be the same, but its ids are new
          look();
        }),
      );
    }
    Promise.resolve(doc.ready).then(
      () => {
        // the view may have been given another text
        this.resync();
        if (!this.destroyed && view.state.readOnly === mayWrite(doc)) followAccess();
      },
      () => {},
    );
  }

  destroy() {
    for (const stop of this.listening) stop();
    clearTimeout(this.timer);
    this.carets?.destroy();
    this.destroyed = true;
  }

  // ------------------------------------------------------------------------------------------------- from the editor

  /** @param {ViewUpdate} update */
  update(update) {
    for (const transaction of update.transactions) {
      this.seen = transaction.newDoc;
      if (transaction.docChanged && !transaction.annotation(fromDocument)) this.send(transaction);
      else if (transaction.selection && transaction.isUserEvent("select")) this.newGroup("");
    }
    if (update.docChanged) this.carets?.follow(update.changes);
    if (update.docChanged || update.geometryChanged) this.carets?.touch();
    // Remote edits elsewhere change the cursor's index, but not the stable position that others were sent.
    const { from, to } = update.startState.selection.main;
    if (this.options.cursors && (update.selectionSet || update.focusChanged || update.changes.touchesRange(from, to)))
      this.sendCursor();
  }

  send(transaction) {
    let { changes } = transaction;
    this.changed = performance.now();
    this.newGroup(transaction.isUserEvent("delete") ? "delete" : "input");
    if (this.held?.empty) this.held = null; // cursors are drawn with the key
    try {
      this.lookAhead(transaction.startState.doc);
      if (this.held !== null) {
        const held = this.held;
        this.held = held.map(changes); // typed text stays together, and remote edits at the cursor go after it
        changes = changes.map(held, true);
      }
      const edits = this.editsOf(changes);
      this.doc.transact(
        () => edits.forEach(({ index, deleted, text }) => this.doc.text.replace(index, deleted, text)),
        this,
      );
    } catch (error) {
      // the document is right, the view is not
      this.options.failed(error);
      this.compare();
    }
  }

  // Converts changes to the shown text into edits of the document. The last comes first, so that none moves another.
  editsOf(changes) {
    const batch = [];
    changes.iterChanges((from, to, fromB, toB, inserted) => {
      const typed = inserted.toString();
      const text = shown(typed);
      if (typed !== text) this.compare(); // the app splits lines its own way
      batch.push({ index: from, deleted: to - from, text });
    });
    return (this.ends.tracking ? this.ends.typedBatch(batch) : batch).reverse();
  }

  // Whether the document has the length that we expect.
  fits(seen) {
    return this.ends.toDocument(this.held?.newLength ?? seen.length) === this.doc.text.length;
  }

  // Another listener to the document may edit the view before we get the change. Compare the texts to find what we have
  // missed.
  lookAhead(seen) {
    if (this.fits(seen)) return;
    const { text } = this.doc;
    const before = (this.held?.apply(seen) ?? seen).toString();
    const after = text.toString();
    const missed = ChangeSet.of(difference(before, shown(after)), before.length);
    this.held = this.held?.compose(missed) ?? missed;
    this.ends = new LineEnds(after);
    this.compare();
  }

  // Compares the whole text, once all listeners have had their events.
  compare() {
    if (this.comparing) return;
    this.comparing = true;
    queueMicrotask(() => this.resync());
  }

  // Starts a new undo step when the user switches between typing and deleting, or moves the cursor.
  newGroup(kind) {
    if (this.kind !== kind) this.doc.undo.stop();
    this.kind = kind;
  }

  sendCursor() {
    const { anchor, head } = this.view.state.selection.main;
    const there = (position) => this.ends.toDocument(this.held === null ? position : this.held.mapPos(position));
    this.hadFocus ||= this.view.hasFocus; // no cursor until the first focus
    if (!this.hadFocus) return;
    try {
      this.options.tell(this.doc, { anchor: there(anchor), head: there(head) });
    } catch {
      // The cursor is after text that the document refused. If this threw, the view would drop the plugin and its
      // edits.
    }
  }

  // ----------------------------------------------------------------------------------------------- from the document

  // An empty list of changes means that other people's cursors moved.
  receive({ changes: patches, origin, source }) {
    this.isLastEditRemote = origin === "remote";
    if (source === this || this.destroyed || this.comparing) return;
    const changes = this.changesOf(patches);
    if (changes === null) {
      this.resync();
      this.compare(); // the text may already include the next event
      return;
    }
    queueMicrotask(() => !this.destroyed && (this.doc.destroyed || this.fits(this.seen) || this.resync()));
    if (this.held?.empty !== false) this.since = performance.now(); // waiting cursors must not hurry an edit
    this.held = this.held === null ? changes : this.held.compose(changes);
    if (origin === "undo") this.release(this.view.hasFocus);
    else this.releaseInTime();
  }

  // Converts the document's patches into changes to the shown text. Returns null if there are too many, or if the view
  // has them already, as with its own edits inside doc.transact().
  changesOf(patches) {
    if (patches === null || patches.length > PATCHES_MAX) return null;
    const { ends, held, seen } = this;
    if (!ends.tracking && patches.some(({ text }) => text.includes("\r")))
      ends.begin((held?.apply(seen) ?? seen).toString());
    try {
      const batch = batchOf(patches);
      const changes = ends.tracking ? ends.receivedBatch(batch) : batch;
      return ChangeSet.of(
        changes.map(({ index, deleted, text }) => ({ from: index, to: index + deleted, insert: toText(text) })),
        held?.newLength ?? seen.length,
      );
    } catch {
      return null;
    }
  }

  // Shows the held edits if they are due. Otherwise checks again, at least every HELD_MS: a composition may end any
  // time.
  releaseInTime() {
    const wait = this.due - performance.now();
    if (wait <= 0) this.release(false);
    else
      this.timer ??= setTimeout(
        () => {
          this.timer = undefined;
          if (this.held !== null) this.releaseInTime();
        },
        Math.min(wait, HELD_MS),
      );
  }

  // When the held edits may be shown.
  get due() {
    if (this.held?.empty) return this.since + HELD_MS; // only cursors: they can ride along with the next edit
    if (this.mustHold()) return this.options.android ? this.changed + ANDROID_IDLE_MS : Infinity;
    return Math.max(this.composed + COMPOSED_MS, Math.min(this.changed + this.options.apart, this.since + HELD_MS));
  }

  mustHold() {
    const { state, composing } = this.view;
    if (!composing) return false;
    const line = state.doc.lineAt(state.selection.main.head);
    return Boolean(this.held?.touchesRange(line.from, line.to));
  }

  // A view rejects changes while it is updating. That is when listeners get a key, and they may edit or undo. In that
  // case, retry right afterwards.
  release(follow, again = false) {
    const changes = this.held;
    if (this.refused || changes === null) return;
    const { state } = this.view;
    const { seen } = this;
    this.held = null;
    this.changed = performance.now();
    if (changes.empty) {
      this.carets?.touch();
      return;
    }
    try {
      this.show(changes, follow);
    } catch (error) {
      if (this.view.state !== state) throw error;
      this.held = changes;
      this.seen = seen;
      if (again) throw error;
      this.refused = true;
      queueMicrotask(() => {
        this.refused = false;
        if (!this.destroyed && this.held !== null) this.release(follow, true);
      });
    }
  }

  show(changes, follow) {
    let last = 0;
    changes.iterChanges((fromA, toA, fromB, toB) => (last = toB));
    const transaction = this.view.state.update({
      changes,
      filter: false,
      annotations: [fromDocument.of(true), Transaction.remote.of(true), Transaction.addToHistory.of(false)],
      ...(follow ? { selection: EditorSelection.cursor(last), scrollIntoView: true } : {}),
    });
    this.seen = transaction.newDoc;
    this.view.dispatch(transaction);
  }

  // Sets the view's text to the document's.
  resync() {
    this.comparing = false;
    if (this.destroyed || this.doc.destroyed) return;
    const text = this.doc.text.toString();
    const before = this.seen.toString();
    const after = shown(text);
    this.ends = new LineEnds(text);
    this.held = null;
    if (before === after) return;
    this.held = ChangeSet.of(difference(before, after), before.length);
    this.release(false);
  }

  // -------------------------------------------------------------------------------------------------- others' cursors

  docViewUpdate() {
    this.carets?.touch();
  }

  // Returns a function that maps positions in the document to positions in the view.
  places() {
    const { length } = this.view.state.doc;
    const back = this.held?.invertedDesc;
    return (position) => {
      const at = this.ends.toShown(position);
      return Math.min(back ? back.mapPos(at) : at, length);
    };
  }

  // The other people who have a cursor, with positions in the view.
  others() {
    return peopleOf(this.doc, this.places());
  }
}

/**
 * Keeps a view in sync with a document. Create the view with `doc.text.toString()` as its text.
 * @param {WeftDocument} doc the result of connect(), once it is `ready`
 * @param {WeftOptions} [options]
 * @returns {Extension}
 */
export function weft(doc, options = {}) {
  const settings = {
    cursors: true,
    names: /** @type {const} */ ("above"),
    undo: true,
    failed: (error) => console.error(error),
    tell: (target, cursor) => target.presence.set({ cursor }),
    apart: APART_MS,
    android: /Android/.test(globalThis.navigator?.userAgent ?? ""),
    ...options,
    access: new Compartment(), // read-only, while the user may not write
  };
  const plugin = ViewPlugin.define((view) => new Binding(view, doc, settings), {
    eventObservers: {
      compositionend() {
        this.composed = performance.now();
      },
    },
  });
  const command = (name) => (view) => {
    if (!view.state.readOnly && view.state.facet(EditorView.editable)) doc.undo[name]();
    return true;
  };
  const extensions = [
    plugin,
    enterBehindTypist(catchUp, (view) => view.plugin(plugin)?.isLastEditRemote ?? false),
    dropCurrentText(catchUp),
    Prec.highest(settings.access.of(mayWrite(doc) ? [] : READ_ONLY)),
    // Pasted text has the line ends of its source, and may contain half a surrogate pair.
    EditorView.clipboardInputFilter.of((text) => text.replace(/\r\n?/g, "\n").replace(LONE_SURROGATE, "\ufffd")),
  ];
  if (settings.undo) {
    extensions.push(
      Prec.high(
        keymap.of([
          { key: "Mod-z", run: command("undo"), preventDefault: true },
          { key: "Mod-Shift-z", run: command("redo"), preventDefault: true },
          { key: "Mod-y", run: command("redo"), preventDefault: true },
        ]),
      ),
      Prec.high(
        EditorView.domEventHandlers({
          beforeinput(event, view) {
            const name = { historyUndo: "undo", historyRedo: "redo" }[event.inputType];
            if (!name) return false;
            event.preventDefault();
            return command(name)(view);
          },
        }),
      ),
    );
  }
  if (settings.cursors) extensions.push(theme);
  return extensions;
}
