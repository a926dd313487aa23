// SPDX-License-Identifier: MIT
// Checks that real Markdown files survive being a rich document:
//
//     WEFT_BINARY=build/weft node tests/browser/markdown_files.mjs [--http] FILE|FOLDER...
//
// It puts each file, changes one word in the editor page (with --http: by a PATCH), and gets the file back. cmark-gfm
// must render it as before, apart from that word and from spaces outside of code. Front matter and math must be intact.
// Without files, it takes weft's own docs. It lists the files that differ, and fails if they are more than 1 %.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { until } from "./support/cluster.mjs";
import { diagnostic, expect } from "./support/tap.mjs";
import { colleague, leave, request, runWithTeam } from "./support/team.mjs";

const ADDED = "qzx"; // in the middle of the word
const TEXT = "#paper .text[contenteditable=true]";
const EXTENSIONS = ["table", "strikethrough", "autolink", "tasklist", "footnotes"].flatMap((name) => ["-e", name]);
const FRONT_MATTER = /^(---|\+\+\+)\n[^\n][^]*?\n\1$/m;
const MATH = /\$\$[^$`]+\$\$|(?<![\\$])\$[^\s$`](?:[^$`\n]*[^\s$`\\])?\$(?![\dA-Z{])/g;

const overHttp = process.argv.includes("--http");
const given = process.argv.slice(2).filter((word) => word !== "--http");
const filesIn = (path) => statSync(path).isDirectory()
  ? readdirSync(path).flatMap((name) => filesIn(join(path, name))) : /\.(md|markdown)$/i.test(path) ? [path] : [];
const files = (given.length > 0 ? given : [fileURLToPath(new URL("../../docs", import.meta.url))]).flatMap(filesIn);

const render = (input) => execFileSync("cmark-gfm", ["--unsafe", ...EXTENSIONS], { input, maxBuffer: 1 << 28 })
  .toString().replace(/(<pre[^]*?<\/pre>)|\s+/g, (_, code) => code ?? " ").trim();

// Returns what differs, or null.
function compare(before, after) {
  const front = FRONT_MATTER.exec(before), flat = (text) => text.replace(/\n[\s>]*/g, " ").replace(/\s+/g, " ");
  const skipped = front?.index === 0 ? front[0].length : 0, all = flat(after);
  if (!after.startsWith(before.slice(0, skipped))) return "the front matter";
  const math = before.match(MATH)?.find((each) => !each.includes("\n\n") && !all.includes(flat(each)));
  if (math) return `the math ${JSON.stringify(math.slice(0, 200))}`;
  const [wanted, came] = [before, after].map((text) => render(text.slice(skipped)));
  if (wanted === came) return null;
  let at = 0;
  while (wanted[at] === came[at]) at++;
  const around = (html) => JSON.stringify(html.slice(Math.max(at - 60, 0), at + 80));
  return `\n  wanted ${around(wanted)}\n  came   ${around(came)}`;
}

// Each returns whether the document has a word to change.
async function changeOverHttp(name) {
  const { content } = await (await request(name, "", { headers: { Accept: "application/vnd.weft.rich+json" } })).json();
  const text = await (await request(name)).text();
  const find = content.filter(({ type }) => type === "paragraph").flatMap((paragraph) => paragraph.content ?? [])
    .flatMap((part) => (part.marks ? [] : part.text?.match(/(?<= )\p{L}{4,}(?= )/gu) ?? []))
    .find((word) => text.split(word).length === 2);
  const body = JSON.stringify({ find, replace: find?.replace(/^../u, `$&${ADDED}`) });
  return find && request(name, "", { method: "PATCH", headers: { "Content-Type": "application/json" }, body });
}

async function changeInPage(name, page) {
  await page.evaluate((address) => {
    document.querySelector("#paper .text")?.classList.remove("text"); // so that it is not taken for the next one
    history.pushState(null, "", address);
    dispatchEvent(new PopStateEvent("popstate"));
  }, `?doc=${name}`);
  await page.waitForFunction((text) => document.querySelector(text)?.editor?.state.doc.content.size > 2, TEXT);
  const found = await page.$eval(TEXT, ({ editor }) => {
    const places = [];
    editor.state.doc.descendants((node, pos, parent) => {
      const word = node.isText && node.marks.length === 0 && /(?<=(^| )\p{L}{2})\p{L}{2,}( |$)/u.exec(node.text);
      if (word && !parent.type.spec.code) places.push(pos + word.index);
    });
    if (places.length > 0) editor.commands.setTextSelection(places[places.length >> 1]);
    editor.view.focus();
    return places.length > 0;
  });
  if (found) await page.keyboard.insertText(ADDED);
  return found;
}

async function filesComeBackAsTheyWere() {
  const page = overHttp ? null : await colleague("Anna", "write");
  const counts = { differing: 0, edited: 0, identical: 0 };
  for (const [number, file] of files.entries()) {
    const name = `file-${number}`, body = readFileSync(file, "utf8");
    const get = async () => (await request(name, "", { headers: { Accept: "text/markdown" } })).text();
    const put = await request(name, "?rich=1", { method: "PUT", headers: { "Content-Type": "text/markdown" }, body });
    if (put.ok && await (overHttp ? changeOverHttp : changeInPage)(name, page)) {
      await until(`${file} has the new word`, async () => (await get()).includes(ADDED));
      counts.edited++;
    }
    const before = body.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n"), after = (await get()).replace(ADDED, "");
    const difference = put.ok ? compare(before, after) : await put.text();
    if (difference !== null) diagnostic(`${file}: ${difference}`);
    counts.differing += difference !== null;
    counts.identical += before.trim() === after.trim();
  }
  diagnostic(`${files.length} files: ${counts.edited} were edited, ${counts.differing} differ, ` +
    `and ${counts.identical} have the same bytes`);
  expect(counts.edited > 0 && counts.differing <= files.length / 100, "too many files differ");
  if (page) await leave(page);
}

await runWithTeam([filesComeBackAsTheyWere], { eachMs: (files.length + 10) * 10000 });
