// SPDX-License-Identifier: MIT
// Types of weft-client. Positions and lengths count UTF-16 units. docs/guides/client.md explains everything named here.

export type Status = "connecting" | "connected" | "reconnecting" | "disconnected";
export type Level = "kept" | "received" | "durable" | "replicated";
export type Access = "none" | "view" | "read" | "comment" | "write" | "manage";

export interface Options {
  /**
   * Proves who the user is. A function is called for a new token on each connect, and before the current one expires.
   * In a list, the first token identifies the user, and the last is used for requests about this document.
   */
  token?: string | string[] | (() => string | string[] | Promise<string | string[]>);
  /** Your own id for the signed-in user. This device saves each user's data separately. */
  user?: string;
  /** How many disks should have each edit. With 2 or more, the "replicated" level tells you when they do. */
  replicas?: number;
  /** The name of the person editing. Their first edit records it in the document's history. */
  author?: string;
  /** A custom storage, or false to save nothing. Default: IndexedDB, if available. */
  storage?: Storage | false;
  /** Name of the IndexedDB database. Default "weft". */
  database?: string;
  /** Whether tabs of this browser send each other their edits. Default: true if IndexedDB is used. */
  tabs?: boolean;
  /** Whether to ask the browser not to evict saved documents. Default true. */
  persist?: boolean;
  /** The WebSocket class to use if there is no global one, for example from the npm package ws. */
  WebSocket?: unknown;
  /** URL of a folder with weft_core.wasm and weft_core_full.wasm. Default: the ones in the package. */
  modules?: string | URL;
  /** false starts offline. Default true. */
  connect?: boolean;
  /** Whether `ready` includes loadRich(). Default: true in Node.js, false in browsers, where it costs a download. */
  rich?: boolean;
  /** Whether to also send edits that closed documents have left on this device. Default true. */
  sendClosed?: boolean;
}

export interface Change { index: number; deleted: number; text: string }
export interface ChangeEvent {
  /** In order. Each change applies to the result of the previous one. */
  changes: Change[];
  origin: "local" | "remote" | "undo";
  /** The source that was passed to transact(). */
  source: unknown;
}

export interface Pending {
  /** The number of edits from this device that no node has on disk yet. */
  count: number;
  /** When the oldest of them was made, in ms since 1970; 0 if there are none. */
  oldestMs: number;
  /** How many of them a node has in memory. */
  received: number;
  /** Edits that are on a node's disk, but not yet on as many as `replicas` asks for. */
  durable: number;
  /** Number of disks that are known to have all edits; 0 if not known. */
  replicated: number;
  /** Whether all edits are on this device's disk. */
  kept: boolean;
}

export class WeftError extends Error {
  /** A code from docs/reference/wire-protocol.md, or 0 if the error arose in the client. */
  code: number;
  reason: string;
  /** The hash of a file that a node has refused. */
  file?: string;
  detail: string;
  permanent: boolean;
  retryAfterMs: number | null;
}

export interface Selection { anchor: number; head: number }
export interface PresenceState { name?: string; color?: string; cursor?: Selection | null; [field: string]: unknown }
export interface Other { id: string; name?: string; color?: string; cursor: Selection | null; [field: string]: unknown }

/** A place in the text that survives edits around it. */
export interface Cursor { agent: bigint; seq: bigint; side: "before" | "after"; toJSON?(): string }

/** reason: as in the event `epoch`. */
export interface Copy { epoch: Uint8Array; text: string; delta: Uint8Array; at: number; reason: string }

export interface Events {
  status: Status;
  access: Access;
  synced: boolean;
  loading: boolean;
  pending: Pending;
  error: WeftError;
  change: ChangeEvent;
  /** What others wrote while this device was away. */
  merged: { since: number; ranges: { index: number; length: number }[]; deleted: number };
  presence: Other[];
  undo: undefined;
  /** The text, its formatting or doc.data has changed. This and the next two need loadRich(). */
  rich: undefined;
  data: undefined;
  /** A comment was added or changed. Edits that only move its range don't count. */
  comments: undefined;
  /**
   * The text on this device could not be merged, and was replaced by the node's text.
   * reason: "epoch" (the document was deleted or renewed), "cluster" (the address leads to another cluster), "refused"
   * (the user may no longer write), "fork" or "agent_conflict".
   * deleted: whether the document was deleted.
   * recovery: a copy of the local text, or only of the user's own edits if they were refused.
   */
  epoch: { reason: string; deleted: boolean; erased: boolean; recovery: Copy | null };
}

export interface Text {
  readonly length: number;
  toString(): string;
  insert(index: number, text: string): void;
  delete(index: number, length: number): void;
  replace(index: number, deleted: number, text: string): void;
  on(event: "change", listener: (event: ChangeEvent) => void): () => void;
}

/** Bytes, as `doc.version()` returns, or a string, as `doc.history.versions()` and the HTTP API return. */
export type Version = Uint8Array | string;

/** How to name a version in doc.history: a Version, a time or a label. */
export type At = Version | Date;

/** One step in a document's history: a stretch of writing. */
export interface Moment {
  /** When its last edit reached a node; null if that is not known. */
  time: Date | null;
  /** Names, one for each person. */
  people: string[];
  /** Counted in words. Words that were both written and deleted within the moment are not counted. */
  added: number;
  removed: number;
  /** Whether it changed only formatting. */
  formatting: boolean;
  /** Whether it was written offline and sent later. */
  offline: boolean;
  label: string | null;
  readonly version: Uint8Array;
  /** The moments that this one combines, if you asked for that. */
  parts?: Moment[];
}

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/** A document or a part of it, in ProseMirror's JSON. */
export interface RichNode {
  type: string;
  attrs?: Record<string, any>;
  content?: RichNode[];
  marks?: { type: string; attrs?: Record<string, any> }[];
  text?: string;
}

export interface Reply { id: string; body: string; author: string | null; data?: unknown }
/** A thread of comments. Its range is empty while its text is deleted. */
export interface Thread extends Reply { from: number; to: number; resolved: boolean; replies: Reply[] }

export interface Rich {
  /** Whether the document has formatting or structure. Data and comments don't count. */
  readonly isRich: boolean;
  toJSON(): RichNode;
  /** The content of a recovery copy. */
  jsonOf(copy: Copy): RichNode;
  /** Makes the document equal to `json`. What does not change keeps its authors and comments. */
  replace(json: RichNode): void;
  /** Gives a document without text its first content. Replicas that use the same JSON don't double it. */
  initialize(json: RichNode): void;
}

/** Small values, such as a title. If two people set the same key at once, one of them wins. */
export interface Data {
  get(key: string): Json | undefined;
  /** `undefined` removes the key. A key with its value may have about 15,000 bytes. */
  set(key: string, value: Json | undefined): void;
  toJSON(): Record<string, Json>;
}

export interface Comments {
  /** Oldest first. */
  list(): Thread[];
  /** Returns the thread's id. `data` is any small JSON value, such as the time. */
  add(comment: { from: number; to: number; body: string; data?: unknown }): string;
  reply(id: string, body: string, data?: unknown): string;
  resolve(id: string, resolved?: boolean): void;
  /** Only a comment's author can edit or remove it. */
  edit(id: string, body: string): void;
  remove(id: string): void;
}

export interface WeftDocument {
  readonly name: string;
  readonly status: Status;
  /** What the user may do. "manage" until a node says something else. */
  readonly access: Access;
  /** The user's edits that nodes refuse because the user may no longer write. */
  readonly refused: Copy[];
  /** Same as the option. */
  token: Options["token"] | null;
  readonly synced: boolean;
  /** Whether a node is sending edits that this device has missed. They appear all at once. */
  readonly loading: boolean;
  readonly pending: Pending;
  /** Whether edits are saved on this device's disk; null before `ready`. */
  readonly persisted: boolean | null;
  readonly offline: boolean;
  readonly ready: Promise<void>;
  /** The id of this replica's edits, 16 hex digits. */
  readonly agent: string;
  readonly epoch: Uint8Array;
  readonly text: Text;
  /** Loads what `rich`, `data` and `comments` need. Until then, reading them throws. */
  loadRich(): Promise<void>;
  readonly richLoaded: boolean;
  readonly rich: Rich;
  readonly data: Data;
  readonly comments: Comments;
  /** The files of the document, such as images. */
  readonly files: {
    /** Adds a file of up to 10 MB, even offline, and resolves to its hash. It is pending until a node has it. */
    add(content: Blob | Uint8Array): Promise<string>;
    /** Reads a file from this device or a node. Rejects with "behind" or "no_document" until it has arrived. */
    get(hash: string): Promise<Blob>;
    /** The same as an object URL, which works until the document is destroyed. */
    url(hash: string): Promise<string>;
  };
  /** Same as the option. A new name applies from the next edit. */
  author: string | null;
  readonly undo: {
    undo(): boolean;
    redo(): boolean;
    readonly canUndo: boolean;
    readonly canRedo: boolean;
    stop(): void;
    /** Undo skips the edits that `call` makes. */
    ignore<T>(call: () => T): T;
  };
  readonly presence: {
    set(state: PresenceState | null): void;
    readonly others: Other[];
    on(event: "change", listener: (others: Other[]) => void): () => void;
  };
  readonly history: {
    readonly now: Uint8Array;
    open(): Promise<void>;
    /** Newest last. pauseMs: combines moments by the same people that are at most this far apart. */
    moments(options?: { pauseMs?: number }): Promise<Moment[]>;
    textAt(at: At): Promise<string>;
    jsonAt(at: At): Promise<RichNode>;
    blame(at?: At): Promise<{ agent: bigint; index: number; length: number }[]>;
    authors(): Promise<Map<bigint, string>>;
    diff(before: At, after?: At): Promise<
      { kind: "kept" | "inserted" | "deleted"; text: string; agent: bigint; before: number; after: number }[]>;
    restore(at: At): Promise<void>;
    label(name: string, at?: At): Promise<void>;
    unlabel(name: string): Promise<void>;
    versions(): Promise<
      { versions: { label: string; version: string; wall_ms: number; agent: string; author: string }[] }>;
    times(): Promise<{ times: Record<string, [next: number, second: number][]> }>;
  };
  on<E extends keyof Events>(event: E, listener: (value: Events[E]) => void): () => void;
  off<E extends keyof Events>(event: E, listener: (value: Events[E]) => void): void;
  transact<T>(call: () => T, source?: unknown): T;
  cursor(index: number, side?: "before" | "after"): Cursor;
  position(cursor: Cursor | string): number | null;
  version(): Uint8Array;
  deltaSince(version: Uint8Array): Uint8Array;
  flush(options?: { level?: Level }): Promise<void>;
  copies(): Promise<(Copy & { key: number })[]>;
  forgetCopy(key: number): Promise<void>;
  connect(): void;
  disconnect(): void;
  goOffline(): void;
  goOnline(): void;
  destroy(): Promise<void>;
}

export interface Row {
  epoch: Uint8Array | null;
  delta: Uint8Array;
  own: { agent: bigint; end: bigint; at: number; edits: number }[];
  by: bigint;
  /** The id of the document's cluster; absent until a node has reported it. */
  cluster?: string;
  /** The first URL of the page that wrote it. */
  at?: string;
}
export interface Meta {
  cluster?: string;
  token: Uint8Array | null;
  version: Uint8Array | null;
  /** For each agent, how far a node has acked its edits beyond `version`. */
  acked?: Uint8Array;
  seen: number | null;
  used: number;
  /** How many disks are known to have the version. */
  disks?: number;
  /** What the user may do, from 0 (none) to 4 (manage). */
  right?: number;
  /** The id that nodes use for the person this copy belongs to. */
  person?: string | null;
}
export interface Saved { meta: Meta | null; rows: Row[] }

/** Stores documents. store_memory.js describes what each method must guarantee. */
export interface Storage {
  readonly persistent: boolean;
  load(name: string): Promise<Saved>;
  append(name: string, rows: Row[], meta?: Meta | null): Promise<boolean>;
  replace(name: string, make: (saved: Saved) => Saved & { copy?: Copy | null }): Promise<void>;
  copies(name: string): Promise<(Copy & { key: number })[]>;
  forgetCopy(name: string, key: number): Promise<void>;
  names(): Promise<string[]>;
  /** Optional: the names whose meta does not say `unsent: false`. */
  unsentNames?(): Promise<string[]>;
  remove(name: string): Promise<void>;
  close(): void;
  makeRoom?(name: string, bytes: number): Promise<void>;
}
export interface MemoryStore extends Storage {}
export class MemoryStore {}
export interface IndexedDBStore extends Storage {}
export class IndexedDBStore {
  static open(options?: { factory?: IDBFactory; database?: string }): Promise<IndexedDBStore>;
}

/** Opens a document on a node. Several URLs are tried in turn. */
export function connect(url: string | string[], name: string, options?: Options): WeftDocument;

/**
 * Signs a user out of this browser: sends their edits, then deletes their saved data, in other tabs too. Resolves to
 * the number of edits that no node has. If that is not 0, nothing is deleted, unless `anyway` is true.
 */
export function forget(user: string, options?: { database?: string; anyway?: boolean }): Promise<number>;
