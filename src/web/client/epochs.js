// SPDX-License-Identifier: MIT
// A document's epochs. Each is 24 bytes, and a later epoch is greater. null means that no node has reported the epoch
// yet; edits made in that state belong to whichever epoch the document turns out to have.

export const FIRST_EPOCH = new Uint8Array(24);

export function compareEpochs(a, b) {
  for (let i = 0; i < FIRST_EPOCH.length; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return 0;
}

/** The greatest epoch among the rows; null if none has one. */
export function latestEpoch(rows) {
  return rows.map(({ epoch }) => epoch).filter((epoch) => epoch !== null).sort(compareEpochs).at(-1) ?? null;
}

export function sameEpoch(a, b) {
  return a === null || b === null || compareEpochs(a, b) === 0;
}

/**
 * Selects the rows, or messages from tabs, that belong to a replica of a document (replica.js). Rows without a cluster
 * match by URL. A replica without a cluster adopts the one that was last seen at its URLs.
 */
export function rowsOf(rows, replica, urls) {
  const isHere = ({ at }) => at === undefined || urls.includes(at);
  const last = rows.filter((row) => row.cluster && isHere(row)).at(-1);
  if (replica.clusters.length === 0 && last) replica.clusters = [last.cluster];
  return rows.filter((row) => (row.cluster ? replica.clusters.includes(row.cluster) : isHere(row)));
}
