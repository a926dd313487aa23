// SPDX-License-Identifier: MIT
// The People dialog, in which a manager invites colleagues by name and removes them. It is loaded on first use.
import { showOnce, showQuestion } from "../shell/dialogs.js";
import { button, element, speak } from "../shell/dom.js";
import { authorization, myName } from "./access_passes.js";
import { copyButton } from "./share.js";

const RIGHTS = { write: "Can edit", comment: "Can comment", view: "Can view", manage: "Can manage", read: "Can read" };
const NAME_LENGTH_MAX = 40;
const OFFERED = ["write", "comment", "view", "manage"];

// Resolves to the node's answer. The message of an error is a sentence for the user.
async function request(path, fields) {
  const headers = { ...(await authorization(true)), "Content-Type": "application/json" };
  const response = await fetch(
    path,
    fields ? { method: "POST", headers, body: JSON.stringify(fields) } : { headers },
  ).catch(() => Promise.reject(new Error("That didn't work. Try again when you're online.")));
  const answer = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(`That didn't work: ${answer.detail ?? `error ${response.status}`}.`);
  return answer;
}

function describe({ right, pattern, expires }) {
  const until = expires ? `, until ${new Date(expires * 1000).toLocaleDateString([], { dateStyle: "medium" })}` : "";
  return `${RIGHTS[right]}${pattern === "*" ? "" : ` ${pattern}`}${until}`;
}

class People {
  #name = element("input", { id: "invited_name", required: true, autocomplete: "off", dir: "auto" });
  #right = element(
    "select",
    { "aria-label": "Right" },
    ...OFFERED.map((value) => element("option", { value }, RIGHTS[value])),
  );
  #link = element("input", { id: "invited_link", readOnly: true, onfocus: () => this.#link.select() });
  #linkLabel = element("label", { htmlFor: this.#link.id });
  #result = element("div", { className: "fields", hidden: true }, this.#linkLabel, this.#link, copyButton(this.#link));
  #wrong = element("p", { className: "bad small", role: "alert" });
  #list = element("ul", { "aria-label": "Invited people" });
  /** @type {string[]} */
  #names = [];

  show() {
    const onsubmit = (event) => {
      event.preventDefault();
      this.#attempt(() => this.#invite());
    };
    showOnce(
      "People",
      { id: "invitations" },
      element("p", { className: "quiet" }, "The people you invite can open all documents. They don't need an account."),
      element(
        "form",
        { className: "fields", onsubmit },
        element("label", { htmlFor: this.#name.id }, "Name"),
        this.#name,
        this.#right,
        element("button", { className: "main" }, "Invite someone"),
      ),
      this.#result,
      this.#wrong,
      this.#list,
      element("form", { method: "dialog", className: "row" }, element("button", {}, "Done")),
    );
    this.#attempt(() => {});
  }

  // Runs an action, and then shows the list again.
  async #attempt(action) {
    this.#wrong.textContent = "";
    try {
      await action();
      const { people } = await request("v1/people");
      this.#names = [...new Set(people.map(({ name }) => name))].sort(new Intl.Collator().compare);
      this.#list.replaceChildren(...this.#names.map((name) => this.#rowOf(name, people)));
    } catch (error) {
      this.#wrong.textContent = error.message;
    }
  }

  #rowOf(name, people) {
    const rights = new Set(people.filter((each) => each.name === name).map(describe));
    const remove = button("Remove…", () => this.#attempt(() => this.#remove(name)), { "aria-description": name });
    return element(
      "li",
      {},
      element("bdi", {}, name),
      element("small", {}, [...rights].join("; ")),
      name === myName() ? element("small", {}, "You") : remove,
    );
  }

  async #invite() {
    const name = this.#name.value.trim();
    const again =
      "The new link signs in as the same person, and the earlier one keeps working. " +
      "If this is someone else, cancel and choose another name.";
    if (name === "") throw new Error("Enter the person's name.");
    if (name.length > NAME_LENGTH_MAX) throw new Error(`A name can have up to ${NAME_LENGTH_MAX} characters.`);
    if (
      this.#names.includes(name) &&
      !(await showQuestion(`Invite ${name} again?`, [element("p", {}, again)], "Invite"))
    )
      return;
    const { url } = await request("v1/links", { document: "*", right: this.#right.value, name });
    this.#name.value = "";
    this.#link.value = url;
    this.#linkLabel.textContent = `Send this link to ${name}. Anyone who opens it is signed in as ${name}.`;
    this.#result.hidden = false;
    this.#link.focus();
  }

  async #remove(name) {
    const text = `${name} loses access at once. The links that ${name} made for others stop working, too.`;
    if (!(await showQuestion(`Remove ${name}?`, [element("p", {}, text)], "Remove", { isDangerous: true }))) return;
    const { in_force: done, of: all } = await request("v1/access/revoke", { who: name });
    this.#result.hidden = true;
    this.#name.focus();
    speak(`${name} was removed.`);
    if (done < all) this.#wrong.textContent = `${name} was removed, but only ${done} of ${all} servers know it so far.`;
  }
}

export const showPeople = () => new People().show();
