// SPDX-License-Identifier: MIT
// Rich text that several people write, online and offline. docs/guides/rich-text.md explains it.
//
//   weft serve --data /tmp/weft              a node, from ./dev build
//   npm install && npm run dev               then open the page in two windows
import { Editor } from "@tiptap/core";
import { TableKit } from "@tiptap/extension-table";
import StarterKit from "@tiptap/starter-kit";
import { connect } from "weft-client";
import { Weft } from "weft-client/tiptap";

const address = new URLSearchParams(location.search), name = address.get("name") ?? "Guest";
const doc = connect(address.get("node") ?? "http://127.0.0.1:9338", address.get("doc") ?? "page",
  { rich: true, author: name });
doc.on("error", (error) => console.warn(error.message));

const colors = ["#a03050", "#2f6f4f", "#2f5f9f", "#8a5a00"];
doc.presence.set({ name, color: colors[Math.floor(Math.random() * colors.length)] });

const editor = new Editor({
  element: document.querySelector("main"),
  extensions: [
    StarterKit.configure({ undoRedo: false }), // Weft has its own
    TableKit,
    Weft.configure({ document: doc, content: "<h1>Notes</h1><p></p>" }),
  ],
});

document.querySelector("form").onsubmit = (event) => {
  event.preventDefault();
  if (editor.commands.addComment(event.target.elements.body.value)) event.target.reset();
};

function showComments() {
  const open = doc.comments.list().filter(({ resolved }) => !resolved);
  document.querySelector("aside ul").replaceChildren(...open.map(({ id, author, body }) => {
    const item = document.createElement("li"), button = document.createElement("button");
    Object.assign(button, { textContent: "Resolve", onclick: () => doc.comments.resolve(id) });
    item.append(`${author}: ${body} `, button);
    return item;
  }));
}
doc.on("comments", showComments);
doc.ready.then(showComments);
