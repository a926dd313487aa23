// SPDX-License-Identifier: MIT
// Notes that several people write, online and offline: a React app on weft.
//
//   weft serve --data /tmp/weft              a node, from ./dev build
//   npm install && npm run dev               then open the page in two windows
import { defaultKeymap } from "@codemirror/commands";
import { EditorView, keymap } from "@codemirror/view";
import React, { StrictMode, useEffect, useRef, useState } from "react";
import { createRoot } from "react-dom/client";
import { weft } from "weft-client/bindings/codemirror";
import { useWeft } from "weft-client/react";

const address = new URLSearchParams(location.search);
const url = address.get("node") ?? "http://127.0.0.1:9338";
const colors = ["#a03050", "#2f6f4f", "#2f5f9f", "#8a5a00"];
const me = { name: address.get("name") ?? "Guest", color: colors[Math.floor(Math.random() * colors.length)] };

// The text, with everybody's cursors. It becomes read-only by itself if the user may not write.
function Editor({ doc }) {
  const place = useRef(null);
  useEffect(() => {
    const extensions = [weft(doc), keymap.of(defaultKeymap), EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": "Text" })];
    const view = new EditorView({ doc: doc.text.toString(), extensions, parent: place.current });
    return () => view.destroy();
  }, [doc]);
  return <div ref={place} />;
}

function People({ others }) {
  return [me, ...others].map(({ id = "me", name, color }) =>
    <span className="person" key={id} style={{ background: color }}>{name}</span>);
}

// Versions that somebody has named. They can be read and restored; restoring is an edit that can be undone.
function History({ doc }) {
  const [versions, setVersions] = useState([]), [shown, setShown] = useState(null);
  const load = () => doc.history.versions().then(({ versions }) => setVersions(versions), () => {}); // or offline
  async function save(event) {
    event.preventDefault();
    const [field] = event.target.elements;
    await doc.history.label(field.value);
    await doc.flush();
    field.value = "";
    await load();
  }
  async function restore() {
    await doc.history.restore(shown.label);
    setShown(null);
  }
  const show = async ({ label }) => setShown({ label, text: await doc.history.textAt(label) });
  return <details onToggle={load}>
    <summary>History</summary>
    <form onSubmit={save}>
      <input required maxLength={64} placeholder="Name this version" aria-label="Name" /> <button>Save</button>
    </form>
    <ul>{versions.map((each) =>
      <li key={each.label}><button onClick={() => show(each)}>{each.label}</button></li>)}</ul>
    {shown && <><pre>{shown.text}</pre><button onClick={restore}>Restore “{shown.label}”</button></>}
  </details>;
}

function Notes({ id }) {
  const { doc, text, saved, others, access } = useWeft(id, { url, author: me.name });
  useEffect(() => doc?.presence.set(me), [doc]);
  if (doc === null) return <p>Loading…</p>;
  if (access === "none") return <p>You don’t have access to these notes.</p>;
  return <>
    <header>
      <h1>{id}</h1>
      <People others={others} />
      <output>{saved}</output>
      <button onClick={() => doc.undo.undo()}>Undo</button>
      <button onClick={() => doc.undo.redo()}>Redo</button>
      <label><input type="checkbox" onChange={({ target }) => (target.checked ? doc.disconnect() : doc.connect())} />
        {" "}Work offline</label>
    </header>
    <Editor doc={doc} />
    <p>{text.match(/\S+/g)?.length ?? 0} words</p>
    <History doc={doc} />
  </>;
}

const notes = <Notes id={address.get("doc") ?? "notes"} />;
createRoot(document.querySelector("main")).render(<StrictMode>{notes}</StrictMode>);
