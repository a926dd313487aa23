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
      point(at) {
        Object.assign(area, { cols: 40, rows: 8 }).style.cssText = "font: 20px/24px monospace; padding: 0";
        const lines = area.value.slice(0, at).split("\n"), { x, y } = area.getBoundingClientRect();
        return [x + 12 * lines.at(-1).length + 2, y + 24 * lines.length - 12];
      },
      edit(from, to, insert) {
        area.setRangeText(insert, from, to, "end");
        area.dispatchEvent(new InputEvent("input"));
      },
    };
  },
});
