// SPDX-License-Identifier: MIT
// Types of weft-client/list. docs/guides/client.md is the reference.

type Token = string | (() => string | Promise<string>);

/** A row of GET /v1/docs. See docs/reference/http-api.md for its other fields. */
export interface Listed { name: string; title?: string; changed_ms?: number; [field: string]: unknown }

/** Resolves to the first `limit` documents of all shards (default: 100). Rejects if no shard answers. */
export function listDocuments(url: string, options?: {
  token?: Token; limit?: number; sort?: "changed"; search?: string; prefix?: string; trashed?: boolean;
  /** In a list by name: the last name of the previous page. */
  after?: string;
}): Promise<{
  documents: Listed[];
  more: boolean;
  /** Why documents may be missing; null if none are. */
  incomplete: "unreachable" | "moving" | "indexing" | "failed" | "off" | null;
  /** The shards that did not answer. */
  missing: string[];
}>;

/**
 * Calls handle() with the names of documents that change, until `signal` aborts. Without `since`, it begins with all
 * documents. If a request or handle() fails, it calls onError() and continues from the last handled event.
 */
export function followChanges(url: string,
  handle: (event: { documents: string[]; reset: boolean; since: Record<string, string> }) => unknown,
  options?: {
    token?: Token; prefix?: string; since?: Record<string, string>; signal?: AbortSignal;
    onError?: (error: Error, shard: string | null) => void;
  }): Promise<void>;
