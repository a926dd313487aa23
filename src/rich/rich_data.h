// SPDX-License-Identifier: MIT
// Reads one value of a document's small data, however many others there are.
// May include: base, weft/.
#ifndef WEFT_RICH_DATA_H
#define WEFT_RICH_DATA_H

#include <weft/rich.h>

#include "base/bytes.h"

#define RICH_DATA_PATH "weft/path" // see node/access/document_path.h

/// Returns the JSON that the root has for a key, without spaces around it. It is borrowed until the
/// document changes, and empty if there is none, or if memory runs out. Cost: O(log notes).
struct span rich_data_find(const struct weft_doc *doc, const char *key);

#endif
