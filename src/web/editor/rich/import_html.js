// SPDX-License-Identifier: MIT
// Converts a web page to a rich text, and finds out what that leaves out.
import { getSchema } from "@tiptap/core";
import { DOMParser as RichParser } from "@tiptap/pm/model";
import { urlOf } from "../shell/page_url.js";
import { queryAll } from "../shell/dom.js";
import { createIds } from "./heading_anchors.js";
import { repairHtml } from "./paste.js";
import { extensions } from "./schema.js";

/** @import { RichNode } from "../../client/index.js" */

const HEADINGS = "h1, h2, h3, h4, h5, h6";
const LEFT_OUT = {
  video: "videos",
  audio: "sound",
  "iframe, object, embed": "embedded pages",
  "svg:not(svg *), canvas": "drawings",
  "math:not([alttext], :has([encoding$=tex]))": "layout of equations",
  "input:not([type=checkbox], [type=hidden]), select, textarea": "form fields",
};

// Maps each id in a page to the address of the heading that it is right before, or else of the one that it is under.
function mapIds(body) {
  const idOf = createIds();
  const headings = new Map(
    queryAll(body, HEADINGS).map((each) => [each, idOf(each.textContent.trim().replace(/\s+/g, " "))]),
  );
  const ids = new Map();
  let current = "";
  for (const part of queryAll(body, `${HEADINGS}, [id], a[name]`)) {
    const next = part.hasChildNodes() || headings.has(part) ? part.firstElementChild : part.nextElementSibling;
    current = headings.get(part) ?? current;
    ids.set(part.id || part.getAttribute("name"), (next instanceof HTMLElement && headings.get(next)) || current);
  }
  return ids;
}

/**
 * `anchors` maps the page's ids to the addresses of headings. `dropped` names what the text lacks.
 * @param {string} html
 * @returns {{ title: string, json: RichNode, anchors: Map<string, string>, dropped: string[] }}
 */
export function convertHtml(html) {
  const parse = (text) => new DOMParser().parseFromString(text, "text/html");
  const { title, body: original } = parse(html);
  const repaired = repairHtml(html);
  const { body } = parse(repaired.html);
  const dropped = Object.entries(LEFT_OUT).flatMap(([selector, name]) =>
    original.querySelector(`:is(${selector}):not([aria-hidden=true])`) ? name : [],
  );
  if (repaired.hadHiddenText) dropped.push("hidden text");
  if (queryAll(body, "a[href]:not([href=''])").some((link) => urlOf(link.getAttribute("href") ?? "") === null))
    dropped.push("links that are not to the web or to email");
  for (const part of queryAll(body, Object.keys(LEFT_OUT).join())) part.remove();
  // Tiptap's own function would remove line ends between elements, which joins words and lines of code.
  const text = RichParser.fromSchema(getSchema(extensions)).parse(body);
  const json = JSON.parse(JSON.stringify(text, (key, value) => value ?? undefined)); // null would be stored
  return { title, json, anchors: mapIds(body), dropped };
}
