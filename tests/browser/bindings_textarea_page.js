// SPDX-License-Identifier: MIT
// The page for bindings_textarea.mjs.
import { bindTextarea } from "../../src/web/bindings/textarea.js";
import { serve } from "./support/bindings_page.js";

globalThis.bindTextarea = bindTextarea;
serve({
  textarea(doc) {
    const area = document.body.appendChild(document.createElement("textarea"));
    const stop = bindTextarea(area, doc);
    return {
      area, stop, shown: () => area.value, focus: () => area.focus(),
      select: (anchor, head = anchor) => area.setSelectionRange(Math.min(anchor, head), Math.max(anchor, head)),
      edit(from, to, insert) {
        area.setRangeText(insert, from, to, "end");
        area.dispatchEvent(new InputEvent("input"));
      },
    };
  },
});
