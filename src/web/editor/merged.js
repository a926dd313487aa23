// SPDX-License-Identifier: MIT
// Marks what others wrote while the user was away, and shows a notice about it.
import { catchUp, shownAt } from "../bindings/codemirror.js";
import { notice } from "./notices.js";
import { markRanges, markedRanges } from "./view.js";
import { mergedWords } from "./words.js";

/** merged: the client's event. select(position): moves the caret there. */
export function showMerged(view, merged, select) {
  catchUp(view);
  const ranges = merged.ranges.map(({ index, length }) => {
    const [from, to] = [index, index + length].map((position) => shownAt(view, position));
    return { index: from, length: to - from, className: "merged" };
  });
  view.dispatch({ effects: markRanges(ranges) });
  let next = 0;
  const show = () => {
    const marked = markedRanges(view);
    if (marked.length > 0) select(marked[next++ % marked.length][0]);
  };
  notice("merged", mergedWords(merged), {
    actions: ranges.length > 0 ? { "Show next": show } : {},
    done: () => view.dispatch({ effects: markRanges([]) }),
  });
}
