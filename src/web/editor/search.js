// SPDX-License-Identifier: MIT
// CodeMirror's search, plus a "No results" message, which it lacks.
import { getSearchQuery, search, searchPanelOpen, setSearchQuery } from "@codemirror/search";
import { ViewPlugin } from "@codemirror/view";
import { element } from "./dom.js";

const PAUSE_MS = 200; // wait for a pause in typing: searching a long text takes a moment

function showCount(view) {
  const panel = view.dom.querySelector(".cm-search"), query = getSearchQuery(view.state);
  if (panel === null) return;
  let status = panel.querySelector("[role=status]");
  if (status === null) panel.querySelector("[name=search]").after(status = element("span", { role: "status" }));
  const text = query.valid && query.getCursor(view.state).next().done ? "No results" : "";
  if (status.textContent !== text) status.textContent = text;
}

const matchCount = ViewPlugin.define((view) => {
  let timer;
  return {
    update({ docChanged, state, transactions }) {
      const queryChanged = transactions.some(({ effects }) => effects.some((effect) => effect.is(setSearchQuery)));
      if (!searchPanelOpen(state) || !queryChanged && !docChanged) return;
      clearTimeout(timer);
      timer = setTimeout(showCount, PAUSE_MS, view);
    },
    destroy: () => clearTimeout(timer),
  };
});

export const searching = [search({ top: true }), matchCount];
