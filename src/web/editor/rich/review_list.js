// SPDX-License-Identifier: MIT
// The bar's button for comments and suggestions, and the list that it opens.
import messageSquare from "lucide-static/icons/message-square.svg";
import { show } from "../shell/dialogs.js";
import { $, button, element, icon, placeChildren, remember, remembered } from "../shell/dom.js";
import { Card } from "./comment_card.js";

/** @import { Review } from "./review.js" */

const SEEN_MAX = 2000; // ids that this browser remembers, of all documents
const SHOWN = 100; // cards at first, and with each "Show more"

export class ReviewList {
  /** @type {Map<string, Card>} */
  #cards = new Map();
  /** @type {Map<string, Card>} those of the other tab */
  #otherCards = new Map();
  #showsResolved = false;
  #limit = SHOWN;
  /** @type {string | null} the id of an item that is shown even beyond the limit */
  #wanted = null;
  /** @type {Set<string>} */
  #seen = new Set(remembered("seen", []));
  #count = element("span");
  #list = element("div", { className: "listed" });
  #empty = element("p", { className: "quiet" });
  #more = button("Show more", () => this.#choose(this.#showsResolved, this.#limit + SHOWN));

  /** @param {Review} review */
  constructor(review) {
    this.review = review;
    this.button = element(
      "button",
      {
        id: "comments",
        type: "button",
        title: "Comments and suggestions",
        "aria-haspopup": "dialog",
        onclick: () => this.open(),
      },
      icon(messageSquare),
      this.#count,
    );
    this.tabs = ["Open", "Resolved"].map((label, index) => button(label, () => this.#choose(index === 1)));
    this.all = element(
      "div",
      { className: "choices" },
      button("Accept all", () => review.decide(true)),
      button("Reject all", () => review.decide(false)),
    );
    this.dialog = element(
      "dialog",
      { id: "review", "aria-label": "Comments and suggestions" },
      element("header", {}, ...this.tabs),
      this.all,
      this.#list,
      this.#more,
      this.#empty,
    );
    $("history").before(this.button);
    document.body.append(this.dialog);
  }

  /** @param {string | null} [id] of an item to show */
  open(id = null) {
    show(this.dialog, $("menu")); // at the edge, where it covers the cards and not the text
    this.#wanted = id;
    this.review.refresh(); // typing does not update the quotes of resolved comments
    this.#choose(this.review.items.some((item) => item.id === id && item.resolved));
    if (id !== null) this.#cards.get(id)?.element.focus();
  }

  #choose(resolved, limit = SHOWN) {
    if (resolved !== this.#showsResolved) [this.#cards, this.#otherCards] = [this.#otherCards, this.#cards];
    this.#limit = limit;
    this.#showsResolved = resolved;
    this.update();
  }

  // The id of the latest thing that happened in an item, if the user has not seen it; otherwise null.
  #newsOf(item) {
    const last = item.messages.at(-1) ?? item;
    return item.isDraft || this.review.isMine(last) || this.#seen.has(last.id) ? null : last.id;
  }

  #noteSeen(items) {
    const news = items.map((item) => this.#newsOf(item)).filter(Boolean);
    if (news.length === 0) return;
    this.#seen = new Set([...remembered("seen", []), ...this.#seen, ...news]);
    remember("seen", [...this.#seen].slice(-SEEN_MAX));
  }

  update() {
    const { items, openId } = this.review;
    const open = items.filter((item) => !item.resolved && !item.isDraft);
    this.#noteSeen(this.dialog.open ? open : open.filter(({ id }) => id === openId));
    const isNew = open.some((item) => this.#newsOf(item) !== null);
    this.#count.textContent = String(open.length || "");
    this.button.classList.toggle("new", isNew);
    this.button.setAttribute("aria-label", `Comments and suggestions: ${open.length} open${isNew ? ", some new" : ""}`);
    if (this.dialog.open) this.#draw(this.#showsResolved ? items.filter(({ resolved }) => resolved) : open);
  }

  #draw(all) {
    const { review } = this;
    const hadFocus = this.dialog.contains(document.activeElement);
    const items = all.filter(
      ({ id }, index) => index < this.#limit || id === this.#wanted || this.#cards.get(id)?.isInUse,
    );
    this.#more.hidden = items.length === all.length;
    // A card that is in use stays in its place, even if somebody resolves, reopens or deletes its thread.
    for (const [index, { item, isInUse }] of [...this.#cards.values()].entries())
      if (isInUse && !items.some(({ id }) => id === item.id))
        items.splice(index, 0, review.items.find(({ id, isDraft }) => id === item.id && !isDraft) ?? item);
    this.#cards = new Map(items.map((item) => [item.id, this.#cards.get(item.id) ?? new Card(review, item, true)]));
    for (const item of items) this.#cards.get(item.id)?.update(item);
    const elements = [...this.#cards.values()].map((card) => card.element);
    placeChildren(this.#list, elements);
    this.tabs.forEach((tab, index) => tab.setAttribute("aria-pressed", String(index === Number(this.#showsResolved))));
    this.all.hidden = !review.mayDecide || !all.some(({ suggestion }) => suggestion);
    this.#empty.hidden = items.length > 0;
    this.#empty.textContent = this.#showsResolved
      ? "No resolved comments."
      : `No open comments.${review.mayComment ? " Select some text to add one." : ""}`;
    if (hadFocus && !document.activeElement?.closest("dialog")) this.tabs[Number(this.#showsResolved)].focus();
  }

  destroy() {
    this.dialog.close();
    this.dialog.remove();
    this.button.remove();
  }
}
