// SPDX-License-Identifier: MIT
// Makes a drop move the content as it is at that moment. ProseMirror inserts what it captured when the drag began, and
// deletes what is selected at the drop. That would delete whatever others have typed in it meanwhile.
import { NodeSelection, TextSelection } from "prosemirror-state";
import { Transform } from "prosemirror-transform";
import { deletesDragged, ensureDragEnd } from "../drag_end.js";
import { patch } from "./diff_to_steps.js";

/** @import { Node, Slice } from "prosemirror-model" */
/** @import { EditorState, Selection } from "prosemirror-state" */
/** @import { EditorView } from "prosemirror-view" */

/**
 * A drag during which the document has changed.
 * @typedef {object} Drag
 * @property {Slice} slice what was captured; it identifies the drag, because the view replaces `dragging`
 * @property {Selection} source where the slice came from, in the document of that time
 * @property {Node} doc the document that `from` and `to` refer to
 * @property {number} from
 * @property {number} to
 */

// These are heard on the whole page, because the drop may be in another editor.
const ENDING_EVENTS = ["drop", "dragstart"];

/** @type {(slice: Slice) => string} */
const textOf = ({ content }) => content.textBetween(0, content.size, "", "\ufffc");

/** @type {(view: EditorView, slice: Slice) => Slice} */
function transformCopied(view, slice) {
  view.someProp("transformCopied", (transform) => void (slice = transform(slice, view)));
  return slice;
}

/**
 * Whether the drag carries the content of its source. An application may also drag new content in, from a palette.
 * @type {(view: EditorView, drag: Drag) => boolean}
 */
const carriesSource = (view, { slice, source }) =>
  !source.empty &&
  (textOf(slice) === textOf(source.content()) || textOf(slice) === textOf(transformCopied(view, source.content())));

/**
 * Returns what has become of the source, or null if it is gone.
 * @type {(state: EditorState, drag: Drag) => Selection | null}
 */
function findSource({ doc, selection }, { source, from, to }) {
  // A node loses the selection when it is replaced, as an inline image is for a new description.
  if (source instanceof NodeSelection)
    return from < to && doc.nodeAt(from)?.type === source.node.type ? NodeSelection.create(doc, from) : null;
  if (selection.constructor !== source.constructor) return null;
  // The binding keeps a text selection on its characters, which is more exact than mapping.
  const isGone = source instanceof TextSelection ? textOf(selection.content()) === "" : from >= to;
  return isGone ? null : selection;
}

/**
 * Replaces what the view has captured, just before an editor handles the drop.
 * @type {(view: EditorView, drag: Drag, event: DragEvent) => void}
 */
function prepareDrop(view, drag, event) {
  const { dragging } = view;
  const { dataTransfer } = event;
  const target = event.composedPath().find((each) => Reflect.get(each, "classList")?.contains("ProseMirror"));
  if (!target || !dataTransfer || dragging?.slice !== drag.slice || !carriesSource(view, drag)) return;

  const source = findSource(view.state, drag);
  if (source === null) {
    view.dragging = null;
    event.preventDefault(); // editors then ignore the event
    return;
  }
  if (!source.eq(view.state.selection)) view.dispatch(view.state.tr.setSelection(source));
  const isSame = source.content().eq(drag.source.content());
  view.dragging = { slice: isSame ? drag.slice : transformCopied(view, source.content()), move: dragging.move };

  // Another editor reads the event's data, and Tiptap then deletes the selection here.
  if (isSame || target === view.dom || !view.serializeForClipboard) return;
  const { dom, text } = view.serializeForClipboard(source.content());
  const getData = dataTransfer.getData.bind(dataTransfer); // setData() does nothing during a drop
  dataTransfer.getData = (type) => ({ "text/html": dom.innerHTML, "text/plain": text })[type] ?? getData(type);
}

/** Follows the drags out of one view. */
export class DragTracker {
  /** @type {EditorView} */
  #view;
  /** @type {Document} */
  #page;
  /** @type {Drag | null} */
  #drag = null;
  /** @type {Slice | null} what was selected when the last drag began */
  #selected = null;

  /** @param {EditorView} view */
  constructor(view) {
    this.#view = view;
    this.#page = view.dom?.ownerDocument; // a view in a program has no page
    this.#page?.addEventListener("dragstart", this.#start); // after the view or a drag handle has set the data
    view.dom?.addEventListener("beforeinput", this.#beforeInput);
  }

  /**
   * Call this after each update of the view. Drag handles outside the view set `dragging` without any event in it.
   * @param {EditorState} before
   */
  update(before) {
    const { dragging, state, dom } = this.#view;
    if (!dragging || state.doc === before.doc) return;
    if (this.#drag?.slice !== dragging.slice) {
      const source = Reflect.get(dragging, "node") ?? before.selection; // a node can be dragged without being selected
      this.#drag = { slice: dragging.slice, source, doc: before.doc, from: source.from, to: source.to };
      for (const type of ENDING_EVENTS) dom.ownerDocument.addEventListener(type, this.#end, true);
    }

    const { doc, from, to } = this.#drag;
    const { mapping } = patch(new Transform(doc), state.doc);
    this.#drag = { ...this.#drag, doc: state.doc, from: mapping.map(from, 1), to: mapping.map(to, -1) };
  }

  close() {
    this.#page?.removeEventListener("dragstart", this.#start);
    this.#view.dom?.removeEventListener("beforeinput", this.#beforeInput);
    this.#forget();
  }

  #forget() {
    if (this.#drag === null) return;
    this.#drag = null;
    for (const type of ENDING_EVENTS) this.#view.dom.ownerDocument.removeEventListener(type, this.#end, true);
  }

  #start = (event) => {
    const view = this.#view;
    this.#selected = view.state.selection.content();
    if (view.dragging) ensureDragEnd(event, view.dom, () => (view.dragging = null)); // the view would wait 50 ms
  };

  #beforeInput = (event) => {
    if (deletesDragged(event) && !this.#selected?.eq(this.#view.state.selection.content())) event.preventDefault();
  };

  #end = (event) => {
    const drag = this.#drag;
    this.#forget();
    if (drag && event.type === "drop") prepareDrop(this.#view, drag, event);
  };
}
