// SPDX-License-Identifier: MIT
import type { AnnotationType, Extension } from "@codemirror/state";
import type { EditorView } from "@codemirror/view";
import type { WeftDocument } from "weft-client";

export interface WeftOptions {
  /** Whether others see your cursor and you see theirs. Default true. */
  cursors?: boolean;
  /**
   * Where other people's names appear. "above" (the default): above their cursors, briefly, when they join, move or
   * start typing. "beside": always visible in the margin, level with their cursors. The CSS variable `--weft-margin`
   * sets the width of the margin.
   */
  names?: "above" | "beside";
  /** Whether the undo keys undo only your own edits. Default true. */
  undo?: boolean;
  /** Called when the document rejected an edit, which has then been reverted. */
  failed?: (error: unknown) => void;
  /** How many ms to delay other people's edits after a key press, and between batches. Default 40. */
  apart?: number;
}

/** Keeps a view in sync with a document. Create the view with `doc.text.toString()` as its text. */
export function weft(doc: WeftDocument, options?: WeftOptions): Extension;

/** Marks transactions that come from the document: other people's edits, undo, and edits made elsewhere on the page. */
export const fromDocument: AnnotationType<boolean>;

/** Shows remote edits that were delayed by a key press, unless an IME composition is in progress. */
export function catchUp(view: EditorView): void;

/** Converts a position in the document to a position in the view. */
export function shownAt(view: EditorView, position: number): number;
