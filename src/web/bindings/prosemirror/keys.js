// SPDX-License-Identifier: MIT
// The keys that mark the plugin and its transactions.
import { PluginKey } from "prosemirror-state";

/** As a meta key, it marks all transactions of the plugin. The value may have new `decorations`. */
export const key = new PluginKey("weft");

/** The meta key of transactions that come from the document: other people's edits, undo, and edits made by code. */
export const fromDocument = "weft$fromDocument";
