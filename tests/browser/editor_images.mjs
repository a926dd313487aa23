// SPDX-License-Identifier: MIT
// Images, downloads and imports in the editor, on a node with access control.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { becomes, colleague, inspect, IS_PHONE, leave, node, PHONE, request, runWithTeam, visit, weft }
  from "./support/team.mjs";

const TEXT = "#paper .text[contenteditable=true]";
const RICH = { Accept: "application/vnd.weft.rich+json" };

const create = (name, markdown) =>
  request(name, "?rich=1", { method: "PUT", body: markdown, headers: { "Content-Type": "text/markdown" } });
const jsonOf = async (name) => (await request(name, "", { headers: RICH })).json();
const imagesIn = (json) => (json.type === "image" ? [json.attrs] : (json.content ?? []).flatMap(imagesIn));
const storedImages = async (name) => imagesIn(await jsonOf(name));
const shownWidths = (page) => page.$$eval("#paper .image img", (all) => all.map((image) => image.naturalWidth));
const nameOf = (page) => new URL(page.url()).searchParams.get("doc");
const flush = (page, wanted) => page.$eval(TEXT, ({ editor }, level) => editor.rich.doc.flush({ level }), wanted);

async function write(name, markdown, options) {
  await create(name, markdown);
  const page = await colleague("Berta", "write", name, options);
  await page.waitForSelector(`${TEXT} >> text=/\\w/`);
  await select(page, "end");
  return page;
}

const select = (page, what) => page.$eval(TEXT, ({ editor }, place) => {
  editor.view.focus();
  editor.commands.focus(place);
}, what);

async function picture(page, type = "image/png", width = 300, height = 200) {
  return Buffer.from(await page.evaluate(([mime, ...size]) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: size[0], height: size[1] });
    Object.assign(canvas.getContext("2d"), { fillStyle: "teal" }).fillRect(0, 0, ...size);
    return canvas.toDataURL(mime).split(",")[1];
  }, [type, width, height]), "base64");
}

// how: "paste" or "drop". files: [{ name, bytes, padding }], which all claim to be PNG.
const bring = (page, how, { files = [], html = "" }, at = TEXT) => page.$eval(at, (text, [type, list, markup]) => {
  const data = new DataTransfer(), { left, bottom } = text.getBoundingClientRect();
  for (const { name, bytes, padding = 0 } of list)
    data.items.add(new File([Uint8Array.from(bytes), new Uint8Array(padding)], name, { type: "image/png" }));
  if (markup) data.setData("text/html", markup);
  const event = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data, clientX: left + 400,
    clientY: bottom - 5 };
  text.dispatchEvent(type === "paste" ? new ClipboardEvent(type, event) : new DragEvent(type, event));
}, [how, files.map(({ name = "a.png", bytes, padding }) => ({ name, bytes: [...bytes], padding })), html]);

async function switchOffline(page) {
  await page.click("#menu");
  await page.click("#offline");
  await page.keyboard.press("Escape");
}

async function aScreenshotPastedOfflineReachesColleaguesAndViewLinksOnly() {
  const first = await write("offline", "Look:"), address = first.url();
  await switchOffline(first);
  await bring(first, "paste", { files: [{ bytes: await picture(first) }] });
  await becomes(() => shownWidths(first), [300]);
  await flush(first, "kept");
  const page = Object.assign(await first.context().newPage(), { errors: first.errors });
  await first.close();
  await page.goto(address);
  await becomes(() => shownWidths(page), [300]);

  let release;
  const released = new Promise((done) => (release = done));
  await page.route("**/files/*", (route) => released.then(() => route.continue()));
  await switchOffline(page);
  const other = await colleague("Chen", "write", "offline");
  await other.waitForSelector(".image .missing:text('arrived')");
  assert.deepEqual(await other.$eval(".image", ({ firstChild: box }) => // each retry replaces the box
    [box.offsetWidth, box.offsetHeight]), [300, 200]);
  assert.notEqual(await page.textContent("#state"), "Saved");
  release();
  await page.waitForSelector("#state:text-is('Saved')");
  await becomes(() => shownWidths(other), [300]);

  const viewer = await visit(`${node.origin}/?doc=offline#k=${weft("link", "offline", "view").split("#k=")[1]}`);
  await becomes(() => shownWidths(viewer), [300]);
  const [{ src }] = await storedImages("offline");
  assert.equal((await fetch(`${node.origin}/v1/docs/offline/${src}`)).status, 401);
  await leave(page, other, viewer);
}

async function othersSeeWhoIsAddingAnImage() {
  const page = await write("adding", "Text"), other = await colleague("Chen", "write", "adding");
  await page.route("**/files/*", (route) => route.abort());
  await bring(page, "drop", { files: [{ bytes: await picture(page) }] }, "#paper");
  await other.waitForSelector("text=Berta is adding an image…");
  await inspect(other, "image-waiting");
  await page.unroute("**/files/*");
  await becomes(() => shownWidths(other), [300]);
  await leave(page, other);
}

async function anImageThatTheServerRefusesLeavesTheText() {
  const page = await write("large", "**Text**"), other = await colleague("Chen", "write", "large");
  const before = await jsonOf("large"), bytes = await picture(page), notice = ".notice:has-text('refused an image')";
  let release;
  const released = new Promise((done) => (release = done));
  await page.route("**/files/*", (route) => released.then(() => route.fulfill({ status: 413, body: "Too large" })));
  await bring(page, "drop", { files: [{ bytes }] }, "#paper");
  await other.waitForSelector("text=Berta is adding an image…");
  const withImage = await other.$eval(TEXT, ({ editor }) => editor.rich.doc.rich.toJSON());
  release();
  const [download] = await Promise.all([page.waitForEvent("download"), page.click(`${notice} >> text=Download`)]);
  assert.deepEqual(await readFile(await download.path()), Buffer.from(bytes));
  await other.waitForSelector("#paper .image", { state: "detached" });
  await becomes(() => jsonOf("large"), before);
  await becomes(() => other.$eval(TEXT, ({ editor }) => editor.rich.doc.presence.others.some((each) => each.addsImage)),
    false);

  // An image may also be refused while its document is closed, as after an import.
  const address = page.url();
  await page.goto("about:blank");
  await other.$eval(TEXT, ({ editor }, json) => editor.rich.doc.rich.replace(json), withImage);
  await page.goto(address);
  await page.waitForSelector(notice);
  await other.waitForSelector("#paper .image", { state: "detached" });
  await leave(page, other);
}

async function refusalsChangeNothing() {
  const page = await write("refusals", "Keep this"), png = await picture(page), before = await jsonOf("refusals");
  const only = "Only images can be added here.";
  await select(page, "all");
  for (const [how, file, message] of [
    ["paste", { bytes: Buffer.from("%PDF-1.7"), name: "a.pdf" }, only],
    ["paste", { bytes: Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>') }, only],
    ["drop", { bytes: Buffer.from("<script>alert(1)</script>") }, only],
    ["paste", { bytes: Buffer.from("GIF89a=1;alert(1)") }, only],
    ["paste", { bytes: png, padding: 10 << 20 }, "This image is too large. The limit is 10 MB."],
  ]) {
    await bring(page, how, { files: [file] });
    await page.click(`.notice:has-text("${message}") [aria-label=Dismiss]`);
    assert.equal(await page.innerHTML(TEXT), "<p>Keep this</p>");
    await select(page, "all");
  }
  assert.deepEqual(await jsonOf("refusals"), before);
  await leave(page);
}

async function photosAreScaledAndLoseTheirLocation() {
  const page = await write("photos", "Photos", PHONE), exif = Buffer.from("\xff\xe1\0\x10Exif\0\0Lisbon!!", "latin1");
  const tag = (jpeg) => Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]);
  const files = [tag(await picture(page, "image/jpeg", 4000, 1000)), tag(await picture(page, "image/jpeg"))];
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.click("#toolbar [name=image]")]);
  await chooser.setFiles(files.map((buffer) => ({ name: "photo.jpg", mimeType: "image/jpeg", buffer })));
  await becomes(() => shownWidths(page), [2560, 300]);
  await becomes(async () => (await storedImages("photos")).map(({ width, height }) => [width, height]),
    [[2560, 640], [300, 200]]);
  for (const { src } of await storedImages("photos")) {
    await becomes(async () => (await request("photos", `/${src}`)).headers.get("Content-Type"), "image/jpeg");
    assert(!(await (await request("photos", `/${src}`)).text()).includes("Lisbon"));
  }
  assert(await page.$eval("#paper", (paper) => paper.scrollWidth <= paper.clientWidth), "the page scrolls sideways");
  await leave(page);
}

async function aSelectedImageHasTools() {
  const page = await write("tools", "Before"), bytes = await picture(page);
  const stored = async () =>
    (await storedImages("tools")).map(({ alt, width, height }) => [alt ?? null, width, height]);
  await bring(page, "paste", { files: [{ bytes }] });
  await page.waitForSelector(".image img");
  await page.keyboard.type("After");
  await page.click(".image img");
  const { x, y } = await page.locator(".grip.right").boundingBox();
  await inspect(page, "image-selected");
  await page.mouse.move(x + 5, y + 5);
  await page.mouse.down();
  await page.mouse.move(x - 145, y + 5);
  await page.mouse.up();
  await becomes(stored, [[null, 150, 100]]);
  await page.getByRole("button", { name: "Description" }).click();
  await page.getByRole("textbox", { name: "Description" }).fill("A box");
  await page.keyboard.press("Enter");
  await page.waitForSelector(`${TEXT}:focus img[alt='A box']`);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Medium" }).click();
  await becomes(stored, [IS_PHONE ? ["A box", 175, 117] : ["A box", 340, 227]]);
  const [file] = await Promise.all([page.waitForEvent("download"), page.click(".image-card >> text=Download")]);
  assert.deepEqual([file.suggestedFilename(), await readFile(await file.path())], ["A box.png", bytes]);
  await page.click(".image-card >> text=Delete");
  await becomes(async () => (await request("tools")).text(), "\nBeforeAfter");
  await leave(page);
}

async function imagesInPastedHtmlBecomeFiles() {
  const page = await write("source", "Text"), data = (await picture(page)).toString("base64"), requests = [];
  await page.route("https://example.org/**", (route) => route.abort(requests.push(route.request().url()) && "failed"));
  await bring(page, "paste", { html: `<p>One<img src="data:image/png;base64,${data}" width="150"></p>
    <p>Two<img src="file:///C:/a.png"><img src="data:image/svg+xml;base64,PHN2Zy8+"><img
    src="https://example.org/b.png">` });
  await page.waitForSelector("text=2 images couldn't be pasted. Save them, then add them here.");
  await becomes(async () => (await storedImages("source")).map(({ src, height }) => [src.slice(0, 6), height ?? 0]),
    [["files/", 100], ["https:", 0]]);
  await page.waitForSelector("text=Image from example.org");
  await flush(page, "durable");
  await select(page, "all");
  const html = await page.$eval(TEXT, (text) => {
    const clipboardData = new DataTransfer();
    text.dispatchEvent(new ClipboardEvent("copy", { clipboardData, bubbles: true, cancelable: true }));
    return clipboardData.getData("text/html");
  });
  const target = await write("target", "Copy");
  await bring(target, "paste", { html });
  await becomes(() => shownWidths(target), [300]);
  await becomes(async () => (await request("target", `/${(await storedImages("source"))[0].src}`)).status, 200);
  assert.deepEqual(requests, []);
  await page.getByRole("button", { name: "Show" }).click();
  await becomes(() => requests, ["https://example.org/b.png"]);
  await leave(page, target);
}

async function imagesFromGoogleDocsAreCopiedOrReported() {
  const page = await write("google", "Text", { serviceWorkers: "block" }), body = await picture(page);
  const GOOGLE = "https://lh7-rt.googleusercontent.com/docsz";
  await page.route(`${GOOGLE}/*`, (route) => (route.request().url().endsWith("/private") ? route.abort()
    : route.fulfill({ body, contentType: "image/png", headers: { "Access-Control-Allow-Origin": "*" } })));
  await bring(page, "paste", { html: `<p>One<img src="${GOOGLE}/public" width="150"><img src="${GOOGLE}/private">` });
  await page.waitForSelector("text=1 image couldn't be copied from Google");
  await becomes(async () => (await storedImages("google")).map(({ src, height }) => [src.slice(0, 6), height ?? 0]),
    [["files/", 100], ["https:", 0]]);
  await becomes(() => shownWidths(page), [300]);
  await leave(page);
}

// ------------------------------------------------------------------------------------------------ download and import

const SAMPLE = `## Plan

Call **Ada** and *Ben* about [the lease](https://example.org/a?b=1&c=2), ~~not~~ \`a<b\`,
5\\*3 &lt;b&gt; a == b == c, C++ or C++.\\
Next line

\\# not a heading

1\\. not a list

\\- nor this

- one
  1. two
  2. three

* [x] done
* [ ] open

> שלום

\`\`\`\`
${"long ".repeat(60)}
\`\`\`
\`\`\`\`

---

${["a", "-", "c \\| d"].map((cell) => `|${` ${cell} |`.repeat(12)}`).join("\n")}

End
`;

const shownJson = (page) => page.$eval(TEXT, ({ editor }) => editor.getJSON());

async function download(page, format) {
  await page.click("#menu");
  await page.click("#download");
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: format }).click()]);
  return { name: file.suggestedFilename(), mimeType: "text/plain", buffer: await readFile(await file.path()) };
}

async function importFiles(page, ...files) {
  await page.click("#sheet header a");
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.click("#import")]);
  await chooser.setFiles(files);
  await page.waitForSelector(".notice:has-text('mported')");
}

async function whatIsDownloadedOfflineCanBeImportedAgain() {
  const page = await write("sample", SAMPLE);
  await page.fill("#headline_field", "Plan: A/B");
  await page.$eval(TEXT, ({ editor }) => editor.commands.insertContentAt(1,
    { type: "text", text: "Suggested", marks: [{ type: "insertion", attrs: { id: "1", author: "Chen", time: 1 } }] }));
  const { name, buffer } = await download(page, "Markdown");
  assert.deepEqual([name, ...String(buffer).split("\n\n", 2)], ["Plan- A-B.md", "# Plan: A/B", "## Plan"]);
  await page.$eval(TEXT, ({ editor }) => editor.commands.deleteRange({ from: 1, to: 10 }));
  await select(page, "end");
  await switchOffline(page);
  await bring(page, "paste", { files: [{ bytes: await picture(page) }] });
  await becomes(() => shownWidths(page), [300]);
  await page.$eval(TEXT, ({ editor }) => editor.commands.insertContentAt(0,
    '<table><tr><th colspan="2">Merged</th></tr>' +
    "<tr><td><ul><li>A list</li></ul></td><td><u>Underlined</u> <mark>marked</mark></td></tr></table>"));
  const original = await shownJson(page), file = await download(page, "Web page");
  assert.equal(file.name, "Plan- A-B.html");
  await page.click("#menu");
  await page.click("#download");
  await page.getByRole("button", { name: "Markdown" }).click();
  await page.waitForSelector(".notice >> text=Markdown needs a connection");
  await page.click("#menu");
  await page.click("#download");
  await page.waitForSelector("text=Open suggestions count as rejected");
  await inspect(page, "download");
  await page.evaluate(() => (window.print = () => (window.printed = true)));
  await page.getByRole("button", { name: "PDF" }).click();
  await page.waitForFunction(() => window.printed);
  await importFiles(page, file);
  await page.waitForSelector(`${TEXT} .image img`);
  assert.deepEqual(await shownJson(page), original);
  assert.equal(await page.inputValue("#headline_field"), "Plan: A/B");
  await switchOffline(page);
  await becomes(async () => (await request(nameOf(page), `/${imagesIn(original)[0].src}`)).status, 200);
  await page.waitForSelector("#state[data-tone=good]", { state: "attached" });
  const archive = await download(page, "Markdown");
  assert.equal(archive.name, "Plan- A-B.zip");
  await page.waitForSelector(".notice >> text=1 table had to be simplified");
  await importFiles(page, archive);
  await page.waitForSelector(`${TEXT} .image img`);
  assert.deepEqual((await shownJson(page)).content.slice(1), original.content.slice(1));
  assert.equal(await page.inputValue("#headline_field"), "Plan: A/B");
  await leave(page);
}

async function severalFilesCanBeDroppedOnTheList() {
  const page = await colleague("Berta", "write");
  await page.waitForSelector("#import");
  await bring(page, "drop", { files: [["Dropped 1.txt", "*a*\r\n\r\ncaf\xe9"], ["Dropped 2.md", "![](gone.png) *b*"],
    ["Dropped 3.html", "<script>alert(1)</script><p onclick='alert(1)'>c"], ["Report.docx", "PK"], ["Binary.txt", "\0"]]
    .map(([name, text]) => ({ name, bytes: Buffer.from(text, "latin1") })) }, "#list");
  assert.equal(await page.textContent(".notice:has-text('Imported') p"), "Imported 3 documents. " +
    "“Report.docx” couldn't be imported. " +
    "“Binary.txt” couldn't be imported. It doesn't contain text. " +
    "In “Dropped 2.md”, 1 image couldn't be imported: “gone.png”.");
  await becomes(async () => {
    const rows = JSON.parse(weft("ls", "-o", "json")).filter(({ title }) => title?.startsWith("Dropped"))
      .sort((a, b) => a.title.localeCompare(b.title));
    return Promise.all(rows.map(async ({ document }) => (await request(document)).text()));
  }, ["\n*a*\n\ncafé", "\n\ufffc b", "\nc"]);
  await leave(page);
}

await runWithTeam([
  aScreenshotPastedOfflineReachesColleaguesAndViewLinksOnly,
  othersSeeWhoIsAddingAnImage,
  anImageThatTheServerRefusesLeavesTheText,
  refusalsChangeNothing,
  photosAreScaledAndLoseTheirLocation,
  aSelectedImageHasTools,
  imagesInPastedHtmlBecomeFiles,
  imagesFromGoogleDocsAreCopiedOrReported,
  whatIsDownloadedOfflineCanBeImportedAgain,
  severalFilesCanBeDroppedOnTheList,
]);
