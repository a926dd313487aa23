// SPDX-License-Identifier: MIT
// Rich text that several people write, online and offline. docs/guides/client.md explains the provider.
//
//   weft serve --data /tmp/weft              a node, from ./dev build
//   npm install && npm run dev               then open the page in two windows
import { Editor } from "@tiptap/core";
import Collaboration from "@tiptap/extension-collaboration";
import CollaborationCaret from "@tiptap/extension-collaboration-caret";
import StarterKit from "@tiptap/starter-kit";
import { connect } from "weft-client";
import { WeftProvider } from "weft-client/yjs";
import * as Y from "yjs";

const address = new URLSearchParams(location.search);
const doc = connect(address.get("node") ?? "http://127.0.0.1:9338", address.get("doc") ?? "page.yjs");
doc.on("error", (error) => console.warn(error.message));

const ydoc = new Y.Doc(), provider = new WeftProvider(ydoc, doc);
provider.on("replaced", () => location.reload()); // somebody deleted the document

const colors = ["#a03050", "#2f6f4f", "#2f5f9f", "#8a5a00"], color = colors[Math.floor(Math.random() * colors.length)];
const editor = new Editor({
  element: document.querySelector("main"),
  extensions: [
    StarterKit.configure({ undoRedo: false }), // Yjs has its own
    Collaboration.configure({ document: ydoc }),
    CollaborationCaret.configure({ provider, user: { name: address.get("name") ?? "Guest", color } }),
  ],
  autofocus: true,
});
const followAccess = () => editor.setEditable(["write", "manage"].includes(doc.access));
doc.on("access", followAccess);
followAccess();
