// SPDX-License-Identifier: MIT
// A document that somebody starts after their sign-in has ended is saved in the guests' database. As soon as a node
// answers, it moves to that person's database, so that the next guest cannot open it. It is sent when they sign in.
import { IndexedDBStore } from "../../client/index.js";
import { hasSignedOut, remembered } from "../shell/dom.js";
import { databaseOf, hasPasses, isHolderSignedIn, lastHolder } from "./access_passes.js";

const NODE_MS = 2000;

/** The person whose sign-in has ended, if what is written meanwhile counts as theirs. */
export function absentOwner() {
  const person = isHolderSignedIn() ? undefined : lastHolder()?.person;
  return person && person === remembered("owner", "") ? person : null;
}

const nodeAnswers = () =>
  fetch("v1/login", { cache: "no-store", signal: AbortSignal.timeout?.(NODE_MS) }).then(
    ({ ok }) => ok,
    () => false,
  );

/**
 * Moves those of some documents that no node has ever seen. Resolves to their names.
 * @param {string} person
 * @param {string[]} names in the guests' database
 */
export async function moveLateDocuments(person, names) {
  if (names.length === 0 || !(hasPasses() || (await nodeAnswers())) || hasSignedOut()) return [];
  const [from, to] = ["", person].map((user) => new IndexedDBStore({ database: databaseOf(user) }));
  const moved = [];
  try {
    for (const name of names) {
      if ((await from.load(name)).rows.some(({ epoch }) => epoch !== null)) continue;
      for (const key of [`${name}\x01`, name]) {
        const { meta, rows } = await from.load(key);
        if (rows.length === 0) continue;
        await to.append(key, rows, meta);
        // Another tab may still be writing. Its document then moves later.
        await from.replace(key, (saved) => (saved.rows.length === rows.length ? { meta: null, rows: [] } : saved));
      }
      moved.push(name);
    }
    return moved;
  } finally {
    for (const store of [from, to]) store.close();
  }
}
