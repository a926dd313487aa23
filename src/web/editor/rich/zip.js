// SPDX-License-Identifier: MIT
// The two functions of fflate that the page needs. They are loaded on first use.
export { unzipSync, zipSync } from "fflate";
