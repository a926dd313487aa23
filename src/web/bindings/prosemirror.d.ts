// SPDX-License-Identifier: MIT
import type { Command, EditorState, Plugin } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import type { RichNode, Thread, WeftDocument } from "weft-client";

export interface WeftOptions {
  /** The first content of a document that is empty. Editors that are given the same JSON don't double it. */
  content?: RichNode | null;
  /** Whether to show other people's carets and share ours. Default true. */
  cursors?: boolean;
  /** Whether to highlight commented text. Default true. */
  highlightComments?: boolean;
  /** Called if an edit was reverted, or if a block cannot be shown. Default: the document's "error" event. */
  failed?: (error: Error) => void;
}

/** Returns the plugin for one editor. Don't use prosemirror-history with it. */
export function weft(doc: WeftDocument, options?: WeftOptions): Plugin;

/** Undo and redo the user's own edits. They dispatch to the editor's view. */
export const undo: Command;
export const redo: Command;

/** Starts a thread of comments about the selection. */
export function addComment(body: string, data?: unknown): Command;

/** The threads of doc.comments.list(), with the editor's positions. */
export function comments(state: EditorState): Thread[];

/** Returns a function from an index of the document's text to a position in the editor, or to null if it is hidden. */
export function positions(state: EditorState): (index: number) => number | null;

/** Shows the edits that are held back, unless an input method is composing on their line. */
export function catchUp(view: EditorView): void;

/** `tr.getMeta(fromDocument)` is true for other people's edits, undo, and edits that code made in the document. */
export const fromDocument: string;
