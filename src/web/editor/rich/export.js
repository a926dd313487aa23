// SPDX-License-Identifier: MIT
// Downloads a rich document as PDF, as Markdown or as a web page. It is loaded on first use. Markdown needs a node.
import { getHTMLFromFragment } from "@tiptap/core";
import { Transform } from "@tiptap/pm/transform";
import { homePath } from "../shell/page_url.js";
import { hide, showOnce } from "../shell/dialogs.js";
import { isRightToLeft } from "../document/text_direction.js";
import { element, queryAll } from "../shell/dom.js";
import { extensionOf, fileNameOf, saveFile } from "../shell/download.js";
import { imagesIn, sourceImagesIn, Refusal, sourceOf } from "../document/attach_images.js";
import { notice } from "../shell/notices.js";
import { plural } from "../shell/messages.js";
import { anchorsIn, findTarget, targetsIn } from "./heading_anchors.js";
import { hashOf } from "./image_view.js";
import { fetchMarkdown } from "./markdown.js";
import { decide } from "./suggestion_model.js";

/** @import { Editor } from "@tiptap/core" */
/** @import { WeftDocument } from "../../client/index.js" */

const STYLE = `
body { max-width: 42.5rem; margin: 2rem auto; padding: 0 1.25rem; font: 1.0625rem/1.65 system-ui, sans-serif; }
h1, h2, h3 { line-height: 1.3; }
p, h1, h2, h3, pre { white-space: pre-wrap; overflow-wrap: anywhere; }
p:empty { height: 1.65em; }
img { max-width: 100%; height: auto; }
pre { padding: .75rem 1rem; border-radius: .5rem; background: #f4f2ed; }
blockquote { margin-inline: 0; padding-inline-start: 1rem; border-inline-start: 3px solid #e4e1da; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: .5rem .75rem; border: 1px solid #e4e1da; text-align: start; vertical-align: top; }
:is(li, th, td) p { margin: 0; }
[data-type="verbatim"] { font-family: monospace; }
[data-hidden] { display: none; }
[data-type="taskList"] { padding: 0; }
[data-type="taskItem"] { display: flex; gap: .5rem; }
`;

// Gives each image that is a file the address that addressOf(blob) resolves to. Others keep their address at the node.
async function relocateImages(doc, json, addressOf) {
  const addresses = new Map();
  let missing = 0;
  for (const image of [...imagesIn(json), ...sourceImagesIn(json)]) {
    const src = sourceOf(image);
    if (!hashOf(src)) continue;
    if (!addresses.has(src)) addresses.set(src, await doc.files.get(hashOf(src)).then(addressOf, () => null));
    if (addresses.get(src) === null) missing++;
    else image.attrs = { ...image.attrs, src: addresses.get(src) };
  }
  if (missing > 0)
    notice("download", `The download lacks ${plural(missing, "image")} that you don't have yet.`, { tone: "bad" });
  return addresses;
}

// A table in Markdown has one header row, and one paragraph in each cell.
const isSimpleCell = ({ type, attrs, content }, isFirstRow) =>
  (type === "tableHeader") === isFirstRow &&
  attrs.colspan * attrs.rowspan === 1 &&
  content.length === 1 &&
  content[0].type === "paragraph";
const countComplexTables = ({ type, content = [] }) =>
  type === "table"
    ? Number(!content.every((row, index) => (row.content ?? []).every((cell) => isSimpleCell(cell, index === 0))))
    : content.reduce((sum, child) => sum + countComplexTables(child), 0);

// Adds the title as a heading, after any front matter.
function withTitle(markdown, title) {
  const [front = ""] = /^(---|\+\+\+)\n([^]*?\n)?(\1|\.\.\.)\n+/.exec(markdown) ?? [];
  return `${front}# ${title.replace(/[\\`*[\]<~$]|\b_|_\b|&(?=\S)|#$/g, "\\$&")}\n\n${markdown.slice(front.length)}`;
}

async function saveMarkdown({ doc, title, json, version }) {
  let text = doc.text.length > 0 || !doc.synced || version ? await fetchMarkdown(doc, version) : "";
  /** @type {import("fflate").Zippable} */
  const files = {};
  const addresses = await relocateImages(doc, json, async (blob) => {
    const path = `images/${Object.keys(files).length + 1}.${extensionOf(blob)}`;
    files[path] = [new Uint8Array(await blob.arrayBuffer()), { level: 0 }]; // they are compressed already
    return path;
  });
  text = text
    .replace(/(\]\(|\]: *)[\w%-]+\/(files\/[0-9a-f]{64})/g, (all, start, src) =>
      addresses.get(src) ? start + addresses.get(src) : all,
    )
    .replace(/(\]\(|\]: *)\?doc=/g, (_, start) => `${start}${location.origin}${homePath()}?doc=`);
  if (title !== doc.data.get("fileTitle")) text = withTitle(text, title);
  const tables = countComplexTables(json);
  if (tables > 0)
    notice(
      "tables",
      `${plural(tables, "table")} had to be simplified for Markdown. A web page keeps tables as they are.`,
    );
  if (Object.keys(files).length === 0) return saveFile(title, "md", new Blob([text], { type: "text/markdown" }));
  const { zipSync } = await import("./zip.js");
  const archive = zipSync({ [`${fileNameOf(title)}.md`]: new TextEncoder().encode(text), ...files });
  saveFile(title, "zip", new Blob([archive.slice()], { type: "application/zip" }));
}

const dataUrlOf = (blob) =>
  new Promise((done, fail) =>
    Object.assign(new FileReader(), { onload: ({ target }) => done(target.result), onerror: fail }).readAsDataURL(blob),
  );

async function saveWebPage({ doc, title, json, schema }) {
  const page = document.implementation.createHTMLDocument(title);
  const { head, body } = page;
  await relocateImages(doc, json, dataUrlOf);
  const text = schema.nodeFromJSON(json);
  const targets = targetsIn(text);
  const ids = targets.filter(({ label }) => label !== undefined).map(({ id }) => id);
  body.innerHTML = getHTMLFromFragment(text.content, schema);
  queryAll(body, "h1, h2, h3, h4, h5, h6").forEach((heading, index) => ids[index] && (heading.id = ids[index]));
  for (const block of queryAll(body, "p, pre"))
    block.prepend(...anchorsIn(block.textContent).map((id) => element("span", { id })));
  for (const link of body.querySelectorAll("a")) {
    if (!link.href.startsWith(`${location.href.split("#")[0]}#`)) continue;
    const found = findTarget(targets, link.hash);
    const id = targets.find(({ pos }) => pos === found)?.id;
    link.replaceWith(element("a", { href: id ? `#${encodeURI(id)}` : link.hash }, ...link.childNodes));
  }
  body.prepend(element("h1", {}, title));
  for (const block of queryAll(body, ":scope > *"))
    if (block.localName !== "pre" && isRightToLeft(block.textContent)) block.dir = "rtl";
  head.insertAdjacentHTML(
    "afterbegin",
    `<meta charset="utf-8"><meta name="viewport" content="width=device-width"><style>${STYLE}</style>`,
  );
  saveFile(title, "html", new Blob([`<!doctype html>\n${page.documentElement.outerHTML}\n`], { type: "text/html" }));
}

/**
 * Asks for a format, and downloads what an editor shows.
 * @param {WeftDocument} doc
 * @param {string} title
 * @param {Editor} editor
 * @param {Uint8Array} [version] if that is an earlier one
 */
export function openDownloadDialog(doc, title, editor, version) {
  const choice = (label, hint, save) =>
    element(
      "button",
      {
        type: "button",
        "aria-description": hint,
        async onclick() {
          hide(dialog);
          try {
            const json = decide(new Transform(editor.state.doc), false).doc.toJSON();
            await save({ doc, title, json, schema: editor.schema, version });
          } catch (error) {
            const why = error instanceof Refusal ? error.message : "Try again, or choose another format.";
            notice("download", `The download failed. ${why}`, { tone: "bad" });
          }
        },
      },
      label,
      element("small", { "aria-hidden": "true" }, hint),
    );
  const hasFiles = imagesIn(editor.getJSON()).map(sourceOf).some(hashOf);
  const dialog = showOnce(
    "Download",
    {},
    element("p", { className: "quiet" }, "Open suggestions count as rejected, and comments are left out."),
    element(
      "div",
      { className: "menu formats" },
      choice("PDF", "Choose Save as PDF in the print dialog", () => print()),
      choice("Markdown", hasFiles ? "A ZIP file with the images" : "A text file", saveMarkdown),
      choice("Web page", "One HTML file", saveWebPage),
    ),
    element("form", { method: "dialog", className: "row" }, element("button", {}, "Cancel")),
  );
}
