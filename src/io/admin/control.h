// SPDX-License-Identifier: MIT
// The control socket of a node, DATA/control. It offers the HTTP API to everybody who can write to
// the data directory. They need no credentials, because they could change everything anyway.
//
//   weft cluster leave ./data --> ./data/control --> http_api, as a trusted connection
//
// May include: io/, POSIX.
#ifndef WEFT_IO_ADMIN_CONTROL_H
#define WEFT_IO_ADMIN_CONTROL_H

#include <stddef.h>

#include <weft/status.h>

#include "io/clients/listener.h"
#include "io/http/api.h"
#include "io/loop.h"

struct log;

struct control_config {
    struct loop *loop;
    const char *data_path; // borrowed; no other node may use it
    struct http_api *http;
    struct log *log; // may be NULL
};

/// Starts to listen. @param listener_out Owned by the caller; its connections belong to the HTTP
/// API. @param error Receives one line about a failure. @return WEFT_OK, WEFT_STORAGE (the
/// directory allows no sockets) or WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status control_open(struct listener **listener_out,
                                            const struct control_config *config, char *error,
                                            size_t error_size);

#endif
