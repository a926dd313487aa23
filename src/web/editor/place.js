// SPDX-License-Identifier: MIT
// The scroll position in a text. The first frame, the editor and the reading view share this format, so the position
// survives a switch between them: { line, below }. `line` is the first visible line, counted from 0. `below` is the
// distance of its top from the upper edge, in pixels; negative if it starts above the edge.
import { EditorView } from "@codemirror/view";

/** Finds the place in a scrolling element. elements: its lines, in order. lineOf(element, index): the line number. */
export function placeIn(scroller, elements, lineOf = (element, index) => index) {
  const edge = scroller.getBoundingClientRect().top;
  for (const [index, element] of elements.entries()) {
    const { top, bottom } = element.getBoundingClientRect();
    if (bottom > edge) return { line: lineOf(element, index), below: top - edge };
  }
  return null;
}

export function placeOf(view) {
  const edge = view.scrollDOM.getBoundingClientRect().top, block = view.lineBlockAtHeight(edge - view.documentTop);
  return { line: view.state.doc.lineAt(block.from).number - 1, below: block.top + view.documentTop - edge };
}

/** Scrolls an editor to a place. Line heights are exact only once the lines are on screen. */
export function goToPlace(view, { line, below }) {
  const { doc } = view.state, { from } = doc.line(Math.min(line + 1, doc.lines));
  view.dispatch({ effects: EditorView.scrollIntoView(from, { y: "start" }) });
  view.coordsAtPos(from); // makes the view measure the lines that it scrolled to
  const now = view.lineBlockAt(from).top + view.documentTop - view.scrollDOM.getBoundingClientRect().top;
  view.scrollDOM.scrollTop += now - below;
}
