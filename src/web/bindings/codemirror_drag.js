// SPDX-License-Identifier: MIT
// Makes a drop move the text as it is at that moment. CodeMirror inserts what it captured when the drag began, and
// deletes what is in that range at the drop. That would delete whatever others have typed in it meanwhile.
import { EditorView, ViewPlugin } from "@codemirror/view";
import { deletesDragged, ensureDragEnd } from "./drag_end.js";

/** @import { EditorState, Text } from "@codemirror/state" */

/** @type {(state: EditorState) => string} */
const selectedIn = (state) => state.sliceDoc(state.selection.main.from, state.selection.main.to);

/**
 * Returns the extension. It only corrects the event's text, and leaves the drop itself to CodeMirror or the app.
 * @param {(view: EditorView) => void} catchUp shows the edits that are held back
 */
export const dropCurrentText = (catchUp) =>
  ViewPlugin.define(() => ({ docAtStart: /** @type {Text | null} */ (null), dragged: "" }), {
    eventHandlers: {
      beforeinput(event, view) {
        return deletesDragged(event) && selectedIn(view.state) !== this.dragged;
      },
    },
    eventObservers: {
      dragstart(event, view) {
        this.docAtStart = view.state.doc;
        this.dragged = selectedIn(view.state);
        ensureDragEnd(event, view.contentDOM);
      },
      drop(event, view) {
        const { docAtStart } = this;
        const { dataTransfer } = event;
        this.docAtStart = null;
        // CodeMirror has no public way to get the dragged range. It is not the selection if a widget is dragged.
        const input = Reflect.get(view, "inputState");
        if (!docAtStart || !dataTransfer || !input?.draggedContent) return;
        catchUp(view);
        const { state } = view;
        if (state.doc === docAtStart) return;

        const { from, to } = input.draggedContent;
        if (from >= to) {
          input.draggedContent = null;
          event.preventDefault();
          return;
        }
        const filters = state.facet(EditorView.clipboardOutputFilter);
        const text = filters.reduce((result, filter) => filter(result, state), state.sliceDoc(from, to));
        const getData = dataTransfer.getData.bind(dataTransfer); // setData() does nothing during a drop
        dataTransfer.getData = (type) => (/^text(\/plain)?$/i.test(type) ? text : getData(type));
      },
    },
  });
