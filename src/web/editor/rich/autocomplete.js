// SPDX-License-Identifier: MIT
// A list to choose from while the focus stays where people type: in the text after `/` or `@`, or in a field.
import { fromDocument } from "../../bindings/prosemirror.js";
import { $, element, updateChildren } from "../shell/dom.js";
import { notice } from "../shell/notices.js";
import { placeBeside, rowOf, STEPS } from "./popup.js";

/** @import { Row } from "./popup.js" */
/** @import { SuggestionProps } from "@tiptap/suggestion" */

/** @param {Row & { id?: string }} item two colleagues can have the same name */
const keyOf = ({ id, label }) => id ?? label;

/** @template {Row} Choice */
export class Choices {
  /** @type {Choice[]} */
  #items = [];
  #query = "";
  #chosen = -1;

  /**
   * @param {string} label
   * @param {HTMLElement} field the element with the focus
   * @param {(item: Choice) => void} choose called with the user's choice
   */
  constructor(label, field, choose) {
    this.field = field;
    this.choose = choose;
    this.element = element("div", {
      id: "choices",
      className: "menu",
      role: "listbox",
      "aria-label": label,
      hidden: true,
      onmousedown: (event) => event.preventDefault(),
    });
    field.setAttribute("aria-controls", "choices");
  }

  /**
   * @param {Choice[]} items
   * @param {number} chosen the index of the one that Enter takes, or -1
   */
  show(items, chosen) {
    this.#items = items;
    this.element.hidden = items.length === 0;
    updateChildren(
      this.element,
      ...items.map((item, index) =>
        element(
          "div",
          {
            id: `choice_${index}`,
            role: "option",
            "data-key": keyOf(item),
            onclick: () => this.choose(item),
          },
          ...rowOf(item),
        ),
      ),
    );
    this.#select(chosen);
  }

  /**
   * Shows the items that match what the user has typed. The chosen one stays chosen until they type more.
   * @param {Choice[]} items
   * @param {string} query
   */
  offer(items, query) {
    const kept = query === this.#query && this.chosen ? items.map(keyOf).indexOf(keyOf(this.chosen)) : -1;
    this.#query = query;
    this.show(items, Math.max(kept, 0));
  }

  #select(chosen) {
    const rows = [...this.element.children];
    const row = rows[chosen];
    this.#chosen = row ? chosen : -1;
    for (const each of rows) each.setAttribute("aria-selected", String(each === row));
    if (row) this.field.setAttribute("aria-activedescendant", row.id);
    else this.field.removeAttribute("aria-activedescendant");
    row?.scrollIntoView({ block: "nearest" });
  }

  /** The item that Enter takes, if there is one. */
  get chosen() {
    return this.#chosen >= 0 ? this.#items[this.#chosen] : undefined;
  }

  /**
   * Returns whether it has used the key.
   * @param {KeyboardEvent} event
   */
  onKey({ key }) {
    const count = this.#items.length;
    if (count === 0) return false;
    const takes = key === "Enter" || (key === "Tab" && this.element.matches(".popup")); // a dialog needs Tab
    if (key in STEPS) this.#select((this.#chosen + STEPS[key] + count) % count);
    else if (takes && this.chosen) this.choose(this.chosen);
    else return false;
    return true;
  }

  destroy() {
    this.show([], -1);
    this.field.removeAttribute("aria-controls");
    this.element.remove();
  }
}

// The user's own undo also comes from the document, but it scrolls.
function explainExit({ transaction }) {
  if (transaction.getMeta(fromDocument) && !transaction.scrolledIntoView)
    notice("choices", "The menu closed because someone else changed this line.");
}

/**
 * Shows choices at the caret, as `render` of Tiptap's Suggestion. The items come from here, because Suggestion would
 * deliver them only after the next key may have come.
 * @param {string} label
 * @param {(props: SuggestionProps, changed: () => void) => Row[]} itemsOf calls changed() if it has others later
 */
export function renderChoices(label, itemsOf) {
  /** @type {Choices<Row> | null} */
  let choices = null;
  /** @type {SuggestionProps} */
  let current;
  let stop = () => {};
  const update = () => choices?.offer(itemsOf(current, update), current.query);
  return {
    onStart(props) {
      const { dom } = props.editor.view;
      current = props;
      choices = new Choices(label, dom, (item) => current.command(item));
      choices.element.classList.add("popup");
      choices.element.tabIndex = 0; // it may have to scroll
      $("paper").append(choices.element);
      update();
      stop = placeBeside(choices.element, { contextElement: dom, getBoundingClientRect: props.clientRect });
    },
    onUpdate(props) {
      current = props;
      update();
    },
    onKeyDown: ({ event }) => choices?.onKey(event) ?? false,
    onExit({ editor }) {
      if (choices?.chosen) editor.once("transaction", explainExit); // the one that is being applied
      stop();
      choices?.destroy();
      choices = null;
    },
  };
}
