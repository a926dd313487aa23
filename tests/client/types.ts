// SPDX-License-Identifier: MIT
// Uses everything that weft-client exports. It is compiled but never run; types.mjs reports any missing name.
import {
  connect, forget, IndexedDBStore, MemoryStore, WeftError,
  type Access, type At, type Change, type ChangeEvent, type Copy, type Cursor, type Events, type Saved, type Level,
  type Meta, type Moment, type Options, type Other, type Pending, type PresenceState, type Row, type Selection,
  type Status, type Storage, type Text, type Version, type WeftDocument,
  type Comments, type Data, type Json, type JsonArray, type JsonObject, type Reply, type Rich, type RichNode,
  type Author, type Conflict, type Thread, type Token, type UnsentComment,
} from "weft-client";

export async function review(document: WeftDocument): Promise<JsonArray> {
  await document.loadRich();
  const rich: Rich = document.rich, data: Data = document.data, comments: Comments = document.comments;
  const before: RichNode = await document.history.jsonAt("a label");
  document.undo.ignore(() => rich.replace(before));
  comments.reply(comments.add({ from: 0, to: 1, body: "Why?" }), "Because.");
  const replies: Reply[] = comments.list().flatMap((thread: Thread) => thread.replies);
  const authors: Author[] = replies.map(({ by }) => by);
  const all: JsonObject = data.toJSON(), title: Json | undefined = data.get("title");
  return [all, title ?? null, ...replies.map(({ author }) => author), ...authors.map(({ name }) => name)];
}

class CountingStore extends MemoryStore {
  rows = 0;
  override async append(name: string, rows: Row[]): Promise<boolean> {
    this.rows += rows.length;
    return super.append(name, rows);
  }
}

async function lastSeen(store: Storage, name: string): Promise<Date | null> {
  const { meta, rows }: Saved = await store.load(name);
  const known: Meta | null = rows.length > 0 ? meta : null;
  return known?.seen ? new Date(known.seen) : null;
}

function apply(before: string, { changes, origin }: ChangeEvent): string {
  const one = (text: string, { index, deleted, text: put }: Change) =>
    text.slice(0, index) + put + text.slice(index + deleted);
  return origin === "local" ? before : changes.reduce(one, before);
}

const label: Record<Status, string> = { connecting: "...", connected: "on", reconnecting: "...", disconnected: "off" };
const describe = ({ count, kept }: Pending): string => (count === 0 ? "saved" : kept ? "on this device" : "in memory");

function follow(document: WeftDocument, title: HTMLElement): () => void {
  const listeners: { [E in keyof Events]?: (value: Events[E]) => void } = {
    status: (status) => (title.title = label[status]),
    pending: (pending) => (title.textContent = describe(pending)),
    access: (access: Access) => (title.hidden = access === "none"),
    epoch: ({ recovery }) => recovery && keep(recovery),
    error: (error) => error instanceof WeftError && error.permanent && title.remove(),
  };
  const offs = [document.on("status", listeners.status!), document.on("access", listeners.access!),
    document.on("pending", listeners.pending!),
    document.on("epoch", listeners.epoch!), document.on("error", listeners.error!)];
  return () => offs.forEach((off) => off());
}

export const unsentOf = ({ comments = [] }: Copy): UnsentComment[] => comments;

function keep({ text, at }: Copy): void {
  localStorage.setItem(`copy of ${new Date(at).toISOString()}`, text);
}

function selectWord(document: WeftDocument, index: number): Cursor {
  const text: Text = document.text, end = text.toString().indexOf(" ", index);
  const cursor: Selection = { anchor: index, head: end < 0 ? text.length : end };
  const state: PresenceState = { name: "Ada", color: "#804000", cursor };
  document.presence.set(state);
  return document.cursor(cursor.head, "before");
}

export async function main(title: HTMLElement): Promise<string[]> {
  const token: Token = async () => "t";
  const options: Options = { storage: await IndexedDBStore.open({ database: "notes" }), token, user: "17" };
  const document = connect(["http://a.example:9338", "http://b.example:9338"], "notes", options);
  const other = connect("http://a.example:9338", "other", { storage: new CountingStore(), connect: false });
  const level: Level = "replicated", stop = follow(document, title);
  await document.ready;
  let copy = document.text.toString();
  document.text.on("change", (event) => (copy = apply(copy, event)));
  document.transact(() => document.text.replace(0, 0, "Dear "), "greeting");
  document.position(selectWord(document, 0));
  await document.flush({ level });
  await lastSeen(new MemoryStore(), document.name);
  const versions = await document.history.versions();
  const shown: Version = versions.versions[0]?.version ?? document.version();
  copy = await document.history.textAt(shown);
  const moments: Moment[] = await document.history.moments({ pauseMs: 60000 });
  const at: At = moments[0]?.time ?? shown;
  copy += (await document.history.diff(at, "a label")).map(({ text }) => text).join("");
  stop();
  await other.destroy();
  if (await forget("17") > 0) document.refused.forEach(keep);
  const others: Other[] = document.presence.others;
  return [...others.map(({ name }) => name ?? "?"), ...versions.versions.map(({ author }) => author)];
}

export function watchConflicts(document: WeftDocument, show: (at: number, ours: string, moved: boolean) => void) {
  const showOne = ({ ranges, ours, theirs }: Conflict) => show(ranges[0].index, ours.text, theirs.moved);
  return document.on("conflict", ({ conflicts }) => conflicts.forEach(showOne));
}
