// SPDX-License-Identifier: MIT
import type { Copy, Status, Version, WeftDocument } from "weft-client";
import type { Awareness } from "y-protocols/awareness";
import type { Doc } from "yjs";

export interface ProviderOptions {
  /** Default: a new one. */
  awareness?: Awareness;
  /** Updates are merged into one line once they add up to at least this many characters. Default 16384. */
  least?: number;
}

export interface ProviderEvents {
  /** Whether a node has exactly the same document. Wait for true before you fill an empty one. */
  sync: boolean;
  synced: boolean;
  status: { status: Status };
  /**
   * The weft document was deleted or replaced, and the provider has stopped. Start over with a new Y.Doc. The payload
   * is that of the document's `epoch` event.
   */
  replaced: { reason: string; recovery: Copy | null };
}

/** Keeps a Y.Doc in sync with a weft document. The text of the weft document is a log of Yjs updates. */
export class WeftProvider {
  constructor(ydoc: Doc, doc: WeftDocument, options?: ProviderOptions);
  readonly ydoc: Doc;
  readonly doc: WeftDocument;
  readonly awareness: Awareness;
  /** Resolves when the copy saved on this device has been loaded into the Y.Doc. */
  readonly ready: Promise<void>;
  /** Whether a node has exactly the same document. */
  readonly synced: boolean;
  on<E extends keyof ProviderEvents>(event: E, listener: (value: ProviderEvents[E]) => void): () => void;
  off<E extends keyof ProviderEvents>(event: E, listener: (value: ProviderEvents[E]) => void): void;
  connect(): void;
  disconnect(): void;
  /** Merges all updates in the log into one. The provider also does this automatically. */
  merge(): Promise<void>;
  /** A Y.Doc as it was at a version of the weft document. */
  at(version: Version): Promise<Doc>;
  /** Destroys the provider and its awareness. Destroy the weft document afterwards. */
  destroy(): void;
}
