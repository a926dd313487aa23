// SPDX-License-Identifier: MIT
// What the code relies on that TypeScript's libraries don't declare.

/** A timer is a number in browsers, and an object in Node.js. */
interface Number {
  unref?(): void;
}
interface BroadcastChannel {
  /** Only in Node.js. */
  unref?(): void;
}

/** bundle.mjs writes these modules of the npm package. Each holds a core in base64. */
declare module "*/weft_core.js" {
  const base64: string;
  export default base64;
}
declare module "*/weft_core_full.js" {
  const base64: string;
  export default base64;
}
