// SPDX-License-Identifier: MIT
import type { Access, Options, Other, WeftDocument, WeftError } from "weft-client";

/**
 * "saved": a node has everything on disk. "saving": edits are on their way. "connecting": the page has just opened.
 * "offline": edits stay on this device until a node can be reached. "unsaved": edits will be lost when the page closes.
 */
export type Saved = "saved" | "saving" | "connecting" | "offline" | "unsaved";

export interface WeftOptions extends Options {
  /** URL of one node or several. Default: the server that the page came from. */
  url?: string | string[];
  /** Called on errors. By default they are logged to the console. */
  onError?: (error: WeftError) => void;
}

export interface WeftState {
  /** null until the copy on this device has loaded. After that, the document can be edited. */
  doc: WeftDocument | null;
  text: string;
  saved: Saved;
  others: Other[];
  access: Access;
}

/**
 * Keeps a document open while the component is mounted, and re-renders whenever its state changes. Changing `id`, `url`
 * or `user` opens another document. A new `token` or `author` takes effect at once; other options apply only to the
 * next document.
 */
export function useWeft(id: string, options?: WeftOptions): WeftState;
