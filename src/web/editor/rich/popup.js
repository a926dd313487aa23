// SPDX-License-Identifier: MIT
// Menus and cards that appear beside something in the toolbar or in the text.
import { autoUpdate, computePosition, flip, offset, shift } from "@floating-ui/dom";
import { hide, show } from "../shell/dialogs.js";
import { element, icon } from "../shell/dom.js";
import { named } from "../shell/keys_help.js";

const GAP_PX = 6;

/** How the arrow keys move in a menu. */
export const STEPS = { ArrowDown: 1, ArrowUp: -1 };

/** Keeps an element with `position: fixed` beside an anchor. Returns a function that stops this. */
export const placeBeside = (popup, anchor, placement = "bottom-start") =>
  autoUpdate(anchor, popup, async () => {
    const { x, y } = await computePosition(anchor, popup, {
      placement,
      strategy: "fixed",
      middleware: [offset(GAP_PX), flip(), shift({ padding: GAP_PX, crossAxis: true })],
    });
    popup.style.setProperty("--x", `${x}px`);
    popup.style.setProperty("--y", `${y}px`);
  });

/** Opens a dialog beside an anchor, and returns it. It is removed when it closes. */
export function openPopup(anchor, className, label, ...children) {
  const dialog = element("dialog", { className: `popup ${className}`, "aria-label": label }, ...children);
  show(document.body.appendChild(dialog));
  const stop = placeBeside(dialog, anchor);
  dialog.onclose = () => {
    stop();
    dialog.remove();
  };
  return dialog;
}

/** Shows buttons beside an anchor, while the text keeps the focus. Returns a function that removes them. */
export function showCard(parent, anchor, className, label, children) {
  const card = parent.appendChild(
    element(
      "div",
      {
        className: `popup ${className}`,
        role: "group",
        "aria-label": label,
        hidden: children.length === 0,
        onmousedown: (event) => event.preventDefault(),
      },
      ...children,
    ),
  );
  const stop = placeBeside(card, anchor);
  return () => {
    stop();
    card.remove();
  };
}

/** Describes a tool that is one of Tiptap's commands. See tools.js. */
export const command = (name, ...args) => ({
  run: (editor) =>
    editor
      .chain()
      .focus()
      [name](...args)
      .run(),
  enabled: (editor) => editor.isEditable && editor.can()[name](...args),
});

/** What a row of a menu shows for a tool. */
export const rowOf = (tool) => [
  ...(tool.icon ? [icon(tool.icon)] : []),
  tool.label,
  ...(tool.key ? [element("kbd", { "aria-hidden": "true" }, named(tool.key))] : []),
];

/** Whether a tool can be used now. See tools.js. */
export const isEnabled = (tool, editor) => !needsEditing(tool, editor) && (tool.enabled?.(editor) ?? editor.isEditable);

/** Whether a tool is disabled because the user is suggesting. */
export const needsEditing = (tool, editor) => editor.storage.suggesting.on && !tool.whileSuggesting;

/** Opens a menu of tools. */
export const openTools = (anchor, editor, tools) =>
  openMenu(
    anchor,
    tools.map((tool) => ({
      ...tool,
      run: () => tool.run(editor),
      pressed: tool.active?.(editor),
      disabled: !isEnabled(tool, editor),
    })),
  );

/** Opens a menu. items: [{ label, icon, key, run(), pressed, disabled, title }]; only label and run are needed. */
export function openMenu(anchor, items) {
  const buttons = items.map((item) =>
    element(
      "button",
      {
        type: "button",
        disabled: Boolean(item.disabled),
        title: item.title ?? "",
        ...(item.pressed === undefined ? {} : { "aria-pressed": item.pressed }),
        onclick() {
          hide(menu);
          item.run();
        },
      },
      ...rowOf(item),
    ),
  );
  const menu = openPopup(anchor, "menu", anchor.getAttribute("aria-label"), ...buttons);
  menu.onkeydown = (event) => {
    if (!(event.key in STEPS)) return;
    const enabled = buttons.filter(({ disabled }) => !disabled);
    event.preventDefault();
    enabled.at((enabled.indexOf(event.target) + STEPS[event.key]) % enabled.length)?.focus();
  };
}
