// SPDX-License-Identifier: MIT
// Included before every file of the module that need not be fast. It turns inline functions into
// calls. A call takes 3 bytes, and the linker and wasm-opt keep one copy of each function.
#define inline __attribute__((noinline))
#define WEFT_SIZE_FIRST
