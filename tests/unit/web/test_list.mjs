// SPDX-License-Identifier: MIT
// How the client merges the lists of shards that hold very different numbers of documents.
import assert from "node:assert/strict";
import { run } from "../../browser/support/tap.mjs";
import { Lister } from "../../../src/web/client/list.js";

const SHARDS = ["0-999", "1000-1022", "1023"].map((slots, index) => ({ name: `${index}`, url: `${index}`, slots }));
const SCAN_MAX = 100; // a node ends a page after this many documents, even if none of them matched

// Documents that changed at even intervals during the same period, the latest first.
const documentsOf = (prefix, count, isTrashed = () => false) => Array.from({ length: count }, (_, index) =>
  ({ name: `${prefix}${index}`, changed_ms: 1e6 - Math.round((1e5 * (index + 0.5)) / count),
    trashed: isTrashed(index) }));

const latestOf = (rows) => [...rows].sort((a, b) => b.changed_ms - a.changed_ms || (a.name < b.name ? -1 : 1));

// A lister for three shards, which page through their documents as nodes do.
function listerOf(...shards) {
  return new Lister({ url: "http://node/", get: async (path, url) => {
    if (path === "v1/shards") return new Response(JSON.stringify({ shards: SHARDS }));
    if (url === null) throw Object.assign(new Error("sharded"), { status: 409 });
    const query = new URLSearchParams(path.split("?")[1]), all = shards[url], documents = [];
    let at = Number(query.get("after"));
    for (const end = Math.min(at + SCAN_MAX, all.length); at < end && documents.length < query.get("limit"); at++)
      if (all[at].trashed || query.get("trashed") !== "1") documents.push(all[at]);
    return new Response(JSON.stringify({ documents, next: at < all.length ? `${at}` : null }),
      { headers: { "Weft-Slots": SHARDS[url].slots } });
  } });
}

async function theFirstRowsAreTheSameHoweverTheyAreSpread() {
  for (const sizes of [[2500, 3, 0], [0, 0, 1200], [1, 1, 1], [40, 2000, 400]]) {
    const shards = sizes.map((size, index) => documentsOf(`${index}/`, size)), all = latestOf(shards.flat());
    for (const limit of [1, 3, 50, 1100, Infinity]) {
      assert.deepEqual(await listerOf(...shards).list({ sort: "changed", limit }),
        { documents: all.slice(0, limit), more: all.length > limit, incomplete: null, missing: [] });
    }
  }
}

async function aShardThatIsTooLargeToReadAtOnceIsReportedAsUnfinished() {
  const shards = [documentsOf("large", 1000, (index) => index === 700), documentsOf("small", 2, () => true), []];
  const list = (pagesMax) => listerOf(...shards).list({ sort: "changed", trashed: 1, limit: 5, pagesMax });
  assert.deepEqual(await list(5), { documents: shards[1], more: true, incomplete: "unfinished", missing: [] });
  assert.deepEqual(await list(10),
    { documents: [shards[1][0], shards[0][700], shards[1][1]], more: false, incomplete: null, missing: [] });
}

async function hiddenRowsDoNotMakeThePagesSmaller() {
  const large = documentsOf("large", 1000), hidden = new Set(large.slice(50, 250).map(({ name }) => name));
  const { documents, more, incomplete } = await listerOf(large, [], [])
    .list({ sort: "changed", limit: 50, pagesMax: 10, keep: ({ name }) => !hidden.has(name) });
  assert.deepEqual([documents, more, incomplete], [large.slice(0, 50), true, null]);
}

await run([
  theFirstRowsAreTheSameHoweverTheyAreSpread,
  aShardThatIsTooLargeToReadAtOnceIsReportedAsUnfinished,
  hiddenRowsDoNotMakeThePagesSmaller,
]);
