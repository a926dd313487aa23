// SPDX-License-Identifier: MIT
// The tools of the rich editor, and where they appear. A tool has:
//
//     label, icon, key    what people see; Tiptap or the tool's own extension handles the key
//     run(editor)         applies it to a Tiptap editor; or `menu`, the tools that it offers
//     active(editor)      optional: whether the selection has it already
//     enabled(editor)     optional: whether it can be used now. Default: if the text can be edited
//     whileSuggesting     optional: it can also be used in Suggesting
import bold from "lucide-static/icons/bold.svg";
import code from "lucide-static/icons/code.svg";
import ellipsis from "lucide-static/icons/ellipsis.svg";
import eye from "lucide-static/icons/eye.svg";
import heading1 from "lucide-static/icons/heading-1.svg";
import heading2 from "lucide-static/icons/heading-2.svg";
import heading3 from "lucide-static/icons/heading-3.svg";
import highlighter from "lucide-static/icons/highlighter.svg";
import image from "lucide-static/icons/image.svg";
import italic from "lucide-static/icons/italic.svg";
import link from "lucide-static/icons/link.svg";
import list from "lucide-static/icons/list.svg";
import listIndentDecrease from "lucide-static/icons/list-indent-decrease.svg";
import listIndentIncrease from "lucide-static/icons/list-indent-increase.svg";
import listOrdered from "lucide-static/icons/list-ordered.svg";
import listTodo from "lucide-static/icons/list-todo.svg";
import messageSquarePlus from "lucide-static/icons/message-square-plus.svg";
import minus from "lucide-static/icons/minus.svg";
import penLine from "lucide-static/icons/pen-line.svg";
import pencil from "lucide-static/icons/pencil.svg";
import redo2 from "lucide-static/icons/redo-2.svg";
import removeFormatting from "lucide-static/icons/remove-formatting.svg";
import squareCode from "lucide-static/icons/square-code.svg";
import strikethrough from "lucide-static/icons/strikethrough.svg";
import table from "lucide-static/icons/table.svg";
import textQuote from "lucide-static/icons/text-quote.svg";
import type from "lucide-static/icons/type.svg";
import underline from "lucide-static/icons/underline.svg";
import undo2 from "lucide-static/icons/undo-2.svg";
import { chooseImages } from "./image_input.js";
import { openLinkDialog } from "./links.js";
import { command } from "./popup.js";
import { TABLE_TOOLS } from "./tables.js";

// The command toggles a mark or a block of the same name.
const toggle = (name, ...args) => ({
  run: command(`toggle${name[0].toUpperCase()}${name.slice(1)}`, ...args).run,
  active: (editor) => editor.isActive(name, ...args),
});

const heading = (level, icon) => ({
  label: `Heading ${level}`,
  icon,
  key: `Mod-Alt-${level}`,
  ...toggle("heading", { level }),
});

// The type of the innermost list item around the selection, or null.
function itemType({
  state: {
    selection: { $from },
  },
}) {
  for (let { depth } = $from; depth > 0; depth--)
    if (["listItem", "taskItem"].includes($from.node(depth).type.name)) return $from.node(depth).type.name;
  return null;
}

const nesting = (name) => ({
  run: (editor) => command(name, itemType(editor)).run(editor),
  enabled: (editor) => itemType(editor) !== null && command(name, itemType(editor)).enabled(editor),
});

export const TOOLS = {
  undo: { label: "Undo", icon: undo2, key: "Mod-z", whileSuggesting: true, ...command("undo") },
  redo: { label: "Redo", icon: redo2, key: "Mod-Shift-z", whileSuggesting: true, ...command("redo") },
  style: {
    label: "Style",
    menu: () => ["text", "heading1", "heading2", "heading3"].map((id) => TOOLS[id]),
    shown: (editor) => (editor.isActive("heading") ? `Heading ${editor.getAttributes("heading").level}` : "Text"),
  },
  text: {
    label: "Text",
    icon: type,
    key: "Mod-Alt-0",
    run: command("setParagraph").run,
    active: (editor) => editor.isActive("paragraph"),
  },
  heading1: heading(1, heading1),
  heading2: heading(2, heading2),
  heading3: heading(3, heading3),
  bold: { label: "Bold", icon: bold, key: "Mod-b", ...toggle("bold") },
  italic: { label: "Italic", icon: italic, key: "Mod-i", ...toggle("italic") },
  underline: { label: "Underline", icon: underline, key: "Mod-u", ...toggle("underline") },
  highlight: { label: "Highlight", icon: highlighter, key: "Mod-Shift-h", ...toggle("highlight") },
  link: { label: "Link", icon: link, key: "Mod-k", run: openLinkDialog },
  bullets: { label: "Bulleted list", icon: list, key: "Mod-Shift-8", ...toggle("bulletList") },
  numbers: { label: "Numbered list", icon: listOrdered, key: "Mod-Shift-7", ...toggle("orderedList") },
  tasks: { label: "Task list", icon: listTodo, key: "Mod-Shift-9", ...toggle("taskList") },
  image: { label: "Image", icon: image, run: chooseImages },
  table: {
    label: "Table",
    icon: table,
    run: command("insertTable", { rows: 3, cols: 3, withHeaderRow: true }).run,
    menu: (editor) => editor.isActive("table") && TABLE_TOOLS,
  },
  comment: {
    label: "Comment",
    icon: messageSquarePlus,
    key: "Mod-Alt-m",
    whileSuggesting: true,
    run: ({ rich }) => rich.review.startComment(),
    enabled: ({ rich }) => rich.review.mayComment,
  },
  more: { label: "More", icon: ellipsis, menu: () => MORE.map((id) => TOOLS[id]) },
  strike: { label: "Strikethrough", icon: strikethrough, key: "Mod-Shift-s", ...toggle("strike") },
  code: { label: "Code", icon: code, key: "Mod-e", ...toggle("code") },
  quote: { label: "Quote", icon: textQuote, key: "Mod-Shift-b", ...toggle("blockquote") },
  codeBlock: { label: "Code block", icon: squareCode, key: "Mod-Alt-c", ...toggle("codeBlock") },
  divider: { label: "Divider", icon: minus, ...command("setHorizontalRule") },
  indent: { label: "Indent", icon: listIndentIncrease, key: "Tab", ...nesting("sinkListItem") },
  outdent: { label: "Outdent", icon: listIndentDecrease, key: "Shift-Tab", ...nesting("liftListItem") },
  clear: {
    label: "Clear formatting",
    icon: removeFormatting,
    run: (editor) => editor.chain().focus().unsetAllMarks().clearNodes().run(),
  },
};

/** The toolbar's tools, in groups. */
export const TOOLBAR = [
  ["undo", "redo"],
  ["style"],
  ["bold", "italic", "underline", "highlight", "link"],
  ["bullets", "numbers", "tasks"],
  ["image", "table", "comment", "more"],
];

/** The same above the keyboard of a phone, where the most useful ones come first. */
export const PHONE_TOOLBAR = [
  ["undo", "style", "bold"],
  ["bullets", "numbers", "tasks", "indent", "outdent"],
  ["link", "image", "comment", "table"],
  ["italic", "underline", "highlight", "redo", "more"],
];

const MORE = ["strike", "code", "quote", "codeBlock", "divider", "indent", "outdent", "clear"];

/** What typing `/` offers. */
export const INSERT = [
  "heading1",
  "heading2",
  "heading3",
  "bullets",
  "numbers",
  "tasks",
  "image",
  "table",
  "quote",
  "codeBlock",
  "divider",
];

/** The values of Editor.mode. In a mode with `locks`, the text cannot be changed. */
export const MODES = {
  editing: { label: "Editing", icon: pencil },
  suggesting: { label: "Suggesting", icon: penLine },
  viewing: { label: "Viewing", icon: eye, locks: true },
};
