// SPDX-License-Identifier: MIT
// assert() for the WebAssembly module. It stays enabled and traps, but needs no message strings and
// no stdio.
#undef assert
#define assert(condition) ((condition) ? (void)0 : __builtin_trap())
