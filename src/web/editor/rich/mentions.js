// SPDX-License-Identifier: MIT
// Typing `@` offers colleagues, in the text and in comments. A mention has the person's id, by which nodes list it
// under "For me". It gives nobody access.
import { PluginKey } from "@tiptap/pm/state";
import { Suggestion } from "@tiptap/suggestion";
import { Extension, isActive } from "@tiptap/core";
import { findColleagues, rememberedColleagues } from "../list/fetch_documents.js";
import { hasWords } from "../list/search_highlights.js";
import { Choices, renderChoices } from "./autocomplete.js";
import { mentionPattern } from "./comment_text.js";
import { placeBeside } from "./popup.js";

/** @typedef {{ id: string, label: string }} Colleague */

const OFFERED = 8;
const FRESH_MS = 20000; // for which the list of colleagues is not requested again
const TYPED = /(?<![\w.])@((?:[^\s@][^@\n]{0,40})?)$/; // but not in an email address

let requestedMs = -Infinity;
/** @type {Map<string, string>} ids by name, for when two colleagues have the same */
const picked = new Map();

/** @returns {Colleague[]} */
const colleagues = () => rememberedColleagues().map(({ person, name }) => ({ id: person, label: name }));

// Returns the colleagues that are known now. If more may come, it calls changed() later.
function offer(typed, changed) {
  if (Date.now() - requestedMs > FRESH_MS) {
    requestedMs = Date.now();
    findColleagues().then(changed);
  }
  if (/\s\s|[,;:!?]/.test(typed)) return []; // the sentence has gone on
  return colleagues()
    .filter(({ label }) => hasWords(label, typed) && `${label} ` !== typed)
    .sort((a, b) => a.label.localeCompare(b.label))
    .slice(0, OFFERED);
}

export const Mentioning = Extension.create({
  name: "mentioning",
  priority: 200, // Enter chooses, and does not split the paragraph
  addProseMirrorPlugins() {
    return [
      Suggestion({
        editor: this.editor,
        pluginKey: new PluginKey("mentioning"),
        findSuggestionMatch({ $position: { nodeBefore, pos } }) {
          const [text, query] = TYPED.exec(nodeBefore?.text ?? "") ?? [];
          return text ? { range: { from: pos - text.length, to: pos }, query: query ?? "", text } : null;
        },
        render: () => renderChoices("Colleagues", ({ query }, changed) => offer(query, changed)),
        allow: ({ editor, state }) =>
          editor.rich?.mode === "editing" && !isActive(state, "code") && !isActive(state, "codeBlock"),
        command({ editor, range, props: { id, label } }) {
          const content = [
            { type: "mention", attrs: { id, label } },
            { type: "text", text: " " },
          ];
          const hasSpace = editor.state.doc.resolve(range.to).nodeAfter?.text?.startsWith(" ");
          editor
            .chain()
            .focus()
            .insertContentAt({ from: range.from, to: range.to + (hasSpace ? 1 : 0) }, content)
            .run();
        },
      }),
    ];
  },
});

/**
 * Returns the colleagues that a comment mentions: their names, by their ids.
 * @param {string} body
 * @param {Record<string, string>} [before] those that it mentioned before it was edited
 * @returns {Record<string, string> | undefined} undefined if there are none
 */
export function mentionsIn(body, before = {}) {
  const earlier = Object.entries(before).map(([id, label]) => ({ id, label }));
  const all = [...earlier, ...colleagues().filter(({ label }) => !Object.values(before).includes(label))];
  const names = new Set(
    body.split(mentionPattern(all.map(({ label }) => label))).filter((_, index) => index % 2 === 1),
  );
  const found = all.filter(
    ({ id, label }) => names.has(`@${label}`) && (id in before || (picked.get(label) ?? id) === id),
  );
  return found.length > 0 ? Object.fromEntries(found.map(({ id, label }) => [id, label])) : undefined;
}

/**
 * Makes `@` offer colleagues in the field of a comment.
 * @param {HTMLTextAreaElement} field
 */
export function offerColleagues(field) {
  /** @type {Choices<Colleague> | null} */
  let choices = null;
  let stop = () => {};
  const typed = () => TYPED.exec(field.value.slice(0, field.selectionEnd))?.[1];
  const close = () => {
    stop();
    choices?.destroy();
    choices = null;
  };
  const choose = ({ id, label }) => {
    picked.set(label, id);
    field.setRangeText(`${label} `, field.selectionEnd - (typed() ?? "").length, field.selectionEnd, "end");
    field.dispatchEvent(new Event("input"));
  };
  const update = () => {
    const text = document.activeElement === field ? typed() : undefined;
    const items = text === undefined ? [] : offer(text, update);
    if (items.length === 0) return close();
    if (choices === null) {
      choices = new Choices("Colleagues", field, choose);
      choices.element.classList.add("popup");
      field.form?.append(choices.element);
      stop = placeBeside(choices.element, field);
    }
    choices.offer(items, text ?? "");
  };
  field.addEventListener("input", update);
  field.addEventListener("click", update);
  field.addEventListener("blur", close);
  field.addEventListener("keydown", (event) => {
    if (choices === null || event.ctrlKey || event.metaKey) return;
    if (event.key === "Escape") close();
    else if (!choices.onKey(event)) return;
    event.preventDefault();
    event.stopPropagation(); // Escape does not leave the card
  });
}
