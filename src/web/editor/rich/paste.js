// SPDX-License-Identifier: MIT
// Pasting into a rich text. The schema drops fonts, sizes and colours by itself; this repairs what other programs
// express in their own ways, and converts text that is clearly Markdown.
import { Extension } from "@tiptap/core";
import { Plugin } from "@tiptap/pm/state";
import { element } from "../dom.js";
import { notice, unnotice } from "../notices.js";

const JUDGED = 10000; // characters that decide whether a text is Markdown
const WORD_ITEM = /mso-list:\s*(l\d+) level(\d)/;
const NUMBER = /^\(?(\d+|[a-z]+)[.)]|^\d/i;

// Word's list items are paragraphs whose style has their level. Each begins with its bullet or number as text.
function repairWordLists(body) {
  let open = []; // the lists around the last item, outermost first
  for (const paragraph of body.querySelectorAll("p[style*='mso-list']")) {
    const [, id, level] = WORD_ITEM.exec(paragraph.getAttribute("style")) ?? [];
    if (id === undefined) continue;
    const marker = paragraph.querySelector("[style*='mso-list:Ignore'], [style*='mso-list: Ignore']");
    const sign = marker?.textContent.trim() ?? "", tag = NUMBER.test(sign) ? "ol" : "ul";
    marker?.remove();
    open = paragraph.previousElementSibling === open[0]?.list ? open.filter((each) => each.level <= level) : [];
    if (open.at(-1)?.level === level && open.at(-1).list.localName !== tag) open.pop();
    if (open.at(-1)?.level !== level) {
      const list = element(tag, tag === "ol" ? { start: parseInt(sign, 10) || 1 } : {});
      if (open.length === 0) paragraph.before(list);
      else open.at(-1).list.lastChild.append(list);
      open.push({ level, list });
    }
    open.at(-1).list.append(element("li", {}, paragraph));
  }
  for (const marker of body.querySelectorAll("[style*='mso-list:Ignore']")) marker.remove(); // of numbered headings
}

function repairGoogleDocs(body) {
  // It underlines links by hand, and may route them through a redirect.
  for (const link of body.querySelectorAll("a[href]")) {
    for (const part of [link, ...link.querySelectorAll("[style]")]) part.style.textDecoration = "";
    if (link.href.startsWith("https://www.google.com/url?"))
      link.href = new URL(link.href).searchParams.get("q") ?? link.href;
  }
  for (const item of body.querySelectorAll("li[role=checkbox]")) {
    const checked = item.getAttribute("aria-checked") === "true";
    Object.assign(item.dataset, { type: "taskItem", checked });
    item.parentElement.dataset.type = "taskList";
    item.querySelector(":scope > img")?.remove(); // a picture of the box
    if (checked) for (const part of [item, ...item.querySelectorAll("[style]")]) part.style.textDecoration = "";
  }
  // It puts a nested list beside its item, and a line break between blocks for each empty line.
  for (const list of body.querySelectorAll("li + :is(ul, ol)")) list.previousElementSibling.append(list);
  for (const gap of body.querySelectorAll("[id^=docs-internal-guid] > :is(p, ul, ol, div, h1, h2, h3) ~ br"))
    gap.remove();
}

/** Rewrites HTML from other programs so that the schema understands it. */
export function repairHtml(html) {
  if (html.includes("data-pm-slice")) return html; // from an editor like this one
  const { head, body } = new DOMParser().parseFromString(html, "text/html");
  repairWordLists(body);
  repairGoogleDocs(body);
  // Spreadsheets give their columns widths, which are too narrow in another font.
  for (const columns of body.querySelectorAll("colgroup, col")) columns.remove();
  return [...head.querySelectorAll("style")].map((style) => style.outerHTML).join("") + body.innerHTML;
}

// One sign could be an accident, such as a comment in a script or a dash in an email.
const MARKDOWN_SIGNS = [/^#{1,6} \S/m, /^ *[-*+] \S.*\n *[-*+] \S/m, /^ *\d+\. \S.*\n *\d+\. \S/m,
  /(^|\s)\*\*\S.*\S\*\*/m, /^> \S/m, /(^|\s)`[^`\n]+`/m];
const CERTAIN_MARKDOWN =
  /^```.*\n[^]*^```|\[[^\]\n]+\]\(https?:\S+\)|^\|?( *:?-{3,}:? *\|)+ *:?-{3,}|^ *[-*] \[[ x]\] \S/m;

function isMarkdown(text) {
  const start = text.slice(0, JUDGED);
  return CERTAIN_MARKDOWN.test(start) || MARKDOWN_SIGNS.filter((sign) => sign.test(start)).length > 1;
}

async function pasteMarkdown(editor, doc, text) {
  const parse = await import("./markdown.js").then(({ parseMarkdown }) => parseMarkdown, () => null);
  const pastePlain = () => editor.view.pasteText(text);
  if (editor.isDestroyed) return;
  if (parse === null) return void pastePlain();
  doc.undo.stop();
  editor.chain().insertContent(parse(text).content).scrollIntoView().run();
  doc.undo.stop();
  // After another edit, the button would undo that one instead.
  const stop = doc.on("change", ({ origin }) => {
    if (origin === "remote") return;
    stop();
    unnotice("pasted");
  });
  notice("pasted", "Pasted as formatted text.", { actions: { "Keep as plain text"() {
    editor.commands.undo();
    pastePlain();
    editor.view.focus();
  } } });
}

export const Paste = Extension.create({
  name: "pasting",
  addOptions: () => ({ doc: null }),
  addProseMirrorPlugins() {
    const { editor, options: { doc } } = this;
    let isPlain = false; // Ctrl+Shift+V
    return [new Plugin({ props: {
      transformPastedHTML: repairHtml,
      handleKeyDown: (view, { shiftKey, key }) => void (isPlain = shiftKey && key !== "Insert"),
      handlePaste(view, { clipboardData }) {
        const text = clipboardData?.getData("text/plain").replace(/\r\n?/g, "\n");
        if (!text || isPlain || clipboardData.getData("text/html") || editor.isActive("codeBlock") || !isMarkdown(text))
          return false;
        pasteMarkdown(editor, doc, text);
        return true;
      },
    } })];
  },
});
