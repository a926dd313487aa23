// SPDX-License-Identifier: MIT
// The files that every node serves, compiled into the binary: the pages, the client module and what
// they load. src/web/bundle.mjs makes them. May include: io/http/assets.h.
#ifndef WEFT_WEB_WEB_H
#define WEFT_WEB_WEB_H

#include "io/http/assets.h"

/// All the files; none in a build without pages (meson option `web`). Static storage.
struct http_assets web_assets(void);

#endif
