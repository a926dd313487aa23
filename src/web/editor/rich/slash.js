// SPDX-License-Identifier: MIT
// Typing `/` on an empty line lists the blocks that can be inserted.
import { Extension } from "@tiptap/core";
import { Suggestion } from "@tiptap/suggestion";
import { $ } from "../shell/dom.js";
import { Choices } from "./choices.js";
import { isEnabled, placeBeside } from "./popup.js";
import { INSERT, TOOLS } from "./tools.js";

/** @import { SuggestionProps } from "@tiptap/suggestion" */
/** @import { Tool } from "./tools.js" */

// The list is filtered here, because Suggestion would deliver items only after the next key may have come.
function render() {
  /** @type {Choices<Tool> | null} */
  let choices = null;
  /** @type {SuggestionProps} */
  let current;
  let stop = () => {};
  const update = (props) => {
    const { editor, query } = (current = props);
    choices?.show(
      INSERT.map((id) => TOOLS[id]).filter(
        (tool) => ` ${tool.label.toLowerCase()}`.includes(` ${query.toLowerCase()}`) && isEnabled(tool, editor),
      ),
      0,
    );
  };
  return {
    onStart(props) {
      const { dom } = props.editor.view;
      choices = new Choices("Insert", dom, (tool) => current.command(tool));
      choices.element.classList.add("popup");
      choices.element.tabIndex = 0; // it may have to scroll
      $("paper").append(choices.element);
      update(props);
      stop = placeBeside(choices.element, { contextElement: dom, getBoundingClientRect: props.clientRect });
    },
    onUpdate: update,
    onKeyDown: ({ event }) => choices?.onKey(event) ?? false,
    onExit() {
      stop();
      choices?.destroy();
    },
  };
}

export const Slash = Extension.create({
  name: "slash",
  priority: 200, // Enter chooses, and does not split a list item
  addProseMirrorPlugins() {
    return [
      Suggestion({
        editor: this.editor,
        char: "/",
        startOfLine: true,
        allowSpaces: true,
        render,
        allow({ state, range }) {
          const { parent } = state.doc.resolve(range.from);
          return parent.type.name === "paragraph" && parent.content.size === range.to - range.from;
        },
        command({ editor, range, props: tool }) {
          editor.commands.deleteRange(range);
          tool.run(editor);
        },
      }),
    ];
  },
});
