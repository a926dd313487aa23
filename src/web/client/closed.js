// SPDX-License-Identifier: MIT
// Sends the edits of documents that were closed before a node had them. This module is loaded only if there are any.
//
// Each document is opened on a copy in memory, and the storage only learns that a node has the edits. So if they can't
// be sent, because the token is for another document or the document was deleted, nothing changes on this device. The
// user then finds out when they open the document.
import { latestEpoch, sameEpoch } from "./epochs.js";
import { inTime } from "./persistence.js";
import { countUnsent } from "./store_indexeddb.js";
import { MemoryStore } from "./store_memory.js";
import { readVersion, writeVersion } from "./versions.js";

const SEND_MS = 120000; // for one document

// Records that a node has the own edits in `sent`. Rows that were saved before any node was reached now belong to its
// epoch and cluster.
function acknowledge({ meta, rows }, sent, { epoch, cluster }) {
  const acked = readVersion(meta?.acked ?? new Uint8Array());
  for (const { agent, end } of sent.flatMap(({ own }) => own))
    if (end > (acked.get(agent) ?? 0n)) acked.set(agent, end);
  const saved = { meta: { ...meta, cluster: meta?.cluster ?? cluster, acked: writeVersion(acked) },
    rows: rows.map((row) => ({ ...row, epoch: row.epoch ?? epoch, cluster: row.cluster ?? cluster })) };
  saved.meta.unsent = countUnsent(saved) > 0;
  return saved;
}

/**
 * Sends one document's edits, if it has any for this session's cluster. Rejects if they did not arrive.
 *
 * @param {string} name
 * @param {object} store where the document is saved
 * @param {object} session a connected Session
 * @param {(storage: object) => object} open opens the document on another storage
 */
export async function sendClosed(name, store, session, open) {
  const { meta, rows: all } = await store.load(name), storage = new MemoryStore();
  const latest = latestEpoch(all), rows = all.filter(({ epoch }) => sameEpoch(epoch, latest));
  const isHere = ({ cluster, at }) => (cluster ? session.clusters.includes(cluster) : session.urls.includes(at));
  if (!session.ready || !all.every(isHere) || countUnsent({ meta, rows }) === 0) return;
  await storage.append(name, rows, meta);
  const document = open(storage), [cluster] = session.clusters;
  try {
    await inTime(document.flush(), SEND_MS);
    await store.replace(name, (saved) => acknowledge(saved, rows, { epoch: document.epoch, cluster }));
  } finally {
    await document.destroy();
  }
}
