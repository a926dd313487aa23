// SPDX-License-Identifier: MIT
// What leaves this port: connections that are not WebSocket, and at last its memory.
#include <stdlib.h>

#include "io/clients/impl.h"

void clients_pass(struct clients *clients, int fd)
{
    if (clients->config.http)
        http_api_adopt(clients->config.http, fd, false);
    else
        clients->config.pass(clients->config.context, fd);
}

void clients_release(struct clients *clients)
{
    if (--clients->handles == 0) {
        free(clients->slots);
        free(clients);
    }
}

void clients_handle_closed(uv_handle_t *handle)
{
    clients_release(handle->data);
}
