// SPDX-License-Identifier: MIT
// The page for random.mjs: three people in one document, each with an editor that comes and goes. They type one unique
// character at a time, so the text itself shows what was lost or duplicated.
import { EditorView } from "@codemirror/view";
import { weft } from "../../src/web/bindings/codemirror.js";
import { bindTextarea } from "../../src/web/bindings/textarea.js";
import { connect } from "../../src/web/client/index.js";
import { seeded } from "./support/random.js";

const FIRST = 0x4e00; // the character of the first edit
const EVENTS = ["change", "synced", "pending", "presence", "status", "merged", "undo"];
const ANSWERS = 0.03; // of events are answered by an edit, which causes a dozen events itself

// Each mounts an editor in an element and returns { edit(from, to, text), shown(), stop() }.
const editors = {
  textarea(doc, parent) {
    const area = parent.appendChild(document.createElement("textarea")), first = bindTextarea(area, doc);
    const stop = bindTextarea(area, doc); // as after a hot reload
    first();
    return {
      stop, shown: () => area.value,
      edit(from, to, text) {
        area.focus();
        area.setSelectionRange(from, to);
        document.execCommand(text === "" ? "delete" : "insertText", false, text);
      },
    };
  },
  codemirror(doc, parent) {
    const view = new EditorView({ doc: doc.text.toString(), extensions: weft(doc), parent });
    return {
      stop: () => view.destroy(), shown: () => view.state.sliceDoc(),
      edit: (from, to, insert) => view.dispatch({ changes: { from, to, insert }, userEvent: "input" }),
    };
  },
};

class Course {
  constructor(seed) {
    Object.assign(this, { random: seeded(seed), answers: seeded(~seed), people: [], written: 0, mounted: 0 });
    this.gone = new Set(); // what was deleted or undone by anybody, and may be there or not
  }

  below(count) {
    return Math.floor(this.random() * count);
  }

  async join(url, name, options) {
    const doc = connect(url, name, options), person = { doc, editor: null };
    await doc.ready;
    this.people.push(person);
    for (const event of EVENTS) doc.on(event, () => {
      if (!this.settling && this.answers() < ANSWERS) doc.text.insert(0, this.next());
    });
    doc.on("epoch", ({ reason }) => errors.push(`a replica was given up: ${reason}`));
  }

  next() {
    return String.fromCharCode(FIRST + this.written++);
  }

  edit({ doc, editor }) {
    const text = editor?.shown() ?? doc.text.toString(), at = this.below(text.length + 1);
    const deletes = at < text.length && this.random() < 0.2;
    if (deletes) this.gone.add(text[at]);
    const [end, inserted] = deletes ? [at + 1, ""] : [at, this.next()];
    if (editor) editor.edit(at, end, inserted);
    else doc.text.replace(at, end - at, inserted);
  }

  undo({ doc }) {
    const before = doc.text.toString();
    doc.undo[this.random() < 0.6 ? "undo" : "redo"]();
    const after = doc.text.toString();
    for (const letter of before + after) if (before.includes(letter) !== after.includes(letter)) this.gone.add(letter);
  }

  // As frameworks do: a component may be mounted, unmounted and mounted again at once.
  mount(person) {
    const kind = editors[this.random() < 0.5 ? "textarea" : "codemirror"], { editor } = person;
    const parent = document.body.appendChild(document.createElement("div"));
    person.editor = null;
    editor?.stop();
    if (this.random() < 0.3) return;
    if (this.random() < 0.5) kind(person.doc, parent).stop();
    person.editor = kind(person.doc, parent);
    this.mounted++;
  }

  async step() {
    const person = this.people[this.below(this.people.length)], chance = this.random();
    if (chance < 0.75) this.edit(person);
    else if (chance < 0.85) this.undo(person);
    else if (chance < 0.93) this.mount(person);
    else if (chance < 0.96) person.doc.disconnect();
    else person.doc.connect();
    if (this.random() < 0.3) await new Promise((done) => setTimeout(done, this.below(12))); // real time
  }

  // Whether everybody has and sees the same.
  agree() {
    const [{ doc: { text } }] = this.people, wanted = text.toString();
    return this.people.every(({ doc, editor }) => doc.synced && doc.text.toString() === wanted &&
      (editor === null || editor.shown() === wanted));
  }

  lost() {
    const text = this.people[0].doc.text.toString();
    return Array.from({ length: this.written }, (_, index) => String.fromCharCode(FIRST + index))
      .filter((letter) => !this.gone.has(letter) && !text.includes(letter)).length;
  }
}

Object.assign(globalThis, {
  // A course of things; settled() is to become true after it.
  course: async (origins, seed, steps) => {
    const all = globalThis.all = new Course(seed), name = `random-${seed}`;
    for (const [index, origin] of origins.entries()) // two tabs of one browser, and somebody who keeps nothing
      await all.join(origin, name, index < 2 ? { database: name } : { storage: false, tabs: false });
    for (let step = 0; step < steps; step++) await all.step();
    all.settling = true;
    for (const { doc } of all.people) doc.connect();
  },
  settled: () => all.agree(),
  verdict: () => {
    const text = all.people[0].doc.text.toString(), { written, mounted } = all;
    return { text, lost: all.lost(), doubled: text.length - new Set(text).size, written, mounted };
  },
  ready: true,
});
