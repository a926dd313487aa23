// SPDX-License-Identifier: MIT
// Menus and cards that appear beside something in the toolbar or in the text.
import { autoUpdate, computePosition, flip, offset, shift } from "@floating-ui/dom";
import { hide, show } from "../dialogs.js";
import { element, icon } from "../dom.js";
import { named } from "../keys_help.js";

const GAP_PX = 6;
const STEPS = { ArrowDown: 1, ArrowUp: -1 };

/** Keeps an element with `position: fixed` beside an anchor. Returns a function that stops this. */
export const placeBeside = (popup, anchor, placement = "bottom-start") => autoUpdate(anchor, popup, async () => {
  const { x, y } = await computePosition(anchor, popup, { placement, strategy: "fixed",
    middleware: [offset(GAP_PX), flip(), shift({ padding: GAP_PX, crossAxis: true })] });
  popup.style.setProperty("--x", `${x}px`);
  popup.style.setProperty("--y", `${y}px`);
});

/** What a row of a menu shows for a tool. */
export const rowOf = (tool) => [...(tool.icon ? [icon(tool.icon)] : []), tool.label,
  ...(tool.key ? [element("kbd", { "aria-hidden": "true" }, named(tool.key))] : [])];

/** Whether a tool can be used now. See tools.js. */
export const isEnabled = (tool, editor) => !needsEditing(tool, editor) && (tool.enabled?.(editor) ?? editor.isEditable);

/** Whether a tool is disabled because the user is suggesting. */
export const needsEditing = (tool, editor) => editor.storage.suggesting.on && !tool.whileSuggesting;

/** Opens a menu of tools. */
export const openTools = (anchor, editor, tools) => openMenu(anchor, tools.map((tool) =>
  ({ ...tool, run: () => tool.run(editor), pressed: tool.active?.(editor), disabled: !isEnabled(tool, editor) })));

/** Opens a menu. items: [{ label, icon, key, run(), pressed, disabled, title }]; only label and run are needed. */
export function openMenu(anchor, items) {
  const buttons = items.map((item) => element("button", {
    type: "button", disabled: Boolean(item.disabled), title: item.title ?? "",
    ...(item.pressed === undefined ? {} : { "aria-pressed": item.pressed }),
    onclick() {
      hide(menu);
      item.run();
    },
  }, ...rowOf(item)));
  const menu = element("dialog", {
    className: "menu popup", "aria-label": anchor.getAttribute("aria-label"),
    onkeydown(event) {
      if (!(event.key in STEPS)) return;
      const enabled = buttons.filter(({ disabled }) => !disabled);
      event.preventDefault();
      enabled.at((enabled.indexOf(event.target) + STEPS[event.key]) % enabled.length)?.focus();
    },
    onclose() {
      stop();
      menu.remove();
    },
  }, ...buttons);
  document.body.append(menu);
  show(menu);
  const stop = placeBeside(menu, anchor);
}
