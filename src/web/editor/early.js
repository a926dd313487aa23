// SPDX-License-Identifier: MIT
// The page's first script. It shows the beginning of the document, which the node put into the page, so that people can
// read until the editor takes over. Everything else starts only once that text is on screen, because it is slow to
// start, and any earlier request to the browser would delay the text.
import { nameOf } from "./address.js";
import { $, element } from "./dom.js";
import { drawLines } from "./early_lines.js";
import { takeKey } from "./keys.js";
import { isRandomName } from "./titles.js";

// bundle.mjs fills in EDITOR_URL and CORE_URL.
const FOLLOWS = ["v1/cluster/members", CORE_URL]; // the editor fetches these when it opens a document
const COLUMN_PX = 704, LETTER_PX = 6; // maximum width of the text; minimum width of a letter
const TOP_PX = 76, ROW_PX = 27, SMALL_ROW_PX = 22; // top margin; minimum row height; the same in tables and code
const WAIT_MS = 400; // then the editor starts anyway: a background tab never paints

// Resolves after the first frame, or after a timeout if there is none.
const framed = () => new Promise((done) => {
  requestAnimationFrame(() => setTimeout(done));
  setTimeout(done, WAIT_MS);
});

const painted = () => new Promise((done) => {
  new PerformanceObserver(done).observe({ type: "paint", buffered: true });
  setTimeout(done, WAIT_MS);
});

// Draws one screenful of lines before the first frame. Returns a function that adds the rest.
function draw() {
  const content = $("early").firstChild, text = content.textContent.replace(/\r\n?/g, "\n"), lines = drawLines(text);
  $("early").source = text; // for early_text.js
  const rowLength = Math.min(screen.width, COLUMN_PX) / LETTER_PX, first = [];
  if (content.textContent === "") return () => {};
  for (let top = TOP_PX; top < screen.height;) { // reading the window's size would force a layout
    const { value, done } = lines.next();
    if (done) break;
    first.push(value);
    top += (/md-(pre|table)/.test(value.className) ? SMALL_ROW_PX : ROW_PX) *
      Math.ceil((value.textContent.length + 1) / rowLength);
  }
  content.replaceChildren(...first);
  return () => content.append(...lines);
}

async function begin() {
  const { pathname, search, hash } = location;
  if (!pathname.endsWith("/")) history.replaceState(history.state, "", `${pathname}/${search}${hash}`); // /weft
  takeKey();
  const drawRest = draw();
  // After Back, the browser shows its cached copy of the page, even if the node is up, so newer edits would be missing.
  // Requests made before the page has loaded are served from that cache too.
  const isOld = /back|restore/.test(performance.getEntriesByType("navigation")[0]?.type);
  if (!isOld) await framed();
  const early = $("early"), name = nameOf(location);
  if (isOld || early.textContent === "") {
    $("sheet").hidden = true;
    early.remove();
  } else {
    early.dataset.name = name;
    if (!document.hidden) await painted();
    drawRest();
  }
  for (const part of document.querySelectorAll("[type='text/html']")) part.outerHTML = part.textContent;
  $("name").textContent = isRandomName(name) ? "" : name; // its title is not known yet
  import(EDITOR_URL);
  for (const href of name === "" ? [] : FOLLOWS)
    document.head.append(element("link", { rel: "preload", as: "fetch", crossOrigin: "anonymous", href }));
}

begin();
