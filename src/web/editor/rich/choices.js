// SPDX-License-Identifier: MIT
// A list to choose from while the focus stays where people type: in the text after `/`, or in the field for a link.
import { element } from "../shell/dom.js";
import { rowOf, STEPS } from "./popup.js";

export class Choices {
  #items = [];
  #chosen = -1;

  // field: the element with the focus. choose(item) is called with the user's choice.
  constructor(label, field, choose) {
    Object.assign(this, { field, choose });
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

  /** items: [{ label, icon, key }]. chosen: the index of the one that Enter takes, or -1. */
  show(items, chosen) {
    this.#items = items;
    this.element.hidden = items.length === 0;
    this.element.replaceChildren(
      ...items.map((item, index) =>
        element("div", { id: `choice_${index}`, role: "option", onclick: () => this.choose(item) }, ...rowOf(item)),
      ),
    );
    this.#select(chosen);
  }

  #select(chosen) {
    const rows = [...this.element.children];
    const row = rows[chosen];
    this.#chosen = row ? chosen : -1;
    for (const each of rows) each.setAttribute("aria-selected", each === row);
    if (row) this.field.setAttribute("aria-activedescendant", row.id);
    else this.field.removeAttribute("aria-activedescendant");
    row?.scrollIntoView({ block: "nearest" });
  }

  /** Returns whether it has used the key. */
  onKey({ key, isComposing }) {
    const count = this.#items.length;
    if (count === 0 || isComposing) return false;
    if (key in STEPS) this.#select((this.#chosen + STEPS[key] + count) % count);
    else if (key === "Enter" && this.#chosen >= 0) this.choose(this.#items[this.#chosen]);
    else return false;
    return true;
  }

  destroy() {
    this.show([], -1);
    this.field.removeAttribute("aria-controls");
    this.element.remove();
  }
}
