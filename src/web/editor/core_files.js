// SPDX-License-Identifier: MIT
// Replaces client/core_files.js in the editor. bundle.mjs fills in URLs with a hash, which browsers cache for good.
export const core = () => new URL(CORE_URL, location.href);
export const fullCore = () => new URL(FULL_CORE_URL, location.href);
export const RICH_BY_DEFAULT = false;
