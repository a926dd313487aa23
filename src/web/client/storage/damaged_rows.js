// SPDX-License-Identifier: MIT
// Reads saved rows that may be damaged, or from a later version of weft. Neither keeps a document from opening
// (docs/decisions/editor.md#damaged-rows).
import { FIRST_EPOCH } from "../epochs.js";
import { readVersion } from "../version_vectors.js";

/** @import { Meta, Row, Saved } from "../types.js" */

const DAMAGE = ["MALFORMED", "INVALID", "LIMIT", "CONFLICT"]; // statuses of the core
const NO_DELTA = Uint8Array.of(0); // it is malformed

const isBytes = (value) => ArrayBuffer.isView(value);
const isEdits = (edits) => typeof edits?.agent === "bigint" && typeof edits.end === "bigint";

/** @type {(row: Row) => Row} */
function checkedRow(row) {
  const own = Array.isArray(row.own) ? row.own.filter(isEdits) : [];
  const agents = Array.isArray(row.agents) ? row.agents.filter((agent) => typeof agent === "bigint") : [];
  const hasEpoch = row.epoch === null || (isBytes(row.epoch) && row.epoch.length === FIRST_EPOCH.length);
  const isWhole = hasEpoch && (isBytes(row.delta) || row.blob);
  return {
    ...row,
    own,
    ...("agents" in row && { agents }),
    ...(!hasEpoch && { epoch: null }),
    ...(!isWhole && { delta: NO_DELTA }),
  };
}

/** @type {(meta: Meta | null) => Meta | null} */
function checkedMeta(meta) {
  try {
    for (const version of [meta?.version, meta?.acked]) if (version) readVersion(version);
    return !meta?.token || isBytes(meta.token) ? meta : null;
  } catch {
    return null;
  }
}

/**
 * Gives each field of a saved document its type. A row that cannot be used gets a malformed delta. A damaged meta is
 * left out, since it only saves work.
 * @type {(saved: Saved) => Saved}
 */
export const checkedSaved = ({ meta, rows }) => ({ meta: checkedMeta(meta), rows: rows.map(checkedRow) });

/**
 * Runs a call that applies a saved delta. Returns why the delta cannot be read, or null if it was.
 * @param {() => unknown} apply
 * @returns {"newer" | "damaged" | null}
 */
export function faultOf(apply) {
  try {
    apply();
    return null;
  } catch (error) {
    if (error.status === "UNSUPPORTED") return "newer";
    if (DAMAGE.includes(error.status)) return "damaged";
    throw error;
  }
}
