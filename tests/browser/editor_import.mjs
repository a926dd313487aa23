// SPDX-License-Identifier: MIT
// What comes into the editor page is kept, or the page says what was dropped.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { diagnostic } from "./support/tap.mjs";
import { becomes, colleague, inspectBoth, leave, request, runWithTeam, setOffline, weft } from "./support/team.mjs";

const { zipSync } = createRequire(new URL("../../src/web/package.json", import.meta.url))("fflate");
const TEXT = "#paper .text";
const DOCS = fileURLToPath(new URL("../../docs", import.meta.url));

const get = async (name, Accept = "text/markdown") => (await request(name, "", { headers: { Accept } })).text();
const put = (name, body) =>
  request(name, "?rich=1", { method: "PUT", headers: { "Content-Type": "text/markdown" }, body });
const nameOf = (page) => new URL(page.url()).searchParams.get("doc");
const file = (name, content) => ({ name, mimeType: "text/plain", buffer: Buffer.from(content) });
const zip = (name, files) =>
  file(name, zipSync(Object.fromEntries(Object.entries(files).map(([path, each]) => [path, Buffer.from(each)]))));

// Resolves to the page, and to what it says.
async function importFiles(...files) {
  const page = await colleague("Anna", "write");
  await page.waitForSelector("#import");
  await page.setInputFiles("#import_files", files);
  // A folder takes as long as it has files, so only the time limit of the whole test applies.
  return [page, await page.textContent(".notice:has-text('mported') p", { timeout: 0 })];
}

async function download(page, format) {
  await page.click("#menu");
  await page.click("#download");
  const [saved] = await Promise.all([page.waitForEvent("download"),
    page.getByRole("button", { name: format }).click()]);
  return readFileSync(await saved.path(), "utf8");
}

// The marked words of a page's text, each with the names of its marks.
const markedWords = (page) => page.$eval(TEXT, ({ editor }) => editor.state.doc.lastChild.children
  .filter(({ marks }) => marks.length > 0).map(({ text, marks }) => `${text}: ${marks.map(({ type }) => type.name)}`));

async function everyMarkSurvivesMarkdownAndHtml() {
  await put("marks", "start");
  const page = await colleague("Anna", "write", "marks");
  await page.waitForSelector(`${TEXT} >> text=start`);
  await page.$eval(TEXT, ({ editor }) => {
    const { schema } = editor, { marks } = schema;
    const types = Object.values(marks).filter(({ name }) => !["insertion", "deletion", "verbatim"].includes(name));
    const create = (type) => type.create({ href: "https://example.org/" });
    const pairs = types.flatMap((a, index) => types.slice(index).map((b) => create(b).addToSet([create(a)])));
    const words = pairs.flatMap((set, index) => [schema.text(" "), schema.text(`word${index}`, set)]);
    editor.view.dispatch(editor.state.tr.insert(6, words));
  });
  const wanted = await markedWords(page);
  for (const name of ["superscript", "subscript", "underline", "highlight", "link,code"])
    assert(wanted.some((word) => word.endsWith(`: ${name}`)), name);
  const markdown = await download(page, "Markdown");
  for (const each of [file("a.md", markdown), file("b.html", await download(page, "Web page")),
    file("c.html", await get("marks", "text/html"))]) {
    const [copy] = await importFiles(each);
    await copy.waitForSelector(`${TEXT} >> text=start`);
    assert.deepEqual(await markedWords(copy), wanted, each.name);
    await leave(copy);
  }
  await leave(page);
}

async function sourceCanBeEditedAndNeverRuns() {
  const source = "---\ntitle: Tour\n---\n\n<script>window.ran = true</script>\n\n> [!NOTE]\n> Wrapped\n" +
    '> lines, $a_1$ and <img src=x onerror="window.ran = true">[^1]\n\n```js title="a"\nb\n```\n\n[^1]: A note\n';
  const [page, said] = await importFiles(file("notes.md", source));
  assert.equal(said, "Imported 1 document.");
  await page.click(`${TEXT} pre >> text=A note`);
  await page.keyboard.press("Control+End");
  await page.keyboard.type(" *too*");
  await page.$eval(TEXT, ({ editor }) => editor.state.doc.descendants((node, pos) =>
    void (node.text === "$a_1$" && editor.commands.setTextSelection(pos + 4))));
  await page.keyboard.type("^*");
  const edited = source.replace("A note", "A note *too*").replace("a_1", "a_1^*");
  assert.equal(await download(page, "Markdown"), edited);
  assert.doesNotMatch(await download(page, "Web page"), /<script|<img/);
  assert.equal(await page.evaluate(() => window.ran), undefined);
  await inspectBoth(page, "verbatim");
  await leave(page);
}

async function pastedMarkdownStaysTextOffline() {
  await put("pasted", "start");
  const page = await colleague("Anna", "write", "pasted");
  await page.click(`${TEXT} >> text=start`);
  await setOffline(page, true);
  await page.$eval(TEXT, (text) => {
    const clipboardData = new DataTransfer();
    text.editor.commands.selectAll();
    clipboardData.setData("text/plain", "# Plan\n- [ ] one");
    text.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  });
  await becomes(() => page.locator(`${TEXT} > p`).allTextContents(), ["# Plan", "- [ ] one"]);
  await leave(page);
}

async function linksLeadToHeadings() {
  await put("long", `[down](#über-uns-1)\n\n## Über uns!\n\n${"text\n\n".repeat(80)}## Über *uns*\n\n` +
    "[up](#Über%20Uns!) [terms](#Terms)\n\n<a name=\"terms\"></a>Pay in a week.");
  const page = await colleague("Anna", "write", "long");
  const isAtHeading = () => page.waitForFunction((text) => {
    const top = document.querySelectorAll(`${text} h2`)[1]?.getBoundingClientRect().top;
    return top > 0 && top < innerHeight;
  }, TEXT);
  await page.click(`${TEXT} a`, { modifiers: ["Control"] });
  await isAtHeading();
  await page.reload();
  await isAtHeading();
  const html = await download(page, "Web page");
  assert(html.includes('<h2 id="über-uns-1">') && html.includes(`href="#${encodeURI("über-uns-1")}"`), html);
  assert(html.includes(`href="#${encodeURI("über-uns")}"`), "a link that names a heading by its text");
  assert(html.includes('href="#terms"') && /<p><span id="terms"><\/span>.*Pay in a week/.test(html), html);
  assert((await get("long", "text/html")).includes('<h2 id="user-content-über-uns-1">'));
  await leave(page);
}

async function webPagesKeepTheirWordsAndLines() {
  const [page, said] = await importFiles(file("page.html", '<p><b>one</b>\n<a href="#s2">two</a></p><section id="s2">' +
    '<h2>Next</h2></section><dl><dt>a</dt><dt>b</dt></dl><pre class="language-sh"><div>make</div>' +
    '<div>make<br>test</div></pre><video src="a.mp4">No video</video><a href="gone.html">gone</a>'));
  assert.equal(said, "Imported 1 document. “page.html” lost its videos. " +
    "In “page.html”, 1 link won't open: “gone.html”.");
  await becomes(() => get(nameOf(page)),
    "**one** [two](#next)\n\n## Next\n\na\n\nb\n\n```sh\nmake\nmake\ntest\n```\n\n[gone](gone.html)\n");
  await leave(page);
}

async function whatABrowserDrawsAroundWordsIsKept() {
  const lines = (...texts) => texts.map((text) => `<span style="display: block">${text}</span>`).join("");
  const [page] = await importFiles(file("page.html", `<pre>${lines("a", "b")}</pre><p>${lines("c", "d")}</p>` +
    "<p><q>e</q> <kbd>Ctrl</kbd> <ruby>漢<rt>kan</rt></ruby></p>"));
  await becomes(() => get(nameOf(page)), "```\na\nb\n```\n\nc\\\nd\n\n“e” `Ctrl` 漢(kan)\n");
  await leave(page);
}

async function equationsAndRaisedTextKeepTheirMeaning() {
  const [page, said] = await importFiles(file("page.html", "<p><math><msup><mn>10</mn><mn>6</mn></msup></math> " +
    "<math><mfrac><mrow><mi>a</mi><mo>+</mo><mn>1</mn></mrow><mn>2</mn></mfrac></math> " +
    '<span class="katex"><math><semantics><mi>x</mi><annotation encoding="application/x-tex">x^2</annotation>' +
    '</semantics></math><span aria-hidden="true">x2</span></span> m<span style="mso-text-raise: 3pt">2</span></p>' +
    '<p><input type="checkbox" checked> yes <input type="checkbox"> no</p>' +
    '<div style="font-family: Consolas; white-space: pre"><div>if a:</div><div>  b</div></div>'));
  assert.equal(said, "Imported 1 document. “page.html” lost its layout of equations.");
  await becomes(() => get(nameOf(page)),
    "10<sup>6</sup> (a+1)/2 $x^2$ m<sup>2</sup>\n\n☒ yes ☐ no\n\n```\nif a:\n  b\n```\n");
  await leave(page);
}

async function importsAs(html, markdown, message = "") {
  const [page, said] = await importFiles(file("page.html", html));
  await becomes(() => get(nameOf(page)), markdown);
  assert.equal(said, `Imported 1 document.${message}`);
  await leave(page);
}

async function styleSheetsKeepTheirMeaning() {
  const list = (tag, level, text, start = "") =>
    `<${tag} class="c9 lst-kix_a1-${level}" ${start}><li>${text}</li></${tag}>`;
  await importsAs(`<style>p .plain { font-weight: 400 } .b, h2 { font-weight: 700 } .i { font: italic 1em serif }
    .up { vertical-align: super } .old { text-decoration: line-through } .link { text-decoration: underline }
    .gone, .wide { display: none } @media screen { .wide { display: inline } } @media print { .i { display: none } }
    .b::after { display: none }</style><h2>Tank</h2><p><span class="b">Never</span> <span class="b plain">above</span>
    10<span class="up">3</span> <span class="old">90</span> <span class="old" style="text-decoration: none">70</span>
    <span class="gone">draft</span><span hidden>note</span><span class="i wide">euros</span>
    <span class="link"><a href="https://example.org/">shop</a></span></p>` +
    list("ol", 0, "one", "start=1") + list("ul", 1, "sub") + list("ol", 0, "two", "start=2") +
    list("ol", 0, "new", "start=1"),
  "## Tank\n\n**Never** above 10<sup>3</sup> ~~90~~ 70 *euros* [shop](https://example.org/)\n\n" +
    "1. one\n   - sub\n2. two\n\n1) new\n", " “page.html” lost its hidden text.");
  await importsAs('<div style="display: none"><p>All of it</p></div><script>show()</script>', "All of it\n");
}

async function ourWebPagesKeepTheirTasksAndHiddenSource() {
  const markdown = "- [x] a\n  - [ ] b\n- [ ] c\n\n[note]: https://example.org/\n";
  await put("tasks", markdown);
  const page = await colleague("Anna", "write");
  await page.goto(new URL("?doc=tasks", page.url()).href);
  await page.waitForSelector(`${TEXT}[contenteditable=true] li`);
  await importsAs(await download(page, "Web page"), markdown);
  await leave(page);
}

async function convertingAPageLoadsNothing() {
  const page = await colleague("Anna", "write"), asked = [];
  await page.waitForSelector("#import");
  page.on("request", (each) => each.url().includes("probe") && asked.push(each.url()));
  await page.setInputFiles("#import_files", file("page.html", `<link rel="stylesheet" href="/probe1">
    <style>@import "/probe2"; li { background: url(/probe3); font-weight: bold }</style>
    <ul class="lst-kix_a-0"><li>a<video poster="/probe4"><img src="/probe5"></video></li></ul>`));
  await page.waitForSelector(`${TEXT} li strong`);
  assert.deepEqual(asked, []);
  await leave(page);
}

async function ticksOfOtherProgramsAreKept() {
  const notion = (state, text) => `<ul class="to-do-list"><li><div class="checkbox checkbox-${state}"></div> ` +
    `<span class="${state}">${text}</span><div class="indented"></div></li></ul>`;
  const evernote = (checked, text) =>
    `<li data-checked="${checked}"><div><input type="checkbox" class="list-bullet-todo"></div><div>${text}</div></li>`;
  await importsAs([
    '<style>.on { text-decoration: line-through }</style><ul class="inline-task-list"><li class="checked">a' +
      '<ul class="inline-task-list"><li>b</li></ul></li></ul>',
    notion("on", "c") + notion("off", "d"),
    `<ul class="en-todolist">${evernote(true, "e")}${evernote(false, "f")}</ul>`,
    '<div><input type="checkbox" checked>g</div><div><input type="checkbox" class="en-todo" checked="false">h</div>',
    `<ul>${evernote(false, "plain")}<li class="checked">too</li></ul>`,
    '<div>i <input type="checkbox" checked></div><div><input type="checkbox" id="menu"><p>Menu</p></div>',
  ].join("<hr>"), ["- [x] a\n  - [ ] b", "- [x] c\n- [ ] d", "- [x] e\n- [ ] f", "- [x] g\n- [ ] h", "- plain\n- too",
    "i ☒\n\nMenu\n"].join("\n\n---\n\n"));
}

async function pagesOfWordKeepTheirNumbers() {
  const line = (tag, level, sign, text) => `<${tag} style="mso-list:l0 level${level} lfo1">` +
    `<span style="mso-list:Ignore">${sign}<span>&nbsp; </span></span>${text}</${tag}>`;
  await importsAs(line("h2", 2, "4.1", "Keys") + line("p", 1, "1.", "a") + line("p", 1, "2.", "b") +
    line("p", 1, "1.", "anew") + '<p><span style="mso-highlight:\nyellow">Note</span></p>' +
    line("p", 1, "c)", "third") + "<p>Then</p>" + line("p", 2, "2.5", "fifth") + line("p", 2, "6.0", "sixth"),
  "## 4.1 Keys\n\n1. a\n2. b\n\n1) anew\n\n<mark>Note</mark>\n\n3. third\n\nThen\n\n5. fifth\n6. sixth\n");
}

async function pagesOfEvernoteKeepTheirCode() {
  await importsAs('<html><svg aria-hidden="true"><symbol><svg><path d="M0 0h1"/></svg></symbol></svg>' +
    "<en-codeblock><div>if a:</div><div><br></div><div>&nbsp; b</div></en-codeblock>" +
    '<div><span style="--en-highlight:yellow">Mind</span> <span style="-evernote-highlight:false">this</span></div>' +
    '<div style="-en-codeblock: true"><div>c</div><div>d</div></div></html>\0',
  "```\nif a:\n\n  b\n```\n\n<mark>Mind</mark> this\n\n```\nc\nd\n```\n");
}

async function pagesOfConfluenceKeepTheirEmojiAndLanguages() {
  await importsAs('<h2>Plan</h2><div>\n  By Anna <img data-emoji-id="1f469-200d-1f527" src="a.png" alt="(blue star)">' +
    '</div><pre data-syntaxhighlighter-params="brush: sql; gutter: false">select 1</pre>',
  "## Plan\n\nBy Anna 👩‍🔧\n\n```sql\nselect 1\n```\n");
}

async function pagesOfNotionKeepTheirTagsAndFoldingHeadings() {
  await importsAs("<style>.tag { display: inline-block; margin-right: 0.5em }</style>" +
    '<p><span class="tag">roof</span><span class="tag">urgent</span></p>' +
    '<details><summary style="font-weight:600;font-size:1.5em">Costs</summary>' +
    '<p><span class="notion-text-equation-token"><math alttext="x"></math><span>&#xFEFF;</span></span></p></details>',
  "roof urgent\n\n## Costs\n\n$x$\n");
}

async function aStepMayBeginWithAnyBlock() {
  const steps = ["<div><pre>a</pre></div>", "<h3>b</h3>", "\n<blockquote>c</blockquote>",
    "<table><tr><td>d</td></tr></table>", "<ul><li>e</li></ul>", "f<pre>g</pre>"];
  const [page] = await importFiles(file("page.html", `<ol>${steps.map((step) => `<li>${step}</li>`).join("")}</ol>`));
  await page.waitForSelector(`${TEXT} ol`);
  assert.deepEqual(await page.$eval(TEXT, ({ editor }) => editor.state.doc.children.map((list) =>
    list.children.map((item) => `${item.childCount} ${item.lastChild.type.name} ${item.textContent}`))),
  [["2 codeBlock a", "2 heading b", "2 blockquote c", "2 table d", "2 bulletList e", "2 codeBlock fg"]]);
  await leave(page);
}

async function definitionsOfLinksLeadToTheNewDocuments() {
  const [page, said] = await importFiles(zip("wiki.zip", {
    "Index.md": "See [tags].\n\n[tags]: Tags.md#all\n[unused]: Tags.md\n[gone]: gone.md\n[//]: # (a comment)\n",
    "Tags.md": "Many",
  }));
  assert.equal(said, "Imported 2 documents.");
  await page.click("a:has-text('Index'):has-text('See')");
  await page.waitForSelector(`${TEXT} pre`);
  const text = await get(nameOf(page)), [, link] = /^See \[tags\]\((\?doc=.+)#all\)/.exec(text);
  assert(text.endsWith(`[tags]: ${link}#all\n[unused]: ${link}\n[gone]: gone.md\n[//]: # (a comment)\n`), text);
  await leave(page);
}

async function footnotesKeepTheirLinksAndImages() {
  const [page, said] = await importFiles(zip("notes.zip", {
    "Plan.md": "Roof[^1]\n\n[^1]: See [![map](<a map.svg>)](Costs.md), `[code](Costs.md)` and [gone](gone.md).\n" +
      "    Also ![[a map.svg]], ![x][m] and [c].\n\n[m]: a%20map.svg\n[c]: Costs.md\n",
    "Costs.md": "Much",
    "a map.svg": '<svg xmlns="http://www.w3.org/2000/svg" width="4" height="4"/>',
  }));
  assert.equal(said, "Imported 2 documents. In “Plan.md”, 1 link won't open: “gone.md”.");
  await page.click("a:has-text('Plan'):has-text('Roof')");
  await page.waitForSelector(`${TEXT} pre`);
  const name = nameOf(page);
  const [, path, target] =
    /See \[!\[map\]\([^/]+(\/files\/\w+)\)\]\(\?doc=(.+?)\), `\[code\]\(Costs.md\)` and \[gone\]\(gone.md\)/
      .exec(await get(name));
  assert.equal((await request(name, path)).status, 200);
  assert.equal(await get(target), "Much\n");
  assert((await get(name))
    .endsWith(`![](${name}${path}), ![x][m] and [c].\n\n[m]: ${name}${path}\n[c]: ?doc=${target}\n`));
  assert.match(await download(page, "Markdown"), /^PK[^]*images\/1\.\w+/);
  await leave(page);
}

async function aTypedWikiLinkIsNotEscaped() {
  await put("typed", "See");
  const page = await colleague("Anna", "write");
  await page.goto(new URL("?doc=typed", page.url()).href);
  await page.click(`${TEXT}[contenteditable=true] p`);
  await page.keyboard.press("End");
  await page.keyboard.type(" [[Budget]] or `[[code]]` too");
  await becomes(() => get("typed"), "See [[Budget]] or `[[code]]` too\n");
  assert.deepEqual(await markedWords(page), ["[[Budget]]: verbatim", "[[code]]: code"]);
  await leave(page);
}

async function filesArriveInTheOpenFolderAtOnce() {
  const page = await colleague("Anna", "write");
  await page.waitForSelector("#import");
  await page.goto(new URL("?folder=Trips", page.url()).href);
  await page.waitForSelector("#none_title:text-is('This folder is empty')");
  await page.setInputFiles("#import_files", zip("trips.zip", {
    "Plan.md": "[bus](rome/fares.md#By%20bus)",
    "Rome/Fares.md": `${"text\n\n".repeat(80)}## By bus`,
  }));
  await page.waitForSelector("#folders li a:has-text('Rome')");
  await page.click("#documents a:has(.name:text-is('Plan'))");
  await page.click(`${TEXT} a`, { modifiers: ["Control"] });
  await page.waitForFunction((text) => document.querySelector(`${text} h2`)?.getBoundingClientRect().top < innerHeight,
    TEXT);
  await leave(page);
}

async function aWikiKeepsItsLinksAndImages() {
  const source = "See [[costs/Fares (2023)#By bus|the fares]], [[Nowhere]] and ![[gone.png]]\n\n";
  const [page, said] = await importFiles(zip("wiki.zip", {
    "Start here.md": `${source}![[my phone.png|120]]\n`,
    "costs/Fares (2023).md": `${"text\n\n".repeat(80)}## By bus\n\nSix euros`,
    "old/Fares (2023).md": "Five euros",
    "old/Prices.html": Buffer.from('<meta charset="windows-1251"><title>\xd6\xe5\xed\xfb</title>a', "latin1"),
    "attachments/my phone.png": readFileSync(join(DOCS, "images/editor-phone.png")),
  }));
  assert.equal(said, "Imported 4 documents. " +
    "In “Start here.md”, 2 wiki links matched nothing that was imported: “Nowhere”, “gone.png”.");
  await page.waitForSelector("#documents .name:text-is('Цены')");
  await page.click("#documents a:has(.name:text-is('Start here'))");
  await page.waitForSelector(`${TEXT} .image[style*="120px"] img`);
  await becomes(async () => (await get(nameOf(page))).startsWith(`${source}![](`), true);
  await page.click(`${TEXT} >> text=the fares`);
  await page.waitForSelector(".link-card :text-is('costs/Fares (2023)')");
  await inspectBoth(page, "wiki-link");
  await page.click(".link-card a");
  await page.waitForFunction((text) => document.querySelector(`${text} h2`)?.getBoundingClientRect().top < innerHeight,
    TEXT);
  await page.goBack();
  await page.click(`${TEXT} >> text=Nowhere`, { modifiers: ["Control"] });
  await becomes(() => page.inputValue("#wanted"), "Nowhere");
  await leave(page);
}

const PNG = Buffer.from(
  "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==", "base64");

// Resolves to the Markdown of the documents in a folder by their titles, with titles in place of their random names.
async function textsIn(page, folder, count) {
  await page.goto(new URL(`?folder=${encodeURIComponent(folder)}`, page.url()).href);
  await becomes(() => page.locator("#documents li[data-name]").count(), count);
  const rows = await page.$$eval("#documents li[data-name]", (all) =>
    all.map((row) => [row.dataset.name, row.querySelector(".name").textContent]));
  const readable = (text) => rows.reduce((all, [name, title]) => all.replaceAll(`?doc=${name}`, `<${title}>`),
    text.replace(/\([^()]*files\/[0-9a-f]{64}\)/g, "(stored)").trim());
  const texts = await Promise.all(rows.map(async ([name, title]) => [title, readable(await get(name))]));
  return Object.fromEntries(texts.sort());
}

async function problemsOf(page) {
  await page.click("text=Show what is missing");
  return page.locator(".problems li").allTextContents();
}

async function linksToMissingNotesStayAndAreListed() {
  const text = "[[Compost|the heap]] [[Our notes]] [a](Soil) [b](Seeds.md) [c](../..)";
  const [page, said] = await importFiles(zip("garden.zip", {
    "garden/README.md": "# Our notes\n\nWelcome",
    "garden/Beds.md": `${text} [d](.)`,
  }));
  assert.equal(said, "Imported 2 documents. In “garden/Beds.md”, 3 links won't open: “Soil”, “Seeds.md”, “../..”. " +
    "In “garden/Beds.md”, 1 wiki link matched nothing that was imported: “Compost”.");
  await becomes(() => textsIn(page, "garden", 2), { Beds: `${text} [d](<Our notes>)`, "Our notes": "Welcome" });
  await leave(page);
}

// Changes the entries of a ZIP file's directory, which is all that the page reads. change() gets each from its start.
function withEntries(archive, change) {
  for (let at = 0; (at = archive.buffer.indexOf("PK\x01\x02", at + 1)) > 0;) change(archive.buffer.subarray(at));
  return archive;
}

async function zipFilesOfOtherProgramsArriveWhole() {
  const withoutFlag = (archive) => withEntries(archive, (entry) => (entry[9] &= ~8));
  const [page, said] = await importFiles(zip("export.zip", {
    "Part-1.zip": withoutFlag(zip("", {
      ["./Küche/Süß.md".normalize("NFD")]: "[a](Gäste.md) ![](../.gitbook/assets/a.png) ![[b.png]]",
      "__MACOSX/Küche/._Süß.md": "\0",
      ".gitbook/assets/a.png": PNG,
      ".gitbook/assets/c.png": PNG,
      ".github/template.md": "hidden",
      ".trash/b.png": "deleted",
      "images/b.png": PNG,
    })).buffer,
    "Part-2.zip": withEntries(zip("", { "K?che\\": "", "K?che\\G?ste.md": "[b](Süß.md)" }), (entry) => {
      entry[47] = 0x81; // ü and ä in code page 437
      if (entry[28] > 6) entry[53] = 0x84;
    }).buffer,
    "Küche/Tags.md": '<img src="../.gitbook/assets/c.png">',
  }));
  assert.equal(said, "Imported 3 documents. " +
    "Names in “export.zip” may be garbled. If they are, unpack it yourself and drop the folder.");
  await becomes(() => textsIn(page, "Küche", 3), {
    Gäste: "[b](<Süß>)",
    Süß: "[a](<Gäste>) ![](stored) ![](stored)",
    Tags: "![](stored)",
  });
  await leave(page);
}

async function imagesInTagsArriveWithTheirCaptions() {
  const image = '<img src="../.gitbook/assets/a (1).png" alt="Plan" width="50%">';
  const kept = `<details>${image}</details>\n\n<figure>${image}<figcaption><video></video></figcaption></figure>\n\n` +
    `<img src="https://example.org/a.png">\n\n\`\`\`html\n${image}\n\`\`\``;
  const [page, said] = await importFiles(zip("book.zip", {
    "book/Figures.md": `<figure>${image}<figcaption><p>See <a href="Kept.md">R&amp;D</a></p></figcaption></figure>` +
      `\n\n<figure>${image}<figcaption></figcaption></figure>\n\n<p align="center">\n  ${image}\n</p>\n\n` +
      `- Click ${image} or [${image}](https://example.org/)\n\n![](drawn.svg)`,
    "book/Kept.md": kept,
    "book/drawn.svg": '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><foreignObject/></svg>',
    ".gitbook/assets/a (1).png": PNG,
  }));
  assert.equal(said, "Imported 2 documents. In “book/Kept.md”, 2 images stayed behind, because HTML is kept as " +
    "source: “../.gitbook/assets/a (1).png”, “../.gitbook/assets/a (1).png”.");
  await becomes(() => textsIn(page, "book", 2), {
    Figures: "![Plan](stored)\n\nSee [R&D](<Kept>)\n\n![Plan](stored)\n\n![Plan](stored)\n\n" +
      "- Click ![Plan](stored) or [![Plan](stored)](https://example.org/)\n\n![](stored)",
    Kept: kept,
  });
  await leave(page);
}

async function damagedZipFilesAreRefused() {
  const short = withEntries(zip("short.zip", { "a.md": "All of this text" }), (entry) => entry.writeUInt32LE(3, 24));
  const [page, said] = await importFiles(short);
  assert.equal(said, "“short.zip” couldn't be imported. “a.md” in it is damaged, or has a password.");
  await leave(page);
}

async function anImportEndsWhenItsImagesAreUploaded() {
  const page = await colleague("Anna", "write");
  await page.waitForSelector("#import");
  await page.evaluate(() => {
    const { fetch } = window, held = new Promise((done) => (window.release = done));
    window.fetch = async (...all) => (/files\//.test(all[0].url ?? all[0]) && (await held), fetch(...all));
  });
  await page.setInputFiles("#import_files", zip("late.zip", { "late/a.md": "![](a.png) Late", "late/a.png": PNG }));
  await page.waitForSelector(`${TEXT} >> text=Late`);
  assert.deepEqual(await page.locator(".notice p").allTextContents(), ["Uploading…"]);
  await page.evaluate(() => release());
  await page.waitForSelector(".notice >> text=Imported 1 document");
  await leave(page);
}

async function nestedZipFilesShareTheirLimits() {
  const nested = (depth) => zip("", depth === 0 ? { "deep.md": "a" } : { [`${depth}.zip`]: nested(depth - 1) }).buffer;
  const half = zip("", { "half.bin": Buffer.alloc(101 << 20) }).buffer;
  const [page] = await importFiles(zip("limits.zip", {
    "limits/kept.txt": "kept",
    "deep.zip": nested(40),
    "first.zip": half,
    "second.zip": half,
    "broken.zip": "no ZIP file",
  }));
  await page.waitForSelector(`${TEXT} >> text=kept`);
  assert.deepEqual(await problemsOf(page), [
    "“38.zip” couldn't be imported. It is inside too many other ZIP files.",
    "“second.zip” couldn't be imported. It is too large.",
    "“broken.zip” couldn't be imported.",
    "“half.bin” couldn't be imported. Choose .md, .docx, .html or .txt files.",
  ]);
  await leave(page);
}

async function anImportStaysInSightAndLeavingAsksFirst() {
  await put("meanwhile", "Other work");
  const page = await colleague("Anna", "write");
  const asks = () => page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));
  await page.waitForSelector("#import");
  await page.evaluate(() => {
    const { fetch, setTimeout } = window, held = new Promise((done) => (window.release = done));
    window.fetch = async (...all) => (/convert/.test(all[0].url ?? all[0]) && (await held), fetch(...all));
    window.setTimeout = (run, ms, ...rest) => setTimeout(run, ms === 8000 ? 0 : ms, ...rest); // when notices expire
  });
  await page.setInputFiles("#import_files", zip("slow.zip", { "slow/a.txt": "a", "slow/b.md": "[c](gone.md)" }));
  await page.waitForSelector(".notice >> text=Reading 2 of 2");
  assert(await asks());
  await page.click('[data-name="meanwhile"] a');
  await page.waitForSelector(`${TEXT} >> text=Other work`);
  await page.goBack();
  await page.waitForSelector("#import");
  assert(await page.isVisible(".notice >> text=Reading 2 of 2"));
  await page.evaluate(() => release());
  await page.waitForSelector(".notice >> text=Imported 2 documents");
  await becomes(() => page.locator(".notice.stays").count(), 0);
  await becomes(asks, false);
  await leave(page);
}

async function pastedScriptsKeepTheirLinesAndStars() {
  await put("runbook", "start");
  const page = await colleague("Anna", "write", "runbook");
  await page.click(`${TEXT} >> text=start`);
  const paste = (script) => page.$eval(TEXT, (text, plain) => {
    const clipboardData = new DataTransfer();
    text.editor.commands.selectAll();
    clipboardData.setData("text/plain", plain);
    text.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, script);
  for (const script of [
    "# Clean up\n\nCD=/srv\necho done on `hostname`",
    "# Clean up\n\nrm /a/*.gz /b/*.sql\n\necho `date`",
    "# Where\ncd /srv\n\n# When\necho `date`",
    "# Jobs\n\n* * * * * backup\n* * * * * report",
    "#!/bin/sh\n\n# See [this](https://example.org/)",
    "// See [this](https://example.org/)\nif (a) {\n  b = c * d;\n}",
  ]) {
    await paste(script);
    await becomes(() => page.locator(`${TEXT} > p`).allTextContents(), script.split(/\n+/));
  }
  await paste("## Plan\n\nThis paragraph was wrapped by its editor, somewhere near the\nmargin. Delete `/a/*.gz`.");
  await page.waitForSelector(`${TEXT} h2 >> text=Plan`);
  await leave(page);
}

async function aLeadingHeadingBecomesTheTitle() {
  const source = "---\na: b\n---\n\n# Our tour\n\ntext\n";
  const [page] = await importFiles(zip("titles.zip", {
    "titles/tour.md": source,
    "titles/index.md": "<!-- a -->\n\n# The `map` [![ok](https://a.example/b)](https://a.example/)\n\n[[tour|Go]]\n",
    "titles/page.html": "<title>Site</title><h1>Prices</h1><h2>Prices</h2>",
    "titles/late.md": "[Top](page.html#prices) [below](page.html#prices-1)\n\n# Not first\n",
  }));
  await page.click("#folders li a:has-text('titles')");
  await becomes(async () => (await page.locator("#documents .name").allTextContents()).sort(),
    ["Our tour", "Prices", "The map", "late"]);
  const [tour, prices, map, late] = await Promise.all(["Our tour", "Prices", "The map", "late"].map((title) =>
    page.getAttribute(`#documents li:has(.name:text-is('${title}'))`, "data-name")));
  await becomes(() => get(map),
    `<!-- a -->\n\n[![ok](https://a.example/b)](https://a.example/)\n\n[Go](?doc=${tour})\n`);
  await becomes(() => get(late), `[Top](?doc=${prices}) [below](?doc=${prices}#prices)\n\n# Not first\n`);
  await page.click(`[data-name="${tour}"] a`);
  await page.waitForSelector(`${TEXT} >> text=text`);
  assert.equal(await download(page, "Markdown"), source);
  await leave(page);
}

const part = (root, xml) =>
  `<w:${root} xmlns:w="http://schemas.openxmlformats.org/wordprocessingml/2006/main">${xml}</w:${root}>`;
const run = (text, style = "") => `<w:r><w:rPr>${style}</w:rPr><w:t xml:space="preserve">${text}</w:t></w:r>`;

async function wordFilesAreImported() {
  const [page, said] = await importFiles(zip("Report.docx", {
    "word/document.xml": part("document", '<w:body><w:p><w:pPr><w:pStyle w:val="Heading2"/></w:pPr>' +
      `${run("Fares")}</w:p><w:p>${run("Take", '<w:u w:val="single"/>')}${run(" 10")}` +
      `${run("6", '<w:vertAlign w:val="superscript"/>')}</w:p></w:body>`),
    "word/header1.xml": part("hdr", `<w:p>${run("Draft")}</w:p>`),
  }));
  assert.equal(said, "Imported 1 document. “Report.docx” lost its headers and footers.");
  await becomes(() => get(nameOf(page)), "## Fares\n\n<u>Take</u> 10<sup>6</sup>\n");
  await leave(page);
}

async function wordFilesKeepTheirFieldsAndNumbers() {
  const item = (text, list, style = "Normal") =>
    `<w:p><w:pPr><w:pStyle w:val="${style}"/><w:numPr><w:ilvl w:val="0"/>` +
    `<w:numId w:val="${list}"/></w:numPr></w:pPr>${run(text)}</w:p>`;
  const [page, said] = await importFiles(zip("Lease.docx", {
    "word/numbering.xml": part("numbering",
      '<w:abstractNum w:abstractNumId="0"><w:lvl w:ilvl="0"><w:start w:val="4"/>' +
      '<w:numFmt w:val="decimal"/></w:lvl></w:abstractNum><w:num w:numId="1"><w:abstractNumId w:val="0"/></w:num>' +
      '<w:num w:numId="2"><w:abstractNumId w:val="0"/><w:lvlOverride w:ilvl="0"><w:startOverride w:val="1"/>' +
      "</w:lvlOverride></w:num>"),
    "word/document.xml": part("document", `<w:body>${item("Rent", 1)}<w:p>${run("Due ")}<w:fldSimple w:instr="DATE">` +
      `${run("1 May")}</w:fldSimple><w:r><w:br w:type="page"/></w:r>${run("not", "<w:dstrike/>")}${run(" in ")}` +
      `<w:r><w:ruby><w:rt>${run("とう")}</w:rt><w:rubyBase>${run("東")}</w:rubyBase></w:ruby></w:r></w:p>` +
      `${item("Keys", 1)}${item("Pets", 2)}${item("Noise", 2)}${item("End", 2, "Heading2")}</w:body>`),
  }));
  assert.equal(said, "Imported 1 document. “Lease.docx” lost its numbers of headings.");
  await becomes(() => get(nameOf(page)),
    "4. Rent\n\nDue 1 May ~~not~~ in 東(とう)\n\n5. Keys\n\n1) Pets\n2) Noise\n\n## End\n");
  await leave(page);
}

async function wordFilesKeepTheLinksOfTheirFields() {
  const field = (code, text) => `<w:p><w:fldSimple w:instr="${code.replaceAll('"', "&quot;")}">${run(text)}` +
    "</w:fldSimple></w:p>";
  const [page, said] = await importFiles(zip("Rules.docx", {
    "word/document.xml": part("document", "<w:body>" + field(" REF _Ref7 \\r \\h ", "below") +
      field('HYPERLINK "https://example.org/a" \\l "b" \\o "A tip"', "law") + '<w:p><w:pPr>' +
      `<w:pStyle w:val="Heading2"/></w:pPr><w:bookmarkStart w:name="_Ref7"/>${run("Pets")}</w:p></w:body>`),
  }));
  assert.equal(said, "Imported 1 document.");
  await becomes(() => get(nameOf(page)), "[below](#pets)\n\n[law](https://example.org/a#b)\n\n## Pets\n");
  await leave(page);
}

async function wordFilesKeepTheirCharacterStyles() {
  const styled = (format, text) => `<w:r><w:rPr>${format}</w:rPr><w:t>${text}</w:t></w:r>`;
  const [page, said] = await importFiles(zip("Tank.docx", {
    "word/styles.xml": part("styles", '<w:style w:type="character" w:styleId="Up"><w:name w:val="Up"/><w:rPr>' +
      '<w:vertAlign w:val="superscript"/></w:rPr></w:style>'),
    "word/document.xml": part("document", `<w:body><w:p>${run("10")}${styled('<w:rStyle w:val="Up"/>', "3")}` +
      `${styled("<w:vanish/>", "draft")}${styled('<w:vanish w:val="0"/>', "l")}</w:p></w:body>`),
  }));
  assert.equal(said, "Imported 1 document. “Tank.docx” lost its hidden text.");
  await becomes(() => get(nameOf(page)), "10<sup>3</sup>l\n");
  await leave(page);
}

async function theDocsImportWithTheirLinksAndImages() {
  const filesIn = (folder) => readdirSync(folder, { withFileTypes: true })
    .flatMap((each) => (each.isDirectory() ? filesIn(join(folder, each.name)) : join(folder, each.name)));
  const paths = filesIn(DOCS);
  const names = () => JSON.parse(weft("ls", "--prefix", "d-", "-o", "json")).map(({ document }) => document);
  const count = paths.filter((path) => /\.(md|html|txt)$/.test(path)).length, before = names();
  const [page, said] = await importFiles(
    zip("docs.zip", Object.fromEntries(paths.map((path) => [relative(DOCS, path), readFileSync(path)]))));
  assert.match(said, new RegExp(`^Imported ${count} documents`));
  await page.click("text=Show what is missing");
  await inspectBoth(page, "import-problems");
  const problems = (await page.locator(".problems li").allTextContents()).join("\n");
  await becomes(() => names().length, before.length + count);
  const folderOf = async (name) => (await (await request(name, "/data")).json()).folder;
  await becomes(async () => (await Promise.all(names().map(folderOf))).includes("guides"), true);
  const pages = new Map();
  for (const name of names().filter((each) => !before.includes(each))) pages.set(name, await get(name, "text/html"));
  let links = 0;
  for (const [name, html] of pages) {
    for (const [, href] of html.matchAll(/ (?:href|src)="(?!https?:|mailto:)(.*?)"/g)) {
      const [, target = name, id] = /^(?:\?doc=([^#]+))?(?:#(?:user-content-)?(.+))?$/.exec(href) ?? [, null];
      if (href.includes("/files/"))
        await becomes(async () => (await request(name, href.slice(name.length))).status, 200);
      else if (target === null) assert(problems.includes(href.split("#")[0]) && !/^(?!\.\.\/)\S+\.md/.test(href), href);
      else assert(pages.get(target).includes(id ? ` id="user-content-${id}"` : ""), `${href} in ${html.slice(0, 80)}`);
      links += target !== null;
    }
  }
  diagnostic(`${links} links between ${count} documents\n${problems}`);
  assert(links > 300, `${links} links`);
  await leave(page);
}

await runWithTeam([
  everyMarkSurvivesMarkdownAndHtml,
  sourceCanBeEditedAndNeverRuns,
  pastedMarkdownStaysTextOffline,
  linksLeadToHeadings,
  webPagesKeepTheirWordsAndLines,
  whatABrowserDrawsAroundWordsIsKept,
  equationsAndRaisedTextKeepTheirMeaning,
  styleSheetsKeepTheirMeaning,
  ourWebPagesKeepTheirTasksAndHiddenSource,
  convertingAPageLoadsNothing,
  ticksOfOtherProgramsAreKept,
  pagesOfWordKeepTheirNumbers,
  pagesOfEvernoteKeepTheirCode,
  pagesOfConfluenceKeepTheirEmojiAndLanguages,
  pagesOfNotionKeepTheirTagsAndFoldingHeadings,
  aStepMayBeginWithAnyBlock,
  definitionsOfLinksLeadToTheNewDocuments,
  footnotesKeepTheirLinksAndImages,
  aTypedWikiLinkIsNotEscaped,
  filesArriveInTheOpenFolderAtOnce,
  aWikiKeepsItsLinksAndImages,
  linksToMissingNotesStayAndAreListed,
  zipFilesOfOtherProgramsArriveWhole,
  imagesInTagsArriveWithTheirCaptions,
  damagedZipFilesAreRefused,
  anImportEndsWhenItsImagesAreUploaded,
  nestedZipFilesShareTheirLimits,
  anImportStaysInSightAndLeavingAsksFirst,
  pastedScriptsKeepTheirLinesAndStars,
  aLeadingHeadingBecomesTheTitle,
  wordFilesAreImported,
  wordFilesKeepTheirFieldsAndNumbers,
  wordFilesKeepTheLinksOfTheirFields,
  wordFilesKeepTheirCharacterStyles,
  theDocsImportWithTheirLinksAndImages,
]);
