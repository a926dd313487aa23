// SPDX-License-Identifier: MIT
// A colleague's edit never moves the keyboard focus. An action applies to what the user chose, or says why it cannot.
// Anna begins to type in each field and menu, Bob makes each kind of edit there, and Anna finishes.
import assert from "node:assert/strict";
import { until } from "./support/cluster.mjs";
import { colleague, create, ready, runWithTeam, select, TEXT } from "./support/team.mjs";

let anna, bob;

const evaluate = (page, call, argument) => page.editor.evaluate(call, argument);
const stateOf = (page) => evaluate(page, (editor) => ({
  text: editor.state.doc.textBetween(0, editor.state.doc.content.size, "|", "*"),
  all: [editor.getHTML(), editor.rich.doc.data.get("title"), editor.rich.doc.data.get("folder"),
    ...editor.rich.doc.comments.list().map(({ from, to, body, replies, resolved }) =>
      [resolved, editor.rich.doc.text.toString().slice(from, to), body, ...replies.map((each) => each.body)])].join(),
}));

async function settle() {
  await until("both have the same document", async () => (await stateOf(anna)).all === (await stateOf(bob)).all);
  await evaluate(anna, ({ rich }) => rich.review.attempt(() => {})); // draws the cards now instead of soon
}

// Bob edits the line that has Anna's selection.
const edit = (call) => (place) => evaluate(bob, call, place);
const EDITS = {
  typeAbove: edit((editor, { above }) => editor.commands.insertContentAt(above, "!")),
  type: edit((editor, { start }) => editor.commands.insertContentAt(start, "Do ")),
  split: edit((editor, { start }) => editor.chain().setTextSelection(start + 2).splitListItem("listItem").run()),
  join: edit((editor, { above, start }) => editor.commands.deleteRange({ from: above, to: start })),
  indent: edit((editor, { start }) => editor.chain().setTextSelection(start).sinkListItem("listItem").run()),
  heading: edit((editor, { start }) => editor.chain().setTextSelection(start).setHeading({ level: 2 }).run()),
  code: edit((editor, { start }) => editor.chain().setTextSelection(start).setCodeBlock().run()),
  formatAll: edit((editor) => editor.chain().selectAll().setItalic().run()),
  replaceAll: edit((editor) => editor.chain().selectAll().insertContent("<p>0</p>").run()),
  deleteLine: edit((editor, { item }) => editor.commands.deleteRange(item)),
  resolve: edit(({ rich: { doc } }) => doc.comments.list().forEach(({ id }) => doc.comments.resolve(id))),
  deleteThread: edit(({ rich: { doc } }) => doc.comments.list().forEach(({ id }) => doc.comments.remove(id))),
  async reconnect(place) {
    await evaluate(bob, ({ rich }) => rich.doc.disconnect());
    for (const name of ["indent", "typeAbove", "resolve"]) await EDITS[name](place);
    await evaluate(bob, ({ rich }) => rich.doc.connect());
  },
};
const DELETING = ["replaceAll", "deleteLine"];
const RESHAPING = [...DELETING, "split", "join", "indent", "heading", "code", "reconnect"];

const key = (name) => () => anna.keyboard.press(name);
const type = (text) => () => anna.keyboard.type(text);
const focus = (selector) => () => anna.locator(`${selector} >> visible=true`).first().focus();
const click = (selector) => () => anna.locator(`${selector} >> visible=true`).first().dispatchEvent("click");
const row = (label) => `dialog[open] button:has-text("${label}")`;
const caretAfter = (words) => () => select(anna, words, true);
const selectImage = () => evaluate(anna, (editor) => editor.commands.setNodeSelection(editor.state.selection.to));
const imageOf = (name) => `<img src="https://example.org/${name}.png">`;

const MENU = { before: "", after: "", holder: "dialog[open] button" };
const CHOICES = { holder: `${TEXT}[aria-activedescendant]`, changesText: true };
const COMMENT = { holder: ".card textarea", finish: "Control+Enter", refuses: ["deleteThread"] };
const LINK = { before: "a.", after: "org", done: /a\.org[^>]*>(<em>)?contract</, refuses: [...DELETING, "code"] };
const IMAGE = { line: `Read the contract${imageOf("own")} today`, refuses: [...RESHAPING, "formatAll"] };
const MARGIN = [click("#cards .card"), click("#cards [aria-label=More]")];
const LIST = [click("#comments"), click("#review [aria-label=More]")];

// Anna selects "contract", and `open` gives the focus to `holder`. She types `before` and `after` Bob's edit, and
// presses `finish`. Then the document matches `done`. Only after the edits in `refuses` may the page say why not.
const PLACES = {
  "a new link": { ...LINK, open: [key("Control+k")] },
  "an existing link": { ...LINK, line: 'Read the <a href="https://old.org">contract</a> today',
    open: [caretAfter("con"), key("Control+k")] },
  "an image's description": { ...IMAGE, open: [selectImage, key("Enter"), click(row("Description"))],
    done: /own.png" alt="abcd"/ },
  "an image's menu": { ...MENU, ...IMAGE, open: [selectImage, key("Enter"), focus(row("Small"))],
    done: /own.png" width/ },
  "the menu of sizes": { ...MENU, ...IMAGE, open: [selectImage, click("[aria-label=Size]")], done: /own.png" width/ },
  "the toolbar's menu": { ...MENU, open: [click("#toolbar [name=more]")], finish: "Space",
    done: /<s>(<em>)?contract</, refuses: [...DELETING, "code"] },
  "a table's menu": { ...MENU, around: "<table><tr><td>$</td><td>B</td></tr></table>",
    open: [caretAfter("con"), click(".handle.of-column"), focus(row("Align right"))], done: /right[^>]*><ul>/,
    refuses: RESHAPING },
  "the slash menu": { ...CHOICES, line: "contract", open: [key("Backspace"), type("/")], before: "di", after: "v",
    done: /<hr>/, refuses: [...DELETING, "type", "split", "join", "heading", "code"] },
  "the mention menu": { ...CHOICES, open: [caretAfter("today"), type(" @")], before: "B", after: "o",
    done: /today.*data-label="Bob"/, refuses: [...DELETING, "code"] },
  "a new comment": { ...COMMENT, open: [key("Control+Alt+m")], done: /,contract,abcd/, refuses: DELETING },
  "an empty reply": { ...COMMENT, open: [MARGIN[0], focus("#cards textarea")], before: "", done: /,cd$/, refuses: [] },
  "a mention in a reply": { ...COMMENT, open: [MARGIN[0], focus("#cards textarea"), type("@")], before: "B",
    after: "o\n", holder: "textarea[aria-activedescendant]", done: /,@Bob$/, refuses: [] },
  "a comment in the margin": { ...COMMENT, open: [...MARGIN, click(row("Edit"))], done: /Whyabcd/ },
  "a comment in the list": { ...COMMENT, open: [...LIST, click(row("Edit"))], done: /Whyabcd/ },
  "a comment's menu": { ...MENU, ...COMMENT, open: MARGIN, holder: MENU.holder, after: "\ncd", done: /Whycd/ },
  "find": { open: [key("Control+f")], before: "con", after: "tr", done: /^/ },
  "replace": { open: [key("Control+f"), click(".finder [aria-expanded]"), key("Control+a")], changesText: true,
    done: /the abcd today/, refuses: DELETING },
  "the title": { open: [focus("#headline_field"), key("Control+a")], holder: "textarea", done: /,abcd,/ },
  "the folder": { open: [click("#menu"), click("#move")], done: /,abcd/ },
};

async function reset({ line = "Read the contract today", around = "$" }) {
  await evaluate(anna, ({ rich }) => {
    for (const each of document.querySelectorAll(".card [type=reset]")) each.click();
    for (const each of document.querySelectorAll("dialog")) each.close();
    rich.find.close();
    rich.focus();
  });
  await settle();
  await EDITS.deleteThread();
  await evaluate(bob, (editor, html) => {
    for (const name of ["title", "folder"]) editor.rich.doc.data.set(name, undefined);
    for (const content of ["", html]) editor.commands.setContent(content);
  }, around.replace("$", `<ul><li>Monday<li>${line}<li><a href="https://b.org">Friday</a>${imageOf("other")}</ul>`));
  await settle();
  await evaluate(anna, ({ rich: { doc, review } }) => {
    const from = doc.text.toString().indexOf("contract");
    review.attempt((comments) => comments.add({ from, to: from + "contract".length, body: "Why" }));
    for (const each of document.querySelectorAll(".notice")) each.remove();
  });
  await select(anna, "contract");
}

async function check(place, editName) {
  const { open, holder = "input", before = "ab", after = "cd", finish = "Enter", done, refuses = [] } = place;
  await reset(place);
  for (const step of open) await step();
  const focused = await anna.waitForSelector(`${holder}:focus`);
  const owner = await focused.evaluateHandle((element) => element.closest("dialog.menu") ?? element);
  await anna.keyboard.type(before);
  await settle();

  const unedited = await stateOf(bob);
  await EDITS[editName](await evaluate(anna, ({ state: { selection: { $from } } }) =>
    ({ start: $from.start(), above: $from.before(-1) - 2, item: { from: $from.before(-1), to: $from.after(-1) } })));
  await settle();
  const edited = await stateOf(anna);
  assert.notEqual(edited.all, unedited.all, "Bob has changed nothing");
  assert.ok(await owner.evaluate((element) => element.contains(document.activeElement)), "the focus has moved");

  await anna.keyboard.type(after);
  await anna.keyboard.press(finish);
  const reasons = anna.locator("dialog[open] [role=alert]:not(:empty), .notice, .finder :text('No results')");
  const isDone = async () => done.test((await stateOf(anna)).all);
  await until("it is done, or the page says why not", async () => (await isDone()) || reasons.count());
  const { text, all } = await stateOf(anna);
  if (!place.changesText) assert.equal(text, edited.text);
  if (done.test(all)) return;
  assert.ok(refuses.includes(editName), `refused: ${await reasons.allTextContents()}`);
  if (holder === CHOICES.holder) return; // there, she was typing in the text all along
  assert.equal(all, edited.all);
  if (before) assert.ok((await focused.inputValue()).endsWith(before + after), "what she typed is gone");
}

async function join(name) {
  const page = await ready(await colleague(name, "manage", "plan"));
  return Object.assign(page, { editor: await page.locator(TEXT).first().evaluateHandle(({ editor }) => editor) });
}

const testOf = ([name, place]) => Object.defineProperty(async () => {
  if (!bob) await create("plan", "Plan");
  bob ??= await join("Bob");
  anna ??= await join("Anna");
  const faults = [];
  for (const each of Object.keys(EDITS))
    await check(place, each).catch(({ message }) => faults.push(`${each}: ${message}`));
  faults.push(...anna.errors.splice(0));
  assert.ok(faults.length === 0, faults.join("\n"));
}, "name", { value: `${name} keeps the keyboard` });

await runWithTeam(Object.entries(PLACES).map(testOf));
