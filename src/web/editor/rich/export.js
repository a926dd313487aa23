// SPDX-License-Identifier: MIT
// Downloads a rich document as PDF, as Markdown or as a web page. It is loaded on first use, and needs no node.
import { getHTMLFromFragment } from "@tiptap/core";
import { Transform } from "@tiptap/pm/transform";
import { hide, showOnce } from "../shell/dialogs.js";
import { isRightToLeft } from "../document/direction.js";
import { element, queryAll } from "../shell/dom.js";
import { extensionOf, fileNameOf, saveFile } from "../shell/download.js";
import { imagesIn, sourceOf } from "../document/images.js";
import { notice } from "../shell/notices.js";
import { plural } from "../shell/words.js";
import { hashOf } from "./image.js";
import { decide } from "./suggestions.js";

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
[data-type="taskList"] { padding: 0; }
[data-type="taskItem"] { display: flex; gap: .5rem; }
`;

// Gives each image that is a file the address that addressOf(blob) resolves to. Others keep their address at the node.
async function relocateImages(doc, json, addressOf) {
  const addresses = new Map();
  let missing = 0;
  for (const image of imagesIn(json)) {
    const src = sourceOf(image);
    if (!hashOf(src)) continue;
    if (!addresses.has(src)) addresses.set(src, await doc.files.get(hashOf(src)).then(addressOf, () => null));
    if (addresses.get(src) === null) missing++;
    else image.attrs = { ...image.attrs, src: addresses.get(src) };
  }
  if (missing > 0)
    notice("download", `The download lacks ${plural(missing, "image")} that you don't have yet.`, { tone: "bad" });
}

async function saveMarkdown({ doc, title, json, schema }) {
  const { writeMarkdown } = await import("./markdown_writer.js");
  /** @type {import("fflate").Zippable} */
  const files = {};
  await relocateImages(doc, json, async (blob) => {
    const path = `images/${Object.keys(files).length + 1}.${extensionOf(blob)}`;
    files[path] = [new Uint8Array(await blob.arrayBuffer()), { level: 0 }]; // they are compressed already
    return path;
  });
  const heading = { type: "heading", attrs: { level: 1 }, content: [{ type: "text", text: title }] };
  const text = `${writeMarkdown({ ...json, content: [heading, ...json.content] }, schema)}\n`;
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
  body.innerHTML = getHTMLFromFragment(schema.nodeFromJSON(json).content, schema);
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
 */
export function openDownloadDialog(doc, title, editor) {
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
            await save({ doc, title, json, schema: editor.schema });
          } catch {
            notice("download", "The download failed. Try again, or choose another format.", { tone: "bad" });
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
