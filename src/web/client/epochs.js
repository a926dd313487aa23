// SPDX-License-Identifier: MIT
// A document's epochs. Each is 24 bytes, and a later epoch is greater. null means that no node has reported the epoch
// yet; edits made in that state belong to whichever epoch the document turns out to have.

/** @type {Uint8Array} */
export const FIRST_EPOCH = new Uint8Array(24);

/**
 * @param {Uint8Array} a
 * @param {Uint8Array} b
 */
export function compareEpochs(a, b) {
  for (let i = 0; i < FIRST_EPOCH.length; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return 0;
}

/**
 * The greatest epoch among the rows; null if none has one.
 * @param {{ epoch: Uint8Array | null }[]} rows
 */
export function latestEpoch(rows) {
  return (
    rows
      .map(({ epoch }) => epoch)
      .filter((epoch) => epoch !== null)
      .sort(compareEpochs)
      .at(-1) ?? null
  );
}

/**
 * @param {Uint8Array | null} a
 * @param {Uint8Array | null} b
 */
export function sameEpoch(a, b) {
  return a === null || b === null || compareEpochs(a, b) === 0;
}

/**
 * Selects the rows of an epoch. A row without one belongs to the epoch that was saved next: it may have been sent.
 * @param {import("./types.js").Row[]} rows
 * @param {Uint8Array | null} epoch
 */
export function rowsIn(rows, epoch) {
  const epochAt = (at) => rows.find((row, index) => index >= at && row.epoch)?.epoch ?? null;
  return rows.filter((row, at) => sameEpoch(row.epoch ?? epochAt(at), epoch));
}

const view = ({ buffer, byteOffset }) => new DataView(buffer, byteOffset);
const ERASURE_MARK = 0xff6572617365n; // the byte ff, then "erase"

/**
 * Whether an epoch says that it begins with the earlier content, even if that is empty (src/node/basics/epoch_id.h).
 * @param {Uint8Array} epoch
 */
export const renews = (epoch) => String.fromCharCode(...epoch).endsWith(erases(epoch, FIRST_EPOCH) ? "ews" : "renews");

// The counter of the earliest epoch whose content this one is known to continue.
function originOf(epoch) {
  const counter = view(epoch).getBigUint64(0);
  const count = BigInt(view(epoch).getUint32(14));
  if (!renews(epoch)) return counter;
  return counter - (count > 0n && count <= counter && !erases(epoch, FIRST_EPOCH) ? count : 1n);
}

/**
 * Whether an epoch is known to have the same document as an older one, only renewed (src/node/basics/epoch_id.h).
 * @param {Uint8Array | null} epoch
 * @param {Uint8Array | null} older
 */
export function continues(epoch, older) {
  if (epoch === null || older === null || !renews(epoch) || compareEpochs(older, epoch) >= 0) return false;
  return originOf(older) <= originOf(epoch) && originOf(epoch) <= view(older).getBigUint64(0);
}

/**
 * Whether two epochs have the same counter, as they do if two nodes began them independently.
 * @type {(a: Uint8Array | null, b: Uint8Array | null) => boolean}
 */
export const haveSameCounter = (a, b) =>
  view(a ?? FIRST_EPOCH).getBigUint64(0) === view(b ?? FIRST_EPOCH).getBigUint64(0);

/**
 * Whether an epoch says that everything of an older one was erased (src/node/basics/epoch_id.h).
 * @param {Uint8Array | null} epoch
 * @param {Uint8Array | null} older
 */
export function erases(epoch, older) {
  if (epoch === null || older === null) return false;
  const bytes = view(epoch);
  return (
    bytes.getBigUint64(8) >> 16n === ERASURE_MARK &&
    view(older).getBigUint64(0) < bytes.getBigUint64(0) - BigInt(~bytes.getUint32(14) >>> 0)
  );
}

/**
 * Whether an epoch began with an erasure, and not with a later deletion or renewal.
 * @param {Uint8Array | null} epoch
 */
export const isErasure = (epoch) => epoch !== null && erases(epoch, FIRST_EPOCH) && view(epoch).getInt32(14) === -1;

/**
 * Selects the rows, or messages from tabs, that belong to a replica of a document (replica.js). Rows without a cluster
 * match by URL. A replica without a cluster adopts the one that was last seen at its URLs.
 *
 * @template {{ cluster?: string, at?: string }} T
 * @param {T[]} rows
 * @param {{ clusters: string[] }} replica
 * @param {string[]} urls
 */
export function rowsOf(rows, replica, urls) {
  /** @type {(row: T) => boolean} */
  const isHere = ({ at }) => at === undefined || urls.includes(at);
  const last = rows.filter((row) => row.cluster && isHere(row)).at(-1);
  if (replica.clusters.length === 0 && last?.cluster) replica.clusters = [last.cluster];
  return rows.filter((row) => (row.cluster ? replica.clusters.includes(row.cluster) : isHere(row)));
}
