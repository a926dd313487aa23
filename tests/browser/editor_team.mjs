// SPDX-License-Identifier: MIT
// What a team needs from the page every day: mentions, folders, stars, links, and a page that remembers.
import { BROWSER, withInputMethod } from "./support/browser.mjs";
import { expect } from "./support/tap.mjs";
import {
  becomes, colleague, create, inspect, inspectBoth, IS_PHONE, leave, node, openFromBar, otherNode, PHONE, ready,
  request, runWithTeam, select, TEXT, visit, weft,
} from "./support/team.mjs";

const texts = (page, selector) => page.locator(selector).allTextContents();
const titles = (page) => texts(page, "#documents .name");
const press = (page, name, within = "body") => page.locator(within).getByRole("button", { name, exact: true }).click();
const dataOf = async (name) => (await request(name, "/data")).json();

async function isColleague(person) {
  const response = await fetch(`${node.origin}/v1/colleagues`, { headers: { Authorization: `Bearer ${node.key}` } });
  return (await response.json()).colleagues.some(({ name }) => name === person);
}

const open = async (person, name, options) => ready(await colleague(person, "write", name, options));

async function suggest(page) {
  await page.$eval(TEXT, ({ editor }) => editor.view.focus()); // only then does a phone show the toolbar
  await page.click("#mode");
  await press(page, "Suggesting", "dialog[open]");
}

async function aMentionAndItsReplyAppearUnderForMe() {
  await create("Roof", "The roof leaks above the hall.\n");
  const ben = await colleague("Ben Okafor", "write", "", { at: otherNode }); // he has written nothing yet
  const ada = await open("Ada", "Roof");
  await select(ada, "leaks");
  await ada.keyboard.press("Control+Alt+m");
  await ada.waitForSelector("#cards textarea:focus");
  await ada.keyboard.type("Can you call them, @oka");
  await ada.waitForSelector("#choices :text('Ben Okafor')");
  await inspect(ada, "mention-offered");
  await ada.keyboard.press("Enter");
  await ada.keyboard.type("(see www.example.org/roof_(old)).");
  await ada.keyboard.press("Control+Enter");
  await becomes(() => texts(ada, "#cards p :is(a, [data-type=mention])"),
    ["@Ben Okafor", "www.example.org/roof_(old)"]);
  await ada.waitForSelector("#state:text-is('Saved')");
  await ada.click(".bar > a");

  await ben.click("#tab_me");
  await becomes(() => texts(ben, "#documents .new .line"),
    ["Ada: Can you call them, @Ben Okafor (see www.example.org/roof_(old))."]);
  await inspectBoth(ben, "for-me");
  await ada.click("#tab_me");
  await ada.waitForSelector("#none_title:text-is('Nothing for you right now')");
  await ben.click("#documents a");
  await ben.click("#cards .card.open textarea");
  await ben.keyboard.type("Done.");
  await ben.keyboard.press("Control+Enter");
  await becomes(() => texts(ada, "#documents .new .line"), ["Ben Okafor: Done."]);

  await select(ben, "May.", true);
  await ben.keyboard.type(" Meet @ ");
  await becomes(() => texts(ben, "#choices [role=option]"), []);
  await ben.keyboard.type("nine (@ad");
  await ben.waitForSelector("#choices :text('Ada')");
  await ben.keyboard.press("Tab");
  await press(ben, "Resolve", "#cards");
  await becomes(() => texts(ada, "#documents .line"), ["You're mentioned in the text."]);
  await inspect(ben, "mention");
  await leave(ada, ben);
}

async function editingACommentChangesWhomItMentions() {
  await create("Door", "The door sticks.\n");
  const eli = await open("Eli", "Door");
  await select(eli, "sticks.", true);
  await eli.keyboard.type(" Again.");
  await eli.waitForSelector("#state:text-is('Saved')");
  await eli.click(".bar > a");
  await eli.click("#tab_me");
  await becomes(() => isColleague("Eli"), true);
  const fay = await open("Fay", "Door");
  await select(fay, "door");
  await fay.keyboard.press("Control+Alt+m");
  await fay.waitForSelector("#cards textarea:focus");
  await fay.keyboard.type("Oil it");
  await fay.keyboard.press("Control+Enter");
  async function edit() {
    await fay.click(`${TEXT} .commented`); // a phone shows the card only then
    await press(fay, "More", "#cards");
    await press(fay, "Edit", "dialog[open]");
    await fay.waitForSelector("#cards .editing textarea:focus");
    await fay.keyboard.press("Control+a");
  }
  await edit();
  await fay.keyboard.type("@el");
  await fay.click("#choices :text('Eli')");
  await fay.keyboard.type("oil it");
  await fay.keyboard.press("Control+Enter");
  await becomes(() => texts(eli, "#documents .line"), ["Fay: @Eli oil it"]);
  await edit();
  await fay.keyboard.type("I'll oil it");
  await fay.keyboard.press("Control+Enter");
  await eli.waitForSelector("#none_title:text-is('Nothing for you right now')");
  await leave(eli, fay);
}

async function aMentionRevealsNothing() {
  await create("open/Menu", "Soup today.\n");
  await create("Salaries", "Nobody else may know.\n");
  const [, key] = weft("link", "open/*", "write", "--name", "Cem").split("#k=");
  const cem = await ready(await visit(`${otherNode.origin}/?doc=open%2FMenu#k=${key}`));
  await select(cem, "today.", true);
  await cem.keyboard.type(" Lentils.");
  await cem.waitForSelector("#state:text-is('Saved')");
  await cem.click(".bar > a");
  await becomes(() => isColleague("Cem"), true);
  // The node indexes in order, so once Cem finds the second mention, it has the first one too.
  for (const [name, word] of [["Salaries", "know"], ["open/Menu", "today"]]) {
    const dora = await open("Dora", name);
    await select(dora, word);
    await dora.keyboard.press("Control+Alt+m");
    await dora.waitForSelector("#cards textarea:focus");
    await dora.keyboard.type("@cem");
    await dora.click("#choices :text('Cem')");
    await dora.keyboard.type(`about ${name}`);
    await dora.keyboard.press("Control+Enter");
    await becomes(async () => (await (await request(name, "/comments")).json()).comments.length, 1);
    await leave(dora);
  }
  await cem.click("#tab_me");
  await becomes(() => texts(cem, "#documents .line"), ["Dora: @Cem about open/Menu"]);
  await cem.goto(`${otherNode.origin}/?doc=Salaries`);
  await cem.waitForSelector("#shut:not([hidden])");
  expect(!(await cem.content()).includes("else may know"), "Cem sees the text");
  await leave(cem);
}

async function documentsMoveToFoldersAndGetStars() {
  await create("Budget", "Numbers\n", { folder: "Projects/Roof" });
  await create("Offers", "Numbers from three firms\n");
  await create("Holidays", "Dates\n", { folder: "Team" });
  const page = await colleague("Ada", "write");
  await becomes(() => texts(page, "#folders li bdi"), ["Projects", "Team"]);
  await page.click("[aria-label='Menu for Offers']");
  await press(page, "Move to folder…", "dialog[open]");
  await page.waitForSelector("#known_folders :text-is('Team')");
  await inspectBoth(page, "move");
  await page.keyboard.press("ArrowUp");
  await page.waitForSelector("#known_folders :text-is('Team'):focus");
  await page.fill("#new_folder", " Projects / Roof/ Offers/");
  await page.keyboard.press("Enter");
  await becomes(async () => (await dataOf("Offers")).folder, "Projects/Roof/Offers");
  await page.click("[aria-label='Menu for Budget']");
  await press(page, "Add star", "dialog[open]");
  await page.click("#folders a:has-text('Projects')");
  await page.click("#folders li a:has-text('Roof')");
  await becomes(async () => [(await titles(page)).sort(), await texts(page, "#folders li bdi")],
    [["Budget", "Offers"], ["Offers"]]);
  await inspectBoth(page, "folder");
  await page.focus("#wanted");
  for (const stop of ["#tab_all", "#folders p a:text('All')", "#folders p a:has-text('Projects')", "#folders li a",
    "#documents a", "#documents button"]) {
    await page.keyboard.press("Tab");
    await page.waitForSelector(`${stop}:focus`);
  }
  await page.fill("#wanted", "firms");
  await becomes(() => titles(page), ["Offers"]);
  await page.click("#documents a");
  await ready(page);
  await page.goBack();
  await page.reload();
  await becomes(async () => [await page.inputValue("#wanted"), await titles(page)], ["firms", ["Offers"]]);
  await page.fill("#wanted", "");
  await create("Offers", "Numbers from four firms\n", { folder: "Projects/Roof/Offers" });
  await becomes(() => texts(page, "#documents .new .name"), ["Offers"]);
  await page.click("#create");
  await page.waitForSelector("#headline_field:focus");
  await page.keyboard.type("Plan");
  await becomes(() => dataOf(new URL(page.url()).searchParams.get("doc")), { folder: "Projects/Roof", title: "Plan" });
  await page.click(".bar > a");
  await page.click("#tab_starred");
  await becomes(() => titles(page), ["Budget"]);
  await leave(page);
}

async function aReloadKeepsTheModeTheDraftsAndThePlace() {
  const lines = Array.from({ length: 120 }, (_, number) => `Line ${number} of the notes.`).join("\n\n");
  await create("Notes", lines);
  const page = await open("Ada", "Notes");
  const shownAt = () => page.getByText("Line 80").evaluate((line) => Math.round(line.getBoundingClientRect().top));
  await suggest(page);
  await select(page, "Line 80");
  await page.keyboard.press("Control+Alt+m");
  await page.waitForSelector("#cards textarea:focus");
  await page.keyboard.type("Half a thou");
  const top = await shownAt();
  await page.reload();
  await ready(page);
  await becomes(async () => [await shownAt(), await page.inputValue("#cards .open textarea")], [top, "Half a thou"]);
  if (IS_PHONE) await page.$eval(TEXT, ({ editor }) => editor.view.focus()); // a phone waits for a tap
  await page.waitForSelector(`${TEXT}:focus`);
  await page.keyboard.type("!");
  await becomes(() => texts(page, `${TEXT} p:has(ins)`), ["Line 80! of the notes."]);

  await page.click(".bar > a");
  await create("Notes", `A new first paragraph.\n\n${lines}`);
  await page.goto(`${node.origin}/?doc=Notes`);
  await page.waitForSelector(`${TEXT} :text('A new first')`);
  await page.locator("#cards .draft textarea").press("Control+Enter");
  await becomes(async () => (await (await request("Notes", "/comments")).json()).comments
    .map(({ body, quote }) => [body, quote]), [["Half a thou", "Line 80"]]);
  await page.reload();
  await ready(page);
  await becomes(() => page.locator("#cards .draft").count(), 0);
  await leave(page);
}

async function anInputMethodReplacesASelectionWhileSuggesting() {
  await create("Ferry", "The ferry leaves at nine\n");
  const page = await open("Ada", "Ferry");
  const { compose, commit } = await withInputMethod(page);
  await suggest(page);
  for (const [count, words] of ["at", "nine", "The"].entries()) {
    await select(page, words);
    for (const text of ["k", "く", "くj", "くじ"]) await compose(text);
    await commit("九時");
    await becomes(async () => (await texts(page, `${TEXT} ins`)).join(""), "九時".repeat(count + 1));
  }
  await becomes(() => texts(page, `${TEXT} p`), ["The九時 ferry leaves at九時 nine九時"]);
  await leave(page);
}

async function slashKnowsCommonNamesAndOnlyCodeLoadsGrammars() {
  await create("Blocks", "First\n");
  const page = await open("Ada", "Blocks");
  const hasGrammars = () => page.evaluate(() =>
    performance.getEntriesByType("resource").some(({ name }) => name.includes("code_grammars")));
  await select(page, "First", true);
  await page.keyboard.type("\n/h1\nTitle\n/todo\nTask\n\n");
  await becomes(() => texts(page, `${TEXT} :is(h1, [data-checked] p)`), ["Title", "Task"]);
  expect(!(await hasGrammars()), "the grammars were loaded without code");
  await page.keyboard.type('```js\nconst rooms = ["Hall", 60]; // seats');
  await becomes(() => texts(page, `${TEXT} code [class^=hljs]`), ["const", '"Hall"', "60", "// seats"]);
  await inspectBoth(page, "code");
  const printed = async (colorScheme) => {
    await page.emulateMedia({ media: "print", colorScheme });
    return page.$$eval(`${TEXT} code [class^=hljs]`, (tokens) => tokens.map((each) => getComputedStyle(each).color));
  };
  await becomes(() => printed("dark"), await printed("light"));
  const phone = await open("Ben", "Blocks", PHONE);
  expect((await phone.locator(`${TEXT} [type=checkbox]`).boundingBox()).width >= 24, "the box is too small to tap");
  await inspect(phone, "tasks-phone");
  await leave(page, phone);
}

async function codeWithoutALanguageIsGuessed() {
  await create("Code", '```\n{"rooms": [1, 2, 3], "seats": 60, "free": true}\n```\n\n' +
    "```\na:hover { color: #fff; margin: 0 1px; }\n```\n");
  const page = await open("Ada", "Code");
  await becomes(() => texts(page, `${TEXT} .hljs-attr`), ['"rooms"', '"seats"', '"free"']);
  await becomes(() => texts(page, `${TEXT} .hljs-attribute`), ["color", "margin"]);
  await leave(page);
}

async function tablesFitTheirContentAlsoInPrint() {
  const rowOf = (cells) => `| ${cells.join(" | ")} |\n`;
  const tableOf = (head, ...rows) => [head, head.map(() => "---"), ...rows].map(rowOf).join("");
  const months = "Jan Feb Mar Apr May Jun Jul Aug".split(" ");
  await create("Tables", `${tableOf(["No", "What we decided", "Cost"],
    ["1", "The roof above the hall gets new tiles before the winter, and the gutters are cleaned.", "€12,400.00"])}
Between\n\n${tableOf(["Room", ...months], ["Hall", ...months.map(() => "1,234,567.89")])}`);
  const page = await open("Ada", "Tables");
  const faults = () => page.$eval(TEXT, (text) => [...text.querySelectorAll("td p, table")].flatMap((part) => {
    const { left, right } = part.getBoundingClientRect(), range = document.createRange();
    range.selectNodeContents(part);
    const isBroken = part.matches("p") && !/\s/.test(part.textContent) && range.getClientRects().length > 1;
    return left < 0 || right > innerWidth || isBroken ? [part.textContent] : [];
  }));
  const [number, words, cost] = await page.$$eval(`${TEXT} th`, (cells) => cells.map((cell) => cell.offsetWidth));
  // A phone has no room to spare, and without calc-size() a browser shares it among all columns.
  const getsTheRest = !IS_PHONE && await page.evaluate(() => CSS.supports("width: calc-size(max-content, size)"));
  expect(getsTheRest ? words > 4 * number && words > 3 * cost : words > 3 * number && words > 1.5 * cost,
    `the columns have ${number}, ${words} and ${cost} px`);
  if (!IS_PHONE) await becomes(faults, []); // there, the wide table scrolls
  await inspectBoth(page, "tables");
  await create("Rooms", tableOf(["Room", "Seats", "Good for", "Price a day"],
    ["Garden", "6", "Talks and parties", "€120"]));
  const phone = await open("Ben", "Rooms", PHONE);
  expect(await phone.$eval(".tableWrapper", (each) => each.scrollWidth <= each.clientWidth), "a small table scrolls");
  await leave(phone);
  await page.evaluate(() => dispatchEvent(new Event("beforeprint")));
  await page.emulateMedia({ media: "print" });
  await page.setViewportSize({ width: 643, height: 800 }); // A4 within its margins
  await becomes(faults, []);
  await leave(page);
}

async function findHasOptionsAndDrawsOnlyWhatIsNearTheScreen() {
  const paragraph = `${"These sentences repeat themselves. ".repeat(10)}\n\n`;
  await create("Long", `Ada’s cat, Ada's Cat, a category, a nai\u0308f.\n\n${paragraph.repeat(150)}`);
  const page = await open("Ada", "Long");
  const count = (wanted) => becomes(() => page.textContent(".finder [role=status]"), wanted);
  const drawn = () => page.locator(`${TEXT} [class*=search-match]`).count();
  await page.keyboard.press("Control+f");
  await page.fill(".finder [aria-label=Find]", "ada's");
  await count("1 of 2");
  await page.fill(".finder [aria-label=Find]", "naïf");
  await count("1 of 1");
  await select(page, "Ada");
  await page.fill(".finder [aria-label=Find]", "cat");
  await count("1 of 3");
  await press(page, "Whole word");
  await count("1 of 2");
  await press(page, "Match case");
  await count("1 of 1");
  await inspectBoth(page, "find");
  await press(page, "Whole word");
  await page.fill(".finder [aria-label=Find]", "e");
  await count("1 of 15001");
  expect((await drawn()) < 2000, `${await drawn()} matches are drawn`);
  await page.$eval("#paper", (paper) => (paper.scrollTop = paper.scrollHeight));
  await page.waitForSelector(`${TEXT} p:last-child .ProseMirror-search-match`);
  await page.reload();
  await count("15001 found");
  await leave(page);
}

async function linksToDocumentsOpenInTheSameTabAndShareOffersTheAddress() {
  await create("Target", "Here\n", { title: "Travel rules" });
  await create("Source", "See the rules.\n");
  const page = await open("Ada", "Source");
  await select(page, "rules");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("travel");
  await page.waitForSelector("#choices [aria-selected=true]:has-text('Travel rules')");
  await inspectBoth(page, "link");
  await press(page, "Apply");
  await page.click(`${TEXT} a`);
  await page.waitForSelector(".link-card :text-is('Travel rules')");
  await page.click(".link-card a");
  await page.waitForSelector("#name:text-is('Travel rules')", { state: "attached" });
  await openFromBar(page, "share");
  await becomes(async () => (await page.inputValue("#link_write")).includes("#k="), true);
  await becomes(() => page.locator("#share_links input").first().inputValue(), `${node.origin}/?doc=Target`);
  await inspectBoth(page, "share");
  const viewer = await visit(`${node.origin}/?doc=Source#k=${weft("link", "*", "view").split("#k=")[1]}`);
  await viewer.click("#paper .ProseMirror a");
  await viewer.waitForSelector("#paper .text :text-is('Here')");
  await leave(page, viewer);
}

async function aViewerGetsTheTitleButNotThePlainEditor() {
  await create("Notice", "Closed today.\n");
  const page = await visit("about:blank"), modules = [];
  const opened = page.waitForRequest("**/editor/list-*"); // the page loads that last
  page.on("request", (sent) => modules.push(sent.url()));
  await page.goto(`${node.origin}/?doc=Notice#k=${weft("link", "*", "view").split("#k=")[1]}`, { waitUntil: "commit" });
  await Promise.all([opened, page.waitForSelector("#paper .ProseMirror p")]);
  expect(!modules.some((url) => url.includes("/editor/plain-")), "the page has loaded the plain editor");
  expect(await page.isVisible("#headline"), "the title is gone");
  await leave(page);
}

async function theCaretBeginsAtTheTopAndEnterRestylesOnlyItsSurroundings() {
  await create("Rules", `***\n\n${"A rule.\n\n- tea\n- jam\n\n".repeat(150)}The end.\n\nReally.`);
  const page = await open("Ada", "Rules");
  await page.$eval(TEXT, ({ editor }) => editor.view.focus());
  await page.keyboard.type("x");
  await page.waitForSelector(`${TEXT} > hr + p:text-is('xA rule.')`);
  const places = [[1280, "x"], [1280, "The end."], [390, "x"], [390, "The end."]];
  for (const [width, words] of BROWSER === "chromium" ? places : []) {
    const browser = page.context().browser();
    await select(page, words, true);
    await page.setViewportSize({ width, height: 800 });
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    await browser.startTracing(page, { categories: ["devtools.timeline"] });
    await page.keyboard.press("Enter");
    await page.evaluate(() => document.body.offsetHeight);
    const { traceEvents } = JSON.parse(await browser.stopTracing());
    const counts = traceEvents.flatMap(({ args }) => args?.elementCount ?? []);
    expect(counts.length > 0 && Math.max(...counts) < 150, `elements that were restyled at ${width} px: ${counts}`);
  }
  await leave(page);
}

// Counts in `mapped` how often the page maps a position through a step.
const countMappings = (page) => page.$eval(TEXT, ({ editor }) => {
  const prototype = Object.getPrototypeOf(editor.state.tr.insertText("x").mapping.maps[0]), { _map } = prototype;
  globalThis.mapped = 0;
  prototype._map = function (...args) {
    globalThis.mapped++;
    return _map.apply(this, args);
  };
  editor.state.tr.insertText("x").mapping.map(0);
  if (globalThis.mapped === 0) throw new Error("ProseMirror maps positions in another way now");
});

async function changingEveryParagraphTakesWorkInProportionToTheText() {
  const count = 300; // far more than the matches near the screen, whose highlights pass through each step
  await create("Kiosks", Array.from({ length: count }, (_, number) => `Ask at kiosk ${number}.\n\n`).join(""));
  const pages = [await open("Ada", "Kiosks"), await open("Ben", "Kiosks")], [ada] = pages;
  async function check(changed) {
    for (const page of pages) {
      await becomes(() => page.locator(`${TEXT} ${changed}`).count(), count);
      const mapped = await page.evaluate(() => globalThis.mapped);
      expect(mapped < count * count, `${changed}: ${mapped} positions were mapped through a step`);
      await page.evaluate(() => (globalThis.mapped = 0));
    }
  }
  async function replaceAll(wanted, replacement) {
    await ada.keyboard.press("Control+f");
    await ada.fill(".finder [aria-label=Find]", wanted);
    for (const more of await ada.locator(".finder [aria-expanded=false]").all()) await more.click();
    await ada.getByLabel("Replace with").fill(replacement);
    await press(ada, "Replace all");
  }
  await Promise.all(pages.map(countMappings));
  await select(ada, "Ask");
  for (const key of ["Control+a", "Control+b"]) await ada.keyboard.press(key);
  await check("strong");
  await select(ada, "Ask", true);
  await replaceAll("kiosk", "gate");
  await check("p:has-text('gate')");
  await suggest(ada);
  await replaceAll("gate", "desk");
  await check("p:has-text('at gatedesk ')");
  await leave(...pages);
}

async function aViewerKeepsTheSelectionWhileOthersWriteAroundIt() {
  const putPlain = (name, body) => request(name, "", { method: "PUT", body });
  for (const [name, put] of [["Minutes", create], ["Log", putPlain]]) {
    await put(name, "Top\n\nBudget of today\n\nEnd\n");
    const page = await colleague("Vera", "view", name), line = (words) => page.locator(TEXT).getByText(words);
    const selected = () => page.evaluate(() => [String(getSelection()), getSelection().anchorNode.textContent]);
    await line("of today").hover(); // waits until it stays in place
    const { x, y } = await line("of today").boundingBox();
    await page.mouse.dblclick(x + 15, y + 10);
    await becomes(selected, ["Budget", "Budget of today"]);
    await put(name, "Budget first\n\nTop\n\nOur Budget of today\n\nEnd at last\n");
    await line("at last").waitFor();
    await becomes(selected, ["Budget", "Our Budget of today"]);
    await leave(page);
  }
}

async function aReaderFollowsLinksAndSelectsAcrossThem() {
  if (IS_PHONE || BROWSER !== "chromium") return "it needs both a mouse and a touch screen";
  const image = "data:image/gif;base64,R0lGODlhAQABAIAAAP///wAAACH5BAEAAAAALAAAAAABAAEAAAICRAEAOw==";
  await create("Prices", "Tea is free\n");
  await create("Guide", `*Please* read **[[Prices]]**\n\n[![badge](${image})](?doc=Prices)\n\n![map](${image})\n`);
  const enter = async (options) => {
    const page = await colleague("Vera", "read", "Guide", options);
    await page.waitForSelector("#comments[aria-label]", { state: "attached" });
    await page.$$eval(`${TEXT} img[alt]`, (all) => all.forEach(({ style }) => (style.width = style.height = "60px")));
    return page;
  };
  const opensPricesOnce = async (page, act) => {
    await act();
    await page.waitForSelector(`${TEXT} >> text=Tea is free`);
    await page.goBack();
    await page.waitForSelector(`${TEXT} >> text=Please`);
  };

  const page = await enter(), word = (tag) => page.locator(`${TEXT} ${tag}`);
  await word("em").hover();
  await page.mouse.down();
  await word("strong").hover();
  await page.mouse.up();
  await word("[alt=map]").click();
  await becomes(() => page.$eval(TEXT, ({ editor }) => editor.state.selection.node?.attrs.alt), "map");
  expect(page.url().includes("doc=Guide"), "selecting text opened a link");
  await opensPricesOnce(page, () => word("[alt=badge]").click());
  await opensPricesOnce(page, () => word("strong").click());

  const phone = await enter(PHONE);
  await opensPricesOnce(phone, () => phone.tap(`${TEXT} [alt=badge]`));
  await opensPricesOnce(phone, () => phone.tap(`${TEXT} strong`));
  await leave(page, phone);
}

async function thePageSaysWhatScreenReadersMiss() {
  await create("Costs", "Start\n\n- [x] Tea\n\n| What | Who | Cost |\n|-|-|-|\n| Jam | Ada | |\n");
  const page = await open("Ada", "Costs"), says = (words) => becomes(() => page.textContent("#spoken"), words);
  await select(page, "Tea");
  await says("Task 1, done");
  await select(page, "Jam");
  await says("Row 2 of 2, column 1");
  await page.$eval(TEXT, ({ editor }) => {
    const { $head } = editor.state.selection;
    editor.chain().setCellSelection({ anchorCell: $head.before(-1), headCell: $head.after(-1) }).mergeCells().run();
  });
  await page.keyboard.press("Tab");
  await says("Row 2 of 2, column 3");
  await select(page, "Start");
  await says("Out of the table");
  await suggest(page);
  await select(page, "Start");
  await page.keyboard.type("Go");
  await page.waitForSelector("#cards [aria-label$='Replace Start with Go']", { state: "attached" });

  await page.click(".bar > a");
  await page.$eval("#create", (button) => (button.onblur = () => (globalThis.wasShown = button.offsetWidth > 0)));
  await page.press("#create", "Enter");
  await page.waitForSelector("#headline_field:focus");
  expect(await page.evaluate(() => globalThis.wasShown), "the button vanished with the focus");
  await leave(page);
}

async function lockedTextIsADocumentAndTakesCommentsFromTheKeyboard() {
  await create("Offer", "The roof takes three weeks.\n");
  const page = await ready(await colleague("Cleo", "comment", "Offer"));
  await page.waitForSelector(`${TEXT}[role=document]`);
  await page.keyboard.press("Control+f");
  await page.fill(".finder [aria-label=Find]", "three");
  await page.getByText("1 of 1").waitFor();
  for (const key of ["Escape", "Control+Alt+m"]) await page.keyboard.press(key);
  await page.waitForSelector("#cards textarea:focus");
  await leave(page);
}

async function dialogsFitOrScrollInLowWindows() {
  if (IS_PHONE) return "it chooses its own windows";
  await create("Low", "| a |\n| - |\n| b |\n", { folder: "House/Roof" });
  const page = await ready(await colleague("Ada", "manage", "Low"));
  const fits = (dialog) => {
    const { top, bottom } = dialog.getBoundingClientRect();
    const scrolls = innerHeight < 820 && getComputedStyle(dialog).overflowY === "auto";
    return top >= 0 && bottom <= innerHeight + 1 && (scrolls || dialog.scrollHeight <= dialog.clientHeight);
  };
  await select(page, "b");
  for (const buttons of [["#share"], ["#menu"], ["#menu", "#move"], ["#menu", "#help"], ["#comments"], ["#state"],
    ["#people .you"], ["[name=table]"], ["[name=link]"], [".bar > a", "#invite"], ["#documents button"]]) {
    for (const button of buttons) await page.click(button);
    if (buttons[0] === "#share") await page.waitForSelector("#share_stop");
    for (const [width, height] of [[1280, 650], [1280, 400], [800, 240], [640, 320], [1280, 900]]) {
      await page.setViewportSize({ width, height });
      await becomes(async () => [buttons, height, await page.$eval("dialog:modal", fits)], [buttons, height, true]);
    }
    await page.keyboard.press("Escape");
  }
  await leave(page);
}

async function aWriterRestoresTheHistoryAndAManagerDoublesNothing() {
  await create("Gone", "Our plan\n");
  const ada = await ready(await colleague("Ada", "manage", "Gone")), ben = await open("Ben", "Gone");
  await request("Gone", "", { method: "DELETE" });
  for (const page of [ada, ben]) await page.waitForSelector("#gone >> text=its history back");
  await ben.click("#gone_back");
  await ada.waitForSelector(`${TEXT} >> text=Our plan`);
  const authors = weft("blame", "Gone");
  expect(authors.includes(", passed on by Ben"), `the text has lost its author: ${authors}`);
  weft("recovery restore", "Gone", "0".repeat(48));
  expect(weft("cat", "Gone").match(/Our plan/g).length === 1, "the text is there twice");
  await leave(ada, ben);
}

await runWithTeam([aMentionAndItsReplyAppearUnderForMe, editingACommentChangesWhomItMentions,
  aMentionRevealsNothing, documentsMoveToFoldersAndGetStars,
  aReloadKeepsTheModeTheDraftsAndThePlace, anInputMethodReplacesASelectionWhileSuggesting,
  slashKnowsCommonNamesAndOnlyCodeLoadsGrammars, codeWithoutALanguageIsGuessed, tablesFitTheirContentAlsoInPrint,
  findHasOptionsAndDrawsOnlyWhatIsNearTheScreen, linksToDocumentsOpenInTheSameTabAndShareOffersTheAddress,
  theCaretBeginsAtTheTopAndEnterRestylesOnlyItsSurroundings,
  aViewerGetsTheTitleButNotThePlainEditor, changingEveryParagraphTakesWorkInProportionToTheText,
  aViewerKeepsTheSelectionWhileOthersWriteAroundIt, aReaderFollowsLinksAndSelectsAcrossThem,
  thePageSaysWhatScreenReadersMiss,
  lockedTextIsADocumentAndTakesCommentsFromTheKeyboard, dialogsFitOrScrollInLowWindows,
  aWriterRestoresTheHistoryAndAManagerDoublesNothing],
{ nodes: 2 });
