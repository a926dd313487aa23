// SPDX-License-Identifier: MIT
// Implements base/log_quote.h.
#include "base/log_quote.h"

#include <assert.h>

void quote_text(char *out, size_t size, struct span text)
{
    assert(size >= QUOTE_BYTES_MIN);
    size_t used = 0;
    out[used++] = '"';
    for (size_t i = 0; i < text.size; i++) {
        bool escaped = text.data[i] == '"' || text.data[i] == '\\';
        if (used + 1 + escaped + 2 > size) {
            while (i > 0 && (text.data[i] & 0xc0) == 0x80 && text.data[i - 1] >= 0x80) {
                i--; // the start of a character whose end does not fit
                used--;
            }
            break;
        }
        if (escaped)
            out[used++] = '\\';
        out[used++] = (char)text.data[i];
    }
    out[used++] = '"';
    out[used] = '\0';
}
