// SPDX-License-Identifier: MIT
// Comments and suggestions in the editor page, on a node with access control.
import { BROWSER, withInputMethod } from "./support/browser.mjs";
import { until } from "./support/cluster.mjs";
import { diagnostic, expect } from "./support/tap.mjs";
import {
  becomes, colleague, inspect, IS_PHONE, leave, openFromBar, PHONE, request, runWithTeam, setOffline, TEXT, visit, weft,
} from "./support/team.mjs";

const BOOKING = `From March, members book rooms **online** instead of on the paper list. The form will be made \
available to everyone on the first Monday of the month.

## What changes

- You see at once whether a room is free.
- You can cancel up to 24 hours before at no cost.
- The front desk still takes bookings by phone.

## Rooms and prices

| Room | Seats | Price a day |
| --- | --- | --: |
| Garden | 6 | €120 |
| Hall | 60 | €400 |
`;
const NO_MARGIN = "it uses the cards beside the text";
const OPEN = "#cards .card.open";

const markdownOf = async (name) => (await request(name, "", { headers: { Accept: "text/markdown" } })).text();
const commentsOf = async (name) => (await (await request(name, "/comments")).json()).comments;
const texts = (page, selector) => page.locator(selector).allTextContents();
const suggested = async (page) => Promise.all(["ins", "del"].map(async (tag) =>
  (await texts(page, `${TEXT} ${tag}`)).join("")));
const linesOf = (page) =>
  page.$eval(TEXT, ({ editor: { state: { doc } } }) => doc.textBetween(0, doc.content.size, "|"));
const showing = (page, words) => until(`the text has ${words}`, async () => (await linesOf(page)).includes(words));
const press = (page, name, within = "body") => page.locator(within).getByRole("button", { name, exact: true }).click();

async function create(name, body, ...people) {
  await request(name, "?rich=1", { method: "PUT", body, headers: { "Content-Type": "text/markdown" } });
  await request(name, "/data", { method: "PATCH", body: JSON.stringify({ title: "Room booking" }) });
  const pages = [];
  for (const [person, right, options] of people) pages.push(await colleague(person, right, name, options));
  for (const page of pages) {
    await page.waitForSelector(`${TEXT} p:not(.is-editor-empty)`);
    await page.waitForSelector("#comments[aria-label]");
  }
  return pages;
}

// Selects the first occurrence of some words, or puts the caret `offset` characters into them.
const select = (page, words, offset = null) => page.$eval(TEXT, ({ editor }, [wanted, into]) => {
  let from = null;
  editor.state.doc.descendants((node, pos) => {
    const at = node.isTextblock ? node.textContent.indexOf(wanted) : -1;
    if (at >= 0) from ??= pos + 1 + at;
  });
  if (from === null) throw new Error(`no ${wanted} in ${editor.state.doc.textContent}`);
  editor.view.dom.focus();
  editor.commands.setTextSelection(into === null ? { from, to: from + wanted.length } : from + into);
  editor.view.focus();
}, [words, offset]);

async function write(page, body) {
  await page.waitForSelector("#cards textarea:focus");
  await page.keyboard.type(body);
  await page.keyboard.press("Control+Enter");
  await page.waitForSelector(`#cards p:text-is("${body}")`, { state: "attached" });
}

async function comment(page, words, body) {
  await select(page, words);
  await page.keyboard.press("Control+Alt+m");
  await write(page, body);
}

async function chooseMode(page, mode) {
  await page.$eval(TEXT, ({ editor }) => editor.view.focus()); // only then does a phone show the toolbar
  await page.click("#mode");
  await press(page, mode, "dialog[open]");
  await page.waitForSelector(`#mode[value=${mode.toLowerCase()}]`);
}

const paste = (page, html) => page.$eval(TEXT, (text, data) => {
  const clipboardData = new DataTransfer();
  clipboardData.setData("text/html", data);
  text.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
}, html);

async function aReviewGoesFromCommentToResolutionAndSurvivesARestore() {
  const [anna, chen, phone] = await create("booking", BOOKING, ["Anna", "manage"], ["Chen", "write"],
    ["Berta", "write", PHONE]);
  await request("booking", "/versions?label=yesterday", { method: "POST" });
  await select(anna, "March", 1);
  for (const key of ["x", "Backspace"]) await anna.keyboard.press(key);
  await comment(chen, "up to 24 hours before", "Is a day enough? The hall is hard to fill at short notice.");
  await becomes(() => anna.textContent("#spoken"), "Chen commented");
  await comment(chen, "€400", "Does this include cleaning?");
  await chooseMode(chen, "Suggesting");
  await select(chen, "will be made available to everyone");
  await chen.keyboard.type("opens");
  await anna.waitForSelector("#cards >> text=Replace will be made available to everyone with opens",
    { state: IS_PHONE ? "attached" : "visible" });
  await anna.waitForSelector("#comments.new:has-text('3')");
  expect(await anna.locator(".reviewed").count() === 0, "the text moved under her hands");
  await becomes(() => markdownOf("booking"), BOOKING);
  const guest = await visit(weft("link", "booking", "view"));
  await guest.waitForSelector("#paper >> text=available to everyone on the first");
  await guest.waitForSelector("[role=document]");
  expect(!/opens|Chen|<del/.test(await guest.innerHTML("#sheet")), "a viewer sees the review");

  await showing(phone, "opens");
  await select(anna, "You can cancel");
  await anna.keyboard.type("Members may cancel");
  await showing(phone, "Members may cancel");
  await phone.tap("li .commented");
  await phone.waitForSelector("#cards h2 >> text=Comment 2 of 3");
  expect(await phone.locator(`${TEXT}:focus`).count() === 0, "the keyboard came up");
  await phone.tap(`${OPEN} textarea`);
  await write(phone, "Could we say three days for the hall only?");
  await inspect(phone, "review-phone");
  expect(await chen.locator(".weft-comment").count() === 0, "comments are drawn twice, which slows down typing");
  await chen.click("li .commented");
  await chen.waitForSelector(`${OPEN} >> text=three days`);
  await inspect(chen, "review");
  const boxes = await chen.$$eval("#cards .card, .commented.open", (all) =>
    all.map((each) => each.getBoundingClientRect().toJSON()));
  const [text, before, open, after] = boxes;
  expect(IS_PHONE ? text.bottom <= open.top
    : Math.abs(text.top - open.top) < 24 && before.bottom < open.top && open.bottom < after.top,
  `the cards are at ${JSON.stringify(boxes)}`);
  await anna.click("#comments");
  await anna.waitForSelector("#review >> text=three days");
  await inspect(anna, "review-list");
  await anna.keyboard.press("Escape");
  await anna.waitForSelector("#comments:not(.new)");

  await press(phone, "Previous", "#cards");
  await press(phone, "Accept", OPEN);
  await until("it is accepted", async () => (await markdownOf("booking")).includes("The form opens on the first"));
  await phone.tap("li .commented");
  await press(phone, "Resolve", OPEN);
  await anna.waitForSelector("#comments:has-text('1')");
  await phone.tap(".notice:has-text('Comment resolved.') >> text=Undo");
  await anna.waitForSelector("#comments:has-text('2')");

  await openFromBar(anna, "history");
  await anna.click("#past_list >> text=yesterday");
  await anna.waitForSelector("#past_when:has-text('yesterday')");
  await anna.click("#past_restore");
  await becomes(() => markdownOf("booking"), BOOKING);
  await showing(chen, "You can cancel");
  await becomes(async () => (await texts(chen, ".commented")).join(""), "up to 24 hours before€400");
  expect((await commentsOf("booking"))[0].replies[0].author === "Berta", "the reply is gone");
  await leave(anna, chen, phone, guest);
}

async function onAPhoneTheNoticeOfAResolvedCommentCoversNothing() {
  const [phone] = await create("roof", "The roof takes three weeks.\n", ["Anna", "write", PHONE]);
  for (const [from, to, body] of [[5, 9, "Which roof?"], [16, 21, "Why so long?"]])
    await request("roof", "/comments", { method: "POST", body: JSON.stringify({ from, to, body }) });
  await phone.tap(".commented >> text=roof");
  await press(phone, "Resolve", OPEN);
  const [row, others] = await Promise.all([".notice:has-text('Comment resolved.')", "#notices"]
    .map((selector) => phone.$eval(selector, (each) => each.getBoundingClientRect().toJSON())));
  expect(others.bottom <= row.top + 1, "other notices would cover Undo");
  await phone.tap(".commented >> text=three");
  await phone.waitForSelector(`${OPEN} >> text=Why so long?`);
  const [text, notice, card] = await Promise.all(["#paper", ".notice:has-text('Comment resolved.')", "#cards"]
    .map((selector) => phone.locator(selector).boundingBox()));
  const isAbove = (upper, lower) => upper.y + upper.height <= lower.y + 1;
  expect(isAbove(text, notice) && isAbove(notice, card), `they are at ${JSON.stringify({ text, notice, card })}`);
  await inspect(phone, "review-resolved-phone");
  await press(phone, "Undo", ".notice");
  await becomes(() => texts(phone, ".commented"), ["roof", "three"]);
  await leave(phone);
}

async function aGuestCommentsWithTheKeyboardAndTheThreadOutlivesItsText() {
  if (IS_PHONE) return NO_MARGIN;
  const [anna] = await create("thread", "The naïve plan is final.\n\nMore follows.\n", ["Anna", "write"]);
  const guest = await visit(weft("link", "thread", "comment"), { permissions: ["clipboard-read"] });
  await guest.waitForSelector("#reading >> text=Can comment");
  await showing(guest, "naïve");
  await select(guest, "naïve", 2);
  await guest.keyboard.press("Control+Alt+m");
  await guest.fill("#me_name", "Dana");
  await guest.keyboard.press("Enter");
  await guest.waitForSelector("#cards textarea:focus");
  await guest.keyboard.type("Too <b>");
  await select(anna, "The", 0);
  await anna.keyboard.type("Note: ");
  await showing(guest, "Note: The");
  await select(guest, "follows", 1); // a half-written comment survives this
  await guest.click("#cards textarea");
  await guest.keyboard.press("End");
  await guest.keyboard.type(" harsh");
  await press(guest, "Comment", "#cards");
  await becomes(async () => (await commentsOf("thread")).map(({ body, quote }) => [body, quote]),
    [["Too <b> harsh", "naïve"]]);
  await guest.click("#people .you"); // the comment is still hers under another name
  await guest.fill("#me_name", "Dana K.");
  await guest.keyboard.press("Enter");
  await guest.waitForSelector("#me_card", { state: "hidden" });
  await press(guest, "More", OPEN);
  await guest.$eval(TEXT, ({ editor: { rich: { review } } }) => { // as when a time changes while the menu is open
    for (const card of review.margin.cards.values()) card.update({ ...card.item, quote: "redrawn" });
  });
  await press(guest, "Edit", "dialog[open]");
  await guest.waitForSelector("#cards .editing textarea:focus");
  await guest.keyboard.press("Control+a");
  await write(guest, "Harsh");
  await becomes(async () => (await commentsOf("thread"))[0].body, "Harsh");
  await press(guest, "More", OPEN);
  await press(guest, "Copy link", "dialog[open]");
  await anna.goto(await guest.evaluate(() => navigator.clipboard.readText()));
  await anna.waitForSelector(`${OPEN}:focus >> text=Harsh`);
  await anna.keyboard.press("Escape");

  await select(anna, "naïve", 1);
  await becomes(() => anna.textContent("#spoken"), "Comment by Dana (guest)");
  await anna.keyboard.press("Control+Alt+m");
  await anna.waitForSelector(`[id="${await anna.getAttribute(".commented", "aria-details")}"]:focus`);
  await press(anna, "More", OPEN);
  await becomes(() => texts(anna, "dialog[open] button"), ["Copy link"]);
  await anna.keyboard.press("Escape");
  await select(anna, "naïve");
  await anna.keyboard.press("Backspace");
  await guest.waitForSelector(".commented", { state: "detached" });
  await anna.click("#comments");
  await anna.waitForSelector("#review .quote:has-text('naïve') >> text=The text was deleted.");
  await press(anna, "Resolve", "#review");
  await press(anna, "Resolved", "#review");
  await press(anna, "Reopen", "#review");
  await anna.keyboard.press("Escape");
  await anna.waitForSelector(`${TEXT}:focus`);
  await anna.keyboard.press("Control+z");
  await guest.click(".commented");
  await press(guest, "More", OPEN);
  await press(guest, "Delete", "dialog[open]");
  await becomes(() => commentsOf("thread"), []);
  await leave(anna, guest);
}

const EVERYTHING = `# Plan

One \`code\` and **bold** [link](https://example.org)

- milk
- eggs

* [ ] call

> quoted

\`\`\`
int a;
\`\`\`

---

| a | b |
| --- | --- |
| c | d |
`;
const KEYS = ["x", "x", "Space", "Enter", "Enter", "Shift+Enter", "Control+Enter", "Backspace", "Backspace", "Delete",
  "Control+Backspace", "Control+Delete", "Control+b", "Control+Alt+1", "Control+Shift+8",
  "Control+x", "Control+v", "Control+z", "Control+Shift+z"];

async function nothingChangesTheTextDirectlyWhileSuggesting() {
  const [page] = await create("fuzz", EVERYTHING, ["Anna", "write"]);
  const json = () => page.$eval(TEXT, ({ editor }) => editor.getJSON());
  const before = await json(), markdown = await markdownOf("fuzz");
  let seed = Number(process.env.WEFT_SEED ?? 1);
  const random = (below) => (seed = (seed * 48271) % 2147483647) % below;
  diagnostic(`WEFT_SEED=${seed}`);
  await chooseMode(page, "Suggesting");
  expect(await page.getAttribute("[name=bold]", "title") === "Switch to Editing to change this.", "bold is offered");
  await page.click(`${TEXT} [type=checkbox]`);
  expect(!await page.isChecked(`${TEXT} [type=checkbox]`), "a task was ticked");
  for (let round = 0; round < 40; round++) {
    await page.$eval(TEXT, ({ editor: { view, state, rich } }, [at, length]) => {
      const { size } = state.doc.content, $at = (pos) => state.doc.resolve(Math.min(pos, size));
      const { constructor } = state.selection.constructor.atStart(state.doc);
      rich.doc.undo.stop(); // so that undoing takes back at most one round, however fast they are
      view.focus();
      view.dispatch(state.tr.setSelection(constructor.between($at(at % size), $at(at % size + length))));
    }, [random(1000), random(3) === 0 ? random(15) : 0]);
    const kind = random(9);
    if (kind === 0) await paste(page, "<h1>T</h1><ul><li>u</li></ul><table><tr><td>v</table>");
    else if (kind === 1) await page.keyboard.type(["# ", "**b** ", "a.org ", "--- "][random(4)]);
    else if (kind === 2) await page.keyboard.press(["Tab", "Shift+Tab"][random(2)]); // the focus may leave the text
    else for (let keys = 0; keys < 3; keys++) await page.keyboard.press(KEYS[random(KEYS.length)]);
  }
  await page.waitForSelector("#state:has-text('Saved')");
  expect((await suggested(page)).every((text) => text.length > 10), `only ${await suggested(page)} was suggested`);
  await becomes(() => markdownOf("fuzz"), markdown);
  await page.click("#comments");
  await press(page, "Reject all");
  await becomes(json, before);
  await leave(page);
}

async function breaksInputMethodsAndDropsAreSuggested() {
  const [page] = await create("ways", "one two\n\nthree four\n", ["Anna", "write"]);
  await chooseMode(page, "Suggesting");
  await select(page, "one", 3);
  for (const key of ["Enter", "a", "Backspace", "Backspace"]) await page.keyboard.press(key);
  await becomes(async () => [await linesOf(page), await suggested(page)], ["one two|three four", ["", ""]]);
  const { compose, commit } = await withInputMethod(page);
  for (const text of ["k", "か", "かい"]) await compose(text);
  await commit("会");
  await becomes(() => suggested(page), ["会", ""]);
  await select(page, "three", 0);
  for (const key of ["Backspace", "Backspace", "Backspace"]) await page.keyboard.press(key);
  await becomes(() => texts(page, "#cards p"), ["Add 会", "Delete wo¶"]);
  await select(page, "four");
  await page.$eval(TEXT, (text) => {
    const { view, state } = text.editor, dataTransfer = new DataTransfer();
    const send = (type, pos) => text.dispatchEvent(new DragEvent(type, { dataTransfer, bubbles: true, cancelable: true,
      clientX: view.coordsAtPos(pos).left + 1, clientY: view.coordsAtPos(pos).top + 5 }));
    send("dragstart", state.selection.from + 1);
    send("drop", 1);
  });
  await becomes(() => suggested(page), ["four会", "wo¶four"]);
  await page.click("#comments");
  await press(page, "Accept all");
  await becomes(() => linesOf(page), "fourone会 tthree ");
  await page.keyboard.press("Escape");
  await page.waitForSelector(`${TEXT}:focus`);
  await page.keyboard.press("Control+z");
  await becomes(() => suggested(page), ["four会", "wo¶four"]);
  await chooseMode(page, "Editing");
  await select(page, "two", 2);
  await page.keyboard.type("!?");
  await becomes(() => markdownOf("ways"), "one tw!?o\n\nthree four\n");
  await becomes(() => suggested(page), ["four会", "wo¶four"]);
  await leave(page);
}

async function printLeavesOutSuggestedBreaks() {
  const [anna] = await create("printed", "one two\n\n- three four\n", ["Anna", "write"]);
  await chooseMode(anna, "Suggesting");
  for (const word of ["four", "two"]) {
    await select(anna, word, 0);
    await anna.keyboard.type("new\n\n");
  }
  await becomes(() => anna.locator(`${TEXT} ins.break`).count(), 4);
  await anna.evaluate(() => dispatchEvent(new Event("beforeprint")));
  await anna.emulateMedia({ media: "print" });
  await becomes(() => anna.locator("#paper .text :is(p, li):visible").allInnerTexts(),
    ["one two", "three four", "three four"]);
  await leave(anna);
}

async function aCommenterOnAPhoneAddsAComment() {
  const [phone] = await create("small", BOOKING, ["Dana", "comment", PHONE]);
  await select(phone, "front desk");
  await phone.tap("#toolbar [name=comment]");
  await phone.waitForSelector("#cards textarea:focus");
  await phone.keyboard.type("Until when?");
  await inspect(phone, "comment-phone");
  await phone.tap("#cards .main");
  await becomes(async () => (await commentsOf("small")).map(({ quote }) => quote), ["front desk"]);
  await phone.waitForSelector("#cards", { state: "hidden" });
  await inspect(phone, "commenter-phone");
  await leave(phone);
}

async function twoPeopleSuggestAndDecideAtOnce() {
  if (IS_PHONE) return NO_MARGIN;
  const pages = await create("both", "red and green\n", ["Anna", "write"], ["Chen", "write"]), [anna, chen] = pages;
  const apart = async (act, wanted) => {
    await setOffline(chen, true);
    for (const [index, page] of pages.entries()) await act(page, index);
    await setOffline(chen, false);
    for (const page of pages) await becomes(async () => [await linesOf(page), ...await suggested(page)], wanted);
  };
  await apart(async (page, index) => {
    await chooseMode(page, "Suggesting");
    await select(page, ["red", "green"][index]);
    await page.keyboard.type(["pink", "blue"][index]);
  }, ["redpink and greenblue", "pinkblue", "redgreen"]);
  await anna.click("#cards >> text=blue");
  await anna.click(`${OPEN} textarea`);
  await write(anna, "Why?");
  await chen.waitForSelector("#cards .card:has-text('with blue') >> text=Why?");
  await apart((page) => press(page, "Accept", "#cards .card:has-text('pink')"),
    ["pink and greenblue", "blue", "green"]);
  // If one accepts and the other rejects, both pages bring the new text back, and it is there once.
  await apart((page, index) => press(page, ["Accept", "Reject"][index], "#cards"), ["pink and blue", "", ""]);
  await becomes(() => markdownOf("both"), "pink and blue\n");
  // It can be deleted for good. All that Anna accepts at once stays, even what Chen rejects.
  await chooseMode(chen, "Editing");
  await select(chen, "blue");
  await chen.keyboard.type("grey");
  await showing(anna, "grey");
  for (const [old, fresh] of [["pink", "rose"], ["grey", "ash"]]) {
    await select(anna, old);
    await anna.keyboard.type(fresh);
  }
  await showing(chen, "greyash");
  await apart(async (page) => {
    await page.click("#comments");
    if (page === anna) await press(page, "Accept all");
    else await press(page, "Reject", "#review .card:has-text('rose')");
    await page.keyboard.press("Escape");
  }, ["rose and ash", "", ""]);
  expect((await commentsOf("both")).every(({ resolved }) => resolved), "a thread is still open");
  await leave(...pages);
}

async function ofHundredsOfCommentsOnlyTheNearOnesHaveCards() {
  if (IS_PHONE) return NO_MARGIN;
  const post = (from) => request("many", "/comments",
    { method: "POST", body: JSON.stringify({ from, to: from + 1, body: `Number ${from}.` }) });
  await create("many", `${"x".repeat(310)}\n`);
  for (let from = 1; from <= 310; from += 10) await Promise.all(Array.from({ length: 10 }, (_, i) => post(from + i)));
  const anna = await colleague("Anna", "write", "many");
  await anna.waitForSelector("#comments[aria-label*='310 open']");
  await becomes(() => anna.locator("#cards .card").count(), 300);
  await select(anna, "x", 310);
  await anna.waitForSelector(`${OPEN} >> text=Number 310.`);
  await anna.click("#comments");
  await becomes(() => anna.locator("#review .card").count(), 100);
  await press(anna, "Show more", "#review");
  await becomes(() => anna.locator("#review .card").count(), 200);
  await leave(anna);
}

async function aHalfWrittenReplyOutlivesItsSuggestion() {
  if (IS_PHONE) return NO_MARGIN;
  const [anna, chen] = await create("draft", "one two\n", ["Anna", "write"], ["Chen", "write"]);
  await chooseMode(chen, "Suggesting");
  await select(chen, "two", 3);
  await chen.keyboard.type("fold");
  await anna.click("#cards >> text=fold");
  await anna.click(`${OPEN} textarea`);
  await anna.keyboard.type("Are you");
  await press(chen, "Reject", "#cards");
  await anna.waitForSelector("#cards .choices", { state: "detached" });
  await anna.keyboard.type(" sure?");
  await anna.keyboard.press("Control+Enter");
  await becomes(async () => (await commentsOf("draft")).map(({ body, quote }) => [body, quote]),
    [["Are you sure?", "two"]]);
  await becomes(() => texts(anna, "#cards .card p"), ["Are you sure?"]);
  await leave(anna, chen);
}

async function clickDuring(page, selector, change) {
  await page.hover(selector);
  await page.mouse.down();
  await change();
  await page.mouse.up();
}

async function aClickCountsAlthoughOthersChangeWhatIsAroundIt() {
  if (IS_PHONE) return NO_MARGIN;
  const [anna, chen] = await create("busy", "one two\n", ["Anna", "write"], ["Chen", "write"]);
  async function reply(body) {
    await chen.click(`${OPEN} textarea`);
    await write(chen, body);
    await anna.waitForSelector(`${OPEN} >> text=${body}`);
  }
  await comment(anna, "one", "Why?");
  await chen.click(".commented");
  await clickDuring(anna, `${OPEN} [aria-label=More]`, () => reply("Because"));
  await anna.waitForSelector("dialog[open] >> text=Edit");
  await reply("Really");
  const [menu, card] = await Promise.all(["dialog[open]", OPEN].map((each) => anna.locator(each).boundingBox()));
  expect(menu.x > card.x && menu.y > card.y, `the menu left its card for ${JSON.stringify(menu)}`);
  await anna.keyboard.press("Escape");

  await anna.focus(`${OPEN} .resolve`);
  await reply("Done");
  await anna.keyboard.press("Enter");
  await chen.waitForSelector(".commented", { state: "detached" });

  await chooseMode(chen, "Suggesting");
  await select(chen, "two", 3);
  await chen.keyboard.type("fol");
  await clickDuring(anna, "#cards button:has-text('Accept')", async () => {
    await chen.keyboard.type("d");
    await anna.waitForSelector("#cards >> text=fold");
  });
  await becomes(() => markdownOf("busy"), "one twofold\n");

  await clickDuring(anna, "#people .you", async () => {
    await leave(chen);
    await anna.waitForSelector("#people[aria-label='Only you']");
  });
  await anna.waitForSelector("dialog[open]");
  await leave(anna);
}

async function aColleaguesKeysLeaveTheChosenRowChosen() {
  const [anna, chen] = await create("chosen", "one\n\ntwo\n", ["Anna", "write"], ["Chen", "write"]);
  const chosen = () => anna.textContent("#choices [aria-selected=true]");
  await select(anna, "two", 3);
  await anna.keyboard.type("\n/");
  const first = await chosen();
  await anna.keyboard.press("ArrowDown");
  const second = await chosen();
  await select(chen, "one", 0);
  await chen.keyboard.type("n");
  await showing(anna, "none");
  await becomes(chosen, second);
  await anna.keyboard.type("h"); // her own key starts anew
  await becomes(chosen, first);
  await leave(anna, chen);
}

async function theListOfCommentsKeepsTheFocusWhileOthersWrite() {
  const [anna, chen] = await create("listed", "one two three\n", ["Anna", "write"], ["Chen", "write"]);
  await comment(anna, "two", "Why?");
  await anna.click("#comments");
  await press(anna, "More", "#review");
  await press(anna, "Edit", "dialog[open].menu");
  await anna.fill("#review .editing textarea", "Why");
  await comment(chen, "one", "First");
  await anna.waitForSelector("#review >> text=First");
  await anna.keyboard.type(" not?");
  await anna.keyboard.press("Control+Enter");
  await anna.waitForSelector("#review p:text-is('Why not?')");
  await clickDuring(anna, "#review .quote:has-text('two')", async () => {
    await select(chen, "two", 2);
    await chen.keyboard.type("o");
    await anna.waitForSelector("#review .quote:has-text('twoo')");
  });
  await anna.waitForSelector(`${OPEN}:focus >> text=Why not?`);
  await leave(anna, chen);
}

async function aCardStaysOnlyWhileItIsInUse() {
  const [anna, chen] = await create("in-use", "one two three\n", ["Anna", "write"], ["Chen", "write"]);
  const listed = (count) => becomes(() => anna.locator("#review .card").count(), count);
  const choose = async (label) => {
    await anna.click("#review [aria-label=More]");
    await press(anna, label, "dialog[open].menu");
  };
  for (const word of ["one", "three"]) await comment(anna, word, "Why?");
  await anna.click("#comments");
  await choose("Edit");
  await anna.fill("#review .editing textarea", "Why not?");
  await chen.waitForSelector("#comments[aria-label*='2 open']");
  await chen.$eval(TEXT, ({ editor: { rich: { doc } } }) =>
    doc.comments.list().forEach(({ id }) => doc.comments.resolve(id)));
  await listed(1);
  for (const tab of ["Resolved", "Open"]) await press(anna, tab, "#review");
  await becomes(() => anna.inputValue("#review .editing textarea"), "Why not?");
  await press(anna, "Cancel", "#review");
  await listed(0);

  await press(anna, "Resolved", "#review");
  for (const label of ["Edit", "Delete"]) await choose(label);
  await listed(1);
  await press(anna, "Reopen", "#review");
  await listed(0);
  await leave(anna, chen);
}

async function aNewCommentKeepsItsWordsAfterAnUndoElsewhere() {
  const [page] = await create("undone-elsewhere", "one two\n\nthree four\n", ["Anna", "write"]);
  await select(page, "four", true);
  await page.keyboard.type("s");
  await select(page, "two");
  await page.keyboard.press("Control+Alt+m");
  await page.fill(".card.draft textarea", "Why?");
  await page.$eval(TEXT, ({ editor }) => editor.commands.undo());
  await becomes(() => linesOf(page), "one two|three four");
  await page.$eval(".card.draft form", (form) => form.requestSubmit());
  await page.waitForSelector("#comments[aria-label*='1 open']");
  await becomes(() => page.locator(`${TEXT} [aria-details]`).allTextContents(), ["two"]);
  await leave(page);
}

async function aCardKeepsTheFocusWhenItMovesUpTheList() {
  if (BROWSER !== "chromium") return "it uses the clipboard";
  const [anna, chen] = await create("moved", "one apple\n\ntwo pear trees\n", ["Anna", "write"], ["Chen", "write"]);
  for (const word of ["apple", "pear"]) await comment(anna, word, "Why?");
  await anna.click("#comments");
  await anna.focus("#review .card:has-text('pear')");
  await chen.waitForSelector("#comments[aria-label*='2 open']");
  await select(chen, "two pear trees");
  await chen.keyboard.press("Control+x");
  await select(chen, "one", 0);
  await chen.keyboard.press("Control+v");
  await anna.waitForSelector("#review .card:first-child:focus");
  await leave(anna, chen);
}

async function theOutlineTakesAClickWhileAHeadingChanges() {
  const wide = { viewport: { width: 1600, height: 900 } };
  const [anna, chen] = await create("outlined", "Intro\n\n## One\n\n## Two\n\n## Six\n", ["Anna", "write", wide],
    ["Chen", "write"]);
  await clickDuring(anna, "#outline >> text=Two", async () => {
    await select(chen, "Six", 3);
    await chen.keyboard.type("ty");
    await anna.waitForSelector("#outline >> text=Sixty");
  });
  await becomes(() => anna.evaluate(() => location.hash), "#two");
  await leave(anna, chen);
}

async function theOutlinesMenuSaysIfAHeadingIsGone() {
  const [page] = await create("gone", "a\n\n# One\n\n# Two\n\n# Three\n", ["Anna", "write", PHONE]);
  for (const button of ["#menu", "#menu_outline"]) await page.click(button);
  await create("gone", "a\n\n# One\n\n# Three\n");
  await becomes(() => linesOf(page), "a|One|Three");
  await press(page, "Two", "dialog[open]");
  await page.waitForSelector(".notice >> text=That heading has just changed.");
  await leave(page);
}

async function struckAndSuggestedWordsAreNeverJoined() {
  const [page] = await create("joined", "# Prices\n\nWe pay 100 euros at once.\n\n# Two\n\n# Three", ["Anna", "write"]);
  await chooseMode(page, "Suggesting");
  for (const [old, text] of [["Prices", "Costs"], ["100", "250"], ["at once", "now"]]) {
    await select(page, old);
    await page.keyboard.type(text);
  }
  await chooseMode(page, "Editing");
  const sentence = (await linesOf(page)).split("|")[1];
  await select(page, sentence);
  await becomes(() => page.$eval(TEXT, ({ editor: { view } }) =>
    view.serializeForClipboard(view.state.selection.content()).text), "We pay 250 euros now.");
  await page.click("#menu");
  await becomes(() => page.textContent("#menu_count"), "5 of 8 words");
  await page.keyboard.press("Escape");
  if (!IS_PHONE) {
    await page.click("#outline >> text='Prices'");
    await becomes(() => page.evaluate(() => location.hash), "#prices");
  }
  await comment(page, sentence, "Why?");
  await becomes(() => page.$eval(TEXT, ({ editor }) => editor.rich.doc.comments.list()[0].data.quote),
    "We pay 100 euros at once.");

  await select(page, "250");
  await page.keyboard.press("Control+f");
  for (const name of ["Whole word", "Replace"]) await press(page, name);
  await page.getByLabel("Replace with").fill("300");
  await press(page, "Replace all");
  await becomes(() => suggested(page), ["Costs300now", "Prices100at once"]);
  await page.getByLabel("Find", { exact: true }).fill("pay 100");
  await press(page, "Replace all");
  await page.waitForSelector(".notice >> text=weren't replaced");
  await showing(page, "We pay 100300 euros");
  await leave(page);
}

async function aLongCommentIsRefusedInsteadOfCut() {
  const [page] = await create("long", "The proposal", ["Anna", "write"]), fitting = "a".repeat(3000);
  await select(page, "proposal");
  await page.keyboard.press("Control+Alt+m");
  const field = await page.waitForSelector("#cards textarea:focus");
  await field.evaluate((_, text) => document.execCommand("insertText", false, text), `${fitting}!`);
  await page.keyboard.press("Control+Enter");
  await becomes(() => field.evaluate(({ value, validationMessage }) => [value.length, validationMessage]),
    [3001, "A comment can have up to 3000 characters."]);
  for (const key of ["Backspace", "Control+Enter"]) await page.keyboard.press(key);
  await becomes(async () => (await commentsOf("long")).map(({ body }) => body), [fitting]);
  await leave(page);
}

await runWithTeam([
  aReviewGoesFromCommentToResolutionAndSurvivesARestore,
  aGuestCommentsWithTheKeyboardAndTheThreadOutlivesItsText,
  printLeavesOutSuggestedBreaks,
  aCommenterOnAPhoneAddsAComment,
  nothingChangesTheTextDirectlyWhileSuggesting,
  breaksInputMethodsAndDropsAreSuggested,
  twoPeopleSuggestAndDecideAtOnce,
  ofHundredsOfCommentsOnlyTheNearOnesHaveCards,
  aHalfWrittenReplyOutlivesItsSuggestion,
  aClickCountsAlthoughOthersChangeWhatIsAroundIt,
  aColleaguesKeysLeaveTheChosenRowChosen,
  theListOfCommentsKeepsTheFocusWhileOthersWrite,
  aCardStaysOnlyWhileItIsInUse,
  onAPhoneTheNoticeOfAResolvedCommentCoversNothing,
  aNewCommentKeepsItsWordsAfterAnUndoElsewhere,
  aCardKeepsTheFocusWhenItMovesUpTheList,
  theOutlineTakesAClickWhileAHeadingChanges,
  theOutlinesMenuSaysIfAHeadingIsGone,
  struckAndSuggestedWordsAreNeverJoined,
  aLongCommentIsRefusedInsteadOfCut,
]);
