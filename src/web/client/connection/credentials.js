// SPDX-License-Identifier: MIT
// The tokens that authenticate a connection, collected from all documents that share it. A document's `token` is a
// string, a list of strings, or a function that returns either. If the function fails, the previous token stays in use,
// since it may still be valid. The very first token identifies the user.

/** @import { Token } from "../types.js" */

const TOKENS_MAX = 16; // the most that a node accepts
const RENEWED_AT = 0.8; // fraction of a token's lifetime

/**
 * Returns the ms until a token should be renewed, or Infinity if it has no expiry. The device's clock may be wrong: if
 * it is outside the token's lifetime, assume that the lifetime starts now.
 *
 * @param {string} token
 */
export function renewalMs(token, now = Date.now()) {
  try {
    const { iat, exp } = JSON.parse(atob(token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/")));
    const left = exp * 1000 - now;
    const lifetime = (exp - iat) * 1000;
    return RENEWED_AT * (left > 0 && left < lifetime ? left : lifetime) || Infinity;
  } catch {
    return Infinity;
  }
}

/** Whether a credential leaves enough room for other header fields. Many proxies accept 8 KiB in all. */
export const fitsHeader = (text) => text.length <= 4096;

export class Credentials {
  #wanted;
  /** @type {Map<Token | null | undefined, { text: string | string[], due: number }>} */
  #known = new Map(); // by a document's `token`; due: when to renew it, in ms

  /** @param {() => (Token | null | undefined)[]} wanted returns the `token` of each document */
  constructor(wanted) {
    this.#wanted = wanted;
  }

  /** All token strings, without duplicates. */
  get texts() {
    return [...new Set([...this.#known.values()].flatMap(({ text }) => text))].slice(0, TOKENS_MAX);
  }

  /** When the next token is due for renewal. */
  get due() {
    return Math.min(...[...this.#known.values()].map(({ due }) => due));
  }

  get renewable() {
    return this.#wanted().some((token) => typeof token === "function");
  }

  /** When a document's `token` is due for renewal. */
  dueOf(token) {
    return this.#known.get(token)?.due ?? Infinity;
  }

  isDue(token) {
    return this.dueOf(token) <= Date.now();
  }

  /** Whether a document's `token` has been resolved to a string, or is not set. */
  has(token) {
    return !token || this.#known.has(token);
  }

  /** Fetches the tokens that are missing or due, or `all` of them. Returns the error if one failed, or null. */
  async renew(all = false) {
    const before = this.#known;
    const wanted = [...new Set(this.#wanted())];
    /** @type {unknown} */
    let failure = null;
    const found = await Promise.all(
      wanted.map(async (token) => {
        let known = before.get(token);
        try {
          if (token && (all || !known || known.due <= Date.now())) {
            const text = typeof token === "function" ? await token() : token;
            known = { text, due: Date.now() + Math.min(...[text].flat().map((each) => renewalMs(each))) };
          }
        } catch (error) {
          failure = error;
        }
        return known;
      }),
    );
    this.#known = new Map(found.flatMap((known, index) => (known ? [[wanted[index], known]] : [])));
    return failure;
  }

  /** Resolves to the current strings of a document's `token`. */
  async textsOf(token) {
    if (!this.has(token) || this.isDue(token)) await this.renew();
    return [this.#known.get(token)?.text ?? []].flat();
  }

  /** Discards the tokens, after a node has rejected them. */
  forget() {
    this.#known.clear();
  }
}
