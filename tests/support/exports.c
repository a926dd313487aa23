// SPDX-License-Identifier: MIT
// Exports the private functions that tests/integration/support/libweft.py calls, as pointers.
#include "codec/forks.h"

#define EXPORT(function) WEFT_API void (*const test_##function)(void) = (void (*)(void))function

EXPORT(weft_cuts_add);
EXPORT(weft_doc_check_delta);
EXPORT(weft_doc_find_cut);
EXPORT(weft_doc_rebuild);
